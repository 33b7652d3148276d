// A total such as `sum(rate(cpu[1m]))` follows a version's share of the traffic or of the pods, so two equal versions
// have different values. A relative threshold must allow for that.
//
// A total is taken to be an idle cost for each pod plus a cost for each request. `fromRequests` is the share of
// stable's total that comes from its requests, from 0 to 1. It is unknown until two weights have been measured.

import { isPromqlMetric } from '../../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import type { PlannedQuery } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { toLinearForm, toUnguardedLinearForm } from '../../../base/promql/arithmetic.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  keepsLabel,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
} from '../../../base/promql/expression.ts';
import { COUNTER_FUNCTIONS } from '../../../base/promql/ranges.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';

/** The least and the most that an equal version's value may be, as a multiple of the other version's. */
export type ReferenceScale = readonly [lowest: number, highest: number];

/** `sum(rate(cpu[1m]))` is a `total`. `avg(rate(cpu[1m]))` is a `rate-per-pod`, and a total once multiplied by pods. */
type TotalKind = 'total' | 'rate-per-pod';

/** True for a selector, its range, a counter function or a `sum`. Their values can be added up across pods. */
const isPlainSeries = (part: Expression): boolean =>
  part.kind === 'selector' || part.kind === 'range' || isFunctionCall(part, 'sum', ...COUNTER_FUNCTIONS);

/**
 * True for an operation that leaves each pod its own amount: `max by (pod)`, `avg_over_time`, or a join with a metric
 * of labels. A ratio or a difference is not taken for an amount.
 */
const keepsPodsApart = (part: Expression): boolean => {
  if (part.kind !== 'call') return !isBinaryOperation(part, '/', '-');
  return part.grouping === null ? part.name.endsWith('_over_time') : keepsLabel(part.grouping, 'pod');
};

const selectsPods = (expression: Expression): boolean =>
  listExpressionSelectors(expression).some(({ text }) => findPlaceholders(text).some(({ name }) => name === 'pods'));

/**
 * Says whether a query's value is the total of a version's pods, or a rate of one pod. Constant factors and guards such
 * as `or vector(0)` are ignored. Returns null for any other query, such as a ratio or `avg(memory_bytes)`.
 */
export const classifyTotal = (expression: Expression | null): TotalKind | null => {
  if (expression === null) return null;
  const { offset, operand } = toUnguardedLinearForm(expression);
  // A value such as `1 - sum(x)` is not proportional to the pods or the traffic.
  if (offset !== 0) return null;
  if (isBinaryOperation(operand, '+'))
    return operand.args.every((term) => classifyTotal(term) === 'total') ? 'total' : null;

  // The outermost call decides the kind, provided that everything inside it leaves each pod its own amount.
  const parts = operand.args.flatMap((argument) => listSubexpressions(toLinearForm(argument).operand));
  // Only `{{pods}}` shows that the series are those of single pods, and not, say, a recorded quantile of the service.
  const isPerPod = (part: Expression): boolean => isPlainSeries(part) || (selectsPods(operand) && keepsPodsApart(part));
  if (isFunctionCall(operand, 'sum')) return parts.every(isPerPod) ? 'total' : null;
  const isRate = parts.every(isPlainSeries) && parts.some(({ kind }) => kind === 'range');
  return isRate && isFunctionCall(operand, 'avg', 'max', 'min') ? 'rate-per-pod' : null;
};

/** The split of traffic and pods at one weight. `share` is the canary's share of the traffic, from 0 to 1. */
type Split = { readonly share: number; readonly canaryPods: number; readonly stablePods: number };
/** Both versions' totals at one weight. */
type Totals = Split & { readonly canary: number; readonly stable: number };

const toTotals = (kind: TotalKind, values: Totals): Totals =>
  kind === 'total'
    ? values
    : { ...values, canary: values.canary * values.canaryPods, stable: values.stable * values.stablePods };

/** A version with traffic has at least one pod, so a count that is 0 or unknown is taken for 1. */
const atLeastOnePod = (pods: number | undefined): number => pods || 1;

