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

interface Analysed {
  readonly metrics: readonly AskedMetric[] | null;
  readonly judgement: AnalysisSpec;
}

/** Pods are always analysed and need no metrics provider, so their entry is only a setting. */
export const withPodsApart = <Read extends Analysed>(read: Read): Read => {
  const { metrics, judgement } = read;
  const entry = metrics?.find(isOfPods);
  if (metrics === null || entry === undefined) return read;
  return {
    ...read,
    metrics: metrics.filter((one) => !isOfPods(one)),
    judgement: { ...judgement, pods: entry.dryRun ? 'dry-run' : 'decide' },
  };
};
