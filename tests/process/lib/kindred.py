"""Real servers for the process tests: start one or a cluster in a temporary folder on free ports,
talk RESP to them over plain sockets, stop them, kill them, pause them.

Only the standard library. A test file ends with `run(globals())`, which runs every function whose
name starts with `test_`, prints one line for each and the counts at the end, and leaves with a
non-zero code if any has failed. Arguments choose cases by name or shell pattern, or after `--except`
leave them out. The path of the binary is in KINDRED_BINARY.
"""

import atexit
import contextlib
import fnmatch
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from unittest import SkipTest

from ports import free_port

BINARY = os.environ.get("KINDRED_BINARY", os.path.join(os.getcwd(), "build", "kindred"))
# Under a sanitizer everything takes its time.
SLOWNESS = 4.0 if os.environ.get("KINDRED_SANITIZER") else 1.0
# So a cluster gets these times SLOWNESS, unless its test sets them.
DEFAULT_TIMEOUTS_MS = {"--request-timeout-ms": 1000, "--suspect-after-ms": 600}
# How often a test is run before a missed time limit counts as a failure.
ATTEMPTS = 3
# The exit code if all cases were skipped.
SKIPPED_CODE = 77
COMPLAINT = re.compile(r"(ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|runtime error:|"
                       r"CHECK\(.*failed).*")
WRITE_AHEAD_LOG = re.compile(r"\d{6,}\.log")


class ReplyError(Exception):
    """An error reply; its text begins with the code, as in "ERR ..."."""


class TooSlow(AssertionError):
    """A time limit of check_time() was missed."""


def wait_until(condition, seconds=10.0, what=None):
    """Waits until `condition()` is true and returns what it returned; raises when it never is."""
    deadline = time.monotonic() + seconds * SLOWNESS
    while True:
        # The clock is read first, so that the condition is tried once more after a stall.
        is_last_try = time.monotonic() > deadline
        result = condition()
        if result:
            return result
        if is_last_try:
            raise AssertionError(f"not within {seconds} s: {what or condition}")
        time.sleep(0.02)


def check_time(seconds, limit, what):
    """For a promise that can only be timed. A stall of the machine breaks it once and a fault every
    time, so run() repeats a test that fails here. Check what must always hold before this."""
    if seconds >= limit:
        raise TooSlow(f"{what} took {seconds:.3f} s, the limit is {limit:.3f} s")


def outside_address():
    """An address of this machine that is not a loopback one, or None."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(("198.51.100.1", 9))  # nothing is sent
            address = probe.getsockname()[0]
        except OSError:
            return None
    return None if address.startswith("127.") else address


class Client:
    """One connection. `client("set", "k", "v")` sends a command and returns its reply: bytes, int,
    None, a list, or True for OK-like status lines as str. Error replies are raised."""

    def __init__(self, port, host="127.0.0.1", timeout=10.0):
        self.socket = socket.create_connection((host, port), timeout=timeout * SLOWNESS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.file.close()
        self.socket.close()

    def __call__(self, *args):
        self.send(*args)
        reply = self.read()
        if isinstance(reply, ReplyError):
            raise reply
        return reply

    @staticmethod
    def encode(*args):
        parts = [b"*%d\r\n" % len(args)]
        for arg in args:
            data = arg if isinstance(arg, bytes) else str(arg).encode()
            parts.append(b"$%d\r\n%s\r\n" % (len(data), data))
        return b"".join(parts)

    def send(self, *args):
        self.socket.sendall(self.encode(*args))

    def send_raw(self, data):
        self.socket.sendall(data)

    def pipeline(self, commands):
        """Sends all of them at once; error replies are in the list."""
        self.send_raw(b"".join(self.encode(*command) for command in commands))
        return [self.read() for _ in commands]

    def read(self):
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server has closed the connection")
        kind, rest = line[:1], line[1:-2]
        if kind == b"+":
            return rest.decode()
        if kind == b"-":
            return ReplyError(rest.decode())
        if kind in (b":", b"("):
            return int(rest)
        if kind == b"_":
            return None
        if kind == b",":
            return float(rest)
        if kind == b"#":
            return rest == b"t"
        if kind in (b"$", b"=", b"!"):
            if int(rest) < 0:
                return None
            data = self.file.read(int(rest) + 2)[:-2]
            return ReplyError(data.decode()) if kind == b"!" else data
        if kind in (b"*", b"~", b">"):
            return None if int(rest) < 0 else [self.read() for _ in range(int(rest))]
        if kind == b"%":
            return {self.read(): self.read() for _ in range(int(rest))}
        raise AssertionError(f"not RESP: {line!r}")


class Server:
    """A `kindred server` process, started by start()."""

    def __init__(self, directory, port, *options):
        self.directory = directory
        self.port = port
        self.options = [str(option) for option in options]
        self.log = os.path.join(os.path.dirname(directory), os.path.basename(directory) + ".log")
        self.process = None
        self.binary = BINARY

    @property
    def cluster_port(self):
        return self.port + 100

    @property
    def peer_port(self):
        return self.port + 200

    @property
    def http_port(self):
        return self.port + 300

    @property
    def pid(self):
        return self.process.pid

    def command(self, *more):
        return [self.binary, "server", "--port", str(self.port), "--dir", self.directory,
                *self.options, *more]

    def start(self, *more):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command(*more), stdout=log, stderr=log)
        _running.append(self)
        return self

    def client(self, **kwargs):
        return Client(self.port, **kwargs)

    def answers(self):
        try:
            with Client(self.port, timeout=2.0) as client:
                return client("ping") == "PONG"
        except (OSError, ReplyError):
            return False

    def wait_ready(self, seconds=20.0):
        def ready():
            if self.process.poll() is not None:
                raise AssertionError(f"the server has ended: {self.log_text()[-2000:]}")
            return self.answers()

        wait_until(ready, seconds, f"port {self.port} answers")
        return self

    def log_text(self):
        with open(self.log, "r", errors="replace") as log:
            return log.read()

    def signal(self, number):
        self.process.send_signal(number)

    def stop(self, seconds=10.0):
        """Like an operator: SIGTERM. Returns the exit code."""
        self.signal(signal.SIGTERM)
        return self.process.wait(seconds * SLOWNESS)

    def kill(self):
        """Like a power cut, but for the system's caches."""
        self.signal(signal.SIGKILL)
        self.process.wait()

    def pause(self):
        """Returns when it stands still: a thread that runs may go on for a moment."""
        self.signal(signal.SIGSTOP)
        threads = pathlib.Path(f"/proc/{self.pid}/task")
        wait_until(lambda: all((thread / "stat").read_text().rpartition(")")[2].split()[0] == "T"
                               for thread in threads.iterdir()),
                   5.0, f"process {self.pid} stands still")

    def resume(self):
        self.signal(signal.SIGCONT)


