"""The audit log: what it records through each interface, and what it never shows."""

import datetime
import json
import re
import socket
import struct
import time

from http_client import request
from kindred import (Client, Cluster, ReplyError, Server, free_port, info, run, run_binary,
                     wait_until)

JSON = ("--log-format", "json", "--vnodes", 16)
LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 'sesame' end)"


def start(directory, *options):
    return Server(f"{directory}/a", free_port(), *options).start().wait_ready()


def records(server):
    """Every line of the log has to be JSON."""
    lines = [json.loads(line) for line in server.log_text().splitlines()]
    return [line for line in lines if line["level"] == "audit"]


def told(server, *fields):
    return [" ".join(str(record[field]) for field in fields if field in record)
            for record in records(server)]


def test_changes_are_recorded_with_who_where_when_and_outcome(directory):
    began, server = time.time(), start(directory, *JSON, "--loglevel", "nothing")
    with server.client() as client, Client(server.cluster_port) as other:
        client("acl", "setuser", "ann", "on", ">sesame", "~*", "+@all", "-swapdb")
        client.pipeline([
            ("auth", "ann", "sesame"), ("client", "setname", "desk"), ("select", 3),
            ("set", "k", "v"), ("get", "k"), ("info",), ("keys", "*"), ("script", "load", "return"),
            ("flushdb",), ("swapdb", 0, 1), ("config", "set", "maxclients", "many")])
        client.send("client", "reply", "skip")
        client.send("script", "flush")
        client("ping")
        other("flushall")
        address = "%s:%d" % client.socket.getsockname()
        other.send("shutdown")
        assert server.process.wait(20) == 0
    assert told(server, "user", "via", "command", "args", "outcome", "error") == [
        "default standalone acl setuser ann on (redacted) ~* +@all -swapdb ok",
        "ann standalone flushdb ok", "ann standalone swapdb failed NOPERM",
        "ann standalone config set failed ERR", "ann standalone script flush ok",
        "default cluster flushall ok", "default cluster shutdown started"]
    flush = records(server)[1]
    assert (flush["client"], flush["name"], flush["db"]) == (address, "desk", 3)
    assert began <= datetime.datetime.fromisoformat(flush["time"]).timestamp() <= time.time()


def test_every_command_of_the_category_admin_is_recorded(directory):
    server = start(directory, *JSON)
    with server.client() as client:
        names = {name.decode() for name in client("acl", "cat", "admin")} - {"pfdebug"}
        client("acl", "setuser", "none", "on", "nopass")
        client("auth", "none", "")
        client.pipeline([name.split("|") for name in names])
    server.stop()
    assert sum(record.get("repeats", 1) for record in records(server)) == 1 + len(names)


def test_no_password_and_no_value_appears(directory):
    server = start(directory, *JSON)
    with server.client() as client:
        client.pipeline([
            ("auth", "sesame", "default"), ("hello", 2, "auth", "sesame", "sesame"),
            ("acl", "setuser", "a", "sesame"), ("acl", "setuser", ">sesame"),
            ("acl", "setuser", "a", ">sesame", "<sesame", "#" + "5e5a" * 16),
            ("acl", "dryrun", "a", "set", "k", "sesame"),
            ("config", "set", "requirepas", "sesame"), ("config", "set", "sesame", "requirepass"),
            ("config", "set", "masterauth", "sesame", "maxclients", 7654321, "requirepass", "sesame"),
            ("migrate", "127.0.0.1", server.port, "none", 0, 100, "auth", "sesame"),
            ("function", "load", LIBRARY)])
        client("function", "restore", client("function", "dump"), "replace")
        client("config", "set", "masterauth", "sesame", "timeout", 7654321)
    assert not re.search("sesame|5e5a|7654321", server.log_text()), server.log_text()
    assert {"config set masterauth timeout", "function load #!lua name=lib", "acl dryrun a set",
            "function restore replace", f"migrate 127.0.0.1 {server.port} none 0",
            "acl setuser a (redacted) (redacted) (redacted)"} <= set(told(server, "command", "args"))


def test_transactions_and_scripts_are_recorded_once_at_the_node_of_the_client(directory):
    cluster = Cluster(directory, 2, JSON).start()
    script = ("redis.call('select', 2) redis.call('flushdb') redis.pcall('flushall', 'x') "
              "redis.call('swapdb', 0, 1) redis.call('slowlog', 'reset')")
    with cluster[0].client() as client, cluster[0].client() as admin:
        client("mset", *range(100))
        client.pipeline([("multi",), ("flushall",), ("discard",)])
        client.pipeline([("multi",), ("set", "k", 1), ("flushdb",),
                         ("acl", "setuser", "b", "on", "nopass", "~*", "+@all"), ("auth", "b", ""),
                         ("config", "resetstat"), ("exec",)])
        assert told(cluster[0], "user", "within", "command", "outcome") == [
            "default multi flushdb ok", "default multi acl setuser ok", "b multi config resetstat ok"]
        client("mset", *range(100))
        client("eval", script, 1, "k")
        client.pipeline([("multi",), ("flushall",)])
        admin("acl", "setuser", "b", "-flushall")
        assert "NOPERM" in str(client("exec"))
        client("eval", "redis.pcall('flushall')", 1, "k")
    assert told(cluster[0], "user", "within", "command", "db", "outcome")[3:] == [
        "b script flushdb 2 started", "b script swapdb 2 started", "b script slowlog reset ok",
        "default acl setuser ok", "b multi flushall failed", "b script flushall failed"]
    assert not records(cluster[1])


