import type { KubeObject } from '../../kube/objects/objects.ts';
import type { RouteKind } from '../../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Backend, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, identityTests, type Listing, readEntries, roleOf } from '../base/weighted/entries.ts';

/** What a kind of object is told apart by. */
export interface Shape {
  readonly kind: RouteKind;
  /** Members of `spec` that lead to the list of routes. */
  readonly path: readonly string[];
}

/** Not yet known to be a list. */
export const routesIn = ({ path }: Shape, object: KubeObject): unknown =>
  path.reduce<unknown>((value, member) => fieldsOf(value)[member], object['spec']) ?? [];

/** A destination without a weight gets nothing (projects/gloo/pkg/translator/route_config.go, setWeightedClusters). */
const ZERO_IF_ABSENT: Listing = { weight: 'weight', absent: () => 0 };

/** How a destination names a Service. */
interface Named {
  readonly service: string;
  readonly renamed: (service: string) => Json;
  /** From the destination on. */
  readonly identity: Described['identity'];
}

const PORT = /^[0-9]{1,5}$/;

/**
 * A Service of the rollout's namespace: by itself, or by the Upstream that discovery makes of it, `shop-checkout-80`
 * (projects/gloo/pkg/plugins/kubernetes/uds_convert.go). null: anything else.
 */
export const namedBy = (destination: Fields, { namespace, service, canaryService }: Sides): Named | null => {
  const kube = fieldsOf(destination['kube']);
  const ref = fieldsOf(kube['ref']);
  const name = textOf(ref['name']);
  if (name !== null) {
    const renamed = (other: string) =>
      copyOf(destination, { kube: copyOf(kube, { ref: copyOf(ref, { name: other }) }) });
    return ref['namespace'] === namespace ? { service: name, renamed, identity: ['/kube/ref/name'] } : null;
  }
  const upstream = fieldsOf(destination['upstream']);
  const discovered = textOf(upstream['name']) ?? '';
  for (const one of [service, canaryService]) {
    const prefix = `${namespace}-${one}-`;
    const port = discovered.slice(prefix.length);
    if (one === null || !discovered.startsWith(prefix) || !PORT.test(port)) continue;
    const renamed = (other: string) =>
      copyOf(destination, { upstream: copyOf(upstream, { name: `${namespace}-${other}-${port}` }) });
    return { service: one, renamed, identity: ['/upstream/name'] };
  }
  return null;
};

const describeIn =
  (sides: Sides, under: string) =>
  (destination: Fields): Described => {
    const named = namedBy(destination, sides);
    const upstream = fieldsOf(destination['upstream']);
    const { kube, upstream: _upstream, ...rest } = destination;
    return {
      role: roleOf(named === null ? null : { name: named.service, namespace: sides.namespace }, sides),
      name: named?.service ?? textOf(upstream['name']) ?? textOf(fieldsOf(fieldsOf(kube)['ref'])['name']) ?? '?',
      pair: canonical([
        isFields(kube) ? ['kube', fieldsOf(kube)['port'] ?? null] : ['upstream', upstream['namespace'] ?? null],
        /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1] ?? null,
        rest,
      ]),
      key: canonical(destination),
      identity: (named?.identity ?? []).map((pointer) => `${under}${pointer}`),
    };
  };

/** Where an entry of `multi` has what `single` is. */
export const UNDER = '/destination';

/** The only destination of a route: it gets everything, and has no place for a weight. */
const singleBackend = (single: Fields, at: string, sides: Sides): Backend => {
  const { role, name, pair, key, identity: members } = describeIn(sides, '')(single);
  const identity = identityTests(single, at, members);
  const fields = { destination: single };
  return { role, name, pair, key, at, weightAt: `${at}/weight`, weight: 1, written: 1, identity, fields };
};

/** Of one route; [] where it leads to none by itself. null: of a form that is not known. */
export const backendsIn = (action: Fields, at: string, sides: Sides): readonly Backend[] | null => {
  const { single, multi } = action;
  if (isFields(single)) return [singleBackend(single, `${at}/single`, sides)];
  if (multi === undefined) return [];
  const describe = (entry: Fields): Described => describeIn(sides, UNDER)(fieldsOf(entry['destination']));
  return readEntries(fieldsOf(multi)['destinations'], `${at}/multi/destinations`, describe, ZERO_IF_ABSENT);
};
