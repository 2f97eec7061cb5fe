"""What was measured, as Markdown: the table, the machine and the commands."""

import collections
import dataclasses
import datetime
import os
import platform
import shlex
import statistics
import subprocess
import sys
import tempfile
import time

import servers
from load import CONNECTIONS, VALUE_BYTES, Data, Figures, Work

SYNCS = 100


@dataclasses.dataclass(frozen=True)
class Ratio:
    """Of a row's two median rates, with the range of the ratios of single rounds."""
    value: float
    lowest: float
    highest: float

    def __str__(self):
        return f"{self.value:.2f} ({self.lowest:.2f}-{self.highest:.2f})"


class Results:
    """The figures of all rounds."""

    def __init__(self):
        self._full = collections.defaultdict(list)  # (server, work) -> [Figures]
        self._paced = collections.defaultdict(list)
        self._peak_mib = collections.defaultdict(list)  # (server, data) -> [MiB]
        self.commands = {}  # (server, work) -> command lines, server -> command line
        self.failures = {}  # (server, work) -> the first error, whose first line says what it is

    def add(self, server, work, full, paced, command_lines):
        """`paced` is None where there is no load at a given rate."""
        self._full[server, work].append(full)
        if paced:
            self._paced[server, work].append(paced)
        self.commands[server, work] = command_lines

    def add_group(self, server, data, peak_mib, command_line):
        self._peak_mib[server, data].append(peak_mib)
        self.commands[server] = command_line

    def full(self, server, work):
        return medians(self._full[server, work])

    def paced(self, server, work):
        rounds = self._paced[server, work]
        return medians(rounds) if rounds else None

    def ratio(self, row):
        ours, peer = (row.ours, row.work), (row.peer, row.peer_work)
        rounds = [a.rate / b.rate for a, b in zip(self._full[ours], self._full[peer])]
        return Ratio(self.full(*ours).rate / self.full(*peer).rate, min(rounds), max(rounds))

    def peak_mib(self, server, data):
        return statistics.median(self._peak_mib[server, data])

    def groups(self):
        """Each (server, data) that was started."""
        return list(self._peak_mib)

    def fail_unfinished(self, cells: list[tuple[str, Work]], rounds: int, reason: str) -> None:
        for cell in cells:
            if len(self._full[cell]) < rounds:
                self.failures.setdefault(cell, reason)

    def failure(self, row):
        return (self.failures.get((row.ours, row.work))
                or self.failures.get((row.peer, row.peer_work)))


def medians(figures):
    """Of each figure by itself."""
    return Figures(*(statistics.median(column) for column in
                     zip(*(dataclasses.astuple(one) for one in figures))))


# --- the table ------------------------------------------------------------------------------------

HEAD = ("what is measured", "peer", "pipeline", "Kindred, op/s", "peer, op/s", "ratio (rounds)",
        "target", "Kindred, p50 / p99 ms", "peer, p50 / p99 ms", "Kindred, p99 ms at half load",
        "peer, p99 ms at half load", "Kindred, CPU s / 1M op", "peer, CPU s / 1M op")


def markdown(rows, results, options, machine):
    usual = Data(options.keys)
    lines = [_heading(options), "",
             *table(HEAD, [_cells(row, results, usual) for row in rows]), "",
             *table(("servers", "peak memory of all their processes, MiB"),
                    [(with_data(servers.SERVERS[name][1], data, usual),
                      _memory(name, data, rows, results)) for name, data in results.groups()]),
             "", *(f"- {what}: {value}" for what, value in machine.items()), "",
             "The servers, and the loads at their shortest pipeline (redis-benchmark: one process "
             "for each server that clients connect to):", "", "```",
             *dict.fromkeys(results.commands[name] for name, _ in results.groups()),
             *_loads(rows, results), "```"]
    return "\n".join(lines)


def _heading(options):
    command = shlex.join(["tests/bench/compare.py", *sys.argv[1:]])
    today = datetime.date.today().isoformat()
    return (f"`{command}` (`make bench`), {today}: medians of {options.rounds} "
            f"round{'s' if options.rounds > 1 else ''}, {options.seconds:g} s a load, "
            f"{CONNECTIONS} connections, {VALUE_BYTES}-byte values, {options.keys:,} keys.")


def with_data(name, data, usual):
    """The heading says what the usual data is."""
    return name if data.keys == usual.keys else f"{name} ({data.keys:,} keys)"


def _cells(row, results, usual):
    peer = servers.SERVERS[row.peer][1]
    if row.peer == row.ours:
        peer = f"the same nodes, {row.peer_work.command}"
    names = (with_data(row.name, row.work.data, usual), peer, str(row.work.pipeline))
    failure = results.failure(row)
    if failure is None:
        return (*names, *_figures(row, results))
    what = failure.splitlines()[0].replace("|", "/")
    cells = (*names, "-", "-", f"**failed**: {what}", _verdict(row.target, 0))
    return (*cells, *["-"] * (len(HEAD) - len(cells)))


