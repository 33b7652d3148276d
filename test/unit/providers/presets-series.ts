import { bindPlaceholders } from '../../../src/model/placeholders.ts';
import type { VersionRole } from '../../../src/util/units.ts';

type Labels = Readonly<Record<string, string>>;

/** A rollout of Deployment shop/checkout, as queries see its arms. */
const VALUES = {
  stable: { deployment: 'checkout', service: 'checkout', pods: 'checkout-5d9c7b6f4-[a-z0-9]{5}' },
  canary: { deployment: 'checkout-canary', service: 'checkout-canary', pods: 'checkout-canary-7f6d5c4b8-[a-z0-9]{5}' },
} as const;

export const bound = (selector: string, arm: VersionRole, route = 'checkout'): string =>
  bindPlaceholders(selector, { namespace: 'shop', route, arm, window: '60s', ...VALUES[arm] });

export const consulTo = (service: string, namespace = 'default'): Labels => ({
  consul_destination_service: service,
  consul_destination_namespace: namespace,
  consul_destination_datacenter: 'dc1',
});

/** What ingress-nginx counts, as it writes it (internal/ingress/metric/collectors/socket.go, v1.15.1). */
export const nginxTo = (service: string, canary = '', changes: Labels = {}): Labels => ({
  namespace: 'shop',
  ingress: 'checkout',
  service,
  canary,
  method: 'GET',
  status: '200',
  ...changes,
});
/** Scraped with labels of the controller's own pod, before which the metric's go aside. */
export const aside = ({ namespace = '', service = '', ...labels }: Labels, own: Labels): Labels => ({
  ...labels,
  exported_namespace: namespace,
  ...(own['service'] === undefined ? { service } : { exported_service: service }),
  ...own,
});
export const ITS_POD = { namespace: 'ingress-nginx', pod: 'ingress-nginx-controller-7d5c9' };
export const ITS_SERVICE = { ...ITS_POD, service: 'ingress-nginx-controller-metrics' };

interface Matcher {
  readonly label: string;
  readonly operator: string;
  readonly value: string;
}

const matchersOf = (selector: string): readonly Matcher[] => {
  const inside = selector.slice(selector.indexOf('{') + 1, selector.lastIndexOf('}'));
  return [...inside.matchAll(/([a-z][A-Za-z0-9_]*)(=~|!~|!=|=)"((?:[^"\\]|\\.)*)"/g)].map(
    ([, label = '', operator = '', value = '']) => ({ label, operator, value: value.replaceAll('\\\\', '\\') }),
  );
};

const holds = ({ label, operator, value }: Matcher, labels: Labels): boolean => {
  // A label that is not there is empty, and an expression has to match all of it (prometheus.io, querying basics).
  const is = labels[label] ?? '';
  const matches = new RegExp(`^(?:${value})$`, 'u').test(is);
  return { '=': is === value, '!=': is !== value, '=~': matches, '!~': !matches }[operator] ?? false;
};

/** Whether Prometheus would give this series for a bound selector. */
export const selects = (selector: string, metric: string, labels: Labels): boolean =>
  selector.slice(0, selector.indexOf('{')) === metric &&
  matchersOf(selector).every((matcher) => holds(matcher, labels));

const CHECKOUT_POD = 'checkout-5d9c7b6f4-x7k2p';
export const CANARY_POD = 'checkout-canary-7f6d5c4b8-q9w8e';

export type Row = readonly [metric: string, labels: Labels, arms: readonly string[]];

const PODS: readonly (readonly [pod: string, namespace: string, arms: readonly string[]])[] = [
  [CHECKOUT_POD, 'shop', ['stable']],
  [CANARY_POD, 'shop', ['canary']],
  [CHECKOUT_POD, 'shop2', []],
  ['checkout2-5d9c7b6f4-x7k2p', 'shop', []],
  ['checkout-canary2-7f6d5c4b8-q9w8e', 'shop', []],
];

const pods = (metric: string, labels: Labels = {}, namespace = 'namespace', pod = 'pod'): readonly Row[] =>
  PODS.map(([name, space, arms]) => [metric, { ...labels, [namespace]: space, [pod]: name }, arms]);

/** What pods count, and whose it is. */
export const SERIES_OF_PODS: Readonly<Record<string, readonly Row[]>> = {
  http: [
    ...['code', 'status', 'status_code', 'statusCode'].flatMap((label) => [
      ...pods('http_requests_total', { [label]: '200' }),
      ...pods('http_request_duration_seconds_count', { [label]: '200' }),
    ]),
    ...pods('http_request_duration_seconds_bucket', { le: '0.1' }),
    ...pods('http_server_requests_seconds_count', { status: '200' }),
    ...pods('http_server_requests_seconds_bucket', { status: '200', le: '0.1' }),
    ...pods('grpc_server_handled_total', { grpc_code: 'OK' }),
    // No failure would ever show.
    ['http_requests_total', { namespace: 'shop', pod: CHECKOUT_POD }, []],
  ],
  frameworks: [
    ...pods('ruby_http_requests_total', { action: 'index', controller: 'books', status: '200' }),
    ...pods('rails_requests_total', { action: 'index', controller: 'books', status: '200', method: 'get' }),
    ...pods('rails_request_duration_seconds_bucket', { action: 'index', status: '200', le: '0.1' }),
    ...pods('django_http_responses_total_by_status_total', { status: '200' }),
    ...pods('django_http_requests_latency_seconds_by_view_method_bucket', { view: 'home', method: 'GET', le: '0.1' }),
    ...pods('flask_http_request_total', { method: 'GET', status: '200' }),
    ...pods('flask_http_request_duration_seconds_bucket', { method: 'GET', path: '/', status: '200', le: '0.1' }),
    ...pods('starlette_requests_total', { method: 'GET', path: '/', status_code: '200', app_name: 'starlette' }),
    ...pods('starlette_request_duration_seconds_bucket', { method: 'GET', path: '/', status_code: '200', le: '0.1' }),
    ...pods('http_server_requests_total', { code: '200', method: 'get', path: '/books/:id' }),
    ...pods('http_server_request_duration_seconds_bucket', { method: 'get', path: '/books/:id', le: '0.1' }),
    ...pods('echo_requests_total', { code: '200', method: 'GET', host: 'checkout', url: '/' }),
    ...pods('gin_requests_total', { code: '200', method: 'GET', handler: 'main.home', host: 'checkout', url: '/' }),
    ...pods('http_requests_total', { status_class: 'success', method: 'GET' }),
    ...pods('axum_http_requests_total', { status: '200', method: 'GET', endpoint: '/' }),
    ...pods('ktor_http_server_requests_seconds_count', { status: '200', method: 'GET', route: '/', throwable: 'n/a' }),
  ],
  otel: [
    ...pods('http_server_request_duration_seconds_count'),
    ...pods('http_server_request_duration_seconds_bucket', {}, 'k8s_namespace_name', 'k8s_pod_name'),
    ...pods('http_server_duration_milliseconds_count', {}, 'k8s_namespace_name', 'k8s_pod_name'),
    ...pods('rpc_server_duration_milliseconds_count'),
  ],
};
