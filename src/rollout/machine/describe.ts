import { subjectOf } from '../../analysis/metric-state.ts';
import { formatCount, formatDuration, formatNumber, formatRatio, formatWeight } from '../../util/format.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { Entry } from '../model/journal.ts';
import type { Event, MetricState, Rollout, StageName } from '../model/rollout.ts';
import { commandEntries } from './describe-commands.ts';
import { podTroubleOf } from './describe-pods.ts';
import { drainWasSeen } from './drain.ts';
import { isCleaning } from './phases/cleaning.ts';
import { isKeeping } from './phases/promoting.ts';
import { record } from './record.ts';
import { isTerminal } from './stage.ts';
import { stageText } from './stage-text.ts';

/** What there is to say about one event, in sentences for console and reports. Pure; usually nothing. */
export const describe = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => [
  // As recorded, before what follows from it: a new weight begins with empty tallies.
  ...samplesOf(before, event, event.kind === 'sampled' ? record(before, event) : after),
  ...troubleOf(before, event, after),
  ...commandEntries(before, event, after, (rollout, text, level) => entry(rollout, event.now, text, level)),
  ...transitionOf(before, event, after),
  ...stageEntered(before, event, after),
  ...ended(before, event, after),
];

const groupOf = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'preparing':
      return 'prepare';
    case 'progressing': {
      const step = rollout.plan.steps[rollout.step];
      return `step ${rollout.step + 1} of ${rollout.plan.steps.length}: ${formatWeight(step?.weight ?? 0)}`;
    }
    case 'promoting':
    case 'promoted':
      return 'promote';
    case 'rolling-back':
    case 'rolled-back':
      return 'roll back';
    case 'halted':
    case 'left':
      return 'end';
  }
};

const entry = (rollout: Rollout, at: Ms, text: string, level: Entry['level'] = 'info'): Entry => ({
  at,
  group: groupOf(rollout),
  level,
  text,
});

// --- samples: one line each, where it says something new -----------------------

/** The verdict is spoken, and the path that is waited for is reported by one line of its own. */
const QUIET: readonly StageName[] = ['way-back', 'drain', 'stable-ready'];

const isNews = (before: Rollout, state: MetricState): boolean => {
  if (QUIET.includes(before.stage.name)) return false;
  const old = before.metrics.find(({ name }) => name === state.name);
  if (state.noDataSince !== null) return old?.noDataSince == null || old.noDataWhy !== state.noDataWhy;
  const isCounted = before.plan.metrics.some(({ name, kind }) => name === state.name && kind === 'counted');
  return !isCounted || before.stage.name === 'bake' || state.step.canary.requests + state.step.stable.requests > 0;
};

const samplesOf = (before: Rollout, event: Event, recorded: Rollout): readonly Entry[] => {
  if (event.kind !== 'sampled') return [];
  const effect = before.open.find(({ id }) => id === event.effect);
  if (effect?.kind !== 'query') return [];
  // The verdict may have ended the phase in which the sample was taken; its line belongs to that one.
  return [
    ...effect.metrics.flatMap((name) => {
      const state = recorded.metrics.find((metric) => metric.name === name);
      return state === undefined || !isNews(before, state)
        ? []
        : [entry(before, event.now, `${name}: ${sampleText(before, state)}${clockText(recorded)}`)];
    }),
    ...recorded.metrics.flatMap((state) => suspicionOf(before, state, event.now)),
  ];
};

/** When suspicion begins, and when a metric that only reports would have ended it: both once, and in full. */
const suspicionOf = (before: Rollout, state: MetricState, now: Ms): readonly Entry[] => {
  const old = before.metrics.find(({ name }) => name === state.name);
  const { verdict, wouldHave, name } = state;
  if (wouldHave !== null && old?.wouldHave === null)
    return [entry(before, now, `dry run, would have rolled back: ${name}: ${wouldHave.explanation}`, 'warning')];
  const begins = verdict.kind === 'held' && old?.verdict.kind !== 'held' && !QUIET.includes(before.stage.name);
  return begins ? [entry(before, now, `${name}: ${verdict.explanation}`, 'warning')] : [];
};

const sampleText = (rollout: Rollout, state: MetricState): string => {
  // A store finds a new pod with its next scrapes.
  if (state.noDataSince !== null) return `${state.noDataWhy ?? 'no data'}${rollout.stage.heldMs === 0 ? ' yet' : ''}`;
  const spec = rollout.plan.metrics.find(({ name }) => name === state.name);
  const arms: readonly Arm[] = subjectOf(rollout) === 'canary' ? ['canary', 'stable'] : ['stable', 'canary'];
  if (spec?.kind === 'measured') {
    const value = (arm: Arm): string =>
      state.value[arm] === null ? 'unknown' : formatNumber(state.value[arm] ?? 0, spec.unit ?? '');
    return arms.map((arm) => `${arm} ${value(arm)}`).join(', ');
  }
  if (spec?.store !== undefined && arms.every((arm) => state.step[arm].requests === 0))
    return 'the store has nothing of this weight yet';
  const bad = spec?.kind === 'latency' ? 'too slow' : 'failed';
  return arms.map((arm) => countedText(state, arm, bad)).join(', ');
};

const countedText = (state: MetricState, arm: Arm, bad: string): string => {
  const { requests, failures } = state.step[arm];
  if (requests === 0) return `${arm} no requests`;
  return `${arm} ${formatCount(failures)} of ${formatCount(requests)} ${bad} (${formatRatio(failures / requests)})`;
};

