import type { ControllerStep } from '../../../base/model/controller.ts';
import { getMetricLabel } from '../../../base/model/metric-label.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { SampleRequest } from '../../../base/model/sample.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { computeFirstQueryDelay } from '../../../core/analysis/timing.ts';
import { checkOomKill, checkPodAnalysis, findMetricFailure } from '../../../core/rollout/watch.ts';

/** True if the weight gives both versions a random share of users, so that they can be compared. */
export const hasSplitTraffic = ({ weight }: Pick<ControllerStep, 'weight'>): boolean =>
  weight > 0 && weight < ALL_TRAFFIC;

const isAtAnalysedStep = ({ controllerState, plan, step }: Rollout): boolean =>
  controllerState?.status.phase === 'stepping' && hasSplitTraffic(plan.steps[step] ?? { weight: 0 });

/**
 * Returns the metrics to sample now, or null if none is due. `isFinalSample` reads the counters once more, to count the
 * failed requests for the report.
 */
export const buildDueSampleRequest = (rollout: Rollout, now: Ms, isFinalSample = false): SampleRequest | null => {
  const { plan, step, record, stage } = rollout;
  if (!isAtAnalysedStep(rollout) && !isFinalSample) return null;
  // A query's time window never starts before the canary first got traffic. It may span several steps, because Flagger
  // and Argo Rollouts may end a step before a full window has passed.
  const trafficDurationMs = now - (record.steps.find(hasSplitTraffic)?.startedAt ?? now);
  const dueMetrics = rollout.analysis.metrics.filter(({ name, nextQueryAt, sampledAt }) => {
    const spec = plan.metrics.find((metric) => metric.name === name);
    if (isFinalSample) return spec?.kind === 'counted' && sampledAt !== null;
    return (
      nextQueryAt <= now &&
      (spec?.kind !== 'measured' || trafficDurationMs >= computeFirstQueryDelay(plan, 0, spec.query))
    );
  });
  if (dueMetrics.length === 0) return null;
  const { minWindowMs } = plan.timings;
  return {
    metrics: dueMetrics.map(({ name }) => name),
    windowMs: Math.min(trafficDurationMs, Math.max(plan.steps[step]?.intervalMs ?? 0, minWindowMs)),
    from: Math.min(...dueMetrics.map(({ sampledAt }) => sampledAt ?? stage.since)) - minWindowMs,
  };
};

/**
 * Returns the reason to abort a Flagger or Argo Rollouts release, or null if this action's metrics and pod checks find
 * no problem. Checks that are due at the end of a step are skipped, because the controller decides when a step ends.
 */
export const findAbortReason = (rollout: Rollout, now: Ms): Reason | null => {
  if (!isAtAnalysedStep(rollout)) return null;
  return (
    checkOomKill(rollout) ??
    findMetricFailure({ ...rollout, stage: { ...rollout.stage, heldMs: -1 } }, now) ??
    checkPodAnalysis(rollout)
  );
};

/**
 * Returns a warning for each of the action's own metrics that never had enough data for a verdict. Flagger and Argo
 * Rollouts promote without waiting for these metrics, so without the warning they would appear to have passed.
 */
export const describeUnanalysedMetrics = ({ plan, record }: Rollout): readonly string[] =>
  plan.metrics
    .filter(
      ({ name }) =>
        !record.steps.some(
          ({ metrics }) => (metrics.find((metric) => metric.name === name)?.verdict ?? 'pending') !== 'pending',
        ),
    )
    .map(
      ({ name }) =>
        `The release was promoted before metric "${getMetricLabel(plan.metrics, name)}" had enough data for an analysis`,
    );
