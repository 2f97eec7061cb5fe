"""Random uses of the commands and options that Debian's Redis lacks get the same replies from three
nodes as from Redis 8.8 and Valkey 9.1.

KINDRED_REDIS_8 and KINDRED_VALKEY_9 in the environment name their servers. KINDRED_SEED and
KINDRED_STEPS give other and longer runs.
"""

import os
import random

from kindred import Cluster, RedisServer, free_port, peer_binary, run
from live_import import Import, wait_applied
from snapshots import address, succeeds

SEED = int(os.environ.get("KINDRED_SEED", 1))
STEPS = int(os.environ.get("KINDRED_STEPS", 3000))
FAR_MS = 4_000_000_000_000
DIGESTS = ("f7042be43fb80714", "F7042BE43FB80714", "0" * 16)


class Commands:
    def __init__(self, seed):
        self.random = random.Random(seed)

    def pick(self, *choices):
        return self.random.choice(choices)

    def maybe(self, *words):
        return self.pick((), words)

    def key(self, kind):
        return f"{self.pick(*[kind] * 20, 'string', 'zset')}{self.random.randrange(4)}"

    def keys(self, kind):
        return [self.key(kind) for _ in range(self.random.randint(1, 4))]

    def number(self):
        return self.pick(*[self.random.randint(-9, 9)] * 12, self.random.randint(-99, 99) / 8, 0.1,
                         2**63 - 1, -2**63, "x")

    def increx(self, key):
        expiry = self.pick(("pxat", FAR_MS + self.random.randrange(9)), ("persist",), ("ex", 0))
        options = [self.maybe(self.pick("byint", "byint", "byfloat"), self.number()),
                   self.maybe("lbound", self.number()), self.maybe("ubound", self.number()),
                   self.maybe("saturate"), self.maybe(*expiry, *self.maybe("enx"))]
        self.random.shuffle(options)
        return ("increx", key, *(word for option in options for word in option))

    def of_redis(self):
        key, counter, strings, sets = (self.key("string"), self.key("counter"), self.keys("string"),
                                       self.keys("zset"))
        value = self.pick("v", "v", self.random.randbytes(self.random.randrange(40)))
        condition = self.pick((self.pick("ifeq", "ifne"), "v"),
                              (self.pick("ifdeq", "ifdne"), self.pick(*DIGESTS)))
        operation = self.pick("and", "or", "xor", "not", "diff", "diff1", "andor", "one")
        weights = self.maybe("weights", *(self.pick(2, -1.5, 0, "inf", "-inf") for _ in sets))
        return self.pick(
            *[[self.increx(counter), ("get", counter), ("pexpiretime", counter)]] * 4,
            [("del", counter)], [("del", key)], [("digest", key)], [("delex", key, *condition)],
            [("set", key, value, *self.maybe(*condition), *self.maybe("get")), ("get", key)],
            [("bitop", operation, key, *strings), ("get", key)],
            [("zadd", sets[0], self.pick(1, -3, "inf"), self.pick(*"abcd"))],
            [(self.pick("zunion", "zinter"), len(sets), *sets, *weights, "aggregate", "count",
              "withscores")])

    def of_streams(self):
        """Ids lie in the future, so both servers generate the same. Only released entries are
        claimed, since the others' idle times differ."""
        group, consumer, producer = self.pick(*"gggh"), self.pick("al", "bo"), self.pick(*"pq")
        ids = [f"{FAR_MS}-{self.random.randrange(25)}" for _ in range(self.random.randint(1, 4))]
        read = ("xreadgroup", "group", group, consumer, *self.maybe("count", len(ids)),
                *self.maybe("claim", 3_600_000), *self.pick((), (), ("noack",)), "streams", "s", ">")
        release = ("xnack", "s", group, self.pick("silent", "fail", "fatal"), "ids", len(ids), *ids,
                   *self.pick((), (), ("force",), ("retrycount", 5)))
        add = ("xadd", "s", *self.pick(("idmp", producer, self.pick(*"abcde")), ("idmpauto", producer)),
               "*", "f", self.pick(*"xyz"))
        command = self.pick(
            *[read, release, add] * 8, ("xack", "s", group, *ids), ("xdel", "s", ids[0]),
            ("xclaim", "s", group, consumer, 3_600_000, *ids, *self.maybe("justid")),
            ("xautoclaim", "s", group, consumer, 3_600_000, 0, "count", 2),
            ("xgroup", "delconsumer", "s", group, consumer), ("xpending", "s", group),
            ("xcfgset", "s", "idmp-maxsize", self.pick(0, 2, 2, 4)), ("copy", "s", "t", "replace"),
            *self.maybe(("del", "s")))
        return [("xgroup", "create", "s", group, 0, "mkstream"), ("xadd", "s", f"{FAR_MS}-0", "f", "v"),
                ("xcfgset", "s", "idmp-duration", 999), command, ("xinfo", "stream", "s", "full")]

    def point(self, reach):
        return [round(self.random.uniform(-reach, reach) * scale, 5) for scale in (2, 1)]

    def of_valkey(self):
        reach, count = self.pick(0.01, 1, 20), self.random.randint(2, 7)
        polygon = [word for _ in range(count) for word in self.point(reach)]
        field, key = self.pick(*"abc"), self.key("hash")
        return self.pick(
            [("geoadd", "geo", *self.point(reach), self.random.randrange(300))],
            [("geosearch", "geo", "bypolygon", count, *polygon, *self.maybe("withdist"),
              *self.maybe(self.pick("asc", "desc")), *self.maybe("count", 5))],
            [("hsetex", key, *self.maybe(self.pick("nx", "xx")), *self.maybe(self.pick("fnx", "fxx")),
              "fields", 1, field, count), ("hget", key, field), *self.maybe(("del", key))],
            [("zadd", "zset0", count, "member"), ("zscan", self.key("zset"), 0, "noscores")])


