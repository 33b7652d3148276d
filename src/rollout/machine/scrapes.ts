import { other, subjectOf } from '../../analysis/metric-state.ts';
import { firstAsked, type Hold, type Needed, neededOf } from '../../analysis/query-windows.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../../util/units.ts';
import { firstWhole } from '../model/buckets.ts';
import type { MetricState, Rollout } from '../model/rollout.ts';
import type { Sample } from '../model/sample.ts';
import type { MeasuredSpec, MetricSpec } from '../model/spec.ts';
import { currentStep, stepReplicas } from './phases/progressing.ts';
import { isReturning } from './phases/promoting.ts';

// A query tells something of a new weight when each pod was scraped under it. By the clock alone that is sure only after a whole
// interval between scrapes and more; the points that the store has tell it as soon as it is so.

/** From the moment of a scrape until the store can be asked for it, as a rule. */
const STORED_MS: Ms = 300;
/** Between two questions for a scrape that is due, and for pods that the store has not found yet. */
const AGAIN_MS: Ms = 1_000;
const FIND_MS: Ms = 3_000;

const scrapeMs = ({ plan }: Rollout): Ms => Math.max(1_000, plan.timings.minWindowMs / 4);

const holdOf = ({ stage, step }: Rollout): Hold => (isReturning(stage.name) ? 'return' : step);

/** The two newest points of each pod, the newest first. Of a measured metric `cursors` has nothing else. */
type Read = readonly [last: Ms, before: Ms];

const PREFIX = 'read|';
const ASKED = 'asked';

const readOf = ({ cursors }: MetricState, arm: Arm): readonly Read[] =>
  Object.entries(cursors).flatMap(([key, read]) => (key.startsWith(`${PREFIX}${arm}|`) ? [read] : []));

/**
 * Of several series of a pod the one that is behind counts, because a query may read each. One that has ended is not behind, nor
 * is one that has just begun.
 */
const readIn = (sample: Sample | undefined, everyMs: Ms): ReadonlyMap<string, Read> => {
  const series = sample?.kind === 'counters' ? sample.requests : [];
  const newest = Math.max(0, ...series.map(({ points }) => points.at(-1)?.[0] ?? 0));
  const found = new Map<string, Read>();
  for (const { pod, points } of series) {
    const [last = 0, before = 0] = [points.at(-1)?.[0], points.at(-2)?.[0]];
    if (pod === null || last < newest - 1.5 * everyMs) continue;
    const known = found.get(pod);
    const isBehind = known === undefined || last < known[0] || (last === known[0] && before > known[1]);
    if (isBehind) found.set(pod, [last, before]);
  }
  return found;
};

/** An answer to when the pods were scraped. */
export const foldPoints = (
  rollout: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
): Rollout => ({
  ...rollout,
  metrics: rollout.metrics.map((metric) => {
    if (!names.includes(metric.name)) return metric;
    const read = (['stable', 'canary'] as const).flatMap((arm) => {
      const sample = samples.find((one) => one.metric === metric.name && one.arm === arm);
      return [...readIn(sample, scrapeMs(rollout))].map(([pod, points]) => [`${PREFIX}${arm}|${pod}`, points] as const);
    });
    return { ...metric, cursors: { ...Object.fromEntries(read), [ASKED]: [now, 0] } };
  }),
});

/** How many pods of an arm have to be known: those that had users when the weight was new. */
const podsOf = (rollout: Rollout, arm: Arm): number => {
  const { observation, phase } = rollout;
  if (arm === 'stable') return Math.max(1, observation?.stable?.ready ?? 1);
  return phase === 'progressing' ? stepReplicas(rollout) : Math.max(1, observation?.canary?.ready ?? 1);
};

const hasTraffic = ({ traffic }: Rollout, arm: Arm): boolean =>
  arm === 'canary' ? traffic.wanted.canary > 0 : traffic.wanted.canary < ALL_TRAFFIC;

interface Wanted {
  readonly needed: Needed;
  readonly since: Ms;
  readonly arms: readonly Arm[];
}

