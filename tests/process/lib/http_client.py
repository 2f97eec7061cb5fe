"""One HTTP request to a server of the tests."""

import base64
import collections
import http.client
import json as json_module

from kindred import SLOWNESS

# `json` is None unless the body is JSON.
Response = collections.namedtuple("Response", "status headers body json")


def request(server, method, path, body=None, *, json=None, headers=None, auth=None,
            host="127.0.0.1", tls=None):
    """`auth` is (user, password), and `tls` an ssl.SSLContext."""
    headers = dict(headers or {})
    if json is not None:
        body = json_module.dumps(json)
        headers["Content-Type"] = "application/json"
    if auth:
        headers["Authorization"] = basic(*auth)
    kind, more = (http.client.HTTPSConnection, {"context": tls}) if tls else (
        http.client.HTTPConnection, {})
    connection = kind(host, server.http_port, timeout=20 * SLOWNESS, **more)
    try:
        connection.request(method, path, body, headers)
        return read_response(connection.getresponse())
    finally:
        connection.close()


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def read_response(response):
    body = response.read()
    is_json = body and response.headers["Content-Type"] == "application/json"
    return Response(response.status, response.headers, body,
                    json_module.loads(body) if is_json else None)
