import { boundsOf, newMetric, newStep } from '../../analysis/metric-state.ts';
import { newStage } from '../../rollout/machine/stage.ts';
import { refreshRecord } from '../../rollout/machine/steps.ts';
import {
  type ControllerCheck,
  type ControllerStatus,
  type Followed,
  isOver,
  type Wishes,
} from '../../rollout/model/external.ts';
import type { Reason } from '../../rollout/model/reason.ts';
import type { Phase, Rollout, StepMetric, StepRecord, Wait } from '../../rollout/model/rollout.ts';
import { weightOnly } from '../../rollout/model/traffic.ts';
import type { Ms } from '../../util/units.ts';

const PHASES: Readonly<Record<ControllerStatus['phase'], Phase>> = {
  unnoticed: 'preparing',
  starting: 'preparing',
  stepping: 'progressing',
  promoting: 'promoting',
  returning: 'rolling-back',
  promoted: 'promoted',
  'rolled-back': 'rolled-back',
  superseded: 'rolled-back',
  // It may heal: whoever follows decides when it has halted.
  stuck: 'progressing',
};

/** Looks that lie further apart leave room for a step that nobody saw. */
const WATCHED_MS: Ms = 30_000;

/** What a controller says, as the rollout that reports and outputs are made from. */
export const foldStatus = (
  before: Rollout,
  { standing, commands }: Omit<Followed, 'wasWatched'>,
  { asked, stop }: Wishes,
  now: Ms,
): Rollout => {
  const wasWatched = before.followed !== undefined && now - before.lookedAt <= WATCHED_MS;
  const skipsSteps = asked.some(({ name, refused }) => name === 'promote' && refused === null);
  const reason = reasonOf(before, standing, stop);
  const told = { ...before, followed: { standing, commands, wasWatched }, asked, reason, skipsSteps };
  const stepped = withSteps(told, standing, now);
  const waits = waitsOf(told, standing, now);
  const isStopping = stop !== null && !isOver(standing) && standing.phase !== 'promoting';
  return {
    ...stepped,
    phase: isStopping ? 'rolling-back' : PHASES[standing.phase],
    traffic: trafficOf(stepped, standing, now),
    waits,
    paused: waits[0]?.kind === 'paused' ? { by: waits[0].by, since: waits[0].since } : null,
    finishedAt: isOver(standing) ? now : null,
    lookedAt: now,
    savedAt: now,
  };
};

/** A controller does not know why we aborted, and may clear its own reason while traffic shifts back. */
const reasonOf = (before: Rollout, { phase, reason }: ControllerStatus, stop: Reason | null): Reason | null => {
  if (phase === 'promoted') return null;
  if (phase === 'superseded' || phase === 'stuck') return reason;
  const isKept = before.followed?.standing.phase === 'returning' && reason?.code === 'aborted-by-user';
  return stop ?? (isKept ? before.reason : reason);
};

const waitsOf = ({ waits, asked }: Rollout, { wait }: ControllerStatus, now: Ms): readonly Wait[] => {
  if (wait === null) return [];
  if (waits[0]?.kind === wait) return waits;
  const last = asked.findLast(({ refused }) => refused === null);
  const by = (last?.name === 'pause' ? last.by : null) ?? 'a cluster user';
  return [wait === 'paused' ? { kind: wait, by, since: now } : { kind: wait, since: now }];
};

const trafficOf = ({ traffic, steps }: Rollout, standing: ControllerStatus, now: Ms): Rollout['traffic'] => {
  const verified = standing.weight === null ? null : weightOnly(standing.weight);
  // A release that has ended may have had traffic between two polls.
  const mayHaveHad = steps.length > 0 || standing.weight !== 0 || isOver(standing);
  return {
    ...traffic,
    wanted: verified ?? traffic.wanted,
    verified,
    firstAt: traffic.firstAt ?? (mayHaveHad ? now : null),
    wayBackDoneAt: standing.phase === 'rolled-back' ? now : null,
  };
};

const withSteps = (rollout: Rollout, { phase, step }: ControllerStatus, now: Ms): Rollout => {
  switch (phase) {
    case 'unnoticed':
      return rollout;
    case 'starting':
      return rollout.step < 0 ? rollout : anew(rollout);
    case 'stuck':
      return recorded(rollout, now, 'running');
    case 'stepping':
      return recorded(atStep(step < rollout.step ? anew(rollout) : rollout, step, now), now, 'running');
    case 'promoting':
    case 'promoted':
      return upTo(rollout, rollout.plan.steps.length, now);
    default:
      return recorded(rollout, now, isVerdict(rollout) ? 'failed' : 'aborted');
  }
};

