import type { KubeObject } from '../../../base/kube/objects.ts';
import type { DataPlane } from '../../../base/ports/data-plane.ts';
import { asString } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { RelativeLimits } from '../base/weighted/adapter.ts';
import {
  CILIUM_DATA_PLANE,
  CONTOUR_DATA_PLANE,
  ENVOY_GATEWAY_DATA_PLANE,
  ISTIO_DATA_PLANE,
  KGATEWAY_DATA_PLANE,
} from '../data-planes/envoy.ts';
import {
  AGENTGATEWAY_DATA_PLANE,
  ALB_DATA_PLANE,
  createDataPlaneWithUnknownMetrics,
  HAPROXY_GATEWAY_DATA_PLANE,
  KONG_DATA_PLANE,
  LINKERD_DATA_PLANE,
  NGINX_FABRIC_DATA_PLANE,
  TRAEFIK_GATEWAY_DATA_PLANE,
} from '../data-planes/others.ts';
import { listParentStatuses } from './resources.ts';

/** Describes how one Gateway API implementation behaves in areas that the specification leaves open. */
export interface GatewayProfile {
  readonly name: string;
  readonly title: string;
  /** The implementation's values of `status.parents[].controllerName`, either complete or up to the slash. */
  readonly controllerNames: readonly string[];
  /** The time that a route change takes to reach the last proxy. */
  readonly settleMs: Ms;
  /**
   * What the route's `Accepted` condition proves in this implementation. V1 means that the current generation is on its
   * way to the proxies. V0 means that the condition shows nothing about the proxies, so the rollout waits for
   * `settleMs`.
   */
  readonly acceptedVerification: 'V0' | 'V1';
  /** A description of when the implementation reports `Accepted`, for the table in the docs. */
  readonly acceptanceNote: string;
  /**
   * The types of the status conditions which confirm that the proxies have the route. The rollout waits for those that
   * are present. If one is missing, the weight counts only as stored by the API server (level V0).
   */
  readonly appliedConditions: readonly string[];
  readonly weightLimits: RelativeLimits;
  /**
   * A description of how sticky sessions are configured in this implementation. Sessions on the canary outlive weight
   * 0: https://gateway-api.sigs.k8s.io/geps/gep-1619/
   */
  readonly stickinessNote: string;
  /**
   * Set if `sessionPersistence` pins a client to a pod but not to a version, because the weights choose the backend
   * first.
   */
  readonly pinsPodOnly?: true;
  /**
   * Set if a rule's backends share one Envoy cluster, unless one has a filter. `sessionPersistence` then pins the
   * version, until weight 0 removes its pods from the cluster. With a filter, the weights choose the cluster first.
   * Source: Envoy Gateway 1.9.1, internal/gatewayapi/route.go, and NeedsClusterPerSetting in internal/ir/xds.go.
   */
  readonly sharesClusterPerRule?: true;
  /**
   * Set if the controller skips a backend with weight 0 (Envoy Gateway 1.9.1, processHTTPRouteRules). See `priming.ts`.
   */
  readonly skipsZeroWeightBackend?: true;
  /**
   * Set if the implementation's conformance reports include `RequestMirror` with `percent`
   * (github.com/kubernetes-sigs/gateway-api, conformance/reports v1.5).
   */
  readonly canMirror?: true;
  readonly dataPlane: DataPlane;
  readonly metricsNote: string;
}

/**
 * The Gateway API allows relative weights from 0 to 1,000,000, and at most 16 backends in a rule:
 * https://gateway-api.sigs.k8s.io/reference/spec/#backendref
 */
export const GATEWAY_API_LIMITS: RelativeLimits = {
  relative: { maxWeight: 1_000_000, weightTotal: 1000 },
  maxBackends: 16,
};

const PROFILE_DEFAULTS = {
  settleMs: 5000,
  acceptedVerification: 'V1',
  acceptanceNote: 'for this generation',
  appliedConditions: [],
  weightLimits: GATEWAY_API_LIMITS,
  stickinessNote: '`sessionPersistence`, if supported',
  metricsNote: 'use application metrics',
} as const satisfies Partial<GatewayProfile>;

/** The fallback profile for unknown Gateway API implementations. */
export const GENERIC_GATEWAY_PROFILE: GatewayProfile = {
  ...PROFILE_DEFAULTS,
  name: 'generic',
  dataPlane: createDataPlaneWithUnknownMetrics('Any other', 'unknown'),
  title: 'Any other',
  controllerNames: [],
};

/**
 * The known Gateway API implementations (https://gateway-api.sigs.k8s.io/implementations/). The `settleMs` of Traefik,
 * Istio and Contour was measured on a local cluster (under 0.8s). That of cloud providers reflects their load
 * balancers.
 *
 * The rollout never writes a rule whose weights are all 0. According to their source code, Istio and NGINX Gateway
 * Fabric would then return 500, Traefik would return 503, and Contour would drop the rule.
 */
