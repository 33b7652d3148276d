import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { VersionStatus } from '../../../../src/base/model/observation.ts';
import type { BucketSeries, Sample, Series } from '../../../../src/base/model/sample.ts';
import type { VersionRole } from '../../../../src/base/util/units.ts';
import {
  type CountingOptions,
  countVersionRequests,
  type PollCounts,
  recordContainers,
  sumScrapedCounts,
} from '../../../../src/core/analysis/counting/counting.ts';
import { createMetricState } from '../../../../src/core/analysis/counting/metric-state.ts';

export type CounterPoints = Series['points'];

export const EMPTY_ERROR_METRIC_STATE = createMetricState('errors', [null]);

export const DEFAULT_COUNTING_OPTIONS: CountingOptions = {
  version: 'canary',
  latencyBounds: [null],
  countFrom: 0,
  scrapeMs: 1_000,
  ignoreFirstMs: 0,
  podStatus: null,
  podStatusAt: 0,
  now: 0,
};

export const buildStatusWithInstances = (containerInstances: VersionStatus['restartFingerprints']): VersionStatus => ({
  uid: 'u',
  replicas: 1,
  ready: 1,
  readyEndpoints: null,
  rolledOut: true,
  templateHash: 't',
  images: [],
  imageIds: [],
  problem: null,
  restartFingerprints: containerInstances,
});

type CounterOrBucketSample = Extract<Sample, { kind: 'counters' | 'buckets' }>;

const buildPodSeries = (pod: string | null, points: CounterPoints): Series => ({ id: pod ?? '', pod, points });

/** Builds a counter sample from each pod's request points and optional failure points. */
export const buildPodCounterSample = (
  pods: Readonly<Record<string, readonly [requests: CounterPoints, failures?: CounterPoints]>>,
  version: VersionRole = 'canary',
): CounterOrBucketSample => ({
  metric: 'errors',
  version: version,
  kind: 'counters',
  requests: Object.entries(pods).map(([pod, [requests]]) => buildPodSeries(pod, requests)),
  failures: Object.entries(pods).flatMap(([pod, [, failures]]) =>
    failures === undefined ? [] : [buildPodSeries(pod, failures)],
  ),
});

/** Builds a histogram sample of a single pod. */
export const buildPodBucketSample = (
  bounds: readonly (readonly [bound: number, points: CounterPoints])[],
): CounterOrBucketSample => ({
  metric: 'latency',
  version: 'canary',
  kind: 'buckets',
  buckets: bounds.map(([bound, points]): BucketSeries => ({ ...buildPodSeries('p', points), bound })),
});

/** Counts the samples one after another, each with its own overrides of the counting options. */
export const countSamplesInOrder = (
  samples: readonly (readonly [answer: CounterOrBucketSample, change?: Partial<CountingOptions>])[],
  initialState: MetricState = EMPTY_ERROR_METRIC_STATE,
): readonly PollCounts[] => {
  let metric = initialState;
  return samples.map(([sample, change]) => {
    const counted = countVersionRequests(metric, sample, { ...DEFAULT_COUNTING_OPTIONS, ...change });
    metric = {
      ...metric,
      cursors: counted.cursors,
      suspectedResets: counted.suspectedResets,
      restartFingerprints: counted.restartFingerprints,
    };
    return counted;
  });
};

/** Builds a metric state that has recorded the container instance of each pod. */
export const buildStateWithInstances = (
  containerInstances: Readonly<Record<string, string>>,
  version: VersionRole = 'canary',
): MetricState => recordContainers(EMPTY_ERROR_METRIC_STATE, version, containerInstances);

/** Sums the analysed readings of a poll for each stream. Returns [] if the poll had no new scrape. */
export const sumAnalysedReadings = (counted: PollCounts | undefined) =>
  (counted?.readings[0]?.failures ?? []).map((_, stream) => sumScrapedCounts(counted?.analysedReadings ?? [], stream));
