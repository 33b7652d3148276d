// An open-loop load generator. Requests are sent on schedule even if earlier ones are still pending, so that a slow
// server does not reduce the load.
//
//    node load.ts --host NAME [--url URL] [--grpc] [--method GET] [--rps 100] [--seconds 10] [--seed WORD]
//
// It prints one JSON report. Requests that the in-flight limit blocked are counted as `notSent`. A report with any of
// those does not measure the requested rate.

import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createWordSeededRandom } from './random.ts';
import { createRequestSchedule } from './schedule.ts';
import { createGrpcSender, createHttpSender, type RequestSender } from './senders.ts';
import { GATEWAY_URL } from './settings.ts';
import { createResponseCounter, type LoadReport, type ResponseCounter, type TimedResponse } from './tally.ts';

export interface OpenLoopLoadOptions {
  readonly sender: RequestSender;
  readonly rps: number;
  /** The duration of the load, unless it is stopped earlier. */
  readonly seconds: number;
  /** Seeds the random send time within each slot, which keeps requests out of step with the router's round robin. */
  readonly seed: string;
  readonly inFlight?: number;
  /** Called for each response and each connection error. */
  readonly onAnswer?: (response: TimedResponse) => void;
}

export interface OpenLoopLoad {
  readonly report: Promise<LoadReport>;
  stop(): void;
}

interface Progress {
  sent: number;
  notSent: number;
  open: number;
  maxLateMs: number;
  stopped: boolean;
}

const sendAndRecordRequest = (
  sender: RequestSender,
  tally: ResponseCounter,
  progress: Progress,
  maxInFlight: number,
): void => {
  if (progress.open >= maxInFlight) {
    progress.notSent += 1;
    return;
  }
  progress.open += 1;
  progress.sent += 1;
  const sentAt = performance.now();
  sender
    .send()
    .then((reply) => tally.answered({ ...reply, sentAt, endedAt: performance.now() }))
    .catch((error: NodeJS.ErrnoException) => tally.failed(error, sentAt))
    .finally(() => {
      progress.open -= 1;
    });
};

export const startOpenLoopLoad = (options: OpenLoopLoadOptions): OpenLoopLoad => {
  const { sender, rps, seconds, inFlight = 2000, onAnswer = () => {} } = options;
  const tally = createResponseCounter(onAnswer);
  const planned = Math.round(rps * seconds);
  const progress: Progress = { sent: 0, notSent: 0, open: 0, maxLateMs: 0, stopped: false };
  const countScheduled = (): number => progress.sent + progress.notSent;

  const runSchedule = async (): Promise<LoadReport> => {
    const startedAt = performance.now();
    const takeNextDue = createRequestSchedule(rps, createWordSeededRandom('load', options.seed), startedAt);
    while (!progress.stopped && countScheduled() < planned) {
      const now = performance.now();
      for (let lateMs = takeNextDue(now); lateMs !== null && countScheduled() < planned; lateMs = takeNextDue(now)) {
        progress.maxLateMs = Math.max(progress.maxLateMs, lateMs);
        sendAndRecordRequest(sender, tally, progress, inFlight);
      }
      await sleep(Math.min(5, 1000 / rps));
    }
    const duration = (performance.now() - startedAt) / 1000;
    while (progress.open > 0) await sleep(10); // The request timeout bounds this wait.
    sender.close();
    return tally.report({ ...progress, seconds: duration });
  };
  return {
    report: runSchedule(),
    stop: () => {
      progress.stopped = true;
    },
  };
};

const runLoadCommand = async (): Promise<void> => {
  const { values } = parseArgs({
    options: {
      url: { type: 'string', default: GATEWAY_URL },
      host: { type: 'string', default: '' },
      grpc: { type: 'boolean', default: false },
      method: { type: 'string', default: 'GET' },
      rps: { type: 'string', default: '100' },
      seconds: { type: 'string', default: '10' },
      seed: { type: 'string', default: '1' },
    },
  });
  const target = { url: values.url, host: values.host, method: values.method };
  const sender = values.grpc ? createGrpcSender(target) : createHttpSender(target);
  const load = startOpenLoopLoad({
    sender,
    rps: Number(values.rps),
    seconds: Number(values.seconds),
    seed: values.seed,
  });
  process.once('SIGINT', load.stop);
  process.once('SIGTERM', load.stop);
  console.log(JSON.stringify(await load.report, null, 2));
};

if (import.meta.main) await runLoadCommand();
