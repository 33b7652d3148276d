import { formatDuration } from '../../../util/format.ts';
import type { Ms } from '../../../util/units.ts';
import { type AskedWorkflow, isJob, type PlannedWorkflow, testKind, type WorkflowOutcome } from '../../model/checks.ts';
import type { Reason } from '../../model/reason.ts';
import type { Effect, Rollout } from '../../model/rollout.ts';
import { isUnmet } from '../step-gate.ts';
import { type StageRule, splitsRequests, stage } from './rule.ts';

/** The workflows that have to pass before more users get the canary: before the first, or at the weight of this step. */
const wanted = (rollout: Rollout): readonly PlannedWorkflow[] => {
  const { plan, phase, step, skipsSteps } = rollout;
  const all = plan.workflows ?? [];
  if (phase === 'preparing') return splitsRequests(rollout) ? all : [];
  // What has passed before the first user holds for a first step without any.
  if (phase !== 'progressing' || isUnmet(rollout)) return [];
  // Where pods are the weight there is no canary before the first one.
  const isFirst = step === 0 && !splitsRequests(rollout);
  return all.filter(({ at }) => isFirst || (at === 'weights' && !skipsSteps));
};

const requestedFor = ({ workflows = [], step }: Rollout, { file }: PlannedWorkflow): AskedWorkflow | null =>
  workflows.find((one) => one.file === file && one.step === step) ?? null;

const plannedFor = (rollout: Rollout, asked: AskedWorkflow): PlannedWorkflow | null =>
  asked.step === rollout.step ? (wanted(rollout).find(({ file }) => file === asked.file) ?? null) : null;

/** What still has to pass, in words; null: nothing. */
export const untested = (rollout: Rollout): string | null => {
  const open = wanted(rollout).find((one) => requestedFor(rollout, one)?.state !== 'passed');
  return open === undefined ? null : `the ${testKind(open)} ${open.file}`;
};

/** Before the first user, and after all that is quicker to fail. */
export const workflows: StageRule = stage('workflows', 'check-failed', {
  applies: (rollout) => wanted(rollout).length > 0,
  waitingFor: untested,
  // Each check has its own deadline, which a rate limit moves.
  deadlineMs: () => Number.POSITIVE_INFINITY,
});

// --- asking GitHub or the cluster ---------------------------------------------

const isBegin = ({ stage: { name }, checks, paused }: Rollout): boolean =>
  name === 'workflows' || (name === 'bake' && !(checks && paused !== null));

/** With those that are to be started now, as asked for. */
export const withRequested = (rollout: Rollout, now: Ms): Rollout => {
  const fresh = isBegin(rollout) ? wanted(rollout).filter((one) => requestedFor(rollout, one) === null) : [];
  if (fresh.length === 0) return rollout;
  const { step, workflows: before = [] } = rollout;
  const asked = fresh.map(
    ({ file }): AskedWorkflow => ({
      file,
      step,
      askedAt: now,
      endedAt: null,
      state: 'asked',
      run: null,
      why: null,
      nextAt: now,
    }),
  );
  return { ...rollout, workflows: [...before, ...asked], revision: rollout.revision + 1 };
};

const isSame = (asked: AskedWorkflow, effect: Effect): boolean =>
  effect.kind === 'workflow' && effect.file === asked.file && effect.step === asked.step;

const unanswered = ({ workflows: all = [], open }: Rollout): readonly AskedWorkflow[] =>
  all.filter((one) => one.endedAt === null && !open.some((effect) => isSame(one, effect)));

export type WorkflowRequest = Omit<Extract<Effect, { kind: 'workflow' }>, 'id' | 'since'>;

/** What GitHub should be asked now. A run that decides nothing any more is cancelled. */
export const workflowRequests = (rollout: Rollout, now: Ms): readonly WorkflowRequest[] =>
  unanswered(rollout)
    .filter((one) => one.nextAt <= now || plannedFor(rollout, one) === null)
    .map((one) => ({
      kind: 'workflow',
      file: one.file,
      step: one.step,
      cancels: plannedFor(rollout, one) === null,
    }));

/** `within` counts from here. */
const countedFrom = ({ askedAt, rateLimitedMs = 0 }: AskedWorkflow): Ms => askedAt + rateLimitedMs;

/** When GitHub is asked next, and when a run has taken too long. */
export const workflowInstants = (rollout: Rollout): readonly Ms[] => [
  ...unanswered(rollout).map(({ nextAt }) => nextAt),
  ...wanted(rollout).flatMap((one) => {
    const asked = requestedFor(rollout, one);
    return asked === null || asked.endedAt !== null
      ? []
      : [one.withinMs, UNSEEN_MS].map((ms) => countedFrom(asked) + ms);
  }),
];

// --- what comes of it -----------------------------------------------------------

/** Polls are conditional requests: only one that finds a change counts against the rate limit. */
const retryAfter = (goneMs: Ms): Ms => Math.min(30_000, Math.max(5_000, goneMs / 20));

/** A run that was just dispatched is still queued, and each state that a poll finds costs a request. */
const FIRST_POLL_MS: Ms = 10_000;

/** For the first requests after a rate limit has ended. */
const ANSWER_MS: Ms = 30_000;

/** At a Job: users have the canary while its failure is not seen. */
const pollAgainAfter = (goneMs: Ms): Ms => Math.min(5_000, Math.max(1_000, goneMs / 20));

