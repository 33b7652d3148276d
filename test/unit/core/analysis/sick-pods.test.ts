import { expect, test } from 'vitest';
import type { PlannedLatency } from '../../../../src/base/model/planned-metric.ts';
import { findSickPod } from '../../../../src/core/analysis/service/sick-pods.ts';

const LATENCY = { kind: 'latency', histogram: 'http_request_duration_seconds_bucket' } as PlannedLatency;

/** Returns three scrapes of a pod, with one mean latency in seconds for each. */
const buildScrapes = (pod: string, means: readonly number[], requests = 50) =>
  means.map((mean, index) => ({
    pod,
    from: index * 15_000,
    to: (index + 1) * 15_000,
    requests,
    failures: mean * requests,
  }));

const buildOtherPods = (mean: number) => ['web-a', 'web-c'].flatMap((pod) => buildScrapes(pod, [mean, mean, mean]));

test('finds the pod that stays several times as slow as the others', () => {
  const scrapes = [...buildOtherPods(0.04), ...buildScrapes('web-b', [0.2, 0.2, 0.2])];

  expect(findSickPod(LATENCY, scrapes)).toEqual({ name: 'web-b', symptom: 'slowness', level: 0.2, othersLevel: 0.04 });
});

test('does not call the slower of only two pods sick, because the other one may fail fast', () => {
  const scrapes = [...buildScrapes('web-a', [0.001, 0.001, 0.001]), ...buildScrapes('web-b', [0.2, 0.2, 0.2])];

  expect(findSickPod(LATENCY, scrapes)).toBeNull();
});

test.each([
  ['stalled once', 0.04, buildScrapes('web-b', [0.04, 3, 0.04])],
  ['runs on a node of half the speed', 0.04, buildScrapes('web-b', [0.08, 0.08, 0.08])],
  ['is only a few milliseconds slower', 0.002, buildScrapes('web-b', [0.01, 0.01, 0.01])],
  ['has most of the users', 0.04, buildScrapes('web-b', [0.2, 0.2, 0.2], 500)],
  ['has few requests', 0.04, buildScrapes('web-b', [0.2, 0.2, 0.2], 3)],
])('a pod that %s is not sick', (_, othersMean, ownScrapes) => {
  const scrapes = [...buildOtherPods(othersMean), ...ownScrapes];

  expect(findSickPod(LATENCY, scrapes)).toBeNull();
});
