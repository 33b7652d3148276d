// Load tests, blue-green, session affinity, fast rollback, kept canaries, canary size and relative thresholds.
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { ADAPTER_CATALOG } from '../../../src/bootstrap/configure.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import { canary, configOf, fromObjects, inputsOf, ofArgo, ofFlagger, ROUTED, rollout, rowsOf } from './translated.ts';

const WAIT = { pause: { duration: '2m' } };
const HELD = [{ setWeight: 20 }, WAIT];
const address = 'http://p.monitoring:9090';

describe("Flagger's load tester", () => {
  const URL = 'http://web-canary.shop:8080';
  const withTests = (commands: readonly string[], spec: object = {}) =>
    fromObjects(
      canary(
        { stepWeight: 50, webhooks: commands.map((cmd) => ({ url: 'http://tester/', metadata: { cmd } })) },
        { service: { port: 8080 }, ...spec },
      ),
    );

  test.each([
    [`hey -z 1m -q 10 -c 2 ${URL}/cart`, { path: '/cart', rate: 20, within: '20s' }],
    [`hey -q=1 -c=3 -t 2 -m head -disable-keepalive '${URL}'`, { path: '/', method: 'HEAD', rate: 3, within: '2s' }],
    [`hey -z 1m -q 10 ${URL}/`, { path: '/', rate: 25, within: '20s' }],
    [`hey -z 1m -t 0 -host web.example \\\n  ${URL}/`, { path: '/', rate: 5, within: '30s' }],
  ])('%j becomes `load`', (command, request) => {
    const read = withTests([command]);

    expect(configOf(read).load).toEqual([request]);
    expect(rowsOf(read, 'changed')).toContain('webhooks[0]: ');
    expect(rowsOf(read, 'by-hand')).not.toContain('webhooks');
  });

  test('shares the rate limit between tests, and names the rate that it lowered', () => {
    const read = withTests([`hey -q 100 -c 2 ${URL}/a`, `hey -q 2 -c 2 ${URL}/b`]);

    expect(configOf(read).load).toMatchObject([{ rate: 12 }, { rate: 4 }]);
    expect(rowsOf(read, 'changed')).toMatch(/webhooks\[0\]: .*\b12\b.*\b200\b/);
  });

  test.each([
    [`hey -H 'X-Api-Key: hunter2' ${URL}/a`, expect.stringContaining('secrets.LOAD_HEADERS')],
    ['hey -host web.example http://gateway.edge/a', undefined],
  ])('%j converts with a manual step', (command, headers) => {
    const read = withTests([command]);

    expect([configOf(read).load[0].path, inputsOf(read)['load-headers']]).toEqual(['/a', headers]);
    expect(rowsOf(read, 'by-hand')).toContain('webhooks[0]: ');
    expect(renderMigrationSummary(read)).not.toContain('hunter2');
  });

  test.each([
    `hey -m POST -d '{"key":"hunter2"}' ${URL}/orders`,
    `hey -m DELETE ${URL}/orders`,
    `hey -H "Authorization: Bearer hunter2" ${URL}/`,
    `hey -a ann:hunter2 ${URL}/`,
    'hey http://ann:hunter2@web-canary:8080/',
    `hey '${URL}/?key=hunter2'`,
    `hey ${URL}/a && hey ${URL}/b`,
    `hey -H "X-Key: $KEY" ${URL}/`,
    `hey -h2 ${URL}/`,
    'hey http://web-canary:9999/',
    'ghz -z 1m --insecure web-canary:8080',
  ])('%j is a manual step, and is not printed', (command) => {
    const read = withTests([command]);

    expect(configOf(read)).not.toHaveProperty('load');
    expect(rowsOf(read, 'by-hand')).toContain('webhooks[0]: ');
    expect(renderMigrationSummary(read)).not.toContain('hunter2');
  });

  test('is a manual step for Knative', () => {
    const targetRef = { apiVersion: 'serving.knative.dev/v1', kind: 'Service', name: 'web' };
    const read = withTests([`hey ${URL}/`], { targetRef });

    expect(configOf(read)).not.toHaveProperty('load');
    expect(rowsOf(read, 'by-hand')).toContain('webhooks[0]: ');
  });
});

