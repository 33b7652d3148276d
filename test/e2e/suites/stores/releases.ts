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
/** Until stable has a bucket that is trusted. */
const PAST_MS = 20_000;

const inputsOf = ({ name, url }: Real): Inputs => {
  if (name === 'victoriametrics') return { prometheus: url, metrics: ERRORS_METRIC };
  const { metrics = '', ...inputs } = storeInputs(name, url, 'bucket: 10s\ndelay: 10s');
  // No controller makes TargetGroupBindings here.
  return {
    ...inputs,
    metrics: metrics.replaceAll('{{target-group}}', 'targetgroup/{{deployment}}/{{namespace}}'),
    ...(name === 'cloudwatch' && { 'store-login': `aws endpoint=${url}` }),
  };
};

/** It writes the access log. */
const logging = (namespace: string, log: Served[]): Sender => {
  const sender = httpSender(`${namespace}.example`);
  const send: Sender['send'] = async () => {
    const reply = await sender.send();
    if (reply.pod !== undefined)
      log.push({ namespace, at: Date.now(), pod: reply.pod, code: reply.code, latencyMs: 2 });
    return reply;
  };
  return { ...sender, send };
};

const release = async (context: Context, real: Real, percent: number, log: Served[]): Promise<string> => {
  const [namespace, version] = [`${real.name}-${percent}`, percent === 0 ? '2.0' : `2.0-bad${percent}`];
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    deployment({ namespace, name: 'checkout', version: '1.0', replicas: 2 }),
    service(namespace, 'checkout'),
    route,
  ];
  const { shop, traffic } = await openCase(context, { namespace, objects, rps: RPS, sender: logging(namespace, log) });
  await sleep(PAST_MS);
  const inputs = {
    ...releaseInputs(shop, imageOf('checkout', version), 'checkout'),
    ...inputsOf(real),
    scrape: 'off',
    weights: '20, 30',
    interval: '60s',
  };
  const run = await startAction(inputs, context.github.url, null, AWS_KEYS).done;
  const harmed = (await traffic.end()).versions[version]?.non2xx ?? 0;
  const [ended, expected] = [
    `${run.outputs['status']} ${run.outputs['reason-code']}`,
    percent === 0 ? 'promoted completed' : 'rolled-back metric-failed',
  ];
  const isRight = ended === expected && !run.log.includes('was not analysed');
  context.claims.claim(
    `${real.version}: a release that fails ${percent} % ends as ${expected}`,
    isRight,
    isRight ? run.outputs['reason'] : tailOf(run),
  );
  return `${percent} %: ${run.outputs['status']} after ${Math.round((run.endedAt - run.startedAt) / 1000)} s, ${harmed} harmed`;
};

/** Three releases side by side, while an agent ships what their pods answered. */
export const tryReleases = async (context: Context, real: Real): Promise<void> => {
  const log: Served[] = [];
  let isOver = false;
  const ship = async (): Promise<void> => {
    while (!isOver) await Promise.all([sleep(FLUSH_MS), log.length > 0 && real.add(log.splice(0))]);
  };
  const all = Promise.all([0, 5, 50].map((percent) => release(context, real, percent, log))).finally(() => {
    isOver = true;
  });
  const [ends] = await Promise.all([all, ship()]);
  context.claims.note(`releases on ${real.version}`, ends.join('; '));
};
