"""KINDRED REPORT: one node gathers the load, the slow logs and the hot keys of all."""

from kindred import Cluster, ReplyError, Server, free_port, info, run, wait_until


def test_every_node_that_answers_is_in_the_report(directory):
    cluster = Cluster(directory).start()
    ids = [info(server, "kindred")["node_id"].encode() for server in cluster]
    client, other = cluster[0].client(), cluster[1].client()
    other("config", "set", "slowlog-log-slower-than", 0)
    other("get", "k")
    slow = client("kindred", "report", "slowlog", 1)
    assert dict(zip(slow[::2], slow[1::2]))[ids[1]][0][3] == [b"get", b"k"], slow

    client("hello", 3)

    def only_the_second_reads():
        other("get", "k")
        other("get", "k")
        report = client("kindred", "report", "load", 600)
        return [any(sample[1] for sample in report[id][b"samples"]) for id in ids] == [False, True, False]

    wait_until(only_the_second_reads)
    assert client("kindred", "report", "hot", 5)[ids[1]][0][b"key"] == b"k"
    client("with", "w", "all", "set", "k", "v")
    for report in client("kindred", "report", "load", 1).values():
        assert {vnode: keys for vnode, keys in report[b"keys"].items() if keys} == {client("owners", "k")[b"vnode"]: 1}
    cluster[2].pause()
    assert set(client("kindred", "report", "load", 1)) == set(ids[:2])
    wait_until(lambda: b"1 of 3 nodes down, or with a wrong clock"
               in client("kindred", "report", "load", 1)[ids[1]][b"not-ready"])


def test_bad_arguments_and_topics_that_the_user_may_not_see_are_refused(directory):
    client = Server(f"{directory}/node", free_port()).start().wait_ready().client()
    client("acl", "setuser", "default", "-slowlog")
    for arguments, error in ((["slowlog", 1], "NOPERM"), (["other", 1], "ERR syntax"),
                             (["load", 0], "ERR value"), (["load", "x"], "ERR value")):
        client.send("kindred", "report", *arguments)
        reply = client.read()
        assert isinstance(reply, ReplyError) and str(reply).startswith(error), reply
    assert len(client("kindred", "report", "HOT", 1)) == 2


if __name__ == "__main__":
    run(globals())
