import type { RollbackCause, RollbackRisk } from '../findings/finding.ts';
import { rollbackRiskOf } from '../findings/rollback-risk.ts';
import type { Outcome, PlanDetails } from '../rollout/model/outcome.ts';
import { formatDuration } from '../util/format.ts';
import { type Inline, say } from './inline.ts';
import { deploymentIn, versions } from './subject.ts';

/** The first thing that somebody should see to before the release; null: nothing. */
const planWarning = ({ plan, foresight, findings }: PlanDetails): string | null => {
  const { placebo = null, metrics = [] } = foresight ?? {};
  const deciding = metrics.filter(({ dryRun }) => !dryRun);
  if (plan.metrics.length === 0 && !plan.engine) return 'but nothing judges it beyond the readiness of its pods';
  if (placebo?.kind === 'replayed' && 30 * placebo.rolledBack > placebo.releases)
    return 'but good releases would be rolled back by chance';
  if (deciding.length > 0 && deciding.every((metric) => metric.kind === 'known' && metric.cost === null))
    return 'but not even a total failure would be noticed';
  const warnings = findings.filter(({ severity }) => severity === 'warning').length;
  return warnings === 0 ? null : `with ${warnings === 1 ? '1 warning' : `${warnings} warnings`}`;
};

const CAUSES: Readonly<Record<RollbackCause, string>> = {
  'too-little-traffic': 'too little user traffic to analyse it',
  'pods-do-not-start': 'its pods cannot become ready',
  'no-nodes': 'the nodes have no room for its pods',
  'no-series': 'a metric would have no data for it',
  metric: 'stable already fails a metric',
  image: 'an image looks like a mistake',
  check: 'stable does not pass a check',
};

/** The most certain rollback that a warning predicts. Metrics that only report roll nothing back. */
const predictedRollback = ({ plan, findings }: PlanDetails): RollbackRisk | null => {
  const deciding = plan.judgement.mode === 'dry-run' ? [] : plan.metrics.filter(({ dryRun }) => !dryRun);
  const risks = findings
    .flatMap((finding) => rollbackRiskOf(finding) ?? [])
    .filter(
      ({ cause, isCertain }) => isCertain || deciding.length > 0 || (cause !== 'metric' && cause !== 'no-series'),
    );
  return risks.find(({ isCertain }) => isCertain) ?? risks[0] ?? null;
};

export const plannedLine = (outcome: Outcome & { readonly kind: 'planned' }): Inline => {
  const { plan, durationMs } = outcome.details;
  const steps = plan.steps.length === 1 ? '1 step' : `${plan.steps.length} steps`;
  const { to } = versions(plan);
  const deployment = deploymentIn(plan.target.deployment, plan.run.cluster);
  const risk = predictedRollback(outcome.details);
  if (risk !== null)
    return say`⚠️ ${deployment}: plan: ${to} ${risk.isCertain ? 'would' : 'may'} be rolled back: ${CAUSES[risk.cause]}; nothing was written`;
  const warning = planWarning(outcome.details);
  const [sign, but] = warning === null ? ['🟢', ''] : ['⚠️', `, ${warning}`];
  return say`${sign} ${deployment}: plan: ${to} can be released${but}: ${steps}, at least ${formatDuration(durationMs)}; nothing was written`;
};
