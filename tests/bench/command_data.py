"""The keys and the arguments that the rows of commands.py name in angle brackets.

Nothing here is shaped for Kindred: names and values differ in length, elements arrive in no order,
and keys have no hash tag unless the cluster port needs one.
"""

import collections
import json
import random
import string
import struct

FILL_ELEMENTS = 500  # in one command
SCORE_MAX = 1_000_000
DOCUMENTS_MAX = 10_000
FEW = 10
DAY_SECONDS = 86_400
YEAR_2100 = 4_102_444_800
TEXT = "".join(random.Random(1).choices(string.ascii_lowercase, k=1 << 17))


def scatter(i):
    """A different number of 32 bits for each i."""
    return (i + 1) * 2654435761 % 2**32


def member(i):
    return f"u{scatter(i):08x}{TEXT[:scatter(i) % 17]}"


def text(i, length):
    start = scatter(i) % len(TEXT)
    return (TEXT[start:start + length] + TEXT[:length])[:length]


def value(i):
    return text(i, 8 + scatter(i) % 53)


def score(i):
    return round(scatter(i) / 2**32 * SCORE_MAX, 4)


def position(i):
    """In a square of one degree."""
    return round(13 + scatter(i) / 2**32, 6), round(52 + i * 0.7548776662 % 1, 6)


def vector(i):
    return struct.pack("<8f", *(scatter(i * 8 + d) / 2**32 for d in range(8)))


# `fill(key, n)` yields the commands that make it. What `size` replies for the key has to stay the
# same. A fixture of many keys has none, as DBSIZE covers it.
Fixture = collections.namedtuple("Fixture", "fill size")


def _elements(command, size, words_of, numbers=range):
    def fill(key, n):
        chosen = numbers(n)
        for first in range(0, len(chosen), FILL_ELEMENTS):
            yield (command, key,
                   *(word for i in chosen[first:first + FILL_ELEMENTS] for word in words_of(i)))
    return Fixture(fill, size)


def _string(content, size="STRLEN"):
    return Fixture(lambda key, n: [("SET", key, content(n))], size)


