// Simulates the series that client libraries and routers export. A series appears with its first request.
import type { ExposedSample, Labels } from '../counters.ts';
import { LATENCY_BUCKETS } from '../counters.ts';
import { getDeploymentFromPodName } from '../stores/counting.ts';
import { type Response, type Scenario, STATUS_DROPS, STATUS_HANGS } from './scenario.ts';

interface Counter {
  readonly labels: Labels;
  value: number;
}

interface Histogram {
  readonly buckets: readonly (readonly [bound: number, counter: Counter])[];
  readonly sum: Counter;
}

/** The series that one Prometheus scrape target exports. */
export interface ScrapeTarget {
  readonly series: Counter[];
  readonly counters: Map<string, Counter>;
  readonly histograms: Map<string, Histogram>;
  /** The labels of the series that the target has stopped exporting. */
  readonly deletedSeries: Set<Labels>;
}

export const createScrapeTarget = (): ScrapeTarget => ({
  series: [],
  counters: new Map(),
  histograms: new Map(),
  deletedSeries: new Set(),
});

/** Traefik's default `metrics.prometheus.buckets`, and Istio's for `istio_request_duration_milliseconds`. */
const TRAEFIK_BUCKETS = [0.1, 0.3, 1.2, 5];
const ISTIO_BUCKETS = [0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 30_000, 60_000];

const addCounterSeries = (target: ScrapeTarget, name: string, labels: Labels): Counter => {
  const counter = { labels: { __name__: name, ...labels }, value: 0 };
  target.series.push(counter);
  return counter;
};

const incrementCounter = (target: ScrapeTarget, key: string, name: string, labels: Labels, amount = 1): void => {
  const counter = target.counters.get(key) ?? addCounterSeries(target, name, labels);
  target.counters.set(key, counter);
  counter.value += amount;
};

export const setPodSeries = (target: ScrapeTarget, pod: string, { labels, value }: ExposedSample): void => {
  const key = JSON.stringify(labels);
  const { __name__: name = '', ...ownLabels } = labels;
  const series = target.counters.get(key) ?? addCounterSeries(target, name, { namespace: 'shop', pod, ...ownLabels });
  target.counters.set(key, series);
  series.value = value;
};

interface HistogramFamily {
  readonly name: string;
  readonly bounds: readonly number[];
  /** True if the histogram's `_count` is exported separately, as the request counter with more labels. */
  readonly withoutCount?: boolean;
}

const createHistogram = (
  target: ScrapeTarget,
  { name, bounds, withoutCount }: HistogramFamily,
  labels: Labels,
): Histogram => ({
  buckets: [
    ...bounds.map(
      (bound) => [bound, addCounterSeries(target, `${name}_bucket`, { ...labels, le: String(bound) })] as const,
    ),
    [Number.POSITIVE_INFINITY, addCounterSeries(target, `${name}_bucket`, { ...labels, le: '+Inf' })],
    ...(withoutCount ? [] : [[Number.POSITIVE_INFINITY, addCounterSeries(target, `${name}_count`, labels)] as const]),
  ],
  sum: addCounterSeries(target, `${name}_sum`, labels),
});

const observeHistogram = (
  target: ScrapeTarget,
  key: string,
  family: HistogramFamily,
  labels: Labels,
  value: number,
): void => {
  const histogram = target.histograms.get(key) ?? createHistogram(target, family, labels);
  target.histograms.set(key, histogram);
  for (const [bound, counter] of histogram.buckets) if (value <= bound) counter.value += 1;
  histogram.sum.value += value;
};

/** The gRPC equivalents of the scenarios' HTTP statuses, from google/rpc/code.proto. */
const GRPC_CODES: Labels = {
  200: 'OK',
  400: 'InvalidArgument',
  401: 'Unauthenticated',
  403: 'PermissionDenied',
  404: 'NotFound',
  429: 'ResourceExhausted',
  500: 'Internal',
  503: 'Unavailable',
};

const DURATION_METRIC = 'http_request_duration_seconds';
const OTEL_DURATION_METRIC = 'http_server_request_duration_seconds';

