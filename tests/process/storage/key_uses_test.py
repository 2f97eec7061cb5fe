"""Every node knows how a key is used at the others: for OBJECT, and for eviction."""

import re
import subprocess
import time

from kindred import Cluster, info, run, wait_until

PATIENT = ("--vnodes", 64, "--request-timeout-ms", 10_000, "--suspect-after-ms", 10_000)


def test_idle_time_and_frequency_are_those_of_the_whole_cluster(directory):
    cluster = Cluster(directory, 4, (*PATIENT, "--lfu-log-factor", 0, "--lfu-decay-time", 0)).start()
    clients = [server.client() for server in cluster]
    check_idle_times(clients)
    for client in clients:
        assert "not selected" in str(client.pipeline([("object", "freq", "idle")])[0])
        client("config", "set", "maxmemory-policy", "allkeys-lfu")
    clients[0]("mset", "here", 1, "everywhere", 1)
    clients[1].pipeline([("get", "here")] * 60)
    for client in clients:
        client.pipeline([("get", "everywhere")] * 20)
    for server, client in zip(cluster, clients):
        frequencies = [client("object", "freq", key) for key in ("here", "everywhere", "none")]
        assert frequencies == [65, 85, None], frequencies
        assert "is selected" in str(client.pipeline([("object", "idletime", "here")])[0])
        report = subprocess.check_output(["redis-cli", "-p", str(server.port), "--hotkeys"],
                                         text=True, timeout=60)
        assert re.findall(r'keyname: "?(\w+)', report)[:2] == ["everywhere", "here"], report
    cluster[3].kill()
    assert clients[0]("object", "freq", "everywhere") == 65


def check_idle_times(clients):
    used = ["read", "written", "of_many", "in_multi", "in_script"]
    begun = time.monotonic()
    clients[0].pipeline([("set", key, 1) for key in ("idle", *used)])
    wait_until(lambda: clients[1]("object", "idletime", "idle") >= 2, 30.0)
    assert time.monotonic() - begun > 1
    for client in clients:
        client.pipeline([(name, "idle") for name in ("exists", "ttl", "type")])
    clients[1]("get", "read")
    clients[2]("incr", "written")
    clients[3]("mget", "of_many", "none")
    clients[1].pipeline([("multi",), ("get", "in_multi"), ("exec",)])
    clients[2]("eval", "return redis.call('get', 'in_script')", 0)
    questions = [("object", "idletime", key) for key in (*used, "none", "idle")]
    for client in clients:
        in_multi = client.pipeline([("multi",), ("incr", "n"), *questions, ("exec",)])[-1][1:]
        for *others, none, idle in (in_multi, [client(*each) for each in questions]):
            assert none is None and idle >= 2 and max(others) < idle, (others, none, idle)
    before, _, after, _, new = clients[1].pipeline(
        [("multi",), questions[-1], ("get", "idle"), questions[-1], ("set", "new", 1),
         ("object", "idletime", "new"), ("exec",)])[-1]
    assert before >= 2 and after == new == 0, (before, after, new)


def check_that_uncached_keys_that_are_read_stay(directory, policy):
    cluster = Cluster(directory, options=(*PATIENT, "--cache-bytes", "1mb", "--maxmemory", "1gb",
                                          "--maxmemory-policy", policy)).start()
    clients = [server.client(timeout=60) for server in cluster]
    keys = [f"key:{number}" for number in range(6_000)]
    read = keys[:2_400]
    for first in range(0, len(keys), 500):
        clients[0].pipeline([("set", key, "v" * 1000, "ex", 9999) for key in keys[first:][:500]])
    time.sleep(0.5)  # uses are told apart by tenths of a second
    for number in (1, 2):
        clients[number].pipeline([("strlen", key) for key in read[number - 1::2]])
    clients[0]("config", "set", "maxmemory", 4_500_000)
    wait_until(lambda: clients[0]("dbsize") < 4_200, 60.0, "what is too much has gone")
    assert int(info(cluster[0], "memory")["maxmemory_data"]) > 4_000_000
    left = sum(clients[0].pipeline([("exists", key) for key in read]))
    assert left >= 0.95 * len(read), left


def test_lru_spares_uncached_keys_that_are_read_elsewhere(directory):
    check_that_uncached_keys_that_are_read_stay(directory, "allkeys-lru")


def test_lfu_spares_uncached_keys_that_are_read_elsewhere(directory):
    check_that_uncached_keys_that_are_read_stay(directory, "volatile-lfu")


run(globals())
