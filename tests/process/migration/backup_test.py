"""`kindred backup` and `kindred restore`: whole transactions under load and failures, increments,
damage, interruptions, and the round trip from Redis and back."""

import os
import pathlib
import random
import signal
import subprocess
import time
from unittest import mock

from bank import Bank, check_bank
from flood import flood
from kindred import BINARY, ReplyError, info, run, wait_until
from live_import import Import, writing
from monitoring import Scrape
from snapshots import (address, cluster_in, digest, fails, fill_all_types, fill_strings, redis_in,
                       succeeds)


def started(*args):
    """Returns when it has shown its progress."""
    process = subprocess.Popen([BINARY, *map(str, args)], stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True)
    line = process.stdout.readline()
    assert " %, " in line, line
    return process


def round_trip(directory, bring_in):
    source = redis_in(directory, "source")
    fill_all_types(source)
    first = cluster_in(directory, "a", 3, "--collection-page-bytes", 512)
    bring_in(source, first[0])
    for server in (source, first[1]):
        server.client()("swapdb", 0, 5)
    first[1].client()("acl", "setuser", "app", "on", ">secret", "~app:*", "+get", "(~log +rpush)")
    first[1].client()("acl", "setuser", "", "on", "(~odd) +get)", "(~other +set)")
    users = first[1].client()("acl", "list")
    first[2].kill()
    assert "verified backup 1" in succeeds("backup", address(first[1]), f"{directory}/b", "--verify")

    second = cluster_in(directory, "b", 2)
    succeeds("restore", f"{directory}/b", address(second[0]))
    assert second[1].client()("acl", "list") == users
    fails("only into an empty cluster", "restore", f"{directory}/b", address(second[0]))
    os.mkdir(f"{directory}/back")
    succeeds("export", address(second[1]), f"{directory}/back/dump.rdb")
    assert digest(redis_in(directory, "back")) == digest(source)


def test_a_round_trip_through_two_clusters_keeps_the_digest(directory):
    def import_file(redis, node):
        redis.client()("save")
        succeeds("import", f"{redis.directory}/dump.rdb", address(node))
    round_trip(directory, import_file)


def test_so_does_one_that_follows_a_redis_under_writes(directory):
    def follow(redis, node):
        with writing(redis):
            running = Import(directory, redis, node, "--follow").wait_for("lag ")
        running.switch_over()
    round_trip(directory, follow)


def check_backups_under_load(directory, *backups):
    """Each of `backups` is the number of the node to ask, and whether the third dies meanwhile."""
    cluster = cluster_in(directory, "a", 3)
    fill_strings(cluster[0], 5000)
    banks = [Bank(cluster[i % 2], f"bank{i}") for i in range(4)]
    wait_until(lambda: all(len(bank.acknowledged) > 30 for bank in banks), 60)
    promised = []
    for asked, is_killed in backups:
        promised.append({job for bank in banks for job in list(bank.acknowledged)})
        command = ("backup", address(cluster[asked]), f"{directory}/b", "--rate", "250kb")
        if not is_killed:
            succeeds(*command)
            continue
        fill_strings(cluster[0], 5000)  # or the backup ends before it shows any progress
        backup = started(*command)
        cluster[2].kill()
        output = backup.communicate(timeout=120)[0]
        assert backup.returncode == 0 and ("starting again" in output) == (asked == 2), output
        cluster[2].start()
        cluster.wait_ready()
    assert len(promised[1]) > len(promised[0]) + len(banks), "no load during the full backup"
    for bank in banks:
        bank.stop()

    target = cluster_in(directory, "b", 1)[0]
    for number, acknowledged in enumerate(promised, 1):
        succeeds("restore", f"{directory}/b", address(target), "--backup", number)
        with target.client() as client:
            check_bank(client, acknowledged)
            assert len(client("keys", "key:*")) == 5000
            client("flushall")


def test_a_full_and_an_incremental_backup_under_load_hold_whole_transactions(directory):
    check_backups_under_load(directory, (0, False), (2, False))


def test_backups_under_load_hold_whole_transactions_also_when_nodes_die(directory):
    check_backups_under_load(directory, (0, False), (1, False), (2, False), (0, True), (2, True))