/** Counts a request in the pod's own metrics. An app only counts requests to which it has responded. */
export const countRequestInPod = (
  { exporter = 'pods', newBuckets, newNames }: Scenario,
  pod: { readonly name: string; readonly isNew: boolean; readonly target: ScrapeTarget },
  { route, code, ms }: Response,
): void => {
  if (code <= 0 || !['pods', 'express', 'spring', 'grpc'].includes(exporter)) return;
  const bounds = (pod.isNew && newBuckets) || LATENCY_BUCKETS;
  const podLabels = { namespace: 'shop', pod: pod.name, job: 'pods' };
  const status = String(code);
  if (exporter === 'express') {
    observeHistogram(
      pod.target,
      status,
      { name: DURATION_METRIC, bounds },
      { ...podLabels, status_code: status },
      ms / 1000,
    );
    return;
  }
  if (exporter === 'spring') {
    const springLabels = { ...podLabels, uri: route, status };
    incrementCounter(pod.target, `${route} ${code}`, 'http_server_requests_seconds_count', springLabels);
    incrementCounter(pod.target, `${route} ${code} sum`, 'http_server_requests_seconds_sum', springLabels, ms / 1000);
    return;
  }
  if (exporter === 'grpc') {
    const method = { ...podLabels, grpc_service: 'shop.v1.Shop', grpc_method: route.slice(1) };
    const grpcCode = GRPC_CODES[status] ?? 'Unknown';
    incrementCounter(pod.target, `${route} ${code}`, 'grpc_server_handled_total', { ...method, grpc_code: grpcCode });
    observeHistogram(pod.target, route, { name: 'grpc_server_handling_seconds', bounds }, method, ms / 1000);
    return;
  }
  const labels = { ...podLabels, handler: route };
  const isOtel = pod.isNew && newNames === true;
  const [counter, statusLabel] = isOtel
    ? [`${OTEL_DURATION_METRIC}_count`, 'http_response_status_code']
    : ['http_requests_total', 'code'];
  incrementCounter(pod.target, `${route} ${code}`, counter, { ...labels, [statusLabel]: status });
  observeHistogram(
    pod.target,
    route,
    { name: isOtel ? OTEL_DURATION_METRIC : DURATION_METRIC, bounds, withoutCount: isOtel },
    labels,
    ms / 1000,
  );
};

/**
 * Counts a request in ingress-nginx's metrics, as a ServiceMonitor without `honorLabels` stores them. `namespace` and
 * `service` are the controller's. Every request is labelled with stable's Service, and the `canary` label holds the
 * canary's upstream (rootfs/etc/nginx/lua/monitor.lua, v1.15.1).
 */
const countRequestInNginx = (target: ScrapeTarget, service: string, { code, ms }: Response): void => {
  const labels = {
    pod: 'ingress-nginx-controller-0',
    namespace: 'ingress-nginx',
    service: 'ingress-nginx-controller-metrics',
    exported_namespace: 'shop',
    exported_service: 'checkout',
    method: 'GET',
    path: '/',
    status: String(code === STATUS_HANGS ? 499 : code),
    ...(service !== 'checkout' && { canary: `shop-${service}-80` }),
  };
  const family = { name: 'nginx_ingress_controller_request_duration_seconds', bounds: LATENCY_BUCKETS };
  incrementCounter(target, `${service} ${code}`, 'nginx_ingress_controller_requests', labels);
  observeHistogram(target, `${service} ${code}`, family, labels, ms / 1000);
};

export const observeLatencyInSidecar = (
  pod: { readonly name: string; readonly target: ScrapeTarget },
  { code, ms }: Response,
): void => {
  const labels = {
    pod: pod.name,
    namespace: 'shop',
    reporter: 'destination',
    destination_workload_namespace: 'shop',
    destination_workload: getDeploymentFromPodName(pod.name),
    response_code: String(code),
  };
  const family = { name: 'istio_request_duration_milliseconds', bounds: ISTIO_BUCKETS };
  observeHistogram(pod.target, `sidecar ${code}`, family, labels, ms);
};

const toTraefikServiceName = (service: string): string => `shop-${service}-http-80@kubernetesgateway`;

/** Deletes Traefik's series of a Service. */
export const deleteTraefikServiceSeries = (target: ScrapeTarget, service: string): void => {
  const { series, counters, histograms, deletedSeries } = target;
  for (const { labels } of series) if (labels['service'] === toTraefikServiceName(service)) deletedSeries.add(labels);
  series.splice(0, series.length, ...series.filter(({ labels }) => !deletedSeries.has(labels)));
  for (const family of [counters, histograms])
    for (const key of family.keys()) if (key.startsWith(`${service} `)) family.delete(key);
};

/** A router counts a request whose client gave up as 499 (Traefik, nginx) or 0 (Istio), and a dropped connection as 502. */
export const countRequestInRouter = (
  scenario: Scenario,
  target: ScrapeTarget,
  service: string,
  response: Response,
): void => {
  const exporter = scenario.routerExporter ?? scenario.exporter;
  const code = response.code === STATUS_DROPS ? 502 : response.code;
  const key = `${service} ${code}`;
  if (exporter === 'traefik') {
    const labels = {
      pod: 'traefik-0',
      namespace: 'traefik',
      service: toTraefikServiceName(service),
      protocol: 'http',
      method: 'GET',
      code: String(code === STATUS_HANGS ? 499 : code),
    };
    const family = { name: 'traefik_service_request_duration_seconds', bounds: TRAEFIK_BUCKETS };
    incrementCounter(target, key, 'traefik_service_requests_total', labels);
    observeHistogram(target, key, family, labels, response.ms / 1000);
  } else if (exporter === 'istio') {
    const labels = {
      pod: 'gateway-0',
      namespace: 'istio-system',
      reporter: 'source',
      destination_service_namespace: 'shop',
      destination_service_name: service,
      request_protocol: 'http',
      response_code: String(code),
    };
    incrementCounter(target, key, 'istio_requests_total', labels);
    observeHistogram(
      target,
      key,
      { name: 'istio_request_duration_milliseconds', bounds: ISTIO_BUCKETS },
      labels,
      response.ms,
    );
  } else if (exporter === 'nginx') countRequestInNginx(target, service, { ...response, code });
};
