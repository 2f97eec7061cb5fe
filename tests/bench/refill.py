#!/usr/bin/env python3
"""Whether a refill takes the same time for each key, however many there are. For each size one node
is filled with incompressible values, and two others join it. When they are at rest, the third loses
its disk. All is on the loopback address, and is gone when the script ends.
"""

import argparse
import os
import signal
import sys

sys.dont_write_bytecode = True
from disk import head, row  # noqa: E402
from leases import load  # noqa: E402
from load import settle  # noqa: E402
from servers import Group, kindred  # noqa: E402
from transfers import SECONDS_MAX, peak_mib, refill_seconds  # noqa: E402


def filled_cluster(folder: str, keys: int, cache_bytes: str) -> kindred.Cluster:
    threads = max(1, (os.cpu_count() or 1) // 3)
    cluster = kindred.Cluster(folder, 3, ("--threads", threads, "--cache-bytes", cache_bytes))
    first, *others = cluster
    load([first.start().wait_ready()], "set", 64, keys, "--fill", "--random-values")
    for server in others:
        server.start("--join", f"127.0.0.1:{first.peer_port}").wait_ready(SECONDS_MAX)
    cluster.wait_ready(SECONDS_MAX)
    settle(Group(cluster.servers))
    return cluster


def measure(cluster: kindred.Cluster, keys: int) -> None:
    before = Group(cluster.servers[:2]).cpu_seconds()
    seconds = refill_seconds(cluster)
    cpu_seconds = Group(cluster.servers).cpu_seconds() - before
    row(f"{keys:,}", f"{seconds:.1f}", f"{seconds / keys * 1e6:.1f}",
        f"{cpu_seconds / keys * 1e6:.1f}", str(peak_mib(cluster[2])))


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("keys", type=int, nargs="*", default=[1_000_000, 10_000_000],
                        help="of 100 bytes")
    parser.add_argument("--cache-bytes", default="256mb", help="of each node")
    options = parser.parse_args()
    head("keys", "refill, s", "µs for each key", "CPU time of all nodes, µs", "peak of the node, MiB")
    for keys in options.keys:
        with kindred.temporary_directory() as folder:
            measure(filled_cluster(folder, keys, options.cache_bytes), keys)


if __name__ == "__main__":
    main()
