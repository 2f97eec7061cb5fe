"""Runs the rows of commands.py on one group of servers, and measures them."""

import collections
import contextlib
import dataclasses
import hashlib
import itertools
import math
import random
import re
import statistics
import time

from command_data import FIXTURES, SCRATCH, Round
from command_rows.row import fill_in, parse
from servers import kindred

TIMEOUT_SECONDS = 120.0
FILL_COMMANDS = 200  # in one pipeline
# Servers are at rest when they use less than this share of a core beyond their idle load.
REST_SHARE = 0.1
REST_SECONDS_MIN, REST_SECONDS_MAX = 0.001, 0.05
BUSY_SECONDS_MAX = 5.0
NEW_CLUSTER_SECONDS = 2.0  # for so long its load is several times the idle load
LONG_ARRAY = re.compile(rb"(\*1\r\n)?\*\d{5}")
END = b"the end of all replies"
CALL = "return redis.call(unpack(ARGV))"
CALL_SHA = hashlib.sha1(CALL.encode()).hexdigest()

Command = collections.namedtuple("Command", "flags has_keys")
# Of one round. `latency` is None in a pipeline.
Cost = collections.namedtuple("Cost", "cpu latency")


class RowError(Exception):
    """A command has failed or found nothing, or a key has changed its size."""


class CommandTable(dict):
    """What COMMAND says, by names such as "get" and "xinfo|stream"."""

    def __init__(self, client):
        super().__init__()
        for entry in client("COMMAND"):
            for name, _, flags, *_, specs, _ in entry[9] or [entry]:
                has_keys = any("not_key" not in spec[spec.index(b"flags") + 1] for spec in specs)
                self[name.decode()] = Command(flags, has_keys)
            if entry[9] and entry[1] == -1:  # it also runs without a subcommand
                self[entry[0].decode()] = Command(entry[2], False)

    def name_of(self, words):
        both = "|".join(map(str, words[:2])).lower()
        return both if both in self else words[0].lower()

    def flags_of(self, words):
        return self[self.name_of(words)].flags

    def may_write(self, words):
        return "write" in self.flags_of(words) or words[0] in ("EVAL", "EVALSHA", "FCALL")


class Connection(kindred.Client):
    def __init__(self, port):
        super().__init__(port, timeout=TIMEOUT_SECONDS)

    def exchange(self, commands):
        """Returns the replies, and the seconds until the last one began to arrive."""
        request, replies = b"".join(self.encode(*command) for command in commands), []
        begun = time.perf_counter()
        self.send_raw(request)
        for _ in commands:
            start = self.file.peek()
            seconds = time.perf_counter() - begun
            if LONG_ARRAY.match(start):
                self._skip_replies()
                break
            replies.append(self.read())
        for reply in replies:
            for part in reply if isinstance(reply, list) else [reply]:
                if isinstance(part, kindred.ReplyError):
                    raise RowError(str(part))
        return replies, seconds

    def _skip_replies(self):
        """Parsing a long array would take Python longer than the server took to make it."""
        self.send("ECHO", END)
        tail = b""
        while not tail.endswith(END + b"\r\n"):
            if not (more := self.file.read1(1 << 20)):
                raise ConnectionError("the server has closed the connection")
            tail = tail[-len(END) - 2:] + more


class HttpConnection(Connection):
    def exchange(self, commands):
        ((method, path, *body),) = commands
        body = "".join(body)
        kind = "application/json" if body.startswith("{") else "application/octet-stream"
        request = (f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: {kind}\r\n"
                   f"Content-Length: {len(body)}\r\n\r\n{body}").encode()
        begun = time.perf_counter()
        self.send_raw(request)
        status = self.file.readline()
        seconds = time.perf_counter() - begun
        headers = b"".join(itertools.takewhile(bytes.strip, self.file))
        reply = self.file.read(int(re.search(rb"(?i)content-length: (\d+)", headers)[1]))
        if status.split()[1] != b"200":
            raise RowError(f"{status.decode().strip()}: {reply.decode()}")
        return [reply], seconds


