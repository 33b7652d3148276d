import { describe, expect, test } from 'vitest';
import { recordContainers } from '../../../../src/core/analysis/counting/counting.ts';
import { createMetricState } from '../../../../src/core/analysis/counting/metric-state.ts';
import {
  buildPodBucketSample,
  buildPodCounterSample,
  buildStateWithInstances,
  buildStatusWithInstances,
  type CounterPoints,
  countSamplesInOrder,
  EMPTY_ERROR_METRIC_STATE,
  sumAnalysedReadings,
} from '../rollout/counting.ts';

const RISING_POINTS: CounterPoints = [
  [1_000, 50],
  [2_000, 60],
];

describe('request counts of a version', () => {
  test('treats a pod’s first point as the start, and does not analyse earlier requests', () => {
    const [first, second] = countSamplesInOrder([
      [buildPodCounterSample({ a: [[[1_000, 500]], [[1_000, 9]]] })],
      [buildPodCounterSample({ a: [[[2_000, 510]], [[2_000, 10]]], b: [[[2_000, 700]], [[2_000, 70]]] })],
    ]);

    expect(sumAnalysedReadings(first)).toEqual([]);
    expect(sumAnalysedReadings(second)).toEqual([{ requests: 10, failures: 1 }]);
  });

  test('includes a new canary pod’s first point in the totals, but not a stable pod’s', () => {
    const stable = countSamplesInOrder([
      [buildPodCounterSample({ a: [RISING_POINTS] }, 'stable'), { version: 'stable' }],
    ]);

    expect(
      countSamplesInOrder([[buildPodCounterSample({ a: [RISING_POINTS] }), { isNew: () => true }]])[0]?.totals,
    ).toEqual({
      requests: 60,
      failures: 0,
    });
    expect(stable[0]?.totals).toEqual({ requests: 10, failures: 0 });
  });

  test('leaves requests from before the rollout, such as an earlier canary’s, out of the totals', () => {
    const [counted] = countSamplesInOrder([
      [buildPodCounterSample({ a: [RISING_POINTS] }), { countFrom: 1_500, isNew: () => true }],
    ]);

    expect(counted?.totals).toEqual({ requests: 10, failures: 0 });
  });

  test('analyses the requests in a new pod’s first scrape for a preset', () => {
    const [counted] = countSamplesInOrder([
      [buildPodCounterSample({ a: [[[1_000, 21]], [[1_000, 21]]] }), { isNew: () => true, firstValueSince: 0 }],
    ]);

    expect(sumAnalysedReadings(counted)).toEqual([{ requests: 21, failures: 21 }]);
  });

  test('counts nothing if a response has no new points', () => {
    const polls = countSamplesInOrder([
      [buildPodCounterSample({ a: [RISING_POINTS] })],
      [buildPodCounterSample({ a: [RISING_POINTS] })],
    ]);

    expect(sumAnalysedReadings(polls[1])).toEqual([]);
  });

  test('counts failures whose requests only arrive with the next response', () => {
    const [, late] = countSamplesInOrder([
      [buildPodCounterSample({ a: [RISING_POINTS, RISING_POINTS] })],
      [buildPodCounterSample({ a: [RISING_POINTS, [...RISING_POINTS, [3_000, 62]]] })],
    ]);

    expect(sumAnalysedReadings(late)).toEqual([{ requests: 0, failures: 2 }]);
  });

  test('counts each pod’s requests during `ignore-first`, but does not analyse them', () => {
    const buildPointsFrom = (from: number): CounterPoints =>
      [0, 1, 2, 3].map((second) => [from + second * 10_000, second * 10] as const);
    const [counted] = countSamplesInOrder([
      [
        buildPodCounterSample({ a: [buildPointsFrom(10_000)], b: [buildPointsFrom(30_000)] }),
        { ignoreFirstMs: 15_000 },
      ],
    ]);

    expect(sumAnalysedReadings(counted)).toEqual([{ requests: 40, failures: 0 }]);
    expect(counted?.stepCounts).toEqual({ requests: 60, failures: 0 });
  });

  test('attributes failures to the pod on which they happened', () => {
    const [counted] = countSamplesInOrder([
      [
        buildPodCounterSample({
          a: [RISING_POINTS, RISING_POINTS],
          b: [
            RISING_POINTS,
            [
              [1_000, 3],
              [2_000, 3],
            ],
          ],
        }),
      ],
    ]);

    expect(new Set(counted?.readings.flatMap(({ pod, failures }) => (failures[0] ? [pod] : [])))).toEqual(
      new Set(['a']),
    );
  });

  test.each(['__proto__', 'constructor', ''])('counts a pod named %j like any other', (name) => {
    const pods = Object.fromEntries([[name, [RISING_POINTS, RISING_POINTS]]]) as Record<
      string,
      readonly [CounterPoints, CounterPoints]
    >;
    const low = Object.fromEntries([[name, [[[3_000, 4]]]]]) as Record<string, readonly [CounterPoints]>;
    const [counted, afterDecrease, afterPodPoll] = countSamplesInOrder([
      [buildPodCounterSample(pods)],
      [buildPodCounterSample(low), { now: 10 }],
      [buildPodCounterSample(low), { podStatus: buildStatusWithInstances({}), podStatusAt: 20, now: 30 }],
    ]);

    expect(sumAnalysedReadings(counted)).toEqual([{ requests: 10, failures: 10 }]);
    expect(new Set(counted?.readings.map(({ pod }) => pod))).toEqual(new Set([name]));
    expect(afterDecrease?.suspectedResets.map(({ pod }) => pod)).toEqual([name]);
    expect(afterPodPoll?.podsWithCounterDrop).toEqual([name]);
    expect(Object.keys(Object.prototype)).toEqual([]);
  });
});

