"""Data format 6: large records have headers, so most jobs leave their values on the disk."""

import os
import random
import time

from kindred import Cluster, info, run, wait_until
from outages import field, finalized, tool
from released_data import give_released_data
from small_jobs import read_bytes, read_until_quiet, send, small_jobs
from snapshots import address, succeeds

OPTIONS = ("--cache-bytes", "32mb", "--vnodes", 16)
KEYS = range(1000)
VALUE = os.urandom(50_000)
DATA_BYTES = len(KEYS) * len(VALUE)


def loaded(cluster):
    cluster.start()
    wait_until(lambda: finalized(cluster) == {True})
    assert set(send(cluster[0], [("set", key, VALUE) for key in KEYS])) == {"OK"}
    wait_until(lambda: all(field(server, "slots_to_migrate") == "0" for server in cluster))
    return cluster


def test_small_jobs_read_no_large_values(directory):
    for job, read in small_jobs(loaded(Cluster(directory, 3, OPTIONS)), 500, 0.5):
        assert read < DATA_BYTES / 5, (job, read)


def test_exists_ttl_and_type_read_no_values_and_maxmemory_needs_no_count(directory):
    cluster = loaded(Cluster(directory, 1, (*OPTIONS, "--maxmemory", "1gb")))
    server = cluster[0]
    send(server, [("json.set", "json", "$", f'"{"x" * 9000}"'), ("expireat", 7, 1 << 33)])
    read_until_quiet(cluster, 0.5)
    kept = info(server, "memory")["maxmemory_data"]
    server.kill()
    server.start().wait_ready()
    before = read_until_quiet(cluster, 0.5)
    assert info(server, "memory")["maxmemory_data"] == kept and int(kept) > DATA_BYTES
    assert set(send(server, [("exists", key) for key in KEYS])) == {1}
    assert set(send(server, [("type", key) for key in KEYS])) == {"string"}
    assert send(server, [("ttl", 6), ("expiretime", 7), ("type", "json")]) == [-1, 1 << 33, "ReJSON-RL"]
    assert read_bytes(server) - before < DATA_BYTES / 5
    assert set(send(server, [("get", key) for key in KEYS])) == {VALUE}


def overwrite_and_delete(directory, nodes):
    cluster = loaded(Cluster(directory, nodes, (*OPTIONS, "--maxmemory", "1gb")))
    cluster.stop()
    cluster.restart()
    before = read_until_quiet(cluster, 0.5)
    new = os.urandom(2000)
    with cluster[0].client() as client:
        for key in KEYS[:100]:
            assert client("set", key, new) == "OK"
            assert client("del", 100 + key) == 1
    assert set(send(cluster[0], [("setex", key, 1000, new) for key in KEYS[200:600]])) == {"OK"}
    for key in KEYS[600:900:2]:
        assert send(cluster[0], [("mset", key, "small", key + 1, new)]) == ["OK"]
    assert read_until_quiet(cluster, 0.5) - before < nodes * DATA_BYTES / 10
    values = [new] * 100 + [None] * 100 + [new] * 400 + [b"small", new] * 150 + [VALUE] * 100
    kept = sum(len(value) + 100 for value in values if value)
    for server in cluster:
        wait_until(lambda: 0.99 * kept < int(info(server, "memory")["maxmemory_data"]) < kept)
    for server in cluster:
        server.kill()
    cluster.restart()
    for server in cluster:
        assert send(server, [("with", "r", "local", "get", key) for key in KEYS]) == values


def test_overwriting_reads_no_values_on_one_node(directory):
    overwrite_and_delete(directory, 1)


def test_overwriting_reads_no_values_on_three_nodes(directory):
    overwrite_and_delete(directory, 3)


def test_an_incremental_backup_reads_only_the_large_values_that_have_changed(directory):
    server = loaded(cluster := Cluster(directory, 1, OPTIONS))[0]
    backup = ("backup", address(server), f"{directory}/backups")
    send(server, [("set", "grows", 1), ("rpush", "list", VALUE, VALUE)])
    succeeds(*backup)
    for turn in range(2):
        send(server, [("append", 1, "more"), ("setrange", 2, 9, turn), ("set", 3 + turn, "small"),
                      ("del", 5 + turn), ("expireat", 7, (1 << 33) + turn), ("append", "grows", VALUE),
                      ("lset", "list", turn, VALUE[::-1]), ("rename", 8 + turn, 10),
                      *(("set", key, os.urandom(3000)) for key in range(500, 900))])
        before = read_until_quiet(cluster, 0.2)
        assert "incremental" in succeeds(*backup)
        assert read_bytes(server) - before < DATA_BYTES / 5
    reads = [("lrange", "list", 0, -1), ("expiretime", 7), *(("get", key) for key in ("grows", *KEYS))]
    expected = send(server, reads)
    send(server, [("flushall",)])
    succeeds("restore", backup[2], address(server))
    assert send(server, reads) == expected


def test_kills_and_writes_during_the_migration_lose_nothing(directory):
    cluster = Cluster(directory, 1, OPTIONS[:2])
    server = give_released_data(cluster[0]).start().wait_ready()
    values = {key: b"%d" % key + VALUE for key in KEYS}
    assert set(send(server, [("set", *item) for item in values.items()])) == {"OK"}
    tool("finalize", server)
    draw, kills_midway = random.Random(1), 0
    for _ in range(12):
        patched, shrunk = draw.sample(KEYS, 2)
        values[patched] += b"more"
        values[shrunk] = b"small"
        send(server, [("append", patched, "more"), ("set", shrunk, "small")])
        time.sleep(draw.uniform(0, 0.05))
        kills_midway += field(server, "slots_to_migrate") != "0"
        server.kill()
        server.start().wait_ready()
    assert kills_midway >= 3
    wait_until(lambda: field(server, "slots_to_migrate") == "0", 60)
    assert send(server, [("get", key) for key in KEYS]) == list(values.values())
    before = read_until_quiet(cluster, 0.5)
    assert send(server, [("keys", "nothing*")]) == [[]]
    assert read_bytes(server) - before < DATA_BYTES / 5


run(globals())
