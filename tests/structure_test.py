"""The shape of src/ and of the manual that the build does not enforce. A module is a header with
its source."""

import collections
import pathlib
import re
import unittest

TESTS = pathlib.Path(__file__).resolve().parent
ROOT = TESTS.parent
SOURCES = ROOT / "src"
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), TESTS / "README.md"])
FILES_MAX = 45
PAGE_BYTES_MAX = 20_000
# Each may include only those before it.
AREAS = ("common", "model", "storage", "commands", "search", "replication", "engine", "frontend",
         "app")


def folders(parent):
    """Those with C++ files, at any depth."""
    return sorted({file.parent for file in parent.glob("*/**/*") if file.suffix in (".h", ".cc")})


def includes_of(file):
    return re.findall(r'^#include "(\w+/\w+)\.h"', file.read_text(), re.MULTILINE)


def area_of(path):
    return path.relative_to(SOURCES).parts[0]


def table_rows(page):
    """Each as a dictionary from a column's heading to its cell."""
    for table in re.findall(r"(?:^\|.*\n)+", page.read_text(encoding="utf-8"), re.MULTILINE):
        head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]]
                          for line in table.splitlines())
        yield from (dict(zip(head, row)) for row in rows)


def unrounded(cell):
    """The lowest and highest value that the figure in "1,200", "load: 3.3" or "0.96 (0.90-1.00)"
    can stand for."""
    figure = cell.rpartition(": ")[2].split()[0].replace(",", "")
    error = 0.5 / 10 ** len(figure.partition(".")[2])
    return float(figure) - error, float(figure) + error


def published_ratios(page):
    """The cells (dividend, divisor, ratio) of each row that has two rates or times and a ratio."""
    for row in table_rows(page):
        sides = [cell for heading, cell in row.items()
                 if heading.endswith(("op/s", ", s")) and not cell.startswith("not ")]
        ratio = row.get("ratio") or row.get("ratio (range)")
        if ratio and len(sides) == 2:
            yield (*sides, ratio)


class Structure(unittest.TestCase):
    def test_no_folder_is_too_large(self):
        sizes = {folder.name: len(list(folder.iterdir())) for folder in folders(SOURCES)}
        self.assertEqual({name: size for name, size in sizes.items() if size > FILES_MAX}, {})

    def test_no_two_modules_include_each_other(self):
        includes = collections.defaultdict(set)
        for file in SOURCES.glob("*/**/*.*"):
            includes[f"{file.parent.name}/{file.stem}"].update(includes_of(file))
        mutual = [(one, other) for one, others in includes.items() for other in others
                  if one < other and one in includes.get(other, ())]
        self.assertEqual(mutual, [])

    def test_no_area_includes_a_later_one(self):
        rank = {folder.name: AREAS.index(area_of(folder)) for folder in folders(SOURCES)}
        self.assertEqual(len(set(rank.values())), len(AREAS))
        upward = [(file.name, module) for file in SOURCES.glob("*/*/**/*.*")
                  for module in includes_of(file)
                  if rank.get(module.split("/")[0], 0) > rank[file.parent.name]]
        self.assertEqual(upward, [])

    def test_every_folder_of_unit_tests_has_its_sources(self):
        """The build would pass over it."""
        strays = [folder.name for folder in folders(TESTS / "unit")
                  if not (SOURCES / folder.relative_to(TESTS / "unit")).is_dir()]
        self.assertEqual(strays, [])


class Manual(unittest.TestCase):
    def test_no_page_but_the_command_reference_is_too_large(self):
        sizes = {str(page.relative_to(ROOT)): page.stat().st_size for page in PAGES}
        del sizes["docs/reference/commands.md"]
        self.assertEqual({name: size for name, size in sizes.items() if size > PAGE_BYTES_MAX}, {})

    def test_a_ratio_agrees_with_its_two_rates(self):
        rows = [(page.name, cells) for page in PAGES for cells in published_ratios(page)]
        self.assertLessEqual({"large-data.md", "performance.md", "pipelines.md", "transfers.md"},
                             {name for name, _ in rows})
        for name, cells in rows:
            with self.subTest(page=name, cells=cells):
                (ours_low, ours_high), (peer_low, peer_high), (low, high) = map(unrounded, cells)
                self.assertLessEqual(low, ours_high / peer_low)
                self.assertGreaterEqual(high, ours_low / peer_high)

    def test_the_architecture_names_every_folder(self):
        named = {name for row in table_rows(ROOT / "docs/internals/architecture.md") if "folders" in row
                 for name in row["folders"].split(", ")}
        self.assertEqual(named, {folder.relative_to(SOURCES).parts[1]
                                 for folder in folders(SOURCES) if folder.parent != SOURCES})


class ProtocolPage(unittest.TestCase):
    def names_in(self, column, pattern=r"`(\w+)`"):
        names = []
        for row in table_rows(ROOT / "docs/internals/protocol.md"):
            if row.get(column):
                self.assertRegex(row[column], pattern)
                names += re.findall(pattern, row[column])
        self.assertTrue(names, column)
        return names

    def test_each_assertion_is_in_its_file(self):
        for name, condition in self.names_in("assertion", r"`([\w/.]+)`: `(.+?)`"):
            if name.startswith("sim/"):
                self.assertRegex((TESTS / name).read_text(), rf"(?m)^\w.*\b{condition}\(")
                continue
            code = " ".join(word for file in SOURCES.glob(f"*/{name}")
                            for word in file.read_text().split())
            checks = re.findall(r"CHECK\([^;]*", code)
            self.assertTrue(any(condition in check for check in checks), (name, condition))

    def test_each_assertion_of_the_simulator_is_tripped_by_its_first_sabotage(self):
        tripped = re.findall(r'Breach{(\d+), "(\w+)"', (TESTS / "sim/assertions_test.cc").read_text())
        for row in table_rows(ROOT / "docs/internals/protocol.md"):
            self.assertNotEqual(row.get("assertion"), "")
            if row.get("assertion", "").startswith("`sim/"):
                self.assertIn((row[""], row["sabotage"].split("`")[1]), tripped)

    def test_each_sabotage_exists_and_is_run(self):
        variants = (TESTS / "sim/variants.h").read_text()
        switches = dict(re.findall(r'{"(\w+)", &Rules::(\w+)}', variants))
        searched = re.findall(r'Variant{"(\w+)"', (TESTS / "sim/sabotage_test.cc").read_text())
        scripted = "".join(file.read_text() for file in TESTS.glob("golden/*_test.cc"))
        for name in self.names_in("sabotage"):
            self.assertTrue(f'"{name}"' in variants, name)
            self.assertTrue(name in searched or f".{switches[name]} = " in scripted, name)

    def test_each_message_exists(self):
        headers = "".join(file.read_text() for file in SOURCES.glob("*/message/*_messages.h"))
        named = {*self.names_in("request"), *self.names_in("reply")}
        self.assertEqual(named - set(re.findall(r"struct (\w+)", headers)), set())


if __name__ == "__main__":
    unittest.main()
