/** A request that a pod received. */
export interface Hit {
  readonly at: number;
  readonly pod: string;
  readonly code: number;
  readonly latencyMs: number;
  /** The number of requests that this row represents, if telemetry is sampled. */
  readonly itemCount?: number;
}

export interface Asked {
  readonly text: string;
  readonly from: number;
  readonly to: number;
  readonly bucketMs: number;
  readonly byPod: boolean;
  /** True if a regular expression only has to match part of a pod's name. */
  readonly isLoose?: boolean;
  /** True if each row counts `itemCount` times. */
  readonly isWeighted?: boolean;
}

export interface Line {
  readonly pod: string | null;
  readonly points: readonly (readonly [start: number, value: number])[];
}

export interface Incoming {
  readonly url: URL;
  readonly body: string;
  readonly hits: readonly Hit[];
  readonly count: (query: Asked) => readonly Line[];
}

/**
 * A mock of a metrics provider's API, based on its documentation. It recognises the queries of usages.ts, and does not
 * parse the query language.
 */
export interface Dialect {
  /** Matches the request's method and path. */
  readonly route: RegExp;
  /**
   * Returns the status and body for a request that this particular provider rejects, or null if it accepts the request.
   */
  refusal?(request: { readonly url: URL; readonly headers: object }): readonly [number, unknown] | null;
  /** Returns the response body, as text or as a value to serialise as JSON. Throws if the request is incomplete. */
  answer(incoming: Incoming, isPartial: boolean): unknown;
  /** Builds the body of an error response. */
  error(message: string): unknown;
}

export const deploymentOf = (pod: string): string => pod.split('-').slice(0, -2).join('-');

const buildPodFilter = ({ text, isLoose }: Asked): ((pod: string) => boolean) => {
  const source = /\^?\(+checkout[^'"/]*\{5\}\)\$?|checkout[\w-]*(?:\[a-z0-9\]){5}/.exec(text)?.[0];
  const name = /checkout(?:-canary)?/.exec(text)?.[0];
  const pattern = new RegExp(isLoose ? `${source}` : `^(?:${source})$`);
  return (pod) => (source === undefined ? deploymentOf(pod) === name : pattern.test(pod));
};

const FAILURE_QUERY_PATTERN = /5xx|>= ?500|error\.count|failures|== false/i;
const LATENCY_QUERY_PATTERN = /(?<!count\([\w.]*)duration|latencies/i;

export const countIn = (hits: readonly Hit[], query: Asked): readonly Line[] => {
  const { text, from, to, bucketMs, byPod } = query;
  if (!(from < to && bucketMs > 0)) throw new Error('the time or the length of a bucket is missing');
  const [isSelectedPod, minStatus, isLatency] = [
    buildPodFilter(query),
    FAILURE_QUERY_PATTERN.test(text) ? 500 : 0,
    LATENCY_QUERY_PATTERN.test(text),
  ];
  const matchingHits = hits.filter(
    ({ at, code, pod }) => at >= from && at < to && code >= minStatus && isSelectedPod(pod),
  );
  const countHits = (bucketHits: readonly Hit[]): number =>
    bucketHits.reduce((sum, { itemCount = 1 }) => sum + (query.isWeighted ? itemCount : 1), 0);
  return [...Map.groupBy(matchingHits, ({ pod }) => (byPod ? pod : null))].map(([pod, podHits]) => ({
    pod,
    points: [...Map.groupBy(podHits, ({ at }) => at - (at % bucketMs))].map(([start, bucketHits]) => [
      start,
      isLatency
        ? bucketHits.reduce((sum, { latencyMs }) => sum + latencyMs, 0) / bucketHits.length
        : countHits(bucketHits),
    ]),
  }));
};

/** Returns a point for every bucket, with `gap` for the empty ones, as some metrics providers do. */
export const filled = <Gap>(
  { points }: Line,
  { from, to, bucketMs }: Asked,
  gap: Gap,
): (readonly [number, number | Gap])[] => {
  const valuesByStart = new Map(points);
  return Array.from({ length: (to - from) / bucketMs }, (_, index) => from + index * bucketMs).map((at) => [
    at,
    valuesByStart.get(at) ?? gap,
  ]);
};

export const parameter = (url: URL, name: string): string => url.searchParams.get(name) ?? '';
export const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1]);
