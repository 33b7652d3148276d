// Tracks the requests that were served while no job ran the rollout, until the metrics provider has reported them.

import { doesCanaryServeUsers } from '../../../base/model/matched-users.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { getStageProperties } from '../../../base/model/stages.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { listRequestSeries } from './new-series.ts';

/** Returns the time up to which the earlier jobs have counted a version's requests. */
const findGapStart = ({ record, effects }: Rollout, metric: MetricState, version: VersionRole): Ms => {
  // A gap that the last job could not close continues.
  const countedUntil = metric.uncountedSince?.[version] ?? metric.sampledAt;
  if (countedUntil !== null) return countedUntil;
  // `sampledAt` stays null while the other version has no data, but this version is counted all the same. Its totals
  // then date from the last save.
  const wasVersionCounted = metric.total[version].requests > 0;
  if (wasVersionCounted) return effects.savedAt;
  // Nothing was counted, so the whole current step is missing. Before the first step, only the last save is known.
  return record.steps.at(-1)?.startedAt ?? effects.savedAt;
};

/** Marks the time since a saved metric's last sample as uncounted, unless the canary had no users in it. */
export const withUncountedGap = (saved: Rollout, metric: MetricState): MetricState => {
  const { traffic, stage, promotion } = saved;
  const countsRequests = metric.streams.length > 0;
  // A canary that has had users may still serve some at weight 0, for as long as the stage reads the metrics.
  const mayBeDraining = traffic.firstTrafficAt !== null && getStageProperties(stage).metricsMode !== 'off';
  const mayHaveHadUsers = mayBeDraining || doesCanaryServeUsers(saved, traffic.desired);
  if (!countsRequests || !mayHaveHadUsers) return metric;
  // Once the promotion has begun, the pods that served stable's requests are gone.
  const stable = promotion.committedAt === null ? findGapStart(saved, metric, 'stable') : null;
  return { ...metric, uncountedSince: { canary: findGapStart(saved, metric, 'canary'), stable } };
};

/**
 * Ends a version's gap, after a poll has counted it. If no sample reaches back to the gap's start, the metric is marked
 * as lacking those requests. With `no-users`, the version had none to count.
 */
export const closeUncountedGap = (
  metric: MetricState,
  version: VersionRole,
  samples: readonly (Sample | undefined)[] | 'no-users',
): MetricState => {
  const { uncountedSince } = metric;
  const since = uncountedSince?.[version] ?? null;
  if (uncountedSince === undefined || since === null) return metric;
  const closed = { ...metric, uncountedSince: { ...uncountedSince, [version]: null } };
  if (samples === 'no-users') return closed;
  const reachesBack = samples.flatMap(listRequestSeries).some(({ points }) => (points[0]?.[0] ?? Infinity) <= since);
  return reachesBack ? closed : { ...closed, lacksHistoryBetweenJobs: true };
};

/**
 * True if the canary's totals may lack requests that it served while no job ran the rollout. Missing history is not
 * recorded by version, so stable's counts as the canary's too.
 */
export const hasUncountedCanaryGap = ({ uncountedSince, lacksHistoryBetweenJobs }: MetricState): boolean =>
  lacksHistoryBetweenJobs === true || uncountedSince?.canary != null;
