"""s3:// against a real MinIO: kills on both sides, two writers, credentials, a full disk, speed and
memory."""

import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import time
from unittest import SkipTest

from bank import Bank, check_bank
from kindred import SLOWNESS, check_time, run, wait_until
from minio import Minio
from pages import ROOT
from s3 import fill_megabytes, running, variables
from snapshots import address, cluster_in, digest, fails, fill_all_types, redis_in, succeeds

URL = "s3://bucket/kindred"


def digest_of(directory, name, node):
    os.mkdir(f"{directory}/{name}")
    succeeds("export", address(node), f"{directory}/{name}/dump.rdb")
    return digest(redis_in(directory, name))


def test_backups_under_load_outlast_kills_and_restore_a_lost_cluster(directory):
    minio, cluster = Minio(directory), cluster_in(directory, "a", 3)
    fill_all_types(cluster[0])
    fill_megabytes(cluster[0], 30)
    banks = [Bank(cluster[i], f"bank{i}") for i in range(2)]
    slow_backup = ("backup", address(cluster[0]), URL, "--rate", "8mb")

    with running(*slow_backup):
        wait_until(minio.parts, 60)
    fails("no complete backup", "backup", URL, "--verify")
    orphans = minio.parts()
    promised = {job for bank in banks for job in list(bank.acknowledged)}
    assert orphans and promised

    with running(*slow_backup) as backup:
        wait_until(lambda: (parts := minio.parts()) and not parts & orphans, 90)
        minio.kill()
        time.sleep(2)  # the time of two parts
        assert backup.poll() is None
        minio.start()
        output = backup.communicate(timeout=90)[0]
        assert backup.returncode == 0 and "backup 1 of" in output, output
    assert not minio.parts()
    for bank in banks:
        bank.stop()

    with variables(AWS_MAX_ATTEMPTS="2"), running(*slow_backup, "--keep", 1) as backup:
        wait_until(minio.parts, 60)
        minio.kill()
        output = backup.communicate(timeout=60)[0]
        assert backup.returncode == 1 and "kindred: s3://bucket" in output, output
    minio.start().wait_ready(60)
    assert re.search("backup 2 of .*incremental", succeeds("backup", address(cluster[1]), URL))
    assert not minio.parts()

    expected = digest_of(directory, "before", cluster[0])
    for node in cluster:
        node.kill()
        shutil.rmtree(node.directory)
    node = cluster_in(directory, "b", 2)[0]
    succeeds("restore", URL, address(node))
    assert digest_of(directory, "after", node) == expected
    node.client()("flushall")
    succeeds("restore", URL, address(node), "--backup", 1)
    check_bank(node.client(), promised)


def test_a_second_backup_is_refused_until_the_first_has_stalled(directory):
    minio, node = Minio(directory), cluster_in(directory, "a", 1)[0]
    fill_megabytes(node, 30)
    with running("backup", address(node), URL, "--rate", "3mb") as first:
        wait_until(minio.parts, 60)
        fails("another backup is being written", "backup", address(node), URL)
        first.send_signal(signal.SIGSTOP)
        assert "ignores conditional" not in succeeds("backup", address(node), URL)
        first.send_signal(signal.SIGCONT)
        output = first.communicate(timeout=60)[0]
        assert first.returncode == 1 and "has taken over" in output, output
    assert succeeds("backup", URL, "--verify").count("verified") == 1 and not minio.parts()


def test_keep_finds_its_backups_behind_a_full_page_of_other_objects(directory):
    minio, node = Minio(directory), cluster_in(directory, "a", 1)[0]
    prefix = "a b+ü&=%41/"
    for i in range(1001):
        assert minio.request("PUT", f"/bucket/{prefix}-{i}")[0] == 200
    for _ in range(4):
        succeeds("backup", address(node), f"s3://bucket/{prefix}", "--keep", 2)
    assert minio.keys(prefix + "0") == [f"{prefix}00000{number}.{extension}" for number in (3, 4)
                                        for extension in ("cluster", "data", "manifest")]
    assert len(minio.keys(prefix + "-")) == 1000


def test_tls_and_a_session_token_with_the_policy_of_the_manual(directory):
    minio, node = Minio(directory, tls=True), cluster_in(directory, "a", 1)[0]
    fill_megabytes(node, 9)
    backup = ("backup", address(node), URL, "--keep", 1)
    fails("AWS_CA_BUNDLE", *backup)
    os.environ["AWS_CA_BUNDLE"] = minio.certificate
    fails("create the bucket", "backup", address(node), "s3://missing/kindred")
    manual = pathlib.Path(ROOT, "docs/operate/s3.md").read_text(encoding="utf-8")
    credentials = minio.temporary_credentials(re.search("```json(.*?)```", manual, re.DOTALL)[1])
    os.environ.update(credentials)
    succeeds(*backup)
    assert "removed 1 older backup" in succeeds(*backup)
    succeeds("export", address(node), f"{URL}/dump.rdb")
    node.client()("flushall")
    assert "576 keys" in succeeds("import", f"{URL}/dump.rdb", address(node))
    fails("AccessDenied", "backup", address(node), "s3://bucket/other")
    for name in credentials:
        with variables(**{name: "a-wrong-value"}):
            said = fails(f"check {name}", *backup)
        assert not [secret for secret in (*credentials.values(), "a-wrong-value") if secret in said]


def test_a_full_disk_is_named_and_the_last_backup_stays(directory):
    wrapper = ("unshare", "--map-root-user", "--mount", "sh", "-c",
               'mount -t tmpfs -o size=40m tmpfs "$0" && exec "$@"')
    if subprocess.run([*wrapper, directory, "true"], capture_output=True, check=False).returncode:
        raise SkipTest("it needs a mount namespace")
    Minio(directory, wrapper=(*wrapper, f"{directory}/minio"))
    node = cluster_in(directory, "a", 1)[0]
    succeeds("backup", address(node), URL)
    fill_megabytes(node, 50)
    with variables(AWS_MAX_ATTEMPTS="3"):
        said = fails("cannot be written", "backup", address(node), URL, "--keep", 1)
    assert re.search("disk is full|no space left", said), said
    assert "verified backup 1" in succeeds("backup", URL, "--verify")


def measured(*args):
    """The seconds that the command takes, and its peak memory in MiB."""
    begun, peak = time.monotonic(), 0
    with running(*args) as tool:
        while tool.poll() is None:
            found = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{tool.pid}/status").read_text())
            peak = int(found[1]) >> 10 if found else peak
            time.sleep(0.01)
        assert tool.returncode == 0, tool.stdout.read()
    return time.monotonic() - begun, peak


def test_a_bucket_is_nearly_as_fast_as_a_folder_in_bounded_memory(directory):
    if SLOWNESS > 1:
        raise SkipTest("a sanitizer distorts time and memory")
    Minio(directory)
    cluster = cluster_in(directory, "a", 3, "--appendfsync", "no")
    fill_megabytes(cluster[0], 160, value_bytes=2048)
    with variables(TMPDIR=f"{directory}/missing"):
        rounds = [[measured("backup", address(cluster[0]), target, "--keep", 1)
                   for target in (f"{directory}/b", URL)] for _ in range(3)]
        peak = max(measured("backup", URL, "--verify")[1], *(each[1][1] for each in rounds))
    folder, bucket = (statistics.median(seconds for seconds, _ in side) for side in zip(*rounds))
    print(f"folder {folder:.2f} s, bucket {bucket:.2f} s, at most {peak} MiB")
    assert 0 < peak < 128
    check_time(bucket, 1.5 * folder, "a backup into a bucket")


run(globals())
