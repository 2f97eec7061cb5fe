#!/usr/bin/env python3
"""The lag of `kindred export --follow` from three nodes to a Redis or Valkey (PEER in the
environment). It prints a table.

The lag is the time from the reply to a write until the target shows that write. All is on the
loopback address, and is gone when the script ends.
"""

import argparse
import concurrent.futures
import os
import signal
import statistics
import sys
import time

sys.dont_write_bytecode = True
from disk import head, row  # noqa: E402
from leases import load  # noqa: E402
from servers import Peer, kindred  # noqa: E402
from transfers import SECONDS_MAX, seconds_of, start_peer  # noqa: E402
from live_import import Export, run_all  # noqa: E402

PROBE_EVERY_S = 0.01


def measure_lag(name: str, cluster: kindred.Cluster, peer: Peer,
                options: argparse.Namespace) -> None:
    """A probe does not wait for earlier ones, so a stall counts for as long as it lasts."""
    waiting: dict[int, float] = {}
    lags = []
    with (concurrent.futures.ThreadPoolExecutor() as pool, cluster[1].client() as source,
          peer.client() as target):
        writes = pool.submit(load, cluster.servers, "set", 10, options.keys, "--rate", options.rate,
                             "--seconds", options.seconds)
        deadline = time.monotonic() + SECONDS_MAX
        while waiting or not writes.done():
            assert time.monotonic() < deadline, "a write has not arrived"
            if not writes.done():
                source("zincrby", "ranks", 1, "busy")
                number = source("incr", "probe")
                waiting[number] = time.monotonic()
            time.sleep(PROBE_EVERY_S)
            seen = int(target("get", "probe") or 0)
            lags += [time.monotonic() - waiting.pop(n) for n in list(waiting) if n <= seen]
    row(name, f"{writes.result()['rate']:,.0f}", f"{statistics.median(lags):.2f}", f"{max(lags):.2f}")


def measure(folder: str, options: argparse.Namespace) -> None:
    def until_it_says(text: str) -> float:
        return seconds_of(lambda: kindred.wait_until(
            lambda: text in export.log_text() or export.process.poll() is not None, SECONDS_MAX))

    peer = start_peer(folder, "peer")
    cluster = kindred.Cluster(folder, 3, ("--threads", max(1, (os.cpu_count() or 1) // 3))).start()
    load(cluster.servers, "set", 16, options.keys, "--fill")
    export = Export(folder, cluster[0], peer, "--follow", "--verify")
    copy_s = until_it_says("following")
    head(f"SET on {options.keys:,} keys", "writes/s", "median lag, s", "longest, s")
    measure_lag("one database", cluster, peer, options)
    for first in range(0, options.members, 1000):
        run_all(cluster[0], ("zadd", "ranks", *(word for n in range(first, first + 1000)
                                               for word in (n, f"member:{n:012}"))))
    measure_lag(f"beside a busy sorted set of {options.members:,}", cluster, peer, options)
    run_all(cluster[0], ("del", "ranks"))
    for databases in (4, 16):
        for db in range(1, databases):
            run_all(cluster[0], ("select", db), ("set", "key", 1))
        kindred.wait_until(lambda: len(kindred.info(peer, "keyspace")) == databases, SECONDS_MAX)
        measure_lag(f"{databases} databases in use", cluster, peer, options)
    export.signal(signal.SIGINT)
    last_s, verify_s = until_it_says("verifying"), until_it_says("switched over")
    export.ends(0)
    print(f"\nSeconds: {copy_s:.1f} for the first copy, {last_s:.1f} for the switch-over, "
          f"and {verify_s:.1f} more for --verify")


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--keys", type=int, default=100_000, help="strings")
    parser.add_argument("--members", type=int, default=300_000, help="of the sorted set")
    parser.add_argument("--rate", type=int, default=5000, help="writes per second")
    parser.add_argument("--seconds", type=float, default=10.0, help="of each row")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        measure(folder, options)


if __name__ == "__main__":
    main()
