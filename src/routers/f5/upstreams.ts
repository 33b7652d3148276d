import { truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import { buildAddOperation, buildRemoveOperation, buildTestOperation } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { BackendRole, RouteAdapter, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { cloneJsonWithChanges } from '../base/weighted/entries.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';

/**
 * Returns the name of an action's upstream and the JSON Pointer to it. Returns null for a redirect or a direct
 * response.
 */
export const findActionUpstream = (action: UnknownRecord): { readonly at: string; readonly name: string } | null => {
  const pass = asString(action['pass']);
  const proxyUpstream = asString(asRecord(action['proxy'])['upstream']);
  if (pass !== null) return { at: '/action/pass', name: pass };
  return proxyUpstream === null ? null : { at: '/action/proxy/upstream', name: proxyUpstream };
};

/** Returns a copy of the action that routes to another upstream. */
export const withUpstream = (action: unknown, name: string): Json => {
  const fields = asRecord(action);
  return asString(fields['pass']) === null
    ? cloneJsonWithChanges(fields, { proxy: cloneJsonWithChanges(asRecord(fields['proxy']), { upstream: name }) })
    : cloneJsonWithChanges(fields, { pass: name });
};

/**
 * An upstream's name must be a DNS label:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#upstream
 */
const MAX_UPSTREAM_NAME_LENGTH = 63;

export const listUpstreams = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['upstreams']).map(asRecord);

export const getUpstreamName = (upstream: UnknownRecord): string | null => asString(upstream['name']);

/** Returns the name of the canary upstream that belongs to one of stable's upstreams. */
export const toCanaryUpstreamName = (name: string): string =>
  truncateNameWithHash(`${name}-canary`, MAX_UPSTREAM_NAME_LENGTH);

/** Returns the name of the preview upstream, which routes to stable while the preview is off. */
export const toPreviewUpstreamName = (name: string): string =>
  truncateNameWithHash(`${name}-preview`, MAX_UPSTREAM_NAME_LENGTH);

/** An upstream references a Service in another namespace as `namespace/name`. */
export const isUpstreamForService = (
  upstream: UnknownRecord,
  namespace: string,
  service: string | null,
  serviceNames: ServiceNames,
): boolean => {
  const [serviceName, serviceNamespace] = (asString(upstream['service']) ?? '').split('/').reverse();
  return service !== null && serviceName === service && (serviceNamespace ?? namespace) === serviceNames.namespace;
};

/**
 * Lists the names of the existing preview upstreams for stable's Service. The set is empty if the rollout has no
 * preview.
 */
export const listPreviewUpstreamNames = (object: KubeObject, serviceNames: ServiceNames): ReadonlySet<string> => {
  if (serviceNames.preview === undefined) return new Set();
  const upstreams = listUpstreams(object);
  const upstreamNames = new Set(upstreams.map(getUpstreamName));
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const stable = upstreams.filter((upstream) =>
    isUpstreamForService(upstream, namespace, serviceNames.service, serviceNames),
  );
  return new Set(
    stable
      .map((upstream) => toPreviewUpstreamName(getUpstreamName(upstream) ?? ''))
      .filter((name) => upstreamNames.has(name)),
  );
};

/** Whether an upstream belongs to stable, the canary or another Service. */
export interface UpstreamClassification {
  readonly role: BackendRole;
  /** The name of the stable upstream that this upstream is, or is a copy of. */
  readonly pair: string;
}

/**
 * Creates a function that classifies upstreams by name. A split may still reference the canary upstream after its
 * definition was removed.
 */
export const createUpstreamClassifier = (
  object: KubeObject,
  serviceNames: ServiceNames,
): ((name: string) => UpstreamClassification) => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const previewNames = listPreviewUpstreamNames(object, serviceNames);
  const upstreams = listUpstreams(object).filter((upstream) => !previewNames.has(getUpstreamName(upstream) ?? ''));
  const listUpstreamNames = (service: string | null): readonly string[] =>
    upstreams
      .filter((upstream) => isUpstreamForService(upstream, namespace, service, serviceNames))
      .flatMap((upstream) => getUpstreamName(upstream) ?? []);
  const stable = new Set(listUpstreamNames(serviceNames.service));
  const canary = new Set(listUpstreamNames(serviceNames.canaryService));
  const stableByCanaryName = new Map([...stable].map((name) => [toCanaryUpstreamName(name), name]));
  const definedNames = new Set(upstreams.map(getUpstreamName));
  return (name) => {
    if (stable.has(name)) return { role: 'stable', pair: name };
    const isCanary =
      canary.has(name) ||
      (stableByCanaryName.has(name) && !definedNames.has(name) && serviceNames.canaryService !== null);
    return { role: isCanary ? 'canary' : 'foreign', pair: stableByCanaryName.get(name) ?? name };
  };
};

