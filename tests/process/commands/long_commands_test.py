"""Trims of any size, and commands on a whole large collection. Timeouts are the defaults."""

import concurrent.futures
import pathlib

from kindred import Client, Cluster, run, wait_until
from large_collections import error_of, pages_of
from snapshots import address, redis_in, succeeds

TINY_PAGES = ("--collection-page-bytes", 64)
SIZE = 80_000
VALUES = [b"%040d" % number for number in range(SIZE)]  # each has a tiny page of its own


def add_all(client, command, key, words):
    for first in range(0, len(words), 2000):
        client(command, key, *words[first:first + 2000])


def await_pruned(client, key, pages):
    wait_until(lambda: pages_of(client, key) <= pages, 60.0, "the trimmed pages are deleted")


def test_a_trim_has_no_limit_and_its_rest_can_be_copied_at_once(directory):
    server = Cluster(directory, 1, TINY_PAGES).start()[0]
    with server.client(timeout=120.0) as client:
        add_all(client, "rpush", "list", VALUES)
        replies = client.pipeline([("multi",), ("ltrim", "list", 0, 39_999),
                                   ("ltrim", "list", 30_000, 34_999),
                                   ("copy", "list", "unstaged"), ("exec",)])
        assert replies[-1] == ["OK", "OK", 1]
        assert client("rename", "list", "staged") == "OK"
        assert pages_of(client, "staged") == pages_of(client, "unstaged") < 8000
        for key in ("staged", "unstaged"):
            assert client("lrange", key, 0, -1) == VALUES[30_000:35_000]


def test_an_imported_trim_outlasts_a_backup_and_a_crash(directory):
    cluster = Cluster(directory, 3, TINY_PAGES).start()
    commands = [("xadd", "x", n + 1, "f", value) for n, value in enumerate(VALUES[:40_000])]
    commands.append(("xadd", "x", "maxlen", 100, 40_001, "f", VALUES[40_000]))
    aof = pathlib.Path(directory, "trim.aof")
    aof.write_bytes(b"".join(Client.encode(*words) for words in commands))
    succeeds("import", aof, address(cluster[0]))
    assert "verified" in succeeds("backup", address(cluster[1]), f"{directory}/b", "--verify")
    for server in cluster:
        server.kill()
    for server in cluster:
        server.start()
    for server in cluster:
        with server.wait_ready().client(timeout=120.0) as client:
            wait_until(lambda: not error_of(client, "xlen", "x"))
            await_pruned(client, "x", 300)
            entries = client("xrange", "x", "-", "+")
            assert [words[1] for _, words in entries] == VALUES[39_901:40_001]


def test_a_single_node_restores_more_pages_than_one_write_takes(directory):
    server = Cluster(directory, 1, TINY_PAGES).start()[0]
    with server.client(timeout=120.0) as client:
        add_all(client, "rpush", "list", VALUES[:45_000])
        assert client("restore", "copy", 0, client("dump", "list")) == "OK"
        assert pages_of(client, "copy") > 50_000
        assert client("lrange", "copy", 0, -1) == VALUES[:45_000]


def check_whole_commands(directory, nodes, size):
    members = [b"%07d" % number for number in range(size)]
    with redis_in(directory, "redis").client(timeout=120.0) as redis:
        add_all(redis, "zadd", "z", [word for pair in enumerate(members) for word in pair])
        payload = redis("dump", "z")
    cluster = Cluster(directory, nodes).start()
    cut = size // 5
    with cluster[0].client(timeout=120.0) as client:
        add_all(client, "rpush", "list", members)
        client("restore", "z", 0, payload)
        assert client("zunionstore", "union", 1, "z") == size
        # Those behind a long command wait for it.
        assert client.pipeline([("zadd", "z", -1, "a"), ("zremrangebyrank", "z", 0, cut),
                                ("zadd", "z", -1, "b"), ("zrem", "z", "b")]) == [1, cut + 1, 1, 1]
    with cluster[-1].client(timeout=120.0) as client:
        assert client("zdiff", 2, "union", "z") == members[:cut]
        assert client("zrange", "z", 0, -1) == members[cut:]
        assert client("sort", "list", "alpha", "desc", "limit", 0, 1) == members[-1:]
        assert client("eval", "return #redis.call('lrange', KEYS[1], 0, -1)", 1, "list") == size


def test_whole_commands_on_one_node(directory):
    check_whole_commands(directory, 1, 70_000)


def test_whole_commands_on_a_million_elements(directory):
    check_whole_commands(directory, 3, 1_000_000)


def test_a_busy_collection_is_read_and_copied(directory):
    def read_and_copy(server):
        with server.client(timeout=120.0) as client:
            replies = [client("lrange", "list", 0, -1)]
            for key in ("copy", "{list}copy"):
                assert client("copy", "list", key) == 1
                replies.append(client("lrange", key, 0, -1))
            return replies

    for nodes in (1, 3):
        pathlib.Path(directory, str(nodes)).mkdir()
        cluster = Cluster(f"{directory}/{nodes}", nodes, TINY_PAGES).start()
        with cluster[0].client(timeout=120.0) as client, \
                concurrent.futures.ThreadPoolExecutor() as pool:
            add_all(client, "rpush", "list", VALUES[:4000])
            lists = pool.submit(read_and_copy, cluster[-1])
            while not lists.done():
                client("lmove", "list", "list", "left", "right")
            for elements in lists.result():
                first = int(elements[0])
                assert elements == VALUES[first:4000] + VALUES[:first]


if __name__ == "__main__":
    run(globals())