def without_times(reply):
    """And without what counts Redis's radix tree, or is 0 and then not told by Kindred."""
    if not isinstance(reply, list):
        return "a time" if isinstance(reply, int) and 10**12 < reply < 10**13 else reply
    left_out = {i for i, item in enumerate(reply)
                if item == b"radix-tree-nodes" or (item == b"nacked-count" and reply[i + 1] == 0)}
    return [without_times(item) for i, item in enumerate(reply) if not left_out & {i, i - 1}]


def start_reference(directory, variable):
    return RedisServer(f"{directory}/reference", free_port(), "--repl-diskless-sync-delay", 0,
                       binary=peer_binary(variable)).start().wait_ready()


def compare(directory, variable, draw, comparable=list):
    reference = start_reference(directory, variable)
    cluster = Cluster(directory, 3, ("--appendfsync", "no")).start()
    commands = Commands(SEED)
    with cluster[0].client() as ours, reference.client() as theirs:
        for step in range(STEPS):
            sent = draw(commands)
            our, their = (repr(comparable(client.pipeline(sent))) for client in (ours, theirs))
            assert our == their, f"step {step}: {sent}\nKindred:   {our:.3000}\nreference: {their:.3000}"


def test_replies_are_those_of_redis_8(directory):
    compare(directory, "KINDRED_REDIS_8", Commands.of_redis)


def test_releases_claims_and_producers_are_those_of_redis_8(directory):
    compare(directory, "KINDRED_REDIS_8", Commands.of_streams, without_times)


def test_the_import_follows_them(directory):
    redis, commands = start_reference(directory, "KINDRED_REDIS_8"), Commands(SEED)
    node = Cluster(directory, 3, ("--appendfsync", "no")).start()[0]
    follower = Import(directory, redis, node, "--follow").wait_for("following")
    with redis.client() as client:
        for step in range(STEPS):
            client.pipeline(commands.of_streams())
            if step % 100 == 0:
                client.pipeline([("rename", "s", f"s{step}")])
    wait_applied(redis)
    follower.switch_over()
    succeeds("import", f"redis://{address(redis)}", address(node), "--verify")


def test_replies_are_those_of_valkey_9(directory):
    compare(directory, "KINDRED_VALKEY_9", Commands.of_valkey)


if __name__ == "__main__":
    run(globals())
