"""The HTTP port itself: who is let in, its limits, TLS, shutdown, and the start when it is taken."""

import base64
import concurrent.futures
import contextlib
import email.utils
import http.client
import itertools
import json
import os
import re
import resource
import socket
import ssl
import time
from unittest import SkipTest

from http_client import basic, read_response, request
from kindred import SLOWNESS, Server, check_time, free_port, info, run, wait_until
from terminal import OTHER_ADDRESSES, enter_own_network
from connections.tls_test import TLS, Authority

PUT = b"PUT /kv/k HTTP/1.1\r\nHost: localhost\r\n"
GET = b"GET /kv/%s HTTP/1.1\r\nHost: localhost\r\n\r\n"
# So long a node that is stopping waits for the requests in flight.
DRAIN_SECONDS = 3.0
NO_TIMEOUTS = ("--request-timeout-ms", 60_000)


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


def test_what_the_rfcs_ask_of_targets_hosts_and_codings(directory):
    node = node_in(directory).start().wait_ready()
    assert request(node, "PUT", "/kv/k", "whole").status == 200
    host, part, chunks = b"Host: localhost\r\n", b"Content-Length: 1\r\n\r\nx", b"\r\n1\r\nx\r\n0\r\n\r\n"
    for data, status in (
            (PUT + b"Content-Range: bytes 0-0/5\r\n" + part, 400),
            (PUT + b"Content-Range: bytes 0-0/5\r\nExpect: 100-continue\r\n" + part[:-1], 400),
            (PUT + b"Content-Encoding: gzip\r\n" + part, 415),
            (b"POST /kv/k/append HTTP/1.1\r\n" + host + b"Content-Encoding: br\r\n" + part, 415),
            (PUT + b"Transfer-Encoding: gzip, chunked\r\n" + chunks, 501),
            (PUT + b"Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n" + chunks, 501),
            (PUT + b"Transfer-Encoding: chunked, gzip\r\n" + chunks, 400),
            (PUT + b"Transfer-Encoding: chunked\r\nContent-Length: 1\r\n" + chunks, 400),
            (PUT + b"Transfer-Encoding: chunked\r\n\r\n" + b"f" * 20 + b"\r\n", 400),
            (b"PUT /kv/k HTTP/1.0\r\n" + host + b"Transfer-Encoding: chunked\r\n" + chunks, 400),
            (PUT + b"Content-Length: %d\r\n\r\nx" % (2**64 + 1), 400),
            (PUT + host + part, 400), (PUT + b"A : b\r\n" + part, 400),
            (PUT + b"A: b\0\r\n" + part, 400), (PUT + b"A: b\rc\r\n" + part, 400),
            (b"GET /health/live HTTP/1.1\r\n\r\n", 400),
            (b"GET /health/live HTTP/1.1\r\nHost: a/b\r\n\r\n", 400),
            (b"GET /health/live HTTP/1.0\r\n\r\n", 200), (b"GET /kv/k HTTP/1.0\r\n\r\n", 200),
            (b"PUT /kv/old HTTP/1.0\r\nExpect: 100-continue\r\n" + part, 200),
            (b"GET HTTP://localhost:1/kv/k?db=0 HTTP/1.1\r\nHost: other.test\r\n\r\n", 200),
            (b"GET http://other.test/kv/k HTTP/1.1\r\n" + host + b"\r\n", 403),
            (b"GET http://user@localhost/kv/k HTTP/1.1\r\n" + host + b"\r\n", 400),
            (b"GET http:///kv/k HTTP/1.1\r\n" + host + b"\r\n", 400),
            (b"GET https://localhost/kv/k HTTP/1.1\r\n" + host + b"\r\n", 421),
            (b"\r\n" + GET % b"k", 200), (GET % (b"k" * 40_000), 414),
            (b"get /kv/k HTTP/1.1\r\n" + host + b"\r\n", 501),
            (b"HEAD /kv/k HTTP/1.1\r\n" + host + b"Content-Length: x\r\n\r\n", 400)):
        with send(node, data) as connection:
            connection.shutdown(socket.SHUT_WR)
            head, _, body = connection.makefile("rb").read().decode().partition("\r\n\r\n")
        assert head.startswith(f"HTTP/1.1 {status} "), (data[:120], head)
        assert (body == "") == data.startswith(b"HEAD"), data[:120]
        date = email.utils.parsedate_to_datetime(re.search(r"\nDate: (.* GMT)\r", head)[1])
        assert abs(date.timestamp() - time.time()) < 60
    with node.client() as client:
        assert client("get", "k") == b"whole"


def test_health_checks_pass_at_maxclients_however_many_wait(directory):
    node = node_in(directory).start().wait_ready()
    with node.client() as client, contextlib.ExitStack() as connections:
        client("config", "set", "maxclients", 1)
        waiting = [connections.enter_context(send(node, b"")) for _ in range(200)]
        for check in ("live", "serving", "ready"):
            assert request(node, "GET", f"/health/{check}").status == 200
        assert int(re.search(rb"connected_clients:(\d+)", client("info", "clients"))[1]) <= 1 + 64
        assert request(node, "PUT", "/kv/k", "v").status == 503
        assert {answer(connection).status for connection in waiting} == {503}
        assert b"rejected_connections:201\r" in client("info", "stats")
        assert not node.answers(), "surplus connections have made room for a client"
        client("config", "set", "maxclients", 2)
        assert request(node, "GET", "/kv/k").status == 404


