"""What must stay level in the endurance run, and how level."""

import contextlib
import os
import pathlib
import statistics

from kindred import Server, info

MB = 1 << 20
# A late figure may be at most factor * early figure + slack.
LIMITS = {
    "allocated MB": (1.1, 16),
    "resident MB": (1.15, 32),
    "disk MB": (1.25, 256),  # the dead data that a busy node may keep
    "open data files": (1.5, 32),
    "other descriptors": (1, 4),
    "p50 ms": (2, 2),
    "p99 ms": (3, 25),
    "event lag ms": (1, 1000),  # from a key's deadline to its `expired` event
    "key MB": (1.25, 4),
}

# By the name in LIMITS, and the node or workload.
Figures = dict[tuple[str, str], float]


def resources(server: Server) -> Figures:
    disk_bytes, opened = 0, []
    for folder, _, files in os.walk(server.directory):
        for file in files:
            with contextlib.suppress(FileNotFoundError):
                disk_bytes += os.path.getsize(os.path.join(folder, file))
    for descriptor in pathlib.Path(f"/proc/{server.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            opened.append(os.readlink(descriptor))
    # The name of a file that is open but removed ends in "(deleted)", so it is among the others.
    data_files = sum(name.endswith((".sst", ".vlog")) for name in opened)
    memory, node = info(server, "memory"), os.path.basename(server.directory)
    return {("allocated MB", node): int(memory["used_memory_process"]) / MB,
            ("resident MB", node): int(memory["used_memory_rss"]) / MB,
            ("disk MB", node): disk_bytes / MB,
            ("open data files", node): data_files,
            ("other descriptors", node): len(opened) - data_files}


def latencies(workload: str, seconds: list[float]) -> Figures:
    assert seconds, f"{workload} has made no progress"
    return {(f"p{rank} ms", workload): sorted(seconds)[len(seconds) * rank // 100] * 1000
            for rank in (50, 99)}


def medians(samples: list[Figures]) -> Figures:
    return {key: statistics.median(sample[key] for sample in samples) for key in samples[0]}


def show(figures: Figures) -> None:
    for name in LIMITS:
        print(f"    {name:18}", *(f" {owner} {value:.1f}"
                                  for (kind, owner), value in figures.items() if kind == name))


def risen(rounds: list[Figures]) -> list[str]:
    """The first third of the rounds is warm-up. Compares the next quarter with the last quarter."""
    warm, count = rounds[len(rounds) // 3:], len(rounds) // 4
    early, late = medians(warm[:count]), medians(warm[-count:])
    faults = []
    for (name, owner), before in early.items():
        factor, slack = LIMITS[name]
        after, limit = late[name, owner], factor * before + slack
        line = f"{name} of {owner}: {before:.1f} early, {after:.1f} late, limit {limit:.1f}"
        print("   ", line)
        if after > limit:
            faults.append(line)
    return faults
