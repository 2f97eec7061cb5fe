"""Data that moves as ranges: nothing is lost and no deleted key returns, whatever happens during the
stream. tests/bench/transfers.py has the speeds."""

import re
import shutil

from connections.tls_test import Authority, tls_cluster
from faulty_network import SitesCluster
from flood import flood, probe
from kindred import Cluster, info, run, run_binary, wait_until
from large_collections import fill, is_whole
from load import Load
from snapshots import address, fill_strings, write_all

KEYS = 20_000
SMALL = ("--vnodes", 64, "--threads", 1)
SLOW = (*SMALL, "--move-rate-bytes", "400kb")


def number(server, field):
    return int(info(server, "kindred")[field])


def lose_disk(cluster, index):
    server = cluster[index]
    server.kill()
    shutil.rmtree(server.directory)
    return server.start("--join", f"127.0.0.1:{cluster[index - 1].peer_port}").wait_ready()


def wait_filled(server, keys=None):
    """Or until it has received so many keys."""
    wait_until(lambda: number(server, "filled_keys") >= keys if keys
               else number(server, "filling") == 0, 120.0, "it is filled")


def own_copies(server, keys):
    with server.client(timeout=60) as client:
        client("consistency", "r", "local")
        return [value for first in range(0, len(keys), 1000)
                for value in client("mget", *keys[first:first + 1000])]


def check_same_copies(cluster, keys):
    wait_until(lambda: all(own_copies(each, keys) == own_copies(cluster[0], keys)
                           for each in cluster.servers[1:]), 30.0, "the replicas agree")
    with cluster[-1].client() as client:
        client("kindred", "repair", "deep")
        wait_until(lambda: client("kindred", "repair", "status")[3] == 0, 60.0, "it has scrubbed")
    assert number(cluster[-1], "wrong_digests") == 0


