#!/usr/bin/env python3
"""What clients notice of partial partitions, and how soon replicas agree after a fault. It prints
one Markdown table for docs/benchmarks/failures.md.
The path of the binary is in KINDRED_BINARY.

The loads and the faults are those of partial_partition_test.py and convergence_test.py in
tests/process. With a faulty link, the rate is taken from 2 s after the fault began until the heal.
In the other rows it is taken over the whole fault, and two links take 30 ms each way from the
start. Errors include those after the heal.
All of it is on loopback addresses, and is gone when the script ends.
"""

import argparse
import functools
import math
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process"))
from faults import convergence_test as convergence  # noqa: E402  (the path has to be set first)
from faults import partial_partition_test as partition  # noqa: E402
from faulty_network import RelayedCluster  # noqa: E402
from kindred import Cluster, temporary_directory  # noqa: E402

# Longer than any pause that a fault causes, or the measurement would cut that short.
FAULT_SECONDS = 4.0
LINK_FAULTS = {
    "one link of three is cut": partition.cut,
    "only one side of a link can dial": partition.refuse_dialing,
    "a link takes 150 ms each way": partition.delay_by(0.15),
    "a link takes 1 s each way": partition.delay_by(1.0),
    "a link is cut, and all nodes restart after `kill -9`":
        partition.cut_and_restart(partition.kill_all),
    "a link is cut, and all nodes restart after `SIGTERM`": partition.cut_and_restart(Cluster.stop),
}
# With the number of nodes before the fault.
NODE_FAULTS = {
    "one node of four leaves": (4, convergence.leave),
    "a fourth node joins": (3, convergence.join),
    "one node of four is cut off for 2 s, one link for 4 s": (4, convergence.isolate_and_heal),
    "one node of four loses a link, and dies 0.1 s later":
        (4, functools.partial(convergence.kill_primary, seconds=FAULT_SECONDS)),
}


def print_row(name, outcome, agreement=""):
    print(f"| {name} | {outcome.longest_wait:.2f} s | {outcome.load.errors().total()} | "
          f"{outcome.rate_ratio:.2f} | {agreement} |", flush=True)


def main():
    argparse.ArgumentParser(description=__doc__).parse_args()
    print("| fault | longest time without a successful reply | errors | "
          "slowest client's rate, relative to before | replicas agree after |")
    print("| --- | ---: | ---: | ---: | ---: |")
    for name, fault in LINK_FAULTS.items():
        with temporary_directory() as directory, RelayedCluster(directory) as cluster:
            print_row(name, partition.suffer(cluster, fault, seconds=FAULT_SECONDS))
    for name, (nodes, fault) in NODE_FAULTS.items():
        with temporary_directory() as directory, RelayedCluster(directory, nodes) as cluster:
            outcome = convergence.suffer(cluster, fault)
            seconds = outcome.agreement_seconds
            print_row(name, outcome, f"{seconds:.1f} s" if seconds < math.inf
                      else f"more than {convergence.PATIENCE_SECONDS:.0f} s")


if __name__ == "__main__":
    main()
