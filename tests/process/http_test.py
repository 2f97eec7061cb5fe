"""The HTTP port itself: who is let in, its limits, TLS, and the start when it is taken."""

import contextlib
import http.client
import os
import re
import resource
import socket
import ssl
import time

from http_client import basic, read_response, request
from kindred import SLOWNESS, Server, free_port, info, run, wait_until
from terminal import OTHER_ADDRESSES, enter_own_network
from tls_test import TLS, Authority

PUT = b"PUT /kv/k HTTP/1.1\r\nHost: localhost\r\n"


def node_in(directory, *options):
    return Server(os.path.join(directory, "node"), free_port(), *options)


def send(node, data):
    connection = socket.create_connection(("127.0.0.1", node.http_port), timeout=20 * SLOWNESS)
    connection.sendall(data)
    return connection


def answer(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return read_response(response)


def test_pages_of_other_sites_are_refused(directory):
    node = node_in(directory, "--http-hosts", "*.db.test").start().wait_ready()
    for headers in ({"Host": "other.test"}, {"Host": "127.0.0.1.other.test"}, {"Origin": "null"},
                    {"Origin": "http://other.test"}, {"Origin": "http://127.0.0.1:1"},
                    {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
        for method, path in (("GET", "/kv"), ("POST", "/kv/n/incr")):
            assert request(node, method, path, headers=headers).status == 403, headers
    own = {"Origin": f"http://127.0.0.1:{node.http_port}", "Sec-Fetch-Site": "same-origin"}
    for count, headers in enumerate((own, {"Host": "a.db.test:80"}, {"Host": "[::1]:80"}), 1):
        assert request(node, "POST", "/kv/n/incr", headers=headers).json == {"value": count}


def test_pipelined_requests_share_neither_user_nor_database(directory):
    node = node_in(directory).start().wait_ready()
    with node.client() as client:
        client("config", "set", "requirepass", "secret")
    head = "POST /kv/n/incr{} HTTP/1.1\r\nHost: localhost\r\n{}\r\n"
    login = f"Authorization: {basic('default', 'secret')}\r\n"
    requests = head.format("?db=1", login) * 100 + head.format("", login) + head.format("", "")
    with send(node, requests.encode()) as connection:
        connection.shutdown(socket.SHUT_WR)
        text = connection.makefile("rb").read().decode()
    assert re.findall(r"HTTP/1.1 (\d+)", text) == ["200"] * 101 + ["401"]
    assert [int(n) for n in re.findall(r'"value":(\d+)', text)] == [*range(1, 101), 1]


def test_sizes_and_malformed_requests(directory):
    node = node_in(directory).start().wait_ready()
    chunked = PUT + b"Transfer-Encoding: chunked\r\n\r\n"
    for data, status in ((b"PING\r\n", 400), (b"GET /kv HTTP/1.1\r\n\r\n", 400),
                         (PUT + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", 400),
                         (PUT + b"Transfer-Encoding: gzip\r\n\r\n", 400),
                         (PUT + b"A: b\r\n" * 20_000, 431), (chunked + b"1;" + b"x" * 100_000, 431),
                         (chunked + b"1000001\r\n", 413), (chunked + b"1\r\na\r\n2\r\nbc\r\n0\r\n\r\n", 200)):
        with send(node, data) as connection:
            assert answer(connection).status == status, data[:80]
    with send(node, PUT + b"Expect: 100-continue\r\nContent-Length: 1\r\n\r\n") as connection:
        assert connection.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
    accept = {"Accept": "application/octet-stream"}
    assert request(node, "GET", "/kv/k", headers=accept).body == b"abc"
    largest = os.urandom(16 << 20)
    assert request(node, "PUT", "/kv/k", largest).status == 200
    with send(node, PUT + b"Content-Length: %d\r\n\r\n" % (len(largest) + 1)) as connection:
        assert answer(connection).status == 413
    assert request(node, "GET", "/kv/k", headers=accept).body == largest
    gets = request(node, "POST", "/batch", json={"operations": [{"op": "get", "key": "k"}] * 5})
    assert [result["status"] for result in gets.json["results"]] == [200] * 4 + [413]


def test_slow_senders_lose_their_connections(directory):
    node = node_in(directory, "--maxclients", "3").start().wait_ready()
    with node.client() as client:
        wait_until(lambda: b"connected_clients:1\r" in client("info", "clients"))
        with send(node, PUT) as head, send(node, PUT + b"Content-Length: 99999\r\n\r\n") as body:
            with send(node, b"") as refused:
                assert answer(refused).status == 503
            for _ in range(8):  # progress does not extend the deadline
                head.sendall(b"A: b\r\n")
                body.sendall(b"x")
                time.sleep(0.5)
            assert [answer(head).status, answer(body).status] == [408, 408]
            wait_until(lambda: b"connected_clients:1\r" in client("info", "clients"))
        assert client("exists", "k") == 0


def test_connections_beyond_1024_are_told_so(directory):
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    node = node_in(directory).start().wait_ready()
    with contextlib.ExitStack() as connections:
        for _ in range(1024):
            last = connections.enter_context(send(node, b"HEAD /kv/k HTTP/1.1\r\nHost: localhost\r\n\r\n"))
            head = last.recv(1000)
            assert head.startswith(b"HTTP/1.1 404") and head.endswith(b"\r\n\r\n")
        assert answer(connections.enter_context(send(node, b""))).status == 503
        assert node.answers()
        last.close()
        wait_until(lambda: info(node, "clients")["connected_clients"] == "1024")
        assert request(node, "GET", "/kv").status == 200


def test_with_a_tls_port_it_speaks_tls(directory):
    authority, node = Authority(directory), node_in(directory)
    node.start("--tls-port", str(node.port + TLS), *authority.options()).wait_ready()
    assert request(node, "PUT", "/kv/k", "v", tls=authority.context()).status == 200
    for tls in (None, authority.context(None)):
        with contextlib.suppress(ssl.SSLError, ConnectionError, http.client.HTTPException):
            raise AssertionError(f"answered: {request(node, 'GET', '/kv/k', tls=tls)}")


def test_only_a_port_that_was_set_has_to_be_free(directory):
    node = node_in(directory)
    with socket.create_server(("127.0.0.1", node.http_port)):
        node.start().wait_ready()
        assert info(node, "kindred")["http_port"] == "0"
        wait_until(lambda: "runs without HTTP" in node.log_text())
        assert node.stop() == 0
        assert node.start("--http-port", str(node.http_port)).process.wait(20 * SLOWNESS) != 0
        assert "choose another with --http-port" in node.log_text()
    node.start("--http-enabled", "no").wait_ready()
    socket.create_server(("127.0.0.1", node.http_port)).close()


def test_protected_mode_refuses_other_machines(directory):
    if not OWN_NETWORK:
        print("    skipped, as this machine allows no network namespace")
        return
    address = OTHER_ADDRESSES[0]
    node = node_in(directory, "--bind", f"127.0.0.1 {address}").start().wait_ready()
    assert request(node, "GET", "/kv", host=address).json["error"] == "protected_mode"
    with node.client() as client:
        client("config", "set", "requirepass", "secret")
    assert request(node, "GET", "/kv", host=address, auth=("default", "secret")).status == 200


if __name__ == "__main__":
    OWN_NETWORK = enter_own_network()
    run(globals())
