"""Searches of a whole cluster: through kill -9, joins and refills, on both ports, and beside users,
databases, transactions and pipelines."""

import os
import pathlib
import shutil

from indexes import SCHEMA, WriteAndSearch, count, document, error_of
from kindred import Client, Server, free_port, info, moves, run, wait_until
from monitoring import Scrape
from snapshots import cluster_in, write_all


def indexed_cluster(directory, nodes, documents, *options):
    cluster = cluster_in(directory, "", nodes, *options)
    write_all(cluster[0], [document(i) for i in range(documents)])
    assert cluster[0].client()("ft.create", "docs", *SCHEMA) == "OK"
    return cluster


def test_every_acknowledged_write_is_found_through_kills(directory):
    cluster = indexed_cluster(directory, 3, 500, "--threads", 2)
    with WriteAndSearch(cluster[0], cluster[1], 500) as clients:
        clients.work(50)
        cluster[2].kill()
        clients.work(150)
        cluster[2].start().wait_ready()
        cluster.wait_ready(caught_up=False)
        clients.work(100)
    total = clients.documents + 2000
    write_all(cluster[2], [document(i) for i in range(clients.documents, total)])
    for server in cluster:
        server.kill()  # with keys that are only marked
    for server in cluster.restart():
        assert count(server.client()) == count(Client(server.cluster_port)) == total
    cluster[1].kill()
    cluster[2].kill()
    assert error_of(cluster[0].client(), "ft.search", "docs", "*").startswith("NOQUORUM")


def test_a_node_that_joins_or_is_refilled_has_the_index(directory):
    cluster = indexed_cluster(directory, 3, 2000)
    seed = ("--join", f"127.0.0.1:{cluster[0].peer_port}")
    with WriteAndSearch(cluster[0], cluster[1], 2000) as clients:
        cluster.servers.append(Server(f"{directory}/fourth", free_port(), *seed).start().wait_ready())
        cluster.wait_ready(caught_up=False)
        clients.work(50)
        lost = info(cluster[2], "kindred")["node_id"]
        cluster[2].kill()
        shutil.rmtree(cluster[2].directory)
        cluster[2].start(*seed, "--replace", lost).wait_ready(60)
        wait_until(lambda: not moves(cluster[2]) and Scrape(cluster[2])("indexed_keys_total") > 1000, 60)
        clients.work(50)
    for server in cluster:
        assert count(server.client()) == clients.documents
        assert Scrape(server)("index_built_ratio", index="docs") == 1
        wait_until(lambda s=server: Scrape(s)("index_backlog_keys") == 0)


def test_an_index_follows_its_keys_and_its_database(directory):
    cluster = indexed_cluster(directory, 2, 20)
    client = cluster[1].client()
    counted = ("ft.search", "docs", "@n:[0 inf]", "limit", 0, 0)
    steps = [(("rename", "doc:0", "other"), 19), (("copy", "other", "doc:copy"), 20),
             (("move", "doc:10", 3), 19), (("set", "doc:1", "text"), 18), (("hdel", "doc:2", "n"), 17),
             (("eval", "redis.call('hset', 'doc:lua', 'n', 1)", 0), 18),
             (("with", "context", "", "hset", "doc:2", "n", 5), 19), (("del", "doc:3", "doc:4"), 17)]
    replies = client.pipeline([each for command, _ in steps for each in (command, counted)])
    assert replies[1::2] == [[wanted] for _, wanted in steps], replies
    assert client.pipeline([("multi",), document(30), counted, ("exec",)])[-1] == [3, [18]]
    assert "not allowed from script" in error_of(client, "eval", "redis.call('ft.info', 'docs')", 0)
    client.pipeline([("pexpire", "doc:30", 20), ("hpexpire", "doc:5", 20, "fields", 1, "n")])
    wait_until(lambda: client("hget", "doc:5", "n") is None and not client("exists", "doc:30"))
    assert client(*counted) == [16]

    client("hset", "doc:wide", "size", 9, *range(2000))
    client("ft.alter", "docs", "schema", "add", "size", "numeric")
    assert count(client, "@size:[9 9]") == 1
    client("swapdb", 0, 3)
    assert client("ft._list") == []
    client("ft.create", "docs", *SCHEMA)
    assert count(client) == 1
    client("flushdb")
    assert cluster[0].client()("ft._list") == []
    client("select", 3)
    assert client(*counted) == [16]
    assert client("ft.dropindex", "docs", "dd") == "OK"
    assert sorted(client("keys", "*")) == [b"doc:1", b"other"] and client("ft._list") == []


