import type { ProxiedRequest, ProxyFault } from '../harness/fault-proxy.ts';
import type { NamedFault } from './api-faults.ts';

type Point = readonly [seconds: number, value: string];

interface QuerySeries {
  readonly metric: Readonly<Record<string, string>>;
  /** The sample of an instant vector. */
  readonly value?: Point;
  /** The samples of a range vector (matrix). */
  readonly values?: readonly Point[];
}

type SeriesTransform = (results: readonly QuerySeries[], request: ProxiedRequest) => readonly QuerySeries[];

/** Builds a fault that transforms the series in successful query responses. Error responses are left unchanged. */
const buildRewriteFault = (transform: SeriesTransform): ProxyFault => ({
  kind: 'rewrite',
  rewrite: (body, request) => {
    const response = JSON.parse(body) as { status: string; data?: { result?: unknown } };
    if (response.status !== 'success' || !Array.isArray(response.data?.result)) return body;
    const result = transform(response.data.result as readonly QuerySeries[], request);
    return JSON.stringify({ ...response, data: { ...response.data, result } });
  },
});

const mapPoints = (result: QuerySeries, transform: (point: Point) => Point): QuerySeries => ({
  ...result,
  ...(result.value && { value: transform(result.value) }),
  ...(result.values && { values: result.values.map(transform) }),
});

const replaceValuesWithNaN: SeriesTransform = (results) =>
  results.map((result) => mapPoints(result, ([at]) => [at, 'NaN']));

/** Simulates stopped scrapes: range vectors end at `since`, and instant vectors such as rates are empty. */
const dropSamplesSince =
  (since: () => number): SeriesTransform =>
  (results) =>
    results.flatMap((result) => {
      const values = result.values?.filter(([at]) => at * 1000 < since()) ?? [];
      return values.length === 0 ? [] : [{ ...result, values }];
    });

/** Restarts all counters from zero at `since`, as if every pod had restarted. */
const simulateCounterReset = (since: () => number): SeriesTransform => {
  const bases = new Map<string, number>();
  return (results) =>
    results.map((result) => {
      if (result.values === undefined) return result;
      const key = JSON.stringify(result.metric);
      const lastSampleBefore = result.values.findLast(([at]) => at * 1000 < since());
      if (lastSampleBefore !== undefined && !bases.has(key)) bases.set(key, Number(lastSampleBefore[1]));
      const base = bases.get(key) ?? 0;
      return mapPoints(result, ([at, value]) => [at, at * 1000 < since() ? value : String(Number(value) - base)]);
    });
};

/**
 * A query's pod placeholder expands to the ReplicaSet names of one version, so only the canary's queries contain
 * `-canary`.
 */
const isCanaryQuery = ({ path, body }: ProxiedRequest): boolean =>
  `${decodeURIComponent(path)}${body}`.includes('-canary');

const dropCanarySeries: SeriesTransform = (results, request) => (isCanaryQuery(request) ? [] : results);

const REPLICA_OFFSET_SECONDS = 0.35;

/**
 * Interpolates the counter values that a Prometheus replica would have if it scraped slightly earlier. Its newest
 * scrape is still in progress, and is left out.
 */
const simulateEarlierScrapes = (values: readonly Point[]): readonly Point[] =>
  values.slice(0, -1).flatMap(([at, value], index) => {
    const [previousAt, previousValue] = values[index - 1] ?? [Number.NaN, ''];
    if (!(at - previousAt > REPLICA_OFFSET_SECONDS)) return [];
    const increase =
      Math.max(0, Number(value) - Number(previousValue)) * (1 - REPLICA_OFFSET_SECONDS / (at - previousAt));
    const isReset = Number(value) < Number(previousValue);
    return [
      [at - REPLICA_OFFSET_SECONDS, isReset ? value : String(Math.floor(Number(previousValue) + increase))] as const,
    ];
  });

/** Makes every other response come from a second Prometheus replica. */
const simulateSecondReplica = (): SeriesTransform => {
  let responseCount = 0;
  return (results) => {
    responseCount += 1;
    if (responseCount % 2 === 0) return results;
    return results.map((result) =>
      result.values === undefined
        ? mapPoints(result, ([at, value]) => [at - REPLICA_OFFSET_SECONDS, value])
        : { ...result, values: simulateEarlierScrapes(result.values) },
    );
  };
};

const buildHttpErrorFault = (code: number, retryAfterSeconds?: number): ProxyFault => ({
  kind: 'status',
  code,
  contentType: 'text/plain; charset=utf-8',
  body: `${code} by order of the fault proxy\n`,
  ...(retryAfterSeconds !== undefined && { retryAfterSeconds }),
});

const definePermanentFault = (name: string, fault: ((since: () => number) => ProxyFault) | null): NamedFault => ({
  name,
  ms: null,
  make: (since) => (fault === null ? null : { fault: fault(since) }),
});

/** Metrics provider faults that leave the canary analysis without data. */
export const NO_DATA_FAULTS: readonly NamedFault[] = [
  definePermanentFault('down', null),
  definePermanentFault('stall', () => ({ kind: 'stall', ms: 30_000 })),
  definePermanentFault('401', () => buildHttpErrorFault(401)),
  definePermanentFault('429', () => buildHttpErrorFault(429, 2)),
  definePermanentFault('broken JSON', () => ({
    kind: 'status',
    code: 200,
    body: '{"status":"success","data":{"resultType":"matrix","result":[{"metric":{',
  })),
  definePermanentFault('NaN', () => buildRewriteFault(replaceValuesWithNaN)),
  definePermanentFault('stale', (since) => buildRewriteFault(dropSamplesSince(since))),
  definePermanentFault('missing arm', () => buildRewriteFault(dropCanarySeries)),
];

/** Metrics provider faults that must not change a rollout's outcome. */
export const HARMLESS_FAULTS: readonly NamedFault[] = [
  definePermanentFault('slow', () => ({ kind: 'delay', ms: 1500 })),
  definePermanentFault('counter reset', (since) => buildRewriteFault(simulateCounterReset(since))),
  definePermanentFault('two replicas', () => buildRewriteFault(simulateSecondReplica())),
];

export const METRICS_FAULTS: readonly NamedFault[] = [...NO_DATA_FAULTS, ...HARMLESS_FAULTS];