/** A point shows nothing of a weight that is as new as it is; of two the first only has to be younger. */
const marginMs = ({ points }: Needed): Ms => (points === 1 ? 1_000 : 200);

/** What is still awaited at the weight applied since `verifiedAt`; null: scrape times are unknown, or the time is up sooner anyway. */
const wantedOf = (rollout: Rollout, spec: MeasuredSpec, verifiedAt: Ms): Wanted | null => {
  const { plan } = rollout;
  const standing = holdOf(rollout);
  const held = standing === 'return' ? plan.timings.returnMs : currentStep(rollout).intervalMs;
  const needed = firstAsked(plan, standing, spec.query) > held ? neededOf(plan, standing, spec.query) : null;
  if (needed === null) return null;
  const subject = subjectOf(rollout);
  const compared = needed.isAlone && hasTraffic(rollout, other(subject)) ? [other(subject)] : [];
  return { needed, since: verifiedAt + marginMs(needed), arms: [subject, ...compared] };
};

const isRead = ([last, before]: Read, { needed, since }: Wanted): boolean =>
  (needed.points === 1 ? last : before) >= since;

const areRead = (rollout: Rollout, metric: MetricState, wanted: Wanted): boolean =>
  wanted.arms.every((arm) => readOf(metric, arm).filter((read) => isRead(read, wanted)).length >= podsOf(rollout, arm));

/** When the last pod that is waited for will have been scraped, as its scrapes came so far; null: not all are known. */
const readBy = (rollout: Rollout, metric: MetricState, { needed, since, arms }: Wanted): Ms | null => {
  const every = scrapeMs(rollout);
  const times = arms.map((arm) => {
    const due = readOf(metric, arm).map(([last, before]) => {
      const first = [before, last].find((at) => at >= since) ?? last + Math.ceil((since - last) / every) * every;
      return first + (needed.points - 1) * every;
    });
    return due.toSorted((a, b) => a - b)[podsOf(rollout, arm) - 1] ?? Number.NaN;
  });
  const latest = Math.max(...times);
  return Number.isNaN(latest) ? null : latest;
};

/** Where a question for the scrapes has to begin: two of each pod. */
export const pointsFrom = (rollout: Rollout, now: Ms): Ms => now - 2 * scrapeMs(rollout) - AGAIN_MS;

/** When a measured metric may be queried at the weight applied since `verifiedAt`. */
export const valueDue = (rollout: Rollout, spec: MeasuredSpec, metric: MetricState, verifiedAt: Ms): Ms => {
  if (spec.store !== undefined) return firstWhole(spec.store, verifiedAt) + spec.store.delayMs;
  if (metric.measurements > 0) return verifiedAt;
  const latest = verifiedAt + firstAsked(rollout.plan, holdOf(rollout), spec.query);
  const wanted = wantedOf(rollout, spec, verifiedAt);
  if (wanted === null || !areRead(rollout, metric, wanted)) return latest;
  return Math.min(latest, verifiedAt + wanted.needed.leastMs);
};

/** When the store is asked what it has scraped; Infinity: nobody waits for that. */
export const pointsDue = (rollout: Rollout, spec: MeasuredSpec, metric: MetricState, verifiedAt: Ms): Ms => {
  const wanted = metric.measurements > 0 || spec.store !== undefined ? null : wantedOf(rollout, spec, verifiedAt);
  if (wanted === null || areRead(rollout, metric, wanted)) return Number.POSITIVE_INFINITY;
  const by = readBy(rollout, metric, wanted);
  const askedAt = metric.cursors[ASKED]?.[0] ?? 0;
  const again = by === null ? Math.min(FIND_MS, scrapeMs(rollout)) : AGAIN_MS;
  return Math.max(verifiedAt, askedAt + again, by === null ? 0 : by + STORED_MS);
};

/** Whether a metric is asked for a window that holds nothing older than the weight. */
export const isAlone = (rollout: Rollout, spec: MetricSpec): boolean =>
  spec.kind === 'measured' && neededOf(rollout.plan, holdOf(rollout), spec.query)?.isAlone === true;
