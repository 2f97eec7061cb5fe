#!/usr/bin/env python3
"""Times every command beside a peer, and prints the worst ratio first. The method is in
docs/benchmarks/commands.md. PEER in the environment names a Redis 8 server, and KVROCKS a Kvrocks
server. All is on the loopback address, and is gone when the script ends."""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import pathlib
import re
import sys
import time
from statistics import median

sys.dont_write_bytecode = True
import command_chart  # noqa: E402
import servers  # noqa: E402
from command_rows import FAMILIES  # noqa: E402
from command_runner import CommandTable, Connection, Cost, RowError, Run, Side  # noqa: E402
from servers import kindred  # noqa: E402

TURNS = 3
DEPTH = 16  # rounds in a pipeline
# A pipeline saves nothing that matters on a round that takes more CPU time than this.
PIPELINED_SECONDS_MAX = 0.002
# The first round of a row only warms up, unless it takes more CPU time than this. Then it is the
# only one. On cold data such a round has read the whole key, so a second one would not be cold.
SLOW_SECONDS, SLOW_COLD_SECONDS = 0.25, 0.005
# Of each small key. A cold row ends when it has used each copy once.
COPIES, COLD_COPIES = 16, 128
RATIO_MAX = 5
CPU_SECONDS_MIN = 1e-7  # what is left after the idle load can be zero or less
CACHE_BYTES = 256 << 20
# Scripts refuse these without the flag "noscript", or undo them when they end.
PLAIN_ONLY = ("SELECT", "SIBLINGS", "WITH")

# `piped` is the CPU time of a round in a pipeline, or None.
Figures = collections.namedtuple("Figures", "cpu piped latency")


@dataclasses.dataclass
class Result:
    name: str
    ours: Figures = None
    peer: Figures = None
    error: str = ""  # Kindred's if `ours` is None, else the peer's

    def ratio(self, figure):
        ours, peer = (getattr(side, figure, None) for side in (self.ours, self.peer))
        return ours and peer and ours / peer

    @property
    def family(self):
        return self.name.partition(":")[0].partition(" ")[2]

    @property
    def worst(self):
        return max(self.ratio("cpu") or 0, self.ratio("piped") or 0)


def parse_options(arguments=None):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", metavar="REGEX",
                        help='the rows whose name matches, as in "^large hash: HSET|zpop"')
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=1)
    parser.add_argument("--port", choices=("standalone", "cluster"), default="standalone")
    parser.add_argument("--via", choices=("plain", "script", "multi"), default="plain",
                        help="sends each step as it is, in a script, or in a transaction")
    parser.add_argument("--cold", action="store_true", help="restarts the servers before each row")
    parser.add_argument("--peer", choices=("redis", "kvrocks", "none"),
                        help="default: redis, and kvrocks with --cold")
    parser.add_argument("--small", type=int, default=100, help="elements; at least 100")
    parser.add_argument("--large", type=int, default=100_000, help="elements; at least 100")
    parser.add_argument("--ms", type=float, default=50, help="for each row on each side")
    parser.add_argument("--chart", type=pathlib.Path, metavar="FILE", help="draws the ratios, as SVG")
    parser.add_argument("--list", action="store_true", help="only prints the names of the rows")
    options = parser.parse_args(arguments)
    options.peer = options.peer or ("kvrocks" if options.cold else "redis")
    if options.nodes > 1 and (options.cold or options.peer == "kvrocks"):
        parser.error("cold data and Kvrocks are measured on one node")
    if options.cold and options.peer == "redis":
        parser.error("Redis has no cold data")
    if options.peer == "kvrocks" and not servers.KVROCKS:
        parser.error("KVROCKS has to name a Kvrocks server")
    if min(options.small, options.large) < 100:
        parser.error("a key needs at least 100 elements")
    try:
        options.only = re.compile(options.only, re.IGNORECASE)
    except re.error as error:
        parser.error(f"--only: {error}")
    return options


def command_table():
    with kindred.temporary_directory() as folder:
        with servers.kindred_one(folder, 0).servers[0].client() as client:
            return CommandTable(client)


