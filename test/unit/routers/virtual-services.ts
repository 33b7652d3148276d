import { createObjectRef, type KubeObject, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { targetOf as target } from './routes.ts';

// VirtualServices as users write them, for tests. Nothing here asks the adapter anything.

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

/** One destination; no weight where it is undefined. */
export const to = (host: string, weight?: number, rest: UnknownRecord = {}): UnknownRecord => ({
  destination: { host, ...rest },
  ...(weight === undefined ? {} : { weight }),
});

export const worldWith = (spec: UnknownRecord): World =>
  worldOf([{ ref: virtualService(), object: serviceOf(virtualService(), spec) }]);

export const isRoute = ({ kind }: KubeObject): boolean => kind === 'VirtualService';
export const mapRoutes = (world: World, change: (route: KubeObject) => KubeObject): World =>
  new Map([...world].map(([key, object]) => [key, isRoute(object) ? change(object) : object]));

export const rulesOf = (route: KubeObject): readonly UnknownRecord[] =>
  SECTIONS.flatMap((section) => asArray(asRecord(route['spec'])[section]).map(asRecord));
export const entriesOf = (rule: UnknownRecord | undefined): readonly UnknownRecord[] =>
  asArray(rule?.['route']).map(asRecord);

const destination = (entry: UnknownRecord): UnknownRecord => asRecord(entry['destination']);
const hostOf = (entry: UnknownRecord): string => String(destination(entry)['host']);
const isHost = (entry: UnknownRecord, name: string): boolean =>
  [name, `${name}.shop`, `${name}.shop.svc`, `${name}.shop.svc.cluster.local`].includes(hostOf(entry));
/** Subset `v0` stands for other pods of stable's Service, without weight. */
export const isStable = (entry: UnknownRecord): boolean =>
  isHost(entry, 'checkout') && destination(entry)['subset'] !== 'v0';
export const isCanary = (entry: UnknownRecord): boolean => isHost(entry, 'checkout-canary');

/** What a destination gets: one alone gets everything. */
const counts = (entries: readonly UnknownRecord[]): ReadonlyMap<UnknownRecord, number> =>
  new Map(entries.map((entry) => [entry, entries.length === 1 ? 1 : Number(entry['weight'] ?? 0)]));
const sum = (entries: readonly UnknownRecord[], of: ReadonlyMap<UnknownRecord, number>): number =>
  entries.reduce((all, entry) => all + (of.get(entry) ?? 0), 0);

export const splitsOf = (world: World) =>
  [...world.values()]
    .filter(isRoute)
    .flatMap(rulesOf)
    .map(entriesOf)
    .filter((entries) => entries.some(isStable))
    .map((entries) => {
      const of = counts(entries);
      return { stable: sum(entries.filter(isStable), of), canary: sum(entries.filter(isCanary), of) };
    });

const divisor = (a: number, b: number): number => (b === 0 ? a : divisor(b, a % b));
const fraction = (part: number, whole: number): string => {
  const common = divisor(part, whole) || 1;
  return `${part / common}/${whole / common}`;
};

const withRoutes = (
  rule: UnknownRecord,
  edit: (entries: readonly UnknownRecord[]) => readonly unknown[],
): UnknownRecord => (rule['route'] === undefined ? rule : { ...rule, route: edit(entriesOf(rule)) });

/** The same with each rule changed. */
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
): KubeObject => mapRules(route, (rule) => withRoutes(rule, edit));

const port = (entry: UnknownRecord): unknown => asRecord(destination(entry)['port'])['number'];

/** Without our entries, each destination as its part of the rule. */
export const foreignOf = (route: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = route.metadata;
  const parts = mapEntries(route, (entries) => {
    if (!entries.some(isStable)) return entries;
    const of = counts(entries);
    const whole = sum(entries, of);
    return entries
      .filter((entry) => !isCanary(entry))
      .map((entry) => {
        const copies = isStable(entry) ? entries.filter((one) => isCanary(one) && port(one) === port(entry)) : [];
        return { ...entry, weight: fraction(sum([entry, ...copies], of), whole) };
      });
  });
  return { ...parts, metadata, status: null };
};
