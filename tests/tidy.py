#!/usr/bin/env python3
"""Runs clang-tidy on the C++ files that the first release does not have, with $JOBS jobs.

The exit code is 1 if it found something, or could not check a file.

Most of clang-tidy's time goes into library headers, so the sources of one batch of the unity build
are checked together. They are concatenated, because the analyzer and some warnings pass over
included files. A header is checked with a source that includes it.

Passes are remembered in $XDG_CACHE_HOME/kindred-tidy, by the file's own code, .clang-tidy, this
script and clang-tidy's version. A finding that a changed header causes in an unchanged file
therefore shows only with --fresh, or with an empty cache.
"""

import argparse
import collections
import concurrent.futures
import dataclasses
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

FIRST_RELEASE = "274757f"
# Its files that have changed both their folder and too much for git to follow them.
MOVED = {"cache/record_cache.cc", "cache/record_cache.h"}
BUILD = Path("build-lint")
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "kindred-tidy")
SCRIPT = Path(__file__).resolve()
INCLUDE = re.compile(r'^#include "(.*)"', re.M)
NOT_CODE = re.compile(r'\s*(//(?!.*NOLINT).*|#include (<.*>|".*\.h"))?')


def git(*arguments, **options):
    return subprocess.check_output(["git", *arguments], text=True, **options).splitlines()


def short_name(file):
    """Headers are included through links in the build folder, which keep only the last folder."""
    return "/".join(file.split("/")[-2:])


def code_of(lines):
    return "\n".join(line for line in lines if not NOT_CODE.fullmatch(line))


def read_files():
    """Path -> text, also of files that are not added yet."""
    files = git("ls-files", "--cached", "--others", "--exclude-standard", "src", "tests")
    return {file: Path(file).read_text() for file in sorted(files)
            if file.endswith((".h", ".cc")) and Path(file).exists()}


def new_files(files):
    """Those that the first release has neither by content nor by their short name."""
    old = set(map(short_name, git("ls-tree", "-r", "--name-only", FIRST_RELEASE, "src", "tests")))
    old |= MOVED
    moved = set(git("diff", "--find-renames", "-l0", "--diff-filter=R", "--name-only",
                    FIRST_RELEASE, "--", "*.h", "*.cc"))
    return {file for file in files if file not in moved and short_name(file) not in old}


def changed_since(commit, files, texts):
    existed = set(git("ls-tree", "-r", "--name-only", commit))
    touched = set(git("diff", "--name-only", commit, "--"))
    return {file for file in files if file not in existed or file in touched and
            code_of(git("show", f"{commit}:{file}")) != code_of(texts[file].splitlines())}


def pass_marks(texts):
    """Path -> the file in the cache that exists once it has passed."""
    version = subprocess.check_output(["clang-tidy", "--version"], text=True)
    setup = re.search("version .*", version)[0] + Path(".clang-tidy").read_text()
    setup += SCRIPT.read_text()
    return {file: CACHE / hashlib.sha256((setup + code_of(text.splitlines())).encode()).hexdigest()
            for file, text in texts.items()}


@dataclasses.dataclass(frozen=True)
class Batch:
    """One translation unit of the build."""
    sources: tuple
    flags: tuple


def read_batches():
    """Source -> its batch. clang cannot read g++'s precompiled headers, so it gets a build folder
    without them, in which nothing is built."""
    subprocess.run(["cmake", "--preset", "release", "-B", BUILD, "-DKINDRED_PRECOMPILE=OFF",
                    "-DCMAKE_UNITY_BUILD=ON", "-DKINDRED_TESTS=ON"],
                   stdout=subprocess.DEVNULL, check=True)
    batches = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        file, words = Path(entry["file"]), shlex.split(entry["command"])
        sources = INCLUDE.findall(file.read_text()) if file.parent.name == "Unity" else [file]
        batch = Batch(tuple(os.path.relpath(Path(source).resolve()) for source in sources),
                      tuple(words[1:words.index("-o")]))
        for source in batch.sources:
            batches.setdefault(source, batch)
    return batches


