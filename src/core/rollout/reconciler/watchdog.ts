import { readObjects } from '../../../base/calls/read-objects.ts';
import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { buildJobPodsRef } from '../../../base/kube/check-job.ts';
import { type ObjectCache, POD, type WriteRequest } from '../../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef } from '../../../base/kube/refs.ts';
import { hasMatchStep } from '../../../base/model/matched-users.ts';
import type { StageProgress } from '../../../base/model/observation.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { WatchdogHealth, WatchdogPods } from '../../../base/ports/watchdog.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';
import { buildFallbackSelectorPatch } from './fencing.ts';
import { listObjectsToPoll } from './observe.ts';

const POLL_INTERVAL_MS: Ms = 30_000;
const REQUEST_TIMEOUT_MS: Ms = 10_000;
/**
 * A watchdog that is unready for this long causes a warning. Scheduling its pod and pulling the image can take a while.
 */
const UNREADY_WARNING_AFTER_MS: Ms = 90_000;

/** Lists the objects that must be read, in addition to routes and Services, before a watchdog can be started. */
export const listWatchdogRefs = ({ watchdog }: ReconcileContext, { target }: Plan) => watchdog?.listReads(target) ?? [];

/**
 * Builds the requests that start the watchdog, or none if it is running. The cache must hold a full poll and the
 * objects from `listWatchdogRefs`.
 */
export const buildWatchdogStartRequests = (
  { watchdog, workload, router, guard }: ReconcileContext,
  plan: Plan,
  cache: ObjectCache,
): readonly WriteRequest[] => {
  const fallbackSelectorPatch = buildFallbackSelectorPatch(cache, plan.target, guard);
  const rollbackPatches = [...router.planDeferredRollback(cache, plan.target, guard)];
  // The watchdog's patches are fixed when it starts, so they cannot target the route rule for `match`, which is added
  // and removed later. To return those requests to stable, the watchdog points the canary Service, which always exists,
  // at stable's pods.
  if (hasMatchStep(plan.target) && fallbackSelectorPatch !== null) rollbackPatches.push(fallbackSelectorPatch);
  const stable = cache.get(workload.getStableRef(plan.target.namespace, plan.target.deployment));
  return watchdog?.start(cache, { plan, guard, stable, rollbackPatches, fallbackSelectorPatch }) ?? [];
};

/**
 * Builds the request that would create the watchdog Job, for dry runs and previews. No state ConfigMap exists yet to
 * own the Job.
 */
export const buildWatchdogDryRun = (
  { watchdog, workload, router, guard }: Pick<ReconcileContext, 'watchdog' | 'workload' | 'router' | 'guard'>,
  plan: Plan,
  cache: ObjectCache,
): readonly WriteRequest[] => {
  const orders = {
    plan,
    guard,
    stable: cache.get(workload.getStableRef(plan.target.namespace, plan.target.deployment)),
    rollbackPatches: router.planDeferredRollback(cache, plan.target, guard),
    fallbackSelectorPatch: null,
  };
  return watchdog?.planCreation(orders, 'dry-run') ?? [];
};

/**
 * Reads the current watchdog Job's pods and last log line. Pods are filtered by owner, because those of a replaced Job
 * have the same label.
 */
