"""A terminal in which a test types what a page tells a new user to type, and a network that nobody
else is in, so that the ports of the pages are free."""

import fcntl
import os
import re
import select
import signal
import socket
import struct
import subprocess
import sys

from kindred import BINARY, SLOWNESS, Client, ReplyError, wait_until

from pages import ROOT

COMMAND_SECONDS = 30.0
# Those of the pages' other machines, as RFC 5737 sets them aside.
OTHER_ADDRESSES = ("192.0.2.11", "192.0.2.12", "192.0.2.13")

# `make run` runs the recipe of the Makefile in what would be another terminal, of which only a failure
# is seen here; it takes the binary as it is. Of other targets it is only seen that they are there.
SETUP = """
make() {
  if [[ $1 != run ]]; then command make -n "$@" > /dev/null; return; fi
  command make --old-file=build "$@" > make.txt 2>&1 &
  until grep -s "Ctrl-C stops" make.txt > /dev/null; do
    kill -0 $! 2> /dev/null || { cat make.txt; return 1; }
    sleep 0.05
  done
}
"""


def enter_own_network():
    """Runs this program anew in a network namespace, and returns there: True. Where there can be
    none it returns False."""
    if os.environ.get("KINDRED_OWN_NETWORK"):
        _set_up_loopback()
        return True
    for unshare in (["unshare", "--net"], ["unshare", "--net", "--map-root-user"]):
        if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode == 0:
            os.environ["KINDRED_OWN_NETWORK"] = "1"
            os.execvp(unshare[0], [*unshare, sys.executable, *sys.argv])
    return False


def _set_up_loopback():
    set_address, set_flags, up = 0x8916, 0x8914, 1  # of linux/sockios.h and linux/if.h
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as control:
        fcntl.ioctl(control, set_flags, struct.pack("16sH14x", b"lo", up))
        for number, address in enumerate(OTHER_ADDRESSES):
            fcntl.ioctl(control, set_address, struct.pack(
                "16sHH4s8x", b"lo:%d" % number, socket.AF_INET, 0, socket.inet_aton(address)))


