// A gate that cannot fail is corrected or rejected. A gate on a value that both versions share is valid.
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_DROPS } from '../../sandbox/app/scenario.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  getMigratedConfig,
  migrateFromObjects,
} from '../../unit/migrate/fixtures.ts';
import type { ResultOutput } from '../harness/shop.ts';

type App = Partial<Scenario>;

const PODS = 'pod=~"{{pods}}"';
const FLAGGER_PODS = 'pod=~"checkout-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"';
const rate = (matchers: string, metric = 'http_requests_total'): string => `rate(${metric}{${matchers}}[1m])`;
const BUCKETS = 'http_request_duration_seconds_bucket';

const answering = (code: number, share: number): App => ({
  change: (_, { isNew, random }) => (isNew && random() < share ? { code, harmed: true } : null),
});

const release = (metric: object, app: App = {}, inputs: Readonly<Record<string, string>> = {}) =>
  runWithRealisticApp({ name: 'case', expect: 'limit', rps: 10, errorRate: 0, ...app }, 1, async (sandbox) => {
    const metrics = stringify([{ name: 'my gate', ...metric }]);
    const { run } = await sandbox.release({ metrics, weights: '20, 50', ...inputs });
    const result: ResultOutput = JSON.parse(run.outputs['result'] ?? '');
    const rules = result.findings.map(({ rule }) => rule);
    const { summary, outputs } = run;
    return { ...result, rules, summary, headline: summary.split('\n')[0], analysed: outputs['analysed'] };
  });

describe('a gate that provably cannot fail, and is not recognised', () => {
  const STABLE_ERRORS = { query: `sum(${rate(`${FLAGGER_PODS}, code=~"5.."`)}) or vector(0)`, max: 1 };
  const WORST_POD = `max(sum by (pod) (${rate(`${PODS}, code=~"5.."`)}) / sum by (pod) (${rate(PODS)}))`;

  test.each([
    ["Flagger's pod pattern", STABLE_ERRORS, 'query-selects-by-app-name'],
    [
      'that pattern without series',
      { query: `absent(${rate(FLAGGER_PODS, 'panics_total')}) or vector(0)`, min: 1 },
      'query-selects-by-app-name',
    ],
    [
      'a filter against the canary',
      { query: `sum(${rate('pod!~".*canary.*"')})`, max: 99 },
      'query-selects-by-app-name',
    ],
    ['a percentage as the limit of a ratio', { query: WORST_POD, max: 5 }, 'threshold-unreachable'],
    ['`min: 0` on a rate', { query: `sum(${rate(PODS)})`, min: 0 }, 'threshold-unreachable'],
    [
      '`max-increase` on a shared value',
      { query: 'count(ALERTS) or vector(0)', 'max-increase': '9%' },
      'threshold-unreachable',
    ],
    [
      '`max: 500` on the worst quantile',
      { query: `max(histogram_quantile(0.99, ${rate(PODS, BUCKETS)}))`, max: 500 },
      'histogram-max-unreachable',
    ],
  ])('is rejected for %s, unless that rule is allowed', async (_, metric, rule) => {
    const { status, findings } = await release(metric);

    expect(status).toBe('rejected');
    expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([{ rule }]);
    expect(await release(metric, {}, { command: 'plan', allow: rule })).toMatchObject({ status: 'planned' });
  });

  test('is rejected with the query to write', async () => {
    expect((await release(STABLE_ERRORS)).summary).toContain(PODS);
  });

  test.each([
    ['as a dry run', { 'dry-run': true }, {}],
    ['with `mode: dry-run`', {}, { mode: 'dry-run' }],
    ['with `allow`', {}, { allow: 'query-selects-by-app-name' }],
  ])('passes %s, without a value for the canary', async (_, keys, inputs) => {
    const { status, steps } = await release({ ...STABLE_ERRORS, ...keys }, {}, inputs);

    expect(status).toBe('promoted');
    expect(steps[0]?.metrics[0]).toMatchObject({ name: 'my gate', canary: null });
  });

  test('does not block `command: rollback`', () =>
    runWithRealisticApp({ name: 'case', expect: 'limit', rps: 10 }, 1, async (sandbox) => {
      await sandbox.release({ metrics: '- preset: auto', weights: '50' });
      const metrics = stringify([{ name: 'my gate', ...STABLE_ERRORS }]);
      const { run } = await sandbox.release({ metrics, weights: '50', command: 'rollback', image: '' });

      expect(run.outputs['status'], run.outputs['reason']).toBe('promoted');
    }));

  test.each([
    [
      "also names the canary's pods",
      `(sum(${rate('pod=~"checkout-canary-.*"')}) or vector(0)) / sum(${rate(FLAGGER_PODS)})`,
    ],
    ['also reads other series', `sum(${rate('job="pods"')}) / sum(${rate(FLAGGER_PODS)})`],
  ])('is not rejected if it %s', async (_, query) => {
    const { status, reason } = await release({ query, max: 3 }, {}, { command: 'plan', allow: 'unseen-series' });

    expect(status, reason).toBe('planned');
  });
});

