"""RENAME, COPY, MOVE and STORE commands whose result has more pages than one transaction takes:
they are atomic, survive the death of another node, and leave nothing behind when they fail."""

import concurrent.futures

from kindred import Cluster, info, run, wait_until
from large_collections import OPTIONS, error_of, pages_of, reaped_pages

SIZE = 51_000
VALUES = [b"%040d" % number for number in range(SIZE)]  # each has a page of its own


def fill_list(client, key):
    for first in range(0, SIZE, 3000):
        client("rpush", key, *VALUES[first:first + 3000])
    assert pages_of(client, key) > 50_000


def elements_of(client, key):
    return [value for first in range(0, client("llen", key), 3000)
            for value in client("lrange", key, first, first + 2999)]


def staged_pages(server):
    return int(info(server, "kindred")["staged_pages"])


def test_a_large_list_is_renamed_moved_and_sorted_into_a_key(directory):
    server = Cluster(directory, 1, (*OPTIONS, "--notify-keyspace-events", "Eg")).start()[0]
    with server.client(timeout=120.0) as client, server.client() as listener:
        fill_list(client, "list")
        client("pexpire", "list", 1_000_000)
        client("set", "other", "text")
        listener("psubscribe", "__keyevent@*")
        assert client("renamenx", "list", "other") == client("copy", "list", "other") == 0
        assert client.pipeline([("rename", "list", "other"), ("llen", "other"),
                                ("move", "other", 1), ("dbsize",)]) == ["OK", SIZE, 1, 0]
        assert [listener.read()[2:] for _ in range(4)] == [
            [b"__keyevent@0__:rename_from", b"list"], [b"__keyevent@0__:rename_to", b"other"],
            [b"__keyevent@0__:move_from", b"other"], [b"__keyevent@1__:move_to", b"other"]]
        client("select", 1)
        assert 0 < client("pttl", "other") <= 1_000_000
        assert client("sort", "other", "alpha", "desc", "store", "sorted") == SIZE
    server.kill()
    with server.start().wait_ready().client(timeout=120.0) as client:
        client("select", 1)
        assert elements_of(client, "other") == VALUES
        assert elements_of(client, "sorted") == VALUES[::-1]
        assert client("lpop", "other") == VALUES[0] and client("rpush", "other", "x") == SIZE


def test_a_copy_survives_the_death_of_its_primary_and_nobody_sees_a_part(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    with cluster[0].client(timeout=120.0) as client:
        fill_list(client, "list")
        port = client("owners", "copy")[5][0][5]
    primary = next(server for server in cluster if server.port == port)
    copier, reader = (server for server in cluster if server is not primary)
    with copier.client(timeout=120.0) as client, reader.client(timeout=120.0) as other, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        reply = pool.submit(client, "copy", "list", "copy")
        wait_until(lambda: staged_pages(copier) > 1000, 60.0, "pages are staged")
        primary.kill()
        assert staged_pages(copier) < SIZE
        while not reply.done():
            assert other("llen", "copy") in (0, SIZE)
        assert reply.result() == 1
        assert elements_of(other, "copy") == VALUES


def test_a_large_restore_is_staged_at_any_node(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    members = [b"member:%d" % number for number in range(30_000)]
    with cluster[0].client(timeout=120.0) as client:
        for first in range(0, len(members), 1000):
            client("zadd", "source", *(word for number in range(first, first + 1000)
                                       for word in (number, members[number])))
        payload = client("dump", "source")
    for server in cluster:
        with server.client(timeout=120.0) as client:
            assert client("restore", "restored", 1_000_000, payload, "replace") == "OK"
            assert staged_pages(server) > 100
            assert client("zrange", "restored", 0, -1) == members
            assert 0 < client("pttl", "restored") <= 1_000_000
            assert error_of(client, "restore", "restored", 0, payload).startswith("BUSYKEY")
            assert "checksum" in error_of(client, "restore", "cut", 0, payload[:-1])
            assert client("exists", "cut") == 0


def test_a_source_that_keeps_changing_is_not_renamed_and_leaves_no_pages(directory):
    server = Cluster(directory, 1, OPTIONS).start()[0]
    with server.client(timeout=120.0) as client, server.client(timeout=120.0) as other, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        fill_list(client, "list")
        reply = pool.submit(error_of, client, "rename", "list", "other")
        length = SIZE
        while not reply.done():
            length = other("rpush", "list", "x")
        assert reply.result().startswith("TRYAGAIN"), reply.result()
        assert client("keys", "*") == [b"list"] and client("llen", "list") == length
        assert staged_pages(server) > 0
        wait_until(lambda: reaped_pages([server]) >= staged_pages(server), 60.0, "they are reaped")
        assert elements_of(client, "list")[:SIZE] == VALUES


if __name__ == "__main__":
    run(globals())
