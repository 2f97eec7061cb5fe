#!/usr/bin/python3
"""`make bench`: Kindred beside Redis, on this machine, in turn. docs/benchmarks/benchmarking.md says more.
PEER in the environment names another Redis or Valkey server than `redis-server`. KVROCKS names a
Kvrocks server, and adds the rows that compare with it.

In each round every group of servers is started anew and filled when its first row comes; those with
much data are filled once for all rounds. Row by row (rows.py), Kindred and its peer take turns of a
second or so, until each has been measured for --seconds. The table holds the median rates of the
rounds, and their quotient. A row with an error reply is shown as failed, and the exit status is
then 1. An interrupted run still reports the rows that it has finished.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import cache_load  # noqa: E402  (the path has to be set first)
import cold_load  # noqa: E402
import collection_load  # noqa: E402
import load  # noqa: E402
import page  # noqa: E402
import pipeline_load  # noqa: E402
import published  # noqa: E402
import report  # noqa: E402
import rows as all_rows  # noqa: E402
import servers  # noqa: E402
import transaction_load  # noqa: E402
import wide_read_load  # noqa: E402
from rows import ELEMENTS, KEYS, LARGE_KEYS  # noqa: E402
from servers import kindred  # noqa: E402

TURNS = 4  # of each side in a row of a round: the machine's speed changes while it is measured
TURNS_MAX = 40  # a load whose turns have not filled its time by then has failed
TURN_MARGIN = 1.05  # some tools take a count of requests, so their turns can end early
PUBLISHED_SECONDS_MIN = 5.0  # of each side of a ratio, in each round
# What a server or a load generator that fails can raise.
FAILURES = (load.LoadError, AssertionError, OSError, subprocess.SubprocessError, kindred.ReplyError)
BEGUN = time.monotonic()
QUICK = {"rounds": 1, "seconds": 0.2, "turns": 2, "keys": 3000, "elements": 3000}


def compared(rows):
    """Lists of (server, work) that take turns, nothing twice. Rows that follow one another and
    have a side in common are in one list, so that all of them take turns with it."""
    steps, measured = [], set()
    for row in rows:
        pair = ((row.ours, row.work), (row.peer, row.peer_work))
        cells = [cell for cell in pair if cell not in measured]
        measured.update(cells)
        if steps and any(cell in steps[-1] for cell in pair):
            steps[-1] += cells
        elif cells:
            steps.append(cells)
    return steps


def take_turns(cells, run, failures, turns=TURNS, seconds=0.0):
    """Calls run(cell, its last rate or None) in the order A B B A A B B A, and returns the medians
    of the figures by cell. All take further turns while one has been measured for less than
    `seconds`. A cell that fails is put into `failures`, and is not run again."""
    figures = {cell: [] for cell in cells}

    def too_short():
        return [cell for cell in cells
                if cell not in failures and sum(each.seconds for each in figures[cell]) < seconds]

    for turn in range(TURNS_MAX):
        if turn >= turns and not too_short():
            break
        for cell in cells[::-1] if turn % 2 else cells:
            if cell not in failures:
                with _noting_failure([cell], failures):
                    figures[cell].append(run(cell, figures[cell][-1].rate if turn else None))
    failures.update(dict.fromkeys(too_short(), f"{TURNS_MAX} turns took less than {seconds:g} s"))
    return {cell: report.medians(figures[cell]) for cell in cells if cell not in failures}


def passes(rows, rounds, fill_once=False):
    """(rows with the same data, how many rounds they are measured on the same servers)."""
    for data in dict.fromkeys(row.work.data for row in rows):
        same = [row for row in rows if row.work.data == data]
        yield from [(same, rounds)] if fill_once or data.filled_once else [(same, 1)] * rounds


def measure(rows, rounds, options, results):
    """One pass. A group of servers is there from its first load to its last, so that the others do
    not share the machine with more than they are compared with."""
    data = rows[0].work.data
    steps = compared(rows)
    last_step = {server: cells for cells in steps for server, _ in cells}
    groups = {}
    with kindred.temporary_directory() as folder:
        for cells in steps:
            with _noting_failure(cells, results.failures), _logs_when_it_fails(folder, cells):
                for server in dict.fromkeys(server for server, _ in cells if server not in groups):
                    groups[server] = _start(server, folder, data)
                for server, work in cells:
                    collection_load.prepare(groups[server], work)
                for _ in range(rounds):
                    _measure_step(cells, groups, options, results)
            for server in [server for server in groups if last_step[server] is cells]:
                its_cells = [cell for step in steps for cell in step if cell[0] == server]
                with _noting_failure(its_cells, results.failures):
                    group = groups[server]
                    results.add_group(server, data, group.end(), group.command_line)


def measure_all(rows: list[all_rows.Row], options: argparse.Namespace) -> report.Results:
    results = report.Results()
    planned = list(passes(rows, options.rounds, options.published))
    try:
        for number, (same, rounds) in enumerate(planned, 1):
            data = same[0].work.data
            _tell(f"pass {number} of {len(planned)}: {data.keys:,} keys, {data.value_bytes:,} B")
            measure(same, rounds, options, results)
    except KeyboardInterrupt:
        results.fail_unfinished(sum(compared(rows), []), options.rounds, "interrupted")
    return results


def _tool_of(work):
    tools = (cache_load, cold_load, collection_load, pipeline_load, transaction_load, wide_read_load)
    return next((tool for tool in tools if tool.runs(work)), load)


def _measure_step(cells, groups, options, results):
    # A full cache takes as long to reach its steady state as a whole round does.
    turns = 1 if all(cache_load.runs(work) for _, work in cells) else options.turns
    turn_seconds = options.seconds / turns * TURN_MARGIN
    seconds_min = 0.0 if options.quick else options.seconds

    def run(cell, rate):
        server, work = cell
        return _tool_of(work).full_load(groups[server], work, turn_seconds, rate)

    for cell, full in take_turns(cells, run, results.failures, turns, seconds_min).items():
        server, work = cell
        with _noting_failure([cell], results.failures):
            paced = None
            if not options.published:
                paced = load.paced_load(groups[server], work, options.seconds, full.rate / 2)
            lines = _tool_of(work).command_lines(groups[server], work)
            results.add(server, work, full, paced, lines)
            half = f", p99 {paced.p99_ms:.2f} ms at half of it" if paced else ""
            _tell(f"  {server}, {work.command}, pipeline {work.pipeline}: {full.rate:,.0f}/s{half}")


def _start(server, folder, data):
    folder = os.path.join(folder, server)
    os.mkdir(folder)
    start, _ = servers.SERVERS[server]
    group = start(folder, data.keys)
    try:
        load.fill(group, data)
    except FAILURES:
        group.end()  # or it would share the machine with the next rows
        raise
    if data.filled_once:
        load.settle(group)
    return group


def _tell(text):
    print(f"{time.monotonic() - BEGUN:5.0f} s  {text}", file=sys.stderr, flush=True)


@contextlib.contextmanager
def _noting_failure(cells, failures):
    try:
        yield
    except FAILURES as error:
        for cell in cells:
            failures.setdefault(cell, str(error) or repr(error))
        _tell(f"  FAILED: {error}")


@contextlib.contextmanager
def _logs_when_it_fails(folder, cells):
    try:
        yield
    except FAILURES:
        for log in sorted({log for server, _ in cells
                           for log in pathlib.Path(folder, server).glob("*.log")}):
            print(f"{log.name}:", *log.read_text(errors="replace").splitlines()[-15:], sep="\n  ",
                  file=sys.stderr)
        raise


def parse_options(arguments=None):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="default: 5")
    parser.add_argument("--seconds", type=float, default=PUBLISHED_SECONDS_MIN,
                        help="for which each side of a row is measured in each round, without "
                             "warming up (default: %(default)g)")
    parser.add_argument("--large", action="store_true",
                        help="many keys instead: in memory, and ten times the cache")
    parser.add_argument("--keys", type=int,
                        help=f"default: {KEYS}, and {LARGE_KEYS} with --large")
    parser.add_argument("--elements", type=int, default=ELEMENTS,
                        help=f"of each large collection (default: {ELEMENTS})")
    parser.add_argument("--only", metavar="TEXT", default="",
                        help="just rows with TEXT in their name, as in --only 'one node, GET' or "
                             "--only collections")
    parser.add_argument("--published", action="store_true",
                        help="just the rows of the manual (published.py), without the half load, on "
                             "servers that are filled once; --only then selects whole tables")
    parser.add_argument("--write", metavar="FILE", type=pathlib.Path,
                        help="like --published, and update the tables of this page and of those "
                             "beside it, and the chart")
    parser.add_argument("--quick", action="store_true",
                        help="one short round that only shows that everything works")
    parser.set_defaults(turns=TURNS)
    options = parser.parse_args(arguments)
    options.keys = options.keys or (LARGE_KEYS if options.large else KEYS)
    if options.quick:
        vars(options).update(QUICK)
    options.published |= bool(options.write)
    if options.published and options.quick:
        parser.error("--quick goes with neither --write nor --published")
    if options.write and options.seconds < PUBLISHED_SECONDS_MIN:
        parser.error(f"--write needs --seconds {PUBLISHED_SECONDS_MIN:g} or more")
    if options.write:
        for section in page.SECTIONS:
            report.check_marks(*page.place(options.write, section))
    return options


def chosen_rows(options):
    for name, path in (("PEER", servers.PEER), ("KVROCKS", servers.KVROCKS)):
        if path and shutil.which(path) is None:
            sys.exit(f"{name}: there is no executable {path}")
    if options.large:
        rows = all_rows.large(options.keys)
    else:
        wait = "waitaof" if servers.peer_has_waitaof() else "wait"
        if options.write and wait != "waitaof":
            sys.exit("--write needs a PEER with WAITAOF, such as Valkey")
        rows = [*all_rows.usual(options.keys, wait, options.quick, bool(servers.KVROCKS)),
                *all_rows.collections(options.keys, options.elements, wait, options.quick),
                *all_rows.pipelines(options.keys, options.quick),
                *all_rows.feature_costs(options.keys, wait, options.quick)]
    if options.published:
        rows = list(published.select(list(rows), options.only).values())
    else:
        rows = [row for row in rows if options.only in row.name]
    if not rows:
        sys.exit(f"no row has '{options.only}' in its name")
    return rows


def main():
    # A SIGTERM, too, must end the servers that were started here; Ctrl-C does so anyway.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    options = parse_options()
    rows = chosen_rows(options)
    for path in (kindred.BINARY, load.GENERATOR, servers.PLAIN_STORE):
        if not os.access(path, os.X_OK):
            sys.exit(f"there is no executable {path}; `make bench` builds it")
    machine = report.machine()
    results = measure_all(rows, options)
    print(report.markdown(rows, results, options, machine), flush=True)
    if options.write:
        for section in page.write(options.write, rows, results, options, machine):
            _tell(f"the section '{section}' keeps its old figures")
    failed = [row.name for row in rows if results.failure(row)]
    if failed:
        sys.exit("\n  ".join(["error: these rows have failed:", *failed]))
    if options.quick:
        print("Everything was answered and measured. The figures of so short a run mean nothing.")


if __name__ == "__main__":
    main()
