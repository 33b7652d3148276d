// Builds JSON Patch tests for fencing tokens, and merges operations into a single patch for each object.
import { type FencingToken, markPath } from '../../kube/objects/fencing-tokens.ts';
import { applied, jsonPatch, type Operation, testOf } from '../../kube/objects/json-patch.ts';
import { type KubeObject, type ObjectRef, type Request, refKey } from '../../kube/objects/objects.ts';

/**
 * Appends operations to the object's pending JSON Patch, or starts a new patch with `guards`. A single write ensures
 * that no proxy sees half of a change.
 */
export const joined = (
  requests: readonly Request[],
  ref: ObjectRef,
  guards: readonly Operation[],
  operations: readonly Operation[],
): readonly Request[] => {
  if (operations.length === 0) return requests;
  const isPatchForObject = (request: Request): boolean =>
    refKey(request.ref) === refKey(ref) && Array.isArray(request.body);
  return requests.some(isPatchForObject)
    ? requests.map((request) =>
        isPatchForObject(request) && Array.isArray(request.body)
          ? { ...request, body: [...request.body, ...operations] }
          : request,
      )
    : [...requests, jsonPatch(ref, [...guards, ...operations])];
};

/** Returns the object as it will be after these patches, which may move its list entries. */
export const afterWrites = (
  requests: readonly Request[],
  { ref, object }: { readonly ref: ObjectRef; readonly object: KubeObject },
): KubeObject =>
  requests
    .filter((request) => refKey(request.ref) === refKey(ref) && Array.isArray(request.body))
    .reduce(
      (patchedObject, { body }) => JSON.parse(JSON.stringify(applied(patchedObject, body as readonly Operation[]))),
      JSON.parse(JSON.stringify(object)),
    );

export const tokenTest = (ref: ObjectRef, token: FencingToken): Operation =>
  testOf(markPath(ref.kind, token), token.value);

/** Builds JSON Patch tests on uid and generation, which fail if the object's spec changed since it was read. */
export const unchanged = ({ metadata: { uid, generation } }: KubeObject): readonly Operation[] => [
  ...(uid === undefined ? [] : [testOf('/metadata/uid', uid)]),
  ...(generation === undefined ? [] : [testOf('/metadata/generation', generation)]),
];
