import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { deployment, grpcService, httpRoute, service, tlsService } from '../../../harness/objects.ts';
import { GRPC_METRICS } from '../../../harness/shop.ts';
import { grpcSender, httpSender, tcpSender, tlsSender } from '../../../harness/traffic.ts';
import { createHttpSender } from '../../../stack/senders.ts';
import { PORT } from '../../../stack/settings.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const GROUP = 'gateway.networking.k8s.io/v1';

/** Every rule of every route; an entry without a weight counts 1. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((route) =>
      listAt(route, 'spec', 'rules').map((rule, index) => {
        const entries = listAt(rule, 'backendRefs').map((entry) => ({
          name: textAt(entry, 'name'),
          weight: Number.isNaN(numberAt(entry, 'weight')) ? 1 : numberAt(entry, 'weight'),
        }));
        return splitOf(`${route.metadata.name} spec.rules[${index}]`, entries);
      }),
    ),
  );

const header = {
  type: 'RequestHeaderModifier',
  requestHeaderModifier: { add: [{ name: 'x-team', value: 'shop' }] },
};
const prefix = (value: string) => ({ matches: [{ path: { type: 'PathPrefix', value } }] });

/** One rule of our own, one that is shared, and one that is nobody's business. */
const rules = [
  { ...prefix('/search'), backendRefs: [{ name: 'search', port: 80 }] },
  {
    ...prefix('/api'),
    filters: [header],
    timeouts: { request: '10s' },
    backendRefs: [
      { name: 'legacy', port: 80, weight: 1 },
      { name: STABLE, port: 80, weight: 4 },
    ],
  },
  { ...prefix('/'), backendRefs: [{ name: STABLE, port: 80, filters: [header] }] },
];

const http: Omit<RouterCase, 'name'> = {
  route: 'httproute/checkout',
  objects: (namespace) => [...shop(namespace), httpRoute(namespace, 'checkout', rules)],
  watched: ['HTTPRoute'],
  splits,
};

const throughIstio = (namespace: string): KubeObject => {
  const route = httpRoute(namespace, 'checkout', rules);
  const parentRefs = [{ name: 'canary-gateway', namespace: 'istio-system' }];
  return { ...route, spec: { ...(route.spec as object), parentRefs } };
};

const LEGACY = '0.9';
const OTHERS = { version: LEGACY, share: 0.25 };

interface Layer4 {
  readonly kind: 'TCPRoute' | 'TLSRoute';
  readonly listener: object;
  /** Of the Services. */
  readonly port: number;
  readonly serviceOf: (namespace: string, name: string) => KubeObject;
  readonly fields: object;
}

/**
 * What splits connections: one rule takes them all, and a quarter is somebody else's. The port of the Gateway leads to an
 * entry point of Traefik's.
 */
const layer4 = (namespace: string, { kind, listener, port, serviceOf, fields }: Layer4): readonly KubeObject[] => {
  const backendRefs = [
    { name: 'legacy', port, weight: 25 },
    { name: STABLE, port, weight: 75 },
  ];
  const gateway = { gatewayClassName: 'traefik', listeners: [{ name: 'db', ...listener }] };
  const route = { parentRefs: [{ name: 'edge', sectionName: 'db' }], ...fields, rules: [{ backendRefs }] };
  return [
    deployment({ namespace, name: STABLE, version: '1.0' }),
    deployment({ namespace, name: 'legacy', version: LEGACY, replicas: 1 }),
    serviceOf(namespace, STABLE),
    serviceOf(namespace, 'legacy'),
    objectOf(GROUP, 'Gateway', { name: 'edge', namespace }, { spec: gateway }),
    objectOf(GROUP, kind, { name: 'checkout', namespace }, { spec: route }),
  ];
};

const tcp = (namespace: string): readonly KubeObject[] =>
  layer4(namespace, {
    kind: 'TCPRoute',
    listener: { protocol: 'TCP', port: PORT.gatewayTcpRoutes },
    port: 80,
    serviceOf: service,
    fields: {},
  });

