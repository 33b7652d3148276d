import { type KubeObject, ObjectCache, type WriteRequest } from '../../src/base/kube/objects.ts';
import { isListRef, type ObjectRef, type ReadRef, toCacheKey } from '../../src/base/kube/refs.ts';
import { toCanonicalJson } from '../../src/base/util/shape.ts';
import { applyJsonPatchLikeApiServer } from '../fakes/json-patch.ts';

/** An immutable set of objects, as an API server would store them. Every change returns a new snapshot. */
export type ClusterSnapshot = ReadonlyMap<string, KubeObject>;

export interface SnapshotEntry {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}

/** Simulates the API server's processing of an object on every write, such as applying the CRD's defaults. */
export type WriteHook = (object: KubeObject) => KubeObject;

export const createClusterSnapshot = (entries: readonly SnapshotEntry[]): ClusterSnapshot =>
  new Map(entries.map(({ ref, object }) => [toCacheKey(ref), object]));

export const getSnapshotObject = (snapshot: ClusterSnapshot, ref: ObjectRef): KubeObject => {
  const object = snapshot.get(toCacheKey(ref));
  if (object === undefined) throw new Error(`the snapshot has no ${toCacheKey(ref)}`);
  return object;
};

const matchesLabelSelector = (object: KubeObject, selector: string): boolean =>
  selector
    .split(',')
    .filter((part) => part !== '')
    .every((part) => {
      const [key = '', value] = part.split('=');
      return object.metadata.labels?.[key] === value;
    });

/** Builds an object cache from the objects and lists that the router asked to read. */
export const readSnapshotIntoCache = (snapshot: ClusterSnapshot, reads: readonly ReadRef[]): ObjectCache =>
  new ObjectCache({
    objects: new Map(
      reads.filter((ref) => !isListRef(ref)).map((ref) => [toCacheKey(ref), snapshot.get(toCacheKey(ref)) ?? null]),
    ),
    lists: new Map(
      reads
        .filter(isListRef)
        .map((ref) => [
          toCacheKey(ref),
          [...snapshot.values()].filter(
            (object) =>
              object.apiVersion === ref.apiVersion &&
              object.kind === ref.kind &&
              object.metadata.namespace === ref.namespace &&
              matchesLabelSelector(object, ref.labelSelector),
          ),
        ]),
    ),
  });

/** Updates an object. Every write increments its resourceVersion, and a changed spec also increments its generation. */
export const withUpdatedObject = (
  snapshot: ClusterSnapshot,
  ref: ObjectRef,
  next: KubeObject,
  onWrite: WriteHook = (object) => object,
): ClusterSnapshot => {
  const before = getSnapshotObject(snapshot, ref);
  const written = onWrite(next);
  const bump = toCanonicalJson(before['spec']) === toCanonicalJson(written['spec']) ? 0 : 1;
  const metadata = {
    ...written.metadata,
    generation: (before.metadata.generation ?? 0) + bump,
    resourceVersion: String(Number(before.metadata.resourceVersion ?? 0) + 1),
  };
  return new Map(snapshot).set(toCacheKey(ref), { ...written, metadata });
};

/** The outcome of a request: the new snapshot, or the reason why it was rejected. */
type RequestOutcome = { readonly world: ClusterSnapshot } | { readonly refused: string };

/** Creates an object with a new uid. Rejects the request if the object exists. */
const handleCreateRequest = (
  snapshot: ClusterSnapshot,
  { ref, body }: WriteRequest,
  onWrite: WriteHook = (object) => object,
): RequestOutcome => {
  if (snapshot.has(toCacheKey(ref))) return { refused: 'the object already exists (409)' };
  const object = onWrite(structuredClone(body) as never);
  const identity = { uid: `uid-${snapshot.size}-${ref.name}`, generation: 1, resourceVersion: '1' };
  return {
    world: new Map(snapshot).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, ...identity } }),
  };
};

/** Removes objects from the snapshot, as `kubectl delete` would. */
export const withDeletedObjects = (snapshot: ClusterSnapshot, refs: readonly ObjectRef[]): ClusterSnapshot => {
  const deletedKeys = new Set(refs.map(toCacheKey));
  return new Map([...snapshot].filter(([key]) => !deletedKeys.has(key)));
};

/** Deletes an object if the preconditions match. Deleting a missing object (404) counts as success. */
const handleDeleteRequest = (snapshot: ClusterSnapshot, { ref, body }: WriteRequest): RequestOutcome => {
  const object = snapshot.get(toCacheKey(ref));
  if (object === undefined) return { world: snapshot };
  const { preconditions } = body as { preconditions: { uid: string; resourceVersion: string } };
  const { uid, resourceVersion } = object.metadata;
  const isSame = uid === preconditions.uid && resourceVersion === preconditions.resourceVersion;
  return isSame ? { world: withDeletedObjects(snapshot, [ref]) } : { refused: 'a precondition failed (409)' };
};

/**
 * Rejects a patch if a `test` fails, or if its path or object is missing. An error from `onWrite` is thrown instead.
 */
const handleWriteRequest = (snapshot: ClusterSnapshot, request: WriteRequest, onWrite?: WriteHook): RequestOutcome => {
  if (request.verb === 'create') return handleCreateRequest(snapshot, request, onWrite);
  if (request.verb === 'delete') return handleDeleteRequest(snapshot, request);
  if (request.contentType !== 'application/json-patch+json')
    throw new Error(`routers must use JSON Patch, but this request is ${request.contentType}`);
  const object = snapshot.get(toCacheKey(request.ref));
  if (object === undefined) return { refused: 'the object was not found (404)' };
  let next: KubeObject;
  try {
    next = applyJsonPatchLikeApiServer(object, request.body);
  } catch (error) {
    return { refused: error instanceof Error ? error.message : String(error) };
  }
  return { world: withUpdatedObject(snapshot, request.ref, next, onWrite) };
};

/** Applies a request to the snapshot. Returns null if the API server would reject it. */
export const tryApplyRequest = (
  snapshot: ClusterSnapshot,
  request: WriteRequest,
  onWrite?: WriteHook,
): ClusterSnapshot | null => {
  const outcome = handleWriteRequest(snapshot, request, onWrite);
  return 'world' in outcome ? outcome.world : null;
};

/** Applies the requests in order. If one is rejected, fails the test with the reason. */
export const applyRequestsOrThrow = (
  snapshot: ClusterSnapshot,
  requests: readonly WriteRequest[],
  onWrite?: WriteHook,
): ClusterSnapshot =>
  requests.reduce((current, request) => {
    const outcome = handleWriteRequest(current, request, onWrite);
    if ('world' in outcome) return outcome.world;
    const object = JSON.stringify(current.get(toCacheKey(request.ref)) ?? null);
    throw new Error(`${request.verb} refused: ${outcome.refused}\n${JSON.stringify(request.body)}\non ${object}`);
  }, snapshot);

export type PatchOperationList = readonly { readonly op: string; readonly path: string; readonly value?: unknown }[];

export const listPatchOperations = (request: WriteRequest): PatchOperationList =>
  structuredClone(request.body) as unknown as PatchOperationList;