describe('a counter that decreased', () => {
  const before = buildPodCounterSample({ a: [RISING_POINTS, [[2_000, 5]]], b: [RISING_POINTS] });
  const after = buildPodCounterSample({ a: [[[3_000, 7]], [[3_000, 2]]], b: [[[3_000, 66]]] });
  const decreaseOptions = { now: 3_100 } as const;

  test('stops counting only the pod whose counter decreased, until the next pod poll', () => {
    const [, afterDecrease] = countSamplesInOrder(
      [[before], [after, decreaseOptions]],
      buildStateWithInstances({ a: 'uid/0/' }),
    );

    expect(sumAnalysedReadings(afterDecrease)).toEqual([{ requests: 6, failures: 0 }]);
    expect(afterDecrease?.suspectedResets).toEqual([{ version: 'canary', pod: 'a', since: 3_100 }]);
  });

  test('keeps a counter decrease unresolved if the pod poll began before it or read no pods', () => {
    const podPolls = [
      { podStatus: buildStatusWithInstances({ a: 'uid/1/' }), podStatusAt: 3_100 },
      { podStatus: buildStatusWithInstances(null), podStatusAt: 3_200 },
      { podStatus: null, podStatusAt: 0 },
    ];
    const doubtsByPoll = podPolls.map(
      (podPoll) =>
        countSamplesInOrder(
          [[before], [after, decreaseOptions], [after, { ...podPoll, now: 8_100 }]],
          buildStateWithInstances({ a: 'uid/0/' }),
        )[2]?.suspectedResets,
    );

    expect(doubtsByPoll).toEqual(podPolls.map(() => [{ version: 'canary', pod: 'a', since: 3_100 }]));
  });

  test('counts all of a pod’s counters from zero if the pod restarted', () => {
    const podPoll = { podStatus: buildStatusWithInstances({ a: 'uid/1/' }), podStatusAt: 3_200, now: 8_100 };
    const [, , afterPodPoll] = countSamplesInOrder(
      [[before], [after, decreaseOptions], [after, podPoll]],
      buildStateWithInstances({ a: 'uid/0/' }),
    );

    expect(sumAnalysedReadings(afterPodPoll)).toEqual([{ requests: 7, failures: 2 }]);
    expect([afterPodPoll?.suspectedResets, afterPodPoll?.podsWithCounterDrop]).toEqual([[], []]);
    expect(afterPodPoll?.restartFingerprints).toEqual({ 'canary|a': 'uid/1/' });
  });

  test('attributes a slight decrease to a lagging Prometheus replica, even if the pod restarts then', () => {
    const slightlyLower = buildPodCounterSample({ a: [[[3_000, 57]], [[3_000, 5]]] });
    const podPoll = { podStatus: buildStatusWithInstances({ a: 'uid/1/' }), podStatusAt: 3_200, now: 8_100 };
    const laterPodPoll = { podStatus: buildStatusWithInstances({ a: 'uid/1/' }), podStatusAt: 9_200, now: 13_100 };
    const low = buildPodCounterSample({ a: [[[9_000, 3]], [[9_000, 1]]] });
    const counted = countSamplesInOrder(
      [
        [before],
        [slightlyLower, decreaseOptions],
        [slightlyLower, podPoll],
        [low, { now: 9_100 }],
        [low, laterPodPoll],
      ],
      buildStateWithInstances({ a: 'uid/0/' }),
    );

    expect(sumAnalysedReadings(counted[2])).toEqual([{ requests: 0, failures: 0 }]);
    expect(sumAnalysedReadings(counted[4])).toEqual([{ requests: 3, failures: 1 }]);
  });

  test.each([
    ['did not restart', buildStateWithInstances({ a: 'uid/0/' }), { a: 'uid/0/' }],
    ['is gone', buildStateWithInstances({ a: 'uid/0/' }), {}],
    ['was not polled before', EMPTY_ERROR_METRIC_STATE, { a: 'uid/1/' }],
  ])('ignores and reports a counter decrease if the pod %s', (_, metric, restartFingerprints) => {
    const podPoll = { podStatus: buildStatusWithInstances(restartFingerprints), podStatusAt: 3_200, now: 8_100 };
    const counted = countSamplesInOrder([[before], [after, decreaseOptions], [after, podPoll]], metric);

    expect(sumAnalysedReadings(counted[2])).toEqual([]);
    expect(counted[2]?.podsWithCounterDrop).toEqual(['a']);
  });

  test('resumes counting once a decreased counter exceeds its previous maximum', () => {
    const podPoll = { podStatus: buildStatusWithInstances({ a: 'uid/0/' }), podStatusAt: 3_200, now: 8_100 };
    const later = buildPodCounterSample({
      a: [
        [
          [3_000, 7],
          [9_000, 63],
        ],
        [
          [3_000, 2],
          [9_000, 6],
        ],
      ],
    });
    const counted = countSamplesInOrder(
      [[before], [after, decreaseOptions], [after, podPoll], [later, { now: 9_100 }]],
      buildStateWithInstances({ a: 'uid/0/' }),
    );

    expect(sumAnalysedReadings(counted[3])).toEqual([{ requests: 3, failures: 1 }]);
    expect(counted[3]?.suspectedResets).toEqual([]);
  });

  test('forgets a counter decrease once the pod disappears from the responses', () => {
    const counted = countSamplesInOrder([
      [before],
      [after, decreaseOptions],
      [buildPodCounterSample({ b: [[[4_000, 70]]] }), { now: 8_000 }],
    ]);

    expect(counted[2]?.suspectedResets).toEqual([]);
  });

  test('keeps stable’s unresolved counter decreases when the canary is counted', () => {
    const doubt = { version: 'stable', pod: 'a', since: 5 } as const;
    const [counted] = countSamplesInOrder([[before]], { ...EMPTY_ERROR_METRIC_STATE, suspectedResets: [doubt] });

    expect(counted?.suspectedResets).toEqual([doubt]);
  });
});

