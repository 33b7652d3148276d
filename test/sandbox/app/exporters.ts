// The series that client libraries and routers export. A series appears with its first request.
import type { Labels } from '../counters.ts';
import { LATENCY_BUCKETS } from '../counters.ts';
import { DROPS, HANGS, type Response, type Scenario } from './scenario.ts';

interface Counter {
  readonly labels: Labels;
  value: number;
}

interface Histogram {
  readonly buckets: readonly (readonly [bound: number, counter: Counter])[];
  readonly sum: Counter;
}

/** One scrape target. */
export interface Target {
  readonly series: Counter[];
  readonly counters: Map<string, Counter>;
  readonly histograms: Map<string, Histogram>;
}

export const newTarget = (): Target => ({ series: [], counters: new Map(), histograms: new Map() });

/** Traefik's default `metrics.prometheus.buckets`, and Istio's for `istio_request_duration_milliseconds`. */
const TRAEFIK_BUCKETS = [0.1, 0.3, 1.2, 5];
const ISTIO_BUCKETS = [0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 30_000, 60_000];

const created = (target: Target, name: string, labels: Labels): Counter => {
  const counter = { labels: { __name__: name, ...labels }, value: 0 };
  target.series.push(counter);
  return counter;
};

const increment = (target: Target, key: string, name: string, labels: Labels): void => {
  const counter = target.counters.get(key) ?? created(target, name, labels);
  target.counters.set(key, counter);
  counter.value += 1;
};

interface Family {
  readonly name: string;
  readonly bounds: readonly number[];
  /** Its `_count` is exported as the request counter, with more labels. */
  readonly withoutCount?: boolean;
}

const newHistogram = (target: Target, { name, bounds, withoutCount }: Family, labels: Labels): Histogram => ({
  buckets: [
    ...bounds.map((bound) => [bound, created(target, `${name}_bucket`, { ...labels, le: String(bound) })] as const),
    [Number.POSITIVE_INFINITY, created(target, `${name}_bucket`, { ...labels, le: '+Inf' })],
    ...(withoutCount ? [] : [[Number.POSITIVE_INFINITY, created(target, `${name}_count`, labels)] as const]),
  ],
  sum: created(target, `${name}_sum`, labels),
});

const observe = (target: Target, key: string, family: Family, labels: Labels, value: number): void => {
  const histogram = target.histograms.get(key) ?? newHistogram(target, family, labels);
  target.histograms.set(key, histogram);
  for (const [bound, counter] of histogram.buckets) if (value <= bound) counter.value += 1;
  histogram.sum.value += value;
};

const DURATION = 'http_request_duration_seconds';
const OTEL_DURATION = 'http_server_request_duration_seconds';

/** An app counts a request when it has answered it. */
export const countInPod = (
  { exporter = 'pods', newBuckets, newNames }: Scenario,
  pod: { readonly name: string; readonly isNew: boolean; readonly target: Target },
  { route, code, ms }: Response,
): void => {
  if (code <= 0 || (exporter !== 'pods' && exporter !== 'express')) return;
  const bounds = (pod.isNew && newBuckets) || LATENCY_BUCKETS;
  const own = { namespace: 'shop', pod: pod.name, job: 'pods' };
  const status = String(code);
  if (exporter === 'express') {
    observe(pod.target, status, { name: DURATION, bounds }, { ...own, status_code: status }, ms / 1000);
    return;
  }
  const labels = { ...own, handler: route };
  const isOtel = pod.isNew && newNames === true;
  const [counter, statusLabel] = isOtel
    ? [`${OTEL_DURATION}_count`, 'http_response_status_code']
    : ['http_requests_total', 'code'];
  increment(pod.target, `${route} ${code}`, counter, { ...labels, [statusLabel]: status });
  observe(
    pod.target,
    route,
    { name: isOtel ? OTEL_DURATION : DURATION, bounds, withoutCount: isOtel },
    labels,
    ms / 1000,
  );
};

/**
 * ingress-nginx as a ServiceMonitor without `honorLabels` stores it: `namespace` and `service` are the controller's. Every
 * request has stable's Service, and `canary` has the canary's upstream (rootfs/etc/nginx/lua/monitor.lua, v1.15.1).
 */
const countInNginx = (target: Target, service: string, { code, ms }: Response): void => {
  const labels = {
    pod: 'ingress-nginx-controller-0',
    namespace: 'ingress-nginx',
    service: 'ingress-nginx-controller-metrics',
    exported_namespace: 'shop',
    exported_service: 'checkout',
    method: 'GET',
    path: '/',
    status: String(code === HANGS ? 499 : code),
    ...(service !== 'checkout' && { canary: `shop-${service}-80` }),
  };
  const family = { name: 'nginx_ingress_controller_request_duration_seconds', bounds: LATENCY_BUCKETS };
  increment(target, `${service} ${code}`, 'nginx_ingress_controller_requests', labels);
  observe(target, `${service} ${code}`, family, labels, ms / 1000);
};

const traefikName = (service: string): string => `shop-${service}-http-80@kubernetesgateway`;

/** Deletes Traefik's series of a Service. */
export const deleteService = ({ series, counters, histograms }: Target, service: string): void => {
  const kept = series.filter(({ labels }) => labels['service'] !== traefikName(service));
  series.splice(0, series.length, ...kept);
  for (const family of [counters, histograms])
    for (const key of family.keys()) if (key.startsWith(`${service} `)) family.delete(key);
};

/** A router counts a request whose client gave up as 499 (Traefik, nginx) or 0 (Istio), and a dropped connection as 502. */
export const countInRouter = ({ exporter }: Scenario, target: Target, service: string, response: Response): void => {
  const code = response.code === DROPS ? 502 : response.code;
  const key = `${service} ${code}`;
  if (exporter === 'traefik') {
    const labels = {
      pod: 'traefik-0',
      namespace: 'traefik',
      service: traefikName(service),
      protocol: 'http',
      method: 'GET',
      code: String(code === HANGS ? 499 : code),
    };
    const family = { name: 'traefik_service_request_duration_seconds', bounds: TRAEFIK_BUCKETS };
    increment(target, key, 'traefik_service_requests_total', labels);
    observe(target, key, family, labels, response.ms / 1000);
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
    increment(target, key, 'istio_requests_total', labels);
    observe(target, key, { name: 'istio_request_duration_milliseconds', bounds: ISTIO_BUCKETS }, labels, response.ms);
  } else if (exporter === 'nginx') countInNginx(target, service, { ...response, code });
};
