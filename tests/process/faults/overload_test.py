"""With default settings, load alone gives no error reply. tests/bench/overload.py has the speeds."""

import concurrent.futures
import json
import resource

from flood import LOADS, fifth_of_a_core, flood, probe
from kindred import Cluster, ReplyError, info, run, wait_until


def withstand(cluster, load, connections, pipeline, seconds):
    with flood(cluster[0], load, connections, pipeline):
        probe(cluster[0], seconds / 2)
        probe(cluster[1], seconds / 2)
    assert not info(cluster[0], "errorstats"), load


def test_deep_pipelines_wait_for_admission(directory):
    cluster = Cluster(directory).start()
    assert int(info(cluster[0], "kindred")["admission_waits"]) == 0
    withstand(cluster, "set", 500, 200, 3)
    withstand(cluster, "lpush", 200, 200, 2)
    withstand(cluster, "zadd", 200, 50, 2)
    assert int(info(cluster[0], "kindred")["admission_wait_ms"]) > 0


def test_flushes_beside_writers(directory):
    cluster = Cluster(directory).start()
    with flood(cluster[0], "set", 10, 1), flood(cluster[1], "set", 10, 1), \
            cluster[2].client() as client:
        for _ in range(40):
            probe(cluster[2], 0.05)
            assert client("flushall") == "OK"


def test_pipelines_of_transactions_and_in_strict_order(directory):
    cluster = Cluster(directory).start()
    connections, units = 150, 200

    def send(number):
        commands = [("CLIENT", "PIPELINE-ORDER", "strict" if number % 2 else "slot")]
        for n in range(units):
            commands += [("MULTI",), ("SADD", "queues", "q"), ("LPUSH", "q", n), ("EXEC",),
                         ("INCR", f"count:{n % 20}"), ("SET", f"own:{number}:{n}", n)]
        with cluster[number % 3].client(timeout=120) as client:
            return [reply for reply in client.pipeline(commands) if isinstance(reply, ReplyError)]

    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        assert not sum(pool.map(send, range(connections)), [])
    with cluster[0].client() as client:
        assert client("LLEN", "q") == connections * units
        assert sum(int(client("GET", f"count:{n}")) for n in range(20)) == connections * units


def test_documents_and_filters_are_exact_when_a_node_dies(directory):
    cluster = Cluster(directory).start()
    connections, rounds, units, keys = 200, 2, 25, 20
    with cluster[0].client() as client:
        for key in range(keys):
            client("JSON.SET", f"document:{key}", "$", json.dumps({"n": 0, "items": [], "pad": "x" * 20_000}))
            client("BF.RESERVE", f"filter:{key}", 1e-6, 100_000)

    def items_of(number):
        return range(number * rounds * units, (number + 1) * rounds * units)

    def send(number):
        document, errors = f"document:{number % keys}", []
        commands = [command for item in items_of(number) for command in (
            ("JSON.NUMINCRBY", document, "$.n", 1), ("JSON.ARRAPPEND", document, "$.items", item),
            ("BF.ADD", f"filter:{number % keys}", item))]
        with cluster[number // keys % 2].client(timeout=120) as client:
            for first in range(0, len(commands), 3 * units):
                replies = client.pipeline(commands[first:first + 3 * units])
                errors += [reply for reply in replies if isinstance(reply, ReplyError)]
        return errors

    with concurrent.futures.ThreadPoolExecutor(connections) as pool, cluster[0].client(timeout=120) as client:
        sent = [pool.submit(send, number) for number in range(connections)]
        wait_until(lambda: client("JSON.ARRLEN", "document:0", "items") > 0, 120, "the writes have begun")
        cluster[2].kill()
        assert not all(future.done() for future in sent)
        assert not sum((future.result() for future in sent), [])
    for server in cluster[:2]:
        server.kill()
    cluster.restart()
    with cluster[2].client() as client:
        for key in range(keys):
            wanted = [item for number in range(key, connections, keys) for item in items_of(number)]
            document = json.loads(client("JSON.GET", f"document:{key}"))
            assert (document["n"], sorted(document["items"])) == (len(wanted), wanted)
            assert all(client("BF.MEXISTS", f"filter:{key}", *wanted))


def test_every_load_on_a_fifth_of_a_core(directory):
    cluster = Cluster(directory).start()
    with fifth_of_a_core(cluster):
        for load in LOADS:
            withstand(cluster, load, 200, 50, 4)


def test_as_many_connections_as_are_allowed(directory):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    cluster = Cluster(directory).start()
    for load in ("set", "hot-slots"):
        withstand(cluster, load, int(info(cluster[0], "clients")["maxclients"]) - 10, 4, 8)
        wait_until(lambda: int(info(cluster[0], "clients")["connected_clients"]) < 5, 60,
                   "the clients are gone")


if __name__ == "__main__":
    run(globals())
