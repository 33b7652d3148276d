import type { Activity, TimelineSpan } from '../../base/model/notification.ts';
import type { Phase, Rollout, Wait } from '../../base/model/rollout.ts';
import { formatWeight } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';

/** The trace spans that show how a release spent its time, as far as one job observed it. */
export interface ReleaseTimeline {
  readonly openSpans: readonly Omit<TimelineSpan, 'to'>[];
  readonly endedSpans: readonly TimelineSpan[];
}

const PHASE_SPAN_NAMES: Readonly<Partial<Record<Phase, string>>> = {
  preparing: 'prepare',
  promoting: 'promote',
  passing: 'remove the canary',
  'rolling-back': 'roll back',
};

const WAIT_SPAN_NAMES: Readonly<Record<Wait['kind'], string>> = {
  evidence: 'wait for evidence',
  'no-data': 'wait for data',
  paused: 'paused',
  approval: 'wait for approval',
};

export const listActiveTimelineSpans = ({ phase, step, stage, control, plan }: Rollout): readonly Activity[] => {
  const isStep = phase === 'progressing';
  const name = isStep ? `step ${step + 1}: ${formatWeight(plan.steps[step]?.weight ?? 0)}` : PHASE_SPAN_NAMES[phase];
  if (name === undefined) return [];
  const childNames = new Set<string>();
  if (plan.controller === undefined) childNames.add(stage.name);
  for (const { kind } of control.waits) childNames.add(WAIT_SPAN_NAMES[kind]);
  const children = [...childNames].map((childName) => ({ name: childName, parentName: name }));
  return [{ name, parentName: null, ...(isStep ? { stepIndex: step } : {}) }, ...children];
};

/**
 * Creates the timeline of trace spans for a job that started at `jobAt`. If the job resumed a rollout, the timeline
 * begins with the gap since the previous job.
 */
export const createReleaseTimeline = (rollout: Rollout | null, jobAt: Ms): ReleaseTimeline => ({
  openSpans: [],
  endedSpans: (rollout === null || rollout.phase === 'left' ? [] : rollout.analysis.unanalysedPeriods)
    .filter(({ to }) => to >= jobAt)
    .map((time) => ({ ...time, name: 'between two jobs', parentName: null, parentStartedAt: null })),
});

/**
 * A child span shorter than this is left out of the release's trace, because dozens of the rollout's stages are just
 * one quick API request.
 */
const MIN_CHILD_SPAN_MS: Ms = 250;
/**
 * Once a release's trace has this many spans, no more child spans are added. Each wait for metric data adds one, so
 * data that came and went for a day would add a very large number.
 */
const MAX_TIMELINE_SPANS = 2_000;

const isSameActivity = (a: Activity, b: Activity): boolean => a.name === b.name && a.parentName === b.parentName;

export const advanceReleaseTimeline = (
  { openSpans, endedSpans: over }: ReleaseTimeline,
  activities: readonly Activity[],
  now: Ms,
): ReleaseTimeline => {
  const continuingSpans = openSpans.filter((span) => activities.some((activity) => isSameActivity(span, activity)));
  const endedSpans = openSpans
    .filter((span) => !continuingSpans.includes(span))
    .filter(
      ({ parentName, from }) =>
        parentName === null || (now - from >= MIN_CHILD_SPAN_MS && over.length < MAX_TIMELINE_SPANS),
    );
  const newSpans = activities
    .filter((activity) => !continuingSpans.some((span) => isSameActivity(activity, span)))
    .map((activity) => ({
      ...activity,
      from: now,
      parentStartedAt:
        activity.parentName === null
          ? null
          : (continuingSpans.find(({ name }) => name === activity.parentName)?.from ?? now),
    }));
  return {
    openSpans: [...continuingSpans, ...newSpans],
    endedSpans: [...over, ...endedSpans.map((span) => ({ ...span, to: now }))],
  };
};
