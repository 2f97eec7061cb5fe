#!/usr/bin/env python3
"""What read leases bring. `tests/bench/leases.py` prints a table.

Three nodes with leases take turns with three without (`read-lease-ms 0`).

All is on the loopback address, and is gone when the script ends.
"""

import argparse
import contextlib
import json
import os
import signal
import statistics
import subprocess
import sys

from disk import LOAD, head, kindred, row

KEYS = 100_000
TURN_S = 0.5


def load(servers, command, pipeline, keys, *more):
    words = [LOAD, "--command", command, "--pipeline", pipeline, "--keys", keys, *more,
             *(server.port for server in servers)]
    return json.loads(subprocess.check_output([str(word) for word in words]))


def filled_cluster(folder, *options):
    os.mkdir(folder)
    threads = max(1, (os.cpu_count() or 1) // 3)
    servers = list(kindred.Cluster(folder, 3, ("--threads", threads, *options)).start())
    load(servers[:1], "set", 16, KEYS, "--fill")
    load(servers, "get", 16, KEYS, "--seconds", 3)
    return servers


def earned(clusters, turns):
    head("", "pipeline", "with leases, op/s", "without", "ratio")
    for name, command, keys in (("GET", "get", KEYS), ("90 % GET", "mixed", KEYS),
                                ("90 % GET on 100 keys", "mixed", 100)):
        for pipeline in (1, 16):
            rates = ([], [])
            for turn in range(turns):
                for i in (0, 1) if turn % 2 else (1, 0):
                    result = load(clusters[i], command, pipeline, keys, "--seconds", TURN_S)
                    rates[i].append(result["rate"])
            leased, asked = map(statistics.median, rates)
            row(name, pipeline, f"{leased:,.0f}", f"{asked:,.0f}", f"{leased / asked:.2f}")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--turns", type=int, default=8, help="of each cluster, for each row")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder, contextlib.suppress(KeyboardInterrupt):
        try:
            leased = filled_cluster(f"{folder}/leases")
            earned((leased, filled_cluster(f"{folder}/none", "--read-lease-ms", 0)), options.turns)
        except (AssertionError, OSError, kindred.ReplyError, subprocess.SubprocessError) as error:
            sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
