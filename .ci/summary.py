"""summary.py PHASES JUNIT: the end of .ci/run's output, and its exit code.

PHASES has a line "exit-code seconds name" for each phase, and JUNIT is ctest's report. Each of
ctest's tests and each lint check counts once. Skipped cases inside a test count as skipped, too.
"""

import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from skips import is_skipped, read_tests, skips_of  # noqa: E402  (the path has to be set first)

SLOWEST = 20
# Of a case that kindred.py reports as failed: its name, its traceback and the start of its error.
FAILED_CASE = r"^FAIL .*\nTraceback .*\n(?:  .*\n)*.*"
# Of GoogleTest: the first expectation that has failed, up to the next line in brackets.
FAILED_EXPECTATION = r"^.*: Failure(?:\n(?!\[ ).*){0,12}"
CAUSE_LINES = 16


class Summary:
    def __init__(self):
        self.passed = 0
        self.failures, self.causes, self.skips, self.retries, self.shares = [], [], [], [], []
        self.tests, self.phases = [], []  # (seconds, name)

    def add_test(self, test):
        name, output = test.get("name"), test.findtext("system-out", "")
        self.tests.append((float(test.get("time")), name))
        self.retries += [f"{name}: {line}" for line in re.findall(r"^slow (.*)", output, re.M)]
        self.shares += re.findall(r"^share \d+ has .*", output, re.M)
        self.skips += skips_of(test)
        if test.get("status") == "run":
            self.passed += 1
        elif not is_skipped(test):
            self.failures.append(name)
            found = re.search(f"{FAILED_CASE}|{FAILED_EXPECTATION}", output, re.M)
            cause = found[0] if found else output
            self.causes += [name, *(f"  {line:.200}" for line in cause.splitlines()[-CAUSE_LINES:])]

    def add_phase(self, code, seconds, name):
        """Comes after the tests, whose failures are not counted again for their phase."""
        self.phases.append((seconds, name))
        if name == "tests":
            if not self.tests or (code and not self.failures):
                self.failures.append(name)
        elif code:
            self.failures.append(name)
        elif name.startswith("lint"):
            self.passed += 1

    def lines(self):
        total = (sum(seconds for seconds, _ in self.phases), "in all")
        for title, lines in (("Slowest tests", timed(sorted(self.tests, reverse=True)[:SLOWEST])),
                             ("Phases", timed([*self.phases, total])),
                             ("Share of the long simulator tests", self.shares),
                             ("Retries after a missed time limit", self.retries),
                             ("Skipped", self.skips), ("Causes of failures", self.causes),
                             ("Failed", self.failures)):
            yield f"== {title}"
            yield from (f"  {line}" for line in lines or ["none"])
        yield f"{self.passed} passed, {len(self.failures)} failed, {len(self.skips)} skipped"


def timed(entries):
    return [f"{int(seconds) // 60:3}:{int(seconds) % 60:02}  {name}" for seconds, name in entries]


def main(phases, junit):
    summary = Summary()
    if junit.exists():
        for test in read_tests(junit):
            summary.add_test(test)
    for line in phases.read_text().splitlines():
        code, seconds, name = line.split(" ", 2)
        summary.add_phase(int(code), int(seconds), name)
    print(*summary.lines(), sep="\n")
    return 1 if summary.failures else 0


if __name__ == "__main__":
    sys.exit(main(*map(pathlib.Path, sys.argv[1:])))