test.each<[string, object, App]>([
  ['successes', { query: `avg(100 * ${rate(`${PODS}, code!~"5.."`)} / ${rate(PODS)})`, min: 99 }, answering(500, 0.3)],
  ['errors', { query: `max(${rate(`${PODS}, code=~"5.."`)} / ${rate(PODS)})`, max: '1%' }, answering(500, 0.3)],
  [
    "stable's successes",
    { query: `${rate(`${FLAGGER_PODS}, code!~"5.."`)} / ${rate(FLAGGER_PODS)}`, min: 0.99 },
    answering(500, 0.3),
  ],
  [
    'the worst errors',
    { query: `topk(1, ${rate(`${PODS}, code=~"5.."`)} / ${rate(PODS)})`, max: 0.05 },
    answering(500, 0.3),
  ],
  [
    'fast requests',
    {
      query: `min(${rate(`${PODS}, le="0.5"`, BUCKETS)} / ${rate(PODS, 'http_request_duration_seconds_count')}) or vector(1)`,
      min: 0.9,
    },
    { change: ({ ms }, { isNew }) => (isNew ? { ms: ms + 800, harmed: true } : null) },
  ],
])('a ratio of %s without `sum` is measured as the summed ratio', async (_, metric, fault) => {
  const good = await release(metric, { errorRate: 0.001 });

  expect(good.status, good.reason).toBe('promoted');
  expect(good.rules).toContain('query-ratio-without-sum');
  expect(await release(metric, fault)).toMatchObject({ reasonCode: 'metric-failed' });
});

describe('a gate on a shared value', () => {
  const ALERTS = { query: 'count(ALERTS{namespace="shop", alertstate="firing"}) or vector(0)', max: 0 };
  const ROUTER_ERRORS = (service: string) => ({
    query: `sum(${rate(`service=~"${service}", code=~"5.."`, 'traefik_service_requests_total')}) or vector(0)`,
    max: 0.1,
  });

  test('rolls back when an alert fires', async () => {
    const labels = { __name__: 'ALERTS', alertname: 'Errors', alertstate: 'firing' };
    const listOwnSeries: App['listOwnSeries'] = ({ isNew, userRequests }) =>
      isNew && userRequests > 20 ? [{ labels, value: 1 }] : [];

    expect(await release(ALERTS, { listOwnSeries })).toMatchObject({ reasonCode: 'metric-failed' });
  });

  test.each([
    ['quiet alerts', ALERTS],
    ["an exporter's gauge that has the app's name", { query: 'max(kafka_lag{group="checkout"}) or vector(0)', max: 9 }],
    ["all of a router's Services", ROUTER_ERRORS('shop-.*')],
  ])('promotes with %s, as analysed and without a warning', async (_, metric) => {
    const inputs = { 'require-analysis': 'true', allow: 'unseen-series, selector-unknown-metric' };
    const { headline, ...result } = await release(metric, { routerExporter: 'traefik' }, inputs);

    expect(result).toMatchObject({ status: 'promoted', analysed: 'true', warnings: [] });
    expect(headline).not.toContain('my gate');
  });

  test("is not one if the router has series for the canary's Service that the query leaves out", async () => {
    const result = await release(ROUTER_ERRORS('shop-checkout-http-80@.*'), { routerExporter: 'traefik' });

    expect(result.headline).toContain('my gate');
    expect(result.steps.at(-1)?.metrics[0]).toMatchObject({ name: 'my gate', canary: null });
  });

  test('is kept by `migrate`, and stops a version that resets connections', async () => {
    const counter = 'traefik_service_requests_total';
    const query = `sum(${rate('code!~"5.."', counter)}) / sum(${rate('', counter)})`;
    const provider = { prometheus: { address: 'http://p.monitoring:9090', query } };
    const migration = migrateFromObjects(
      buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, analysis: { templates: [{ templateName: 'web' }] } }),
      buildArgoObject('AnalysisTemplate', { metrics: [{ name: 'm', successCondition: 'result[0] >= 0.9', provider }] }),
    );
    const inputs = { metrics: stringify(getMigratedConfig(migration).metrics), weights: '40, 60', interval: '2m' };

    expect(await release({}, { ...answering(STATUS_DROPS, 0.25), routerExporter: 'traefik' }, inputs)).toMatchObject({
      reasonCode: 'metric-failed',
    });
  });
});
