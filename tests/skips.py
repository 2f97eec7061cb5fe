#!/usr/bin/env python3
"""Makes skipped tests visible, and fails `make test-full` on those that it does not expect.

    skips.py list JUNIT            prints a line "skip TEST: CASE: REASON" for each in ctest's report
    skips.py check PART COMMAND... runs the command, and fails if it does, or if it prints a line
                                   "skip ..." that expected_skips.toml does not allow in that part
"""

import fnmatch
import re
import subprocess
import sys
import tomllib
from pathlib import Path
from xml.etree import ElementTree

EXPECTED = Path(__file__).with_name("expected_skips.toml")
# As kindred.py, redis-compat-tests/run and GoogleTest print it.
SKIPPED_CASE = re.compile(r"^(?:skip (.*)|\[  SKIPPED \] (.*) \(\d+ ms\))$", re.M)
NO_CASE = "[  PASSED  ] 0 tests."
TRUNCATED = "of the test output was removed"


def read_tests(junit: Path) -> list[ElementTree.Element]:
    return list(ElementTree.fromstring(junit.read_text("utf-8", "replace")).iter("testcase"))


def is_skipped(test: ElementTree.Element) -> bool:
    """ctest also calls a test skipped whose program is missing, but that is a failure."""
    return (test.get("status") == "disabled" or
            test.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None)


def skips_of(test: ElementTree.Element) -> list[str]:
    output = test.findtext("system-out", "")
    cases = ["".join(groups) for groups in SKIPPED_CASE.findall(output)]
    if not cases and (is_skipped(test) or test.get("status") == "run" and NO_CASE in output):
        cases.append("all of its cases")
    if test.get("status") == "run" and TRUNCATED in output:
        cases.append("unknown cases, as ctest has truncated the output")
    return [f"{test.get('name')}: {case}" for case in cases]


def expected_in(part: str) -> list[str]:
    return [pattern for entry in tomllib.loads(EXPECTED.read_text())["expected"]
            if entry["reason"] and part in entry["parts"] for pattern in entry["skips"]]


def check(part: str, command: list[str]) -> int:
    patterns, skips = expected_in(part), []
    # make passes its job server in open descriptors.
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="replace",
                          close_fds=False) as process:
        for line in process.stdout:
            print(line, end="", flush=True)
            if line.startswith("skip "):
                skips.append(line.removeprefix("skip ").rstrip())
    unexpected = [skip for skip in skips
                  if not any(fnmatch.fnmatchcase(skip, pattern) for pattern in patterns)]
    for skip in unexpected:
        print(f"error: {EXPECTED.name} does not allow {part} to skip {skip}")
    return 1 if process.returncode or unexpected else 0


def main() -> int:
    match sys.argv[1:]:
        case ["list", junit]:
            for test in read_tests(Path(junit)):
                for skip in skips_of(test):
                    print("skip", skip)
            return 0
        case ["check", part, *command] if command:
            return check(part, command)
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main())
