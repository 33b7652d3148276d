import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import { mergeSourceReadResults, readSourcesFromFile } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildFlaggerObject,
  buildMigrationObject,
  buildSelectorAndTemplate,
  formatMigrationRows,
  getMigratedConfig,
  getMigratedInputs,
  migrateFromObjects,
  migrateFromYaml,
  TEST_MIGRATION_REQUEST,
} from './fixtures.ts';

describe('migrating a Flagger Canary', () => {
  test.each([
    [
      { stepWeight: 40, interval: '1s' },
      { weights: '40, 80, 100', interval: '10s' },
    ],
    [
      { stepWeights: [1, 9], webhooks: [{ type: 'confirm-promotion' }] },
      { steps: [{ weight: 1 }, { weight: 9, approval: true }] },
    ],
    [{ webhooks: [{ type: 'confirm-promotion' }] }, { steps: [{ approval: true }] }],
    [
      { stepWeights: [5], mirror: true, mirrorWeight: 30 },
      { mirror: '30%', allow: 'repeated-requests' },
    ],
    [{ stepWeights: [5, 50], interval: '4h' }, { timeout: '9h' }],
    [
      { metrics: [{ name: 'request-duration', thresholdRange: { max: 500 } }] },
      { metrics: [{ preset: 'istio' }, { max: 500, unit: 'ms' }] },
    ],
  ])('converts the Canary analysis %j to the config %j', (analysis, config) =>
    expect(getMigratedConfig(migrateFromObjects(buildFlaggerCanaryFixture(analysis)))).toMatchObject(config),
  );

  test.each([
    [
      { provider: 'gatewayapi:v1', service: { name: 'front' } },
      { route: 'httproute/front', service: 'front' },
    ],
    [{ provider: 'nginx', ingressRef: { name: 'public' } }, { route: 'nginx/public' }],
    [{ provider: 'smi:v1alpha3:osm' }, { route: 'trafficsplit/web', service: 'web-primary' }],
    [{ targetRef: { apiVersion: 'serving.knative.dev/v1', kind: 'Service', name: 'web' } }, { deployment: 'ksvc/web' }],
  ])('converts the Canary spec %j to the routing config %j', (spec, config) =>
    expect(getMigratedConfig(migrateFromObjects(buildFlaggerCanaryFixture({}, spec)))).toMatchObject(config),
  );

  test("takes defaults from the flags of the Flagger controller's Deployment", () => {
    const pods = buildSelectorAndTemplate('flagger', {
      name: 'flagger',
      args: ['-mesh-provider=contour', '-metrics-server=http://metrics:9090'],
    });
    const result = migrateFromObjects(
      buildFlaggerCanaryFixture({ metrics: [{ name: 'request-success-rate' }] }, { provider: '' }),
      buildMigrationObject('apps/v1', 'Deployment', pods, 'flagger'),
    );

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'httpproxy/web',
      prometheus: 'service://shop/metrics:9090',
    });
  });

  test('does not convert a Canary that targets a DaemonSet, and explains why', () => {
    const result = migrateFromObjects(buildFlaggerCanaryFixture({}, { targetRef: { kind: 'DaemonSet', name: 'web' } }));

    expect(renderMigrationSummary(result)).toMatch(/0 of 1 release.*cannot be converted.*DaemonSet/s);
  });

  test('adds a manual step for a field that holds an unexpanded variable', () => {
    expect(
      formatMigrationRows(migrateFromObjects(buildFlaggerCanaryFixture({ stepWeight: '$STEP' })), 'by-hand'),
    ).toContain('spec.analysis.stepWeight: ');
  });

  test.each([
    ['slack', 'slack-webhook'],
    ['msteams', 'teams-webhook'],
  ])('converts a %s AlertProvider to the input %s, read from a secret', (type, input) => {
    const result = migrateFromObjects(
      buildFlaggerCanaryFixture({ alerts: [{ providerRef: { name: 'web' } }] }),
      buildFlaggerObject('AlertProvider', { type }),
    );

    expect(getMigratedInputs(result)[input]).toMatch(/secrets\.\w+_WEBHOOK/);
  });
});

