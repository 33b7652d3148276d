import { bindPlaceholders } from '../../../../src/base/model/placeholders.ts';
import type { VersionRole } from '../../../../src/base/util/units.ts';

type Labels = Readonly<Record<string, string>>;

/** The placeholder values for each version in a rollout of Deployment shop/checkout. */
const PLACEHOLDER_VALUES = {
  stable: { deployment: 'checkout', service: 'checkout', pods: 'checkout-5d9c7b6f4-[a-z0-9]{5}' },
  canary: { deployment: 'checkout-canary', service: 'checkout-canary', pods: 'checkout-canary-7f6d5c4b8-[a-z0-9]{5}' },
} as const;

export const bindPresetSelector = (selector: string, version: VersionRole, route = 'checkout'): string =>
  bindPlaceholders(selector, { namespace: 'shop', route, arm: version, window: '60s', ...PLACEHOLDER_VALUES[version] });

export const buildConsulLabels = (service: string, namespace = 'default'): Labels => ({
  consul_destination_service: service,
  consul_destination_namespace: namespace,
  consul_destination_datacenter: 'dc1',
});

/**
 * Builds the labels that ingress-nginx puts on its request metrics (internal/ingress/metric/collectors/socket.go,
 * v1.15.1).
 */
export const buildNginxLabels = (service: string, canary = '', changes: Labels = {}): Labels => ({
  namespace: 'shop',
  ingress: 'checkout',
  service,
  canary,
  method: 'GET',
  status: '200',
  ...changes,
});
/** Adds the scrape target's labels. As in Prometheus, the metric's conflicting labels get the prefix `exported_`. */
export const withScrapeTargetLabels = (
  { namespace = '', service = '', ...labels }: Labels,
  targetLabels: Labels,
): Labels => ({
  ...labels,
  exported_namespace: namespace,
  ...(targetLabels['service'] === undefined ? { service } : { exported_service: service }),
  ...targetLabels,
});
export const NGINX_CONTROLLER_POD_LABELS = { namespace: 'ingress-nginx', pod: 'ingress-nginx-controller-7d5c9' };
export const NGINX_CONTROLLER_SERVICE_LABELS = {
  ...NGINX_CONTROLLER_POD_LABELS,
  service: 'ingress-nginx-controller-metrics',
};

interface Matcher {
  readonly label: string;
  readonly operator: string;
  readonly value: string;
}

const parseLabelMatchers = (selector: string): readonly Matcher[] => {
  const inside = selector.slice(selector.indexOf('{') + 1, selector.lastIndexOf('}'));
  return [...inside.matchAll(/([a-z][A-Za-z0-9_]*)(=~|!~|!=|=)"((?:[^"\\]|\\.)*)"/g)].map(
    ([, label = '', operator = '', value = '']) => ({ label, operator, value: value.replaceAll('\\\\', '\\') }),
  );
};

const matchesLabels = ({ label, operator, value }: Matcher, labels: Labels): boolean => {
  // A missing label counts as empty, and a regex must match the whole value (prometheus.io, querying basics).
  const labelValue = labels[label] ?? '';
  const matches = new RegExp(`^(?:${value})$`, 'u').test(labelValue);
  return { '=': labelValue === value, '!=': labelValue !== value, '=~': matches, '!~': !matches }[operator] ?? false;
};

/** Returns true if Prometheus would return this series for a selector whose placeholders are filled in. */
export const selectorMatchesSeries = (selector: string, metric: string, labels: Labels): boolean =>
  selector.slice(0, selector.indexOf('{')) === metric &&
  parseLabelMatchers(selector).every((matcher) => matchesLabels(matcher, labels));

const STABLE_POD = 'checkout-5d9c7b6f4-x7k2p';
export const PRESET_CANARY_POD = 'checkout-canary-7f6d5c4b8-q9w8e';

export type PresetSeriesCase = readonly [metric: string, labels: Labels, arms: readonly string[]];

const PODS: readonly (readonly [pod: string, namespace: string, arms: readonly string[]])[] = [
  [STABLE_POD, 'shop', ['stable']],
  [PRESET_CANARY_POD, 'shop', ['canary']],
  [STABLE_POD, 'shop2', []],
  ['checkout2-5d9c7b6f4-x7k2p', 'shop', []],
  ['checkout-canary2-7f6d5c4b8-q9w8e', 'shop', []],
];

