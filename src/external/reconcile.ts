import { refText } from '../kube/objects/objects.ts';
import type { CallProblem } from '../ports/cluster.ts';
import { newsOf, releaseStatusText } from '../report/external/describe.ts';
import { metricsText } from '../rollout/machine/describe-metrics.ts';
import { foldSamples } from '../rollout/machine/metrics.ts';
import { isOver } from '../rollout/model/external.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { PodNote } from '../rollout/model/outcome.ts';
import type { PodDiagnostics } from '../rollout/model/pod-diagnostics.ts';
import type { Reason } from '../rollout/model/reason.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Until } from '../rollout/model/spec.ts';
import { readDiagnostics } from '../rollout/reconciler/pod-diagnostics.ts';
import { notesOf } from '../rollout/reconciler/pod-notes.ts';
import { HEARTBEAT_MS } from '../rollout/reconciler/progress-log.ts';
import type { Released } from '../rollout/reconciler/run-to-end.ts';
import { bindQueries } from '../rollout/reconciler/sampling.ts';
import { formatDuration, formatWeight } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { type Following, type PollResult, rest, type Track, untilCancel } from './context.ts';
import { reasonOf } from './controllers/shared.ts';
import { questionOf, unanalysed, verdictOn } from './machine/analysis.ts';
import { recorded, turnOf } from './machine/fold.ts';
import { asWorkload, namedByController, outdated, podsIn, poll } from './observe.ts';
import * as notes from './release-note.ts';
import { advanced, statusIn, warned } from './track.ts';
import { keepNotifierState, notifyParting, pressStop, saveNote, stopped, tidy, watchAnnotation } from './write.ts';

/** How far a job follows. */
export interface Reach {
  readonly until: Until | null;
  readonly endsAt: Ms;
  readonly onCancel: 'rollback' | 'keep';
  /** Another job reports, and keeps the note. */
  readonly isGuest?: true;
}

export const POLL_MS: Ms = 2_000;
/** A control plane that is replaced is away for minutes. */
const AWAY_MS: Ms = 10 * 60_000;
/** A controller that aborts at its deadline does so a moment after it has said that it is stuck. */
const STUCK_MS: Ms = 15_000;
/** Numbers alone are no reason to edit a comment more often. */
const NUMBERS_MS: Ms = 60_000;

const CANCELLED = reasonOf('cancelled', 'The workflow run was cancelled');

/** `look`: whose pods are asked about. */
const sampled = async (input: Following, track: Track, snapshot: PollResult, isLast = false): Promise<Track> => {
  const { rollout } = track;
  const askedAt = input.clock.now();
  const question = questionOf(rollout, askedAt, isLast);
  if (question === null || input.source === null || input.cancelled.aborted) return track;
  const metrics = rollout.plan.metrics.filter(({ name }) => question.metrics.includes(name));
  const target = namedByController(rollout.plan.target, snapshot);
  const during = { rollout, now: askedAt, isJoined: track.note.revision.wasThere };
  const queries = bindQueries(metrics, asWorkload(input.workload, snapshot), snapshot.seen, target, {
    ...question,
    during,
  });
  const samples = await input.source.sample(queries, question.from, askedAt, untilCancel(input));
  const now = input.clock.now();
  const folded = recorded(foldSamples(rollout, question.metrics, samples, now, askedAt), now, 'running');
  // Only the pods tell why a counter went down.
  const isInDoubt = folded.metrics.some(({ doubts }) => doubts.length > 0);
  return { ...track, rollout: folded, snapshot: isInDoubt ? outdated(track.snapshot) : track.snapshot };
};

const acted = async (input: Following, seen: Track, reach: Reach): Promise<Track> => {
  if (isOver(statusIn(seen))) return seen;
  const track = await sampled(input, await pressStop(input, await watchAnnotation(input, seen)), seen.snapshot);
  if (track.note.stop !== null) return track;
  const isCancelled = input.cancelled.aborted && reach.onCancel === 'rollback';
  const why = isCancelled ? CANCELLED : verdictOn(track.rollout, input.clock.now());
  return why === null ? track : stopped(input, track, why);
};

/** Why this job ends on purpose while the release goes on; null: it stays. */
const leaving = (input: Following, track: Track, { until, endsAt, onCancel }: Reach): string | null => {
  const { phase, step } = statusIn(track);
  if (input.cancelled.aborted && onCancel === 'keep') return 'The workflow run was cancelled';
  if (input.clock.now() >= endsAt) return 'The job reached its `timeout`';
  // An abort has to be pressed, and what `promote` has switched has to be taken back.
  if (until === null || track.rollout.phase === 'rolling-back' || track.rollout.skipsSteps) return null;
  const weight = track.rollout.plan.steps[step]?.weight ?? -1;
  const isThere = phase === 'promoting' || (until.kind === 'weight' && weight >= until.weight);
  return isThere
    ? `The job ends at ${until.kind === 'weight' ? formatWeight(until.weight) : 'the promotion'} (\`until\`)`
    : null;
};

