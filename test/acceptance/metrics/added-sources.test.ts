// Releases whose `metrics` input is missing, or leaves out the source that shows the fault.
import { describe, expect, test } from 'vitest';
import {
  failWith500,
  injectFault,
  isCheckoutRequest,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  slowDownBy,
} from '../../sandbox/app/faults.ts';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_DROPS, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { signalAfterLogLine } from '../harness/realistic-scenarios.ts';
import { BAD_IMAGE, inShop } from '../harness/shop.ts';

const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const ERROR_RATE = `sum(rate(http_requests_total{${PODS}, code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{${PODS}}[{{window}}]))`;
const toErrorQuery = (max: string): string => `- { name: errors, query: '${ERROR_RATE}', max: ${max} }`;
const P99_QUERY = `- { name: p99, query: 'histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${PODS}}[{{window}}])))', max: 5s }`;
const OWN_COUNTERS = `- { name: errors, requests: 'http_requests_total{${PODS}}', failures: 'http_requests_total{${PODS}, code=~"5.."}' }`;

const APP = { name: 'app', expect: 'limit', rps: 20, errorRate: 0.001, historyMs: 360_000 } as const;
const ASKED_FOR = { harmLimit: 'the team asked for it' } as const;
const BEHIND_TRAEFIK = { routerExporter: 'traefik' } as const;
const breakShare = (share: number, status: number) =>
  injectFault(matchShareOfRequests(share), respondWithStatus(status));

/** Prometheus answers with 503 from the first log line that matches `outageFrom`. */
const release = (app: Partial<Scenario>, metrics: string, outageFrom = /$^/) =>
  runWithRealisticApp({ ...APP, ...app, inputs: { weights: '20, 50', metrics, ...app.inputs } }, 1, async (shop) => {
    const { signal, onLine } = signalAfterLogLine(outageFrom, 0);
    shop.sandbox.prometheus.faults.push({ matches: () => signal.aborted, answer: { kind: 'status', code: 503 } });
    const { run, seconds } = await shop.release({}, { onLine });
    const result = JSON.parse(run.outputs['result'] ?? 'null');
    const names: string[] = result.steps.at(-1)?.metrics.map(({ name }: { name: string }) => name) ?? [];
    const metricNames = names.filter((name) => name !== 'log errors');
    return { ...run.outputs, result, seconds, summary: run.summary, metricNames } as const;
  });

const listTableHeaders = (summary: string): readonly string[] =>
  summary.match(/^\|.*Weight.*Verdict.*/m)?.[0].match(/[^|]+(?=<br>)/g) ?? [];

describe('without `metrics`', () => {
  test("reads the router's counts and the app's, and shows one column for errors and one for latency", async () => {
    const run = await release(BEHIND_TRAEFIK, '');

    expect(run, run.summary).toMatchObject({ status: 'promoted', analysed: 'true' });
    expect(run.metricNames).toEqual(['traefik: failures', 'traefik: latency', 'http: failures', 'http: latency']);
    expect(listTableHeaders(run.summary)).toHaveLength(2);
    expect(run.result.findings.filter(({ severity }: { severity: string }) => severity !== 'note')).toEqual([]);
  });

  test.each<[string, Partial<Scenario>]>([
    ['fails every request', { change: injectFault(matchEveryRequest, failWith500) }],
    ['hangs on every request', { change: breakShare(1, STATUS_HANGS) }],
    ['fails one route', { rps: 50, change: injectFault(isCheckoutRequest, failWith500) }],
    ['is three times slower', { change: injectFault(matchEveryRequest, slowDownBy(3)) }],
    ['hangs on a tenth of its requests behind a router', { ...BEHIND_TRAEFIK, change: breakShare(0.1, STATUS_HANGS) }],
    ['drops connections behind a router', { ...BEHIND_TRAEFIK, change: breakShare(0.08, STATUS_DROPS) }],
  ])('rolls back a version that %s', async (_, app) => {
    const run = await release(app, '');

    expect(run, run.summary).toMatchObject({ status: 'rolled-back' });
  });

  test.each<[string, Partial<Scenario>]>([
    ['has no users', { rps: 0 }],
    ['has no request metrics', { exporter: 'none' }],
    ['has users who all bypass the route', { bypass: 1 }],
  ])('passes a service that %s as not analysed', async (_, app) => {
    const run = await release(app, '');

    expect(run, run.summary).toMatchObject({ status: 'promoted', analysed: 'false' });
  });

  test.each([
    ['before pre-flight', /./],
    ['in the trickle', /Setting canary weight/],
  ])('goes on if Prometheus fails %s', async (_, outageFrom) => {
    const run = await release({ ...BEHIND_TRAEFIK, rps: 50 }, '', outageFrom);

    expect(run, run.summary).toMatchObject({ status: 'promoted', analysed: 'false' });
    expect(run.seconds).toBeLessThan(330);
    expect(run.summary).toContain('503');
  });

  test('rolls back if Prometheus fails for good while the weight is held', async () => {
    const run = await release({ ...BEHIND_TRAEFIK, rps: 5, change: breakShare(0.06, 500) }, '', /Holding the weight/);

    expect(run, run.summary).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-no-data' });
  });

  test('warns, and does not reject the plan, if Prometheus fails from the start', () =>
    runWithRealisticApp(APP, 1, async (shop) => {
      shop.sandbox.prometheus.faults.push({ matches: () => true, answer: { kind: 'status', code: 503 } });
      const { run } = await shop.release({ command: 'plan', metrics: '' });
      const { status, findings } = JSON.parse(run.outputs['result'] ?? 'null');

      expect(status).toBe('planned');
      expect(findings).toContainEqual(expect.objectContaining({ rule: 'prometheus-not-read', severity: 'warning' }));
    }));

  test('waits for the first scrape of the pods that a hotfix has just started', async () => {
    const app = { ...APP, scrapeSeconds: 60, startSeconds: 1, change: injectFault(matchEveryRequest, failWith500) };
    const run = await runWithRealisticApp(app, 1, async (shop) => {
      await shop.release({ image: 'registry.example/checkout:1.4.1-fix', 'skip-analysis': 'true', drain: '1s' });
      return (await shop.release({ metrics: '', weights: '20, 50' })).run;
    });

    expect(run.outputs['status'], run.summary).toBe('rolled-back');
  });

  test(
    "scrapes the pods' declared endpoint if there is no Prometheus",
    inShop(
      { objects: buildShopObjects({ templateAnnotations: { 'prometheus.io/port': '9102' } }), rps: 100 },
      async (shop) => {
        const { outputs } = await shop.release({
          prometheus: '',
          metrics: '',
          image: BAD_IMAGE,
          weights: '20',
          interval: '30s',
        });

        expect(outputs).toMatchObject({ status: 'rolled-back', 'failed-metric': 'http: failures' });
      },
    ),
  );
});

