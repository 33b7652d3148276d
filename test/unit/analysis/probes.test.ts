import { describe, expect, test } from 'vitest';
import { checkMultiWorkerCounters } from '../../../src/analysis/no-counter.ts';
import { withoutProbeRequests } from '../../../src/analysis/probes.ts';
import { detectRouteLabels, isProbeRoute } from '../../../src/analysis/routes.ts';
import { listPodProbes } from '../../../src/kube/objects/pod-probes.ts';
import type { ScrapeReading } from '../../../src/model/readings.ts';
import type { Signals } from '../../../src/model/signals.ts';

const SIGNALS: Signals = {
  ...{ off: [], statusLabel: 'code', podLabel: 'pod', routeLabels: [], routes: [], scrapes: 'not-counted' },
  baseline: [],
  probes: [{ route: null, everyMs: 10_000, isStartup: false }],
};

/** One reading every 15 s, by its successes and 503s. */
const readings = (all: readonly (readonly [ok: number, unavailable?: number])[]): readonly ScrapeReading[] =>
  all.map(([ok, failed = 0], index) => ({
    ...{ pod: 'c', from: index * 15_000, to: (index + 1) * 15_000, requests: ok + failed, failures: [failed] },
    counts: { 'requests ': ok + failed, '200 ': ok, '503 ': failed, 'failed ': failed },
  }));

const users = (all: readonly ScrapeReading[], options = {}) =>
  withoutProbeRequests(all, {}, { arm: 'canary', signals: SIGNALS, ...options }).readings.map(
    ({ requests, failures }) => [requests, failures[0]],
  );

describe('without a path label', () => {
  test('probes alone are no users, whichever scrape they fall into', () => {
    expect(users(readings([[2], [1], [2], [2], [1], [1], [2]])).flat()).toEqual(Array(14).fill(0));
  });

  test('failed readiness probes are no failures before the first user, and 503s after it are', () => {
    expect(
      users(
        readings([
          [0, 2],
          [0, 1],
          [40, 1],
          [30, 10],
        ]),
      ).map(([, failed]) => failed),
    ).toEqual([0, 0, 0, 10]);
  });

  test('a check of the action is subtracted once', () => {
    const checks = { at: 20_000, requests: [{ path: '/pay', status: null }] };
    const signals = { ...SIGNALS, probes: [] };

    expect(users(readings([[5], [5], [5]]), { signals, checks }).map(([all]) => all)).toEqual([5, 4, 5]);
  });

  test('scrapes are subtracted until a reading shows that the app does not count them', () => {
    const signals = { ...SIGNALS, probes: [], scrapes: 'maybe' };

    expect(users(readings([[1], [3], [0], [3]]), { signals }).map(([all]) => all)).toEqual([0, 2, 0, 3]);
  });
});

test.each([
  ['/healthz', true],
  ['/actuator/health/**', true],
  ['/api/v1/health', true],
  ['/metrics', true],
  ['grpc.health.v1.Health/Check', true],
  ['/', false],
  ['/ping', false],
  ['/api/metrics', false],
  ['/health/records', false],
])('%s is a route of probes alone: %s', (route, expected) => {
  expect(isProbeRoute(route)).toBe(expected);
});

test.each([
  [{ handler: 'main.pay', url: '/pay' }, ['url']],
  [{ endpoint: 'http', exported_endpoint: '/pay' }, ['exported_endpoint']],
  [{ controller: 'orders', action: 'show' }, ['controller', 'action']],
  [{ endpoint: 'http', code: '200' }, []],
])('the route of %o is in %o', (labels, expected) => {
  expect(detectRouteLabels([new Map(Object.entries(labels))])).toEqual(expected);
});

test('the probes of a pod are those that send it a request', () => {
  const container = {
    name: 'app',
    readinessProbe: { httpGet: { path: '/ready?full=1' }, periodSeconds: 5 },
    livenessProbe: { tcpSocket: { port: 80 } },
    startupProbe: { exec: { command: ['sh', '-c', 'curl -f http://localhost:8080/up'] } },
  };

  expect(
    listPodProbes({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers: [container] } }),
  ).toEqual([
    { container: 'app', path: '/ready', everyMs: 5_000, isStartup: false },
    { container: 'app', path: '/up', everyMs: 10_000, isStartup: true },
  ]);
});

test.each([
  ['three workers', (at: number) => [900, 300, 600][(at * at + (at >> 2)) % 3] ?? 0, true],
  ['one process', () => 900, false],
  ['one restart', (at: number) => (at < 30 ? 900 : -290), false],
  ['two Prometheus replicas in turns', (at: number) => 900 - 25 * (at % 2), false],
])('a metrics port with %s', (_, offset, isWarned) => {
  const points = Array.from({ length: 60 }, (_, at) => [at * 15_000, offset(at) + 10 * at] as const);
  const history = {
    metric: 'm',
    arm: 'stable',
    kind: 'counters',
    requests: [{ id: 'a', pod: 'a', points }],
    failures: [],
  } as const;

  expect(checkMultiWorkerCounters('m', history) !== null).toBe(isWarned);
});
