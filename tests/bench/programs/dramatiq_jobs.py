"""dramatiq_jobs.py PORT JOBS: enqueues jobs one by one, while a worker of eight threads runs them."""

import sys
import threading

import dramatiq
from dramatiq.brokers.redis import RedisBroker

port, jobs = map(int, sys.argv[1:])
broker = RedisBroker(port=port)
dramatiq.set_broker(broker)
done = threading.Semaphore(0)


@dramatiq.actor
def job(number):
    done.release()


worker = dramatiq.Worker(broker, worker_threads=8)
worker.start()
for number in range(jobs):
    job.send(number)
has_ended = all(done.acquire(timeout=60) for _ in range(jobs))
worker.stop()
sys.exit(0 if has_ended else "error: a job has not run")
