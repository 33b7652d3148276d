// A total such as `sum(rate(cpu[1m]))` follows a version's share of the traffic or of the pods, so two equal versions
// have different values. A relative threshold must allow for that.

import { hasRelativeThreshold, type MeasuredSpec } from '../../../base/model/metric-spec.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { toLinearForm, toUnguardedLinearForm } from '../../../base/promql/arithmetic.ts';
import { type Expression, isFunctionCall, listSubexpressions } from '../../../base/promql/expression.ts';
import { COUNTER_FUNCTIONS } from '../../../base/promql/ranges.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { parseMetricPromql } from './query-range.ts';
import type { ReferenceScale } from './threshold.ts';

const isPlainSeries = (part: Expression): boolean =>
  part.kind === 'selector' || part.kind === 'range' || isFunctionCall(part, 'sum', ...COUNTER_FUNCTIONS);

/** Returns how an equal version's value relates to the other version's at the current weight. */
export const computeReferenceScale = (rollout: Rollout, spec: MeasuredSpec): ReferenceScale => {
  const { traffic, observation } = rollout;
  const expression = hasRelativeThreshold(spec) && !spec.isSameForBothVersions ? parseMetricPromql(spec) : null;
  const { canary: weight } = traffic.desired;
  if (expression === null || weight === 0 || weight === ALL_TRAFFIC) return [1, 1];
  const { offset, operand } = toUnguardedLinearForm(expression);
  const parts = operand.args.flatMap((argument) => listSubexpressions(toLinearForm(argument).operand));
  const isTotal = isFunctionCall(operand, 'sum');
  const isRatePerPod = isFunctionCall(operand, 'avg', 'max', 'min') && parts.some(({ kind }) => kind === 'range');
  if (offset !== 0 || !parts.every(isPlainSeries) || !(isTotal || isRatePerPod)) return [1, 1];

  const podRatio = (observation?.canary?.ready || 1) / (observation?.stable?.ready || 1);
  const scales = [weight / (ALL_TRAFFIC - weight), podRatio]
    .map((ratio) => (isTotal ? ratio : ratio / podRatio))
    .map((ratio) => (getVersionUnderTest(rollout) === 'canary' ? ratio : 1 / ratio));
  return [Math.min(...scales), Math.max(...scales)];
};
