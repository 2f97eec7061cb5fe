"""RQ, unmodified, as a worker or a producer of queues_test.py."""

import sys
import time

import redis
import rq

import app

role, port = sys.argv[1:]
connection = redis.Redis("127.0.0.1", int(port))
queues = [rq.Queue(name, connection=connection) for name in ("urgent", "jobs")]


def workers():
    """Those that are registered, and whose connection CLIENT LIST shows."""
    clients = {(client["name"], client["addr"]) for client in connection.client_list()}
    return sum((worker.name, worker.ip_address) in clients
               for worker in rq.Worker.all(connection=connection))


def result():
    job = queues[0].enqueue(app.job, -1)
    while not job.is_finished:
        time.sleep(0.02)
    return job.latest_result().return_value


if role == "work":
    rq.Worker(queues, connection=connection).work(logging_level="WARNING")
else:
    app.produce(lambda number: queues[1].enqueue(app.job, number), workers=workers, result=result)
