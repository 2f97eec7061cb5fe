"""Runs a load on a group of servers and returns its figures.

redis-benchmark measures how much a server can do. What it cannot do, SET followed by WAIT and a
load at a given rate, does kindred_load (load_generator.h), whose path is in KINDRED_LOAD.
"""

import csv
import dataclasses
import json
import os
import re
import subprocess
import time

GENERATOR = os.environ.get("KINDRED_LOAD",
                           os.path.join(os.getcwd(), "build", "tests", "bench", "kindred_load"))
CONNECTIONS = 50
KEY_BYTES = 16  # with the prefix "key:"
VALUE_BYTES = 100
FILL_PIPELINE = 16
MANY_KEYS = 1_000_000  # from here on more of them share a sync
# A run of this share of a turn comes before it. It warms up, and tells how many requests fill it.
WARM_UP_SHARE = 0.2
WARM_UP_RATE = 40_000  # of the first run of redis-benchmark: not known better yet
WORDS_WARM_UP_RATE = 2_000  # the same for scripts and the like, which may be far slower
SET_EVERY = 5  # of mixed commands
# Absent keys are drawn from so many, about the most that redis-benchmark takes. A million draws
# repeat a key 250 times.
ABSENT_KEYS = 2_000_000_000
SETTLE_SECONDS_MAX = 10.0
SETTLE_STEP_SECONDS = 0.25
IDLE_CORES = 0.2  # servers that use less have no compaction or rewrite under way


class LoadError(Exception):
    """A load did not run to its end, or was not answered as it should be. The first line of the
    text says what went wrong."""


@dataclasses.dataclass
class Figures:
    """Of one run. A group's percentiles are those of its worst process."""
    rate: float  # operations a second
    p50_ms: float
    p99_ms: float
    cpu_s_per_million: float = 0.0  # of all server processes
    seconds: float = 0.0  # for how long it was measured


@dataclasses.dataclass(frozen=True)
class Data:
    """What a group of servers holds when it is measured."""
    keys: int
    value_bytes: int = VALUE_BYTES
    random_values: bool = False  # that cannot be compressed; only kindred_load writes them
    filled_once: bool = False  # for all rounds, because it takes long
    elements: int = 0  # of each large collection (collection_load.py)

    @property
    def value(self):
        return "x" * self.value_bytes


@dataclasses.dataclass(frozen=True)
class Work:
    """What clients do: `command` is get, set or mixed, or the name of what `words` do."""
    command: str
    pipeline: int
    data: Data
    tool: str = "redis-benchmark"  # or kindred_load, pipeline, cache, or one of collection_load.TOOLS
    wait: str = None  # wait or waitaof after each pipeline that writes; needs kindred_load
    absent: bool = False  # the keys are not those of the data
    words: tuple = ()  # any command; redis-benchmark sends it to the first server only
    made_by: tuple = ()  # the command that makes each of its keys (collection_load.py)
    collection: str = None  # the type of the large one that it works on
    zipf: bool = False  # the n-th key is drawn in proportion to 1/n; needs kindred_load
    condition: str = None  # of the page cache and the cores (cold_load.py)


def fill(group, data):
    """Writes every key once, so that no GET misses."""
    pipeline = FILL_PIPELINE if data.keys < MANY_KEYS else 4 * FILL_PIPELINE
    if data.value_bytes > VALUE_BYTES:
        pipeline = 1
    _generate(group, Work("set", pipeline, data), ["--fill"], group.prefixes)


def settle(group):
    """Waits until the background work that a large fill leaves behind is done, but not for long."""
    for _ in range(round(SETTLE_SECONDS_MAX / SETTLE_STEP_SECONDS)):
        before = group.cpu_seconds()
        time.sleep(SETTLE_STEP_SECONDS)
        if group.cpu_seconds() - before < IDLE_CORES * SETTLE_STEP_SECONDS:
            return


def full_load(group, work, seconds, rate=None):
    """As much as the group can take. `rate` is what to expect, if that is known."""
    run = _redis_benchmark if work.tool == "redis-benchmark" else generate_for
    warm, _ = run(group, work, seconds * WARM_UP_SHARE, rate)
    before = group.cpu_seconds()
    figures, operations = run(group, work, seconds, warm.rate)
    figures.cpu_s_per_million = (group.cpu_seconds() - before) / operations * 1e6
    return figures


def paced_load(group, work, seconds, rate):
    """At `rate` operations a second. Latencies count from when an operation was due. Returns None
    for work other than GET and SET, and under a condition."""
    if work.words or work.condition:
        return None
    return _generate(group, work, ["--seconds", str(seconds), "--rate", f"{rate:.0f}"])[0]


def command_lines(group, work):
    """What is run, for the report: as much as the group can take, then at a rate."""
    if work.tool == "redis-benchmark":
        commands = _redis_benchmark_commands(group, work, "REQUESTS")[:1]
    else:
        commands = [_generator_command(group, work, [])]
    if not work.words and not work.condition:
        commands.append(_generator_command(group, work, ["--rate", "RATE"]))
    return [_shown(command, group) for command in commands]


def _shown(command, group):
    words = [f'"{word}"' if " " in word else word for word in command[1:]]
    text = " ".join([os.path.basename(command[0]), *words]).replace("x" * VALUE_BYTES, "VALUE")
    text = re.sub("x{20,}", "VALUE", text)  # the part of one before digits
    for port, _ in group.endpoints:
        text = re.sub(rf" {port}\b", " PORT", text)
    return text


