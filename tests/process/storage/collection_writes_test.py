"""How many bytes the nodes write for work on collections. That, unlike its time and the wait
of other clients, is the same on any machine."""

import pathlib
import threading

from kindred import info, run, wait_until
from large_collections import error_of, fill
from snapshots import address, cluster_in, redis_in, succeeds

SIZE = 60_000


def written_bytes(servers):
    """To files and sockets."""
    return sum(int(pathlib.Path(f"/proc/{server.pid}/io").read_text().split()[3])
               for server in servers)


def bytes_of(servers, action):
    before = written_bytes(servers)
    action()
    with servers[0].client() as client:
        client("with", "w", "all", "set", "{z}behind", 1)
    return written_bytes(servers) - before


def check_both_trees(client, redis, *level):
    members = redis("zrange", "z", 0, -1)
    assert client(*level, "zrange", "z", 0, -1) == members
    assert client(*level, "zmscore", "z", *members[::7]) == redis("zmscore", "z", *members[::7])


def test_an_import_beyond_one_restore_writes_each_page_once(directory):
    source = redis_in(directory, "redis")
    cluster = cluster_in(directory, "", 1, "--proto-max-bulk-len", "1mb")
    words = ("import", f"{source.directory}/dump.rdb", address(cluster[0]))
    with source.client() as redis, cluster[0].client(timeout=60) as client:
        fill(redis, "zset", "z", SIZE)
        redis("zadd", "z", "-inf", "", "inf", "x" * 3000, -0.5, b"\xff", -0.5, "a")
        redis("save")
        imported = bytes_of(cluster, lambda: succeeds(*words))
        check_both_trees(client, redis)
        copied = bytes_of(cluster, lambda: client("copy", "z", "{z}copy"))
        assert imported < 3 * copied, (imported, copied)
        # As with an older release.
        redis.pipeline([("zremrangebyrank", "z", 0, SIZE // 2), ("save",)])
        client("acl", "setuser", "default", "-zbuild")
        succeeds(*words)
        check_both_trees(client, redis)


def test_pages_that_lose_a_few_members_are_stored_as_patches_and_outlast_a_crash(directory):
    cluster = cluster_in(directory, "", 3)
    with redis_in(directory, "redis").client() as redis:
        fill(redis, "zset", "z", SIZE)
        with cluster[0].client(timeout=60) as client:
            whole = bytes_of(cluster, lambda: client("restore", "z", 0, redis("dump", "z")))
            removals = [("zremrangebyrank", "z", 0, SIZE // 20)] * 4
            removed = bytes_of(cluster, lambda: [client(*words) for words in removals])
        assert removed < whole * 0.6, (removed, whole)
        redis.pipeline(removals)
        for server in cluster:
            server.kill()
        for server in cluster.restart():
            with server.client(timeout=60) as client:
                wait_until(lambda: not error_of(client, "zcard", "z"))
                check_both_trees(client, redis, "with", "r", "local")


def test_one_node_logs_the_changes_of_busy_collections_and_they_outlast_a_crash(directory):
    cluster = cluster_in(directory, "", 1)
    writes = [("hset", key, f"field:{n * 7 % size}", f"{n:020}")
              for n in range(600) for key, size in (("small", 90), ("paged", 300))]
    with redis_in(directory, "redis").client() as redis, cluster[0].client() as client:
        redis.pipeline(writes)
        client.pipeline(writes[:600])
        written = bytes_of(cluster, lambda: [client(*words) for words in writes[600:]])
        assert written < 600 * 1200, written
        cluster[0].kill()
        with cluster.restart()[0].client() as restarted:
            fields = [f"field:{n}" for n in range(300)]
            for key in ("small", "paged"):
                assert restarted("hmget", key, *fields) == redis("hmget", key, *fields)


def test_a_node_that_is_held_up_by_a_large_write_is_not_failed_over(directory):
    """Its successor would write all pages again, and whole."""
    cluster = cluster_in(directory, "", 3, "--collection-page-bytes", 128)
    with cluster[0].client(timeout=60) as client, redis_in(directory, "redis").client() as redis:
        fill(redis, "set", "s", SIZE)
        client("restore", "s", 0, redis("dump", "s"))
        client("spop", "s", SIZE // 4)
        retried = info(cluster[0], "kindred")["retried_writes"]
        cluster[1].pause()
        threading.Timer(0.4, cluster[1].resume).start()
        assert client.pipeline([("incr", f"other:{n}") for n in range(30)]) == [1] * 30
        assert info(cluster[0], "kindred")["retried_writes"] == retried


if __name__ == "__main__":
    run(globals())
