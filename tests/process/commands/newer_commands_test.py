"""Random uses of the commands and options that Debian's Redis lacks get the same replies from three
nodes as from Redis 8.8 and Valkey 9.1.

KINDRED_REDIS_8 and KINDRED_VALKEY_9 in the environment name their servers. KINDRED_SEED and
KINDRED_STEPS give other and longer runs.
"""

import os
import random
from unittest import SkipTest

from kindred import Cluster, RedisServer, free_port, run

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


def compare(directory, variable, draw):
    program = os.environ.get(variable)
    if not program:
        raise SkipTest(f"{variable} is not set")

    class Reference(RedisServer):
        def command(self, *more):
            return [program, *super().command(*more)[1:]]

    cluster = Cluster(directory, 3, ("--appendfsync", "no")).start()
    reference = Reference(f"{directory}/reference", free_port()).start().wait_ready()
    commands = Commands(SEED)
    with cluster[0].client() as ours, reference.client() as theirs:
        for step in range(STEPS):
            sent = draw(commands)
            our, their = (repr(client.pipeline(sent)) for client in (ours, theirs))
            assert our == their, f"step {step}: {sent}\nKindred:   {our:.600}\nreference: {their:.600}"


def test_replies_are_those_of_redis_8(directory):
    compare(directory, "KINDRED_REDIS_8", Commands.of_redis)


def test_replies_are_those_of_valkey_9(directory):
    compare(directory, "KINDRED_VALKEY_9", Commands.of_valkey)


if __name__ == "__main__":
    run(globals())