const clockText = (rollout: Rollout): string => {
  const step = rollout.plan.steps[rollout.step];
  if (rollout.stage.name !== 'bake' || step === undefined) return '';
  const waiting = rollout.waits.length > 0 ? ', waiting' : '';
  return ` · held ${Math.round(rollout.stage.heldMs / 1000)} of ${Math.round(step.intervalMs / 1000)} s${waiting}`;
};

// --- trouble ------------------------------------------------------------------

const troubleOf = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  if (event.kind === 'written' && event.outcome.kind !== 'done') {
    return [entry(before, event.now, `not written: ${event.outcome.reason}`, 'warning')];
  }
  if (event.kind === 'observe-failed' && before.stage.trouble !== event.reason) {
    return [entry(before, event.now, `the cluster did not answer: ${event.reason}`, 'warning')];
  }
  if (event.kind === 'save-failed')
    return [entry(before, event.now, `the state was not saved: ${event.reason}`, 'warning')];
  const pods = podTroubleOf(before, event, after);
  const news = [...(pods === null ? [] : [pods]), ...after.warnings.slice(before.warnings.length)];
  return news.map((text) => entry(after, event.now, text, 'warning'));
};

const isLastResort = ({ open }: Rollout, id: number): boolean =>
  open.some((effect) => effect.id === id && effect.kind === 'write' && effect.intent.kind === 'last-resort');

/** Capacity that is made while a weight is held. */
const podsAhead = ({ stage, open }: Rollout, id: number): number | null => {
  const effect = stage.name === 'bake' ? open.find((one) => one.id === id) : undefined;
  const isScaling = effect?.kind === 'write' && !effect.superseded && effect.intent.kind === 'workload';
  return isScaling && effect.intent.stage.kind === 'canary' ? effect.intent.stage.replicas : null;
};

// --- turns --------------------------------------------------------------------

const transitionOf = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  const isSameStage = before.stage.name === after.stage.name && before.phase === after.phase;
  if (
    event.kind === 'observed' &&
    isSameStage &&
    before.stage.write.kind === 'done' &&
    after.stage.write.kind === 'none'
  )
    return [entry(after, event.now, 'the last write did not stand; it goes again', 'warning')];
  if (event.kind === 'cancel-requested' && isSameStage && after.phase === 'promoting')
    return [
      entry(after, event.now, 'the cancel changes nothing: what is under way is the safe end already', 'warning'),
    ];
  if (event.kind === 'written' && event.outcome.kind === 'done' && isLastResort(before, event.effect)) {
    const text = `the weights could not be set back; the Service ${after.plan.target.canaryService} leads to the pods of stable now`;
    return [entry(after, event.now, text, 'warning')];
  }
  const ahead = event.kind === 'written' && event.outcome.kind === 'done' ? podsAhead(before, event.effect) : null;
  if (ahead !== null) return [entry(before, event.now, `scaling the canary to ${ahead} pods for what comes next`)];
  if (before.phase !== 'rolling-back' && after.phase === 'rolling-back') {
    return [entry(after, event.now, `rolling back: ${after.reason?.text ?? ''}`, 'error')];
  }
  if (!isKeeping(before.stage.name) && after.stage.name === 'keep-canary') {
    return [
      entry(
        after,
        event.now,
        `promotion stops: ${after.reason?.text ?? ''}; ${
          after.traffic.wanted.canary === before.traffic.wanted.canary
            ? 'the traffic stays as it is'
            : 'the traffic goes to the canary, the copy known to be good'
        }`,
        'error',
      ),
    ];
  }
  return [];
};

const stageEntered = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  const isSame =
    before.stage.name === after.stage.name && before.stage.since === after.stage.since && before.phase === after.phase;
  const lines: Entry[] = [];
  if (drainEnded(before, after)) {
    const stage = before.stage.name === 'drain' ? before.stage : { ...before.stage, since: event.now };
    const wasSeen = [before, after].some((rollout) => drainWasSeen({ ...rollout, stage }, event.now));
    lines.push(
      entry(before, event.now, `the old path was ${wasSeen ? 'seen to be empty (V4)' : 'left alone long enough'}`),
    );
  }
  const text = isSame && event.kind !== 'started' ? null : stageText(after);
  return text === null || isTerminal(after.phase) ? lines : [...lines, entry(after, event.now, text)];
};

/** Also when it was empty before anybody had to wait for it. */
const drainEnded = (before: Rollout, after: Rollout): boolean => {
  if (before.stage.name === 'drain') return after.stage.name !== 'drain';
  const isReturned = before.stage.name === 'way-back' || before.stage.name === 'return-all';
  return isReturned && after.traffic.firstAt !== null && after.stage.name !== 'drain' && isCleaning(after.stage.name);
};

const ended = (before: Rollout, event: Event, after: Rollout): readonly Entry[] => {
  if (isTerminal(before.phase) || !isTerminal(after.phase)) return [];
  const took = formatDuration(event.now - after.startedAt);
  const reason = after.reason?.text ?? '';
  switch (after.phase) {
    case 'promoted':
      return [entry(after, event.now, `promoted after ${took}`)];
    case 'rolled-back':
      return [entry(after, event.now, `rolled back after ${took}: ${reason}`, 'error')];
    case 'left':
      return [entry(after, event.now, leftText(after, event.now), 'warning')];
    default:
      return [entry(after, event.now, `halted after ${took}: ${reason}`, 'error')];
  }
};

const leftText = ({ plan, traffic, reason, paused }: Rollout, now: Ms): string => {
  const left = Math.max(0, (paused?.since ?? now) + plan.conduct.holdMs - now);
  return `left with ${formatWeight(traffic.wanted.canary)} on the canary: ${reason?.text ?? ''}; nobody judges it now, and it may stay so for ${formatDuration(left)}`;
};
