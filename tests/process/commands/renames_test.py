"""A RENAME within a slot hands the pages of a large collection over. They stay whole through
crashes and beside the reaper, every tool finds them, and they go when their last owner does."""

import concurrent.futures
import threading
import time

from kindred import Cluster, info, run, wait_until
from large_collections import OPTIONS, TYPES, error_of, fill, is_whole, pages_of, reaped_pages
from snapshots import address, cluster_in, succeeds

SIZE = 600


def staged_pages(servers):
    return sum(int(info(server, "kindred")["staged_pages"]) for server in servers)


def test_renamed_collections_keep_their_pages_until_they_are_deleted(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    with cluster[0].client(timeout=40.0) as client:
        for kind in TYPES:
            old, new = f"{{{kind}}}old", f"{{{kind}}}new"
            fill(client, kind, old, SIZE)
            client("expire", old, 1000)
            used = client("memory", "usage", old)
            assert client("renamenx", old, new) == 1 and client("exists", old) == 0
            assert client("ttl", new) > 900 and abs(client("memory", "usage", new) - used) < 100
            fill(client, kind, new, SIZE + 50, SIZE)
            fill(client, kind, old, 100)
            assert client("copy", new, kind) == 1
        time.sleep(0.5)  # The reaper has been told of each old name.
        assert reaped_pages(cluster) == 0
        assert cluster.stop() == [0] * 3
    cluster.restart()
    succeeds("backup", address(cluster[1]), f"{directory}/backups", "--verify")
    with cluster[1].client(timeout=40.0) as client:
        pages = 0
        for kind in TYPES:
            assert is_whole(client, kind, f"{{{kind}}}old", 100)
            assert is_whole(client, kind, f"{{{kind}}}new", SIZE + 50)
            assert is_whole(client, kind, kind, SIZE + 50)
            pages += pages_of(client, f"{{{kind}}}new") + 1  # with its owner page
            client("del", f"{{{kind}}}new")
        wait_until(lambda: reaped_pages(cluster) == pages, 30.0, "they are reaped")
        succeeds("restore", f"{directory}/backups", address(cluster[1]), "--match", "*new")
        assert all(is_whole(client, kind, f"{{{kind}}}new", SIZE + 50) for kind in TYPES)


def test_a_single_node_goes_on_writing_a_renamed_collection(directory):
    cluster = Cluster(directory, 1, OPTIONS).start()
    with cluster[0].client(timeout=40.0) as client:
        for kind in TYPES:
            fill(client, kind, f"{{{kind}}}old", SIZE)
            client("rename", f"{{{kind}}}old", f"{{{kind}}}new")
            for size in range(SIZE, SIZE + 50):
                fill(client, kind, f"{{{kind}}}new", size + 1, size)
    assert cluster.stop() == [0]
    cluster.restart()
    with cluster[0].client(timeout=40.0) as client:
        assert all(is_whole(client, kind, f"{{{kind}}}new", SIZE + 50) for kind in TYPES)


def test_a_renamed_collection_is_moved_exported_trimmed_and_evicted(directory):
    for nodes in 1, 3:
        cluster = cluster_in(directory, f"-of-{nodes}", nodes, *OPTIONS[2:])
        with cluster[0].client(timeout=40.0) as client:
            for kind in TYPES:
                fill(client, kind, f"{{{kind}}}old", SIZE)
                client("rename", f"{{{kind}}}old", kind)
            assert client("move", "hash", 1) == 1 and client("swapdb", 0, 1) == "OK"
            assert client("move", "hash", 1) == 1 and client("swapdb", 0, 1) == "OK"
            succeeds("export", address(cluster[0]), f"{directory}/{nodes}.rdb")
            assert all(is_whole(client, kind, kind, SIZE) for kind in TYPES)
            client("ltrim", "list", 0, 99)
            assert is_whole(client, "list", "list", 100)
            client("config", "set", "maxmemory-policy", "allkeys-lru", "maxmemory", 1)
            wait_until(lambda c=client: c("dbsize") == 0, 30.0, "they are evicted")
            client("config", "set", "maxmemory", 0)
            succeeds("import", f"{directory}/{nodes}.rdb", address(cluster[0]))
            assert all(is_whole(client, kind, kind, SIZE) for kind in TYPES)
        cluster.stop()


def test_a_transaction_or_a_script_changes_a_collection_before_and_after_its_renames(directory):
    for nodes in 1, 3:
        cluster = cluster_in(directory, f"-of-{nodes}", nodes, *OPTIONS[2:])
        with cluster[0].client(timeout=40.0) as client:
            client("ft.create", "index", "prefix", 1, "{h}live", "schema", "element:7", "numeric")
            fill(client, "hash", "{h}next", SIZE)
            client("rename", "{h}next", "{h}live")
            assert client("ft.search", "index", "*", "nocontent") == [1, b"{h}live"]
            values = [b"%050d" % number for number in range(90)]
            for other in "{l}other", "elsewhere":
                replies = client.pipeline([
                    ("multi",), ("del", "{l}a"), ("rpush", "{l}a", *values[:30]), ("incr", other),
                    ("rename", "{l}a", "{l}b"), ("rpush", "{l}b", *values[30:60]),
                    ("rename", "{l}b", "{l}a"), ("exec",)])
                assert replies[-1][3:] == ["OK", 60, "OK"], replies
                client("eval", "redis.call('lset', '{l}a', 20, ARGV[21])"
                       " redis.call('rename', '{l}a', '{l}b')"
                       " redis.call('rpush', '{l}b', unpack(ARGV, 61))", 0, *values)
                assert client("lrange", "{l}b", 0, -1) == values
            client("flushall")
            assert client("exists", "{l}b", "{h}live") == 0
        cluster.stop()


def keep_renaming(server, is_over):
    """Moves the list to and fro, and replaces a key with a new one. Returns how often."""
    renames = 0
    while not is_over.is_set():
        try:
            with server.client(timeout=40.0) as client:
                while not is_over.is_set():
                    for old, new in ("{k}0", "{k}1"), ("{k}1", "{k}0"):
                        renames += error_of(client, "rename", old, new) == ""
                    client.pipeline([("multi",), ("del", "{k}next"),
                                     ("rpush", "{k}next", *[b"x" * 50] * 20),
                                     ("rename", "{k}next", "{k}live"), ("exec",)])
        except OSError:
            time.sleep(0.05)
    return renames


def check_renames_through_crashes(directory, nodes):
    cluster, is_over = Cluster(directory, nodes, OPTIONS).start(), threading.Event()
    with cluster[0].client(timeout=40.0) as client:
        fill(client, "list", "{k}0", 2000)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        renamers = [pool.submit(keep_renaming, server, is_over) for server in cluster]
        try:
            for turn in range(3):
                before = reaped_pages(cluster)
                wait_until(lambda b=before: reaped_pages(cluster) > b, 60.0, "the reaper runs")
                cluster[turn % nodes].kill()
                cluster[turn % nodes].start()
                cluster.wait_ready()
        finally:
            is_over.set()
        assert sum(each.result() for each in renamers) > 0
    with cluster[0].client(timeout=40.0) as client:
        (name,) = client("keys", "{k}[01]")
        assert is_whole(client, "list", name, 2000)
        assert client("lrange", "{k}live", 0, -1) == [b"x" * 50] * 20
    assert staged_pages(cluster) == 0


def test_renames_survive_crashes_of_one_node(directory):
    check_renames_through_crashes(directory, 1)


def test_renames_survive_a_crash_of_each_of_three_nodes(directory):
    check_renames_through_crashes(directory, 3)


if __name__ == "__main__":
    run(globals())
