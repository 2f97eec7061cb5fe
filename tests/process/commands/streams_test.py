"""Random stream commands, with approximate trimming and entries of all sizes, get the same replies
from Kindred as from Redis.

KINDRED_REDIS_8 in the environment names the redis-server of Redis 8. With it, the lag of groups and
the commands since Redis 8.2 are compared too. KINDRED_SEED and KINDRED_STEPS give other and longer runs.
"""

import os
import random

from kindred import Cluster, RedisServer, free_port, peer_binary, run

SEED = int(os.environ.get("KINDRED_SEED", 1))
STEPS = int(os.environ.get("KINDRED_STEPS", 1000))
# Times, the radix tree, and what Kindred tells only of a stream that uses it.
UNCOMPARED = {b"idle", b"inactive", b"seen-time", b"active-time", b"radix-tree-nodes",
              b"idmp-duration", b"idmp-maxsize", b"pids-tracked", b"iids-tracked", b"iids-added",
              b"iids-duplicates", b"nacked-count"}
UNCOMPARED_WITH_REDIS_7 = UNCOMPARED | {b"entries-read", b"lag"}
TIME_MS_MIN = 10**12


class StreamCommands:
    def __init__(self, seed, of_redis_8):
        self.of_redis_8 = of_redis_8
        self.random = random.Random(seed)
        self.ids = [(1, 0)]

    def pick(self, *choices):
        return self.random.choice(choices)

    def maybe(self, *words):
        return self.pick((), words)

    def number(self):
        return self.random.randrange(self.pick(3, 30, 400, 400))

    def some_id(self):
        return "%d-%d" % self.ids[max(-len(self.ids), -1 - self.number())]

    def new_id(self):
        ms, sequence = self.ids[-1]
        self.ids.append(self.pick((ms, sequence + 1), (ms + self.pick(1, 1, 200, 70_000), 0)))
        return "%d-%d" % self.ids[-1]

    def trim(self):
        strategy, threshold = self.pick(("maxlen", self.number()), ("minid", self.some_id()))
        rough = (strategy, "~", threshold)
        return (*self.policy(),
                *self.pick((strategy, threshold), rough, rough, (*rough, "limit", self.number())))

    def policy(self):
        return self.maybe(self.pick("keepref", "delref", "acked", "acked")) if self.of_redis_8 else ()

    def adds(self):
        size, trim = self.pick(5, 5, 70, 140, 1500, 6000), self.pick((), (), (), self.trim())

        def value():
            return self.pick("x" * self.random.randrange(size),
                             self.pick(1, -1) * 2**self.random.randrange(65) - self.pick(0, 1))

        return [("xadd", "s", *trim, self.new_id(), self.pick("f", "f", "f", 7), value(),
                 *self.maybe("other", value()))
                for _ in range(self.pick(1, 3, 10, 60 if size < 100 else 5))]

    def next(self):
        if self.random.random() < 0.25:
            return self.adds()
        group, consumer = self.pick("g", "h"), self.pick("al", "bo")
        ids = [self.some_id() for _ in range(self.pick(1, 3))]
        position = (self.pick(0, "$", ids[0]), *self.maybe("entriesread", self.number()))
        read = ("xreadgroup", "group", group, consumer, "count", self.pick(1, self.number()),
                *self.maybe("noack"), "streams", "s", self.pick(">", ">", ids[0]))
        listed = (*self.policy(), "ids", len(ids), *ids)
        command = self.pick(
            *([("xdelex", "s", *listed), ("xackdel", "s", group, *listed)] if self.of_redis_8 else []),
            read, read, read, ("xtrim", "s", *self.trim()), ("xdel", "s", *ids),
            ("xack", "s", group, *ids), ("xpending", "s", group),
            ("xgroup", "create", "s", group, *position, "mkstream"),
            ("xgroup", "setid", "s", group, *position),
            ("xclaim", "s", group, consumer, 0, *ids, *self.maybe("force"), *self.maybe("justid"),
             *self.maybe("lastid", ids[0])),
            ("xautoclaim", "s", group, consumer, 0, ids[0], "count", 3, *self.maybe("justid")),
            (self.pick("xrange", "xrevrange"), "s", ids[0], "(" + self.some_id(), "count", 3),
            ("xread", "count", 2, "streams", "s", self.pick(ids[0], "+" if self.of_redis_8 else "$")),
            ("xinfo", *self.pick(("consumers", "s", group), ("stream", "s", "full", "count", 3))),
            self.pick(("del", "s"), ("xgroup", "destroy", "s", group),
                      ("xgroup", "delconsumer", "s", group, consumer),
                      ("xsetid", "s", self.new_id(), *self.maybe("entriesadded", self.number()),
                       *self.maybe("maxdeletedid", ids[0]))))
        # Redis 7.0 creates a consumer only when it gets an entry.
        return [command] if self.of_redis_8 else [("xgroup", "createconsumer", "s", group, consumer), command]


def comparable(reply, uncompared):
    if isinstance(reply, Exception):
        return str(reply)
    if not isinstance(reply, list):
        return min(reply, TIME_MS_MIN) if isinstance(reply, int) else reply
    names = {i for i, item in enumerate(reply) if isinstance(item, bytes) and item in uncompared}
    return [comparable(item, uncompared) for i, item in enumerate(reply) if not names & {i, i - 1}]


def compare(directory, seed, *options, redis_8=None):
    node = Cluster(directory, 1, ("--appendfsync", "no", "--request-timeout-ms", 20_000,
                                  *options)).start()[0]
    reference = RedisServer(f"{directory}/redis", free_port(),
                            binary=redis_8 or "redis-server").start().wait_ready()
    commands = StreamCommands(seed, bool(redis_8))
    uncompared = UNCOMPARED if redis_8 else UNCOMPARED_WITH_REDIS_7
    with node.client(timeout=60.0) as ours, reference.client(timeout=60.0) as theirs:
        for step in range(STEPS):
            sent = [*commands.next(), ("xinfo", "stream", "s"), ("xinfo", "groups", "s")]
            for command, *replies in zip(sent, ours.pipeline(sent), theirs.pipeline(sent)):
                our, their = (comparable(reply, uncompared) for reply in replies)
                assert our == their, (f"step {step}: {command!r:.200} with {sent[-3]!r:.200}\n"
                                      f"Kindred: {our!r:.600}\nRedis:   {their!r:.600}")


def test_replies_are_those_of_redis(directory):
    compare(directory, 2 * SEED)


def test_with_tiny_pages(directory):
    compare(directory, 2 * SEED + 1, "--collection-page-bytes", 64)


def test_replies_are_those_of_redis_8(directory):
    compare(directory, 2 * SEED, redis_8=peer_binary("KINDRED_REDIS_8"))


def test_with_tiny_pages_and_redis_8(directory):
    compare(directory, 2 * SEED + 1, "--collection-page-bytes", 64,
            redis_8=peer_binary("KINDRED_REDIS_8"))


if __name__ == "__main__":
    run(globals())
