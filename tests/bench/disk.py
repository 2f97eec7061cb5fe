#!/usr/bin/env python3
"""What it costs that data is on a disk. `tests/bench/disk.py compaction` prints a table.

  compaction  the p99 at half load, in seconds in which files are compacted and in others
  space       what the data directory takes while keys are overwritten
  expiry      the rate, the data directory and a whole SCAN while keys come that live for 5 s
  values      time and memory for large values, and for small changes of them
  parts       the CPU time of three nodes for commands on a part of a short and of a long string
  memory      what the process takes while many clients read large values
  restart     memory, disk and the time to start after a kill, with a tenth of the keys and with all
  deletion    what stays on the disk when 1 GB of large values is deleted, and the node is idle
  jobs        what three nodes with 600 MB each read for jobs that need no large value

Values cannot be compressed. All is on the loopback address, and is gone when the script ends.
"""

import argparse
import contextlib
import json
import os
import pathlib
import random
import signal
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
import kindred  # noqa: E402  (the path has to be set first)
from small_jobs import small_jobs  # noqa: E402
from string_parts import cases  # noqa: E402

LOAD = pathlib.Path(kindred.BINARY).parent / "tests" / "bench" / "kindred_load"
KEY_BYTES = 16
MIB = 1 << 20


def row(*cells):
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def head(*cells):
    print()
    row(*cells)
    row(*["---"] * len(cells))


def load(server, options, command, *more, targets=None):
    words = [LOAD, "--command", command, "--keys", options.keys, "--value-bytes",
             options.value_bytes, "--random-values", *more, *(targets or [server.port])]
    return json.loads(subprocess.check_output([str(word) for word in words]))


def filled_server(folder, options):
    server = kindred.Cluster(folder, 1, ("--cache-bytes", options.cache_bytes)).start()[0]
    load(server, options, "set", "--fill", "--pipeline", 16)
    return server


def peak_mib(server):
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024


def compacted_ns(server):
    """The time of the threads that compact."""
    return sum(int((thread / "schedstat").read_text().split()[0])
               for thread in pathlib.Path(f"/proc/{server.pid}/task").iterdir()
               if (thread / "comm").read_text().startswith("rocksdb:low"))


def compaction(folder, options):
    server = filled_server(folder, options)
    commands = ("get", "set")

    def both(seconds, rates):
        with ThreadPoolExecutor() as pool:
            return list(pool.map(lambda command, rate: load(
                server, options, command, "--connections", 25, "--seconds", seconds, "--rate", rate),
                commands, rates))

    rates = [round(result["rate"] / 2) for result in both(5, (0, 0))]
    seconds = {False: [], True: []}
    for _ in range(options.minutes * 60):
        before = compacted_ns(server)
        results = both(1, rates)
        seconds[compacted_ns(server) > before + 10_000_000].append(results)
    assert all(seconds.values()), "there were no seconds of both kinds: give it more --minutes"
    head("", "op/s", f"p99 ms without ({len(seconds[False])} s)",
         f"with compaction ({len(seconds[True])} s)", "ratio")
    for i, command in enumerate(commands):
        quiet, busy = (statistics.median(results[i]["p99_ms"] for results in seconds[compacts])
                       for compacts in (False, True))
        row(command.upper(), f"{rates[i]:,}", f"{quiet:.1f}", f"{busy:.1f}", f"{busy / quiet:.2f}")


def bytes_of(server, *patterns):
    total = 0
    for pattern in patterns:
        for file in pathlib.Path(server.directory).glob(pattern):
            with contextlib.suppress(FileNotFoundError):
                total += file.stat().st_blocks * 512
    return total


