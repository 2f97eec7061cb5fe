"""Outcomes reach CI's last line unchanged: from a case, through kindred.run() and ctest. And a
skip fails `make test-full` unless it is expected."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parent
CASES = """
from pathlib import Path
from threading import Thread
from unittest import SkipTest
from kindred import check_time, run

times, results = iter([2, 0]), iter([False, True])

def test_good(_):
    pass

def test_skipped(_):
    raise SkipTest("no disk")

def test_slow(_):
    check_time(next(times), 1, "a reply")

def test_wrong(_):
    assert next(results)

def test_wrong_and_slow(_):
    try:
        test_wrong(_)
    finally:
        test_slow(_)

def test_wrong_in_a_thread(_):
    thread = Thread(target=test_wrong, args=(_,))
    thread.start()
    thread.join()

def test_wrong_in_a_thread_and_slow(_):
    test_wrong_in_a_thread(_)
    test_slow(_)

def write_report(folder, name):
    Path(folder, "second").mkdir()
    Path(folder, "second", name).write_text("==1==ERROR: AddressSanitizer: heap-use-after-free")

def test_wrong_in_a_server(folder):
    write_report(folder, "node1.log")

def test_report_as_stored_value(folder):
    write_report(folder, "000004.log")

run(globals())
"""


def summary(arguments, phases="", program=sys.executable, script="cases.py"):
    """The exit code and the lines of the summary, for one test that runs CASES."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "cases.py").write_text(CASES)
        (folder / "CTestTestfile.cmake").write_text(
            f'add_test(one "{program}" {script} {arguments})\n'
            "set_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77)\n")
        tests = subprocess.run(["ctest", "--output-junit", "tests.xml"], cwd=folder, check=False,
                               env={**os.environ, "PYTHONPATH": str(TESTS / "process/lib")},
                               capture_output=True)
        (folder / "phases").write_text(f"{tests.returncode} 1 tests\n{phases}")
        done = subprocess.run(
            [sys.executable, TESTS.parent / ".ci/summary.py", "phases", "tests.xml"],
            cwd=folder, check=False, stdout=subprocess.PIPE, text=True)
    return done.returncode, done.stdout.splitlines()


class Summary(unittest.TestCase):
    def expect(self, outcome, passed, failed, skipped):
        code, lines = outcome
        self.assertEqual(lines[-1], f"{passed} passed, {failed} failed, {skipped} skipped")
        self.assertEqual(code, 1 if failed else 0)
        return "\n".join(lines)

    def test_a_skipped_test_has_not_passed(self):
        self.assertIn("one: test_skipped: no disk", self.expect(summary("test_skipped"), 0, 0, 1))

    def test_a_sanitizer_report_in_any_folder_fails_a_case(self):
        self.expect(summary("test_wrong_in_a_server"), 0, 1, 0)
        self.expect(summary("test_report_as_stored_value"), 1, 0, 0)

    def test_skips_and_retries_inside_a_test_that_passes_are_reported(self):
        self.assertIn("one: test_slow: a reply", self.expect(summary("--except *wrong*"), 1, 0, 1))

    def test_a_wrong_result_is_not_retried(self):
        self.expect(summary("test_wrong"), 0, 1, 0)
        self.expect(summary("test_wrong_and_slow"), 0, 1, 0)

    def test_an_error_in_a_thread_fails_its_case(self):
        self.expect(summary("test_wrong_in_a_thread"), 0, 1, 0)
        self.expect(summary("test_wrong_in_a_thread_and_slow"), 0, 1, 0)

    def test_the_assertion_that_failed_is_repeated(self):
        self.assertIn("assert next(results)", self.expect(summary("test_wrong"), 0, 1, 0))

    def test_so_is_an_expectation_of_googletest_that_much_output_follows(self):
        script = "echo a.cc:1: Failure; echo Actual: false; echo '[  FAILED  ]'; seq 100; false"
        outcome = summary(f"[=[{script}]=]", program="sh", script="-c")
        self.assertIn("Actual: false", self.expect(outcome, 0, 1, 0))

    def test_a_missing_case_or_program_is_a_failure(self):
        self.expect(summary("test_good test_missing"), 0, 1, 0)
        self.expect(summary("", program="./missing"), 0, 1, 0)

    def test_each_lint_check_passes_or_fails(self):
        self.expect(summary("test_good", "0 1 lint: a\n1 1 lint: b\n77 1 lint: c\n"), 2, 2, 0)


class Skips(unittest.TestCase):
    def passes(self, script, part="test", properties=""):
        """Whether that part passes, if its one test runs this shell script."""
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "CTestTestfile.cmake").write_text(
                f"add_test(one sh -c [=[{script}]=])\n"
                f"set_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77 {properties})\n")
            skips = [sys.executable, TESTS / "skips.py"]
            return subprocess.run(
                [*skips, "check", part, "sh", "-c", 'ctest --output-junit out && "$@" list out',
                 "sh", *skips],
                cwd=folder, capture_output=True, check=False).returncode == 0

    def test_without_skips_the_tests_decide(self):
        self.assertTrue(self.passes("true"))
        self.assertFalse(self.passes("false"))

    def test_each_kind_of_skip_fails(self):
        for script in ("exit 77", "echo skip test_a: KINDRED_REDIS_8 is not set",
                       "echo '[  SKIPPED ] Disk.Fills (0 ms)'", "echo '[  PASSED  ] 0 tests.'",
                       "seq 10000; echo skip test_a: ctest drops this line"):
            self.assertFalse(self.passes(script), script)
        self.assertFalse(self.passes("true", properties="DISABLED ON"))

    def test_a_skip_is_expected_only_in_its_part(self):
        script = "echo skip test_a: a sanitizer wants to be loaded first"
        self.assertTrue(self.passes(script, "asan"))
        self.assertFalse(self.passes(script, "test"))


if __name__ == "__main__":
    unittest.main()
