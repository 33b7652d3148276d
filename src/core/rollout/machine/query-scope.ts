// Learns from the canary's first series whether a query that is the same for both versions reads them.

import { toStoredWarning } from '../../../base/findings/finding.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedMetric, PlannedQuery } from '../../../base/model/planned-metric.ts';
import { describeQueryFlaw } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { type Sample, toScopeSampleName } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateMetrics, withWarnings } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  createMetricState,
  isLowTrafficStep,
  listAnalysedBounds,
  markMetricWithoutData,
} from '../../analysis/samples.ts';

/** Notes the queries that read the canary, and replaces the recognised ones with their counters. */
export const recordQueryScopes = (before: Rollout, samples: readonly Sample[]): Rollout => {
  let rollout = before;
  for (const [index, spec] of before.plan.metrics.entries()) {
    const sample = samples.find(({ metric }) => metric === toScopeSampleName(spec.name));
    if (spec.kind !== 'measured' || sample?.kind !== 'value') continue;
    const readsCanary = sample.value > 0;
    const replacement = readsCanary && spec.flaw === undefined ? toServiceWideReplacement(spec) : spec.replacement;
    if (replacement !== undefined && hasStageFlag(rollout.stage, 'holdsStep'))
      rollout = replaceMetric(rollout, index, replacement);
    else if (readsCanary) rollout = updateMetrics(rollout, [spec.name], (metric) => ({ ...metric, readsCanary }));
    else if (spec.isSharedValue) {
      // The canary has series of its own, which the query leaves out.
      const { isSharedValue: _, ...unshared } = spec;
      rollout = { ...rollout, plan: { ...rollout.plan, metrics: rollout.plan.metrics.with(index, unshared) } };
    }
  }
  return rollout;
};

const toServiceWideReplacement = ({ replacement, readsOnlyOwnPods }: PlannedQuery): PlannedMetric | undefined => {
  if (replacement === undefined || replacement.judge === 'comparison' || !readsOnlyOwnPods) return undefined;
  const { flaw: _, ...gate } = replacement.gate;
  return { ...replacement, judge: 'thresholds', gate: { ...gate, isServiceWide: true } };
};

const replaceMetric = (rollout: Rollout, index: number, spec: PlannedMetric): Rollout => {
  const plan = { ...rollout.plan, metrics: rollout.plan.metrics.with(index, spec) };
  const replaced = updateMetrics({ ...rollout, plan }, [spec.name], () =>
    createMetricState(spec.name, listAnalysedBounds(spec, plan.analysis)),
  );
  const flaw = describeQueryFlaw(spec);
  return flaw === null
    ? replaced
    : withWarnings(replaced, toStoredWarning(`${flaw.message} ${flaw.advice}`, flaw.snippet));
};

/**
 * True if a query counts the requests of stable's pods, and the canary should have such series by now. A canary that
 * hangs has none, and must not pass on stable's value.
 */
export const isAwaitingQueryScope = (rollout: Rollout, spec: PlannedMetric, metric: MetricState): boolean => {
  const { stage, step, plan, traffic } = rollout;
  if (spec.kind !== 'measured' || spec.replacement?.signals?.podLabel == null || metric.readsCanary) return false;
  if (spec.replacement.onNoData === 'ignore') return false;
  if (!hasStageFlag(stage, 'holdsStep') || traffic.desired.canary === 0) return false;
  return step === plan.steps.length - 1 || !isLowTrafficStep(rollout, metric);
};

const SCOPE_QUERY_INTERVAL_MS: Ms = 2_000;

/** Records a poll that only asked for the scope. The canary's series are not missing until it can have been scraped. */
export const recordScopePoll = (rollout: Rollout, metric: MetricState, now: Ms): MetricState => {
  const { stage, plan } = rollout;
  const waiting = { ...metric, nextQueryAt: now + SCOPE_QUERY_INTERVAL_MS };
  const isOverdue = !metric.readsCanary && now - (stage.verifiedAt ?? now) >= plan.timings.minWindowMs;
  return isOverdue ? markMetricWithoutData(rollout, waiting, 'no data from the canary', now) : waiting;
};
