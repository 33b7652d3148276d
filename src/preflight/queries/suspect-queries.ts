// Tests the queries and thresholds that config validation found suspicious against stable's data.

import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../base/findings/metric-allowances.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { MeasuredSpec, MetricSpec } from '../../base/model/metric-spec.ts';
import type { Sample } from '../../base/model/sample.ts';

/** Returns the current result of a metric's query for stable. */
type StableSampler = (metric: MeasuredSpec) => Promise<Sample | undefined>;

/**
 * Reports a query or threshold that config validation found suspicious, if stable's data confirms the suspicion.
 * Nothing is reported if the metrics provider does not respond.
 */
export const confirmSuspectQueries = async (
  metrics: readonly MetricSpec[],
  sampleStable: StableSampler,
): Promise<readonly Finding[]> => {
  const pendingFindings = metrics.map((metric) =>
    metric.kind === 'measured' ? confirmSuspectQuery(metric, sampleStable) : [],
  );
  return (await Promise.all(pendingFindings)).flat();
};

const confirmSuspectQuery = async (metric: MeasuredSpec, sampleStable: StableSampler): Promise<readonly Finding[]> => {
  const { suspectedMistakes = [] } = metric;
  const sample = suspectedMistakes.some(({ when }) => 'above' in when) ? await sampleStable(metric) : undefined;
  const findings = suspectedMistakes.map(async ({ severity, message, advice, when }): Promise<readonly Finding[]> => {
    const details = { where: formatMetricLocation(metric.name), advice, severity, code: 'invalid-config' } as const;
    if ('isEmpty' in when) {
      const probe = await sampleStable({ ...metric, query: when.isEmpty });
      if (probe?.kind !== 'no-data' || probe.why !== 'empty') return [];
      const text = `No series has this label value. ${message}`;
      return [createFinding('selector-unknown-value', { ...details, message: text, allow: METRIC_ALLOWANCES.unseen })];
    }
    if (sample?.kind !== 'value' || sample.value <= when.above || sample.value > (when.upTo ?? sample.value)) return [];
    const text = `The query returns ${Number(sample.value.toPrecision(4))} for stable. ${message}`;
    return [createFinding('query-unusual-gate', { ...details, message: text, allow: METRIC_ALLOWANCES.gate })];
  });
  return (await Promise.all(findings)).flat();
};
