// New pods are slow at first: empty caches, lazy connections, a JIT compiler. Routers do not count by pod, so the warm-up is
// that of the whole arm, and begins again whenever it gets more ready pods.
import type { OpenReading, WarmUp } from '../rollout/model/metric.ts';
import type { Reading } from '../rollout/model/readings.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Ms } from '../util/units.ts';
import { subjectOf } from './metric-state.ts';

/** After the first a gross slowdown counts, after the second any that matters. */
export const WARM_UP_MS = { started: 30_000, warm: 120_000 } as const;
/** Of each pod, however long they take to come. */
const FIRST_REQUESTS = 20;

const warmthOf = ({ since, pods, requests }: WarmUp, { from }: Reading): OpenReading['warmth'] => {
  if (from - since < WARM_UP_MS.started || requests < FIRST_REQUESTS * pods) return 'cold';
  return from - since < WARM_UP_MS.warm ? 'started' : 'warm';
};

/** The subject's new readings, each with its step and with how warm the pods were. */
export const warmedUp = (
  rollout: Rollout,
  before: WarmUp | undefined,
  readings: readonly Reading[],
  step: number,
  now: Ms,
): { readonly warmUp: WarmUp; readonly opened: readonly OpenReading[] } => {
  const pods = Math.max(1, rollout.observation?.[subjectOf(rollout)]?.ready ?? before?.pods ?? 1);
  let warmUp = before === undefined || pods > before.pods ? { since: now, pods, requests: 0 } : { ...before, pods };
  const opened = readings.map((reading) => {
    const warmth = warmthOf(warmUp, reading);
    warmUp = { ...warmUp, requests: warmUp.requests + (reading.to > warmUp.since ? reading.requests : 0) };
    return { ...reading, step, warmth };
  });
  return { warmUp, opened };
};