class RedisServer(Server):
    """A redis-server process, to compare with; the rest is as for a node of Kindred."""

    def __init__(self, directory, port, *options, binary="redis-server"):
        super().__init__(directory, port, *options)
        self.binary = binary

    def command(self, *more):
        os.makedirs(self.directory, exist_ok=True)
        return [self.binary, "--port", str(self.port), "--bind", "127.0.0.1", "--dir",
                self.directory, "--save", "", *self.options, *more]


def peer_binary(variable):
    """The server that this environment variable names. Without it the case is skipped."""
    if not os.environ.get(variable):
        raise SkipTest(f"{variable} is not set")
    return os.environ[variable]


def require_redis_7_0():
    """Skips a case that compares with details in which newer servers differ."""
    if b" v=7.0." not in subprocess.check_output(["redis-server", "--version"]):
        raise SkipTest("it compares with Redis 7.0, which Debian 12 has")


class Cluster:
    """Servers that are members of one cluster, on consecutive ports below `directory`."""

    def __init__(self, directory, nodes=3, options=()):
        port = free_port(nodes)
        if SLOWNESS != 1:
            for option, default in DEFAULT_TIMEOUTS_MS.items():
                if option not in options:
                    options = (*options, option, int(default * SLOWNESS))
        self.servers = [Server(os.path.join(directory, f"node-{i + 1}"), port + i, *options)
                        for i in range(nodes)]

    def __getitem__(self, index):
        return self.servers[index]

    def __iter__(self):
        return iter(self.servers)

    def __len__(self):
        return len(self.servers)

    def start(self):
        """The first start: one node after the other becomes a member."""
        self[0].start().wait_ready()
        for server in self.servers[1:]:
            server.start("--join", f"127.0.0.1:{self[0].peer_port}").wait_ready(60.0)
        return self.wait_ready()

    def restart(self):
        for server in self:
            server.start()
        return self.wait_ready()

    def wait_ready(self, seconds=30.0, alive=None, caught_up=True):
        """Every running node sees `alive` nodes (all of them, if not told), and all data is there."""
        wanted = len(self) if alive is None else alive
        for server in self:
            if server.process.poll() is None:
                wait_until(lambda s=server: nodes_alive(s) == wanted, seconds,
                           f"port {server.port} sees {wanted} nodes")
                wait_until(lambda s=server: alive is not None or not moves(s), seconds,
                           f"port {server.port} has what it is to hold")
                wait_until(lambda s=server: not caught_up or not nodes_catching_up(s), seconds,
                           f"port {server.port} sees no node that is catching up")
        return self

    def stop(self):
        for server in self:
            server.signal(signal.SIGTERM)
        return [server.process.wait(20 * SLOWNESS) for server in self]


def info(server, *sections):
    """INFO as a dictionary."""
    with server.client() as client:
        text = client("info", *sections).decode()
    return dict(line.split(":", 1) for line in text.split("\r\n") if ":" in line)


def nodes_alive(server):
    try:
        return int(info(server, "kindred")["nodes_alive"])
    except (OSError, ReplyError, KeyError):
        return 0


def nodes_catching_up(server):
    return int(info(server, "kindred").get("nodes_catching_up", 0))


