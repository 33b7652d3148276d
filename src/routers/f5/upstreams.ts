import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Dialect, Role, Route, Sides } from '../base/weighted/dialect.ts';
import { copyOf } from '../base/weighted/entries.ts';
import { ofRole } from '../base/weighted/rules.ts';

/** An action's upstream reference; null for a redirect or a direct response. */
export const upstreamAt = (action: Fields): { readonly at: string; readonly name: string } | null => {
  const pass = textOf(action['pass']);
  const proxied = textOf(fieldsOf(action['proxy'])['upstream']);
  if (pass !== null) return { at: '/action/pass', name: pass };
  return proxied === null ? null : { at: '/action/proxy/upstream', name: proxied };
};

/** The same action at another upstream. */
export const withUpstream = (action: unknown, name: string): Json => {
  const fields = fieldsOf(action);
  return textOf(fields['pass']) === null
    ? copyOf(fields, { proxy: copyOf(fieldsOf(fields['proxy']), { upstream: name }) })
    : copyOf(fields, { pass: name });
};

/** An upstream's name is a DNS label; https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#upstream */
const NAME_LIMIT = 63;

export const upstreamsOf = (object: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(object['spec'])['upstreams']).map(fieldsOf);

export const nameOf = (upstream: Fields): string | null => textOf(upstream['name']);

/** The canary's upstream beside one of stable's. */
export const canaryUpstream = (name: string): string => fitName(`${name}-canary`, NAME_LIMIT);

/** The preview upstream. It routes to stable while the preview is closed. */
export const previewUpstream = (name: string): string => fitName(`${name}-preview`, NAME_LIMIT);

/** A Service of another namespace is written `namespace/name`. */
export const leadsTo = (upstream: Fields, namespace: string, service: string | null, sides: Sides): boolean => {
  const [last, before] = (textOf(upstream['service']) ?? '').split('/').reverse();
  return service !== null && last === service && (before ?? namespace) === sides.namespace;
};

/** The names of those of this Service; none where there is no preview. */
export const previewUpstreams = (object: KubeObject, sides: Sides): ReadonlySet<string> => {
  if (sides.preview === undefined) return new Set();
  const all = upstreamsOf(object);
  const known = new Set(all.map(nameOf));
  const namespace = object.metadata.namespace ?? sides.namespace;
  const stable = all.filter((one) => leadsTo(one, namespace, sides.service, sides));
  return new Set(stable.map((one) => previewUpstream(nameOf(one) ?? '')).filter((name) => known.has(name)));
};

/** An upstream's role. */
export interface Sorted {
  readonly role: Role;
  /** The name of stable's upstream that this is, or copies. */
  readonly pair: string;
}

/** Classifies upstreams by name. An entry may still reference the canary's after its definition was removed. */
export const sorting = (object: KubeObject, sides: Sides): ((name: string) => Sorted) => {
  const namespace = object.metadata.namespace ?? sides.namespace;
  const previews = previewUpstreams(object, sides);
  const all = upstreamsOf(object).filter((one) => !previews.has(nameOf(one) ?? ''));
  const names = (service: string | null): readonly string[] =>
    all.filter((one) => leadsTo(one, namespace, service, sides)).flatMap((one) => nameOf(one) ?? []);
  const stable = new Set(names(sides.service));
  const canary = new Set(names(sides.canaryService));
  const copied = new Map([...stable].map((name) => [canaryUpstream(name), name]));
  const defined = new Set(all.map(nameOf));
  return (name) => {
    if (stable.has(name)) return { role: 'stable', pair: name };
    const isCanary = canary.has(name) || (copied.has(name) && !defined.has(name) && sides.canaryService !== null);
    return { role: isCanary ? 'canary' : 'foreign', pair: copied.get(name) ?? name };
  };
};

/** The upstreams of stable that the rules lead to. */
export const usedUpstreams = (route: Route): readonly Fields[] => {
  const used = new Set(route.rules.flatMap((rule) => ofRole(rule, 'stable').map(({ pair }) => pair)));
  return upstreamsOf(route.object).filter((one) => used.has(nameOf(one) ?? ''));
};

/** `namespace/name` keeps its namespace. */
export const serviceFor = (upstream: Fields, service: string): string => {
  const [, namespace] = (textOf(upstream['service']) ?? '').split('/').reverse();
  return namespace === undefined ? service : `${namespace}/${service}`;
};

/**
 * The name of the cookie that holds users on a pod of the canary; null: none does. With stable's, a user who met the canary
 * would come back to another pod of stable. Letters, digits and `_`:
 * https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5): pkg/apis/configuration/validation/virtualserver.go (cookieNameFmt)
 */
export const canaryCookie = (upstream: Fields): string | null => cookieFor(upstream, 'canary');

const cookieFor = (upstream: Fields, whose: string): string | null => {
  const { enable, name } = fieldsOf(upstream['sessionCookie']);
  const own = enable === true ? textOf(name) : null;
  return own === null ? null : `${own}_${whose}`;
};

/** An upstream once more, for another Service. */
export const copied = (upstream: Fields, name: string, service: string, whose: 'canary' | 'preview'): Json => {
  const cookie = cookieFor(upstream, whose);
  return copyOf(upstream, {
    name,
    service: serviceFor(upstream, service),
    ...(cookie === null ? {} : { sessionCookie: copyOf(fieldsOf(upstream['sessionCookie']), { name: cookie }) }),
  });
};

/** Each upstream of stable that is used, once more for the canary's Service. */
export const define: NonNullable<Dialect['define']> = (route, { canaryService }) => {
  const defined = new Set(upstreamsOf(route.object).map(nameOf));
  return usedUpstreams(route).flatMap((upstream) => {
    const name = canaryUpstream(nameOf(upstream) ?? '');
    if (canaryService === null || defined.has(name)) return [];
    return [addAt('/spec/upstreams/-', copied(upstream, name, canaryService, 'canary'))];
  });
};

/** From the end on, so that the places before stay what they were. */
export const undefine: NonNullable<Dialect['undefine']> = (route, sides) => {
  const namespace = route.object.metadata.namespace ?? sides.namespace;
  const all = upstreamsOf(route.object);
  const copies = new Set(
    all.filter((one) => leadsTo(one, namespace, sides.service, sides)).map((one) => canaryUpstream(nameOf(one) ?? '')),
  );
  return all
    .flatMap((one, index) => {
      const name = nameOf(one);
      const isOurs = name !== null && copies.has(name) && leadsTo(one, namespace, sides.canaryService, sides);
      const at = `/spec/upstreams/${index}`;
      return isOurs ? [[testOf(`${at}/name`, name), removeAt(at)]] : [];
    })
    .reverse()
    .flat();
};