def space(folder, options):
    server = filled_server(folder, options)
    live = options.keys * (KEY_BYTES + options.value_bytes)
    head("minute", "tables, of keys and values", "logs and reserve, MiB")
    for minute in range(1, options.minutes + 1):
        load(server, options, "set", "--pipeline", 16, "--rate", options.rate, "--seconds", 60)
        tables = bytes_of(server, "*.sst", "*.vlog")
        row(minute, f"{tables / live:.2f}", (bytes_of(server, "*") - tables) // MIB)


def scan_seconds(server):
    begun, cursor = time.monotonic(), 0
    with server.client(timeout=60) as client:
        while (cursor := client("scan", cursor, "count", 1000)[0]) != b"0":
            pass
    return time.monotonic() - begun


def expiry(folder, options):
    rate, portion, span_s = 20_000, 200, 30
    server = kindred.Cluster(folder, options.nodes).start()[0]
    head("seconds", "SET/s", "DBSIZE", "data directory, MiB", "whole SCAN, s")
    with server.client(timeout=60) as client, ThreadPoolExecutor(1) as beside:
        for span in range(options.minutes * 60 // span_s):
            begun, scan = time.monotonic(), beside.submit(scan_seconds, server)
            for done in range(0, rate * span_s, portion):
                time.sleep(max(0.0, begun + done / rate - time.monotonic()))
                replies = client.pipeline([("set", f"session:{span}:{n}", os.urandom(
                    options.value_bytes), "ex", 5) for n in range(done, done + portion)])
                assert set(replies) == {"OK"}, set(replies)
            row((span + 1) * span_s, f"{rate * span_s / (time.monotonic() - begun):,.0f}",
                f"{client('dbsize'):,}", bytes_of(server, "*") // MIB, f"{scan.result():.2f}")


def timed(client, *command):
    begun = time.monotonic()
    reply = client(*command)
    return time.monotonic() - begun, reply


def values(folder, _):
    cluster = kindred.Cluster(folder).start()
    with cluster[0].client(timeout=300) as client, cluster[1].client(timeout=300) as reader:
        head("three nodes, a value of 1 MiB", "median ms")
        client("set", "k", os.urandom(MIB))
        for name, command in (("SET of another, small one", lambda i: ("set", "{k}small", i)),
                              ("APPEND", lambda i: ("append", "k", i)),
                              ("SETRANGE", lambda i: ("setrange", "k", i * 999, i)),
                              ("SETBIT", lambda i: ("setbit", "k", 999, i % 2))):
            median = statistics.median(timed(client, *command(i))[0] for i in range(500))
            row(name, f"{median * 1000:.2f}")
        head("three nodes, MiB", "SET, s", "GET, s", "most memory of a node, MiB")
        for size in (32, 128, 512):
            value = os.urandom(size * MIB)
            written, _ = timed(client, "set", f"k{size}", value)
            read, reply = timed(reader, "get", f"k{size}")
            assert reply == value, "another value was read"
            row(size, f"{written:.1f}", f"{read:.1f}", max(map(peak_mib, cluster)))


def cpu_ms(cluster: kindred.Cluster) -> float:
    return sum(int((thread / "schedstat").read_text().split()[0]) for server in cluster
               for thread in pathlib.Path(f"/proc/{server.pid}/task").iterdir()) / 1e6


def parts(folder: str, _: argparse.Namespace) -> None:
    sizes, rounds, chance = (12_000, 12_000_000, 120_000_000), 300, random.Random(1)
    cluster = kindred.Cluster(folder).start()
    clients = [server.client(timeout=300) for server in cluster]
    for size in sizes:
        clients[0]("with", "w", "all", "set", f"k{size}", os.urandom(size))
    time.sleep(5)  # for the memtables to be flushed

    def cost_ms(name: str, size: int) -> float:
        before = cpu_ms(cluster)
        for i in range(rounds):
            replies = clients[i % len(clients)].pipeline(cases(f"k{size}", size, chance)[name])
            assert not any(isinstance(reply, kindred.ReplyError) for reply in replies), replies
        return (cpu_ms(cluster) - before) / rounds

    head("ms of CPU, three nodes", *(f"{size // 1000:,} kB" for size in sizes))
    for name in cases("k", sizes[0], chance):
        row(name, *(f"{cost_ms(name, size):.2f}" for size in sizes))


def memory(folder, _):
    bounds = ("--cache-bytes", "256mb", "--maxmemory-clients", "512mb")
    server = kindred.Cluster(folder, 1, (*bounds, "--request-timeout-ms", 30_000)).start()[0]
    keys = 10_000
    head("256 MiB of cache, 2,500 MiB of values", "most memory, MiB")
    with server.client() as client:
        for key in range(keys):
            client("set", key, os.urandom(MIB // 4))
    row("written", peak_mib(server))

    def read(number):
        with server.client(timeout=60) as client:
            for turn in range(10):
                first = (number * 10 + turn) * 8
                assert all(client("mget", *(key % keys for key in range(first, first + 8))))

    for clients in (10, 100):
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(read, range(clients)))
        row(f"{clients} clients with MGETs of 2 MiB", peak_mib(server))


def restart(folder: str, options: argparse.Namespace) -> None:
    head("keys", "most memory while loading, MiB", "disk, MiB", "start after kill -9, s",
         "after a shutdown, s", "memory after 5 s of random GETs, MiB")
    for options.keys in (options.keys // 10, options.keys):
        os.mkdir(f"{folder}/{options.keys}")
        server = filled_server(f"{folder}/{options.keys}", options)
        loading_mib, starts = peak_mib(server), []
        for end in (server.kill, lambda: server.stop(120)):
            end()
            stored = sum(file.stat().st_size for file in pathlib.Path(server.directory).iterdir())
            begun = time.monotonic()
            with server.start().wait_ready(600).client() as client:
                assert client("dbsize") == options.keys, "keys are missing"
            starts.append(f"{time.monotonic() - begun:.2f}")
        load(server, options, "get", "--seconds", 5)
        row(f"{options.keys:,}", loading_mib, stored // MIB, *starts, peak_mib(server))
        server.kill()


def used_bytes(server: kindred.Server) -> int:
    """The data directory, with files that are deleted but still open."""
    total = bytes_of(server, "*")
    for descriptor in pathlib.Path(f"/proc/{server.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(descriptor).endswith(" (deleted)"):
                total += descriptor.stat().st_blocks * 512
    return total


def deletion(folder: str, options: argparse.Namespace) -> None:
    options.keys, options.value_bytes = 20_000, 50_000
    server = filled_server(folder, options)
    head("", "disk, MB")
    row("loaded", used_bytes(server) // 10**6)
    with server.client(timeout=60) as client:
        for first in range(0, options.keys, 100):
            assert client("del", *(f"key:{n:012}" for n in range(first, first + 100))) == 100
    for seconds in range(15, 91, 15):
        time.sleep(15)
        row(f"{seconds} s after DEL", used_bytes(server) // 10**6)


def jobs(folder: str, options: argparse.Namespace) -> None:
    options.keys, options.value_bytes = 60_000, 10_000
    cluster = kindred.Cluster(folder, 3, ("--cache-bytes", "128mb")).start()
    load(cluster[0], options, "set", "--fill")
    head("job", "MB read by all nodes")
    for job, read in small_jobs(cluster, small_keys=20_000, quiet_s=3):
        row(job, f"{read / 1e6:,.0f}")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    trials = {trial.__name__: trial
              for trial in (compaction, space, expiry, values, memory, restart, deletion, jobs, parts)}
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("trial", choices=trials)
    parser.add_argument("--keys", type=int, default=5_000_000, help="compaction, space, restart")
    parser.add_argument("--cache-bytes", default="33%", help="likewise")
    parser.add_argument("--value-bytes", type=int, default=100, help="likewise, and expiry")
    parser.add_argument("--minutes", type=int, default=4, help="likewise")
    parser.add_argument("--rate", type=int, default=5000, help="space, a second")
    parser.add_argument("--nodes", type=int, default=1, help="expiry")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder, contextlib.suppress(KeyboardInterrupt):
        try:
            trials[options.trial](folder, options)
        except (AssertionError, OSError, kindred.ReplyError, subprocess.SubprocessError) as error:
            sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
