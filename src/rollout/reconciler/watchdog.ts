import { podsOfJob } from '../../kube/objects/check-job.ts';
import { type ObjectCache, objectIn, objectRef, POD, type Request, refText } from '../../kube/objects/objects.ts';
import type { WatchdogHealth, WatchdogPods } from '../../ports/watchdog.ts';
import type { Ms } from '../../util/units.ts';
import { hasMatch } from '../model/cohort.ts';
import type { Plan } from '../model/plan.ts';
import type { Progress, Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { lastResortRequest } from './fencing.ts';
import { readAll, refsOf } from './observe.ts';

const POLL_EVERY_MS: Ms = 30_000;
const CALL_MS: Ms = 10_000;
/** Scheduling and pulling an image take a while; from here on it is worth a word. */
const UNREADY_MS: Ms = 90_000;

/** What has to be read beside routes and Services before a watchdog can be started. */
export const watchdogReads = ({ watchdog }: ReconcileContext, { target }: Plan) => watchdog?.reads(target) ?? [];

/** The requests that start the watchdog, from a read of `refsOf(…, 'full')` and `watchdogReads`; [] when it runs. Pure. */
export const watchdogRequests = (
  { watchdog, router, guard }: ReconcileContext,
  plan: Plan,
  seen: ObjectCache,
): readonly Request[] => {
  const lastResort = lastResortRequest(seen, plan.target, guard);
  // Orders are written once, and the rule of a cohort comes and goes: its Service is what stays.
  const ofCohort = hasMatch(plan.target) && lastResort !== null ? [lastResort] : [];
  const returns = [...router.returns(seen, plan.target, guard), ...ofCohort];
  return watchdog?.start(seen, { plan, guard, returns, lastResort }) ?? [];
};

/** The Job as it would be created, for dry runs and previews: before there is a state to own it. */
export const watchdogCreation = (
  { watchdog, router, guard }: Pick<ReconcileContext, 'watchdog' | 'router' | 'guard'>,
  plan: Plan,
  seen: ObjectCache,
): readonly Request[] => {
  const orders = { plan, guard, returns: router.returns(seen, plan.target, guard), lastResort: null };
  return watchdog?.creation(orders, 'dry-run') ?? [];
};

/** Pods of the Job as it is now: those of a Job that it replaced have the same label. */
const podsOf = async (
  { cluster, watchdog, readsLogs = true }: ReconcileContext,
  { target }: Plan,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<WatchdogPods> => {
  const uid = watchdog === null ? undefined : objectIn(seen, watchdog.ref(target))?.metadata.uid;
  if (watchdog === null || uid === undefined) return { pods: [], log: '' };
  const listed = await cluster.list(podsOfJob(watchdog.ref(target)), signal);
  const all = listed.kind === 'ok' ? listed.value : [];
  const pods = all.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
  const pod = pods.at(-1);
  if (pod === undefined || !readsLogs) return { pods, log: '' };
  const log = await cluster.logs(objectRef(POD, target.namespace, pod.metadata.name), 'watchdog', 1, false, signal);
  return { pods, log: log.kind === 'ok' ? log.value : '' };
};

/** Whether the watchdog has read the Lease, so that traffic may shift. `routes`: a read of `refsOf(…, 'full')`. */
export const watchdogStartup = async (
  context: ReconcileContext,
  plan: Plan,
  routes: ObjectCache,
  signal: AbortSignal,
): Promise<Progress> => {
  const { watchdog, cluster } = context;
  if (watchdog === null) return { kind: 'done' };
  const read = await readAll(cluster, watchdogReads(context, plan), signal);
  if (read.kind === 'failed') return { kind: 'pending', waitingFor: `${read.what}: ${read.problem.message}` };
  const health = watchdog.health(read.seen, plan.target);
  // A command without the watchdog's inputs starts none. `keepWatchdog` warns of that.
  const startsNone = health.kind !== 'unready' && watchdogCreation(context, plan, routes).length === 0;
  if (health.kind === 'alive' || startsNone) return { kind: 'done' };
  return watchdog.startup(plan, health, await podsOf(context, plan, read.seen, signal));
};

/** From the first weight until a rollback starts or the point of no return is passed. */
const isWatched = ({ plan, phase, committedAt }: Rollout): boolean =>
  plan.watchdog !== null && committedAt === null && (phase === 'progressing' || phase === 'promoting');

/**
 * Looks after the watchdog while the rollout runs, at once and then every 30 s: its death is a warning, and it is started
 * again. Ends when the signal fires; never throws, and what it cannot read it tries again.
 */
export const keepWatchdog = async (
  context: ReconcileContext,
  rolloutNow: () => Rollout,
  signal: AbortSignal,
  warn: (message: string) => void,
): Promise<void> => {
  if (context.watchdog === null || rolloutNow().plan.watchdog === null) return;
  let unreadySince: Ms | null = null;
  let said = '';
  const tell = (message: string): void => {
    if (message !== said) warn(message);
    said = message;
  };
  while (!signal.aborted) {
    const rollout = rolloutNow();
    const health = isWatched(rollout) ? await poll(context, rollout.plan, signal, tell) : null;
    if (health?.kind === 'alive') said = '';
    const now = context.clock.now();
    unreadySince = health?.kind === 'unready' ? (unreadySince ?? now) : null;
    if (unreadySince !== null && now - unreadySince >= UNREADY_MS) {
      tell(unreadyText(context, rollout.plan));
      unreadySince = Number.POSITIVE_INFINITY;
    }
    await context.clock.sleepUntil(now + POLL_EVERY_MS, signal).catch(() => undefined);
  }
};

const unreadyText = ({ watchdog }: ReconcileContext, { target }: Plan): string =>
  `The watchdog (${watchdog === null ? '' : refText(watchdog.ref(target))}) cannot read the Lease. Its pod is not starting, lacks RBAC permissions or cannot reach the API server. If the runner is lost in the meantime, only the next run or \`command: sweep\` recovers this rollout`;

/** One look; null when there was no answer. */
const poll = async (
  context: ReconcileContext,
  plan: Plan,
  signal: AbortSignal,
  warn: (message: string) => void,
): Promise<WatchdogHealth | null> => {
  const { watchdog, cluster } = context;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(CALL_MS)]);
  const read = await readAll(cluster, watchdogReads(context, plan), limit).catch(() => null);
  if (watchdog === null || read?.kind !== 'read') return null;
  const health = watchdog.health(read.seen, plan.target);
  if (health.kind === 'alive' || health.kind === 'unready') return health;
  const why = health.kind === 'dead' ? `failed: ${health.reason}` : 'was deleted';
  const trouble = await startAgain(context, plan, limit);
  warn(
    `The watchdog (${refText(watchdog.ref(plan.target))}) ${why}. ${trouble === null ? 'It was restarted' : `It could not be restarted: ${trouble}`}`,
  );
  return health;
};

