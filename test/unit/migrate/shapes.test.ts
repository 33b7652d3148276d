import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { isMap, parseAllDocuments, visit } from 'yaml';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import { readSourcesFromFile } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import {
  formatMigrationRows,
  getMigratedConfig,
  getMigratedInputs,
  migrateFromYaml,
  TEST_MIGRATION_REQUEST,
} from './fixtures.ts';

const SHAPES_FOLDER = `${import.meta.dirname}/shapes`;
const readShapeFile = (name: string): string => readFileSync(`${SHAPES_FOLDER}/${name}.yaml`, 'utf8');
const migrateShape = (name: string) => migrateFromYaml(readShapeFile(name));

describe('migrating manifests modelled on public ones', () => {
  test('converts an older Canary that uses `threshold`, overshoots `maxWeight` and names no router', () => {
    const result = migrateShape('older-flagger');

    expect(getMigratedConfig(result)).toEqual({
      deployment: 'prices',
      service: 'prices',
      weights: '20, 40, 60',
      interval: '45s',
      metrics: [{ preset: 'auto', ceiling: '0.5%' }],
      'ready-timeout': '1m30s',
    });
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/spec.provider: .*-mesh-provider/);
    expect(formatMigrationRows(result, 'lost')).toMatch(/^k8s\/app.yaml:20 spec.canaryAnalysis.metrics\[1\].threshold/);
  });

  test('converts an A/B test with its cookie and a MetricTemplate from another namespace', async () => {
    const result = migrateShape('chosen-users');

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'virtualservice/basket',
      match: 'cookie plan=beta',
      weights: '0, 10',
      interval: '3m',
      prometheus: 'service://mesh/metrics:9090',
      metrics: [
        {
          failures: 'istio_requests_total{destination_workload="{{deployment}}", response_code=~"5.."}',
          ceiling: '2%',
        },
      ],
    });
    await expect(renderMigrationSummary(result)).toMatchFileSnapshot('chosen-users.golden.md');
  });

  test('converts iterations without a router to a selector switch, and a plain curl to a check', () => {
    const result = migrateShape('without-a-router');

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'selector',
      interval: '6m',
      'keep-stable': '6m',
      checks: [{ path: '/health', body: 'ok' }],
      prometheus: 'service://metrics/store:8481/select/0/prometheus',
      metrics: [
        { query: 'max(memory_mib{id=~"/{{namespace}}/({{pods}})/app"})', max: 512, every: '2m', 'failed-checks': 2 },
      ],
    });
    expect(formatMigrationRows(result, 'by-hand')).toContain(':13 spec.autoscalerRef.primaryScalerReplicas');
  });

  test('skips an unrendered Helm template, and suggests `helm template`', () => {
    expect(migrateShape('chart')).toEqual({
      migrations: [],
      skipped: [{ location: 'k8s/app.yaml:2', reason: expect.stringContaining('helm template') }],
    });
  });

  test('reports a step that wrong indentation left empty, and converts no metrics from it', () => {
    const result = migrateShape('empty-step');

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'openshiftroute/search',
      steps: [
        { weight: 15, interval: '1m30s' },
        { weight: 60, approval: true },
      ],
    });
    expect(getMigratedConfig(result).metrics).toBeUndefined();
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:19 \S+analysis: This step is empty/);
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:20 \S+templates: /);
  });

  test('converts an experiment to a step of the same duration, analysed with `preset: auto`', () => {
    const result = migrateShape('experiment');

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'replicas',
      weights: '25',
      interval: '5m',
      metrics: [{ preset: 'auto' }],
    });
    expect(formatMigrationRows(result, 'lost')).toMatch(/:13 \S+experiment/);
    expect(result.skipped.map(({ location }) => location)).toEqual(['k8s/app.yaml:23']);
  });

  test('follows `workloadRef` to the Deployment in another document, and uses its image', () => {
    const result = migrateShape('workload-ref');

    expect(getMigratedConfig(result)).toMatchObject({ deployment: 'stock', weights: '25', interval: '2m' });
    expect(getMigratedInputs(result).image).toMatch(/^registry.example\/stock:\$/);
    expect(formatMigrationRows(result, 'by-hand')).toContain(':14 spec.replicas');
  });

  test('replaces a query that selects the canary by an unknown label with `preset: auto`', () => {
    const result = migrateShape('blind-query');

    expect(getMigratedConfig(result)).toMatchObject({
      metrics: [{ preset: 'auto' }],
      prometheus: 'service://monitoring/metrics:80',
    });
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:19 spec.metrics\[0\]: .*\{\{pods\}\}/);
  });

  test("releases the Deployment that k8s-deploy promotes, if that is not the canary step's", () => {
    const text = readShapeFile('three-jobs').replaceAll('{ manifests: ./k8s/,', '{ manifests: live.yaml,');
    const live = text.split('---')[1]?.replace('name: till', 'name: live') ?? '';
    const files = [
      { path: 'k8s/app.yaml', text },
      { path: 'live.yaml', text: live },
    ];
    const sources = files.flatMap((file) => readSourcesFromFile(file).sources);
    const result = convertAllReleases({ sources, skipped: [] }, TEST_MIGRATION_REQUEST);

    expect([getMigratedConfig(result).deployment, getMigratedInputs(result).manifest]).toEqual(['live', 'live.yaml']);
    expect(formatMigrationRows(result, 'by-hand')).toContain('jobs.end.steps[0]');
  });

  test("converts an OpenKruise Rollout, not mistaking it for Argo's, with one header and one router", () => {
    const result = migrateShape('kruise');

    expect(getMigratedConfig(result)).toMatchObject({
      route: 'nginx/media',
      match: 'header x-staff=yes',
      steps: [
        { weight: 0, approval: true },
        { weight: 30, interval: '2m' },
      ],
    });
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:12 \S+matches\[1\]/);
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:19 .*`nginx`/);
  });

  test('converts three k8s-deploy jobs to one release with an approval', () => {
    const result = migrateShape('three-jobs');

    expect(result.migrations).toHaveLength(1);
    expect(getMigratedConfig(result)).toEqual({
      deployment: 'till',
      allow: 'rounding',
      route: 'replicas',
      steps: [{ weight: 25, interval: '1m', approval: true }],
      'ready-timeout': '3m',
    });
    expect(getMigratedInputs(result)).toMatchObject({
      image: `registry.example/till:\${{ github.sha }}`,
      manifest: 'k8s/app.yaml',
      namespace: 'shop',
    });
  });

  test("recognises another project's Canary kind, and a canary strategy set on a plain Deployment", () => {
    const result = migrateShape('look-alikes');

    expect(result.skipped).toEqual([{ location: 'k8s/app.yaml:12', reason: expect.stringContaining('flanksource') }]);
    expect(formatMigrationRows(result, 'by-hand')).toMatch(/:10 spec.strategy.type: .*Deployment/);
  });
});