/** Lists a metric's totals in each step in which both versions had traffic, and stable a value to divide by. */
const listStepTotals = ({ record, plan }: Pick<Rollout, 'record' | 'plan'>, name: string, kind: TotalKind) => {
  const totals: Totals[] = [];
  const stablePods = atLeastOnePod(plan.stableReplicas);
  for (const { weight, metrics } of record.steps) {
    if (weight === 0 || weight === ALL_TRAFFIC) continue;
    const { canary = null, stable = null } = metrics.find((metric) => metric.name === name) ?? {};
    if (canary === null || stable === null || stable <= 0) continue;
    const canaryPods = atLeastOnePod(plan.steps.find((step) => step.weight === weight)?.canaryReplicas);
    totals.push(toTotals(kind, { share: weight / ALL_TRAFFIC, canary, stable, canaryPods, stablePods }));
  }
  return totals;
};

/** A canary pod's share of the traffic must change by this factor to show what its requests cost. */
const MIN_LOAD_FACTOR = 1.2;

const clampToShare = (value: number): number => Math.max(0, Math.min(1, value));

/**
 * Estimates `fromRequests` at the last weight from a straight line through stable's two totals. A fall from 95 at a
 * weight of 5% to 20 at 80% is 1 for each percent of traffic. Stable's last 20% then explain all 20, which gives 1.
 */
const estimateFromStable = (first: Totals, last: Totals): number =>
  clampToShare(((first.stable - last.stable) * (1 - last.share)) / (last.share - first.share) / last.stable);

/**
 * Estimates `fromRequests` from a straight line through a canary pod's value at two loads. A pod's load is its share of
 * the traffic. The slope is the cost of requests, and the intercept the idle cost. Both are then applied to the load of
 * a stable pod. Returns null if the load has changed too little.
 */
const estimateFromCanary = (first: Totals, last: Totals): number | null => {
  const [firstLoad, lastLoad] = [first.share / first.canaryPods, last.share / last.canaryPods];
  if (Math.max(firstLoad / lastLoad, lastLoad / firstLoad) < MIN_LOAD_FACTOR) return null;
  const [firstValue, lastValue] = [first.canary / first.canaryPods, last.canary / last.canaryPods];
  const costPerLoad = (lastValue - firstValue) / (lastLoad - firstLoad);
  // A value that does not rise with the load is all idle cost.
  if (costPerLoad <= 0) return 0;
  const idleCost = Math.max(0, firstValue - costPerLoad * firstLoad);
  const requestCostOfStablePod = (costPerLoad * (1 - last.share)) / last.stablePods;
  return requestCostOfStablePod / (requestCostOfStablePod + idleCost);
};

/** Between closer weights, a drift of the traffic would change stable's value as much as the weight does. */
const MIN_SHARE_DIFFERENCE = 0.3;

/** A scale that is estimated at low weights rests on few requests, so an equal canary may exceed it by this factor. */
const ESTIMATE_MARGIN = 1.5;

/**
 * Returns an equal canary's total as a multiple of stable's. The part from requests follows the traffic, and the rest
 * the pods. With 20% of the traffic and 1 pod beside 2, that is 0.25 for `fromRequests` 1, and 0.5 for 0.
 */
const computeEqualScale = ({ share, canaryPods, stablePods }: Split, fromRequests: number): number =>
  (fromRequests * share) / (1 - share) + ((1 - fromRequests) * canaryPods) / stablePods;

const hasCounterRate = (expression: Expression | null): boolean =>
  listSubexpressions(expression).some((part) => isFunctionCall(part, ...COUNTER_FUNCTIONS));

/**
 * Returns the lower of the two estimates of `fromRequests`, because a drift of the traffic raises one and lowers the
 * other. It is 0, which means all idle cost, if the canary gives no estimate.
 */
const estimateLeastFromRequests = (first: Totals, last: Totals): number =>
  Math.min(estimateFromStable(first, last), estimateFromCanary(first, last) ?? 0);

/**
 * Returns the most that an equal canary's total may be, as a multiple of stable's. The true scale lies between those by
 * pods and by traffic. The larger one is allowed, unless the totals at a lower weight (`first`) show the mix.
 */
const computeHighestScale = (first: Totals | undefined, current: Totals, isRate: boolean): number => {
  const byPods = computeEqualScale(current, 0);
  const byTraffic = computeEqualScale(current, 1);
  // An estimate needs a rise in weight, and divides by stable's total.
  if (first === undefined || current.share <= first.share || current.stable <= 0) return Math.max(byPods, byTraffic);

  // At 80% with as many pods as stable, the scales are 1 and 4. Allowing 4 would multiply stable's idle cost too.
  if (byTraffic > byPods) {
    const areWeightsTooClose = current.share - first.share < MIN_SHARE_DIFFERENCE;
    return areWeightsTooClose ? byTraffic : computeEqualScale(current, estimateFromStable(first, current));
  }

  // At 10% with 1 pod beside 2, the scales are 0.5 and 0.11, so a lower `fromRequests` allows the canary more. A gauge
  // such as memory also grows with a pod's age, so it is scaled by pods alone.
  if (!isRate) return byPods;
  const estimatedScale = computeEqualScale(current, estimateLeastFromRequests(first, current));
  return Math.min(byPods, ESTIMATE_MARGIN * estimatedScale);
};

