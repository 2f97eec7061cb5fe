"""What the tests with a fake S3 and with MinIO share: signatures, and the tool's environment."""

import contextlib
import hashlib
import hmac
import os
import random
import subprocess
from unittest import mock
from urllib.parse import quote

from kindred import BINARY
from snapshots import write_all

ACCESS_KEY, SECRET_KEY = "test-access-key", "test/secret+key"


def query_text(query):
    return "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted(query.items()))


def authorization(method, path, query, headers, body, service="s3", keys=(ACCESS_KEY, SECRET_KEY)):
    """Signature Version 4. `headers` are the signed ones, with names in lower case."""
    names, time = sorted(headers), headers["x-amz-date"]
    request = "\n".join([method, quote(path), query_text(query),
                         *(f"{name}:{headers[name]}" for name in names), "", ";".join(names),
                         hashlib.sha256(body).hexdigest()])
    scope = f"{time[:8]}/us-east-1/{service}/aws4_request"
    text = f"AWS4-HMAC-SHA256\n{time}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
    key = f"AWS4{keys[1]}".encode()
    for step in (*scope.split("/"), text):
        key = hmac.digest(key, step.encode(), "sha256")
    return (f"AWS4-HMAC-SHA256 Credential={keys[0]}/{scope}, SignedHeaders={';'.join(names)}, "
            f"Signature={key.hex()}")


def use_endpoint(url):
    """From now on the tool talks to this server, whatever the user's environment says."""
    for name in [name for name in os.environ if name.startswith(("AWS_", "KINDRED_S3_"))]:
        del os.environ[name]
    os.environ.update(AWS_ENDPOINT_URL=url, AWS_ACCESS_KEY_ID=ACCESS_KEY,
                      AWS_SECRET_ACCESS_KEY=SECRET_KEY, no_proxy="*")


def variables(**values):
    return mock.patch.dict(os.environ, values)


@contextlib.contextmanager
def running(*args, wrapper=()):
    with subprocess.Popen([*wrapper, BINARY, *map(str, args)], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def fill_megabytes(server, count, value_bytes=1 << 14):
    """They cannot be compressed. A part of an upload has eight."""
    for megabyte in range(count):
        write_all(server, [("set", f"bulk:{megabyte}:{i}", random.randbytes(value_bytes))
                           for i in range((1 << 20) // value_bytes)])
