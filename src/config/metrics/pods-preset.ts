import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import { PODS_METRIC_NAME } from '../../base/model/pod-health.ts';
import type { AnalysisSpec } from '../../base/model/spec.ts';
import { quoteUserValue } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';

export const isPodsPreset = (metric: ConfiguredMetric): boolean =>
  metric.kind === 'preset' && metric.preset === PODS_METRIC_NAME;

export const reportInvalidPodsPresetKeys = ({ tree, report }: MetricFields): void => {
  for (const { key, place } of tree.entries.filter((entry) => !['preset', 'dry-run'].includes(entry.key)))
    report(
      place,
      `\`preset: ${PODS_METRIC_NAME}\` compares restarts and probe failures, and only accepts \`dry-run\`. Remove ${quoteUserValue(key)}`,
    );
};

interface MetricsAndAnalysis {
  readonly metrics: readonly ConfiguredMetric[] | null;
  readonly analysis: AnalysisSpec;
}

/**
 * Moves `preset: pods` from the metrics to the analysis settings. Pod health is always analysed and needs no metrics
 * provider, so the entry only selects its mode.
 */
export const movePodsPresetToAnalysis = <Config extends MetricsAndAnalysis>(config: Config): Config => {
  const { metrics, analysis } = config;
  const podsPreset = metrics?.find(isPodsPreset);
  if (metrics === null || podsPreset === undefined) return config;
  return {
    ...config,
    metrics: metrics.filter((metric) => !isPodsPreset(metric)),
    analysis: { ...analysis, podsMode: podsPreset.dryRun ? 'dry-run' : 'decide' },
  };
};
