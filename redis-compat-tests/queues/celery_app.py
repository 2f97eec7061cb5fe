"""Celery, unmodified, with the server as its broker and its result backend: a worker or a producer
of queues_test.py."""

import sys

import celery

import app

role, port = sys.argv[1:]
url = f"redis://127.0.0.1:{port}"
tasks = celery.Celery("jobs", broker=url, backend=url)
# The solo pool fetches nothing while a job runs. With a prefetch of 1, kombu 5.2 pauses after jobs.
tasks.conf.update(task_acks_late=True, worker_concurrency=1, worker_prefetch_multiplier=2)
job = tasks.task(name="job")(app.job)

if role == "work":
    tasks.worker_main(["worker", "--pool", "solo", "--hostname", f"worker@{port}"])
else:
    app.produce(lambda number: job.apply_async([number], ignore_result=True),
                workers=lambda: len(tasks.control.ping(limit=2)),
                result=lambda: job.delay(-1).get())
