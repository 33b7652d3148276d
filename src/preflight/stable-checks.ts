import { type Finding, finding } from '../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../findings/metric-allowances.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { MeasuredSpec, MetricSpec, StableCheck } from '../rollout/model/spec.ts';
import { whereOf } from './preset-findings.ts';

/** Stable's current answer to a metric. */
type SampleOf = (metric: MeasuredSpec) => Promise<Sample | undefined>;

/** The suspicions about queries and limits that stable's data confirms. Without an answer nothing is confirmed. */
export const confirmedChecks = async (
  metrics: readonly MetricSpec[],
  sampleOf: SampleOf,
): Promise<readonly Finding[]> => {
  const found = metrics.map((metric) => (metric.kind === 'measured' ? checkMetric(metric, sampleOf) : []));
  return (await Promise.all(found)).flat();
};

const checkMetric = async (metric: MeasuredSpec, sampleOf: SampleOf): Promise<readonly Finding[]> => {
  const { stableChecks = [] } = metric;
  const sample = stableChecks.some(({ when }) => 'above' in when) ? await sampleOf(metric) : undefined;
  const findings = stableChecks.map(async (check): Promise<readonly Finding[]> => {
    const { when } = check;
    if ('isEmpty' in when) {
      const probe = await sampleOf({ ...metric, query: when.isEmpty });
      const isEmpty = probe?.kind === 'no-data' && probe.why === 'empty';
      return isEmpty ? [findingOf(metric, check, METRIC_ALLOWANCES.unseen, 'No series has this label value.')] : [];
    }
    if (sample?.kind !== 'value' || sample.value <= when.above || sample.value > (when.upTo ?? sample.value)) return [];
    const state = `The query returns ${Number(sample.value.toPrecision(4))} for stable.`;
    return [findingOf(metric, check, METRIC_ALLOWANCES.gate, state)];
  });
  return (await Promise.all(findings)).flat();
};

const findingOf = (metric: MeasuredSpec, check: StableCheck, allow: string, state: string): Finding => {
  const { severity, message, advice, when } = check;
  const rule = 'isEmpty' in when ? 'selector-unknown-value' : 'query-unusual-gate';
  return finding(rule, whereOf(metric), `${state} ${message}`, advice, { severity, code: 'invalid-config', allow });
};

/** They are no part of the plan. */
export const withoutChecks = (metric: MetricSpec): MetricSpec => {
  if (metric.kind !== 'measured') return metric;
  const { stableChecks: _, ...rest } = metric;
  return rest;
};