def _keys(group, work):
    """How many keys of each prefix the work draws from, or how many elements."""
    if work.collection:
        return work.data.elements
    return ABSENT_KEYS if work.absent else max(1, work.data.keys // len(group.prefixes))


def _prefix(prefix, work):
    # Kindred's store is ordered by a hash of the key, so absent keys fall between the stored ones.
    return prefix + "new:" if work.absent else prefix


# --- kindred_load ---------------------------------------------------------------------------------


def _generator_command(group, work, options, endpoints=None):
    if work.collection:  # in a Redis Cluster one master has it
        endpoints = [each for each in group.endpoints if each[1] == group.endpoints[0][1]]
    return [GENERATOR,
            *(["--words", " ".join(work.words)] if work.words else ["--command", work.command]),
            *(["--set-every", str(SET_EVERY)] if work.command == "mixed" else []),
            *(["--wait", work.wait] if work.wait else []),
            "--pipeline", str(work.pipeline), "--connections", str(CONNECTIONS),
            "--value-bytes", str(work.data.value_bytes),
            *(["--random-values"] if work.data.random_values else []),
            *(["--zipf"] if work.zipf else []),
            "--keys", str(_keys(group, work)), *options,
            *(f"{port}={_prefix(prefix, work)}" for port, prefix in endpoints or group.endpoints)]


def generate_for(group, work, seconds, _rate=None):
    return _generate(group, work, ["--seconds", str(seconds)])


def _generate(group, work, options, endpoints=None):
    """Returns the figures and the number of operations."""
    command = _generator_command(group, work, options, endpoints)
    # Its own time limit is on silence.
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600)
    if done.returncode != 0:
        raise LoadError(f"{done.stderr.strip()}\n{_shown(command, group)}")
    figures = json.loads(done.stdout)
    for fault in ("errors", "unreplicated", *([] if work.absent else ["misses"])):
        if figures[fault]:
            raise LoadError(f"{figures[fault]} {fault}\n{_shown(command, group)}")
    if not figures["operations"]:
        raise LoadError(f"nothing was answered\n{_shown(command, group)}")
    return (Figures(figures["rate"], figures["p50_ms"], figures["p99_ms"],
                    seconds=figures["seconds"]), figures["operations"])


# --- redis-benchmark ------------------------------------------------------------------------------


def _endpoints(group, work):
    return group.endpoints[:1] if work.words else group.endpoints


def _redis_benchmark_commands(group, work, requests):
    """One for each endpoint, with its part of the connections and with so many requests."""
    endpoints = _endpoints(group, work)
    return [["redis-benchmark", "-p", str(port), "-c", str(part), "-P", str(work.pipeline),
             "-r", str(_keys(group, work)), "-n", str(requests), "--csv", *_words(prefix, work)]
            for (port, prefix), part in zip(endpoints, _parts(CONNECTIONS, len(endpoints)))]


def _words(prefix, work):
    key = _prefix(prefix, work) + "__rand_int__"
    return work.words or {"get": ("GET", key), "set": ("SET", key, work.data.value)}[work.command]


def _redis_benchmark(group, work, seconds, rate):
    """`rate` is what to expect."""
    processes = len(_endpoints(group, work))
    rate = rate or (WORDS_WARM_UP_RATE if work.words else WARM_UP_RATE)
    requests = round(max(rate * seconds, CONNECTIONS * work.pipeline) / processes)
    parsed = [parse_csv(text)
              for text in run_together(_redis_benchmark_commands(group, work, requests), group)]
    # The slowest process decides: sums of rates would leave out that the others had already ended.
    figures = Figures(rate=processes * min(row.rate for row in parsed),
                      p50_ms=max(row.p50_ms for row in parsed),
                      p99_ms=max(row.p99_ms for row in parsed))
    figures.seconds = requests * processes / figures.rate
    return figures, requests * processes


def _parts(total, count):
    return [total // count + (1 if i < total % count else 0) for i in range(count)]


def run_together(commands, group):
    processes = [subprocess.Popen(command, text=True, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE) for command in commands]
    try:
        outputs = [process.communicate(timeout=600) for process in processes]
    finally:
        for process in processes:
            if process.poll() is None:
                process.kill()
                process.wait()
    for process, command, (out, errors) in zip(processes, commands, outputs):
        # redis-benchmark ends at the first error reply, and prints it.
        reply = re.search("Error.*", errors + out)
        if process.returncode != 0 or reply:
            raise LoadError(f"{reply[0] if reply else errors.strip()}\n{_shown(command, group)}")
    return [out for out, _ in outputs]


def parse_csv(text):
    """The figures in what redis-benchmark --csv prints: a line of names, and one of values."""
    rows = list(csv.DictReader(text.strip().splitlines()))
    try:
        (row,) = rows
        figures = Figures(float(row["rps"]), float(row["p50_latency_ms"]),
                          float(row["p99_latency_ms"]))
    except (KeyError, TypeError, ValueError):
        raise LoadError(f"not what redis-benchmark --csv prints: {text!r}") from None
    if figures.rate <= 0:
        raise LoadError(f"redis-benchmark says that nothing was answered: {text!r}")
    return figures
