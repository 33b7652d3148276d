import { expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import { toReferenceVersionCountKey } from '../../../../src/core/analysis/comparison/latency-profiles.ts';
import { describeSlowRoute } from '../../../../src/core/analysis/comparison/mean-latency-text.ts';
import type { AnalysisContext, ScoredMetric } from '../../../../src/core/analysis/comparison/scored-metric.ts';

const countRoute = (route: string, requests: number, canaryMs: number, stableMs: number) => ({
  [toCountKey(REQUESTS_KEY, route)]: requests,
  [toCountKey(LATENCY_SUM_KEY, route)]: requests * canaryMs,
  [toCountKey(toReferenceVersionCountKey(LATENCY_SUM_KEY), route)]: requests * stableMs,
});

/** Stable takes 160 ms on `/checkout`, and 40 ms on `/items`. */
const findNamedRoute = ({ checkoutMs = 1_600, itemsMs = 40, itemRequests = 100, ...fields }) => {
  const settledCounts = {
    ...countRoute('/checkout', 3, checkoutMs, 160),
    ...countRoute('/items', itemRequests, itemsMs, 40),
  };
  const metric = {
    spec: { kind: 'latency', unit: 'ms' },
    state: { latencyProfiles: { settledCounts } },
    slowdown: { kind: 'lasting', slowdown: { kind: 'mean', route: '', testedMean: 85, referenceMean: 43 } },
    ...fields,
  } as unknown as ScoredMetric;
  return /`(.+)`/.exec(describeSlowRoute(metric, { versionUnderTest: 'canary' } as AnalysisContext))?.[1];
};

test.each([
  ['the mean of all routes', {}],
  ['the latency tail', { slowdown: { kind: 'lasting', slowdown: { kind: 'tail' } } }],
  ['the pods after a control', { slowdown: { kind: 'none' }, newPods: { repeatedSlowdown: { level: 1.7 } } }],
])('names a slow route with three requests if the slowdown was found in %s', (_, fields) => {
  expect(findNamedRoute(fields)).toBe('/checkout');
});

test.each([
  ['no slowdown was found', { slowdown: { kind: 'none' } }],
  ['the other routes are slow too', { itemsMs: 60 }],
  ['the route is only twice as slow', { checkoutMs: 320 }],
  ['the other routes add more latency', { itemsMs: 50, itemRequests: 1_000 }],
  ['the canary repairs the route', { repairedShares: new Map([['/checkout', 1]]) }],
])('does not name a route if %s', (_, fields) => {
  expect(findNamedRoute(fields)).toBeUndefined();
});
