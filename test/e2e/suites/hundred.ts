import { freemem, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionRun, type Inputs, startAction } from '../harness/action.ts';
import { type AuditEvent, auditOf } from '../harness/audit.ts';
import { claimNoneLost, openCase } from '../harness/case.ts';
import { type KubeObject, textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { claimNothingLeft } from '../harness/remains.ts';
import { type Context, releaseInputs, type Shop } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { httpSender } from '../harness/traffic.ts';

const NAMESPACE = 'hundred';
const APPS = Array.from({ length: 100 }, (_, index) => `app${index}`);

/** Each would have a runner of its own. Here they share the cores with the cluster, so they start one after another. */
const APART_MS = 2_500;
/** Until all have held their weight together for more than a minute. */
const INTERVAL_S = 330;
const NEEDS_GIB = 12;
const LOCK_LASTS_S = 30;

const objectsOf = (name: string): readonly KubeObject[] => [
  deployment({ namespace: NAMESPACE, name, version: '1.0', replicas: 1 }),
  service(NAMESPACE, name),
  httpRoute(NAMESPACE, name, [
    { matches: [{ path: { type: 'PathPrefix', value: `/${name}` } }], backendRefs: [{ name, port: 80 }] },
  ]),
];

const inputsOf = (shop: Shop, name: string): Inputs => ({
  ...releaseInputs(shop, imageOf(name, '2.0'), name),
  route: `httproute/${name}`,
  weights: '50',
  interval: `${INTERVAL_S}s`,
  prometheus: '',
  metrics: '',
  comment: 'false',
  'commit-status': 'false',
});

/** Linux shares processors among sessions first: with one for each, the API server would get a hundredth of them. */
const release = ({ github }: Context, inputs: Inputs): Promise<ActionRun> =>
  startAction(inputs, github.url, null, {}, {}, { hasOwnSession: false }).done;

/** Seconds from each request to the next of the same run. */
const gapsOf = (events: readonly AuditEvent[]): readonly number[] =>
  [...Map.groupBy(events, ({ userAgent }) => userAgent).values()].flatMap((own) =>
    own.slice(1).map(({ at }, index) => (at - (own[index]?.at ?? at)) / 1000),
  );

const spread = (values: readonly number[]): string => {
  const sorted = values.toSorted((one, other) => one - other);
  const at = (share: number): string | undefined => sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1);
  return `median ${at(0.5)}, 99th percentile ${at(0.99)}, most ${at(1)}, of ${sorted.length}`;
};

const claimKept = ({ claims }: Context, runs: readonly ActionRun[], events: readonly AuditEvent[]): void => {
  const times = (key: string): readonly number[] =>
    runs.map(({ result }) => Date.parse(textAt(result, 'steps', 0, key)));
  const [starts, ends] = [times('startedAt'), times('endedAt')];
  const [from, to] = [Math.max(...ends) - INTERVAL_S * 1000, Math.min(...ends)];
  const seconds = (to - from) / 1000;
  claims.claim('all hold their weight at the same time', seconds >= 30, `for ${seconds.toFixed(0)} s`);
  const holding = events.filter(({ at }) => at >= from && at < to);
  const rates = [...Map.groupBy(holding, ({ userAgent }) => userAgent).values()].map(
    (own) => (own.length * 60) / seconds,
  );
  claims.claim(
    'each asks less than 60 times a minute then',
    rates.length === runs.length && Math.max(...rates) < 60,
    spread(rates),
  );
  claims.note('requests', `${events.length} in all, ${(holding.length / seconds).toFixed(0)} a second while all hold`);
  // The stack has no kubelet that the API server could ask for logs.
  const refused = events.filter(
    ({ status, subresource }) => status === 429 || (status >= 500 && subresource !== 'log'),
  );
  const kinds = [...Map.groupBy(refused, (one) => `${one.status} ${one.verb} ${one.subresource || one.resource}`)];
  claims.claim(
    'none is throttled or fails',
    refused.length === 0,
    kinds.map(([kind, all]) => `${all.length} of ${kind}`),
  );
  const renewals = gapsOf(
    events.filter(({ resource, verb, status }) => resource === 'leases' && verb !== 'get' && status < 300),
  );
  claims.claim(
    'no lock runs out; seconds between its writes',
    renewals.length > 0 && Math.max(...renewals) < LOCK_LASTS_S,
    spread(renewals),
  );
  claims.note(
    'seconds between two looks',
    spread(gapsOf(holding.filter(({ resource, verb }) => resource === 'httproutes' && verb === 'get'))),
  );
  const beyond = ends.map((end, index) => (end - (starts[index] ?? 0)) / 1000 - INTERVAL_S);
  claims.claim('no step is cut short; seconds beyond its interval', Math.min(...beyond) >= 0, spread(beyond));
};

const run = async (context: Context): Promise<void> => {
  const { claims, kube, stack } = context;
  if (freemem() < NEEDS_GIB * 2 ** 30) throw new Error(`${APPS.length} processes need ${NEEDS_GIB} GiB of free memory`);
  const sender = httpSender(`${NAMESPACE}.example`, '/app50');
  const { shop, before, traffic } = await openCase(context, {
    namespace: NAMESPACE,
    objects: APPS.flatMap(objectsOf),
    rps: 10,
    sender,
  });
  const runs = await Promise.all(
    APPS.map((name, index) => sleep(index * APART_MS).then(() => release(context, inputsOf(shop, name)))),
  );
  claimNoneLost(context, await traffic.end(), 'no request to the one with users is lost');
  const others = runs.filter(({ outputs }) => outputs['status'] !== 'promoted').map(({ outputs }) => outputs['reason']);
  const updated = (await kube.list(paths.deployments(NAMESPACE))).filter((one) =>
    textAt(one, 'spec', 'template', 'spec', 'containers', 0, 'image').endsWith(':2.0'),
  );
  claims.claim('all are promoted', others.length === 0 && updated.length === APPS.length, [updated.length, ...others]);
  claimKept(context, runs, auditOf(stack.auditLog, shop.user));
  claims.note('load of the machine over five minutes', loadavg()[1]);
  await claimNothingLeft(context, shop, before, NAMESPACE);
};

export const hundred: Suite = {
  name: 'hundred',
  title: '100 rollouts at once against one API server, a process each: requests, locks, and looks on time',
  alone: true,
  isOnlyByName: true,
  run,
};
