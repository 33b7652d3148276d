"""Flask and prometheus-flask-exporter without multiprocess mode, so each worker has its own counters.

The image sets VERSION and FAULT.
"""
import os
import time

from flask import Flask
from prometheus_flask_exporter import PrometheusMetrics

app = Flask(__name__)
PrometheusMetrics(app)


@app.get("/healthz")
def healthz():
    return "ok"


@app.get("/api/orders")
def orders():
    time.sleep(0.01)
    return {"ok": True}, {"x-version": os.environ["VERSION"]}


@app.get("/api/pay")
def pay():
    if os.environ["FAULT"] == "fail-pay":
        raise KeyError("total")
    if os.environ["FAULT"] == "hang-pay":
        time.sleep(3600)
    return orders()
