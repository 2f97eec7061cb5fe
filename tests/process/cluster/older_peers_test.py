"""A rolling upgrade starts from a finalized 0.4.0. Anything older is refused at the handshake,
whichever side dials. The test plays the old node; message/handshake_messages.h has the bytes."""

import os
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

from kindred import SLOWNESS, Cluster, Server, free_port, info, run, run_binary, wait_until
from released_data import give_released_data

HELLO, WELCOME, PROOF, REFUSAL = 1, 2, 3, 5
HANDSHAKE_VERSION = 22
HEADER = struct.Struct(">4sHBH")
NODE_ID = b"a" * 40
OLDER, OLDEST_ACCEPTED = (22, 27, 28, 29, 30), 31
ADVICE = "bring all nodes to 0.4.0 and run `kindred finalize`; or stop all nodes"
TIMEOUT = 20.0 * SLOWNESS


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def fields(*values):
    return b"".join(varint(len(value)) + value if isinstance(value, bytes) else varint(value)
                    for value in values)


def nonce(protocol):
    """Protocol 22 does not tell its number."""
    return bytes(16) if protocol == 22 else bytes(10) + b"KNDRv" + bytes([protocol])


def hello(protocol, port):
    node = fields(NODE_ID, b"127.0.0.1", port, port + 100, port + 200, 0, 0, 0, b"", 1, 0, 0, 0)
    return fields(b"") + node + struct.pack(">Q", 1) + fields(0, 1, nonce(protocol))


def send(link, kind, body):
    link.sendall(HEADER.pack(b"KNDR", HANDSHAKE_VERSION, kind, len(body)) + body)


def receive(file):
    magic, version, kind, length = HEADER.unpack(file.read(HEADER.size))
    assert (magic, version) == (b"KNDR", HANDSHAKE_VERSION)
    return kind, file.read(length)


def check_answer(server, file, protocol, kind_if_accepted=None):
    kind, body = receive(file)
    if protocol == OLDEST_ACCEPTED and kind_if_accepted:
        assert kind == kind_if_accepted, body
        return
    assert kind == REFUSAL and ADVICE.encode() in body, (protocol, kind, body)
    assert file.read() == b"", "the link is closed"
    wait_until(lambda: ADVICE in server.log_text(), what="the log has the advice")


def test_an_older_node_that_dials_is_told_to_upgrade(directory):
    server, port = Server(f"{directory}/node", free_port()).start().wait_ready(), free_port()
    for protocol in (OLDEST_ACCEPTED, *OLDER):
        with socket.create_connection(("127.0.0.1", server.peer_port), TIMEOUT) as link, \
                link.makefile("rb") as file:
            send(link, HELLO, hello(protocol, port))
            check_answer(server, file, protocol, WELCOME)
    assert info(server, "kindred")["nodes"] == "1"


def test_the_previous_release_is_refused_unless_it_has_finalized_the_cluster(directory):
    for release, kind_if_accepted in ("582d6cf2", None), ("eda40d59", WELCOME):
        os.mkdir(f"{directory}/{release}")
        cluster = Cluster(f"{directory}/{release}", 2)
        give_released_data(cluster[0], release)
        cluster.start()
        cluster.stop()
        for server in cluster.restart():
            with socket.create_connection(("127.0.0.1", server.peer_port), TIMEOUT) as link, \
                    link.makefile("rb") as file:
                send(link, HELLO, hello(OLDEST_ACCEPTED, free_port()))
                check_answer(server, file, OLDEST_ACCEPTED, kind_if_accepted)
        cluster.stop()


def test_an_older_node_that_is_dialed_is_told_to_upgrade(directory):
    for protocol in (OLDEST_ACCEPTED, *OLDER):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(TIMEOUT)
            server = Server(f"{directory}/node-{protocol}", free_port())
            server.start("--join", f"127.0.0.1:{listener.getsockname()[1]}")
            with listener.accept()[0] as link, link.makefile("rb") as file:
                link.settimeout(TIMEOUT)
                assert receive(file)[0] == HELLO
                send(link, WELCOME, fields(NODE_ID, nonce(protocol), b""))
                check_answer(server, file, protocol, PROOF)
            server.kill()


def test_the_subcommands_refuse_an_older_node(directory):
    text = b"kindred_version:0.2.0\r\ncluster_port:1\r\npeer_protocol:30\r\n"
    for command, *words in ("status",), ("backup", f"{directory}/backups"):
        with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
            listener.settimeout(TIMEOUT)
            ran = pool.submit(run_binary, command, f"127.0.0.1:{listener.getsockname()[1]}", *words)
            with listener.accept()[0] as link:
                link.settimeout(TIMEOUT)
                while link.recv(4096):
                    link.sendall(b"$%d\r\n%s\r\n" % (len(text), text))
            code, _, error = ran.result()
        assert code == 1 and "runs a release before 0.4.0" in error, error


run(globals())
