import type { IncomingHttpHeaders } from 'node:http';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { SENT_AT_HEADER } from '../settings.ts';

/** A busy machine delays requests by up to a few seconds. Clients time out after 10 s. */
const MIN_LOGGED_DELAY_MS = 5_000;

/** Call this with the response. `latencyMs` is the time that the pod was meant to take. */
export type LogFarmDelay = (headers: IncomingHttpHeaders, arrivedAt: number, latencyMs: number) => void;

/** Logs where a delayed request waited, so that a client's timeout can be traced to the proxy or to the farm. */
export const createFarmDelayLog = (): LogFarmDelay => {
  const loopDelay = monitorEventLoopDelay({ resolution: 100 });
  loopDelay.enable();
  let loggedAt = 0;
  return (headers, arrivedAt, latencyMs) => {
    const now = Date.now();
    const sentAt = Number(headers[SENT_AT_HEADER]) || arrivedAt;
    // A stall delays hundreds of requests, and one line describes them all.
    if (now - sentAt - latencyMs < MIN_LOGGED_DELAY_MS || sentAt <= loggedAt) return;
    loggedAt = now;
    console.error(
      `${new Date(sentAt).toISOString()} a request to ${headers.host} took ${arrivedAt - sentAt} ms to reach the farm, ` +
        `and ${now - arrivedAt} ms in it. The farm's event loop stalled for at most ${Math.round(loopDelay.max / 1e6)} ms`,
    );
    loopDelay.reset();
  };
};