def can_be_sent(row, via, table):
    """What a script may not call, such as MULTI or SUBSCRIBE, has no place in a transaction."""
    return via == "plain" or not row.peer and not any(
        "noscript" in table.flags_of(words) or words[0] in PLAIN_ONLY for words in row.commands)


def chosen_rows(options, table):
    """Yields each family and size, with its rows by name."""
    for family, size in itertools.product(FAMILIES, ("small", "large")):
        rows = {f"{size} {family.name}: {row.name}": row for row in family.rows
                if row.has_size(size) and row.port in ("", options.port)
                and can_be_sent(row, options.via, table) and (row.fixtures or not options.cold)}
        if rows := {name: row for name, row in rows.items() if options.only.search(name)}:
            yield family, size, rows


def tags_of(node):
    """Yields the hash tags whose primary this node is, as a cluster client sends it only those."""
    with Connection(node.cluster_port) as client:
        ranges = [(first, last) for first, last, primary, *_ in client("CLUSTER", "SLOTS")
                  if primary[1] == node.cluster_port]
        for tag in itertools.count():
            slot = client("CLUSTER", "KEYSLOT", tag)
            if any(first <= slot <= last for first, last in ranges):
                yield tag


def start_sides(folder, options, table, n, copies):
    start = servers.kindred_one if options.nodes == 1 else servers.kindred_three
    ours = start(folder, 0, "--cache-bytes", CACHE_BYTES)
    if options.port == "cluster":
        ports = [ours.servers[0].cluster_port]
        prefixes = [f"{{{tag}}}:" for tag in itertools.islice(tags_of(ours.servers[0]), copies)]
    else:
        ports = [node.port for node in ours.servers]
        prefixes = [f"app{copy}:" for copy in range(copies)]
    sides = [Side(ours, ports, prefixes, n, table, [node.http_port for node in ours.servers])]
    if options.peer == "none":
        return sides
    after_writes = ()
    if options.peer == "kvrocks":
        peer = servers.kvrocks(folder, 0, "--rocksdb.write_options.sync", "yes")
    elif options.nodes == 1:
        peer = servers.redis_always(folder, 0)
    else:
        peer = servers.redis_replicated(folder, 0)
        # Without the WAIT, a replica reports its sync up to a second late.
        after_writes = (("WAIT", 1, 0), ("WAITAOF", 1, 1, 0))
    return [*sides, Side(peer, [peer.servers[0].port], prefixes, n, table, (), after_writes)]


def take_turns(runs, turns, seconds, work):
    """The median Cost of each run. Slow rounds get fewer turns."""
    costs, spent = [], 0
    while not costs or len(costs) < turns and spent < 2 * seconds * len(runs):
        costs.append([work(run, seconds / turns) for run in runs])
        spent += sum(cost.cpu for cost in costs[-1])
    return [Cost(max(median(cost.cpu for cost in side), CPU_SECONDS_MIN),
                 median(cost.latency or 0 for cost in side)) for side in zip(*costs)]


