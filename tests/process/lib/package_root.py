"""A folder that looks like a Debian in which nothing is installed but what Kindred's package depends
on, and the package itself. It is made of the files of packages that are installed on this machine,
so that it takes no network, but root."""

import os
import re
import shutil
import subprocess

from kindred import BINARY

PACKAGE = os.path.join(os.path.dirname(BINARY), "kindred.deb")
# What nothing that runs in the root asks for.
LEFT_OUT = ("/usr/share/doc/", "/usr/share/man/", "/usr/share/locale/", "/usr/share/i18n/")


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


class Packages:
    """The packages that are installed on this machine, and what they need."""

    def __init__(self):
        self.needs, self.essential, self.provided = {}, set(), {}
        rows = output("dpkg-query", "-W", "-f", "${db:Status-Status}|${binary:Package}|${Essential}|"
                      "${Provides}|${Pre-Depends}, ${Depends}\n")
        for row in rows.splitlines():
            status, name, essential, provides, needs = row.split("|", 4)
            if status != "installed":
                continue
            self.needs[name] = needs
            for other in [name, *provides.split(",")]:
                self.provided.setdefault(self.bare(other), name)
            if essential == "yes":
                self.essential.add(name)

    @staticmethod
    def bare(name):
        """Without architecture and version."""
        return re.split(r"[\s:(]", name.strip())[0]

    def closure(self, needs):
        """The essential packages, those that the field `needs` names, and what all of them need."""
        found = set()
        rest = [*self.essential, *self.chosen(needs)]
        while rest:
            name = rest.pop()
            if name not in found:
                found.add(name)
                rest += self.chosen(self.needs[name])
        return sorted(found)

    def chosen(self, needs):
        for need in filter(None, map(str.strip, needs.split(","))):
            there = [self.provided[name] for name in map(self.bare, need.split("|"))
                     if name in self.provided]
            assert there, f"{need} is not installed here"
            yield there[0]


def copy_files(packages, root):
    """Their files, each at its real path, and below / the links to folders in /usr."""
    paths = set()
    for path in output("dpkg", "-L", *packages).splitlines():
        if path.startswith("/") and not path.startswith(LEFT_OUT) and os.path.lexists(path):
            folder, name = os.path.split(path)
            paths.add(os.path.join(os.path.realpath(folder), name))
    with subprocess.Popen(["tar", "-C", "/", "-cf", "-", "--no-recursion", "--null", "-T", "-"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as pack:
        with subprocess.Popen(["tar", "-C", root, "-xpf", "-"], stdin=pack.stdout) as unpack:
            pack.stdin.write("\0".join(path.lstrip("/") or "." for path in sorted(paths)).encode())
            pack.stdin.close()
        assert (pack.wait(), unpack.returncode) == (0, 0)


def make_root(root):
    """As if exactly the packages that ours names had been installed in `root`."""
    packages = Packages().closure(output("dpkg-deb", "-f", PACKAGE, "Depends"))
    os.makedirs(root)
    copy_files(packages, root)
    for name in ("passwd", "group"):
        shutil.copy(f"{root}/usr/share/base-passwd/{name}.master", f"{root}/etc/{name}")
    subprocess.run(["mknod", "-m", "666", f"{root}/dev/null", "c", "1", "3"], check=True)
    os.makedirs(f"{root}/var/lib/dpkg/info", exist_ok=True)
    with open(f"{root}/var/lib/dpkg/status", "w") as status:
        status.write(output("dpkg-query", "-s", *packages))
    for name in packages:
        shutil.copy(f"/var/lib/dpkg/info/{name}.list", f"{root}/var/lib/dpkg/info")
    subprocess.run(["chroot", root, "ldconfig"], check=True)
