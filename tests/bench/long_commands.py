#!/usr/bin/python3
"""Commands on whole collections, with default settings: how long each takes, and the longest wait
of the other clients. Each node has one, which writes keys of all stripes. The same is measured on
one Redis or Valkey (PEER in the environment) that syncs always."""

import argparse
import concurrent.futures
import itertools
import sys
import threading
import time

sys.dont_write_bytecode = True
from servers import redis_always  # noqa: E402  (it sets the path for the others)
from kindred import Client, Cluster, temporary_directory  # noqa: E402
from snapshots import redis_in  # noqa: E402

# How one element is added to the key of each type.
FILLS = {
    "zset": lambda n: ("zadd", "zset", n, b"member:%07d" % n),
    "set": lambda n: ("sadd", "set", b"member:%07d" % n),
    "hash": lambda n: ("hset", "hash", b"field:%07d" % n, n),
    "list": lambda n: ("rpush", "list", b"%d:element:%07d" % (n % 2, n // 200_000)),
    "stream": lambda n: ("xadd", "stream", n + 1, "field", n),
}
# As WordPress's object cache is flushed.
DELETE_BY_PATTERN = "for _, key in ipairs(redis.call('keys', ARGV[1])) do redis.call('del', key) end"
PATTERN_KEYS = 30_000


def commands_of(kind: str, size: int) -> list[str]:
    return {
        "zset": ["zrange zset 0 -1", "zunionstore new 1 zset", "zintercard 2 zset new",
                 f"zremrangebyrank zset 0 {size // 5 - 1}", f"zpopmin zset {size // 5}",
                 "zremrangebyscore new -inf +inf"],
        "set": ["smembers set", "sunionstore new set", "sdiff set new", f"spop set {size // 2}"],
        "hash": ["hgetall hash", "dump hash", "copy hash new", "rename new newer",
                 "rename newer {newer}:old", "del hash"],
        "list": ["lrange list 0 -1", "sort list alpha limit 0 1", "lrem list 0 0:element:0000001",
                 "linsert list before absent new", f"ltrim list {size // 2} -1"],
        "stream": ["xrange stream - +", "xtrim stream maxlen 0"],
    }[kind]


def payload_of(redis: Client, kind: str, size: int) -> bytes:
    for first in range(0, size, 10_000):
        redis.pipeline([FILLS[kind](n) for n in range(first, min(first + 10_000, size))])
    return redis("dump", kind)


def longest_wait(client: Client, over: threading.Event) -> float:
    longest = 0.0
    for number in itertools.count():
        begun = time.monotonic()
        replies = client.pipeline([("set", f"other:{number * 16 + i}", 1) for i in range(16)])
        assert replies == ["OK"] * 16, replies
        longest = max(longest, time.monotonic() - begun)
        if over.wait(0.01):
            break
    return longest


def cells_of(cluster: list, words: list) -> str:
    over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool, cluster[0].client(timeout=300) as client:
        waits = [pool.submit(longest_wait, server.client(timeout=60), over) for server in cluster]
        try:
            begun = time.monotonic()
            client.send(*words)
            first = client.file.readline()
            took = time.monotonic() - begun
            time.sleep(0.5)  # for the slowest replica
        finally:
            over.set()
    failure = f" {first.decode().strip()}" if first.startswith(b"-") else ""
    return f"{took:.2f}{failure} | {1000 * max(w.result() for w in waits):.0f}"


def measure(sides: list[list], name: str, words: list) -> None:
    print(f"| `{name}` | {' | '.join(cells_of(side, words) for side in sides)} |", flush=True)


def measure_collection(sides: list[list], directory: str, kind: str, size: int) -> None:
    with redis_in(directory, "source").client(timeout=120) as redis:
        payload = payload_of(redis, kind, size)
    measure(sides, f"restore {kind}", ["restore", kind, 0, payload])
    for command in commands_of(kind, size):
        measure(sides, command, command.split())


def measure_script(sides: list[list]) -> None:
    for side in sides:
        with side[0].client(timeout=120) as client:
            for first in range(0, PATTERN_KEYS, 500):
                client.pipeline([("set", f"cache:{n}", n) for n in range(first, first + 500)])
    measure(sides, f"eval, deleting {PATTERN_KEYS} keys", ["eval", DELETE_BY_PATTERN, 0, "cache:*"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--types", nargs="+", choices=[*FILLS, "script"], default=[*FILLS, "script"])
    parser.add_argument("--elements", type=int, default=1_000_000)
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args()
    print("| command | s | longest wait of others, ms | peer, s | longest wait, ms |")
    for kind in options.types:
        with temporary_directory() as directory:
            sides = [list(Cluster(directory, options.nodes).start()),
                     redis_always(directory, 0).servers]
            if kind == "script":
                measure_script(sides)
            else:
                measure_collection(sides, directory, kind, options.elements)


if __name__ == "__main__":
    main()
