import {
  isListRef,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type ReadRef,
  toCacheKey,
  type WriteRequest,
} from '../../src/kube/objects/objects.ts';
import { toCanonicalJson } from '../../src/util/shape.ts';
import { patched } from '../fakes/json-patch.ts';

/** Objects as an API server would hold them. What a test changes is a new world. */
export type World = ReadonlyMap<string, KubeObject>;

export interface Placed {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}

/** What the API server does to an object on every write: the CRD's defaults. */
export type OnWrite = (object: KubeObject) => KubeObject;

export const worldOf = (placed: readonly Placed[]): World =>
  new Map(placed.map(({ ref, object }) => [toCacheKey(ref), object]));

export const objectAt = (world: World, ref: ObjectRef): KubeObject => {
  const object = world.get(toCacheKey(ref));
  if (object === undefined) throw new Error(`the test's world has no ${toCacheKey(ref)}`);
  return object;
};

const matches = (object: KubeObject, selector: string): boolean =>
  selector
    .split(',')
    .filter((part) => part !== '')
    .every((part) => {
      const [key = '', value] = part.split('=');
      return object.metadata.labels?.[key] === value;
    });

/** A fresh read of what the adapter asked for. */
export const seenOf = (world: World, reads: readonly ReadRef[]): ObjectCache => ({
  objects: new Map(
    reads.filter((ref) => !isListRef(ref)).map((ref) => [toCacheKey(ref), world.get(toCacheKey(ref)) ?? null]),
  ),
  lists: new Map(
    reads
      .filter(isListRef)
      .map((ref) => [
        toCacheKey(ref),
        [...world.values()].filter(
          (object) =>
            object.apiVersion === ref.apiVersion &&
            object.kind === ref.kind &&
            object.metadata.namespace === ref.namespace &&
            matches(object, ref.labelSelector),
        ),
      ]),
  ),
});

/** Writes an object: a changed spec is a new generation, any change a new resourceVersion. */
export const write = (world: World, ref: ObjectRef, next: KubeObject, onWrite: OnWrite = (object) => object): World => {
  const before = objectAt(world, ref);
  const written = onWrite(next);
  const bump = toCanonicalJson(before['spec']) === toCanonicalJson(written['spec']) ? 0 : 1;
  const metadata = {
    ...written.metadata,
    generation: (before.metadata.generation ?? 0) + bump,
    resourceVersion: String(Number(before.metadata.resourceVersion ?? 0) + 1),
  };
  return new Map(world).set(toCacheKey(ref), { ...written, metadata });
};

/** What the API server makes of a request: the new world, or why there is none. */
type Answer = { readonly world: World } | { readonly refused: string };

/** An object that is not there gets an identity of its own. */
const create = (world: World, { ref, body }: WriteRequest, onWrite: OnWrite = (object) => object): Answer => {
  if (world.has(toCacheKey(ref))) return { refused: 'the object is there already (409)' };
  const object = onWrite(structuredClone(body) as never);
  const identity = { uid: `uid-${world.size}-${ref.name}`, generation: 1, resourceVersion: '1' };
  return { world: new Map(world).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, ...identity } }) };
};

/** As if somebody had run `kubectl delete`. */
export const without = (world: World, refs: readonly ObjectRef[]): World => {
  const gone = new Set(refs.map(toCacheKey));
  return new Map([...world].filter(([key]) => !gone.has(key)));
};

/** What is gone already is done (404). */
const remove = (world: World, { ref, body }: WriteRequest): Answer => {
  const object = world.get(toCacheKey(ref));
  if (object === undefined) return { world };
  const { preconditions } = body as { preconditions: { uid: string; resourceVersion: string } };
  const { uid, resourceVersion } = object.metadata;
  const isSame = uid === preconditions.uid && resourceVersion === preconditions.resourceVersion;
  return isSame ? { world: without(world, [ref]) } : { refused: 'a precondition does not hold (409)' };
};

/** A patch whose `test` fails, or whose path or object is not there, is refused. What `onWrite` throws is no refusal. */
const answerTo = (world: World, request: WriteRequest, onWrite?: OnWrite): Answer => {
  if (request.verb === 'create') return create(world, request, onWrite);
  if (request.verb === 'delete') return remove(world, request);
  if (request.contentType !== 'application/json-patch+json')
    throw new Error(`a router patches by JSON Patch only, this is ${request.contentType}`);
  const object = world.get(toCacheKey(request.ref));
  if (object === undefined) return { refused: 'the object is not there (404)' };
  let next: KubeObject;
  try {
    next = patched(object, request.body);
  } catch (error) {
    return { refused: error instanceof Error ? error.message : String(error) };
  }
  return { world: write(world, request.ref, next, onWrite) };
};

/** null: refused. */
export const send = (world: World, request: WriteRequest, onWrite?: OnWrite): World | null => {
  const answer = answerTo(world, request, onWrite);
  return 'world' in answer ? answer.world : null;
};

/** Sends all, and fails the test where one is refused, with the reason. */
export const sendAll = (world: World, requests: readonly WriteRequest[], onWrite?: OnWrite): World =>
  requests.reduce((now, request) => {
    const answer = answerTo(now, request, onWrite);
    if ('world' in answer) return answer.world;
    const object = JSON.stringify(now.get(toCacheKey(request.ref)) ?? null);
    throw new Error(`${request.verb} refused: ${answer.refused}\n${JSON.stringify(request.body)}\non ${object}`);
  }, world);

export type Operations = readonly { readonly op: string; readonly path: string; readonly value?: unknown }[];

export const operationsOf = (request: WriteRequest): Operations =>
  structuredClone(request.body) as unknown as Operations;
