import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { type Finding, formatNoteLine, formatWarningText, hasErrors } from '../../base/findings/finding.ts';
import { toSavedFindings } from '../../base/findings/saved.ts';
import type { LastRelease } from '../../base/kube/last-release.ts';
import { listRequestedImages } from '../../base/kube/manifest.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { listNamedDeployments, mergeMemberMessages, prefixFindingWithDeployment } from '../../base/model/group.ts';
import { type JobResult, type ReleaseSubject, type RunOutcome, toJobResult } from '../../base/model/outcome.ts';
import type { Reason } from '../../base/model/reason.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import {
  combineMembers,
  createContextForRollout,
  createInitialRollout,
  type PreparedFirstRelease,
  readLastRelease,
  recoverFirstRelease,
  releaseLock,
  reserveDeployments,
  runFirstRelease,
  runRolloutToEnd,
} from '../../core/rollout/run.ts';
import { validateAndPlanCheckJobs } from '../../preflight/checks/jobs.ts';
import { withWorkflowChecks } from '../../preflight/checks/workflows.ts';
import { buildFirstReleasePlan } from '../../preflight/first-release.ts';
import { buildPlanDetails, combinePlanDetails } from '../../preflight/plan-details.ts';
import { type PreflightResult, runPreflight } from '../../preflight/preflight.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { buildWorkloadRequest } from '../../preflight/target/workload-request.ts';
import { buildUnchangedOutcome } from '../../preflight/unchanged.ts';
import { findTransientApiError, retryDuringApiOutage } from './api-outage.ts';
import { findLackOfRoom, mayGoWithoutCanary } from './canary-obstacles.ts';
import { buildLockHeldRejection, type RecoveryResult, recoverOpenRollouts } from './recovery.ts';
import type { DirectReleasePlan } from './release-input.ts';
import { type ReleaseInput, toPreflightInput } from './release-input.ts';
import { checkReleaseGetsAnalysis } from './require-analysis.ts';
import { buildOlderRunWarning, rejectIfNewerRunExists, skipRepeatedRollback } from './run-order.ts';
import { prepareBypassNotice, rejectIfUnreachable } from './running-version.ts';
import { checkStateFits } from './state-size.ts';
import { areRelatedRolloutsUnchanged, backOffAfterLockCollision, type Turn, waitForRelatedRollouts } from './turns.ts';
import { findVerdictWithoutCanary } from './until-verdict.ts';
import {
  buildPlanOutcomeWithoutCanary,
  createNamespaceIfRequested,
  findOtherDeployments,
  runReleaseWithoutCanary,
} from './whole-release.ts';
import type { CanaryPlans } from './whole-release-preflight.ts';
import { runReleasePreflight, selectMemberInput } from './whole-release-preflight.ts';

/** Resumes or ends any rollout that an earlier run left open, and checks the order of workflow runs. */
export const recoverRolloutsOfEarlierRuns = (input: ReleaseInput): Promise<RecoveryResult> =>
  retryDuringApiOutage(
    input,
    () => tryRecoverRolloutsOfEarlierRuns(input),
    (recovery) => (recovery.kind === 'ended' ? findTransientApiError(recovery.result) : null),
  );

/**
 * Runs the pre-flight checks, takes the lock, reconciles the rollout to its end, and cleans up. Expected failures are
 * returned as outcomes, not thrown. If the caller has already run `recoverRolloutsOfEarlierRuns`, it passes the result
 * as `recovery`, so that the first attempt does not repeat it.
 */
export const runCanaryRelease = (input: ReleaseInput, recovery?: RecoveryResult): Promise<JobResult> =>
  retryDuringApiOutage(
    input,
    (isFirstAttempt) => attemptRelease(input, isFirstAttempt ? recovery : undefined),
    findTransientApiError,
  );

