"""The shape of src/ that the build does not enforce. A module is a header with its source."""

import collections
import pathlib
import re
import unittest

TESTS = pathlib.Path(__file__).resolve().parent
SOURCES = TESTS.parent / "src"
FILES_MAX = 45


def folders(parent):
    return sorted(path for path in parent.iterdir() if path.is_dir())


class Structure(unittest.TestCase):
    def test_no_folder_is_too_large(self):
        sizes = {folder.name: len(list(folder.iterdir())) for folder in folders(SOURCES)}
        self.assertEqual({name: size for name, size in sizes.items() if size > FILES_MAX}, {})

    def test_no_two_modules_include_each_other(self):
        includes = collections.defaultdict(set)
        for file in SOURCES.glob("*/*"):
            includes[f"{file.parent.name}/{file.stem}"].update(
                re.findall(r'^#include "(\w+/\w+)\.h"', file.read_text(), re.MULTILINE))
        mutual = [(one, other) for one, others in includes.items() for other in others
                  if one < other and one in includes.get(other, ())]
        self.assertEqual(mutual, [])

    def test_every_folder_of_unit_tests_has_its_sources(self):
        """The build would pass over it."""
        strays = [folder.name for folder in folders(TESTS / "unit")
                  if not (SOURCES / folder.name).is_dir()]
        self.assertEqual(strays, [])


if __name__ == "__main__":
    unittest.main()
