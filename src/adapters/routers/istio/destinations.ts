import type { KubeObject } from '../../../base/kube/objects.ts';
import { parseServiceHost, replaceServiceInHost } from '../../../base/kube/service-host.ts';
import { asArray, asRecord, asString } from '../../../base/util/shape.ts';
import { asObjectList } from '../base/typed-fields.ts';
import type { BackendRole, ServiceNames } from '../base/weighted/adapter.ts';
import { classifyBackend } from '../base/weighted/entries.ts';
import {
  type DestinationFields,
  listVirtualServiceRules,
  type RouteDestination,
  type VirtualServiceRule,
} from './virtual-service.ts';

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
export const parseIstioDestination = ({ destination }: RouteDestination): IstioDestination | null => {
  const { host, port, subset } = destination ?? {};
  return host === undefined ? null : { host, port: port?.number ?? null, subset: subset || null };
};

/**
 * Finds the rule's destination that sends traffic to stable. A rule's only destination gets all traffic, even at weight
 * 0.
 */
const findActiveStable = (rule: VirtualServiceRule, namespace: string, service: string): RouteDestination | null => {
  const entries = asObjectList(rule.route);
  for (const entry of entries) {
    const serviceHost = parseServiceHost(entry.destination?.host ?? '', namespace);
    if (serviceHost?.name !== service || serviceHost.namespace !== namespace) continue;
    if (entries.length === 1 || (entry.weight ?? 0) > 0) return entry;
  }
  return null;
};

/** A rule in `spec.http` that sends traffic to stable, with its position and its destination for stable. */
export interface StableHttpRule {
  readonly rule: VirtualServiceRule;
  readonly index: number;
  readonly stable: RouteDestination;
}

/** Lists the rules in `spec.http` that send traffic to stable, including preview rules that currently do. */
export const listStableHttpRules = (object: KubeObject, service: string): readonly StableHttpRule[] => {
  const stableRules: StableHttpRule[] = [];
  for (const [index, rule] of listVirtualServiceRules(object, 'http').entries()) {
    const stable = findActiveStable(rule, object.metadata.namespace ?? '', service);
    if (stable !== null) stableRules.push({ rule, index, stable });
  }
  return stableRules;
};

/**
 * Classifies a host as stable, canary or foreign. Both name and namespace are compared, so `checkout.other` is a
 * different Service.
 */
export const classifyHost = (host: string, namespace: string, serviceNames: ServiceNames): BackendRole =>
  classifyBackend(parseServiceHost(host, namespace), serviceNames);

/** Returns true if this subset of stable's host belongs to another Deployment. */
export const isOtherDeploymentSubset = (subset: string | null, { subsets }: ServiceNames): boolean =>
  subset !== null && subsets?.withoutStable.includes(subset) === true;

interface ClassifiedDestination {
  readonly role: BackendRole;
  readonly subset: string | null;
  readonly weight: number;
}

const classifyDestinationsAsStableOrCanary = (
  entries: readonly RouteDestination[],
  namespace: string,
  serviceNames: ServiceNames,
): readonly ClassifiedDestination[] => {
  const destinations: ClassifiedDestination[] = [];
  for (const entry of entries) {
    const destination = parseIstioDestination(entry);
    if (destination === null) continue;
    const role = classifyHost(destination.host, namespace, serviceNames);
    destinations.push({ role, subset: destination.subset, weight: entry.weight ?? 0 });
  }
  return destinations;
};

/**
 * Finds which subsets in a rule's Istio destinations belong to stable. If there are several candidates, it picks the
 * one listed just before the canary's destination. Weights cannot decide then, because stable's is 0 when the canary
 * has 100%. If there is no canary destination, it picks the candidates with a weight above 0.
 */
export const findStableSubsets = (
  entries: readonly RouteDestination[],
  namespace: string,
  serviceNames: ServiceNames,
): ReadonlySet<string | null> => {
  const destinations = classifyDestinationsAsStableOrCanary(entries, namespace, serviceNames).filter(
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

/** The fields of a DestinationRule's spec. They come from the saved plan, so their types are checked on reading. */
interface SavedDestinationRuleSpec {
  readonly host?: unknown;
  readonly subsets?: unknown;
}

/** Returns true if a DestinationRule that was copied for the canary Service defines this subset. */
const hasCanarySubset = ({ namespace, canaryService, copiedResources }: ServiceNames, subset: string): boolean =>
  copiedResources.some(({ ref, manifest }) => {
    const { host, subsets }: SavedDestinationRuleSpec = asRecord(asRecord(manifest)['spec']);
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
export const buildCanaryDestination = (entry: RouteDestination, serviceNames: ServiceNames): DestinationFields => {
  const { subset, ...rest } = entry.destination ?? {};
  return {
    ...rest,
    host: replaceServiceInHost(rest.host ?? '', serviceNames.canaryService ?? ''),
    ...(subset && hasCanarySubset(serviceNames, subset) ? { subset } : {}),
  };
};

/** Lists the destinations to which a rule mirrors requests. Mirrors at 0% are left out. */
export const listMirrorDestinations = (rule: VirtualServiceRule): readonly IstioDestination[] => {
  const { mirror, mirrorPercentage = {}, mirrors = [] } = rule;
  const policies = mirror === undefined ? mirrors : [{ destination: mirror, percentage: mirrorPercentage }, ...mirrors];
  return policies
    .filter(({ percentage }) => percentage?.value !== 0)
    .map(parseIstioDestination)
    .filter((destination) => destination !== null);
};
