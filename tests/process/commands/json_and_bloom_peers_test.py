"""Random JSON and Bloom filter commands get the same replies from three nodes as from other servers.

KINDRED_KVROCKS in the environment names the program of Kvrocks. KINDRED_REDIS_8 names a redis-server
that has Bloom filters, and KINDRED_JSON_SERVER a Redis or Valkey that has JSON. KINDRED_SEED and
KINDRED_STEPS give other and longer runs.
"""

import json
import os
import random
from unittest import SkipTest

from documents import ITEMS, LARGE, chunks_of, documents_of
from kindred import Cluster, RedisServer, ReplyError, Server, free_port, peer_binary, run
from live_import import Import, wait_applied
from snapshots import address, succeeds

SEED = int(os.environ.get("KINDRED_SEED", 1))
STEPS = int(os.environ.get("KINDRED_STEPS", 3000))
# Kvrocks answers these for the last match first, which Redis's documentation contradicts.
CHANGED_FROM_THE_END = {f"json.{name}" for name in (
    "arrappend", "arrinsert", "arrpop", "arrtrim", "strappend", "toggle", "numincrby", "nummultby")}


class Kvrocks(Server):
    def command(self, *more):
        os.makedirs(self.directory, exist_ok=True)
        return [peer_binary("KINDRED_KVROCKS"), "--bind", "127.0.0.1", "--port", str(self.port), "--dir",
                self.directory]


def redis_with_filters(directory, name, *options):
    redis = RedisServer(f"{directory}/{name}", free_port(), "--repl-diskless-sync-delay", 0, *options,
                        binary=peer_binary("KINDRED_REDIS_8"))
    if redis.start().wait_ready().client()("command", "info", "bf.add") == [None]:
        raise SkipTest("that Redis has no Bloom filters")
    return redis


class Commands:
    def __init__(self):
        self.random = random.Random(SEED)

    def pick(self, *choices):
        return self.random.choice(choices)

    def maybe(self, *words):
        return self.pick((), words)

    def value(self, depth):
        """Kvrocks sorts the members of an object."""
        count = self.random.randrange(5)
        return self.pick(
            lambda: self.pick(None, True, False, "", "text", self.random.randint(-9, 9), 2.5),
            *[lambda: [self.value(depth - 1) for _ in range(count)],
              lambda: {name: self.value(depth - 1) for name in sorted(self.random.sample("abcd", count))}
              ] * (2 if depth else 0))()

    def path(self):
        """It selects no value within another, which Kvrocks would change after it has moved."""
        steps = (".a", ".b", "['c']", "[0]", "[1]", ".*", "[*]", "[1:]", "[:2]", "[::2]", "[?(@.a>0)]",
                 "[?(@.b=='text'||@.c==true)]")
        return "$.v" + "".join(self.pick(*steps) for _ in range(self.random.randrange(3)))

    def of_json(self):
        path, value, index = self.path(), json.dumps(self.value(1)), self.random.randint(-4, 4)
        name, *rest = self.pick(  # JSON.ARRINDEX can crash Kvrocks 2.14.
            ("get",), ("type",), ("arrlen",), ("objlen",), ("objkeys",), ("strlen",), ("toggle",),
            ("clear",), ("arrappend", value), ("arrinsert", 0, value), ("arrpop", index),
            ("arrtrim", abs(index), self.random.randrange(4)),
            ("strappend", '"!"'), ("numincrby", index), ("nummultby", 0.5), ("del",))
        return [("json.set", "d", "$", json.dumps({"kept": 1, "v": self.value(3)})),
                ("json.get", "d", "$..a"), (f"json.{name}", "d", path, *rest), ("json.get", "d")]

    def of_filters(self):
        key, items = self.pick(*"fffggs"), self.random.sample(ITEMS, self.random.randint(1, 40))
        error = self.pick(0.5, 0.1, 0.01, 0.01, 1e-9, 0, "x")
        capacity = self.pick(1, 7, 100, 5000, 0)
        growth = (*self.maybe("expansion", self.pick(0, 1, 2, 5, -1)), *self.pick((), (), ("nonscaling",)))
        return [self.pick(
            ("bf.reserve", key, error, capacity, *growth), ("bf.add", key, items[0]),
            ("bf.madd", key, *items), ("bf.mexists", key, *items), ("bf.exists", key, items[0]),
            ("bf.insert", key, *self.maybe("error", error), *self.maybe("capacity", capacity), *growth,
             *self.pick((), (), ("nocreate",)), "items", *items),
            ("bf.info", key, *self.maybe(self.pick("size", "items", "expansion", "other"))),
            ("bf.card", key), ("bf.debug", key), ("bf.scandump", key, self.pick(0, 1, 9)), ("del", key),
            ("set", "s", 1), ("hello", self.pick(2, 3)))]


