#!/usr/bin/env python3
"""What scraping /metrics costs clients. `tests/bench/scrape.py` prints a table.

Three nodes take 90 % GET at a fixed rate. Turns in which every node is scraped alternate with
turns without a scrape. All is on the loopback address, and is gone when the script ends.
"""

import argparse
import concurrent.futures
import signal
import statistics
import sys
import urllib.request

sys.dont_write_bytecode = True
from disk import head, kindred, row  # noqa: E402
from leases import KEYS, filled_cluster, load  # noqa: E402

TURN_S = 2.0


def turn_p99_ms(servers: list, rate: int, scrape_every_s: float | None) -> float:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(load, servers, "mixed", 1, KEYS, "--rate", rate, "--seconds", TURN_S)
        scrapes = 0
        while scrape_every_s and concurrent.futures.wait(
                [running], scrape_every_s / len(servers)).not_done:
            port = servers[scrapes % len(servers)].http_port
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
                assert b"kindred_commands_total" in response.read()
            scrapes += 1
        return running.result()["p99_ms"]


def measure(folder: str, options: argparse.Namespace) -> None:
    servers = filled_cluster(f"{folder}/cluster")
    intervals = (None, options.every)
    p99s: tuple[list[float], list[float]] = ([], [])
    for turn in range(options.turns):
        for i in (0, 1) if turn % 2 else (1, 0):
            p99s[i].append(turn_p99_ms(servers, options.rate, intervals[i]))
    head("p99 without scrapes, ms", "with", "ratio")
    row(*(f"{statistics.median(each):.2f} ({min(each):.2f}-{max(each):.2f})" for each in p99s),
        f"{statistics.median(p99s[1]) / statistics.median(p99s[0]):.2f}")


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=int, default=10_000, help="commands a second (default: 10000)")
    parser.add_argument("--every", type=float, default=1.0,
                        help="seconds between two scrapes of a node (default: 1)")
    parser.add_argument("--turns", type=int, default=15, help="of each kind (default: 15)")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        measure(folder, options)


if __name__ == "__main__":
    main()
