#!/usr/bin/env python3
"""How often a cache at maxmemory misses, on three nodes and on a PEER that holds as many keys.

Both get the same requests at the same time: GET of a key from a Zipf distribution, and SET after a
miss. The second half of the requests counts. It fails if Kindred misses over 1.05 times as often.
"""

import argparse
import itertools
import random
import sys

from servers import PEER, kindred

RATIO_MAX = 1.05
DATA_PER_CACHE = 6
KEY_OVERHEAD_BYTES = 83  # with its name
BATCH = 1000
BATCHES_PER_ADJUSTMENT = 2


def request(client: kindred.Client, keys: list[int], value: list[str]) -> int:
    """Returns the number of misses."""
    client.send_raw(b"".join(b"GET key:%08d\r\n" % key for key in keys))
    missed = {key for key in keys if client.read() is None}
    store(client, sorted(missed), value)
    return len(missed)


def store(client: kindred.Client, keys: list[int], value: list[str]) -> None:
    rest = " ".join(value).encode()
    client.send_raw(b"".join(b"SET key:%08d %s\r\n" % (key, rest) for key in keys))
    replies = {client.read() for _ in keys}
    assert replies <= {"OK"}, replies


def hold(peer: kindred.RedisServer, keys: int, key_bytes: int) -> None:
    """Moves the peer's limit towards so many keys."""
    with peer.client() as client:
        memory = kindred.info(peer, "memory")
        used = int(memory["used_memory"])
        limit = min(int(memory["maxmemory"]) or used, used + used // 50)
        client("config", "set", "maxmemory", limit + (keys - client("dbsize")) * key_bytes)


def compare(directory: str, policy: str, plan: argparse.Namespace) -> float:
    limit = DATA_PER_CACHE * plan.cache_mib << 20
    room = limit // (plan.value_bytes + KEY_OVERHEAD_BYTES)
    cluster = kindred.Cluster(directory, options=(
        "--cache-bytes", plan.cache_mib << 20, "--maxmemory", limit, "--maxmemory-policy", policy,
        "--request-timeout-ms", 10_000)).start()
    peer = kindred.RedisServer(f"{directory}/peer", kindred.free_port(), "--maxmemory-policy",
                               policy, binary=PEER).start().wait_ready()
    ours = itertools.cycle([node.client(timeout=60) for node in list(cluster)[:plan.client_nodes]])
    theirs = peer.client()
    value = ["v" * plan.value_bytes, *(["EX", "86400"] if policy.startswith("volatile") else [])]
    names = range(plan.keys_per_kept * room)
    weights = list(itertools.accumulate((rank + 1) ** -plan.skew for rank in names))
    draw = random.Random(1)
    batches = plan.requests_per_kept * room // BATCH
    our_misses = their_misses = 0
    for batch in range(batches):
        if batch == batches // 2:
            assert theirs("dbsize") > 0.95 * room, "not full yet: raise --requests-per-kept"
            our_misses = their_misses = 0
        keys = draw.choices(names, cum_weights=weights, k=BATCH)
        our_misses += request(next(ours), keys, value)
        their_misses += request(theirs, keys, value)
        if batch % BATCHES_PER_ADJUSTMENT == 0 and (kept := next(ours)("dbsize")) > 0.98 * room:
            hold(peer, kept, plan.value_bytes + KEY_OVERHEAD_BYTES // 2)
    counted = (batches - batches // 2) * BATCH
    print(f"| {policy} | {next(ours)('dbsize'):,} | {theirs('dbsize'):,} | "
          f"{our_misses / counted:.2%} | {their_misses / counted:.2%} | "
          f"{our_misses / their_misses:.3f} |", flush=True)
    return our_misses / their_misses


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("policies", nargs="*",
                        default=["allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu"])
    parser.add_argument("--cache-mib", type=int, default=4, help="maxmemory is six times that")
    parser.add_argument("--value-bytes", type=int, default=100)
    parser.add_argument("--skew", type=float, default=0.9)
    parser.add_argument("--keys-per-kept", type=int, default=5, help="keys for each that fits")
    parser.add_argument("--requests-per-kept", type=int, default=20)
    parser.add_argument("--client-nodes", type=int, default=3, choices=(1, 2, 3))
    plan = parser.parse_args()
    print("| policy | keys | peer's keys | misses | peer's misses | ratio |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    ratios = []
    for policy in plan.policies:
        with kindred.temporary_directory() as directory:
            ratios.append(compare(directory, policy, plan))
    return 0 if max(ratios) <= RATIO_MAX else 1


if __name__ == "__main__":
    sys.exit(main())
