#!/usr/bin/env python3
"""Loads with the shapes of production caches, each at its fixed rate, on three Kindred nodes and
on a Redis or Valkey (PEER) with two replicas whose writes wait as Kindred's do.

The shapes are from the statistics that Twitter published with its cache traces, under CC BY 4.0:
stat/2020Mar.md in https://github.com/twitter/cache-trace. The requests are synthetic.
"""

import argparse
import dataclasses
import json
import math
import pathlib
import subprocess
import sys

import load
import page
import report
import servers
from servers import kindred

MARKS = ("<!-- production caches: begin -->", "<!-- production caches: end -->")
KEY_DIGITS = 12
KEY = "__prefix____rand_int__"
FILL_BATCH_BYTES = 65_536
HOUR, DAY = 3600, 86_400
# Memcached's operations. `gets` counts as get.
COMMANDS = {"get": f"GET {KEY}", "delete": f"DEL {KEY}", "set": f"SET {KEY} __value__ EX {{}}",
            "add": f"SET {KEY} __value__ NX EX {{}}", "cas": f"SET {KEY} __value__ XX EX {{}}"}


@dataclasses.dataclass
class Shape:
    key_bytes: int
    value_bytes: int
    rate: int
    working_set_mb: int
    zipf: float
    operations: dict[str, float]  # shares
    ttls: dict[int, float]  # seconds, and their shares
    new_keys: bool = False  # most keys are used only once

    def mix(self, operations: dict[str, float]) -> list[str]:
        return [f"--mix={share * ttl_share} {COMMANDS[name].format(ttl)}"
                for name, share in operations.items() for ttl, ttl_share in self.ttls.items()]


SHAPES = {
    12: Shape(44, 1030, 4360, 986, 0.3048, {"set": .8, "get": .2}, {300: 1}, new_keys=True),
    14: Shape(96, 414, 5810, 8732, 1.2959, {"get": .65, "delete": .22, "set": .13}, {DAY: 1}),
    15: Shape(18, 102, 9020, 15, 0.0242, {"set": 1}, {30: 1}, new_keys=True),
    29: Shape(36, 799, 10_730, 891, 1.2323, {"get": .86, "set": .13}, {HOUR: .67, 2 * HOUR: .33}),
    50: Shape(18, 67_485, 240, 153, 1.2816, {"get": .52, "set": .48}, {900: .73, 1200: .27}),
    52: Shape(20, 273, 24_250, 12_583, 1.2117, {"get": .93, "add": .04, "cas": .02},
              {DAY: .65, 14 * DAY: .27, 12 * HOUR: .07}),
}


@dataclasses.dataclass
class Result:
    rate: float
    p99_ms: float
    write_p99_ms: float
    max_ms: float
    p99_ms_each_second: list[float]
    cores: float = 0


def generate(endpoints: list[tuple[int, str]], shape: Shape, *options: object) -> Result:
    prefix = "key:".ljust(shape.key_bytes - KEY_DIGITS, "k")
    command = [load.GENERATOR, "--random-values", "--value-bytes", shape.value_bytes, *options,
               *(f"{port}={prefix}" for port, _ in endpoints)]
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise load.LoadError(done.stderr.strip())
    figures = json.loads(done.stdout)
    if figures["unreplicated"] or not figures["operations"]:
        raise load.LoadError(f"requests were not answered or not replicated: {done.stdout}")
    return Result(*(figures[field.name] for field in dataclasses.fields(Result)[:-1]))


