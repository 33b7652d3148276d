import {
  describeCheckKind,
  isJobCheck,
  type PlannedWorkflow,
  type RequestedCheck,
  type WorkflowOutcome,
} from '../../../../base/model/checks.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import type { Effect, Rollout } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { updateRollout } from '../../../../base/model/update-rollout.ts';
import { formatDuration } from '../../../../base/util/format.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { isZeroWeightStep } from '../step-gate.ts';
import { defineStage, type StageDefinition } from './stage-definition.ts';

/**
 * Returns the workflow and Job checks that must pass before the canary gets more users: before its first user, or at
 * the current step's weight.
 */
const listRequiredChecks = (rollout: Rollout): readonly PlannedWorkflow[] => {
  const { plan, phase, step, control } = rollout;
  const plannedChecks = plan.workflows ?? [];
  if (phase === 'preparing') return isSplitByRouter(rollout) ? plannedChecks : [];
  // The checks that passed during preparation also cover a first step at weight 0.
  if (phase !== 'progressing' || isZeroWeightStep(rollout)) return [];
  // With `route: replicas`, there is no canary to test before the first step, so all checks run in that step.
  const isFirst = step === 0 && !isSplitByRouter(rollout);
  return plannedChecks.filter(({ trigger }) => isFirst || (trigger === 'weights' && !control.skipsSteps));
};

const findRequestedCheck = (
  { checks: { workflows = [] }, step }: Rollout,
  { file }: PlannedWorkflow,
): RequestedCheck | null => workflows.find((check) => check.file === file && check.step === step) ?? null;

const findRequiredCheck = (rollout: Rollout, check: RequestedCheck): PlannedWorkflow | null =>
  check.step === rollout.step ? (listRequiredChecks(rollout).find(({ file }) => file === check.file) ?? null) : null;

/** Names the first required workflow or Job check that has not passed yet, or returns null if all have. */
export const describePendingWorkflowCheck = (rollout: Rollout): string | null => {
  const pendingCheck = listRequiredChecks(rollout).find(
    (plannedCheck) => findRequestedCheck(rollout, plannedCheck)?.state !== 'passed',
  );
  return pendingCheck === undefined ? null : `the ${describeCheckKind(pendingCheck)} ${pendingCheck.file}`;
};

/**
 * The stage that runs the workflow and Job checks before the canary gets users. It comes after the smoke tests and the
 * load test, which find a bad canary sooner.
 */
export const workflowsStage: StageDefinition = defineStage('workflows', 'check-failed', {
  shouldRun: (rollout) => listRequiredChecks(rollout).length > 0,
  waitingFor: describePendingWorkflowCheck,
  // The stage needs no deadline, because each check has its own, which a GitHub rate limit extends.
  deadlineMs: () => Number.POSITIVE_INFINITY,
});

// --- requests to GitHub or the cluster ----------------------------------------

const canStartChecks = ({ stage, control }: Rollout): boolean =>
  stage.name === 'workflows' ||
  (hasStageFlag(stage, 'holdsStep') && !(control.isSampleOnly && control.paused !== null));

/** Records in the rollout's state that the workflow and Job checks which must start now have been requested. */
export const withDueChecksMarkedAsRequested = (rollout: Rollout, now: Ms): Rollout => {
  if (!canStartChecks(rollout)) return rollout;
  const dueChecks = listRequiredChecks(rollout).filter(
    (plannedCheck) => findRequestedCheck(rollout, plannedCheck) === null,
  );
  if (dueChecks.length === 0) return rollout;
  const { step } = rollout;
  const { workflows: before = [] } = rollout.checks;
  const earlierDisruptions = rollout.analysis.disruptions?.length ?? 0;
  const newChecks = dueChecks.map(
    ({ file }): RequestedCheck => ({
      file,
      step,
      requestedAt: now,
      ...(earlierDisruptions > 0 && { earlierDisruptions }),
      endedAt: null,
      state: 'asked',
      run: null,
      why: null,
      nextPollAt: now,
    }),
  );
  return updateRollout(rollout, {
    checks: { workflows: [...before, ...newChecks] },
    effects: { revision: rollout.effects.revision + 1 },
  });
};

const isEffectForCheck = (check: RequestedCheck, effect: Effect): boolean =>
  effect.kind === 'workflow' && effect.file === check.file && effect.step === check.step;

const listChecksToPoll = ({ checks: { workflows: checks = [] }, effects }: Rollout): readonly RequestedCheck[] =>
  checks.filter(
    (check) => check.endedAt === null && !effects.pending.some((effect) => isEffectForCheck(check, effect)),
  );

