// Reports the harm to the users of an old version that failed during the release.

import { listMembers } from '../base/model/group.ts';
import { isMetricInUse } from '../base/model/query-value.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { describeJobsBeforeCanary } from '../base/model/whole-release.ts';
import { getWorkNoun } from '../base/model/worker.ts';
import { formatCount } from '../base/util/format.ts';
import { type InlineText, inlineText } from './inline.ts';

export const wasStableBroken = ({ analysis: { concerns = [] } }: Rollout): boolean =>
  concerns.some(({ kind }) => kind === 'stable-broken');

/** Counts stable's failures beyond its usual rate. Those before the first step are not counted. */
const countExtraStableFailures = (rollout: Rollout): number => {
  let mostFailures = 0;
  for (const spec of rollout.plan.metrics) {
    const total = rollout.analysis.metrics.find(({ name }) => name === spec.name)?.total.stable;
    if (spec.kind !== 'counted' || total === undefined || !isMetricInUse(rollout, spec.name)) continue;
    const usualFailures = (spec.signals?.baselineFailureRatios[0] ?? 0) * total.requests;
    mostFailures = Math.max(mostFailures, total.failures - usualFailures);
  }
  return Math.floor(mostFailures);
};

/** Names the Jobs that ran before the canaries. In a group, one member runs them for all. */
export const findJobsBeforeCanaries = (rollout: Rollout): string | null =>
  [rollout, ...listMembers(rollout)]
    .map(({ plan }) => describeJobsBeforeCanary(plan.target.wholeRelease))
    .find((jobs) => jobs !== null) ?? null;

/** Returns the headline's clause, such as `the old version failed at least 567 requests after Job migrate ran`. */
export const describeBrokenStable = (rollout: Rollout): InlineText => {
  const failures = countExtraStableFailures(rollout);
  const count = failures > 1 ? `at least ${formatCount(failures)} ` : '';
  const jobs = findJobsBeforeCanaries(rollout);
  const period = jobs === null ? 'during the release' : `after ${jobs} ran`;
  return inlineText`the old version failed ${count}${getWorkNoun(rollout.plan)} ${period}`;
};