class Terminal:
    """A shell in `directory`, which looks like a checkout that was built. On leaving, whatever was
    started there is ended."""

    def __init__(self, directory):
        self.directory = directory
        os.makedirs(os.path.join(directory, "build"))
        for name in ("kindred", "tests"):
            os.symlink(os.path.join(os.path.dirname(BINARY), name),
                       os.path.join(directory, "build", name))
        for name in ("Makefile", "conf", "tests"):
            os.symlink(os.path.join(ROOT, name), os.path.join(directory, name))
        self.commands = 0
        # redis-cli writes as for a person if it takes its output for a terminal.
        environment = {"PATH": os.environ["PATH"], "HOME": directory, "FAKETTY": "1"}
        with open(os.path.join(directory, "shell.log"), "wb") as log:
            self.shell = subprocess.Popen(
                ["bash", "--norc"], cwd=directory, env=environment, start_new_session=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self.type(SETUP)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for pid in self._processes():
            os.kill(pid, signal.SIGKILL)
        self.shell.wait()
        wait_until(lambda: not any(self._commands()), 10.0, "everything has ended")
        self.shell.stdin.close()
        self.shell.stdout.close()

    def type(self, command):
        """What it prints, as lines. What is left in the background prints when it likes, into a
        file *.log."""
        self.commands += 1
        in_background = command.endswith("&")
        output = os.path.join(self.directory,
                              f"{self.commands}.{'log' if in_background else 'txt'}")
        self.shell.stdin.write(
            f"{{\n{command}\n}} < /dev/null > {output} 2>&1; echo\n".encode())
        self.shell.stdin.flush()
        ready, _, _ = select.select([self.shell.stdout], [], [], COMMAND_SECONDS * SLOWNESS)
        assert ready, f"`{command}` does not end"
        self.shell.stdout.readline()
        self._wait_until_settled()
        if in_background:
            return []
        with open(output, encoding="utf-8", errors="replace") as file:
            return [line.rstrip() for line in file.read().rstrip().splitlines()]

    def _processes(self):
        """Those of the shell's session, itself included."""
        found = []
        for name in os.listdir("/proc"):
            try:
                if name.isdigit() and os.getsid(int(name)) == self.shell.pid:
                    found.append(int(name))
            except ProcessLookupError:
                pass
        return found

    def _commands(self):
        """What runs there beside the shell: (pid, words). It has no words in the moment in which it
        begins."""
        for pid in self._processes():
            try:
                with open(f"/proc/{pid}/cmdline", encoding="utf-8") as file:
                    words = file.read().split("\0")[:-1]
                has_ended = _state_and_parent(pid)[0] in "ZX"
            except OSError:
                continue  # it has just ended
            if pid != self.shell.pid and not has_ended:
                yield pid, words

    def _is_ending(self):
        """Whether a job has ended, but not for the shell, which learns of it when its last thread
        is gone. The shell's "Killed" would then be among what the next command prints."""
        for pid in self._processes():
            try:
                state, parent = _state_and_parent(pid)
            except OSError:
                continue
            if state in "ZX" and parent == self.shell.pid:
                return True
        return False

    def _is_starting(self):
        """Whether a command in the background is not yet what it will be: a copy of the shell, or a
        cluster with only some of its nodes."""
        for pid, words in self._commands():
            if words in ([], self.shell.args):
                return True
            if words[0].endswith("kindred") and words[1] == "local":
                with open(f"/proc/{pid}/fd/1", encoding="utf-8") as output:
                    if "Ctrl-C stops" not in output.read():
                        return True
        return False

    def _servers(self):
        """Each server that runs, as (host, plain port), and the addresses that it is to join."""
        found = {}
        for _, words in self._commands():
            if words and words[0].endswith("kindred") and words[1] == "server":
                options = dict(zip(words[2:], words[3:]))
                port = int(options.get("--port", 6379))
                join = [at if ":" in at else f"{at}:{port + 200}"
                        for at in options.get("--join", "").split(",") if at]
                found[(options.get("--bind", "127.0.0.1"), port)] = join
        return found

    def _wait_until_settled(self):
        """Nobody types as fast as a test: before the next command all servers answer, and those of a
        cluster know who of them is alive and which users there are."""
        def settled():
            if self._is_starting():
                return False
            servers = self._servers()
            running = {f"{host}:{port + 100}" for host, port in servers}
            peers = {f"{host}:{port + 200}" for host, port in servers}
            seen = {f"{host}:{port + 100}": _view(host, port) for host, port in servers}
            # One that is to join others may wait until they are started, too.
            for (host, port), join in servers.items():
                if not peers.issuperset(join) and seen[f"{host}:{port + 100}"] is None:
                    del seen[f"{host}:{port + 100}"]
            return all(view and all((member in running) == alive and
                                    (not alive or seen.get(member) == view)
                                    for member, alive in view[0])
                       for view in seen.values())

        wait_until(settled, 30.0, "the servers agree on who is alive")
        wait_until(lambda: not self._is_ending(), 30.0, "the shell knows which jobs have ended")


def _state_and_parent(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        state, parent = file.read().rpartition(") ")[2].split()[:2]
    return state, int(parent)


def _view(host, port):
    """What a server says: ((member, whether it is alive)..., users); None if it does not answer."""
    try:
        with Client(port, host=host) as plain, Client(port + 100, host=host) as cluster:
            users = _ask(plain, "acl", "list")
            if users[:7] == b"LOADING":
                return None
            nodes = re.findall(rb"^\w+ ([\d.:]+)@\d+ (\S+)", _ask(cluster, "cluster", "nodes"),
                               re.MULTILINE)
    except (OSError, ConnectionError):
        return None
    return tuple(sorted((at.decode(), b"fail" not in flags) for at, flags in nodes)), users


def _ask(client, *command):
    """A server that wants a password answers, too."""
    try:
        return client(*command)
    except ReplyError as error:
        return str(error).encode()