describe('blue-green without a router', () => {
  const byArgo = (more: object, ...others: readonly object[]) =>
    fromObjects(rollout({}, { strategy: { blueGreen: { activeService: 'front', ...more } } }), ...others);
  const byFlagger = (analysis: object) => fromObjects(canary(analysis, { provider: 'kubernetes' }));
  const gated = (before: string, after: string) => ({
    steps: [
      { weight: 0, interval: before, approval: true },
      { weight: 100, interval: after },
    ],
  });

  test.each([
    [byArgo({ autoPromotionSeconds: 90 }), { service: 'front', interval: '1m30s', 'keep-stable': '30s' }],
    [byArgo({ autoPromotionEnabled: false, scaleDownDelaySeconds: 600 }), gated('1m', '10m')],
    [byArgo({ previewReplicaCount: 1 }), { 'canary-replicas': 1 }],
    [byFlagger({ iterations: 3, interval: '30s' }), { interval: '1m30s', 'keep-stable': '1m30s' }],
    [byFlagger({ stepWeight: 10, webhooks: [{ type: 'confirm-promotion' }] }), gated('10m', '10m')],
  ])('switches the selector, and gives no user the new version before that (%#)', (read, config) => {
    expect(configOf(read)).toMatchObject({ route: 'selector', ...config });
    expect(configOf(read)).not.toHaveProperty('weights');
    expect(rowsOf(read, 'changed')).toContain('`route: selector`');
  });

  test('selects by pod, and asks for a test instead of the metrics before the switch', () => {
    const provider = { prometheus: { address, query: 'max(istio_requests_total{destination_service_name="next"})' } };
    const read = byArgo(
      { previewService: 'next', prePromotionAnalysis: { templates: [{ templateName: 'web' }] } },
      ofArgo('AnalysisTemplate', { metrics: [{ name: 'm', successCondition: 'result[0] <= 9', provider }] }),
    );

    expect(configOf(read).metrics[0].query).toContain('{{deployment}}');
    expect(rowsOf(read, 'by-hand')).toContain('prePromotionAnalysis: ');
  });
});

test.each([
  ['istio', true],
  ['gatewayapi:v1', true],
  ['contour', undefined],
])("Flagger's session affinity with %s gives `sticky: %s`", (provider, sticky) => {
  const read = fromObjects(canary({ stepWeight: 50, sessionAffinity: { cookieName: 'a', maxAge: 60 } }, { provider }));

  expect(configOf(read).sticky).toBe(sticky);
  expect(rowsOf(read, sticky ? 'changed' : 'carried')).toContain('sessionAffinity: ');
});

describe('skipping the analysis', () => {
  test.each([
    [true, 'true'],
    [false, undefined],
  ])('`skipAnalysis: %s` gives `skip-analysis: %s`', (skipAnalysis, input) => {
    expect(inputsOf(fromObjects(canary({ stepWeight: 50 }, { skipAnalysis })))['skip-analysis']).toBe(input);
  });

  test('`rollbackWindow` gives a valid workflow for a fast rollback, and releases keep their steps', () => {
    const read = fromObjects(rollout({ ...ROUTED, steps: HELD }, { rollbackWindow: { revisions: 3 } }));
    const [file = null, , workflow] = read.migrations[0]?.files ?? [];
    const { kubeconfig: _, ...inputs } = parse(workflow?.text ?? '').jobs.rollback.steps[1].with;

    expect(parseConfigToSpec({ inputs, unknownInputs: [], file }, ADAPTER_CATALOG)).toMatchObject({
      spec: { command: 'rollback', deployment: 'web', namespace: 'shop', steps: [{ weight: 10_000 }] },
    });
    expect(inputsOf(read)).not.toHaveProperty('skip-analysis');
    expect(rowsOf(read, 'changed')).toContain('rollbackWindow: ');
  });
});

test.each([
  [ROUTED, 3600, '1h'],
  [ROUTED, 0, '24h'],
  [ROUTED, 200_000, '24h'],
  [ROUTED, 30, undefined],
  [{}, 3600, undefined],
])("Argo's abortScaleDownDelaySeconds keeps a failed canary (%#)", (routing, abortScaleDownDelaySeconds, hold) => {
  const config = configOf(fromObjects(rollout({ ...routing, steps: HELD, abortScaleDownDelaySeconds })));

  expect([config['on-failure'], config.hold]).toEqual([hold && 'hold', hold]);
});

