#!/usr/bin/python3
"""Job frameworks on three nodes while the primary of their queue is frozen or killed, and while all
nodes stand still. The executable is in KINDRED_BINARY.

Each application is run as `APP work PORT`, once at each of the two other nodes, and as
`APP produce PORT`. The producer enqueues a job for each number on its standard input, and answers
any other line, a question, on its standard output. All append what happens to the file `ledger`:
"acknowledged N", "refused N WHY", "held N", "done N". While the file `hold` exists, a worker
stays in its job.

No job may be refused or lost, and no worker may end.
"""

import contextlib
import os
import pathlib
import select
import subprocess
import sys
import time

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(FOLDER.parent), str(FOLDER.parents[1] / "tests" / "process/lib")]
from kindred import Cluster, run, wait_until  # noqa: E402  (the path has to be set first)
from lib import suite  # noqa: E402

SECONDS = 60.0
JOBS = 200  # more than a collection holds without pages
FEW_JOBS = 40  # for the frameworks that send many commands for each
JOBS_AFTER_KILL = 10
FROZEN_SECONDS = 1.5  # longer than the request timeout


class Process:
    """One process of an application, with its log."""

    def __init__(self, command, directory, role, port):
        self.command = [*command, role, str(port)]
        self.directory = directory
        self.log = directory / f"{role}-{port}.log"
        self.is_producer = role == "produce"
        self.start()

    def start(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.command, cwd=self.directory, text=True,
                env=dict(os.environ, PYTHONDONTWRITEBYTECODE="1"), stdin=subprocess.PIPE,
                stdout=subprocess.PIPE if self.is_producer else log, stderr=log)

    def kill(self):
        self.process.kill()
        self.process.wait()