def measure(group: servers.Group, shape: Shape, options: argparse.Namespace, *wait: str) -> Result:
    keys = shape.working_set_mb * 10**6 // (shape.key_bytes + shape.value_bytes)
    if shape.new_keys:
        keys = 4 * shape.rate * max(shape.ttls)  # the load builds its working set
    else:
        keys = min(keys, options.keys)
        generate(group.endpoints[:1], shape, "--fill", "--keys", keys, *shape.mix({"set": 1}),
                 "--pipeline", max(1, FILL_BATCH_BYTES // shape.value_bytes), "--connections", 8,
                 *wait)
        load.settle(group)
    cpu_before = group.cpu_seconds()
    result = generate(group.endpoints, shape, "--keys", keys, f"--zipf={shape.zipf}", *wait,
                      "--rate", shape.rate, "--seconds", options.seconds,
                      *shape.mix(shape.operations))
    result.cores = (group.cpu_seconds() - cpu_before) / options.seconds
    group.end()
    return result


def row(cluster: int, ours: Result, peer: Result) -> list[str]:
    def both(field: str, form: str) -> str:
        return f"{getattr(ours, field):{form}} / {getattr(peer, field):{form}}"

    cpu_ratio = (ours.cores / ours.rate) / (peer.cores / peer.rate) if peer.cores else math.nan
    return [str(cluster), both("rate", ",.0f"), both("p99_ms", ",.1f"), both("write_p99_ms", ",.1f"),
            both("max_ms", ",.0f"), both("cores", ".2f"), f"{cpu_ratio:.2f}"]


def chart(results: dict[int, tuple[Result, Result]], seconds: float) -> str:
    """An SVG with a panel for each load: each second's p99 on a logarithmic scale."""
    width, height, decades, colours = 240, 140, 4, ("#1f6fb5", "#e0922f")
    parts = ['<svg xmlns="http://www.w3.org/2000/svg" font-family="sans-serif" font-size="12" '
             f'viewBox="0 0 930 {40 + 200 * math.ceil(len(results) / 3)}">',
             '<rect width="100%" height="100%" fill="white"/>',
             '<text x="56" y="22" font-size="14" font-weight="bold">p99 of each second, ms: '
             f'<tspan fill="{colours[0]}">Kindred</tspan> and '
             f'<tspan fill="{colours[1]}">its peer</tspan></text>']

    def y(ms: float) -> int:
        return round(height * (1 - min(math.log10(max(ms, 1)), decades) / decades))

    for place, (cluster, pair) in enumerate(results.items()):
        parts += [f'<g transform="translate({56 + 305 * (place % 3)} {64 + 200 * (place // 3)})">',
                  f'<text y="-10">cluster {cluster}</text><text y="{height + 16}">0</text>',
                  f'<text x="{width}" y="{height + 16}" text-anchor="end">{seconds:g} s</text>']
        for ms in (10**power for power in range(decades + 1)):
            parts += [f'<path d="M0 {y(ms)}H{width}" stroke="#ddd"/>',
                      f'<text x="-6" y="{y(ms) + 4}" text-anchor="end">{ms:,}</text>']
        for result, colour in reversed(list(zip(pair, colours))):
            points = " ".join(f"{width * second / seconds:.0f},{y(ms)}"
                              for second, ms in enumerate(result.p99_ms_each_second))
            parts.append(f'<polyline points="{points}" fill="none" stroke="{colour}"/>')
        parts.append("</g>")
    return "\n".join([*parts, "</svg>\n"])


def publish(results: dict[int, tuple[Result, Result]], options: argparse.Namespace,
            wait: str) -> None:
    head = ["cluster", "op/s", "p99, ms", "p99 of writes, ms", "longest, ms", "cores",
            "CPU time per request, ratio"]
    text = "\n".join([
        *report.table(head, [row(cluster, *pair) for cluster, pair in results.items()]), "",
        f"Each pair is Kindred / peer. The peer's writes end with `{wait.upper()}`. Measured with "
        f"`tests/bench/production_caches.py --seconds {options.seconds:g} --keys {options.keys} "
        f"--sync-interval-ms {options.sync_interval_ms}`.",
        "", *(f"- {what}: {page.BUILD_IDS.sub('', value)}"
              for what, value in report.machine().items())])
    print(text)
    if options.write:
        report.write(options.write, text, MARKS)
        options.write.with_suffix(".svg").write_text(chart(results, options.seconds), "utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, nargs="+", choices=SHAPES, default=list(SHAPES))
    parser.add_argument("--seconds", type=float, default=120, help="of each load on each side")
    parser.add_argument("--keys", type=int, default=1_000_000, help="the most to load beforehand")
    parser.add_argument("--sync-interval-ms", type=int, default=0, help="Kindred's option")
    parser.add_argument("--write", type=pathlib.Path, help="the page that gets the results")
    options = parser.parse_args()
    wait = "waitaof" if servers.peer_has_waitaof() else "wait"
    results = {}
    for cluster in options.clusters:
        with kindred.temporary_directory() as folder:
            group = servers.kindred_three(folder, 0, "--sync-interval-ms", options.sync_interval_ms)
            ours = measure(group, SHAPES[cluster], options)
        with kindred.temporary_directory() as folder:
            # The peer at its best: it never rewrites its log, which then grows without bound.
            group = servers.redis_replicated(folder, 0, "--auto-aof-rewrite-percentage", "0")
            peer = measure(group, SHAPES[cluster], options, "--wait", wait)
        results[cluster] = ours, peer
        print(" | ".join(row(cluster, ours, peer)), file=sys.stderr)
    publish(results, options, wait)


if __name__ == "__main__":
    try:
        main()
    except load.LoadError as error:
        sys.exit(f"error: {error}")
