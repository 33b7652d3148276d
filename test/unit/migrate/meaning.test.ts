// A translation keeps the meaning, or a row says that it does not.

import { describe, expect, test } from 'vitest';
import { parseArgoCondition } from '../../../src/migrate/argo/condition.ts';
import {
  isSingleSeriesQuery,
  isTrafficDependentTotal,
  NARROWED_TO_CANARY_NOTE,
} from '../../../src/migrate/metrics/prometheus.ts';
import { canary, configOf, fromObjects, ofArgo, ofFlagger, ROUTED, rollout, rowsOf } from './translated.ts';

const address = 'http://p.monitoring:9090';
const analysis = { templates: [{ templateName: 'web' }] };
const HELD = [{ setWeight: 5 }, { pause: { duration: '2m' } }];
const IN_BACKGROUND = { canary: { ...ROUTED, analysis, steps: HELD } };
const AS_A_STEP = { canary: { ...ROUTED, steps: [{ setWeight: 5 }, { analysis }] } };

const metricOf = (query: string, more: object = {}) => ({
  ...{ name: 'm', interval: '1m', successCondition: 'result[0] <= 10' },
  provider: { prometheus: { address, query } },
  ...more,
});
const byArgo = (strategy: object, metrics: readonly object[], template: object = {}) =>
  fromObjects(rollout({}, { strategy }), ofArgo('AnalysisTemplate', { metrics, ...template }));
const byFlagger = (query: string, more: object = {}) =>
  fromObjects(
    canary({ stepWeight: 25, metrics: [{ name: 'm', templateRef: { name: 'web' }, threshold: 5, ...more }] }),
    ofFlagger('MetricTemplate', { provider: { type: 'prometheus', address }, query }),
  );

const GAUGE = 'max(queue{service="web-next"})';

describe('how many bad measurements roll back', () => {
  test.each([
    ['in the background they count over the release', IN_BACKGROUND, { failureLimit: 3 }, { 'failed-checks': 4 }],
    ['in a step they count in that step', AS_A_STEP, { failureLimit: 3, count: 5 }, { 'failure-limit': 3 }],
    ['-1 waits for an hour', AS_A_STEP, { failureLimit: -1, consecutiveSuccessLimit: 3 }, { 'failed-checks': 60 }],
    [
      '-1 with a count waits while the successes still fit',
      AS_A_STEP,
      { failureLimit: -1, consecutiveSuccessLimit: 3, count: 10 },
      { 'failed-checks': 8 },
    ],
  ])('%s', (_, strategy, more, keys) => {
    const read = byArgo(strategy, [metricOf(GAUGE, more)]);

    expect(configOf(read).metrics).toEqual([{ name: 'm', query: expect.any(String), max: 10, every: '1m', ...keys }]);
    expect(read.migrations[0]?.warnings).toEqual([]);
    expect(rowsOf(read, 'changed')).toContain('failureLimit');
  });
});

test.each([0, 0.5, -0.5, 1, 1e-9, 2e9])('a strict limit of %d excludes that number, and little else', (than) => {
  const [below, above] = ['<', '>'].map((sign) => parseArgoCondition(`result[0] ${sign} ${than}`, false));
  const { max = than, min = than } = { ...(below?.ok && below.value.limits), ...(above?.ok && above.value.limits) };

  expect([max < than, than < min]).toEqual([true, true]);
  expect(min - max).toBeLessThanOrEqual(Math.abs(than) * 1e-5 || 1e-8);
});

