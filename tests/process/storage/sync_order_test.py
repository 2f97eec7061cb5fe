"""Proof that a write is answered after it was synced: the servers run under strace, which shows the
value going into the log, the log being synced, and the reply leaving, in this order."""

import os
import re

from kindred import Cluster, Server, free_port, run, wait_until
from strace import Strace, why_skipped

CALLS = "read,recvfrom,write,writev,pwrite64,sendto,sendmsg,fsync,fdatasync,sync_file_range"
# "1234  1700000000.123456 fdatasync(12</dir/node/000007.log>) = 0 <0.000150>"
LINE = re.compile(r"(\d+) +(\d+\.\d+) (.*)")
DURATION = re.compile(r" <(\d+\.\d+)>$")


class Call:
    """One system call of any thread: the text behind its name, and when it began and returned."""

    def __init__(self, text, began):
        self.text = text
        self.began = began
        self.returned = None  # not yet

    def __repr__(self):
        return f"{self.began:.6f}-{self.returned or 0:.6f} {self.text[:150]}"


class Trace(Strace):
    """What a server does from entering the context to leaving it."""

    def __init__(self, server, directory, *more):
        self.path = os.path.join(directory, f"strace-{server.port}.txt")
        # -yy: what each descriptor is; -T: how long each call took; -s: all of the bytes.
        super().__init__(server, "-o", self.path, "-e", f"trace={CALLS}", "-yy", "-ttt", "-T",
                         "-s", "100000", *more)

    def calls(self):
        """In the order in which they began."""
        unfinished = {}
        calls = []
        with open(self.path, errors="replace") as lines:
            for line in lines:
                match = LINE.match(line)
                if match is None:
                    continue
                thread, at, text = match.group(1), float(match.group(2)), match.group(3)
                if text.startswith("<... "):
                    call = unfinished.pop(thread, None)
                    if call is not None:
                        call.text += text
                        call.returned = at
                    continue
                call = Call(text, at)
                calls.append(call)
                if text.endswith("<unfinished ...>"):
                    unfinished[thread] = call
                elif duration := DURATION.search(text):
                    call.returned = at + float(duration.group(1))
        return calls


class Write:
    """What the trace of one node shows of a write that carries `marker`, in a file of this kind."""

    def __init__(self, calls, server, marker, kind="log"):
        files = re.compile(rf"<{re.escape(server.directory)}/\d+\.{kind}>")
        logged = [call for call in calls if files.search(call.text) and
                  call.text.startswith(("write", "pwrite64")) and marker in call.text]
        self.logged = logged[0] if logged else None
        self.synced = None
        # The trace may end in the middle of a write that the reply has not waited for.
        if self.logged is not None and self.logged.returned is not None:
            file = files.search(self.logged.text).group(0)
            syncs = [call for call in calls if call.text.startswith(("fdatasync", "fsync")) and
                     file in call.text and call.began >= self.logged.returned]
            self.synced = syncs[0] if syncs else None


def client_calls(calls, client, names):
    """Those on the socket of `client`."""
    here, there = client.socket.getsockname(), client.socket.getpeername()
    pair = f"{there[0]}:{there[1]}->{here[0]}:{here[1]}"
    return [call for call in calls if pair in call.text and call.text.startswith(names)]


READS = ("read(", "recvfrom(")
WRITES = ("write(", "writev(", "sendto(", "sendmsg(")


def command_and_reply(calls, client, marker):
    command = [call for call in client_calls(calls, client, READS) if marker in call.text]
    reply = [call for call in client_calls(calls, client, WRITES) if "+OK" in call.text]
    assert len(command) == 1, f"the command was read once: {command}"
    assert len(reply) == 1, f"the reply was written once: {reply}"
    return command[0], reply[0]


def milliseconds(later, earlier):
    return f"{(later - earlier) * 1000:.2f} ms"


def test_a_single_server_syncs_before_it_replies(directory):
    server = Server(os.path.join(directory, "node"), free_port()).start().wait_ready()
    with server.client() as client:
        assert client("set", "warm", "up") == "OK"
        with Trace(server, directory) as trace:
            for number in range(5):
                assert client("set", "k", f"marked-value-{number}") == "OK"
        calls = trace.calls()
        replies = [call for call in client_calls(calls, client, WRITES) if "+OK" in call.text]
        for number, reply in enumerate(replies):
            marker = f"marked-value-{number}"
            command = [c for c in client_calls(calls, client, READS) if marker in c.text][0]
            write = Write(calls, server, marker)
            assert write.logged is not None, f"{marker} was not written to the log"
            assert write.synced is not None, f"{marker} was not synced"
            assert command.returned <= write.logged.began, (command, write.logged)
            assert write.synced.returned <= reply.began, (write.synced, reply)
            print(f"    after the command was read: logged {since(write.logged, command)}, "
                  f"synced {since(write.synced, command)}, "
                  f"replied {milliseconds(reply.began, command.returned)}")
        assert len(replies) == 5


