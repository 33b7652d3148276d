import { setTimeout as sleep } from 'node:timers/promises';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import { AWS_KEYS, storeInputs } from '../../../sandbox/stores/usages.ts';
import { type Inputs, startAction, tailOf } from '../../harness/action.ts';
import { openCase } from '../../harness/case.ts';
import { deployment, httpRoute, imageOf, service } from '../../harness/objects.ts';
import { type Context, releaseInputs } from '../../harness/shop.ts';
import { httpSender } from '../../harness/traffic.ts';
import type { Sender } from '../../stack/senders.ts';
import type { Real, Served } from './real.ts';

const RPS = 20;
const FLUSH_MS = 2_000;
/** Stable serves traffic this long before the release, so that it has one bucket that the analysis trusts. */
const STABLE_HISTORY_MS = 20_000;

const buildRealProviderInputs = ({ name, url }: Real): Inputs => {
  if (name === 'victoriametrics') return { prometheus: url, metrics: ERRORS_METRIC };
  const { metrics = '', ...inputs } = storeInputs(name, url, 'bucket: 10s\ndelay: 10s');
  // The target group is spelled out, because no controller creates TargetGroupBindings on the stack.
  return {
    ...inputs,
    metrics: metrics.replaceAll('{{target-group}}', 'targetgroup/{{deployment}}/{{namespace}}'),
    ...(name === 'cloudwatch' && { 'store-login': `aws endpoint=${url}` }),
  };
};

/** Creates a sender that records each response in `log`, as an access log would. */
const createLoggingSender = (namespace: string, log: Served[]): Sender => {
  const sender = httpSender(`${namespace}.example`);
  const send: Sender['send'] = async () => {
    const reply = await sender.send();
    if (reply.pod !== undefined)
      log.push({ namespace, at: Date.now(), pod: reply.pod, code: reply.code, latencyMs: 2 });
    return reply;
  };
  return { ...sender, send };
};

const runReleaseWithProvider = async (
  context: Context,
  provider: Real,
  failurePercent: number,
  log: Served[],
): Promise<string> => {
  const [namespace, version] = [
    `${provider.name}-${failurePercent}`,
    failurePercent === 0 ? '2.0' : `2.0-bad${failurePercent}`,
  ];
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    deployment({ namespace, name: 'checkout', version: '1.0', replicas: 2 }),
    service(namespace, 'checkout'),
    route,
  ];
  const { shop, traffic } = await openCase(context, {
    namespace,
    objects,
    rps: RPS,
    sender: createLoggingSender(namespace, log),
  });
  await sleep(STABLE_HISTORY_MS);
  const inputs = {
    ...releaseInputs(shop, imageOf('checkout', version), 'checkout'),
    ...buildRealProviderInputs(provider),
    scrape: 'off',
    weights: '20, 30',
    interval: '60s',
  };
  const run = await startAction(inputs, context.github.url, null, AWS_KEYS).done;
  const harmed = (await traffic.end()).versions[version]?.non2xx ?? 0;
  const [actual, expected] = [
    `${run.outputs['status']} ${run.outputs['reason-code']}`,
    failurePercent === 0 ? 'promoted completed' : 'rolled-back metric-failed',
  ];
  const isAsExpected = actual === expected && !run.log.includes('was not analysed');
  context.claims.claim(
    `${provider.version}: a release that fails ${failurePercent} % ends as ${expected}`,
    isAsExpected,
    isAsExpected ? run.outputs['reason'] : tailOf(run),
  );
  return `${failurePercent} %: ${run.outputs['status']} after ${Math.round((run.endedAt - run.startedAt) / 1000)} s, ${harmed} harmed`;
};

/** Runs three releases concurrently, while their access log is shipped to the metrics provider. */
export const tryReleases = async (context: Context, provider: Real): Promise<void> => {
  const log: Served[] = [];
  let isOver = false;
  const shipAccessLog = async (): Promise<void> => {
    while (!isOver) await Promise.all([sleep(FLUSH_MS), log.length > 0 && provider.add(log.splice(0))]);
  };
  const releases = Promise.all(
    [0, 5, 50].map((failurePercent) => runReleaseWithProvider(context, provider, failurePercent, log)),
  ).finally(() => {
    isOver = true;
  });
  const [summaries] = await Promise.all([releases, shipAccessLog()]);
  context.claims.note(`releases on ${provider.version}`, summaries.join('; '));
};
