"""Fills the large collections of the benchmark, and runs the loads on them that load.py cannot: pops
that must not empty their queue, single commands that are timed, and BullMQ."""

import math
import pathlib
import statistics
import subprocess
import sys
import time

import load
from servers import kindred

COMPAT_TESTS = pathlib.Path(__file__).resolve().parents[2] / "redis-compat-tests"
sys.path.append(str(COMPAT_TESTS))
from lib.suite import install_node_modules  # noqa: E402  (the path has to be set first)

BULLMQ = "node/queues/bullmq_bench.js"
JOBS_PER_SECOND = 2000  # until it is known better
JOBS_MIN = 1000
TOOLS = ("latency", "bullmq")
FILLED_TOGETHER = 500  # elements
POPS_PER_SECOND_MAX = 200_000
# What is sent behind a write for Work.wait; load_connection.cc says why WAITAOF needs the WAIT.
WAITS = {None: [], "wait": [("WAIT", 1, 0)], "waitaof": [("WAIT", 1, 0), ("WAITAOF", 1, 1, 0)]}
# "doomed" is a list that is deleted again and again. Its elements are short, to be filled quickly.
LENGTH = {"hash": "HLEN", "zset": "ZCARD", "list": "LLEN", "stream": "XLEN", "doomed": "LLEN"}


def key_of(kind):
    """All have one slot, and so one primary."""
    return "__prefix__{q}" + kind


def member_of(number):
    return f"member:{number:012}"


def commands_that_add(kind, key, numbers, value):
    if kind == "stream":
        return [("XADD", key, "*", "field", value)] * len(numbers)
    name, words_of = {"hash": ("HSET", lambda number: (member_of(number), value)),
                      "zset": ("ZADD", lambda number: (number, member_of(number))),
                      "list": ("RPUSH", lambda _: (value,)),
                      "doomed": ("RPUSH", lambda number: (number,))}[kind]
    return [(name, key, *(word for number in numbers for word in words_of(number)))]


def prepare(group, work):
    """Makes the work's keys, or its large collection unless that is there."""
    for port, prefix in group.prefixes if work.made_by else ():
        name, key, *rest = work.made_by
        keys = [key.replace("__prefix__", prefix).replace("__rand_int__", f"{number:012}")
                for number in range(max(1, work.data.keys // len(group.prefixes)))]
        with kindred.Client(port, timeout=120.0) as client:
            for first in range(0, len(keys), FILLED_TOGETHER):
                _send(client, [(name, each, *rest) for each in keys[first:first + FILLED_TOGETHER]])
    if work.collection in LENGTH and _grow(group, work, work.data.elements):
        _settle(group, work)


def runs(work):
    return work.tool in TOOLS or work.words[:1] == ("LPOP",)


def full_load(group, work, seconds, rate):
    if work.tool == "latency":
        return _one_at_a_time(group, work, seconds)
    if work.tool == "bullmq":
        jobs = max(JOBS_MIN, round((rate or JOBS_PER_SECOND) * seconds))
        return _bullmq(group, jobs, *work.words[1:])
    pops_max = round(POPS_PER_SECOND_MAX * seconds * (1 + load.WARM_UP_SHARE))
    _grow(group, work, work.data.elements + pops_max)
    return load.full_load(group, work, seconds, rate)


def command_lines(group, work):
    if work.tool == "latency":
        words = " ".join(work.words).replace(work.data.value, "VALUE")
        return [f"{words}  # on one connection"]
    if work.tool == "bullmq":
        return [" ".join([f"node {COMPAT_TESTS.name}/{BULLMQ} PORT JOBS", *work.words[1:]])]
    return load.command_lines(group, work)


def _connect(group, work):
    """A client, and the work's key there."""
    port, prefix = group.endpoints[0]
    return kindred.Client(port, timeout=120.0), key_of(work.collection).replace("__prefix__", prefix)


def _send(client, commands):
    replies = client.pipeline(commands)
    for command, reply in zip(commands, replies):
        if isinstance(reply, kindred.ReplyError):
            raise load.LoadError(f"{reply}\n{command[0]} {command[1]}")
    return replies


def _grow(group, work, elements):
    """Returns whether it was shorter."""
    client, key = _connect(group, work)
    with client:
        (length,) = _send(client, [(LENGTH[work.collection], key)])
        for first in range(length, elements, FILLED_TOGETHER):
            numbers = range(first, min(first + FILLED_TOGETHER, elements))
            _send(client, commands_that_add(work.collection, key, numbers, work.data.value))
    return length < elements


def _settle(group, work):
    if work.data.filled_once:
        load.settle(group)


def _one_at_a_time(group, work, seconds):
    """A collection can be deleted only once, and takes seconds to fill. So a turn has one DEL,
    which counts as long enough."""
    prepare(group, work)
    _settle(group, work)  # an earlier DEL leaves work behind
    client, key = _connect(group, work)
    name, _, *rest = work.words
    times_ms, measured_seconds = [], 0.0
    with client:
        _send(client, [("SET", key + ":warm", 1), *WAITS[work.wait]])
        cpu_before = group.cpu_seconds()
        while measured_seconds < seconds:
            begun = time.perf_counter()
            reply, *_ = _send(client, [(name, key, *rest), *WAITS[work.wait]])
            times_ms.append((time.perf_counter() - begun) * 1000)
            measured_seconds += math.inf if name == "DEL" else times_ms[-1] / 1000
            if not reply:
                raise load.LoadError(f"the key is absent\n{name} {key}")
    median_ms = statistics.median(times_ms)
    return load.Figures(1000 / median_ms, median_ms, max(times_ms),
                        (group.cpu_seconds() - cpu_before) / len(times_ms) * 1e6, measured_seconds)


def _bullmq(group, jobs, *mode):
    """It tells no latencies. The servers' CPU time includes that for adding the jobs."""
    problem = install_node_modules()
    if problem:
        raise load.LoadError(problem)
    cpu_before = group.cpu_seconds()
    port = group.endpoints[0][0]
    done = subprocess.run(["node", COMPAT_TESTS / BULLMQ, str(port), str(jobs), *mode],
                          capture_output=True, text=True, check=False, timeout=600)
    if done.returncode != 0:
        raise load.LoadError(f"{done.stderr.strip()}\n{BULLMQ}")
    rate = float(done.stdout)
    return load.Figures(rate, 0, 0, (group.cpu_seconds() - cpu_before) / jobs * 1e6, jobs / rate)
