import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { Json } from '../../../base/util/units.ts';
import type { BackendRole, RouteAdapter, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { getVirtualServerSpec, type VirtualServerAction, type VirtualServerUpstream } from './virtual-server.ts';

/**
 * Returns the name of an action's upstream and the JSON Pointer to it. Returns null for a redirect or a direct
 * response.
 */
export const findActionUpstream = (
  action: VirtualServerAction | undefined,
): { readonly at: string; readonly name: string } | null => {
  if (action?.pass !== undefined) return { at: '/action/pass', name: action.pass };
  if (action?.proxy?.upstream !== undefined) return { at: '/action/proxy/upstream', name: action.proxy.upstream };
  return null;
};

/** Returns a copy of the action that routes to another upstream. */
export const withUpstream = (action: VirtualServerAction, name: string): Json => {
  if (action.pass !== undefined) return cloneWith({ ...action, pass: name });
  return cloneWith({ ...action, proxy: { ...action.proxy, upstream: name } });
};

/**
 * An upstream's name must be a DNS label:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#upstream
 */
const MAX_UPSTREAM_NAME_LENGTH = 63;

export const listUpstreams = (object: KubeObject): readonly VirtualServerUpstream[] =>
  getVirtualServerSpec(object).upstreams ?? [];

/** Returns the name of the canary upstream that belongs to one of stable's upstreams. */
export const toCanaryUpstreamName = (name: string): string =>
  truncateNameWithHash(`${name}-canary`, MAX_UPSTREAM_NAME_LENGTH);

/** Returns the name of the preview upstream, which routes to stable while the preview is off. */
export const toPreviewUpstreamName = (name: string): string =>
  truncateNameWithHash(`${name}-preview`, MAX_UPSTREAM_NAME_LENGTH);

/** An upstream references a Service in another namespace as `namespace/name`. */
export const isUpstreamForService = (
  upstream: VirtualServerUpstream,
  namespace: string,
  service: string | null,
  serviceNames: ServiceNames,
): boolean => {
  const [serviceName, serviceNamespace] = (upstream.service ?? '').split('/').reverse();
  return service !== null && serviceName === service && (serviceNamespace ?? namespace) === serviceNames.namespace;
};

/**
 * Lists the names of the existing preview upstreams for stable's Service. The set is empty if the rollout has no
 * preview.
 */
export const listPreviewUpstreamNames = (object: KubeObject, serviceNames: ServiceNames): ReadonlySet<string> => {
  if (serviceNames.preview === undefined) return new Set();
  const upstreams = listUpstreams(object);
  const upstreamNames = new Set(upstreams.map(({ name }) => name));
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const stable = upstreams.filter((upstream) =>
    isUpstreamForService(upstream, namespace, serviceNames.service, serviceNames),
  );
  return new Set(
    stable.map((upstream) => toPreviewUpstreamName(upstream.name ?? '')).filter((name) => upstreamNames.has(name)),
  );
};

/** Whether an upstream belongs to stable, the canary or another Service. */
interface UpstreamClassification {
  readonly role: BackendRole;
  /** The name that pairs a stable upstream with its canary copy. For both, it is the stable upstream's name. */
  readonly pairKey: string;
}

export type ClassifyUpstream = (name: string) => UpstreamClassification;

/**
 * Creates a function that classifies a VirtualServer's upstream, by name, as stable's, the canary's or another
 * Service's. The canary's upstream name is recognised even if its definition was removed, because a split may still
 * reference it.
 */
export const createUpstreamClassifier = (object: KubeObject, serviceNames: ServiceNames): ClassifyUpstream => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const previewNames = listPreviewUpstreamNames(object, serviceNames);
  const upstreams = listUpstreams(object).filter((upstream) => !previewNames.has(upstream.name ?? ''));
  const listUpstreamNames = (service: string | null): readonly string[] =>
    upstreams
      .filter((upstream) => isUpstreamForService(upstream, namespace, service, serviceNames))
      .flatMap((upstream) => upstream.name ?? []);
  const stable = new Set(listUpstreamNames(serviceNames.service));
  const canary = new Set(listUpstreamNames(serviceNames.canaryService));
  const stableByCanaryName = new Map([...stable].map((name) => [toCanaryUpstreamName(name), name]));
  const definedNames = new Set(upstreams.map(({ name }) => name));
  return (name) => {
    if (stable.has(name)) return { role: 'stable', pairKey: name };
    const isCanary =
      canary.has(name) ||
      (stableByCanaryName.has(name) && !definedNames.has(name) && serviceNames.canaryService !== null);
    return { role: isCanary ? 'canary' : 'foreign', pairKey: stableByCanaryName.get(name) ?? name };
  };
};