@dataclasses.dataclass
class Side:
    """Kindred or its peer, with the keys of one family in one size."""
    group: object
    ports: list  # rounds go to each in turn
    prefixes: list  # one for each copy of the keys, which rounds also use in turn
    n: int
    table: CommandTable
    http_ports: list = ()
    after_writes: tuple = ()  # the commands that wait for replicas

    def __post_init__(self):
        self.serials = itertools.count(1)
        self.loaded = set()
        self.idle_share = 0.0

    @property
    def is_kindred(self):
        return bool(self.http_ports)

    def load(self, fixtures):
        with Connection(self.ports[0]) as connection:
            for name in fixtures:
                if name in self.loaded:
                    continue
                commands = (command for prefix in self.prefixes
                            for command in FIXTURES[name].fill(prefix + name, self.n))
                while batch := list(itertools.islice(commands, FILL_COMMANDS)):
                    connection.exchange(batch)
                self.loaded.add(name)
                self.rest()

    def measure_idle_load(self):
        if self.is_kindred and len(self.group.servers) > 1:
            time.sleep(NEW_CLUSTER_SECONDS)
        self.rest()
        self.idle_share = statistics.median(self._share_during(REST_SECONDS_MAX) for _ in range(3))

    def _share_during(self, seconds):
        cpu, begun = self.cpu_seconds(), time.perf_counter()
        time.sleep(seconds)
        return (self.cpu_seconds() - cpu) / (time.perf_counter() - begun)

    def cpu_seconds(self):
        """Without the idle load. Only differences have a meaning."""
        return self.group.exact_cpu_seconds() - self.idle_share * time.perf_counter()

    def rest(self, worked_seconds=math.inf):
        """Waits for the work that commands have left behind: the more they did, the longer."""
        window = min(max(worked_seconds / 8, REST_SECONDS_MIN), REST_SECONDS_MAX)
        deadline = time.perf_counter() + BUSY_SECONDS_MAX
        while self._share_during(window) > REST_SHARE and time.perf_counter() < deadline:
            pass

    def restart(self):
        (server,) = self.group.servers
        server.stop(TIMEOUT_SECONDS)
        server.start().wait_ready(TIMEOUT_SECONDS)