const isVerdict = ({ reason, followed }: Rollout): boolean =>
  followed?.wasWatched === true && !['cancelled', 'aborted-by-user', 'superseded'].includes(reason?.code ?? '');

/** Engines begin again when configuration or steps change: what was counted is of other pods. */
const anew = (rollout: Rollout): Rollout => ({
  ...rollout,
  step: -1,
  steps: [],
  metrics: rollout.plan.metrics.map((spec) => newMetric(spec.name, boundsOf(spec, rollout.plan.judgement))),
});

const recordAt = ({ plan }: Rollout, index: number, startedAt: Ms): StepRecord => ({
  weight: plan.steps[index]?.weight ?? 0,
  intervalMs: plan.steps[index]?.intervalMs ?? 0,
  startedAt,
  verifiedAt: null,
  endedAt: null,
  heldMs: 0,
  verification: null,
  observedShare: null,
  verdict: 'running',
  metrics: [],
});

/** Closes the steps before this one. One that nobody saw was passed only if there was the time for it. */
const upTo = (rollout: Rollout, index: number, now: Ms): Rollout => {
  const closed = recorded(rollout, now, rollout.skipsSteps ? 'skipped' : 'passed');
  const from = closed.steps.length;
  const unseen = rollout.plan.steps.slice(from, index).map(({ intervalMs }, offset): StepRecord => {
    const wasFollowed = rollout.followed?.wasWatched === true || from > 0;
    const isSkipped = rollout.skipsSteps || (wasFollowed && intervalMs > now - rollout.lookedAt);
    return { ...recordAt(rollout, from + offset, now), endedAt: now, verdict: isSkipped ? 'skipped' : 'passed' };
  });
  return { ...closed, steps: [...closed.steps, ...unseen], step: index - 1 };
};

const atStep = (rollout: Rollout, step: number, now: Ms): Rollout => {
  if (step === rollout.step) return rollout;
  const before = upTo(rollout, step, now);
  // The weight came at some time since the last poll, and its first failures count.
  const since = rollout.followed?.wasWatched === true ? rollout.lookedAt : now;
  return {
    ...before,
    step,
    stage: newStage('bake', since, now),
    steps: [...before.steps, recordAt(rollout, step, since)],
    // The controller does not wait for data: its lack is timed across steps.
    metrics: before.metrics.map((one) => ({
      ...newStep(one, now),
      noDataSince: one.noDataSince,
      noDataWhy: one.noDataWhy,
    })),
  };
};

const asMetric = ({ name, verdict, value, explanation }: ControllerCheck): StepMetric => ({
  name,
  verdict,
  canary: value,
  stable: null,
  unit: null,
  requests: null,
  failures: null,
  odds: null,
  explanation,
});

/** Brings the step that runs up to date, with our metrics and the controller's checks. */
export const recorded = (rollout: Rollout, now: Ms, verdict: StepRecord['verdict']): Rollout => {
  const open = rollout.steps.at(-1);
  if (open === undefined || open.endedAt !== null) return rollout;
  const { wasWatched = false, standing } = rollout.followed ?? {};
  const fresh = refreshRecord(rollout, now, verdict).steps.at(-1) ?? open;
  // An earlier job's measurements are kept until this job has its own.
  const ours = fresh.metrics.map((one, index) =>
    rollout.metrics[index]?.sampledAt === null ? (open.metrics.find(({ name }) => name === one.name) ?? one) : one,
  );
  const metrics = [...ours, ...(standing?.checks ?? []).map(asMetric)];
  const record =
    wasWatched || verdict === 'running'
      ? { ...fresh, heldMs: now - (fresh.verifiedAt ?? now), metrics }
      : { ...open, verdict, endedAt: now, verifiedAt: null };
  return { ...rollout, steps: [...rollout.steps.slice(0, -1), record] };
};

/** Changes that are reported immediately. */
export const turnOf = ({ followed, step, asked, reason }: Rollout): string =>
  JSON.stringify([followed?.standing.phase, step, followed?.standing.wait, asked.length, reason?.code]);
