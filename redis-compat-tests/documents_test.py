#!/usr/bin/python3
"""The JSON and Bloom filter methods of redis-py and node-redis, on both ports of three nodes, while
one of them is killed. The executable is in KINDRED_BINARY."""

import itertools
import os
import pathlib
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parent
sys.path.remove(str(FOLDER))  # redis-py would take its folder hiredis/ for that library
import redis.cluster  # noqa: E402

sys.path[:0] = [str(FOLDER), str(FOLDER.parent / "tests" / "process/lib")]
from kindred import Cluster, run, wait_until  # noqa: E402  (the path has to be set first)
from lib import suite  # noqa: E402


def use_json(client, key):
    documents, other = client.json(), key + "other"
    assert documents.set(key, "$", {"n": 1, "s": "é", "on": True, "list": [1.0], "deep": {"n": 2.5}})
    assert documents.set(key, "$.n", 9, nx=True) is None and documents.set(other, ".", {"n": 7})
    assert documents.numincrby(key, "$..n", 2) == [3, 4.5]
    assert documents.strappend(key, "!", "$.s") == [3] and documents.strlen(key, "s") == 3
    assert documents.toggle(key, "$.on") == [0]
    assert documents.arrappend(key, "$.list", "a", None) == [3]
    assert documents.arrinsert(key, ".list", 0, {}) == 4
    assert documents.arrindex(key, "$.list", "a") == [2]
    assert documents.arrpop(key, ".list") is None and documents.arrtrim(key, "$.list", 1, 2) == [2]
    assert documents.arrlen(key, "$.list") == [2] and documents.type(key, "$.list[0]") == [b"number"]
    assert documents.objkeys(key, ".deep") == ["n"] and documents.objlen(key) == 5
    assert documents.mget([key, other], "$.n") == [[3], [7]]
    assert documents.clear(key, "$.deep") == 1 and documents.delete(key, "$.on") == 1
    assert documents.get(key) == {"n": 3, "s": "é!", "list": [1.0, "a"], "deep": {}}
    assert documents.resp(other) == ["{", "n", 7] and documents.forget(other) == 1


def use_filters(client, key):
    filters, copy = client.bf(), key + "copy"
    assert filters.create(key, 0.0001, 2, expansion=4)
    assert filters.add(key, "a") == 1 and filters.madd(key, "a", "b") == [0, 1]
    assert filters.insert(key, ["c"], noCreate=True) == [1]
    assert filters.exists(key, "c") == 1 and filters.mexists(key, "b", "d") == [1, 0]
    facts = filters.info(key)
    assert (facts.capacity, facts.filterNum, facts.insertedNum, facts.expansionRate) == (10, 2, 3, 4)
    iterator, chunk = client.execute_command("BF.SCANDUMP", key, 0)
    while iterator:
        filters.loadchunk(copy, iterator, chunk)
        iterator, chunk = client.execute_command("BF.SCANDUMP", key, iterator)
    assert filters.mexists(copy, "a", "c", "d") == [1, 1, 0]


class Rounds(threading.Thread):
    """Each round has keys of its own. Only a cluster client has a connection to the killed node; a
    round in which that breaks is given up, since a command may have run twice."""

    def __init__(self, name, client, may_break):
        super().__init__(name=name)
        self.client, self.may_break, self.done, self.error, self.is_over = client, may_break, 0, None, False
        self.start()

    def run(self):
        for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            was_breaking = self.may_break()
            try:
                use_json(self.client, f"{{{self.name}{number}}}document")
                use_filters(self.client, f"{{{self.name}{number}}}filter")
                self.done += 1
            except Exception as error:  # pylint: disable=broad-except
                if not was_breaking and not self.may_break():
                    self.error = error
                    raise


def test_redis_py_and_node_redis_go_on_while_a_node_is_killed(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster, is_breaking = Cluster(directory).start(), threading.Event()
    plain = redis.Redis(port=cluster[0].port)
    clustered = redis.cluster.RedisCluster("127.0.0.1", cluster[0].cluster_port)
    workers = [Rounds("plain", plain, lambda: False), Rounds("cluster", clustered, is_breaking.is_set)]
    environment = dict(os.environ, COMPAT_PORTS=f"{cluster[0].port},{cluster[0].cluster_port}")
    with subprocess.Popen(["node", FOLDER / "node" / "killed" / "documents.js"], text=True,
                          env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        def see_them_go_on(when):
            print(when, file=node.stdin, flush=True)
            for worker, before in [(worker, worker.done) for worker in workers]:
                wait_until(lambda w=worker, b=before: w.error or w.done >= b + 10, 30, worker.name)
                assert not worker.error, worker.error
            answer = node.stdout.readline()
            if answer != f"{when}: goes on\n":
                node.stdin.close()
                raise AssertionError(answer + node.stdout.read())

        try:
            see_them_go_on("whole")
            is_breaking.set()
            print("killing", file=node.stdin, flush=True)
            node.stdout.readline()
            cluster[1].kill()
            see_them_go_on("killed")
            is_breaking.clear()
            see_them_go_on("killed, and redis-py has a new map")
            cluster[1].start()
            cluster.wait_ready()
            see_them_go_on("killed and back")
            see_them_go_on("settled")
        finally:
            for worker in workers:
                worker.is_over = True
            for worker in workers:
                worker.join()
        node.communicate(timeout=60)
    assert node.returncode == 0


if __name__ == "__main__":
    run(globals())
