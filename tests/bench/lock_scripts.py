#!/usr/bin/python3
"""Two lock scripts beside a plain SET, at one of three nodes. It prints a table.
The path of the binary is in KINDRED_BINARY."""

import argparse
import csv
import pathlib
import statistics
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process/lib"))
from kindred import Cluster, temporary_directory  # noqa: E402  (the path has to be set first)

LOCKS = 200_000
REQUESTS = {1: 10_000, 16: 20_000}  # of a turn, by pipeline; so few that most locks are still held
OWNER = "owner"
IF_OWNED = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call({}) end return 0"
SCRIPTS = {
    "extend a lock: `get`, then `pexpire`": IF_OWNED.format("'pexpire', KEYS[1], 3600000"),
    "release a lock: `get`, then `del` if the owner matches": IF_OWNED.format("'del', KEYS[1]"),
}


def run(program: str, port: int, *words: object, text: str = "") -> str:
    return subprocess.run([program, "-p", str(port), *map(str, words)], input=text, check=True,
                          capture_output=True, text=True, timeout=300).stdout


def rate(port: int, pipeline: int, *command: object) -> float:
    table = run("redis-benchmark", port, "--csv", "-r", LOCKS, "-n", REQUESTS[pipeline],
                "-P", pipeline, *command)
    return float(list(csv.reader(table.splitlines()))[-1][1])


def measure(port: int, turns: int) -> dict[tuple[str, int], list[float]]:
    """The ratio of each turn, by script and pipeline."""
    ratios: dict[tuple[str, int], list[float]] = {}
    for _ in range(turns):
        run("redis-cli", port, "--pipe",
            text="".join(f"SET lock:{number:012} {OWNER}\r\n" for number in range(LOCKS)))
        for pipeline in REQUESTS:
            plain = rate(port, pipeline, "SET", "lock:__rand_int__", OWNER)
            for name, source in SCRIPTS.items():
                sha = run("redis-cli", port, "SCRIPT", "LOAD", source).strip()
                scripted = rate(port, pipeline, "EVALSHA", sha, 1, "lock:__rand_int__", OWNER)
                ratios.setdefault((name, pipeline), []).append(scripted / plain)
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, choices=range(1, 100), metavar="N", default=5)
    turns = parser.parse_args().turns
    with temporary_directory() as directory:
        ratios = measure(Cluster(directory).start()[0].port, turns)
    print("| script | pipeline 1 | pipeline 16 |\n| --- | --- | --- |")
    for name in SCRIPTS:
        cells = [f"{statistics.median(each):.2f} ({min(each):.2f}-{max(each):.2f})"
                 for each in (ratios[name, pipeline] for pipeline in REQUESTS)]
        print(f"| {name} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
