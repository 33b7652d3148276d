import { describe, expect, test } from 'vitest';
import type { Series } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { countSamplesInOrder, sumAnalysedReadings } from '../rollout/counting.ts';

const SIGNALS: Signals = {
  disabledChecks: [],
  statusLabel: 'status',
  podLabel: 'pod',
  routeLabels: [],
  busiestRoutes: [],
  probes: [],
  scrapeCounting: 'not-counted',
  baselineFailureRatios: [],
};

const buildSeries = (status: string, increase: number, route = '/orders'): Series => ({
  id: JSON.stringify(Object.entries({ pod: 'a', route, status })),
  pod: 'a',
  points: [
    [0, 0],
    [15_000, increase],
  ],
});

/** Counts one scrape in which `load` sent the pod 20 requests that got `status`. */
const countUsers = (status: number, requests: Series[], failures: Series[], signals: Signals | undefined) => {
  const generatedRequests = Array.from({ length: 20 }, (_, index) => ({
    pod: 'a',
    at: 5_000 + index,
    sequenceNumber: index + 1,
    path: '/orders',
    status,
  }));
  const [counted] = countSamplesInOrder([
    [
      { metric: 'errors', version: 'canary', kind: 'counters', requests, failures, generatedRequests },
      { signals, scrapeMs: 15_000 },
    ],
  ]);
  return sumAnalysedReadings(counted);
};

describe.each([
  { counts: 'by status', signals: SIGNALS },
  { counts: 'without statuses', signals: undefined },
])('subtraction of generated requests from counts $counts', ({ signals }) => {
  const successes = buildSeries('200', 100);
  const notFound = buildSeries('404', 20);
  const errors = buildSeries('500', 5);

  test.each([
    [404, '404'],
    [404, '4XX'],
    [302, '302'],
    [503, '503'],
  ])('subtracts a %i from the failures if their selector matches %s', (status, label) => {
    const generated = buildSeries(label, 20);

    expect(countUsers(status, [successes, generated], [generated], signals)).toEqual([{ requests: 100, failures: 0 }]);
  });

  test('keeps the users’ failures beside generated 404s that count as failures', () => {
    expect(countUsers(404, [successes, notFound, errors], [notFound, errors], signals)).toEqual([
      { requests: 105, failures: 5 },
    ]);
  });

  test('keeps the users’ failures if the selector leaves 404 out', () => {
    expect(countUsers(404, [successes, notFound, errors], [errors], signals)).toEqual([{ requests: 105, failures: 5 }]);
  });

  test('keeps the users’ failures if the selector matches 404 only on another route', () => {
    const failedPayments = buildSeries('404', 5, '/pay');

    expect(countUsers(404, [successes, notFound, failedPayments], [failedPayments], signals)).toEqual([
      { requests: 105, failures: 5 },
    ]);
  });
});