def test_a_change_whose_outcome_is_unknown_is_recorded_with_its_arguments(directory):
    patient = ("--suspect-after-ms", 60000, "--request-timeout-ms", 60000)
    cluster = Cluster(directory, 2, (*JSON, *patient)).start()
    cluster[1].pause()
    for command in (("acl", "setuser", "a", "+@all", "sesame"), ("client", "pause", 60000)):
        with cluster[0].client() as client:
            # The node reads both at once, so the second has begun when the first is answered.
            client.send_raw(client.encode("client", "setname", "gone") + client.encode(*command))
            client.read()
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        wait_until(lambda c=command: f"gone {c[0]} {c[1]}" in told(cluster[0], "name", "command"))
    assert {"a +@all (redacted) unknown", "60000 unknown"} <= set(told(cluster[0], "args", "outcome"))


def test_http_the_console_and_the_tools_are_recorded(directory):
    server = start(directory, *JSON)
    address = f"127.0.0.1:{server.port}"
    assert run_binary("weight", address, info(server, "kindred")["node_id"], 2)[0] == 0
    assert run_binary("backup", address, f"{directory}/backups")[0] == 0
    with server.client() as client:
        client("acl", "setuser", "ann", "on", ">sesame", "~*", "+@all")
    for path, password, status in (("/kv/k", "wrong", 401), ("/kv/k", "sesame", 404),
                                   ("/console/slowlog", "sesame", 200)):
        assert request(server, "GET", path, auth=("ann", password)).status == status
    lines = told(server, "user", "via", "command", "outcome")
    assert lines[-2:] == ["ann http auth failed", "ann http kindred report ok"], lines
    assert "default standalone kindred weight ok" in lines
    assert "kindred snapshot BEGIN" in told(server, "command", "args")


def test_floods_of_failures_and_reads_are_counted(directory):
    server = start(directory, *JSON)
    with server.client() as client:
        client("config", "set", "requirepass", "sesame")
        client.pipeline([("slowlog", "len")] * 500)
    with server.client() as client:
        replies = client.pipeline([("auth", f"user{i}", "x") for i in range(500)] +
                                  [("auth", "x"), ("flushall",)] * 500)
        assert all(isinstance(reply, ReplyError) for reply in replies)
    firsts = ["default slowlog len", "auth WRONGPASS", "default auth WRONGPASS", "flushall NOAUTH"]
    assert told(server, "user", "command", "error")[1:] == firsts
    server.stop()
    assert sorted(told(server, "user", "command", "error", "repeats")[5:]) == sorted(
        f"{first} 499" for first in firsts)


def test_a_client_cannot_forge_a_line_in_any_format(directory):
    server = start(directory)
    forged = b'x" user=root\r\n2027-01-01 00:00:00.000 audit: command=forged \x1b[2K\xff'
    begins = {"legacy": r"[\d-]+ [\d:.]+ (\w+): ", "logfmt": r"time=\S+Z level=(\w+) ",
              "json": r'{"time":"\S+Z","level":"(\w+)",'}
    with server.client() as client:
        def lines_of_forgery():
            before = len(server.log_text())
            client("acl", "deluser", forged)
            client("eval", "redis.log(redis.LOG_WARNING, ARGV[1])", 0, forged)
            return server.log_text()[before:].splitlines()

        for name, begin in begins.items():
            client("config", "set", "log-format", name)
            wait_until(lambda b=begin: re.match(b, lines_of_forgery()[0]))
            lines = lines_of_forgery()
            assert [re.match(begin, line)[1] for line in lines] == ["audit", "warning"], lines
            assert "\x1b" not in "".join(lines) and 'x\\" user=root\\r\\n' in lines[0], lines
        assert json.loads(lines[0])["user"] == "default"


def test_only_the_configuration_turns_it_off(directory):
    server = start(directory, *JSON, "--audit-log", "no")
    with server.client() as client:
        flushed, refused = client.pipeline([("flushall",), ("config", "set", "audit-log", "yes")])
    assert flushed == "OK" and "immutable" in str(refused) and not records(server)


if __name__ == "__main__":
    run(globals())
