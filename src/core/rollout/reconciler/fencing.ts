// Builds the patches that write and remove fencing tokens: the annotations or labels that show which run may change an
// object.
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import {
  buildFencingTokenPath,
  type FencingGuard,
  type FencingToken,
  getFencingTokenField,
  readFencingToken,
} from '../../../base/kube/fencing-tokens.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { type KubeObject, type ObjectCache, SERVICE, type WriteRequest } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';

/**
 * Builds the patch that marks an existing object as this run's, or returns null if it is already marked. The marks are
 * annotations or labels (fencing tokens).
 *
 * The patch tests the tokens as they were read, so that a delayed patch cannot overwrite those of a run that has taken
 * over since. If a token is missing, the patch tests the `resourceVersion` instead.
 */
export const buildTakeOwnershipPatch = (
  cache: ObjectCache,
  ref: ObjectRef,
  tokens: readonly FencingToken[],
): WriteRequest | null => {
  const object = cache.get(ref);
  if (object === null) return null;
  const tokensToWrite = tokens.filter((token) => readFencingToken(object, token) !== token.value);
  if (tokensToWrite.length === 0) return null;

  const operations = [JsonPatch.test('/metadata/uid', object.metadata.uid ?? '')];
  if (tokensToWrite.some((token) => readFencingToken(object, token) === null))
    operations.push(JsonPatch.test('/metadata/resourceVersion', object.metadata.resourceVersion ?? ''));
  for (const token of tokensToWrite) {
    const currentValue = readFencingToken(object, token);
    if (currentValue !== null) operations.push(JsonPatch.test(buildFencingTokenPath(object.kind, token), currentValue));
  }

  const field = getFencingTokenField(object.kind);
  if (object.metadata[field] === undefined) operations.push(JsonPatch.add(`/metadata/${field}`, {}));
  for (const token of tokensToWrite)
    operations.push(JsonPatch.add(buildFencingTokenPath(object.kind, token), token.value));
  return JsonPatch.request(ref, operations);
};

/**
 * Builds the patch that removes the annotation or label which allows a rollback, or returns null if the object has
 * none. The patch also tests that this run still owns the object. Otherwise a run that lost its lock could disable the
 * rollback of the run that took over.
 */
export const buildDisableRollbackPatch = (
  cache: ObjectCache,
  ref: ObjectRef,
  { holder, rollbackToken }: FencingGuard,
): WriteRequest | null => {
  const object = cache.get(ref);
  if (object === null || readFencingToken(object, rollbackToken) !== rollbackToken.value) return null;
  return JsonPatch.request(ref, [
    ...buildFencingTokenTests(object, [holder, rollbackToken]),
    JsonPatch.remove(buildFencingTokenPath(object.kind, rollbackToken)),
  ]);
};

/**
 * Builds the patch that removes the annotations or labels which mark an object as this run's. Returns null if this run
 * does not own the object.
 */
export const buildReleaseOwnershipPatch = (
  cache: ObjectCache,
  ref: ObjectRef,
  { holder, rollbackToken }: FencingGuard,
): WriteRequest | null => {
  const object = cache.get(ref);
  if (object === null || readFencingToken(object, holder) !== holder.value) return null;
  const ownTokens = [holder, rollbackToken].filter((token) => readFencingToken(object, token) === token.value);
  return JsonPatch.request(ref, [
    ...buildFencingTokenTests(object, ownTokens),
    ...ownTokens.map((token) => JsonPatch.remove(buildFencingTokenPath(object.kind, token))),
  ]);
};

const buildFencingTokenTests = (object: KubeObject, tokens: readonly FencingToken[]): readonly PatchOperation[] =>
  tokens.map((token) => JsonPatch.test(buildFencingTokenPath(object.kind, token), token.value));

/**
 * True if the object's `way-back` annotation or label is missing or belongs to another rollout. Rollback patches test
 * that value, so they can no longer succeed.
 */
export const isRollbackDisabled = (object: KubeObject | null, guard: FencingGuard): boolean =>
  object !== null && readFencingToken(object, guard.rollbackToken) !== guard.rollbackToken.value;

/** Returns a list with the canary's Service, or an empty list if the rollout needs none. */
export const listCanaryServiceRefs = ({ namespace, canaryService }: Target): readonly ObjectRef[] =>
  canaryService === null ? [] : [createObjectRef(SERVICE, namespace, canaryService)];

/**
 * Builds the last-resort rollback for when the weights cannot be changed: a patch that points the canary Service at
 * stable's pods. Like every rollback patch, it tests the annotation that allows a rollback. Returns null if the
 * selector is already stable's, or if either Service is missing.
 */
export const buildFallbackSelectorPatch = (
  cache: ObjectCache,
  target: Target,
  guard: FencingGuard,
): WriteRequest | null => {
  // With `route: selector`, no user traffic goes through the canary Service, so pointing it at stable would not help.
  if (target.canaryService === null || target.service === null || target.selectors !== undefined) return null;
  const ref = createObjectRef(SERVICE, target.namespace, target.canaryService);
  const canary = cache.get(ref);
  const stableSelector = getServiceSelector(cache.get(createObjectRef(SERVICE, target.namespace, target.service)));
  const selector = { ...stableSelector, ...target.subsets?.labels };
  if (
    canary === null ||
    stableSelector === null ||
    toCanonicalJson(getServiceSelector(canary)) === toCanonicalJson(selector)
  )
    return null;
  return JsonPatch.request(ref, [
    JsonPatch.test(buildFencingTokenPath('Service', guard.rollbackToken), guard.rollbackToken.value),
    JsonPatch.add('/spec/selector', selector),
  ]);
};

const getServiceSelector = (service: KubeObject | null): Readonly<Record<string, Json>> | null =>
  (service && asBuiltInKind('Service', service).spec?.selector) ?? null;

/**
 * Removes from a JSON patch the `test` operations that check which run owns the object. A pre-flight dry run needs
 * this, because no run has marked the object yet.
 */
export const withoutFencingTokenTests = (
  request: WriteRequest,
  { guard }: { readonly guard: FencingGuard },
): WriteRequest => {
  if (request.contentType !== 'application/json-patch+json' || !Array.isArray(request.body)) return request;
  const paths = [guard.holder, guard.rollbackToken].map((token) => buildFencingTokenPath(request.ref.kind, token));
  const body = request.body.filter((operation: unknown) => !isTestOperationOnPaths(operation, paths));
  return { ...request, body };
};

const isTestOperationOnPaths = (operation: unknown, paths: readonly string[]): boolean => {
  const { op, path } = (operation ?? {}) as { op?: unknown; path?: unknown };
  return op === 'test' && typeof path === 'string' && paths.includes(path);
};
