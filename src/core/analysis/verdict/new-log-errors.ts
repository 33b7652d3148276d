// Asks, at the end of the last step, whether the canary logs failures that its metrics do not count. No list of the
// exporters' blind spots is complete.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import { toReportedCounts } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getWorkNoun } from '../../../base/model/worker.ts';
import { formatCount } from '../../../base/util/format.ts';
import { hasUncountedLogErrors } from '../questions/success/further-tests.ts';

/** Returns the canary's counts in the error metric that has the most failures. */
const findCountedFailures = (rollout: Rollout): RequestCounts | undefined => {
  const countsErrors = ({ name }: MetricState): boolean =>
    isMetricInUse(rollout, name) && rollout.plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted');
  const counts = rollout.analysis.metrics.filter(countsErrors).map(({ total }) => toReportedCounts(total.canary));
  return counts.sort((a, b) => b.failures - a.failures || b.requests - a.requests)[0];
};

/** Returns why the canary fails if it logs new errors that its metrics do not explain. Otherwise returns null. */
export const findUncountedFailures = (rollout: Rollout): string | null => {
  const { plan, analysis } = rollout;
  // The counts are missing until the logs have been read, and if they cannot be read.
  const errors = analysis.newLogErrors?.counts;
  const isDryRun = plan.analysis.mode === 'dry-run' || plan.analysis.logs?.dryRun === true;
  // Without an error metric, no counted failure explains an error in the logs.
  const counted = findCountedFailures(rollout);
  if (errors == null || isDryRun || !hasUncountedLogErrors(errors, counted?.failures ?? 0)) return null;
  const metricsOutcome =
    counted === undefined
      ? 'passed'
      : `counted ${formatCount(counted.failures)} failures in ${formatCount(counted.requests)} ${getWorkNoun(plan)}`;
  return `In the last step, the canary logged at least ${formatCount(errors.canary)} errors that stable does not log, while its metrics ${metricsOutcome}. If they are harmless, add \`{ preset: logs, dry-run: true }\` to \`metrics\``;
};
