"""The image in real containers: alone, under a memory limit, and three from the Compose file."""

import pathlib
import random
import re
import shlex
import shutil
import tomllib
from unittest import SkipTest

from engine import IMAGE, PASSWORD, Node, attempt, daemon, empty_engine, output, podman
from kindred import Client, run, wait_until
from load import Load
from monitoring import ROOT

PUBLISHED = ("--name=kindred", "-p", "127.0.0.1:6379:6379", "-p", "127.0.0.1:6679:6679")


def start(*flags, args=()):
    podman("run", "--detach", "--pull=never", *PUBLISHED, *flags, IMAGE, *args)
    return Node("kindred").wait("serving")


def reply_without_login():
    with Client(6379) as client:
        return str(client.pipeline([("get", "k")])[0])


def test_the_line_in_the_readme_runs_a_durable_server(directory):
    line = re.search(r"^docker run (.*)", (ROOT / "README.md").read_text(), re.MULTILINE)[1]
    command = ("run", "--pull=never", "-p", "127.0.0.1:6679:6679", *shlex.split(line))
    node = Node("kindred", password=re.search(r"KINDRED_PASSWORD=(\S+)", line)[1])
    with empty_engine(directory):
        podman(*command)
        with Load([node.wait("serving")]) as load:
            load.wait_for_acks(500, "before the kill")
            podman("kill", node.name)
        podman("rm", "--force", node.name)
        podman(*command)
        load.check([node.wait("serving")])
        assert reply_without_login().startswith("NOAUTH")
        assert "1 node" in podman("exec", node.name, "kindred-entrypoint", "status", "127.0.0.1:6379")
        podman("stop", node.name)
        assert node.state()["ExitCode"] == 0


def test_a_password_from_a_file_is_in_no_command_line_and_no_log(directory):
    file = pathlib.Path(directory, "password")
    file.write_text(PASSWORD + "\r\n")
    file.chmod(0o644)
    with empty_engine(directory):
        node = start("-v", f"{file}:/password:ro", "-e", "KINDRED_PASSWORD_FILE=/password",
                     args=("--maxclients", 77))
        assert node("config", "get", "maxclients")[1] == b"77"
        assert reply_without_login().startswith("NOAUTH")
        command_line = podman("exec", node.name, "cat", "/proc/1/cmdline")
        assert "server" in command_line and PASSWORD not in command_line + node.log()


def test_without_a_password_remote_clients_are_refused(directory):
    with empty_engine(directory):
        node = start()
        assert reply_without_login().startswith("DENIED")
        assert podman("exec", node.name, "redis-cli", "ping") == "PONG"


def test_an_unusable_password_file_stops_the_start(directory):
    with empty_engine(directory):
        for file, password, error in (("/absent", "", "cannot read"), ("/dev/null", "", "is empty"),
                                      ("/etc/hostname", "x", "not both")):
            done = attempt("podman", "run", "--pull=never", "-e", f"KINDRED_PASSWORD_FILE={file}",
                           "-e", f"KINDRED_PASSWORD={password}", IMAGE, seconds=30)
            assert done.returncode == 1 and error in done.stderr, done


def test_a_node_holds_ten_times_its_memory_limit(directory):
    limit_bytes, batch = 512 << 20, 256
    limit = (f"--memory={limit_bytes}", f"--memory-swap={limit_bytes}")
    sizes = [100] * 12 + [1000] * 3 + [80_000]
    count = 1 << 20
    noise = random.randbytes(64 << 20)  # does not compress

    def value(number):
        at = number * 1_000_003 % (len(noise) - max(sizes))
        return noise[at:at + sizes[number % len(sizes)]]

    def check_some(client):
        for _ in range(400):
            numbers = random.sample(range(count), batch)
            assert client.pipeline([("get", number) for number in numbers]) == list(map(value, numbers))

    with empty_engine(directory):
        too_large = attempt("podman", "run", "--rm", "--pull=never", *limit, "--entrypoint=dd", IMAGE,
                            "if=/dev/zero", "of=/dev/null", "bs=600M", "count=1", cwd=directory)
        if too_large.returncode != 137:
            raise SkipTest(f"this machine enforces no memory limit: {too_large.stderr}")
        node = start(*limit, "-e", f"KINDRED_PASSWORD={PASSWORD}")
        with node.client(timeout=120) as client:
            for first in range(0, count, batch):
                writes = [("set", number, value(number)) for number in range(first, first + batch)]
                # On a busy machine, writes can fail while compaction is behind.
                wait_until(lambda: set(client.pipeline(writes)) == {"OK"}, 300, "the writes are taken")
            check_some(client)
        print("    peak:", podman("exec", node.name, "grep", "VmHWM", "/proc/1/status"))
        assert int(podman("exec", node.name, "du", "-sb", "data").split()[0]) >= 10 * limit_bytes
        podman("restart", "--time=0", node.name)
        with node.wait("serving").client(timeout=120) as client:
            check_some(client)
            assert client("dbsize") == count


def test_the_compose_cluster_survives_a_kill_a_lost_volume_and_a_stop(directory):
    root = pathlib.Path(directory)
    (root / "packaging").mkdir()
    file = shutil.copy(ROOT / "packaging/compose.yaml", root / "packaging")
    make_secrets = re.search(r"^mkdir .* secrets\n[^`]*", (ROOT / "docs/start/containers.md").read_text(), re.MULTILINE)[0]
    output("bash", "-ec", make_secrets, cwd=root)
    password = tomllib.loads((root / "secrets/kindred.toml").read_text())["requirepass"]
    nodes = [Node(f"kindred-kindred-{number}-1", port=7000 + number, password=password) for number in (1, 2, 3)]
    address = f"unix://{root}/podman.sock"

    def compose(*args):
        output("docker-compose", "--host", address, "-f", file, *args)

    def up():
        compose("up", "--detach", "--no-recreate")
        wait_until(lambda: all(node.is_healthy("ready") and node.info("nodes") == "3" for node in nodes),
                   120, "the cluster is whole, with three members")

    with empty_engine(directory), daemon(directory, "podman", "system", "service", "--time=0", address):
        wait_until((root / "podman.sock").exists, 30)
        up()
        for node in nodes:
            podman("healthcheck", "run", node.name)
        with Load(nodes[:1], threads=3) as load:
            load.wait_for_acks(300, "at first")
            compose("kill", "kindred-2")
            load.wait_for_acks(300, "after the kill")
            up()
            compose("rm", "--stop", "--force", "kindred-3")
            podman("volume", "rm", "kindred_data-3")
            load.wait_for_acks(300, "without the volume")
            up()
        load.check(nodes)
        compose("stop")
        assert [node.state()["ExitCode"] for node in nodes] == [0, 0, 0]
        compose("down")
        up()
        load.check(nodes)


if __name__ == "__main__":
    run(globals())
