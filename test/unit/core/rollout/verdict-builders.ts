import type { EvidenceStream, RequestCounts } from '../../../../src/base/model/evidence.ts';
import type { MetricVerdict } from '../../../../src/base/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../../../../src/base/model/plan.ts';
import type { PlannedCounter, PlannedLatency } from '../../../../src/base/model/planned-metric.ts';
import { getOtherVersion } from '../../../../src/base/util/units.ts';
import { getMetricCalibration } from '../../../../src/core/analysis/counting/calibration.ts';
import { createSequentialTestState } from '../../../../src/core/analysis/counting/metric-state.ts';
import { analyseMetrics } from '../../../../src/core/analysis/questions/compare-rates.ts';
import type { AnalysisContext, MetricInput } from '../../../../src/core/analysis/questions/scored-metric.ts';
import { addRequestCounts, updateEvidence } from '../../../../src/core/analysis/statistics/evidence.ts';
import { markStepStartInTotals } from '../../../../src/core/analysis/windows/comparing.ts';
import { buildEvidenceSettings } from '../../../../src/core/analysis/windows/evidence-settings.ts';
import { OWN_HISTOGRAM_ROLE } from '../../../fakes/metric-roles.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from './plan.ts';

/** The failures and requests of both versions in one poll. */
export interface PollFailureCounts {
  readonly subject: readonly [failures: number, requests: number];
  readonly reference: readonly [failures: number, requests: number];
  readonly step?: number;
  readonly frozen?: number;
}

/** A metric and its polls. A latency metric uses `streams`, with one entry for each bound, instead of `intervals`. */
export interface MetricUnderAnalysis {
  readonly spec?: PlannedCounter;
  readonly ticks?: readonly PollFailureCounts[];
  readonly streams?: readonly { readonly bound: number; readonly ticks: readonly PollFailureCounts[] }[];
  readonly calibration?: Partial<Calibration>;
  readonly failuresByPod?: Readonly<Record<string, number>>;
  /** The subject's requests in the current step. Defaults to the requests that were analysed in that step. */
  readonly had?: number;
}

export const LATENCY_HISTOGRAM_METRIC: PlannedLatency = {
  ...OWN_HISTOGRAM_ROLE,
  kind: 'latency',
  name: 'latency',
  histogram: 'latency_bucket',
  bound: null,
  unit: 's',
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
};

export const DEFAULT_ANALYSIS_CONTEXT: AnalysisContext = {
  analysis: DEFAULT_PLANNED_ANALYSIS,
  versionUnderTest: 'canary',
  stepCount: 5,
  hasReachedMaxHold: false,
  isLastStep: false,
  canaryPods: 1,
};

const toRequestCounts = ([failures, requests]: readonly [number, number]): RequestCounts => ({ requests, failures });

const CALIBRATION: Calibration = { dispersion: 1, tolerance: 1.1, latencyBounds: [], evidenceWeight: 1, history: null };

const withMetricCalibrations = (
  metrics: readonly MetricUnderAnalysis[],
  analysis: PlannedAnalysis,
): PlannedAnalysis => ({
  ...analysis,
  calibrations: Object.fromEntries(
    metrics.map(({ spec = COUNTED_ERROR_METRIC, calibration }) => [spec.name, { ...CALIBRATION, ...calibration }]),
  ),
});

const buildMetricInput = (
  metric: MetricUnderAnalysis,
  { analysis, stepCount, versionUnderTest }: AnalysisContext,
): MetricInput => {
  const { spec = COUNTED_ERROR_METRIC, ticks, streams, failuresByPod = {} } = metric;
  const buildStream = (bound: number | null, polls: readonly PollFailureCounts[]): EvidenceStream => {
    const settings = buildEvidenceSettings(spec, getMetricCalibration(analysis, spec.name), stepCount, bound);
    const other = getOtherVersion(versionUnderTest);
    let stream = createSequentialTestState(bound);
    for (const { step = 0, frozen = null, ...poll } of polls) {
      const counts = { subject: toRequestCounts(poll.subject), reference: toRequestCounts(poll.reference) };
      const { total, evidence } = stream;
      stream = {
        ...markStepStartInTotals(stream, step),
        total: {
          ...total,
          [versionUnderTest]: addRequestCounts(total[versionUnderTest], counts.subject),
          [other]: addRequestCounts(total[other], counts.reference),
        },
        evidence: updateEvidence(evidence, { ...counts, step, referenceUpperLimit: frozen }, settings),
      };
    }
    return stream;
  };
  const allStreams = ticks === undefined ? (streams ?? []) : [{ bound: null, ticks }];
  const lastStep = allStreams[0]?.ticks.at(-1)?.step ?? 0;
  const lastStepTicks = (allStreams[0]?.ticks ?? []).filter(({ step = 0 }) => step === lastStep);
  const stepRequests = metric.had ?? lastStepTicks.reduce((sum, tick) => sum + tick.subject[1], 0);
  const noRequests = toRequestCounts([0, 0]);
  return {
    spec,
    state: {
      streams: allStreams.map(({ bound, ticks: counts }) => buildStream(bound, counts)),
      step: { stable: noRequests, canary: noRequests, [versionUnderTest]: toRequestCounts([0, stepRequests]) },
      failuresByPod,
    },
  };
};

/** Returns the verdicts that the canary analysis gives for metrics with these counts. */
export const computeVerdictsFromCounts = (
  metrics: readonly MetricUnderAnalysis[],
  change: Partial<AnalysisContext> = {},
): readonly MetricVerdict[] => {
  const context = { ...DEFAULT_ANALYSIS_CONTEXT, ...change };
  const calibratedContext = { ...context, analysis: withMetricCalibrations(metrics, context.analysis) };
  return analyseMetrics(
    metrics.map((metric) => buildMetricInput(metric, calibratedContext)),
    calibratedContext,
  );
};
