"""s3:// against a fake server: paged listings, lost replies, stalled writers and errors.
minio_test.py has a real one."""

import collections
import contextlib
import gzip
import os
import pathlib
import random
import re
import signal
import subprocess
import threading
from unittest import SkipTest

from fake_s3 import FakeS3, Object, Request, error
from kindred import SLOWNESS, Client, run
from s3 import SECRET_KEY, fill_megabytes, running, variables
from snapshots import address, cluster_in, fails, succeeds

URL = "s3://bucket/b"


def node_with(directory, megabytes):
    node = cluster_in(directory, "a", 1)[0]
    fill_megabytes(node, megabytes)
    return node


@contextlib.contextmanager
def stalled_backup(s3, node, method, key, keep=1, wrapper=()):
    """A backup whose first such request is held up. Yields it, and the function that lets it go on."""
    arrived, released = threading.Event(), threading.Event()

    def intercept(request):
        if (request.command, request.key) == (method, key) and not arrived.is_set():
            arrived.set()
            released.wait(60)
        return request.serve()

    s3.intercept = intercept
    with running("backup", address(node), URL, "--keep", keep, wrapper=wrapper) as backup:
        assert arrived.wait(60)
        yield backup, released.set
    released.set()


def expire_lease(s3):
    """Also if a renewal is still on its way."""
    with s3.lock:
        s3.objects["b/lock"] = Object(s3.objects["b/lock"].body[:-1] + b"000\n", modified=1)


def test_all_four_commands_work_and_a_bucket_has_the_files_of_a_folder(directory):
    node, url = node_with(directory, 9), "s3://bucket/a b+ü&%41/"
    client = node.client()
    client("rpush", "list", *(random.randbytes(100) for _ in range(5000)))

    def contents():
        return client("mget", *sorted(client("keys", "*"))), client("lrange", "list", 0, -1)

    with FakeS3() as s3:
        assert ", full" in succeeds("backup", address(node), url)
        client("lset", "list", 2500, "new")
        assert ", incremental" in succeeds("backup", address(node), url, "--verify")
        expected, copy = contents(), pathlib.Path(directory, "copy")
        copy.mkdir()
        for key, stored in s3.objects.items():
            (copy / key.removeprefix("a b+ü&%41/")).write_bytes(stored.body)
        succeeds("export", url, "s3://bucket/old.rdb")
        succeeds("export", address(node), "s3://bucket/new.rdb")
        s3.objects["new.gz"] = Object(gzip.compress(s3.objects["new.rdb"].body, 0))
        for command in (("restore", url), ("restore", copy), ("import", "s3://bucket/old.rdb"),
                        ("import", "s3://bucket/new.gz")):
            client("flushall")
            succeeds(*command, address(node))
            assert contents() == expected, command
        fails("holds backups", "import", url, address(node))

        s3.objects["aof/a.manifest"] = Object(b"file a.1 seq 1 type b\nfile a.2 seq 1 type i\n")
        s3.objects["aof/a.1"] = s3.objects["aof/a.2"] = Object(Client.encode("incr", "count"))
        succeeds("import", "s3://bucket/aof", address(node))
        assert client("get", "count") == b"2"


def test_a_backup_outlasts_transient_errors_and_the_loss_of_each_reply(directory):
    node, attempts = node_with(directory, 9), collections.Counter()

    def intercept(request):
        name = (request.command, request.path)
        attempts[name] += 1
        if attempts[name] == 1:
            return error(200, "InternalError") if request.command == "POST" else error(503, "SlowDown")
        reply = request.serve()
        return None if attempts[name] == 2 else reply

    with FakeS3() as s3:
        s3.intercept = intercept
        succeeds("backup", address(node), URL)
        s3.intercept = Request.serve
        assert not s3.uploads and s3.objects["b/lock"].body == b""
        assert "verified backup 1" in succeeds("backup", URL, "--verify")


