import { describe, expect, test } from 'vitest';
import { REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedCounter } from '../../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import {
  countAllRequests,
  countSymptom,
  sumReferenceCounts,
  toStreamCountName,
} from '../../../../src/core/analysis/counting/service-counts.ts';
import { EMPTY_DISPERSION_SUMS } from '../../../../src/core/analysis/service/overdispersion-estimate.ts';
import { recordSickPod } from '../../../../src/core/analysis/windows/sick-pod.ts';

const toCounts = (requests: number) => ({ [toCountKey(REQUESTS_KEY, '')]: requests });
const toScrape = (pod: string) => ({ pod, from: 0, to: 15_000, requests: 100, failures: [10], counts: toCounts(100) });

/** Finds the pod `sick` late in a rollout in which a tenth of stable's 3,000 requests were slow. */
const findSickPodLate = (): MetricState => {
  const grouping = { sums: { ...EMPTY_DISPERSION_SUMS, failures: 300 }, windowIndex: 1, currentWindow: [] };
  const overdispersion = { dispersion: 2, groupings: [grouping], testedFailures: 5, testedBursts: 1 };
  const metric = {
    name: 'latency',
    counts: { canary: toCounts(500), stable: toCounts(3_000) },
    streams: [{ total: { stable: { requests: 3_000, failures: 300 } }, overdispersion }],
  } as unknown as MetricState;
  const calibrations = { latency: { sickPod: { name: 'sick', symptom: 'slowness' } } };
  const rollout = { plan: { analysis: { calibrations } }, analysis: { metrics: [metric] } } as unknown as Rollout;
  const spec = { kind: 'latency', name: 'latency' } as PlannedCounter;
  return recordSickPod(rollout, spec, metric, ['sick', 'healthy-1', 'healthy-2'].map(toScrape));
};

describe('when a sick pod of stable is found', () => {
  test("stable's bursts are forgotten, and the canary's are kept", () => {
    expect(findSickPodLate().streams[0]?.overdispersion).toEqual({
      dispersion: 2,
      groupings: [],
      testedFailures: 5,
      testedBursts: 1,
    });
  });

  test("stable's counts start again from its healthy pods, and keep their share of slow requests", () => {
    const counts = sumReferenceCounts(findSickPodLate());

    expect(countAllRequests(counts)).toBe(200);
    expect(countSymptom(counts, { countKind: toStreamCountName(0), route: null })).toBeCloseTo(20);
  });
});
