"""A node keeps to what its surroundings allow: the cores that it may run on, and the restrictions of
its systemd unit."""

import os
import re
import shutil
import signal
import subprocess
from unittest import SkipTest

from kindred import SLOWNESS, Server, free_port, run
from strace import why_skipped

UNIT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..", "packaging",
                    "kindred.service.in")


class WrappedServer(Server):
    """Started by another program."""

    def __init__(self, wrapper, directory, *options):
        super().__init__(os.path.join(directory, "node"), free_port(), *options)
        self.wrapper = wrapper

    def command(self, *more):
        return [*self.wrapper, *super().command(*more)]


def test_there_is_one_loop_for_each_core_that_it_may_run_on(directory):
    core = min(os.sched_getaffinity(0))
    server = WrappedServer(["taskset", "-c", str(core)], directory).start().wait_ready()
    assert server.stop() == 0
    assert " 1 threads" in server.log_text(), server.log_text()


def unit_setting(name):
    with open(UNIT) as unit:
        return re.search(f"^{name}=(.*)$", unit.read(), re.MULTILINE).group(1).split()


def system_calls(names):
    """With those of the groups among them, as systemd has them."""
    calls = {name for name in names if not name.startswith("@")}
    for group in set(names) - calls:
        lines = subprocess.run(["systemd-analyze", "syscall-filter", group], capture_output=True,
                               text=True, check=True).stdout.splitlines()[1:]
        calls |= system_calls([line.strip() for line in lines if line.strip()[:1] not in "#"])
    return calls


def traced_life(directory):
    """The system calls of a node that has to find its own address, from its start to its end."""
    trace, secret = os.path.join(directory, "trace"), os.path.join(directory, "secret")
    with open(secret, "w") as file:
        file.write("a secret")
    server = WrappedServer(
        ["strace", "-D", "-f", "-o", trace], directory, "--bind", "0.0.0.0",
        "--cluster-secret-file", secret, "--unixsocket", os.path.join(directory, "socket"))
    with server.start().wait_ready().client() as client:
        client("set", "key", "x" * 100_000)
        client("eval", "return redis.call('get', KEYS[1])", 1, "key")
        client("acl", "save")
        client("info", "everything")
        client("flushall")
    server.signal(signal.SIGTERM)
    assert server.process.wait(20 * SLOWNESS) == 0
    with open(trace) as file:
        return file.read()


def test_the_unit_allows_all_that_a_node_does(directory):
    why = why_skipped() or (None if shutil.which("systemd-analyze") else "there is no systemd")
    if why:
        raise SkipTest(why)
    trace = traced_life(directory)
    families = set(re.findall(r"socket(?:pair)?\((AF_\w+)", trace))
    assert "AF_NETLINK" in families, "the node has not looked for its address"
    assert families <= set(unit_setting("RestrictAddressFamilies")), families
    used = set(re.findall(r"^\d+ +(\w+)\(", trace, re.MULTILINE))
    forbidden = used - system_calls(unit_setting("SystemCallFilter"))
    forbidden |= used & system_calls(["@clock", "@module", "@raw-io", "sethostname", "syslog"])
    assert "fdatasync" in used and not forbidden, forbidden
    # MemoryDenyWriteExecute and RestrictRealtime
    assert not re.search(r"PROT_WRITE\|PROT_EXEC|mprotect\(.*PROT_EXEC|SCHED_(FIFO|RR)", trace)


if __name__ == "__main__":
    run(globals())
