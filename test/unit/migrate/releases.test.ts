import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import { mergeSourceReadResults, readSourcesFromFile } from '../../../src/migrate/read/sources.ts';
import { convertAllReleases } from '../../../src/migrate/translate.ts';
import {
  canary,
  configOf,
  fromObjects,
  fromText,
  inputsOf,
  objectOf,
  ofArgo,
  ofFlagger,
  podsOf,
  REQUEST,
  ROUTED,
  rollout,
  rowsOf,
} from './translated.ts';

describe('a Canary', () => {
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
  ])('with %j becomes %j', (analysis, config) => expect(configOf(fromObjects(canary(analysis)))).toMatchObject(config));

  test.each([
    [
      { provider: 'gatewayapi:v1', service: { name: 'front' } },
      { route: 'httproute/front', service: 'front' },
    ],
    [{ provider: 'nginx', ingressRef: { name: 'public' } }, { route: 'nginx/public' }],
    [{ provider: 'smi:v1alpha3:osm' }, { route: 'trafficsplit/web', service: 'web-primary' }],
    [{ targetRef: { apiVersion: 'serving.knative.dev/v1', kind: 'Service', name: 'web' } }, { deployment: 'ksvc/web' }],
  ])('with %j is routed by %j', (spec, config) =>
    expect(configOf(fromObjects(canary({}, spec)))).toMatchObject(config),
  );

  test("has the controller's flags as its defaults", () => {
    const pods = podsOf('flagger', {
      name: 'flagger',
      args: ['-mesh-provider=contour', '-metrics-server=http://metrics:9090'],
    });
    const read = fromObjects(
      canary({ metrics: [{ name: 'request-success-rate' }] }, { provider: '' }),
      objectOf('apps/v1', 'Deployment', pods, 'flagger'),
    );

    expect(configOf(read)).toMatchObject({ route: 'httpproxy/web', prometheus: 'service://shop/metrics:9090' });
  });

  test('of a DaemonSet gives no files, and says why', () => {
    const read = fromObjects(canary({}, { targetRef: { kind: 'DaemonSet', name: 'web' } }));

    expect(renderMigrationSummary(read)).toMatch(/0 of 1 release.*cannot be converted.*DaemonSet/s);
  });

  test('names a value that a variable was to fill in', () => {
    expect(rowsOf(fromObjects(canary({ stepWeight: '$STEP' })), 'by-hand')).toContain('spec.analysis.stepWeight: ');
  });

  test.each([
    ['slack', 'slack-webhook'],
    ['msteams', 'teams-webhook'],
  ])('that alerts %s gets %s from a secret', (type, input) => {
    const read = fromObjects(
      canary({ alerts: [{ providerRef: { name: 'web' } }] }),
      ofFlagger('AlertProvider', { type }),
    );

    expect(inputsOf(read)[input]).toMatch(/secrets\.\w+_WEBHOOK/);
  });
});

