#!/usr/bin/env python3
"""What a backup costs. `tests/bench/backups.py` prints two tables.

The nodes take 90 % GET at a fixed rate. Turns in which a backup starts and runs alternate with
turns without one. Then a full backup is taken, 1 % of the keys change, and a second one is taken.
All is on the loopback address, and is gone when the script ends.
"""

import argparse
import os
import signal
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from disk import head, kindred, row  # noqa: E402
from leases import load  # noqa: E402


def backup_command(servers: list, folder: str) -> list[str]:
    return [kindred.BINARY, "backup", f"127.0.0.1:{servers[0].port}", f"{folder}/backup"]


def turn_p99_ms(servers: list, options: argparse.Namespace) -> float:
    return load(servers, "mixed", 1, options.keys, "--random-values", "--rate", options.rate,
                "--seconds", options.seconds)["p99_ms"]


def turn_with_backup(servers: list, folder: str, options: argparse.Namespace) -> float:
    with subprocess.Popen(backup_command(servers, folder), stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as backup:
        try:
            p99_ms = turn_p99_ms(servers, options)
            assert backup.poll() is None, "the backup ended within a turn: use more --keys"
        finally:
            backup.send_signal(signal.SIGINT)
    return p99_ms


def measure_latency(servers: list, folder: str, options: argparse.Namespace) -> None:
    p99s: tuple[list[float], list[float]] = ([], [])
    for turn in range(options.turns):
        for i in (0, 1) if turn % 2 else (1, 0):
            p99s[i].append(turn_with_backup(servers, folder, options) if i
                           else turn_p99_ms(servers, options))
    head("p99 without a backup, ms", "with", "ratio")
    row(*(f"{statistics.median(each):.2f} ({min(each):.2f}-{max(each):.2f})" for each in p99s),
        f"{statistics.median(p99s[1]) / statistics.median(p99s[0]):.2f}")


def measure_sizes(servers: list, folder: str, keys: int) -> None:
    head("backup", "seconds", "MB")
    for number, (name, *flags) in enumerate((["full"], ["1 % changed", "--rate", "1gb"]), 1):
        begun = time.monotonic()
        subprocess.run(backup_command(servers, folder) + flags, check=True, capture_output=True)
        size = os.path.getsize(f"{folder}/backup/{number:06}.data")
        row(" ".join([name, *flags]), f"{time.monotonic() - begun:.0f}", f"{size / 1e6:.1f}")
        load(servers, "set", 16, keys // 100, "--fill", "--random-values", "--value-bytes", 101)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=5_000_000, help="(default: 5000000)")
    parser.add_argument("--nodes", type=int, default=3, help="(default: 3)")
    parser.add_argument("--rate", type=int, default=5000, help="commands a second (default: 5000)")
    parser.add_argument("--seconds", type=float, default=3.0, help="of a turn (default: 3)")
    parser.add_argument("--turns", type=int, default=9, help="of each kind (default: 9)")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        threads = max(1, (os.cpu_count() or 1) // options.nodes)
        servers = list(kindred.Cluster(folder, options.nodes, ("--threads", threads)).start())
        load(servers[:1], "set", 16, options.keys, "--fill", "--random-values")
        measure_latency(servers, folder, options)
        measure_sizes(servers, folder, options.keys)


if __name__ == "__main__":
    main()
