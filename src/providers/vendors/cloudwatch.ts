import { z } from 'zod';
import type { CountProvider, ProviderQueryRange, Row } from '../../ports/count-provider.ts';
import { bucketStart } from '../../rollout/model/buckets.ts';
import type { ProviderQuery } from '../../rollout/model/provider-kind.ts';
import { awsDomains } from '../../util/aws-partitions.ts';
import { type Ms, ok, problem } from '../../util/units.ts';
import { asItIs, json, labelOf, partial } from './parts.ts';

// Failures as requests minus responses. A request may be counted in one bucket and its response in the next, so the plain
// difference also holds the requests in flight. It jumps whenever a version's weight rises.

/** One bucket of one version. */
interface Exchange {
  readonly requests: number;
  readonly responses: number;
  /** Mean; 0: nothing was answered. */
  readonly latencyMs: Ms;
}

interface Unanswered {
  readonly count: number;
  /** Responses are missing, and only the next bucket can show whether they are late. */
  readonly isProvisional: boolean;
}

/** Little's law gives the mean. Twice that allows for uneven traffic, and four standard deviations for chance. */
const mostInFlight = (buckets: readonly Exchange[], bucketMs: Ms): number => {
  const requests = Math.max(...buckets.map((one) => one.requests));
  const mean = (requests * Math.max(...buckets.map((one) => one.latencyMs))) / bucketMs;
  return Math.ceil(2 * mean + 4 * Math.sqrt(mean));
};

/**
 * Takes consecutive buckets. A missing response is a failure once the backlog exceeds what can be in flight, and the
 * next bucket has not made up for it. The allowance applies to the backlog, not to each bucket, so a small steady loss
 * is counted too.
 */
export const unansweredIn = (buckets: readonly Exchange[], bucketMs: Ms): readonly Unanswered[] => {
  const newest = buckets.findLastIndex(({ requests }) => requests > 0);
  let backlog = 0;
  return buckets.map((bucket, index) => {
    const next = buckets[index + 1] ?? { requests: 0, responses: 0, latencyMs: 0 };
    // After a change of weight late in a bucket, only the next one has the rate at its end.
    const allowance = mostInFlight([bucket, next], bucketMs);
    backlog = Math.max(0, backlog + bucket.requests - bucket.responses);
    const madeUp = Math.max(0, next.responses - next.requests);
    const count = Math.max(0, Math.min(bucket.requests, backlog - madeUp - allowance));
    backlog = Math.min(backlog - count, allowance + madeUp);
    return { count, isProvisional: index === newest && count > 0 };
  });
};

/** `GetMetricDataOutput` in botocore, data/cloudwatch/2010-08-01/service-2.json. */
const answer = () => {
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

const isInsights = ({ text }: ProviderQuery): boolean => /^select\s/i.test(text);

/** `Sum AWS/ApplicationELB A+B Name=value Other="a value"`. A minus needs spaces, because names may have hyphens. */
const METRIC = /^(\S+)\s+([^\s=]+)\s+([^\s=+]+(?:(?:\s*\+\s*|\s+-\s+)[^\s=+]+)*)((?:\s+[^\s=]+=(?:"[^"]*"|[^\s"]+))*)$/;
const MINUS = /\s+-\s+/;

const ALB = 'AWS/ApplicationELB';
const UNANSWERED = ['RequestCount', ...[2, 3, 4, 5].map((code) => `HTTPCode_Target_${code}XX_Count`)].join(' - ');
/** Used if no metric gives the latency for a difference. */
const ASSUMED_LATENCY_MS: Ms = 1_000;
/** A difference is read from so much earlier, so that stable's usual loss is counted before the canary's is. */
const LEAD_BUCKETS = 60;

const partsOf = ({ text }: ProviderQuery) => {
  const [, Stat = '', Namespace = '', names = '', dimensions = ''] =
    METRIC.exec(text.replace(/\{\{[^{}]*\}\}/g, 'x')) ?? [];
  return { Stat, Namespace, names, dimensions, isDifference: MINUS.test(names) };
};

interface Term {
  readonly Id: string;
  readonly role: 'added' | 'subtracted' | 'latency';
  readonly request: object;
}

/** Metrics are added and subtracted here: one that was never above 0 does not exist. */
const termsOf = (query: ProviderQuery, index: number, bucketMs: Ms): readonly Term[] => {
  const [label, Period] = [labelOf(index), bucketMs / 1000];
  if (isInsights(query)) return [{ Id: label, role: 'added', request: { Expression: query.text, Period } }];
  const { Stat, Namespace, names, dimensions, isDifference } = partsOf(query);
  const Dimensions = [...dimensions.matchAll(/([^\s=]+)=(?:"([^"]*)"|(\S+))/g)].map(([, Name, quoted, bare]) => ({
    Name,
    Value: quoted ?? bare,
  }));
  const term = (suffix: number | string, role: Term['role'], MetricName: string, stat: string): Term => ({
    Id: `${label}_${suffix}`,
    role,
    request: { MetricStat: { Metric: { Namespace, MetricName, Dimensions }, Period, Stat: stat } },
  });
  return [
    ...names
      .split(isDifference ? MINUS : '+')
      .map((name, at) => term(at, isDifference && at > 0 ? 'subtracted' : 'added', name.trim(), Stat)),
    ...(isDifference && Namespace === ALB ? [term('latency', 'latency', 'TargetResponseTime', 'Average')] : []),
  ];
};

const startOf = ({ queries, from, bucketMs }: ProviderQueryRange): Ms =>
  queries.some((query) => partsOf(query).isDifference) ? from - LEAD_BUCKETS * bucketMs : from;

type Points = readonly (readonly [at: Ms, value: number])[];