/** Runs one release from its checks to its end. Starts over if another run changed the cluster in the meantime. */
const attemptRelease = async (input: ReleaseInput, earlierRecovery?: RecoveryResult): Promise<JobResult> => {
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const subject = buildReleaseSubject(input, namespace);

  // Wait until no other rollout is open, either of this Deployment or of another one in the same chart or manifests.
  let recovery = earlierRecovery ?? (await tryRecoverRolloutsOfEarlierRuns(input));
  if (recovery.kind === 'ended') return recovery.result;
  const otherDeployments = await findOtherDeployments(input, namespace);
  const turn = await waitForRelatedRollouts(input, otherDeployments);
  if (!turn.ok) {
    const code = input.cancelSignal.aborted ? 'cancelled' : 'lock-held';
    return toJobResult(toRejectedOutcome(code, turn.problem, subject));
  }
  if (turn.value.hasWaited) {
    // A newer push may have been released while this run was waiting.
    recovery = await tryRecoverRolloutsOfEarlierRuns(input);
    if (recovery.kind === 'ended') return recovery.result;
  }

  // Run the pre-flight checks. Cancellation is tested first, because aborted checks look like an unreachable cluster.
  const preflight = await runReleasePreflight(input, namespace, (checkInput) =>
    runDeploymentPreflight(checkInput, namespace),
  );
  if (input.cancelSignal.aborted) {
    const text = 'The run was cancelled before anything was changed';
    return toJobResult(toRejectedOutcome('cancelled', text, subject));
  }
  // If another run started a rollout meanwhile, the pre-flight checks may have seen its objects and reached a wrong
  // result. Starting over waits for that run, or reports it as the real cause.
  const mayBeSkewed = preflight.kind !== 'ready' && preflight.kind !== 'first';
  if (mayBeSkewed && (await hasAnotherRolloutStarted(input))) return attemptRelease(input);
  const errors = [...(await checkReleaseGetsAnalysis(input, namespace, preflight))];
  if (preflight.kind === 'ready') errors.push(...checkStateFits(input, preflight));
  if (hasErrors(errors)) return toJobResult(rejectWithFindings(errors, subject));
  const withBypass = await prepareBypassNotice(input, namespace, preflight);

  const outcomeWithoutCanary = endsAtVerdict(input.spec)
    ? await findVerdictWithoutCanary(input, preflight, subject)
    : null;
  if (outcomeWithoutCanary !== null) return withBypass(toJobResult(outcomeWithoutCanary));
  if (preflight.kind === 'rejected') {
    if (!(await areRelatedRolloutsUnchanged(input, turn.value))) return attemptRelease(input);
    return toJobResult(rejectWithFindings(preflight.findings, subject));
  }
  if (preflight.kind === 'unchanged') {
    const unchanged = buildUnchangedOutcome(input.spec, subject, preflight.left);
    return withBypass(toJobResult(await rejectIfUnreachable(input, namespace, unchanged)));
  }
  if (input.spec.command === 'plan') return toJobResult(await buildPlanOutcome(input, preflight, namespace));

  // Take the lock. It is stored in the namespace, which a first install may have to create.
  const startedAt = input.clock.now();
  if (preflight.kind === 'direct' && preflight.planned.plan.isFirst)
    await createNamespaceIfRequested(input, preflight, namespace);
  const lock = await acquireReleaseLock(input, namespace, preflight.kind === 'first' ? null : turn.value);
  if (lock.kind === 'start-over') return attemptRelease(input);
  if (lock.kind === 'rejected') return toJobResult(lock.rejection);

  // Release the new version. Only a change to the pods of an existing Deployment gets a canary.
  if (preflight.kind === 'first') return runFirstRelease(input, preflight, subject);
  if (preflight.kind === 'direct')
    return withBypass(await runReleaseWithoutCanary(input, preflight, namespace, startedAt, recovery.warning));
  const reservationProblem = await reserveDeployments(input, input.spec.groupDeployments ?? []);
  if (reservationProblem !== null) {
    await releaseLock(input, 'delete');
    return toJobResult(toRejectedOutcome('lock-held', reservationProblem, subject));
  }
  const result = await startAndReconcileRollout(input, preflight, lock.token, recovery.warning);

  // Pre-flight does not read the nodes, so only the canary's pods show that the cluster is full.
  const canaryObstacle = findLackOfRoom(result.outcome);
  const mayTryAgain = mayGoWithoutCanary(input.spec) && input.spec.workloadAdapter === undefined;
  if (canaryObstacle === null || !mayTryAgain || input.cancelSignal.aborted) return result;
  const withoutCanary = await attemptRelease({ ...input, canaryObstacle });
  return withoutCanary.outcome.kind === 'rejected' ? result : withoutCanary;
};

