#!/usr/bin/python3
"""Three nodes with default settings under rising load at one of them: the rate, the p99 of another
client of that node that sends one command at a time, and the peak memory of the largest node."""

import argparse
import contextlib
import pathlib
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process/lib"))
from flood import LOADS, fifth_of_a_core, flood, probe  # noqa: E402  (the path has to be set first)
from kindred import Cluster, info, temporary_directory  # noqa: E402


def commands(server):
    return int(info(server, "stats")["total_commands_processed"]), time.monotonic()


def peak_mib(server):
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) >> 10


def measure(load, connections, pipeline, options):
    with temporary_directory() as directory:
        cluster = Cluster(directory).start()
        throttle = fifth_of_a_core(cluster) if options.fifth else contextlib.nullcontext()
        with throttle, flood(cluster[0], load, connections, pipeline):
            probe(cluster[0], 1)
            before, begun = commands(cluster[0])
            times = probe(cluster[0], options.seconds)
            after, ended = commands(cluster[0])
        print(f"| {load} | {connections} x {pipeline} "
              f"| {(after - before - len(times)) / (ended - begun):,.0f} "
              f"| {1000 * times[len(times) * 99 // 100]:.0f} | {max(map(peak_mib, cluster))} |",
              flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=["set", "lpush", "zadd"])
    parser.add_argument("--levels", nargs="+", default=["50x16", "500x16", "500x200"],
                        help="connections x pipeline")
    parser.add_argument("--seconds", type=float, default=5)
    parser.add_argument("--fifth", action="store_true", help="each node has a fifth of a core")
    options = parser.parse_args()
    print("| load | connections x pipeline | per second | p99, ms | MiB |")
    for load in options.loads:
        for level in options.levels:
            measure(load, *map(int, level.split("x")), options)


if __name__ == "__main__":
    main()
