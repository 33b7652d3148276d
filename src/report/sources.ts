// Says in one line which sources a plan reads or a rollout has read, and which questions they leave open.

import type { MetricSource } from '../base/model/metric-spec.ts';
import type { Plan } from '../base/model/plan.ts';
import { canAnswer, type PlannedMetric } from '../base/model/planned-metric.ts';
import { isMetricInUse } from '../base/model/query-value.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isWorker } from '../base/model/worker.ts';
import type { InlineText } from './inline.ts';
import { inlineText } from './inline.ts';
import { areLogsCompared, findStepMetric, measuresLatency } from './subject.ts';

const SOURCE_NAMES: Readonly<Record<MetricSource, string>> = {
  router: "the router's metrics",
  app: "the app's metrics",
  pods: "the pods' metrics endpoint",
  'access-log': 'the access log',
  prometheus: 'your own series',
  vendor: 'the metrics vendor',
  endpoint: 'a web or external metric',
};

/** `describeGap` says why a source's metrics gave nothing, or returns null. */
const listSources = (
  plan: Plan,
  hasLogs: boolean,
  describeGap: (metrics: readonly PlannedMetric[]) => string | null,
): string => {
  const names: string[] = [];
  for (const [source, metrics] of Map.groupBy(plan.metrics, (metric) => metric.source)) {
    const gap = describeGap(metrics);
    names.push(gap === null ? SOURCE_NAMES[source] : `${SOURCE_NAMES[source]} (${gap})`);
  }
  if (plan.load !== undefined) names.push('generated requests');
  if (hasLogs) names.push('logged errors');
  return names.join(' · ');
};

/** Returns a sentence to append that names the questions which none of `metrics` can answer, or '' if there are none. */
const describeOpenQuestions = (plan: Plan, metrics: readonly PlannedMetric[]): string => {
  // Flagger and Argo Rollouts have metrics of their own.
  if (plan.controller !== undefined) return '';
  const hasLoad = plan.load !== undefined;
  const open: string[] = [];
  if (!hasLoad && !metrics.some((metric) => canAnswer(metric, 'success'))) open.push('error rate');
  if (!hasLoad && !metrics.some(measuresLatency)) open.push('latency');
  if (!metrics.some((metric) => canAnswer(metric, 'share')))
    open.push(isWorker(plan) ? 'throughput' : 'unanswered requests');
  if (open.length === 0) return '';
  const hasUnknownQuery = metrics.some((metric) => metric.questions.length === 0 && !measuresLatency(metric));
  return `. Not measured${hasUnknownQuery ? ', unless by your queries' : ''}: ${open.join(', ')}`;
};

export const formatMetricSources = (metrics: readonly PlannedMetric[]): string =>
  [...new Set(metrics.map(({ source }) => SOURCE_NAMES[source]))].join(' and ');

export const describePlannedSources = (plan: Plan): InlineText | null => {
  const sources = listSources(plan, plan.analysis.logs !== undefined, () => null);
  return sources === '' ? null : inlineText`Sources: ${sources}${describeOpenQuestions(plan, plan.metrics)}`;
};

export const describeReadSources = (rollout: Rollout): InlineText | null => {
  const wasRead = ({ name }: PlannedMetric): boolean =>
    rollout.record.steps.some(
      (step) => (findStepMetric(step, name)?.canary ?? findStepMetric(step, name)?.stable) != null,
    );
  const hasLogs = areLogsCompared(rollout) || (rollout.analysis.logs?.totalCounts.canary.coveredPodMs ?? 0) > 0;
  const sources = listSources(rollout.plan, hasLogs, (metrics) => {
    if (!metrics.some(({ name }) => isMetricInUse(rollout, name)))
      return 'unusable, because workers share the counters';
    return rollout.record.finishedAt === null || metrics.some(wasRead) ? null : 'no data';
  });
  if (sources === '' || rollout.record.steps.length === 0) return null;
  const usableMetrics = rollout.plan.metrics.filter(({ name }) => isMetricInUse(rollout, name));
  return inlineText`Sources: ${sources}${describeOpenQuestions(rollout.plan, usableMetrics)}.`;
};