def meaning(reply):
    """Kvrocks has its own errors, writes 1.0 as 1, and has status lines in the place of strings."""
    if isinstance(reply, list):
        return [meaning(each) for each in reply]
    if isinstance(reply, ReplyError):
        return "an error"
    try:
        return json.loads(reply) if isinstance(reply, (bytes, str)) else reply
    except ValueError:
        return reply if isinstance(reply, str) else reply.decode()


def by_value(reply):
    return json.dumps(float(reply) if type(reply) is int else reply)


def compare(directory, peer, draw, comparable):
    cluster = Cluster(directory, 3, ("--appendfsync", "no")).start()
    with cluster[0].client() as ours, peer.client() as theirs:
        for step in range(STEPS):
            sent = draw()
            for command, *replies in zip(sent, ours.pipeline(sent), theirs.pipeline(sent)):
                our, their = map(comparable, replies)
                if command[0] in CHANGED_FROM_THE_END:
                    our, their = (sorted(each, key=by_value) for each in (our, their))
                assert our == their or command[0] == "hello", (
                    f"step {step}: {command} of {sent}\nKindred: {our!r:.600}\npeer:    {their!r:.600}")


def test_json_replies_are_those_of_kvrocks(directory):
    kvrocks = Kvrocks(f"{directory}/kvrocks", free_port()).start().wait_ready()
    compare(directory, kvrocks, Commands().of_json, meaning)


def test_filter_replies_are_those_of_kvrocks_but_for_false_positives(directory):
    kvrocks = Kvrocks(f"{directory}/kvrocks", free_port()).start().wait_ready()
    commands = Commands()

    def draw():
        key, items = commands.pick(*"fg"), commands.random.sample(ITEMS[:500], 5)
        return [("bf.insert", key, "error", 1e-9, "capacity", 40, "items", *items[:3]),
                commands.pick(("bf.mexists", key, *items), ("bf.card", key), ("bf.add", key, items[4]),
                              *commands.pick([("del", key)], *[[]] * 9))]

    compare(directory, kvrocks, draw, meaning)


def test_filter_replies_are_those_of_redis_8(directory):
    compare(directory, redis_with_filters(directory, "redis"), Commands().of_filters, repr)


def test_filters_come_from_redis_8_and_go_back(directory):
    redis, node = redis_with_filters(directory, "redis"), Cluster(directory, 1).start()[0]
    with redis.client() as client:
        client("bf.insert", "large", "capacity", 15_000_000, "items", *ITEMS)
        client("bf.madd", "grown", *ITEMS[:1000])
        follower = Import(directory, redis, node, "--follow").wait_for("following")
        client("bf.madd", "grown", *ITEMS)
        client("bf.reserve", "late", 0.1, 5, "nonscaling")
        client("bf.madd", "late", *ITEMS[:9])
        wait_applied(redis)
        follower.switch_over()
        assert documents_of(node) == documents_of(redis)
        succeeds("import", f"redis://{address(redis)}", address(node), "--verify")
        client("restore", "back", 0, node.client()("dump", "grown"))
        assert chunks_of(client, "back") == chunks_of(client, "grown")
    os.mkdir(f"{directory}/again")
    succeeds("export", address(node), f"{directory}/again/dump.rdb")
    assert documents_of(redis_with_filters(directory, "again")) == documents_of(node)


def test_documents_come_from_a_server_with_the_module_and_go_back(directory):
    def start(name):
        return RedisServer(f"{directory}/{name}", free_port(), "--repl-diskless-sync-delay", 0,
                           binary=peer_binary("KINDRED_JSON_SERVER")).start().wait_ready()

    def values_of(server):
        return {key: json.loads(text) for key, (_, text) in documents_of(server).items()}

    source, node, commands = start("source"), Cluster(directory, 1).start()[0], Commands()
    with source.client() as client:
        client("json.set", "large", "$", json.dumps(LARGE))
        follower = Import(directory, source, node, "--follow").wait_for("following")
        for step in range(STEPS):
            sent = commands.of_json()
            if not any(word in str(sent) for word in ("clear", "multby", "?")):  # Valkey's rules differ.
                client.pipeline([*sent, ("rename", "d", step)])
        wait_applied(source)
        follower.switch_over()
        assert values_of(node) == values_of(source)
        succeeds("import", f"redis://{address(source)}", address(node), "--verify")
        client("restore", "back", 0, node.client()("dump", "large"))
        assert json.loads(client("json.get", "back")) == LARGE
    os.mkdir(f"{directory}/again")
    succeeds("export", address(node), f"{directory}/again/dump.rdb")
    assert values_of(start("again")) == values_of(node)


if __name__ == "__main__":
    run(globals())
