/** An example configuration for a metrics provider. The provider's page in docs/ shows the same one. */
export interface ProviderExample {
  readonly settings: string;
  /** The start of each authentication header. The API key is appended to it. */
  readonly headers: readonly string[];
  readonly requests: string;
  readonly failures: string;
  readonly query: string;
}

const DATADOG_TAGS = 'kube_namespace:{{namespace}},kube_deployment:{{deployment}}';
const ALB_DIMENSIONS = 'LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}';
const NRQL = "FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'";
const DYNATRACE_WORKLOAD_FILTER = 'eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}")';
const GKE_FILTER =
  'resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")';
const KQL = 'AppRequests | where AppRoleInstance matches regex "{{pods}}"';
const INFLUX = "FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/";
const LUCENE = 'kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/';
const LOGQL = '{namespace="{{namespace}}", pod=~"{{pods}}"} | json';
const SPL = 'index=access k8s.namespace.name={{namespace}}';
const SIGNALFLOW_FILTER =
  "filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}')";

const ELASTICSEARCH_EXAMPLE: ProviderExample = {
  settings: 'index: logs-*\npod: kubernetes.pod.name',
  headers: ['Authorization: ApiKey'],
  requests: `${LUCENE} AND status:*`,
  failures: `${LUCENE} AND status:>=500`,
  query: `p99(duration) where ${LUCENE}`,
};

export const PROVIDER_EXAMPLES: Readonly<Record<string, ProviderExample>> = {
  azure: {
    settings: 'workspace: 0b5e7c1a-3f52-4d8e-9a61-7c2d4e8f1b30\npod: AppRoleInstance',
    headers: ['Authorization: Bearer'],
    requests: KQL,
    failures: `${KQL} and Success == false`,
    query: `${KQL} | summarize percentile(DurationMs, 99)`,
  },
  cloudwatch: {
    settings: 'region: eu-west-1',
    headers: [],
    requests: `Sum AWS/ApplicationELB RequestCount ${ALB_DIMENSIONS}`,
    failures: `Sum AWS/ApplicationELB HTTPCode_Target_5XX_Count+TargetConnectionErrorCount ${ALB_DIMENSIONS}`,
    query: `Average AWS/ApplicationELB TargetResponseTime ${ALB_DIMENSIONS}`,
  },
  datadog: {
    settings: 'site: datadoghq.eu',
    headers: ['DD-API-KEY:', 'DD-APPLICATION-KEY:'],
    requests: `sum:shop.requests{${DATADOG_TAGS}}`,
    failures: `sum:shop.requests{${DATADOG_TAGS},status:5xx}`,
    query: `p99:shop.duration{${DATADOG_TAGS}}`,
  },
  dynatrace: {
    settings: 'pod: k8s.pod.name',
    headers: ['Authorization: Api-Token'],
    requests: `shop.requests.count:filter(and(${DYNATRACE_WORKLOAD_FILTER})):splitBy("k8s.pod.name")`,
    failures: `shop.requests.count:filter(and(${DYNATRACE_WORKLOAD_FILTER},eq("status","5xx"))):splitBy("k8s.pod.name")`,
    query: `shop.duration:filter(and(${DYNATRACE_WORKLOAD_FILTER})):splitBy():avg`,
  },
  elasticsearch: ELASTICSEARCH_EXAMPLE,
  google: {
    settings: 'project: acme-shop\npod: resource.labels.pod_name',
    headers: ['Authorization: Bearer'],
    requests: `metric.type = "istio.io/service/server/request_count" AND ${GKE_FILTER}`,
    failures: `metric.type = "istio.io/service/server/request_count" AND ${GKE_FILTER} AND metric.labels.response_code >= 500`,
    query: `ALIGN_DELTA REDUCE_PERCENTILE_99 metric.type = "istio.io/service/server/response_latencies" AND ${GKE_FILTER}`,
  },
  graphite: {
    settings: 'pod: 2',
    headers: ['Authorization: Bearer'],
    requests: 'stats_counts.{{namespace}}.{{pods}}.status.*',
    failures: 'stats_counts.{{namespace}}.{{pods}}.status.5xx',
    query: 'maxSeries(stats.timers.{{namespace}}.{{pods}}.duration.mean)',
  },
  influxdb: {
    settings: 'database: telegraf\npod: pod',
    headers: ['Authorization: Token'],
    requests: `SELECT sum(requests) ${INFLUX}`,
    failures: `SELECT sum(requests) ${INFLUX} AND status = '5xx'`,
    query: `SELECT mean("duration") ${INFLUX}`,
  },
  loki: {
    settings: 'pod: pod',
    headers: ['Authorization: Bearer'],
    requests: `${LOGQL} | status > 0`,
    failures: `${LOGQL} | status >= 500`,
    query: `quantile_over_time(0.99, ${LOGQL} | unwrap duration_ms | __error__="" [{{window}}]) by (namespace)`,
  },
  newrelic: {
    settings: 'account: 1234567\npod: host',
    headers: ['Api-Key:'],
    requests: `SELECT count(apm.service.transaction.duration) ${NRQL}`,
    failures: `SELECT count(apm.service.error.count) ${NRQL}`,
    query: `SELECT average(apm.service.transaction.duration) ${NRQL}`,
  },
  opensearch: { ...ELASTICSEARCH_EXAMPLE, headers: ['Authorization: Basic'] },
  splunk: {
    settings: 'pod: k8s.pod.name',
    headers: ['Authorization: Bearer'],
    requests: `${SPL} status=* | regex k8s.pod.name="{{pods}}"`,
    failures: `${SPL} status>=500 | regex k8s.pod.name="{{pods}}"`,
    query: `${SPL} | regex k8s.pod.name="{{pods}}" | stats p99(duration)`,
  },
  'splunk-observability': {
    settings: 'realm: eu0\npod: k8s.pod.name',
    headers: ['X-SF-Token:'],
    requests: `data('shop.requests', ${SIGNALFLOW_FILTER}, rollup='delta')`,
    failures: `data('shop.requests', ${SIGNALFLOW_FILTER} and filter('status', '5xx'), rollup='delta')`,
    query: `data('shop.duration', ${SIGNALFLOW_FILTER}).mean()`,
  },
};