/** Why a person is needed; `forMs`: how long the controller has been where it is. */
export const troubleOf = (track: Track, forMs: Ms): Reason | null => {
  const { snapshot, note, rollout } = track;
  const { phase, reason, wait } = statusIn(track);
  if (track.denied !== undefined)
    return reasonOf(
      'forbidden',
      `The release continues, because the job lacks RBAC permissions to abort it: ${track.denied}`,
    );
  if (phase === 'stuck' && forMs >= STUCK_MS) return reason;
  if (wait !== null || forMs < note.timings.readyMs + 2 * snapshot.controller.paceMs(snapshot)) return null;
  if (phase === 'starting' && rollout.plan.steps.length === 0 && rollout.observation?.canary?.rolledOut === true)
    return reasonOf(
      'engine-failed',
      `${refText(snapshot.ref)} has no steps, so ${snapshot.controller.title} does not advance it`,
    );
  if (phase !== 'unnoticed') return null;
  return reasonOf(
    'engine-failed',
    `${snapshot.controller.title} has not detected the new version after ${formatDuration(forMs)}. Check that the controller is running`,
  );
};

/** A controller that has died leaves its status as it was. */
const overdue = (track: Track, forMs: Ms): readonly string[] => {
  const { snapshot, rollout } = track;
  const { phase, step, wait, doing } = statusIn(track);
  const dueMs =
    (rollout.plan.steps[step]?.intervalMs ?? 0) +
    2 * snapshot.controller.paceMs(snapshot) +
    rollout.plan.timings.readyMs;
  const isSilent = phase === 'stepping' && wait === null && doing === null && forMs > dueMs;
  return isSilent
    ? [
        `${snapshot.controller.title} has been at step ${step + 1} much longer than planned. Check that the controller is running`,
      ]
    : [];
};

const lostOf = ({ snapshot, rollout }: Track, { kind, message }: CallProblem, now: Ms): Reason | null => {
  if (kind === 'missing') return reasonOf('stable-changed', `${refText(snapshot.ref)} was deleted`);
  return now - rollout.lookedAt < AWAY_MS
    ? null
    : reasonOf('cluster-unreachable', `Could not read the status of the release: ${message}`);
};

/** The job ends before the release. What should have been aborted and is not needs a person. */
export const unfinished = ({ rollout, snapshot }: Track, why: Reason, now: Ms): Rollout => {
  const stop = rollout.phase === 'rolling-back' ? rollout.reason : null;
  const reason =
    stop !== null && why.code === 'paused'
      ? { ...stop, text: `${stop.text}. ${snapshot.controller.title} has not rolled it back yet` }
      : why;
  return { ...rollout, phase: reason.code === 'paused' ? 'left' : 'halted', reason, finishedAt: now };
};

const left = async (input: Following, track: Track, why: Reason, reach: Reach): Promise<Rollout> => {
  const now = input.clock.now();
  const told = turnOf(unfinished(track, why, now));
  const note = { ...track.note, leftAt: now, steps: track.rollout.steps, told };
  const failed = reach.isGuest ? null : await saveNote(input, { ...track, note });
  if (!reach.isGuest) await notifyParting(input, { ...track, rollout: unfinished(track, why, now) });
  const untold =
    failed === null ? [] : [`Could not annotate the release, so a sweep may not report its result: ${failed.message}`];
  return unfinished(warned(track, ...untold), why, now);
};

/** What the end of a release has to say beside its outcome. */
export const withCaveats = (track: Track): Track => {
  if (track.rollout.phase !== 'promoted') return track;
  const { stop } = track.note;
  if (stop === null) return warned(track, ...unanalysed(track.rollout));
  const text = `${stop.text}. ${track.snapshot.controller.title} promoted the release before the abort took effect`;
  // Found to be worse, and serving everybody: that is no success.
  return stop.metric === null
    ? warned(track, text)
    : { ...track, rollout: { ...track.rollout, phase: 'halted', reason: { ...stop, text } } };
};

/** The controller's status, with the action's own metrics while it analyses them. */
const heartbeatText = (rollout: Rollout, now: Ms): string => {
  const metrics = rollout.phase === 'progressing' ? metricsText(rollout, now) : '';
  return metrics === '' ? releaseStatusText(rollout) : `${releaseStatusText(rollout)}. ${metrics}`;
};

