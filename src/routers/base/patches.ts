// Fencing tests, and merging of JSON Patch operations into one write per object.
import { type FencingToken, markPath } from '../../kube/objects/fencing-tokens.ts';
import { applied, jsonPatch, type Operation, testOf } from '../../kube/objects/json-patch.ts';
import { type KubeObject, type ObjectRef, type Request, refKey } from '../../kube/objects/objects.ts';

/** Adds operations to what is written to the object anyway: one write, so that no proxy sees half of it. */
export const joined = (
  requests: readonly Request[],
  ref: ObjectRef,
  guards: readonly Operation[],
  operations: readonly Operation[],
): readonly Request[] => {
  if (operations.length === 0) return requests;
  const isHere = (request: Request): boolean => refKey(request.ref) === refKey(ref) && Array.isArray(request.body);
  return requests.some(isHere)
    ? requests.map((request) =>
        isHere(request) && Array.isArray(request.body)
          ? { ...request, body: [...request.body, ...operations] }
          : request,
      )
    : [...requests, jsonPatch(ref, [...guards, ...operations])];
};

/** The object as it will be after these requests, which may move its list entries. */
export const afterWrites = (
  requests: readonly Request[],
  { ref, object }: { readonly ref: ObjectRef; readonly object: KubeObject },
): KubeObject =>
  requests
    .filter((request) => refKey(request.ref) === refKey(ref) && Array.isArray(request.body))
    .reduce(
      (now, { body }) => JSON.parse(JSON.stringify(applied(now, body as readonly Operation[]))),
      JSON.parse(JSON.stringify(object)),
    );

export const tokenTest = (ref: ObjectRef, token: FencingToken): Operation =>
  testOf(markPath(ref.kind, token), token.value);

/** JSON Patch tests that the spec is unchanged since it was read. */
export const unchanged = ({ metadata: { uid, generation } }: KubeObject): readonly Operation[] => [
  ...(uid === undefined ? [] : [testOf('/metadata/uid', uid)]),
  ...(generation === undefined ? [] : [testOf('/metadata/generation', generation)]),
];
