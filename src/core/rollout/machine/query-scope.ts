// Learns from the canary's first series whether a query that is the same for both versions reads them.

import type { MetricState } from '../../../base/model/metric.ts';
import type { MetricSpec } from '../../../base/model/metric-spec.ts';
import { describeQueryFlaw } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { type Sample, toScopeSampleName } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { createMetricState, isLowTrafficStep, listAnalysedBounds } from '../../analysis/samples.ts';

/** Notes the queries that read the canary, and replaces each recognised one that leaves it out. */
export const recordQueryScopes = (before: Rollout, samples: readonly Sample[]): Rollout => {
  let rollout = before;
  for (const [index, spec] of before.plan.metrics.entries()) {
    const sample = samples.find(({ metric }) => metric === toScopeSampleName(spec.name));
    if (spec.kind !== 'measured' || sample?.kind !== 'value') continue;
    const { replacement } = spec;
    if (sample.value > 0) rollout = updateMetric(rollout, spec.name, (metric) => ({ ...metric, readsCanary: true }));
    else if (replacement !== undefined && hasStageFlag(rollout.stage, 'holdsStep'))
      rollout = replaceMetric(rollout, index, replacement);
  }
  return rollout;
};

const updateMetric = (rollout: Rollout, name: string, change: (metric: MetricState) => MetricState): Rollout => {
  const metrics = rollout.analysis.metrics.map((metric) => (metric.name === name ? change(metric) : metric));
  return updateRollout(rollout, { analysis: { metrics } });
};

const replaceMetric = (rollout: Rollout, index: number, spec: MetricSpec): Rollout => {
  const plan = { ...rollout.plan, metrics: rollout.plan.metrics.with(index, spec) };
  const replaced = updateMetric({ ...rollout, plan }, spec.name, () =>
    createMetricState(spec.name, listAnalysedBounds(spec, plan.analysis)),
  );
  const flaw = describeQueryFlaw(spec);
  return flaw === null ? replaced : withWarnings(replaced, `${flaw.message} ${flaw.advice}`);
};

/**
 * True if a query counts the requests of stable's pods, and the canary should have such series by now. A canary that
 * hangs has none, and must not pass on stable's value.
 */
export const isAwaitingQueryScope = (rollout: Rollout, spec: MetricSpec, metric: MetricState): boolean => {
  const { stage, step, plan, traffic } = rollout;
  if (spec.kind !== 'measured' || spec.replacement?.signals?.podLabel == null || metric.readsCanary) return false;
  if (!hasStageFlag(stage, 'holdsStep') || traffic.desired.canary === 0) return false;
  return step === plan.steps.length - 1 || !isLowTrafficStep(rollout, metric);
};
