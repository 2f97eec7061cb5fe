"""What the subcommands share: connection flags, logging in as a user, and the version."""

import json
import os
import re
from unittest import mock

from kindred import Server, free_port, info, run, run_binary, wait_until

OFFLINE = {"check-config", "server", "local", "salvage"}
CONNECTION_FLAGS = {"--user", "--tls", "--cacert", "--cert", "--key", "--sni", "--insecure"}


def output_of(*args):
    code, out, err = run_binary(*args, seconds=60.0)
    assert code == 0, (args, out, err)
    return out


def connecting_subcommands():
    return set(re.findall(r"^  (\w\S*)", output_of("--help"), re.M)) - OFFLINE


def start(directory, name):
    return Server(f"{directory}/{name}", free_port(), "--vnodes", 16).start().wait_ready()


def at(server):
    return f"127.0.0.1:{server.port}"


def test_all_take_the_same_connection_flags(_):
    assert "status" in connecting_subcommands()
    for name in connecting_subcommands():
        assert CONNECTION_FLAGS <= set(re.findall(r"--[\w-]+", output_of(name, "--help"))), name


def test_every_usage_error_exits_with_1(_):
    for args in (("nosuch",), ("status",), ("status", "no:port"), ("status", "h:1", "--nosuch"),
                 ("hot", "h:1", "--count", 0), ("hot", "h:1", "--count"), ("status", "h:1", "--insecure"),
                 ("backup", "dir", "--list", "--verify"), ("backup", "dir"), ("server", "--nosuch")):
        code, out, err = run_binary(*args)
        assert code == 1 and not out and err.startswith("kindred: "), (args, code, out, err)


def test_import_and_export_tell_how_a_server_and_its_password_are_named(directory):
    node, other = start(directory, "a"), start(directory, "b")
    with other.client() as client:
        client("config", "set", "requirepass", "sesame")
    url = f"redis://{at(other)}"
    for args, advice in ((("import", at(other), at(node)), url),
                         (("import", f":sesame@{at(other)}", at(node)), url),
                         (("export", at(node), at(other)), url),
                         (("import", url, at(node)), "KINDRED_SOURCE_AUTH"),
                         (("export", at(node), url), "KINDRED_TARGET_AUTH")):
        code, _, err = run_binary(*args)
        assert code == 1 and advice in err and "sesame" not in err, (args, err)


def test_status_names_a_missing_permission_and_reports_no_outage(directory):
    server = start(directory, "a")
    with server.client() as client:
        client("acl", "setuser", "half", "on", ">secret", "+info", "+cluster|nodes")
    with mock.patch.dict(os.environ, REDISCLI_AUTH="secret"):
        code, out, err = run_binary("status", at(server), "--user", "half")
    assert code == 1 and not out and "NOPERM" in err and "kindred|placement" in err, (out, err)


def test_all_log_in_as_the_given_user(directory):
    first, second, third, fourth = (start(directory, name) for name in "abcd")
    address, first_id = at(first), info(first, "kindred")["node_id"]
    with first.client() as client:
        client("acl", "setuser", "admin", "on", ">secret", "~*", "&*", "+@all")
        client("acl", "setuser", "watcher", "on", ">secret", "+info", "+cluster|nodes",
               "+kindred|placement")
        client("config", "set", "requirepass", "another")
    untried = connecting_subcommands()

    def as_admin(*args):
        code, out, err = run_binary(*args, "--user", "nobody")
        assert code == 1 and "WRONGPASS" in err, (args, out, err)
        untried.discard(args[0])
        return output_of(*args, "--user", "admin")

    def id_at(where):
        nodes = json.loads(output_of("status", address, "--json", "--user", "watcher"))["nodes"]
        return next(node["id"] for node in nodes if node["address"] == where)

    with mock.patch.dict(os.environ, REDISCLI_AUTH="secret"):
        as_admin("backup", address, f"{directory}/backups")
        as_admin("restore", f"{directory}/backups", address)
        as_admin("export", address, f"{directory}/dump.rdb")
        as_admin("import", f"{directory}/dump.rdb", address)
        for change in (("weight", address, first_id, 2), ("zone", address, first_id, "home"),
                       ("primary-zone", address, "home"), ("replicas", address, 3),
                       ("rebalance", address), ("join", at(second), address),
                       ("join", at(third), address)):
            assert as_admin(*change).endswith("done\n"), change
        assert as_admin("status", address).count(" alive ") == 3
        as_admin("hot", address)
        as_admin("repair", address)
        as_admin("recover", address)
        as_admin("finalize", address)
        assert "WRONGPASS" in run_binary("cancel", address, "--user", "nobody")[2]
        assert "no change is in progress" in run_binary("cancel", address, "--user", "admin")[2]
        untried.discard("cancel")
        for command in ("cancel", "recover", "finalize"):
            assert "NOPERM" in run_binary(command, address, "--user", "watcher")[2], command
        lost = id_at(at(third))
        assert "would move" in as_admin("leave", address, lost, "--plan")
        third.kill()
        wait_until(lambda: as_admin("status", address).count(" alive ") == 2)
        assert "risks" in as_admin("give-up", address, lost)
        assert as_admin("replace", at(fourth), lost, address).endswith("done\n")
    assert not untried, untried


def test_version_info_and_status_name_the_same_build(directory):
    version, commit = re.fullmatch(r"kindred (\d+\.\d+\.\d+) \(commit ([0-9a-f]{8,}|unknown)\)\n",
                                   output_of("--version")).groups()
    server = start(directory, "a")
    address, node_id = at(server), info(server, "kindred")["node_id"]
    facts = info(server, "server")
    assert (facts["kindred_version"], facts["kindred_commit"]) == (version, commit)
    with server.client() as client:
        client("set", "k", "v")
    status = json.loads(output_of("status", address, "--json"))
    assert status == {
        "epoch": int(info(server, "kindred")["epoch"]), "replicas": 1, "vnodes": 16,
        "vnodes_without_majority": 0, "moving": False, "broken_links": 0,
        "upgrade_finalized": True, "finalize_enables": None,
        "nodes": [{"id": node_id, "address": address, "cluster_port": server.cluster_port,
                   "state": "alive", "zone": None, "first_replica_vnodes": 16,
                   "replica_vnodes": 16, "keys": 1, "version": version, "commit": commit}]}, status


if __name__ == "__main__":
    run(globals())
