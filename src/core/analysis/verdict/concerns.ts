// Finds what a person must know about a release although it is no reason for a rollback. The headline names each.

import type { Concern } from '../../../base/model/concern.ts';
import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { isComparedWithStable } from '../../../base/model/planned-metric.ts';
import { isMetricInUse, selectsSomeRoutes } from '../../../base/model/query-value.ts';
import { formatProbeCondition, toReportedCounts } from '../../../base/model/reported-counts.ts';
import type { Rollout, StepRecord } from '../../../base/model/rollout.ts';
import { getWorkNoun, isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatRate, formatRatio, formatWeight, quoteRouteLabel } from '../../../base/util/format.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { findReportableSlowdown } from '../questions/speed/slowdown.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { computeFailureRatio, sumRequestCounts } from '../statistics/evidence.ts';
import { CLEAR_CHANGE, isClearlyHigher, toFailureRate } from '../statistics/poisson.ts';
import { measureRepairedShares } from '../windows/repairs.ts';
import { listDisagreements } from './disagreements.ts';
import { findVanishedRoute } from './vanished-route.ts';
import { findEndlessWarmUp } from './warm-up-end.ts';

/** Reports a stable whose error rate was clearly higher in each of the last two steps than in the steps before them. */
const findStableDegradation = (rollout: Rollout, metric: MetricState, isFinal: boolean): Concern | null => {
  const countStable = ({ metrics }: StepRecord): RequestCounts => {
    const { requests, failures } = metrics.find(({ name }) => name === metric.name) ?? {};
    return { requests: requests?.stable ?? 0, failures: failures?.stable ?? 0 };
  };
  const steps = rollout.record.steps.filter((step) => step.weight > 0 && countStable(step).requests > 0);
  const split = Math.max(1, steps.length - 2);
  const [earlier, later] = [steps.slice(0, split), steps.slice(split)];
  // One step may have had an incident, and the next one will tell. A pod that fell sick has a warning of its own.
  const hasPodFallenSick =
    metric.sickPod?.name !== getMetricCalibration(rollout.plan.analysis, metric.name).sickPod?.name;
  if ((later.length < 2 && !isFinal) || hasPodFallenSick) return null;
  const [before, after] = [sumRequestCounts(earlier.map(countStable)), sumRequestCounts(later.map(countStable))];
  const staysHigh = later.every((step) => computeFailureRatio(countStable(step)) > computeFailureRatio(after) / 2);
  const canary = toReportedCounts(metric.step.canary);
  // An incident raises the canary's rate as much.
  const isOnlyStable = computeFailureRatio(canary) < computeFailureRatio(after) / CLEAR_CHANGE.factor;
  const dispersion = getCurrentDispersion(rollout, metric);
  if (!staysHigh || !isOnlyStable || !isClearlyHigher(toFailureRate(after), toFailureRate(before), dispersion))
    return null;
  const rates = `${formatRate(before.failures, before.requests)} to ${formatRate(after.failures, after.requests)}`;
  return {
    kind: 'stable-degrades',
    text: `Stable's error rate rose with the canary's weight, from ${rates} at ${formatWeight(later[0]?.weight ?? 0)} and above. The new version may write data that the old one cannot read. Check that before you roll back`,
  };
};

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

/** Reports an error rate whose 95% upper bound is far above stable's. The bound is Wilson's. */
const findWeakEvidence = ({ plan }: Rollout, metric: MetricState): Concern | null => {
  const { canary, stable } = metric.total;
  const { requests, failures } = canary;
  if (requests < 1) return null;
  const z = 1.645;
  const spread = z * Math.sqrt((failures * Math.max(0, requests - failures)) / requests + z ** 2 / 4);
  const upperBound = Math.min(1, (failures + z ** 2 / 2 + spread) / (requests + z ** 2));
  // The errors that a query's threshold accepts are no concern.
  const isQuery = plan.metrics.some((spec) => spec.name === metric.name && !isComparedWithStable(spec));
  if (upperBound - computeFailureRatio(isQuery ? canary : stable) <= MAX_UNEXCLUDED_ERROR_RATE) return null;
  const isPartial = selectsSomeRoutes(plan.metrics.find(({ name }) => name === metric.name));
  const scope = isPartial ? ` in "${metric.name}"` : '';
  return {
    kind: 'weak-evidence',
    text: `The canary's ${formatCount(requests)} ${getWorkNoun(plan)}${scope} do not rule out an error rate of ${formatRatio(Number(upperBound.toPrecision(2)))}${formatProbeCondition(metric)}. Lengthen \`interval\`${isWorker(plan) ? '' : ' or add `load`'} to detect more`,
  };
};

/** Reports a slowdown that was too short, or too close to the start of new pods, to cause a rollback. */
const findUnconfirmedSlowdown = (rollout: Rollout, metric: MetricState): Concern | null => {
  const { latencyProfiles } = metric;
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  if (spec?.kind !== 'latency' || spec.bound !== null || spec.dryRun || latencyProfiles === undefined) return null;
  if (!isComparedWithStable(spec)) return null;
  const factor = findEndlessWarmUp(rollout, spec, metric);
  if (factor !== null)
    return {
      kind: 'slower',
      text: `The canary still had ${factor.toFixed(1)}x stable's latency at the end, and was not getting faster. New pods of the old version were slow too, so the cause may be a long warm-up or the nodes. Check that the latency falls`,
    };
  const slowdown = findReportableSlowdown(spec, latencyProfiles, measureRepairedShares(rollout));
  if (slowdown?.kind !== 'mean') return null;
  return {
    kind: 'slower',
    text: `The canary's mean latency was ${(slowdown.testedMean / slowdown.referenceMean).toFixed(1)}x stable's. The analysis could not confirm that this lasts. Watch the latency, and lengthen \`interval\` to find out before a promotion`,
  };
};

/** Lists the concerns that the steps have raised. `isFinal` is set once the canary's analysis is over. */
export const listConcerns = (rollout: Rollout, isFinal: boolean): readonly Concern[] => {
  if (rollout.plan.analysis.mode === 'dry-run') return [];
  const errorMetrics = rollout.analysis.metrics.filter(({ name }) =>
    rollout.plan.metrics.some(
      (spec) => spec.name === name && spec.kind === 'counted' && !spec.dryRun && isMetricInUse(rollout, name),
    ),
  );
  const concerns = errorMetrics.flatMap((metric) => [
    findStableDegradation(rollout, metric, isFinal),
    describeVanishedRoute(rollout, metric),
  ]);
  if (isFinal || rollout.step === rollout.plan.steps.length - 1) concerns.push(...listDisagreements(rollout));
  if (isFinal) concerns.push(...rollout.analysis.metrics.map((metric) => findUnconfirmedSlowdown(rollout, metric)));
  const [busiest] = errorMetrics.toSorted((a, b) => b.total.canary.requests - a.total.canary.requests);
  if (isFinal && busiest !== undefined && rollout.checks.load?.answeredAt == null)
    concerns.push(findWeakEvidence(rollout, busiest));
  return concerns.filter((concern) => concern !== null);
};