/** The pods end TLS: the gateway sees no more than the name that a client asks for. */
const tls = (namespace: string): readonly KubeObject[] =>
  layer4(namespace, {
    kind: 'TLSRoute',
    listener: { protocol: 'TLS', port: PORT.gatewayTls, tls: { mode: 'Passthrough' } },
    port: 443,
    serviceOf: tlsService,
    fields: { hostnames: [hostOf(namespace)] },
  });

/** Its parent is the Service that clients call. */
const linkerdRoute = (namespace: string): KubeObject =>
  objectOf(
    'policy.linkerd.io/v1beta3',
    'HTTPRoute',
    { name: 'checkout', namespace },
    { spec: { parentRefs: [{ group: 'core', kind: 'Service', name: STABLE, port: 80 }], rules } },
  );

/** It tells no generation: https://github.com/linkerd/linkerd2/blob/main/policy-controller/k8s/status/src/index.rs */
const linkerdAccepts = {
  parents: [
    {
      parentRef: { group: 'core', kind: 'Service', name: STABLE, port: 80 },
      controllerName: 'linkerd.io/policy-controller',
      conditions: ['Accepted', 'ResolvedRefs'].map((type) => ({
        type,
        status: 'True',
        reason: type,
        message: '',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      })),
    },
  ],
};

export const cases: readonly RouterCase[] = [
  {
    ...http,
    name: 'httproute-traefik',
    plane: { needs: 'traefik', sender: (host, headers) => httpSender(host, '/', headers) },
  },
  {
    ...http,
    name: 'httproute-istio',
    short: 'planned',
    objects: (namespace) => [...shop(namespace), throughIstio(namespace)],
    plane: {
      needs: 'istio',
      sender: (host, headers = {}) =>
        createHttpSender({ url: `http://127.0.0.1:${PORT.istioRoutes}`, host, headers, method: 'POST' }),
    },
  },
  {
    name: 'grpcroute',
    route: 'grpcroute/checkout',
    objects: (namespace) => [
      deployment({ namespace, name: STABLE, version: '1.0' }),
      grpcService(namespace, STABLE),
      grpcService(namespace, 'search'),
      objectOf(
        GROUP,
        'GRPCRoute',
        { name: 'checkout', namespace },
        {
          spec: {
            parentRefs: [{ name: 'canary-gateway', namespace: 'default' }],
            hostnames: [hostOf(namespace)],
            rules: [
              { matches: [{ method: { service: 'shop.Search' } }], backendRefs: [{ name: 'search', port: 80 }] },
              { backendRefs: [{ name: STABLE, port: 80 }] },
            ],
          },
        },
      ),
    ],
    watched: ['GRPCRoute'],
    splits,
    plane: { needs: 'traefik', sender: grpcSender, metric: 'grpc_server_handled_total', metrics: GRPC_METRICS },
  },
  {
    name: 'tlsroute',
    short: 'planned',
    route: 'tlsroute/checkout',
    objects: tls,
    watched: ['TLSRoute'],
    splits,
    plane: { needs: 'traefik', sender: (host) => tlsSender(host, PORT.gatewayTls), others: OTHERS },
  },
  {
    name: 'tcproute',
    short: 'planned',
    route: 'tcproute/checkout',
    objects: tcp,
    watched: ['TCPRoute'],
    splits,
    plane: { needs: 'traefik', sender: () => tcpSender(PORT.gatewayTcpRoutes), others: OTHERS },
  },
  {
    name: 'linkerd',
    route: 'linkerdhttproute/checkout',
    objects: (namespace) => [...shop(namespace), linkerdRoute(namespace)],
    watched: ['HTTPRoute.policy.linkerd.io'],
    splits,
    plays: () => linkerdAccepts,
  },
];
