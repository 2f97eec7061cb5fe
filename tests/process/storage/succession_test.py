"""A member whose files are damaged gets its data anew from the others, by itself, and only when they
can do without it."""

import glob
import os
import random
import threading
import time

from disk_damage_test import damage, log_of, lose_sync_mark
from kindred import Cluster, ReplyError, info, nodes_alive, run, run_binary, wait_until
from value_log import damage_value, places_of

KEYS = 3000
LARGE = 1501  # one of the keys whose value is in the value log


def value(number):
    """Which no compression hides. Most are small enough to lie in the tables."""
    return random.Random(number).randbytes(5000 if number % 100 == 1 else 900)


def filled(directory, *options):
    """Every tenth key has been deleted again."""
    cluster = Cluster(directory, options=options).start()
    with cluster[0].client() as client:
        client("consistency", "w", "all")
        for begin in range(0, KEYS, 100):
            sets = [("set", f"key:{n}", value(n)) for n in range(begin, begin + 100)]
            assert set(client.pipeline(sets)) == {"OK"}
        assert client("del", *(f"key:{n}" for n in range(0, KEYS, 10))) == KEYS // 10
    return cluster


def stop_with_tables(server):
    """A start makes tables of the log."""
    assert server.stop() == 0
    assert server.start().wait_ready().stop() == 0


def largest(server, kind):
    return max(glob.glob(os.path.join(server.directory, kind)), key=os.path.getsize)