def measure(runs, firsts, options):
    """The Figures of each run. `firsts` has the Cost of their first rounds."""
    seconds = options.ms / 1000 / 2
    slow = SLOW_COLD_SECONDS if options.cold else max(SLOW_SECONDS, 10 * seconds)
    if max(cost.cpu for cost in firsts) > slow:
        return [Figures(max(cost.cpu, CPU_SECONDS_MIN), None, cost.latency) for cost in firsts]
    turns, rounds_max = (1, COLD_COPIES // 2 - 1) if options.cold else (TURNS, sys.maxsize)
    single = take_turns(runs, turns, seconds, lambda run, each: run.one_at_a_time(each, rounds_max))
    piped = [Cost(None, None)] * len(runs)
    if runs[0].can_be_pipelined and max(cost.cpu for cost in single) < PIPELINED_SECONDS_MAX:
        piped = take_turns(runs, turns, seconds,
                           lambda run, each: run.pipelined(each, rounds_max, DEPTH))
    return [Figures(one.cpu, many.cpu, one.latency) for one, many in zip(single, piped)]


def result_of(name, row, sides, options):
    """A peer that refuses the row is left out."""
    result, runs, firsts = Result(name), [], []
    with contextlib.ExitStack() as stack:
        try:
            for side in sides:
                run = stack.enter_context(Run(side, row, options.via))
                try:
                    run.start(options.cold)
                    firsts.append(run.one_at_a_time(0, 1))
                    runs.append(run)
                except RowError as error:
                    if not runs:
                        raise
                    result.error = str(error)
            result.ours, result.peer, *_ = *measure(runs, firsts, options), None
            for run in runs:
                run.finish()
        except RowError as error:
            return Result(name, error=str(error))
    return result


def sweep(options, table):
    for family, size, rows in chosen_rows(options, table):
        begun = time.monotonic()
        copies = COLD_COPIES if options.cold else COPIES
        with kindred.temporary_directory() as folder:
            sides = start_sides(folder, options, table, getattr(options, size),
                                1 if size == "large" or family.whole_database else copies)
            for side in sides:
                side.measure_idle_load()
            for name, row in rows.items():
                yield result_of(name, row, sides, options)
        print(f"{size} {family.name}: {len(rows)} rows in {time.monotonic() - begun:.1f} s",
              file=sys.stderr)


def line_of(result):
    def number(value, scale=1):
        return "-" if value is None else f"{value * scale:,.{int(value * scale < 100)}f}"

    cells = [f"{number(result.ratio(figure)):>7}"
             + "".join(f"{number(getattr(side, figure, None), 1e6):>10}"
                       for side in (result.ours, result.peer)) for figure in Figures._fields]
    return " |".join([*cells, f" {result.name}"])


def report(results):
    titles = ("CPU µs, one at a time", f"CPU µs, pipelines of {DEPTH}", "median latency, µs")
    yield " |".join(f"{title:>27}" for title in titles) + " |"
    yield " |".join([f"{'ratio':>7}{'Kindred':>10}{'peer':>10}"] * len(titles)) + " | row"
    measured = [result for result in results if result.ours]
    for result in sorted(measured, key=lambda result: (result.worst, result.ours.cpu), reverse=True):
        yield line_of(result) + (f"  (peer: {result.error[:30]})" if result.error else "")
    yield ""
    for title, ratios in (("one at a time", [result.ratio("cpu") for result in measured]),
                          ("in pipelines", [result.ratio("piped") for result in measured]),
                          ("the worse of both", [result.worst for result in measured])):
        if ratios := list(filter(None, ratios)):
            yield (f"CPU, {title}: median {median(ratios):.2f}, and over {RATIO_MAX} in "
                   f"{sum(ratio > RATIO_MAX for ratio in ratios)} of {len(ratios)} rows")
    yield f"Rows without a peer: {sum(not result.peer for result in measured)}"
    yield from (f"FAILED {result.name}: {result.error}" for result in results if not result.ours)


def chart(results: list[Result], options: argparse.Namespace) -> str:
    ratios = collections.defaultdict(lambda: {way: [] for way in command_chart.COLOURS})
    for result in results:
        for way, figure in zip(command_chart.COLOURS, ("cpu", "piped")):
            if ratio := result.ratio(figure):
                ratios[result.family][way].append(ratio)
    peer = options.peer.capitalize()
    sides = f"one node beside {peer}" if options.nodes == 1 else f"three nodes beside three {peer} servers"
    return command_chart.chart(f"CPU time of each command, {sides} (1 = equal, less is better)", ratios)


def main():
    options, table = parse_options(), command_table()
    names = [name for *_, rows in chosen_rows(options, table) for name in rows]
    if not names:
        sys.exit("error: no row matches --only")
    if options.list:
        print(*names, sep="\n")
        return
    if options.peer == "redis" and options.nodes > 1 and not servers.peer_has_waitaof():
        sys.exit("error: three nodes need a PEER that has WAITAOF")
    results = list(sweep(options, table))
    print(*report(results), sep="\n")
    if options.chart:
        options.chart.write_text(chart(results, options), encoding="utf-8")
    sys.exit(not all(result.ours for result in results))


if __name__ == "__main__":
    main()
