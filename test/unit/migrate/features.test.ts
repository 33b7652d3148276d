// Tests how `migrate` converts load tests, blue-green, session affinity, fast rollback, kept canaries, canary size and
// relative thresholds.
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildFlaggerObject,
  formatMigrationRows,
  getMigratedConfig,
  getMigratedInputs,
  migrateFromObjects,
} from './fixtures.ts';

const PAUSE_STEP = { pause: { duration: '2m' } };
const WEIGHT_AND_PAUSE_STEPS = [{ setWeight: 20 }, PAUSE_STEP];
const address = 'http://p.monitoring:9090';

describe("Flagger's load tester", () => {
  const CANARY_URL = 'http://web-canary.shop:8080';
  const migrateWithLoadTests = (commands: readonly string[], spec: object = {}) =>
    migrateFromObjects(
      buildFlaggerCanaryFixture(
        { stepWeight: 50, webhooks: commands.map((cmd) => ({ url: 'http://tester/', metadata: { cmd } })) },
        { service: { port: 8080 }, ...spec },
      ),
    );

  test.each([
    [`hey -z 1m -q 10 -c 2 ${CANARY_URL}/cart`, { path: '/cart', rate: 20, within: '20s' }],
    [
      `hey -q=1 -c=3 -t 2 -m head -disable-keepalive '${CANARY_URL}'`,
      { path: '/', method: 'HEAD', rate: 3, within: '2s' },
    ],
    [`hey -z {{ interval }} -q 10 -c 2 ${CANARY_URL}/`, { path: '/', rate: 20, within: '20s' }],
    [`hey -n='{{ count }}' -q 1 -c 2 ${CANARY_URL}/`, { path: '/', rate: 2, within: '20s' }],
    [`hey -z 1m -q 10 ${CANARY_URL}/`, { path: '/', rate: 25, within: '20s' }],
    [`hey -z 1m -t 0 -host web.example \\\n  ${CANARY_URL}/`, { path: '/', rate: 5, within: '30s' }],
  ])('converts the load test %j to `load`', (command, request) => {
    const result = migrateWithLoadTests([command]);

    expect(getMigratedConfig(result).load).toEqual([request]);
    expect(formatMigrationRows(result, 'changed')).toContain('webhooks[0]: ');
    expect(formatMigrationRows(result, 'by-hand')).not.toContain('webhooks');
  });

  test('shares the rate limit between load tests, and reports the rate that it lowered', () => {
    const result = migrateWithLoadTests([`hey -q 100 -c 2 ${CANARY_URL}/a`, `hey -q 2 -c 2 ${CANARY_URL}/b`]);

    expect(getMigratedConfig(result).load).toMatchObject([{ rate: 12 }, { rate: 4 }]);
    expect(formatMigrationRows(result, 'changed')).toMatch(/webhooks\[0\]: .*\b12\b.*\b200\b/);
  });

  test.each([
    [`hey -H 'X-Api-Key: hunter2' ${CANARY_URL}/a`, expect.stringContaining('secrets.LOAD_HEADERS')],
    ['hey -host web.example http://gateway.edge/a', undefined],
  ])('converts the load test %j to `load`, and adds a manual step', (command, headers) => {
    const result = migrateWithLoadTests([command]);

    expect([getMigratedConfig(result).load[0].path, getMigratedInputs(result)['load-headers']]).toEqual([
      '/a',
      headers,
    ]);
    expect(formatMigrationRows(result, 'by-hand')).toContain('webhooks[0]: ');
    expect(renderMigrationSummary(result)).not.toContain('hunter2');
  });

  test.each([
    `hey -m POST -d '{"key":"hunter2"}' ${CANARY_URL}/orders`,
    `hey -m DELETE ${CANARY_URL}/orders`,
    `hey -H "Authorization: Bearer hunter2" ${CANARY_URL}/`,
    `hey -a ann:hunter2 ${CANARY_URL}/`,
    'hey http://ann:hunter2@web-canary:8080/',
    `hey '${CANARY_URL}/?key=hunter2'`,
    `hey ${CANARY_URL}/a && hey ${CANARY_URL}/b`,
    `hey -H "X-Key: $KEY" ${CANARY_URL}/`,
    `hey -q {{rate}} ${CANARY_URL}/`,
    `hey -h2 ${CANARY_URL}/`,
    'hey http://web-canary:9999/',
    'ghz -z 1m --insecure web-canary:8080',
  ])('leaves the load test %j as a manual step, without printing its secrets', (command) => {
    const result = migrateWithLoadTests([command]);

    expect(getMigratedConfig(result)).not.toHaveProperty('load');
    expect(formatMigrationRows(result, 'by-hand')).toContain('webhooks[0]: ');
    expect(renderMigrationSummary(result)).not.toContain('hunter2');
  });

  test('leaves a load test as a manual step for a Knative Service', () => {
    const targetRef = { apiVersion: 'serving.knative.dev/v1', kind: 'Service', name: 'web' };
    const result = migrateWithLoadTests([`hey ${CANARY_URL}/`], { targetRef });

    expect(getMigratedConfig(result)).not.toHaveProperty('load');
    expect(formatMigrationRows(result, 'by-hand')).toContain('webhooks[0]: ');
  });
});

