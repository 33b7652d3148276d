import type { ClusterContext } from './context.ts';
import { scheduleOnce } from './context.ts';
import type { DataPlane, DataPlaneBackend, DataPlaneRule } from './gateway.ts';
import { buildDataPlaneRouteKey, setDataPlaneRules } from './gateway.ts';
import type { KubeObject } from './objects.ts';
import { viewSpec } from './objects.ts';
import { findResourceByPlural } from './resources.ts';
import { listStoredObjects } from './store.ts';

interface IngressPath {
  readonly path?: string;
  readonly backend: { readonly service: { readonly name: string } };
}

interface IngressSpec {
  readonly rules?: readonly { readonly host?: string; readonly http?: { readonly paths: readonly IngressPath[] } }[];
}

interface VirtualServiceSpec {
  readonly http?: readonly {
    readonly directResponse?: unknown;
    readonly route?: readonly {
      readonly destination: { readonly host: string; readonly subset?: string };
      readonly weight?: number;
    }[];
  }[];
}

interface DestinationRuleSpec {
  readonly host: string;
  readonly subsets?: readonly { readonly name: string; readonly labels?: Readonly<Record<string, string>> }[];
}

const NGINX_ANNOTATION_PREFIX = 'nginx.ingress.kubernetes.io';

const listIngressPaths = (ingress: KubeObject): readonly (IngressPath & { readonly host: string })[] =>
  (viewSpec<IngressSpec>(ingress).rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map((path) => ({ ...path, host })),
  );

const isCanaryIngress = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[`${NGINX_ANNOTATION_PREFIX}/canary`] === 'true';

/**
 * Builds an Ingress's rules as ingress-nginx does. A canary Ingress applies to the same host and path, and only while
 * both Services have endpoints. If stable has none, every request gets 503 (balancer.lua, `get_balancer`).
 */
const buildIngressRules = (
  plane: DataPlane,
  ingresses: readonly KubeObject[],
  ingress: KubeObject,
): readonly DataPlaneRule[] => {
  const { namespace = '', name } = ingress.metadata;
  const canaryIngresses = ingresses.filter(
    (candidate) => isCanaryIngress(candidate) && candidate.metadata.namespace === namespace,
  );
  const hasEndpoints = (service: string): boolean => (plane.endpoints.get(service) ?? []).length > 0;
  return listIngressPaths(ingress).map(({ host, path, backend }, index) => {
    const stable: DataPlaneBackend = { service: `${namespace}/${backend.service.name}`, weight: 1 };
    const canary = canaryIngresses.flatMap((canaryIngress) =>
      listIngressPaths(canaryIngress)
        .filter((canaryPath) => canaryPath.host === host && canaryPath.path === path)
        .map((canaryPath) => ({
          service: `${namespace}/${canaryPath.backend.service.name}`,
          notes: canaryIngress.metadata.annotations ?? {},
        })),
    )[0];
    const isServed = canary !== undefined && hasEndpoints(canary.service) && hasEndpoints(stable.service);
    const weight = Number(canary?.notes[`${NGINX_ANNOTATION_PREFIX}/canary-weight`] ?? 0);
    const total = Number(canary?.notes[`${NGINX_ANNOTATION_PREFIX}/canary-weight-total`] ?? 100);
    const backends = isServed
      ? [
          { ...stable, weight: total - weight },
          { service: canary.service, weight },
        ]
      : [stable];
    return { route: buildDataPlaneRouteKey('Ingress', namespace, name), index, backends };
  });
};

/** An Istio host is either a short Service name, or begins with `NAME.NAMESPACE`. */
const resolveIstioHost = (host: string, { metadata }: KubeObject): string => {
  const [service = '', namespace = metadata.namespace] = host.split('.');
  return `${namespace}/${service}`;
};

const findSubsetLabels = (
  rules: readonly KubeObject[],
  service: string,
  name: string,
): Readonly<Record<string, string>> | null => {
  const matchingSubset = rules
    .filter((rule) => resolveIstioHost(viewSpec<DestinationRuleSpec>(rule).host, rule) === service)
    .flatMap((rule) => viewSpec<DestinationRuleSpec>(rule).subsets ?? [])
    .find((subset) => subset.name === name);
  return matchingSubset === undefined ? null : (matchingSubset.labels ?? {});
};

/** Converts a VirtualService to data plane rules. A single destination without a weight gets all traffic. */
const buildVirtualServiceRules = (route: KubeObject, rules: readonly KubeObject[]): readonly DataPlaneRule[] => {
  const { namespace = '', name } = route.metadata;
  // Skips `directResponse` rules. Their requests reach no pod, but must not count as lost.
  const forwardingRules = (viewSpec<VirtualServiceSpec>(route).http ?? []).filter(
    (rule) => rule.directResponse === undefined,
  );
  return forwardingRules.map(({ route: entries = [] }, index) => ({
    route: buildDataPlaneRouteKey(route.kind, namespace, name),
    index,
    backends: entries.map(({ destination, weight = entries.length === 1 ? 1 : 0 }) => {
      const { host, subset } = destination;
      const service = resolveIstioHost(host, route);
      return { service, weight, ...(subset ? { subset: findSubsetLabels(rules, service, subset) } : {}) };
    }),
  }));
};

const requireResource = (group: string, plural: string) => {
  const resource = findResourceByPlural(group, plural);
  if (resource === undefined) throw new Error(`${plural} is not served`);
  return resource;
};
const INGRESSES = requireResource('networking.k8s.io', 'ingresses');
const VIRTUAL_SERVICES = requireResource('networking.istio.io', 'virtualservices');
const DESTINATION_RULES = requireResource('networking.istio.io', 'destinationrules');

/** Simulates the weighted routing of ingress-nginx and Istio, in the same data plane as the gateway. */
export const startNginxAndIstioProxies = (context: ClusterContext, plane: DataPlane): void => {
  const refreshRules = (): void => {
    const ingresses = listStoredObjects(context.store, INGRESSES, '');
    for (const ingress of ingresses.filter((candidate) => !isCanaryIngress(candidate))) {
      const { namespace = '', name } = ingress.metadata;
      setDataPlaneRules(
        plane,
        buildDataPlaneRouteKey('Ingress', namespace, name),
        buildIngressRules(plane, ingresses, ingress),
      );
    }
    for (const route of listStoredObjects(context.store, VIRTUAL_SERVICES, '')) {
      const { namespace = '', name } = route.metadata;
      setDataPlaneRules(
        plane,
        buildDataPlaneRouteKey(route.kind, namespace, name),
        buildVirtualServiceRules(route, listStoredObjects(context.store, DESTINATION_RULES, '')),
      );
    }
  };
  context.store.listeners.add(({ resource }) => {
    if ([INGRESSES, VIRTUAL_SERVICES, DESTINATION_RULES].includes(resource))
      scheduleOnce(context, 'proxies', context.pace.routeApplyDelayMs, refreshRules);
    // Waits twice as long, because these proxies use the endpoints that the gateway refreshes first.
    if (resource.kind === 'Pod' && listStoredObjects(context.store, INGRESSES, '').length > 0)
      scheduleOnce(context, 'proxies of pods', 2 * context.pace.routeApplyDelayMs, refreshRules);
  });
};