/** Lists the stable upstreams that the route's rules reference. */
export const listUsedStableUpstreams = (route: WeightedRoute): readonly VirtualServerUpstream[] => {
  const usedNames = new Set(
    route.rules.flatMap((rule) => listBackendsByRole(rule, 'stable').map(({ pairKey }) => pairKey)),
  );
  return listUpstreams(route.object).filter((upstream) => usedNames.has(upstream.name ?? ''));
};

/** Formats an upstream's `service` field for another Service. A `namespace/name` reference keeps its namespace. */
export const formatUpstreamService = (upstream: VirtualServerUpstream, service: string): string => {
  const [, namespace] = (upstream.service ?? '').split('/').reverse();
  return namespace === undefined ? service : `${namespace}/${service}`;
};

/**
 * Returns the name of the canary's session affinity cookie, or null if the upstream has none. The canary needs its own
 * name. Otherwise it would overwrite stable's cookie, and its users would later return to a different stable pod.
 *
 * The name may contain letters, digits and `_`: https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt)
 */
export const getCanaryCookieName = (upstream: VirtualServerUpstream): string | null =>
  buildSessionCookieName(upstream, 'canary');

const buildSessionCookieName = (upstream: VirtualServerUpstream, role: string): string | null => {
  const { enable, name } = upstream.sessionCookie ?? {};
  return enable === true && name !== undefined ? `${name}_${role}` : null;
};

/** Copies an upstream under a new name, and points the copy at another Service. */
export const copyUpstreamForService = (
  upstream: VirtualServerUpstream,
  name: string,
  service: string,
  role: 'canary' | 'preview',
): Json => {
  const cookie = buildSessionCookieName(upstream, role);
  return cloneWith({
    ...upstream,
    name,
    service: formatUpstreamService(upstream, service),
    ...(cookie === null ? {} : { sessionCookie: { ...upstream.sessionCookie, name: cookie } }),
  });
};

/** Builds the operations that add a canary copy of each stable upstream that the rules use. */
export const addCanaryUpstreams: NonNullable<RouteAdapter['addDefinitions']> = (route, { canaryService }) => {
  if (canaryService === null) return [];
  const definedNames = new Set(listUpstreams(route.object).map(({ name }) => name));
  const operations: PatchOperation[] = [];
  for (const upstream of listUsedStableUpstreams(route)) {
    const name = toCanaryUpstreamName(upstream.name ?? '');
    if (definedNames.has(name)) continue;
    const canaryUpstream = copyUpstreamForService(upstream, name, canaryService, 'canary');
    operations.push(JsonPatch.add('/spec/upstreams/-', canaryUpstream));
  }
  return operations;
};

/**
 * Builds the operations that remove the canary upstreams. They start from the end of the list, so that earlier indexes
 * stay valid.
 */
export const removeCanaryUpstreams: NonNullable<RouteAdapter['removeDefinitions']> = (route, serviceNames) => {
  const namespace = route.object.metadata.namespace ?? serviceNames.namespace;
  const upstreams = listUpstreams(route.object);
  const canaryNames = new Set(
    upstreams
      .filter((upstream) => isUpstreamForService(upstream, namespace, serviceNames.service, serviceNames))
      .map((upstream) => toCanaryUpstreamName(upstream.name ?? '')),
  );
  const operations: PatchOperation[] = [];
  for (const [index, upstream] of upstreams.entries()) {
    if (upstream.name === undefined || !canaryNames.has(upstream.name)) continue;
    if (!isUpstreamForService(upstream, namespace, serviceNames.canaryService, serviceNames)) continue;
    const pointer = `/spec/upstreams/${index}`;
    operations.unshift(JsonPatch.test(`${pointer}/name`, upstream.name), JsonPatch.remove(pointer));
  }
  return operations;
};
