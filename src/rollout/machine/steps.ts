import { compareMeanLatency, getMsPerHistogramUnit, hasOnlyMeanLatency } from '../../analysis/comparison/slowdown.ts';
import { getOtherVersion, getVersionUnderTest } from '../../analysis/metric-state.ts';
import type { MetricState, Rollout, StepMetric, StepRecord } from '../../model/rollout.ts';
import { hasStageFlag } from '../../model/stage-flags.ts';
import type { VerificationLevel } from '../../model/traffic.ts';
import type { Ms, VersionRole } from '../../util/units.ts';
import { listLogsStepMetrics } from './logs.ts';
import { computeObservedShare } from './observed-share.ts';

/** Updates the running step's record, which the report shows. Any verdict other than `running` closes the record. */
export const updateStepRecord = (rollout: Rollout, now: Ms, verdict: StepRecord['verdict'] = 'running'): Rollout => {
  const record = rollout.steps.at(-1);
  if (record === undefined || record.endedAt !== null || getVersionUnderTest(rollout) === 'stable') return rollout;
  // During a recheck, the record keeps the numbers from when the canary had its weight.
  if (hasStageFlag(rollout.stage, 'isRecheck')) {
    const endedAt = verdict === 'running' ? null : now;
    return { ...rollout, steps: [...rollout.steps.slice(0, -1), { ...record, verdict, endedAt }] };
  }
  // The canary's traffic share is not recorded while requests are mirrored, because those copies are not a share of the
  // users' traffic.
  const share = rollout.traffic.wanted.mirror > 0 ? null : computeObservedShare(rollout);
  const updatedRecord: StepRecord = {
    ...record,
    verifiedAt: record.verifiedAt ?? rollout.stage.verifiedAt,
    heldMs: hasStageFlag(rollout.stage, 'holdsStep') ? rollout.stage.heldMs : record.heldMs,
    verification: share !== null && record.verifiedAt !== null ? 'V3' : getStepVerificationLevel(rollout, record),
    observedShare: share?.share ?? null,
    verdict,
    endedAt: verdict === 'running' ? null : now,
    metrics: [...rollout.metrics.map((metric) => toStepMetric(rollout, metric)), ...listLogsStepMetrics(rollout)],
  };
  return { ...rollout, steps: [...rollout.steps.slice(0, -1), updatedRecord] };
};

/**
 * True for a step that ended without a verdict from any metric, as with too little traffic or `on-no-data: ignore`. Its
 * saved verdict is `passed`, because the rollout continued, but no report may show it as passed. A step with `load`
 * counts as analysed.
 */
export const hasStepPassedWithoutData = ({ load }: Rollout, { verdict, metrics }: StepRecord): boolean =>
  verdict === 'passed' && load?.answeredAt == null && metrics.length > 0 && !metrics.some(hasConclusiveVerdict);

const hasConclusiveVerdict = ({ verdict, requests }: StepMetric): boolean =>
  verdict !== 'pending' && verdict !== 'ignored' && requests?.canary !== 0;

const getStepVerificationLevel = (rollout: Rollout, record: StepRecord): VerificationLevel | null =>
  rollout.stage.verifiedAt === null ? record.verification : rollout.traffic.rung;

export const toStepMetric = (rollout: Rollout, metric: MetricState): StepMetric => {
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  const common = {
    name: metric.name,
    verdict: metric.verdict.kind,
    odds: metric.verdict.odds,
    explanation: metric.verdict.explanation,
  };
  if (spec === undefined || spec.kind === 'measured') {
    return {
      ...common,
      canary: metric.value.canary,
      stable: metric.value.stable,
      unit: spec?.unit ?? null,
      requests: null,
      failures: null,
    };
  }
  if (spec.kind === 'latency' && hasOnlyMeanLatency(spec, metric)) {
    const means = compareMeanLatency(metric.latency?.recent ?? {});
    const unitMs = getMsPerHistogramUnit(spec);
    const values = means && {
      [metric.subject]: means.subject * (unitMs ?? 1),
      [getOtherVersion(metric.subject)]: means.reference * (unitMs ?? 1),
    };
    const unit = unitMs === null ? spec.unit : 'ms';
    return { ...common, canary: null, stable: null, ...values, unit, requests: null, failures: null };
  }
  const { canary, stable } = metric.step;
  const computeFailureRatio = (version: VersionRole): number | null =>
    metric.step[version].requests === 0
      ? null
      : Math.min(1, metric.step[version].failures / metric.step[version].requests);
  return {
    ...common,
    canary: computeFailureRatio('canary'),
    stable: computeFailureRatio('stable'),
    unit: null,
    requests: { canary: canary.requests, stable: stable.requests },
    failures: { canary: canary.failures, stable: stable.failures },
  };
};
