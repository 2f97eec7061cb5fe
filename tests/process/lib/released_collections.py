"""The collections in released_data/: each type as one value, and as a tree of pages."""

import random

FAR_MS = 7_258_118_400_000  # the year 2200
SIZES = {"small": 5, "large": 1500}
LONG = random.Random(2).randbytes(1500)  # in a tree it has a page of its own
TYPES = ("hash", "list", "set", "zset", "stream", "geo", "hll")


def collection_keys(place):
    return [f"{place}:{size}:{kind}".encode() for size in SIZES for kind in TYPES]


def members_of(count):
    return [b"member-%05d" % n for n in range(count)]


def flat(pairs):
    return [each for pair in pairs for each in pair]


def write_collections(client, place):
    """The first element of each is removed again."""
    for size, count in SIZES.items():
        key, members = f"{place}:{size}:", members_of(count)
        client("hset", key + "hash", *flat(zip(members, range(count))), "long", LONG)
        client("hdel", key + "hash", members[0])
        client("hpexpireat", key + "hash", FAR_MS, "fields", 1, members[1])
        client("rpush", key + "list", *members, LONG)
        client("lpop", key + "list")
        client("pexpireat", key + "list", FAR_MS)
        client("sadd", key + "set", *members)
        client("srem", key + "set", members[0])
        client("zadd", key + "zset", *flat((-n / 2, member) for n, member in enumerate(members)))
        client("zrem", key + "zset", members[0])
        client.pipeline([("xadd", key + "stream", f"{n}-1", "f", member)
                         for n, member in enumerate(members)])
        client("xdel", key + "stream", "0-1")
        client("xgroup", "create", key + "stream", "group", 0)
        client("xreadgroup", "group", "group", "reader", "count", count - 2,
               "streams", key + "stream", ">")
        client("xack", key + "stream", "group", "1-1")
        client("geoadd", key + "geo", *flat((n / 10, 0, each) for n, each in enumerate(members)))
        client("pfadd", key + "hll", *range(count * 4))


def check_collections(client, place):
    for size, count in SIZES.items():
        key, members = f"{place}:{size}:", members_of(count)[1:]
        numbered = list(enumerate(members, 1))
        fields = client("hgetall", key + "hash")
        assert dict(zip(fields[::2], fields[1::2])) == {
            b"long": LONG, **{member: b"%d" % n for n, member in numbered}}
        assert client("hpexpiretime", key + "hash", "fields", 2, *members[:2]) == [FAR_MS, -1]
        assert client("lrange", key + "list", 0, -1) == [*members, LONG]
        assert client("pexpiretime", key + "list") == FAR_MS
        assert sorted(client("smembers", key + "set")) == members
        assert client("zrevrange", key + "zset", 0, -1, "withscores") == flat(
            (member, b"%g" % (-n / 2)) for n, member in numbered)
        assert client("zrank", key + "zset", members[0]) == count - 2
        assert client("xrange", key + "stream", "-", "+") == [
            [b"%d-1" % n, [b"f", member]] for n, member in numbered]
        assert client("xpending", key + "stream", "group") == [
            count - 3, b"2-1", b"%d-1" % (count - 2), [[b"reader", b"%d" % (count - 3)]]]
        assert sorted(client("geosearch", key + "geo", "frommember", members[1],
                             "byradius", 12, "km")) == members[:3]
        client("pfadd", "twin", *range(count * 4))
        assert client("pfcount", key + "hll") == client("pfcount", "twin")
        client("del", "twin")


def change_and_undo(client, place):
    for size, count in SIZES.items():
        key = f"{place}:{size}:"
        assert client.pipeline([
            ("hset", key + "hash", "new", 1), ("hdel", key + "hash", "new"),
            ("lpush", key + "list", "new"), ("lpop", key + "list"),
            ("sadd", key + "set", "new"), ("srem", key + "set", "new"),
            ("zadd", key + "zset", -1, "new"), ("zrem", key + "zset", "new"),
            ("xadd", key + "stream", "9999-1", "f", "new"), ("xdel", key + "stream", "9999-1"),
        ]) == [1, 1, count + 1, b"new", 1, 1, 1, 1, b"9999-1", 1]
