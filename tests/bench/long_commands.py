#!/usr/bin/python3
"""Commands on whole collections, with default settings: how long each takes, and the longest wait
of the other clients. Each node has one, which writes keys of all stripes."""

import argparse
import concurrent.futures
import itertools
import pathlib
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process/lib"))
from kindred import Client, Cluster, temporary_directory  # noqa: E402  (the path has to be set first)
from snapshots import redis_in  # noqa: E402

# How one element is added to the key of each type.
FILLS = {
    "zset": lambda n: ("zadd", "zset", n, b"member:%07d" % n),
    "set": lambda n: ("sadd", "set", b"member:%07d" % n),
    "hash": lambda n: ("hset", "hash", b"field:%07d" % n, n),
    "list": lambda n: ("rpush", "list", b"%d:element:%07d" % (n % 2, n // 200_000)),
    "stream": lambda n: ("xadd", "stream", n + 1, "field", n),
}


def commands_of(kind: str, size: int) -> list[str]:
    return {
        "zset": ["zrange zset 0 -1", "zunionstore new 1 zset", "zintercard 2 zset new",
                 f"zremrangebyrank zset 0 {size // 5 - 1}", f"zpopmin zset {size // 5}",
                 "zremrangebyscore new -inf +inf"],
        "set": ["smembers set", "sunionstore new set", "sdiff set new", f"spop set {size // 2}"],
        "hash": ["hgetall hash", "dump hash", "copy hash new", "rename new newer", "del hash"],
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


def measure(cluster: Cluster, name: str, words: list) -> None:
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
    print(f"| `{name}` | {took:.1f}{failure} | {1000 * max(w.result() for w in waits):.0f} |",
          flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--types", nargs="+", choices=FILLS, default=list(FILLS))
    parser.add_argument("--elements", type=int, default=1_000_000)
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args()
    print("| command | s | longest wait of others, ms |")
    for kind in options.types:
        with temporary_directory() as directory:
            with redis_in(directory, "redis").client(timeout=120) as redis:
                payload = payload_of(redis, kind, options.elements)
            cluster = Cluster(directory, options.nodes).start()
            measure(cluster, f"restore {kind}", ["restore", kind, 0, payload])
            for command in commands_of(kind, options.elements):
                measure(cluster, command, command.split())


if __name__ == "__main__":
    main()
