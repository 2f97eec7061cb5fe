"""The values of format 5 in released_data/: JSON documents, Bloom filters, and streams with
idempotent producers and released entries. Each is there small and large."""

import json

from large_collections import pages_of
from released_collections import FAR_MS, SIZES, members_of

TYPES = ("json", "bloom", "grown-bloom", "produced")
# Only the large documents have it.
LAST_ROW = members_of(SIZES["large"])[-1] + b" of a document"


def redis8_keys(place):
    return [f"{place}:{size}:{kind}".encode() for size in SIZES for kind in TYPES]


def document(count, title):
    rows = [member.decode() + " of a document" for member in members_of(count)]
    return json.dumps({"title": title, "scalars": [1, 1.0, -2**63, 2**64 - 1, None, True, False],
                       "é": {"": [], "empty": {}}, "rows": rows},
                      separators=(",", ":"), ensure_ascii=False).encode()


def entry_id(number):
    """A producer's message is remembered until some time after its id."""
    return b"%d-%d" % (FAR_MS, number)


def produce(key, member):
    return "xadd", key, "idmp", "producer", member, "*", "f", member


def fields_of(reply):
    return {name.decode(): value for name, value in zip(reply[::2], reply[1::2])}


def write_stream(client, key, members):
    client("xgroup", "create", key, "group", 0, "mkstream")
    client("xsetid", key, entry_id(0))
    client("xcfgset", key, "idmp-duration", 5000, "idmp-maxsize", 2000)
    client.pipeline([produce(key, member) for member in members])
    client("xadd", key, "idmpauto", "automatic", "*", "f", "last")
    client("xreadgroup", "group", "group", "reader", "streams", key, ">")
    client("xnack", key, "group", "fail", "ids", 1, entry_id(3), "retrycount", 7)
    client("xnack", key, "group", "silent", "ids", 1, entry_id(2))


def write_redis8(client, place):
    for size, count in SIZES.items():
        key, members = f"{place}:{size}:", members_of(count)
        client("json.set", key + "json", "$", document(count, "short"))
        client("json.set", key + "json", "$.title", '"which moves the rest"')
        client("bf.reserve", key + "bloom", 0.001, count * 20, "nonscaling")
        client("bf.reserve", key + "grown-bloom", 1e-9, count // 2, "expansion", 3)
        for kind in ("bloom", "grown-bloom"):
            client("bf.madd", key + kind, *members)
        client("pexpireat", key + "bloom", FAR_MS)
        write_stream(client, key + "produced", members)
        for kind in TYPES[1:]:
            assert (pages_of(client, key + kind) > 1) == (size == "large"), key + kind


def check_filter(client, key, members, capacity, filters, expansion):
    assert client("bf.mexists", key, *members, *range(100)) == [1] * len(members) + [0] * 100, key
    facts = [client("bf.info", key, name) for name in ("items", "capacity", "filters", "expansion")]
    assert facts == [[len(members)], [capacity], [filters], [expansion]], (key, facts)


def check_stream(client, key, members):
    count = len(members) + 1
    for number in (1, len(members)):
        assert client(*produce(key, members[number - 1])) == entry_id(number)
    assert client("xadd", key, "idmpauto", "automatic", "*", "f", "last") == entry_id(count)
    assert client("xrange", key, "-", "+") == [
        [entry_id(n), [b"f", member]] for n, member in enumerate([*members, b"last"], 1)]
    stream = fields_of(client("xinfo", "stream", key, "full"))
    wanted = {"idmp-duration": 5000, "idmp-maxsize": 2000, "pids-tracked": 2,
              "iids-tracked": count, "iids-added": count}
    assert {name: stream[name] for name in wanted} == wanted, stream
    group = fields_of(stream["groups"][0])
    assert (group["pel-count"], group["nacked-count"]) == (count, 2), group
    pending = client("xpending", key, "group", "-", "+", 3)
    assert [(consumer, deliveries) for _, consumer, _, deliveries in pending] == [
        (b"reader", 1), (b"", 0), (b"", 7)], pending


def check_redis8(client, place):
    for size, count in SIZES.items():
        key, members = f"{place}:{size}:", members_of(count)
        assert client("json.get", key + "json") == document(count, "which moves the rest")
        check_filter(client, key + "bloom", members, count * 20, 1, None)
        check_filter(client, key + "grown-bloom", members, count // 2 * 4, 2, 3)
        assert client("pexpiretime", key + "bloom") == FAR_MS
        check_stream(client, key + "produced", members)


def change_redis8(client, place):
    """Afterwards check_redis8() no longer holds."""
    for size, count in SIZES.items():
        key = f"{place}:{size}:"
        assert client("json.arrappend", key + "json", "$.rows", 1) == [count + 1]
        for kind in ("bloom", "grown-bloom"):
            assert client("bf.madd", key + kind, "new", "new") == [1, 0]
        [[_, claimed]] = client("xreadgroup", "group", "group", "heir", "count", 3, "claim", 0,
                                "streams", key + "produced", ">")
        assert [entry[0] for entry in claimed] == [entry_id(n) for n in (3, 2, 1)], claimed
        assert client(*produce(key + "produced", "new")) == entry_id(count + 2)
