"""A node's metrics and health checks, read over HTTP."""

import base64
import contextlib
import http.client
import pathlib
import re

from kindred import SLOWNESS

ROOT = pathlib.Path(__file__).resolve().parents[3]


def get(port, path, host="127.0.0.1", login=None, tls=None):
    """(status, body); the status is 0 if nobody answers. `login` is "user:password"."""
    headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
    link = (http.client.HTTPSConnection(host, port, timeout=5 * SLOWNESS, context=tls) if tls
            else http.client.HTTPConnection(host, port, timeout=5 * SLOWNESS))
    with contextlib.closing(link):
        try:
            link.request("GET", path, headers=headers)
            response = link.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)


def health(server, check):
    return get(server.http_port, f"/health/{check}")


class Scrape:
    """`scrape("commands_total", kind="write")` is the sum of the series with these labels."""

    def __init__(self, server):
        status, self.text = get(server.http_port, "/metrics")
        assert status == 200, self.text
        self.series = [(name, dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value))
                       for name, labels, value
                       in re.findall(r"^kindred_(\w+)(\{.*\})? (\S+)$", self.text, re.MULTILINE)]

    def __call__(self, name, **labels):
        values = [value for its_name, its_labels, value in self.series
                  if its_name == name and labels.items() <= its_labels.items()]
        assert values, f"no series {name} {labels}"
        return sum(values)
