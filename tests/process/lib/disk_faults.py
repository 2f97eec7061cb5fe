"""Disks that fail as a test wants: a library between the server and its system calls, built from
disk_faults.c. For `write`, `sync`, `read`, `open`, `nowait`, `hang`, `stall`, `slow` and `cut`."""

import errno
import os
import subprocess

from kindred import Server, free_port


def why_skipped():
    """Why nothing can be put between a server and its calls, or None."""
    if os.environ.get("KINDRED_SANITIZER"):
        return "a sanitizer wants to be loaded first"
    return None


class FaultyDisk:
    def __init__(self, directory):
        self.library = os.path.join(directory, "disk_faults.so")
        self.faults = os.path.join(directory, "faults")
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "disk_faults.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", self.library, source], check=True)
        self._number = 0
        self.environment = [f"LD_PRELOAD={self.library}", f"KINDRED_DISK_FAULTS={self.faults}"]

    def leave_no_page_cache(self):
        """Its servers see no available memory, so their value logs bypass the page cache."""
        with open("/proc/meminfo") as real, open(self.faults + ".meminfo", "w") as file:
            file.write(real.readline() + "MemAvailable: 1 kB\n")
        self.environment.append(f"KINDRED_MEMINFO={file.name}")

    def fail(self, call, error, times=-1, files="/node/"):
        """The next `times` of these calls on such files fail; -1: all, until end()."""
        self._number += 1
        text = f"{call} {error} {times} {files} {self._number}\n"
        with open(self.faults + ".new", "w") as file:
            file.write(text)
        os.rename(self.faults + ".new", self.faults)

    def end(self):
        os.unlink(self.faults)

    def server(self, directory, *options):
        return FaultyServer(self, os.path.join(directory, "node"), free_port(), *options)


class FaultyServer(Server):
    def __init__(self, disk, *arguments):
        super().__init__(*arguments)
        self.disk = disk

    def command(self, *more):
        return ["env", *self.disk.environment, *super().command(*more)]


ERRORS = {name: getattr(errno, name) for name in ("EIO", "EDQUOT", "EINTR", "EMFILE", "ENOSPC")}