describe('migrating an Argo Rollout', () => {
  const [timedPause, manualPause] = [{ pause: { duration: '2m' } }, { pause: {} }];
  const buildWeightStep = (setWeight: number) => ({ setWeight });
  const headerRouteStep = {
    setHeaderRoute: { name: 'a', match: [{ headerName: 'x-try', headerValue: { exact: 'yes' } }] },
  };

  test.each([
    [
      'adds up pauses, and skips weights that have no pause',
      [buildWeightStep(5), buildWeightStep(10), timedPause, timedPause, buildWeightStep(100)],
      { weights: '10', interval: '4m' },
    ],
    [
      'keeps the approval of a step that lowers the weight',
      [buildWeightStep(50), timedPause, buildWeightStep(20), manualPause],
      { steps: [{ weight: 50, approval: true }] },
    ],
    [
      'turns a header route into a preview',
      [headerRouteStep, manualPause, buildWeightStep(20), timedPause],
      { preview: 'header x-try=yes', steps: [{ weight: 0, approval: true }, { weight: 20 }] },
    ],
    [
      'keeps an approval even if no weight has a pause',
      [headerRouteStep, manualPause, buildWeightStep(100)],
      { steps: [{ weight: 0, approval: true }, { weight: 10 }] },
    ],
  ])("converting a Rollout's steps %s", (_, steps, config) =>
    expect(
      getMigratedConfig(migrateFromObjects(buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, steps }))),
    ).toMatchObject(config),
  );

  test("converts a Rollout's weights to percentages of `maxTrafficWeight`", () => {
    const trafficRouting = { maxTrafficWeight: 1000, nginx: { stableIngresses: ['a', 'b'] } };

    expect(
      getMigratedConfig(
        migrateFromObjects(buildArgoRolloutFixture({ trafficRouting, steps: [buildWeightStep(25), timedPause] })),
      ),
    ).toMatchObject({
      weights: '2.5',
      route: ['nginx/a', 'nginx/b'],
    });
  });

  test.each([
    [{ scaleDownDelaySeconds: 300 }, { strategy: 'blue-green', 'keep-stable': '5m' }],
    [{ autoPromotionEnabled: false }, { steps: [{ weight: 0, approval: true }, { weight: 100 }] }],
  ])('converts the blue-green settings %j to the config %j', (blueGreenFields, config) => {
    expect(
      getMigratedConfig(
        migrateFromObjects(
          buildArgoRolloutFixture({}, { strategy: { blueGreen: { activeService: 'web', ...blueGreenFields } } }),
        ),
      ),
    ).toMatchObject(config);
  });

  test('converts any sequence of Rollout steps, and never silently drops an approval', async () => {
    const anyStep = fc.oneof(
      fc.constantFrom(0, 10, 50, 100).map(buildWeightStep),
      fc.constantFrom<object>(timedPause, manualPause, headerRouteStep),
    );
    const expectApprovalKept = (steps: readonly object[], isRouted: boolean): void => {
      const result = migrateFromObjects(buildArgoRolloutFixture({ ...(isRouted ? ARGO_ISTIO_ROUTING : {}), steps }));

      expect(result.migrations[0]?.files).toHaveLength(2);
      expect(
        JSON.stringify(getMigratedConfig(result)).includes('approval') ||
          formatMigrationRows(result, 'by-hand').includes('reviewers'),
      ).toBe(steps.includes(manualPause));
    };
    await fc.assert(fc.property(fc.array(anyStep, { maxLength: 6 }), fc.boolean(), expectApprovalKept), {
      numRuns: 150,
    });
  });

  test('asks for the output of `kustomize build` if a Rollout is only a patch', () => {
    expect(formatMigrationRows(migrateFromObjects(buildArgoObject('Rollout', { replicas: 2 })), 'by-hand')).toContain(
      'kustomize build',
    );
  });
});

describe('migration source files', () => {
  test("resolves each environment's MetricTemplate from its own folder, and writes separate configs", () => {
    const readEnvironmentFiles = (folder: string) =>
      [
        buildFlaggerCanaryFixture({ metrics: [{ name: 'm', templateRef: { name: 'web' } }] }),
        buildFlaggerObject('MetricTemplate', { query: `max(${folder}{app="web"})` }),
      ].map((object) => readSourcesFromFile({ path: `${folder}/${object.kind}.yaml`, text: stringify(object) }));
    const { migrations } = convertAllReleases(
      mergeSourceReadResults(['staging', 'production'].flatMap(readEnvironmentFiles)),
      TEST_MIGRATION_REQUEST,
    );

    expect(migrations.map(({ files }) => files[0])).toEqual([
      { path: '.github/canary/web.yml', text: expect.stringContaining('max(staging') },
      { path: '.github/canary/web_2.yml', text: expect.stringContaining('max(production') },
    ]);
  });

  test.each([
    ['a List in JSON', JSON.stringify({ kind: 'List', items: [buildFlaggerCanaryFixture({})] })],
    ['Windows line endings', `---\n${stringify(buildFlaggerCanaryFixture({}))}---\n`.replaceAll('\n', '\r\n')],
    ['an invalid document next to it', `a: [\n--- # next\n${stringify(buildFlaggerCanaryFixture({}))}`],
  ])('reads a Canary from a file with %s', (_, text) =>
    expect(getMigratedConfig(migrateFromYaml(text)).deployment).toBe('web'),
  );

  test('reports the file and line of invalid YAML', () => {
    expect(migrateFromYaml('a: 1\n---\nkind: Rollout\nspec:\n\tx: 1\n').skipped).toEqual([
      { location: 'k8s/app.yaml:5', reason: expect.stringContaining('tabs') },
    ]);
  });

  test("keeps a manifest's expressions out of the workflow, and its markup out of the report", () => {
    const hostile = `\${{ secrets.ALL }}`;
    const object = buildArgoRolloutFixture(
      {},
      { ...buildSelectorAndTemplate('web', { image: hostile }), '`|<img src=x>': 1 },
    );
    const summary = renderMigrationSummary(
      migrateFromObjects({ ...object, metadata: { name: 'web', namespace: hostile } }),
    );

    expect(summary).toContain('deployment: web');
    expect(summary).not.toMatch(/secrets\.ALL|<img/);
  });

  test('truncates the migration summary below 1 MiB, after a complete release', () => {
    const [migration] = migrateFromObjects(buildFlaggerCanaryFixture({})).migrations;
    const summary = renderMigrationSummary({
      migrations: Array(20).fill({ ...migration, files: [{ path: 'a', text: 'a: b\n'.repeat(12_000) }] }),
      skipped: [],
    });

    expect(Buffer.byteLength(summary)).toBeLessThan(1024 * 1024);
    expect(summary).toMatch(/cutover script\.\n\n⚠️ The rest exceeds/);
  });
});
