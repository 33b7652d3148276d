import type { Context } from './context.ts';
import { soon } from './context.ts';
import type { Backend, DataPlane, Rule } from './gateway.ts';
import { routeKey } from './gateway.ts';
import type { KubeObject } from './objects.ts';
import { viewSpec } from './objects.ts';
import { resourceOf } from './resources.ts';
import { list } from './store.ts';

interface Path {
  readonly path?: string;
  readonly backend: { readonly service: { readonly name: string } };
}

interface IngressSpec {
  readonly rules?: readonly { readonly host?: string; readonly http?: { readonly paths: readonly Path[] } }[];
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

const NGINX = 'nginx.ingress.kubernetes.io';

const pathsOf = (ingress: KubeObject): readonly (Path & { readonly host: string })[] =>
  (viewSpec<IngressSpec>(ingress).rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map((path) => ({ ...path, host })),
  );

const isCanary = ({ metadata }: KubeObject): boolean => metadata.annotations?.[`${NGINX}/canary`] === 'true';

/**
 * Builds the rules as ingress-nginx does. A canary Ingress counts where host and path are the same, and only while both
 * Services have endpoints. Without stable's, every request gets 503 (balancer.lua, `get_balancer`).
 */
const ingressRules = (plane: DataPlane, ingresses: readonly KubeObject[], ingress: KubeObject): readonly Rule[] => {
  const { namespace = '', name } = ingress.metadata;
  const beside = ingresses.filter((one) => isCanary(one) && one.metadata.namespace === namespace);
  const hasEndpoints = (service: string): boolean => (plane.endpoints.get(service) ?? []).length > 0;
  return pathsOf(ingress).map(({ host, path, backend }, index) => {
    const stable: Backend = { service: `${namespace}/${backend.service.name}`, weight: 1 };
    const found = beside.flatMap((one) =>
      pathsOf(one)
        .filter((its) => its.host === host && its.path === path)
        .map((its) => ({ service: `${namespace}/${its.backend.service.name}`, notes: one.metadata.annotations ?? {} })),
    )[0];
    const isServed = found !== undefined && hasEndpoints(found.service) && hasEndpoints(stable.service);
    const weight = Number(found?.notes[`${NGINX}/canary-weight`] ?? 0);
    const total = Number(found?.notes[`${NGINX}/canary-weight-total`] ?? 100);
    const backends = isServed
      ? [
          { ...stable, weight: total - weight },
          { service: found.service, weight },
        ]
      : [stable];
    return { route: routeKey('Ingress', namespace, name), index, backends };
  });
};

/** A host is a short name, or begins with name and namespace. */
const serviceOf = (host: string, { metadata }: KubeObject): string => {
  const [service = '', namespace = metadata.namespace] = host.split('.');
  return `${namespace}/${service}`;
};

const subsetOf = (
  rules: readonly KubeObject[],
  service: string,
  name: string,
): Readonly<Record<string, string>> | null => {
  const found = rules
    .filter((rule) => serviceOf(viewSpec<DestinationRuleSpec>(rule).host, rule) === service)
    .flatMap((rule) => viewSpec<DestinationRuleSpec>(rule).subsets ?? [])
    .find((subset) => subset.name === name);
  return found === undefined ? null : (found.labels ?? {});
};

/** A destination that stands alone gets everything. */
const meshRules = (route: KubeObject, rules: readonly KubeObject[]): readonly Rule[] => {
  const { namespace = '', name } = route.metadata;
  // What the proxy answers by itself reaches no pod, and is not lost.
  const routed = (viewSpec<VirtualServiceSpec>(route).http ?? []).filter((rule) => rule.directResponse === undefined);
  return routed.map(({ route: entries = [] }, index) => ({
    route: routeKey(route.kind, namespace, name),
    index,
    backends: entries.map(({ destination, weight = entries.length === 1 ? 1 : 0 }) => {
      const { host, subset } = destination;
      const service = serviceOf(host, route);
      return { service, weight, ...(subset ? { subset: subsetOf(rules, service, subset) } : {}) };
    }),
  }));
};

const required = (group: string, plural: string) => {
  const resource = resourceOf(group, plural);
  if (resource === undefined) throw new Error(`${plural} is not served`);
  return resource;
};
const INGRESSES = required('networking.k8s.io', 'ingresses');
const VIRTUAL_SERVICES = required('networking.istio.io', 'virtualservices');
const DESTINATION_RULES = required('networking.istio.io', 'destinationrules');

/** Plays the data planes of ingress-nginx and Istio beside the gateway's, as far as weights go. */
export const startProxies = (context: Context, plane: DataPlane): void => {
  const refresh = (): void => {
    const ingresses = list(context.store, INGRESSES, '');
    for (const ingress of ingresses.filter((one) => !isCanary(one))) {
      const { namespace = '', name } = ingress.metadata;
      plane.rules.set(routeKey('Ingress', namespace, name), ingressRules(plane, ingresses, ingress));
    }
    for (const route of list(context.store, VIRTUAL_SERVICES, '')) {
      const { namespace = '', name } = route.metadata;
      plane.rules.set(
        routeKey(route.kind, namespace, name),
        meshRules(route, list(context.store, DESTINATION_RULES, '')),
      );
    }
  };
  context.store.listeners.add(({ resource }) => {
    if ([INGRESSES, VIRTUAL_SERVICES, DESTINATION_RULES].includes(resource))
      soon(context, 'proxies', context.pace.routeApplyDelayMs, refresh);
    // Once the gateway has heard of the endpoints: they share them.
    if (resource.kind === 'Pod' && list(context.store, INGRESSES, '').length > 0)
      soon(context, 'proxies of pods', 2 * context.pace.routeApplyDelayMs, refresh);
  });
};
