import { withoutAllowedWarnings } from '../findings/allow.ts';
import { type Finding, formatWarningText } from '../findings/finding.ts';
import { toSavedFindings } from '../findings/saved.ts';
import type { LastRelease } from '../kube/objects/last-release.ts';
import { listRequestedImages } from '../kube/objects/manifest.ts';
import type { Permission } from '../kube/objects/objects.ts';
import { buildStateObjectName } from '../kube/objects/state-name.ts';
import type { ReleaseSubject } from '../model/outcome.ts';
import type { RunInfo } from '../model/plan.ts';
import type { Reason } from '../model/reason.ts';
import { buildRejection, buildRejectionFromFindings } from '../model/rejection.ts';
import type { Rollout } from '../model/rollout.ts';
import type { Spec } from '../model/spec.ts';
import type { StateStore } from '../ports/state-store.ts';
import { buildFirstReleasePlan } from '../preflight/first-release.ts';
import { withCheckJobs } from '../preflight/jobs.ts';
import { buildPlanDetails } from '../preflight/plan-details.ts';
import { type PreflightResult, runPreflight } from '../preflight/preflight.ts';
import { buildUnchangedOutcome } from '../preflight/unchanged.ts';
import { withWorkflowChecks } from '../preflight/workflows.ts';
import { buildWorkloadRequest } from '../preflight/workload-request.ts';
import { isTerminalPhase } from '../rollout/machine/stage.ts';
import { createInitialRollout } from '../rollout/machine/start.ts';
import { createReconcileContext, type JobDependencies } from '../rollout/reconciler/context.ts';
import {
  type PreparedFirstRelease,
  recoverFirstRelease,
  runFirstRelease,
} from '../rollout/reconciler/first-release.ts';
import { readLastRelease } from '../rollout/reconciler/last-release.ts';
import { type JobResult, runRolloutToEnd, toJobResult } from '../rollout/reconciler/run-to-end.ts';
import {
  createContextForSavedRollout,
  type TakeoverOptions,
  type TakeoverRefusal,
  takeOverRollout,
} from '../rollout/reconciler/takeover.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import type { Ms } from '../util/units.ts';
import type { Application } from '../whole-release/application.ts';
import { findOtherDeployments, runApplicationPreflight, runReleaseWithoutCanary } from './application.ts';
import {
  buildLockHeldRejection,
  buildOlderRunWarning,
  recoverOpenRollout,
  rejectIfNewerRunExists,
  skipRepeatedRollback,
} from './recovery.ts';
import {
  areRelatedRolloutsUnchanged,
  backOffAfterLockCollision,
  type Turn,
  type TurnInput,
  waitForRelatedRollouts,
} from './turns.ts';

/** The spec and the dependencies that one release needs. */
export interface ReleaseInput extends JobDependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly run: RunInfo;
  readonly rolloutId: string;
  /** The RBAC permissions that the metrics providers need in the cluster. */
  readonly sourcePermissions: readonly Permission[];
  /** Notices about the metrics providers, which only `command: plan` shows. */
  readonly sourceNotices: readonly Finding[];
  readonly store: StateStore;
  /** The Helm chart or the manifests of an application release. */
  readonly files: Application;
}

/**
 * A release waits this long for an API server that is restarting or shedding load. A running rollout tolerates the same
 * outage.
 */
const API_OUTAGE_TIMEOUT_MS: Ms = 30_000;
const API_RETRY_INTERVAL_MS: Ms = 3_000;

/** Finds a transient API server error among the reasons why a release was rejected. Returns null if there is none. */
const findTransientApiError = ({ outcome }: JobResult): Finding | null =>
  (outcome.kind === 'rejected' ? outcome.findings : []).find(
    ({ severity, code, passes }) => severity === 'error' && code === 'cluster-unreachable' && passes !== undefined,
  ) ?? null;

/**
 * Retries `operation` while the API server is unreachable. `command: plan` does not retry, because the user may just be
 * testing the cluster's address.
 */
