import { createLatencySketch, type LatencySketch } from './latencies.ts';

/**
 * A response, with times from `performance.now()`. `code` is the HTTP status, or 0 for a connection error. For gRPC, it
 * is 200 for OK and 500 otherwise.
 */
export interface TimedResponse {
  readonly version: string;
  readonly code: number;
  readonly sentAt: number;
  readonly endedAt: number;
}

const MAX_FAILURE_SAMPLES = 5;

export interface VersionReport {
  readonly total: number;
  readonly non2xx: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface LoadReport {
  readonly sent: number;
  readonly notSent: number;
  /** The longest time by which the load generator fell behind its schedule. */
  readonly maxLateMs: number;
  readonly ok: number;
  readonly non2xx: number;
  readonly connectionErrors: number;
  readonly errorCodes: Readonly<Record<string, number>>;
  readonly seconds: number;
  readonly rps: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly versions: Readonly<Record<string, VersionReport>>;
  readonly statuses: Readonly<Record<string, number>>;
  /** The first few failed requests, as examples. */
  readonly failures: readonly TimedResponse[];
}

export interface ResponseCounter {
  answered(response: TimedResponse): void;
  failed(error: NodeJS.ErrnoException, sentAt: number): void;
  report(schedule: Pick<LoadReport, 'sent' | 'notSent' | 'maxLateMs' | 'seconds'>): LoadReport;
}

interface VersionCounts {
  total: number;
  non2xx: number;
  readonly latencies: LatencySketch;
}

const addResponse = (entry: VersionCounts, { code, sentAt, endedAt }: TimedResponse): void => {
  entry.total += 1;
  if (code < 200 || code > 299) entry.non2xx += 1;
  entry.latencies.add(endedAt - sentAt);
};

const toVersionReport = ({ total, non2xx, latencies }: VersionCounts): VersionReport => ({
  total,
  non2xx,
  p50Ms: latencies.quantile(0.5),
  p99Ms: latencies.quantile(0.99),
});

const sumCounts = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

/** Creates the counter of responses and connection errors that builds a load report. */
export const createResponseCounter = (onAnswer: (response: TimedResponse) => void): ResponseCounter => {
  const allLatencies = createLatencySketch();
  const versions = new Map<string, VersionCounts>();
  const statuses: Record<string, number> = {};
  const errorCodes: Record<string, number> = {};
  const failures: TimedResponse[] = [];
  const sampleIfFailed = (response: TimedResponse): void => {
    const isSuccess = response.code >= 200 && response.code <= 299;
    if (!isSuccess && failures.length < MAX_FAILURE_SAMPLES) failures.push(response);
  };
  return {
    answered: (response) => {
      const entry = versions.get(response.version) ?? { total: 0, non2xx: 0, latencies: createLatencySketch() };
      versions.set(response.version, entry);
      addResponse(entry, response);
      allLatencies.add(response.endedAt - response.sentAt);
      statuses[response.code] = (statuses[response.code] ?? 0) + 1;
      sampleIfFailed(response);
      onAnswer(response);
    },
    failed: (error, sentAt) => {
      const code = error.code ?? error.message;
      errorCodes[code] = (errorCodes[code] ?? 0) + 1;
      const response = { version: 'none', code: 0, sentAt, endedAt: performance.now() };
      sampleIfFailed(response);
      onAnswer(response);
    },
    report: ({ sent, notSent, maxLateMs, seconds }) => {
      const versionCounts = [...versions.values()];
      const non2xx = sumCounts(versionCounts.map((entry) => entry.non2xx));
      return {
        sent,
        notSent,
        maxLateMs: Math.round(maxLateMs),
        ok: sumCounts(versionCounts.map((entry) => entry.total)) - non2xx,
        non2xx,
        connectionErrors: sumCounts(Object.values(errorCodes)),
        errorCodes,
        seconds: Number(seconds.toFixed(2)),
        rps: Math.round(sent / seconds),
        p50Ms: allLatencies.quantile(0.5),
        p99Ms: allLatencies.quantile(0.99),
        versions: Object.fromEntries([...versions].map(([version, entry]) => [version, toVersionReport(entry)])),
        statuses,
        failures,
      };
    },
  };
};
