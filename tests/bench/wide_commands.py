#!/usr/bin/python3
"""Sweeps clients x keys in a command x value size, on three nodes with default settings: a new cluster,
the same one warm, and just after one node was killed. Fails if any command gets an error."""

import argparse
import itertools
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process/lib"))
from kindred import Cluster, temporary_directory  # noqa: E402  (the path has to be set first)
from wide_load import ROUNDS, cpu_seconds, wide_load  # noqa: E402

ROUND_BYTES_MAX = 256 << 20  # of all clients together; larger combinations are left out


def measure(kind: str, keys: int, value_bytes: int, clients: int, seconds: float) -> list[Exception]:
    with temporary_directory() as directory:
        cluster, results, costs = Cluster(directory).start(), [], []
        for state in ("new", "warm", "failover"):
            if state == "failover":
                cluster[2].kill()
            before = cpu_seconds(cluster[:2])
            results.append(wide_load(cluster[:2], kind, clients, keys, value_bytes, seconds))
            costs.append(f"{1e6 * (cpu_seconds(cluster[:2]) - before) / (results[-1].rounds * keys):,.0f}")
    rates = " | ".join(f"{each.rounds * keys / each.seconds:,.0f}" for each in results)
    errors = [error for each in results for error in each.errors]
    print(f"| {kind} | {keys} | {value_bytes} | {clients} | {rates} | {' / '.join(costs)} "
          f"| {1000 * max(each.small_seconds[-1] for each in results):.0f} | {len(errors)} |", flush=True)
    return errors


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kinds", nargs="+", choices=ROUNDS, default=list(ROUNDS))
    parser.add_argument("--keys", nargs="+", type=int, default=[10, 100, 1000, 5000])
    parser.add_argument("--bytes", nargs="+", type=int, default=[10, 4096])
    parser.add_argument("--clients", nargs="+", type=int, default=[1, 10, 50, 200])
    parser.add_argument("--seconds", type=float, default=2)
    options = parser.parse_args()
    print("| command | keys | value bytes | clients | keys/s: new | warm | failover | CPU µs a key "
          "| slowest SET, ms | errors |")
    errors = []
    for kind, keys, size, clients in itertools.product(options.kinds, options.keys, options.bytes, options.clients):
        if keys * size * clients <= ROUND_BYTES_MAX:
            errors += measure(kind, keys, size, clients, options.seconds)
    sys.exit(f"the first error: {errors[0]}" if errors else 0)


if __name__ == "__main__":
    main()