describe.each(
  readdirSync(SHAPES_FOLDER)
    .map((file) => file.replace('.yaml', ''))
    .filter((name) => name !== 'chart'),
)('the sample manifest %s', (name) => {
  test('generates a workflow and a config file that the config parser accepts', () => {
    const result = migrateShape(name);
    const evaluateExpressions = (text: unknown): string =>
      String(text).replace(/\$\{\{.*?\}\}/g, (expression) =>
        expression.includes('URL') ? 'https://metrics.example' : 'abc',
      );
    const inputs = Object.fromEntries(
      Object.entries(getMigratedInputs(result)).map(([key, text]) => [key, evaluateExpressions(text)]),
    );
    const readManifestFile = () => ({ kind: 'read', text: readShapeFile(name).split('---').at(-1) ?? '' }) as const;

    expect(
      parseConfigToSpec(
        {
          inputs,
          unknownInputs: [],
          file: result.migrations[0]?.files[0] ?? null,
          readWorkspaceFile: readManifestFile,
        },
        ADAPTER_CATALOG,
      ),
    ).toHaveProperty('spec');
  });

  test('reports an unknown field at any depth of the source manifest', () => {
    const documents = parseAllDocuments(readShapeFile(name));
    for (const document of documents) visit(document, (_, node) => void (isMap(node) && node.set('novelty', 'x')));
    const rows = migrateFromYaml(documents.map(String).join('')).migrations.flatMap((migration) => migration.rows);
    const reportedFields = rows
      .filter(({ status, isRemark }) => status !== 'carried' && !isRemark)
      .map(({ field }) => field);
    const listLeafPaths = (value: unknown, path: string): readonly string[] =>
      typeof value === 'object' && value !== null
        ? Object.entries(value).flatMap(([key, part]) => listLeafPaths(part, `${path}${key}.`))
        : [path];
    // `templateVariables` is excluded, because its keys are chosen by the user.
    const addedFields = [...new Set(rows.map(({ field }) => field.source))].flatMap((source) =>
      listLeafPaths(source.content, '')
        .filter((path) => /(?:^spec|\.with)\.(?!.*templateVariables).*novelty/.test(path))
        .map((path) => ({ source, path })),
    );
    const unreported = addedFields.filter(
      ({ source, path }) =>
        !reportedFields.some((field) => field.source === source && path.startsWith(`${field.path.join('.')}.`)),
    );

    expect(addedFields).not.toEqual([]);
    expect(unreported.map(({ path }) => path)).toEqual([]);
  });
});