def test_slow_senders_lose_their_connections(directory):
    node = node_in(directory, "--maxclients", "3").start().wait_ready()
    with node.client() as client:
        wait_until(lambda: b"connected_clients:1\r" in client("info", "clients"))
        with send(node, PUT) as head, send(node, PUT + b"Content-Length: 99999\r\n\r\n") as body:
            with send(node, GET % b"k") as refused:
                assert answer(refused).status == 503
            for _ in range(8):  # progress does not extend the deadline
                head.sendall(b"A: b\r\n")
                body.sendall(b"x")
                time.sleep(0.5)
            assert [answer(head).status, answer(body).status] == [408, 408]
            wait_until(lambda: b"connected_clients:1\r" in client("info", "clients"))
        assert client("exists", "k") == 0


def stay_silent(node):
    since = time.monotonic()
    with send(node, b"") as connection:
        connection.settimeout(140)
        assert connection.recv(1) == b""
    return time.monotonic() - since


def stay_idle(node):
    with send(node, GET % b"none") as connection:
        assert answer(connection).status == 404
        time.sleep(3)  # the time counts from the last request
        since = time.monotonic()
        connection.sendall(GET % b"none")
        assert answer(connection).status == 404
        connection.settimeout(140)
        assert connection.recv(1) == b""
    return time.monotonic() - since


@contextlib.contextmanager
def large_response(node):
    """A connection, and the response to it, of which the kernel can hold only a small part."""
    with socket.socket() as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        connection.settimeout(60)
        connection.connect(("127.0.0.1", node.http_port))
        connection.sendall(GET % b"large")
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            assert response.status == 200
            yield connection, response


def stop_reading(node):
    since = time.monotonic()
    with large_response(node) as (connection, response), node.client(timeout=60.0) as client:
        # The node is asked, because a read from the connection would extend its time.
        address = b" addr=127.0.0.1:%d " % connection.getsockname()[1]
        while address in client("client", "list"):
            assert time.monotonic() < since + 140, "a client that does not read stays connected"
            time.sleep(0.2)
        seconds = time.monotonic() - since
        with contextlib.suppress(http.client.IncompleteRead, ConnectionResetError):
            raise AssertionError(f"all {len(response.read())} bytes have arrived")
    return seconds


def read_slowly(node):
    """Takes a minute for the response. Returns its body."""
    with large_response(node) as (_, response):
        part_bytes, parts = response.length // 60 + 1, []
        while part := response.read(part_bytes):
            parts.append(part)
            time.sleep(1)
    return b"".join(parts)


def test_silent_idle_and_stalled_connections_are_closed_but_not_slow_readers(directory):
    node, large = node_in(directory, *NO_TIMEOUTS).start().wait_ready(), os.urandom(16 << 20)
    assert request(node, "PUT", "/kv/large", large).status == 200
    limits = {stay_silent: 10, stop_reading: 30, stay_idle: 75}
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        slow = pool.submit(read_slowly, node)
        closed_after = list(pool.map(lambda client: client(node), limits))
    assert base64.b64decode(json.loads(slow.result())["values"][0]["value"]) == large
    for (client, limit), seconds in zip(limits.items(), closed_after):
        assert seconds > limit - 0.01, f"{client.__name__}: closed after {seconds:.3f} s"
    for (client, limit), seconds in zip(limits.items(), closed_after):
        check_time(seconds, limit + 15 * SLOWNESS, f"closing after {client.__name__}")


