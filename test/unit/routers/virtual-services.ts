import { createObjectRef, type KubeObject, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { targetOf as target } from './routes.ts';

// Builders and readers of Istio VirtualServices for tests. They are independent of the adapter under test.

export const SECTIONS = ['http', 'tls', 'tcp'] as const;

export const virtualService = (name = 'checkout'): ObjectRef =>
  createObjectRef(
    { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService', plural: 'virtualservices' },
    'shop',
    name,
  );

export const targetOf = (refs: readonly ObjectRef[], changes: Parameters<typeof target>[1] = {}) =>
  target(refs, { router: 'istio', ...changes });

export const serviceOf = (ref: ObjectRef, spec: UnknownRecord): KubeObject => ({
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
export const to = (host: string, weight?: number, rest: UnknownRecord = {}): UnknownRecord => ({
  destination: { host, ...rest },
  ...(weight === undefined ? {} : { weight }),
});

export const worldWith = (spec: UnknownRecord): World =>
  worldOf([{ ref: virtualService(), object: serviceOf(virtualService(), spec) }]);

export const isRoute = ({ kind }: KubeObject): boolean => kind === 'VirtualService';
export const mapRoutes = (snapshot: World, change: (route: KubeObject) => KubeObject): World =>
  new Map([...snapshot].map(([key, object]) => [key, isRoute(object) ? change(object) : object]));

export const rulesOf = (route: KubeObject): readonly UnknownRecord[] =>
  SECTIONS.flatMap((section) => asArray(asRecord(route['spec'])[section]).map(asRecord));
export const entriesOf = (rule: UnknownRecord | undefined): readonly UnknownRecord[] =>
  asArray(rule?.['route']).map(asRecord);

const getDestination = (entry: UnknownRecord): UnknownRecord => asRecord(entry['destination']);
const getDestinationHost = (entry: UnknownRecord): string => String(getDestination(entry)['host']);
const hasServiceHost = (entry: UnknownRecord, name: string): boolean =>
  [name, `${name}.shop`, `${name}.shop.svc`, `${name}.shop.svc.cluster.local`].includes(getDestinationHost(entry));
/** The subset `v0` is not stable. It represents other pods of stable's Service that get no traffic. */
export const isStable = (entry: UnknownRecord): boolean =>
  hasServiceHost(entry, 'checkout') && getDestination(entry)['subset'] !== 'v0';
export const isCanary = (entry: UnknownRecord): boolean => hasServiceHost(entry, 'checkout-canary');

/** Maps each destination to its effective weight. A rule's only destination gets all traffic. */
const computeEffectiveWeights = (entries: readonly UnknownRecord[]): ReadonlyMap<UnknownRecord, number> =>
  new Map(entries.map((entry) => [entry, entries.length === 1 ? 1 : Number(entry['weight'] ?? 0)]));
const sumWeights = (entries: readonly UnknownRecord[], weights: ReadonlyMap<UnknownRecord, number>): number =>
  entries.reduce((total, entry) => total + (weights.get(entry) ?? 0), 0);

export const splitsOf = (snapshot: World) =>
  [...snapshot.values()]
    .filter(isRoute)
    .flatMap(rulesOf)
    .map(entriesOf)
    .filter((entries) => entries.some(isStable))
    .map((entries) => {
      const weights = computeEffectiveWeights(entries);
      return {
        stable: sumWeights(entries.filter(isStable), weights),
        canary: sumWeights(entries.filter(isCanary), weights),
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
): UnknownRecord => (rule['route'] === undefined ? rule : { ...rule, route: edit(entriesOf(rule)) });

/** Applies `edit` to every HTTP, TLS and TCP rule of the VirtualService. */
export const mapRules = (route: KubeObject, edit: (rule: UnknownRecord) => UnknownRecord): KubeObject => {
  const spec = asRecord(route['spec']);
  const sections = SECTIONS.filter((section) => spec[section] !== undefined).map((section) => [
    section,
    asArray(spec[section]).map((rule) => edit(asRecord(rule))),
  ]);
  return { ...route, spec: { ...spec, ...Object.fromEntries(sections) } };
};

export const mapEntries = (
  route: KubeObject,
  edit: (entries: readonly UnknownRecord[]) => readonly unknown[],
): KubeObject => mapRules(route, (rule) => withEditedDestinations(rule, edit));

const getDestinationPort = (entry: UnknownRecord): unknown => asRecord(getDestination(entry)['port'])['number'];

/**
 * Returns the VirtualService with the canary's destinations merged into stable's, and each weight as a fraction of its
 * rule's total.
 */
export const foreignOf = (route: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = route.metadata;
  const normalized = mapEntries(route, (entries) => {
    if (!entries.some(isStable)) return entries;
    const weights = computeEffectiveWeights(entries);
    const whole = sumWeights(entries, weights);
    return entries
      .filter((entry) => !isCanary(entry))
      .map((entry) => {
        const copies = isStable(entry)
          ? entries.filter((other) => isCanary(other) && getDestinationPort(other) === getDestinationPort(entry))
          : [];
        return { ...entry, weight: formatReducedFraction(sumWeights([entry, ...copies], weights), whole) };
      });
  });
  return { ...normalized, metadata, status: null };
};
