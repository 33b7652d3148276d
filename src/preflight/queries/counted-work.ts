// Determines what the user's own selectors count, and chooses the metric whose counts must follow the weight.

import { detectRouteLabels, isProbeRoute } from '../../base/model/http-routes.ts';
import type { EvidenceSpec } from '../../base/model/metric-spec.ts';
import { isCheckingWork, type MetricSpec } from '../../base/model/metric-spec.ts';
import type { Target } from '../../base/model/target.ts';
import { hasVersionPlaceholder, listExpressionSelectors, parsePromql } from '../../base/promql/expression.ts';
import { isJobCounterName } from '../metrics/job-counters.ts';
import { findStatusLabel } from '../metrics/preset-signals.ts';
import type { SeriesLabels } from './scope.ts';

/** The app's name says nothing about a metric, even if it is `job-board`. `{__name__=~"a|b"}` has the name `a`. */
const getNameWithoutApp = (selector: string, { deployment }: Target): string => {
  const [parsed] = listExpressionSelectors(parsePromql(selector));
  const namePattern = parsed?.matchers.find(({ label, operator }) => label === '__name__' && operator === '=~');
  const name = parsed?.metric ?? namePattern?.value.match(/[\w:]+/)?.[0] ?? '';
  return name.replace(`${deployment.replaceAll('-', '_')}_`, '');
};

const REQUEST_METRIC = /request|response|http|rpc|api|server|latency/i;
const OTHER_WORK_METRIC =
  /(?:^|[_.:])(?:client|outbound|outgoing|egress|external|downstream|dependency|db|database|\w*sql|redis|mongo\w*|kafka|cache|queue|jobs?|tasks?|size|bytes)[_.:]/i;

/**
 * True if the series count the requests that the service gets. Only those must follow the weight. A good version may
 * well send fewer database queries, which must not look like a hang.
 */
export const countsIncomingRequests = (selector: string, series: readonly SeriesLabels[], target: Target): boolean => {
  const [parsed] = listExpressionSelectors(parsePromql(selector));
  const routeLabels = detectRouteLabels(series);
  const selectsProbes = parsed?.matchers.some(
    ({ label, operator, value }) =>
      routeLabels.includes(label) && !operator.startsWith('!') && value.split('|').some(isProbeRoute),
  );
  const selectsCallers = parsed?.matchers.some(
    (matcher) => /^(?:source|src|client)/.test(matcher.label) && hasVersionPlaceholder(matcher),
  );
  if (selectsProbes || selectsCallers || OTHER_WORK_METRIC.test(getNameWithoutApp(selector, target))) return false;
  return REQUEST_METRIC.test(parsed?.metric ?? '') || routeLabels.length > 0 || findStatusLabel(series) !== null;
};

const JOB_METRIC = /(?:^|[_.:])(?:jobs?|tasks?|messages?|queue|consumer|consumed|listener|processed)(?:$|[_.:])/i;

/** True if the series count a worker's jobs. Behind a route, jobs are a side task, and do not follow the weight. */
export const countsJobs = (selector: string, target: Target): boolean => {
  const name = getNameWithoutApp(selector, target);
  if (target.routes.length > 0) return false;
  // Web apps have handlers and events too.
  return JOB_METRIC.test(name) || (isJobCounterName(name) && !/request|response/.test(name));
};

interface WorkContext {
  readonly target: Target;
  readonly listSeries: (metric: EvidenceSpec) => readonly SeriesLabels[];
  /** False if hangs must not be detected, as with generated load that the user's selectors may count. */
  readonly mayDetectHangs: boolean;
}

type CountedWork = NonNullable<EvidenceSpec['countedWork']>;

const classifyWork = (metric: EvidenceSpec, { target, listSeries, mayDetectHangs }: WorkContext): CountedWork => {
  if (metric.provider !== undefined) return 'other';
  const selector = metric.kind === 'counted' ? metric.requests : metric.histogram;
  const series = listSeries(metric);
  // A good version may count the requests of some routes under others.
  const routeLabels = detectRouteLabels(series);
  const selectsSomeRoutes = listExpressionSelectors(parsePromql(selector))[0]?.matchers.some(
    ({ label, operator }) => routeLabels.includes(label) && !operator.startsWith('!'),
  );
  // A worker's counter often has a `status` label too, but not with HTTP statuses.
  if (countsJobs(selector, target) && findStatusLabel(series) === null) return 'jobs';
  return mayDetectHangs && !selectsSomeRoutes && countsIncomingRequests(selector, series, target)
    ? 'requests'
    : 'other';
};

/**
 * Marks the user's counter that is compared with the weight, unless a preset or a recognised query has that task.
 * Requests and jobs come before other counts, and an error metric before a histogram.
 */
export const withCountedWork = (metrics: readonly MetricSpec[], context: WorkContext): readonly MetricSpec[] => {
  const deciding = metrics.filter((metric) => metric.kind !== 'measured').filter(({ dryRun }) => !dryRun);
  if (deciding.some(isCheckingWork)) return metrics;
  // The user has turned `unanswered` off on each metric with `signals`.
  const mayDetectHangs = context.mayDetectHangs && deciding.every(({ signals }) => signals === undefined);
  const [chosen] = deciding
    .filter(({ signals, disabledChecks }) => signals === undefined && !disabledChecks?.includes('unanswered'))
    .map((metric) => ({ metric, countedWork: classifyWork(metric, { ...context, mayDetectHangs }) }))
    .filter(({ metric, countedWork }) => metric.gate === undefined || countedWork === 'jobs')
    .sort(
      (a, b) =>
        Number(a.countedWork === 'other') - Number(b.countedWork === 'other') ||
        Number(a.metric.kind === 'latency') - Number(b.metric.kind === 'latency'),
    );
  return metrics.map((metric) =>
    metric === chosen?.metric ? { ...chosen.metric, countedWork: chosen.countedWork } : metric,
  );
};
