import { expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import type { AnalysisContext, ScoredMetric } from '../../../../src/core/analysis/questions/scored-metric.ts';
import { buildSlowPodsVerdict } from '../../../../src/core/analysis/questions/verdict-text.ts';

const countRoute = (route: string, requests: number, meanMs: number) => ({
  [toCountKey(REQUESTS_KEY, route)]: requests,
  [toCountKey(LATENCY_SUM_KEY, route)]: requests * meanMs,
});

const describeNamedRoute = ({
  route = '/checkout',
  requests = 8,
  meanMs = 1_600,
  stableMs = 160,
  itemsMs = 40,
  ...fields
}) => {
  const counts = {
    canary: { ...countRoute(route, requests, meanMs), ...countRoute('/items', 400, itemsMs) },
    stable: { ...countRoute(route, 150, stableMs), ...countRoute('/items', 7_600, 40) },
  };
  const metric = {
    spec: { kind: 'latency', unit: 'ms' },
    state: { counts },
    slowdown: null,
    newPods: { repeatedSlowdown: { level: 1.7, requests: 104 } },
    assessment: { kind: 'certain' },
    ...fields,
  } as unknown as ScoredMetric;
  const { explanation } = buildSlowPodsVerdict(metric, { versionUnderTest: 'canary' } as AnalysisContext);
  return /`.*/.exec(explanation)?.[0];
};

test('a rollback after a control names the one route that is ten times as slow', () => {
  expect(describeNamedRoute({})).toMatch(/^`\/checkout`.*canary 1,600 ms \(8 .*stable 160 ms/);
});

test.each([
  ['it had only one request', { requests: 1, meanMs: 9_000 }],
  ['another route is slow too', { requests: 100, itemsMs: 200 }],
  ['another route adds more latency', { meanMs: 9, stableMs: 1, itemsMs: 80 }],
  ['it has no latency sum', { meanMs: 0, stableMs: 0 }],
  ['it is only twice as slow, while another route got faster', { meanMs: 320, itemsMs: 10 }],
  ['its label is empty', { route: '' }],
  ['the canary repairs it', { repairedShares: new Map([['/checkout', 1]]) }],
])('a rollback after a control does not name a route if %s', (_, fields) => {
  expect(describeNamedRoute(fields)).toBeUndefined();
});
