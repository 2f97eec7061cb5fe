"""What definitions and documents need of the stored index."""

import json
import struct

from indexes import error_of
from kindred import Cluster, run, wait_until
from released_data import give_released_data
from snapshots import address, succeeds

VECTOR = "vector hnsw 8 dim 1 distance_metric l2 ef_construction 16 type"


def found(client, index, query, vector=b""):
    return client("ft.search", index, query, "nocontent", "params", 2, "v", vector, "dialect", 2)[1:]


def test_all_definitions_work_in_an_old_directory_without_finalize(directory):
    server = give_released_data(Cluster(directory, 1)[0]).start().wait_ready()
    client = server.client()
    client(*f"ft.create i on json prefix 1 j: schema $.user as user tag $.chunks[*].v as v {VECTOR} float32".split())
    client("json.set", "j:1", "$", json.dumps({"user": "weiß", "chunks": [{"v": [2]}]}))
    client("json.set", "j:2", "$", json.dumps({"user": "weiss", "chunks": [{"v": [9]}, {"v": [1]}]}))
    assert found(client, "i", "@user:{weiß}") == [b"j:1"]
    newer = ["ft.create f prefix 1 f: filter @n>1 schema n numeric".split(),
             f"ft.alter i schema add $.w {VECTOR} bfloat16".split()]
    assert found(client, "i", "@user:{weiss}") == [b"j:2"]
    assert found(client, "i", "*=>[KNN 5 @v $v]", bytes(4)) == [b"j:2", b"j:1"]
    assert client.pipeline(newer) == ["OK", "OK"]


def test_the_beginning_of_a_long_word_is_not_taken_for_the_word(directory):
    client = Cluster(directory, 1)[0].start().wait_ready().client()
    client(*"ft.create i schema t text".split())
    head = "x" * 4095
    client.pipeline([("hset", "long", "t", head + "yz"), ("hset", "short", "t", head)])
    for query in (head + "y", head + "yq", f'"{head}yq"', head + "yq*", f"%{head}yqq%"):
        assert "4095 bytes in a word" in error_of(client, "ft.search", "i", query, "dialect", 2)
    for query, keys in ((head, [b"short"]), ("*xy", []), ("w'x*y'", []), ("*xy*", [b"long"]),
                        ("xx*", [b"long", b"short"]), (f"%{head}%", [b"short"])):
        assert sorted(found(client, "i", query)) == keys, query[-9:]


def test_a_filter_and_a_graph_survive_a_kill_and_an_export(directory):
    server = Cluster(directory, 1)[0].start().wait_ready()
    client = server.client()
    client(*f"ft.create i filter !exists(@hidden) schema v {VECTOR} float16".split())
    client.pipeline([("hset", n, "v", struct.pack("<e", n)) for n in range(2048)])
    client("hset", 1, "hidden", 1, "large enough for pages", "x" * 10_000)

    def nearest():
        wait_until(lambda: (facts := client("ft.info", "i"))[facts.index("vectors_in_memory") + 1])
        return found(client, "i", "*=>[KNN 2 @v $v]", bytes(2))

    assert nearest() == [b"0", b"2"]
    server.kill()
    client = server.start().wait_ready().client()
    assert nearest() == [b"0", b"2"]
    succeeds("export", address(server), f"{directory}/dump.rdb")
    client("flushall")
    succeeds("import", f"{directory}/dump.rdb", address(server))
    assert nearest() == [b"0", b"2"]
    client("hpexpire", 1, 50, "fields", 1, "hidden")
    wait_until(lambda: nearest() == [b"0", b"1"], 30)


run(globals())
