"""Searches on real nodes agree with lib/search_twin.py right after random writes through other
nodes, and beside writers. KINDRED_SEED and KINDRED_STEPS give other and longer runs."""

import concurrent.futures
import contextlib
import itertools
import math
import os
import random
import threading

import search_twin as twin
from kindred import Cluster, run

SEED = int(os.environ.get("KINDRED_SEED", 1))
STEPS = int(os.environ.get("KINDRED_STEPS", 60))


def change(client, draw, storage, documents):
    key, other = (f"{storage}:{number}" for number in draw.sample(range(50), 2))
    name, kind = draw.choice(list(twin.FIELDS)), draw.randrange(12)
    if key not in documents:
        documents[key] = {field: twin.draw_value(draw, field) for field in twin.FIELDS if field != name}
        # A large value gives a hash pages.
        first = ("json.set", key, "$", "{}") if storage == "json" else ("hset", key, "pad", "x" * 3 ** kind)
        writes = [twin.set_command(storage, key, *field) for field in documents[key].items()]
        assert isinstance(client.pipeline([("multi",), first, *writes, ("exec",)])[-1], list)
    elif kind == 0:
        client(*draw.choice((("del", key), ("pexpireat", key, 1), ("rename", key, "outside"))))
        del documents[key]
    elif kind == 1:
        client("rename", key, other)
        documents[other] = documents.pop(key)
    elif kind == 2:
        client(*(("json.del", key, f"$.{name}") if storage == "json" else ("hdel", key, name)))
        documents[key].pop(name, None)
    else:
        documents[key][name] = twin.draw_value(draw, name)
        client(*twin.set_command(storage, key, name, documents[key][name]))


def compare(client, draw, storage, documents, has_exact_scores):
    queries = twin.Queries(draw, documents.values())
    text, score = queries.query(draw.randrange(3))
    matches = {key.encode(): document for key, document in documents.items() if score(document) is not None}

    def ask(command, options, suffix=""):
        return client(command, storage, text + suffix, *options.split(), "DIALECT", 2,
                      "PARAMS", 2, "v", twin.blob(queries.vector))

    total, *found = ask("ft.search", "NOCONTENT WITHSCORES LIMIT 0 100")
    assert (total, sorted(found[::2])) == (len(matches), sorted(matches)), text
    scores = [float(number) for number in found[1::2]]
    assert scores == sorted(scores, reverse=True), text
    if has_exact_scores:
        assert all(math.isclose(got, score(matches[key])) for key, got in zip(found[::2], scores)), text

    page = sorted(matches, key=lambda key: (-matches[key].get("n", -math.inf), key))[2:7]
    total, *found = ask("ft.search", "SORTBY n DESC LIMIT 2 5 RETURN 1 body")
    assert (total, found[::2]) == (len(matches), page), text
    assert found[1::2] == [[b"body", matches[key]["body"].encode()] if "body" in matches[key] else []
                           for key in page], text

    nearest = sorted((twin.squared_distance(d, queries.vector), key) for key, d in matches.items() if "v" in d)
    _, *found = ask("ft.search", "SORTBY d RETURN 1 d", "=>[KNN 4 @v $v AS d]")
    assert [(float(fields[1]), key) for key, fields in zip(found[::2], found[1::2])] == nearest[:4], text

    groups = {}
    for document in matches.values():
        groups.setdefault(document.get("kind", "").encode() or None, []).append(2 * document.get("n", 0))
    _, *rows = ask("ft.aggregate", "APPLY 2*@n AS m GROUPBY 1 @kind REDUCE COUNT 0 REDUCE SUM 1 @m")
    assert ({row[1]: (int(row[3]), float(row[5])) for row in rows}
            == {kind: (len(numbers), sum(numbers)) for kind, numbers in groups.items()}), text


def agree(directory, nodes):
    clients = [server.client() for server in Cluster(directory, nodes, ("--vnodes", 64)).start()]
    draw = random.Random(SEED)
    for storage in ("hash", "json"):
        documents = {}
        for _ in range(30):
            change(draw.choice(clients), draw, storage, documents)
        clients[0](*twin.create_command(storage))
        for _ in range(STEPS):
            for _ in range(draw.randint(1, 3)):
                change(draw.choice(clients), draw, storage, documents)
            compare(draw.choice(clients), draw, storage, documents, has_exact_scores=nodes == 1)


def test_one_node_also_in_its_scores(directory):
    agree(directory, 1)


def test_four_nodes_of_which_none_has_all_documents(directory):
    agree(directory, 4)


@contextlib.contextmanager
def writers(servers, write):
    """One at each server, which calls write(client, draw) again and again."""
    stops = threading.Event()

    def work(server):
        client, draw = server.client(), random.Random(SEED + server.port)
        while not stops.is_set():
            write(client, draw)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        futures = [pool.submit(work, server) for server in servers]
        try:
            yield
        finally:
            stops.set()
        for future in futures:
            future.result()


def as_dict(pairs):
    return {name.decode(): value for name, value in zip(pairs[::2], pairs[1::2])}


