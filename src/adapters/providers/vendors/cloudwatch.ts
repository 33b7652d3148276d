import { z } from 'zod';
import { getTimeBucketStart } from '../../../base/model/buckets.ts';
import type { ProviderQuery } from '../../../base/model/provider-kind.ts';
import type { BucketCountRow, CountProvider, ProviderQueryRange } from '../../../base/ports/count-provider.ts';
import { getAwsEndpointDomains } from '../../../base/util/aws-partitions.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import { createPartialResponseError, formatQueryId, keepNameUnescaped, toJsonRequestBody } from './adapter-helpers.ts';

// Computes failures from CloudWatch metrics as requests minus responses. A request may be counted in one time bucket
// and its response in the next, so the raw difference also includes requests in flight. Those must not count as
// failures, especially because their number jumps whenever the weight rises.

/** The request and response counts of canary or stable in one time bucket. */
interface TrafficBucket {
  readonly requests: number;
  readonly responses: number;
  /** The mean latency, or 0 if there were no responses. */
  readonly latencyMs: Ms;
}

interface UnansweredRequests {
  readonly count: number;
  /** True if responses are missing, and only the next bucket can show whether they are merely late. */
  readonly isProvisional: boolean;
}

/**
 * Estimates an upper bound on the requests in flight. Little's law gives the mean, which is doubled to allow for uneven
 * traffic. Four standard deviations are added for random variation.
 */
const estimateMaxRequestsInFlight = (buckets: readonly TrafficBucket[], bucketMs: Ms): number => {
  const requests = Math.max(...buckets.map((bucket) => bucket.requests));
  const mean = (requests * Math.max(...buckets.map((bucket) => bucket.latencyMs))) / bucketMs;
  return Math.ceil(2 * mean + 4 * Math.sqrt(mean));
};

/**
 * Counts the requests that got no response in each of these consecutive time buckets.
 *
 * Missing responses add up to a backlog. Requests in flight and late responses in the next bucket are subtracted from
 * it, and the rest counts as failures. Requests in flight are subtracted only once, not in each bucket, so a small
 * steady loss is counted too.
 */
export const countUnansweredRequests = (
  buckets: readonly TrafficBucket[],
  bucketMs: Ms,
): readonly UnansweredRequests[] => {
  const newestIndex = buckets.findLastIndex(({ requests }) => requests > 0);
  let backlog = 0;
  return buckets.map((bucket, index) => {
    const next = buckets[index + 1] ?? { requests: 0, responses: 0, latencyMs: 0 };
    // If the weight changes late in a time bucket, only the next bucket shows the new request rate, so both are
    // considered.
    const allowance = estimateMaxRequestsInFlight([bucket, next], bucketMs);
    backlog = Math.max(0, backlog + bucket.requests - bucket.responses);
    const lateResponses = Math.max(0, next.responses - next.requests);
    const count = Math.max(0, Math.min(bucket.requests, backlog - lateResponses - allowance));
    backlog = Math.min(backlog - count, allowance + lateResponses);
    return { count, isProvisional: index === newestIndex && count > 0 };
  });
};

/** The schema follows `GetMetricDataOutput` in botocore (data/cloudwatch/2010-08-01/service-2.json). */
const buildResponseSchema = () => {
  const Messages = z.array(z.object({ Value: z.string() })).nullish();
  return z.object({
    NextToken: z.string().nullish(),
    Messages,
    MetricDataResults: z.array(
      z.object({
        Id: z.string(),
        StatusCode: z.string(),
        Messages,
        Timestamps: z.array(z.number()).default([]),
        Values: z.array(z.number()).default([]),
      }),
    ),
  });
};

const isMetricsInsightsQuery = ({ text }: ProviderQuery): boolean => /^select\s/i.test(text);

/**
 * Matches a CloudWatch query such as `Sum AWS/ApplicationELB A+B Name=value Other="a value"`. A minus sign needs spaces
 * around it, because metric names may contain hyphens.
 */
const METRIC_QUERY_SYNTAX =
  /^(\S+)\s+([^\s=]+)\s+([^\s=+]+(?:(?:\s*\+\s*|\s+-\s+)[^\s=+]+)*)((?:\s+[^\s=]+=(?:"[^"]*"|[^\s"]+))*)$/;
const MINUS_OPERATOR = /\s+-\s+/;

const ALB_NAMESPACE = 'AWS/ApplicationELB';
const ALB_UNANSWERED_EXPRESSION = [
  'RequestCount',
  ...[2, 3, 4, 5].map((code) => `HTTPCode_Target_${code}XX_Count`),
].join(' - ');
/** The latency assumed when estimating requests in flight, if no CloudWatch metric provides it. */
const ASSUMED_LATENCY_MS: Ms = 1_000;
/**
 * A CloudWatch query for requests minus responses starts this many time buckets early. A small steady loss of responses
 * counts as failures only once it exceeds the requests in flight. The head start ensures that stable's usual loss is
 * counted before the canary's is.
 */