const buildPodSeriesCases = (
  metric: string,
  labels: Labels = {},
  namespaceLabel = 'namespace',
  podLabel = 'pod',
): readonly PresetSeriesCase[] =>
  PODS.map(([name, namespace, versions]) => [
    metric,
    { ...labels, [namespaceLabel]: namespace, [podLabel]: name },
    versions,
  ]);

/** The series that application pods expose, by preset, each with the versions whose selectors must match it. */
export const POD_SERIES_BY_PRESET: Readonly<Record<string, readonly PresetSeriesCase[]>> = {
  http: [
    ...['code', 'status', 'status_code', 'statusCode'].flatMap((label) => [
      ...buildPodSeriesCases('http_requests_total', { [label]: '200' }),
      ...buildPodSeriesCases('http_request_duration_seconds_count', { [label]: '200' }),
    ]),
    ...buildPodSeriesCases('http_request_duration_seconds_bucket', { le: '0.1' }),
    ...buildPodSeriesCases('http_server_requests_seconds_count', { status: '200' }),
    ...buildPodSeriesCases('http_server_requests_seconds_bucket', { status: '200', le: '0.1' }),
    ...buildPodSeriesCases('grpc_server_handled_total', { grpc_code: 'OK' }),
    // A series without a status label could never show a failure, so no selector may match it.
    ['http_requests_total', { namespace: 'shop', pod: STABLE_POD }, []],
  ],
  frameworks: [
    ...buildPodSeriesCases('ruby_http_requests_total', { action: 'index', controller: 'books', status: '200' }),
    ...buildPodSeriesCases('rails_requests_total', {
      action: 'index',
      controller: 'books',
      status: '200',
      method: 'get',
    }),
    ...buildPodSeriesCases('rails_request_duration_seconds_bucket', { action: 'index', status: '200', le: '0.1' }),
    ...buildPodSeriesCases('django_http_responses_total_by_status_total', { status: '200' }),
    ...buildPodSeriesCases('django_http_responses_total_by_status_view_method_total', { status: '200', view: 'home' }),
    ...buildPodSeriesCases('django_http_requests_latency_seconds_by_view_method_bucket', {
      view: 'home',
      method: 'GET',
      le: '0.1',
    }),
    ...buildPodSeriesCases('flask_http_request_total', { method: 'GET', status: '200' }),
    ...buildPodSeriesCases('flask_http_request_duration_seconds_bucket', {
      method: 'GET',
      path: '/',
      status: '200',
      le: '0.1',
    }),
    ...buildPodSeriesCases('starlette_requests_total', {
      method: 'GET',
      path: '/',
      status_code: '200',
      app_name: 'starlette',
    }),
    ...buildPodSeriesCases('starlette_request_duration_seconds_bucket', {
      method: 'GET',
      path: '/',
      status_code: '200',
      le: '0.1',
    }),
    ...buildPodSeriesCases('http_server_requests_total', { code: '200', method: 'get', path: '/books/:id' }),
    ...buildPodSeriesCases('http_server_request_duration_seconds_bucket', {
      method: 'get',
      path: '/books/:id',
      le: '0.1',
    }),
    ...buildPodSeriesCases('echo_requests_total', { code: '200', method: 'GET', host: 'checkout', url: '/' }),
    ...buildPodSeriesCases('gin_requests_total', {
      code: '200',
      method: 'GET',
      handler: 'main.home',
      host: 'checkout',
      url: '/',
    }),
    ...buildPodSeriesCases('http_requests_total', { status_class: 'success', method: 'GET' }),
    ...buildPodSeriesCases('axum_http_requests_total', { status: '200', method: 'GET', endpoint: '/' }),
    ...buildPodSeriesCases('ktor_http_server_requests_seconds_count', {
      status: '200',
      method: 'GET',
      route: '/',
      throwable: 'n/a',
    }),
  ],
  otel: [
    ...buildPodSeriesCases('http_server_request_duration_seconds_count'),
    ...buildPodSeriesCases('http_server_request_duration_seconds_bucket', {}, 'k8s_namespace_name', 'k8s_pod_name'),
    ...buildPodSeriesCases('http_server_duration_milliseconds_count', {}, 'k8s_namespace_name', 'k8s_pod_name'),
    ...buildPodSeriesCases('http_server_request_duration_count'),
    ...buildPodSeriesCases('http_server_duration_bucket'),
    ...buildPodSeriesCases('rpc_server_duration_milliseconds_count'),
  ],
};