/** null: it was started. Otherwise why not. */
const startAgain = async (context: ReconcileContext, plan: Plan, signal: AbortSignal): Promise<string | null> => {
  const refs = [...refsOf(context, plan, 'full'), ...watchdogReads(context, plan)];
  const read = await readAll(context.cluster, refs, signal).catch(() => null);
  if (read === null) return 'the API server did not respond';
  if (read.kind === 'failed') return `${read.what}: ${read.problem.message}`;
  const requests = watchdogRequests(context, plan, read.seen);
  if (requests.length === 0) return 'the rollout state is missing, or this job has no `watchdog-image`';
  for (const request of requests) {
    const answer = await context.cluster.send(request, { dryRun: false, signal }).catch(() => null);
    if (answer === null) return 'the API server did not respond';
    if (answer.kind !== 'ok' && !(answer.kind === 'missing' && request.verb === 'delete')) return answer.message;
  }
  return null;
};

/** At the end of a rollout, before its state goes: best effort, because the Job goes with the state that owns it. */
export const removeWatchdog = async (context: ReconcileContext, plan: Plan, signal: AbortSignal): Promise<void> => {
  const { watchdog, cluster } = context;
  if (watchdog === null || plan.watchdog === null) return;
  const read = await readAll(cluster, watchdogReads(context, plan), signal).catch(() => null);
  if (read?.kind !== 'read') return;
  for (const request of watchdog.remove(read.seen, plan.target))
    await cluster.send(request, { dryRun: false, signal }).catch(() => undefined);
};