/** GitHub's own words for an end: github/docs@1509b28, workflow-run-statuses.md. */
const ENDS: Readonly<Record<string, string>> = {
  failure: 'failed',
  startup_failure: 'could not start because its workflow file is invalid',
  cancelled: 'was cancelled',
  timed_out: 'timed out',
  skipped: 'was skipped because none of its jobs ran',
  action_required: 'requires manual action',
};

const withOutcome = (asked: AskedWorkflow, outcome: WorkflowOutcome, now: Ms): AskedWorkflow => {
  const nextAt = now + (isJob(asked) ? pollAgainAfter : retryAfter)(now - asked.askedAt);
  switch (outcome.kind) {
    case 'job': {
      const { state, why } = outcome;
      return { ...asked, state, why, nextAt, endedAt: state === 'asked' || state === 'started' ? null : now };
    }
    case 'running': {
      const pollAt = asked.state === 'asked' ? now + FIRST_POLL_MS : nextAt;
      return { ...asked, state: 'started', run: outcome.run ?? asked.run, why: outcome.waitsFor, nextAt: pollAt };
    }
    case 'over': {
      const { run, conclusion } = outcome;
      return conclusion === 'success'
        ? { ...asked, state: 'passed', run, why: null, endedAt: now }
        : { ...asked, state: 'failed', run, why: ENDS[conclusion] ?? 'did not succeed', endedAt: now };
    }
    case 'unasked': {
      const { why, final, retryAt } = outcome;
      if (final) return { ...asked, state: 'unasked', why, endedAt: now };
      const silent: AskedWorkflow = { ...asked, state: asked.state === 'asked' ? 'asked' : 'unheard', why, nextAt };
      if (retryAt === undefined) return silent;
      const until = Math.max(retryAt, nextAt);
      return { ...silent, nextAt: until, rateLimitedMs: (asked.rateLimitedMs ?? 0) + until - now + ANSWER_MS };
    }
    case 'cancelled':
      return { ...asked, state: 'dropped', why: null, endedAt: now };
  }
};

export const recordWorkflow = (
  rollout: Rollout,
  { file, step, cancels }: WorkflowRequest,
  outcome: WorkflowOutcome,
  now: Ms,
): Rollout => {
  const all = (rollout.workflows ?? []).map((one) => {
    if (one.file !== file || one.step !== step) return one;
    if (!cancels) return withOutcome(one, outcome, now);
    // Whether it could be cancelled or not: nothing waits for it.
    const why = outcome.kind === 'unasked' ? outcome.why : null;
    return { ...one, state: 'dropped' as const, why, endedAt: now };
  });
  const isNews = all.some(({ state, run, rateLimitedMs }, index) => {
    const before = rollout.workflows?.[index];
    return state !== before?.state || run?.id !== before.run?.id || rateLimitedMs !== before.rateLimitedMs;
  });
  // Who takes over has to find the run.
  return { ...rollout, workflows: all, revision: rollout.revision + (isNews ? 1 : 0) };
};

/** So long after GitHub took a request its run has to be seen. */
const UNSEEN_MS: Ms = 180_000;

const withRun = ({ run }: AskedWorkflow): string => (run === null ? '' : `: ${run.url}`);

const failureOf = (one: PlannedWorkflow, asked: AskedWorkflow, now: Ms): string | null => {
  const name = `${testKind(one)} ${one.file}`;
  if (asked.state === 'failed') return `Check failed: ${name} ${asked.why}${withRun(asked)}`;
  if (asked.state === 'unasked') return `Check could not run (${name}): ${asked.why}`;
  if (asked.endedAt !== null) return null;
  const isUnseen = asked.state === 'started' && asked.run === null && !isJob(asked);
  if (isUnseen && now - countedFrom(asked) >= UNSEEN_MS) return `Check could not run (${name}): ${asked.why}`;
  if (now - countedFrom(asked) < one.withinMs) return null;
  const why = asked.why === null ? '' : `, ${asked.why}`;
  const within = `within ${formatDuration(one.withinMs)}${why}`;
  if (asked.state === 'asked') return `Check could not run: ${name} did not start ${within}`;
  return asked.state === 'unheard'
    ? `Check has no result: ${name} did not report its status ${within}${withRun(asked)}`
    : `Check failed: ${name} did not finish ${within}${withRun(asked)}`;
};

/** What the workflows say against the canary, or that nobody could ask them; null: nothing yet. */
export const badWorkflow = (rollout: Rollout, now: Ms): Reason | null => {
  for (const one of wanted(rollout)) {
    const asked = requestedFor(rollout, one);
    const text = asked === null ? null : failureOf(one, asked, now);
    if (text !== null) return { code: 'check-failed', text, metric: null };
  }
  return null;
};

/** The check that `badWorkflow` reports; also once the rollback has begun, when none is wanted any more. */
export const failedWorkflow = (rollout: Rollout, now: Ms): AskedWorkflow | null => {
  for (const one of rollout.plan.workflows ?? []) {
    const asked = requestedFor(rollout, one);
    if (asked !== null && failureOf(one, asked, now) !== null) return asked;
  }
  return null;
};

/** Taken up after `gone`, in which nobody could hear of an end: that time does not count. */
export const takenUp = ({ workflows: all }: Rollout, gone: Ms, now: Ms): Pick<Rollout, 'workflows'> =>
  all === undefined
    ? {}
    : {
        workflows: all.map((one) => ({
          ...one,
          askedAt: one.askedAt + (one.endedAt === null ? gone : 0),
          nextAt: now,
        })),
      };