const retryDuringApiOutage = async <Value extends JobResult | ClearedToStart>(
  input: ReleaseInput,
  operation: (isFirstAttempt: boolean) => Promise<Value>,
): Promise<Value> => {
  const { clock, cancelled, spec } = input;
  let giveUpAt: Ms | null = null;
  for (;;) {
    const result = await operation(giveUpAt === null);
    const transientError = spec.command === 'plan' || !('outcome' in result) ? null : findTransientApiError(result);
    if (transientError === null || cancelled.aborted || clock.now() >= (giveUpAt ?? Number.POSITIVE_INFINITY))
      return result;
    const text = `${transientError.message}. Retrying for up to ${API_OUTAGE_TIMEOUT_MS / 1000}s`;
    if (giveUpAt === null) input.log({ at: clock.now(), group: 'Prepare', level: 'info', text });
    giveUpAt ??= clock.now() + API_OUTAGE_TIMEOUT_MS;
    await clock.sleepUntil(clock.now() + API_RETRY_INTERVAL_MS, cancelled).catch(() => undefined);
  }
};

/** No earlier run blocks this release. `warning` is set if this run is older than the run whose version it replaces. */
interface ClearedToStart {
  readonly warning: Finding | null;
}

/**
 * Resumes or ends any rollout that an earlier run left open, and checks the order of workflow runs. If it returns an
 * outcome, this run is over.
 */
export const recoverEarlierRuns = (input: ReleaseInput): Promise<JobResult | ClearedToStart> =>
  retryDuringApiOutage(input, () => recoverEarlierRunsOnce(input));

/**
 * Runs the pre-flight checks, takes the lock, reconciles the rollout to its end, and cleans up. Expected failures are
 * returned as outcomes, not thrown.
 */
export const runCanaryRelease = (input: ReleaseInput, clearance?: ClearedToStart): Promise<JobResult> =>
  retryDuringApiOutage(input, (isFirstAttempt) => attemptRelease(input, isFirstAttempt ? clearance : undefined));

const recoverEarlierRunsOnce = async (input: ReleaseInput): Promise<JobResult | ClearedToStart> => {
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const subject = buildReleaseSubject(input, namespace);
  const recovery = await recoverOpenRollout({ ...input, commandId: input.rolloutId }, subject);
  if (recovery.kind === 'ended') return recovery.released;
  const previousRelease = await readStableLastRelease(input, namespace);
  const skipOutcome =
    rejectIfNewerRunExists(input, previousRelease, subject) ?? skipRepeatedRollback(input, previousRelease, subject);
  if (skipOutcome !== null) return toJobResult(skipOutcome);
  const firstReleaseResult =
    input.spec.command === 'run'
      ? await recoverFirstRelease(input, buildWorkloadRequest({ ...input, namespace }), subject)
      : null;
  return firstReleaseResult ?? { warning: recovery.warning ?? buildOlderRunWarning(input, previousRelease) };
};

