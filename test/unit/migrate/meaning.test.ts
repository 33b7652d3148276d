// Tests that `migrate` either preserves a setting's meaning, or reports the difference in a row of its summary.

import { describe, expect, test } from 'vitest';
import { parseArgoCondition } from '../../../src/migrate/argo/condition.ts';
import { isSingleSeriesQuery, isTrafficDependentTotal } from '../../../src/migrate/metrics/query-shape.ts';
import { NARROWED_TO_CANARY_NOTE } from '../../../src/migrate/metrics/threshold-metric.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildFlaggerObject,
  formatMigrationRows,
  getMigratedConfig,
  migrateFromObjects,
} from './fixtures.ts';

const address = 'http://p.monitoring:9090';
const analysis = { templates: [{ templateName: 'web' }] };
const WEIGHT_AND_PAUSE_STEPS = [{ setWeight: 5 }, { pause: { duration: '2m' } }];
const BACKGROUND_ANALYSIS = { canary: { ...ARGO_ISTIO_ROUTING, analysis, steps: WEIGHT_AND_PAUSE_STEPS } };
const STEP_ANALYSIS = { canary: { ...ARGO_ISTIO_ROUTING, steps: [{ setWeight: 5 }, { analysis }] } };

const buildArgoMetric = (query: string, overrides: object = {}) => ({
  ...{ name: 'm', interval: '1m', successCondition: 'result[0] <= 10' },
  provider: { prometheus: { address, query } },
  ...overrides,
});
const migrateArgoRollout = (strategy: object, metrics: readonly object[], template: object = {}) =>
  migrateFromObjects(
    buildArgoRolloutFixture({}, { strategy }),
    buildArgoObject('AnalysisTemplate', { metrics, ...template }),
  );
const migrateFlaggerCanary = (query: string, overrides: object = {}) =>
  migrateFromObjects(
    buildFlaggerCanaryFixture({
      stepWeight: 25,
      metrics: [{ name: 'm', templateRef: { name: 'web' }, threshold: 5, ...overrides }],
    }),
    buildFlaggerObject('MetricTemplate', { provider: { type: 'prometheus', address }, query }),
  );

const CANARY_GAUGE_QUERY = 'max(queue{service="web-next"})';

describe("Argo's failureLimit", () => {
  test.each([
    [
      'background analysis counts failures across the release',
      BACKGROUND_ANALYSIS,
      { failureLimit: 3 },
      { 'failed-checks': 4 },
    ],
    [
      'a step analysis counts failures within the step',
      STEP_ANALYSIS,
      { failureLimit: 3, count: 5 },
      { 'failure-limit': 3 },
    ],
    [
      '-1 tolerates failures for an hour',
      STEP_ANALYSIS,
      { failureLimit: -1, consecutiveSuccessLimit: 3 },
      { 'failed-checks': 60 },
    ],
    [
      '-1 with `count` tolerates failures while the required successes still fit',
      STEP_ANALYSIS,
      { failureLimit: -1, consecutiveSuccessLimit: 3, count: 10 },
      { 'failed-checks': 8 },
    ],
  ])("converts Argo's `failureLimit`: %s", (_, strategy, overrides, keys) => {
    const result = migrateArgoRollout(strategy, [buildArgoMetric(CANARY_GAUGE_QUERY, overrides)]);

    expect(getMigratedConfig(result).metrics).toEqual([
      { name: 'm', query: expect.any(String), max: 10, every: '1m', ...keys },
    ]);
    expect(result.migrations[0]?.warnings).toEqual([]);
    expect(formatMigrationRows(result, 'changed')).toContain('failureLimit');
  });
});

test.each([0, 0.5, -0.5, 1, 1e-9, 2e9])(
  'converts a strict comparison with %d to a threshold that just excludes that number',
  (limit) => {
    const [below, above] = ['<', '>'].map((sign) => parseArgoCondition(`result[0] ${sign} ${limit}`, false));
    const { max = limit, min = limit } = { ...(below?.ok && below.value.limits), ...(above?.ok && above.value.limits) };

    expect([max < limit, limit < min]).toEqual([true, true]);
    expect(min - max).toBeLessThanOrEqual(Math.abs(limit) * 1e-5 || 1e-8);
  },
);

