"""Seeded random commands on hashes, sets, lists, sorted sets, streams, geo indexes and HyperLogLogs,
and the form in which their replies are compared with those of Redis 7.0.

A command is a tuple of words. Scores are multiples of 1/8, because Redis 7.2 prints other numbers
with fewer digits than 7.0 does.
"""

import random

FAR_MS = 4_000_000_000_000
# By type. Keys with the tag share a slot, and the others do not.
KEYS = {name: [f"{{tag}}{name}1", f"{{tag}}{name}2", f"{name}3", f"{name}4"]
        for name in ("hash", "set", "list", "zset", "stream")}
# These keep their kind of content, since nothing is renamed to them.
LEX_KEY, GEO_KEYS, HLL_KEYS = "lex", ["geo", "geo-found"], ["hll1", "hll2"]
ALL_KEYS = [*(key for keys in KEYS.values() for key in keys), LEX_KEY, *GEO_KEYS, *HLL_KEYS,
            "string", "sorted"]
EVERYTHING = 100_000  # as a count
BLOCKING = {"blpop", "brpop", "blmove", "blmpop", "bzpopmin", "bzpopmax", "bzmpop"}


class RandomCommands:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.last_id = 0

    def next(self):
        """One command, or a few that belong together. Blocking ones are among them."""
        family = self.pick(*[self.hashes, self.sets, self.lists] * 3,
                           *[self.sorted_sets, self.streams] * 4, *[self.any_type] * 2,
                           self.geo_and_hyperloglog)
        made = self.pick(*family())
        return made if isinstance(made, list) else [made]

    # --- words -----------------------------------------------------------------------------------

    def pick(self, *choices):
        return self.random.choice(choices)

    def maybe(self, *words):
        return words if self.random.random() < 0.35 else ()

    def several(self, make, most):
        """The words of up to so many calls."""
        return [word for _ in range(self.random.randint(1, most)) for word in make()]

    def batch(self):
        """How many elements to add: sometimes enough for pages of the default size."""
        return self.pick(*[3] * 5, 20, 20, 250)

    def key(self, kind):
        if self.random.random() < 0.04:
            return self.pick("absent", "string", *KEYS[self.pick(*KEYS)])
        return self.pick(*KEYS[kind])

    def keys(self, kind):
        return self.several(lambda: [self.key(kind)], 3)

    def name(self):
        if self.random.random() < 0.02:
            return self.pick("", b"\xff\0", "n" * 300 + self.pick("a", "b"))
        return self.pick("", "element:") + str(self.random.randrange(self.pick(10, 300)))

    def names(self, most=5):
        return self.several(lambda: [self.name()], most)

    def value(self):
        return self.pick(*[self.name(), "7", "-2.5"] * 15, "v" * 100, "w" * 3000)

    def index(self):
        return self.random.randint(*self.pick((-5, 5), (-200, 200)))

    def count(self):
        return self.pick(0, 1, 1, 2, 5, 40)

    def score(self):
        return self.pick(*[self.random.randint(-5, 5), self.random.randint(-400, 400) / 8] * 10,
                         "inf", "-inf")

    # --- families: each returns commands to choose from --------------------------------------------

    def hashes(self):
        key = self.key("hash")
        put = ("hset", key, *self.several(lambda: [self.name(), self.value()], self.batch()))
        return [put, put, put, ("hsetnx", key, self.name(), self.value()),
                ("hdel", key, *self.names(self.batch())), ("hmget", key, *self.names(30)),
                (self.pick("hget", "hexists", "hstrlen"), key, self.name()),
                (self.pick("hlen", "hkeys", "hvals", "hgetall"), key),
                ("hincrby", key, self.name(), self.index()),
                ("hincrbyfloat", key, self.name(), self.index() / 4),
                ("hrandfield", key, EVERYTHING),
                ("hscan", key, 0, "count", EVERYTHING, *self.maybe("match", "*1"))]

    def sets(self):
        key, keys = self.key("set"), self.keys("set")
        add = ("sadd", key, *self.names(self.batch()))
        operation = self.pick("sinter", "sunion", "sdiff")
        return [add, add, add, ("srem", key, *self.names(self.batch())),
                ("sismember", key, self.name()), ("smismember", key, *self.names(30)),
                (self.pick("scard", "smembers"), key), ("smove", key, self.key("set"), self.name()),
                (operation, *keys), (operation + "store", self.key("set"), *keys),
                ("sintercard", len(keys), *keys, *self.maybe("limit", self.count())),
                ("srandmember", key, EVERYTHING), ("spop", key, self.count()),
                ("sscan", key, 0, "count", EVERYTHING, *self.maybe("match", "*1"))]

    def lists(self):
        key, keys, block = self.key("list"), self.keys("list"), self.pick(False, False, True)
        ends = (self.pick("left", "right"), self.pick("left", "right"))
        push = (self.pick("lpush", "rpush", "lpush", "rpush", "lpushx", "rpushx"), key,
                *self.several(lambda: [self.value()], self.batch()))
        pop_many = (len(keys), *keys, ends[0], *self.maybe("count", self.count()))
        move = (key, self.key("list"), *ends)
        return [push, push, push, push, (self.pick("lpop", "rpop"), key, *self.maybe(self.count())),
                ("llen", key), ("lindex", key, self.index()),
                ("lset", key, self.index(), self.value()),
                ("lrange", key, self.index(), self.index()),
                ("ltrim", key, self.count(), self.pick(-1 - self.count(), self.index())),
                ("lrem", key, self.index(), self.value()),
                ("linsert", key, self.pick("before", "after"), self.name(), self.value()),
                ("lpos", key, self.value(), *self.maybe("rank", self.pick(-2, -1, 2)),
                 *self.maybe("count", self.count()), *self.maybe("maxlen", self.count())),
                ("blmove", *move, 0) if block else ("lmove", *move),
                ("blmpop", 0, *pop_many) if block else ("lmpop", *pop_many),
                (self.pick("blpop", "brpop"), *keys, 0) if block else ("rpoplpush", *move[:2]),
                ("sort", self.key(self.pick("list", "set", "zset")), "alpha", *self.maybe("desc"),
                 *self.maybe("limit", self.count(), self.count()), *self.maybe("store", "sorted"))]

    def sorted_sets(self):
        key, target = self.key("zset"), self.key("zset")
        keys = self.keys(self.pick("zset", "zset", "zset", "set"))
        add = ("zadd", key, *self.pick((), (), (), ("nx",), ("xx", "ch"), ("gt", "ch"), ("lt",)),
               *self.several(lambda: [self.score(), self.name()], self.batch()))
        scores = [self.pick("", "(") + str(self.score()) for _ in range(2)]
        names = [self.pick("-", "+", f"[{self.index()}", f"(element:{self.index()}")
                 for _ in range(2)]
        limit = self.maybe("limit", self.count(), self.count())
        span = (*self.pick((key, self.index(), self.index()), (key, *scores, "byscore", *limit),
                           (LEX_KEY, *names, "bylex", *limit)), *self.maybe("rev"))
        operands = (len(keys), *keys, *self.maybe("weights", *(self.pick(1, 2) for _ in keys)),
                    *self.maybe("aggregate", self.pick("min", "max")))
        operation = self.pick(("zunion", *operands), ("zinter", *operands),
                              ("zdiff", len(keys), *keys))
        pop_many = (len(keys), *keys, self.pick("min", "max"), *self.maybe("count", self.count()))
        return [add, add, add, add, ("zincrby", key, self.score(), self.name()),
                ("zadd", LEX_KEY, *self.several(lambda: [0, self.name()], self.batch())),
                ("zrem", key, *self.names(self.batch())), ("zmscore", key, *self.names(30)),
                (self.pick("zscore", "zrank", "zrevrank"), key, self.name()), ("zcard", key),
                (self.pick("zcount", "zrangebyscore", "zremrangebyscore"), key, *scores),
                (self.pick("zlexcount", "zrangebylex", "zremrangebylex"), LEX_KEY, *names),
                (self.pick("zrevrange", "zremrangebyrank"), key, self.index(), self.index()),
                ("zrange", *span, *self.maybe("withscores")), ("zrangestore", target, *span),
                (self.pick("zpopmin", "zpopmax"), key, *self.maybe(self.count())),
                self.pick(("zmpop", *pop_many), ("bzmpop", 0, *pop_many),
                          (self.pick("bzpopmin", "bzpopmax"), *keys, 0)),
                (*operation, "withscores"), (operation[0] + "store", target, *operation[1:]),
                ("zintercard", len(keys), *keys), ("zrandmember", key, EVERYTHING)]

    def streams(self):
        key, group, consumer = self.key("stream"), self.pick("g", "g", "h"), self.pick("al", "bo")
        keys = list(dict.fromkeys(self.keys("stream")))

        def some_id():
            return max(1, self.last_id - self.random.randrange(self.pick(10, 200)))

        def entry():
            self.last_id += 1
            return [("xadd", key, self.last_id,
                     *self.several(lambda: [self.name(), self.value()], 3))]

        def as_consumer(command):
            """Redis 7.2 creates the consumer at once, and 7.0 only when it gets an entry."""
            return [("xgroup", "createconsumer", key, group, consumer), command]

        ids = self.several(lambda: [some_id()], 12)
        add = self.several(entry, 6)
        read = as_consumer(("xreadgroup", "group", group, consumer, "count", self.count(),
                            "streams", key, self.pick(">", ">", ">", 0)))
        return [add, add, add, read, read, read, ("xlen", key), ("xdel", key, *ids[:3]),
                ("xrange", key, self.pick("-", some_id()), "+", *self.maybe("count", 5)),
                ("xrevrange", key, self.pick("+", some_id()), "-", *self.maybe("count", 5)),
                ("xtrim", key, *self.pick(("maxlen", 40), ("minid", self.last_id // 2))),
                ("xread", "count", self.count(), "streams", *keys, *(some_id() for _ in keys)),
                ("xgroup", "create", key, group, self.pick(0, "$")),
                ("xgroup", *self.pick(("create", key, group, 0), ("destroy", key, "h"),
                                      ("setid", key, group, some_id()),
                                      ("delconsumer", key, group, consumer))),
                ("xack", key, group, *ids), ("xpending", key, group, *self.maybe("-", "+", 50)),
                as_consumer(("xclaim", key, group, consumer, 0, *ids, *self.maybe("justid"))),
                as_consumer(("xautoclaim", key, group, consumer, 0, some_id(), "count", 5)),
                ("xinfo", *self.pick(("stream", key), ("groups", key), ("consumers", key, group)))]

    def geo_and_hyperloglog(self):
        geo, found = GEO_KEYS

        def point():
            return [self.random.uniform(10, 11), self.random.uniform(40, 41)]

        area = ("fromlonlat", *point(), *self.pick(("byradius", 20, "km"), ("bybox", 30, 9, "km")))
        return [("geoadd", geo, *self.several(lambda: [*point(), self.name()], self.batch())),
                (self.pick("geopos", "geohash", "geodist"), geo, self.name(), self.name()),
                ("geosearch", geo, *area, "asc", *self.maybe("withdist", "withcoord")),
                ("geosearchstore", found, geo, *area),
                ("pfadd", self.pick(*HLL_KEYS), *self.names(self.batch())),
                ("pfcount", *HLL_KEYS), ("pfmerge", *HLL_KEYS)]

    def any_type(self):
        kind = self.pick(*KEYS)
        key, other = self.key(kind), self.pick(*KEYS[kind])
        return [(self.pick("rename", "renamenx"), key, other),
                ("copy", key, other, *self.maybe("db", 1), *self.pick((), ("replace",))),
                self.pick(("move", key, 1), [("select", 1), ("move", key, 0), ("select", 0)]),
                (self.pick("del", "unlink", "exists"), key), ("type", key), ("get", key),
                ("pexpireat", key, FAR_MS + self.index(), *self.maybe(self.pick("nx", "gt"))),
                (self.pick("persist", "pexpiretime"), key), ("set", "string", "text"),
                self.pick(("dbsize",), ("keys", "*"), ("set", other, "text"), ("del", other))]


# --- replies ---------------------------------------------------------------------------------------

UNORDERED = {"hkeys", "hvals", "hrandfield", "smembers", "sinter", "sunion", "sdiff", "srandmember",
             "spop", "zrandmember", "keys"}
# Times, and Redis's own storage. `inactive` came with 7.2. Redis 7.0 miscounts what a group has
# read once entries are trimmed; streams_test.py compares that with Redis 8.
UNCOMPARED_FIELDS = {b"idle", b"inactive", b"radix-tree-keys", b"radix-tree-nodes", b"entries-read",
                     b"lag"}


def comparable(command, reply):
    """Of a reply that is a pair: its RESP type, and its bytes or a list of such pairs."""
    kind, items = reply
    name = command[0]
    if not isinstance(items, list):
        return reply
    if name in UNORDERED:
        return kind, sorted(items)
    if name == "hgetall":
        return kind, sorted(zip(items[::2], items[1::2]))
    if name in ("hscan", "sscan"):
        return kind, [items[0], comparable(["hgetall" if name == "hscan" else "smembers"], items[1])]
    if name == "xpending" and len(command) > 3:
        return kind, [(each, [*words[:2], *words[3:]]) for each, words in items]  # but the idle time
    if name == "xinfo":
        return _fields(reply) if command[1] == "stream" else (kind, [_fields(i) for i in items])
    return reply


def _fields(reply):
    kind, items = reply
    return kind, [(name, value) for name, value in zip(items[::2], items[1::2])
                  if name[1] not in UNCOMPARED_FIELDS]
