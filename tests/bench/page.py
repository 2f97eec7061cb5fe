"""What `--write` puts into docs/benchmarks: narrow tables of the rows in published.py, and a chart.
The full report, with all columns and command lines, goes to the terminal (report.py)."""

import argparse
import dataclasses
import html
import math
import pathlib
import re

import published
import report
import servers
from load import Figures
from rows import ELEMENTS, KEYS, LARGE_KEYS, Row

MAIN_SECTION = "benchmark"  # also has the memory and the machine, and the chart shows it
# In the output of --version. The manual names only the versions.
BUILD_IDS = re.compile(r",? \(?commit [\w-]+\)?| (sha|build)=[\w:]+")


@dataclasses.dataclass
class Line:
    """The medians of one row of rows.py."""
    name: str
    ours: Figures
    peer: Figures
    ratio: report.Ratio
    baseline: str = None  # see published.Entry


def place(path: pathlib.Path, section: str) -> tuple[pathlib.Path, tuple[str, str]]:
    """The section's file, and the marks around it."""
    name, _ = SECTIONS[section]
    return (path.with_name(name or path.name),
            (f"<!-- {section}: begin -->", f"<!-- {section}: end -->"))


def write(path: pathlib.Path, rows: list[Row], results: report.Results,
          options: argparse.Namespace, machine: dict[str, str]) -> list[str]:
    """A section with a failed row stays as it is. Returns the names of those."""
    selected, unchanged = published.select(rows), []
    for section in dict.fromkeys(entry.section for entry in selected):
        shown = {entry: row for entry, row in selected.items() if entry.section == section}
        if any(map(results.failure, shown.values())):
            unchanged.append(section)
            continue
        lines = [_line(entry, row, results) for entry, row in shown.items()]
        _, tables = SECTIONS[section]
        if section == MAIN_SECTION:
            first, *_ = shown.values()
            text = _blocks(tables(lines), "### Memory", _peaks(first, results), _source(options),
                           _setup(machine))
            path.with_suffix(".svg").write_text(chart(lines), encoding="utf-8")
        else:
            text = _blocks(tables(lines), _source(options))
        file, marks = place(path, section)
        report.write(file, text, marks)
    return unchanged


def _line(entry: published.Entry, row: Row, results: report.Results) -> Line:
    return Line(entry.title.format(data=row.work.data), results.full(row.ours, row.work),
                results.full(row.peer, row.peer_work), results.ratio(row), entry.baseline)


def _source(options: argparse.Namespace) -> str:
    flags = f"--published --rounds {options.rounds} --seconds {options.seconds:g}"
    if options.large:
        flags += " --large"
    if options.keys != (LARGE_KEYS if options.large else KEYS):
        flags += f" --keys {options.keys}"
    if options.elements != ELEMENTS:
        flags += f" --elements {options.elements}"
    return f"Measured with `tests/bench/compare.py {flags}`."


def _setup(machine: dict[str, str]) -> str:
    return "\n".join(f"- {what}: {BUILD_IDS.sub('', value)}" for what, value in machine.items())


def _main_tables(lines: list[Line]) -> str:
    absolute = [line for line in lines if not line.baseline]
    return _blocks(rates(absolute), "### Latency and CPU time at full load", _latencies(absolute),
                   "### Relative to another load",
                   _relative_rates([line for line in lines if line.baseline]))


def _rates_and_latencies(lines: list[Line]) -> str:
    return _blocks(rates(lines), _latencies(lines))


def _relative_rates(lines: list[Line]) -> str:
    return _table(("load on three nodes", "baseline", "relative rate (range)"),
                  [(line.name, line.baseline, str(line.ratio)) for line in lines])


def rates(lines):
    return _table(("load", "Kindred, op/s", "peer, op/s", "ratio (range)"),
                  [(line.name, _rate(line.ours), _rate(line.peer), str(line.ratio))
                   for line in lines])


def costs(lines):
    return _table(("load", "baseline", "relative rate (range)", "relative CPU time"),
                  [(line.name, line.baseline, str(line.ratio),
                    f"{line.ours.cpu_s_per_million / line.peer.cpu_s_per_million:.1f}")
                   for line in lines])


def _latencies(lines):
    def latency(figures):
        return f"{figures.p50_ms:.2f} / {figures.p99_ms:.2f}"

    def cpu(figures):
        return f"{figures.cpu_s_per_million:.1f}"

    return _table(("load", "Kindred, p50 / p99 ms", "peer", "Kindred, CPU µs/op", "peer"),
                  [(line.name, latency(line.ours), latency(line.peer), cpu(line.ours),
                    cpu(line.peer)) for line in lines])


def _peaks(row: Row, results: report.Results) -> str:
    return _table(("servers", "peak memory, MiB"),
                  [(servers.SERVERS[name][1], f"{results.peak_mib(name, row.work.data):,.0f}")
                   for name in (row.ours, row.peer)])


def _rate(figures):
    return f"{figures.rate:,.0f}"


def _table(head, rows):
    return "\n".join(report.table(head, rows))


def _blocks(*texts):
    return "\n\n".join(texts)


def chart(lines):
    """An SVG with a bar for each ratio to another store, and a whisker for its range."""
    lines = [line for line in lines if not line.baseline]
    left, width, top, step = 560, 320, 40, 22
    bottom = top + step * len(lines)
    most = math.ceil(max(line.ratio.highest for line in lines))

    def x(ratio):
        return round(left + width * ratio / most)

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {left + width + 20} '
             f'{bottom + 28}" font-family="sans-serif" font-size="12" text-anchor="end">',
             '<rect width="100%" height="100%" fill="white"/>',
             f'<text x="{left + width}" y="24" font-size="14" font-weight="bold">'
             "Kindred's throughput relative to its peer (1 = equal, more is faster)</text>"]
    for number, line in enumerate(lines):
        y, ratio = top + step * number + step // 2, line.ratio.value
        parts += [f'<text x="{left - 8}" y="{y + 4}">{html.escape(line.name)}</text>',
                  f'<path d="M{left} {y}H{x(ratio)}" stroke-width="14" '
                  f'stroke="{"#6aa5d9" if ratio >= 1 else "#eeb06b"}"/>',
                  f'<path d="M{x(line.ratio.lowest)} {y}H{x(line.ratio.highest)}" stroke="#333"/>']
    for ratio in (half / 2 for half in range(2 * most + 1)):
        parts += [f'<path d="M{x(ratio)} {top}V{bottom}" stroke="black" '
                  f'opacity="{0.8 if ratio == 1 else 0.15}"/>',
                  f'<text x="{x(ratio)}" y="{bottom + 16}" text-anchor="middle">{ratio:g}</text>']
    return "\n".join([*parts, "</svg>\n"])


# By the name in their marks: the page, unless it is the one that --write names, and its tables.
SECTIONS = {
    MAIN_SECTION: (None, _main_tables),
    "atomic commands": (None, costs),
    "more nodes": (None, costs),
    "full cache": (None, rates),
    "collections": (None, rates),
    "documents": (None, _relative_rates),
    "pipelines": ("pipelines.md", rates),
    "cold keys": ("large-data.md", _rates_and_latencies),
    "benchmark of many keys": ("large-data.md", rates),
}
