// What a rollout gives up if its saved state is too large. The running job keeps everything in memory, so only a job that
// continues the rollout lacks it.
import type { EvidenceStream } from '../../base/model/evidence.ts';
import type { MetricState } from '../../base/model/metric.ts';
import type { Phase, Rollout, StepRecord } from '../../base/model/rollout.ts';
import { updateMetrics, updateRollout } from '../../base/model/update-rollout.ts';
import { withoutEvidence } from '../../core/analysis/samples.ts';

type Thinning = (rollout: Rollout) => Rollout;

const mapMetrics =
  (change: (metric: MetricState) => MetricState): Thinning =>
  (rollout) =>
    updateMetrics(rollout, 'all', change);

const mapSteps = (rollout: Rollout, change: (step: StepRecord, index: number) => StepRecord): Rollout =>
  updateRollout(rollout, { record: { steps: rollout.record.steps.map(change) } });

/** The analysis compares the running step with the first one, and with the one before it. */
const isMiddleStep = (index: number, stepCount: number): boolean => index > 0 && index < stepCount - 2;

const withoutCharts = mapMetrics(({ timeline: _timeline, ...metric }) => metric);

const withoutOldExplanations: Thinning = (rollout) =>
  mapSteps(rollout, (step, index) =>
    index < rollout.record.steps.length - 1
      ? { ...step, metrics: step.metrics.map((metric) => ({ ...metric, explanation: '' })) }
      : step,
  );

const withoutMetricsOfMiddleSteps: Thinning = (rollout) =>
  mapSteps(rollout, (step, index) =>
    isMiddleStep(index, rollout.record.steps.length) ? { ...step, metrics: [] } : step,
  );

const SIGNIFICANT_DIGITS = 6;

/** A prorated count has 17 digits, which do not compress. Large numbers, such as times, keep all their whole digits. */
const roundNumbers = <Value>(value: Value): Value => {
  if (typeof value === 'number') {
    const isLarge = Math.abs(value) >= 10 ** SIGNIFICANT_DIGITS;
    return (
      isLarge || Number.isInteger(value) ? Math.round(value) : Number(value.toPrecision(SIGNIFICANT_DIGITS))
    ) as Value;
  }
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(roundNumbers) as Value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, roundNumbers(member)])) as Value;
};

/** A latency bound stays exact, because it names a bucket of the histogram. */
const roundStream = (stream: EvidenceStream): EvidenceStream => ({
  ...roundNumbers(stream),
  latencyBound: stream.latencyBound,
});

const withRoundedCounts = mapMetrics((metric) => {
  const { streams, counts, responsesByStep, latencyProfiles } = metric;
  const routeCounts = roundNumbers({ ...(counts && { counts }), responsesByStep, latencyProfiles });
  return { ...metric, ...routeCounts, streams: streams.map(roundStream) };
});

const withoutRoutesOfMiddleSteps = mapMetrics((metric) => ({
  ...metric,
  responsesByStep: metric.responsesByStep?.filter((_, index, steps) => !isMiddleStep(index, steps.length)),
}));

const withoutRoutes = mapMetrics(
  ({ counts: _counts, assumedProbeCounts: _probes, responsesByStep: _steps, latencyProfiles: _latency, ...metric }) =>
    metric,
);

const PHASES_BEFORE_VERDICT: readonly Phase[] = ['preparing', 'progressing', 'promoting', 'left'];

/** The evidence is never dropped while it can still roll the canary back. Afterwards, the cleanup needs its saves more. */
const withoutSpentEvidence: Thinning = (rollout) => {
  if (PHASES_BEFORE_VERDICT.includes(rollout.phase) && rollout.promotion.committedAt === null) return rollout;
  return mapSteps(mapMetrics(withoutEvidence)(rollout), (step) => ({ ...step, metrics: [] }));
};

/** The first three take only from the reports. The others take from the analysis, least first. */
const THINNINGS: readonly Thinning[] = [
  withoutCharts,
  withoutOldExplanations,
  withoutMetricsOfMiddleSteps,
  withRoundedCounts,
  withoutRoutesOfMiddleSteps,
  withoutRoutes,
  withoutSpentEvidence,
];

export const MAX_THINNING_LEVEL = THINNINGS.length;

/** Applies the first `level` thinnings. */
export const thinRollout = (rollout: Rollout, level: number): Rollout =>
  THINNINGS.slice(0, level).reduce((thinned, thin) => thin(thinned), rollout);
