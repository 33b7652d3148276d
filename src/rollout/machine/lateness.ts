// Metrics providers whose data arrives late, in time buckets.
import type { Folded } from '../../analysis/counted.ts';
import { evidenceSince } from '../../analysis/counted.ts';
import { type Answers, noData, subjectOf } from '../../analysis/metric-state.ts';
import { awaitedProvider, lateCounter } from '../../analysis/providers/planned-buckets.ts';
import { formatDuration, formatTime } from '../../util/format.ts';
import type { Arm, Ms } from '../../util/units.ts';
import { type Buckets, bucketStart, firstWhole, nextBorder, nextTrustedAt, trustedUntil } from '../model/buckets.ts';
import type { MetricState, Rollout } from '../model/rollout.ts';
import type { Sample, Series } from '../model/sample.ts';
import type { MetricSpec } from '../model/spec.ts';

// A store of buckets tells of a time only when it is well past. What it cannot have yet is not missing, and no weight rises
// before it has told the end of the step.

/** A store whose newest count is so much older than it should be has stopped. */
const staleAfter = ({ bucketMs }: Buckets): Ms => Math.max(60_000, 3 * bucketMs);

/** The end of the first bucket that is of this weight alone. */
const firstOfWeight = ({ stage }: Rollout, store: Buckets): Ms => firstWhole(store, stage.verifiedAt ?? stage.since);

/** The time up to which the metrics provider must have data before the stage may end. */
const neededUntil = (rollout: Rollout, store: Buckets): Ms =>
  Math.max(
    firstOfWeight(rollout, store),
    rollout.stage.name === 'bake' ? nextBorder(store, rollout.stage.countedUntil) : 0,
  );

const reportedOf = (rollout: Rollout, { toldUntil }: MetricState): Ms => toldUntil?.[subjectOf(rollout)] ?? 0;

/** When the store should have the end of the step; 0: there is none. */
export const settledAt = (rollout: Rollout): Ms => {
  const store = awaitedProvider(rollout.plan);
  return store === null ? 0 : neededUntil(rollout, store) + store.delayMs;
};

/** The store was not asked for the end of the step yet. */
export const isSettlingStill = (rollout: Rollout, { store }: MetricSpec, { nextAt }: MetricState): boolean =>
  store !== undefined && nextAt <= settledAt(rollout);

/** The data that the metrics provider still lacks, as text; null: none, or the metric does not need it. */
export const unreported = (rollout: Rollout, spec: MetricSpec, state: MetricState): string | null => {
  const { store, name, onNoData } = spec;
  if (store === undefined || reportedOf(rollout, state) >= neededUntil(rollout, store)) return null;
  if (isSettlingStill(rollout, spec, state))
    return `${name}: the metrics provider lags by ${formatDuration(store.delayMs)}, so data for this step is complete at ${formatTime(settledAt(rollout))}`;
  return onNoData === 'ignore'
    ? null
    : `${name}: the metrics provider has no ${subjectOf(rollout)} data for the end of this step`;
};

/** Whether any data for this weight can have been analysed. */
export const hasDataOfWeight = (rollout: Rollout, { store }: MetricSpec, state: MetricState): boolean =>
  store === undefined || reportedOf(rollout, state) >= firstOfWeight(rollout, store);

const endOf = (sample: Sample | undefined): Ms => {
  if (sample?.kind === 'value') return sample.at;
  return sample?.kind === 'counters' ? Math.max(0, ...sample.requests.map(({ points }) => points.at(-1)?.[0] ?? 0)) : 0;
};

/** Whether the bucket that begins at a border may hold failures of an earlier canary: one failed in the bucket before. */
const followsFailures = (
  { startedAt }: Rollout,
  { bucketMs }: Buckets,
  canary: Sample | undefined,
  border: Ms,
): boolean => {
  if (canary?.kind !== 'counters' || border >= startedAt) return false;
  const totalAt = ({ points }: Series, end: Ms): number => points.findLast(([at]) => at <= end)?.[1] ?? 0;
  return canary.failures.some((series) => totalAt(series, border) > totalAt(series, border - bucketMs));
};

/** Failures of mirrored requests, or of an earlier canary with the same name, are not this canary's impact, however late they arrive. */
const ownPart = (rollout: Rollout, store: Buckets, of: Answers, arm: Arm): Sample | undefined => {
  const sample = of(arm);
  if (sample?.kind !== 'counters' || subjectOf(rollout) === 'stable') return sample;
  const { plan, steps, startedAt } = rollout;
  const border = bucketStart(
    store,
    plan.target.mirrors ? evidenceSince(rollout, store) : (steps[0]?.startedAt ?? startedAt),
  );
  const since = followsFailures(rollout, store, of('canary'), border) ? border + store.bucketMs : border;
  const cut = (series: Series): Series => ({ ...series, points: series.points.filter(([at]) => at >= since) });
  return { ...sample, requests: sample.requests.map(cut), failures: sample.failures.map(cut) };
};

interface Tick {
  readonly of: Answers;
  readonly askedAt: Ms;
  readonly now: Ms;
  /** As the answers of any other source are. */
  readonly fold: (of: Answers) => Folded;
}

/** One tick of a metric that a store of buckets answers. */
export const foldLate = (
  rollout: Rollout,
  before: MetricState,
  store: Buckets,
  { of, askedAt, now, fold }: Tick,
): Folded => {
  const [own, first, trusted] = [of(subjectOf(rollout)), firstOfWeight(rollout, store), trustedUntil(store, askedAt)];
  const withData = { noDataSince: null, noDataWhy: null };
  // A bucket is one measurement, however often it is the newest.
  const isOld = own?.kind === 'value' && (own.at < first || own.at <= reportedOf(rollout, before));
  const { metric, dropped } = isOld ? { metric: before, dropped: [] } : fold((arm) => ownPart(rollout, store, of, arm));
  const until = (arm: Arm): Ms => Math.max(before.toldUntil?.[arm] ?? 0, endOf(of(arm)));
  const toldUntil = { stable: until('stable'), canary: until('canary') };
  const isEarly = trusted < first && of('stable')?.kind !== 'error' && of('canary')?.kind !== 'error';
  const newest = own?.kind === 'value' ? own.at : Math.max(toldUntil.stable, toldUntil.canary);
  const isStale = metric.noDataSince === null && trusted - newest >= staleAfter(store);
  const stale = (): MetricState =>
    noData(
      rollout,
      { ...metric, noDataSince: before.noDataSince },
      `the metrics provider has no data after ${formatTime(newest)}`,
      now,
    );
  const analysed = isEarly ? { ...metric, ...withData, sampledAt: now } : isStale ? stale() : metric;
  return { metric: { ...analysed, toldUntil, nextAt: nextTrustedAt(store, askedAt) }, dropped };
};

/** Nobody waits for the store after a rollback, so its numbers of harm are too low. */
export const withUnreportedHarm = (rollout: Rollout): Rollout => {
  const store = lateCounter(rollout.plan);
  if (store === null || rollout.phase !== 'rolling-back') return rollout;
  const text = `The metrics provider lags by ${formatDuration(store.delayMs)}, so these numbers do not include the canary's last requests and errors`;
  return rollout.warnings.includes(text) ? rollout : { ...rollout, warnings: [...rollout.warnings, text] };
};