def damage_largest(server, kind):
    path = largest(server, kind)
    with open(path, "r+b") as file:
        file.seek(os.path.getsize(path) // 2)
        file.write(b"damage")
    return path


def damage_body(server):
    stop_with_tables(server)
    return damage_value(server, value(LARGE))


def damage_log(server):
    with open(log_of(server), "rb") as file:
        log = file.read()
    damage(log_of(server), next(value(n) for n in range(KEYS) if log.count(value(n)) == 1))


def meet_damage(server):
    """It reads all that it has."""
    with server.client() as client:
        client("client", "pipeline-order", "slot")  # Else the primaries may read in its place.
        client.send_raw(b"".join(client.encode("strlen", f"key:{n}") for n in range(KEYS)))
        wait_until(lambda: "cannot be read" in server.log_text(), 30.0, "the damage is met")


def has_all_by_itself(server):
    with server.client() as client:
        client("consistency", "r", "local")
        found = client.pipeline([("get", f"key:{n}") for n in range(KEYS)])
    return found == [value(n) if n % 10 else None for n in range(KEYS)]


def wait_healed(cluster, server, path):
    wait_until(lambda: "all data will be copied" in server.log_text(), 30.0, "it has a successor")
    server.wait_ready()
    wait_until(lambda: info(server, "kindred")["filling"] == "0", 60.0, "it is filled")
    cluster.wait_ready()
    assert has_all_by_itself(server)
    assert info(server, "kindred")["damaged_stores"] == "1"
    assert os.path.exists(os.path.join(server.directory, "damaged", os.path.basename(path)))


def test_a_damaged_log_is_healed_at_the_start_but_not_a_second_one(directory):
    cluster = filled(directory)
    server = cluster[0]  # which has no `join`
    server.kill()
    log = log_of(server)
    damage_log(server)
    server.start()
    wait_healed(cluster, server, log)

    with server.client() as client:
        client("consistency", "w", "all")
        for text in ("the first of two", "the second"):
            assert client("set", "more", text) == "OK"
    server.kill()
    damage(log_of(server), b"the first of two")
    code, output, error = run_binary(*server.command()[1:])
    assert code == 1 and "this disk has damaged data before" in output + error, output + error


def test_a_scrub_finds_damage_that_nobody_reads(directory):
    cluster = filled(directory, "--vnodes", 16)
    server = cluster[1]
    stop_with_tables(server)
    server.start("--scrub-interval", "4")
    cluster.wait_ready()
    wait_until(lambda: all(info(each, "kindred")["vnodes_to_compare"] == "0" for each in cluster),
               60.0, "all is compared")
    wait_until(lambda: int(info(server, "kindred")["scrubbed_bytes"]) > KEYS * 500, 30.0,
               "undamaged files pass a scrub")
    assert info(server, "kindred")["damaged_stores"] == "0"
    # Damage in a table would be met without a scrub, by the collection of tombstones.
    wait_healed(cluster, server, damage_value(server, value(LARGE)))


def test_a_deep_repair_reports_damage_only_where_there_is_some(directory):
    cluster = filled(directory, "--vnodes", 16)
    code, output, _ = run_binary("repair", f"127.0.0.1:{cluster[0].port}", "--deep")
    assert code == 0 and "no damage" in output and "none differed" in output, output

    path = damage_body(cluster[2])
    cluster[2].start()
    cluster.wait_ready()
    code, _, error = run_binary("repair", f"127.0.0.1:{cluster[2].port}", "--deep")
    assert code == 1 and "damaged file" in error, error
    wait_healed(cluster, cluster[2], path)


def test_a_damaged_table_is_healed_while_clients_write(directory):
    cluster = filled(directory)
    stop_with_tables(cluster[1])
    path = damage_largest(cluster[1], "*.sst")
    cluster[1].start().wait_ready()
    replies, done = [], threading.Event()

    def write():
        with cluster[0].client() as client:
            while not done.wait(0.005):
                replies.extend(client.pipeline([("set", f"new:{len(replies)}", "v")]))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        meet_damage(cluster[1])
        wait_healed(cluster, cluster[1], path)
    finally:
        done.set()
        writer.join()
    written = [f"new:{n}" for n, reply in enumerate(replies) if reply == "OK"]
    print(f"    {len(written)} of {len(replies)} writes were answered with OK meanwhile")
    cluster[0].kill()
    cluster.wait_ready(alive=2)
    with cluster[1].client() as client:
        assert set(client.pipeline([("get", key) for key in written])) == {b"v"}


def test_a_table_that_is_cut_off_is_healed(directory):
    cluster = filled(directory)
    stop_with_tables(cluster[2])
    path = largest(cluster[2], "*.sst")
    os.truncate(path, 1000)
    cluster[2].start()
    wait_healed(cluster, cluster[2], path)


def test_a_segment_that_is_cut_off_or_missing_is_healed(directory):
    cluster = filled(directory, "--vnodes", 16)
    for server, harm in (cluster[1], os.truncate), (cluster[2], lambda path, _: os.remove(path)):
        stop_with_tables(server)
        [(path, at)] = places_of(server, value(LARGE))
        harm(path, at)
        server.start("--scrub-interval", "4")
        wait_healed(cluster, server, "CURRENT")
        assert "a member of a cluster refills itself" in server.log_text().lower()


def test_it_keeps_what_it_has_while_another_node_is_away(directory):
    cluster = filled(directory)
    server = cluster[1]
    path = damage_body(server)
    cluster[2].kill()
    meet_damage(server.start().wait_ready())
    wait_until(lambda: "another node is down" in server.log_text())
    time.sleep(3)  # longer than it waits otherwise
    assert "data is damaged" not in server.log_text()
    status = run_binary("status", f"127.0.0.1:{server.port}")[1]
    assert "is damaged" in status and "refills itself" in status and "salvage" not in status, status
    cluster[2].start()
    wait_healed(cluster, server, path)


def test_a_restart_forgets_no_damage_that_waits_while_another_node_is_away(directory):
    cluster = filled(directory, "--vnodes", 16)
    server = cluster[1]
    path = damage_body(server)
    cluster[2].kill()
    meet_damage(server.start().wait_ready())
    wait_until(lambda: "another node is down" in server.log_text())
    server.stop()
    cluster[2].start()
    server.start()
    wait_healed(cluster, server, path)


def test_nothing_is_set_aside_before_the_cluster_has_taken_the_successor(directory):
    cluster = filled(directory)
    for each in cluster:
        each.kill()
    server, log = cluster[0], log_of(cluster[0])
    damage_log(server)
    server.start()
    wait_until(lambda: "looking for a cluster" in server.log_text())
    server.kill()
    assert os.path.exists(log)
    for each in cluster:
        each.start()
    wait_healed(cluster, server, log)


def test_a_member_that_cannot_start_says_how_to_replace_it(directory):
    cluster = filled(directory, "--vnodes", 16)
    server = cluster[1]
    assert server.stop() == 0
    damage_largest(server, "MANIFEST-*")
    code, _, error = run_binary(*server.command()[1:])
    assert code == 1 and "start with an empty one, which needs --join" in error, error

    os.rename(server.directory, server.directory + ".kept")
    server.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready()
    wait_until(lambda: info(server, "kindred")["filling"] == "0", 60.0, "it is filled")
    assert has_all_by_itself(server)


def test_two_members_with_damaged_logs_are_salvaged(directory):
    cluster = filled(directory, "--vnodes", 16)
    damaged = cluster[1], cluster[2]
    for server in damaged:
        server.kill()
    for server in damaged:
        damage_log(server)
        server.start()
    for server in damaged:
        wait_until(lambda: "not accepted yet" in server.log_text(), 30.0, "its successor waits")
        server.stop()
    for server in damaged:
        code, _, error = run_binary("salvage", server.directory)
        assert code == 0, error
        server.start()
    cluster.wait_ready()
    wait_until(lambda: all(map(has_all_by_itself, cluster)), 60.0, "repair has filled the gaps")


def lose_last_write(directory):
    """Node 1 misses a write. All are killed, and the log of node 2 ends in that write, damaged."""
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        assert client("with", "w", "all", "set", "price", "old") == "OK"
        cluster[1].kill()
        assert client("set", "price", "the new one") == "OK"
    cluster[2].kill()
    cluster[0].kill()
    tear(cluster[2], b"the new one")
    return cluster


def tear(server, part=None):
    """Its log ends in half of the entry with `part`, or in half of a further one."""
    with open(log_of(server), "r+b") as file:
        log = file.read()
        if part:
            file.truncate(log.index(part))
        else:
            file.seek(len(log.rstrip(b"\0")) + 16)
            file.write(b"half of an entry")


def price(server):
    with server.client() as client:
        try:
            return client("get", "price")
        except ReplyError:
            return None


def check_that_price_is_new(cluster):
    cluster.wait_ready()
    assert price(cluster[1]) == b"the new one"
    wait_until(lambda: all(info(each, "kindred")["filling"] == "0" for each in cluster), 30.0)
    cluster[0].kill()
    assert wait_until(lambda: price(cluster[1]), 30.0) == b"the new one"


def test_a_node_whose_last_write_is_damaged_is_refilled(directory):
    cluster = lose_last_write(directory)
    cluster[1].start()
    cluster[2].start()
    wait_until(lambda: "is damaged" in cluster[2].log_text(), 20.0)
    cluster[0].start()
    wait_until(lambda: "all data will be copied" in cluster[2].log_text(), 30.0)
    check_that_price_is_new(cluster)


def test_a_node_with_a_doubtful_tail_counts_only_after_a_repair(directory):
    cluster = lose_last_write(directory)
    lose_sync_mark(cluster[2])
    cluster[1].start()
    cluster[2].start()
    wait_until(lambda: cluster[1].answers() and nodes_alive(cluster[1]) == 2, 20.0)
    assert price(cluster[1]) is None and price(cluster[2]) is None
    cluster[0].start()
    check_that_price_is_new(cluster)


def test_all_nodes_come_back_with_torn_tails(directory):
    cluster = lose_last_write(directory)
    tear(cluster[0])
    tear(cluster[1])
    for server in cluster:
        lose_sync_mark(server)
        server.start()
    check_that_price_is_new(cluster)
    assert all("as after a power cut" in server.log_text() for server in cluster)


def test_a_write_that_a_kill_has_torn_needs_no_repair(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        assert client("with", "w", "all", "set", "price", "kept") == "OK"
    for server in cluster:
        server.kill()
        tear(server)
    cluster[1].start()
    cluster[2].start()
    assert wait_until(lambda: cluster[1].answers() and price(cluster[1]), 20.0) == b"kept"


def test_the_only_copy_is_never_given_up(directory):
    server = filled(directory, "--replicas", 1, "--write-quorum", 1, "--read-quorum", 1)[0]
    server.kill()
    damage_log(server)
    code, _, error = run_binary(*server.command()[1:])
    assert code == 1 and "kindred salvage" in error, error


if __name__ == "__main__":
    run(globals())
