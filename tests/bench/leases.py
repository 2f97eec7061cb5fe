#!/usr/bin/env python3
"""What read leases bring, and cost. `tests/bench/leases.py TRIAL` prints a table.

  earned   three nodes with leases take turns with three without (`read-lease-ms 0`)
  killed   one of three nodes is killed under load; the clients are at the two others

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
import threading

from disk import LOAD, head, kindred, row

KEYS = 100_000
TURN_S = 0.5


def load(servers, command, pipeline, keys, *more, may_fail=False):
    words = [LOAD, "--command", command, "--pipeline", pipeline, "--keys", keys, *more,
             *(server.port for server in servers)]
    result = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE,
                            check=not may_fail)
    return json.loads(result.stdout)


def filled_cluster(folder, *options):
    os.mkdir(folder)
    threads = max(1, (os.cpu_count() or 1) // 3)
    servers = list(kindred.Cluster(folder, 3, ("--threads", threads, *options)).start())
    load(servers[:1], "set", 16, KEYS, "--fill")
    load(servers, "get", 16, KEYS, "--seconds", 3)
    return servers


def earned(folder, turns):
    clusters = (filled_cluster(f"{folder}/leases"),
                filled_cluster(f"{folder}/none", "--read-lease-ms", 0))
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


def around_a_kill(folder, pipeline):
    """Before, in the second with the kill, and in the two after it."""
    *living, victim = filled_cluster(folder)
    before = load(living, "mixed", pipeline, KEYS, "--seconds", 2)
    threading.Timer(0.2, victim.kill).start()
    during = load(living, "mixed", pipeline, KEYS, "--seconds", 1.2, may_fail=True)
    after = load(living, "mixed", pipeline, KEYS, "--seconds", 2)
    for server in living:
        server.kill()
    return (during["rate"] / before["rate"], during["max_ms"], during["errors"],
            after["rate"] / before["rate"], after["p99_ms"] / before["p99_ms"])


def killed(folder, turns):
    head("pipeline", "first second: rate, of before", "slowest ms", "errors", "then: rate", "p99")
    for pipeline in (1, 16):
        results = [around_a_kill(f"{folder}/{pipeline}-{turn}", pipeline) for turn in range(turns)]
        row(pipeline, *(f"{statistics.median(each):.2f} ({min(each):.2f}-{max(each):.2f})"
                        for each in zip(*results)))


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    trials = {trial.__name__: trial for trial in (earned, killed)}
    parser.add_argument("trial", choices=trials)
    parser.add_argument("--turns", type=int, default=8, help="of each cluster, for each row")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder, contextlib.suppress(KeyboardInterrupt):
        try:
            trials[options.trial](folder, options.turns)
        except (AssertionError, OSError, kindred.ReplyError, subprocess.SubprocessError) as error:
            sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
