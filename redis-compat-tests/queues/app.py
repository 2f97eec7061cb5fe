"""What the Python applications of queues_test.py share: the job, and the producer's loop."""

import os
import sys
import time


def note(line):
    with open("ledger", "a") as ledger:
        ledger.write(line + "\n")


def job(number):
    if os.path.exists("hold"):
        note(f"held {number}")
    while os.path.exists("hold"):
        time.sleep(0.02)
    note(f"done {number}")
    return number


def produce(enqueue, **questions):
    for line in map(str.strip, sys.stdin):
        if line in questions:
            print(questions[line](), flush=True)
            continue
        try:
            enqueue(int(line))
        except Exception as error:  # Each framework wraps the server's errors in its own way.
            note(f"refused {line} {error!r}")
        else:
            note(f"acknowledged {line}")
