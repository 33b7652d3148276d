/** A request that a pod received. */
export interface RecordedRequest {
  readonly at: number;
  readonly pod: string;
  readonly code: number;
  readonly latencyMs: number;
  /** The number of requests that this row represents, if telemetry is sampled. */
  readonly itemCount?: number;
}

export interface BucketQuery {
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

export interface PodBucketSeries {
  readonly pod: string | null;
  readonly points: readonly (readonly [start: number, value: number])[];
}

export interface IncomingProviderQuery {
  readonly url: URL;
  readonly body: string;
  readonly hits: readonly RecordedRequest[];
  readonly count: (query: BucketQuery) => readonly PodBucketSeries[];
}

/**
 * A mock of a metrics provider's API, based on its documentation. It recognises the queries of usages.ts, and does not
 * parse the query language.
 */
export interface MockProviderApi {
  /** Matches the request's method and path. */
  readonly route: RegExp;
  /**
   * Returns the status and body for a request that this particular provider rejects, or null if it accepts the request.
   */
  refusal?(request: { readonly url: URL; readonly headers: object }): readonly [number, unknown] | null;
  /** Returns the response body, as text or as a value to serialise as JSON. Throws if the request is incomplete. */
  answer(incoming: IncomingProviderQuery, isPartial: boolean): unknown;
  /** Builds the body of an error response. */
  error(message: string): unknown;
}

export const getDeploymentFromPodName = (pod: string): string =>
  pod.slice(0, pod.lastIndexOf('-', pod.lastIndexOf('-') - 1));

const buildPodFilter = ({ text, isLoose }: BucketQuery): ((pod: string) => boolean) => {
  const source = /\^?\(+checkout[^'"/]*\{5\}\)\$?|checkout[\w-]*(?:\[a-z0-9\]){5}/.exec(text)?.[0];
  const name = /checkout(?:-canary)?/.exec(text)?.[0];
  const pattern = new RegExp(isLoose ? `${source}` : `^(?:${source})$`);
  return (pod) => (source === undefined ? getDeploymentFromPodName(pod) === name : pattern.test(pod));
};

const FAILURE_QUERY_PATTERN = /5xx|>= ?500|error\.count|failures|payment failed|== false/i;
const LATENCY_QUERY_PATTERN = /(?<!count\([\w.]*)duration|latencies/i;

export const aggregateIntoBuckets = (
  hits: readonly RecordedRequest[],
  query: BucketQuery,
): readonly PodBucketSeries[] => {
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
  const countHits = (bucketHits: readonly RecordedRequest[]): number =>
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
export const fillEmptyBuckets = <Gap>(
  { points }: PodBucketSeries,
  { from, to, bucketMs }: BucketQuery,
  gap: Gap,
): (readonly [number, number | Gap])[] => {
  const valuesByStart = new Map(points);
  return Array.from({ length: (to - from) / bucketMs }, (_, index) => from + index * bucketMs).map((at) => [
    at,
    valuesByStart.get(at) ?? gap,
  ]);
};

export const getQueryParameter = (url: URL, name: string): string => url.searchParams.get(name) ?? '';
export const extractNumber = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1]);