const tryRecoverRolloutsOfEarlierRuns = async (input: ReleaseInput): Promise<RecoveryResult> => {
  const { spec, rolloutId, run } = input;
  const namespace = spec.namespace ?? input.cluster.defaultNamespace;
  const subject = buildReleaseSubject(input, namespace);
  const recovery = await recoverOpenRollouts(input, subject);
  if (recovery.kind === 'ended') return recovery;

  let { warning } = recovery;
  for (const deployment of listNamedDeployments(spec)) {
    const previousRelease = await readStableLastRelease(input, namespace, deployment);
    const { releasedBy = {} } = previousRelease;
    const skipOutcome =
      rejectIfNewerRunExists(input, releasedBy, subject) ??
      rejectIfNewerRunExists(input, previousRelease, subject) ??
      skipRepeatedRollback(input, previousRelease, subject);
    if (skipOutcome !== null)
      return { kind: 'ended', result: toJobResult(await rejectIfUnreachable(input, namespace, skipOutcome)) };
    warning ??= buildOlderRunWarning(input, releasedBy) ?? buildOlderRunWarning(input, previousRelease);
  }

  if (spec.command === 'run' && !endsAtVerdict(spec)) {
    const result = await recoverFirstRelease(input, buildWorkloadRequest({ spec, namespace, rolloutId, run }), subject);
    if (result !== null) return { kind: 'ended', result };
  }
  return { kind: 'free', warning };
};

/** Runs the pre-flight checks of the Deployment, and of the workflows and Jobs in `checks`. */
const runDeploymentPreflight = async (input: ReleaseInput, namespace: string): Promise<PreflightResult> => {
  if (input.canaryObstacle !== undefined) return { kind: 'rejected', findings: [input.canaryObstacle] };
  const pendingResult = runPreflight(toPreflightInput(input, namespace));
  return validateAndPlanCheckJobs(input, await withWorkflowChecks(input, pendingResult));
};

const buildPlanOutcome = async (
  input: ReleaseInput,
  preflight: CanaryPlans | PreparedFirstRelease | DirectReleasePlan,
  namespace: string,
): Promise<RunOutcome> => {
  if (preflight.kind === 'direct') return buildPlanOutcomeWithoutCanary(input, preflight, namespace);
  if (preflight.kind === 'first')
    return buildFirstReleasePlan(preflight, buildReleaseSubject(input, namespace), input.rolloutId);
  const reason: Reason = { code: 'planned', text: 'The plan was created. Nothing was changed', metric: null };
  const members = await mapConcurrently(preflight.members, (member) => {
    const { cluster, workload, watchdog, provider } = selectMemberInput(input, member.plan.target.deployment);
    return buildPlanDetails(member, {
      cluster,
      workload,
      watchdog,
      provider,
      now: input.clock.now(),
      signal: input.cancelSignal,
    });
  });
  return { kind: 'planned', reason, details: combinePlanDetails(members) };
};

const readStableLastRelease = async (
  { cluster, workload, spec, run }: ReleaseInput,
  namespace: string,
  deployment: string,
): Promise<LastRelease> => {
  if (spec.command === 'plan' || run.attempt === undefined) return {};
  return readLastRelease(cluster, workload.getStableRef(namespace, deployment));
};

/** True if another run has opened a rollout since this run checked for one. */
const hasAnotherRolloutStarted = async ({ store }: ReleaseInput): Promise<boolean> => {
  const state = await store.load(AbortSignal.timeout(10_000));
  return state.kind === 'open';
};

