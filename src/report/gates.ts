// Reports a `query` metric that failed, or that could not stop a bad version as it is written.

import type { MetricState } from '../base/model/metric.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import type { PlannedMetric } from '../base/model/planned-metric.ts';
import { findQueryGate, isComparedWithStable } from '../base/model/planned-metric.ts';
import { computeQueryValue, formatQueryValue, getQueryScope } from '../base/model/query-value.ts';
import { getReportedRouteCounts } from '../base/model/reported-counts.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isTotalInDoubt } from '../core/rollout/status.ts';
import { type InlineText, inlineCode, inlineText, joinInline } from './inline.ts';
import { findMetric, findStepMetric, getLatestStepRecord } from './subject.ts';

const FLAW_TEXTS = { 'cannot-fail': 'cannot fail', 'reads-only-stable': 'reads only stable' } as const;

const findGateWeakness = (spec: PlannedMetric, measuredState: MetricState | undefined): string | null => {
  const flaw = findQueryGate(spec)?.flaw;
  if (flaw !== undefined) return FLAW_TEXTS[flaw.kind];
  return measuredState && getQueryScope(spec, measuredState) === 'without-canary' ? 'does not read the canary' : null;
};

/** Failed measurements that were tolerated can add up to a release that is beyond its threshold. */
const describeToleratedBreach = (rollout: Rollout, name: string): InlineText | null => {
  const { spec, state } = findMetric(rollout, name);
  const gate = spec === undefined || spec.kind === 'measured' || spec.judge === 'comparison' ? undefined : spec.gate;
  const counts = state && getReportedRouteCounts(state);
  if (!isPromotedOrPassed(rollout.phase)) return null;
  if (gate === undefined || gate.isServiceWide || counts === undefined) {
    // Such a query has no value for the whole release, and each step shows only the value with which it passed.
    const count = state?.failedInRollout ?? 0;
    return count === 0
      ? null
      : inlineText`${inlineCode(name)} was beyond its threshold ${count === 1 ? 'once' : `${count} times`}`;
  }
  const value = computeQueryValue(gate.formula, counts.canary);
  if (value === null || (value <= (gate.max ?? value) && value >= (gate.min ?? value))) return null;
  return inlineText`${inlineCode(name)} was ${formatQueryValue(gate, value)} overall, beyond its threshold`;
};

/** Returns clauses for the headline. A plan has no `rollout`. */
export const describeWeakGates = (
  { metrics, analysis }: Pick<Plan, 'metrics' | 'analysis'>,
  rollout?: Rollout,
): readonly InlineText[] => {
  if (analysis.mode === 'dry-run') return [];
  const compared: InlineText[] = [];
  const clauses: InlineText[] = [];
  for (const spec of metrics.filter(({ dryRun }) => !dryRun)) {
    const breach = rollout && describeToleratedBreach(rollout, spec.name);
    if (breach) clauses.push(breach);
    if (rollout && isPromotedOrPassed(rollout.phase) && spec.kind === 'measured' && isTotalInDoubt(rollout, spec))
      clauses.push(
        inlineText`${inlineCode(spec.name)} may exceed its limit, which a total cannot show at these weights`,
      );
    const isMeasured = rollout?.record.steps.some((step) => findStepMetric(step, spec.name)?.stable != null);
    const weakness = findGateWeakness(spec, rollout && isMeasured ? findMetric(rollout, spec.name).state : undefined);
    if (weakness !== null)
      (isComparedWithStable(spec) ? compared : clauses).push(inlineText`${inlineCode(spec.name)} ${weakness}`);
  }
  const verb = rollout?.record.finishedAt == null ? 'are' : 'were';
  if (compared.length > 0)
    clauses.push(inlineText`${joinInline(compared, ' and ')}, so canary and stable ${verb} compared`);
  return clauses;
};

/** Returns a clause for the headline, or null if the metric has no thresholds or failed its comparison with stable. */
export const describeThresholdFailure = (rollout: Rollout, name: string): InlineText | null => {
  const { spec, state } = findMetric(rollout, name);
  const gate = findQueryGate(spec);
  if (spec === undefined || gate === null) return null;
  const step = findStepMetric(getLatestStepRecord(rollout), name);
  // After a failure at full load, the last step has the values with which it passed.
  const failed = step?.verdict === 'failed' ? step : null;
  const evidenceScore = failed === null ? state?.verdict.evidenceScore : failed.odds;
  if (isComparedWithStable(spec) && (evidenceScore != null || gate.flaw?.kind === 'cannot-fail')) return null;

  const value = failed?.[getQueryScope(spec, state) === 'per-version' ? 'canary' : 'stable'] ?? Number.NaN;
  const limit = Math.min(gate.max ?? Infinity, Math.max(gate.min ?? -Infinity, value));
  const [valueText, limitText] = [formatQueryValue(gate, value), formatQueryValue(gate, limit)];
  if (valueText === limitText) return inlineText`${inlineCode(name)} is outside its threshold`;
  return inlineText`${inlineCode(name)} is ${valueText}, ${value > limit ? 'above' : 'below'} its threshold of ${limitText}`;
};
