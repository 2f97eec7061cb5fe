"""Searches on real nodes agree with lib/search_twin.py right after random writes through other
nodes. KINDRED_SEED and KINDRED_STEPS give other and longer runs."""

import math
import os
import random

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


if __name__ == "__main__":
    run(globals())
