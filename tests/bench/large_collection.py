#!/usr/bin/env python3
"""A collection that is larger than the cache. `tests/bench/large_collection.py` prints a table.

On three nodes it grows, is scanned and copied, and is scanned again after all nodes were killed.
Then a fourth node takes the place of one of them, and is scanned while it is the only one that runs. The exit
status is 1 if an element is lost or a node needs more memory than docs/reference/configuration.md states.
All is on the loopback address, and is gone when the script ends.
"""

import argparse
import contextlib
import os
import pathlib
import signal
import sys
import time

sys.dont_write_bytecode = True
from collection_load import FILLED_TOGETHER, commands_that_add  # noqa: E402
from servers import kindred  # noqa: E402

KEY = "large"
MIB = 1 << 20
# The process itself, and what the allocator retains.
BEYOND_CACHE_MIB = 65 + 200
SCANNED_TOGETHER = 1000
STEP_SECONDS_MAX = 3600.0


def peak_mib(server):
    """Since the process was started."""
    lines = pathlib.Path(f"/proc/{server.pid}/status").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM:")) / 1024


def running(servers):
    return [server for server in servers if server.process.poll() is None]


@contextlib.contextmanager
def step(name, servers, peaks):
    begun = time.monotonic()
    yield
    now = [peak_mib(server) for server in running(servers)]
    peaks += now
    print(f"| {name} | {time.monotonic() - begun:.1f} | {', '.join(f'{p:.0f}' for p in now)} |",
          flush=True)


def list_values(numbers, options):
    return [b"%0*d" % (options.value_bytes, number) for number in numbers]


def grow(server, options):
    with server.client(timeout=120.0) as client:
        for first in range(0, options.elements, FILLED_TOGETHER):
            numbers = range(first, min(first + FILLED_TOGETHER, options.elements))
            if options.type == "list":
                assert client("rpush", KEY, *list_values(numbers, options)) == numbers.stop
                continue
            (command,) = commands_that_add(options.type, KEY, numbers, "x" * options.value_bytes)
            assert client(*command) == len(numbers)


def scan_list(server, options, *level):
    with server.client(timeout=120.0) as client:
        assert client(*level, "llen", KEY) == options.elements
        for first in range(0, options.elements, SCANNED_TOGETHER):
            numbers = range(first, min(first + SCANNED_TOGETHER, options.elements))
            assert client(*level, "lrange", KEY, first, numbers[-1]) == list_values(numbers, options)


def scan(server, options, *level):
    if options.type == "list":
        return scan_list(server, options, *level)
    seen = bytearray(options.elements)
    command = {"hash": "hscan", "zset": "zscan"}[options.type]
    cursor = None
    with server.client(timeout=120.0) as client:
        while cursor != b"0":
            cursor, words = client(*level, command, KEY, cursor or 0, "count", SCANNED_TOGETHER)
            for member, value in zip(words[::2], words[1::2]):
                number = int(member.removeprefix(b"member:"))
                assert value == (b"x" * options.value_bytes if options.type == "hash"
                                 else b"%d" % number), (member, value)
                seen[number] = 1
    assert seen.count(0) == 0, f"{seen.count(0)} elements are missing at port {server.port}"


def join(cluster, new):
    new.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready(STEP_SECONDS_MAX)
    kindred.wait_until(lambda: kindred.nodes_alive(cluster[0]) == 4 and not kindred.moves(new),
                       STEP_SECONDS_MAX, "the new node has its part")


def remove_last_node(cluster):
    code, out, errors = kindred.run_binary(
        "leave", f"127.0.0.1:{cluster[0].port}", kindred.info(cluster[2], "kindred")["node_id"],
        seconds=STEP_SECONDS_MAX)
    assert code == 0, out + errors
    cluster[2].process.wait(60.0)


def measure(folder, options):
    """Returns the peaks of resident memory."""
    settings = ("--cache-bytes", options.cache_mib * MIB, "--threads", max(1, (os.cpu_count() or 1) // 3))
    cluster = kindred.Cluster(folder, 3, settings).start()
    servers, peaks = list(cluster), []
    print("| step | seconds | peak resident memory of each node, MiB |\n| --- | --- | --- |")
    with step(f"a {options.type} grows to {options.elements:,} elements", servers, peaks):
        grow(cluster[0], options)
    with step("it is scanned", servers, peaks):
        scan(cluster[1], options)
    with step("it is copied into another slot", servers, peaks), \
            cluster[0].client(timeout=STEP_SECONDS_MAX) as client:
        assert client("copy", KEY, "copy") == client("del", "copy") == 1
    with step("all nodes are killed and started", servers, peaks):
        for server in cluster:
            server.kill()
        cluster.restart()
    with step("it is scanned", servers, peaks):
        scan(cluster[2], options)
    new = kindred.Server(os.path.join(folder, "node-4"), kindred.free_port(), *settings)
    servers.append(new)
    with step("a new node joins", servers, peaks):
        join(cluster, new)
    with step("an old node leaves", servers, peaks):
        remove_last_node(cluster)
    for server in running(cluster):
        server.kill()
    with step("it is scanned at the new node alone", servers, peaks):
        scan(new, options, "with", "r", "local")
    return peaks


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("elements", type=int, nargs="?", default=10_000_000,
                        help="default: 10000000")
    parser.add_argument("--type", choices=("hash", "zset", "list"), default="hash",
                        help="default: hash")
    parser.add_argument("--value-bytes", type=int, default=100, help="of a field (default: 100)")
    parser.add_argument("--cache-mib", type=int, default=256, help="cache-bytes (default: 256)")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        peak = max(measure(folder, options))
    limit = options.cache_mib + BEYOND_CACHE_MIB
    print(f"\nThe highest peak is {peak:.0f} MiB (at most {limit}: "
          f"{'met' if peak <= limit else 'missed'}).")
    sys.exit(peak > limit)


if __name__ == "__main__":
    main()
