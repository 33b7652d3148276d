import {
  type CountingOptions,
  countVersionRequests,
  type PollCounts,
  recordObservedContainerInstances,
  sumReadings,
} from '../../../src/analysis/counting.ts';
import { createMetricState } from '../../../src/analysis/metric-state.ts';
import type { MetricState, VersionStatus } from '../../../src/model/rollout.ts';
import type { BucketSeries, Sample, Series } from '../../../src/model/sample.ts';
import type { VersionRole } from '../../../src/util/units.ts';

export type Points = Series['points'];

export const NEW = createMetricState('errors', [null]);

export const SCOPE: CountingOptions = {
  arm: 'canary',
  bounds: [null],
  since: 0,
  scrapeMs: 1_000,
  ignoreFirstMs: 0,
  podStatus: null,
  podStatusAt: 0,
  now: 0,
};

export const seen = (lives: VersionStatus['lives']): VersionStatus => ({
  uid: 'u',
  replicas: 1,
  ready: 1,
  endpoints: null,
  rolledOut: true,
  template: 't',
  images: [],
  imageIds: [],
  problem: null,
  lives,
});

type Answer = Extract<Sample, { kind: 'counters' | 'buckets' }>;

const series = (pod: string | null, points: Points): Series => ({ id: pod ?? '', pod, points });

/** By pod: requests, and failures where there are any. */
export const counters = (
  pods: Readonly<Record<string, readonly [requests: Points, failures?: Points]>>,
  arm: VersionRole = 'canary',
): Answer => ({
  metric: 'errors',
  arm,
  kind: 'counters',
  requests: Object.entries(pods).map(([pod, [requests]]) => series(pod, requests)),
  failures: Object.entries(pods).flatMap(([pod, [, failures]]) =>
    failures === undefined ? [] : [series(pod, failures)],
  ),
});

/** Buckets of one pod. */
export const buckets = (bounds: readonly (readonly [bound: number, points: Points])[]): Answer => ({
  metric: 'latency',
  arm: 'canary',
  kind: 'buckets',
  buckets: bounds.map(([bound, points]): BucketSeries => ({ ...series('p', points), bound })),
});

/** One answer after the other, each with what differs then. */
export const countAll = (
  answers: readonly (readonly [answer: Answer, change?: Partial<CountingOptions>])[],
  before: MetricState = NEW,
): readonly PollCounts[] => {
  let metric = before;
  return answers.map(([answer, change]) => {
    const counted = countVersionRequests(metric, answer, { ...SCOPE, ...change });
    metric = { ...metric, cursors: counted.cursors, doubts: counted.doubts, lives: counted.lives };
    return counted;
  });
};

/** A metric that knows in which life its pods are counted. */
export const living = (lives: Readonly<Record<string, string>>, arm: VersionRole = 'canary'): MetricState =>
  recordObservedContainerInstances(NEW, arm, lives);

/** By stream, what may be analysed of an answer; []: it brought no new scrape. */
export const analysed = (counted: PollCounts | undefined) =>
  (counted?.readings[0]?.failures ?? []).map((_, stream) => sumReadings(counted?.analysed ?? [], stream));