describe("the size of Argo's canary", () => {
  const scale = (setCanaryScale: object) => ({ setCanaryScale });
  const [two, later] = [scale({ replicas: 2 }), [{ setWeight: 50 }, WAIT]];

  test.each([
    ['a minimum', { steps: HELD, minPodsPerReplicaSet: 3 }, [undefined, 3], false],
    ['a fixed size', { steps: [two, ...HELD], minPodsPerReplicaSet: 3 }, [2, undefined], false],
    ['a share of the replicas', { steps: [scale({ weight: 25 }), ...HELD] }, [3, undefined], true],
    [
      'a size for the first steps',
      { steps: [two, ...HELD, scale({ matchTrafficWeight: true }), ...later] },
      [undefined, 2],
      true,
    ],
    ['a size for the last steps', { steps: [...HELD, two, ...later] }, [undefined, 2], true],
    ['several sizes', { steps: [two, ...HELD, scale({ replicas: 5 }), ...later] }, [undefined, 2], true],
  ])('converts %s', (_, strategy, sizes, isChanged) => {
    const read = fromObjects(rollout({ ...ROUTED, ...strategy }, { replicas: 10 }));

    expect([configOf(read)['canary-replicas'], configOf(read)['min-canary-replicas']]).toEqual(sizes);
    expect(rowsOf(read, 'changed').includes('setCanaryScale')).toBe(isChanged);
    expect(`${rowsOf(read, 'by-hand')}${rowsOf(read, 'lost')}`).not.toMatch(/setCanaryScale|minPods/);
  });

  test('is not converted without a router', () => {
    const read = fromObjects(rollout({ steps: [two, ...HELD] }));

    expect(configOf(read)).not.toHaveProperty('canary-replicas');
    expect(rowsOf(read, 'lost')).toContain('setCanaryScale');
  });
});

describe('a threshold on the ratio of canary to stable', () => {
  const basket = (selector: string): string => `avg(basket_value{${selector}})`;
  const RATIO = `${basket('app="{{ target }}"')} / ${basket('app="{{ target }}-primary"')}`;
  const byFlagger = (query: string, thresholdRange: object, spec: object = {}) =>
    fromObjects(
      canary({ stepWeight: 25, metrics: [{ name: 'm', templateRef: { name: 'web' }, thresholdRange }] }, spec),
      ofFlagger('MetricTemplate', { provider: { type: 'prometheus', address }, query }),
    );
  const byArgo = (query: string) => {
    const args = ['Latest', 'Stable'].map((name) => ({ name, valueFrom: { podTemplateHashValue: name } }));
    const metrics = [{ name: 'm', successCondition: 'result[0] > 0.9', provider: { prometheus: { address, query } } }];
    return fromObjects(
      rollout({ ...ROUTED, steps: HELD, analysis: { templates: [{ templateName: 'web' }], args } }),
      ofArgo('AnalysisTemplate', { args: args.map(({ name }) => ({ name })), metrics }),
    );
  };

  test.each([
    [byFlagger(RATIO, { min: 0.95 }), { 'max-decrease': '5%' }],
    [byFlagger(RATIO, { min: 0.8, max: 1.5 }), { 'max-decrease': '20%', 'max-increase': '50%' }],
    [
      byArgo(`(${basket('hash="{{args.Latest}}"')}) / (${basket('hash="{{args.Stable}}"')})`),
      { 'max-decrease': '10%' },
    ],
    [byArgo(`${basket('service="web-next"')} / ${basket('service="web"')}`), { 'max-decrease': '10%' }],
  ])('becomes one query with a relative threshold (%#)', (read, keys) => {
    const [metric] = configOf(read).metrics;

    expect(metric).toMatchObject({ query: basket('pod=~"{{pods}}"'), ...keys });
    expect(Object.keys(metric)).not.toContain('min');
  });

  test.each([
    ['stable over canary', RATIO.split(' / ').reverse().join(' / '), { min: 0.9 }, {}],
    ['two different queries', RATIO.replace('avg', 'max'), { min: 0.9 }, {}],
    ['totals, which depend on the weight', RATIO.replaceAll('avg', 'sum'), { min: 0.9 }, {}],
    ['a required improvement', RATIO, { min: 1.1 }, {}],
    ['a selector switch', RATIO, { min: 0.9 }, { provider: 'kubernetes' }],
  ])('is a manual step for %s', (_, query, range, spec) => {
    const read = byFlagger(query, range, spec);

    expect(configOf(read).metrics).toEqual([{ preset: 'auto' }]);
    expect(rowsOf(read, 'by-hand')).toContain('`m`');
  });
});
