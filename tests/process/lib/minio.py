"""A real MinIO on loopback, with the bucket `bucket`. It is installed from conda-forge into the
build folder."""

import hashlib
import http.client
import os
import pathlib
import shutil
import ssl
import subprocess
import time
from unittest import SkipTest
from urllib.parse import quote
from xml.etree import ElementTree

from kindred import BINARY, Server, free_port, wait_until
from s3 import ACCESS_KEY, SECRET_KEY, authorization, query_text, use_endpoint


def minio_program():
    prefix = pathlib.Path(BINARY).parent / "minio"
    if not (prefix / "bin/minio").exists():
        if not shutil.which("micromamba"):
            raise SkipTest("it needs micromamba to install MinIO")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                        "--override-channels", "--channel", "conda-forge", "minio-server"],
                       check=True)
    return prefix / "bin/minio"


class Minio(Server):
    """`wrapper` is a command that runs the rest of its arguments."""

    def __init__(self, directory, tls=False, wrapper=()):
        super().__init__(f"{directory}/minio", free_port())
        self.binary, self.wrapper, self.certs = minio_program(), wrapper, f"{directory}/certs"
        self.certificate = f"{self.certs}/public.crt" if tls else None
        os.mkdir(self.directory)
        os.mkdir(self.certs)
        if tls:
            subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                            "/CN=minio", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout",
                            f"{self.certs}/private.key", "-out", self.certificate],
                           check=True, capture_output=True)
        use_endpoint(f"{'https' if tls else 'http'}://127.0.0.1:{self.port}")
        self.start().wait_ready(60)
        wait_until(lambda: self.request("PUT", "/bucket")[0] == 200)

    def command(self, *more):
        return [*self.wrapper, "env", "-i", f"HOME={self.certs}", f"MINIO_ROOT_USER={ACCESS_KEY}",
                f"MINIO_ROOT_PASSWORD={SECRET_KEY}", "MINIO_BROWSER=off", "MINIO_UPDATE=off",
                self.binary, "server", "--quiet", "--certs-dir", self.certs,
                "--address", f"127.0.0.1:{self.port}", self.directory]

    def answers(self):
        try:
            return self.request("GET", "/")[0] == 200
        except OSError:
            return False

    def request(self, method, path, query=None, body=b"", service="s3"):
        """(status, body)"""
        host, query = f"127.0.0.1:{self.port}", query or {}
        headers = {"host": host, "x-amz-date": time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()),
                   "x-amz-content-sha256": hashlib.sha256(body).hexdigest(),
                   "content-type": "application/x-www-form-urlencoded"}
        headers["authorization"] = authorization(method, path, query, headers, body, service)
        connection = http.client.HTTPConnection(host, timeout=30)
        if self.certificate:
            connection = http.client.HTTPSConnection(
                host, timeout=30, context=ssl.create_default_context(cafile=self.certificate))
        try:
            connection.request(method, f"{quote(path)}?{query_text(query)}", body, headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def keys(self, prefix):
        listing = self.request("GET", "/bucket", {"list-type": "2", "prefix": prefix})[1]
        return [key.text for key in ElementTree.fromstring(listing).iterfind(".//{*}Key")]

    def parts(self):
        """Of unfinished uploads, as its disk has them."""
        return {f"{folder}/{name}"
                for folder, _, names in os.walk(f"{self.directory}/.minio.sys/multipart")
                for name in names if name.startswith("part.")}

    def temporary_credentials(self, policy):
        form = query_text({"Action": "AssumeRole", "Version": "2011-06-15", "Policy": policy})
        status, body = self.request("POST", "/", body=form.encode(), service="sts")
        assert status == 200, body
        fields = {"AWS_ACCESS_KEY_ID": "AccessKeyId", "AWS_SECRET_ACCESS_KEY": "SecretAccessKey",
                  "AWS_SESSION_TOKEN": "SessionToken"}
        return {name: ElementTree.fromstring(body).findtext(".//{*}" + field)
                for name, field in fields.items()}
