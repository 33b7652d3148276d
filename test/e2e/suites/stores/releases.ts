import { setTimeout as sleep } from 'node:timers/promises';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import { AWS_KEYS, buildProviderInputs } from '../../../sandbox/stores/usages.ts';
import { type ActionInputs, formatLogTail, startAction } from '../../harness/action.ts';
import { openCase } from '../../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../../harness/shop.ts';
import { createGatewayHttpSender } from '../../harness/traffic.ts';
import type { RequestSender } from '../../stack/senders.ts';
import type { NamespacedRequest, RealMetricsProvider } from './real.ts';

const RPS = 20;
const FLUSH_MS = 2_000;
/** Stable serves traffic this long before the release, so that it has one bucket that the analysis trusts. */
const STABLE_HISTORY_MS = 20_000;

const buildRealProviderInputs = ({ name, url }: RealMetricsProvider): ActionInputs => {
  if (name === 'victoriametrics') return { prometheus: url, metrics: ERRORS_METRIC };
  const { metrics = '', ...inputs } = buildProviderInputs(name, url, 'bucket: 10s\ndelay: 10s');
  // The target group is spelled out, because no controller creates TargetGroupBindings on the stack.
  return {
    ...inputs,
    metrics: metrics.replaceAll('{{target-group}}', 'targetgroup/{{deployment}}/{{namespace}}'),
    ...(name === 'cloudwatch' && { 'store-login': `aws endpoint=${url}` }),
  };
};

/** Creates a sender that records each response in `log`, as an access log would. */
const createLoggingSender = (namespace: string, log: NamespacedRequest[]): RequestSender => {
  const sender = createGatewayHttpSender(`${namespace}.example`);
  const send: RequestSender['send'] = async () => {
    const reply = await sender.send();
    if (reply.pod !== undefined)
      log.push({ namespace, at: Date.now(), pod: reply.pod, code: reply.code, latencyMs: 2 });
    return reply;
  };
  return { ...sender, send };
};

const runReleaseWithProvider = async (
  context: SuiteContext,
  provider: RealMetricsProvider,
  failurePercent: number,
  log: NamespacedRequest[],
): Promise<string> => {
  const [namespace, version] = [
    `${provider.name}-${failurePercent}`,
    failurePercent === 0 ? '2.0' : `2.0-bad${failurePercent}`,
  ];
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0', replicas: 2 }),
    buildHttpService(namespace, 'checkout'),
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
    ...buildShortReleaseInputs(shop, buildImageRef('checkout', version), 'checkout'),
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
    `${provider.version}: a release with ${failurePercent}% errors ends as ${expected}`,
    isAsExpected,
    isAsExpected ? run.outputs['reason'] : formatLogTail(run),
  );
  return `${failurePercent}% errors: ${run.outputs['status']} after ${Math.round((run.endedAt - run.startedAt) / 1000)} s, ${harmed} failed requests`;
};

/** Runs three releases concurrently, while their access log is shipped to the metrics provider. */
export const runProviderReleases = async (context: SuiteContext, provider: RealMetricsProvider): Promise<void> => {
  const log: NamespacedRequest[] = [];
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