class Run(contextlib.ExitStack):
    """One row on one side. `via` is "plain", "script" or "multi"."""

    def __init__(self, side, row, via="plain"):
        super().__init__()
        self.side, self.row, self.via = side, row, via
        self.is_http = bool(row.peer) and side.is_kindred
        self.steps = parse(row.text if self.is_http else row.peer or row.text)
        self.random = random.Random(row.text)
        self.rounds = self.exchanges = 0
        self.key_positions = {}
        self.payload = None

    @property
    def can_be_pipelined(self):
        return not (self.row.peer or self.row.prepare or "<cursor>" in self.row.text)

    def start(self, cold=False):
        side, row = self.side, self.row
        side.load(row.fixtures)
        with Connection(side.ports[0]) as self.control:
            for prefix in side.prefixes if row.setup else ():
                self._untimed(row.setup, self._round(prefix))
            if "<payload>" in row.text:
                ((self.payload,), _) = self.control.exchange(
                    [("DUMP", side.prefixes[0] + row.fixtures[0])])
            self.sizes_before = self._sizes()
        if cold:
            side.restart()
        self.control = self.enter_context(Connection(side.ports[0]))
        if cold:  # a restart may have lost the scripts
            self._untimed(row.setup if row.setup.startswith("SCRIPT") else "", {})
        if self.via == "script":
            self.control.exchange([("SCRIPT", "LOAD", CALL)])
            self._find_keys()
        kind, ports = (HttpConnection, side.http_ports) if self.is_http else (Connection, side.ports)
        self.connections = [self.enter_context(kind(port)) for port in ports]
        if row.listener:
            listener = self.enter_context(Connection(side.ports[-1]))
            for prefix in side.prefixes:
                listener.exchange([fill_in(parse(row.listener)[0][0], self._round(prefix))])
        side.rest(math.inf if cold else 0)

    def finish(self):
        """Checks that the rounds have left the keys as they were."""
        for what, size in self._sizes().items():
            if size != self.sizes_before[what]:
                raise RowError(f"{what} went from {self.sizes_before[what]} to {size}")

    def _sizes(self):
        """After deleting the scratch key."""
        def of_each_copy(command, name):
            return self.control.exchange([(command, prefix + name)
                                          for prefix in self.side.prefixes])[0]

        if f"<{SCRATCH}>" in self.row.text:
            of_each_copy("DEL", SCRATCH)
        sizes = {f"the size of {name}": of_each_copy(FIXTURES[name].size, name)
                 for name in self.row.fixtures if FIXTURES[name].size}
        if self.side.is_kindred:  # Kvrocks has no exact count
            sizes["the number of keys"] = self.control("DBSIZE")
        return sizes

    def one_at_a_time(self, seconds, rounds_max):
        """Each step waits for the reply to the one before."""
        if not self.row.prepare:
            return self._measure(seconds, rounds_max, lambda: self._step_by_step(self._round()))
        values, begun = self._round(), time.perf_counter()
        self._untimed(self.row.prepare, values)
        self.side.rest(time.perf_counter() - begun)
        return self._measure(0, 1, lambda: self._step_by_step(values))

    def pipelined(self, seconds, rounds_max, depth):
        def send():
            rounds = [self._round() for _ in range(depth)]
            self._exchange(self._next_connection(),
                           [(step, values) for values in rounds for step in self.steps])
        return Cost(self._measure(seconds, rounds_max // depth, send).cpu / depth, None)

    def _measure(self, seconds, count_max, work):
        """Repeats `work`, which may return a latency, at least once."""
        cpu, begun, latencies = self.side.cpu_seconds(), time.perf_counter(), []
        while not latencies or len(latencies) < count_max and time.perf_counter() - begun < seconds:
            latencies.append(work() or 0)
        self.side.rest(time.perf_counter() - begun)
        return Cost((self.side.cpu_seconds() - cpu) / len(latencies), statistics.median(latencies))

    def _round(self, prefix=None):
        if prefix is None:
            prefix = self.side.prefixes[self.rounds % len(self.side.prefixes)]
            self.rounds += 1
        values = Round(prefix, self.side.n, next(self.side.serials), self.random)
        values.update(cursor=b"0", payload=self.payload)
        return values

    def _next_connection(self):
        self.exchanges += 1
        return self.connections[self.exchanges % len(self.connections)]

    def _untimed(self, text, values):
        for step in parse(text):
            self.control.exchange([fill_in(command, values) for command in step]
                                  + list(self.side.after_writes))

    def _step_by_step(self, values):
        connection, latency = self._next_connection(), 0
        for step in self.steps:
            while True:
                replies, seconds = self._exchange(connection, [(step, values)])
                latency += seconds
                if "<cursor>" not in step[0]:
                    break
                values["cursor"] = replies[0][0]
                if values["cursor"] == b"0":
                    break
        return latency

    def _exchange(self, connection, steps):
        commands = [command for step, values in steps for command in self._wrapped(step, values)]
        if self.side.after_writes and any(self.side.table.may_write(command)
                                          for step, _ in steps for command in step):
            commands += self.side.after_writes
        replies, seconds = connection.exchange(commands)
        if self.via == "multi":
            replies = [reply for results in replies if results not in ("OK", "QUEUED")
                       for reply in (results if isinstance(results, list) else [results])]
        if not self.row.misses and (None in replies or [] in replies):
            raise RowError("a command has found nothing")
        return replies, seconds

    def _wrapped(self, step, values):
        commands = [fill_in(command, values) for command in step]
        if self.via == "multi":
            return [["MULTI"], *commands, ["EXEC"]]
        if self.via == "script":
            positions = (self.key_positions[tuple(command)] for command in step)
            return [["EVALSHA", CALL_SHA, len(keys), *(words[i] for i in keys), *words]
                    for words, keys in zip(commands, positions)]
        return commands

    def _find_keys(self):
        """Which words of each command a script has to declare."""
        values = self._round(self.side.prefixes[0])
        for command in self.row.commands:
            words, keys = fill_in(command, values), []
            if self.side.table[self.side.table.name_of(words)].has_keys:
                ((keys,), _) = self.control.exchange([("COMMAND", "GETKEYS", *words)])
            self.key_positions[tuple(command)] = [words.index(key.decode()) for key in keys]
