import { describe, expect, test } from 'vitest';
import type { CountedSpec } from '../../../../src/base/model/metric-spec.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { withoutProbeRequests } from '../../../../src/core/analysis/counting/probes.ts';
import { withDetectedLabelsAndProbes } from '../../../../src/preflight/metrics/preset-signals.ts';
import { resolvePresetMetric } from '../../../../src/preflight/metrics/resolve-metrics.ts';

const SCRAPE_MS = 15_000;
const PROBE = { container: 'app', path: '/healthz', intervalMs: SCRAPE_MS, isStartup: false };
const METRIC: CountedSpec = {
  ...{ kind: 'counted', name: 'errors', onNoData: 'wait', dryRun: false, replicaLabels: [] },
  ...{ requests: 'requests_total{pod=~"{{pods}}"}', failures: '', ceiling: null, floor: null, slo: null },
  signals: {
    ...{ disabledChecks: [], statusLabel: null, podLabel: null, routeLabels: [], busiestRoutes: [], probes: [] },
    ...{ scrapeCounting: 'not-counted', baselineFailureRatios: [] },
  },
};

/** Detects the signals of a stable pod whose routes get these numbers of requests between two scrapes. */
const detectSignals = (label: string, requestsByRoute: Readonly<Record<string, number>>): Signals | undefined => {
  const requests = Object.entries(requestsByRoute).map(([route, count]) => ({
    id: JSON.stringify(Object.entries({ status: '200', ...(route !== '' && { [label]: route }) })),
    pod: 'stable',
    points: Array.from({ length: 40 }, (_, scrape) => [scrape * SCRAPE_MS, scrape * count] as const)
      // A scrape is counted after its response, so the series without a route is missing from a pod's first scrape.
      .slice(route === '' ? 1 : 0),
  }));
  const history: Sample = { kind: 'counters', metric: 'errors', version: 'stable', requests, failures: [] };
  return withDetectedLabelsAndProbes(resolvePresetMetric(METRIC, 'preset'), { history, current: null }, [PROBE])
    .signals;
};

describe("Django's views", () => {
  test('subtracts nothing from the users if the metrics view and the health view have their usual names', () => {
    expect(detectSignals('view', { orders: 60, 'shop.healthz': 1, 'prometheus-django-metrics': 1 })).toMatchObject({
      busiestRoutes: ['orders'],
      probes: [],
      scrapeCounting: 'not-counted',
    });
  });

  test('still subtracts a probe whose view has another name', () => {
    expect(detectSignals('view', { orders: 60, home: 1, 'ops:prometheus-django-metrics': 1 })).toMatchObject({
      busiestRoutes: ['orders', 'home'],
      probes: [{ route: null }],
      scrapeCounting: 'not-counted',
    });
  });
});

describe('requests without a route, beside requests with a path', () => {
  test.each([
    [1, 'counted'],
    [0, 'not-counted'],
  ])('finds that with %i of them in each interval, scrapes are %s', (count, scrapeCounting) => {
    expect(detectSignals('http_route', { '/orders': 60, '/healthz': 1, '': count })).toMatchObject({ scrapeCounting });
  });

  test('takes the scrape from them, and not from the busiest route', () => {
    const signals = detectSignals('http_route', { '/orders': 60, '/healthz': 1, '': 1 });
    const counts = { 'requests /orders': 3, '200 /orders': 3, 'requests ': 1, '200 ': 1 };
    const scrape = { pod: 'canary', from: 0, to: SCRAPE_MS, requests: 4, failures: [0], counts };
    const { readings } = withoutProbeRequests([scrape], {}, { version: 'canary', signals });

    expect(readings).toMatchObject([{ requests: 3, counts: { 'requests /orders': 3, 'requests ': 0 } }]);
  });
});