/** Lists the stable upstreams that the route's rules reference. */
export const listUsedStableUpstreams = (route: WeightedRoute): readonly UnknownRecord[] => {
  const usedNames = new Set(route.rules.flatMap((rule) => listBackendsByRole(rule, 'stable').map(({ pair }) => pair)));
  return listUpstreams(route.object).filter((upstream) => usedNames.has(getUpstreamName(upstream) ?? ''));
};

/** Formats an upstream's `service` field for another Service. A `namespace/name` reference keeps its namespace. */
export const formatUpstreamService = (upstream: UnknownRecord, service: string): string => {
  const [, namespace] = (asString(upstream['service']) ?? '').split('/').reverse();
  return namespace === undefined ? service : `${namespace}/${service}`;
};

/**
 * Returns the name of the canary's session affinity cookie, or null if the upstream has none. If the canary used
 * stable's cookie, its users would return to a different stable pod.
 *
 * The name may contain letters, digits and `_`: https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt)
 */
export const getCanarySessionCookieName = (upstream: UnknownRecord): string | null =>
  buildSessionCookieName(upstream, 'canary');

const buildSessionCookieName = (upstream: UnknownRecord, role: string): string | null => {
  const { enable, name } = asRecord(upstream['sessionCookie']);
  const cookieName = enable === true ? asString(name) : null;
  return cookieName === null ? null : `${cookieName}_${role}`;
};

/** Copies an upstream under a new name, and points the copy at another Service. */
export const copyUpstreamForService = (
  upstream: UnknownRecord,
  name: string,
  service: string,
  role: 'canary' | 'preview',
): Json => {
  const cookie = buildSessionCookieName(upstream, role);
  return cloneJsonWithChanges(upstream, {
    name,
    service: formatUpstreamService(upstream, service),
    ...(cookie === null
      ? {}
      : { sessionCookie: cloneJsonWithChanges(asRecord(upstream['sessionCookie']), { name: cookie }) }),
  });
};

/** Builds the operations that add a canary copy of each stable upstream that the rules use. */
export const addCanaryUpstreams: NonNullable<RouteAdapter['define']> = (route, { canaryService }) => {
  const definedNames = new Set(listUpstreams(route.object).map(getUpstreamName));
  return listUsedStableUpstreams(route).flatMap((upstream) => {
    const name = toCanaryUpstreamName(getUpstreamName(upstream) ?? '');
    if (canaryService === null || definedNames.has(name)) return [];
    return [buildAddOperation('/spec/upstreams/-', copyUpstreamForService(upstream, name, canaryService, 'canary'))];
  });
};

/**
 * Builds the operations that remove the canary upstreams. They start from the end of the list, so that earlier indexes
 * stay valid.
 */
export const removeCanaryUpstreams: NonNullable<RouteAdapter['undefine']> = (route, serviceNames) => {
  const namespace = route.object.metadata.namespace ?? serviceNames.namespace;
  const upstreams = listUpstreams(route.object);
  const canaryNames = new Set(
    upstreams
      .filter((upstream) => isUpstreamForService(upstream, namespace, serviceNames.service, serviceNames))
      .map((upstream) => toCanaryUpstreamName(getUpstreamName(upstream) ?? '')),
  );
  return upstreams
    .flatMap((upstream, index) => {
      const name = getUpstreamName(upstream);
      const isCanaryUpstream =
        name !== null &&
        canaryNames.has(name) &&
        isUpstreamForService(upstream, namespace, serviceNames.canaryService, serviceNames);
      const pointer = `/spec/upstreams/${index}`;
      return isCanaryUpstream ? [[buildTestOperation(`${pointer}/name`, name), buildRemoveOperation(pointer)]] : [];
    })
    .reverse()
    .flat();
};
