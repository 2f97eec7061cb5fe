"""An upgrade waits for `kindred finalize`, and a new cluster does not. tests/upgrade/roll.py goes
back to the previous release."""

import json
import pathlib

from http_client import request
from kindred import Cluster, ReplyError, run, wait_until
from outages import SMALL, attempt, field, finalized, kill, start_empty, tool
from released_data import give_released_data


def check_reports(server, data_format):
    is_finalized = data_format == 7
    assert field(server, "finalized_format") == str(data_format)
    assert ("`kindred finalize`" in tool("status", server)) != is_finalized
    status = json.loads(tool("status", server, "--json"))
    assert status["upgrade_finalized"] is is_finalized
    assert ("data format 7" in (status["finalize_enables"] or "")) != is_finalized
    assert ("headers" in (status["finalize_enables"] or "")) == (data_format < 6)
    metrics = request(server, "GET", "/metrics").body
    assert b"\nkindred_upgrade_finalized %d\n" % is_finalized in metrics


def test_a_single_node_with_an_old_directory_waits_for_finalize(directory):
    server = give_released_data(Cluster(directory, 1)[0]).start().wait_ready()
    wait_until(lambda: "the upgrade is not finalized" in server.log_text())
    check_reports(server, 5)
    assert "no node can go back" in tool("finalize", server)
    assert "nothing was changed" in tool("finalize", server)
    server.kill()
    check_reports(server.start().wait_ready(), 7)


def test_a_node_of_the_previous_release_keeps_its_format_and_indexes(directory):
    server = give_released_data(Cluster(directory, 1)[0], "eda40d59").start().wait_ready()
    check_reports(server, 6)
    with server.client() as client:
        assert client("ft.create", "new", "filter", "@n > 1", "schema", "n", "numeric") == "OK"
    server.kill()
    check_reports(server.start().wait_ready(), 6)
    tool("finalize", server)
    check_reports(server, 7)


def test_acl_rules_by_database_wait_for_finalize(directory):
    server = give_released_data(Cluster(directory, 1)[0], "eda40d59").start().wait_ready()
    pathlib.Path(server.directory, "users.acl").write_text("user tenant on (db=1)\n")
    changes = [("acl", "setuser", "tenant", "resetdbs"), ("acl", "load")]
    with server.client() as client:
        assert client("acl", "setuser", "tenant", "alldbs") == "OK"
        assert all("needs a finalized upgrade" in str(reply) for reply in client.pipeline(changes))
        assert b"db" not in b"".join(line for line in client("acl", "list") if b"tenant" in line)
        tool("finalize", server)
        assert client.pipeline(changes) == ["OK", "OK"]


def test_tokens_without_a_key_are_taken_only_until_finalize(directory):
    server = give_released_data(Cluster(directory, 1)[0], "eda40d59").start().wait_ready()
    with server.client() as client:
        client("set", "k", "first")
        token = client("siblings", "k")[0]
        assert token.startswith(b"AQ"), "the format that the previous release reads"
        assert client("with", "context", token, "set", "k", "second") == "OK"
        token = client("siblings", "k")[0].decode()
        tool("finalize", server)
        [refusal] = client.pipeline([("with", "context", token, "set", "k", "lost")])
        assert isinstance(refusal, ReplyError) and "read the key again" in str(refusal), refusal
        assert request(server, "PUT", f"/kv/k?context={token}", "lost").status == 400
        for condition in ("If-Match", "If-None-Match"):
            assert request(server, "PUT", "/kv/k", "lost", headers={condition: f'"{token}"'}).status == 412
        assert request(server, "GET", "/kv/k", headers={"If-None-Match": f'"{token}"'}).status == 200
        token, values = client("siblings", "k")
        assert values == [b"second"] and client("with", "context", token, "del", "k") == 1


def test_new_nodes_follow_their_cluster_and_all_have_to_be_up(directory):
    cluster = Cluster(directory)
    first, second, third = cluster
    give_released_data(first).start().wait_ready()
    second.start("--join", f"127.0.0.1:{first.peer_port}").wait_ready(60.0)
    assert finalized([third.start().wait_ready()]) == {True}
    tool("join", third, f"127.0.0.1:{first.port}")
    assert finalized(cluster.wait_ready()) == {False}

    [dead] = kill(cluster, [third])
    code, said = attempt("finalize", second)
    assert code == 1 and f"down or unhealthy: {dead}" in said, said
    start_empty([third], [first])
    third.wait_ready(60.0)
    assert finalized(cluster.wait_ready()) == {False}
    tool("finalize", second)
    wait_until(lambda: finalized(cluster) == {True})


def test_a_node_that_was_finalized_does_not_finalize_the_cluster_that_it_joins(directory):
    cluster = Cluster(directory, 2)
    member = give_released_data(cluster[0]).start().wait_ready()
    joiner = give_released_data(cluster[1], "274757f").start().wait_ready()
    tool("finalize", joiner)
    with joiner.client() as client:
        client("flushall")
    tool("join", joiner, f"127.0.0.1:{member.port}")
    assert finalized(cluster.wait_ready()) == {False}


def test_nodes_that_found_a_cluster_together_start_finalized(directory):
    cluster = Cluster(directory, 3, SMALL)
    for server in cluster:
        server.start("--join", ",".join(f"127.0.0.1:{seed.peer_port}" for seed in cluster))
    cluster.wait_ready()
    wait_until(lambda: finalized(cluster) == {True})


def test_a_new_node_that_restarts_and_is_joined_starts_a_finalized_cluster(directory):
    cluster = Cluster(directory, 2, SMALL)
    cluster[0].start().wait_ready().kill()
    cluster.start()
    wait_until(lambda: finalized(cluster) == {True})


if __name__ == "__main__":
    run(globals())
