// A problem at full load that stops at weight 0 may have been an incident. It is dismissed only if it stays away once
// the canary has all traffic again, and only time that the metrics cover counts for that.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Recheck } from '../../../base/model/recheck.ts';
import { getMaxReturnMs, MAX_OVERLOAD_RETURN_MS } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getLastRecheckEnd } from '../../analysis/recheck.ts';

interface OpenFinding {
  readonly recheck: Recheck;
  readonly metric: MetricState;
}

const findOpenFinding = (rollout: Rollout): OpenFinding | null => {
  const { analysis, control, traffic, record, promotion } = rollout;
  const recheck = analysis.rechecks?.findLast(({ outcome }) => outcome === 'recovered');
  const hasAllTraffic = traffic.desired.canary === ALL_TRAFFIC && promotion.committedAt === null;
  if (recheck === undefined || control.skipsSteps || !hasAllTraffic) return null;

  const metric = analysis.metrics.find(({ name }) => name === recheck.rollbackReason.metric);
  if (metric === undefined) return null;
  const analysedMs = (metric.sampledAt ?? 0) - Math.max(getLastRecheckEnd(rollout), recheck.lastOutageAt ?? 0);
  // The step may have been paused or repeated before the problem came, which must not lengthen the wait.
  const maxWaitMs = MAX_OVERLOAD_RETURN_MS + (record.steps.at(-1)?.intervalMs ?? 0);
  return analysedMs < Math.min(maxWaitMs, getMaxReturnMs(rollout, recheck)) ? { recheck, metric } : null;
};

/** Describes the wait at 100% for a problem that stopped in the last recheck. Returns null once it has stayed away. */
export const describeWaitForProblemToReturn = (rollout: Rollout): string | null =>
  findOpenFinding(rollout) === null ? null : 'the problem to return at full load, or to stay away';

/** Returns the finding if its metric has had no data for so long that nothing can dismiss it. */
export const findUnsettledFinding = (rollout: Rollout, now: Ms): Reason | null => {
  const open = findOpenFinding(rollout);
  if (open === null) return null;
  // A job that has just taken over has not read the metrics yet.
  const silentMs = now - Math.max(open.metric.sampledAt ?? 0, rollout.stage.since);
  if (silentMs < rollout.plan.timings.noDataTimeoutMs) return null;
  const { rollbackReason } = open.recheck;
  const text = `${rollbackReason.text}. It stopped at weight 0, and the metrics then had no data for ${formatDuration(silentMs)}, so nothing shows that it stays away`;
  return { ...rollbackReason, text };
};

/** Records that the metric of an open finding has no data in this poll. */
export const recordOutageOfOpenFinding = (rollout: Rollout, now: Ms): Rollout => {
  const open = findOpenFinding(rollout);
  if (open === null || open.metric.noDataSince === null) return rollout;
  const rechecks = (rollout.analysis.rechecks ?? []).map((recheck) =>
    recheck === open.recheck ? { ...recheck, lastOutageAt: now } : recheck,
  );
  return updateRollout(rollout, { analysis: { rechecks } });
};
