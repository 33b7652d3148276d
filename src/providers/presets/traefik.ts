import { createHash } from 'node:crypto';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Preset, PresetVariant } from '../../ports/preset.ts';
import { HTTP_ERRORS } from '../../promql/statuses.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

/**
 * HTTP only: a gRPC call's `code` is read where servers seldom put it, before the trailers (pkg/middlewares/metrics).
 * Measured on 3.7.10: 2, unknown, for every call of a server that does not announce its trailers, good or bad.
 */
const variant = (name: string): PresetVariant => {
  const labels = `service=~"${name}", protocol!~"grpc.*"`;
  return {
    calls: 'http',
    requests: `traefik_service_requests_total{${labels}}`,
    failures: `traefik_service_requests_total{${labels}, code=~"${HTTP_ERRORS}"}`,
    histogram: `traefik_service_request_duration_seconds_bucket{${labels}}`,
    // StatusClientClosedRequest in pkg/proxy/httputil/proxy.go.
    unanswered: '499',
    unit: 's',
  };
};

const normalized = (name: string): string => name.replace(/[^A-Za-z0-9]+/g, '-');

const leadsTo = ({ service, namespace }: Target, entry: Fields): boolean =>
  entry['name'] === service &&
  (textOf(entry['kind']) || 'Service') === 'Service' &&
  (textOf(entry['namespace']) || namespace) === namespace;

/**
 * A Service that is alone in a route of an IngressRoute is called after that, `NAMESPACE-INGRESSROUTE-HASH`, with ten bytes of
 * the match's SHA-256 (pkg/provider/kubernetes/crd at v3.7.10: kubernetes_http.go, and makeServiceKey in kubernetes.go). Beside
 * the canary it is called after Service and port.
 */
const namesAlone = ({ kind, metadata, spec }: KubeObject, target: Target): readonly string[] =>
  kind !== 'IngressRoute'
    ? []
    : listOf(fieldsOf(spec)['routes'])
        .map(fieldsOf)
        .filter(({ services }) => listOf(services).length === 1 && leadsTo(target, fieldsOf(listOf(services)[0])))
        .map(({ match }) => {
          const hash = createHash('sha256')
            .update(textOf(match) ?? '')
            .digest('hex');
          return normalized(`${target.namespace}-${metadata.name}-${hash.slice(0, 20)}`);
        });

const OF_A_SERVICE = '{{namespace}}-{{service}}-([0-9]+|https?)@kubernetescrd';

/**
 * Both names are stable's, one after the other. The canary has only the second: `[{{arm}}]` is a `b` for `stable` and can be
 * none for `canary`.
 */
const variantsOf: NonNullable<Preset['variantsOf']> = (routes, target) => {
  const names = [...new Set(routes.flatMap((route) => namesAlone(route, target)))];
  return names.length === 0 ? [] : [variant(`${OF_A_SERVICE}|(${names.join('|')})@ku[{{arm}}]ernetescrd`)];
};

/**
 * Traefik names a backend of a route from 3.7.6 on
 * `httproute-NAMESPACE-ROUTE-gw-NAMESPACE-GATEWAY-ep-ENTRYPOINT-RULE-HASH-svc-NAMESPACE-SERVICE-BACKEND@kubernetesgateway`,
 * and before that `NAMESPACE-SERVICE-http-PORT@kubernetesgateway` (pkg/provider/kubernetes/gateway). The hash, ten bytes
 * of the matching rule, keeps names that hold `-svc-` apart. A TraefikService's backend is `NAMESPACE-SERVICE-PORT@kubernetescrd`
 * (pkg/provider/kubernetes/crd, fullServiceName); of the ports with a name only those are taken that no Service ends in.
 */
export const traefik: Preset = {
  name: 'traefik',
  title: 'Traefik',
  kind: 'router',
  variants: [
    variant(
      'httproute-{{namespace}}-({{route}})-gw-.+-[0-9]+-[0-9a-f]{20}-svc-{{namespace}}-{{service}}-[0-9]+@kubernetesgateway',
    ),
    variant('{{namespace}}-{{service}}-http-[0-9]+@kubernetesgateway'),
    variant(OF_A_SERVICE),
  ],
  variantsOf,
  blended: null,
  advice: 'Prometheus must scrape Traefik, with `metrics.prometheus.addServicesLabels` enabled (the default).',
};
