import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { isMap, parseAllDocuments, visit } from 'yaml';
import { ADAPTER_CATALOG } from '../../../src/bootstrap/configure.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import { configOf, fromText, inputsOf, rowsOf } from './translated.ts';

const FOLDER = `${import.meta.dirname}/shapes`;
const textOf = (name: string): string => readFileSync(`${FOLDER}/${name}.yaml`, 'utf8');
const shape = (name: string) => fromText(textOf(name));

describe('shapes of public manifests', () => {
  test('an older Canary has its limits in `threshold`, passes `maxWeight`, and does not tell its router', () => {
    const read = shape('older-flagger');

    expect(configOf(read)).toEqual({
      deployment: 'prices',
      service: 'prices',
      weights: '20, 40, 60',
      interval: '45s',
      metrics: [{ preset: 'auto', ceiling: '0.5%' }],
      'ready-timeout': '1m30s',
    });
    expect(rowsOf(read, 'by-hand')).toMatch(/spec.provider: .*-mesh-provider/);
    expect(rowsOf(read, 'lost')).toMatch(/^k8s\/app.yaml:20 spec.canaryAnalysis.metrics\[1\].threshold/);
  });

  test('an A/B test keeps its cookie, and the template of another namespace', async () => {
    const read = shape('chosen-users');

    expect(configOf(read)).toMatchObject({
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
    await expect(renderMigrationSummary(read)).toMatchFileSnapshot('chosen-users.golden.md');
  });

  test('iterations without a router become a selector switch, and a plain curl a check', () => {
    const read = shape('without-a-router');

    expect(configOf(read)).toMatchObject({
      route: 'selector',
      interval: '6m',
      'keep-stable': '6m',
      checks: [{ path: '/health', body: 'ok' }],
      prometheus: 'service://metrics/store:8481/select/0/prometheus',
      metrics: [
        { query: 'max(memory_mib{id=~"/{{namespace}}/({{pods}})/app"})', max: 512, every: '2m', 'failed-checks': 2 },
      ],
    });
    expect(rowsOf(read, 'by-hand')).toContain(':13 spec.autoscalerRef.primaryScalerReplicas');
  });

  test('the template of a chart has to be rendered first', () => {
    expect(shape('chart')).toEqual({
      migrations: [],
      skipped: [{ place: 'k8s/app.yaml:2', why: expect.stringContaining('helm template') }],
    });
  });

  test('a step whose content is indented too little is named, and judges nothing', () => {
    const read = shape('empty-step');

    expect(configOf(read)).toMatchObject({
      route: 'openshiftroute/search',
      steps: [
        { weight: 15, interval: '1m30s' },
        { weight: 60, approval: true },
      ],
    });
    expect(configOf(read).metrics).toBeUndefined();
    expect(rowsOf(read, 'by-hand')).toMatch(/:19 \S+analysis: This step is empty/);
    expect(rowsOf(read, 'by-hand')).toMatch(/:20 \S+templates: /);
  });

  test('an experiment gives its time to the step, and a preset judges in its place', () => {
    const read = shape('experiment');

    expect(configOf(read)).toMatchObject({
      route: 'replicas',
      weights: '25',
      interval: '5m',
      metrics: [{ preset: 'auto' }],
    });
    expect(rowsOf(read, 'lost')).toMatch(/:13 \S+experiment/);
    expect(read.skipped.map(({ place }) => place)).toEqual(['k8s/app.yaml:23']);
  });

  test('a reference releases the Deployment of the other document, with its image', () => {
    const read = shape('workload-ref');

    expect(configOf(read)).toMatchObject({ deployment: 'stock', weights: '25', interval: '2m' });
    expect(inputsOf(read).image).toMatch(/^registry.example\/stock:\$/);
    expect(rowsOf(read, 'by-hand')).toContain(':14 spec.replicas');
  });

  test('a query that cannot tell the versions apart is left out, and the release is still judged', () => {
    const read = shape('blind-query');

    expect(configOf(read)).toMatchObject({
      metrics: [{ preset: 'auto' }],
      prometheus: 'service://monitoring/metrics:80',
    });
    expect(rowsOf(read, 'by-hand')).toMatch(/:19 spec.metrics\[0\]: .*measure both together/);
  });

  test("an indented Rollout of OpenKruise is not taken for Argo's, and keeps one header and one router", () => {
    const read = shape('kruise');

    expect(configOf(read)).toMatchObject({
      route: 'nginx/media',
      match: 'header x-staff=yes',
      steps: [
        { weight: 0, approval: true },
        { weight: 30, interval: '2m' },
      ],
    });
    expect(rowsOf(read, 'by-hand')).toMatch(/:12 \S+matches\[1\]/);
    expect(rowsOf(read, 'by-hand')).toMatch(/:19 .*`nginx`/);
  });

  test('three jobs of k8s-deploy are one release with an approval', () => {
    const read = shape('three-jobs');

    expect(read.migrations).toHaveLength(1);
    expect(configOf(read)).toEqual({
      deployment: 'till',
      allow: 'rounding',
      route: 'replicas',
      steps: [{ weight: 25, interval: '1m', approval: true }],
      'ready-timeout': '3m',
    });
    expect(inputsOf(read)).toMatchObject({
      image: `registry.example/till:\${{ github.sha }}`,
      manifest: 'k8s/app.yaml',
      namespace: 'shop',
    });
  });

  test("another project's Canary and a Deployment's strategy are told for what they are", () => {
    const read = shape('look-alikes');

    expect(read.skipped).toEqual([{ place: 'k8s/app.yaml:12', why: expect.stringContaining('flanksource') }]);
    expect(rowsOf(read, 'by-hand')).toMatch(/:10 spec.strategy.type: .*Deployment/);
  });
});

describe.each(
  readdirSync(FOLDER)
    .map((file) => file.replace('.yaml', ''))
    .filter((name) => name !== 'chart'),
)('%s', (name) => {
  test('gives files that a release accepts', () => {
    const read = shape(name);
    const run = (text: unknown): string =>
      String(text).replace(/\$\{\{.*?\}\}/g, (found) => (found.includes('URL') ? 'https://metrics.example' : 'abc'));
    const inputs = Object.fromEntries(Object.entries(inputsOf(read)).map(([key, text]) => [key, run(text)]));
    const workspaceFile = () => ({ kind: 'read', text: textOf(name).split('---').at(-1) ?? '' }) as const;

    expect(
      parseConfigToSpec(
        { inputs, unknownInputs: [], file: read.migrations[0]?.files[0] ?? null, readWorkspaceFile: workspaceFile },
        ADAPTER_CATALOG,
      ),
    ).toHaveProperty('spec');
  });

  test('tells of a field that nobody knows, wherever it stands', () => {
    const documents = parseAllDocuments(textOf(name));
    for (const document of documents) visit(document, (_, node) => void (isMap(node) && node.set('novelty', 'x')));
    const rows = fromText(documents.map(String).join('')).migrations.flatMap((one) => one.rows);
    const printed = rows.filter(({ fate, isRemark }) => fate !== 'carried' && !isRemark).map(({ field }) => field);
    const pathsIn = (value: unknown, path: string): readonly string[] =>
      typeof value === 'object' && value !== null
        ? Object.entries(value).flatMap(([key, part]) => pathsIn(part, `${path}${key}.`))
        : [path];
    // Names of variables are the user's own.
    const added = [...new Set(rows.map(({ field }) => field.source))].flatMap((source) =>
      pathsIn(source.content, '')
        .filter((path) => /(?:^spec|\.with)\.(?!.*templateVariables).*novelty/.test(path))
        .map((path) => ({ source, path })),
    );
    const unreported = added.filter(
      ({ source, path }) =>
        !printed.some((field) => field.source === source && path.startsWith(`${field.path.join('.')}.`)),
    );

    expect(added).not.toEqual([]);
    expect(unreported.map(({ path }) => path)).toEqual([]);
  });
});