export type WorkflowRequest = Omit<Extract<Effect, { kind: 'workflow' }>, 'id' | 'since'>;

/** Returns the checks to start, poll or cancel now. A check whose result is not needed any more is cancelled. */
export const listDueCheckRequests = (rollout: Rollout, now: Ms): readonly WorkflowRequest[] =>
  listChecksToPoll(rollout)
    .filter((check) => check.nextPollAt <= now || findRequiredCheck(rollout, check) === null)
    .map((check) => ({
      kind: 'workflow',
      file: check.file,
      step: check.step,
      cancels: findRequiredCheck(rollout, check) === null,
    }));

/** Returns the time from which a check's `within` limit counts. Time lost to GitHub's rate limit is excluded. */
const getCheckTimeoutStart = ({ requestedAt, rateLimitedMs = 0 }: RequestedCheck): Ms => requestedAt + rateLimitedMs;

/** Returns when a check's `within` limit expires. */
export const getCheckDeadline = ({ timeoutMs }: PlannedWorkflow, check: RequestedCheck): Ms =>
  getCheckTimeoutStart(check) + timeoutMs;

/** Returns the times at which a check must be polled next, or will time out. */
export const listCheckWakeUpTimes = (rollout: Rollout): readonly Ms[] => {
  const times = listChecksToPoll(rollout).map(({ nextPollAt }) => nextPollAt);
  for (const plannedCheck of listRequiredChecks(rollout)) {
    const check = findRequestedCheck(rollout, plannedCheck);
    if (check === null || check.endedAt !== null) continue;
    times.push(getCheckDeadline(plannedCheck, check), getCheckTimeoutStart(check) + RUN_APPEAR_TIMEOUT_MS);
  }
  return times;
};

// --- check results --------------------------------------------------------------

/**
 * Returns the time between two polls of a workflow run. Polls are conditional requests, so only those that find a
 * change count against GitHub's rate limit.
 */
const getWorkflowPollIntervalMs = (ageMs: Ms): Ms => Math.min(30_000, Math.max(5_000, ageMs / 20));

/**
 * The first poll of a workflow run is delayed, because a new run is still queued and each status change that a poll
 * finds costs a request.
 */
const FIRST_POLL_DELAY_MS: Ms = 10_000;

/** Extra time that a workflow check gets after GitHub's rate limit has ended, for its first API requests. */
const RATE_LIMIT_GRACE_MS: Ms = 30_000;

/**
 * Returns the time between two polls of a Job check. It is short, because users stay on the canary until a failure is
 * noticed.
 */
const getJobPollIntervalMs = (ageMs: Ms): Ms => Math.min(5_000, Math.max(1_000, ageMs / 20));

/**
 * The message for each conclusion of a workflow run. The keys are GitHub's values, from github/docs@1509b28,
 * workflow-run-statuses.md.
 */
const CONCLUSION_TEXT: Readonly<Record<string, string>> = {
  failure: 'failed',
  startup_failure: 'could not start because its workflow file is invalid',
  cancelled: 'was cancelled',
  timed_out: 'timed out',
  skipped: 'was skipped because none of its jobs ran',
  action_required: 'requires manual action',
};

const withCheckOutcome = (check: RequestedCheck, outcome: WorkflowOutcome, now: Ms): RequestedCheck => {
  const ageMs = now - check.requestedAt;
  const nextPollAt = now + (isJobCheck(check) ? getJobPollIntervalMs(ageMs) : getWorkflowPollIntervalMs(ageMs));
  switch (outcome.kind) {
    case 'job': {
      const { state, why } = outcome;
      return { ...check, state, why, nextPollAt, endedAt: state === 'asked' || state === 'started' ? null : now };
    }
    case 'running': {
      const pollAt = check.state === 'asked' ? now + FIRST_POLL_DELAY_MS : nextPollAt;
      return { ...check, state: 'started', run: outcome.run ?? check.run, why: outcome.waitsFor, nextPollAt: pollAt };
    }
    case 'over': {
      const { run, conclusion } = outcome;
      return conclusion === 'success'
        ? { ...check, state: 'passed', run, why: null, endedAt: now }
        : { ...check, state: 'failed', run, why: CONCLUSION_TEXT[conclusion] ?? 'did not succeed', endedAt: now };
    }
    case 'unasked': {
      const { why, final, retryAt } = outcome;
      if (final) return { ...check, state: 'unasked', why, endedAt: now };
      const unreachedCheck: RequestedCheck = {
        ...check,
        state: check.state === 'asked' ? 'asked' : 'unheard',
        why,
        nextPollAt,
      };
      if (retryAt === undefined) return unreachedCheck;
      const until = Math.max(retryAt, nextPollAt);
      return {
        ...unreachedCheck,
        nextPollAt: until,
        rateLimitedMs: (check.rateLimitedMs ?? 0) + until - now + RATE_LIMIT_GRACE_MS,
      };
    }
    case 'cancelled':
      return { ...check, state: 'dropped', why: null, endedAt: now };
  }
};

