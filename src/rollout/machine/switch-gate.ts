// `route: selector` exposes all users at once. So missing data stops it before the switch, and is not waited out after it.
import { isBaselineStep, usesBaseline } from '../../analysis/baseline.ts';
import { formatCount, formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import type { Reason } from '../model/reason.ts';
import type { MetricState, Rollout, Wait } from '../model/rollout.ts';

/** The metrics that decide by the baseline, and may not do without data. */
const needingData = (rollout: Rollout): readonly MetricState[] =>
  rollout.plan.judgement.mode === 'dry-run'
    ? []
    : rollout.plan.metrics
        .filter((spec) => usesBaseline(rollout, spec) && !spec.dryRun && spec.onNoData !== 'ignore')
        .flatMap((spec) => rollout.metrics.filter(({ name, streams }) => name === spec.name && streams.length > 0));

/** The metrics whose baseline is still too small to compare with. */
export const baselineWaits = (rollout: Rollout): readonly Extract<Wait, { kind: 'evidence' }>[] => {
  if (!isBaselineStep(rollout)) return [];
  const { minRequests } = rollout.plan.judgement;
  return needingData(rollout).flatMap(({ name, streams, noDataWhy }) => {
    const had = streams[0]?.total.stable.requests ?? 0;
    const lack = `stable had ${formatCount(had)} of the ${formatCount(minRequests)} requests that the baseline needs`;
    return had >= minRequests
      ? []
      : [{ kind: 'evidence', metric: name, why: `${name}: ${noDataWhy ?? lack}` } as const];
  });
};

/** New pods may take this long to be discovered and scraped twice. */
const SILENCE_MS: Ms = 60_000;
const LEAST_EXPECTED = 100;
/** Of the expected requests. Probes that were not subtracted do not end a silence. */
const STRAY = 0.03;

/** A canary that hangs counts no requests, and would keep all users for `keep-stable` and `no-data-timeout`. */
export const silentCanary = (rollout: Rollout): Reason | null => {
  const { plan, steps, stage } = rollout;
  const [before] = steps;
  if (before?.weight !== 0 || before.endedAt === null || stage.verifiedAt === null) return null;
  for (const { name, streams, step, sampledAt } of needingData(rollout)) {
    // Providers with time buckets report minutes late.
    if (plan.metrics.some((spec) => spec.name === name && spec.store !== undefined)) continue;
    const ms = (sampledAt ?? 0) - stage.verifiedAt;
    const expected = ((streams[0]?.total.stable.requests ?? 0) * ms) / (before.endedAt - before.startedAt);
    const isDue = ms >= Math.max(SILENCE_MS, plan.timings.minWindowMs) && expected >= LEAST_EXPECTED;
    if (!isDue || step.canary.requests > STRAY * expected) continue;
    const state = `The canary served ${formatCount(step.canary.requests)} requests in the ${formatDuration(ms)} after the switch, although about ${formatCount(expected)} were expected`;
    const text = `${name}: ${state}. Either it hangs, is not scraped, or keep-alive connections stay on stable`;
    return { code: 'metric-no-data', metric: name, text, cause: 'no-users' };
  }
  return null;
};