def _figures(row, results):
    ours, peer = results.full(row.ours, row.work), results.full(row.peer, row.peer_work)
    ours_half = results.paced(row.ours, row.work)
    peer_half = results.paced(row.peer, row.peer_work)
    ratio = results.ratio(row)
    return (f"{ours.rate:,.0f}", f"{peer.rate:,.0f}", str(ratio), _verdict(row.target, ratio.value),
            _latencies(ours) + _p99_verdict(row, ours, peer), _latencies(peer),
            _half(row.p99_target_ms, ours, ours_half), _half(None, peer, peer_half),
            f"{ours.cpu_s_per_million:.1f}", f"{peer.cpu_s_per_million:.1f}")


def _latencies(figures):
    return f"{figures.p50_ms:.2f} / {figures.p99_ms:.2f}" if figures.p99_ms else "-"


def _memory(server, data, rows, results):
    """The peak, and what it is of the peer's where that has a target."""
    text = f"{results.peak_mib(server, data):,.0f}"
    row = next((row for row in rows if row.ours == server and row.memory_target), None)
    if row is None or results.failure(row) or (row.peer, data) not in results.groups():
        return text
    ratio = results.peak_mib(server, data) / results.peak_mib(row.peer, data)
    verdict = "met" if ratio <= row.memory_target else "missed"
    return (f"{text}: {ratio:.2f} of {servers.SERVERS[row.peer][1]} "
            f"(at most {row.memory_target:g}: {verdict})")


def _verdict(target, ratio):
    return "-" if target is None else f"{target:g}, {'met' if ratio >= target else 'missed'}"


def _p99_verdict(row, ours, peer):
    if not row.p99_no_higher:
        return ""
    return f" (no higher than the peer's: {'met' if ours.p99_ms <= peer.p99_ms else 'missed'})"


def _half(p99_ms_max, full, paced):
    """The p99 under half of the load; says so when even that load was not kept up."""
    if paced is None:
        return "-"
    text = f"{paced.p99_ms:.2f}"
    if paced.rate < 0.95 * full.rate / 2:
        text += f" (held only {paced.rate:,.0f}/s)"
    if p99_ms_max is not None:
        text += f" (under {p99_ms_max:g}: {'met' if paced.p99_ms < p99_ms_max else 'missed'})"
    return text


def table(head, rows):
    return [f"| {' | '.join(cells)} |" for cells in [head, ["---"] * len(head), *rows]]


def _loads(rows, results):
    """Each command line once."""
    firsts = {}
    for row in rows:
        firsts.setdefault(row.name, row)
    return dict.fromkeys(line for row in firsts.values() if not results.failure(row)
                         for line in (*results.commands[row.ours, row.work],
                                      *results.commands[row.peer, row.peer_work]))


# --- the machine ----------------------------------------------------------------------------------


def machine():
    """What the figures depend on."""
    folder = tempfile.gettempdir()
    return {
        "machine": f"{_first('/proc/cpuinfo', 'model name')}, "
                   f"{len(os.sched_getaffinity(0))} cores, "
                   f"{int(_first('/proc/meminfo', 'MemTotal').split()[0]) / 2**20:.1f} GiB, "
                   f"{platform.system()} {platform.release()}",
        "disk": f"{_output('stat', '-f', '-c', '%T', folder)}, 4 KiB append + fdatasync "
                f"{_sync_us(folder):.0f} us (median of {SYNCS})",
        "peers": "; ".join(_output(peer, "--version")
                           for peer in (servers.PEER, servers.KVROCKS) if peer),
        "Kindred": f"{_output(servers.kindred.BINARY, '--version')}, "
                   f"commit {_output('git', 'describe', '--always', '--dirty') or 'unknown'}",
    }


def _first(path, name):
    with open(path, encoding="utf-8") as lines:
        return next((line.split(":", 1)[1].strip() for line in lines if line.startswith(name)),
                    "unknown")


def _output(*command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.stdout.strip()


def _sync_us(folder):
    """The figure on which every synced write rests."""
    times = []
    with tempfile.TemporaryFile(dir=folder) as file:
        for _ in range(SYNCS):
            begun = time.perf_counter()
            os.write(file.fileno(), bytes(4096))
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - begun)
    return statistics.median(times) * 1e6


# --- the document ---------------------------------------------------------------------------------


def check_marks(path, marks):
    """Before half an hour is spent on a table that has no place."""
    begin, end = marks
    text = path.read_text(encoding="utf-8")
    if not 0 <= text.find(begin) < text.find(end):
        sys.exit(f"{path} has no lines {begin} and {end}")


def write(path, tables, marks):
    begin, end = marks
    text = path.read_text(encoding="utf-8")
    before, after = text[:text.index(begin) + len(begin)], text[text.index(end):]
    path.write_text(f"{before}\n{tables}\n{after}", encoding="utf-8")
