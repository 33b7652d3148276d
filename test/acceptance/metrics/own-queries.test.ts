// What the verdict matrix does not ask of a team's own queries: hangs, impact, close calls, and queries that miss the canary.
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import type { ResultOutput } from '../harness/shop.ts';

const PODS = 'pod=~"{{pods}}"';
const FLAGGER_PODS = 'pod=~"checkout-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"';
const DURATION = 'http_request_duration_seconds';
const TRAEFIK = 'traefik_service_requests_total';
const errorRate = (selector = PODS, metric = 'http_requests_total') => ({
  name: 'errors',
  query: `sum(rate(${metric}{${selector}, code=~"5.."}[1m])) / sum(rate(${metric}{${selector}}[1m]))`,
  max: '1%',
});
const quantile = (rank = 0.99, selector = PODS) => ({
  name: 'latency',
  query: `histogram_quantile(${rank}, sum by (le) (rate(http_request_duration_seconds_bucket{${selector}}[{{window}}])))`,
  max: '500ms',
});

type App = Partial<Scenario>;
const answering = (code: number, share: number): App => ({
  change: (_, { isNew, random }) => (isNew && random() < share ? { code, harmed: true } : null),
});
const slowerBy = (extraMs: number, forSeconds = Infinity): App => ({
  change: ({ ms }, { isNew, seconds }) => (isNew && seconds < forSeconds ? { ms: ms + extraMs, harmed: true } : null),
});

const askedFor = (app: App): App => ({ ...app, harmLimit: 'the team asked for it' });

const WITH_LOAD: App = {
  inputs: { load: '- { path: /missing, status: 404 }' },
  extraRbacRules: [{ apiGroups: [''], resources: ['pods/proxy'], verbs: ['get'] }],
};

const release = (metrics: readonly object[], app: App = {}, seed = 1) =>
  runWithRealisticApp({ name: 'case', expect: 'limit', rps: 20, errorRate: 0, ...app }, seed, async (sandbox) => {
    const { run, harmed, onNew, seconds } = await sandbox.release({ metrics: stringify(metrics) });
    const result: ResultOutput = JSON.parse(run.outputs['result'] ?? '');
    return { ...result, harmed, onNew, seconds, summary: run.summary, headline: run.summary.split('\n')[0] };
  });

