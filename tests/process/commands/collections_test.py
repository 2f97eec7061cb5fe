"""Random commands on collections (random_commands.py) get the same replies from Kindred as from
Redis: alone, in MULTI and in scripts, at any node, with tiny pages and with pages on the disk.

KINDRED_SEED and KINDRED_STEPS in the environment give other and longer runs.
"""

import os
import re

from kindred import Client, Cluster, RedisServer, free_port, info, require_redis_7_0, run
from random_commands import ALL_KEYS, BLOCKING, RandomCommands, comparable

SEED = int(os.environ.get("KINDRED_SEED", 1))
STEPS = int(os.environ.get("KINDRED_STEPS", 1000))
OPTIONS = ("--vnodes", 64, "--request-timeout-ms", 20_000, "--suspect-after-ms", 10_000)
TINY_PAGES = ("--collection-page-bytes", 64)
# ARGV has each command behind the number of its words.
RUN_ALL = """
local replies, at = {}, 1
while at <= #ARGV do
  local last = at + tonumber(ARGV[at])
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
  at = last + 1
end
return replies
"""
READ_WHOLE = {b"hash": ("hgetall",), b"set": ("smembers",), b"list": ("lrange", 0, -1),
              b"zset": ("zrange", 0, -1, "withscores"), b"stream": ("xrange", "-", "+"),
              b"string": ("strlen",), b"none": ("exists",)}


class ExactClient(Client):
    """A reply is a pair of its RESP type and its content, so that no difference is lost."""

    def read(self):
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server has closed the connection")
        kind, rest = line[:1].decode(), line[1:-2]
        if rest == b"-1" and kind in "$*":
            return "nil" + kind, b""
        if kind == "$":
            return kind, self.file.read(int(rest) + 2)[:-2]
        if kind in "*~%":
            return kind, [self.read() for _ in range(int(rest) * (2 if kind == "%" else 1))]
        return kind, rest


