#!/usr/bin/env python3
"""Latency and recovery with 40 ms between sites. It prints a table, in about
three minutes. The path of the binary is in KINDRED_BINARY.

All links pass through relays, also those without a delay. One client sends one command at a time.
All of it is on loopback addresses, and is gone when the script ends.
"""

import argparse
import itertools
import math
import pathlib
import statistics
import sys
import time
from collections.abc import Iterator

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process"))
from faulty_network import SitesCluster  # noqa: E402  (the path has to be set first)
from kindred import Client, ReplyError, temporary_directory, wait_until  # noqa: E402
from cluster.sites_test import KEYS, LOCAL, ROUND_TRIP, change, own_copies  # noqa: E402

CUT_SECONDS = 60


def count_for(seconds: float) -> Iterator[int]:
    until = time.monotonic() + seconds
    return itertools.takewhile(lambda _: time.monotonic() < until, itertools.count())


def milliseconds(client: Client, *command: str) -> float:
    begun = time.monotonic()
    client(*command)
    return 1000 * (time.monotonic() - begun)


def print_latency(name: str, times: list[float]) -> None:
    percentiles = statistics.quantiles(times, n=100)
    print(f"| {name} | p50 {percentiles[49]:.1f} ms, p99 {percentiles[98]:.1f} ms |", flush=True)


def local_latency(cluster: SitesCluster) -> None:
    times: dict[tuple[str, float], list[float]] = {}
    with cluster[0].client() as client:
        for delay in (0, ROUND_TRIP, ROUND_TRIP, 0) * 4:
            cluster.set_round_trip(delay)
            for number in count_for(1.5):
                key = KEYS[number % len(KEYS)]
                for command in (("SET", key, "v" * 100), ("GET", key)):
                    times.setdefault((command[0], delay), []).append(milliseconds(client, *command))
    for (verb, delay), taken in sorted(times.items()):
        print_latency(f"two sites {1000 * delay:.0f} ms apart, `LOCAL_QUORUM` `{verb}`", taken)


def long_cut(cluster: SitesCluster) -> None:
    keys, errors = [], 0
    cluster.set_round_trip(math.inf)
    with cluster.sites["a"][0].client() as one, cluster.sites["b"][0].client() as other:
        for number in count_for(CUT_SECONDS):
            keys.append(f"cut:{number}")
            client = (one, other)[number % 2]
            errors += client.pipeline([("set", keys[-1], "v"), ("get", keys[-1])]) != ["OK", b"v"]
            time.sleep(0.002)
    cluster.set_round_trip(ROUND_TRIP)
    healed = time.monotonic()
    for server, at in itertools.product(cluster, range(0, len(keys), 500)):
        wait_until(lambda s=server, k=keys[at:at + 500]: set(own_copies(s, k)) == {b"v"}, 120.0,
                   "all copies")
    print(f"| two sites, cut for {CUT_SECONDS} s, {len(keys):,} new keys | {errors} errors; all "
          f"replicas have all keys after {time.monotonic() - healed:.1f} s |", flush=True)


def three_sites(cluster: SitesCluster) -> None:
    cluster.set_round_trip(ROUND_TRIP)
    change(cluster, "primary-zone", "a")
    with cluster[0].client() as client:
        for verb in ("INCR", "GET"):
            times = [milliseconds(client, verb, key) for key in KEYS * 4]
            print_latency(f"three sites, `QUORUM` `{verb}` at home", times[len(KEYS):])
    cluster.set_round_trip(math.inf, "a")
    cluster[0].kill()
    lost = time.monotonic()
    with cluster[1].client() as client:
        writes = [("set", f"{{{key}}}:after", "v") for key in KEYS]
        wait_until(lambda: not any(isinstance(reply, ReplyError) for reply in client.pipeline(writes)),
                   30.0, "service")
        seconds = time.monotonic() - lost
        wrong = sum(value != b"4" for value in client("mget", *KEYS))
    print(f"| three sites, the home site goes silent | {wrong} writes lost; "
          f"{len(KEYS)} keys are written after {seconds:.1f} s |")


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    print("| case | result |\n| --- | --- |")
    with temporary_directory() as directory, SitesCluster(
            directory, "aaabbb", ("--threads", 1, "--replicas", 6, *LOCAL)) as cluster:
        local_latency(cluster)
        long_cut(cluster)
    with temporary_directory() as directory, SitesCluster(
            directory, "abc", ("--threads", 1)) as cluster:
        three_sites(cluster)


if __name__ == "__main__":
    main()
