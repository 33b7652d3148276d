// Converts the timing and the failure limits of a Rollout's analyses. Source: argo-rollouts 9f8d111,
// analysis/analysis.go (`assessMetricStatus`).

import { toCanonicalJson } from '../../base/util/shape.ts';
import type { Ms } from '../../base/util/units.ts';
import { formatDurationInput } from '../../config/text/durations.ts';
import { getSpecField, parseDurationOrSeconds, parseFiniteNumber, type SourceField } from '../read/field.ts';
import type { MigrationContext } from '../release.ts';
import { applyFieldMappings, type ConfigValues, Row } from '../row.ts';
import { ONE_MINUTE_MS } from '../steps.ts';
import { type ArgoMetric, collectAnalysisMetrics, readMetricSetting } from './analysis-templates.ts';

/**
 * Computes how long an Argo Rollouts analysis blocks its step, which is until the last measurement of its slowest
 * metric.
 */
export const computeAnalysisDuration = (analysis: SourceField, context: MigrationContext): Ms =>
  Math.max(
    0,
    ...collectAnalysisMetrics(analysis, context).metrics.map((argoMetric) => {
      const intervalCount = Math.max(0, (parseFiniteNumber(readMetricSetting(argoMetric, 'count')) ?? 1) - 1);
      return (
        (parseDurationOrSeconds(readMetricSetting(argoMetric, 'initialDelay')) ?? 0) +
        intervalCount * (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) ?? 0)
      );
    }),
  );

const isBackgroundAnalysis = (analysis: SourceField): boolean =>
  analysis.key === 'analysis' && !analysis.path.includes('steps');

/** True if Argo Rollouts starts this analysis only after the canary has already served traffic at an earlier weight. */
export const doesAnalysisStartAfterFirstWeight = (analysis: SourceField): boolean => {
  if (analysis.key !== 'analysis') return false;
  const index = isBackgroundAnalysis(analysis) ? (analysis.number('startingStep') ?? 0) : Number(analysis.path.at(-2));
  const stepsUpToAnalysis = getSpecField(analysis.source)
    .items('strategy', 'canary', 'steps')
    .slice(0, index + 1);
  const firstUseIndex = stepsUpToAnalysis.findIndex(
    (step) => toCanonicalJson(step.get('analysis').value ?? null) === toCanonicalJson(analysis.value),
  );
  const weights = stepsUpToAnalysis
    .slice(0, firstUseIndex < 0 ? undefined : firstUseIndex)
    .map((step) => step.number('setWeight') || null);
  return new Set(weights.filter((weight) => weight !== null)).size > 1;
};

export const buildDelayedAnalysisWarnings = (analysis: SourceField): readonly Row[] => {
  const text =
    'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
  return doesAnalysisStartAfterFirstWeight(analysis) ? [Row.remark(Row.manual(analysis, text))] : [];
};

const HOUR_MS = 60 * ONE_MINUTE_MS;

/** Converts Argo's `failureLimit` to `failed-checks` or `failure-limit`, with a note on how the behaviour differs. */
const convertFailureLimit = (argoMetric: ArgoMetric): { readonly config: ConfigValues; readonly note: string } => {
  const readNumberSetting = (key: string): number | null => parseFiniteNumber(readMetricSetting(argoMetric, key));
  const limit = readNumberSetting('failureLimit') ?? 0;
  if (limit < 0) {
    const measurementsPerHour = Math.ceil(
      HOUR_MS / (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) || ONE_MINUTE_MS),
    );
    const count = readNumberSetting('count') ?? 0;
    const checks =
      count > 0 ? Math.max(1, count - (readNumberSetting('consecutiveSuccessLimit') ?? 1) + 1) : measurementsPerHour;
    return {
      config: { 'failed-checks': checks },
      note: `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
    };
  }
  if (limit > 0 && isBackgroundAnalysis(argoMetric.analysis))
    return {
      config: { 'failed-checks': limit + 1 },
      note: 'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
    };
  return {
    config: limit > 0 ? { 'failure-limit': limit } : {},
    note: 'Converted to `failure-limit` for a `query`, which resets at each step. A step does not pass while its latest measurement fails. Error rate and latency metrics do not need it.',
  };
};

export const buildMetricTimingConfig = (argoMetric: ArgoMetric): ConfigValues => {
  const every = parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval'));
  return {
    ...(every === null ? {} : { every: formatDurationInput(every) }),
    ...convertFailureLimit(argoMetric).config,
  };
};

export const buildFailureLimitRows = (argoMetric: ArgoMetric): readonly Row[] =>
  applyFieldMappings(argoMetric.metric, [['failureLimit', Row.changed, convertFailureLimit(argoMetric).note]]);