describe('a Rollout', () => {
  const [wait, gate] = [{ pause: { duration: '2m' } }, { pause: {} }];
  const to = (setWeight: number) => ({ setWeight });
  const header = { setHeaderRoute: { name: 'a', match: [{ headerName: 'x-try', headerValue: { exact: 'yes' } }] } };

  test.each([
    [
      'adds pauses up, and passes what nothing holds',
      [to(5), to(10), wait, wait, to(100)],
      { weights: '10', interval: '4m' },
    ],
    [
      'keeps the approval of a weight that falls',
      [to(50), wait, to(20), gate],
      { steps: [{ weight: 50, approval: true }] },
    ],
    [
      'lets testers look first',
      [header, gate, to(20), wait],
      { preview: 'header x-try=yes', steps: [{ weight: 0, approval: true }, { weight: 20 }] },
    ],
    [
      'keeps an approval where no weight is held',
      [header, gate, to(100)],
      { steps: [{ weight: 0, approval: true }, { weight: 10 }] },
    ],
  ])('%s', (_, steps, config) => expect(configOf(fromObjects(rollout({ ...ROUTED, steps })))).toMatchObject(config));

  test('has its weights in percent of `maxTrafficWeight`', () => {
    const trafficRouting = { maxTrafficWeight: 1000, nginx: { stableIngresses: ['a', 'b'] } };

    expect(configOf(fromObjects(rollout({ trafficRouting, steps: [to(25), wait] })))).toMatchObject({
      weights: '2.5',
      route: ['nginx/a', 'nginx/b'],
    });
  });

  test.each([
    [{ scaleDownDelaySeconds: 300 }, { strategy: 'blue-green', 'keep-stable': '5m' }],
    [{ autoPromotionEnabled: false }, { steps: [{ weight: 0, approval: true }, { weight: 100 }] }],
  ])('with blue-green and %j becomes %j', (more, config) => {
    expect(
      configOf(fromObjects(rollout({}, { strategy: { blueGreen: { activeService: 'web', ...more } } }))),
    ).toMatchObject(config);
  });

  test('comes over with any steps, and never loses an approval in silence', () => {
    const step = fc.oneof(fc.constantFrom(0, 10, 50, 100).map(to), fc.constantFrom<object>(wait, gate, header));
    const holds = (steps: readonly object[], isRouted: boolean): void => {
      const read = fromObjects(rollout({ ...(isRouted ? ROUTED : {}), steps }));

      expect(read.migrations[0]?.files).toHaveLength(2);
      expect(JSON.stringify(configOf(read)).includes('approval') || rowsOf(read, 'by-hand').includes('reviewers')).toBe(
        steps.includes(gate),
      );
    };
    fc.assert(fc.property(fc.array(step, { maxLength: 6 }), fc.boolean(), holds), { numRuns: 150 });
  });

  test('that is a patch asks for what kustomize builds', () => {
    expect(rowsOf(fromObjects(ofArgo('Rollout', { replicas: 2 })), 'by-hand')).toContain('kustomize build');
  });
});

describe('files', () => {
  test('of two environments each use the template beside them, and get paths of their own', () => {
    const filesOf = (folder: string) =>
      [
        canary({ metrics: [{ name: 'm', templateRef: { name: 'web' } }] }),
        ofFlagger('MetricTemplate', { query: `max(${folder}{app="web"})` }),
      ].map((one) => readSourcesFromFile({ path: `${folder}/${one.kind}.yaml`, text: stringify(one) }));
    const { migrations } = convertAllReleases(
      mergeSourceReadResults(['staging', 'production'].flatMap(filesOf)),
      REQUEST,
    );

    expect(migrations.map(({ files }) => files[0])).toEqual([
      { path: '.github/canary/web.yml', text: expect.stringContaining('max(staging') },
      { path: '.github/canary/web_2.yml', text: expect.stringContaining('max(production') },
    ]);
  });

  test.each([
    ['a List in JSON', JSON.stringify({ kind: 'List', items: [canary({})] })],
    ['lines of Windows', `---\n${stringify(canary({}))}---\n`.replaceAll('\n', '\r\n')],
    ['a broken document beside it', `a: [\n--- # next\n${stringify(canary({}))}`],
  ])('are read with %s', (_, text) => expect(configOf(fromText(text)).deployment).toBe('web'));

  test('say where their YAML is wrong', () => {
    expect(fromText('a: 1\n---\nkind: Rollout\nspec:\n\tx: 1\n').skipped).toEqual([
      { place: 'k8s/app.yaml:5', why: expect.stringContaining('tabs') },
    ]);
  });

  test('put no expression into the workflow, and no markup into the report', () => {
    const hostile = `\${{ secrets.ALL }}`;
    const object = rollout({}, { ...podsOf('web', { image: hostile }), '`|<img src=x>': 1 });
    const summary = renderMigrationSummary(fromObjects({ ...object, metadata: { name: 'web', namespace: hostile } }));

    expect(summary).toContain('deployment: web');
    expect(summary).not.toMatch(/secrets\.ALL|<img/);
  });

  test('with more releases than a summary takes end with a whole one', () => {
    const [one] = fromObjects(canary({})).migrations;
    const summary = renderMigrationSummary({
      migrations: Array(20).fill({ ...one, files: [{ path: 'a', text: 'a: b\n'.repeat(12_000) }] }),
      skipped: [],
    });

    expect(Buffer.byteLength(summary)).toBeLessThan(1024 * 1024);
    expect(summary).toMatch(/cutover script\.\n\n⚠️ The rest exceeds/);
  });
});