export const recordCheckOutcome = (
  rollout: Rollout,
  { file, step, cancels }: WorkflowRequest,
  outcome: WorkflowOutcome,
  now: Ms,
): Rollout => {
  const checks = (rollout.checks.workflows ?? []).map((check) => {
    if (check.file !== file || check.step !== step) return check;
    if (!cancels) return withCheckOutcome(check, outcome, now);
    // The check is dropped even if cancelling it failed, because nothing waits for its result.
    const why = outcome.kind === 'unasked' ? outcome.why : null;
    return { ...check, state: 'dropped' as const, why, endedAt: now };
  });
  const hasChanged = checks.some(({ state, run, rateLimitedMs }, index) => {
    const previous = rollout.checks.workflows?.[index];
    return state !== previous?.state || run?.id !== previous.run?.id || rateLimitedMs !== previous.rateLimitedMs;
  });
  // A change to a check's state, workflow run or rate-limit delay increases `revision`, which causes the state to be
  // saved. A job that takes over can then find the check's workflow run.
  return updateRollout(rollout, {
    checks: { workflows: checks },
    effects: { revision: rollout.effects.revision + (hasChanged ? 1 : 0) },
  });
};

/** A workflow run must appear within this time after it was requested from GitHub. */
const RUN_APPEAR_TIMEOUT_MS: Ms = 180_000;

const formatRunUrlSuffix = ({ run }: RequestedCheck): string => (run === null ? '' : `: ${run.url}`);

const describeCheckFailure = (plannedCheck: PlannedWorkflow, check: RequestedCheck, now: Ms): string | null => {
  const name = `${describeCheckKind(plannedCheck)} ${plannedCheck.file}`;
  if (check.state === 'failed') return `Check failed: ${name} ${check.why}${formatRunUrlSuffix(check)}`;
  if (check.state === 'unasked') return `Check could not run (${name}): ${check.why}`;
  if (check.endedAt !== null) return null;
  const isRunMissing = check.state === 'started' && check.run === null && !isJobCheck(check);
  if (isRunMissing && now - getCheckTimeoutStart(check) >= RUN_APPEAR_TIMEOUT_MS)
    return `Check could not run (${name}): ${check.why}`;
  if (now < getCheckDeadline(plannedCheck, check)) return null;
  const why = check.why === null ? '' : `, ${check.why}`;
  const within = `within ${formatDuration(plannedCheck.timeoutMs)}${why}`;
  if (check.state === 'asked') return `Check could not run: ${name} did not start ${within}`;
  return check.state === 'unheard'
    ? `Check has no result: ${name} did not report its status ${within}${formatRunUrlSuffix(check)}`
    : `Check failed: ${name} did not finish ${within}${formatRunUrlSuffix(check)}`;
};

/**
 * Returns the failure of the first required workflow or Job check that failed, timed out or could not run. Returns null
 * if there is none.
 */
export const findCheckFailureReason = (rollout: Rollout, now: Ms): Reason | null => {
  for (const plannedCheck of listRequiredChecks(rollout)) {
    const check = findRequestedCheck(rollout, plannedCheck);
    const text = check === null ? null : describeCheckFailure(plannedCheck, check, now);
    if (text !== null) return { code: 'check-failed', text, metric: null };
  }
  return null;
};

/**
 * Returns the workflow or Job check that failed in the current step. It also works during the rollback, when no check
 * is required any more.
 */
export const findFailedCheck = (rollout: Rollout, now: Ms): RequestedCheck | null => {
  for (const plannedCheck of rollout.plan.workflows ?? []) {
    const check = findRequestedCheck(rollout, plannedCheck);
    if (check !== null && describeCheckFailure(plannedCheck, check, now) !== null) return check;
  }
  return null;
};

/**
 * Extends the deadlines of unfinished checks when a job takes over the rollout. They are extended by `gapMs`, the time
 * in which no job could poll them.
 */
export const extendCheckDeadlines = (rollout: Rollout, gapMs: Ms, now: Ms): Rollout => {
  const workflows = rollout.checks.workflows?.map((check) => ({
    ...check,
    requestedAt: check.endedAt === null ? check.requestedAt + gapMs : check.requestedAt,
    nextPollAt: now,
  }));
  return workflows === undefined ? rollout : updateRollout(rollout, { checks: { workflows } });
};
