// The proxies that are built on Envoy. None needs a ready stable, because each controller either drops a backend with
// weight 0 or passes the weight on. The comments cite the function that does so.
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { DataPlane, MetricsLimit } from '../../../base/ports/data-plane.ts';
import { listActiveBackendRefs, listGatewayRouteRules } from '../gateway-api/resources.ts';
import {
  ABANDONED_REQUESTS,
  APP_METRICS_ADVICE,
  BROKEN_BODY_AS_200,
  GRPC_FAILURES_AS_200,
  NO_ENDPOINT_RESPONSES,
  RETRIED_ATTEMPTS,
  UNMESHED_CALLERS,
} from './limits.ts';

/**
 * Envoy counts `upstream_rq` when the response headers arrive, before any filter can replace the response with an error
 * page (source/common/router/router.cc: onUpstreamHeaders, onDestroy).
 */
const ENVOY_DEFAULTS = {
  presetName: null,
  readyStableRequirement: null,
  hiddenErrors: [RETRIED_ATTEMPTS, GRPC_FAILURES_AS_200, BROKEN_BODY_AS_200],
  uncountedRequests: [ABANDONED_REQUESTS],
} as const satisfies Partial<DataPlane>;

const ENVOY_MESH_DEFAULTS = { ...ENVOY_DEFAULTS, uncountedRequests: [ABANDONED_REQUESTS, UNMESHED_CALLERS] } as const;

/** Source: Envoy Gateway 1.9.1, internal/gatewayapi/route.go, weightedRuleBackendsMustBeInOneCluster. */
const PERSISTENT_SESSIONS: MetricsLimit = {
  summary: 'rules with `sessionPersistence`',
  detect: ({ ref, object, target }) => {
    const hasSharedCluster = listGatewayRouteRules(object).some(
      (rule) =>
        rule.sessionPersistence !== undefined &&
        listActiveBackendRefs(rule, target.service ?? '').some(({ filters = [] }) => filters.length === 0),
    );
    if (!hasSharedCluster) return null;
    return {
      rule: 'preset-cannot-separate',
      message: `${formatObjectRef(ref)} has sessionPersistence, so Envoy Gateway counts both versions as one cluster once the canary is added`,
      advice: APP_METRICS_ADVICE,
      prefersAppMetrics: true,
    };
  },
};

/** A backend with a filter, such as the one that sets the cookie, is never merged (route.go, shouldMergeBackend). */
const REQUESTS_WITHOUT_STICKY_COOKIE: MetricsLimit = {
  summary: 'with `sticky`, requests without the cookie',
  detect: ({ target }) => {
    if (target.sticky === undefined) return null;
    return {
      rule: 'preset-misses-requests',
      message: "With `sticky`, Envoy Gateway counts a version's requests only once the client sends the cookie",
      advice: APP_METRICS_ADVICE,
      prefersAppMetrics: true,
    };
  },
};

/** Source: 1.9.1, internal/gatewayapi/route.go (processHTTPRouteRules), and internal/xds/translator/route.go. */
export const ENVOY_GATEWAY_DATA_PLANE: DataPlane = {
  ...ENVOY_DEFAULTS,
  title: 'Envoy Gateway',
  presetName: 'envoy-gateway',
  uncountedRequests: [ABANDONED_REQUESTS, NO_ENDPOINT_RESPONSES, PERSISTENT_SESSIONS, REQUESTS_WITHOUT_STICKY_COOKIE],
};

/**
 * Sources: istio 19cc1962, pilot/pkg/networking/core/route (route.go, retry/retry.go), and istio/proxy 9ba54371,
 * istio_stats.cc, which counts each request once, with its final status.
 */
export const ISTIO_DATA_PLANE: DataPlane = {
  ...ENVOY_DEFAULTS,
  title: 'Istio',
  presetName: 'istio',
  hiddenErrors: [
    RETRIED_ATTEMPTS,
    { summary: 'gRPC `UNAVAILABLE`, which is retried by default' },
    { summary: 'gRPC calls that the client abandons' },
    BROKEN_BODY_AS_200,
  ],
  uncountedRequests: [UNMESHED_CALLERS],
};

/** Source: 1.33.8, internal/envoy/v3/route.go (weightedClusters), and internal/dag/policy.go (retryOn). */
export const CONTOUR_DATA_PLANE: DataPlane = { ...ENVOY_DEFAULTS, title: 'Contour', presetName: 'contour' };

/**
 * Source: 1.22.0, agent/xds/routes.go (makeRouteActionForSplitter). Its retries are in a ServiceRouter, which is not
 * read.
 */
export const CONSUL_DATA_PLANE: DataPlane = {
  ...ENVOY_MESH_DEFAULTS,
  title: 'Consul',
  presetName: 'consul',
  hiddenErrors: [{ summary: 'attempts that a ServiceRouter retries' }, GRPC_FAILURES_AS_200, BROKEN_BODY_AS_200],
};

/** Source: 8d57572e, projects/gloo/pkg/translator/route_config.go (setWeightedClusters), and plugins/basicroute. */
export const GLOO_DATA_PLANE: DataPlane = { ...ENVOY_DEFAULTS, title: 'Gloo Edge' };

/** Source: 3ebe0f46, irbasemappinggroup.py (normalize_weights_in_mappings). */
export const EMISSARY_DATA_PLANE: DataPlane = { ...ENVOY_DEFAULTS, title: 'Emissary' };

/** Source: 1.20.5, operator/pkg/model/translation/envoy_virtual_host.go (getRouteAction). */
export const CILIUM_DATA_PLANE: DataPlane = { ...ENVOY_DEFAULTS, title: 'Cilium' };

/** Source: 06ff8b9d of February 2025, irtranslator/route.go (translateRouteAction). */
export const KGATEWAY_DATA_PLANE: DataPlane = { ...ENVOY_DEFAULTS, title: 'kgateway' };

/**
 * Source: 348b6528, pkg/plugins/policies/core/xds/meshroute (handleRealResources), and pkg/defaults/mesh/meshretry.go.
 */
export const KUMA_DATA_PLANE: DataPlane = {
  ...ENVOY_MESH_DEFAULTS,
  title: 'Kuma',
  hiddenErrors: [
    { summary: 'retried attempts, by default of 502, 503 and 504' },
    GRPC_FAILURES_AS_200,
    BROKEN_BODY_AS_200,
  ],
};

/** App Mesh's control plane is closed source. */
export const APP_MESH_DATA_PLANE: DataPlane = {
  ...ENVOY_MESH_DEFAULTS,
  title: 'App Mesh',
  readyStableRequirement: 'unknown',
};
