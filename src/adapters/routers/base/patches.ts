// Builds the JSON Patch tests that check which run owns an object, and merges operations into a single patch for each
// object.
import { buildFencingTokenPath, type FencingToken } from '../../../base/kube/fencing-tokens.ts';
import { applyJsonPatch, JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';

/**
 * Appends operations to the object's pending JSON Patch, or starts a new patch with the tests in `guards`. A single
 * write ensures that no proxy sees half of a change.
 */
export const mergeIntoPatch = (
  requests: readonly WriteRequest[],
  ref: ObjectRef,
  guards: readonly PatchOperation[],
  operations: readonly PatchOperation[],
): readonly WriteRequest[] => {
  if (operations.length === 0) return requests;
  const isPatchForObject = (request: WriteRequest): boolean =>
    toCacheKey(request.ref) === toCacheKey(ref) && Array.isArray(request.body);
  if (!requests.some(isPatchForObject)) return [...requests, JsonPatch.request(ref, [...guards, ...operations])];
  return requests.map((request) =>
    isPatchForObject(request) && Array.isArray(request.body)
      ? { ...request, body: [...request.body, ...operations] }
      : request,
  );
};

/**
 * Applies patches that have not been sent yet to a copy of the object. Further operations need this result, because the
 * patches may move list entries.
 */
export const applyPendingPatches = (
  requests: readonly WriteRequest[],
  { ref, object }: { readonly ref: ObjectRef; readonly object: KubeObject },
): KubeObject => {
  let patchedObject = JSON.parse(JSON.stringify(object));
  for (const request of requests) {
    if (toCacheKey(request.ref) !== toCacheKey(ref) || !Array.isArray(request.body)) continue;
    patchedObject = JSON.parse(JSON.stringify(applyJsonPatch(patchedObject, request.body)));
  }
  return patchedObject;
};

export const buildFencingTokenTest = (ref: ObjectRef, token: FencingToken): PatchOperation =>
  JsonPatch.test(buildFencingTokenPath(ref.kind, token), token.value);

/** Builds JSON Patch tests on uid and generation, which fail if the object's spec changed since it was read. */
export const buildSpecTests = ({ metadata: { uid, generation } }: KubeObject): readonly PatchOperation[] => {
  const tests: PatchOperation[] = [];
  if (uid !== undefined) tests.push(JsonPatch.test('/metadata/uid', uid));
  if (generation !== undefined) tests.push(JsonPatch.test('/metadata/generation', generation));
  return tests;
};
