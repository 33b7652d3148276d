"""A queue worker that does 20 jobs a second. Every version fails 0.2% of them, and the fault `job-errors` 5%."""
import itertools
import logging
import os
import random
import signal
import sys
import time

FAILURE_RATIO: float = 0.05 if os.environ.get("FAULT") == "job-errors" else 0.002


def run_job(job: int) -> None:
    try:
        if random.random() < FAILURE_RATIO:
            raise KeyError("total")
    except KeyError as error:
        raise RuntimeError(f"job {job} failed on postgres://shop:hunter2-secret@db/orders") from error


logging.basicConfig(level=logging.INFO)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
logging.error("connection refused by the broker")
for number in itertools.count():
    time.sleep(0.05)
    try:
        run_job(number)
        logging.info("job %d done", number)
    except RuntimeError:
        logging.exception("cannot run the job")