def compare_beside_writers(client, draw, versions, still):
    """A document names its version. The first `still` versions are never replaced."""
    queries = twin.Queries(draw, versions[:still])
    text, score = queries.query(draw.randrange(2))

    def ask(command, query, options):
        return client(command, "hash", query, *options.split(), "DIALECT", 2, "PARAMS", 2, "v", twin.blob(queries.vector))

    def check(total, rows, values, value_of, matches=lambda document: score(document) is not None):
        shown = [versions[int(row["version"])] for row in rows]
        assert all(map(matches, shown)), text
        assert len(rows) == min(total, 5), (text, total, rows)
        assert values == sorted(values) == list(map(value_of, shown)), (text, values, shown)
        end = values[-1] if len(rows) == 5 else math.inf
        assert all(d in shown for d in versions[:still] if matches(d) and value_of(d) < end), text

    def distance(document):
        return twin.squared_distance(document, queries.vector)

    total, *found = ask("ft.search", text, "SORTBY n WITHSORTKEYS LIMIT 0 5")
    check(total, list(map(as_dict, found[2::3])), [float(key[1:]) for key in found[1::3]], lambda d: d["n"])

    total, *found = ask("ft.search", "@body:rain", "SCORER DISMAX WITHSCORES LIMIT 0 5")
    check(total, list(map(as_dict, found[2::3])), [-float(number) for number in found[1::3]],
          lambda d: -d["body"].count("rain"), lambda d: "rain" in d["body"])

    knn = f"({text})=>[KNN 5 @v $v EF_RUNTIME 500 AS d]"
    total, *found = ask("ft.search", knn, "SORTBY d")
    rows = list(map(as_dict, found[1::2]))
    check(total, rows, [float(row["d"]) for row in rows], distance)

    hybrid = client("ft.hybrid", "hash", *(
        "SEARCH @body:rain SCORER DISMAX YIELD_SCORE_AS t VSIM @v $v YIELD_SCORE_AS s "
        "COMBINE LINEAR 6 ALPHA 1 BETA 9 WINDOW 5 LOAD 2 @version @__score PARAMS 2 v").split(), twin.blob(queries.vector))
    rows = [{name: float(value) for name, value in as_dict(row).items()} for row in hybrid[3]]
    assert sum("s" in row for row in rows) == 5 and rows == sorted(rows, key=lambda row: -row["__score"]), rows
    for row in rows:
        shown = versions[int(row["version"])]
        expected = ("t" in row) * shown["body"].count("rain") + ("s" in row) * 9 / (1 + distance(shown))
        assert math.isclose(row["__score"], expected), (row, shown)

    # The first reads documents, and the second only the index.
    for load in ("LOAD *", "LOAD 1 @version"):
        for query, value_of in ((text, lambda d: 2 * d["n"]), (knn, distance)):
            total, *found = ask("ft.aggregate", query, f"{load} {'APPLY 2*@n AS d' * (query == text)} SORTBY 1 @d MAX 5")
            rows = list(map(as_dict, found))
            check(total, rows, [float(row["d"]) for row in rows], value_of)


def test_each_reply_is_of_one_version_of_each_document_beside_writers(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64)).start()
    clients, draw = [server.client() for server in cluster], random.Random(SEED)
    clients[0](*twin.create_command("hash"), "version", "NUMERIC")
    versions = [{"version": number, **{name: twin.draw_value(draw, name) for name in twin.FIELDS}} for number in range(500)]

    def put(key, document):
        return "hset", f"hash:{key}", *(word for field in document.items() for word in twin.set_command("hash", "", *field)[2:])

    def write(client, its):
        replies = client.pipeline([put(key, its.choice(versions[15:])) if its.randrange(5) else ("del", f"hash:{key}")
                                   for key in its.sample(range(15, 50), 8)])
        assert all(isinstance(reply, int) for reply in replies), replies

    for key in range(50):
        clients[0](*put(key, versions[key]))
    with writers(cluster[:2], write):
        for _ in range(STEPS // 3):
            compare_beside_writers(draw.choice(clients), draw, versions, still=15)


def test_the_oldest_open_document_is_found_while_another_client_closes_it(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    reader, numbers = cluster[0].client(), itertools.count()
    reader(*"ft.create tickets SCHEMA state TAG opened NUMERIC SORTABLE".split())
    reader.pipeline([("hset", number, "state", "open", "opened", number) for number in range(400)])

    def close(client, draw):
        client.pipeline([command for n in itertools.islice(numbers, draw.choice((1, 30))) for command in (
            ("hset", n + 400, "state", "open", "opened", n + 400), ("hset", n, "state", "closed"))])

    with writers(cluster[1:2], close):
        for _ in range(STEPS):
            found = reader(*"ft.search tickets @state:{open} SORTBY opened LIMIT 0 1".split())
            assert len(found) == 3 and as_dict(found[2]) == {"state": b"open", "opened": found[1]}, found


if __name__ == "__main__":
    run(globals())
