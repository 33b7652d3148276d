import { DROPS, HANGS } from '../app/scenario.ts';
import { type Dialect, deploymentOf, type Hit } from './counting.ts';

// GetMetricData as botocore 1.45.8 describes it (data/cloudwatch/2010-08-01/service-2.json), with the metrics of an ALB:
// awsdocs/elb-application-load-balancers-user-guide at fb24293, doc_source/load-balancer-cloudwatch-metrics.md.

interface MetricStat {
  readonly Metric: {
    readonly Namespace: string;
    readonly MetricName: string;
    readonly Dimensions: readonly { readonly Name: string; readonly Value: string }[];
  };
  readonly Period: number;
  readonly Stat: string;
}

interface MetricData {
  readonly StartTime: number;
  readonly EndTime: number;
  readonly MetricDataQueries: readonly { readonly Id: string; readonly MetricStat: MetricStat }[];
}

const MINUTE_MS = 60_000;
const MOST_QUERIES = 500;

/**
 * When a request adds to a metric, and how much. The balancer's own 502 and 504 are in no metric of a target group. The guide
 * does not say when a request is counted, so this takes the harder case: on arrival, and its response when that comes.
 */
const observed = (name: string, { at, code, latencyMs }: Hit): readonly (readonly [at: number, value: number])[] => {
  if (name === 'RequestCount') return [[at, 1]];
  if (code === HANGS || code === DROPS) return [];
  if (name === 'TargetResponseTime') return [[at + latencyMs, latencyMs / 1000]];
  return name === `HTTPCode_Target_${Math.floor(code / 100)}XX_Count` ? [[at + latencyMs, 1]] : [];
};

const pointsOf = (
  hits: readonly Hit[],
  { Metric: { Namespace, MetricName, Dimensions }, Period, Stat }: MetricStat,
  { StartTime, EndTime }: MetricData,
): readonly (readonly [seconds: number, value: number])[] => {
  if (![1, 5, 10, 20, 30].includes(Period) && Period % 60 !== 0) throw new Error('Period must be a multiple of 60');
  if (Stat !== 'Sum' && Stat !== 'Average') throw new Error(`the mock has no statistic ${Stat}`);
  const dimensions = new Map(Dimensions.map(({ Name, Value }) => [Name, Value]));
  if (Namespace !== 'AWS/ApplicationELB' || [...dimensions.keys()].sort().join() !== 'LoadBalancer,TargetGroup')
    return [];
  const service = dimensions.get('TargetGroup')?.split('/')[1];
  // An ALB reports once a minute, whatever the period.
  const periodMs = Math.max(MINUTE_MS, Period * 1000);
  const all = hits.flatMap((hit) => (deploymentOf(hit.pod) === service ? observed(MetricName, hit) : []));
  return [...Map.groupBy(all, ([at]) => (Math.floor(at / periodMs) * periodMs) / 1000)]
    .filter(([start]) => start >= StartTime && start < EndTime)
    .sort(([a], [b]) => a - b)
    .map(([start, some]) => [
      start,
      some.reduce((sum, [, value]) => sum + value, 0) / (Stat === 'Sum' ? 1 : some.length),
    ]);
};

export const cloudwatch: Dialect = {
  route: /^POST \/$/,
  error: (words) => ({ __type: 'com.amazon.coral.service#Exception', message: words }),
  answer: ({ body, hits }, isPartial) => {
    const asked = JSON.parse(body) as MetricData;
    if (asked.MetricDataQueries.length > MOST_QUERIES) throw new Error('too many queries');
    const MetricDataResults = asked.MetricDataQueries.map(({ Id, MetricStat }) => {
      const points = pointsOf(hits, MetricStat, asked);
      return {
        Id,
        StatusCode: isPartial ? 'PartialData' : 'Complete',
        Timestamps: points.map(([at]) => at),
        Values: points.map(([, value]) => value),
      };
    });
    return { MetricDataResults, Messages: [] };
  },
};
