import type { ActionRun } from '../harness/action.ts';
import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import type { UserResponse } from '../harness/traffic.ts';

const BAD_VERSION = '2.0-bad20';

export const buildPresetMetricsInput = (preset: string): string => `
- name: users
  preset: ${preset}
`;

const openShopUnderLoad = async (context: SuiteContext, namespace: string) => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  return openCase(context, { namespace, objects, rps: context.full ? 200 : 50 });
};

const listStepMetrics = (result: unknown): readonly unknown[] =>
  getArrayAtPath(result, 'steps').flatMap((step) => getArrayAtPath(step, 'metrics'));

const formatPresetMetricNames = (result: unknown): string =>
  [...new Set(listStepMetrics(result).map((metric) => getStringAtPath(metric, 'name')))]
    .filter((name) => name.startsWith('users: '))
    .sort()
    .join(', ');

/** Sums the canary requests that Traefik's counters showed over all steps. */
const sumAnalysedCanaryRequests = (result: unknown): number =>
  listStepMetrics(result)
    .filter((metric) => getStringAtPath(metric, 'name') === 'users: failures')
    .reduce<number>((sum, metric) => sum + getNumberAtPath(metric, 'requests', 'canary'), 0);

/** Checks the results of a release that was analysed with the Traefik preset, possibly along with other metrics. */
export const expectTraefikPresetResults = (
  { claims }: SuiteContext,
  { result }: ActionRun,
  answers: readonly UserResponse[],
): void => {
  const names = formatPresetMetricNames(result);
  claims.claim('the preset analyses failures and latency', names === 'users: failures, users: latency', names);
  const answered = answers.filter(({ version }) => version === '2.0').length;
  const counted = sumAnalysedCanaryRequests(result);
  claims.claim(
    "Traefik's counters show some canary requests, and no more than the new version served",
    counted > 0 && counted <= answered,
    `${counted} analysed, ${answered} served by the canary and the updated stable`,
  );
};

const runPresetPromotion = async (context: SuiteContext, namespace: string): Promise<void> => {
  const opened = await openShopUnderLoad(context, namespace);
  const image = buildImageRef('checkout', '2.0');
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, image, 'checkout'),
    metrics: buildPresetMetricsInput('traefik'),
  };
  const run = await runActionOnStack(context, inputs);
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectTraefikPresetResults(context, run, opened.traffic.answers);
  expectNoLostRequests(context, report);
  await expectStablePromoted(context, opened, 'checkout', image);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

const runAutoPresetRollback = async (context: SuiteContext, namespace: string): Promise<void> => {
  const opened = await openShopUnderLoad(context, namespace);
  const inputs = {
    ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', BAD_VERSION), 'checkout'),
    metrics: buildPresetMetricsInput('auto'),
    interval: '30s',
  };
  const run = await runActionOnStack(context, inputs);
  const report = await opened.traffic.end();

  expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const failedMetric = run.outputs['failed-metric'];
  context.claims.claim(
    "the failed-metric output names the preset's failures metric",
    failedMetric === 'users: failures',
    failedMetric,
  );
  const findings = getArrayAtPath(run.result, 'findings');
  const isPresetReported = findings.some(
    (finding) =>
      getStringAtPath(finding, 'rule') === 'preset-auto-selected' &&
      getStringAtPath(finding, 'message').includes('`traefik`'),
  );
  context.claims.claim('the report names the preset that `auto` selected', isPresetReported, findings);
  context.claims.note('failed canary requests', `${report.versions[BAD_VERSION]?.non2xx ?? 0}`);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const presetsSuite: E2eSuite = {
  name: 'presets',
  title: 'the Traefik preset, selected by name or by `auto`, promotes a good release and rolls back a bad one',
  runsAlone: false,
  releases: 3,
  run: async (context) => {
    for (let attempt = 1; attempt <= (context.full ? 5 : 1); attempt += 1) {
      await Promise.all([
        runPresetPromotion(context, `presets-good-${attempt}`),
        runAutoPresetRollback(context, `presets-bad-${attempt}`),
      ]);
    }
  },
};
