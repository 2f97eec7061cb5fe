#!/usr/bin/env python3
"""Measures search, and prints the tables of docs/benchmarks/search.md. KVROCKS in the
environment names a Kvrocks server to compare with. All is on the loopback address, and is gone when
the script ends."""

import argparse
import gzip
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from statistics import median

sys.dont_write_bytecode = True
from servers import KVROCKS, Group, Kvrocks, kindred, kindred_one, kindred_three  # noqa: E402
from http_client import request  # noqa: E402  (servers sets the path)

VECTOR_LOAD = os.environ.get("KINDRED_VECTOR_LOAD", "build/tests/bench/vector_load")
CREATE = "FT.CREATE docs ON HASH PREFIX 1 doc: SCHEMA owner TAG kind TAG price NUMERIC".split()
CREATE_VECTORS = "FT.CREATE vectors SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 768 DISTANCE_METRIC COSINE".split()
MATCHES = 10  # of each owner
CLIENTS = 50
# Of Debian's packages dict-gcide and redis-redisearch.
DICTIONARY = "/usr/share/dictd/gcide.dict.dz"
REDISEARCH = "/usr/lib/redis/modules/redisearch.so"
TEXT_SCHEMA = "SCHEMA title TEXT body TEXT half TAG size NUMERIC SORTABLE".split()


def has_marks(server):
    return type(server) is kindred.Server and b"_index_backlog_keys 0\n" not in request(server, "GET", "/metrics").body


def settle(group):
    """Waits until indexing and compactions have ended."""
    def is_idle():
        before = group.cpu_seconds()
        time.sleep(0.5)
        return group.cpu_seconds() - before < 0.05 and not any(map(has_marks, group.servers))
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


def read_texts(count):
    """The first line and the rest of the dictionary's longest entries, in random order."""
    with gzip.open(DICTIONARY, "rt", encoding="ascii", errors="ignore") as file:
        entries = sorted(re.split(r"\n\n(?=\S)", file.read()), key=len)[-count:]
    random.Random(1).shuffle(entries)
    return [[" ".join(re.findall(r"\w+", part)) for part in entry.split("\n", 1)] for entry in entries]


def fields_of(number, title, body):
    return "title", title, "body", body, "half", ("even", "odd")[number % 2], "size", len(body)


def send_all(group, commands):
    """Returns the CPU seconds."""
    before = group.cpu_seconds()
    with group.servers[0].client(timeout=120.0) as client:
        for first in range(0, len(commands), 500):
            for reply in client.pipeline(commands[first:first + 500]):
                assert not isinstance(reply, kindred.ReplyError), reply
    settle(group)
    return group.cpu_seconds() - before


def query_ms(group, command, seconds=0.5):
    """The servers' CPU time for one request, measured over `seconds` of that time."""
    before, requests = group.cpu_seconds(), 0
    with group.servers[0].client(timeout=120.0) as client:
        while group.cpu_seconds() - before < seconds:
            client(*command)
            requests += 1
    return (group.cpu_seconds() - before) / requests * 1000


def matches(group, query):
    with group.servers[0].client(timeout=120.0) as client:
        return client("FT.SEARCH", "texts", query, "NOCONTENT")[0]


def broad_queries(group, texts):
    sample = [body.lower().split() for _, body in texts[:2000]]
    words = Counter(word for body in sample for word in set(body) if word.isalpha() and len(word) > 2)
    shares = {word: matches(group, word) / len(texts) for word, _ in words.most_common(25)}  # 0: a stop word
    first, second = sorted(shares, key=lambda word: abs(shares[word] - 0.4))[:2]
    pairs = Counter(pair for body in sample for pair in zip(body, body[1:]) if all(map(shares.get, pair)))
    return [("@half:{even}", "SORTBY", "size"), ("@size:[100 inf]", "SORTBY", "size"), (first,),
            (f"{first} {second}",), ('"%s %s"' % pairs.most_common(1)[0][0],)]


def print_text_state(name, cpu_seconds, group, word):
    time.sleep(10)  # A node frees space some seconds after a deletion has ended.
    settle(group)
    disk = subprocess.run(["du", "-sm", group.servers[0].directory], capture_output=True, text=True, check=False)
    print(f"| {name} | {cpu_seconds:.0f} | {query_ms(group, ('FT.SEARCH', 'texts', word)):.1f} | "
          f"{query_ms(group, ('FT.INFO', 'texts')):.1f} | {disk.stdout.split()[0]} |", flush=True)


