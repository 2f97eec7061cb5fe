#!/usr/bin/env python3
"""Whether a refill takes the same time for each key, however many there are. For each size one node
is filled with incompressible values, and two others join it. When they are at rest, the third loses
its disk. Then it is away while all keys are overwritten, and returns.

All is on the loopback address, and is gone when the script ends.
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
from transfers import SECONDS_MAX, peak_mib, refill_seconds, seconds_of  # noqa: E402


def fill(server: kindred.Server, keys: int, value_bytes: int) -> None:
    load([server], "set", max(1, 6400 // value_bytes), keys, "--fill", "--random-values",
         "--value-bytes", value_bytes)


def filled_cluster(folder: str, keys: int, options: argparse.Namespace) -> kindred.Cluster:
    threads = max(1, (os.cpu_count() or 1) // 3)
    cluster = kindred.Cluster(folder, 3, ("--threads", threads, "--cache-bytes", options.cache_bytes))
    first, *others = cluster
    fill(first.start().wait_ready(), keys, options.value_bytes)
    for server in others:
        server.start("--join", f"127.0.0.1:{first.peer_port}").wait_ready(SECONDS_MAX)
    cluster.wait_ready(SECONDS_MAX)
    settle(Group(cluster.servers))
    return cluster


def return_seconds(cluster: kindred.Cluster, keys: int, value_bytes: int) -> float:
    cluster[2].kill()
    fill(cluster[0], keys, value_bytes)
    settle(Group(cluster.servers[:2]))
    cluster[2].start().wait_ready()
    return seconds_of(lambda: kindred.wait_until(
        lambda: kindred.info(cluster[2], "kindred")["catching_up"] == "0", SECONDS_MAX))


def measure(cluster: kindred.Cluster, keys: int, value_bytes: int) -> None:
    before = Group(cluster.servers[:2]).cpu_seconds()
    seconds = refill_seconds(cluster)
    cpu_seconds = Group(cluster.servers).cpu_seconds() - before
    row(f"{keys:,}", f"{seconds:.1f}", f"{seconds / keys * 1e6:.1f}",
        f"{cpu_seconds / keys * 1e6:.1f}", str(peak_mib(cluster[2])),
        f"{return_seconds(cluster, keys, value_bytes):.1f}")


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("keys", type=int, nargs="*", default=[1_000_000, 10_000_000],
                        help="how many")
    parser.add_argument("--value-bytes", type=int, default=100, help="of each key")
    parser.add_argument("--cache-bytes", default="256mb", help="of each node")
    options = parser.parse_args()
    head("keys", "refill, s", "µs for each key", "CPU time of all nodes, µs", "peak of the node, MiB",
         "return, s")
    for keys in options.keys:
        with kindred.temporary_directory() as folder:
            measure(filled_cluster(folder, keys, options), keys, options.value_bytes)


if __name__ == "__main__":
    main()
