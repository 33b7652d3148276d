// Tracks the requests that were served while no job ran the rollout, until the metrics provider has reported them.

import { doesCanaryServeUsers } from '../../../base/model/matched-users.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { getStageProperties } from '../../../base/model/stages.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { listRequestSeries } from './new-series.ts';

/** Marks the time since a saved metric's last sample as uncounted, unless the canary had no users in it. */
export const withUncountedGap = (saved: Rollout, metric: MetricState): MetricState => {
  const { traffic, stage, record, promotion, effects } = saved;
  const countsRequests = metric.streams.length > 0;
  const mayBeDraining = traffic.firstTrafficAt !== null && getStageProperties(stage).metricsMode !== 'off';
  const mayHaveHadUsers = mayBeDraining || doesCanaryServeUsers(saved, traffic.desired);
  if (!countsRequests || !mayHaveHadUsers) return metric;
  const findGapStart = (version: VersionRole): Ms => {
    const countedUntil = metric.uncountedSince?.[version] ?? metric.sampledAt;
    if (countedUntil !== null) return countedUntil;
    if (metric.total[version].requests > 0) return effects.savedAt;
    return record.steps.at(-1)?.startedAt ?? effects.savedAt;
  };
  // Once the promotion has begun, the pods that served stable's requests are gone.
  const stable = promotion.committedAt === null ? findGapStart('stable') : null;
  return { ...metric, uncountedSince: { canary: findGapStart('canary'), stable } };
};

/** Marks a version's gap as counted. It is lost instead if the samples do not reach back to its start. */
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

/** True if the canary's totals lack requests that it served while no job ran the rollout. */
export const hasUncountedCanaryGap = ({ uncountedSince, lacksHistoryBetweenJobs }: MetricState): boolean =>
  lacksHistoryBetweenJobs === true || uncountedSince?.canary != null;