describe('blue-green without a router', () => {
  const migrateArgoBlueGreen = (blueGreenFields: object, ...others: readonly object[]) =>
    migrateFromObjects(
      buildArgoRolloutFixture({}, { strategy: { blueGreen: { activeService: 'front', ...blueGreenFields } } }),
      ...others,
    );
  const migrateFlaggerBlueGreen = (analysis: object) =>
    migrateFromObjects(buildFlaggerCanaryFixture(analysis, { provider: 'kubernetes' }));
  const buildApprovalSteps = (before: string, after: string) => ({
    steps: [
      { weight: 0, interval: before, approval: true },
      { weight: 100, interval: after },
    ],
  });

  test.each([
    [migrateArgoBlueGreen({ autoPromotionSeconds: 90 }), { service: 'front', interval: '1m30s', 'keep-stable': '30s' }],
    [
      migrateArgoBlueGreen({ autoPromotionEnabled: false, scaleDownDelaySeconds: 600 }),
      buildApprovalSteps('1m', '10m'),
    ],
    [migrateArgoBlueGreen({ previewReplicaCount: 1 }), { 'canary-replicas': 1 }],
    [migrateFlaggerBlueGreen({ iterations: 3, interval: '30s' }), { interval: '1m30s', 'keep-stable': '1m30s' }],
    [
      migrateFlaggerBlueGreen({ stepWeight: 10, webhooks: [{ type: 'confirm-promotion' }] }),
      buildApprovalSteps('10m', '10m'),
    ],
  ])('converts blue-green without a router to `route: selector`, without weights (%#)', (result, config) => {
    expect(getMigratedConfig(result)).toMatchObject({ route: 'selector', ...config });
    expect(getMigratedConfig(result)).not.toHaveProperty('weights');
    expect(formatMigrationRows(result, 'changed')).toContain('`route: selector`');
  });

  test('scopes a pre-promotion query to the Deployment, and lists that analysis as a manual step', () => {
    const provider = { prometheus: { address, query: 'max(istio_requests_total{destination_service_name="next"})' } };
    const result = migrateArgoBlueGreen(
      { previewService: 'next', prePromotionAnalysis: { templates: [{ templateName: 'web' }] } },
      buildArgoObject('AnalysisTemplate', { metrics: [{ name: 'm', successCondition: 'result[0] <= 9', provider }] }),
    );

    expect(getMigratedConfig(result).metrics[0].query).toContain('{{deployment}}');
    expect(formatMigrationRows(result, 'by-hand')).toContain('prePromotionAnalysis: ');
  });
});

test.each([
  ['istio', true],
  ['gatewayapi:v1', true],
  ['contour', undefined],
])("Flagger's session affinity with %s gives `sticky: %s`", (provider, sticky) => {
  const result = migrateFromObjects(
    buildFlaggerCanaryFixture({ stepWeight: 50, sessionAffinity: { cookieName: 'a', maxAge: 60 } }, { provider }),
  );

  expect(getMigratedConfig(result).sticky).toBe(sticky);
  expect(formatMigrationRows(result, sticky ? 'changed' : 'carried')).toContain('sessionAffinity: ');
});