def nearest_sources(file, includers, batches):
    """The file itself if it is a source, else those that include it by the fewest steps."""
    reached = {file}
    while not reached & batches.keys():
        more = {other for each in reached for other in includers[short_name(each)]}
        if more <= reached:
            sys.exit(f"clang-tidy: cannot check {file}, which no target compiles")
        reached |= more
    return reached & batches.keys()


def plan(files, new, texts):
    """Batch -> the files to check with its flags, in the order of `files`."""
    batches, includers = read_batches(), collections.defaultdict(set)
    for file, text in texts.items():
        for header in INCLUDE.findall(text):
            includers[short_name(header)].add(file)
    needed = {batches.get(file) for file in files}
    units = collections.defaultdict(set)
    for file in files:
        source = min(nearest_sources(file, includers, batches), key=lambda each: (
            each not in new, Path(each) != Path(file).with_suffix(".cc"),
            batches[each] not in needed, each))
        needed.add(batches[source])
        units[batches[source]] |= {file, source} & new
    return units


def check(batch, files, texts, header_filter):
    """The findings, which are empty if it passes."""
    lines = [(f"{file}:{number}", line) for file in batch.sources if file in files
             for number, line in enumerate(texts[file].split("\n"), 1)]
    lines += [(f"{file}:1", f'#include "{Path(file).resolve()}"')
              for file in sorted(files) if file.endswith(".h")]
    with tempfile.NamedTemporaryFile("w", dir=BUILD.resolve(), suffix=".cc") as unit:
        print(*(line for _, line in lines), sep="\n", file=unit, flush=True)
        done = subprocess.run(
            ["clang-tidy", "--quiet", "--config-file=.clang-tidy",
             f"--header-filter={header_filter}", unit.name, "--", *batch.flags,
             *{f"-iquote{Path(file).resolve().parent}" for file in files}],
            capture_output=True, text=True, errors="replace", check=False)
    if done.returncode == 0:
        return ""
    findings = done.stdout or f"{done.stderr}clang-tidy has ended with {done.returncode}\n"
    return re.sub(re.escape(unit.name) + r":(\d+)", lambda at: lines[int(at[1]) - 1][0], findings)


def check_all(units, new, texts, marks):
    """The files whose batch has findings."""
    headers = "|".join(re.escape(short_name(file)) for file in new if file.endswith(".h"))
    failed = set()
    CACHE.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        results = pool.map(lambda unit: check(*unit, texts, f"/({headers})$"), units.items())
        for files, findings in zip(units.values(), results):
            if findings:
                print(findings, end="", flush=True)
                failed |= files
            else:
                for file in files:
                    marks[file].touch()
    return failed


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", type=lambda path: Path(path).resolve(),
                        help="only these files and folders")
    parser.add_argument("--since", metavar="COMMIT",
                        help="only files in which more than comments and includes have changed")
    parser.add_argument("--fresh", action="store_true", help="forget earlier passes")
    arguments = parser.parse_args()
    for path in arguments.paths:
        if not path.exists():
            parser.error(f"there is no {path}")
    return arguments


def main():
    arguments = parse_arguments()
    os.chdir(SCRIPT.parent.parent)
    for commit in filter(None, (FIRST_RELEASE, arguments.since)):
        try:
            git("--git-dir=.git", "rev-parse", f"{commit}^{{commit}}", stderr=subprocess.DEVNULL)
        except (OSError, subprocess.CalledProcessError):
            sys.exit(f"clang-tidy: cannot run without the commit {commit} (git fetch --unshallow)")
    texts = read_files()
    new, marks = new_files(texts), pass_marks(texts)
    chosen = {file for file in new if not arguments.paths or
              any(map(Path(file).resolve().is_relative_to, arguments.paths))}
    if arguments.since:
        chosen = changed_since(arguments.since, chosen, texts)
    if arguments.fresh:
        for file in chosen:
            marks[file].unlink(missing_ok=True)
    due = {file for file in chosen if not marks[file].exists()}
    units = plan(sorted(due), new, texts) if due else {}
    print(f"clang-tidy: {len(due)} files in {len(units)} batches", flush=True)
    failed = check_all(units, new, texts, marks)
    print(f"clang-tidy: of {len(chosen)} files, {len(chosen - due)} passed earlier, "
          f"{len(due - failed)} passed now, and {len(due & failed)} are in batches with findings")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