const attemptRelease = async (input: ReleaseInput, earlierClearance?: ClearedToStart): Promise<JobResult> => {
  const clearance = earlierClearance ?? (await recoverEarlierRunsOnce(input));
  if ('outcome' in clearance) return clearance;
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const subject = buildReleaseSubject(input, namespace);
  const signal = input.cancelled;
  const turn = await waitForRelatedRollouts(input, await findOtherDeployments(input, namespace));
  if (!turn.ok) return toJobResult(buildRejection(signal.aborted ? 'cancelled' : 'lock-held', turn.problem, subject));
  // A newer push may have been released while this run was waiting.
  const latestClearance = turn.value.hasWaited ? await recoverEarlierRunsOnce(input) : clearance;
  if ('outcome' in latestClearance) return latestClearance;
  const preflightResult = await runApplicationPreflight(input, namespace, async (checkInput) =>
    withCheckJobs(
      checkInput,
      await withWorkflowChecks(checkInput, runPreflight({ ...checkInput, namespace, now: input.clock.now(), signal })),
    ),
  );
  // Cancellation is checked first, because aborted pre-flight checks would look like an unreachable cluster.
  if (signal.aborted)
    return toJobResult(
      buildRejection('cancelled', 'The workflow run was cancelled before anything was changed', subject),
    );
  // If another run started a rollout meanwhile, its objects may have skewed the checks. Starting over reports that run
  // as the real cause.
  if (preflightResult.kind !== 'ready' && preflightResult.kind !== 'first' && (await hasAnotherRolloutStarted(input)))
    return attemptRelease(input);
  if (preflightResult.kind === 'rejected' && !(await areRelatedRolloutsUnchanged(input, turn.value)))
    return attemptRelease(input);
  if (preflightResult.kind === 'rejected')
    return toJobResult(buildRejectionFromFindings(preflightResult.findings, subject));
  if (preflightResult.kind === 'unchanged')
    return toJobResult(buildUnchangedOutcome(input.spec, subject, preflightResult.left));
  if (preflightResult.kind === 'direct')
    return runReleaseWithoutCanary(input, preflightResult, namespace, () =>
      acquireReleaseLock(input, namespace, turn.value),
    );
  if (preflightResult.kind === 'first') return installFirstRelease(input, preflightResult, namespace);
  if (input.spec.command === 'plan') {
    const reason: Reason = { code: 'planned', text: 'The plan was created. Nothing was changed', metric: null };
    const details = await buildPlanDetails(preflightResult, { ...input, now: input.clock.now(), signal });
    return toJobResult({ kind: 'planned', reason, details });
  }
  const lockResult = await acquireReleaseLock(input, namespace, turn.value);
  return 'ended' in lockResult
    ? lockResult.ended
    : startAndReconcileRollout(input, preflightResult, lockResult.token, latestClearance.warning);
};

const readStableLastRelease = async (
  { cluster, workload, spec, run }: ReleaseInput,
  namespace: string,
): Promise<LastRelease> =>
  spec.command === 'plan' || run.order === undefined
    ? {}
    : readLastRelease(cluster, workload.stable(namespace, spec.deployment));

/** True if another run has opened a rollout since this run checked for one. */
const hasAnotherRolloutStarted = async ({ store }: ReleaseInput): Promise<boolean> => {
  const state = await store.load(AbortSignal.timeout(10_000));
  return state.kind === 'open';
};

type ReadyPreflight = Extract<PreflightResult, { kind: 'ready' }>;

/** Returns the lock's fencing token, or the result with which this run ends if it does not get the lock. */
const acquireReleaseLock = async (
  input: ReleaseInput,
  namespace: string,
  turn: Turn | null = null,
): Promise<{ readonly token: string } | { readonly ended: JobResult }> => {
  const lockResult = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (lockResult.kind === 'held' && input.spec.lockWaitMs > 0 && !input.cancelled.aborted)
    return { ended: await attemptRelease(input) };
  if (lockResult.kind === 'held')
    return { ended: toJobResult(buildLockHeldRejection(lockResult, buildReleaseSubject(input, namespace))) };
  if (lockResult.kind === 'failed') {
    const finding = toApiErrorFinding(
      lockResult.problem,
      `Lease ${namespace}/${buildStateObjectName(input.spec.deployment)}`,
      input.cluster.server,
    );
    return { ended: toJobResult(buildRejectionFromFindings([finding], buildReleaseSubject(input, namespace))) };
  }
  if (lockResult.rollout !== null) {
    // Another run started a rollout and died or halted during this run's checks. This run must not use that rollout's
    // plan or fencing tokens.
    await input.store.release(true, AbortSignal.timeout(20_000));
    const text = 'Another rollout started in the meantime and is unfinished. Re-run the job to finish it first';
    return { ended: toJobResult(buildRejection('lock-held', text, buildReleaseSubject(input, namespace))) };
  }
  if (turn !== null && !(await areRelatedRolloutsUnchanged(input, turn))) {
    await input.store.release(false, AbortSignal.timeout(20_000));
    await backOffAfterLockCollision(input, turn, namespace);
    return { ended: await attemptRelease(input) };
  }
  input.locked({ namespace, deployment: input.spec.deployment });
  return { token: lockResult.token };
};

