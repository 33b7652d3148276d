// Patches that write and remove the fencing tokens.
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
 * Writes marks on an object that exists already; null when they are there. It tests the marks as they were read, so that a
 * claim that was long on its way cannot overwrite those of a run that took over since. Where there is no mark, and perhaps no
 * map for it, the version of the object stands for that.
 */
export const claimRequest = (seen: ObjectCache, ref: ObjectRef, marks: readonly FencingToken[]): Request | null => {
  const object = objectIn(seen, ref);
  if (object === null) return null;
  const missing = marks.filter((mark) => markOn(object, mark) !== mark.value);
  if (missing.length === 0) return null;
  const field = markField(object.kind);
  const map: readonly Operation[] = object.metadata[field] === undefined ? [addAt(`/metadata/${field}`, {})] : [];
  const additions = missing.map((mark) => addAt(markPath(object.kind, mark), mark.value));
  const old = missing.map((mark) => [markPath(object.kind, mark), markOn(object, mark)] as const);
  const tests = old.flatMap(([path, value]) => (value === null ? [] : [testOf(path, value)]));
  const version = old.every(([, value]) => value !== null)
    ? []
    : [testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '')];
  return jsonPatch(ref, [
    testOf('/metadata/uid', object.metadata.uid ?? ''),
    ...version,
    ...tests,
    ...map,
    ...additions,
  ]);
};

/**
 * Disables rollback for an object; null when it is disabled. This forward write also tests the holder, or a run that
 * lost its lock would disable the rollback of the run that took over.
 */
export const commitRequest = (seen: ObjectCache, ref: ObjectRef, { holder, wayBack }: Guard): Request | null => {
  const object = objectIn(seen, ref);
  if (object === null || markOn(object, wayBack) !== wayBack.value) return null;
  return jsonPatch(ref, [...testsOf(object, [holder, wayBack]), removeAt(markPath(object.kind, wayBack))]);
};

/** Removes our marks from an object; null when it is not, or no longer, held by this run. */
export const unmarkRequest = (seen: ObjectCache, ref: ObjectRef, { holder, wayBack }: Guard): Request | null => {
  const object = objectIn(seen, ref);
  if (object === null || markOn(object, holder) !== holder.value) return null;
  const ours = [holder, wayBack].filter((mark) => markOn(object, mark) === mark.value);
  return jsonPatch(ref, [...testsOf(object, ours), ...ours.map((mark) => removeAt(markPath(object.kind, mark)))]);
};

const testsOf = (object: KubeObject, marks: readonly FencingToken[]): readonly Operation[] =>
  marks.map((mark) => testOf(markPath(object.kind, mark), mark.value));

/** The object's `way-back` annotation is missing or another rollout's, so its rollback is permanently disabled. */
export const isRollbackClosed = (object: KubeObject | null, guard: Guard): boolean =>
  object !== null && markOn(object, guard.wayBack) !== guard.wayBack.value;

/**
 * Points the canary Service at stable's pods when the weights can no longer be changed. As a rollback, it tests the
 * Service's own mark. null when it is so already or one of the Services is missing.
 */
export const lastResortRequest = (seen: ObjectCache, target: Target, guard: Guard): Request | null => {
  // With `route: selector` no user goes through the canary Service.
  if (target.canaryService === null || target.service === null || target.selectors !== undefined) return null;
  const ref = objectRef(SERVICE, target.namespace, target.canaryService);
  const canary = objectIn(seen, ref);
  const ofService = selectorOf(objectIn(seen, objectRef(SERVICE, target.namespace, target.service)));
  const selector = { ...ofService, ...target.subsets?.labels };
  if (canary === null || ofService === null || canonical(selectorOf(canary)) === canonical(selector)) return null;
  return jsonPatch(ref, [
    testOf(markPath('Service', guard.wayBack), guard.wayBack.value),
    addAt('/spec/selector', selector),
  ]);
};

const selectorOf = (service: KubeObject | null): Readonly<Record<string, Json>> | null =>
  (service && asKind('Service', service).spec?.selector) ?? null;

/** For dry runs before the marks exist: the same request without the tests of marks. */
export const withoutMarkTests = (request: Request, { guard }: { readonly guard: Guard }): Request => {
  if (request.contentType !== 'application/json-patch+json' || !Array.isArray(request.body)) return request;
  const paths = [guard.holder, guard.wayBack].map((mark) => markPath(request.ref.kind, mark));
  const body = request.body.filter((operation: unknown) => !isTestOf(operation, paths));
  return { ...request, body };
};

const isTestOf = (operation: unknown, paths: readonly string[]): boolean => {
  const { op, path } = (operation ?? {}) as { op?: unknown; path?: unknown };
  return op === 'test' && typeof path === 'string' && paths.includes(path);
};