type ReleaseLockResult =
  /**
   * `token` identifies this hold of the lock. The run writes it to the objects that it changes, to show which run may
   * change them.
   */
  | { readonly kind: 'acquired'; readonly token: string }
  /** Another run got in the way, so the release must wait for it and repeat its checks. */
  | { readonly kind: 'start-over' }
  | { readonly kind: 'rejected'; readonly rejection: RunOutcome };

/**
 * Takes the Deployment's lock. `turn` is an earlier snapshot of the other Deployments in the same chart or manifests.
 * If one of their rollouts has started or ended since then, the lock is released again.
 */
const acquireReleaseLock = async (
  input: ReleaseInput,
  namespace: string,
  turn: Turn | null,
): Promise<ReleaseLockResult> => {
  const subject = buildReleaseSubject(input, namespace);
  const lock = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (lock.kind === 'held') {
    if (input.spec.lockWaitMs > 0 && !input.cancelSignal.aborted) return { kind: 'start-over' };
    return { kind: 'rejected', rejection: buildLockHeldRejection(lock, subject) };
  }
  if (lock.kind === 'failed') {
    const where = `Lease ${namespace}/${buildStateObjectName(input.spec.deployment)}`;
    const finding = toApiErrorFinding(lock.problem, where, input.cluster.server);
    return { kind: 'rejected', rejection: rejectWithFindings([finding], subject) };
  }
  if (lock.rollout !== null) {
    // Another run started a rollout and died or halted during this run's checks. This run must not use that rollout's
    // plan or ownership annotations.
    await input.store.release(true, AbortSignal.timeout(20_000));
    const text = 'Another rollout started in the meantime and is unfinished. Run again to finish it first';
    return { kind: 'rejected', rejection: toRejectedOutcome('lock-held', text, subject) };
  }
  if (turn !== null && !(await areRelatedRolloutsUnchanged(input, turn))) {
    await input.store.release(false, AbortSignal.timeout(20_000));
    await backOffAfterLockCollision(input, turn, namespace);
    return { kind: 'start-over' };
  }
  input.onLocked({ namespace, deployment: input.spec.deployment });
  return { kind: 'acquired', token: lock.token };
};

const startAndReconcileRollout = async (
  input: ReleaseInput,
  preflight: CanaryPlans,
  token: string,
  warning: Finding | null,
): Promise<JobResult> => {
  const now = input.clock.now();
  const checked = preflight.members.map(({ plan, findings }) => {
    const allFindings = withoutAllowedWarnings(
      warning === null ? findings : [warning, ...findings],
      input.spec.clusterOptions.allow,
    );
    return { plan, name: plan.target.deployment, messages: allFindings.filter(({ severity }) => severity !== 'error') };
  });
  // Findings about several metrics can differ only in their location, which these lines do not include.
  const listWarnings = (findings: readonly Finding[]): readonly string[] => [
    ...new Set(findings.filter(({ severity }) => severity === 'warning').map(formatWarningText)),
  ];
  const findings = mergeMemberMessages(checked, prefixFindingWithDeployment);
  // A Role without the optional permissions would begin every log with the same list. The report has it.
  const notes = findings.filter(({ severity, rule }) => severity === 'note' && rule !== 'rbac-unreadable');
  for (const text of new Set(notes.map(formatNoteLine))) input.log({ at: now, group: 'Prepare', level: 'info', text });
  for (const text of listWarnings(findings)) input.log({ at: now, group: 'Prepare', level: 'warning', text });

  const rollout = combineMembers(
    checked.map(({ plan, messages }) =>
      updateRollout(createInitialRollout(plan, now), {
        record: { warnings: listWarnings(messages), findings: toSavedFindings(messages) },
      }),
    ),
  );
  const context = createContextForRollout(input, rollout, token);
  if (context === null) throw new Error('the plan names a router that does not exist');
  return runRolloutToEnd(input, context, rollout);
};

const buildReleaseSubject = ({ spec }: Pick<ReleaseInput, 'spec'>, namespace: string): ReleaseSubject => ({
  namespace,
  deployment: spec.deployment,
  images: listRequestedImages(spec),
});
