import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { listPodProbes } from '../../../../src/base/kube/pod-probes.ts';
import { detectRouteLabels, isProbeRoute } from '../../../../src/base/model/http-routes.ts';
import type { ScrapeReading } from '../../../../src/base/model/readings.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { withoutProbeRequests } from '../../../../src/core/analysis/counting/probes.ts';

const SIGNALS: Signals = {
  ...{
    disabledChecks: [],
    statusLabel: 'code',
    podLabel: 'pod',
    routeLabels: [],
    busiestRoutes: [],
    scrapeCounting: 'not-counted',
  },
  baselineFailureRatios: [],
  probes: [{ route: null, intervalMs: 10_000, isStartup: false }],
};

/** Builds one reading every 15s from its numbers of successes and 503s. */
const buildReadings = (counts: readonly (readonly [ok: number, unavailable?: number])[]): readonly ScrapeReading[] =>
  counts.map(([ok, failed = 0], index) => ({
    ...{ pod: 'c', from: index * 15_000, to: (index + 1) * 15_000, requests: ok + failed, failures: [failed] },
    counts: { 'requests ': ok + failed, '200 ': ok, '503 ': failed, 'failed ': failed },
  }));

const countUserRequests = (scrapeReadings: readonly ScrapeReading[], options = {}) =>
  withoutProbeRequests(scrapeReadings, {}, { version: 'canary', signals: SIGNALS, ...options }).readings.map(
    ({ requests, failures }) => [requests, failures[0]],
  );

