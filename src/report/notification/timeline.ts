import type { Activity, TimelineSpan } from '../../rollout/model/notification.ts';
import type { Phase, Rollout, Wait } from '../../rollout/model/rollout.ts';
import { formatWeight } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';

/** Where the time of a release went, as far as one job saw it. */
export interface Timeline {
  readonly open: readonly Omit<TimelineSpan, 'to'>[];
  readonly over: readonly TimelineSpan[];
}

const PHASES: Readonly<Partial<Record<Phase, string>>> = {
  preparing: 'prepare',
  promoting: 'promote',
  'rolling-back': 'roll back',
};

const WAITS: Readonly<Record<Wait['kind'], string>> = {
  evidence: 'wait for evidence',
  'no-data': 'wait for data',
  paused: 'paused',
  approval: 'wait for approval',
};

export const activitiesOf = ({ phase, step, stage, waits, plan }: Rollout): readonly Activity[] => {
  const isStep = phase === 'progressing';
  const name = isStep ? `step ${step + 1}: ${formatWeight(plan.steps[step]?.weight ?? 0)}` : PHASES[phase];
  if (name === undefined) return [];
  const parts = new Set([...(plan.engine === undefined ? [stage.name] : []), ...waits.map(({ kind }) => WAITS[kind])]);
  return [
    { name, within: null, ...(isStep ? { step } : {}) },
    ...[...parts].map((part) => ({ name: part, within: name })),
  ];
};

/** It begins with the time since the job before, where this one, which began at `jobAt`, took the rollout up. */
export const newTimeline = (rollout: Rollout | null, jobAt: Ms): Timeline => ({
  open: [],
  over: (rollout === null || rollout.phase === 'left' ? [] : rollout.unwatched)
    .filter(({ to }) => to >= jobAt)
    .map((time) => ({ ...time, name: 'between two jobs', within: null, withinFrom: null })),
});

/** A stage that is one quick request explains no time, and there are dozens. */
const SHORTEST_PART_MS: Ms = 250;
/** Data that comes and goes for a day. */
const MOST_PARTS = 2_000;

const isSame = (one: Activity, other: Activity): boolean => one.name === other.name && one.within === other.within;

export const advanced = ({ open, over }: Timeline, doing: readonly Activity[], now: Ms): Timeline => {
  const kept = open.filter((one) => doing.some((other) => isSame(one, other)));
  const ended = open
    .filter((one) => !kept.includes(one))
    .filter(({ within, from }) => within === null || (now - from >= SHORTEST_PART_MS && over.length < MOST_PARTS));
  const begun = doing
    .filter((one) => !kept.some((other) => isSame(one, other)))
    .map((one) => ({
      ...one,
      from: now,
      withinFrom: one.within === null ? null : (kept.find(({ name }) => name === one.within)?.from ?? now),
    }));
  return { open: [...kept, ...begun], over: [...over, ...ended.map((one) => ({ ...one, to: now }))] };
};