def test_an_interrupted_upload_is_no_backup_and_its_parts_are_removed(directory):
    node = node_with(directory, 9)
    with FakeS3() as s3:
        with stalled_backup(s3, node, "PUT", "b/000001.data") as (backup, _):
            backup.send_signal(signal.SIGINT)
            assert backup.wait(30) == 130 and not s3.uploads
        with stalled_backup(s3, node, "PUT", "b/000001.data"):
            assert s3.uploads
        fails("no complete backup", "restore", URL, address(node))
        expire_lease(s3)
        s3.uploads["b/000001.data", "older"] = s3.uploads["b/000001.data.foreign", "id"] = ("", {})
        node.client()("flushall")
        succeeds("backup", address(node), URL)
        assert list(s3.uploads) == [("b/000001.data.foreign", "id")]


def check_sigterm(directory, *wrapper):
    node = node_with(directory, 9)
    with FakeS3() as s3, stalled_backup(s3, node, "PUT", "b/000001.data", 1, ("setsid", *wrapper)) as (backup, _):
        os.killpg(backup.pid, signal.SIGTERM)  # unshare itself does not heed it
        assert backup.wait(30 * SLOWNESS) == 143 and not s3.uploads
        assert list(s3.objects) == ["b/lock"] and s3.objects["b/lock"].body == b""


def test_sigterm_aborts_the_upload_and_frees_the_lease(directory):
    check_sigterm(directory)


def test_so_it_does_in_process_1(directory):
    wrapper = ("unshare", "--pid", "--kill-child", "--mount-proc")
    if subprocess.run([*wrapper, "true"], capture_output=True).returncode != 0:
        raise SkipTest("it needs a PID namespace")
    check_sigterm(directory, *wrapper)


def test_a_success_that_is_cut_off_is_retried(directory):
    node, attempts = node_with(directory, 9), collections.Counter()

    def intercept(request):
        name = (request.command, request.key, *request.query, "range" in request.headers)
        status, body, headers = reply = request.serve()
        attempts[name] += status < 300
        if status >= 300 or attempts[name] > 1:
            return reply
        head = f"HTTP/1.1 {status} OK\r\n"
        if request.command in ("PUT", "HEAD"):
            return head.encode()
        head += "".join(f"{name}: {value}\r\n" for name, value in headers.items()) + "\r\n"
        return head.encode() + (body.encode() if isinstance(body, str) else body)[:10]

    with FakeS3() as s3:
        s3.intercept = intercept
        assert "verified backup 1" in succeeds("backup", address(node), URL, "--verify")
        assert not s3.uploads and s3.objects["b/lock"].body == b""


def test_a_foreign_object_named_lock_is_left_alone(directory):
    node = node_with(directory, 0)
    with FakeS3() as s3:
        for foreign in (Object(b"mine"), Object(b"a" * 32 + b" of another tool\n", modified=1)):
            s3.objects["b/lock"] = foreign
            fails("not written by Kindred", "backup", address(node), URL)
            assert s3.objects == {"b/lock": foreign}


def test_a_writer_that_has_lost_the_lease_spoils_no_other_backup(directory):
    node = node_with(directory, 0)
    for request in (("PUT", "b/000002.data"), ("PUT", "b/000002.manifest"),
                    ("DELETE", "b/000001.manifest")):
        with FakeS3() as s3:
            succeeds("backup", address(node), URL)
            with stalled_backup(s3, node, *request) as (stale, release):
                stale.send_signal(signal.SIGSTOP)
                expire_lease(s3)
                node.client()("set", "winner", request[1])
                succeeds("backup", address(node), URL)
                release()
                stale.send_signal(signal.SIGCONT)
                assert stale.wait(30) == (1 if request[0] == "PUT" else 0), request
            succeeds("backup", URL, "--verify")
            node.client()("flushall")
            succeeds("restore", URL, address(node))
            assert node.client()("get", "winner") == request[1].encode()


def test_nor_does_it_remove_the_parent_of_a_backup_that_is_being_written(directory):
    node = node_with(directory, 0)
    with FakeS3() as s3:
        succeeds("backup", address(node), URL)
        with stalled_backup(s3, node, "PUT", "b/000002.manifest") as (stale, release):
            stale.send_signal(signal.SIGSTOP)
            expire_lease(s3)
            with stalled_backup(s3, node, "PUT", "b/000003.data", keep=5) as (successor, go_on):
                release()
                stale.send_signal(signal.SIGCONT)
                stale.wait(30)
                go_on()
                assert ", incremental" in successor.communicate(timeout=30)[0]
        assert "verified backup 3" in succeeds("backup", URL, "--verify")


