"""FastAPI, uvicorn and the instrumentator with their defaults. The image sets VERSION and FAULT."""
import asyncio
import itertools
import os

from fastapi import FastAPI, Response
from prometheus_fastapi_instrumentator import Instrumentator

FAULT: str = os.environ.get("FAULT", "")
request_numbers: itertools.count[int] = itertools.count()
app: FastAPI = FastAPI()
Instrumentator().instrument(app).expose(app)


async def answer(response: Response) -> dict[str, bool]:
    response.headers["x-version"] = os.environ["VERSION"]
    if FAULT == "hang":
        await asyncio.Event().wait()
    if FAULT == "fail50" and next(request_numbers) % 2 == 1:
        response.status_code = 500
        return {"ok": False}
    await asyncio.sleep(0.8 if FAULT == "slow" else 0.02)
    return {"ok": True}


@app.get("/healthz")
async def healthz() -> str:
    return "ok"


@app.get("/api/orders")
async def orders(response: Response) -> dict[str, bool]:
    return await answer(response)


@app.get("/api/pay")
async def pay(response: Response) -> dict[str, bool]:
    if FAULT == "fail-pay":
        raise KeyError("total")
    return await answer(response)