describe('a query that was not about the canary alone', () => {
  const floor = { successCondition: 'result[0] >= 100' };
  const rateOf = (service: string) => `sum(rate(istio_requests_total{destination_service_name="${service}"}[1m]))`;
  const late = { canary: { ...ROUTED, steps: [...HELD, { setWeight: 50 }, { analysis }] } };
  const afterSwitch = {
    blueGreen: { activeService: 'web', previewService: 'web-next', postPromotionAnalysis: analysis },
  };

  test.each([
    ["of stable's Service", IN_BACKGROUND, rateOf('web')],
    ['of both versions', IN_BACKGROUND, 'sum(rate(orders_total{app="web"}[1m]))'],
    ['of a late step', late, rateOf('web-next')],
  ])('a floor on the traffic %s is left to the user', (_, strategy, query) => {
    const read = byArgo(strategy, [metricOf(query, floor)]);

    expect(configOf(read).metrics).toEqual([{ preset: 'auto' }]);
    expect(rowsOf(read, 'by-hand')).toMatch(/spec.metrics\[0\]\S*: .*`m`/);
  });

  test('a floor after a blue-green switch converts, because it still applies at full traffic', () => {
    expect(configOf(byArgo(afterSwitch, [metricOf(rateOf('web-next'), floor)])).metrics).toMatchObject([{ min: 100 }]);
  });

  test("a floor on the canary's own traffic, and one that asks for any traffic, come over", () => {
    const metrics = [metricOf(rateOf('web-next'), floor), metricOf(rateOf('web'), { successCondition: 'result > 0' })];

    expect(configOf(byArgo(IN_BACKGROUND, metrics)).metrics).toMatchObject([{ min: 100 }, { min: 1e-9 }]);
  });

  test.each([
    [byArgo(IN_BACKGROUND, [metricOf('max(queue{service="web"})')]), true],
    [byArgo(IN_BACKGROUND, [metricOf('max(queue{pod=~"web-.*"})')]), true],
    [byArgo(IN_BACKGROUND, [metricOf(GAUGE)]), false],
    [byFlagger('max(queue{service="{{ target }}"})'), true],
    [byFlagger('max(queue{pod=~"{{ target }}-.*"})'), true],
    [byFlagger('max(queue{pod=~"{{ target }}-[0-9a-z]+-[0-9a-z]+"})'), false],
    [byFlagger('max(queue{app="{{ target }}"})'), false],
    [byArgo(IN_BACKGROUND, [metricOf('', { provider: { datadog: { query: 'max:q{kube_service:web}' } } })]), true],
  ])('any other limit says that it now applies to the canary (%#)', (read, isSaid) =>
    expect(rowsOf(read, 'changed').includes(NARROWED_TO_CANARY_NOTE)).toBe(isSaid),
  );

  test.each([
    [late, 'steps[3].analysis'],
    [afterSwitch, null],
    [
      { canary: { ...late.canary, steps: [...HELD, { setWeight: 50 }], analysis: { ...analysis, startingStep: 2 } } },
      'canary.analysis',
    ],
    [{ canary: { ...ROUTED, steps: [{ setWeight: 5 }, { analysis }, { setWeight: 50 }, { analysis }] } }, null],
    [IN_BACKGROUND, null],
  ])('limits that applied only later are to be checked by hand (%#)', (strategy, place) => {
    const rows = rowsOf(byArgo(strategy, [metricOf(GAUGE)]), 'by-hand').split('\n');

    expect(rows.filter((row) => row.includes('apply from the first weight'))).toEqual(
      place === null ? [] : [expect.stringContaining(`${place}:`)],
    );
  });

  test.each([
    ['60 * sum(rate(a[1m]))', true],
    ['count(up) or vector(0)', true],
    ['sum(rate(a[1m])) / sum(rate(b[1m]))', false],
    ['1 - (sum(a) / sum(b))', false],
    ['avg(a)', false],
    ['histogram_quantile(0.5, sum by (le) (rate(a[1m])))', false],
  ])('%s is a total: %s', (query, expected) => expect(isTrafficDependentTotal(query)).toBe(expected));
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
  ])('with %j becomes %j', (condition, metrics) =>
    expect(configOf(byArgo(IN_BACKGROUND, [metricOf('queue{service="web-next"}', condition)])).metrics).toMatchObject(
      metrics,
    ),
  );

  test('of which Flagger read the last one is held to the worst, and a row says so', () => {
    const read = byFlagger('queue{app="{{ target }}"}');

    expect(configOf(read).metrics).toMatchObject([{ query: max, max: 5 }]);
    expect(rowsOf(read, 'changed')).toContain('several series');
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
  ])('%s gives one series: %s', (query, expected) => expect(isSingleSeriesQuery(query)).toBe(expected));
});