def measure_texts(folder, options):
    if not (os.path.exists(DICTIONARY) and os.path.exists(REDISEARCH)):
        print("\nBroad queries are left out: they need Debian's dict-gcide and redis-redisearch.")
        return
    texts = read_texts(options.texts)
    documents = [(f"text:{n}", fields_of(n, *text)) for n, text in enumerate(texts)]
    ours = kindred_three(folder, 0)
    peer = Group([kindred.RedisServer(f"{folder}/redis", kindred.free_port(), "--appendonly", "no",
                                      "--loadmodule", REDISEARCH).start().wait_ready()])
    for group in ours, peer:
        send_all(group, [("FT.CREATE", "texts", *TEXT_SCHEMA)])
    send_all(peer, [("FT.ADD", "texts", key, 1, "FIELDS", *fields) for key, fields in documents])
    queries = broad_queries(peer, texts)
    loading = send_all(ours, [("HSET", key, *fields) for key, fields in documents])

    print("\n| query | matches of each | Kindred, ms of CPU | RediSearch, ms of CPU | ratio |\n| --- | ---: | ---: | ---: | ---: |")
    for query in queries:
        count, its_count = matches(ours, query[0]), matches(peer, query[0])
        rounds = [[query_ms(group, ("FT.SEARCH", "texts", *query), options.seconds) for group in (ours, peer)]
                  for _ in range(options.rounds)]
        cost, its_cost = map(median, zip(*rounds))
        print(f"| `{' '.join(query)}` | {count:,} / {its_count:,} | {cost:.1f} | {its_cost:.1f} | "
              f"{cost / its_cost:.1f} |", flush=True)

    word = queries[2][0]
    print(f"\n| after | its CPU, s | `{word}`, ms of CPU | `FT.INFO`, ms of CPU | disk of a node, MiB |\n"
          "| --- | ---: | ---: | ---: | ---: |")
    print_text_state("loading", loading, ours, word)
    deleted = random.Random(1).sample(documents, len(documents) * 9 // 10)
    print_text_state("deleting 90 %", send_all(ours, [("DEL", key) for key, _ in deleted]), ours, word)


def vector_facts(server):
    with server.client(timeout=120.0) as client:
        facts = client("FT.INFO", "vectors")
    return dict(zip(facts[::2], facts[1::2]))


def measure_restart(group):
    server = group.servers[0]

    def is_back():
        time.sleep(0.5)  # Frequent requests would be a part of the cost.
        return vector_facts(server)["vectors_in_memory"]

    server.kill()
    begin = time.monotonic()
    server.start().wait_ready(120)
    kindred.wait_until(is_back, 1800, "the graph is back")
    print(f"\nAfter a kill, the graph was back in {time.monotonic() - begin:.1f} s, "
          f"with {group.cpu_seconds():.1f} s of CPU.", flush=True)


def measure_replacing(folder, options):
    group, count = kindred_one(folder, 0), options.vectors // 10
    server = group.servers[0]
    server.client()(*CREATE_VECTORS)
    print(f"\n| {count:,} vectors | CPU, s | recall@10 | hnswlib, built anew |\n| --- | ---: | ---: | ---: |")
    for seed, name in (("1", "loaded"), ("2", "all replaced")):
        before = group.cpu_seconds()
        with subprocess.Popen([VECTOR_LOAD, str(server.port), str(count), seed], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
            assert program.stdout.readline() == "ready\n"
            settle(group)
            seconds = group.cpu_seconds() - before
            recall, _, its_recall, _ = map(float, program.communicate("50 0.001\n")[0].split())
        print(f"| {name} | {seconds:.1f} | {recall:.3f} | {its_recall:.3f} |", flush=True)


def measure_vectors(folder, options):
    group = kindred_one(folder, 0)
    server = group.servers[0]
    server.client()(*CREATE_VECTORS)
    with subprocess.Popen([VECTOR_LOAD, str(server.port), str(options.vectors), "1"], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        def turn(ef):
            print(ef, options.seconds, file=program.stdin, flush=True)
            return map(float, program.stdout.readline().split())

        assert program.stdout.readline() == "ready\n"
        settle(group)
        facts = vector_facts(server)
        assert facts["vectors_in_memory"], "the graph does not fit into memory"
        print(f"\nStoring and indexing {options.vectors:,} vectors took {group.cpu_seconds():.0f} s of CPU. "
              f"They take {float(facts['vector_index_sz_mb']):.0f} MiB of memory.\n\n"
              "| `EF_RUNTIME` | Kindred, recall@10 | hnswlib, recall@10 | Kindred, op/s | hnswlib, op/s | ratio |\n"
              "| ---: | ---: | ---: | ---: | ---: | ---: |")
        for ef in (10, 50, 100, 200):
            recall, rate, its_recall, its_rate = map(median, zip(*(turn(ef) for _ in range(options.rounds))))
            print(f"| {ef} | {recall:.3f} | {its_recall:.3f} | {rate:,.0f} | {its_rate:,.0f} | "
                  f"{rate / its_rate:.2f} |", flush=True)
    measure_restart(group)


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--documents", type=int, default=1_000_000, help="a multiple of 10000, or 0 (default: 1000000)")
    parser.add_argument("--texts", type=int, default=60_000, help="default: 60000")
    parser.add_argument("--vectors", type=int, default=100_000, help="default: 100000")
    parser.add_argument("--rounds", type=int, default=5, help="default: 5")
    parser.add_argument("--seconds", type=float, default=5,
                        help="of each side in a round of text or vector queries (default: 5)")
    options = parser.parse_args()
    for measure, size in ((measure_documents, options.documents), (measure_texts, options.texts),
                          (measure_vectors, options.vectors), (measure_replacing, options.vectors)):
        if size:
            with kindred.temporary_directory() as folder:
                measure(folder, options)


if __name__ == "__main__":
    main()
