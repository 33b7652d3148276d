import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot, type SnapshotEntry } from '../../../conformance/world.ts';

// Reads the traffic split from a router's objects as lists of weighted Services, independently of the adapter under
// test.

/** One backend of a traffic split. `rest` holds all fields of its entry except the weight. */
export interface WeightedBackend {
  readonly name: string;
  readonly weight: number;
  readonly rest: unknown;
  /** The backend's port, if stable can be listed with several ports. The matching canary backend has the same value. */
  readonly pair?: string;
}

/** Describes how to read the weighted backends from one kind of object. */
export interface BackendListReader {
  readonly kind: string;
  /** Returns one list of backends for each place in the object that splits traffic. */
  readonly lists: (object: KubeObject) => readonly (readonly WeightedBackend[])[];
  /** Returns the object without the fields that the router may write. */
  readonly blank: (object: KubeObject) => unknown;
}

const STABLE = 'checkout';
const CANARY = 'checkout-canary';

const sumWeights = (backends: readonly WeightedBackend[]): number =>
  backends.reduce((total, { weight }) => total + weight, 0);
const filterByName = (backends: readonly WeightedBackend[], name: string): readonly WeightedBackend[] =>
  backends.filter((backend) => backend.name === name);

/** Creates a function that returns stable's and the canary's weight for each backend list that contains stable. */
export const createSplitReader = (readers: readonly BackendListReader[]) => (snapshot: ClusterSnapshot) =>
  [...snapshot.values()]
    .flatMap((object) => readers.filter(({ kind }) => kind === object.kind).flatMap(({ lists }) => lists(object)))
    .filter((backends) => filterByName(backends, STABLE).length > 0)
    .map((backends) => ({
      stable: sumWeights(filterByName(backends, STABLE)),
      canary: sumWeights(filterByName(backends, CANARY)),
    }));

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? a : greatestCommonDivisor(b, a % b));
const formatReducedFraction = (part: number, whole: number): string => {
  const common = greatestCommonDivisor(part, whole) || 1;
  return `${part / common}/${whole / common}`;
};

/**
 * Creates a function that returns the parts of an object that the router must not change. Canary backends are merged
 * into stable's, and weights become fractions, because the router may rescale weights but must keep the other backends'
 * shares.
 */
export const createUnownedFieldsReader =
  (readers: readonly BackendListReader[]) =>
  (object: KubeObject): unknown => {
    const reader = readers.find(({ kind }) => kind === object.kind);
    if (reader === undefined) return object;
    const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
    return {
      blank: reader.blank({ ...object, metadata, status: null }),
      lists: reader.lists(object).map((backends) => {
        return backends
          .filter(({ name }) => name !== CANARY)
          .map((backend) => {
            const copies = filterByName(backends, CANARY).filter(({ pair }) => pair === backend.pair);
            const combinedWeight = backend.weight + (backend.name === STABLE ? sumWeights(copies) : 0);
            return {
              name: backend.name,
              rest: backend.rest,
              of: formatReducedFraction(combinedWeight, sumWeights(backends)),
            };
          });
      }),
    };
  };

export const withSpecFields = (object: KubeObject, changes: Readonly<Record<string, unknown>>): KubeObject => ({
  ...object,
  spec: { ...asRecord(object['spec']), ...changes },
});

export const withAnnotations = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
});

export const buildObjectForRef = (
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

export const toSnapshotEntry = (object: KubeObject, plural: string): SnapshotEntry => ({
  ref: {
    apiVersion: object.apiVersion,
    kind: object.kind,
    plural,
    namespace: object.metadata.namespace ?? 'shop',
    name: object.metadata.name,
  },
  object,
});

export const createSnapshotBuilder =
  (plural: string) =>
  (...objects: readonly KubeObject[]): ClusterSnapshot =>
    createClusterSnapshot(objects.map((object) => toSnapshotEntry(object, plural)));

/** Applies `change` to every object in the snapshot. */
export const mapSnapshotObjects = (
  snapshot: ClusterSnapshot,
  change: (object: KubeObject) => KubeObject,
): ClusterSnapshot => new Map([...snapshot].map(([key, object]) => [key, change(object)]));

/** Returns the annotations without the given keys. A patch must not change the remaining ones. */
export const omitAnnotationKeys = (
  annotations: Readonly<Record<string, string>> | undefined,
  keys: readonly string[],
): unknown => Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !keys.includes(key)));
