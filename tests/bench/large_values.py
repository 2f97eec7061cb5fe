#!/usr/bin/env python3
"""What large values cost, in one row: `tests/bench/large_values.py --gigabytes 20`.

It loads the values, sends four GETs to a SET at a fixed rate, overwrites random keys as fast as it
can, sends that mix again, and then the mix as fast as it can. A `--program` takes turns with
Kindred at each step, as the speed of a machine varies. Peers run afterwards, since their background
work would go on in Kindred's turns.

Bytes written are those of the whole device, so nothing else should write to it.
All is on the loopback address, and is gone when the script ends.
"""

import argparse
import contextlib
import json
import mmap
import os
import pathlib
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
import kindred  # noqa: E402  (the path has to be set first)
from disk import LOAD, head, row  # noqa: E402
from servers import Kvrocks, redis_cluster  # noqa: E402

MIX = ("--mix", "4 GET __prefix____rand_int__", "--mix", "1 SET __prefix____rand_int__ __value__")


def cpu_seconds(pids: list[int]) -> float:
    return sum(int((thread / "schedstat").read_text().split()[0]) for pid in pids
               for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()) / 1e9


def taken_memory(gigabytes_left: float) -> mmap.mmap:
    """Leaves so much for the server and the page cache."""
    figures = pathlib.Path("/proc/meminfo").read_text()
    available = int(figures.partition("MemAvailable:")[2].split()[0]) * 1024
    return mmap.mmap(-1, max(available - int(gigabytes_left * 1e9), mmap.PAGESIZE),
                     mmap.MAP_PRIVATE | mmap.MAP_POPULATE)


def device_bytes(folder: str) -> int:
    """Written to the folder's block device so far."""
    os.sync()
    device = os.stat(folder).st_dev
    figures = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    return int(figures.read_text().split()[6]) * 512


def space_bytes(folder: str) -> int:
    total = 0
    for file in pathlib.Path(folder).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_blocks * 512
    return total


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def started(name: str, folder: str,
            options: argparse.Namespace) -> Iterator[tuple[list[str], list[int]]]:
    """The targets of kindred_load, and the process ids."""
    port = kindred.free_port()
    os.mkdir(folder)
    if name == "program":
        with subprocess.Popen([options.program, str(port), folder]) as process:
            try:
                kindred.wait_until(lambda: listens(port))
                yield [str(port)], [process.pid]
            finally:
                process.kill()
    elif name == "kvrocks":
        server = Kvrocks(f"{folder}/kvrocks", port, "--rocksdb.enable_blob_files", "yes",
                         "--rocksdb.write_options.sync", "yes").start().wait_ready()
        yield [str(server.port)], [server.pid]
    elif name == "peer":
        group = redis_cluster(folder, 0)
        yield ([f"{port}={prefix}" for port, prefix in group.endpoints],
               [each.pid for each in group.servers])
    else:
        cluster = kindred.Cluster(folder, options.nodes, (
            "--cache-bytes", options.cache_bytes, "--appendfsync", options.appendfsync)).start()
        yield [str(each.port) for each in cluster], [each.pid for each in cluster]


def measure(server: str, folder: str, ports: list[str], pids: list[int],
            options: argparse.Namespace) -> Iterator[None]:
    """Yields after each step."""
    prefixes = ports if server == "peer" else ports[:1]
    keys = int(options.gigabytes * 1e9 / options.value_bytes / len(prefixes))
    flags = [*(() if options.compressible else ("--random-values",)),
             *(("--wait", "waitaof") if server == "peer" else ())]

    def step(name: str, *words: object, targets: list[str] = ports) -> None:
        written, cpu = device_bytes(folder), cpu_seconds(pids)
        result = json.loads(subprocess.check_output([str(word) for word in (
            LOAD, "--keys", keys, "--value-bytes", options.value_bytes, *flags, *words,
            *targets)]))
        assert result["misses"] == 0, "keys are missing"
        is_mix = "write_p99_ms" in result
        stored = result["operations"] * options.value_bytes / (5 if is_mix else 1)
        space = space_bytes(folder)
        row(name, server, f"{result['rate']:,.0f}", f"{stored / result['seconds'] / 1e6:.0f}",
            f"{result.get('write_p99_ms', result['p99_ms']):.1f}",
            f"{(cpu_seconds(pids) - cpu) / result['operations'] * 1e6:.0f}",
            f"{(device_bytes(folder) - written) / stored:.2f}",
            f"{space / options.gigabytes / 1e9:.2f}")

    seconds = ("--seconds", options.seconds, *(("--zipf",) if options.zipf else ()))
    yield step("loading", "--command", "set", "--fill", targets=prefixes)
    for _ in range(options.mixes):
        yield step("mix", *MIX, "--rate", options.rate, *seconds)
    for _ in range(options.rounds):
        yield step("overwriting", "--command", "set", *seconds)
    for _ in range(options.mixes):
        yield step("mix", *MIX, "--rate", options.rate, *seconds)
    for _ in range(options.mixes):
        yield step("mix at full speed", *MIX, *seconds)


def measure_in_turns(names: list[str], options: argparse.Namespace) -> None:
    with kindred.temporary_directory() as folder, contextlib.ExitStack() as stack:
        runs = [measure(name, f"{folder}/{name}",
                        *stack.enter_context(started(name, f"{folder}/{name}", options)), options)
                for name in names]
        for _ in zip(*runs):
            pass


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--gigabytes", type=float, default=6)
    parser.add_argument("--value-bytes", type=int, default=10_000)
    parser.add_argument("--seconds", type=int, default=30, help="of each step after loading")
    parser.add_argument("--rounds", type=int, default=4, help="of overwriting")
    parser.add_argument("--mixes", type=int, default=1, help="rounds of each mix")
    parser.add_argument("--rate", type=int, default=10_000, help="of the mix, a second")
    parser.add_argument("--zipf", action="store_true", help="some keys are far more popular")
    parser.add_argument("--compressible", action="store_true", help="values; else they are random")
    parser.add_argument("--memory", type=float, help="leaves only so many GB of the machine's free")
    parser.add_argument("--cache-bytes", default="33%")
    parser.add_argument("--appendfsync", default="always")
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--kvrocks", action="store_true", help="$KVROCKS, with blob files, synced")
    parser.add_argument("--peer", action="store_true", help="a cluster of $PEER, with WAITAOF")
    parser.add_argument("--program", help="another server, which takes a port and a folder")
    options = parser.parse_args()
    head("", "", "op/s", "MB/s of SETs", "p99 of SET, ms", "CPU, µs an op", "written per byte",
         "space per byte")
    with contextlib.suppress(KeyboardInterrupt), (
            taken_memory(options.memory) if options.memory else contextlib.nullcontext()):
        try:
            measure_in_turns(["kindred", *["program"] * bool(options.program)], options)
            for name in "kvrocks", "peer":
                if vars(options)[name]:
                    measure_in_turns([name], options)
        except (AssertionError, OSError, subprocess.SubprocessError) as error:
            sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