describe('the container instance that a pod’s counters belong to', () => {
  test('records the newest container instance while nothing has been counted for the pod', () => {
    const metric = recordContainers(buildStateWithInstances({ a: 'uid/0/' }), 'canary', {
      a: 'uid/1/',
    });

    expect(metric.restartFingerprints).toEqual({ 'canary|a': 'uid/1/' });
  });

  test('keeps a pod’s container instance once counting has begun', () => {
    const [counted] = countSamplesInOrder(
      [[buildPodCounterSample({ a: [RISING_POINTS] })]],
      buildStateWithInstances({ a: 'uid/0/' }),
    );
    const metric = {
      ...EMPTY_ERROR_METRIC_STATE,
      cursors: counted?.cursors ?? {},
      restartFingerprints: counted?.restartFingerprints ?? {},
    };

    expect(recordContainers(metric, 'canary', { a: 'uid/1/', b: 'uid/0/' }).restartFingerprints).toEqual({
      'canary|a': 'uid/0/',
      'canary|b': 'uid/0/',
    });
  });

  test('takes the container instance from the next pod poll if none was known at the first count', () => {
    const [counted] = countSamplesInOrder([[buildPodCounterSample({ a: [RISING_POINTS] })]]);

    expect(
      recordContainers({ ...EMPTY_ERROR_METRIC_STATE, cursors: counted?.cursors ?? {} }, 'canary', {
        a: 'uid/1/',
      }).restartFingerprints,
    ).toEqual({
      'canary|a': 'uid/1/',
    });
  });

  test('records no container instance if the poll read no pods, or for a threshold metric', () => {
    const measured = createMetricState('p99', []);

    expect(recordContainers(EMPTY_ERROR_METRIC_STATE, 'canary', null)).toBe(EMPTY_ERROR_METRIC_STATE);
    expect(recordContainers(measured, 'canary', { a: 'uid/0/' })).toBe(measured);
  });
});

