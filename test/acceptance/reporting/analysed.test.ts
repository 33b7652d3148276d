// A green run says whether it analysed anything, and `require-analysis` insists on it.
import { expect, test } from 'vitest';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { expectEndedAs } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, inShop, type ReleaseRun } from '../harness/shop.ts';
import { inTeam } from '../harness/team.ts';

const GATE = { until: 'verdict' };
const REQUIRED = { 'require-analysis': 'true' };
const ANALYSED = { metrics: ERRORS_METRIC, interval: '10s' };

const listNotices = ({ annotations }: ReleaseRun) =>
  annotations.filter((each) => JSON.stringify(each).includes('Not analysed'));

const expectNotAnalysed = (release: ReleaseRun, cause: string): void => {
  expect([release.code, release.outputs['analysed'], release.result.notAnalysedCause], release.stdout).toEqual([
    0,
    'false',
    cause,
  ]);
  expect(release.summary.split('\n')[0]).toContain('not analysed');
  expect(listNotices(release)).toHaveLength(1);
};

test(
  'an analysed release and its re-run have no notice',
  inShop({ rps: 20 }, async (shop) => {
    const release = await shop.release({ ...ANALYSED, ...REQUIRED });
    const rerun = await shop.release({ ...ANALYSED, ...REQUIRED });

    expect(release.outputs).toMatchObject({ status: 'promoted', analysed: 'true' });
    expect(rerun.result).toMatchObject({ status: 'unchanged', notAnalysedCause: 'pods-unchanged' });
    expect([release, rerun].flatMap(listNotices)).toEqual([]);
  }),
);

test.each([
  ['no-metrics', {}],
  ['dry-run', { ...ANALYSED, mode: 'dry-run' }],
  ['first-release', { deployment: 'invoices', image: 'registry.example/invoices:1' }],
])('a gate that passes with the cause %s says so, and fails with `require-analysis`', (cause, inputs) =>
  inShop({ rps: 20 }, async (shop) => {
    expectNotAnalysed(await shop.release({ ...GATE, ...inputs }), cause);
    expectFinding(await shop.release({ ...GATE, ...inputs, ...REQUIRED }), 'analysis-required', 'error');
    expectEndedAs(await shop.release({ ...GATE, ...inputs, ...REQUIRED, 'skip-analysis': 'true' }), 'passed');
  })(),
);

test(
  'a canary without data is rolled back with `require-analysis`, despite `on-no-data: ignore`',
  inShop({}, async (shop) => {
    const inputs = { metrics: '- { preset: logs, on-no-data: ignore }' };

    expect((await shop.release({ ...inputs, ...REQUIRED })).result).toMatchObject({
      status: 'rolled-back',
      reasonCode: 'metric-no-data',
    });
    expectNotAnalysed(await shop.release(inputs), 'no-data');
  }),
);

test.each([
  { deployment: 'chekout', image: 'registry.example/other:1' },
  { deployment: 'payment' },
  { namespace: 'shpo' },
  { namespace: 'default' },
  { namespace: 'production' },
])('a gate with %o is rejected, because the app exists', (typo) =>
  inShop({}, async (shop) => {
    expectFinding(await shop.release({ ...GATE, ...typo }), 'not-a-first-release', 'error');
    expectNotAnalysed(await shop.release({ ...GATE, ...typo, allow: 'not-a-first-release' }), 'first-release');
  })(),
);

test(
  'a version that another step has deployed is pointed out, and so is its failed canary',
  inShop({ rps: 20 }, async (shop) => {
    shop.cluster.apply(buildShopObjects({ image: GOOD_IMAGE }));
    expectNotAnalysed(await shop.release(), 'already-deployed');

    const gate = { ...GATE, ...ANALYSED, image: BAD_IMAGE };
    expect((await shop.release(gate)).outputs).toMatchObject({ status: 'rolled-back', analysed: 'true' });
    await waitMs(5_000);
    shop.cluster.apply(buildShopObjects({ image: BAD_IMAGE }));
    expectNotAnalysed(await shop.release(gate), 'already-failed');
  }),
);

test('a service that changes beside an analysed one is named', () => {
  const build = (tag: string) => [...buildRoutedService('web', tag), ...buildRoutedService('api', tag)];
  return inTeam({ tool: 'apply', installed: build('1'), inputs: { deployment: 'web', ...ANALYSED } }, async (team) => {
    const release = await team.deploy(build('2'));

    expect(release.summary.split('\n')[0]).toContain('not analysed: api');
    expect(listNotices(release)).toHaveLength(1);
  });
});

test('the revert of a change that failed its gate has no notice', () => {
  const installed = buildRoutedService('web', '1');
  return inTeam({ tool: 'apply', installed, inputs: { deployment: 'web', ...GATE } }, async (team) => {
    expectEndedAs(await team.deploy(buildRoutedService('web', '2-crash')), 'rolled-back');

    expect(listNotices(await team.deploy(installed))).toEqual([]);
  });
});
