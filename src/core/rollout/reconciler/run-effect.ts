// Performs the effects that the state machine opens, and turns their results into events.

import { readObjects } from '../../../base/calls/read-objects.ts';
import type { ObjectCache } from '../../../base/kube/objects.ts';
import { isJobCheck } from '../../../base/model/checks.ts';
import type { Effect, Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { RolloutEvent, WriteOutcome } from '../../../base/model/rollout-events.ts';
import type { Sample, SampleRequest } from '../../../base/model/sample.ts';
import { isSplitByRouter } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { Traffic } from '../../../base/model/traffic.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import type { Ms } from '../../../base/util/units.ts';
import { shouldReadDrainCounters } from '../machine/drain-counters.ts';
import type { ReconcileContext } from './context.ts';
import { recordSentTrafficSplit, recordWrittenTrafficSplit, type WrittenSplits } from './foreign-change.ts';
import { giveBackFields, shouldGiveBackFields } from './give-back-fields.ts';
import { pollJobCheck } from './jobs.ts';
import { isLockStillValid } from './lease.ts';
import type { LoadGenerator } from './load.ts';
import {
  buildClusterPollResult,
  listObjectsToPoll,
  needsPodsForBlame,
  readNodesIfDigestsDiffer,
  withPodWarnings,
} from './observe.ts';
import { readUnsharedLogErrors } from './pod-diagnostics.ts';
import { readLogErrorCounts } from './read-logs.ts';
import { bindMetricQueries, type RawQueryMode, treatScaledToZeroAsIdle } from './sampling.ts';
import { runSmokeTests } from './smoke.ts';
import { readWatchdogStartupProgress } from './watchdog.ts';
import { runWholeReleaseTasks } from './whole-release.ts';
import { pollWorkflowCheck } from './workflow-checks.ts';
import { executeWriteIntent } from './write.ts';

/**
 * The state that running effects share: the latest cluster objects, the effects that are still open, and the traffic
 * splits written so far.
 */
export interface LoopState {
  cache: ObjectCache;
  openEffects: readonly Effect[];
  writtenSplits: WrittenSplits;
  readonly loadGenerator: LoadGenerator | null;
}

/** A read that takes longer than this counts as failed, so that the next one can start. */
const READ_TIMEOUT_MS: Ms = 10_000;
/** Users of a canary without pods get errors, so the rollback does not wait longer than this to learn the cause. */
const BLAME_TIMEOUT_MS: Ms = 1_000;
const WRITE_TIMEOUT_MS: Ms = 15_000;
/** A rollback is confirmed only after the write in flight, so this must be well below the 7.5s that a cancel allows. */
const PRIMING_MS: Ms = 2_000;
const ACKNOWLEDGE_RETRY_MS: Ms = 5_000;

/**
 * Runs one effect and returns its result as an event, or null if it was aborted. It never throws, because errors become
 * events too.
 */
export const runEffectSafely = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Effect,
  loopState: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent | null> => {
  try {
    return await executeEffect(context, rollout, effect, loopState, abortSignal);
  } catch (error) {
    if (abortSignal.aborted) return null;
    return toEffectFailureEvent(effect, context.clock.now(), error instanceof Error ? error.message : String(error));
  }
};

type EffectOfKind<Kind extends Effect['kind']> = Extract<Effect, { kind: Kind }>;

const executeEffect = (
  context: ReconcileContext,
  rollout: Rollout,
  effect: Effect,
  loopState: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  switch (effect.kind) {
    case 'wake':
      return executeTimerEffect(context, effect, abortSignal);
    case 'save':
      return executeSaveEffect(context, rollout, effect);
    case 'acknowledge':
      return executeAcknowledgeEffect(context, effect, abortSignal);
    case 'observe':
      return executePollEffect(context, rollout, effect, loopState, abortSignal);
    case 'query':
      return executeQueryEffect(context, rollout, effect, loopState, abortSignal);
    case 'logs':
      return executeLogsEffect(context, rollout, effect, loopState, abortSignal);
    case 'new-log-errors':
      return executeNewLogErrorsEffect(context, rollout, effect, loopState, abortSignal);
    case 'load':
      return executeLoadEffect(context, effect, loopState, abortSignal);
    case 'smoke':
      return executeSmokeEffect(context, rollout, effect, loopState, abortSignal);
    case 'workflow':
      return executeCheckEffect(context, rollout, effect, abortSignal);
    case 'write':
    case 'resize':
      return executeWriteEffect(context, rollout, effect, loopState);
  }
};

const executeTimerEffect = async (
  { clock }: ReconcileContext,
  effect: EffectOfKind<'wake'>,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  await clock.sleepUntil(effect.at, abortSignal);
  return { kind: 'woke', effect: effect.id, now: Math.max(clock.now(), effect.at) };
};

/** A plugin whose login has ended fails before the API server can reject anything. */
const pickCredentialError = (problem: CallProblem): { readonly credentialError?: string } => {
  const hasPluginFailed = problem.kind === 'unreachable' && problem.localFault === 'credential-plugin';
  return problem.kind === 'unauthorised' || hasPluginFailed ? { credentialError: problem.message } : {};
};

const executeSaveEffect = async (
  { clock, store }: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'save'>,
): Promise<RolloutEvent> => {
  const saved = await store.save(rollout, AbortSignal.timeout(READ_TIMEOUT_MS));
  const now = clock.now();
  if (saved.kind === 'lost') return { kind: 'lock-lost', now, how: saved.how };
  if (saved.kind === 'saved') return { kind: 'saved', effect: effect.id, now, revision: effect.revision };
  return {
    kind: 'save-failed',
    effect: effect.id,
    now,
    reason: saved.problem.message,
    ...(saved.problem.kind === 'unauthorised' && { code: 'cluster-unreachable' }),
    ...(saved.isTooLarge && { code: 'invalid-config', isPermanent: true }),
    ...pickCredentialError(saved.problem),
  };
};

const executeAcknowledgeEffect = async (
  { clock, store }: ReconcileContext,
  effect: EffectOfKind<'acknowledge'>,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const removed = await store.acknowledge(effect.command, AbortSignal.timeout(READ_TIMEOUT_MS));
  // A failed removal of the command's annotation is retried, so this pause prevents a tight loop.
  if (removed.kind !== 'saved') await clock.sleepUntil(clock.now() + ACKNOWLEDGE_RETRY_MS, abortSignal);
  return { kind: 'acknowledged', effect: effect.id, now: clock.now(), done: removed.kind === 'saved' };
};

const executePollEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'observe'>,
  loopState: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const { clock, cluster } = context;
  const { plan } = rollout;
  const at = clock.now();
  const signal = AbortSignal.any([abortSignal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
  const refs = listObjectsToPoll(context, plan, effect.pollDepth);
  const read = await readObjects(cluster, refs, signal, plan.target.routes);
  if (read.kind === 'failed') {
    const code = read.problem.kind === 'forbidden' ? 'forbidden' : 'cluster-unreachable';
    const reason = `${read.what}: ${read.problem.message}`;
    return {
      kind: 'observe-failed',
      effect: effect.id,
      now: clock.now(),
      code,
      reason,
      ...pickCredentialError(read.problem),
    };
  }

  loopState.cache = loopState.cache.merge(read.cache);
  let observation = buildClusterPollResult(context, rollout, effect, loopState.cache, at);
  // Events are read only while the rollout waits for pods, and never while users are on a canary that has none.
  const isUrgent = observation.canary?.ready === 0 && rollout.traffic.desired.canary > 0 && isSplitByRouter(rollout);
  if (effect.stage !== null && effect.pollDepth === 'pods' && !isUrgent) {
    const cache = await withPodWarnings(context, plan, loopState.cache);
    if (cache !== null) observation = buildClusterPollResult(context, rollout, effect, cache, at);
  }
  if (needsPodsForBlame(rollout, observation, effect)) {
    const podSignal = AbortSignal.any([abortSignal, AbortSignal.timeout(BLAME_TIMEOUT_MS)]);
    const withPods = await executePollEffect(context, rollout, { ...effect, pollDepth: 'pods' }, loopState, podSignal);
    if (withPods.kind === 'observed') return withPods;
  }
  const cacheWithNodes = await readNodesIfDigestsDiffer(cluster, rollout, observation, effect, loopState.cache, signal);
  if (cacheWithNodes !== null) observation = buildClusterPollResult(context, rollout, effect, cacheWithNodes, at);
  if (rollout.stage.name === 'watchdog') {
    const progress = await readWatchdogStartupProgress(context, plan, loopState.cache, signal);
    observation = { ...observation, progress };
  }
  return { kind: 'observed', effect: effect.id, now: clock.now(), observation };
};

const executeQueryEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'query'>,
  loopState: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const now = context.clock.now();
  const samples = await queryMetricSamples(context, rollout, effect, loopState.cache, abortSignal);
  const annotatedSamples = samples.map((sample) => loopState.loadGenerator?.annotate(sample) ?? sample);
  return { kind: 'sampled', effect: effect.id, now, samples: annotatedSamples };
};

/**
 * Selects the raw data to fetch for a `query` metric instead of its value: scrape times, or the counters that confirm a
 * drain. Returns null to fetch the value.
 */
const selectRawQueryMode = (rollout: Rollout, { readsScrapeTimes }: SampleRequest): RawQueryMode => {
  if (readsScrapeTimes === true) return { readsScrapeTimes };
  return shouldReadDrainCounters(rollout) ? { readsRawCounters: true } : null;
};

const queryMetricSamples = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'query'>,
  cache: ObjectCache,
  abortSignal: AbortSignal,
): Promise<readonly Sample[]> => {
  if (context.provider === null) return [];
  const { metrics, target } = rollout.plan;
  const queriedMetrics = metrics.filter(({ name }) => effect.metrics.includes(name));
  const rawQueryMode = selectRawQueryMode(rollout, effect);
  const now = context.clock.now();
  const options = { windowMs: effect.windowMs, rawQueryMode, samplingContext: { rollout, now } } as const;
  const queries = bindMetricQueries(queriedMetrics, context.workload, cache, target, options);
  const signal = AbortSignal.any([abortSignal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
  const samples = await context.provider.sample(queries, effect.from, now, signal);
  return samples.map((sample) =>
    treatScaledToZeroAsIdle(
      sample,
      queriedMetrics,
      context.workload.isAsleep?.(cache, target, sample.version) === true,
    ),
  );
};

const executeLogsEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  { id, from }: EffectOfKind<'logs'>,
  { cache }: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const signal = AbortSignal.any([abortSignal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
  const reading = await readLogErrorCounts(context, { rollout, cache, from, signal });
  return { kind: 'logs-read', effect: id, now: context.clock.now(), reading };
};

const executeNewLogErrorsEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  { id }: EffectOfKind<'new-log-errors'>,
  { cache }: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  // The canary's logs are read before stable's.
  const signal = AbortSignal.any([abortSignal, AbortSignal.timeout(2 * READ_TIMEOUT_MS)]);
  const counts = await readUnsharedLogErrors(context, rollout, cache, signal);
  return { kind: 'new-log-errors-read', effect: id, now: context.clock.now(), counts };
};

const executeLoadEffect = async (
  { clock }: ReconcileContext,
  effect: EffectOfKind<'load'>,
  loopState: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const rounds = (await loopState.loadGenerator?.next(effect.share, loopState.cache, abortSignal)) ?? [];
  return { kind: 'loaded', effect: effect.id, now: clock.now(), rounds };
};

const executeSmokeEffect = async (
  context: ReconcileContext,
  { plan, checks }: Rollout,
  effect: EffectOfKind<'smoke'>,
  { cache }: LoopState,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const { clock, workload } = context;
  // A canary that scaled to zero has had no request since its last smoke test, so that result still holds.
  if (checks.smokeTestResult?.why === null && workload.isAsleep?.(cache, plan.target, 'canary') === true) {
    // The sleep of 1 ms gives the result a timestamp after the start of the stage. A result that is not newer than the
    // stage is ignored.
    await clock.sleepUntil(clock.now() + 1, abortSignal);
    return { kind: 'smoked', effect: effect.id, now: clock.now(), outcome: { kind: 'passed' } };
  }
  const outcome = await runSmokeTests(context, plan, 'canary', cache, abortSignal);
  return { kind: 'smoked', effect: effect.id, now: clock.now(), outcome };
};

const executeCheckEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'workflow'>,
  abortSignal: AbortSignal,
): Promise<RolloutEvent> => {
  const pollCheck = isJobCheck(effect) ? pollJobCheck : pollWorkflowCheck;
  const outcome = await pollCheck(context, rollout, effect, abortSignal);
  return { kind: 'workflow-seen', effect: effect.id, now: context.clock.now(), outcome };
};

const executeWriteEffect = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'write' | 'resize'>,
  loopState: LoopState,
): Promise<RolloutEvent> => {
  const outcome = await writeToCluster(context, rollout, effect, loopState);
  return { kind: 'written', effect: effect.id, now: context.clock.now(), outcome };
};