describe("a query of Flagger's", () => {
  test.each([
    ['sum(increase', {}, '[1m]'],
    ['sum(increase', { interval: '3m' }, '[3m]'],
    ['max(max_over_time', {}, '[1m]'],
    ['sum(rate', {}, '[{{window}}]'],
  ])('with %s and %j has the range %s', (start, more, range) =>
    expect(configOf(byFlagger(`${start}(errors{app="web"}[{{ interval }}]))`, more)).metrics[0].query).toContain(range),
  );

  test.each([
    ['http_seconds_bucket', '', 'query'],
    ['http_seconds_sum', '', 'query'],
    ['sent_bytes_total', '', 'query'],
    ['http_seconds_bucket', ',le="+Inf"', 'requests'],
    ['http_seconds_count', '', 'requests'],
  ])('that is a ratio of %s%s becomes `%s`', (name, more, key) => {
    const [bad, all] = [',code=~"5.."', ''].map((code) => `sum(rate(${name}{app="web"${more}${code}}[1m]))`);

    expect(configOf(byFlagger(`100 * ${bad} / ${all}`)).metrics[0]).toHaveProperty(key);
  });
});

test.each([
  ['m', ['m', 'm-two', 'summary']],
  ['^m$', ['m']],
  ['^m.*o$|ary', ['m-two', 'summary']],
  ['.*', ['m', 'm-two', 'summary']],
  ['(m+)+$', []],
])('`dryRun` of %s makes %j only report', (metricName, names) => {
  const metrics = ['m', 'm-two', 'summary'].map((name) => metricOf(GAUGE, { name }));
  const read = byArgo(IN_BACKGROUND, metrics, { dryRun: [{ metricName }] });
  const printed: readonly { name: string; 'dry-run'?: true }[] = configOf(read).metrics;

  expect(printed.filter((one) => one['dry-run']).map(({ name }) => name)).toEqual(names);
  expect(rowsOf(read, 'by-hand').includes('dryRun[0]')).toBe(names.length === 0);
});

test.each([
  ['shop.example.com.shop', 'shop.example.com', false],
  ['web.shop.svc.cluster.local', 'web', false],
  ['web.other', 'web', true],
])('the VirtualService %s is %s; in another namespace: %s', (name, route, isElsewhere) => {
  const read = fromObjects(rollout({ ...ROUTED, trafficRouting: { istio: { virtualService: { name } } } }));

  expect(configOf(read).route).toBe(`virtualservice/${route}`);
  expect(rowsOf(read, 'by-hand').includes('virtualService.name')).toBe(isElsewhere);
});

test('blue-green that keeps the old pods for a day stays blue-green, with the time for it', () => {
  const blueGreen = { activeService: 'web', scaleDownDelaySeconds: 86_400 };
  const read = fromObjects(rollout({}, { strategy: { blueGreen } }));

  expect(configOf(read)).toMatchObject({ strategy: 'blue-green', 'keep-stable': '24h', timeout: '25h1m' });
  expect(rowsOf(read, 'by-hand')).toContain('spec.strategy.blueGreen:');
});

describe("Flagger's A/B test", () => {
  test.each([
    ['nginx', 'beta', 'cookie beta=always'],
    ['istio', 'beta', undefined],
    ['istio', 'beta=yes', 'cookie beta=yes'],
  ])('under %s with the cookie header %s chooses by %s', (provider, exact, match) => {
    const test = { iterations: 5, match: [{ headers: { cookie: { exact } } }] };
    const read = fromObjects(canary(test, { provider, ingressRef: { name: 'web' } }));

    expect(configOf(read).match).toBe(match);
    expect(rowsOf(read, 'by-hand').includes('match[0]')).toBe(match === undefined);
  });

  test('mirrors nothing, unlike blue-green', () => {
    const mirrored = { iterations: 5, mirror: true };
    const match = [{ headers: { 'x-beta': { exact: 'yes' } } }];

    expect(configOf(fromObjects(canary(mirrored))).mirror).toBe('100%');
    expect(Object.keys(configOf(fromObjects(canary({ ...mirrored, match }))))).not.toContain('mirror');
  });
});
