// Builds the first line of a plan, which names the plan's most serious weakness.

import type { RollbackCause, RollbackRisk } from '../base/findings/finding.ts';
import { getRollbackRisk } from '../base/findings/rollback-risk.ts';
import type { PlanDetails, RunOutcome } from '../base/model/outcome.ts';
import { formatDuration } from '../base/util/format.ts';
import { findForecastBlindSpot, getShownForecast, hasBacktestFailed } from './forecast.ts';
import { describeWeakGates } from './gates.ts';
import { type InlineText, inlineText, joinInline } from './inline.ts';
import { mergeRepeatedFindings } from './rejected.ts';
import { formatSubjectName } from './subject.ts';
import { formatOldAndNewVersion } from './versions.ts';

/** Returns a clause that says why a canary that fails every request might be promoted, or null if it would not be. */
const findBlindSpot = (details: PlanDetails): string | null => {
  const { plan } = details;
  if (plan.controller !== undefined) return null;
  const { mode, logs } = plan.analysis;
  const hasChecks = (plan.smokeTests?.length ?? 0) + (plan.workflows?.length ?? 0) > 0;
  const undetected = hasChecks ? 'only its checks can detect a total failure' : 'it cannot detect a total failure';
  if (mode === 'dry-run') return 'its analysis is a dry run, which would not stop a total failure';
  if (plan.load === undefined && logs?.dryRun !== false) {
    const decidingMetrics = plan.metrics.filter((metric) => !metric.dryRun);
    if (plan.metrics.length === 0 && logs === undefined) return `${undetected}: no metrics are analysed`;
    if (decidingMetrics.length === 0) return `${undetected}: every metric is a dry run`;
    if (decidingMetrics.every(({ kind }) => kind === 'latency')) return `${undetected}: no metric counts errors`;
  }
  const hasOnlyLogs = plan.metrics.length === 0 && plan.load === undefined && !hasChecks;
  if (hasOnlyLogs && plan.target.service !== null)
    return 'it detects a failure only if the canary gets requests and logs errors';
  return findForecastBlindSpot(plan, getShownForecast(details));
};

const describeWeaknesses = (details: PlanDetails): InlineText | null => {
  const clauses = [...describeWeakGates(details.plan)];
  const blindSpot = findBlindSpot(details);
  if (blindSpot !== null) clauses.push(inlineText`${blindSpot}`);
  return clauses.length === 0 ? null : joinInline(clauses, '; ');
};

/** Returns the plan's most important warning as a clause for the headline, or null if there is none. */
const findMainPlanWarning = (details: PlanDetails): InlineText | null => {
  const weaknesses = describeWeaknesses(details);
  if (weaknesses !== null) return inlineText`but ${weaknesses}`;
  if (hasBacktestFailed(details.forecast)) return inlineText`but the backtest shows too many false positives`;
  const findings = details.findings.filter(({ severity }) => severity === 'warning');
  const count = mergeRepeatedFindings(findings).length;
  if (count === 0) return null;
  return inlineText`with ${count} ${count === 1 ? 'warning' : 'warnings'}`;
};

const RISK_TEXTS: Readonly<Record<RollbackCause, string>> = {
  'no-users': 'stable has no users',
  'too-little-traffic': 'too little user traffic to analyse it',
  'open-connections': 'gRPC clients keep their connections to stable',
  'pods-do-not-start': 'its pods cannot become ready',
  'no-nodes': 'the nodes have no room for its pods',
  'no-series': 'a metric would have no data for it',
  metric: 'stable already fails a metric',
  image: 'an image looks like a mistake',
  check: 'stable does not pass a check',
};

/**
 * Finds the rollback that a pre-flight warning predicts, preferring a certain rollback to a possible one. A rollback
 * that a metric might cause is ignored if all metrics are in dry-run mode.
 */
const findPredictedRollback = ({ plan, findings }: PlanDetails): RollbackRisk | null => {
  const decidingMetrics = plan.analysis.mode === 'dry-run' ? [] : plan.metrics.filter(({ dryRun }) => !dryRun);
  const risks = findings
    .flatMap((finding) => getRollbackRisk(finding) ?? [])
    .filter(
      ({ cause, isCertain }) =>
        isCertain || decidingMetrics.length > 0 || !['metric', 'no-series', 'open-connections'].includes(cause),
    );
  return risks.find(({ isCertain }) => isCertain) ?? risks[0] ?? null;
};

export const buildPlanHeadline = ({ details }: RunOutcome & { readonly kind: 'planned' }): InlineText => {
  const { plan, minDurationMs } = details;
  const deployment = formatSubjectName(plan.target.deployment, plan.run.cluster);
  const subject = inlineText`${deployment}: plan for ${formatOldAndNewVersion(plan).newVersion}`;
  const risk = findPredictedRollback(details);
  if (risk?.isCertain) return inlineText`⚠️ ${subject}: the release would be rolled back: ${RISK_TEXTS[risk.cause]}`;
  if (risk !== null) {
    const weaknesses = describeWeaknesses(details);
    const suffix = weaknesses === null ? '' : inlineText` · ${weaknesses}`;
    return inlineText`⚠️ ${subject}: the release may be rolled back: ${RISK_TEXTS[risk.cause]}${suffix}`;
  }
  const warning = findMainPlanWarning(details);
  const [icon, warningSuffix] = warning === null ? ['🟢', ''] : ['⚠️', inlineText`, ${warning}`];
  const steps = plan.steps.length === 1 ? '1 step' : `${plan.steps.length} steps`;
  return inlineText`${icon} ${subject} passed pre-flight${warningSuffix} · ${steps}, at least ${formatDuration(minDurationMs)}`;
};

/** In a release of several Deployments, the headline describes the plan that most needs attention. */
export const selectRiskiestPlan = (details: PlanDetails): PlanDetails => {
  const { members = [], minDurationMs } = details;
  const member =
    members.find(findPredictedRollback) ?? members.find(describeWeaknesses) ?? members.find(findMainPlanWarning);
  return member === undefined ? details : { ...member, members, minDurationMs };
};