def write_until_closed(node, prefix, answered):
    """Sends one batch after the other, and adds the keys of each 200 to `answered`. Returns the keys
    of a request that got no response: none if the last response said that it was the last."""
    with send(node, b"") as connection:
        for number in itertools.count():
            keys = [f"{prefix}:{number}:{i}" for i in range(50)]
            body = json.dumps({"operations": [{"op": "put", "key": key, "value": "dg=="} for key in keys]})
            try:
                connection.sendall(b"POST /batch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json"
                                   b"\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body.encode()))
                if not connection.recv(1, socket.MSG_PEEK):
                    return keys
            except ConnectionError:
                return keys
            response = answer(connection)  # raises if it is cut short
            assert response.status == 200, response
            assert [result["status"] for result in response.json["results"]] == [200] * len(keys)
            answered += keys
            if response.headers["Connection"] == "close":
                return []


def stop_during_writes(node, prefix):
    """Stops and starts the node. Returns how many requests it answered while it was stopping."""
    answered = [[] for _ in range(8)]
    with concurrent.futures.ThreadPoolExecutor(len(answered)) as pool:
        writers = [pool.submit(write_until_closed, node, f"{prefix}:{i}", keys)
                   for i, keys in enumerate(answered)]
        try:
            wait_until(lambda: all(answered) or any(writer.done() for writer in writers), 60.0,
                       "all clients write")
            since = time.monotonic()
            assert node.stop(60.0) == 0
            seconds = time.monotonic() - since
        finally:
            node.kill()  # ends the writers if the node has not stopped
    unanswered = [writer.result() for writer in writers]
    with node.start().wait_ready(60.0).client(timeout=60.0) as client:
        for keys in answered:
            assert client("mget", *keys) == [b"v"] * len(keys)
        written = [keys[0] for keys in unanswered if keys and client("exists", *keys)]
    if written:
        check_time(seconds, DRAIN_SECONDS, "the shutdown")
    assert not written, f"written, but not answered: {written}"
    return unanswered.count([])


def test_a_shutdown_answers_the_writes_in_flight_and_keeps_them(directory):
    node, rounds = node_in(directory, *NO_TIMEOUTS).start().wait_ready(), itertools.count()
    wait_until(lambda: stop_during_writes(node, next(rounds)), 60.0, "a shutdown meets a request")


def test_connections_beyond_1024_are_told_so(directory):
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    node = node_in(directory).start().wait_ready()
    with contextlib.ExitStack() as connections:
        for _ in range(1024):
            last = connections.enter_context(send(node, b"HEAD /kv/k HTTP/1.1\r\nHost: localhost\r\n\r\n"))
            head = last.recv(1000)
            assert head.startswith(b"HTTP/1.1 404") and head.endswith(b"\r\n\r\n")
        assert answer(connections.enter_context(send(node, GET % b"k"))).status == 503
        assert request(node, "GET", "/health/live").status == 200
        assert node.answers()
        last.close()
        wait_until(lambda: info(node, "clients")["connected_clients"] == "1024")
        assert request(node, "GET", "/kv").status == 200


def test_with_a_tls_port_it_speaks_tls(directory):
    authority, node = Authority(directory), node_in(directory)
    node.start("--tls-port", str(node.port + TLS), *authority.options()).wait_ready()
    assert request(node, "PUT", "/kv/k", "v", tls=authority.context()).status == 200
    stranger = authority.context(None)
    stranger.load_cert_chain(*Authority(directory, "other").sign("client"))
    with contextlib.suppress(ssl.SSLError, ConnectionError, http.client.HTTPException):
        raise AssertionError(f"answered: {request(node, 'GET', '/kv/k', tls=stranger)}")


def test_with_a_tls_port_only_health_checks_are_answered_without_tls(directory):
    authority, node = Authority(directory), node_in(directory)
    node.start("--tls-port", str(node.port + TLS), *authority.options(),
               "--tls-auth-clients", "no").wait_ready()
    for check in ("live", "serving", "ready"):
        assert request(node, "GET", f"/health/{check}").body == b"ok\n"
    for method, path in (("PUT", "/kv/k"), ("GET", "/kv/k"), ("GET", "/metrics"), ("GET", "/")):
        response = request(node, method, path)
        assert response.status == 403 and b"use https://" in response.body, response
    assert request(node, "GET", "/kv/k", tls=authority.context(None)).status == 404


def test_without_a_client_certificate_only_health_checks_are_answered(directory):
    authority, node = Authority(directory), node_in(directory)
    node.start("--tls-port", str(node.port + TLS), *authority.options()).wait_ready()

    def ask(tls, port, words, session=None):
        with socket.create_connection(("127.0.0.1", port), timeout=20 * SLOWNESS) as plain:
            with tls.wrap_socket(plain, session=session) as connection:
                connection.sendall(words)
                return connection.recv(12), connection.session

    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        for name, wanted in (("client", b"HTTP/1.1 404"), (None, b"HTTP/1.1 403")):
            tls = authority.context(name)
            tls.maximum_version = version
            status, session = ask(tls, node.http_port, b"GET /health/live HTTP/1.0\r\n\r\n")
            assert status == b"HTTP/1.1 200"
            assert ask(tls, node.http_port, GET % b"k", session)[0] == wanted
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            assert ask(tls, node.port + TLS, b"PING\r\n", session)[0] == b"", "it was resumed"
    for path in ("/", "/kv", "/metrics", "/console/cluster"):
        assert request(node, "GET", path, tls=tls).status == 403
    with node.client() as client:
        client("config", "set", "tls-auth-clients", "optional")
        assert request(node, "GET", "/kv", tls=tls).status == 200
        client("config", "set", "maxclients", 1)
        assert request(node, "GET", "/health/live", tls=tls).status == 200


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
        raise SkipTest("this machine allows no network namespace")
    address = OTHER_ADDRESSES[0]
    node = node_in(directory, "--bind", f"127.0.0.1 {address}").start().wait_ready()
    assert request(node, "GET", "/kv", host=address).json["error"] == "protected_mode"
    with node.client() as client:
        client("config", "set", "requirepass", "secret")
    assert request(node, "GET", "/kv", host=address, auth=("default", "secret")).status == 200


if __name__ == "__main__":
    OWN_NETWORK = enter_own_network()
    run(globals())
