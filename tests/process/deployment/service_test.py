"""The package under a systemd of its own: the node runs as a service on port 6379, comes back after
`kill -9`, and where another server has its port the package says so and is installed all the same.

That systemd is process 1 of new namespaces, so it sees neither this machine's processes nor its
network. Where that is not allowed the test is left out."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
from unittest import SkipTest

from kindred import SLOWNESS, run, wait_until
from package_root import PACKAGE, make_root

# Enters the root for good. The kernel's settings are the machine's, so they cannot be written.
BOOT = """set -e
mount --make-rprivate /
mount --bind "$0" "$0"
cd "$0"
mkdir -p proc sys dev run tmp old
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/shm dev/pts
mount -t devpts -o newinstance devpts dev/pts
ln -s pts/ptmx dev/ptmx
for device in null:3 zero:5 full:7 random:8 urandom:9; do
  mknod -m 666 "dev/${device%:*}" c 1 "${device#*:}"
done
pivot_root . old
umount -l old
exec env -i container=other PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --system \\
  --unit=multi-user.target
"""
NAMESPACES = ("--mount", "--pid", "--net", "--ipc", "--uts", "--cgroup")


def cgroup_tree():
    """Where the machine has version 2 of the control groups, or None."""
    with open("/proc/self/mounts") as mounts:
        places = [line.split()[1] for line in mounts if line.split()[2] == "cgroup2"]
    return places[0] if places and os.access(places[0], os.W_OK) else None


class Machine:
    """What runs in a root: systemd, and the commands that it is given."""

    def __init__(self, root, group):
        def enter_group():
            with open(f"{group}/cgroup.procs", "w") as processes:
                processes.write("0")

        with open(f"{root}.log", "wb") as log:
            self.outside = subprocess.Popen(
                ["unshare", *NAMESPACES, "--fork", "--kill-child", "bash", "-c", BOOT, root],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=enter_group)

    def systemd(self):
        """Its process id, seen from here, or None if it has not begun."""
        pid = self.outside.pid
        with open(f"/proc/{pid}/task/{pid}/children") as children:
            return next(iter(children.read().split()), None)

    def run(self, *command):
        """(exit code, what it wrote)"""
        done = subprocess.run(
            ["nsenter", "--target", self.systemd(), *NAMESPACES, "--root", "--wd", "env", "-i",
             "PATH=/usr/sbin:/usr/bin:/sbin:/bin", *command],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        return done.returncode, done.stdout

    def has_started(self):
        """Also with services that do not run here, which is called degraded."""
        return self.systemd() and self.run("systemctl", "is-system-running")[1].strip() in (
            "running", "degraded")

    def ask(self, command):
        """The first line of the reply from port 6379; nothing if nobody listens."""
        return self.run("bash", "-c", "exec 3<> /dev/tcp/127.0.0.1/6379 && echo \"$0\" >&3 && "
                        "read -r line <&3 && echo \"$line\"", command)[1].strip()


@contextlib.contextmanager
def machine(root):
    """A Machine, or None where one cannot be had."""
    tree = cgroup_tree()
    if os.geteuid() != 0 or SLOWNESS > 1 or tree is None:
        yield None
        return
    group = f"{tree}/kindred-test-{os.getpid()}"
    os.mkdir(group)
    there = Machine(root, group)
    try:
        wait_until(lambda: there.outside.poll() is not None or there.has_started(), 60,
                   "systemd has started")
        yield there if there.outside.poll() is None else None
    finally:
        there.outside.kill()
        there.outside.wait()
        wait_until(lambda: remove_group(group), 20, "the control groups are empty")


def remove_group(group):
    try:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
        return True
    except OSError:
        return False


@contextlib.contextmanager
def machine_with_package(directory):
    root = f"{directory}/root"
    make_root(root)
    shutil.copy(PACKAGE, f"{root}/kindred.deb")
    # There is no network to wait for.
    os.symlink("/dev/null", f"{root}/etc/systemd/system/systemd-networkd-wait-online.service")
    with machine(root) as there:
        if there is None:
            raise SkipTest("takes root, and a machine that lets systemd run in namespaces")
        code, said = there.run("dpkg", "-i", "/kindred.deb")
        assert code == 0 and "does not run" not in said, said
        yield there


def test_the_backup_timer_is_off_until_it_is_enabled(directory):
    with machine_with_package(directory) as there:
        assert there.run("systemctl", "is-enabled", "kindred-backup.timer")[1] == "disabled\n"
        assert there.run("systemctl", "is-active", "kindred-backup.timer")[1] == "inactive\n"
        assert there.run("systemctl", "start", "kindred-backup")[0] == 0
        root = pathlib.Path(directory, "root")
        assert (root / "var/lib/kindred-backup/000001.manifest").exists()

        assert there.ask("CONFIG SET requirepass secret") == "+OK"
        assert there.run("systemctl", "start", "kindred-backup")[0] != 0
        settings = root / "etc/default/kindred-backup"
        settings.touch(0o600)
        settings.write_text("REDISCLI_AUTH=secret\nBACKUP_OPTIONS=--keep 1 --verify\n")
        override = root / "etc/systemd/system/kindred-backup.timer.d/override.conf"
        override.parent.mkdir()
        override.write_text("[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\nRandomizedDelaySec=0\n")
        there.run("systemctl", "enable", "--now", "kindred-backup.timer")
        wait_until(lambda: sorted(os.listdir(root / "var/lib/kindred-backup")) ==
                   ["000002.cluster", "000002.data", "000002.manifest", "lock"], 30,
                   "the timer has taken a backup")
        assert there.run("dpkg", "--purge", "kindred")[0] == 0
        assert (root / "var/lib/kindred-backup/000002.data").exists()


def test_the_service_comes_back_and_says_who_has_its_port(directory):
    with machine_with_package(directory) as there:
        assert there.ask("SET k v") == "+OK", there.run("journalctl", "-u", "kindred")[1]

        there.run("systemctl", "kill", "--signal=KILL", "kindred")
        wait_until(lambda: there.ask("STRLEN k") == ":1", 20, "the service is back, with its data")

        there.run("systemctl", "stop", "kindred")
        there.run("systemd-run", "kindred", "server", "--dir", "/tmp/other")
        wait_until(lambda: there.ask("STRLEN k") == ":0", 20, "another server has the port")
        code, said = there.run("dpkg", "-i", "/kindred.deb")
        assert code == 0, said
        assert re.search("its service does not run: port 6379 is taken", said), said


run(globals())
