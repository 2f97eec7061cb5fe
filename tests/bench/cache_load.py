"""A cache in its steady state: new keys come for so long that as many go, and their tombstones are
collected. Nothing of that is left for the next turn."""

import time

import load

TTL_SECONDS = 5
TOMBSTONE_SECONDS = 5  # until a dead key is forgotten
SECONDS_MIN = 5


def runs(work):
    return work.tool == "cache"


def full_load(group, work, seconds, _rate):
    lead_seconds = TOMBSTONE_SECONDS + (TTL_SECONDS if "EX" in work.words else 0)
    load.generate_for(group, work, lead_seconds)
    before = group.cpu_seconds()
    figures, operations = load.generate_for(group, work, max(seconds, SECONDS_MIN))
    figures.cpu_s_per_million = (group.cpu_seconds() - before) / operations * 1e6
    time.sleep(lead_seconds)
    return figures


command_lines = load.command_lines
