#!/usr/bin/env python3
"""Runs whole programs on Kindred and on one PEER that syncs always, and prints the servers' CPU
time for a job. The method is in docs/benchmarks/commands.md. Python has to find Dramatiq, and
Node.js Bottleneck and ioredis. All is on the loopback address, and is gone when the script ends."""

import argparse
import pathlib
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
import servers  # noqa: E402
from servers import kindred  # noqa: E402

FOLDER = pathlib.Path(__file__).resolve().parent / "programs"
PROGRAMS = {"dramatiq": [sys.executable, FOLDER / "dramatiq_jobs.py"],
            "bottleneck": ["node", FOLDER / "bottleneck_jobs.js"]}
SERVERS = {"peer": servers.redis_always, "peer-without-log": servers.redis_memory,
           "one-node": servers.kindred_one, "three-nodes": servers.kindred_three,
           "three-colocated": lambda folder, keys: servers.kindred_three(
               folder, keys, "--colocate", "dramatiq b_limiter_")}
TIMEOUT_SECONDS = 300


def run(program, group, jobs):
    """Returns the CPU time and the time for a job."""
    cpu, begun = group.exact_cpu_seconds(), time.monotonic()
    subprocess.run([*program, str(group.servers[0].port), str(jobs)], check=True,
                   timeout=TIMEOUT_SECONDS)
    return (group.exact_cpu_seconds() - cpu) / jobs, (time.monotonic() - begun) / jobs


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", choices=PROGRAMS)
    parser.add_argument("--jobs", type=int, default=3000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--servers", nargs="+", choices=SERVERS, default=list(SERVERS))
    options = parser.parse_args()
    costs = {name: [] for name in options.servers}
    for _ in range(options.rounds):
        for name, rounds in costs.items():
            with kindred.temporary_directory() as folder:
                rounds.append(run(PROGRAMS[options.program], SERVERS[name](folder, 0), options.jobs))
    medians = {name: [*map(statistics.median, zip(*rounds))] for name, rounds in costs.items()}
    first_cpu = medians[options.servers[0]][0]
    for name, (cpu, seconds) in medians.items():
        print(f"{name:18}{cpu * 1e6:8,.0f} µs of CPU time ({cpu / first_cpu:.1f} times)"
              f"{1 / seconds:8,.0f} jobs/s")


if __name__ == "__main__":
    main()