/**
 * Sends a write to the cluster. In a release with the `helm` or `apply` input, the tasks that must come before the
 * write are run first.
 */
const writeToCluster = async (
  context: ReconcileContext,
  rollout: Rollout,
  effect: EffectOfKind<'write' | 'resize'>,
  loopState: LoopState,
): Promise<WriteOutcome> => {
  const rememberCache = (cache: ObjectCache): void => {
    loopState.cache = cache;
  };
  const isWriteStillWanted = (): boolean =>
    isLockStillValid(context) &&
    loopState.openEffects.some((open) => open.id === effect.id && !(open.kind === 'write' && open.isSuperseded));
  if (effect.kind === 'write') {
    const wholeReleaseOutcome = await runWholeReleaseTasks(context, rollout, effect.intent, isWriteStillWanted);
    if (wholeReleaseOutcome !== null) return wholeReleaseOutcome;
  }
  if (effect.kind === 'resize') {
    const intent = { kind: 'workload', stage: { kind: 'raise-autoscaler' } } as const;
    return executeWriteIntent(context, rollout, intent, loopState.cache, {
      signal: AbortSignal.timeout(WRITE_TIMEOUT_MS),
      updateCache: () => undefined,
      shouldContinue: isWriteStillWanted,
    });
  }
  const write = async (intent: WriteIntent): Promise<WriteOutcome> => {
    const { writtenSplits, cache } = loopState;
    loopState.writtenSplits = recordSentTrafficSplit(writtenSplits, intent);
    const outcome = await executeWriteIntent(context, rollout, intent, cache, {
      signal: AbortSignal.timeout(WRITE_TIMEOUT_MS),
      updateCache: rememberCache,
      shouldContinue: isWriteStillWanted,
      writtenSplits,
    });
    if (outcome.kind === 'done') loopState.writtenSplits = recordWrittenTrafficSplit(writtenSplits, intent);
    return outcome;
  };
  for (const primingTraffic of listWritablePrimingTraffic(context, rollout, effect.intent, loopState.cache)) {
    const outcome = await write({ kind: 'traffic', desired: primingTraffic });
    if (outcome.kind !== 'done') return outcome;
    await context.clock.sleepUntil(context.clock.now() + PRIMING_MS, AbortSignal.timeout(WRITE_TIMEOUT_MS));
  }
  const outcome = await write(effect.intent);
  if (outcome.kind !== 'done' || !shouldGiveBackFields(rollout)) return outcome;
  const givenBack = await giveBackFields(context, rollout, AbortSignal.timeout(WRITE_TIMEOUT_MS));
  return givenBack.kind === 'done' ? { ...outcome, notes: [...outcome.notes, ...givenBack.notes] } : givenBack;
};