const startAndReconcileRollout = async (
  input: ReleaseInput,
  preflightResult: ReadyPreflight,
  token: string,
  warning: Finding | null,
): Promise<JobResult> => {
  const now = input.clock.now();
  const initialRollout = createInitialRollout(preflightResult.plan, now);
  const findings = withoutAllowedWarnings(
    [warning ?? [], preflightResult.findings].flat(),
    input.spec.surroundings.allow,
  );
  const nonErrorFindings = findings.filter(({ severity }) => severity !== 'error');
  const warnings = nonErrorFindings.filter(({ severity }) => severity === 'warning').map(formatWarningText);
  for (const { severity, message } of nonErrorFindings)
    if (severity === 'note') input.log({ at: now, group: 'Prepare', level: 'info', text: message });
  for (const text of warnings) input.log({ at: now, group: 'Prepare', level: 'warning', text });
  const context = createReconcileContext(input, input.store, preflightResult.plan, preflightResult.router, token);
  return runRolloutToEnd(input, context, { ...initialRollout, warnings, findings: toSavedFindings(nonErrorFindings) });
};

/** The Deployment does not exist yet, so it is created directly, without a canary. */
const installFirstRelease = async (
  input: ReleaseInput,
  preflightResult: PreparedFirstRelease,
  namespace: string,
): Promise<JobResult> => {
  const subject = buildReleaseSubject(input, namespace);
  if (input.spec.command === 'plan')
    return toJobResult(buildFirstReleasePlan(preflightResult, subject, input.rolloutId));
  const lockResult = await acquireReleaseLock(input, namespace);
  return 'ended' in lockResult ? lockResult.ended : runFirstRelease(input, preflightResult, subject);
};

const TAKEOVER_RETRY_INTERVAL_MS = 3_000;

/**
 * Finishes, in the action's post step, a rollout that the main step could not finish. Traffic may still be split, so a
 * failed takeover is retried until `giveUpAt`. Returns `nothing` if no work is left or another run is doing it.
 */
export const finishRolloutInPostStep = async (
  input: JobDependencies & { readonly store: StateStore },
  giveUpAt: Ms,
): Promise<JobResult | { readonly kind: 'nothing' } | { readonly kind: 'failed'; readonly why: string }> => {
  for (;;) {
    const takeover = await takeOverRollout(input, choosePostStepAction, createContextForSavedRollout);
    if (takeover.kind === 'taken') {
      const { rollout, context, first } = takeover;
      const now = input.clock.now();
      const cancelEvents = shouldKeepCanaryOnCancel(rollout)
        ? [{ kind: 'cancel-requested', now, wayBackSent: false } as const]
        : [];
      return runRolloutToEnd(input, context, rollout, [...first, ...cancelEvents]);
    }
    if (takeover.kind !== 'failed') return { kind: 'nothing' };
    if (!takeover.canRetry || input.clock.now() >= giveUpAt) return { kind: 'failed', why: takeover.why };
    await input.clock.sleepUntil(input.clock.now() + TAKEOVER_RETRY_INTERVAL_MS, new AbortController().signal);
  }
};

/** `on-cancel: keep` also applies to a rollout that the post step takes over. */
const shouldKeepCanaryOnCancel = ({ plan, phase, committedAt }: Rollout): boolean =>
  plan.conduct.onCancel === 'keep' && committedAt === null && phase !== 'rolling-back';

const choosePostStepAction = (saved: Rollout): TakeoverOptions | TakeoverRefusal => {
  if (isTerminalPhase(saved.phase)) return { declined: 'The main step left the rollout paused or halted' };
  const why: Reason = { code: 'cancelled', text: 'The workflow run ended before the rollout finished', metric: null };
  return { why: shouldKeepCanaryOnCancel(saved) ? null : why };
};

const buildReleaseSubject = ({ spec }: Pick<ReleaseInput, 'spec'>, namespace: string): ReleaseSubject => ({
  namespace,
  deployment: spec.deployment,
  images: listRequestedImages(spec),
});