def test_an_increment_holds_only_the_changes_and_damage_is_found(directory):
    node, folder = cluster_in(directory, "a", 1)[0], pathlib.Path(directory, "b")
    client = node.client()
    fill_strings(node, 10_000)
    client("rpush", "list", *(random.randbytes(100) for _ in range(10_000)))
    assert "10001 keys, full" in succeeds("backup", address(node), folder)
    client.pipeline([("set", f"key:{i}", "new") for i in range(100)] +
                    [("del", "key:100"), ("lset", "list", 5000, "new")])
    assert "10000 keys, incremental" in succeeds("backup", address(node), folder)
    first, second = folder / "000001.data", folder / "000002.data"
    assert second.stat().st_size < first.stat().st_size / 50
    client("flushall")
    assert "0 keys, incremental" in succeeds("backup", address(node), folder)
    fails("has no backup 99", "restore", folder, address(node), "--backup", 99)
    succeeds("restore", folder, address(node), "--backup", 2)
    assert client("mget", "key:99", "key:100") == [b"new", None]
    assert client("lindex", "list", 5000) == b"new" and client("dbsize") == 10_000

    client("flushall")
    damaged = bytearray(first.read_bytes())
    damaged[len(damaged) // 2] ^= 1
    first.write_bytes(damaged)
    fails("3 of 3 backups cannot be restored", "backup", folder, "--verify")
    fails("000001.data is damaged", "restore", folder, address(node))
    assert client("dbsize") == 0
    assert "0 keys, full" in succeeds("backup", address(node), folder)
    for old in folder.glob("00000[123].*"):
        old.unlink()
    succeeds("backup", folder, "--verify")


def test_an_increment_of_a_cluster_reads_only_the_slots_that_have_changed(directory):
    cluster, folder = cluster_in(directory, "a", 3), f"{directory}/b"
    client = cluster[0].client()
    client("consistency", "w", "all")
    fill_strings(cluster[0], 10_000)
    client("rpush", "list", *(random.randbytes(100) for _ in range(1000)))
    client("set", "expires", "v", "px", 60_000)
    succeeds("repair", address(cluster[0]))
    assert "10002 keys, full" in succeeds("backup", address(cluster[0]), folder)
    client.pipeline([("set", "key:1", "new"), ("del", "key:2"), ("lset", "list", 500, "new"),
                     ("set", "added", "new")])
    sent = int(info(cluster[1], "stats")["total_net_output_bytes"])
    assert "10002 keys, incremental" in succeeds("backup", address(cluster[1]), folder)
    assert int(info(cluster[1], "stats")["total_net_output_bytes"]) - sent < 400_000
    values = client("mget", *(f"key:{i}" for i in range(10_000)))
    client("flushall")
    client("set", "key:3", "after")
    assert "1 key, incremental" in succeeds("backup", address(cluster[2]), folder)
    client("flushall")
    succeeds("restore", folder, address(cluster[0]), "--backup", 2)
    assert client("mget", *(f"key:{i}" for i in range(10_000))) == values
    assert [client("get", "added"), client("lindex", "list", 500)] == [b"new", b"new"]


def test_interrupted_commands_spoil_nothing_and_run_again(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/b"
    fill_strings(node, 10_000)
    backup = started("backup", address(node), folder, "--rate", "20kb")
    fails("another backup", "backup", address(node), folder)
    backup.kill()
    backup.wait()
    fails("no complete backup", "restore", folder, address(node))
    succeeds("backup", address(node), folder)
    backup = started("backup", address(node), folder, "--rate", "20kb")
    backup.send_signal(signal.SIGINT)
    assert backup.wait(30) == 130
    assert sorted(os.listdir(folder)) == ["000001.cluster", "000001.data", "000001.manifest", "lock"]

    node.client()("flushall")
    restore = started("restore", folder, address(node), "--rate", "50kb")
    restore.send_signal(signal.SIGINT)
    assert restore.wait(30) == 130 and node.client()("exists", "kindred:restoring") == 1
    fails("unfinished restore", "backup", address(node), folder, "--keep", 1)
    assert "unfinished restore" in succeeds("backup", address(node), f"{directory}/other", "--partial")
    succeeds("restore", folder, address(node))
    assert node.client()("dbsize") == 10_000


def test_keep_removes_only_what_the_latest_backups_do_not_need(directory):
    node, folder = cluster_in(directory, "a", 1)[0], pathlib.Path(directory, "b")

    def back_up(*options):
        succeeds("backup", address(node), folder, *options)
        succeeds("backup", folder, "--verify")
        return sorted({int(file.name[:6]) for file in folder.glob("0*")})

    assert [back_up("--keep", 3) for _ in range(6)][-2:] == [[1, 2, 3, 4, 5], [4, 5, 6]]
    for name in ("000007.data", "000007.manifest.partial", "1.data"):
        (folder / name).write_text("no backup")
    assert back_up() == [4, 5, 6, 8]
    assert back_up("--keep", 2) == [4, 5, 6, 8, 9]
    (folder / "000009.manifest").write_text("damaged")
    fails("older ones remain", "backup", address(node), folder, "--keep", 2)
    fails("needs HOST:PORT", "backup", folder, "--verify", "--keep", 1)
    assert (folder / "000004.data").exists()
    assert back_up("--keep", 1) == [11] and (folder / "1.data").exists()


def test_every_node_remembers_the_time_of_the_last_complete_backup(directory):
    cluster = cluster_in(directory, "a", 2)

    def times():
        return {Scrape(node)("last_backup_timestamp_seconds") for node in cluster}

    def configured():
        return {Scrape(node)("backup_configured") for node in cluster}

    client, done = cluster[0].client(), ("kindred", "snapshot", "done")
    client("acl", "setuser", "app", "on", "nopass", "+@all", "-sync")
    replies = client.pipeline([done, (*done, -1), (*done, "x"), ("auth", "app", "x"), (*done, 5)])
    assert [str(reply).split()[0] for reply in replies] == ["ERR", "ERR", "ERR", "OK", "NOPERM"]
    succeeds("backup", address(cluster[0]), f"{directory}/partial", "--partial")
    assert configured() == {0}
    fails("cannot be created", "backup", address(cluster[0]), cluster[0].log)
    cluster[1].kill()
    cluster[1].start().wait_ready()
    assert times() == {0} and configured() == {1}
    cluster.wait_ready()
    begun = time.time()
    succeeds("backup", address(cluster[0]), f"{directory}/b")
    cluster[1].kill()
    cluster[1].start().wait_ready()
    assert len(times()) == 1 and begun - 2 < min(times()) < time.time() + 1
    for node in cluster:
        node.client()(*done, 0)
    assert configured() == {0}


def test_a_schedule_counts_as_a_configured_backup_before_any_has_reached_the_node(directory):
    schedule = pathlib.Path(directory, "timer")
    with mock.patch.dict(os.environ, KINDRED_BACKUP_SCHEDULE_FILE=str(schedule)):
        node = cluster_in(directory, "a", 1)[0]
    assert Scrape(node)("backup_configured") == 0
    schedule.touch()
    assert Scrape(node)("backup_configured") == 1


def test_siblings_and_field_expiry_are_restored_and_a_password_stays(directory):
    client = (node := cluster_in(directory, "a", 1)[0]).client()
    for key, value in (("cart", "milk"), ("cart", "eggs"), ("cart", "tea"), ("gone", "x")):
        client("with", "context", "", "set", key, value)
    client("with", "context", "", "del", "gone")
    client("hset", "hash", "field", 1)
    client("hpexpireat", "hash", 4_000_000_000_000, "fields", 1, "field")
    siblings = [client("siblings", key)[1] for key in ("cart", "gone")]
    assert siblings[0] == [b"tea", b"eggs", b"milk"]
    succeeds("backup", address(node), f"{directory}/b")
    client("flushall")
    client("acl", "setuser", "admin", "on", "nopass", "~*", "+@all")
    client("config", "set", "requirepass", "secret")
    fails("NOAUTH", "restore", f"{directory}/b", address(node))
    succeeds("restore", f"{directory}/b", address(node), "--user", "admin")
    assert [client("siblings", key)[1] for key in ("cart", "gone")] == siblings
    assert client("hpexpiretime", "hash", "fields", 1, "field") == [4_000_000_000_000]
    assert not node.answers()
    succeeds("export", address(node), f"{directory}/dump.rdb", "--user", "admin")
    succeeds("import", f"{directory}/dump.rdb", address(node), "--user", "admin")


def test_a_snapshot_needs_a_majority_and_the_permission_and_ends_with_its_connection(directory):
    cluster = cluster_in(directory, "a", 3)
    begin = ("kindred", "snapshot", "begin")
    for _ in range(20):  # more than a node holds at a time
        with cluster[0].client() as client:
            wait_until(lambda: not isinstance(client.pipeline([begin])[0], ReplyError))
    client = cluster[0].client()
    client("acl", "setuser", "app", "on", "nopass", "+@all", "-sync")
    assert "NOPERM" in str(cluster[0].client().pipeline([("auth", "app", "x"), begin])[1])
    cluster[1].kill()
    cluster[2].kill()
    refused, unread = client.pipeline([begin, ("kindred", "snapshot", "next", 10)])
    assert "NOQUORUM" in str(refused) and isinstance(unread, ReplyError)


def test_replicas_that_differ_in_many_slots_are_read_in_few_pages(directory):
    cluster = cluster_in(directory, "", 3)
    with cluster[0].client(timeout=60) as client:
        with flood(cluster[1], "set", 200, 16):
            wait_until(lambda: client("dbsize") > 10_000, 60.0)
            client("kindred", "snapshot", "begin")
        pages = 1
        while client("kindred", "snapshot", "next", 10_000)[0] < 16384:
            pages += 1
    assert pages <= 64, pages


run(globals())
