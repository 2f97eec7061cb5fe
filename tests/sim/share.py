#!/usr/bin/env python3
"""Runs one share of the simulator tests that `make test` leaves out.

These are the tests of tests/sim with the label "soak" or "long". They are cut into single cases and
into ranges of seeds, which are dealt to the shares in turn.
"""

import argparse
import json
import os
import shlex
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# After so many shares all cases, and all ranges, have run. Each kind takes about 15 s of a share.
CASE_SHARES = 30
RANGE_SHARES = 180
# Not much fewer: a range fails if more than 1 in 20 of its histories are undecided.
RANGE_SEEDS = 50


def commit_count():
    """It grows by one with each commit. A tree without its history has share 0."""
    if not (ROOT / ".git").exists():
        return 0
    return int(subprocess.check_output(["git", "rev-list", "--count", "HEAD"], cwd=ROOT))


def left_out(folder):
    """The commands of the tests, from their program on."""
    listing = subprocess.check_output(["ctest", "--show-only=json-v1", "-L", "soak|long"], cwd=folder)
    for test in json.loads(listing)["tests"]:
        if "command" not in test:
            sys.exit(f"error: {test['name']} is not built (make build-tests)")
        words = test["command"]
        # With `cmake -E env` a test only gives more seeds to a case of another. They cannot be cut.
        if "env" not in words:
            at = next(at for at, word in enumerate(words) if Path(word).parent == folder)
            yield [os.path.relpath(words[at], ROOT), *words[at + 1:]]


def cases_of(command):
    suite = ""
    for line in subprocess.check_output([*command, "--gtest_list_tests"], text=True).splitlines():
        word = line.split()[0]
        if not line.startswith(" "):
            suite = word
            continue
        # A second seed that catches a sabotage can take minutes to find.
        quick = ["SIM_QUICK=1"] if "Sabotage" in suite else ["-u", "SIM_QUICK"]
        yield ["env", *quick, command[0], f"--gtest_filter={suite}{word}"]


def ranges_of(command):
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--from", dest="first", type=int, default=1)
    parser.add_argument("--seeds", type=int, required=True)
    given, rest = parser.parse_known_args(command)
    end = given.first + given.seeds
    for first in range(given.first, end, RANGE_SEEDS):
        yield [*rest, "--from", str(first), "--seeds", str(min(RANGE_SEEDS, end - first))]


def commands_of(share, folder):
    cases, ranges = [], []
    for command in left_out(folder):
        if Path(command[0]).name == "kindred_sim":
            ranges += ranges_of(command)
        else:
            cases += cases_of(command)
    return cases[share % CASE_SHARES::CASE_SHARES] + ranges[share % RANGE_SHARES::RANGE_SHARES]


def passes(command):
    begun = time.monotonic()
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", check=False)
    if done.returncode:
        print(done.stdout, end="")
    print(f"{'FAIL' if done.returncode else 'ok  '} {shlex.join(command)} "
          f"({time.monotonic() - begun:.1f} s)", flush=True)
    return done.returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("share", nargs="?", type=int, help="by default, the number of commits")
    parser.add_argument("--build", type=Path, default=ROOT / "build", help="the build folder")
    parser.add_argument("--list", action="store_true", help="only print its commands")
    arguments = parser.parse_args()
    folder = arguments.build.absolute() / "tests/sim"
    if not folder.is_dir():
        parser.error(f"there is no {folder} (make build-tests)")
    os.chdir(ROOT)
    share = commit_count() if arguments.share is None else arguments.share
    commands = commands_of(share, folder)
    if arguments.list:
        print(*map(shlex.join, commands), sep="\n")
        return 0
    print(f"share {share} has {len(commands)} runs; replay it with: tests/sim/share.py {share}",
          flush=True)
    outcomes = [passes(command) for command in commands]
    return 0 if outcomes and all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
