import type { KubeObject } from '../../../base/kube/objects.ts';
import { hasMatchStep } from '../../../base/model/matched-users.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Preset, PresetVariant } from '../../../base/ports/preset.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { buildEnvoyClusterQueries } from './envoy-cluster.ts';

/**
 * With `mergeBackends`, Envoy Gateway names a cluster `service/NAMESPACE/NAME/PORT`, followed by the protocol if one is
 * set (internal/gatewayapi/helpers.go).
 */
const SERVICE_CLUSTER_MATCHER = 'envoy_cluster_name=~"service/{{namespace}}/{{service}}/[0-9]+(/[a-z0-9]+)?"';
const ROUTE_RULE_CLUSTER_MATCHER =
  'envoy_cluster_name=~"(http|grpc)route/{{namespace}}/({{route}})/rule/[0-9]+(/backend/-?[0-9]+)?"';

interface HttpRouteSpec {
  readonly rules?: readonly {
    readonly backendRefs?: readonly { readonly name?: string; readonly filters?: readonly unknown[] }[];
  }[];
}

/**
 * If a backend has a filter, each backend of its rule gets a cluster that is named by its index (internal/ir/xds.go,
 * NeedsClusterPerSetting). The rollout inserts the canary directly after stable, with the same filters.
 */
const listBackendIndexVariants = (routes: readonly KubeObject[], target: Target): readonly PresetVariant[] => {
  // These inputs send the canary requests through other rules or clusters.
  if (target.sticky !== undefined || target.mirrorsRequests === true || hasMatchStep(target)) return [];
  const stableClusters: string[] = [];
  const canaryClusters: string[] = [];
  for (const { metadata, spec } of routes.filter(({ kind }) => kind === 'HTTPRoute')) {
    const { rules = [] }: HttpRouteSpec = asRecord(spec);
    for (const [ruleIndex, { backendRefs = [] }] of rules.entries()) {
      const index = backendRefs.findIndex(({ name }) => name === target.service);
      if (index < 0) continue;
      if ((backendRefs[index]?.filters ?? []).length === 0) return [];
      const prefix = `httproute/${metadata.namespace}/${metadata.name}/rule/${ruleIndex}/backend`;
      stableClusters.push(`${prefix}/${index}`);
      canaryClusters.push(`${prefix}/${index + 1}`);
    }
  }
  if (stableClusters.length === 0) return [];
  const selectClusters = (names: readonly string[]): PresetVariant =>
    buildEnvoyClusterQueries(`envoy_cluster_name=~"${names.join('|')}"`);
  return [{ ...selectClusters(stableClusters), canary: selectClusters(canaryClusters) }];
};

export const envoyGatewayPreset: Preset = {
  name: 'envoy-gateway',
  title: 'Envoy Gateway',
  kind: 'router',
  variants: [buildEnvoyClusterQueries(SERVICE_CLUSTER_MATCHER)],
  listRouteVariants: listBackendIndexVariants,
  bothVersionsSeries: {
    requests: `envoy_cluster_upstream_rq{${ROUTE_RULE_CLUSTER_MATCHER}}`,
    why: 'Envoy Gateway reports all backends of a rule as one cluster',
  },
  advice:
    "Use application metrics, with `preset: http` or `preset: otel`. Envoy's own need scraped Envoy pods and a cluster for each version, from `mergeBackends: {}` in EnvoyProxy or a filter on the backendRef (docs/routers/gateway-api.md).",
};
