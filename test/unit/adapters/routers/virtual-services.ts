import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';

// Builders and readers of Istio VirtualServices for tests. They are independent of the adapter under test.

export const VIRTUAL_SERVICE_SECTIONS = ['http', 'tls', 'tcp'] as const;

export const buildVirtualServiceRef = (name = 'checkout'): ObjectRef =>
  createObjectRef(
    { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService', plural: 'virtualservices' },
    'shop',
    name,
  );

export const buildIstioTarget = (refs: readonly ObjectRef[], changes: Parameters<typeof buildRouterTarget>[1] = {}) =>
  buildRouterTarget(refs, { router: 'istio', ...changes });

export const buildIstioVirtualService = (ref: ObjectRef, spec: UnknownRecord): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    uid: `uid-${ref.name}`,
    generation: 3,
    resourceVersion: '10',
  },
  spec: { hosts: ['shop.example'], gateways: ['istio-system/public'], exportTo: ['.'], ...spec },
});

/** Builds a route destination, and omits `weight` if it is undefined. */
export const buildIstioDestination = (host: string, weight?: number, rest: UnknownRecord = {}): UnknownRecord => ({
  destination: { host, ...rest },
  ...(weight === undefined ? {} : { weight }),
});

export const buildVirtualServiceSnapshot = (spec: UnknownRecord): ClusterSnapshot =>
  createClusterSnapshot([
    { ref: buildVirtualServiceRef(), object: buildIstioVirtualService(buildVirtualServiceRef(), spec) },
  ]);

export const isVirtualServiceObject = ({ kind }: KubeObject): boolean => kind === 'VirtualService';
export const mapVirtualServices = (
  snapshot: ClusterSnapshot,
  change: (route: KubeObject) => KubeObject,
): ClusterSnapshot =>
  new Map([...snapshot].map(([key, object]) => [key, isVirtualServiceObject(object) ? change(object) : object]));

export const listIstioRules = (route: KubeObject): readonly UnknownRecord[] =>
  VIRTUAL_SERVICE_SECTIONS.flatMap((section) => asArray(asRecord(route['spec'])[section]).map(asRecord));
export const getIstioDestinations = (rule: UnknownRecord | undefined): readonly UnknownRecord[] =>
  asArray(rule?.['route']).map(asRecord);

const getDestination = (entry: UnknownRecord): UnknownRecord => asRecord(entry['destination']);
const getDestinationHost = (entry: UnknownRecord): string => String(getDestination(entry)['host']);
const hasServiceHost = (entry: UnknownRecord, name: string): boolean =>
  [name, `${name}.shop`, `${name}.shop.svc`, `${name}.shop.svc.cluster.local`].includes(getDestinationHost(entry));
/** The subset `v0` is not stable. It represents other pods of stable's Service that get no traffic. */
export const isIstioStableDestination = (entry: UnknownRecord): boolean =>
  hasServiceHost(entry, 'checkout') && getDestination(entry)['subset'] !== 'v0';
export const isIstioCanaryDestination = (entry: UnknownRecord): boolean => hasServiceHost(entry, 'checkout-canary');

/** Maps each destination to its effective weight. A rule's only destination gets all traffic. */
const computeEffectiveWeights = (entries: readonly UnknownRecord[]): ReadonlyMap<UnknownRecord, number> =>
  new Map(entries.map((entry) => [entry, entries.length === 1 ? 1 : Number(entry['weight'] ?? 0)]));
const sumWeights = (entries: readonly UnknownRecord[], weights: ReadonlyMap<UnknownRecord, number>): number =>
  entries.reduce((total, entry) => total + (weights.get(entry) ?? 0), 0);

export const readIstioSplits = (snapshot: ClusterSnapshot) =>
  [...snapshot.values()]
    .filter(isVirtualServiceObject)
    .flatMap(listIstioRules)
    .map(getIstioDestinations)
    .filter((entries) => entries.some(isIstioStableDestination))
    .map((entries) => {
      const weights = computeEffectiveWeights(entries);
      return {
        stable: sumWeights(entries.filter(isIstioStableDestination), weights),
        canary: sumWeights(entries.filter(isIstioCanaryDestination), weights),
      };
    });

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? a : greatestCommonDivisor(b, a % b));
const formatReducedFraction = (part: number, whole: number): string => {
  const common = greatestCommonDivisor(part, whole) || 1;
  return `${part / common}/${whole / common}`;
};

const withEditedDestinations = (
  rule: UnknownRecord,
  edit: (entries: readonly UnknownRecord[]) => readonly unknown[],
): UnknownRecord => (rule['route'] === undefined ? rule : { ...rule, route: edit(getIstioDestinations(rule)) });

/** Applies `edit` to every HTTP, TLS and TCP rule of the VirtualService. */
export const mapIstioRules = (route: KubeObject, edit: (rule: UnknownRecord) => UnknownRecord): KubeObject => {
  const spec = asRecord(route['spec']);
  const sections = VIRTUAL_SERVICE_SECTIONS.filter((section) => spec[section] !== undefined).map((section) => [
    section,
    asArray(spec[section]).map((rule) => edit(asRecord(rule))),
  ]);
  return { ...route, spec: { ...spec, ...Object.fromEntries(sections) } };
};

export const mapIstioDestinations = (
  route: KubeObject,
  edit: (entries: readonly UnknownRecord[]) => readonly unknown[],
): KubeObject => mapIstioRules(route, (rule) => withEditedDestinations(rule, edit));

const getDestinationPort = (entry: UnknownRecord): unknown => asRecord(getDestination(entry)['port'])['number'];

/**
 * Returns the VirtualService with the canary's destinations merged into stable's, and each weight as a fraction of its
 * rule's total.
 */
export const readUnownedIstioFields = (route: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = route.metadata;
  const normalized = mapIstioDestinations(route, (entries) => {
    if (!entries.some(isIstioStableDestination)) return entries;
    const weights = computeEffectiveWeights(entries);
    const whole = sumWeights(entries, weights);
    return entries
      .filter((entry) => !isIstioCanaryDestination(entry))
      .map((entry) => {
        const copies = isIstioStableDestination(entry)
          ? entries.filter(
              (other) => isIstioCanaryDestination(other) && getDestinationPort(other) === getDestinationPort(entry),
            )
          : [];
        return { ...entry, weight: formatReducedFraction(sumWeights([entry, ...copies], weights), whole) };
      });
  });
  return { ...normalized, metadata, status: null };
};
