"""Nodes join and leave while clients read and write: none of them is refused, and nothing is lost."""

import os
import subprocess
import threading

from kindred import BINARY, Cluster, ReplyError, Server, free_port, info, run, run_binary, wait_until

KEYS = 20000


class Clients:
    """They read and write at these servers all the time, and remember what was answered."""

    def __init__(self, servers, count=4):
        self.servers = servers
        self.errors = []
        self.written = [{} for _ in range(count)]
        self.requests = 0
        self.is_over = False
        self.threads = [threading.Thread(target=self.work, args=(i,)) for i in range(count)]
        for thread in self.threads:
            thread.start()

    def work(self, index):
        written, number = self.written[index], 0
        with self.servers[index % len(self.servers)].client(timeout=20.0) as client:
            while not self.is_over:
                number += 1
                key = f"live:{index}:{number % 500}"
                try:
                    read = client("get", key)
                    if read != written.get(key):
                        self.errors.append(f"{key} is {read}, not {written.get(key)}")
                    client("set", key, str(number))
                    written[key] = str(number).encode()
                    client("incr", f"count:{index}")
                except ReplyError as error:
                    self.errors.append(str(error))
                self.requests += 3

    def end(self):
        self.is_over = True
        for thread in self.threads:
            thread.join()
        assert not self.errors, (len(self.errors), self.errors[:5])
        assert self.requests > 1000


def fill(server, keys=KEYS):
    with server.client() as client:
        for first in range(0, keys, 1000):
            replies = client.pipeline([("set", f"key:{n}", f"value {n}")
                                       for n in range(first, first + 1000)])
            assert set(replies) == {"OK"}


def check(server, keys=KEYS):
    with server.client(timeout=30.0) as client:
        for first in range(0, keys, 1000):
            values = client("mget", *[f"key:{n}" for n in range(first, first + 1000)])
            assert values == [f"value {n}".encode() for n in range(first, first + 1000)]
        assert client("dbsize") >= keys


def has_moved(server, nodes):
    facts = info(server, "kindred")
    return facts["nodes"] == str(nodes) and facts["moving"] == "0"


def node_id(server):
    return info(server, "kindred")["node_id"]


def test_one_node_with_keys_grows_into_a_cluster(directory):
    ports = [free_port() for _ in range(3)]
    first = Server(f"{directory}/a", ports[0], "--vnodes", 64).start()
    first.wait_ready()
    fill(first)
    clients = Clients([first])
    others = []
    for name, port in zip("bc", ports[1:]):
        other = Server(f"{directory}/{name}", port, "--join", f"127.0.0.1:{first.peer_port}").start()
        others.append(other)
        other.wait_ready()
    for server in (first, *others):
        wait_until(lambda s=server: has_moved(s, 3), 60.0, "all has moved")
    clients.end()
    for server in (first, *others):
        check(server)
    first.kill()
    wait_until(lambda: info(others[0], "kindred")["nodes_alive"] == "2", 10.0)
    check(others[0])


def test_nodes_join_and_leave_under_load(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    fill(cluster[0])
    clients = Clients([cluster[0], cluster[1]])
    fourth = Server(f"{directory}/fourth", free_port(), "--join",
                    f"127.0.0.1:{cluster[0].peer_port}").start()
    fourth.wait_ready()
    wait_until(lambda: has_moved(cluster[0], 4), 60.0, "the fourth has its part")
    assert "vnode replicas would move" in run_binary(
        "leave", f"127.0.0.1:{cluster[1].port}", node_id(cluster[2])[:8], "--plan")[1]
    code, text, error = run_binary("leave", f"127.0.0.1:{cluster[1].port}", node_id(cluster[2])[:8],
                                   seconds=60.0)
    assert code == 0 and "done" in text, (text, error)
    assert cluster[2].process.wait(timeout=20.0) == 0
    assert "has left the cluster" in cluster[2].log_text()
    wait_until(lambda: has_moved(fourth, 3), 20.0)
    clients.end()
    for server in (cluster[0], cluster[1], fourth):
        check(server)


def test_who_is_gone_for_good_leaves_and_keys_get_other_numbers_of_replicas(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64)).start()
    fill(cluster[0])
    address, gone = f"127.0.0.1:{cluster[1].port}", node_id(cluster[3])
    cluster[3].kill()
    wait_until(lambda: info(cluster[0], "kindred")["nodes_alive"] == "3", 10.0)
    for change in (("leave", address, gone[:8]), ("replicas", address, 1),
                   ("replicas", address, 3), ("weight", address, node_id(cluster[0])[:8], 2)):
        code, text, error = run_binary(*change, seconds=60.0)
        assert code == 0 and "done" in text, (change, text, error)
        for server in cluster.servers[:3]:
            check(server)
    cluster[3].start()
    assert cluster[3].process.wait(timeout=20.0) == 1
    assert "it needs an empty directory" in cluster[3].log_text()


