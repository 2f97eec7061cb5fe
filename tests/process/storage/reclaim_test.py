"""The space of large values comes back however they die, and writers slow down before RocksDB
stalls. Memtables have their smallest size."""

import errno
import os
from unittest import SkipTest

import disk_faults
from kindred import Cluster, Server, info, run, wait_until
from monitoring import Scrape
from value_log import figure, stored_bytes

OPTIONS = ("--cache-bytes", "32mb")
KEYS = 1000
VALUE = os.urandom(50_000)
CONSTANT_BYTES = 8 << 20


def for_keys(server, keys, command, *more):
    with server.client(timeout=60) as client:
        return [reply for at in range(0, len(keys), 50) for reply
                in client.pipeline([(command, key, *more) for key in keys[at:at + 50]])]


def loaded(directory, name):
    os.mkdir(f"{directory}/{name}")
    server = Cluster(f"{directory}/{name}", 1, OPTIONS).start()[0]
    assert set(for_keys(server, range(KEYS), "set", VALUE)) == {"OK"}
    return server


def wait_for_space(server, live_keys):
    wait_until(lambda: stored_bytes(server) < 1.5 * live_keys * len(VALUE) + CONSTANT_BYTES, 60,
               f"{server.directory} shrinks")


def test_an_idle_node_frees_what_has_died(directory):
    kept, dying = range(0, KEYS, 5), [key for key in range(KEYS) if key % 5]
    deleted, replaced, expired, killed, evicted, flushed = (
        loaded(directory, name)
        for name in ("deleted", "replaced", "expired", "killed", "evicted", "flushed"))
    assert info(deleted, "kindred")["dead_bytes"] == "0"
    for_keys(deleted, dying, "del")
    for_keys(replaced, dying, "set", "small")
    for_keys(expired, dying, "pexpire", 100)
    for_keys(killed, dying, "del")
    killed.kill()
    killed.start().wait_ready()
    with evicted.client() as client:
        client("config", "set", "maxmemory-policy", "allkeys-random",
               "maxmemory", len(kept) * len(VALUE))
    with flushed.client() as client:
        client("flushall")
    for server in (deleted, replaced, expired, killed):
        wait_for_space(server, len(kept))
        assert set(for_keys(server, kept, "get")) == {VALUE}
    wait_for_space(evicted, len(kept))
    wait_for_space(flushed, 0)
    wait_until(lambda: 0 < Scrape(deleted)("relocated_bytes_total") < 2 * len(kept) * len(VALUE))


def test_a_restart_forgets_nothing_that_is_dead(directory):
    def restart(server, end):
        end(server)
        server.start().wait_ready()

    stopped, killed, mixed = (loaded(directory, name) for name in ("stopped", "killed", "mixed"))
    for server, end in ((stopped, Server.stop), (killed, Server.kill)):
        assert server.client()("flushall") == "OK"
        restart(server, end)
    # Beside so much in tables, the large values of a node are no reason to suspect anything.
    small = [f"small:{number}" for number in range(8000)]
    with mixed.client(timeout=60) as client:
        client("mset", *(word for key in small for word in (key, os.urandom(900))))
    restart(mixed, Server.stop)
    for_keys(mixed, range(KEYS // 2), "del")
    with open(f"{mixed.directory}/dump.rdb.partial", "wb") as save:
        save.write(b"REDIS")
    restart(mixed, Server.kill)
    assert not os.path.exists(save.name)
    wait_for_space(stopped, 0)
    wait_for_space(killed, 0)
    wait_until(lambda: stored_bytes(mixed) < KEYS * len(VALUE), 60, "the deleted values are gone")


def test_a_node_frees_the_vnodes_that_have_moved_away(directory):
    cluster = Cluster(directory, 3, (*OPTIONS, "--replicas", 1, "--vnodes", 64))
    cluster[0].start().wait_ready()
    assert set(for_keys(cluster[0], range(KEYS), "set", VALUE)) == {"OK"}
    for server in cluster[1:]:
        server.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready(60)
    wait_for_space(cluster[0], KEYS // 3)
    assert set(for_keys(cluster[0], range(KEYS), "get")) == {VALUE}


def check_throttling(directory, cache_bytes, fault, files, value, write):
    """`write(client, turn)` writes about 250 kB, and gives the key "TURN:0" this `value`."""
    if reason := disk_faults.why_skipped():
        raise SkipTest(reason)
    disk = disk_faults.FaultyDisk(directory)
    server = disk.server(directory, "--cache-bytes", cache_bytes).start().wait_ready()
    disk.fail(fault, errno.EAGAIN, files=files)
    with server.client(timeout=60) as client:
        for turn in range(KEYS):
            assert set(write(client, turn)) == {"OK"}
            if figure(server, "write_throttled_ms") > 0:
                break
        scrape = Scrape(server)
        assert scrape("write_throttled_seconds_total") > 0
        assert scrape("write_limit_bytes_per_second") > 0
        assert scrape("compaction_stalls_writes") == 0
        assert client("get", "0:0") == value
        assert client("set", "key", "value") == "OK" and client("get", "key") == b"value"
    disk.end()
    wait_until(lambda: figure(server, "write_limit_bytes_per_sec") == 0)
    return scrape


def test_writers_are_throttled_before_rocksdb_stalls(directory):
    check_throttling(directory, "128mb", "stall", ".sst", VALUE[:900], lambda client, turn: client.pipeline(
        [("set", f"{turn}:{key}", VALUE[:900]) for key in range(250)]))


def test_writers_are_throttled_while_reclaiming_falls_behind(directory):
    """The cold keys keep every segment from dying by itself."""
    def write(client, turn):
        return client.pipeline([("set", "hot", os.urandom(200_000)),
                                *(("set", f"{turn}:{key}", VALUE[:5000]) for key in range(5))])

    scrape = check_throttling(directory, "32mb", "slow", ".vlog", VALUE[:5000], write)
    assert scrape("compaction_debt_bytes") >= scrape("value_log_debt_bytes") > 0


run(globals())
