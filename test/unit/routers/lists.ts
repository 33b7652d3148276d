import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { type Placed, type World, worldOf } from '../../conformance/world.ts';

// How the objects of a router split traffic, told without the help of its adapter: as lists of Services with weights.

/** One destination; `rest` is the entry without its weight. */
export interface Item {
  readonly name: string;
  readonly weight: number;
  readonly rest: unknown;
  /** The port, where stable may be there with several: its copy for the canary has the same. */
  readonly pair?: string;
}

/** How one kind of object is read. */
export interface Reading {
  readonly kind: string;
  /** Each place that splits traffic. */
  readonly lists: (object: KubeObject) => readonly (readonly Item[])[];
  /** The object without what the router may write. */
  readonly blank: (object: KubeObject) => unknown;
}

const STABLE = 'checkout';
const CANARY = 'checkout-canary';

const sum = (items: readonly Item[]): number => items.reduce((total, { weight }) => total + weight, 0);
const named = (items: readonly Item[], name: string): readonly Item[] => items.filter((item) => item.name === name);

/** What stable and canary get in each place that leads to stable. */
export const splitsBy = (readings: readonly Reading[]) => (world: World) =>
  [...world.values()]
    .flatMap((object) => readings.filter(({ kind }) => kind === object.kind).flatMap(({ lists }) => lists(object)))
    .filter((items) => named(items, STABLE).length > 0)
    .map((items) => ({ stable: sum(named(items, STABLE)), canary: sum(named(items, CANARY)) }));

const divisor = (a: number, b: number): number => (b === 0 ? a : divisor(b, a % b));
const fraction = (part: number, whole: number): string => {
  const common = divisor(part, whole) || 1;
  return `${part / common}/${whole / common}`;
};

/** The object without our entries, with each weight as its part of the place: in proportion, nobody else may notice us. */
export const foreignBy =
  (readings: readonly Reading[]) =>
  (object: KubeObject): unknown => {
    const reading = readings.find(({ kind }) => kind === object.kind);
    if (reading === undefined) return object;
    const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
    return {
      blank: reading.blank({ ...object, metadata, status: null }),
      lists: reading.lists(object).map((items) => {
        return items
          .filter(({ name }) => name !== CANARY)
          .map((item) => {
            const copies = named(items, CANARY).filter(({ pair }) => pair === item.pair);
            const own = item.weight + (item.name === STABLE ? sum(copies) : 0);
            return { name: item.name, rest: item.rest, of: fraction(own, sum(items)) };
          });
      }),
    };
  };

export const withSpec = (object: KubeObject, changes: Readonly<Record<string, unknown>>): KubeObject => ({
  ...object,
  spec: { ...asRecord(object['spec']), ...changes },
});

export const withAnnotations = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
});

export const objectFor = (
  ref: ObjectRef,
  spec: unknown,
  annotations?: Readonly<Record<string, string>>,
): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    uid: `uid-${ref.kind}-${ref.name}`,
    generation: 3,
    resourceVersion: '10',
    ...(annotations === undefined ? {} : { annotations }),
  },
  spec,
});

export const place = (object: KubeObject, plural: string): Placed => ({
  ref: {
    apiVersion: object.apiVersion,
    kind: object.kind,
    plural,
    namespace: object.metadata.namespace ?? 'shop',
    name: object.metadata.name,
  },
  object,
});

export const worldWith =
  (plural: string) =>
  (...objects: readonly KubeObject[]): World =>
    worldOf(objects.map((object) => place(object, plural)));

/** Every object of the world changed. */
export const mapWorld = (world: World, change: (object: KubeObject) => KubeObject): World =>
  new Map([...world].map(([key, object]) => [key, change(object)]));

/** The parts of a text that a patch must not change. */
export const without = (annotations: Readonly<Record<string, string>> | undefined, keys: readonly string[]): unknown =>
  Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !keys.includes(key)));