/** Logs changes and one heartbeat a minute, and reports each transition. */
const narrator = ({ log, progress, watch, clock }: Following): ((rollout: Rollout) => void) => {
  let last: Rollout | null = null;
  let logged: Entry | null = null;
  let shown = { turn: '', details: '', at: 0 };
  return (rollout) => {
    const now = clock.now();
    const entries = [...newsOf(last, rollout)];
    if (entries.length === 0 && logged !== null && now - logged.at >= HEARTBEAT_MS)
      entries.push({ at: now, group: logged.group, level: 'info', text: heartbeatText(rollout, now) });
    for (const entry of entries) log(entry);
    logged = entries.at(-1) ?? logged;
    last = rollout;
    watch?.(rollout);
    const verdicts = rollout.steps.at(-1)?.metrics.map(({ verdict }) => verdict);
    const details = JSON.stringify([rollout.followed?.standing.doing, verdicts, rollout.warnings]);
    const next = { turn: turnOf(rollout), details, at: now };
    const isNews = next.turn !== shown.turn || (details !== shown.details && next.at - shown.at >= NUMBERS_MS);
    if (!isNews || rollout.finishedAt !== null) return;
    progress(rollout);
    shown = next;
  };
};

const lastWords = async (
  input: Following,
  snapshot: PollResult,
  { phase, reason }: Rollout,
): Promise<readonly PodNote[]> =>
  phase === 'left' || reason === null || reason.code === 'superseded' || input.cancelled.aborted
    ? []
    : notesOf(input.cluster, podsIn(snapshot, 'canary'), AbortSignal.timeout(5_000));

/** As soon as it turns back or is promoted: the controller removes pods without asking. */
const signsAfterSteps = (input: Following, snapshot: PollResult, rollout: Rollout): Promise<PodDiagnostics> | null =>
  input.cancelled.aborted || !['rolling-back', 'rolled-back', 'promoting'].includes(rollout.phase)
    ? null
    : readDiagnostics(
        { ...input, workload: asWorkload(input.workload, snapshot) },
        rollout,
        snapshot.seen,
        untilCancel(input),
      );

/** Our metrics are asked as often as for a release of our own. */
const pauseOf = ({ rollout }: Track, now: Ms): Ms =>
  questionOf(rollout, now + POLL_MS / 2) !== null || (rollout.metrics.length > 0 && rollout.step < 0)
    ? POLL_MS / 2
    : POLL_MS;

/** The loop: polls, analyses, passes commands on, reports. The controller has the state, and needs nothing of it. */
export const follow = async (input: Following, start: Track, reach: Reach): Promise<Released> => {
  const narrate = narrator(input);
  let track = start;
  let withPods = start.snapshot;
  let turnedAt = input.clock.now();
  let signs: Promise<PodDiagnostics> | null = null;
  const ended = async (rollout: Rollout): Promise<Released> => {
    narrate(rollout);
    return {
      outcome: { kind: 'finished', rollout, ...(signs && { signs: await signs }) },
      pods: await lastWords(input, withPods, rollout),
    };
  };
  for (;;) {
    const before = turnOf(track.rollout);
    const polled = await poll(input, track.snapshot);
    if (polled.kind === 'ok') track = await acted(input, advanced(input, track, polled.value), reach);
    else if (!input.cancelled.aborted)
      track = warned(track, `Some reads of ${refText(track.snapshot.ref)} failed (${polled.kind})`);
    signs ??= signsAfterSteps(input, withPods, track.rollout);
    if (isOver(statusIn(track))) {
      const counted = await sampled(input, track, withPods, track.rollout.phase === 'rolled-back');
      const keepsNote = reach.isGuest === true && track.note.run.repository !== null;
      return ended((await tidy(input, withCaveats(counted), keepsNote)).rollout);
    }
    const now = input.clock.now();
    if (turnOf(track.rollout) !== before) turnedAt = now;
    track = warned(track, ...overdue(track, now - turnedAt));
    if (podsIn(track.snapshot, 'canary').length > 0) withPods = track.snapshot;
    const trouble = polled.kind === 'ok' ? troubleOf(track, now - turnedAt) : lostOf(track, polled, now);
    const why = leaving(input, track, reach);
    const goesOn =
      why === null ? null : reasonOf('paused', `${why}. ${track.snapshot.controller.title} continues the release`);
    const end = trouble ?? goesOn;
    if (end !== null) return ended(await left(input, track, end, reach));
    narrate(track.rollout);
    if (!reach.isGuest && notes.read(track.snapshot.object)?.id === track.note.id)
      await keepNotifierState(input, track);
    await rest(input, pauseOf(track, now));
  }
};
