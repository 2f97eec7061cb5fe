"""A node of a release before 0.3.0 is refused at the handshake, whichever side dials. The test
plays that node; message/handshake_messages.h has the bytes."""

import socket
import struct

from kindred import SLOWNESS, Server, free_port, info, run, wait_until

HELLO, WELCOME, PROOF, REFUSAL = 1, 2, 3, 5
HANDSHAKE_VERSION = 22
HEADER = struct.Struct(">4sHBH")
NODE_ID = b"a" * 40
OLDER, OLDEST_ACCEPTED = (22, 27, 28, 29), 30
ADVICE = "upgrade through 0.3.0 (commit 582d6cf2)"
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


def check_answer(server, file, protocol, kind_if_accepted):
    kind, body = receive(file)
    if protocol == OLDEST_ACCEPTED:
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


run(globals())
