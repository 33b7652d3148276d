import { parseServiceHost, replaceServiceInHost } from '../../kube/objects/service-host.ts';
import { asArray, asCount, asRecord, asString, isRecord, type UnknownRecord } from '../../util/shape.ts';
import type { BackendRole, ServiceNames } from '../base/weighted/adapter.ts';
import { classifyBackendService } from '../base/weighted/entries.ts';

/**
 * The destination of a VirtualService route:
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#Destination
 */
export interface IstioDestination {
  readonly host: string;
  readonly port: number | null;
  readonly subset: string | null;
}

/** Parses the `destination` of a route entry. Returns null if it has no host. */
export const parseIstioDestination = (entry: unknown): IstioDestination | null => {
  const { host, port, subset } = asRecord(asRecord(entry)['destination']);
  const name = asString(host);
  return name === null
    ? null
    : { host: name, port: asCount(asRecord(port)['number']), subset: asString(subset) || null };
};

/**
 * Classifies a host as stable, canary or foreign. Both name and namespace are compared, so `checkout.other` is a
 * different Service.
 */
export const classifyDestinationHost = (host: string, namespace: string, serviceNames: ServiceNames): BackendRole =>
  classifyBackendService(parseServiceHost(host, namespace), serviceNames);

/** Returns true if this subset of stable's host belongs to another Deployment. */
export const isOtherDeploymentSubset = (subset: string | null, { subsets }: ServiceNames): boolean =>
  subset !== null && subsets?.foreign.includes(subset) === true;

interface ClassifiedDestination {
  readonly role: BackendRole;
  readonly subset: string | null;
  readonly weight: number;
}

const classifyDestinations = (
  list: unknown,
  namespace: string,
  serviceNames: ServiceNames,
): readonly ClassifiedDestination[] =>
  asArray(list).flatMap((entry) => {
    const destination = parseIstioDestination(entry);
    if (destination === null) return [];
    const { host, subset } = destination;
    return [
      {
        role: classifyDestinationHost(host, namespace, serviceNames),
        subset,
        weight: asCount(asRecord(entry)['weight']) ?? 0,
      },
    ];
  });

/**
 * Finds the subsets in a list of destinations that belong to stable. If there are several candidates, it picks the one
 * before the canary entry, because stable has no weight at 100%. Without a canary entry, it picks those that have
 * weight.
 */
export const findStableSubsets = (
  list: unknown,
  namespace: string,
  serviceNames: ServiceNames,
): ReadonlySet<string | null> => {
  const destinations = classifyDestinations(list, namespace, serviceNames).filter(
    ({ role, subset }) => role !== 'stable' || !isOtherDeploymentSubset(subset, serviceNames),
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
const hasCanarySubset = ({ namespace, canaryService, companions }: ServiceNames, subset: string): boolean =>
  companions.some(({ ref, body }) => {
    const { host, subsets } = asRecord(asRecord(body)['spec']);
    const service = parseServiceHost(asString(host) ?? '', namespace);
    return (
      ref.kind === 'DestinationRule' &&
      service?.name === canaryService &&
      asArray(subsets).some((subsetEntry) => asRecord(subsetEntry)['name'] === subset)
    );
  });

/**
 * Builds the canary's destination from stable's, with the host in the same format. The subset is kept only if the
 * canary's host defines it, because an unknown subset causes 503s. Without a subset, all canary pods are selected.
 */
export const buildCanaryDestination = (entry: UnknownRecord, serviceNames: ServiceNames): UnknownRecord => {
  const destination = asRecord(entry['destination']);
  const { host = '', subset = null } = parseIstioDestination(entry) ?? {};
  const { subset: _subset, ...rest } = destination;
  return {
    ...rest,
    host: replaceServiceInHost(host, serviceNames.canaryService ?? ''),
    ...(subset !== null && hasCanarySubset(serviceNames, subset) ? { subset } : {}),
  };
};

/** Lists the destinations to which a rule mirrors requests. Mirrors at 0% are left out. */
export const listMirrorDestinations = (rule: unknown): readonly IstioDestination[] => {
  const { mirror, mirrors, mirrorPercentage } = asRecord(rule);
  const singleMirror = isRecord(mirror) ? [{ destination: mirror, percentage: mirrorPercentage }] : [];
  return [...singleMirror, ...asArray(mirrors)].flatMap((policy) => {
    const isOff = asRecord(asRecord(policy)['percentage'])['value'] === 0;
    const destination = parseIstioDestination(policy);
    return isOff || destination === null ? [] : [destination];
  });
};
