"""Scripts and transactions on hot keys, from clients at all three nodes: contention is no error,
nothing is counted twice or lost when a node is killed, and WATCH and MSET behave as in Redis."""

import concurrent.futures
import threading

from kindred import Client, Cluster, ReplyError, run, wait_until

ADD_JOB = ("local id = redis.call('incr', KEYS[1]) "
           "redis.call('append', ARGV[1] .. id, ARGV[2]) return id")
COUNT_BOTH = "redis.call('incr', KEYS[2]) return redis.call('incr', KEYS[1])"
COPY_LENGTH = "return redis.call('set', KEYS[2], #(redis.call('get', KEYS[1]) or ''))"
CLIENTS = 12


def at_all_nodes(cluster, work):
    """What work(client, number) returns for each client."""
    def one(number):
        with cluster[number % len(cluster)].client() as client:
            return work(client, number)

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(one, range(CLIENTS)))


def test_contention_is_no_error(directory):
    cluster = Cluster(directory).start()
    calls = 40
    shapes = {
        "one slot": lambda token: (ADD_JOB, 1, "{q}id", "{q}job:", token),
        "undeclared keys of other slots": lambda token: (ADD_JOB, 1, "id", "job:", token),
        "a hot key and another": lambda token: (COUNT_BOTH, 2, "hot", token),
        "two hot keys": lambda token: (COUNT_BOTH, 2, "left", "right"),
    }
    for name, shape in shapes.items():
        counts = at_all_nodes(cluster, lambda client, number, shape=shape: [
            client("EVAL", *shape(f"t{number}-{call}")) for call in range(calls)])
        assert sorted(sum(counts, [])) == list(range(1, CLIENTS * calls + 1)), name


def test_no_job_is_lost_or_added_twice_when_a_node_is_killed(directory):
    cluster = Cluster(directory).start()
    queues = {"{q}id": "{q}job:", "id": "job:"}
    acked = {counter: {} for counter in queues}
    refused, over = set(), threading.Event()

    def add_jobs(number):
        counter = list(queues)[number % 2]
        serial = 0
        while not over.is_set():
            try:
                with Client(cluster[(number + serial) % 3].port, timeout=5.0) as client:
                    while not over.is_set():
                        serial += 1
                        token = f"<{number}-{serial}>"
                        (reply,) = client.pipeline(
                            [("EVAL", ADD_JOB, 1, counter, queues[counter], token)])
                        if not isinstance(reply, ReplyError):
                            acked[counter][token.encode()] = reply
                        elif "nothing was done" in str(reply):
                            refused.add(token.encode())
            except OSError:
                serial += 1
                over.wait(0.01)

    def more_jobs():
        before = {counter: len(jobs) for counter, jobs in acked.items()}
        wait_until(lambda: all(len(acked[each]) > before[each] + 50 for each in acked), 30)

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        try:
            clients = [pool.submit(add_jobs, number) for number in range(CLIENTS)]
            for server in cluster:
                more_jobs()
                server.kill()
                more_jobs()
                server.start()
                cluster.wait_ready()
        finally:
            over.set()
    for client in clients:
        client.result()
    with cluster[0].client() as client:
        for counter, prefix in queues.items():
            jobs = client("MGET", *(f"{prefix}{i + 1}" for i in range(int(client("GET", counter)))))
            assert all(job is not None and job.count(b"<") == 1 for job in jobs), counter
            assert len(set(jobs)) == len(jobs) and not refused & set(jobs), counter
            assert all(jobs[number - 1] == token for token, number in acked[counter].items())


def test_to_be_read_changes_nothing_of_a_key(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as watcher, cluster[1].client() as other:
        other("SET", "{k}there", "value")
        token = other("SIBLINGS", "{k}there")[0]
        for key in ("{k}there", "{k}absent"):
            watcher("WATCH", key)
            other("EVAL", COPY_LENGTH, 2, key, "{k}length")
            other("EVAL", COPY_LENGTH, 2, key, "far")
            assert watcher.pipeline([("MULTI",), ("PING",), ("EXEC",)])[-1] is not None, key
        other("WITH", "CONTEXT", token, "SET", "{k}there", "merged")
        assert other("SIBLINGS", "{k}there")[1] == [b"merged"]
        watcher("WATCH", "{k}there")
        other("SET", "{k}there", "merged")
        assert watcher.pipeline([("MULTI",), ("PING",), ("EXEC",)])[-1] is None


def test_a_key_that_is_made_and_deleted_at_once_fails_a_watch(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as watcher, cluster[1].client() as other:
        for beside in ("{brief}near", "far"):
            watcher("WATCH", "brief")
            other.pipeline([("MULTI",), ("SET", "brief", 1), ("RENAME", "brief", beside), ("EXEC",)])
            assert watcher.pipeline([("MULTI",), ("PING",), ("EXEC",)])[-1] is None, beside


def test_nobody_sees_half_of_an_atomic_mset_or_del(directory):
    cluster = Cluster(directory, 3, ("--atomic-multi-key", "yes")).start()

    def work(client, number):
        keys = [f"{tag}{i}" for tag in (["{k}"], ["key"])[number % 2] for i in range(4)]
        for call in range(60):
            if number >= 4:
                assert len(set(client("MGET", *keys))) == 1
            elif call % 3 == 2:
                assert client("DEL", *keys) in (0, len(keys))
            else:
                client("MSET", *(word for key in keys for word in (key, f"{number}-{call}")))

    at_all_nodes(cluster, work)


if __name__ == "__main__":
    run(globals())