describe('a query that does not select only the canary', () => {
  const minimumCondition = { successCondition: 'result[0] >= 100' };
  const buildRequestRateQuery = (service: string) =>
    `sum(rate(istio_requests_total{destination_service_name="${service}"}[1m]))`;
  const lateStepAnalysis = {
    canary: { ...ARGO_ISTIO_ROUTING, steps: [...WEIGHT_AND_PAUSE_STEPS, { setWeight: 50 }, { analysis }] },
  };
  const postPromotionStrategy = {
    blueGreen: { activeService: 'web', previewService: 'web-next', postPromotionAnalysis: analysis },
  };

  test.each([
    ["of stable's Service", BACKGROUND_ANALYSIS, buildRequestRateQuery('web')],
    ['of both versions', BACKGROUND_ANALYSIS, 'sum(rate(orders_total{app="web"}[1m]))'],
    ['of a late step', lateStepAnalysis, buildRequestRateQuery('web-next')],
  ])('leaves a minimum on the traffic %s as a manual step', (_, strategy, query) => {
    const result = migrateArgoRollout(strategy, [buildArgoMetric(query, minimumCondition)]);

    expect(getMigratedConfig(result).metrics).toEqual([{ preset: 'auto' }]);
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/spec.metrics\[0\]\S*: .*`m`/);
  });

  test('converts a traffic minimum after a blue-green switch, where it applies at full traffic', () => {
    expect(
      getMigratedConfig(
        migrateArgoRollout(postPromotionStrategy, [
          buildArgoMetric(buildRequestRateQuery('web-next'), minimumCondition),
        ]),
      ).metrics,
    ).toMatchObject([{ min: 100 }]);
  });

  test("converts a minimum on the canary's own traffic, and a check for any traffic at all", () => {
    const metrics = [
      buildArgoMetric(buildRequestRateQuery('web-next'), minimumCondition),
      buildArgoMetric(buildRequestRateQuery('web'), { successCondition: 'result > 0' }),
    ];

    expect(getMigratedConfig(migrateArgoRollout(BACKGROUND_ANALYSIS, metrics)).metrics).toMatchObject([
      { min: 100 },
      { min: 1e-9 },
    ]);
  });

  test.each([
    [migrateArgoRollout(BACKGROUND_ANALYSIS, [buildArgoMetric('max(queue{service="web"})')]), true],
    [migrateArgoRollout(BACKGROUND_ANALYSIS, [buildArgoMetric('max(queue{pod=~"web-.*"})')]), true],
    [migrateArgoRollout(BACKGROUND_ANALYSIS, [buildArgoMetric(CANARY_GAUGE_QUERY)]), false],
    [migrateFlaggerCanary('max(queue{service="{{ target }}"})'), true],
    [migrateFlaggerCanary('max(queue{pod=~"{{ target }}-.*"})'), true],
    [migrateFlaggerCanary('max(queue{pod=~"{{ target }}-[0-9a-z]+-[0-9a-z]+"})'), false],
    [migrateFlaggerCanary('max(queue{app="{{ target }}"})'), false],
    [
      migrateArgoRollout(BACKGROUND_ANALYSIS, [
        buildArgoMetric('', { provider: { datadog: { query: 'max:q{kube_service:web}' } } }),
      ]),
      true,
    ],
  ])('notes when a converted query is narrowed to the canary (%#)', (result, hasNote) =>
    expect(formatMigrationRows(result, 'changed').includes(NARROWED_TO_CANARY_NOTE)).toBe(hasNote),
  );

  test.each([
    [lateStepAnalysis, 'steps[3].analysis'],
    [postPromotionStrategy, null],
    [
      {
        canary: {
          ...lateStepAnalysis.canary,
          steps: [...WEIGHT_AND_PAUSE_STEPS, { setWeight: 50 }],
          analysis: { ...analysis, startingStep: 2 },
        },
      },
      'canary.analysis',
    ],
    [
      { canary: { ...ARGO_ISTIO_ROUTING, steps: [{ setWeight: 5 }, { analysis }, { setWeight: 50 }, { analysis }] } },
      null,
    ],
    [BACKGROUND_ANALYSIS, null],
  ])('adds a manual step for thresholds that applied only from a later step (%#)', (strategy, path) => {
    const rows = formatMigrationRows(
      migrateArgoRollout(strategy, [buildArgoMetric(CANARY_GAUGE_QUERY)]),
      'by-hand',
    ).split('\n');

    expect(rows.filter((row) => row.includes('apply from the first weight'))).toEqual(
      path === null ? [] : [expect.stringContaining(`${path}:`)],
    );
  });

  test.each([
    ['60 * sum(rate(a[1m]))', true],
    ['count(up) or vector(0)', true],
    ['sum(rate(a[1m])) / sum(rate(b[1m]))', false],
    ['1 - (sum(a) / sum(b))', false],
    ['avg(a)', false],
    ['histogram_quantile(0.5, sum by (le) (rate(a[1m])))', false],
  ])('detects whether %s is a traffic-dependent total: %s', (query, expected) =>
    expect(isTrafficDependentTotal(query)).toBe(expected),
  );
});