describe('counting of latency histograms', () => {
  const latencyBounds = [0.1, 0.5];
  const latency = createMetricState('latency', latencyBounds);
  const buildHistogram = (fast: CounterPoints, middle: CounterPoints, total: CounterPoints) =>
    buildPodBucketSample([
      [0.1, fast],
      [0.5, middle],
      [Number.POSITIVE_INFINITY, total],
    ]);

  test('counts the requests slower than each bound as failures', () => {
    const sample = buildHistogram(
      [
        [1_000, 10],
        [2_000, 90],
      ],
      [
        [1_000, 20],
        [2_000, 119],
      ],
      [
        [1_000, 20],
        [2_000, 120],
      ],
    );
    const [counted] = countSamplesInOrder([[sample, { latencyBounds }]], latency);

    expect(sumAnalysedReadings(counted)).toEqual([
      { requests: 100, failures: 20 },
      { requests: 100, failures: 1 },
    ]);
    expect(counted?.stepCounts).toEqual({ requests: 100, failures: 20 });
  });

  test('counts nothing, and does not throw, for a histogram without bounds', () => {
    const sample = buildHistogram(
      [[1_000, 10]],
      [[1_000, 20]],
      [
        [1_000, 20],
        [2_000, 120],
      ],
    );
    const [counted] = countSamplesInOrder([[sample, { latencyBounds: [] }]], createMetricState('latency', []));

    expect([sumAnalysedReadings(counted), counted?.stepCounts]).toEqual([[], { requests: 0, failures: 0 }]);
  });

  test('stops counting a pod’s whole histogram if one of its buckets decreased', () => {
    const first = buildHistogram([[1_000, 10]], [[1_000, 20]], [[1_000, 20]]);
    const second = buildHistogram([[2_000, 9]], [[2_000, 25]], [[2_000, 30]]);
    const counted = countSamplesInOrder(
      [
        [first, { latencyBounds }],
        [second, { latencyBounds, now: 2_100 }],
      ],
      latency,
    );

    expect(sumAnalysedReadings(counted[1])).toEqual([]);
    expect(counted[1]?.suspectedResets.map(({ pod }) => pod)).toEqual(['p']);
  });
});
