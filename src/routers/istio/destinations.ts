import { hostForService, serviceOfHost } from '../../kube/objects/service-host.ts';
import { countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import type { Role, Sides } from '../base/weighted/dialect.ts';
import { roleOf } from '../base/weighted/entries.ts';

/**
 * The destination of a VirtualService route:
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#Destination
 */
export interface Destination {
  readonly host: string;
  readonly port: number | null;
  readonly subset: string | null;
}

/** Parses the `destination` of a route entry. Returns null if it has no host. */
export const destinationOf = (entry: unknown): Destination | null => {
  const { host, port, subset } = fieldsOf(fieldsOf(entry)['destination']);
  const name = textOf(host);
  return name === null ? null : { host: name, port: countOf(fieldsOf(port)['number']), subset: textOf(subset) || null };
};

/**
 * Classifies a host as stable, canary or foreign. Both name and namespace are compared, so `checkout.other` is a
 * different Service.
 */
export const roleOfHost = (host: string, namespace: string, serviceNames: Sides): Role =>
  roleOf(serviceOfHost(host, namespace), serviceNames);

/** Returns true if this subset of stable's host belongs to another Deployment. */
export const isOfOthers = (subset: string | null, { subsets }: Sides): boolean =>
  subset !== null && subsets?.foreign.includes(subset) === true;

interface ClassifiedDestination {
  readonly role: Role;
  readonly subset: string | null;
  readonly weight: number;
}

const classifyDestinations = (
  list: unknown,
  namespace: string,
  serviceNames: Sides,
): readonly ClassifiedDestination[] =>
  listOf(list).flatMap((entry) => {
    const destination = destinationOf(entry);
    if (destination === null) return [];
    const { host, subset } = destination;
    return [
      { role: roleOfHost(host, namespace, serviceNames), subset, weight: countOf(fieldsOf(entry)['weight']) ?? 0 },
    ];
  });

/**
 * Finds the subsets in a list of destinations that belong to stable. If there are several candidates, it picks the one
 * before the canary entry, because stable has no weight at 100%. Without a canary entry, it picks those that have
 * weight.
 */
export const stableSubsets = (list: unknown, namespace: string, serviceNames: Sides): ReadonlySet<string | null> => {
  const destinations = classifyDestinations(list, namespace, serviceNames).filter(
    ({ role, subset }) => role !== 'stable' || !isOfOthers(subset, serviceNames),
  );
  const stableDestinations = destinations.filter(({ role }) => role === 'stable');
  const allSubsets = new Set(stableDestinations.map(({ subset }) => subset));
  const canaryIndex = destinations.findIndex(({ role }) => role === 'canary');
  const precedingStable = destinations.slice(0, Math.max(canaryIndex, 0)).findLast(({ role }) => role === 'stable');
  if (allSubsets.size < 2) return allSubsets;
  if (precedingStable !== undefined) return new Set([precedingStable.subset]);
  const weightedSubsets = new Set(stableDestinations.filter(({ weight }) => weight > 0).map(({ subset }) => subset));
  return weightedSubsets.size === 0 ? allSubsets : weightedSubsets;
};

/** Returns true if a copied DestinationRule defines this subset for the canary's host. */
const hasCanarySubset = ({ namespace, canaryService, companions }: Sides, subset: string): boolean =>
  companions.some(({ ref, body }) => {
    const { host, subsets } = fieldsOf(fieldsOf(body)['spec']);
    const service = serviceOfHost(textOf(host) ?? '', namespace);
    return (
      ref.kind === 'DestinationRule' &&
      service?.name === canaryService &&
      listOf(subsets).some((subsetEntry) => fieldsOf(subsetEntry)['name'] === subset)
    );
  });

/**
 * Builds the canary's destination from stable's, with the host in the same format. The subset is kept only if the
 * canary's host defines it, because an unknown subset causes 503s. Without a subset, all canary pods are selected.
 */
export const forCanary = (entry: Fields, serviceNames: Sides): Fields => {
  const destination = fieldsOf(entry['destination']);
  const { host = '', subset = null } = destinationOf(entry) ?? {};
  const { subset: _subset, ...rest } = destination;
  return {
    ...rest,
    host: hostForService(host, serviceNames.canaryService ?? ''),
    ...(subset !== null && hasCanarySubset(serviceNames, subset) ? { subset } : {}),
  };
};

/** Lists the destinations to which a rule mirrors requests. Mirrors at 0% are left out. */
export const mirrorsOf = (rule: unknown): readonly Destination[] => {
  const { mirror, mirrors, mirrorPercentage } = fieldsOf(rule);
  const singleMirror = isFields(mirror) ? [{ destination: mirror, percentage: mirrorPercentage }] : [];
  return [...singleMirror, ...listOf(mirrors)].flatMap((policy) => {
    const isOff = fieldsOf(fieldsOf(policy)['percentage'])['value'] === 0;
    const destination = destinationOf(policy);
    return isOff || destination === null ? [] : [destination];
  });
};