export const GATEWAY_PROFILES: readonly GatewayProfile[] = [
  {
    ...PROFILE_DEFAULTS,
    name: 'envoy-gateway',
    dataPlane: ENVOY_GATEWAY_DATA_PLANE,
    canMirror: true,
    title: 'Envoy Gateway',
    controllerNames: ['gateway.envoyproxy.io'],
    settleMs: 1000,
    stickinessNote: '`sessionPersistence`, or a BackendTrafficPolicy',
    sharesClusterPerRule: true,
    skipsZeroWeightBackend: true,
    metricsNote: 'needs `mergeBackends` or a backend filter',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'istio',
    dataPlane: ISTIO_DATA_PLANE,
    canMirror: true,
    title: 'Istio: gateways, sidecars and waypoints',
    // OpenShift's built-in Gateway API implementation is Istio:
    // https://docs.openshift.com/container-platform/4.19/networking/
    controllerNames: ['istio.io', 'openshift.io'],
    settleMs: 1000,
    stickinessNote: 'DestinationRule hashing only',
    metricsNote: 'by destination Service, from the waypoint in ambient mode',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'linkerd',
    dataPlane: LINKERD_DATA_PLANE,
    title: 'Linkerd',
    controllerNames: ['linkerd.io'],
    // Linkerd takes 1 to 2s to push a route, and nothing reports when the last caller has it.
    settleMs: 10_000,
    // Linkerd does not set `observedGeneration`:
    // https://github.com/linkerd/linkerd2/blob/main/policy-controller/k8s/status/src/index.rs
    acceptedVerification: 'V0',
    acceptanceNote: 'for any generation (no `observedGeneration`)',
    metricsNote: "by backend, from the callers' proxies",
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'cilium',
    dataPlane: CILIUM_DATA_PLANE,
    canMirror: true,
    title: 'Cilium',
    controllerNames: ['io.cilium'],
    settleMs: 15_000,
    acceptedVerification: 'V0',
    acceptanceNote: "by the operator, before each node's Envoy is updated",
    metricsNote: 'metrics: `envoy_cluster_upstream_rq`, Hubble',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'gke',
    dataPlane: createDataPlaneWithUnknownMetrics('GKE Gateway', 'unknown'),
    title: 'GKE Gateway',
    controllerNames: ['networking.gke.io'],
    settleMs: 120_000,
    acceptedVerification: 'V0',
    acceptanceNote: 'about a minute before the load balancer adds the backends',
    appliedConditions: ['Reconciled'],
    // Google Cloud load balancers accept backend weights from 0 to 1000:
    // https://cloud.google.com/load-balancing/docs/url-map-concepts
    weightLimits: { ...GATEWAY_API_LIMITS, relative: { maxWeight: 1000, weightTotal: 1000, fallbackTotal: 100 } },
    stickinessNote: 'a GCPBackendPolicy or GCPSessionAffinityFilter',
    metricsNote: 'metrics: Cloud Monitoring by backend service',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'aws',
    dataPlane: ALB_DATA_PLANE,
    title: 'AWS Load Balancer Controller',
    controllerNames: ['gateway.k8s.aws'],
    settleMs: 60_000,
    acceptedVerification: 'V0',
    acceptanceNote: 'before it calls AWS',
    // An ALB accepts weights from 0 to 999, and has a quota of 5 target groups for each action:
    // https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_TargetGroupTuple.html
    weightLimits: { relative: { maxWeight: 999, weightTotal: 1000, fallbackTotal: 100 }, maxBackends: 5 },
    stickinessNote: 'target group stickiness (up to 7 days)',
    metricsNote: 'metrics: CloudWatch by target group',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'aws-vpc-lattice',
    dataPlane: createDataPlaneWithUnknownMetrics('VPC Lattice', 'unknown'),
    title: 'AWS Gateway API Controller (VPC Lattice)',
    controllerNames: ['application-networking.k8s.aws'],
    settleMs: 60_000,
    acceptedVerification: 'V0',
    acceptanceNote: 'before VPC Lattice has propagated it',
    // VPC Lattice accepts weights from 0 to 999
    // (https://docs.aws.amazon.com/vpc-lattice/latest/APIReference/API_WeightedTargetGroup.html) and 10 target groups
    // (API_ForwardAction).
    weightLimits: { relative: { maxWeight: 999, weightTotal: 1000, fallbackTotal: 100 }, maxBackends: 10 },
    metricsNote: 'metrics: CloudWatch by target group',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'traefik',
    dataPlane: TRAEFIK_GATEWAY_DATA_PLANE,
    title: 'Traefik',
    controllerNames: ['traefik.io'],
    settleMs: 2000,
    metricsNote: 'by backend',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'kong',
    dataPlane: KONG_DATA_PLANE,
    title: 'Kong',
    controllerNames: ['konghq.com'],
    appliedConditions: ['Programmed'],
    stickinessNote: 'a KongUpstreamPolicy',
    metricsNote: 'its metrics count both backends as one service',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'nginx-gateway-fabric',
    dataPlane: NGINX_FABRIC_DATA_PLANE,
    canMirror: true,
    title: 'NGINX Gateway Fabric',
    controllerNames: ['gateway.nginx.org'],
    acceptanceNote: 'for this generation; weights are rounded down to 0.01%',
    metricsNote: 'per-upstream metrics need NGINX Plus',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'azure',
    dataPlane: createDataPlaneWithUnknownMetrics('Azure Application Gateway', 'unknown'),
    title: 'Azure Application Gateway for Containers',
    controllerNames: ['alb.networking.azure.io'],
    settleMs: 60_000,
    appliedConditions: ['Programmed'],
    acceptanceNote: 'for this generation, and `Programmed`',
    stickinessNote: 'a RoutePolicy (up to a day)',
    metricsNote: 'metrics: Azure Monitor',
  },
  {
    // HAProxy Unified Gateway batches changes for 5s, and reports the status before HAProxy has them. It applies
    // weights to each request, and a session cookie belongs to one backend.
    // Sources in github.com/haproxytech/haproxy-unified-gateway: k8s/gate/config (defaultSyncPeriod),
    // k8s/gate/handler/batch.go at 116aac6, fs/usr/local/hug/route.lua at 2c0904b, k8s/gate/haproxy/backends.go at
    // 0e45de5.
    ...PROFILE_DEFAULTS,
    name: 'haproxy-unified-gateway',
    dataPlane: HAPROXY_GATEWAY_DATA_PLANE,
    title: 'HAProxy Unified Gateway',
    controllerNames: ['gate.haproxy.org'],
    settleMs: 10_000,
    acceptedVerification: 'V0',
    acceptanceNote: 'before HAProxy is updated (changes are batched for 5s)',
    stickinessNote: '`sessionPersistence` (pins a pod, not a version)',
    pinsPodOnly: true,
    metricsNote: 'metrics: `haproxy_backend_http_responses_total`',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'contour',
    dataPlane: CONTOUR_DATA_PLANE,
    title: 'Contour',
    controllerNames: ['projectcontour.io'],
    settleMs: 1000,
    metricsNote: 'by Service and port',
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'agentgateway',
    dataPlane: AGENTGATEWAY_DATA_PLANE,
    canMirror: true,
    title: 'agentgateway',
    // In kgateway 2.1, agentgateway's controller name is under kgateway's domain.
    controllerNames: ['agentgateway.dev', 'kgateway.dev/agentgateway'],
    settleMs: 1000,
  },
  {
    ...PROFILE_DEFAULTS,
    name: 'kgateway',
    dataPlane: KGATEWAY_DATA_PLANE,
    canMirror: true,
    title: 'kgateway',
    controllerNames: ['kgateway.dev'],
    settleMs: 1000,
    metricsNote: 'metrics: `envoy_cluster_upstream_rq`',
  },
];

