"""A disk that a test can fill: a small tmpfs."""

import contextlib
import os
import subprocess
import tempfile

MIB = 1 << 20
DISK_MIB = 200


def why_skipped():
    """Why no file system can be mounted here, or None."""
    with tempfile.TemporaryDirectory() as directory:
        tried = mount(directory, DISK_MIB)
        if tried.returncode == 0:
            unmount(directory)
            return None
        return f"a tmpfs cannot be mounted: {tried.stderr.strip()}"


def mount(path, mib, *more):
    return subprocess.run(["mount", "-t", "tmpfs", "-o", ",".join([f"size={mib}m", *more]),
                           "kindred-test", path], capture_output=True, text=True, check=False)


def unmount(path):
    subprocess.run(["umount", "-l", path], check=True)


class SmallDisk:
    def __init__(self, path):
        self.path = path
        self.ballast = os.path.join(path, "ballast")

    def free_bytes(self):
        facts = os.statvfs(self.path)
        return facts.f_bavail * facts.f_frsize

    def leave(self, mib):
        """Fills the disk with something else, until `mib` are free."""
        with open(self.ballast, "ab") as ballast:
            size = os.path.getsize(self.ballast) + self.free_bytes() - mib * MIB
            os.posix_fallocate(ballast.fileno(), 0, size)

    def make_room(self):
        os.unlink(self.ballast)

    def grow(self, mib):
        assert mount(self.path, mib, "remount").returncode == 0


@contextlib.contextmanager
def small_disk(directory, name="disk"):
    path = os.path.join(directory, name)
    os.mkdir(path)
    mounted = mount(path, DISK_MIB)
    assert mounted.returncode == 0, mounted.stderr
    try:
        yield SmallDisk(path)
    finally:
        unmount(path)
