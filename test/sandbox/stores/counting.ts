/** One request that a pod got. */
export interface Hit {
  readonly at: number;
  readonly pod: string;
  readonly code: number;
  readonly latencyMs: number;
  /** The requests that its row stands for where telemetry is sampled. */
  readonly itemCount?: number;
}

export interface Asked {
  readonly text: string;
  readonly from: number;
  readonly to: number;
  readonly bucketMs: number;
  readonly byPod: boolean;
  /** A regular expression need only match a part of a name. */
  readonly isLoose?: boolean;
  /** Each row counts `itemCount` times. */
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
  readonly count: (asked: Asked) => readonly Line[];
}

/** A vendor's API, written after its documentation. It knows the queries of usages.ts, and is no parser of the language. */
export interface Dialect {
  /** Method and path. */
  readonly route: RegExp;
  /** The status and body for a request that only this provider refuses; null: it takes the request. */
  refusal?(request: { readonly url: URL; readonly headers: object }): readonly [number, unknown] | null;
  /** Text, or what becomes JSON. It throws where the request lacks something. */
  answer(incoming: Incoming, isPartial: boolean): unknown;
  /** The body of a refusal. */
  error(words: string): unknown;
}

export const deploymentOf = (pod: string): string => pod.split('-').slice(0, -2).join('-');

const podsIn = ({ text, isLoose }: Asked): ((pod: string) => boolean) => {
  const source = /\^?\(+checkout[^'"/]*\{5\}\)\$?|checkout[\w-]*(?:\[a-z0-9\]){5}/.exec(text)?.[0];
  const name = /checkout(?:-canary)?/.exec(text)?.[0];
  const pattern = new RegExp(isLoose ? `${source}` : `^(?:${source})$`);
  return (pod) => (source === undefined ? deploymentOf(pod) === name : pattern.test(pod));
};

const OF_FAILURES = /5xx|>= ?500|error\.count|failures|== false/i;
const OF_LATENCY = /(?<!count\([\w.]*)duration|latencies/i;

export const countIn = (hits: readonly Hit[], asked: Asked): readonly Line[] => {
  const { text, from, to, bucketMs, byPod } = asked;
  if (!(from < to && bucketMs > 0)) throw new Error('the time or the length of a bucket is missing');
  const [isOurs, least, isLatency] = [podsIn(asked), OF_FAILURES.test(text) ? 500 : 0, OF_LATENCY.test(text)];
  const found = hits.filter(({ at, code, pod }) => at >= from && at < to && code >= least && isOurs(pod));
  const countOf = (some: readonly Hit[]): number =>
    some.reduce((sum, { itemCount = 1 }) => sum + (asked.isWeighted ? itemCount : 1), 0);
  return [...Map.groupBy(found, ({ pod }) => (byPod ? pod : null))].map(([pod, own]) => ({
    pod,
    points: [...Map.groupBy(own, ({ at }) => at - (at % bucketMs))].map(([start, some]) => [
      start,
      isLatency ? some.reduce((sum, { latencyMs }) => sum + latencyMs, 0) / some.length : countOf(some),
    ]),
  }));
};

/** With a point for each bucket, as some stores answer. */
export const filled = <Gap>(
  { points }: Line,
  { from, to, bucketMs }: Asked,
  gap: Gap,
): (readonly [number, number | Gap])[] => {
  const known = new Map(points);
  return Array.from({ length: (to - from) / bucketMs }, (_, index) => from + index * bucketMs).map((at) => [
    at,
    known.get(at) ?? gap,
  ]);
};

export const parameter = (url: URL, name: string): string => url.searchParams.get(name) ?? '';
export const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1]);
