import { freemem, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import { type AuditEvent, readAuditEvents } from '../harness/audit.ts';
import { expectNoLostRequests, openCase } from '../harness/case.ts';
import { getStringAtPath, type KubeObject } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { expectNoLeftoverObjects } from '../harness/leftovers.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type E2eShop, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { createGatewayHttpSender } from '../harness/traffic.ts';

const NAMESPACE = 'hundred';
const APPS = Array.from({ length: 100 }, (_, index) => `app${index}`);

/**
 * In real use, each rollout has its own runner. Here they share the cores with the cluster, so they start one after
 * another.
 */
const START_INTERVAL_MS = 2_500;
/** The step is long enough for all rollouts to hold their weight together for more than a minute. */
const STEP_INTERVAL_S = 330;
const MIN_FREE_MEMORY_GIB = 12;
const LEASE_DURATION_S = 30;

const buildAppObjects = (name: string): readonly KubeObject[] => [
  buildAppDeployment({ namespace: NAMESPACE, name, version: '1.0', replicas: 1 }),
  buildHttpService(NAMESPACE, name),
  buildAppHttpRoute(NAMESPACE, name, [
    { matches: [{ path: { type: 'PathPrefix', value: `/${name}` } }], backendRefs: [{ name, port: 80 }] },
  ]),
];

const buildAppInputs = (shop: E2eShop, name: string): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef(name, '2.0'), name),
  route: `httproute/${name}`,
  weights: '50',
  interval: `${STEP_INTERVAL_S}s`,
  prometheus: '',
  metrics: '',
  comment: 'false',
  'commit-status': 'false',
});

/**
 * Linux divides CPU time among sessions first. If each action had its own session, the API server would get a hundredth
 * of the CPU.
 */
const runActionInSharedSession = ({ github }: SuiteContext, inputs: ActionInputs): Promise<ActionRun> =>
  startAction(inputs, github.url, null, {}, {}, { hasOwnSession: false }).done;

/** Returns the seconds between consecutive API requests of the same run. */
const computeRequestGaps = (events: readonly AuditEvent[]): readonly number[] =>
  [...Map.groupBy(events, ({ userAgent }) => userAgent).values()].flatMap((runEvents) =>
    runEvents.slice(1).map(({ at }, index) => (at - (runEvents[index]?.at ?? at)) / 1000),
  );

const formatPercentiles = (values: readonly number[]): string => {
  const sorted = values.toSorted((a, b) => a - b);
  const percentile = (share: number): string | undefined => sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1);
  return `median ${percentile(0.5)}, p99 ${percentile(0.99)}, max ${percentile(1)} (${sorted.length} samples)`;
};

const expectRolloutsWithinLimits = (
  { claims }: SuiteContext,
  runs: readonly ActionRun[],
  events: readonly AuditEvent[],
): void => {
  const readStepTimes = (key: string): readonly number[] =>
    runs.map(({ result }) => Date.parse(getStringAtPath(result, 'steps', 0, key)));
  const [starts, ends] = [readStepTimes('startedAt'), readStepTimes('endedAt')];
  const [from, to] = [Math.max(...ends) - STEP_INTERVAL_S * 1000, Math.min(...ends)];
  const seconds = (to - from) / 1000;
  claims.claim(
    'all rollouts hold their weight together for at least 30 s',
    seconds >= 30,
    `for ${seconds.toFixed(0)} s`,
  );
  const eventsWhileHolding = events.filter(({ at }) => at >= from && at < to);
  const rates = [...Map.groupBy(eventsWhileHolding, ({ userAgent }) => userAgent).values()].map(
    (runEvents) => (runEvents.length * 60) / seconds,
  );
  claims.claim(
    'each rollout makes fewer than 60 API requests a minute while all hold their weight',
    rates.length === runs.length && Math.max(...rates) < 60,
    formatPercentiles(rates),
  );
  claims.note(
    'API requests',
    `${events.length} in total, ${(eventsWhileHolding.length / seconds).toFixed(0)} a second while all rollouts hold their weight`,
  );
  // Requests for pod logs always fail, because the stack has no kubelet.
  const failedRequests = events.filter(
    ({ status, subresource }) => status === 429 || (status >= 500 && subresource !== 'log'),
  );
  const kinds = [
    ...Map.groupBy(failedRequests, (event) => `${event.status} ${event.verb} ${event.subresource || event.resource}`),
  ];
  claims.claim(
    'no API request gets a 429 or a 5xx',
    failedRequests.length === 0,
    kinds.map(([kind, kindEvents]) => `${kindEvents.length} of ${kind}`),
  );
  const renewalGaps = computeRequestGaps(
    events.filter(({ resource, verb, status }) => resource === 'leases' && verb !== 'get' && status < 300),
  );
  claims.claim(
    'no Lease expires (seconds between renewals)',
    renewalGaps.length > 0 && Math.max(...renewalGaps) < LEASE_DURATION_S,
    formatPercentiles(renewalGaps),
  );
  claims.note(
    'seconds between two polls of the route',
    formatPercentiles(
      computeRequestGaps(
        eventsWhileHolding.filter(({ resource, verb }) => resource === 'httproutes' && verb === 'get'),
      ),
    ),
  );
  const overruns = ends.map((end, index) => (end - (starts[index] ?? 0)) / 1000 - STEP_INTERVAL_S);
  claims.claim(
    'no step ends early (seconds beyond its interval)',
    Math.min(...overruns) >= 0,
    formatPercentiles(overruns),
  );
};

const runHundredSuite = async (context: SuiteContext): Promise<void> => {
  const { claims, kube, stack } = context;
  if (freemem() < MIN_FREE_MEMORY_GIB * 2 ** 30)
    throw new Error(`${APPS.length} processes need ${MIN_FREE_MEMORY_GIB} GiB of free memory`);
  const sender = createGatewayHttpSender(`${NAMESPACE}.example`, '/app50');
  const { shop, before, traffic } = await openCase(context, {
    namespace: NAMESPACE,
    objects: APPS.flatMap(buildAppObjects),
    rps: 10,
    sender,
  });
  const runs = await Promise.all(
    APPS.map((name, index) =>
      sleep(index * START_INTERVAL_MS).then(() => runActionInSharedSession(context, buildAppInputs(shop, name))),
    ),
  );
  expectNoLostRequests(context, await traffic.end(), 'the one app with traffic loses no requests');
  const failureReasons = runs
    .filter(({ outputs }) => outputs['status'] !== 'promoted')
    .map(({ outputs }) => outputs['reason']);
  const updated = (await kube.list(apiPaths.deployments(NAMESPACE))).filter((stable) =>
    getStringAtPath(stable, 'spec', 'template', 'spec', 'containers', 0, 'image').endsWith(':2.0'),
  );
  claims.claim('every rollout is promoted', failureReasons.length === 0 && updated.length === APPS.length, [
    updated.length,
    ...failureReasons,
  ]);
  expectRolloutsWithinLimits(context, runs, readAuditEvents(stack.auditLog, shop.user));
  claims.note("the machine's 5-minute load average", loadavg()[1]);
  await expectNoLeftoverObjects(context, shop, before, NAMESPACE);
};

export const hundredSuite: E2eSuite = {
  name: 'hundred',
  title:
    '100 concurrent rollouts against one API server stay within the request budget, and renew their Leases on time',
  runsAlone: true,
  isOnlyByName: true,
  run: runHundredSuite,
};