describe('a recognised query', () => {
  test.each([
    ['fails', answering(500, 0.5)],
    ['is slow', slowerBy(800)],
    ['hangs', answering(STATUS_HANGS, 1)],
  ])('stops a version that %s with at most 1.5 times the harm of a preset', async (_, app) => {
    const own = await release([errorRate(), quantile()], app);
    const preset = await release([{ preset: 'auto' }], app);

    expect([own.status, preset.status]).toEqual(['rolled-back', 'rolled-back']);
    expect(own.harmed).toBeLessThanOrEqual(1.5 * preset.harmed);
  });

  test('promotes a good version without a warning, in at most 1.2 times as long as a preset', async () => {
    const own = await release([errorRate(), quantile()], { routerExporter: 'traefik' });

    expect(own.steps[0]?.metrics.map(({ name }) => name)).toEqual(['errors', 'latency', 'traefik: failures']);
    expect(own).toMatchObject({ status: 'promoted', warnings: [] });
    expect(own.seconds).toBeLessThanOrEqual(1.2 * (await release([{ preset: 'auto' }])).seconds);
  });

  test("reports the clients' counts, and its value in the query's unit", async () => {
    const query = `100 - 100 * ${errorRate().query}`;
    const { harm, harmed, onNew, steps } = await release([{ name: 'success', query, min: 99 }], answering(500, 1));

    expect(harm).toEqual({ canaryRequests: onNew, canaryFailures: harmed });
    expect(steps).toMatchObject([{ metrics: [{ verdict: 'failed', canary: 0, stable: 100 }] }]);
  });

  test.each<[string, object, App]>([
    ['new errors within the threshold', { ...errorRate(), max: '5%' }, askedFor(answering(500, 0.02))],
    ['a slowdown within the threshold', quantile(0.5), askedFor(slowerBy(150))],
    ['a slow start that leaves the first median within the threshold', quantile(0.5), slowerBy(800, 15)],
    ['a spike that `failure-limit` tolerates', { ...quantile(), 'failure-limit': 2 }, slowerBy(800, 10)],
    ['404s, which the query does not count', errorRate(), askedFor(answering(404, 0.2))],
    ['one request in ten seconds', errorRate(), { rps: 0.1 }],
    ['all traffic at once', errorRate(), { inputs: { weights: '100' } }],
  ])('promotes a version with %s', async (_, metric, app) => {
    const { status, reason } = await release([metric], app);

    expect(status, reason).toBe('promoted');
  });

  test.each<[string, object, App]>([
    ['errors slightly beyond the threshold', errorRate(), answering(500, 0.016)],
    ['a spike, without `failure-limit`', quantile(), slowerBy(800, 10)],
    [
      'one error, if the threshold is 0',
      { ...errorRate(), max: 0 },
      { change: (_, { nth, served }) => (nth === 0 && served === 30 ? { code: 500 } : null) },
    ],
    [
      'errors only at full load',
      { ...errorRate(), 'failure-limit': 2 },
      { change: (_, { isNew, newShare }) => (isNew && newShare > 0.9 ? { code: 500 } : null) },
    ],
    ['hangs in half of its requests, by a latency alone', quantile(), answering(STATUS_HANGS, 0.5)],
    [
      'hangs that a router counts as 499',
      errorRate('service=~"shop-{{service}}-http-80@.*"', TRAEFIK),
      { ...answering(STATUS_HANGS, 0.3), exporter: 'traefik' },
    ],
  ])('rolls back a version with %s', async (_, metric, app) => {
    expect(await release([metric], app)).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
  });

  test.each(['traefik', 'istio'] as const)('takes the count of hanging requests from %s', async (routerExporter) => {
    const app = { ...answering(STATUS_HANGS, 0.5), routerExporter };
    const { reasonCode, steps, harm } = await release([errorRate()], app);

    expect(reasonCode).toBe('metric-failed');
    expect(steps.at(-1)?.metrics.at(-1)).toMatchObject({ name: `${routerExporter}: failures`, verdict: 'failed' });
    expect(harm.canaryFailures).toBeGreaterThanOrEqual(3);
    expect(harm).not.toHaveProperty('canaryUnanswered');
  });

  test('warns in the headline if tolerated failures add up to more than the threshold', async () => {
    const change: App['change'] = (_, { isNew, seconds }) => (isNew && seconds % 120 < 12 ? { code: 500 } : null);
    const { status, headline } = await release(
      [{ ...errorRate(), name: 'my gate', 'failure-limit': 2 }],
      askedFor({ change }),
    );

    expect(status, headline).toBe('promoted');
    expect(headline).toContain('my gate');
  });

  test('takes the impact from an added source if it counts one route', async () => {
    const { harm, harmed } = await release([errorRate(`${PODS}, handler="/cart"`)], answering(500, 0.5));

    expect(harm.canaryFailures).toBe(harmed);
  });

  test("does not count the canary's failures for stable if a pattern matches both names", async () => {
    const { steps } = await release([errorRate('service=~"shop-{{service}}-.*"', TRAEFIK)], {
      ...answering(500, 1),
      exporter: 'traefik',
    });

    expect(steps[0]?.metrics).toMatchObject([{ canary: 1, stable: 0 }]);
  });

  test('does not pass on health probes alone', async () => {
    expect(await release([errorRate()], { rps: 0 })).toMatchObject({
      status: 'rolled-back',
      reasonCode: 'metric-no-data',
    });
  });
});