/** A split is left out if the route's other backends leave no room for so small a weight. */
const listWritablePrimingTraffic = (
  { router, guard }: ReconcileContext,
  { plan: { target, originalRoutes }, stage }: Rollout,
  intent: WriteIntent,
  cache: ObjectCache,
): readonly Traffic[] => {
  if (intent.kind !== 'traffic') return [];
  // These stages move users away from a version that is failing, so they must not wait.
  if (hasStageFlag(stage, 'isFailover') || hasStageFlag(stage, 'isFallbackToCanary')) return [];
  const splits = router.listPrimingTraffic?.(cache, target, intent.desired, originalRoutes) ?? [];
  return splits.filter((traffic) => router.planTraffic(cache, target, traffic, guard, originalRoutes).ok);
};

const toEffectFailureEvent = (effect: Effect, now: Ms, reason: string): RolloutEvent => {
  const eventBase = { effect: effect.id, now } as const;
  switch (effect.kind) {
    case 'logs':
      return {
        ...eventBase,
        kind: 'logs-read',
        reading: { kind: 'unreadable', from: effect.from, to: now, why: reason },
      };
    case 'new-log-errors':
      return { ...eventBase, kind: 'new-log-errors-read', counts: null };
    case 'write':
    case 'resize':
      return { ...eventBase, kind: 'written', outcome: { kind: 'failed', code: 'cluster-unreachable', reason } };
    case 'observe':
      return { ...eventBase, kind: 'observe-failed', code: 'cluster-unreachable', reason };
    case 'save':
      return { ...eventBase, kind: 'save-failed', reason };
    case 'query':
      return { ...eventBase, kind: 'sampled', samples: [] };
    case 'smoke':
      return { ...eventBase, kind: 'smoked', outcome: { kind: 'unasked', code: 'cluster-unreachable', why: reason } };
    case 'load':
      return { ...eventBase, kind: 'loaded', rounds: [{ at: now, results: [], problem: reason }] };
    case 'workflow':
      return { ...eventBase, kind: 'workflow-seen', outcome: { kind: 'unasked', why: reason, final: false } };
    case 'wake':
      return { ...eventBase, kind: 'woke' };
    case 'acknowledge':
      return { ...eventBase, kind: 'acknowledged', done: false };
  }
};