/** The second metric on CloudWatch's docs page, which counts requests that got no response from a target. */
export const ALB_UNANSWERED_METRIC = {
  name: 'unanswered',
  requests: `Sum AWS/ApplicationELB RequestCount ${ALB_DIMENSIONS}`,
  failures: `Sum AWS/ApplicationELB RequestCount - HTTPCode_Target_2XX_Count - HTTPCode_Target_3XX_Count - HTTPCode_Target_4XX_Count - HTTPCode_Target_5XX_Count ${ALB_DIMENSIONS}`,
} as const;

export const PROVIDER_API_KEY = 'k3y-0f-the-st0re-7c1a3f52';
/** The job's AWS credentials for CloudWatch, as environment variables. */
export const AWS_KEYS = { AWS_ACCESS_KEY_ID: 'AKIAOFTHESANDBOX0001', AWS_SECRET_ACCESS_KEY: PROVIDER_API_KEY } as const;

export const getProviderExample = (name: string): ProviderExample => {
  const example = PROVIDER_EXAMPLES[name];
  if (example === undefined)
    throw new Error(`test/sandbox/stores/usages.ts has no example for the metrics provider ${name}`);
  return example;
};

/** Builds the inputs of a release whose error rate is analysed with the named metrics provider. */
export const buildProviderInputs = (
  name: string,
  url: string,
  extraSettings = '',
): Readonly<Record<string, string>> => {
  const { settings, headers, requests, failures } = getProviderExample(name);
  return {
    prometheus: '',
    store: name,
    'store-url': url,
    'store-settings': `${settings}\n${extraSettings}`,
    'store-headers': headers.map((headerPrefix) => `${headerPrefix} ${PROVIDER_API_KEY}`).join('\n'),
    metrics: JSON.stringify([{ name: 'errors', requests, failures }]),
  };
};
