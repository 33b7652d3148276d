import { PODS } from '../../rollout/model/pod-health.ts';
import type { AnalysisSpec, AskedMetric } from '../../rollout/model/spec.ts';
import { quote } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';

export const isOfPods = (metric: AskedMetric | null): boolean => metric?.kind === 'preset' && metric.preset === PODS;

export const reportPodsKeys = ({ tree, report }: MetricFields): void => {
  for (const { key, place } of tree.entries.filter((entry) => !['preset', 'dry-run'].includes(entry.key)))
    report(
      place,
      `\`preset: ${PODS}\` compares restarts and probe failures, and only accepts \`dry-run\`. Remove ${quote(key)}`,
    );
};

interface MetricsAndAnalysis {
  readonly metrics: readonly AskedMetric[] | null;
  readonly judgement: AnalysisSpec;
}

/**
 * Moves `preset: pods` from the metrics to the analysis settings. Pod health is always analysed and needs no metrics
 * provider, so the entry only selects its mode.
 */
export const withPodsApart = <Config extends MetricsAndAnalysis>(config: Config): Config => {
  const { metrics, judgement } = config;
  const podsPreset = metrics?.find(isOfPods);
  if (metrics === null || podsPreset === undefined) return config;
  return {
    ...config,
    metrics: metrics.filter((metric) => !isOfPods(metric)),
    judgement: { ...judgement, pods: podsPreset.dryRun ? 'dry-run' : 'decide' },
  };
};
