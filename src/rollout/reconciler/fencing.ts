// Builds the patches that write and remove the fencing tokens.
import { asKind } from '../../kube/objects/built-in.ts';
import { type FencingToken, type Guard, markField, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type Request,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { canonical } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';

/**
 * Builds the patch that writes fencing tokens on an existing object, or returns null if it has them. The patch tests
 * the tokens as they were read, so that a delayed claim cannot overwrite those of a run that has taken over since. If a
 * token is missing, it tests the `resourceVersion` instead.
 */
export const claimRequest = (cache: ObjectCache, ref: ObjectRef, tokens: readonly FencingToken[]): Request | null => {
  const object = objectIn(cache, ref);
  if (object === null) return null;
  const missingTokens = tokens.filter((token) => markOn(object, token) !== token.value);
  if (missingTokens.length === 0) return null;
  const field = markField(object.kind);
  const mapCreation: readonly Operation[] =
    object.metadata[field] === undefined ? [addAt(`/metadata/${field}`, {})] : [];
  const additions = missingTokens.map((token) => addAt(markPath(object.kind, token), token.value));
  const currentValues = missingTokens.map((token) => [markPath(object.kind, token), markOn(object, token)] as const);
  const tests = currentValues.flatMap(([path, value]) => (value === null ? [] : [testOf(path, value)]));
  const versionTest = currentValues.every(([, value]) => value !== null)
    ? []
    : [testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '')];
  return jsonPatch(ref, [
    testOf('/metadata/uid', object.metadata.uid ?? ''),
    ...versionTest,
    ...tests,
    ...mapCreation,
    ...additions,
  ]);
};

/**
 * Builds the patch that disables rollback for an object, or returns null if it is already disabled. The patch also
 * tests the holder's token. Otherwise a run that lost its lock could disable the rollback of the run that took over.
 */
export const commitRequest = (cache: ObjectCache, ref: ObjectRef, { holder, wayBack }: Guard): Request | null => {
  const object = objectIn(cache, ref);
  if (object === null || markOn(object, wayBack) !== wayBack.value) return null;
  return jsonPatch(ref, [
    ...buildFencingTokenTests(object, [holder, wayBack]),
    removeAt(markPath(object.kind, wayBack)),
  ]);
};

/**
 * Builds the patch that removes this run's fencing tokens from an object. Returns null if this run does not hold the
 * object.
 */
export const unmarkRequest = (cache: ObjectCache, ref: ObjectRef, { holder, wayBack }: Guard): Request | null => {
  const object = objectIn(cache, ref);
  if (object === null || markOn(object, holder) !== holder.value) return null;
  const ownTokens = [holder, wayBack].filter((token) => markOn(object, token) === token.value);
  return jsonPatch(ref, [
    ...buildFencingTokenTests(object, ownTokens),
    ...ownTokens.map((token) => removeAt(markPath(object.kind, token))),
  ]);
};

const buildFencingTokenTests = (object: KubeObject, tokens: readonly FencingToken[]): readonly Operation[] =>
  tokens.map((token) => testOf(markPath(object.kind, token), token.value));

/**
 * True if the object's `way-back` token is missing or belongs to another rollout, so that its rollback is permanently
 * disabled.
 */
export const isRollbackClosed = (object: KubeObject | null, guard: Guard): boolean =>
  object !== null && markOn(object, guard.wayBack) !== guard.wayBack.value;

/**
 * Builds the patch that points the canary Service at stable's pods, for when the weights cannot be changed. As a
 * rollback, it tests the Service's rollback token. Returns null if the selector is already stable's, or if either
 * Service is missing.
 */
export const lastResortRequest = (cache: ObjectCache, target: Target, guard: Guard): Request | null => {
  // With `route: selector`, no user traffic goes through the canary Service.
  if (target.canaryService === null || target.service === null || target.selectors !== undefined) return null;
  const ref = objectRef(SERVICE, target.namespace, target.canaryService);
  const canary = objectIn(cache, ref);
  const stableSelector = getServiceSelector(objectIn(cache, objectRef(SERVICE, target.namespace, target.service)));
  const selector = { ...stableSelector, ...target.subsets?.labels };
  if (canary === null || stableSelector === null || canonical(getServiceSelector(canary)) === canonical(selector))
    return null;
  return jsonPatch(ref, [
    testOf(markPath('Service', guard.wayBack), guard.wayBack.value),
    addAt('/spec/selector', selector),
  ]);
};

const getServiceSelector = (service: KubeObject | null): Readonly<Record<string, Json>> | null =>
  (service && asKind('Service', service).spec?.selector) ?? null;

/** Removes the tests of fencing tokens from a patch, for dry runs before the tokens exist. */
export const withoutMarkTests = (request: Request, { guard }: { readonly guard: Guard }): Request => {
  if (request.contentType !== 'application/json-patch+json' || !Array.isArray(request.body)) return request;
  const paths = [guard.holder, guard.wayBack].map((token) => markPath(request.ref.kind, token));
  const body = request.body.filter((operation: unknown) => !isTestOperationOnPaths(operation, paths));
  return { ...request, body };
};

const isTestOperationOnPaths = (operation: unknown, paths: readonly string[]): boolean => {
  const { op, path } = (operation ?? {}) as { op?: unknown; path?: unknown };
  return op === 'test' && typeof path === 'string' && paths.includes(path);
};
