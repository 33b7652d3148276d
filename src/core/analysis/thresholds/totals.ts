// A total such as `sum(rate(cpu[1m]))` follows a version's share of the traffic or of the pods, so two equal versions
// have different values. A relative threshold must allow for that.

import type { Rollout } from '../../../base/model/rollout.ts';
import { toLinearForm, toUnguardedLinearForm } from '../../../base/promql/arithmetic.ts';
import { type Expression, isFunctionCall, listSubexpressions } from '../../../base/promql/expression.ts';
import { COUNTER_FUNCTIONS } from '../../../base/promql/ranges.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';

/** The least and the most that an equal version's value may be, as a multiple of the other version's. */
export type ReferenceScale = readonly [lowest: number, highest: number];

const isPlainSeries = (part: Expression): boolean =>
  part.kind === 'selector' || part.kind === 'range' || isFunctionCall(part, 'sum', ...COUNTER_FUNCTIONS);

/** Says whether a query's value is the total of a version's pods, or a rate of one pod. Returns null for any other. */
export const classifyTotal = (expression: Expression | null): 'total' | 'rate-per-pod' | null => {
  if (expression === null) return null;
  const { offset, operand } = toUnguardedLinearForm(expression);
  const parts = operand.args.flatMap((argument) => listSubexpressions(toLinearForm(argument).operand));
  if (offset !== 0 || !parts.every(isPlainSeries)) return null;
  if (isFunctionCall(operand, 'sum')) return 'total';
  return isFunctionCall(operand, 'avg', 'max', 'min') && parts.some(({ kind }) => kind === 'range')
    ? 'rate-per-pod'
    : null;
};

/** Between closer weights, a drift of the traffic would change stable's value as much as the weight does. */
const MIN_WEIGHT_DIFFERENCE: BasisPoints = 3_000;

/**
 * Estimates which share of stable's value comes from its requests, by how far it has fallen since the first step.
 * Returns null if that is not known yet.
 */
const estimateShareFromRequests = ({ record, traffic }: Rollout, name: string, stableValue: number): number | null => {
  const first = record.steps.find(({ weight }) => weight > 0);
  const firstValue = first?.metrics.find((metric) => metric.name === name)?.stable ?? null;
  const difference = traffic.desired.canary - (first?.weight ?? 0);
  if (firstValue === null || stableValue <= 0 || difference < MIN_WEIGHT_DIFFERENCE) return null;
  const fromRequests = ((firstValue - stableValue) * (ALL_TRAFFIC - traffic.desired.canary)) / difference;
  return Math.max(0, Math.min(1, fromRequests / stableValue));
};

/** Returns how an equal version's value relates to the other version's at the current weight. */
export const computeReferenceScale = (
  rollout: Rollout,
  name: string,
  expression: Expression | null,
  referenceValue: number,
): ReferenceScale => {
  const { traffic, observation } = rollout;
  const { canary: weight } = traffic.desired;
  const kind = classifyTotal(expression);
  if (kind === null || weight === 0 || weight === ALL_TRAFFIC) return [1, 1];
  const podRatio = (observation?.canary?.ready || 1) / (observation?.stable?.ready || 1);
  const byPods = kind === 'total' ? podRatio : 1;
  const byTraffic = (byPods / podRatio) * (weight / (ALL_TRAFFIC - weight));
  const [lowest, highest] = [Math.min(byPods, byTraffic), Math.max(byPods, byTraffic)];
  if (getVersionUnderTest(rollout) === 'stable') return [1 / highest, 1 / lowest];
  // At a high weight, scaling all of stable's value by the traffic would multiply its idle cost too.
  const share = byTraffic > byPods ? estimateShareFromRequests(rollout, name, referenceValue) : null;
  return [lowest, share === null ? highest : share * byTraffic + (1 - share) * byPods];
};
