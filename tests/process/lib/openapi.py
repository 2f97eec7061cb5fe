"""Requests that are held to conf/openapi.yaml: every response has to be one that the file describes,
and so has every request that the server accepts."""

import pathlib
import re
import sys
import urllib.parse

import http_client

sys.path.append("/usr/lib/python3/dist-packages")  # if this Python is not Debian's
import jsonschema
import yaml

SPEC = yaml.safe_load((pathlib.Path(__file__).parents[3] / "conf" / "openapi.yaml").read_text())
OTHER_STATUSES = (408, 413, 414, 415, 421, 431, 501, 507)
OPERATIONS = {(method.upper(), path): operation for path, item in SPEC["paths"].items()
              for method, operation in item.items() if method != "parameters"}


def plain(node):
    """As JSON Schema: without references, and with null as a type."""
    if isinstance(node, list):
        return [plain(each) for each in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return plain(SPEC["components"][kind][name])
    node = {name: plain(each) for name, each in node.items()}
    return {**node, "type": [node["type"], "null"]} if node.get("nullable") else node


def request(server, method, target, body=None, **more):
    response = http_client.request(server, method, target, body, **more)
    url = urllib.parse.urlsplit(target)
    path = re.sub(r"^/kv/[^/]*", "/kv/{key}", url.path)
    operation = plain(OPERATIONS[method, path])
    status = "default" if response.status in OTHER_STATUSES else str(response.status)
    assert status in operation["responses"], (method, target, response)
    described = operation["responses"][status]
    content = described.get("content", {None: None})[response.headers["Content-Type"]]
    if response.json is not None:
        jsonschema.Draft4Validator(content["schema"]).validate(response.json)
    for name, header in described.get("headers", {}).items():
        assert name in response.headers or not header.get("required"), (name, response)
    if response.status == 200:
        parameters = plain(SPEC["paths"][path]["parameters"]) + operation.get("parameters", [])
        assert set(urllib.parse.parse_qs(url.query)) <= {each["name"] for each in parameters}, target
        if "json" in more:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            jsonschema.Draft4Validator(schema).validate(more["json"])
    return response
