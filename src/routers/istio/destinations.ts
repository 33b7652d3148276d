import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import { countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import type { Role, Sides } from '../base/weighted/dialect.ts';
import { roleOf } from '../base/weighted/entries.ts';

/** https://istio.io/latest/docs/reference/config/networking/virtual-service/#Destination */
export interface Destination {
  readonly host: string;
  readonly port: number | null;
  readonly subset: string | null;
}

/** null: it names no host. */
export const destinationOf = (entry: unknown): Destination | null => {
  const { host, port, subset } = fieldsOf(fieldsOf(entry)['destination']);
  const name = textOf(host);
  return name === null ? null : { host: name, port: countOf(fieldsOf(port)['number']), subset: textOf(subset) || null };
};

/** Whose host it is. Hosts are compared as name and namespace: `checkout.other` is another Service. */
export const roleOfHost = (host: string, namespace: string, sides: Sides): Role =>
  roleOf(serviceOfHost(host, namespace), sides);

/** Whether a subset of stable's host belongs to another Deployment. */
export const isOfOthers = (subset: string | null, { subsets }: Sides): boolean =>
  subset !== null && subsets?.foreign.includes(subset) === true;

interface Place {
  readonly role: Role;
  readonly subset: string | null;
  readonly weight: number;
}

const placesOf = (list: unknown, namespace: string, sides: Sides): readonly Place[] =>
  listOf(list).flatMap((entry) => {
    const destination = destinationOf(entry);
    if (destination === null) return [];
    const { host, subset } = destination;
    return [{ role: roleOfHost(host, namespace, sides), subset, weight: countOf(fieldsOf(entry)['weight']) ?? 0 }];
  });

/**
 * The stable subsets in a list. With a canary entry, it is the subset of the preceding entry, because at 100% stable
 * has no weight. Otherwise it is the subset that has weight.
 */
export const stableSubsets = (list: unknown, namespace: string, sides: Sides): ReadonlySet<string | null> => {
  const places = placesOf(list, namespace, sides).filter(
    ({ role, subset }) => role !== 'stable' || !isOfOthers(subset, sides),
  );
  const ofStable = places.filter(({ role }) => role === 'stable');
  const all = new Set(ofStable.map(({ subset }) => subset));
  const entry = places.findIndex(({ role }) => role === 'canary');
  const before = places.slice(0, Math.max(entry, 0)).findLast(({ role }) => role === 'stable');
  if (all.size < 2) return all;
  if (before !== undefined) return new Set([before.subset]);
  const weighty = new Set(ofStable.filter(({ weight }) => weight > 0).map(({ subset }) => subset));
  return weighty.size === 0 ? all : weighty;
};

/** Whether a copy of a DestinationRule gives the canary's host that subset. */
const hasSubset = ({ namespace, canaryService, companions }: Sides, subset: string): boolean =>
  companions.some(({ ref, body }) => {
    const { host, subsets } = fieldsOf(fieldsOf(body)['spec']);
    const service = serviceOfHost(textOf(host) ?? '', namespace);
    return (
      ref.kind === 'DestinationRule' &&
      service?.name === canaryService &&
      listOf(subsets).some((one) => fieldsOf(one)['name'] === subset)
    );
  });

/**
 * Stable's destination for the canary: its host in the same form. The subset goes with it where the canary's host has it;
 * a subset that its host has not answers 503, and without one every pod of the canary is meant.
 */
export const forCanary = (entry: Fields, sides: Sides): Fields => {
  const destination = fieldsOf(entry['destination']);
  const { host = '', subset = null } = destinationOf(entry) ?? {};
  const { subset: _subset, ...rest } = destination;
  return {
    ...rest,
    host: hostForService(host, sides.canaryService ?? ''),
    ...(subset !== null && hasSubset(sides, subset) ? { subset } : {}),
  };
};

/** Destinations of the copies that a rule makes of its requests; a share of 0 makes none. */
export const mirrorsOf = (rule: unknown): readonly Destination[] => {
  const { mirror, mirrors, mirrorPercentage } = fieldsOf(rule);
  const one = isFields(mirror) ? [{ destination: mirror, percentage: mirrorPercentage }] : [];
  return [...one, ...listOf(mirrors)].flatMap((policy) => {
    const isOff = fieldsOf(fieldsOf(policy)['percentage'])['value'] === 0;
    const destination = destinationOf(policy);
    return isOff || destination === null ? [] : [destination];
  });
};