describe('skipping the analysis', () => {
  test.each([
    [true, 'true'],
    [false, undefined],
  ])('converts `skipAnalysis: %s` to `skip-analysis: %s`', (skipAnalysis, input) => {
    expect(
      getMigratedInputs(migrateFromObjects(buildFlaggerCanaryFixture({ stepWeight: 50 }, { skipAnalysis })))[
        'skip-analysis'
      ],
    ).toBe(input);
  });

  test('converts `rollbackWindow` to a fast rollback workflow, and keeps the steps for releases', () => {
    const result = migrateFromObjects(
      buildArgoRolloutFixture(
        { ...ARGO_ISTIO_ROUTING, steps: WEIGHT_AND_PAUSE_STEPS },
        { rollbackWindow: { revisions: 3 } },
      ),
    );
    const [file = null, , workflow] = result.migrations[0]?.files ?? [];
    const { kubeconfig: _, ...inputs } = parse(workflow?.text ?? '').jobs.rollback.steps[1].with;

    expect(parseConfigToSpec({ inputs, unknownInputs: [], file }, ADAPTER_CATALOG)).toMatchObject({
      spec: { command: 'rollback', deployment: 'web', namespace: 'shop', steps: [{ weight: 10_000 }] },
    });
    expect(getMigratedInputs(result)).not.toHaveProperty('skip-analysis');
    expect(formatMigrationRows(result, 'changed')).toContain('rollbackWindow: ');
  });
});

test.each([
  [ARGO_ISTIO_ROUTING, 3600, '1h'],
  [ARGO_ISTIO_ROUTING, 0, '24h'],
  [ARGO_ISTIO_ROUTING, 200_000, '24h'],
  [ARGO_ISTIO_ROUTING, 30, undefined],
  [{}, 3600, undefined],
])(
  "converts Argo's abortScaleDownDelaySeconds to `on-failure: hold` where it applies (%#)",
  (routing, abortScaleDownDelaySeconds, hold) => {
    const config = getMigratedConfig(
      migrateFromObjects(
        buildArgoRolloutFixture({ ...routing, steps: WEIGHT_AND_PAUSE_STEPS, abortScaleDownDelaySeconds }),
      ),
    );

    expect([config['on-failure'], config.hold]).toEqual([hold && 'hold', hold]);
  },
);

