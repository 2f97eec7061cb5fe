"""What surrounds a restore: which cluster may continue a folder's backups, what becomes of users,
and the restore of some keys into a cluster that is in use."""

import contextlib
import os
import pathlib
import random
import signal

from kindred import SLOWNESS, ReplyError, run, wait_until
from live_import import Link
from s3 import running, variables
from snapshots import (LIBRARY, address, cluster_in, digest, fails, fill_all_types, redis_in,
                       succeeds, write_all)


def test_backups_are_listed_without_reading_them(directory):
    node, folder = cluster_in(directory, "a", 1)[0], pathlib.Path(directory, "backups")
    for inside in (node.directory, f"{node.directory}/below/it"):
        fails("data directory of a node", "backup", address(node), inside)
    assert not list(pathlib.Path(node.directory).glob("*.data"))
    taken = [succeeds("backup", address(node), folder).splitlines()[-1] for _ in range(3)]
    (folder / "000001.data").write_text("not read")
    assert succeeds("backup", folder, "--list").splitlines() == taken
    fails("only DIR", "backup", address(node), folder, "--list")
    (folder / "000002.manifest").write_text("damaged")
    assert "000002.manifest" in fails("1 of 3", "backup", folder, "--list")


def test_a_restore_takes_the_keys_of_several_patterns(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    with node.client() as client:
        client("mset", *"a 1 b 1 c 1 user:1 1 cart:1 1".split())
        succeeds("backup", address(node), folder)
        client("flushall")
        assert "3 keys written" in succeeds("restore", "--match", "[ab]", folder, address(node),
                                            "--match", "user:*", "--match", "a")
        assert sorted(client("keys", "*")) == [b"a", b"b", b"user:1"]
    fails("excludes", "restore", folder, address(node), "--match", "a", "--replace-users")


def test_another_cluster_continues_a_series_only_after_a_restore_or_with_a_flag(directory):
    old, new = cluster_in(directory, "a", 1)[0], cluster_in(directory, "b", 2)
    folder = f"{directory}/backups"

    def is_refused(node):
        files = sorted(os.listdir(folder))
        fails("another cluster", "backup", address(node), folder, "--keep", 1)
        return sorted(os.listdir(folder)) == files

    old.client()("set", "k", "v")
    succeeds("backup", address(old), folder)
    assert is_refused(new[0])
    succeeds("restore", folder, address(new[0]), "--match", "k")
    assert is_refused(new[0])
    new[0].client()("flushall")
    succeeds("restore", folder, address(new[0]))
    succeeds("backup", address(old), folder)
    assert is_refused(new[0]), "the original has gone on"

    new[0].client()("flushall")
    succeeds("restore", folder, address(new[0]), "--backup", 1)
    for node in new:
        node.kill()
        node.start()
    new.wait_ready()
    assert "backup 3 of" in succeeds("backup", address(new[1]), folder)
    assert "removed 3 older" in succeeds("backup", address(new[0]), folder, "--keep", 1)
    assert is_refused(old)
    succeeds("backup", address(old), folder, "--take-over")
    assert succeeds("backup", address(old), folder, "--verify").count("verified") == 3


def test_backups_that_name_no_cluster_are_continued_only_by_their_own(directory):
    old, new = (cluster_in(directory, name, 1)[0] for name in "ab")
    folder = pathlib.Path(directory, "backups")
    for node in (old, new):
        node.client()("set", "k", "v")
    succeeds("backup", address(old), folder)
    (folder / "000001.cluster").unlink()
    fails("may be another cluster", "backup", address(new), folder)
    new.client()("flushall")
    succeeds("backup", address(new), f"{directory}/elsewhere")
    fails("this one is empty", "backup", address(new), folder)
    assert "backup 2 of" in succeeds("backup", address(old), folder)


def test_a_wrong_url_or_port_is_explained(directory):
    node = cluster_in(directory, "a", 1)[0]
    with contextlib.chdir(directory):
        for words in (("backup", address(node), "gs://a/b"), ("export", address(node), "gs://a/b"),
                      ("restore", "gs://a/b", address(node)), ("import", "gs://a/b", address(node))):
            fails("gs:// is not supported", *words)
        fails("named as redis://", "export", address(node), address(node))
    fails("not the peer port", "finalize", node.peer_port)
    fails("that is an HTTP port", "finalize", node.port + 300)


def test_configured_passwords_hold_unless_users_are_replaced(directory):
    old, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    write_all(old, [("acl", "setuser", "app", "on", ">retired", "+ping"), ("acl", "setuser", "lost", "on", ">retired"),
                    ("acl", "setuser", "barred", "on", ">retired"), ("acl", "setuser", "default", ">retired", "-keys")])
    with variables(REDISCLI_AUTH="retired"):
        succeeds("backup", address(old), folder)
    new = cluster_in(directory, "b", 1)[0]
    write_all(new, [("acl", "setuser", "app", "on", ">rotated"), ("acl", "setuser", "barred", "off"),
                    ("config", "set", "requirepass", "rotated")])

    def passwords():
        return [password for user in ("default", "app", "lost") for password in ("retired", "rotated")
                if not isinstance(new.client().pipeline([("auth", user, password)])[0], ReplyError)]

    with variables(REDISCLI_AUTH="rotated"):
        said = succeeds("restore", folder, address(new))
        for words in ('passwords of the backup: "lost"', 'permissions of the backup: "app", "default"',
                      '--replace-users): "barred"'):
            assert words in said, said
        assert passwords() == ["rotated", "rotated", "retired"]
        assert new.client().pipeline([("auth", "app", "rotated"), ("ping",)]) == ["OK", "PONG"]
        assert "NOPERM" in str(new.client().pipeline([("auth", "rotated"), ("keys", "*")])[1])
        succeeds("restore", folder, address(new), "--replace-users")
        assert passwords() == ["retired"] * 3


def test_a_part_touches_only_the_selected_keys_and_keeps_those_that_exist(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    client = node.client()
    write_all(node, [("mset", "a", 1, "b", 1, "z", 1), ("rpush", "c", 1), ("rpush", "d", 1),
                     ("function", "load", LIBRARY), ("acl", "setuser", "app"),
                     ("select", 1), ("set", "a", 2), ("swapdb", 1, 3)])
    succeeds("backup", address(node), folder)
    write_all(node, [("flushall",), ("function", "flush"), ("acl", "deluser", "app"),
                     ("mset", "b", "new", "d", "new", "e", "new")])
    restore = ("restore", folder, address(node))
    fails("needs --db or --match", *restore, "--replace")
    for nothing in (("--db", 1), ("--match", "")):
        fails("no such key", *restore, *nothing)
    assert "2 keys written, 2 kept" in succeeds(*restore, "--db", 0, "--match", "[a-e]")
    assert client("mget", "a", "b", "d", "z") == [b"1", b"new", b"new", None]
    assert "1 key written, 0 kept" in succeeds(*restore, "--db", 3)
    assert "5 keys written, 0 kept" in succeeds(*restore, "--match", "[a-e]", "--replace")
    assert client("mget", "b", "e", "z") == [b"1", b"new", None] and client("lpop", "d") == b"1"
    assert client("function", "list") == [] and client("acl", "users") == [b"default"]
    assert client.pipeline([("select", 3), ("get", "a")])[1] == b"2"


def test_what_has_expired_since_the_backup_replaces_nothing(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    client = node.client()
    write_all(node, [("set", "large", "x" * (5 << 20), "px", 1500), ("set", "small", 1, "px", 1500),
                     ("hsetex", "hash", "px", 1500, "fields", 1, "f", 1)])
    succeeds("backup", address(node), folder)
    wait_until(lambda: client("hget", "hash", "f") is None)
    client("mset", "large", "new", "small", "new", "hash", "new")
    assert "0 keys written" in succeeds("restore", folder, address(node), "--db", 0, "--replace")
    assert client("mget", "large", "small", "hash") == [b"new"] * 3


def test_a_part_of_all_keys_gives_back_every_type(directory):
    node, folder = cluster_in(directory, "a", 3)[0], f"{directory}/backups"
    fill_all_types(node)
    names = [random.randbytes(1000) for _ in range(2500)]
    write_all(node, [("sadd", "large set", *names), ("expire", "large set", 9999),
                     ("hset", "large hash", *names), ("set", "large string", b"".join(names)),
                     *(("xadd", "large stream", "*", "f", name) for name in names)])

    def contents(name):
        os.mkdir(f"{directory}/{name}")
        succeeds("export", address(node), f"{directory}/{name}/dump.rdb")
        return digest(redis_in(directory, name))

    before = contents("before")
    succeeds("backup", address(node), folder)
    node.client()("flushall")
    succeeds("restore", folder, address(node), "--match", "*")
    assert contents("after") == before


def test_a_large_value_appears_whole_and_yields_to_a_write_meanwhile(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    client, elements = node.client(), [random.randbytes(1000) for _ in range(6000)]
    client("rpush", "list", *elements)
    succeeds("backup", address(node), folder)
    client("del", "list")
    restore = ("restore", folder, address(node), "--db", 0)
    with running(*restore, "--rate", "3mb") as tool:
        wait_until(lambda: client("keys", "kindred:restoring:*"))
        assert client("rpush", "list", "new") == 1
        assert "0 keys written, 1 kept" in tool.communicate(timeout=60 * SLOWNESS)[0]
    assert client("keys", "*") == [b"list"]
    with running(*restore, "--rate", "3mb", "--replace") as tool:
        wait_until(lambda: client("keys", "kindred:restoring:*"))
        tool.send_signal(signal.SIGTERM)
        assert tool.wait(60 * SLOWNESS) == 143
    assert client("keys", "*") == [b"list"] and client("lrange", "list", 0, -1) == [b"new"]
    assert "1 key written" in succeeds(*restore, "--replace")
    assert client("keys", "*") == [b"list"] and client("lrange", "list", 0, -1) == elements


def test_a_large_value_that_is_evicted_before_it_appears_is_an_error(directory):
    node, folder = cluster_in(directory, "a", 1)[0], f"{directory}/backups"
    client = node.client()
    # One is written by a single RESTORE, and the other field by field.
    sizes = {"medium": 5000, "large": 9000}
    for key, size in sizes.items():
        client("hset", key, *(word for n in range(size) for word in (n, "x" * 1000)))
    succeeds("backup", address(node), folder)
    client("mset", "medium", "old", "large", "old")

    def evict_once(_):
        for staged in client("keys", "kindred:restoring:*"):
            client("del", staged)
            link.lose = None

    def lose_the_reply_to_rename(_):
        return link.lost == 0 and client("type", "medium") == "hash"

    with Link(node) as link:
        for key in sizes:
            link.lose = evict_once
            fails(f'"{key}" was evicted', "restore", folder, address(link), "--match", key, "--replace")
        assert client("dbsize") == 2 and client("mget", *sizes) == [b"old"] * 2
        link.lose = lose_the_reply_to_rename
        assert "1 key written" in succeeds("restore", folder, address(link), "--match", "medium", "--replace")
        assert link.lost == 1 and client("hlen", "medium") == 5000


run(globals())