class Comparison:
    """Sends the same to Redis and to one node of the cluster after another."""

    def __init__(self, directory, cluster, seed):
        require_redis_7_0()  # Redis 8 prints coordinates with fewer digits
        self.cluster = cluster
        self.seed = SEED * 100 + seed
        self.commands = RandomCommands(self.seed)
        self.random = self.commands.random
        self.redis = RedisServer(f"{directory}/redis", free_port()).start().wait_ready()
        self.steps = 0
        self.has_seen_pages = False
        self.connect()

    def connect(self):
        """For each node and version of RESP, a client of it and one of Redis."""
        self.pairs = []
        for server in self.cluster:
            for protocol in (2, 3):
                self.pairs.append([ExactClient(each.port, timeout=60.0)
                                   for each in (server, self.redis)])
                for client in self.pairs[-1]:
                    assert client("hello", protocol)[0] in "*%"

    def run(self, steps):
        for _ in range(steps):
            self.steps += 1
            self.ours, self.theirs = self.random.choice(self.pairs)
            way = self.random.choice([self._alone] * 4 + [self._in_multi, self._in_script])
            most = 1 if way == self._alone else 4
            way(self.commands.several(self.commands.next, most))

    def compare_contents(self):
        for db in (1, 0):
            self._alone([("select", db)])
            for key in ALL_KEYS:
                name, *words = READ_WHOLE[self.theirs("type", key)[1]]
                self._alone([(name, key, *words), ("pexpiretime", key)])
                self.has_seen_pages |= bool(re.search(rb" pages:[1-9]",
                                                      self.ours("debug", "object", key)[1]))

    def restore_from_redis(self):
        """Both go on with what Redis has dumped."""
        for key in ALL_KEYS:
            kind, payload = self.theirs("dump", key)
            if kind == "$":
                self._alone([("restore", key, 0, payload, "replace")])

    def _alone(self, commands):
        if commands[0][0] in BLOCKING:
            self._in_multi(commands)
        elif commands[0][0] == "spop":
            self._pop_members(*commands)
        else:
            self._compare(commands, self.ours.pipeline(commands), self.theirs.pipeline(commands))

    def _pop_members(self, command):
        """Redis removes those that Kindred has drawn."""
        _, key, count = command
        size = self.theirs("scard", key)
        kind, popped = self.ours(*command)
        if size[0] == "-":
            assert (kind, popped) == size, (command, popped)
            return
        assert len(popped) == min(count, int(size[1])), (command, size, popped)
        for _, member in popped:
            assert self.theirs("srem", key, member) == (":", b"1"), (command, member)

    def _in_multi(self, commands):
        commands = [command for command in commands if command[0] != "spop"]
        self._compare_arrays(commands, [("multi",), *commands, ("exec",)])

    def _in_script(self, commands):
        """Some of the keys are declared."""
        commands = [command for command in commands if command[0] not in ("spop", *BLOCKING)]
        words = [word for command in commands for word in (len(command), *command)]
        keys = [key for key in ALL_KEYS if key in words and self.random.random() < 0.7]
        self._compare_arrays(commands, [("eval", RUN_ALL, len(keys), *keys, *words)])

    def _compare_arrays(self, commands, sent):
        ours, theirs = (client.pipeline(sent)[-1] for client in (self.ours, self.theirs))
        assert ours[0] == theirs[0] == "*", self._difference(commands, sent[0][0], ours, theirs)
        self._compare(commands, ours[1], theirs[1], sent[0][0])

    def _compare(self, commands, ours, theirs, way="alone"):
        assert len(ours) == len(theirs) == len(commands), (commands, len(ours), len(theirs))
        for command, *replies in zip(commands, ours, theirs):
            our, their = (comparable(command, reply) for reply in replies)
            assert our == their, self._difference(command, way, our, their)

    def _difference(self, command, way, ours, theirs):
        ours, theirs = repr(ours), repr(theirs)
        begin = max(0, len(os.path.commonprefix([ours, theirs])) - 100)
        return (f"seed {self.seed}, step {self.steps}, {way}: {command!r:.600}\n"
                f"Kindred: {ours[begin:begin + 400]}\nRedis:   {theirs[begin:begin + 400]}")


def compare(directory, seed, nodes, *options):
    comparison = Comparison(directory, Cluster(directory, nodes, (*OPTIONS, *options)).start(), seed)
    for quarter in range(4):
        comparison.run(STEPS // 4)
        comparison.compare_contents()
        if quarter == 2:
            comparison.restore_from_redis()
    assert comparison.has_seen_pages, "no collection has grown large"


def test_one_node(directory):
    compare(directory, 1, 1)


def test_one_node_with_tiny_pages(directory):
    compare(directory, 2, 1, *TINY_PAGES)


def test_three_nodes(directory):
    compare(directory, 3, 3)


def test_three_nodes_with_tiny_pages(directory):
    compare(directory, 4, 3, *TINY_PAGES)


def test_nodes_that_hold_only_some_of_the_keys(directory):
    compare(directory, 5, 3, "--replicas", 1, *TINY_PAGES)


def test_pages_that_are_not_in_the_cache(directory):
    """Other keys push them out of the cache, and then a restart empties it."""
    cluster = Cluster(directory, 3, (*OPTIONS, *TINY_PAGES, "--cache-bytes", "1mb")).start()
    comparison = Comparison(directory, cluster, 6)
    for _ in range(2):
        for _ in range(6):
            comparison.run(STEPS // 20)
            with cluster[0].client(timeout=60.0) as client:
                client("select", 2)
                assert set(client.pipeline([("set", n, "x" * 4000) for n in range(300)])) == {"OK"}
        assert int(info(cluster[0], "memory")["cache_records_bytes"]) < 2 << 20
        assert cluster.stop() == [0] * 3
        cluster.restart()
        comparison.connect()
        comparison.run(STEPS // 20)
        comparison.compare_contents()


if __name__ == "__main__":
    run(globals())
