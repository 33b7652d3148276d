import type { BucketSeries, Sample, Series } from '../../../../src/base/model/sample.ts';
import { createMulberry32Random } from './random.ts';

/** The options for generating 15 minutes of stable's history, with each pod's counters at every scrape. */
export interface GeneratedHistoryOptions {
  readonly seed: number;
  readonly pods: number;
  /** Requests per second of all pods together. */
  readonly rate: number;
  /** The normal error rate. */
  readonly base: number;
  /** The burst size, which is the number of failures that one pod has at once. */
  readonly clump?: number;
  /** The factor by which the error rate of all pods rises during a two-minute incident. */
  readonly incident?: number;
  /** Each pod's error rate, as a multiple of `base`. */
  readonly factors?: readonly number[];
  readonly scrapeMs?: number;
}

const HISTORY_LENGTH_MS = 15 * 60_000;
const isDuringIncident = (at: number): boolean => at >= 300_000 && at < 420_000;

type Points = readonly (readonly [number, number])[];

/** Generates each pod's counter values at every scrape. Each pod is scraped at its own offset. */
const generatePodCounters = (
  options: GeneratedHistoryOptions,
): readonly { readonly pod: string; readonly requests: Points; readonly failures: Points }[] => {
  const { pods, rate, base, clump = 1, incident = 1, factors = [], scrapeMs = 5_000 } = options;
  const poisson = createPoissonSampler(createMulberry32Random(options.seed));
  return Array.from({ length: pods }, (_, pod) => {
    let [requests, failures] = [1_000, 10];
    const points: { requests: [number, number][]; failures: [number, number][] } = { requests: [], failures: [] };
    for (let at = Math.floor((pod * scrapeMs) / pods / 7); at <= HISTORY_LENGTH_MS; at += scrapeMs) {
      points.requests.push([at, requests]);
      points.failures.push([at, failures]);
      const ratio = base * (factors[pod] ?? 1) * (isDuringIncident(at) ? incident : 1);
      const expected = (rate / pods) * (scrapeMs / 1_000);
      const failed = clump * poisson((expected * ratio) / clump);
      failures += failed;
      requests += failed + poisson(expected * (1 - ratio));
    }
    return { pod: `shop-${pod}`, ...points };
  });
};

/** Samples a Poisson distribution with Knuth's algorithm, or with a normal approximation for a mean above 50. */
const createPoissonSampler =
  (uniform: () => number) =>
  (mean: number): number => {
    if (mean > 50) {
      const normal = Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
      return Math.max(0, Math.round(mean + Math.sqrt(mean) * normal));
    }
    let [count, product] = [0, uniform()];
    for (const limit = Math.exp(-mean); product > limit; product *= uniform()) count += 1;
    return count;
  };

export const generateCounterHistory = (options: GeneratedHistoryOptions): Sample => {
  const pods = generatePodCounters(options);
  const buildSeries = (counter: 'requests' | 'failures'): readonly Series[] =>
    pods.map((podCounters) => ({ id: `pod=${podCounters.pod}`, pod: podCounters.pod, points: podCounters[counter] }));
  return {
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    requests: buildSeries('requests'),
    failures: buildSeries('failures'),
  };
};

/**
 * Generates a latency histogram in which the share `shareAboveBound[bound]` of every pod's requests is slower than
 * `bound`.
 */
export const generateHistogramHistory = (
  options: GeneratedHistoryOptions,
  shareAboveBound: Readonly<Record<number, number>>,
): Sample => {
  const buckets: readonly BucketSeries[] = generatePodCounters({ ...options, base: 0 }).flatMap(({ pod, requests }) => [
    { id: pod, pod, bound: Number.POSITIVE_INFINITY, points: requests },
    ...Object.entries(shareAboveBound).map(([bound, share]) => ({
      id: pod,
      pod,
      bound: Number(bound),
      points: requests.map(([at, value]) => [at, value - Math.round(share * value)] as const),
    })),
  ]);
  return { metric: 'latency', version: 'stable', kind: 'buckets', buckets };
};