const readWatchdogPods = async (
  { cluster, watchdog, readsLogs = true }: ReconcileContext,
  { target }: Plan,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<WatchdogPods> => {
  const uid = watchdog === null ? undefined : cache.get(watchdog.getJobRef(target))?.metadata.uid;
  if (watchdog === null || uid === undefined) return { pods: [], log: '' };
  const listResult = await cluster.list(buildJobPodsRef(watchdog.getJobRef(target)), signal);
  const labelledPods = listResult.kind === 'ok' ? listResult.value : [];
  const pods = labelledPods.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
  const pod = pods.at(-1);
  if (pod === undefined || !readsLogs) return { pods, log: '' };
  const log = await cluster.readLogs(
    createObjectRef(POD, target.namespace, pod.metadata.name),
    'watchdog',
    1,
    false,
    signal,
  );
  return { pods, log: log.kind === 'ok' ? log.value : '' };
};

/** Reports whether the watchdog has read the Lease, so that traffic may shift. `pollCache` must hold a full poll. */
export const readWatchdogStartupProgress = async (
  context: ReconcileContext,
  plan: Plan,
  pollCache: ObjectCache,
  signal: AbortSignal,
): Promise<StageProgress> => {
  const { watchdog, cluster } = context;
  if (watchdog === null) return { kind: 'done' };
  const read = await readObjects(cluster, listWatchdogRefs(context, plan), signal);
  if (read.kind === 'failed') return { kind: 'pending', waitingFor: `${read.what}: ${read.problem.message}` };
  const health = watchdog.readHealth(read.cache, plan.target);
  // A job without the watchdog's inputs cannot start one. `superviseWatchdog` warns about that.
  const cannotStartWatchdog = health.kind !== 'unready' && buildWatchdogDryRun(context, plan, pollCache).length === 0;
  if (health.kind === 'alive' || cannotStartWatchdog) return { kind: 'done' };
  const watchdogPods = await readWatchdogPods(context, plan, read.cache, signal);
  const wait = { now: context.clock.now(), timeoutMs: plan.timings.readyTimeoutMs };
  const warnings = await readPodWarnings(cluster, watchdogPods.pods, wait);
  return watchdog.readStartupProgress(plan, health, watchdogPods, { ...wait, warnings });
};

/**
 * True if the plan has a watchdog, from the first step until a rollback starts or the promotion rules out an automatic
 * rollback.
 */
const needsRunningWatchdog = ({ plan, phase, promotion }: Rollout): boolean =>
  plan.watchdog !== null && promotion.committedAt === null && (phase === 'progressing' || phase === 'promoting');

/**
 * Checks the watchdog at once and then every 30 s while the rollout runs. A dead watchdog causes a warning and is
 * restarted. Failed reads are retried at the next check. The loop ends when the signal fires, and never throws.
 */
export const superviseWatchdog = async (
  context: ReconcileContext,
  getRollout: () => Rollout,
  signal: AbortSignal,
  warn: (message: string) => void,
): Promise<void> => {
  if (context.watchdog === null || getRollout().plan.watchdog === null) return;
  let unreadySince: Ms | null = null;
  let lastWarning = '';
  const warnIfNew = (message: string): void => {
    if (message !== lastWarning) warn(message);
    lastWarning = message;
  };
  while (!signal.aborted) {
    const rollout = getRollout();
    let health: WatchdogHealth | null = null;
    if (needsRunningWatchdog(rollout)) health = await pollAndRestartWatchdog(context, rollout.plan, signal, warnIfNew);
    if (health?.kind === 'alive') lastWarning = '';
    const now = context.clock.now();
    unreadySince = health?.kind === 'unready' ? (unreadySince ?? now) : null;
    if (unreadySince !== null && now - unreadySince >= UNREADY_WARNING_AFTER_MS) {
      warnIfNew(describeUnreadyWatchdog(context, rollout.plan));
      unreadySince = Number.POSITIVE_INFINITY;
    }
    await context.clock.sleepUntil(now + POLL_INTERVAL_MS, signal).catch(() => undefined);
  }
};

const describeUnreadyWatchdog = ({ watchdog }: ReconcileContext, { target }: Plan): string =>
  `The watchdog (${watchdog === null ? '' : formatObjectRef(watchdog.getJobRef(target))}) cannot read the Lease. Its pod is not starting, lacks RBAC permissions or cannot reach the API server. If the runner is lost in the meantime, only the next run or the \`sweep\` command recovers this rollout`;

/** Reads the watchdog's health, and restarts the watchdog if it is dead or missing. Returns null if the read failed. */
const pollAndRestartWatchdog = async (
  context: ReconcileContext,
  plan: Plan,
  signal: AbortSignal,
  warn: (message: string) => void,
): Promise<WatchdogHealth | null> => {
  const { watchdog, cluster } = context;
  const callSignal = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
  const read = await readObjects(cluster, listWatchdogRefs(context, plan), callSignal).catch(() => null);
  if (watchdog === null || read?.kind !== 'read') return null;
  const health = watchdog.readHealth(read.cache, plan.target);
  if (health.kind === 'alive' || health.kind === 'unready') return health;
  const why = health.kind === 'dead' ? `failed: ${health.reason}` : 'was deleted';
  const restart = await restartWatchdog(context, plan, callSignal);
  const restartText = restart.ok ? 'It was restarted' : `It could not be restarted: ${restart.problem}`;
  warn(`The watchdog (${formatObjectRef(watchdog.getJobRef(plan.target))}) ${why}. ${restartText}`);
  return health;
};

const restartWatchdog = async (
  context: ReconcileContext,
  plan: Plan,
  signal: AbortSignal,
): Promise<Result<null, string>> => {
  const refs = [...listObjectsToPoll(context, plan, 'full'), ...listWatchdogRefs(context, plan)];
  const read = await readObjects(context.cluster, refs, signal).catch(() => null);
  if (read === null) return problem('the API server did not respond');
  if (read.kind === 'failed') return problem(`${read.what}: ${read.problem.message}`);
  const requests = buildWatchdogStartRequests(context, plan, read.cache);
  if (requests.length === 0) return problem('the rollout state is missing, or this run has no `watchdog-image`');
  for (const request of requests) {
    const response = await context.cluster.send(request, { dryRun: false, signal }).catch(() => null);
    if (response === null) return problem('the API server did not respond');
    if (response.kind !== 'ok' && !(response.kind === 'missing' && request.verb === 'delete'))
      return problem(response.message);
  }
  return ok(null);
};

/**
 * Deletes the watchdog Job at the end of a rollout. This is best effort, because the Job is garbage-collected with the
 * state ConfigMap that owns it.
 */
export const removeWatchdog = async (context: ReconcileContext, plan: Plan, signal: AbortSignal): Promise<void> => {
  const { watchdog, cluster } = context;
  if (watchdog === null || plan.watchdog === null) return;
  const read = await readObjects(cluster, listWatchdogRefs(context, plan), signal).catch(() => null);
  if (read?.kind !== 'read') return;
  for (const request of watchdog.remove(read.cache, plan.target))
    await cluster.send(request, { dryRun: false, signal }).catch(() => undefined);
};
