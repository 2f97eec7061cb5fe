"""Containers of the image, run by Podman in the network namespace that check.sh has made."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys

from kindred import Client, wait_until
from monitoring import ROOT, get

if not os.environ.get("KINDRED_OWN_NETWORK"):
    sys.exit("error: run this with tests/containers/check.sh")

IMAGE = "kindred:" + subprocess.check_output([ROOT / "packaging/version.sh"], text=True).strip()
# With all that a shell, TOML, YAML, Helm or Kubernetes might take for syntax.
PASSWORD = "-o \"pen' $(POD_IP) $$ \\n {{ sé }} #,"


def attempt(*command, seconds=300, **options):
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=seconds,
                          check=False, **options)


def output(*command, **options):
    done = attempt(*command, **options)
    assert done.returncode == 0, f"{command}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
    return done.stdout.strip()


def podman(*args, **options):
    return output("podman", *args, **options)


@contextlib.contextmanager
def daemon(directory, *command):
    """Runs a program for the time of the block, with its log in `directory`."""
    with open(pathlib.Path(directory, f"{command[0]}.log"), "ab") as log:
        process = subprocess.Popen(list(map(str, command)), stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def empty_engine(directory):
    """The tests' own storage has no container and no volume before and after the block. The logs of
    the containers are left in `directory`."""
    def clear():
        podman("rm", "--all", "--force", "--time=0")
        podman("volume", "rm", "--all", "--force")
        podman("network", "prune", "--force")

    clear()
    try:
        yield
    finally:
        for name in podman("ps", "--all", "--format={{.Names}}").split():
            pathlib.Path(directory, f"{name}.log").write_text(Node(name).log())
        clear()


class Node:
    """A container with a server, as its clients see it."""

    def __init__(self, name, host="127.0.0.1", port=6379, password=PASSWORD):
        self.name, self.host, self.port, self.password = name, host, port, password

    def client(self, **options):
        client = Client(self.port, self.host, **options)
        client("auth", self.password)
        return client

    def __call__(self, *command):
        with self.client() as client:
            return client(*command)

    def info(self, field):
        return re.search(rf"\n{field}:(.*)\r", self("info", "everything").decode())[1]

    def is_healthy(self, check):
        return get(self.port + 300, f"/health/{check}", self.host)[0] == 200

    def wait(self, check):
        wait_until(lambda: self.is_healthy(check), 120, f"{self.name} is {check}")
        return self

    def state(self):
        return json.loads(podman("inspect", "--type=container", self.name))[0]["State"]

    def log(self):
        done = attempt("podman", "logs", self.name)
        return done.stdout + done.stderr