describe('subtraction of probe requests without a path label', () => {
  test('counts no user requests if there are only probes, whichever scrape they fall into', () => {
    expect(countUserRequests(buildReadings([[2], [1], [2], [2], [1], [1], [2]])).flat()).toEqual(Array(14).fill(0));
  });

  test('never leaves more slow requests than requests in a histogram', async () => {
    const scrapeCounts = fc.array(fc.tuple(fc.nat(6), fc.nat(6)), { maxLength: 6 });
    await fc.assert(
      fc.property(scrapeCounts, (scrapes) => {
        const readings = scrapes.map(([fast, slow], index) => ({
          ...{ pod: 'c', from: index * 15_000, to: (index + 1) * 15_000, requests: fast + slow, failures: [slow] },
          counts: { 'requests ': fast + slow, '>0.05 ': slow },
        }));

        for (const reading of withoutProbeRequests(readings, {}, { version: 'canary', signals: SIGNALS }).readings)
          expect(Math.max(reading.failures[0] ?? 0, reading.counts['>0.05 '] ?? 0)).toBeLessThanOrEqual(
            reading.requests,
          );
      }),
    );
  });

  test('ignores failed readiness probes before the first user request, but counts later 503s', () => {
    expect(
      countUserRequests(
        buildReadings([
          [0, 2],
          [0, 1],
          [40, 1],
          [30, 10],
        ]),
      ).map(([, failed]) => failed),
    ).toEqual([0, 0, 0, 10]);
  });

  test('stops subtracting an inferred probe once a pod has gone without it for two periods', () => {
    const signals = { ...SIGNALS, probes: [{ route: null, intervalMs: 10_000, isStartup: false, isInferred: true }] };

    expect(
      countUserRequests(buildReadings([[1], [0], [0], [1], [2]]), { signals }).map(([requestCount]) => requestCount),
    ).toEqual([0, 0, 0, 1, 2]);
  });

  test('takes gRPC probes from the successful calls only', () => {
    const counts = { 'requests ': 6, 'OK ': 1, 'PermissionDenied ': 5 };
    const scrape = { pod: 'c', from: 0, to: 30_000, requests: 6, failures: [0], counts };
    const { readings } = withoutProbeRequests([scrape], {}, { version: 'canary', signals: SIGNALS });

    expect(readings[0]?.counts).toEqual({ 'requests ': 5, 'OK ': 0, 'PermissionDenied ': 5 });
  });

  test('subtracts a smoke test request once', () => {
    const smokeRequests = { at: 20_000, requests: [{ path: '/pay', expectedStatus: null }] };
    const signals = { ...SIGNALS, probes: [] };

    expect(
      countUserRequests(buildReadings([[5], [5], [5]]), { signals, smokeRequests }).map(
        ([requestCount]) => requestCount,
      ),
    ).toEqual([5, 4, 5]);
  });

  test("subtracts only Prometheus's scrapes if the app does not count the direct ones", () => {
    const signals = {
      ...SIGNALS,
      probes: [],
      scrapeCounting: 'counted',
      directScrape: { prometheusMs: 15_000, scrapeCounting: 'not-counted' },
    };
    const everySecond = buildReadings(Array(60).fill([1])).map((reading, index) => ({
      ...reading,
      from: index * 1_000,
      to: (index + 1) * 1_000,
    }));

    const userReadings = countUserRequests(everySecond, { signals }).filter(([requestCount]) => requestCount === 1);

    // Four scrapes fall into the minute, and one is allowed for the time before it.
    expect(userReadings).toHaveLength(55);
  });

  test("a new pod's first direct scrapes lose at most one user for each probe", () => {
    const signals = {
      ...SIGNALS,
      scrapeCounting: 'counted',
      directScrape: { prometheusMs: 15_000, scrapeCounting: 'maybe' },
    };
    const everySecond = buildReadings([[0], [0], [5], [5]]).map((reading, index) => ({
      ...reading,
      from: index * 1_000,
      to: (index + 1) * 1_000,
    }));

    expect(countUserRequests(everySecond, { signals }).map(([requestCount]) => requestCount)).toEqual([0, 0, 3, 5]);
  });

  test('subtracts scrape requests until a reading shows that the app does not count them', () => {
    const signals = { ...SIGNALS, probes: [], scrapeCounting: 'maybe' };

    expect(
      countUserRequests(buildReadings([[1], [3], [0], [3]]), { signals }).map(([requestCount]) => requestCount),
    ).toEqual([0, 2, 0, 3]);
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
])('decides whether the route %s serves only probes: %s', (route, expected) => {
  expect(isProbeRoute(route)).toBe(expected);
});

test.each([
  [{ handler: 'main.pay', url: '/pay' }, ['url']],
  [{ endpoint: 'http', exported_endpoint: '/pay' }, ['exported_endpoint']],
  [{ controller: 'orders', action: 'show' }, ['controller', 'action']],
  [{ endpoint: 'http', code: '200' }, []],
])('detects the route labels of %o as %o', (labels, expected) => {
  expect(detectRouteLabels([new Map(Object.entries(labels))])).toEqual(expected);
});

test('lists only the probes that send an HTTP request to the pod', () => {
  const container = {
    name: 'app',
    readinessProbe: { httpGet: { path: '/ready?full=1' }, periodSeconds: 5 },
    livenessProbe: { tcpSocket: { port: 80 } },
    startupProbe: { exec: { command: ['sh', '-c', 'curl -f http://localhost:8080/up'] } },
  };

  expect(
    listPodProbes({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers: [container] } }),
  ).toEqual([
    { container: 'app', path: '/ready', intervalMs: 5_000, isStartup: false, isReadiness: true },
    { container: 'app', path: '/up', intervalMs: 10_000, isStartup: true },
  ]);
});

test.each([
  ['podcli check http localhost:9898/readyz', '/readyz'],
  ['/bin/grpc_health_probe -addr=:5000', 'grpc.health.v1.Health/Check'],
  ['/app/healthcheck.sh', null],
  ['pg_isready -h localhost', null],
])('reads the path of the exec probe `%s` as %s', (command, path) => {
  const containers = [{ name: 'app', readinessProbe: { exec: { command: command.split(' ') } } }];

  expect(listPodProbes({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers } })).toMatchObject(
    [{ path }],
  );
});
