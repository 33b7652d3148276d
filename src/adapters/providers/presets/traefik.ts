import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Preset, PresetVariant } from '../../../base/ports/preset.ts';
import { HTTP_ERROR_PATTERN } from '../../../base/promql/statuses.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';

/**
 * The Traefik preset excludes gRPC calls, because Traefik's `code` label is unreliable for them. Most servers send the
 * gRPC status in the trailers, but Traefik reads it before they arrive (pkg/middlewares/metrics). Measured on 3.7.10,
 * it reports 2 (unknown) for every call, good or bad, to a server that does not announce its trailers.
 */
const buildTraefikPresetQueries = (servicePattern: string): PresetVariant => {
  const labels = `service=~"${servicePattern}", protocol!~"grpc.*"`;
  return {
    protocol: 'http',
    requests: `traefik_service_requests_total{${labels}}`,
    failures: `traefik_service_requests_total{${labels}, code=~"${HTTP_ERROR_PATTERN}"}`,
    histogram: `traefik_service_request_duration_seconds_bucket{${labels}}`,
    // Traefik reports 499 when the client closes the connection first (StatusClientClosedRequest in
    // pkg/proxy/httputil/proxy.go).
    unansweredStatus: '499',
    // See `Collect` in pkg/observability/metrics/prometheus.go.
    deletesSeriesByService: true,
    latencyUnit: 's',
  };
};

const normalizeTraefikName = (name: string): string => name.replace(/[^A-Za-z0-9]+/g, '-');

const isBackendForStableService = ({ service, namespace }: Target, backend: UnknownRecord): boolean =>
  backend['name'] === service &&
  (asString(backend['kind']) || 'Service') === 'Service' &&
  (asString(backend['namespace']) || namespace) === namespace;

/**
 * Lists Traefik's internal names for stable's Service on IngressRoute routes where it is the only backend. The name is
 * `NAMESPACE-INGRESSROUTE-HASH`, with ten bytes of the SHA-256 of `match` (pkg/provider/kubernetes/crd at v3.7.10:
 * kubernetes_http.go, and makeServiceKey in kubernetes.go). Once the canary is added, Traefik names the backend after
 * the Service and port.
 */
const listSingleBackendServiceNames = ({ kind, metadata, spec }: KubeObject, target: Target): readonly string[] => {
  if (kind !== 'IngressRoute') return [];
  const names: string[] = [];
  for (const route of asArray(asRecord(spec)['routes']).map(asRecord)) {
    const backends = asArray(route['services']);
    if (backends.length !== 1 || !isBackendForStableService(target, asRecord(backends[0]))) continue;
    const match = asString(route['match']) ?? '';
    const hash = createHash('sha256').update(match).digest('hex');
    names.push(normalizeTraefikName(`${target.namespace}-${metadata.name}-${hash.slice(0, 20)}`));
  }
  return names;
};

const CRD_SERVICE_NAME_PATTERN = '{{namespace}}-{{service}}-([0-9]+|https?)@kubernetescrd';

/**
 * Builds the query variant for IngressRoutes. Traefik's metrics show stable under a hashed name until the canary is
 * added to the route, and under its Service's name afterwards. The hashed name must match for stable only, so the regex
 * spells its suffix as `ku[{{arm}}]ernetescrd`. `{{arm}}` becomes `stable` or `canary`, and only `stable` contains the
 * missing `b`.
 */
const buildIngressRoutePresetQueries: NonNullable<Preset['listRouteVariants']> = (routes, target) => {
  const names = [...new Set(routes.flatMap((route) => listSingleBackendServiceNames(route, target)))];
  return names.length === 0
    ? []
    : [buildTraefikPresetQueries(`${CRD_SERVICE_NAME_PATTERN}|(${names.join('|')})@ku[{{arm}}]ernetescrd`)];
};

/**
 * The metrics preset for Traefik, with one set of queries for each way in which Traefik names a backend.
 *
 * Since 3.7.6, an HTTPRoute's backend is
 * `httproute-NAMESPACE-ROUTE-gw-NAMESPACE-GATEWAY-ep-ENTRYPOINT-RULE-HASH-svc-NAMESPACE-SERVICE-BACKEND@kubernetesgateway`.
 * Earlier versions use `NAMESPACE-SERVICE-http-PORT@kubernetesgateway` (pkg/provider/kubernetes/gateway). The hash, ten
 * bytes of the matching rule, disambiguates names that contain `-svc-`.
 *
 * A TraefikService's backend is `NAMESPACE-SERVICE-PORT@kubernetescrd` (pkg/provider/kubernetes/crd, fullServiceName).
 * The only port names matched are `http` and `https`, because others could be the end of another Service's name.
 */
export const traefikPreset: Preset = {
  name: 'traefik',
  title: 'Traefik',
  kind: 'router',
  variants: [
    buildTraefikPresetQueries(
      'httproute-{{namespace}}-({{route}})-gw-.+-[0-9]+-[0-9a-f]{20}-svc-{{namespace}}-{{service}}-[0-9]+@kubernetesgateway',
    ),
    buildTraefikPresetQueries('{{namespace}}-{{service}}-http-[0-9]+@kubernetesgateway'),
    buildTraefikPresetQueries(CRD_SERVICE_NAME_PATTERN),
  ],
  listRouteVariants: buildIngressRoutePresetQueries,
  bothVersionsSeries: null,
  advice:
    'Prometheus must scrape Traefik, with `metrics.prometheus.addServicesLabels` enabled (the default). The names of `providers.kubernetesCRD.safeNaming` are not supported.',
};
