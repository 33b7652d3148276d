// The counts behind a reported rate. Requests that were subtracted as probes without proof are added back, because a
// wrong guess would overstate the rate. A version without users gets no rate from its probes, unless they were slow,
// because a verdict may then rest on them.

import type { VersionRole } from '../util/units.ts';
import { FAILED_KEY, REQUESTS_KEY } from './count-keys.ts';
import type { CountsByVersion, RequestCounts, UserCounts } from './evidence.ts';
import type { MetricState } from './metric.ts';
import { addRouteCounts, type RouteCounts, sumOverRoutes } from './readings.ts';

export const toReportedCounts = ({ requests, failures, assumedProbes }: UserCounts): RequestCounts =>
  assumedProbes === undefined || requests + assumedProbes.failures === 0
    ? { requests, failures }
    : { requests: requests + assumedProbes.requests, failures: failures + assumedProbes.failures };

export const toReportedCountsByVersion = (counts: Readonly<Record<VersionRole, UserCounts>>): CountsByVersion => ({
  canary: toReportedCounts(counts.canary),
  stable: toReportedCounts(counts.stable),
});

export const getReportedRouteCounts = ({
  counts,
  assumedProbeCounts,
  total,
}: Pick<MetricState, 'counts' | 'assumedProbeCounts'> & Partial<Pick<MetricState, 'total'>>): MetricState['counts'] => {
  if (counts === undefined || assumedProbeCounts === undefined) return counts;
  const addProbes = (version: VersionRole): RouteCounts =>
    sumOverRoutes(counts[version], REQUESTS_KEY) === 0 && !total?.[version].assumedProbes?.failures
      ? counts[version]
      : addRouteCounts([counts[version], assumedProbeCounts[version]]);
  return { canary: addProbes('canary'), stable: addProbes('stable') };
};

/** Counts the requests that the report's table covers. A metric's totals also go on after stable is updated. */
export const countRequestsUntilPromotion = (
  { counts, assumedProbeCounts }: MetricState,
  version: VersionRole,
): UserCounts => {
  const sum = (each: RouteCounts = {}): RequestCounts => ({
    requests: sumOverRoutes(each, REQUESTS_KEY),
    failures: sumOverRoutes(each, FAILED_KEY),
  });
  return { ...sum(counts?.[version]), assumedProbes: sum(assumedProbeCounts?.[version]) };
};

/** Returns the highest share of the counted requests that may have been probes. */
export const computeAssumedProbeShare = ({ requests, assumedProbes }: UserCounts): number =>
  assumedProbes?.requests ? assumedProbes.requests / (assumedProbes.requests + requests) : 0;

/** Below this share, a wrong guess about probes hardly changes a figure. */
export const MIN_NOTABLE_PROBE_SHARE = 0.1;

export const hasNotableAssumedProbes = (counts: UserCounts): boolean =>
  computeAssumedProbeShare(counts) >= MIN_NOTABLE_PROBE_SHARE;

/** Returns a clause to append to a statement about the canary's users, which leaves the assumed probes out. */
export const formatProbeCondition = ({ total }: Pick<MetricState, 'total'>): string =>
  hasNotableAssumedProbes(total.canary) ? ', if the app counts its health probes' : '';