def test_a_large_value_is_written_once_and_synced_before_its_header_and_the_reply(directory):
    server = Server(os.path.join(directory, "node"), free_port()).start().wait_ready()
    with server.client() as client:
        for number in range(3):
            key, marker = f"marked-key-{number}", f"marked-value-{number}"
            with Trace(server, directory) as trace:
                assert client("set", key, marker.encode() + os.urandom(5000)) == "OK"
            calls = trace.calls()
            _, reply = command_and_reply(calls, client, marker)
            body, header = Write(calls, server, marker, "vlog"), Write(calls, server, key)
            assert body.synced is not None, "the body was not synced"
            assert header.synced is not None, "the header was not synced"
            assert body.synced.returned <= header.logged.began, (body.synced, header.logged)
            assert header.synced.returned <= reply.began, (header.synced, reply)
            assert Write(calls, server, marker).logged is None, "it is in RocksDB's log too"
        with Trace(server, directory) as trace:
            assert client("set", "small", "value") == "OK"
        assert not [call for call in trace.calls() if ".vlog>" in call.text]


def test_under_everysec_the_value_log_is_synced_before_the_write_ahead_log(directory):
    server = Server(os.path.join(directory, "node"), free_port(), "--appendfsync", "everysec")
    with server.start().wait_ready().client() as client, Trace(server, directory) as trace:
        assert client("set", "marked-key", b"marked-value" + os.urandom(5000)) == "OK"
        synced = wait_until(lambda: Write(trace.calls(), server, "marked-key").synced)
    body = Write(trace.calls(), server, "marked-value", "vlog")
    assert body.synced is not None and body.synced.returned <= synced.began, (body.synced, synced)


def since(call, command):
    return milliseconds(call.returned, command.returned)


def test_without_fsync_the_trace_shows_none(directory):
    """Otherwise the other tests would prove nothing."""
    server = Server(os.path.join(directory, "node"), free_port(), "--appendfsync", "no")
    server.start().wait_ready()
    with server.client() as client:
        assert client("set", "warm", "up") == "OK"
        with Trace(server, directory) as trace:
            assert client("set", "k", "marked-value") == "OK"
        calls = trace.calls()
        _, reply = command_and_reply(calls, client, "marked-value")
        write = Write(calls, server, "marked-value")
        assert write.logged is not None
        assert write.synced is None or write.synced.returned > reply.began


def test_a_cluster_replies_after_two_nodes_have_synced(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        for number in range(6):  # different slots: this node is the primary of some
            key, marker = f"k{number}", f"marked-value-{number}"
            assert client("set", key, "before") == "OK"
            traces = [Trace(server, directory) for server in cluster]
            with traces[0], traces[1], traces[2]:
                assert client("set", key, marker) == "OK"
            calls = [trace.calls() for trace in traces]
            command, reply = command_and_reply(calls[0], client, marker)
            writes = [Write(c, server, marker) for c, server in zip(calls, cluster)]
            synced = [write.synced for write in writes if write.synced is not None and
                      write.logged.began >= command.returned and
                      write.synced.returned is not None and
                      write.synced.returned <= reply.began]
            assert len(synced) >= 2, f"{key}: OK after {len(synced)} nodes: {writes}, {reply}"
            print(f"    {key}: synced on {len(synced)} nodes after " +
                  ", ".join(since(call, command) for call in synced) +
                  f"; replied after {milliseconds(reply.began, command.returned)}")


def test_a_setting_that_is_kept_is_synced_before_the_reply(directory):
    """The reply also waits for the other nodes, and the delay lets them answer before the disk."""
    server = Cluster(directory).start()[0]
    marker = "notify-keyspace-events"
    with server.client() as client:
        with Trace(server, directory, "-e", "inject=fdatasync:delay_enter=200000") as trace:
            assert client("config", "set", marker, "E$") == "OK"
        calls = trace.calls()
        _, reply = command_and_reply(calls, client, marker)
    synced = Write(calls, server, marker).synced
    assert synced is not None and synced.returned is not None, "it was not synced"
    assert synced.returned <= reply.began, (synced, reply)


if __name__ == "__main__":
    run(globals(), why_skipped())
