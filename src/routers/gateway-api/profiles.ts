import type { KubeObject } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import type { RelativeLimits } from '../base/weighted/dialect.ts';

/** How one implementation of the Gateway API behaves where the specification leaves it open. */
export interface Profile {
  readonly name: string;
  readonly title: string;
  /** Its `status.parents[].controllerName`, whole or up to the slash. */
  readonly controllers: readonly string[];
  /** The time for a write to reach the last proxy. */
  readonly settleMs: Ms;
  /**
   * V1: an accepted route of this generation is on its way to the proxies. V0: the acceptance says nothing about when, so
   * that the settle time is waited.
   */
  readonly accepted: 'V0' | 'V1';
  /** When it reports `Accepted`, for the table in the docs. */
  readonly acceptance: string;
  /**
   * Conditions that confirm the data plane has the route. They are awaited if present. Without them, acceptance counts
   * as V0.
   */
  readonly applied: readonly string[];
  readonly limits: RelativeLimits;
  /**
   * How sticky sessions are configured. Sessions on the canary outlive weight 0:
   * https://gateway-api.sigs.k8s.io/geps/gep-1619/
   */
  readonly stickiness: string;
  /** Whether `sessionPersistence` chooses among the pods of one backend only, after the weights have chosen that. */
  readonly holdsPodOnly?: true;
  /** Whether `RequestMirror` with `percent` is in its conformance reports (github.com/kubernetes-sigs/gateway-api, conformance/reports v1.5). */
  readonly mirrors?: true;
  /** The preset that distinguishes canary from stable; null if there is none. */
  readonly preset: string | null;
  readonly metrics: string;
}

/** https://gateway-api.sigs.k8s.io/reference/spec/#backendref (weight: 0 to 1000000, relative; at most 16 backends) */
export const API_LIMITS: RelativeLimits = { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: 16 };

const BASE = {
  settleMs: 5000,
  accepted: 'V1',
  acceptance: 'for this generation',
  applied: [],
  limits: API_LIMITS,
  stickiness: '`sessionPersistence`, if supported',
  preset: null,
  metrics: 'use application metrics',
} as const satisfies Partial<Profile>;

/** The fallback for unknown implementations. */
export const GENERIC: Profile = { ...BASE, name: 'generic', title: 'Any other', controllers: [] };

/**
 * Settle times of Traefik, Istio and Contour are measured on a local cluster (below 0.8 s); those of the clouds are what
 * their load balancers take. https://gateway-api.sigs.k8s.io/implementations/
 *
 * We never write a rule whose weights are all 0. According to their source, Istio and NGINX Gateway Fabric then return 500,
 * Traefik returns 503, and Contour drops the rule.
 */