const LEAD_BUCKETS = 60;

const parseCloudWatchQuery = ({ text }: ProviderQuery) => {
  const [, Stat = '', Namespace = '', names = '', dimensions = ''] =
    METRIC_QUERY_SYNTAX.exec(text.replace(/\{\{[^{}]*\}\}/g, 'x')) ?? [];
  return { Stat, Namespace, names, dimensions, isDifference: MINUS_OPERATOR.test(names) };
};

interface MetricTerm {
  readonly Id: string;
  readonly role: 'added' | 'subtracted' | 'latency';
  readonly dataQuery: object;
}

/**
 * Each CloudWatch metric of a sum or difference is requested separately, and the arithmetic is done locally. A metric
 * that was never above 0 does not exist in CloudWatch, and is treated here as 0.
 */
const buildMetricDataQueries = (query: ProviderQuery, index: number, bucketMs: Ms): readonly MetricTerm[] => {
  const [label, Period] = [formatQueryId(index), bucketMs / 1000];
  if (isMetricsInsightsQuery(query))
    return [{ Id: label, role: 'added', dataQuery: { Expression: query.text, Period } }];
  const { Stat, Namespace, names, dimensions, isDifference } = parseCloudWatchQuery(query);
  const Dimensions = [...dimensions.matchAll(/([^\s=]+)=(?:"([^"]*)"|(\S+))/g)].map(([, Name, quoted, bare]) => ({
    Name,
    Value: quoted ?? bare,
  }));
  const createTerm = (
    suffix: number | string,
    role: MetricTerm['role'],
    MetricName: string,
    stat: string,
  ): MetricTerm => ({
    Id: `${label}_${suffix}`,
    role,
    dataQuery: { MetricStat: { Metric: { Namespace, MetricName, Dimensions }, Period, Stat: stat } },
  });
  const terms = names
    .split(isDifference ? MINUS_OPERATOR : '+')
    .map((name, position) =>
      createTerm(position, isDifference && position > 0 ? 'subtracted' : 'added', name.trim(), Stat),
    );
  if (isDifference && Namespace === ALB_NAMESPACE)
    terms.push(createTerm('latency', 'latency', 'TargetResponseTime', 'Average'));
  return terms;
};

const computeQueryStartTime = ({ queries, from, bucketMs }: ProviderQueryRange): Ms =>
  queries.some((query) => parseCloudWatchQuery(query).isDifference) ? from - LEAD_BUCKETS * bucketMs : from;

type Points = readonly (readonly [at: Ms, value: number])[];

const convertCloudWatchPointsToCounts = (
  range: ProviderQueryRange,
  query: number,
  terms: readonly MetricTerm[],
  points: ReadonlyMap<string, Points>,
): readonly BucketCountRow[] => {
  const hasRole = (wantedRole: MetricTerm['role']): boolean => terms.some(({ role }) => role === wantedRole);
  const getPoints = (wantedRole: MetricTerm['role']): Points =>
    terms.filter(({ role }) => role === wantedRole).flatMap(({ Id }) => points.get(Id) ?? []);
  if (!hasRole('subtracted')) return getPoints('added').map(([at, value]) => ({ query, pod: null, at, value }));
  const { to, bucketMs } = range;
  const start = computeQueryStartTime(range);
  const createBucketSummer = (role: MetricTerm['role']): ((at: Ms) => number) => {
    const byBucket = Map.groupBy(getPoints(role), ([at]) => getTimeBucketStart(range, at));
    return (at) => (byBucket.get(at) ?? []).reduce((sum, [, value]) => sum + value, 0);
  };
  const [requests, responses, seconds] = [
    createBucketSummer('added'),
    createBucketSummer('subtracted'),
    createBucketSummer('latency'),
  ];
  const buckets = Array.from({ length: (to - start) / bucketMs }, (_, index) => start + index * bucketMs).map((at) => ({
    requests: requests(at),
    responses: responses(at),
    latencyMs: hasRole('latency') ? 1000 * seconds(at) : ASSUMED_LATENCY_MS,
  }));
  return countUnansweredRequests(buckets, bucketMs).map(({ count, isProvisional }, index) => ({
    query,
    pod: null,
    at: start + index * bucketMs,
    value: count,
    isProvisional,
  }));
};

