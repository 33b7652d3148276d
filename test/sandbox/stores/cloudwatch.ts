import { STATUS_DROPS, STATUS_HANGS } from '../app/scenario.ts';
import { getDeploymentFromPodName, type MockProviderApi, type RecordedRequest } from './counting.ts';

// Mocks GetMetricData as botocore 1.45.8 describes it (data/cloudwatch/2010-08-01/service-2.json). The ALB metrics
// follow awsdocs/elb-application-load-balancers-user-guide at fb24293, doc_source/load-balancer-cloudwatch-metrics.md.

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
const MAX_QUERIES = 500;

/**
 * Returns the time and value that a request adds to an ALB metric. The load balancer's own 502 and 504 appear in no
 * target group metric. The guide does not say when a request is counted, so this assumes the harder case: the request
 * on arrival, and its response when it is sent.
 */
const toMetricObservations = (
  name: string,
  { at, code, latencyMs }: RecordedRequest,
): readonly (readonly [at: number, value: number])[] => {
  if (name === 'RequestCount') return [[at, 1]];
  if (code === STATUS_HANGS || code === STATUS_DROPS) return [];
  if (name === 'TargetResponseTime') return [[at + latencyMs, latencyMs / 1000]];
  return name === `HTTPCode_Target_${Math.floor(code / 100)}XX_Count` ? [[at + latencyMs, 1]] : [];
};

const computeMetricPoints = (
  requests: readonly RecordedRequest[],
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
  const observations = requests.flatMap((hit) =>
    getDeploymentFromPodName(hit.pod) === service ? toMetricObservations(MetricName, hit) : [],
  );
  return [...Map.groupBy(observations, ([at]) => (Math.floor(at / periodMs) * periodMs) / 1000)]
    .filter(([start]) => start >= StartTime && start < EndTime)
    .sort(([a], [b]) => a - b)
    .map(([start, periodObservations]) => [
      start,
      periodObservations.reduce((sum, [, value]) => sum + value, 0) / (Stat === 'Sum' ? 1 : periodObservations.length),
    ]);
};

export const mockCloudWatchApi: MockProviderApi = {
  route: /^POST \/$/,
  error: (errorMessage) => ({ __type: 'com.amazon.coral.service#Exception', message: errorMessage }),
  answer: ({ body, hits }, isPartial) => {
    const request = JSON.parse(body) as MetricData;
    if (request.MetricDataQueries.length > MAX_QUERIES) throw new Error('too many queries');
    const recentHits = hits.filter(({ at, latencyMs }) => at + latencyMs >= request.StartTime * 1000);
    const MetricDataResults = request.MetricDataQueries.map(({ Id, MetricStat }) => {
      const points = computeMetricPoints(recentHits, MetricStat, request);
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