export const PROFILES: readonly Profile[] = [
  {
    ...BASE,
    name: 'envoy-gateway',
    mirrors: true,
    title: 'Envoy Gateway',
    controllers: ['gateway.envoyproxy.io'],
    settleMs: 1000,
    stickiness: '`sessionPersistence`, or a BackendTrafficPolicy',
    preset: 'envoy-gateway',
    metrics: 'needs `mergeBackends` in EnvoyProxy, from 1.9',
  },
  {
    ...BASE,
    name: 'istio',
    mirrors: true,
    title: 'Istio: gateways, sidecars and waypoints',
    // OpenShift's own Gateway API is Istio: https://docs.openshift.com/container-platform/4.19/networking/
    controllers: ['istio.io', 'openshift.io'],
    settleMs: 1000,
    stickiness: 'DestinationRule hashing only',
    preset: 'istio',
    metrics: 'by destination Service, from the waypoint in ambient mode',
  },
  {
    ...BASE,
    name: 'linkerd',
    title: 'Linkerd',
    controllers: ['linkerd.io'],
    // A push takes 1 to 2s, and nothing reports when the last caller has it.
    settleMs: 10_000,
    // https://github.com/linkerd/linkerd2/blob/main/policy-controller/k8s/status/src/index.rs: observed_generation is None.
    accepted: 'V0',
    acceptance: 'for any generation (no `observedGeneration`)',
    preset: 'linkerd',
    metrics: "by backend, from the callers' proxies",
  },
  {
    ...BASE,
    name: 'cilium',
    mirrors: true,
    title: 'Cilium',
    controllers: ['io.cilium'],
    settleMs: 15_000,
    accepted: 'V0',
    acceptance: "by the operator, before each node's Envoy is updated",
    metrics: 'metrics: `envoy_cluster_upstream_rq`, Hubble',
  },
  {
    ...BASE,
    name: 'gke',
    title: 'GKE Gateway',
    controllers: ['networking.gke.io'],
    settleMs: 120_000,
    accepted: 'V0',
    acceptance: 'about a minute before the load balancer adds the backends',
    applied: ['Reconciled'],
    // https://cloud.google.com/load-balancing/docs/url-map-concepts (weights of backends: 0 to 1000)
    limits: { ...API_LIMITS, relative: { largest: 1000, parts: 1000, coarser: 100 } },
    stickiness: 'a GCPBackendPolicy or GCPSessionAffinityFilter',
    metrics: 'metrics: Cloud Monitoring by backend service',
  },
  {
    ...BASE,
    name: 'aws',
    title: 'AWS Load Balancer Controller',
    controllers: ['gateway.k8s.aws'],
    settleMs: 60_000,
    accepted: 'V0',
    acceptance: 'before it calls AWS',
    // https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_TargetGroupTuple.html (0 to 999), quota: 5 an action
    limits: { relative: { largest: 999, parts: 1000, coarser: 100 }, maxBackends: 5 },
    stickiness: 'target group stickiness (up to 7 days)',
    metrics: 'metrics: CloudWatch by target group',
  },
  {
    ...BASE,
    name: 'aws-vpc-lattice',
    title: 'AWS Gateway API Controller (VPC Lattice)',
    controllers: ['application-networking.k8s.aws'],
    settleMs: 60_000,
    accepted: 'V0',
    acceptance: 'before VPC Lattice has propagated it',
    // https://docs.aws.amazon.com/vpc-lattice/latest/APIReference/API_WeightedTargetGroup.html (0 to 999), API_ForwardAction (10)
    limits: { relative: { largest: 999, parts: 1000, coarser: 100 }, maxBackends: 10 },
    metrics: 'metrics: CloudWatch by target group',
  },
  {
    ...BASE,
    name: 'traefik',
    title: 'Traefik',
    controllers: ['traefik.io'],
    settleMs: 2000,
    preset: 'traefik',
    metrics: 'by backend',
  },
  {
    ...BASE,
    name: 'kong',
    title: 'Kong',
    controllers: ['konghq.com'],
    applied: ['Programmed'],
    stickiness: 'a KongUpstreamPolicy',
    metrics: 'its metrics count both backends as one service',
  },
  {
    ...BASE,
    name: 'nginx-gateway-fabric',
    mirrors: true,
    title: 'NGINX Gateway Fabric',
    controllers: ['gateway.nginx.org'],
    acceptance: 'for this generation; weights are rounded down to 0.01%',
    metrics: 'per-upstream metrics need NGINX Plus',
  },
  {
    ...BASE,
    name: 'azure',
    title: 'Azure Application Gateway for Containers',
    controllers: ['alb.networking.azure.io'],
    settleMs: 60_000,
    applied: ['Programmed'],
    acceptance: 'for this generation, and `Programmed`',
    stickiness: 'a RoutePolicy (up to a day)',
    metrics: 'metrics: Azure Monitor',
  },
  {
    // github.com/haproxytech/haproxy-unified-gateway: k8s/gate/config (defaultSyncPeriod, 5 s), k8s/gate/handler/batch.go at
    // 116aac6 (the status is sent before HAProxy has the batch), fs/usr/local/hug/route.lua at 2c0904b (weights, chosen for
    // each request), k8s/gate/haproxy/backends.go at 0e45de5 (the cookie is one backend's).
    ...BASE,
    name: 'haproxy-unified-gateway',
    title: 'HAProxy Unified Gateway',
    controllers: ['gate.haproxy.org'],
    settleMs: 10_000,
    accepted: 'V0',
    acceptance: 'before HAProxy is updated (changes are batched for 5s)',
    stickiness: '`sessionPersistence` (pins a pod, not a version)',
    holdsPodOnly: true,
    metrics: 'metrics: `haproxy_backend_http_responses_total`',
  },
  {
    ...BASE,
    name: 'contour',
    title: 'Contour',
    controllers: ['projectcontour.io'],
    settleMs: 1000,
    preset: 'contour',
    metrics: 'by Service and port',
  },
  {
    ...BASE,
    name: 'agentgateway',
    mirrors: true,
    title: 'agentgateway',
    // kgateway 2.1 gave it a name under its own domain.
    controllers: ['agentgateway.dev', 'kgateway.dev/agentgateway'],
    settleMs: 1000,
  },
  {
    ...BASE,
    name: 'kgateway',
    mirrors: true,
    title: 'kgateway',
    controllers: ['kgateway.dev'],
    settleMs: 1000,
    metrics: 'metrics: `envoy_cluster_upstream_rq`',
  },
];

export const statusesOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['status'])['parents']).map(fieldsOf);

/** Tries the whole name first, because one project may have two implementations. */
export const profileOf = (controllerName: unknown): Profile => {
  const name = textOf(controllerName) ?? '';
  const has = (text: string) => PROFILES.find(({ controllers }) => controllers.includes(text));
  return has(name) ?? has(name.split('/')[0] ?? '') ?? GENERIC;
};

/** The profiles of all implementations that report a status, or the generic one. */
export const profilesOf = (object: KubeObject): readonly Profile[] => {
  const known = statusesOf(object).map(({ controllerName }) => profileOf(controllerName));
  return known.length === 0 ? [GENERIC] : [...new Set(known)];
};

/** The slowest of the implementations that have taken these routes. */
export const settleOf = (objects: readonly KubeObject[]): Ms =>
  objects.length === 0 ? GENERIC.settleMs : Math.max(...objects.flatMap(profilesOf).map(({ settleMs }) => settleMs));

/** The strictest limits of the route's implementations. */
export const limitsOf = (object: KubeObject): RelativeLimits => {
  const all = profilesOf(object).map(({ limits }) => limits);
  return {
    relative: {
      ...API_LIMITS.relative,
      largest: Math.min(...all.map(({ relative }) => relative.largest)),
      ...(all.some(({ relative }) => relative.coarser !== undefined) ? { coarser: 100 } : {}),
    },
    maxBackends: Math.min(...all.map(({ maxBackends }) => maxBackends ?? Number.POSITIVE_INFINITY)),
  };
};
