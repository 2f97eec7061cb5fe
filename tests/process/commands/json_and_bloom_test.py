"""JSON documents and Bloom filters are types like the others, on real nodes."""

import json
import pathlib
from statistics import median

from documents import ITEMS, LARGE, documents_of, fill_documents
from kindred import Cluster, ReplyError, info, run, wait_until
from snapshots import address, succeeds


def one_node(directory, name, *options):
    pathlib.Path(directory, name).mkdir()
    return Cluster(f"{directory}/{name}", 1, ("--vnodes", 64, *options)).start()[0]


def test_they_survive_crashes_copies_backups_and_files(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    fill_documents(cluster[0])
    cluster[1].kill()
    with cluster[2].client(timeout=60) as client:
        for key in ("large document", "large filter", "filter"):
            assert client("copy", key, f"{key} copy") == 1
            client("restore", f"{key} restored", 0, client("dump", key))
        client("rename", "empty filter", "renamed")
        assert client("json.numincrby", "large document", "$.rows[?(@.id>=39998)].id", 1) == b"[39999,40000]"
        assert client("bf.add", "large filter", "late") == 1
        assert json.loads(client("json.get", "large document restored")) == LARGE
        assert all(client("bf.mexists", "filter copy", *ITEMS))
    wanted = documents_of(cluster[0])
    assert len(wanted) == 11 and wanted[b"large filter copy"] == wanted[b"large filter restored"]
    for server in (cluster[0], cluster[2]):
        server.kill()
    for server in cluster[1:]:
        server.start()
    cluster.wait_ready(alive=2)
    assert documents_of(cluster[1]) == wanted
    succeeds("backup", address(cluster[1]), f"{directory}/backup")
    succeeds("export", address(cluster[1]), f"{directory}/file.rdb")
    for tool, source in (("restore", "backup"), ("import", "file.rdb")):
        target = one_node(directory, f"by-{tool}")
        succeeds(tool, f"{directory}/{source}", address(target))
        assert documents_of(target) == wanted, tool


def test_they_take_part_in_transactions_scripts_events_and_rules(directory):
    cluster = Cluster(directory, 3, ("--notify-keyspace-events", "Ed")).start()
    client, listener = cluster[0].client(), cluster[1].client()
    assert [module[1] for module in client("module", "list")] == [b"ReJSON", b"bf", b"search"]
    assert client.pipeline([("multi",), ("json.mset", "a", "$", "[1]", "b", "$", "{}"), ("bf.add", "f", 1),
                            ("json.arrappend", "a", "$", 2), ("exec",)])[-1] == ["OK", 1, [2]]
    assert client("json.mget", "a", "b", "f", "$") == [b"[[1,2]]", b"[{}]", None]
    assert client("eval", "return {redis.call('json.arrpop', 'a'), redis.call('bf.exists', 'f', 1), "
                          "redis.call('scan', 0, 'type', 'mbbloom--', 'count', 99)[2]}", 0) == [b"2", 1, [b"f"]]
    assert sorted(client("scan", 0, "type", "ReJSON-RL", "count", 99)[1]) == [b"a", b"b"]

    listener.pipeline([("hello", 3), ("client", "tracking", "on"), ("json.get", "b"), ("bf.card", "f"),
                       ("subscribe", "__keyevent@0__:json.set")])
    listener("subscribe", "__keyevent@0__:bf.add")
    client.pipeline([("json.set", "b", "x", 1), ("bf.add", "f", 2)])
    assert sorted(str(listener.read()[-1]) for _ in range(4)) == ["[b'b']", "[b'f']", "b'b'", "b'f'"]

    client("watch", "b")
    cluster[2].client()("json.numincrby", "b", "x", 1)
    assert client.pipeline([("multi",), ("json.del", "b"), ("exec",)])[-1] is None
    client.pipeline([("pexpire", "a", 50), ("pexpire", "f", 50)])
    wait_until(lambda: client("dbsize") == 1)

    client.pipeline([("acl", "setuser", "reader", "on", "nopass", "~*", "+@json", "-@write"),
                     ("auth", "reader", "")])
    assert client("json.get", "b") == b'{"x":2}'
    for denied in client.pipeline([("json.del", "b"), ("bf.card", "f")]):
        assert isinstance(denied, ReplyError) and str(denied).startswith("NOPERM")


def test_they_are_evicted_with_their_pages(directory):
    node = one_node(directory, "node", "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru")
    with node.client() as client:
        for i in range(60):
            client("json.set", f"document:{i}", "$", json.dumps("x" * 100_000))
            client("bf.insert", f"filter:{i}", "capacity", 80_000, "items", *ITEMS[:200])
        wait_until(lambda: 20 < client("dbsize") < 45)
        assert client("exists", "document:59", "filter:59") == 2
    wait_until(lambda: int(info(node)["reaped_pages"]) > 1000)


def bytes_written_by(server):
    """To its files and its sockets."""
    return int(pathlib.Path(f"/proc/{server.pid}/io").read_text().split("wchar:")[1].split()[0])


def test_a_small_change_is_neither_sent_nor_logged_whole(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    fill_documents(cluster[0])
    with cluster[0].client() as client:
        size = client("json.debug", "memory", "large document")

        def cost_of(*command):
            before = sum(map(bytes_written_by, cluster))
            client("with", "w", "all", *command)
            return sum(map(bytes_written_by, cluster)) - before

        # Now and then a document is logged whole.
        assert median(cost_of("json.set", "large document", f"$.rows[{i * 999}].name", '"a longer name than before"')
                      for i in range(20)) < size / 10
        assert median(cost_of("bf.add", "large filter", i) for i in range(20)) < size / 10


if __name__ == "__main__":
    run(globals())
