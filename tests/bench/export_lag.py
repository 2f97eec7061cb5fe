#!/usr/bin/env python3
"""The lag of `kindred export --follow` from three nodes to a Redis or Valkey (PEER in the
environment), and the pause of a switch-over in both directions. It prints two tables.

The lag is the time from the reply to a write until the target shows that write. All is on the
loopback address, and is gone when the script ends.
"""

import argparse
import concurrent.futures
import contextlib
import os
import re
import signal
import statistics
import sys
import threading
import time

sys.dont_write_bytecode = True
from disk import head, row  # noqa: E402
from leases import load  # noqa: E402
from servers import Peer, kindred  # noqa: E402
from transfers import SECONDS_MAX, seconds_of, start_peer  # noqa: E402
from live_import import Export, Import, Transfer, run_all  # noqa: E402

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


def until_it_says(transfer: Transfer, text: str) -> float:
    return seconds_of(lambda: kindred.wait_until(
        lambda: text in transfer.log_text() or transfer.process.poll() is not None, SECONDS_MAX))


def measure_pause(name: str, source: kindred.Server, transfer: Transfer, keys: int,
                  busy: list[tuple]) -> None:
    """A client writes 20 strings and the `busy` commands every 10 ms, until it is disconnected."""
    def write() -> None:
        with contextlib.suppress(OSError, EOFError), source.client(timeout=SECONDS_MAX) as client:
            for turn in range(int(100 * SECONDS_MAX)):
                client.pipeline([*(("set", f"new:{(20 * turn + i) % keys}", turn) for i in range(20)),
                                 *busy])
                time.sleep(0.01)

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    copy_s = until_it_says(transfer, "following")
    time.sleep(2)
    transfer.signal(signal.SIGINT)
    until_it_says(transfer, "switched over")
    said = transfer.ends(0).log_text()
    writer.join()
    row(name, f"{copy_s:.1f}", re.findall(r"pause will take about (\d+)", said)[0],
        re.findall(r"paused for ([\d.]+)", said)[0])


def measure(folder: str, options: argparse.Namespace) -> None:
    def add_large_keys() -> None:
        for first in range(0, options.members, 1000):
            some = range(first, first + 1000)
            run_all(cluster[0], ("zadd", "ranks", *(x for n in some for x in (n, f"member:{n:012}"))),
                    ("rpush", "queue", *(f"{n:0100}" for n in some)))

    peer = start_peer(folder, "peer")
    cluster = kindred.Cluster(folder, 3, ("--threads", max(1, (os.cpu_count() or 1) // 3))).start()
    load(cluster.servers, "set", 16, options.keys, "--fill")
    export = Export(folder, cluster[0], peer, "--follow")
    until_it_says(export, "following")
    head(f"SET on {options.keys:,} keys", "writes/s", "median lag, s", "longest, s")
    measure_lag("alone", cluster, peer, options)
    add_large_keys()
    measure_lag(f"beside a busy sorted set of {options.members:,}", cluster, peer, options)
    export.kill()
    head("switch-over", "first copy, s", "estimate, s", "pause, s")
    flags = ("--follow", "--replace", "--pause-writers")
    busy = [("zincrby", "ranks", 1, "busy"), ("rpush", "queue", "busy"), ("lpop", "queue")]
    for name, commands in (("export", []), ("export, busy large keys", busy)):
        run_all(peer, ("flushall",))
        measure_pause(name, cluster[1], Export(folder, cluster[0], peer, *flags), options.keys, commands)
        run_all(cluster[0], ("kindred", "writes", "allow"))
    measure_pause("import, busy large keys", peer, Import(folder, peer, cluster[0], *flags),
                  options.keys, busy)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--keys", type=int, default=400_000, help="strings")
    parser.add_argument("--members", type=int, default=300_000, help="of the sorted set and the list")
    parser.add_argument("--rate", type=int, default=5000, help="writes per second")
    parser.add_argument("--seconds", type=float, default=10.0, help="of each row")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        measure(folder, options)


if __name__ == "__main__":
    main()
