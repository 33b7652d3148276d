import type { CountsByVersion, RequestCounts } from '../../../base/model/evidence.ts';
import { hasLogsPreset } from '../../../base/model/logs.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../base/model/planned-metric.ts';
import { isMetricInUse, scaleStatistic } from '../../../base/model/query-value.ts';
import type { RouteCounts } from '../../../base/model/readings.ts';
import { toReportedCounts, toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import type { Rollout, StepMetric, StepRecord } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { VerificationLevel } from '../../../base/model/traffic.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { formatTime } from '../../../base/util/format.ts';
import { getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import {
  compareMeanLatency,
  countLatencyOutliers,
  formatLatencyQuantile,
  formatMeanLatency,
  getMsPerHistogramUnit,
  hasOnlyMeanLatency,
  mayBeOnlyProbeLatency,
} from '../../analysis/figures.ts';
import { getLastRecheckEnd } from '../../analysis/recheck.ts';
import {
  addRequestCounts,
  computeFailureRatio,
  getVersionUnderTest,
  sanitiseCounts,
  subtractUserCounts,
} from '../../analysis/samples.ts';
import { listLogsStepMetrics } from './logs.ts';
import { computeObservedShare, estimateTrafficShare } from './observed-share.ts';

/** Updates the running step's record, which the report shows. Any verdict other than `running` closes the record. */
export const updateStepRecord = (rollout: Rollout, now: Ms, verdict: StepRecord['verdict'] = 'running'): Rollout => {
  const record = rollout.record.steps.at(-1);
  if (record === undefined || record.endedAt !== null || getVersionUnderTest(rollout) === 'stable') return rollout;
  // During a recheck, the record keeps the numbers from when the canary had its weight.
  if (hasStageFlag(rollout.stage, 'isRecheck')) {
    const endedAt = verdict === 'running' ? null : now;
    return updateRollout(rollout, {
      record: { steps: [...rollout.record.steps.slice(0, -1), { ...record, verdict, endedAt }] },
    });
  }
  // The canary's traffic share is not recorded while requests are mirrored, because those copies are not a share of the
  // users' traffic.
  const isMirrored = rollout.traffic.desired.mirror > 0;
  // A canary that served nothing does not confirm its weight.
  const isSeenInMetrics = !isMirrored && record.verifiedAt !== null && (estimateTrafficShare(rollout)?.share ?? 0) > 0;
  // After a resume or a recheck, a step keeps its earlier share until it has measured a new one.
  const earlierShare = rollout.stage.verifiedAt === record.verifiedAt ? null : record.observedShare;
  const updatedRecord: StepRecord = {
    ...record,
    heldMs: hasStageFlag(rollout.stage, 'holdsStep') ? rollout.stage.heldMs : record.heldMs,
    ...recordTrickle(rollout, record, now),
    verification: isSeenInMetrics ? 'V3' : getStepVerificationLevel(rollout, record),
    // A job that takes over may roll back with the step still open. The rollback's weight is not the step's.
    ...(rollout.phase !== 'rolling-back' && {
      verifiedAt: record.verifiedAt ?? rollout.stage.verifiedAt,
      observedShare: isMirrored ? null : (computeObservedShare(rollout) ?? earlierShare),
    }),
    verdict,
    endedAt: verdict === 'running' ? null : now,
    metrics: [
      ...rollout.analysis.metrics.map((metric) => toStepMetric(rollout, metric)),
      ...listLogsStepMetrics(rollout),
    ],
  };
  const earlierSteps = rollout.record.steps.slice(0, -1).map((step) => withoutUnusableMetrics(rollout, step));
  return updateRollout(rollout, {
    record: { steps: [...earlierSteps, withoutUnusableMetrics(rollout, updatedRecord)] },
  });
};

/** Counters that turn out to be shared were wrong in the earlier steps too. */
const withoutUnusableMetrics = (rollout: Rollout, step: StepRecord): StepRecord => ({
  ...step,
  metrics: step.metrics.filter(({ name }) => isMetricInUse(rollout, name)),
});

/** The trickle's time counts towards its step. The step's own weight still gets at least half of the interval. */
const recordTrickle = (rollout: Rollout, record: StepRecord, now: Ms): Partial<StepRecord> => {
  const { name, verifiedAt } = rollout.stage;
  if (record.trickle?.endedAt !== null) return {};
  if (name === 'shift') return { trickle: { ...record.trickle, endedAt: verifiedAt } };
  const elapsedMs = now - Math.max(record.startedAt, getLastRecheckEnd(rollout));
  return name === 'trickle' ? { heldMs: Math.max(0, Math.min(record.intervalMs / 2, elapsedMs)) } : {};
};

/**
 * True for a step that ended without a verdict from any metric, as with too little traffic or `on-no-data: ignore`. Its
 * saved verdict is `passed`, because the rollout continued, but no report may show it as passed. A step with `load`
 * counts as analysed.
 */
export const hasStepPassedWithoutData = ({ plan, checks }: Rollout, { verdict, metrics }: StepRecord): boolean =>
  verdict === 'passed' &&
  checks.load?.answeredAt == null &&
  plan.metrics.length + metrics.length > 0 &&
  !metrics.some(hasConclusiveVerdict);

/** True for a step that ended without an analysis of its requests, for lack of data or because there are no metrics. */
export const hasStepEndedUnanalysed = (rollout: Rollout, step: StepRecord): boolean =>
  hasStepPassedWithoutData(rollout, step) || (step.verdict === 'passed' && !canAnalyseRequests(rollout));

/** False with `skip-analysis`, or if only the pods and `checks` decide. Flagger and Argo Rollouts have their own metrics. */
const canAnalyseRequests = ({ plan }: Rollout): boolean =>
  plan.metrics.length > 0 || hasLogsPreset(plan.analysis) || plan.load !== undefined || plan.controller !== undefined;

export const hasConclusiveVerdict = ({ verdict, requests, minCanaryUserRequests }: StepMetric): boolean =>
  verdict !== 'pending' && verdict !== 'ignored' && (minCanaryUserRequests ?? requests?.canary) !== 0;

const getStepVerificationLevel = (rollout: Rollout, record: StepRecord): VerificationLevel | null =>
  rollout.stage.verifiedAt === null ? record.verification : rollout.traffic.verificationLevel;

export const toStepMetric = (rollout: Rollout, metric: MetricState): StepMetric => {
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  // A step may end without this metric's data. Its last counts would then look like a lack of traffic.
  const outage = spec?.onNoData === 'ignore' && metric.verdict.kind === 'pending' ? metric.noDataReason : null;
  const common = {
    name: metric.name,
    verdict: metric.verdict.kind,
    odds: metric.verdict.evidenceScore,
    explanation: outage ?? metric.verdict.explanation,
    ...(spec?.kind === 'latency' && formatStepLatency(spec, metric)),
  };
  if (spec === undefined || spec.kind === 'measured') {
    return {
      ...common,
      canary: metric.lastValues.canary,
      stable: metric.lastValues.stable,
      unit: spec?.unit ?? null,
      requests: null,
      failures: null,
    };
  }
  if (spec.kind === 'latency' && spec.judge === 'comparison' && hasOnlyMeanLatency(spec, metric)) {
    const means = compareMeanLatency(metric.latencyProfiles?.decayedCounts ?? {});
    const unitMs = getMsPerHistogramUnit(spec);
    const values = means && {
      [metric.versionUnderTest]: means.testedMean * (unitMs ?? 1),
      [getOtherVersion(metric.versionUnderTest)]: means.referenceMean * (unitMs ?? 1),
    };
    const unit = unitMs === null ? spec.unit : 'ms';
    return { ...common, canary: null, stable: null, ...values, unit, requests: null, failures: null };
  }
  const { requests, assumedProbes } = metric.step.canary;
  return {
    ...common,
    unit: null,
    ...toStepCounts(toReportedCountsByVersion(metric.step)),
    ...(assumedProbes && { minCanaryUserRequests: Math.round(requests) }),
    ...(spec.judge !== 'comparison' && { ...metric.lastValues, unit: spec.gate.unit }),
    ...(spec.judge !== 'comparison' && spec.kind === 'latency' && { failures: null }),
  };
};

const formatStepLatency = (spec: PlannedLatency, { stepHistogram, step }: MetricState): Pick<StepMetric, 'latency'> => {
  if (stepHistogram === undefined) return {};
  const formatVersions = (format: (counts: RouteCounts) => string | null) => ({
    canary: mayBeOnlyProbeLatency(step.canary) ? null : format(stepHistogram.canary),
    stable: mayBeOnlyProbeLatency(step.stable) ? null : format(stepHistogram.stable),
  });
  const mean = formatVersions((counts) => formatMeanLatency(spec, counts));
  if (spec.form !== undefined)
    return (mean.canary ?? mean.stable) === null ? {} : { latency: { statistic: 'mean', ...mean } };
  const p99 = formatVersions((counts) => formatLatencyQuantile(spec, counts, 0.99));
  if ((p99.canary ?? p99.stable) === null) return {};
  const outliers = countLatencyOutliers(stepHistogram);
  return { latency: { statistic: 'p99', ...p99, mean, ...(outliers > 0 && { outliers }) } };
};

/** Counts are rounded, because subtracting probes or an earlier job's requests can leave fractions. */
const toStepCounts = (counts: CountsByVersion): Pick<StepMetric, 'canary' | 'stable' | 'requests' | 'failures'> => {
  const roundCounts = ({ requests, failures }: RequestCounts): RequestCounts =>
    sanitiseCounts({ requests: Math.round(requests), failures: Math.round(failures) });
  const [canary, stable] = [roundCounts(counts.canary), roundCounts(counts.stable)];
  return {
    canary: canary.requests === 0 ? null : computeFailureRatio(canary),
    stable: stable.requests === 0 ? null : computeFailureRatio(stable),
    requests: { canary: canary.requests, stable: stable.requests },
    failures: { canary: canary.failures, stable: stable.failures },
  };
};

/**
 * Adds the requests of a period without a job to the step that it belongs to. A job that takes over only to roll back
 * ends that step before its first query. `before` holds the metrics before the latest query.
 */
export const addGapToEndedStep = (rollout: Rollout, before: readonly MetricState[]): Rollout => {
  const record = rollout.record.steps.at(-1);
  if (rollout.phase !== 'rolling-back' || record === undefined || record.verdict === 'passed') return rollout;
  // A step that the earlier job ended does not span the period.
  if ((record.endedAt ?? 0) < (rollout.analysis.unanalysedPeriods.at(-1)?.to ?? Infinity)) return rollout;
  const metrics = record.metrics.map((stepMetric): StepMetric => {
    const [earlier, current] = [before, rollout.analysis.metrics].map((list) =>
      list.find(({ name }) => name === stepMetric.name),
    );
    const { requests, failures } = stepMetric;
    if (earlier === undefined || current === undefined || requests === null || failures === null) return stepMetric;
    const isGapInStep = (version: VersionRole): boolean =>
      (earlier.uncountedSince?.[version] ?? Infinity) < (record.endedAt ?? 0) &&
      rollout.reason?.metric !== stepMetric.name;
    if (!isGapInStep('canary') && !isGapInStep('stable')) return stepMetric;
    const addGap = (version: VersionRole): RequestCounts => {
      const counted = { requests: requests[version], failures: failures[version] };
      if (!isGapInStep(version)) return counted;
      return addRequestCounts(
        counted,
        toReportedCounts(subtractUserCounts(current.total[version], earlier.total[version])),
      );
    };
    const since = earlier.uncountedSince?.canary ?? earlier.uncountedSince?.stable ?? 0;
    const verdict = { verdict: 'ignored', odds: null, explanation: `not analysed after ${formatTime(since)}` } as const;
    const counts = toStepCounts({ canary: addGap('canary'), stable: addGap('stable') });
    const spec = rollout.plan.metrics.find(({ name }) => name === stepMetric.name);
    const formula = spec?.kind === 'counted' && spec.judge !== 'comparison' ? spec.gate.formula : undefined;
    const toValue = (ratio: number | null): number | null =>
      ratio === null || !formula ? ratio : scaleStatistic(formula, ratio);
    return { ...stepMetric, ...verdict, ...counts, canary: toValue(counts.canary), stable: toValue(counts.stable) };
  });
  return updateRollout(rollout, { record: { steps: [...rollout.record.steps.slice(0, -1), { ...record, metrics }] } });
};
