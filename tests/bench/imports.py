#!/usr/bin/env python3
"""`kindred import` of an RDB file beside `redis-cli --pipe` of the same keys. It prints a table.

A Redis writes the file. Each run has a new cluster, and the two ways take turns. All is on the
loopback address, and is gone when the script ends.
"""

import argparse
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Callable

sys.dont_write_bytecode = True
from servers import kindred, redis_memory  # noqa: E402

VALUE_BYTES = 100
STEP_SECONDS_MAX = 3600.0
# redis-cli does not repeat a write that has failed on a saturated machine.
PATIENT = ("--request-timeout-ms", 20_000, "--suspect-after-ms", 10_000)


def pipe(files: pathlib.Path, port: int) -> None:
    with open(files / "commands", "rb") as commands:
        subprocess.run(["redis-cli", "-p", str(port), "--pipe"], stdin=commands,
                       stdout=subprocess.DEVNULL, timeout=STEP_SECONDS_MAX, check=True)


def import_rdb(files: pathlib.Path, port: int) -> None:
    subprocess.run([kindred.BINARY, "import", files / "dump.rdb", f"127.0.0.1:{port}"],
                   stdout=subprocess.DEVNULL, timeout=STEP_SECONDS_MAX, check=True)


def write_files(files: pathlib.Path, keys: int) -> None:
    values = random.Random(1)
    with open(files / "commands", "wb") as commands:
        for i in range(keys):
            commands.write(
                kindred.Client.encode("SET", f"key:{i:012}", values.randbytes(VALUE_BYTES)))
    with kindred.temporary_directory() as folder:
        (redis,) = redis_memory(folder, keys).servers
        pipe(files, redis.port)
        with redis.client(timeout=STEP_SECONDS_MAX) as client:
            client("save")
        pathlib.Path(redis.directory, "dump.rdb").rename(files / "dump.rdb")


def seconds_of(load: Callable[[pathlib.Path, int], None], files: pathlib.Path,
               options: argparse.Namespace) -> float:
    with kindred.temporary_directory() as folder:
        node = kindred.Cluster(folder, options.nodes, PATIENT).start()[0]
        begun = time.monotonic()
        load(files, node.port)
        seconds = time.monotonic() - begun
        with node.client() as client:
            kindred.wait_until(lambda: client("dbsize") == options.keys, 60.0, "all keys are there")
        return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=5_000_000)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--runs", type=int, default=1, help="of each way; the median is shown")
    options = parser.parse_args()
    ways = {"redis-cli --pipe": pipe, "kindred import": import_rdb}
    with tempfile.TemporaryDirectory(prefix="kindred-imports-") as folder:
        files = pathlib.Path(folder)
        write_files(files, options.keys)
        runs = [{name: seconds_of(load, files, options) for name, load in ways.items()}
                for _ in range(options.runs)]
    print(f"| {options.keys:,} keys, nodes: {options.nodes} | seconds | keys per second |")
    print("| --- | ---: | ---: |")
    for name in ways:
        seconds = statistics.median(run[name] for run in runs)
        print(f"| `{name}` | {seconds:.1f} | {options.keys / seconds:,.0f} |")


if __name__ == "__main__":
    main()