/**
 * Returns the lowest and highest multiple of the reference's value that an equal subject may have at the current
 * weight. Both are 1 unless the query is a total and both versions have traffic. `name` is the metric's name.
 */
export const computeReferenceScale = (
  rollout: Rollout,
  name: string,
  expression: Expression | null,
  value: number,
  referenceValue: number,
): ReferenceScale => {
  const share = rollout.traffic.desired.canary / ALL_TRAFFIC;
  const kind = classifyTotal(expression);
  if (kind === null || share === 0 || share === 1) return [1, 1];
  const canaryPods = atLeastOnePod(rollout.observation?.canary?.ready);
  const stablePods = atLeastOnePod(rollout.observation?.stable?.ready);
  const split = { share, canaryPods, stablePods };
  // The scales are computed for totals, and must be converted back if the query gives the rate of one pod.
  const conversion = kind === 'total' ? 1 : stablePods / canaryPods;
  const byPods = conversion * computeEqualScale(split, 0);
  const byTraffic = conversion * computeEqualScale(split, 1);
  const lowest = Math.min(byPods, byTraffic);
  // The updated stable is compared with the canary, so the scales are inverted.
  if (getVersionUnderTest(rollout) === 'stable') return [1 / Math.max(byPods, byTraffic), 1 / lowest];
  const [first] = listStepTotals(rollout, name, kind);
  const current = toTotals(kind, { ...split, canary: value, stable: referenceValue });
  // Under Flagger or Argo Rollouts, a query's range may reach back to the first weight, at which the canary had less.
  const firstShare = (rollout.plan.steps.find(({ weight }) => weight > 0)?.weight ?? 0) / ALL_TRAFFIC;
  const byFirstWeight = conversion * computeEqualScale({ ...split, share: firstShare }, 1);
  const lowestInRange = rollout.plan.controller === undefined ? lowest : Math.min(lowest, byFirstWeight);
  return [lowestInRange, conversion * computeHighestScale(first, current, hasCounterRate(expression))];
};

/**
 * Lists the plausible values of `fromRequests`. Without a rise in weight, a gauge is taken to be all idle cost, and a
 * rate may be either extreme. A gauge grows with a pod's age, so the canary gives no estimate for it.
 */
const listRequestShareEstimates = (first: Totals, last: Totals, isGauge: boolean): readonly number[] => {
  if (last.share <= first.share) return isGauge ? [0] : [0, 1];
  const fromStable = estimateFromStable(first, last);
  const fromCanary = isGauge ? null : estimateFromCanary(first, last);
  return fromCanary === null ? [fromStable] : [fromStable, fromCanary];
};

/** Guesses whether a query in a vendor's language is a sum that is not divided by another sum. */
const looksLikeTotal = (query: string): boolean => /\bsum/i.test(query) && !/\/\s*\(*\s*sum/i.test(query);

/**
 * True if a total's last measurement would breach `max-increase` under the strictest plausible scale. The verdict uses
 * a lenient scale, and none for a vendor's query, so the report warns that such a pass is in doubt.
 */
export const isTotalInDoubt = (rollout: Rollout, spec: PlannedQuery): boolean => {
  if (spec.maxIncrease === null || spec.isSameForBothVersions) return false;
  const expression = isPromqlMetric(spec) ? parsePromql(spec.query) : null;
  // A query that cannot be parsed, such as a vendor's, is classified by its text, and may be a rate.
  const isParsed = expression !== null;
  const kind = !isParsed && looksLikeTotal(spec.query) ? 'total' : classifyTotal(expression);
  if (kind === null) return false;
  const steps = listStepTotals(rollout, spec.name, kind);
  const [first, last] = [steps[0], steps.at(-1)];
  if (first === undefined || last === undefined) return false;

  const isGauge = isParsed && !hasCounterRate(expression);
  const estimates = listRequestShareEstimates(first, last, isGauge);
  const strictestScale = Math.min(...estimates.map((fromRequests) => computeEqualScale(last, fromRequests)));
  return last.canary > last.stable * strictestScale * (1 + spec.maxIncrease);
};
