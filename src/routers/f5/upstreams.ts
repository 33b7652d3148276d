import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Dialect, Role, Route, Sides } from '../base/weighted/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { ofRole } from '../base/weighted/rules.ts';

/**
 * Returns the name of an action's upstream and the JSON Pointer to it. Returns null for a redirect or a direct
 * response.
 */
export const upstreamAt = (action: Fields): { readonly at: string; readonly name: string } | null => {
  const pass = textOf(action['pass']);
  const proxyUpstream = textOf(fieldsOf(action['proxy'])['upstream']);
  if (pass !== null) return { at: '/action/pass', name: pass };
  return proxyUpstream === null ? null : { at: '/action/proxy/upstream', name: proxyUpstream };
};

/** Returns a copy of the action that routes to another upstream. */
export const withUpstream = (action: unknown, name: string): Json => {
  const fields = fieldsOf(action);
  return textOf(fields['pass']) === null
    ? copyOf(fields, { proxy: copyOf(fieldsOf(fields['proxy']), { upstream: name }) })
    : copyOf(fields, { pass: name });
};

/**
 * An upstream's name must be a DNS label:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#upstream
 */
const MAX_UPSTREAM_NAME_LENGTH = 63;

export const upstreamsOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])['upstreams']).map(fieldsOf);

export const nameOf = (upstream: Fields): string | null => textOf(upstream['name']);

/** Returns the name of the canary upstream that belongs to one of stable's upstreams. */
export const canaryUpstream = (name: string): string => fitName(`${name}-canary`, MAX_UPSTREAM_NAME_LENGTH);

/** Returns the name of the preview upstream, which routes to stable while the preview is off. */
export const previewUpstream = (name: string): string => fitName(`${name}-preview`, MAX_UPSTREAM_NAME_LENGTH);

/** An upstream references a Service in another namespace as `namespace/name`. */
export const leadsTo = (upstream: Fields, namespace: string, service: string | null, serviceNames: Sides): boolean => {
  const [serviceName, serviceNamespace] = (textOf(upstream['service']) ?? '').split('/').reverse();
  return service !== null && serviceName === service && (serviceNamespace ?? namespace) === serviceNames.namespace;
};

/**
 * Lists the names of the existing preview upstreams for stable's Service. The set is empty if the rollout has no
 * preview.
 */
export const previewUpstreams = (object: KubeObject, serviceNames: Sides): ReadonlySet<string> => {
  if (serviceNames.preview === undefined) return new Set();
  const upstreams = upstreamsOf(object);
  const upstreamNames = new Set(upstreams.map(nameOf));
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const stable = upstreams.filter((upstream) => leadsTo(upstream, namespace, serviceNames.service, serviceNames));
  return new Set(
    stable.map((upstream) => previewUpstream(nameOf(upstream) ?? '')).filter((name) => upstreamNames.has(name)),
  );
};

/** Whether an upstream belongs to stable, the canary or another Service. */
export interface Sorted {
  readonly role: Role;
  /** The name of the stable upstream that this upstream is, or is a copy of. */
  readonly pair: string;
}

/**
 * Creates a function that classifies upstreams by name. A split may still reference the canary upstream after its
 * definition was removed.
 */
export const sorting = (object: KubeObject, serviceNames: Sides): ((name: string) => Sorted) => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const previewNames = previewUpstreams(object, serviceNames);
  const upstreams = upstreamsOf(object).filter((upstream) => !previewNames.has(nameOf(upstream) ?? ''));
  const listUpstreamNames = (service: string | null): readonly string[] =>
    upstreams
      .filter((upstream) => leadsTo(upstream, namespace, service, serviceNames))
      .flatMap((upstream) => nameOf(upstream) ?? []);
  const stable = new Set(listUpstreamNames(serviceNames.service));
  const canary = new Set(listUpstreamNames(serviceNames.canaryService));
  const stableByCanaryName = new Map([...stable].map((name) => [canaryUpstream(name), name]));
  const definedNames = new Set(upstreams.map(nameOf));
  return (name) => {
    if (stable.has(name)) return { role: 'stable', pair: name };
    const isCanary =
      canary.has(name) ||
      (stableByCanaryName.has(name) && !definedNames.has(name) && serviceNames.canaryService !== null);
    return { role: isCanary ? 'canary' : 'foreign', pair: stableByCanaryName.get(name) ?? name };
  };
};

