import type { ActionRun } from '../harness/action.ts';
import { claimNoneLost, claimPromoted, claimRestored, claimStatus, openCase, runAction } from '../harness/case.ts';
import { listAt, numberAt, textAt } from '../harness/json.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import type { Answered } from '../harness/traffic.ts';

const BAD_VERSION = '2.0-bad20';

export const presetMetrics = (preset: string): string => `
- name: users
  preset: ${preset}
`;

const openShopUnderLoad = async (context: Context, namespace: string) => {
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  return openCase(context, { namespace, objects, rps: context.full ? 200 : 50 });
};

const listStepMetrics = (result: unknown): readonly unknown[] =>
  listAt(result, 'steps').flatMap((step) => listAt(step, 'metrics'));

const formatPresetMetricNames = (result: unknown): string =>
  [...new Set(listStepMetrics(result).map((metric) => textAt(metric, 'name')))]
    .filter((name) => name.startsWith('users: '))
    .sort()
    .join(', ');

/** Sums the canary requests that Traefik's counters showed over all steps. */
const sumAnalysedCanaryRequests = (result: unknown): number =>
  listStepMetrics(result)
    .filter((metric) => textAt(metric, 'name') === 'users: failures')
    .reduce<number>((sum, metric) => sum + numberAt(metric, 'requests', 'canary'), 0);

/** Checks the results of a release that was analysed with the Traefik preset, possibly along with other metrics. */
export const claimByTraefik = ({ claims }: Context, { result }: ActionRun, answers: readonly Answered[]): void => {
  const names = formatPresetMetricNames(result);
  claims.claim('the preset judges failures and latency', names === 'users: failures, users: latency', names);
  const answered = answers.filter(({ version }) => version === '2.0').length;
  const counted = sumAnalysedCanaryRequests(result);
  claims.claim(
    "Traefik's counters show the canary's requests, and no others",
    counted > 0 && counted <= answered,
    `${counted} judged, ${answered} answered by the canary and the promoted version`,
  );
};

const runPresetPromotion = async (context: Context, namespace: string): Promise<void> => {
  const opened = await openShopUnderLoad(context, namespace);
  const image = imageOf('checkout', '2.0');
  const inputs = { ...releaseInputs(opened.shop, image, 'checkout'), metrics: presetMetrics('traefik') };
  const run = await runAction(context, inputs);
  const report = await opened.traffic.end();

  claimStatus(context, run, 'promoted', 'completed', 0);
  claimByTraefik(context, run, opened.traffic.answers);
  claimNoneLost(context, report);
  await claimPromoted(context, opened, 'checkout', image);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

const runAutoPresetRollback = async (context: Context, namespace: string): Promise<void> => {
  const opened = await openShopUnderLoad(context, namespace);
  const inputs = {
    ...releaseInputs(opened.shop, imageOf('checkout', BAD_VERSION), 'checkout'),
    metrics: presetMetrics('auto'),
    interval: '30s',
  };
  const run = await runAction(context, inputs);
  const report = await opened.traffic.end();

  claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const failedMetric = run.outputs['failed-metric'];
  context.claims.claim('the failed metric is that of the preset', failedMetric === 'users: failures', failedMetric);
  const findings = listAt(run.result, 'findings');
  const isPresetReported = findings.some(
    (finding) => textAt(finding, 'rule') === 'preset-auto-selected' && textAt(finding, 'message').includes('`traefik`'),
  );
  context.claims.claim('the report says what `auto` found', isPresetReported, findings);
  context.claims.note('requests harmed', `${report.versions[BAD_VERSION]?.non2xx ?? 0}`);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const presets: Suite = {
  name: 'presets',
  title: "Traefik's own counters, by name and found by `auto`, promote a good release and roll a bad one back",
  alone: false,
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
