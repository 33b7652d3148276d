// Finds what a person must know about a release although it is no reason for a rollback. The headline names each.

import type { Concern } from '../../../base/model/concern.ts';
import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { isComparedWithStable } from '../../../base/model/planned-metric.ts';
import { isMetricInUse, selectsSomeRoutes } from '../../../base/model/query-value.ts';
import { formatProbeCondition } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getWorkNoun, isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatRate, formatRatio, quoteRouteLabel } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { findVanishedRoute } from './vanished-route.ts';

const describeVanishedRoute = (rollout: Rollout, metric: MetricState): Concern | null => {
  const vanished = findVanishedRoute(rollout, metric);
  if (vanished === null) return null;
  const { route, was, is } = vanished;
  return {
    kind: 'route-vanished',
    text: `Route ${quoteRouteLabel(route)} has lost its traffic: canary ${formatRate(is.events, is.exposure)} of requests, stable ${formatRate(was.events, was.exposure)} at the start. Check that users can still reach it`,
  };
};

/** A pass says little if the canary may still fail this share of its requests more than stable. */
const MAX_UNEXCLUDED_ERROR_RATE = 0.05;

/** Returns the one-sided 95% upper bound of an error rate, by Wilson's method. No failure in 20 requests gives 12%. */
const computeUpperBound = ({ requests, failures }: RequestCounts): number => {
  const z = 1.645;
  const spread = z * Math.sqrt((failures * Math.max(0, requests - failures)) / requests + z ** 2 / 4);
  return Math.min(1, (failures + z ** 2 / 2 + spread) / (requests + z ** 2));
};

/**
 * Returns a concern if the canary had too few requests to rule out an error rate far above stable's. It reads "The
 * canary's 20 requests do not rule out an error rate of 12%. Lengthen `interval` or add `load` to detect more".
 */
const findWeakEvidence = ({ plan }: Rollout, metric: MetricState): Concern | null => {
  const { canary, stable } = metric.total;
  const { requests } = canary;
  if (requests < 1) return null;
  const upperBound = computeUpperBound(canary);
  const spec = plan.metrics.find(({ name }) => name === metric.name);
  // The errors that a query's threshold accepts are no concern, so the canary's own rate takes the place of stable's.
  const acceptedRate = computeFailureRatio(spec !== undefined && !isComparedWithStable(spec) ? canary : stable);
  if (upperBound - acceptedRate <= MAX_UNEXCLUDED_ERROR_RATE) return null;
  const scope = selectsSomeRoutes(spec) ? ` in "${metric.name}"` : '';
  const loadAdvice = isWorker(plan) || plan.load !== undefined ? '' : ' or add `load`';
  return {
    kind: 'weak-evidence',
    text: `The canary's ${formatCount(requests)} ${getWorkNoun(plan)}${scope} do not rule out an error rate of ${formatRatio(Number(upperBound.toPrecision(2)))}${formatProbeCondition(metric)}. Lengthen \`interval\`${loadAdvice} to detect more`,
  };
};

/** True if the canary had enough generated requests to rule out a high error rate. The metrics leave those out. */
const hasLoadGivenEvidence = ({ checks: { load } }: Rollout): boolean => {
  if (load?.answeredAt == null) return false;
  const requests = sumBy(load.requests, ({ errors }) => errors.subject.requests);
  return computeUpperBound({ requests, failures: 0 }) <= MAX_UNEXCLUDED_ERROR_RATE;
};

/** Lists the concerns that the steps have raised. `isFinal` is set once the canary's analysis is over. */
export const listConcerns = (rollout: Rollout, isFinal: boolean): readonly Concern[] => {
  if (rollout.plan.analysis.mode === 'dry-run') return [];
  const errorMetrics = rollout.analysis.metrics.filter(({ name }) =>
    rollout.plan.metrics.some(
      (spec) => spec.name === name && spec.kind === 'counted' && !spec.dryRun && isMetricInUse(rollout, name),
    ),
  );
  const concerns = errorMetrics.map((metric) => describeVanishedRoute(rollout, metric));
  // The metrics count the same requests, or a part of them. Their counts do not add up, so the highest one decides.
  const [busiest] = errorMetrics.toSorted((a, b) => b.total.canary.requests - a.total.canary.requests);
  if (isFinal && busiest !== undefined && !hasLoadGivenEvidence(rollout))
    concerns.push(findWeakEvidence(rollout, busiest));
  return concerns.filter((concern) => concern !== null);
};
