"""Reads of many keys: whole scans, and commands on counters that other clients increment."""

import contextlib
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator

import load
from servers import Group

COUNTERS = [f"counter:{number:012}" for number in range(50)]  # as redis-benchmark names them
WRITERS = 2  # at each node
READERS = 4
# It makes the calls of the Redis exporter's script for --check-key-groups.
SUM_BY_PREFIX = """
local page, keys, bytes = redis.call('SCAN', ARGV[1], 'COUNT', 1000), {}, {}
for _, key in ipairs(page[2]) do
  local prefix = table.concat({select(3, string.find(key, '^(%a*)'))})
  keys[prefix] = (keys[prefix] or 0) + 1
  bytes[prefix] = (bytes[prefix] or 0) + (redis.pcall('MEMORY', 'USAGE', key) or 0)
end
return {page[1], #page[2]}"""


def _cli_scan(group: Group) -> int:
    """These two return how many keys they have seen."""
    return subprocess.run(["redis-cli", "-p", str(group.servers[0].port), "--scan"], check=True,
                          capture_output=True, timeout=600).stdout.count(b"\n")


def _script_scan(group: Group) -> int:
    cursor, seen = None, 0
    with group.servers[0].client() as client:
        while cursor != b"0":
            cursor, keys = client("EVAL", SUM_BY_PREFIX, 0, cursor or 0)
            seen += keys
    return seen


SCANS = {"redis-cli --scan": _cli_scan, "a script with SCAN and MEMORY USAGE": _script_scan}


def runs(work: load.Work) -> bool:
    return work.tool == "wide read"


def full_load(group: Group, work: load.Work, seconds: float,
              rate: float | None = None) -> load.Figures:
    if work.command in SCANS:
        return _scan(group, SCANS[work.command], work.data.keys, seconds)
    with _writers(group):
        rate = _read(group, work, seconds * load.WARM_UP_SHARE * (rate or 1000)).rate
        return _read(group, work, seconds * rate)


def _scan(group: Group, scan: Callable[[Group], int], keys: int, seconds: float) -> load.Figures:
    """An operation is a key. The latencies are those of whole scans."""
    cpu_before, times_ms, seen = group.cpu_seconds(), [], 0
    while sum(times_ms) < seconds * 1000:
        begun = time.perf_counter()
        if (count := scan(group)) < keys:
            raise load.LoadError(f"a scan has seen {count} of {keys} keys")
        times_ms.append((time.perf_counter() - begun) * 1000)
        seen += count
    took = sum(times_ms) / 1000
    return load.Figures(seen / took, statistics.median(times_ms), max(times_ms),
                        (group.cpu_seconds() - cpu_before) / seen * 1e6, took)


def _benchmarks(group: Group, *words: object) -> list[list[str]]:
    return [["redis-benchmark", "-p", str(port), "--csv", *map(str, words)]
            for port, _ in group.endpoints]


@contextlib.contextmanager
def _writers(group: Group) -> Iterator[None]:
    commands = _benchmarks(group, "-c", WRITERS, "-r", len(COUNTERS), "-n", 10**7,
                           "INCR", "counter:__rand_int__")
    with contextlib.ExitStack() as stack:
        writers = []
        for command in commands:
            writers.append(stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL)))
            stack.callback(writers[-1].kill)
        yield
        if any(writer.poll() is not None for writer in writers):
            raise load.LoadError("an INCR has failed")


def _read(group: Group, work: load.Work, requests: float) -> load.Figures:
    """The CPU time includes that of the writes."""
    nodes, cpu_before = len(group.endpoints), group.cpu_seconds()
    each = max(round(requests / nodes), 10 * READERS)
    commands = _benchmarks(group, "-c", READERS, "-n", each, *work.words, *COUNTERS)
    rows = [load.parse_csv(text) for text in load.run_together(commands, group)]
    rate = min(row.rate for row in rows)
    return load.Figures(nodes * rate, max(row.p50_ms for row in rows), max(row.p99_ms for row in rows),
                        (group.cpu_seconds() - cpu_before) / (nodes * each) * 1e6, each / rate)


def command_lines(_group: Group, work: load.Work) -> list[str]:
    return [f"{work.command}  # see tests/bench/wide_read_load.py"]
