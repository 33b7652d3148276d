import type { ActionRun } from '../harness/action.ts';
import { claimNoneLost, claimPromoted, claimRestored, claimStatus, openCase, runAction } from '../harness/case.ts';
import { listAt, numberAt, textAt } from '../harness/json.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import type { Answered } from '../harness/traffic.ts';

const BAD = '2.0-bad20';

export const presetMetrics = (preset: string): string => `
- name: users
  preset: ${preset}
`;

const openOne = async (context: Context, namespace: string) => {
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  return openCase(context, { namespace, objects, rps: context.full ? 200 : 50 });
};

const metricsOf = (result: unknown): readonly unknown[] =>
  listAt(result, 'steps').flatMap((step) => listAt(step, 'metrics'));

const namesOf = (result: unknown): string =>
  [...new Set(metricsOf(result).map((metric) => textAt(metric, 'name')))]
    .filter((name) => name.startsWith('users: '))
    .sort()
    .join(', ');

/** Canary requests that the counters of Traefik showed in all steps. */
const countedOf = (result: unknown): number =>
  metricsOf(result)
    .filter((metric) => textAt(metric, 'name') === 'users: failures')
    .reduce<number>((sum, metric) => sum + numberAt(metric, 'requests', 'canary'), 0);

/** Of a release that was judged by the preset for Traefik, perhaps beside others. */
export const claimByTraefik = ({ claims }: Context, { result }: ActionRun, answers: readonly Answered[]): void => {
  const names = namesOf(result);
  claims.claim('the preset judges failures and latency', names === 'users: failures, users: latency', names);
  const answered = answers.filter(({ version }) => version === '2.0').length;
  const counted = countedOf(result);
  claims.claim(
    "Traefik's counters show the canary's requests, and no others",
    counted > 0 && counted <= answered,
    `${counted} judged, ${answered} answered by the canary and the promoted version`,
  );
};

const good = async (context: Context, namespace: string): Promise<void> => {
  const opened = await openOne(context, namespace);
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

const bad = async (context: Context, namespace: string): Promise<void> => {
  const opened = await openOne(context, namespace);
  const inputs = {
    ...releaseInputs(opened.shop, imageOf('checkout', BAD), 'checkout'),
    metrics: presetMetrics('auto'),
    interval: '30s',
  };
  const run = await runAction(context, inputs);
  const report = await opened.traffic.end();

  claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
  const failed = run.outputs['failed-metric'];
  context.claims.claim('the failed metric is that of the preset', failed === 'users: failures', failed);
  const findings = listAt(run.result, 'findings');
  const told = findings.some(
    (one) => textAt(one, 'rule') === 'preset-auto-selected' && textAt(one, 'message').includes('`traefik`'),
  );
  context.claims.claim('the report says what `auto` found', told, findings);
  context.claims.note('requests harmed', `${report.versions[BAD]?.non2xx ?? 0}`);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
};

export const presets: Suite = {
  name: 'presets',
  title: "Traefik's own counters, by name and found by `auto`, promote a good release and roll a bad one back",
  alone: false,
  releases: 3,
  run: async (context) => {
    for (let turn = 1; turn <= (context.full ? 5 : 1); turn += 1) {
      await Promise.all([good(context, `presets-good-${turn}`), bad(context, `presets-bad-${turn}`)]);
    }
  },
};