def test_of_two_backups_that_find_the_lease_free_one_gets_it(directory):
    node = node_with(directory, 0)
    with FakeS3() as s3, stalled_backup(s3, node, "PUT", "b/lock") as (late, release):
        with stalled_backup(s3, node, "PUT", "b/000001.data") as (early, go_on):
            release()
            assert "another backup is being written" in late.communicate(timeout=30)[0]
            go_on()
            assert early.wait(30) == 0


def test_errors_are_clear_hold_no_secret_and_remove_no_backup(directory):
    node = node_with(directory, 0)
    backup = ("backup", address(node), URL, "--keep", 1)
    with FakeS3() as s3, variables(AWS_SESSION_TOKEN="the-token", AWS_MAX_ATTEMPTS="2"):
        succeeds(*backup)
        fails("create the bucket", "backup", address(node), "s3://missing")
        fails("NoSuchKey", "import", "s3://bucket/missing.rdb", address(node))
        fails("lacks the name of a file", "export", address(node), "s3://bucket/")
        for secret in ("", "wrong"):
            with variables(AWS_SECRET_ACCESS_KEY=secret):
                fails("AWS_SECRET_ACCESS_KEY", *backup)
        for words, reply in (("disk is full", error(507, "XMinioStorageFull")),
                             ("MinIO also answers so", error(400, "IncompleteBody")),
                             ("AWS_SESSION_TOKEN", error(400, "ExpiredToken", "the-token is old")),
                             ("AWS_REGION=far", (301, "", {"x-amz-bucket-region": "far"})),
                             ("status 502", (502, "<html>", {})), ("cannot be written", None)):
            s3.intercept = lambda request, reply=reply: (
                reply if request.key.endswith(".data") else request.serve())
            said = fails(words, *backup)
            assert "the-token" not in said and SECRET_KEY not in said
        replies = [error(400, "IncompleteBody"), error(500, "InternalError", "no space left")]
        s3.intercept = lambda request: replies.pop() if request.key.endswith(".data") else request.serve()
        assert re.search("IncompleteBody.*before that.*no space left", fails("cannot be written", *backup))
        s3.intercept = lambda _: (200, "<html></html>", {})
        fails("not that of an S3 server", *backup)
        assert sorted(s3.objects) == ["b/000001.cluster", "b/000001.data", "b/000001.manifest", "b/lock"]

        def ignore_conditions(request):
            request.store = lambda new: s3.objects.update({request.key: new}) or (200, "", {})
            return request.serve()

        s3.intercept = ignore_conditions
        assert "ignores conditional writes" in succeeds(*backup)
        assert sorted(s3.objects) == ["b/000002.cluster", "b/000002.data", "b/000002.manifest", "b/lock"]


def test_a_read_that_fails_at_any_point_ends_an_export_with_its_reason(directory):
    node = node_with(directory, 0)
    node.client()("rpush", "list", *(random.randbytes(100) for _ in range(3000)))
    reads = []

    def intercept(request):
        if "range" in request.headers:
            reads.append(request.key)
        return error(403, "AccessDenied") if len(reads) == failing else request.serve()

    with FakeS3() as s3:
        succeeds("backup", address(node), URL)
        s3.intercept, failing = intercept, None
        succeeds("export", URL, f"{directory}/dump.rdb")
        assert len(reads) > 4
        for failing in range(1, len(reads) + 1):
            reads.clear()
            fails("AccessDenied", "export", URL, f"{directory}/dump.rdb")


def test_a_target_where_backups_would_not_be_found_is_refused(directory):
    node = node_with(directory, 1)
    with FakeS3() as s3:
        fails("s3://BUCKET/PATH", "backup", address(node), "s3:/bucket/b")
        succeeds("backup", address(node), URL)
        fails("a prefix of backups", "export", address(node), URL)
        s3.intercept = lambda request: (
            (200, "<ListBucketResult></ListBucketResult>", {}) if "list-type" in request.query else request.serve())
        fails("does not list", "backup", address(node), "s3://bucket/hidden")


run(globals())