def moves(server):
    """Data is on its way to other nodes."""
    try:
        return info(server, "kindred")["moving"] != "0"
    except (OSError, ReplyError, KeyError):
        return True


def run_binary(*args, seconds=20.0):
    """Runs the binary to its end: (exit code, standard output, standard error)."""
    result = subprocess.run([BINARY, *[str(arg) for arg in args]], capture_output=True, text=True,
                            errors="replace", timeout=seconds * SLOWNESS, check=False)
    return result.returncode, result.stdout, result.stderr


# --- running tests --------------------------------------------------------------------------------

_running = []


def _stop_all():
    for server in _running:
        if server.process is not None and server.process.poll() is None:
            server.process.kill()  # works on a paused one, too
            server.process.wait()
    _running.clear()


atexit.register(_stop_all)
# Python's default would end at once, and leave the servers and their folders behind.
signal.signal(signal.SIGTERM, signal.default_int_handler)


@contextlib.contextmanager
def temporary_directory():
    directory = tempfile.mkdtemp(prefix="kindred-test-")
    try:
        yield directory
    finally:
        _stop_all()
        shutil.rmtree(directory, ignore_errors=True)


def _logs(directory):
    """The name and the text of each server's log, at any depth."""
    for folder, _, names in sorted(os.walk(directory)):
        for name in sorted(names):
            if name.endswith(".log") and not WRITE_AHEAD_LOG.fullmatch(name):
                path = pathlib.Path(folder, name)
                yield path.relative_to(directory), path.read_text(errors="replace")


def _logs_of(directory):
    for name, text in _logs(directory):
        complaint = COMPLAINT.search(text)
        # A sanitizer's report is long, and its first lines say most.
        reported = text[complaint.start():].splitlines()[:200] if complaint else []
        lines = reported if len(reported) > 15 else text.splitlines()[-15:]
        print(f"    {name}:", *lines, sep="\n      ")


def sanitizer_complaint(directory):
    """What a sanitizer has found in any server, or None."""
    for name, text in _logs(directory):
        found = COMPLAINT.search(text)
        if found:
            return f"{name}: {found.group(0)}"
    return None


@contextlib.contextmanager
def _watching_threads():
    """Raises what has ended a thread that was started within. Python would only print it."""
    errors, earlier, printing = [], set(threading.enumerate()), threading.excepthook

    def note(ended):
        if ended.thread not in earlier:
            errors.append(ended.exc_value)
        printing(ended)

    threading.excepthook = note
    try:
        yield
    except TooSlow:
        # It has closed the sockets of those threads on its way up.
        errors[:] = [error for error in errors if not isinstance(error, OSError)]
        if not errors:
            raise
    finally:
        threading.excepthook = printing
    if errors:
        raise errors[0]


def _attempt(name, test, is_last):
    """Runs a test once: "ok", "failed", "skipped", or "slow" if it is to be run again."""
    with temporary_directory() as directory:
        begun = time.monotonic()
        try:
            try:
                with _watching_threads():
                    test(directory)
            except TooSlow as error:
                # A context is another failure, which was on its way up when the time was checked.
                if is_last or error.__context__ or sanitizer_complaint(directory):
                    raise
                print(f"slow {name}: {error}; it is run again", flush=True)
                return "slow"
            complaint = sanitizer_complaint(directory)
            if complaint:
                raise AssertionError(complaint)
            print(f"ok   {name} ({time.monotonic() - begun:.1f} s)", flush=True)
            return "ok"
        except SkipTest as reason:
            return _skip(name, reason)
        except Exception:  # pylint: disable=broad-except
            print(f"FAIL {name}", flush=True)
            traceback.print_exc(file=sys.stdout)
            _logs_of(directory)
            return "failed"


def _skip(name, reason):
    print(f"skip {name}: {reason}", flush=True)
    return "skipped"


def _outcome(name, test):
    for attempt in range(1, ATTEMPTS + 1):
        outcome = _attempt(name, test, is_last=attempt == ATTEMPTS)
        if outcome != "slow":
            break
    return outcome


def _chosen(cases, arguments):
    matched = {case for pattern in arguments for case in fnmatch.filter(cases, pattern)}
    if not arguments or arguments[0] == "--except":
        return [case for case in cases if case not in matched]
    for pattern in arguments:
        if not fnmatch.filter(cases, pattern):
            sys.exit(f"no case matches {pattern}")
    return [case for case in cases if case in matched]


def run(names, why_skipped=None):
    """Runs the tests among `names`, each with its own temporary folder as its argument. A test that
    cannot run on this machine raises SkipTest; `why_skipped` is a reason to skip them all."""
    cases = _chosen([name for name in names if name.startswith("test_")], sys.argv[1:])
    outcomes = [_skip(name, why_skipped) if why_skipped else _outcome(name, names[name])
                for name in cases]
    passed, failed, skipped = map(outcomes.count, ("ok", "failed", "skipped"))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    if failed or not outcomes:
        sys.exit(1)
    sys.exit(0 if passed else SKIPPED_CODE)