def test_a_dropped_index_frees_its_disk_space(directory):
    server = cluster_in(directory, "", 1)[0]
    tags = ",".join(f"{i * 2654435761 % 2**32:x}" for i in range(1000))
    write_all(server, [("hset", os.urandom(30), "kind", tags) for _ in range(100)])
    server.client()("ft.create", "docs", "schema", "kind", "tag")
    assert count(server.client()) == 100 and server.stop() == 0
    server.start().wait_ready()  # which brings the log into table files

    def table_bytes():
        try:
            return sum(path.stat().st_size for path in pathlib.Path(server.directory).glob("*.sst"))
        except FileNotFoundError:
            return table_bytes()

    with_index = table_bytes()
    server.client()("ft.dropindex", "docs")
    wait_until(lambda: table_bytes() < with_index / 2)


def test_a_cursor_is_read_at_any_node_by_users_of_its_index(directory):
    cluster = indexed_cluster(directory, 3, 100, "--threads", 2)
    clients = [Client(port) for server in cluster for port in (server.port, server.cluster_port)]
    begin = ("ft.aggregate", "docs", "*", "load", 1, "@n", "withcursor", "count", 7)
    (_, *rows), cursor = clients[0](*begin)
    assert 0 < cursor < 2 ** 53

    stranger = cluster[1].client()
    stranger("ft.create", "others", "prefix", 1, "other:", "schema", "n", "numeric")
    stranger("acl", "setuser", "app", "on", "nopass", "+@search", "~other:*")
    stranger("auth", "app", "")
    for action in ("read", "del"):
        assert error_of(stranger, "ft.cursor", action, "docs", cursor).startswith("NOPERM")
        assert error_of(stranger, "ft.cursor", action, "others", cursor).startswith("Cursor")

    while cursor:
        (_, *more), cursor = clients[len(rows) % 6]("ft.cursor", "read", "docs", cursor)
        rows += more
    assert sorted(int(number) for _, number in rows) == list(range(100))

    deleted, lost = clients[0](*begin)[1], clients[0](*begin)[1]
    assert clients[2]("ft.cursor", "del", "docs", deleted) == "OK"
    assert error_of(clients[4], "ft.cursor", "read", "docs", deleted) == f"Cursor not found, id: {deleted}"
    cluster[0].kill()
    assert error_of(clients[4], "ft.cursor", "read", "docs", lost).startswith("Cursor not found")


def test_a_user_needs_access_to_all_keys_of_an_index(directory):
    server = indexed_cluster(directory, 1, 5)[0]
    admin = server.client()
    admin("ft.aliasadd", "alias", "docs")

    def user(*rules, name="app"):
        admin("acl", "setuser", name, "reset", "on", "nopass", "+@transaction", "+@search", *rules)
        client = server.client()
        client("auth", name, "")
        return client

    for rules in (["~doc:1*"], ["~doc:"], ["%W~doc:*"], ["~other:*", "(~doc:* +get)"]):
        client = user(*rules)
        for command in (("ft.search", "alias", "*"), ("ft.aggregate", "docs", "*"), ("ft.info", "docs"),
                        ("ft.tagvals", "docs", "kind"), ("ft.dropindex", "docs"), ("ft.aliasdel", "alias"),
                        ("ft.hybrid", "docs", "search", "*", "vsim", "@v", "$v"),
                        ("ft.aliasadd", "mine", "docs"), ("ft.create", "mine", *SCHEMA)):
            assert error_of(client, *command).startswith("NOPERM"), (rules, command)
        in_multi = client.pipeline([("multi",), ("ft.search", "docs", "*"), ("exec",)])[-1][0]
        assert str(in_multi).startswith("NOPERM") and client("ft._list") == []
    assert error_of(user("~other", name=""), "ft.search", "docs", "*").startswith("NOPERM")
    client = user("%R~d*")
    assert count(client) == 5 and client("ft._list") == ["docs"]
    assert error_of(client, "ft.dropindex", "docs", "dd").startswith("NOPERM")
    assert user("~doc:*")("ft.dropindex", "docs", "dd") == "OK" and admin("dbsize") == 0


run(globals())