const rowsOf = (
  question: ProviderQueryRange,
  query: number,
  terms: readonly Term[],
  points: ReadonlyMap<string, Points>,
): readonly Row[] => {
  const has = (wanted: Term['role']): boolean => terms.some(({ role }) => role === wanted);
  const of = (wanted: Term['role']): Points =>
    terms.flatMap(({ Id, role }) => (role === wanted ? (points.get(Id) ?? []) : []));
  if (!has('subtracted')) return of('added').map(([at, value]) => ({ query, pod: null, at, value }));
  const { to, bucketMs } = question;
  const start = startOf(question);
  const sums = (role: Term['role']): ((at: Ms) => number) => {
    const byBucket = Map.groupBy(of(role), ([at]) => bucketStart(question, at));
    return (at) => (byBucket.get(at) ?? []).reduce((sum, [, value]) => sum + value, 0);
  };
  const [requests, responses, seconds] = [sums('added'), sums('subtracted'), sums('latency')];
  const buckets = Array.from({ length: (to - start) / bucketMs }, (_, index) => start + index * bucketMs).map((at) => ({
    requests: requests(at),
    responses: responses(at),
    latencyMs: has('latency') ? 1000 * seconds(at) : ASSUMED_LATENCY_MS,
  }));
  return unansweredIn(buckets, bucketMs).map(({ count, isProvisional }, index) => ({
    query,
    pod: null,
    at: start + index * bucketMs,
    value: count,
    isProvisional,
  }));
};

const problemOf = (query: ProviderQuery): string | null => {
  const { Stat, Namespace, names, isDifference } = partsOf(query);
  if (!isInsights(query) && names === '')
    return 'must be a statistic, namespace, metric and dimensions, such as `Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/1a2b TargetGroup={{target-group}}`, or a Metrics Insights `SELECT`';
  if (Namespace === ALB && /\S-|-\S/.test(names))
    return `${ALB} metric names contain no hyphens. To subtract, put spaces around \`-\``;
  if (isDifference && query.isFailures !== true) return 'only `failures` can be a difference';
  if (isDifference && names.includes('+')) return 'a difference cannot contain `+`. Use `Requests - A - B`';
  const counts = isInsights(query) ? /^select\s+(?:sum|count)\b/i.test(query.text) : /^(?:Sum|SampleCount)$/.test(Stat);
  return query.use === 'value' || counts
    ? null
    : 'must be a count. Use `Sum` or `SampleCount`, or `SUM` or `COUNT` in a `SELECT`';
};

export const cloudwatch: CountProvider = {
  name: 'cloudwatch',
  title: 'CloudWatch',
  bucketMs: 60_000,
  finestMs: 10_000,
  // `Period` of `MetricStat` in botocore 1.45.8.
  shortBucketsMs: [10_000, 20_000, 30_000],
  delayMs: 180_000,
  language: { quotes: `"'`, bare: asItIs, hasTargetGroups: true },
  settings: { region: { example: 'eu-west-1', form: /^[a-z]+(?:-[a-z]+)+-\d+$/ } },
  url: ({ region = '' }) => `https://monitoring.${region}.${awsDomains(region)[0]}`,
  login: { cloud: 'aws', service: 'monitoring' },
  perRequest: 100,
  isAlone: isInsights,
  problemOf,
  // awsdocs/elb-application-load-balancers-user-guide at fb24293, doc_source/load-balancer-cloudwatch-metrics.md
  warningOf: ({ text, isFailures }, all) =>
    isFailures && text.includes('HTTPCode_Target_5XX_Count') && !all.some((one) => partsOf(one).isDifference)
      ? `\`HTTPCode_Target_5XX_Count\` misses the 502 and 504 that the ALB returns when a pod hangs or drops the connection. Add a metric whose \`failures\` counts \`${UNANSWERED}\``
      : null,
  ask: (question) => ({
    path: '/',
    headers: [['X-Amz-Target', 'GraniteServiceVersion20100801.GetMetricData']],
    body: json(
      {
        StartTime: startOf(question) / 1000,
        EndTime: question.to / 1000,
        ScanBy: 'TimestampAscending',
        MetricDataQueries: question.queries.flatMap((query, index) =>
          termsOf(query, index, question.bucketMs).map(({ Id, request }) => ({ Id, ...request })),
        ),
      },
      'application/x-amz-json-1.0',
    ),
  }),
  read: (body, question) => {
    const { NextToken, Messages, MetricDataResults: results } = answer().parse(JSON.parse(body));
    const [message] = [...(Messages ?? []), ...results.flatMap((one) => one.Messages ?? [])];
    const status = results.find(({ StatusCode }) => StatusCode !== 'Complete')?.StatusCode;
    if (status === 'Forbidden') return problem({ kind: 'denied', words: message?.Value ?? status });
    const lack = message?.Value ?? status;
    if (lack !== undefined || NextToken) return partial(lack ?? 'the result has more pages');
    // A `SELECT` with `GROUP BY` has several results of one Id.
    const points = new Map(
      [...Map.groupBy(results, ({ Id }) => Id)].map(([Id, some]): [string, Points] => [
        Id,
        some.flatMap(({ Timestamps, Values }) =>
          Timestamps.map((at, index) => [at * 1000, Values[index] ?? Number.NaN] as const),
        ),
      ]),
    );
    const terms = question.queries.map((query, index) => termsOf(query, index, question.bucketMs));
    // A metric without data still has its result, with empty lists.
    if (!question.queries.some(isInsights) && terms.flat().some(({ Id }) => !points.has(Id)))
      return partial('a metric has no result');
    return ok(terms.flatMap((some, query) => rowsOf(question, query, some, points)));
  },
};
