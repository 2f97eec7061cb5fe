"""JSON documents and Bloom filters of all sizes, for the tests that move them."""

import json

ITEMS = [f"item:{i}" for i in range(3000)]
LARGE = {"rows": [{"id": i, "score": i / 4, "name": f"row {i} é"} for i in range(40_000)]}


def fill_documents(server):
    with server.client(timeout=60) as client:
        client("json.set", "document", "$", '{"b":1,"a":[1.0,null,"x"]}')
        client("pexpireat", "document", 4_000_000_000_000)
        client("json.set", "large document", "$", json.dumps(LARGE))
        client("bf.madd", "filter", *ITEMS)
        client("bf.reserve", "large filter", 0.001, 1_000_000)
        client("bf.madd", "large filter", *ITEMS[:300])
        client("bf.reserve", "empty filter", 0.01, 10, "nonscaling")


def chunks_of(client, key):
    chunks, (iterator, chunk) = [], client("bf.scandump", key, 0)
    while iterator:
        chunks.append(chunk)
        iterator, chunk = client("bf.scandump", key, iterator)
    return b"".join(chunks)


def documents_of(server):
    """Each document and filter, with its expiry time."""
    with server.client(timeout=60) as client:
        kinds = {key: client("type", key) for key in client("keys", "*")}
        return {key: (client("pexpiretime", key),
                      client("json.get", key) if kind == "ReJSON-RL" else chunks_of(client, key))
                for key, kind in kinds.items() if kind in ("ReJSON-RL", "MBbloom--")}
