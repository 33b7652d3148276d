import type { AdapterCatalog } from '../../../src/config/release/routes.ts';

const GATEWAY_API_GROUP = 'gateway.networking.k8s.io';

export const TEST_ADAPTER_CATALOG: AdapterCatalog = {
  routeKinds: [
    {
      kind: 'HTTPRoute',
      aliases: ['httproute', 'httproutes'],
      group: GATEWAY_API_GROUP,
      routerName: 'gateway-api',
    },
    {
      kind: 'GRPCRoute',
      aliases: ['grpcroute', 'grpcroutes'],
      group: GATEWAY_API_GROUP,
      routerName: 'gateway-api',
    },
    {
      kind: 'VirtualService',
      aliases: ['virtualservice', 'virtualservices', 'vs'],
      group: 'networking.istio.io',
      routerName: 'istio',
    },
    {
      kind: 'VirtualService',
      aliases: ['gloo'],
      group: 'gateway.solo.io',
      routerName: 'gloo',
    },
    { kind: 'Ingress', aliases: ['alb'], group: 'networking.k8s.io', routerName: 'alb' },
    { kind: 'Ingress', aliases: ['nginx'], group: 'networking.k8s.io', routerName: 'nginx' },
    {
      kind: 'Service',
      aliases: ['ksvc', 'kservice'],
      group: 'serving.knative.dev',
      routerName: 'knative',
    },
  ],
  unsupportedRoutes: [
    { aliases: ['osm'], advice: 'Open Service Mesh is archived. Use `replicas`' },
    { aliases: ['service', 'svc'], advice: 'a Service cannot split traffic by weight. Use the route in front of it' },
  ],
  presetNames: ['traefik', 'istio', 'linkerd', 'nginx', 'envoy-gateway', 'contour', 'consul', 'http', 'otel'],
};

export const VALID_INPUTS = {
  image: 'ghcr.io/acme/checkout:1.4.2',
  deployment: 'checkout',
  prometheus: 'service://monitoring/prometheus:9090',
};

export const VALID_CONFIG_FILE = `# how checkout is released
deployment: checkout
service: checkout
route: |
  httproute/checkout
  grpcroute/checkout
steps:
  - { weight: 5, interval: 30s }
  - weight: 50.5
prometheus: https://prometheus.example.com
timeout: 2h
pod-logs: off
metrics:
  - name: errors
    requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
  - name: p99 latency
    query: |
      histogram_quantile(0.99,
        sum by (le) (rate(latency_bucket{pod=~"{{pods}}"}[{{window}}])))
    max: 0.5
    max-increase: 20%
    unit: s
`;