describe('a query with several series', () => {
  const [max, min] = ['max', 'min'].map((name) => `${name}(queue{pod=~"{{pods}}"})`);

  test.each([
    [{ successCondition: 'all(result, # <= 9)' }, [{ query: max, max: 9 }]],
    [{ successCondition: 'all(result, # >= 2)' }, [{ query: min, min: 2 }]],
    [{ successCondition: 'any(result, # <= 9)' }, [{ query: min, max: 9 }]],
    [{ successCondition: '', failureCondition: 'any(result, # > 9)' }, [{ query: max, max: 9 }]],
    [{ successCondition: '', failureCondition: 'all(result, # > 9)' }, [{ query: min, max: 9 }]],
    [
      { successCondition: 'all(result, # == 1)' },
      [
        { query: min, min: 1 },
        { query: max, max: 1 },
      ],
    ],
    [{ successCondition: 'any(result, # == 1)' }, [{ preset: 'auto' }]],
  ])('converts the multi-series condition %j to the metrics %j', (condition, metrics) =>
    expect(
      getMigratedConfig(
        migrateArgoRollout(BACKGROUND_ANALYSIS, [buildArgoMetric('queue{service="web-next"}', condition)]),
      ).metrics,
    ).toMatchObject(metrics),
  );

  test('checks the worst series where Flagger read the last one, and reports the change', () => {
    const result = migrateFlaggerCanary('queue{app="{{ target }}"}');

    expect(getMigratedConfig(result).metrics).toMatchObject([{ query: max, max: 5 }]);
    expect(formatMigrationRows(result, 'changed')).toContain('several series');
  });

  test.each([
    ['100 * sum(a) / scalar(b)', true],
    ['histogram_quantile(0.99, sum(rate(a[1m])) by (le))', true],
    ['sum by (job) (a{job="x"})', true],
    ['sum(a) or vector(0)', true],
    ['histogram_quantile(0.99, rate(a[1m]))', false],
    ['sum by (pod) (a)', false],
    ['sum without (pod) (a)', false],
    ['abs(a) / sum(b)', false],
    ['topk(3, a)', false],
  ])('detects whether %s returns a single series: %s', (query, expected) =>
    expect(isSingleSeriesQuery(query)).toBe(expected),
  );
});

describe('a Flagger query', () => {
  test.each([
    ['sum(increase', {}, '[1m]'],
    ['sum(increase', { interval: '3m' }, '[3m]'],
    ['max(max_over_time', {}, '[1m]'],
    ['sum(rate', {}, '[{{window}}]'],
  ])('gives the Flagger query starting with %s, with settings %j, the range %s', (start, overrides, range) =>
    expect(
      getMigratedConfig(migrateFlaggerCanary(`${start}(errors{app="web"}[{{ interval }}]))`, overrides)).metrics[0]
        .query,
    ).toContain(range),
  );

  test.each([
    ['http_seconds_bucket', '', 'query'],
    ['http_seconds_sum', '', 'query'],
    ['sent_bytes_total', '', 'query'],
    ['http_seconds_bucket', ',le="+Inf"', 'requests'],
    ['http_seconds_count', '', 'requests'],
  ])('converts a Flagger error ratio of %s%s to a `%s` metric', (name, extraMatcher, key) => {
    const [bad, total] = [',code=~"5.."', ''].map((code) => `sum(rate(${name}{app="web"${extraMatcher}${code}}[1m]))`);

    expect(getMigratedConfig(migrateFlaggerCanary(`100 * ${bad} / ${total}`)).metrics[0]).toHaveProperty(key);
  });
});