/**
 * Returns the profile of the Gateway API implementation with this `controllerName`, or the generic profile. The full
 * name is tried before its domain, because two implementations may share a domain, as kgateway and agentgateway do.
 */
export const getGatewayProfile = (controllerName: unknown): GatewayProfile => {
  const name = asString(controllerName) ?? '';
  const findProfileByController = (text: string) =>
    GATEWAY_PROFILES.find(({ controllerNames }) => controllerNames.includes(text));
  return findProfileByController(name) ?? findProfileByController(name.split('/')[0] ?? '') ?? GENERIC_GATEWAY_PROFILE;
};

/**
 * Lists the profiles of all implementations that report a status for the route. Returns the generic profile if none
 * does.
 */
export const listRouteGatewayProfiles = (object: KubeObject): readonly GatewayProfile[] => {
  const profiles = listParentStatuses(object).map(({ controllerName }) => getGatewayProfile(controllerName));
  return profiles.length === 0 ? [GENERIC_GATEWAY_PROFILE] : [...new Set(profiles)];
};

/**
 * Returns the longest time that a route change takes to reach the proxies, among the implementations that serve these
 * routes.
 */
export const computeGatewaySettleMs = (objects: readonly KubeObject[]): Ms =>
  objects.length === 0
    ? GENERIC_GATEWAY_PROFILE.settleMs
    : Math.max(...objects.flatMap(listRouteGatewayProfiles).map(({ settleMs }) => settleMs));

/** Returns the strictest weight limits among the implementations that serve the route. */
export const computeGatewayWeightLimits = (object: KubeObject): RelativeLimits => {
  const profileLimits = listRouteGatewayProfiles(object).map(({ weightLimits }) => weightLimits);
  return {
    relative: {
      ...GATEWAY_API_LIMITS.relative,
      maxWeight: Math.min(...profileLimits.map(({ relative }) => relative.maxWeight)),
      ...(profileLimits.some(({ relative }) => relative.fallbackTotal !== undefined) ? { fallbackTotal: 100 } : {}),
    },
    maxBackends: Math.min(...profileLimits.map(({ maxBackends }) => maxBackends ?? Number.POSITIVE_INFINITY)),
  };
};