const validateCloudWatchQuery = (query: ProviderQuery): string | null => {
  const { Stat, Namespace, names, isDifference } = parseCloudWatchQuery(query);
  if (!isMetricsInsightsQuery(query) && names === '')
    return 'must be a statistic, namespace, metric and dimensions, such as `Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/1a2b TargetGroup={{target-group}}`, or a Metrics Insights `SELECT`';
  if (Namespace === ALB_NAMESPACE && /\S-|-\S/.test(names))
    return `${ALB_NAMESPACE} metric names contain no hyphens. To subtract, put spaces around \`-\``;
  if (isDifference && query.isFailures !== true) return 'only `failures` can be a difference';
  if (isDifference && names.includes('+')) return 'a difference cannot contain `+`. Use `Requests - A - B`';
  const isCount = isMetricsInsightsQuery(query)
    ? /^select\s+(?:sum|count)\b/i.test(query.text)
    : /^(?:Sum|SampleCount)$/.test(Stat);
  return query.use === 'value' || isCount
    ? null
    : 'must be a count. Use `Sum` or `SampleCount`, or `SUM` or `COUNT` in a `SELECT`';
};

export const cloudWatchVendor: CountProvider = {
  name: 'cloudwatch',
  title: 'CloudWatch',
  bucketMs: 60_000,
  minBucketMs: 10_000,
  // These are the periods under a minute that CloudWatch accepts (`Period` of `MetricStat` in botocore 1.45.8).
  subMinuteBucketsMs: [10_000, 20_000, 30_000],
  delayMs: 180_000,
  language: { quoteCharacters: `"'`, formatUnquoted: keepNameUnescaped, hasTargetGroups: true },
  settings: { region: { example: 'eu-west-1', pattern: /^[a-z]+(?:-[a-z]+)+-\d+$/ } },
  buildDefaultUrl: ({ region = '' }) => `https://monitoring.${region}.${getAwsEndpointDomains(region)[0]}`,
  login: { cloud: 'aws', signingService: 'monitoring' },
  queriesPerRequest: 100,
  needsOwnRequest: isMetricsInsightsQuery,
  findQueryError: validateCloudWatchQuery,
  // The ALB metrics are described in awsdocs/elb-application-load-balancers-user-guide at fb24293,
  // doc_source/load-balancer-cloudwatch-metrics.md.
  findQueryWarning: ({ text, isFailures }, allQueries) => {
    if (!isFailures || !text.includes('HTTPCode_Target_5XX_Count')) return null;
    if (allQueries.some((query) => parseCloudWatchQuery(query).isDifference)) return null;
    return `\`HTTPCode_Target_5XX_Count\` misses the 502 and 504 that the ALB returns when a pod hangs or drops the connection. Add a metric whose \`failures\` counts \`${ALB_UNANSWERED_EXPRESSION}\``;
  },
  buildRequest: (range) => ({
    path: '/',
    headers: [['X-Amz-Target', 'GraniteServiceVersion20100801.GetMetricData']],
    body: toJsonRequestBody(
      {
        StartTime: computeQueryStartTime(range) / 1000,
        EndTime: range.to / 1000,
        ScanBy: 'TimestampAscending',
        MetricDataQueries: range.queries.flatMap((query, index) =>
          buildMetricDataQueries(query, index, range.bucketMs).map(({ Id, dataQuery }) => ({ Id, ...dataQuery })),
        ),
      },
      'application/x-amz-json-1.0',
    ),
  }),
  parseResponse: (body, range) => {
    const { NextToken, Messages, MetricDataResults: results } = buildResponseSchema().parse(JSON.parse(body));
    const [message] = [...(Messages ?? []), ...results.flatMap((result) => result.Messages ?? [])];
    const status = results.find(({ StatusCode }) => StatusCode !== 'Complete')?.StatusCode;
    if (status === 'Forbidden') return problem({ kind: 'denied', message: message?.Value ?? status });
    const partialReason = message?.Value ?? status;
    if (partialReason !== undefined || NextToken)
      return createPartialResponseError(partialReason ?? 'the result has more pages');
    // A Metrics Insights `SELECT` with `GROUP BY` returns several results with the same `Id`.
    const points = new Map(
      [...Map.groupBy(results, ({ Id }) => Id)].map(([Id, idResults]): [string, Points] => [
        Id,
        idResults.flatMap(({ Timestamps, Values }) =>
          Timestamps.map((at, index) => [at * 1000, Values[index] ?? Number.NaN] as const),
        ),
      ]),
    );
    const terms = range.queries.map((query, index) => buildMetricDataQueries(query, index, range.bucketMs));
    // CloudWatch returns a result with empty lists even for a metric without data, so a missing result means a partial
    // response.
    if (!range.queries.some(isMetricsInsightsQuery) && terms.flat().some(({ Id }) => !points.has(Id)))
      return createPartialResponseError('a metric has no result');
    return ok(terms.flatMap((queryTerms, query) => convertCloudWatchPointsToCounts(range, query, queryTerms, points)));
  },
};