test.each([
  ['m', ['m', 'm-two', 'summary']],
  ['^m$', ['m']],
  ['^m.*o$|ary', ['m-two', 'summary']],
  ['.*', ['m', 'm-two', 'summary']],
  ['(m+)+$', []],
])("Argo's `dryRun` pattern %s marks the metrics %j as `dry-run`", (metricName, names) => {
  const metrics = ['m', 'm-two', 'summary'].map((name) => buildArgoMetric(CANARY_GAUGE_QUERY, { name }));
  const result = migrateArgoRollout(BACKGROUND_ANALYSIS, metrics, { dryRun: [{ metricName }] });
  const convertedMetrics: readonly { name: string; 'dry-run'?: true }[] = getMigratedConfig(result).metrics;

  expect(convertedMetrics.filter((metric) => metric['dry-run']).map(({ name }) => name)).toEqual(names);
  expect(formatMigrationRows(result, 'by-hand').includes('dryRun[0]')).toBe(names.length === 0);
});

test.each([
  ['shop.example.com.shop', 'shop.example.com', false],
  ['web.shop.svc.cluster.local', 'web', false],
  ['web.other', 'web', true],
])('converts the VirtualService reference %s to the route %s (other namespace: %s)', (name, route, isElsewhere) => {
  const result = migrateFromObjects(
    buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, trafficRouting: { istio: { virtualService: { name } } } }),
  );

  expect(getMigratedConfig(result).route).toBe(`virtualservice/${route}`);
  expect(formatMigrationRows(result, 'by-hand').includes('virtualService.name')).toBe(isElsewhere);
});

test('keeps blue-green with a 24h scale-down delay, and extends `timeout` to fit', () => {
  const blueGreen = { activeService: 'web', scaleDownDelaySeconds: 86_400 };
  const result = migrateFromObjects(buildArgoRolloutFixture({}, { strategy: { blueGreen } }));

  expect(getMigratedConfig(result)).toMatchObject({ strategy: 'blue-green', 'keep-stable': '24h', timeout: '25h1m' });
  expect(formatMigrationRows(result, 'by-hand')).toContain('spec.strategy.blueGreen:');
});

describe("Flagger's A/B test", () => {
  test.each([
    ['nginx', 'beta', 'cookie beta=always'],
    ['istio', 'beta', undefined],
    ['istio', 'beta=yes', 'cookie beta=yes'],
  ])("converts Flagger's A/B test on %s with the cookie header %s to `match: %s`", (provider, exact, match) => {
    const abTest = { iterations: 5, match: [{ headers: { cookie: { exact } } }] };
    const result = migrateFromObjects(buildFlaggerCanaryFixture(abTest, { provider, ingressRef: { name: 'web' } }));

    expect(getMigratedConfig(result).match).toBe(match);
    expect(formatMigrationRows(result, 'by-hand').includes('match[0]')).toBe(match === undefined);
  });

  test("converts Flagger's `mirror` for blue-green, but not for an A/B test", () => {
    const mirrored = { iterations: 5, mirror: true };
    const match = [{ headers: { 'x-beta': { exact: 'yes' } } }];

    expect(getMigratedConfig(migrateFromObjects(buildFlaggerCanaryFixture(mirrored))).mirror).toBe('100%');
    expect(
      Object.keys(getMigratedConfig(migrateFromObjects(buildFlaggerCanaryFixture({ ...mirrored, match })))),
    ).not.toContain('mirror');
  });
});