describe('a query without a placeholder, or with a threshold out of reach', () => {
  test.each<[string, object, App, App, string]>([
    ["Flagger's pod pattern", errorRate(FLAGGER_PODS), {}, answering(500, 0.5), PODS],
    [
      "stable's Service in a router",
      errorRate('service=~"shop-checkout-http-80@.*"', TRAEFIK),
      { exporter: 'traefik' },
      answering(500, 0.5),
      'shop-{{service}}-http',
    ],
    ['`max: 500` on seconds', { ...quantile(), max: 500 }, {}, slowerBy(700), 'max: 500ms'],
    [
      '`max-increase` on the whole service',
      { ...quantile(0.9, 'job="pods"'), max: undefined, 'max-increase': '50%' },
      {},
      slowerBy(700),
      PODS,
    ],
  ])('compares the versions and prints the correction for %s', async (_, metric, app, fault, correction) => {
    const good = await release([{ ...metric, name: 'my gate' }], app);

    expect(good.status, good.reason).toBe('promoted');
    expect(good.summary).toContain(correction);
    expect(await release([metric], { ...app, ...fault })).toMatchObject({
      status: 'rolled-back',
      steps: [{ weight: 5 }],
    });
    expect(good.headline).toContain('my gate');
  });

  test.each<[string, object, App]>([
    [
      'a hang behind a ratio of the whole router',
      errorRate('service=~".*checkout.*"', TRAEFIK),
      answering(STATUS_HANGS, 1),
    ],
    [
      'a hang behind a query that is not recognised',
      { ...quantile(), query: `max(${quantile().query})` },
      answering(STATUS_HANGS, 1),
    ],
    [
      "errors behind Flagger's pod pattern, with `load`",
      errorRate(FLAGGER_PODS),
      { ...answering(500, 0.5), ...WITH_LOAD },
    ],
    ['a hang that `load` does not meet', errorRate(), { ...answering(STATUS_HANGS, 1), ...WITH_LOAD }],
    [
      'errors behind `max-increase` on the whole router',
      { ...errorRate('service=~".*checkout.*"', TRAEFIK), max: undefined, 'max-increase': '50%' },
      answering(500, 0.5),
    ],
  ])('rolls back %s', async (_, metric, app) => {
    expect(await release([metric], { ...app, routerExporter: 'traefik' })).toMatchObject({
      reasonCode: 'metric-failed',
      steps: [{ weight: 5 }],
    });
  });

  test('names `max: 500` on a latency that is not recognised, if only its name suggests the unit', async () => {
    const query = `max(rate(${DURATION}_sum{${PODS}}[1m]) / rate(${DURATION}_count{${PODS}}[1m]) > 0)`;
    const { status, headline } = await release([{ name: 'my gate', query, max: 500 }]);

    expect([status, headline]).toEqual(['promoted', expect.stringContaining('my gate')]);
  });

  test.each([
    ['the whole service', 'job="pods"'],
    ['the canary by its name', 'pod=~"checkout-canary-.*"'],
  ])('applies the threshold of a query on %s, without a warning in the headline', async (_, selector) => {
    const metric = { ...errorRate(selector), name: 'my gate', max: '10%' };
    const within = await release([metric], askedFor(answering(500, 0.02)));

    expect(within.status, within.reason).toBe('promoted');
    expect(within.headline).not.toContain('my gate');
    expect(await release([metric], answering(500, 0.5))).toMatchObject({ reasonCode: 'metric-failed' });
    expect(await release([metric], answering(STATUS_HANGS, 1))).toMatchObject({ status: 'rolled-back' });
  });
});

test('rolls back 4% of hangs, although another query has `unanswered: false`', async () => {
  const app: App = { ...answering(STATUS_HANGS, 0.04), routerExporter: 'traefik' };

  expect(await release([{ ...errorRate(), unanswered: false }, quantile()], app)).toMatchObject({
    reasonCode: 'metric-failed',
  });
});

test('promotes a version that counts most requests of the queried route under another one', async () => {
  const { status, warnings } = await release([errorRate(`${PODS}, handler="/cart"`)], {
    change: ({ route }, { isNew, random }) =>
      isNew && route === '/cart' && random() < 0.7 ? { route: '/products' } : null,
  });

  expect([status, warnings]).toEqual(['promoted', [expect.stringContaining('`/cart`')]]);
});

test('names a query that is not recognised if `failure-limit` has tolerated its breaches', async () => {
  const metric = { name: 'my gate', query: `max(${quantile().query})`, max: '500ms', 'failure-limit': 20 };
  const { status, headline } = await release([metric], slowerBy(800, 60));

  expect([status, headline]).toEqual(['promoted', expect.stringContaining('my gate')]);
});

test('detects hangs with a query whose matchers leave every route in', async () => {
  const metric = errorRate(`${PODS}, handler=~".*", code!="404"`);

  expect(await release([metric], answering(STATUS_HANGS, 0.8))).toMatchObject({ reasonCode: 'metric-failed' });
});
