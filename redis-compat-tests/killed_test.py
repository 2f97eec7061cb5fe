#!/usr/bin/python3
"""Libraries and frameworks while nodes are killed. The executable is in KINDRED_BINARY."""

import os
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(FOLDER), str(FOLDER.parent / "tests" / "process/lib")]
from kindred import Cluster, run  # noqa: E402  (the path has to be set first)
from lib import servers, suite  # noqa: E402

FRAMEWORKS = ("node/scripted", "node/keyv", "python/django", "python/celery", "ruby/rails",
              "php/laravel")


def test_locks_and_limits_hold_while_each_node_is_killed_in_turn(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = Cluster(directory).start()
    ports = ",".join(str(server.port) for server in cluster)
    with subprocess.Popen(["node", FOLDER / "node" / "killed" / "locks_and_limits.js"], text=True,
                          env=dict(os.environ, COMPAT_PORTS=ports), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as clients:
        def see_them_go_on(when):
            print(when, file=clients.stdin, flush=True)
            answer = clients.stdout.readline()
            assert answer == f"{when}: goes on\n", answer + clients.communicate()[0]

        for server in cluster:
            see_them_go_on("with all")
            server.kill()
            see_them_go_on(f"without {server.port}")
            server.start()
            cluster.wait_ready()
        print("   ", clients.communicate(timeout=60)[0].strip())
    assert clients.returncode == 0


def test_frameworks_work_at_the_two_nodes_that_are_left(directory):
    cluster = Cluster(directory).start()
    cluster[0].kill()
    command = [FOLDER / "run", "--host", servers.LOOPBACK]
    for server in cluster[1:]:
        command += ["--port", str(server.port)]
    for script in FRAMEWORKS:
        subprocess.run([*command, "--only", script], check=True)


if __name__ == "__main__":
    run(globals())
