"""INFO keyspace tells how long keys that expire have left on average, on one node and on three."""

import os
import re
import time

from kindred import Cluster, Server, free_port, info, run, wait_until

HOUR_MS = 3_600_000
# For rounding, and the difference between the nodes' clocks.
SLACK_MS = 1000


def keyspace(server, db=0):
    """(keys, expires, avg_ttl) of a database, or None."""
    text = info(server, "keyspace").get(f"db{db}")
    return text and tuple(map(int, re.fullmatch(r"keys=(\d+),expires=(\d+),avg_ttl=(\d+)",
                                                text).groups()))


def expect(servers, begun, keys, expires, avg_ms):
    """Soon, on all of them. All times to live were set after `begun`."""
    def told(server):
        found = keyspace(server)
        passed_ms = 1000 * (time.monotonic() - begun)
        return (found is not None and found[:2] == (keys, expires)
                and avg_ms - passed_ms - SLACK_MS <= found[2] <= avg_ms)

    for server in servers:
        wait_until(lambda s=server: told(s), 10.0, f"{keys}, {expires}, {avg_ms} is told")


def follow(servers, restart):
    """What happens to keys in their lives, each time with what is to be told then."""
    begun = time.monotonic()
    with servers[0].client() as client:
        assert client.pipeline([("set", f"k:{i}", "v", "px", HOUR_MS) for i in range(100)]) == ["OK"] * 100
        client("set", "stays", "v")
        expect(servers, begun, 101, 100, HOUR_MS)
        client.pipeline([("set", f"k:{i}", "w", "px", 3 * HOUR_MS) for i in range(50)])
        expect(servers, begun, 101, 100, 2 * HOUR_MS)
        client.pipeline([("persist", f"k:{i}") for i in range(50)])
        expect(servers, begun, 101, 50, HOUR_MS)
        client.pipeline([("del", f"k:{i}") for i in range(50)])
        client.pipeline([("pexpire", f"k:{i}", 5 * HOUR_MS) for i in range(50, 75)])
        expect(servers, begun, 51, 50, 3 * HOUR_MS)
        client.pipeline([("pexpire", f"k:{i}", 200) for i in range(75, 100)])
        expect(servers, begun, 26, 25, 5 * HOUR_MS)
    for kill in (False, True):
        restart(kill)
        expect(servers, begun, 26, 25, 5 * HOUR_MS)
    with servers[0].client() as client:
        assert client("flushall") == "OK"
        wait_until(lambda: all(keyspace(server) is None for server in servers), 10.0, "all is gone")
        client("set", "k", "v", "px", HOUR_MS)
        expect(servers, begun, 1, 1, HOUR_MS)


def test_one_node(directory):
    server = Server(os.path.join(directory, "node"), free_port()).start().wait_ready()

    def restart(kill):
        server.kill() if kill else server.stop()
        server.start().wait_ready()

    follow([server], restart)


def test_three_nodes(directory):
    cluster = Cluster(directory).start()

    def restart(kill):
        if kill:
            for server in cluster:
                server.kill()
        else:
            cluster.stop()
        cluster.restart()

    follow(list(cluster), restart)


def test_keys_that_other_nodes_hold_are_among_them(directory):
    cluster = Cluster(directory, 3, ("--replicas", 1, "--write-quorum", "QUORUM",
                                     "--read-quorum", "QUORUM")).start()
    begun = time.monotonic()
    with cluster[0].client() as client:
        client.pipeline([("set", f"k:{i}", "v", "px", HOUR_MS) for i in range(100)])
    expect(cluster, begun, 100, 100, HOUR_MS)


if __name__ == "__main__":
    run(globals())