def _upper_half_and_more(n):
    return range(n // 2, n + n // 2)


def _timed_hash(key, n):
    for name, _, *pairs in _HASH.fill(key, n):
        yield name, key, *pairs
        yield "HEXPIRE", key, DAY_SECONDS, "FIELDS", len(pairs) // 2, *pairs[::2]


def _stream(key, n):
    for i in range(n):
        yield "XADD", key, f"{i + 1}-0", "user", member(i), "event", value(i)
    yield "XGROUP", "CREATE", key, "workers", "$"


def _pending_stream(key, n):
    yield from _stream(key, n)
    yield "XGROUP", "SETID", key, "workers", 0
    for turn, _ in enumerate(range(0, n, FILL_ELEMENTS)):
        yield ("XREADGROUP", "GROUP", "workers", f"worker{turn % 4}", "COUNT", FILL_ELEMENTS,
               "STREAMS", key, ">")


def _json(key, n):
    yield "JSON.SET", key, "$", json.dumps({
        "name": "a name", "count": 1, "one": 1, "open": True, "tags": ["a", "b", "c"],
        "address": {"city": "a city", "zip": 12345}, "items": [member(i) for i in range(n)]})


def _bloom(key, n):
    yield "BF.RESERVE", key, 0.01, 2 * n
    yield from _elements("BF.MADD", None, lambda i: [member(i)]).fill(key, n)


def _keys(key, n):
    return (("SET", f"{key}:{i}", text(i, 20 + scatter(i) % 300)) for i in range(n))


def _documents(key, n):
    yield ("FT.CREATE", key, "PREFIX", 1, f"{key}:", *"""SCHEMA title TEXT owner TAG kind TAG
           price NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 8 DISTANCE_METRIC L2""".split())
    for i in range(min(n, DOCUMENTS_MAX)):
        yield ("HSET", f"{key}:{i}", "title", f"{text(i // FEW, 9)} {value(i)}", "owner",
               f"o{i // FEW}", "kind", f"k{i % 7}", "price", i, "v", vector(i))


_HASH = _elements("HSET", "HLEN", lambda i: (member(i), value(i)))
_LIST = _elements("RPUSH", "LLEN", lambda i: [member(i)])
_SET = _elements("SADD", "SCARD", lambda i: [member(i)])
_ZSET = _elements("ZADD", "ZCARD", lambda i: (score(i), member(i)))

# Each has n elements. Rows leave the elements as they are, except where a comment says otherwise.
FIXTURES = {
    "keys": Fixture(_keys, None),  # strings, of which <key> is one; their values change
    "string": _string(lambda n: text(0, n)),  # its bytes change
    "string2": _string(lambda n: text(1, n)),
    "counter": _string(lambda n: 1_000_000, "TYPE"),
    "bitmap": _string(lambda n: random.Random(1).randbytes(10 * n)),  # its bits change
    "bitmap2": _string(lambda n: random.Random(2).randbytes(10 * n)),
    "zeros": _string(lambda n: bytes(10 * n - 1) + b"\1"),
    "hll": _elements("PFADD", "TYPE", lambda i: [member(i)]),
    "hll2": _elements("PFADD", "TYPE", lambda i: [member(i)], _upper_half_and_more),
    "hash": _HASH,  # its values change
    "counts": _elements("HSET", "HLEN", lambda i: (member(i), i)),  # its values change
    "timed": Fixture(_timed_hash, "HLEN"),  # all fields expire
    "list": _LIST,
    "queue": _LIST,  # elements come and go
    "set": _SET,
    "set2": _elements("SADD", "SCARD", lambda i: [member(i)], _upper_half_and_more),
    "few": _elements("SADD", "SCARD", lambda i: [member(i)], lambda n: range(FEW)),
    "integers": _elements("SADD", "SCARD", lambda i: [scatter(i)]),
    "pool": _SET,  # members come and go
    "zset": _ZSET,
    "zset2": _elements("ZADD", "ZCARD", lambda i: (score(i), member(i)), _upper_half_and_more),
    "board": _ZSET,  # its scores change
    "heap": _ZSET,  # members come and go
    "names": _elements("ZADD", "ZCARD", lambda i: (0, member(i))),
    "places": _elements("GEOADD", "ZCARD", lambda i: (*position(i), member(i))),
    "stream": Fixture(_stream, "XLEN"),
    "log": Fixture(_stream, "XLEN"),  # entries come and go
    "pending": Fixture(_pending_stream, "XLEN"),  # all entries are pending
    "json": Fixture(_json, "JSON.OBJLEN"),
    "bloom": Fixture(_bloom, "BF.CARD"),
    "documents": Fixture(_documents, None),  # an index, and its hashes
}
SCRATCH = "new"  # a key that does not exist when a row begins


def _some(count, words_of):
    return lambda r: [word for i in r.random.sample(range(r.n), count) for word in words_of(r, i)]


def _key(r, i):
    return f"{r['keys']}:{i}"


def _range_start(r):
    """As a share of the whole, with room for FEW elements behind it."""
    return r["rank"] / r.n


# A list stands for several words.
ARGUMENTS = {
    "n": lambda r: r.n,
    "half": lambda r: r.n // 2,
    "serial": lambda r: r.serial,
    "day": lambda r: DAY_SECONDS + r.serial,
    "day_ms": lambda r: 1000 * r["day"],
    "date": lambda r: YEAR_2100 + r.serial,
    "date_ms": lambda r: 1000 * r["date"],
    # One element that exists, at random.
    "i": lambda r: r.random.randrange(r.n),
    "member": lambda r: member(r["i"]),
    "score": lambda r: score(r["i"]),
    "integer": lambda r: scatter(r["i"]),
    "id": lambda r: f"{r['i'] + 1}-0",
    "lonlat": lambda r: list(position(r["i"])),
    "key": lambda r: _key(r, r["i"]),
    "bit": lambda r: r.random.randrange(80 * r.n - 64),
    # Others.
    "member2": lambda r: member((r["i"] + r.n // 3) % r.n),
    "key2": lambda r: _key(r, (r["i"] + r.n // 3) % r.n),
    "ten_members": _some(FEW, lambda r, i: [member(i)]),
    "ten_fields": _some(FEW, lambda r, i: (member(i), value(i + r.serial))),
    "ten_scores": _some(FEW, lambda r, i: (score(i + r.serial), member(i))),
    "ten_keys": _some(FEW, lambda r, i: [_key(r, i)]),
    "ten_pairs": _some(FEW, lambda r, i: (_key(r, i), value(i + r.serial))),
    "hundred_keys": _some(100, lambda r, i: [_key(r, i)]),
    "hundred_pairs": _some(100, lambda r, i: (_key(r, i), value(i + r.serial))),
    # Ranges of about ten elements, at random.
    "rank": lambda r: r.random.randrange(r.n - FEW),
    "ranks": lambda r: [r["rank"], r["rank"] + FEW - 1],
    "low": lambda r: round(_range_start(r) * SCORE_MAX, 4),
    "high": lambda r: round(r["low"] + FEW * SCORE_MAX / r.n, 4),
    "from": lambda r: f"[u{int(_range_start(r) * 2**32):08x}",
    "to": lambda r: f"[u{int((_range_start(r) + FEW / r.n) * 2**32):08x}",
    "radius": lambda r: [round(200 / r.n**0.5, 3), "km"],
    # What was never there before.
    "fresh": lambda r: member(2 * r.n + r.serial),
    "ten_fresh": lambda r: [f"{r['fresh']}:{i}" for i in range(FEW)],
    "fresh_key": lambda r: f"{r.prefix}fresh:{r.serial}",
    "fresh_id": lambda r: f"{r.n + r.serial}-0",
    "fresh_score": lambda r: round(r.random.random() * SCORE_MAX, 4),
    "due": lambda r: round(r["fresh_score"] + r.serial * SCORE_MAX / r.n, 4),
    "value": lambda r: value(r.serial),
    "n_bytes": lambda r: text(r.serial, r.n),
    # For search.
    "group": lambda r: r["i"] % DOCUMENTS_MAX // FEW,
    "word": lambda r: text(r["group"], 9),
    "vector": lambda r: vector(r["i"]),
    "document": lambda r: f"{r['documents']}:{r['i'] % DOCUMENTS_MAX}",
}
# The fixture that an argument is part of.
PART_OF = {"document": "documents", **dict.fromkeys(
    ("key", "key2", "ten_keys", "ten_pairs", "hundred_keys", "hundred_pairs"), "keys")}


class Round(dict):
    """What the names stand for in one run of a row. A name means the same in all of its steps."""

    def __init__(self, prefix, n, serial, generator):
        super().__init__()
        self.prefix, self.n, self.serial, self.random = prefix, n, serial, generator

    def __missing__(self, name):
        is_key = name in FIXTURES or name == SCRATCH
        self[name] = self.prefix + name if is_key else ARGUMENTS[name](self)
        return self[name]
