#!/usr/bin/env python3
"""Measures search on one node, and prints the tables of docs/search-speed.md. KVROCKS in the
environment names a Kvrocks server to compare with. All is on the loopback address, and is gone when
the script ends."""

import argparse
import os
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

sys.dont_write_bytecode = True
from servers import KVROCKS, Group, Kvrocks, kindred, kindred_one  # noqa: E402

VECTOR_LOAD = os.environ.get("KINDRED_VECTOR_LOAD", "build/tests/bench/vector_load")
CREATE = "FT.CREATE docs ON HASH PREFIX 1 doc: SCHEMA owner TAG kind TAG price NUMERIC".split()
MATCHES = 10  # of each owner
CLIENTS = 50


def settle(group):
    """Waits until indexing and compactions have ended."""
    def is_idle():
        before = group.cpu_seconds()
        time.sleep(0.5)
        return group.cpu_seconds() - before < 0.05
    kindred.wait_until(is_idle, 1800, "the server is idle")


def load(group, requests, numbers, *command):
    """Returns the requests per second, and the server's microseconds of CPU for each, with the work
    that they have left behind."""
    before = group.cpu_seconds()
    words = ("redis-benchmark", "-p", group.servers[0].port, "-c", CLIENTS, "-n", requests, "-r", numbers,
             "--csv", *command)
    report = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=True).stdout
    settle(group)
    return float(report.splitlines()[-1].split('","')[1]), (group.cpu_seconds() - before) / requests * 1e6


def fill(group, documents, is_indexed=True):
    owners = documents // MATCHES
    with group.servers[0].client(timeout=120.0) as client:
        if is_indexed:
            client(*CREATE)
        for first in range(0, documents, 1000):
            replies = client.pipeline([("HSET", f"doc:{n:012}", "owner", f"u{n % owners:012}", "kind",
                                        f"k{n % 7}", "price", n % 1000) for n in range(first, first + 1000)])
            assert set(replies) == {3}, set(replies)
        assert not is_indexed or client("FT.SEARCH", "docs", f"@owner:{{u{1:012}}}")[0] == MATCHES
    settle(group)


def print_table(title, turns, rounds):
    """`turns` has a function for each row. They take turns, so that all meet the same noise."""
    results = [[turn() for turn in turns.values()] for _ in range(rounds)]
    print(f"\n| {title} | op/s (range) | CPU per request, µs |\n| --- | ---: | ---: |")
    for name, runs in zip(turns, zip(*results)):
        rates, costs = zip(*runs)
        print(f"| {name} | {median(rates):,.0f} ({min(rates):,.0f}-{max(rates):,.0f}) | {median(costs):.0f} |",
              flush=True)


def measure_documents(folder, options):
    many, few = options.documents, options.documents // 10
    small, large, plain = (kindred_one(tempfile.mkdtemp(dir=folder), 0) for _ in range(3))
    searched = [("Kindred", small, few), ("Kindred", large, many)]
    if KVROCKS:
        peer = Kvrocks(f"{folder}/kvrocks", kindred.free_port(), "--workers", os.cpu_count())
        searched.append(("Kvrocks", Group([peer.start().wait_ready()]), many))
    with ThreadPoolExecutor() as pool:
        fills = [pool.submit(fill, group, count) for _, group, count in searched]
        fill(plain, many, is_indexed=False)
        for each in fills:
            each.result()

    def queries(group, documents):
        return lambda: load(group, many // 25, documents // MATCHES, "FT.SEARCH", "docs", "@owner:{u__rand_int__}")

    def writes(group):
        return lambda: load(group, many // 5, many, "HSET", "doc:__rand_int__", "owner", "u__rand_int__",
                            "kind", "k__rand_int__", "price", "__rand_int__")

    print_table("tag query", {f"{name}, {count:,} documents": queries(group, count)
                              for name, group, count in searched}, options.rounds)
    print_table("`HSET`", {"no index": writes(plain), "three indexed fields": writes(large)}, options.rounds)


def measure_vectors(folder, options):
    group = kindred_one(folder, 0)
    server = group.servers[0]
    server.client()(*"FT.CREATE vectors SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 768 DISTANCE_METRIC COSINE".split())
    with subprocess.Popen([VECTOR_LOAD, str(server.port), str(options.vectors)], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        def turn(ef):
            print(ef, options.vectors / 100_000, file=program.stdin, flush=True)
            return map(float, program.stdout.readline().split())

        assert program.stdout.readline() == "ready\n"
        settle(group)
        facts = server.client()("FT.INFO", "vectors")
        facts = dict(zip(facts[::2], facts[1::2]))
        assert facts["vectors_in_memory"], "the graph does not fit into memory"
        print(f"\nStoring and indexing {options.vectors:,} vectors took {group.cpu_seconds():.0f} s of CPU. "
              f"They take {float(facts['vector_index_sz_mb']):.0f} MiB of memory.\n\n"
              "| `EF_RUNTIME` | Kindred, recall@10 | hnswlib, recall@10 | Kindred, op/s | hnswlib, op/s | ratio |\n"
              "| ---: | ---: | ---: | ---: | ---: | ---: |")
        for ef in (10, 50, 100, 200):
            recall, rate, its_recall, its_rate = map(median, zip(*(turn(ef) for _ in range(options.rounds))))
            print(f"| {ef} | {recall:.3f} | {its_recall:.3f} | {rate:,.0f} | {its_rate:,.0f} | "
                  f"{rate / its_rate:.2f} |", flush=True)


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--documents", type=int, default=1_000_000, help="a multiple of 10000, or 0 (default: 1000000)")
    parser.add_argument("--vectors", type=int, default=100_000, help="default: 100000")
    parser.add_argument("--rounds", type=int, default=3, help="default: 3")
    options = parser.parse_args()
    for measure, size in ((measure_documents, options.documents), (measure_vectors, options.vectors)):
        if size:
            with kindred.temporary_directory() as folder:
                measure(folder, options)


if __name__ == "__main__":
    main()