describe("the size of Argo's canary", () => {
  const buildScaleStep = (setCanaryScale: object) => ({ setCanaryScale });
  const [twoReplicasStep, laterSteps] = [buildScaleStep({ replicas: 2 }), [{ setWeight: 50 }, PAUSE_STEP]];

  test.each([
    ['a minimum', { steps: WEIGHT_AND_PAUSE_STEPS, minPodsPerReplicaSet: 3 }, [undefined, 3], false],
    [
      'a fixed size',
      { steps: [twoReplicasStep, ...WEIGHT_AND_PAUSE_STEPS], minPodsPerReplicaSet: 3 },
      [2, undefined],
      false,
    ],
    [
      'a share of the replicas',
      { steps: [buildScaleStep({ weight: 25 }), ...WEIGHT_AND_PAUSE_STEPS] },
      [3, undefined],
      true,
    ],
    [
      'a size for the first steps',
      {
        steps: [
          twoReplicasStep,
          ...WEIGHT_AND_PAUSE_STEPS,
          buildScaleStep({ matchTrafficWeight: true }),
          ...laterSteps,
        ],
      },
      [undefined, 2],
      true,
    ],
    [
      'a size for the last steps',
      { steps: [...WEIGHT_AND_PAUSE_STEPS, twoReplicasStep, ...laterSteps] },
      [undefined, 2],
      true,
    ],
    [
      'several sizes',
      { steps: [twoReplicasStep, ...WEIGHT_AND_PAUSE_STEPS, buildScaleStep({ replicas: 5 }), ...laterSteps] },
      [undefined, 2],
      true,
    ],
  ])("converts Argo's canary size given as %s", (_, strategy, sizes, isChanged) => {
    const result = migrateFromObjects(
      buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, ...strategy }, { replicas: 10 }),
    );

    expect([getMigratedConfig(result)['canary-replicas'], getMigratedConfig(result)['min-canary-replicas']]).toEqual(
      sizes,
    );
    expect(formatMigrationRows(result, 'changed').includes('setCanaryScale')).toBe(isChanged);
    expect(`${formatMigrationRows(result, 'by-hand')}${formatMigrationRows(result, 'lost')}`).not.toMatch(
      /setCanaryScale|minPods/,
    );
  });

  test.each([
    ['pods and an approval', ARGO_ISTIO_ROUTING, [twoReplicasStep, { pause: {} }], true],
    ['pods and a timed pause', ARGO_ISTIO_ROUTING, [twoReplicasStep, { pause: { duration: '5m' } }], true],
    ['an approval before any pod', ARGO_ISTIO_ROUTING, [{ pause: {} }, twoReplicasStep], false],
    ['a router without previews', { trafficRouting: { smi: {} } }, [twoReplicasStep, { pause: {} }], false],
  ])('names `weight: 0` with `preview` only if it replaces a pause at weight 0: %s', (_, routing, steps, isNamed) => {
    const result = migrateFromObjects(buildArgoRolloutFixture({ ...routing, steps: [...steps, ...laterSteps] }));

    expect(/pause.*`preview.*weight: 0/.test(formatMigrationRows(result, 'by-hand'))).toBe(isNamed);
  });

  test('reports `setCanaryScale` as lost if the Rollout has no router', () => {
    const result = migrateFromObjects(buildArgoRolloutFixture({ steps: [twoReplicasStep, ...WEIGHT_AND_PAUSE_STEPS] }));

    expect(getMigratedConfig(result)).not.toHaveProperty('canary-replicas');
    expect(formatMigrationRows(result, 'lost')).toContain('setCanaryScale');
  });
});

describe('a threshold on the ratio of canary to stable', () => {
  const buildBasketQuery = (selector: string): string => `avg(basket_value{${selector}})`;
  const RATIO = `${buildBasketQuery('app="{{ target }}"')} / ${buildBasketQuery('app="{{ target }}-primary"')}`;
  const migrateFlaggerRatio = (query: string, thresholdRange: object, spec: object = {}) =>
    migrateFromObjects(
      buildFlaggerCanaryFixture(
        { stepWeight: 25, metrics: [{ name: 'm', templateRef: { name: 'web' }, thresholdRange }] },
        spec,
      ),
      buildFlaggerObject('MetricTemplate', { provider: { type: 'prometheus', address }, query }),
    );
  const migrateArgoRatio = (query: string) => {
    const args = ['Latest', 'Stable'].map((name) => ({ name, valueFrom: { podTemplateHashValue: name } }));
    const metrics = [{ name: 'm', successCondition: 'result[0] > 0.9', provider: { prometheus: { address, query } } }];
    return migrateFromObjects(
      buildArgoRolloutFixture({
        ...ARGO_ISTIO_ROUTING,
        steps: WEIGHT_AND_PAUSE_STEPS,
        analysis: { templates: [{ templateName: 'web' }], args },
      }),
      buildArgoObject('AnalysisTemplate', { args: args.map(({ name }) => ({ name })), metrics }),
    );
  };

  test.each([
    [migrateFlaggerRatio(RATIO, { min: 0.95 }), { 'max-decrease': '5%' }],
    [migrateFlaggerRatio(RATIO, { min: 0.8, max: 1.5 }), { 'max-decrease': '20%', 'max-increase': '50%' }],
    [
      migrateArgoRatio(
        `(${buildBasketQuery('hash="{{args.Latest}}"')}) / (${buildBasketQuery('hash="{{args.Stable}}"')})`,
      ),
      { 'max-decrease': '10%' },
    ],
    [
      migrateArgoRatio(`${buildBasketQuery('service="web-next"')} / ${buildBasketQuery('service="web"')}`),
      { 'max-decrease': '10%' },
    ],
  ])('converts a canary-to-stable ratio to one query with a relative threshold (%#)', (result, keys) => {
    const [metric] = getMigratedConfig(result).metrics;

    expect(metric).toMatchObject({ query: buildBasketQuery('pod=~"{{pods}}"'), ...keys });
    expect(Object.keys(metric)).not.toContain('min');
  });

  test.each([
    ['stable over canary', RATIO.split(' / ').reverse().join(' / '), { min: 0.9 }, {}],
    ['two different queries', RATIO.replace('avg', 'max'), { min: 0.9 }, {}],
    ['totals, which depend on the weight', RATIO.replaceAll('avg', 'sum'), { min: 0.9 }, {}],
    ['a required improvement', RATIO, { min: 1.1 }, {}],
    ['a selector switch', RATIO, { min: 0.9 }, { provider: 'kubernetes' }],
  ])('leaves a ratio query as a manual step in the case of %s', (_, query, range, spec) => {
    const result = migrateFlaggerRatio(query, range, spec);

    expect(getMigratedConfig(result).metrics).toEqual([{ preset: 'auto' }]);
    expect(formatMigrationRows(result, 'by-hand')).toContain('`m`');
  });
});