describe("with the team's own list", () => {
  test.each([
    ['a query', toErrorQuery('1%')],
    ['own counters', OWN_COUNTERS],
    ["the app's preset", '- preset: http'],
    ['only a latency', P99_QUERY],
    [
      'a lenient query about one route',
      `- { name: search, query: 'max(${ERROR_RATE.replaceAll('sum(', 'sum by (pod) (').replaceAll(PODS, `${PODS}, handler="/search"`)}) or vector(0)', max: 30% }`,
    ],
  ])('stops dropped connections that the router counts and %s does not', async (_, metrics) => {
    const run = await release({ ...BEHIND_TRAEFIK, change: breakShare(0.2, STATUS_DROPS) }, metrics);

    expect(run, run.summary).toMatchObject({ status: 'rolled-back', 'failed-metric': 'traefik: failures' });
    expect(run.metricNames).not.toContain('traefik: latency');
  });

  test('stops errors that only the app counts if the list has just a latency', async () => {
    const run = await release({ change: breakShare(0.3, 500) }, P99_QUERY);

    expect(run, run.summary).toMatchObject({ status: 'rolled-back', 'failed-metric': 'http: failures' });
  });

  test.each<[string, Partial<Scenario>, string]>([
    ['a rate within its threshold', { ...ASKED_FOR, change: breakShare(0.03, STATUS_DROPS) }, toErrorQuery('10%')],
    [
      'a rate within its threshold for the worst pod',
      { ...ASKED_FOR, change: breakShare(0.06, 500) },
      `- { name: errors, query: 'max(${ERROR_RATE.replaceAll('sum(', 'sum by (pod) (')}) or vector(0)', max: 25% }`,
    ],
    [
      'a slowdown, which it does not name',
      { ...ASKED_FOR, change: injectFault(matchEveryRequest, slowDownBy(3)) },
      toErrorQuery('1%'),
    ],
    ['a 4xx, which it does not count', { ...ASKED_FOR, change: breakShare(0.2, 404) }, toErrorQuery('1%')],
    [
      'errors of a router that it lists as a dry run',
      { ...ASKED_FOR, change: breakShare(0.03, STATUS_DROPS) },
      `${toErrorQuery('1%')}\n- { preset: traefik, dry-run: true }`,
    ],
    [
      'errors that the router counts for stable too',
      { change: (_, { random }) => (random() < 0.03 ? { code: STATUS_DROPS } : null) },
      toErrorQuery('1%'),
    ],
  ])('accepts %s', async (_, app, metrics) => {
    const run = await release({ ...BEHIND_TRAEFIK, ...app }, metrics);

    expect(run, run.summary).toMatchObject({ status: 'promoted', analysed: 'true' });
    expect(run.result.steps.at(-1).verdict).toBe('passed');
  });

  test('excludes probes from own counters, so that lost requests are missed and are not called a bypass', async () => {
    const inputs = { weights: '40, 60', interval: '2m' };
    const run = await release({ replicas: 8, change: breakShare(0.3, STATUS_DROPS), inputs }, OWN_COUNTERS);

    expect(run, run.summary).toMatchObject({ status: 'rolled-back', 'failed-metric': 'errors' });
    expect(run.summary).not.toContain('bypassed the route');
  });
});

test('`preset: auto` reads both the router and the app', async () => {
  const run = await release(
    { ...BEHIND_TRAEFIK, rps: 50, change: injectFault(isCheckoutRequest, failWith500) },
    '- preset: auto',
  );

  expect(run, run.summary).toMatchObject({ status: 'rolled-back' });
  expect(run.metricNames).toEqual(['traefik: failures', 'traefik: latency', 'http: failures', 'http: latency']);
  expect(run.summary).toContain('/checkout');
});