/** Lists the stable upstreams that the route's rules reference. */
export const usedUpstreams = (route: Route): readonly Fields[] => {
  const usedNames = new Set(route.rules.flatMap((rule) => ofRole(rule, 'stable').map(({ pair }) => pair)));
  return upstreamsOf(route.object).filter((upstream) => usedNames.has(nameOf(upstream) ?? ''));
};

/** Formats an upstream's `service` field for another Service. A `namespace/name` reference keeps its namespace. */
export const serviceFor = (upstream: Fields, service: string): string => {
  const [, namespace] = (textOf(upstream['service']) ?? '').split('/').reverse();
  return namespace === undefined ? service : `${namespace}/${service}`;
};

/**
 * Returns the name of the canary's session affinity cookie, or null if the upstream has none. If the canary used
 * stable's cookie, its users would return to a different stable pod.
 *
 * The name may contain letters, digits and `_`: https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt)
 */
export const canaryCookie = (upstream: Fields): string | null => buildSessionCookieName(upstream, 'canary');

const buildSessionCookieName = (upstream: Fields, role: string): string | null => {
  const { enable, name } = fieldsOf(upstream['sessionCookie']);
  const cookieName = enable === true ? textOf(name) : null;
  return cookieName === null ? null : `${cookieName}_${role}`;
};

/** Copies an upstream under a new name, and points the copy at another Service. */
export const copied = (upstream: Fields, name: string, service: string, role: 'canary' | 'preview'): Json => {
  const cookie = buildSessionCookieName(upstream, role);
  return copyOf(upstream, {
    name,
    service: serviceFor(upstream, service),
    ...(cookie === null ? {} : { sessionCookie: copyOf(fieldsOf(upstream['sessionCookie']), { name: cookie }) }),
  });
};

/** Builds the operations that add a canary copy of each stable upstream that the rules use. */
export const define: NonNullable<Dialect['define']> = (route, { canaryService }) => {
  const definedNames = new Set(upstreamsOf(route.object).map(nameOf));
  return usedUpstreams(route).flatMap((upstream) => {
    const name = canaryUpstream(nameOf(upstream) ?? '');
    if (canaryService === null || definedNames.has(name)) return [];
    return [addAt('/spec/upstreams/-', copied(upstream, name, canaryService, 'canary'))];
  });
};

/**
 * Builds the operations that remove the canary upstreams. They start from the end of the list, so that earlier indexes
 * stay valid.
 */
export const undefine: NonNullable<Dialect['undefine']> = (route, serviceNames) => {
  const namespace = route.object.metadata.namespace ?? serviceNames.namespace;
  const upstreams = upstreamsOf(route.object);
  const canaryNames = new Set(
    upstreams
      .filter((upstream) => leadsTo(upstream, namespace, serviceNames.service, serviceNames))
      .map((upstream) => canaryUpstream(nameOf(upstream) ?? '')),
  );
  return upstreams
    .flatMap((upstream, index) => {
      const name = nameOf(upstream);
      const isCanaryUpstream =
        name !== null &&
        canaryNames.has(name) &&
        leadsTo(upstream, namespace, serviceNames.canaryService, serviceNames);
      const pointer = `/spec/upstreams/${index}`;
      return isCanaryUpstream ? [[testOf(`${pointer}/name`, name), removeAt(pointer)]] : [];
    })
    .reverse()
    .flat();
};
