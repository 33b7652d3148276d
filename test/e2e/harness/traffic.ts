import { setTimeout as sleep } from 'node:timers/promises';
import { startOpenLoopLoad } from '../stack/load.ts';
import { createGrpcSender, createHttpSender, type RequestSender } from '../stack/senders.ts';
import { GATEWAY_URL } from '../stack/settings.ts';
import type { LoadReport } from '../stack/tally.ts';

export interface UserResponse {
  readonly version: string;
  /** The HTTP status, or 0 for a connection error. */
  readonly code: number;
  /** The time at which the request was sent, in epoch ms. */
  readonly sentAt: number;
  readonly endedAt: number;
}

export interface UserTraffic {
  /** All responses so far, in order of arrival. */
  readonly answers: readonly UserResponse[];
  /** Stops the load, and resolves with its report. */
  end(): Promise<LoadReport>;
}

export interface UserTrafficOptions {
  readonly sender: RequestSender;
  readonly rps: number;
  readonly seed: string;
}

export type RequestHeaders = Readonly<Record<string, string>>;

export const createGatewayHttpSender = (host: string, path = '/', headers: RequestHeaders = {}): RequestSender =>
  createHttpSender({ url: GATEWAY_URL, host, path, headers, method: 'POST' }); // A proxy would retry a GET, which hides a lost request.

/** Creates the same sender for a router other than Traefik. */
export const createPortHttpSender = (port: number, host: string, headers: RequestHeaders = {}): RequestSender =>
  createHttpSender({ url: `http://127.0.0.1:${port}`, host, headers, method: 'POST' });

/** Creates a sender that opens a new TCP connection for each request, to a gateway port without host routing. */
export const createGatewayTcpSender = (port: number): RequestSender =>
  createHttpSender({ url: `http://127.0.0.1:${port}`, host: 'tcp.example', method: 'POST', isFresh: true });

/** Creates a sender that opens a new TLS connection for each request, with the host as its SNI name. */
export const createGatewayTlsSender = (host: string, port: number): RequestSender =>
  createHttpSender({ url: `https://127.0.0.1:${port}`, host, method: 'POST', isFresh: true });

export const createGatewayGrpcSender = (host: string, headers: RequestHeaders = {}): RequestSender =>
  createGrpcSender({ url: GATEWAY_URL, host, headers });

/**
 * Resolves after 20 successful requests in a row. A route is accepted slightly before the gateway knows its endpoints.
 * If another backend shares the route, its version must have responded too, because 20 requests can all miss it.
 */
export const waitUntilAppResponds = async (sender: RequestSender, otherVersion?: string): Promise<void> => {
  const deadline = Date.now() + 30_000;
  let hasOtherResponded = otherVersion === undefined;
  for (let consecutiveSuccesses = 0; consecutiveSuccesses < 20 || !hasOtherResponded;) {
    const reply = await sender.send().catch(() => null);
    const code = reply === null || reply.version === 'none' ? 0 : reply.code;
    consecutiveSuccesses = code === 200 ? consecutiveSuccesses + 1 : 0;
    hasOtherResponded ||= reply?.version === otherVersion;
    if (Date.now() > deadline) throw new Error('the example app does not respond to requests');
    await sleep(code === 200 ? 5 : 100);
  }
};

/** Starts simulated user traffic, which runs until `end` is called. */
export const startUserTraffic = ({ sender, rps, seed }: UserTrafficOptions): UserTraffic => {
  const answers: UserResponse[] = [];
  const load = startOpenLoopLoad({
    sender,
    rps,
    seconds: 3600,
    seed,
    onAnswer: ({ version, code, sentAt, endedAt }) =>
      answers.push({
        version,
        code,
        sentAt: performance.timeOrigin + sentAt,
        endedAt: performance.timeOrigin + endedAt,
      }),
  });
  return {
    answers,
    end: () => {
      load.stop();
      return load.report;
    },
  };
};

/** Counts the user requests that got no successful response, whatever the cause. */
export const countLostRequests = (report: LoadReport): number =>
  report.non2xx + report.connectionErrors + report.notSent;

const formatTimestamp = (ms: number): string => new Date(performance.timeOrigin + ms).toISOString();

const formatFailedRequests = ({ failures }: LoadReport): string =>
  failures
    .map(
      ({ version, code, sentAt, endedAt }) =>
        ` | ${code} from ${version}, ${formatTimestamp(sentAt)} to ${formatTimestamp(endedAt)}`,
    )
    .join('');

export const formatLostRequests = (report: LoadReport): string =>
  `${countLostRequests(report)} of ${report.sent} ${JSON.stringify({ ...report.statuses, ...report.errorCodes })}, p99 ${report.p99Ms} ms, generator late by ≤ ${report.maxLateMs} ms${formatFailedRequests(report)}`;

/** Lists the failed requests sent since a time, except those served by the deliberately bad version. */
export const listLostRequestsSince = (
  responses: readonly UserResponse[],
  from: number,
  badVersion: string,
): readonly UserResponse[] =>
  responses.filter(
    ({ sentAt, code, version }) => sentAt >= from && version !== badVersion && (code < 200 || code > 299),
  );

export interface ObservedShare {
  readonly requests: number;
  /** The share from 0 to 1, or NaN if there were no requests. */
  readonly share: number;
}

/** Measures a version's share of the requests sent between two times, in epoch ms. */
export const measureVersionShare = (
  responses: readonly UserResponse[],
  version: string,
  from: number,
  to: number,
): ObservedShare => {
  const responsesInSpan = responses.filter(({ sentAt }) => sentAt >= from && sentAt < to);
  const hits = responsesInSpan.filter((response) => response.version === version).length;
  return { requests: responsesInSpan.length, share: hits / responsesInSpan.length };
};

/**
 * True if an observed share is within 3 percentage points or 4 standard errors of the expected one, whichever is
 * larger.
 */
export const isShareWithinTolerance = ({ requests, share }: ObservedShare, expected: number): boolean => {
  const standardError = Math.sqrt((expected * (1 - expected)) / requests);
  return requests > 0 && Math.abs(share - expected) <= Math.max(0.03, 4 * standardError);
};

export const formatSharePercent = (share: number): string => `${(share * 100).toFixed(1)} %`;
