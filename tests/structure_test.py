"""The shape of src/ that the build does not enforce. A module is a header with its source."""

import collections
import pathlib
import re
import unittest

TESTS = pathlib.Path(__file__).resolve().parent
SOURCES = TESTS.parent / "src"
FILES_MAX = 45
# Each may include only those before it.
AREAS = ("common", "model", "storage", "commands", "replication", "engine", "frontend", "app")


def folders(parent):
    """Those with C++ files, at any depth."""
    return sorted({file.parent for file in parent.glob("*/**/*") if file.suffix in (".h", ".cc")})


def includes_of(file):
    return re.findall(r'^#include "(\w+/\w+)\.h"', file.read_text(), re.MULTILINE)


def area_of(path):
    return path.relative_to(SOURCES).parts[0]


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


if __name__ == "__main__":
    unittest.main()
