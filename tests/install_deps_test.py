"""third_party/install-deps.sh on other systems than this one, whose tools are stand-ins."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[1] / "third_party/install-deps.sh"
UBUNTU_24_04 = "trixie/sid"  # its /etc/debian_version


def install(debian_version, unknown="none", has_apt=True):
    """Returns the arguments of `apt-get install`, and the notes. Only make is installed."""
    tools = {
        "cut": f"echo {debian_version}",
        "dpkg-query": '[ "$4" = make ] && echo installed',
        "apt-cache": f'[ "$2" = {unknown} ] || echo "  Candidate: 1.0"',
        "sudo": '"$@"',
        "env": 'shift; "$@"',
        "install": "",
        "rm": "",
    }
    if has_apt:
        tools["apt-get"] = 'echo "apt-get $*"'
    with tempfile.TemporaryDirectory() as folder:
        for name, body in tools.items():
            tool = pathlib.Path(folder, name)
            tool.write_text(f"#!/bin/sh\n{body}\n")
            tool.chmod(0o755)
        done = subprocess.run([shutil.which("bash"), SCRIPT, "build"], env={"PATH": folder},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True)
    return done.stdout.partition("apt-get install")[2].split(), done.stderr


class InstallDeps(unittest.TestCase):
    def test_any_system_with_apt_gets_what_is_missing(self):
        for version, boost in (("12", "libboost1.81-dev"), (UBUNTU_24_04, "libboost-dev")):
            packages, notes = install(version)
            self.assertIn(boost, packages)
            self.assertNotIn("make", packages)
            self.assertEqual(notes, "")

    def test_a_package_that_apt_lacks_is_named_and_stops_no_other(self):
        packages, notes = install(UBUNTU_24_04, unknown="libhnswlib-dev")
        self.assertIn("librocksdb-dev", packages)
        self.assertNotIn("libhnswlib-dev", packages)
        self.assertIn("equivalent of: libhnswlib-dev\n", notes)

    def test_without_apt_the_packages_are_named(self):
        self.assertIn("librocksdb-dev", install("", has_apt=False)[1])


if __name__ == "__main__":
    unittest.main()