class Application(contextlib.ExitStack):
    """A cluster, two workers and a producer. `key` is where the framework keeps waiting jobs."""

    def __init__(self, directory, command, key):
        super().__init__()
        self.command = command
        self.directory = pathlib.Path(directory)
        (self.directory / "ledger").touch()
        self.cluster = Cluster(directory).start()
        with self.cluster[0].client() as client:
            port = client("owners", key)[5][0][5]
        self.primary = next(server for server in self.cluster if server.port == port)
        self.count = 0

    def __enter__(self):
        ports = [server.port for server in self.cluster if server is not self.primary]
        self.workers = [self._start("work", port) for port in ports]
        self.producer = self._start("produce", ports[0])
        return self

    def _start(self, role, port):
        process = Process(self.command, self.directory, role, port)
        self.callback(process.kill)
        return process

    def wait(self, condition, what):
        def holds():
            assert self.producer.process.poll() is None, "the producer has ended"
            for worker in self.workers:
                assert worker.process.poll() is None, "a worker has ended"
            return condition()

        wait_until(holds, SECONDS, what)

    def ask(self, question):
        process = self.producer.process
        print(question, file=process.stdin, flush=True)
        self.wait(lambda: select.select([process.stdout], [], [], 0)[0], f"an answer: {question}")
        return int(process.stdout.readline())

    def expect(self, question, answer):
        wait_until(lambda: self.ask(question) == answer, SECONDS, f"{question}: {answer}")

    def enqueue(self, count):
        numbers = range(self.count, self.count + count)
        self.count += count
        print(*numbers, sep="\n", file=self.producer.process.stdin, flush=True)
        return set(numbers)

    def lines(self, word):
        whole = (self.directory / "ledger").read_text().split("\n")[:-1]
        return [line for line in whole if line.startswith(word + " ")]

    def noted(self, word):
        return {int(line.split()[1]) for line in self.lines(word)}

    def missing(self):
        return self.noted("acknowledged") - self.noted("done")

    def wait_for_answers(self):
        self.wait(lambda: len(self.noted("acknowledged") | self.noted("refused")) == self.count,
                  "each enqueue is answered")

    def kill_primary(self):
        self.primary.kill()
        self.wait_for_answers()
        assert not self.lines("refused"), self.lines("refused")
        later = self.enqueue(JOBS_AFTER_KILL)
        self.wait_for_answers()
        assert later <= self.noted("acknowledged"), self.lines("refused")

    def kill_while_jobs_wait(self, jobs):
        """Jobs are being enqueued, and none is being fetched. The node comes back afterwards."""
        (self.directory / "hold").touch()
        self.enqueue(jobs)
        self.wait(lambda: len(self.noted("held")) == len(self.workers), "each worker has a job")
        self.wait_for_answers()
        numbers = self.enqueue(jobs // 2)
        self.wait(lambda: numbers & self.noted("acknowledged"), "more jobs are being enqueued")
        self.kill_primary()
        (self.directory / "hold").unlink()
        self.wait(lambda: not self.missing(), "each acknowledged job is done")
        self.primary.start()
        self.cluster.wait_ready()

    def start_jobs(self, jobs):
        numbers = self.enqueue(jobs)
        self.wait(lambda: len(numbers & self.noted("done")) >= jobs // 10, "jobs are being done")

    def freeze_while_jobs_run(self, jobs):
        for servers in ([self.primary], self.cluster):
            self.start_jobs(jobs)
            for server in servers:
                server.pause()
            time.sleep(FROZEN_SECONDS)
            for server in servers:
                server.resume()
            self.wait_for_answers()
            self.cluster.wait_ready()

    def kill_while_jobs_run(self, jobs):
        self.start_jobs(jobs)
        self.kill_primary()
        self.wait(lambda: not self.missing(), "each acknowledged job is done")

    def expect_none_done_twice(self):
        assert len(self.lines("done")) == len(self.noted("done"))


def test_bullmq(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    command = ["node", FOLDER.parent / "node" / "queues" / "bullmq_app.js"]
    with Application(directory, command, "bull:jobs:wait") as app:
        app.expect("workers", 2)
        app.freeze_while_jobs_run(JOBS)
        app.kill_while_jobs_run(JOBS)
        app.expect("workers", 2)
        app.expect("unfinished", 0)
        assert app.ask("result") == -1


def test_laravel_queue_and_cache_tags(directory):
    with Application(directory, ["/usr/bin/php", FOLDER / "laravel_app.php"], "queues:jobs") as app:
        app.freeze_while_jobs_run(JOBS)
        app.kill_while_jobs_run(JOBS)
        app.expect("unfinished", 0)
        assert app.ask("tagged") == len(app.noted("acknowledged"))
        assert app.ask("left after a flush") == 0


def test_sidekiq(directory):
    with Application(directory, ["/usr/bin/ruby", FOLDER / "sidekiq_app.rb"], "queue:jobs") as app:
        app.expect("workers", 2)
        app.kill_while_jobs_wait(JOBS)
        app.freeze_while_jobs_run(JOBS)
        app.kill_while_jobs_run(JOBS)
        app.expect("unfinished", 0)
        app.expect_none_done_twice()


def test_rq(directory):
    with Application(directory, ["/usr/bin/python3", FOLDER / "rq_app.py"], "rq:queue:jobs") as app:
        app.expect("workers", 2)
        app.kill_while_jobs_wait(FEW_JOBS)
        app.freeze_while_jobs_run(FEW_JOBS)
        app.kill_while_jobs_run(FEW_JOBS)
        assert app.ask("result") == -1
        app.expect_none_done_twice()


def test_celery(directory):
    with Application(directory, ["/usr/bin/python3", FOLDER / "celery_app.py"], "celery") as app:
        app.expect("workers", 2)
        app.kill_while_jobs_wait(FEW_JOBS)
        app.freeze_while_jobs_run(FEW_JOBS)
        app.kill_while_jobs_run(FEW_JOBS)
        assert app.ask("result") == -1


if __name__ == "__main__":
    run(globals())