def test_nobody_leaves_whom_a_majority_needs(directory):
    cluster = Cluster(directory).start()
    cluster[2].kill()
    cluster.wait_ready(alive=2)
    code, _, error = run_binary("leave", f"127.0.0.1:{cluster[0].port}",
                                info(cluster[1], "kindred")["node_id"], "--force")
    assert code != 0 and "no majority" in error, error
    with cluster[0].client() as client:
        assert client("incr", "k") == 1


def test_to_leave_fewer_nodes_than_replicas_takes_force(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    address, last = f"127.0.0.1:{cluster[0].port}", node_id(cluster[2])
    for server in cluster:  # one of them runs the changes, and the others pass them on
        reply = server.client().pipeline([("kindred", "leave", last)])[0]
        assert "only 2 of the 3 replicas" in str(reply), reply
    code, _, error = run_binary("leave", address, last)
    assert code == 1 and "--force" in error, error
    assert "would move" in run_binary("leave", address, last, "--force", "--plan")[1]
    assert has_moved(cluster[0], 3)
    code, text, error = run_binary("leave", address, last, "--force", seconds=60.0)
    assert code == 0 and "done" in text and cluster[2].process.wait(timeout=20.0) == 0, (text, error)


def test_leave_waits_at_another_node_once_its_own_has_left(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64)).start()
    code, text, error = run_binary("leave", f"127.0.0.1:{cluster[3].port}", node_id(cluster[3]),
                                   seconds=60.0)
    assert code == 0 and text.endswith("done\n"), (text, error)
    assert cluster[3].process.wait(timeout=20.0) == 0


def begin_slow_leave(cluster):
    """The last node leaves, and is the one that the command asks."""
    cluster[0].client().pipeline([("set", n, os.urandom(1000)) for n in range(2000)])
    leave = subprocess.Popen([BINARY, "leave", f"127.0.0.1:{cluster[3].port}", node_id(cluster[3])],
                             stdout=subprocess.PIPE, text=True)
    assert "accepted" in leave.stdout.readline()
    for server in cluster:
        wait_until(lambda s=server: info(s, "kindred")["moving"] != "0")
    return leave


def test_leave_waits_at_another_node_once_its_own_has_died(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64, "--move-rate-bytes", "4kb")).start()
    with begin_slow_leave(cluster) as leave:
        cluster[3].kill()
        assert "no longer answers; asking" in leave.stdout.readline()
        for server in cluster.servers[:3]:
            server.client()("config", "set", "move-rate-bytes", "50mb")
        text = leave.communicate(timeout=60.0)[0]
    assert leave.returncode == 0 and text.endswith("done\n"), text
    assert any(has_moved(server, 3) for server in cluster.servers[:3])


def test_leave_fails_if_no_node_can_tell_its_end(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64, "--move-rate-bytes", "4kb")).start()
    with begin_slow_leave(cluster) as leave:
        for server in cluster:
            server.kill()
        assert "done" not in leave.communicate(timeout=60.0)[0] and leave.returncode == 1


def test_the_rate_of_a_move_changes_while_data_moves(directory):
    first = Cluster(directory, 1, ("--vnodes", 64, "--weight", 1_000_000)).start()[0]
    first.client().pipeline([("set", i, "v" * 1000) for i in range(2000)])
    second = Server(f"{directory}/second", free_port(), "--join", f"127.0.0.1:{first.peer_port}",
                    "--move-rate-bytes", "4kb").start()
    second.wait_ready()
    wait_until(lambda: "filling:" in second.log_text())
    assert not has_moved(first, 2)
    assert second.client()("config", "set", "move-rate-bytes", "50mb") == "OK"
    wait_until(lambda: has_moved(first, 2), 60.0, "what would take eight minutes has moved")


run(globals())
