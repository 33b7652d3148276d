import { LOGS_PRESET } from '../../base/model/logs.ts';
import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import type { AnalysisSpec } from '../../base/model/spec.ts';
import { quoteUserValue } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';

export const isLogsPreset = (metric: ConfiguredMetric): boolean =>
  metric.kind === 'preset' && metric.preset === LOGS_PRESET;

export const reportInvalidLogsPresetKeys = ({ tree, readScalar, report }: MetricFields): void => {
  for (const { key, place } of tree.entries.filter((entry) => !['preset', 'dry-run', 'on-no-data'].includes(entry.key)))
    report(
      place,
      `\`preset: ${LOGS_PRESET}\` compares logged errors, and only accepts \`dry-run\` and \`on-no-data\`. Remove ${quoteUserValue(key)}`,
    );
  const onNoData = readScalar('on-no-data');
  if (onNoData?.text === 'fail')
    report(
      onNoData.place,
      `\`preset: ${LOGS_PRESET}\` does not support \`on-no-data: fail\`. Use \`wait\`, and lower \`no-data-timeout\``,
    );
};

/**
 * Moves `preset: logs` from the metrics to the analysis settings. It counts no requests and needs no metrics provider,
 * so nothing that reads the metrics applies to it.
 */
export const moveLogsPresetToAnalysis = <
  Config extends { readonly metrics: readonly ConfiguredMetric[] | null; readonly analysis: AnalysisSpec },
>(
  config: Config,
): Config => {
  const { metrics, analysis } = config;
  const preset = metrics?.find(isLogsPreset);
  if (metrics === null || preset === undefined) return config;
  const logs = {
    dryRun: preset.dryRun || analysis.mode === 'dry-run',
    onNoData: preset.onNoData === 'ignore' ? 'ignore' : 'wait',
  };
  return { ...config, metrics: metrics.filter((metric) => !isLogsPreset(metric)), analysis: { ...analysis, logs } };
};
