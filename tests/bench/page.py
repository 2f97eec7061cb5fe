"""What `--write` puts into docs/benchmarks/performance.md: narrow tables and a chart. The full report, with
all columns and command lines, goes to the terminal (report.py)."""

import dataclasses
import html
import math
import re

import report
import servers
from load import Data, Figures

COLLECTION_MARKS = ("<!-- collections: begin -->", "<!-- collections: end -->")
OWN_MARKS = ("<!-- beside itself: begin -->", "<!-- beside itself: end -->")
DOCUMENT_MARKS = ("<!-- documents: begin -->", "<!-- documents: end -->")
PIPELINE_MARKS = ("<!-- pipelines: begin -->", "<!-- pipelines: end -->")
PIPELINE_PAGE = "pipelines.md"  # beside the page that is written
COLD_MARKS = ("<!-- cold keys: begin -->", "<!-- cold keys: end -->")
LARGE_PAGE = "large-data.md"  # likewise
# In the output of --version. The manual names only the versions.
BUILD_IDS = re.compile(r",? \(?commit [\w-]+\)?| (sha|build)=[\w:]+")


@dataclasses.dataclass
class Line:
    """The medians of one row of rows.py."""
    name: str
    ours: Figures
    peer: Figures
    ratio: report.Ratio
    baseline: str = None  # what the peer is, if it is Kindred, too


def marks(path, options):
    """(file, marks) of each place that is written."""
    if options.large:
        return [(path.with_name(LARGE_PAGE), report.LARGE_MARKS)]
    return [(path, report.MARKS), (path, COLLECTION_MARKS), (path, DOCUMENT_MARKS),
            (path, OWN_MARKS), (path.with_name(LARGE_PAGE), COLD_MARKS),
            (path.with_name(PIPELINE_PAGE), PIPELINE_MARKS)]


def write(path, rows, results, options, machine):
    usual = Data(options.keys)
    lines = [_line(row, results, usual) for row in rows]
    memory = {report.with_data(servers.SERVERS[name][1], data, usual): results.peak_mib(name, data)
              for name, data in results.groups() if not data.elements}
    source = _source(options)
    setup = "\n".join(f"- {what}: {BUILD_IDS.sub('', value)}" for what, value in machine.items())
    if options.large:
        report.write(path.with_name(LARGE_PAGE),
                     _blocks(rates(lines), peaks(memory), source, setup), report.LARGE_MARKS)
        return
    sections = ("collections", "pipelines", "beside itself", "cold keys")
    plain = [line for line in lines if not line.name.startswith(sections)]
    collections, pipelines, own, cold = (_section(lines, name) for name in sections)
    documents = [line for line in collections if line.name.startswith(("JSON.", "BF."))]
    collections = [line for line in collections if not line.baseline]
    report.write(path.with_name(PIPELINE_PAGE), _blocks(rates(pipelines), source), PIPELINE_MARKS)
    if cold:  # they need Kvrocks
        report.write(path.with_name(LARGE_PAGE), _blocks(rates(cold), _latencies(cold), source),
                     COLD_MARKS)
    report.write(path, _blocks(costs(own), source), OWN_MARKS)
    report.write(path, _blocks(main_tables(plain, memory), source, setup), report.MARKS)
    report.write(path, _blocks(rates(collections), source), COLLECTION_MARKS)
    report.write(path, _blocks(costs(documents), source), DOCUMENT_MARKS)
    path.with_suffix(".svg").write_text(chart(plain), encoding="utf-8")


def _section(lines, name):
    return [dataclasses.replace(line, name=line.name.split(", ", 1)[1].split(";")[0])
            for line in lines if line.name.startswith(name)]


def _line(row, results, usual):
    ours, peer = (row.ours, row.work), (row.peer, row.peer_work)
    name = report.with_data(row.name, row.work.data, usual)
    if row.work.pipeline > 1:
        name += f", pipeline {row.work.pipeline}"
    line = Line(name, results.full(*ours), results.full(*peer), results.ratio(row))
    if row.peer == row.ours:
        line.baseline = row.peer_work.command
    elif row.peer.startswith("kindred"):
        line.baseline = servers.SERVERS[row.peer][1]
    return line


def _source(options):
    large = " --large" if options.large else ""
    return (f"Measured with `tests/bench/compare.py{large} --rounds {options.rounds} "
            f"--seconds {options.seconds:g} --keys {options.keys}`.")


def main_tables(lines, memory):
    others = [line for line in lines if not line.baseline]
    return _blocks(
        rates(others),
        "### Latency and CPU time at full load",
        _latencies([line for line in others if line.name.startswith(("one node", "three nodes"))]),
        "### Hot keys, scripts and atomic commands",
        _table(("load on three nodes", "op/s", "baseline", "baseline, op/s", "ratio (range)"),
               [(line.name.removeprefix("hot keys and scripts, "), _rate(line.ours), line.baseline,
                 _rate(line.peer), str(line.ratio)) for line in lines if line.baseline]),
        "### Memory", peaks(memory))


def rates(lines):
    return _table(("load", "Kindred, op/s", "peer, op/s", "ratio (range)"),
                  [(line.name, _rate(line.ours), _rate(line.peer), str(line.ratio))
                   for line in lines])


def costs(lines):
    return _table(("load", "op/s", "baseline, op/s", "ratio (range)", "CPU time for each, ratio"),
                  [(line.name, _rate(line.ours), _rate(line.peer), str(line.ratio),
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


def peaks(memory):
    return _table(("servers", "peak memory, MiB"),
                  [(name, f"{mib:,.0f}") for name, mib in memory.items()])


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
