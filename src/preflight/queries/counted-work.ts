// Determines what the team's own selectors count.

import { detectRouteLabels, isProbeRoute } from '../../base/model/http-routes.ts';
import type { MetricRole } from '../../base/model/planned-metric.ts';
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

export const classifyWork = (selector: string, series: readonly SeriesLabels[], target: Target): MetricRole['work'] => {
  // A good version may count the requests of some routes under others.
  const routeLabels = detectRouteLabels(series);
  const selectsSomeRoutes = listExpressionSelectors(parsePromql(selector))[0]?.matchers.some(
    ({ label, operator }) => routeLabels.includes(label) && !operator.startsWith('!'),
  );
  // A worker's counter often has a `status` label too, but not with HTTP statuses.
  if (countsJobs(selector, target) && findStatusLabel(series) === null) return 'jobs';
  return !selectsSomeRoutes && countsIncomingRequests(selector, series, target) ? 'requests' : 'other';
};
