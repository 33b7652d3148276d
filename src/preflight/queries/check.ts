// Checks the metrics against stable's data, and corrects or rejects the `query` metrics that cannot stop a bad version.

import type { RuleId } from '../../base/findings/catalog/index.ts';
import {
  createFinding,
  type Finding,
  type ReportFinding,
  reportTo,
  toYamlSnippet,
} from '../../base/findings/finding.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import { type EvidenceSpec, isPromqlMetric, type MetricSpec } from '../../base/model/metric-spec.ts';
import { describeQueryFlaw } from '../../base/model/query-value.ts';
import type { BoundQuery } from '../../base/model/sample.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import { sumUnsummedRatios } from '../../base/promql/unsummed-ratios.ts';
import type { Ms } from '../../base/util/units.ts';
import {
  formatQueryKey,
  isProvablyBlind,
  planQueryMetric,
  type QueryContext,
  withCanaryNameAsPlaceholder,
} from './plan-queries.ts';
import { confirmSuspectQueries } from './suspect-queries.ts';

/** These findings describe how Prometheus evaluates a query, and do not apply once its counters are read. */
const EVALUATION_RULES: readonly RuleId[] = ['query-stable-zero', 'query-failures-only', 'query-nan'];

const findLastBucketFinding = (findings: readonly Finding[], metric: MetricSpec): Finding | undefined =>
  findings.find(
    ({ rule, where }) => rule === 'histogram-max-unreachable' && where === formatMetricLocation(metric.name),
  );

const adaptQueryFindings = (
  providerFindings: readonly Finding[],
  metrics: readonly MetricSpec[],
  rejected: readonly MetricSpec[],
): readonly Finding[] => {
  let findings = [...providerFindings];
  for (const metric of metrics) {
    const gate = metric.kind === 'measured' ? metric : metric.gate;
    if (gate === undefined) continue;
    const where = formatMetricLocation(metric.name);
    const isRecognised = metric.kind !== 'measured';
    if (isRecognised)
      findings = findings.filter((finding) => finding.where !== where || !EVALUATION_RULES.includes(finding.rule));
    const lastBucket = findLastBucketFinding(findings, metric);
    const text = describeQueryFlaw(metric);
    const severity = rejected.includes(metric) ? 'error' : 'warning';
    if (lastBucket !== undefined) {
      const message = [text?.message, lastBucket.message].join(' ').trim();
      findings[findings.indexOf(lastBucket)] = { ...lastBucket, ...(text?.snippet && text), message, severity };
    } else if (text !== null) {
      const rule = gate.flaw?.kind === 'cannot-fail' ? 'threshold-unreachable' : 'query-selects-by-app-name';
      findings.push(createFinding(rule, { where, ...text, severity, ...(severity === 'error' && { allow: rule }) }));
    }
  }
  return findings;
};

const withSummedRatios = (metric: MetricSpec, report: ReportFinding): MetricSpec => {
  if (metric.kind !== 'measured' || !isPromqlMetric(metric)) return metric;
  const query = sumUnsummedRatios(metric.query);
  if (query !== metric.query)
    report('query-ratio-without-sum', {
      where: formatMetricLocation(metric.name),
      message: `Metric "${metric.name}" divides series by series, which gives no ratio, so both sides are summed.`,
      advice: 'Write it like this:',
      snippet: toYamlSnippet(formatQueryKey(query)),
    });
  return { ...metric, query };
};

/**
 * How far back a pre-flight query for stable's data reaches. Providers that aggregate into time buckets publish them
 * minutes late.
 */
const SAMPLE_LOOKBACK_MS: Ms = 15 * 60_000;

/** The shortest `{{window}}` in pre-flight. */
export const DEFAULT_WINDOW_MS: Ms = 60_000;

/** Returns the counters that a metric reads, or will read if it is replaced. */
export const findCounterMetric = (metric: MetricSpec): EvidenceSpec | undefined =>
  metric.kind === 'measured' ? metric.replacement : metric;

/** Checks each metric as the user wrote it, and returns it as the rollout measures it. */
export const checkAndPlanQueries = async (
  { spec, now, signal }: { readonly spec: Spec; readonly now: Ms; readonly signal: AbortSignal },
  provider: MetricsProvider,
  configuredMetrics: readonly MetricSpec[],
  bind: (metrics: readonly MetricSpec[], minWindowMs?: Ms) => readonly BoundQuery[],
  context: QueryContext,
): Promise<{ readonly metrics: readonly MetricSpec[]; readonly providerCheck: ProviderCheckResult }> => {
  const corrections: Finding[] = [];
  const summed = configuredMetrics.map((metric) => withSummedRatios(metric, reportTo(corrections)));
  const written = await Promise.all(summed.map((metric) => withCanaryNameAsPlaceholder(metric, context)));
  let check = await provider.check(bind(written), signal);
  const windowMs = Math.max(DEFAULT_WINDOW_MS, 4 * (check.scrapeIntervalMs ?? 0));
  // A rate needs two scrapes in its window, and only the first check shows how far apart they are.
  if (windowMs >= 2 * DEFAULT_WINDOW_MS && written.some(({ kind }) => kind === 'measured'))
    check = await provider.check(bind(written, windowMs), signal);
  const mistakes = await confirmSuspectQueries(
    written,
    async (metric) => (await provider.sample(bind([metric], windowMs), now - SAMPLE_LOOKBACK_MS, now, signal))[0],
  );
  const isAboveLastBucket = (metric: MetricSpec): boolean =>
    findLastBucketFinding(check.findings, metric) !== undefined;
  let metrics = written;
  if (!check.findings.some(({ rule }) => rule === 'metrics-provider-unreachable'))
    metrics = await Promise.all(written.map((metric) => planQueryMetric(metric, isAboveLastBucket(metric), context)));
  const rejected: MetricSpec[] = [];
  if (spec.command !== 'rollback' && spec.analysis.mode !== 'dry-run')
    for (const metric of metrics)
      if (await isProvablyBlind(metric, isAboveLastBucket(metric), context)) rejected.push(metric);

  // With `scrape`, a check chooses where each counter is read, and so how often.
  const counterMetrics = metrics.flatMap((metric) => findCounterMetric(metric) ?? []);
  if ((spec.providers.podScrape ?? spec.providers.routerScrape) !== null && counterMetrics.some(({ gate }) => gate)) {
    const { counterIntervalMs, minPollIntervalMs } = await provider.check(bind(counterMetrics), signal);
    if (counterIntervalMs !== undefined) check = { ...check, counterIntervalMs, minPollIntervalMs };
  }
  // A suspicious threshold must not block `command: rollback`, so it becomes a warning.
  const downgradeIfRollback = (finding: Finding): Finding =>
    spec.command === 'rollback' ? { ...finding, severity: 'warning' } : finding;
  const findings = [
    ...corrections,
    ...mistakes.map(downgradeIfRollback),
    ...adaptQueryFindings(check.findings, metrics, rejected),
  ];
  return { metrics, providerCheck: { ...check, findings } };
};