def test_a_stream_outlives_writes_deletes_expiry_and_the_death_of_either_end(directory):
    cluster = Cluster(directory, options=SLOW).start()
    keys = [f"key:{n}" for n in range(KEYS)]
    fill_strings(cluster[0], KEYS)
    with cluster[0].client() as client:
        fill(client, "zset", "sorted", 5000)
    # From now on no node knows which of these writes were decided.
    for server in cluster:
        server.kill()
    cluster.restart()
    with Load([cluster[0]], threads=2) as load, cluster[0].client(timeout=60) as client:
        node = lose_disk(cluster, 2)
        wait_filled(node, KEYS // 4)
        wait_until(lambda: "iB/s, about " in run_binary("status", address(cluster[0]))[1], 5.0,
                   "status shows the rate")
        write_all(cluster[0], [("del", key) for key in keys[::50]] +
                  [("set", key, "short", "px", 300) for key in keys[1::50]] +
                  [("set", key, "new") for key in keys[2::50]])
        fill(client, "zset", "sorted", 6000, 5000)
        received = number(node, "filled_keys")
        node.kill()
        node.start().wait_ready()
        cluster[1].kill()
        cluster[1].start().wait_ready()
        wait_filled(node)
        assert number(node, "filled_keys") < KEYS - received // 2, "it has begun anew"
        assert number(node, "healed_keys") < KEYS // 5, "they came one by one"
    cluster.wait_ready()
    check_same_copies(cluster, keys)
    copies = own_copies(node, keys)
    assert set(copies[::50] + copies[1::50]) == {None} and set(copies[2::50]) == {b"new"}
    assert copies.count(None) == 2 * KEYS // 50
    cluster[0].kill()
    cluster.wait_ready(alive=2)
    load.check(cluster.servers[1:])
    with node.client() as client:
        assert is_whole(client, "zset", "sorted", 6000)


def test_a_flush_during_a_stream_over_tls(directory):
    cluster = tls_cluster(directory, Authority(directory), *map(str, SLOW))
    fill_strings(cluster[0], KEYS)
    node = lose_disk(cluster, 2)
    wait_filled(node, KEYS // 4)
    assert number(node, "filling") == 1 and number(node, "healed_keys") < KEYS // 20
    write_all(cluster[1], [("flushall",), *(("set", f"key:{n}", "new") for n in range(100))])
    wait_filled(node)
    keys = [f"key:{n}" for n in range(KEYS)]
    check_same_copies(cluster.wait_ready(), keys)
    assert own_copies(node, keys) == [b"new"] * 100 + [None] * (KEYS - 100)


def test_a_node_that_has_missed_much_streams_it(directory):
    cluster, count = Cluster(directory, options=SMALL).start(), 3 * KEYS
    fill_strings(cluster[0], KEYS)
    cluster[2].kill()
    fill_strings(cluster[0], count)
    write_all(cluster[0], [("del", f"key:{n}") for n in range(0, count, 100)])
    cluster[2].start("--move-rate-bytes", "1mb")
    cluster.wait_ready(caught_up=False)
    wait_until(lambda: re.search(r"it has missed.\n\[#+\.+\] \d+ %, .*iB/s, about \d+ s left",
                                 run_binary("status", address(cluster[0]))[1]), 20.0,
               "status shows the rate")
    wait_until(lambda: number(cluster[2], "healed_keys") > count * 0.9, 60.0, "it has fetched them")
    check_same_copies(cluster, [f"key:{n}" for n in range(count)])
    assert number(cluster[2], "compared_keys") > 0
    wait_until(lambda: number(cluster[2], "catch_up_bytes") == 0, 10.0, "the progress is cleared")
    assert number(cluster[0], "healed_keys") + number(cluster[1], "healed_keys") < count // 10


def test_a_change_of_weight_zone_or_replicas_streams(directory):
    cluster = Cluster(directory, 4, (*SMALL, "--replicas", 2)).start()
    fill_strings(cluster[0], KEYS)
    first, second = (info(each, "kindred")["node_id"] for each in cluster.servers[:2])

    def total(field):
        return sum(number(each, field) for each in cluster)

    for change, *words in (("weight", first, 3), ("zone", second, "apart"), ("replicas", 3)):
        filled, healed = total("filled_keys"), total("healed_keys")
        code, _, error = run_binary(change, address(cluster[0]), *words, seconds=60.0)
        assert code == 0, error
        cluster.wait_ready()
        assert total("filled_keys") - filled > KEYS // 10, change
        assert total("healed_keys") - healed < KEYS // 50, f"{change}: they came one by one"
        with cluster[3].client(timeout=60) as client:
            assert None not in client("mget", *(f"key:{n}" for n in range(KEYS))), change


def test_a_refill_and_a_backup_end_under_overload(directory):
    cluster = Cluster(directory).start()
    fill_strings(cluster[0], 5 * KEYS)
    with flood(cluster[0], "set", 200, 16):
        probe(cluster[1], 2.0)
        node = lose_disk(cluster, 2)
        wait_filled(node)
        code, _, error = run_binary("backup", address(cluster[1]), f"{directory}/backup",
                                    seconds=300.0)
        assert code == 0, error
        probe(cluster[1], 1.0)
    assert None not in own_copies(node, [f"key:{n}" for n in range(5 * KEYS)])


def test_the_source_is_in_the_own_site(directory):
    with SitesCluster(directory, "aabb", (*SMALL, "--replicas", 4)) as cluster:
        fill_strings(cluster[0], KEYS)
        wait_until(lambda: None not in own_copies(cluster[2], [f"key:{n}" for n in range(KEYS)]))
        cluster.set_round_trip(0.05)
        written = [bytes_sent(each) for each in cluster]
        wait_filled(lose_disk(cluster, 3))
        sent = [bytes_sent(each) - before for each, before in zip(cluster.servers[:3], written)]
        assert sent[2] > 100 * KEYS > 2 * max(sent[:2]), sent


def bytes_sent(server):
    """With what it writes to its disk."""
    with open(f"/proc/{server.pid}/io", encoding="ascii") as counts:
        return next(int(line.split()[1]) for line in counts if line.startswith("wchar"))


if __name__ == "__main__":
    run(globals())
