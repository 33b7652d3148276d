// Finds and writes the canary's copy of a route, and compares it with the user's route.

import {
  buildFencingTokenPath,
  type FencingGuard,
  readFencingToken,
  truncateNameWithHash,
} from '../../../../base/kube/fencing-tokens.ts';
import { applyJsonPatch, getValueAtPointer, JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import {
  buildManagedCreate,
  isCreatedByRollout,
  MANAGED_BY_LABEL,
  MANAGED_BY_VALUE,
} from '../../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../../base/kube/objects.ts';
import {
  createListRef,
  formatObjectRef,
  type ListRef,
  type ObjectRef,
  toCacheKey,
} from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import { asArray, asRecord, asString, toCanonicalJson } from '../../../../base/util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Json, ok, problem, type Result } from '../../../../base/util/units.ts';
import { buildFencingTokenTest } from '../patches.ts';
import type {
  RouteFieldValue,
  RouteLocation,
  SharedRouteField,
  SiblingRouteAdapter,
  TargetWithServices,
  UserRoute,
} from './adapter.ts';

/** One of the user's routes, paired with its copy for the canary. */
export interface SiblingPair {
  readonly ref: ObjectRef;
  /** The user's route, or null if it does not exist. */
  readonly userRoute: KubeObject | null;
  readonly copyRef: ObjectRef;
  readonly canaryCopy: KubeObject | null;
}

/** Returns null if the target has no stable or canary Service, because a router that copies routes needs both. */
export const toTargetWithServices = (target: Target): TargetWithServices | null => {
  const { service, canaryService } = target;
  return service === null || canaryService === null ? null : { ...target, service, canaryService };
};

/**
 * Names the canary's copy `checkout-canary` for the route `checkout` of Service `checkout`, or `shop-checkout-canary`
 * for the route `shop`. The Service is part of the name, because rollouts of several Services may share a route.
 */
const buildCanaryCopyRef = (
  ref: ObjectRef,
  { service, canaryService }: TargetWithServices,
  { maxNameLength }: SiblingRouteAdapter,
): ObjectRef => ({
  ...ref,
  name: truncateNameWithHash(ref.name === service ? canaryService : `${ref.name}-${canaryService}`, maxNameLength),
});

export const listCanaryCopyRefs = (target: Target, adapter: SiblingRouteAdapter): readonly ObjectRef[] => {
  const targetWithServices = toTargetWithServices(target);
  if (targetWithServices === null) return [];
  return target.routes.map((ref) => buildCanaryCopyRef(ref, targetWithServices, adapter));
};

export const listRoutesWithCanaryCopies = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingRouteAdapter,
): readonly SiblingPair[] => {
  const targetWithServices = toTargetWithServices(target);
  if (targetWithServices === null) return [];
  return target.routes.map((ref) => {
    const copyRef = buildCanaryCopyRef(ref, targetWithServices, adapter);
    return { ref, userRoute: cache.get(ref), copyRef, canaryCopy: cache.get(copyRef) };
  });
};

/**
 * Lists the user's routes, each paired with the canary's copy of it, if this rollout created that copy. An unrelated
 * object that happens to have the copy's name is left out, so that it is never written.
 */
export const listRoutesWithOwnedCanaryCopies = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingRouteAdapter,
  guard: FencingGuard,
): readonly PairWithCopy[] =>
  listRoutesWithCanaryCopies(cache, target, adapter).filter(
    (pair): pair is PairWithCopy => pair.canaryCopy !== null && isCreatedByRollout(pair.canaryCopy, guard),
  );

type PairWithCopy = SiblingPair & { readonly canaryCopy: KubeObject };

export const buildSameKindListRef = (ref: ObjectRef): ListRef => createListRef(ref, ref.namespace);

export const readUserRoute = (cache: ObjectCache, ref: ObjectRef, object: KubeObject): UserRoute => ({
  ref,
  object,
  otherRoutes: cache
    .list(buildSameKindListRef(ref))
    .filter(({ metadata }) => metadata.name !== ref.name && metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE),
});

/** Converts a route's locations to the JSON that is saved in the rollout's `original` state. */
export const serializeRouteLocations = (locations: readonly RouteLocation[]): Json =>
  locations.map(({ displayName, matchKey }) => ({ text: displayName, signature: matchKey }));

/**
 * Parses the locations that a route had when the rollout started. The saved state comes from the cluster, so malformed
 * entries are dropped.
 */
export const parseSavedRouteLocations = (original: Json | undefined, ref: ObjectRef): readonly RouteLocation[] => {
  const locations: RouteLocation[] = [];
  for (const value of asArray(asRecord(original)[toCacheKey(ref)])) {
    const saved = asRecord(value);
    const matchKey = asString(saved['signature']);
    if (matchKey !== null) locations.push({ matchKey, displayName: asString(saved['text']) ?? 'a rule' });
  }
  return locations;
};

/** Values from the cluster are cut to this many characters, to keep messages readable. */
const MAX_QUOTED_LENGTH = 80;
const formatFieldValue = (value: unknown): string =>
  value == null ? 'absent' : toCanonicalJson(value).slice(0, MAX_QUOTED_LENGTH);

/**
 * Explains why the canary's copy of a route may be served by a different controller than the user's route. Returns null
 * if nothing suggests that.
 */
export const describeControllerMismatch = (
  { ref, userRoute, copyRef, canaryCopy }: SiblingPair,
  adapter: SiblingRouteAdapter,
): string | null => {
  if (userRoute === null || canaryCopy === null) return null;
  const differsInCopy = ({ pointer, value }: SharedRouteField): boolean =>
    toCanonicalJson(getValueAtPointer(canaryCopy, pointer) ?? null) !== toCanonicalJson(value);
  const sharedField = adapter.listSharedFields(userRoute).find(differsInCopy);
  if (sharedField === undefined) return null;
  const copyValue = formatFieldValue(getValueAtPointer(canaryCopy, sharedField.pointer));
  const userValue = formatFieldValue(sharedField.value);
  return `${formatObjectRef(copyRef)}: ${sharedField.fieldPath} is ${copyValue}, but ${userValue} in ${formatObjectRef(ref)}. A different controller may serve it`;
};

const findMissingRouteLocation = (
  locations: readonly RouteLocation[],
  expectedLocations: readonly RouteLocation[],
): RouteLocation | null =>
  expectedLocations.find(({ matchKey }) => !locations.some((location) => location.matchKey === matchKey)) ?? null;

/**
 * Describes another client's edit that breaks the traffic split, in the user's route or in the canary's copy of it.
 * Returns null if there is none.
 */
export const describeOutsideRouteEdit = (
  pair: SiblingPair,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  original: Json | undefined,
): string | null => {
  const { ref, userRoute, copyRef, canaryCopy } = pair;
  const { namespace, service, canaryService } = target;
  if (userRoute === null) return `${formatObjectRef(ref)} does not exist`;
  const locations = adapter.findLocations(userRoute, namespace, service);
  if (!locations.ok) return `${formatObjectRef(ref)}: ${locations.problem}`;
  const originalLocations = original === undefined ? locations.value : parseSavedRouteLocations(original, ref);
  const missingInRoute = findMissingRouteLocation(locations.value, originalLocations);
  if (missingInRoute !== null)
    return `${formatObjectRef(ref)}: ${missingInRoute.displayName} no longer routes to Service ${service}`;
  if (canaryCopy === null) return null;
  const copyLocations = adapter.findLocations(canaryCopy, namespace, canaryService);
  if (!copyLocations.ok) return `${formatObjectRef(copyRef)}: ${copyLocations.problem}`;
  const missingInCopy = findMissingRouteLocation(copyLocations.value, originalLocations);
  if (missingInCopy !== null)
    return `${formatObjectRef(copyRef)}: ${missingInCopy.displayName} no longer routes to Service ${canaryService}`;
  return describeControllerMismatch(pair, adapter);
};

/**
 * Lists the hosts and paths to stable that were added to the user's route during the rollout. The canary's copy of the
 * route does not have them.
 */
export const listAddedRouteLocations = (
  { ref, userRoute }: SiblingPair,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  original: Json,
): readonly RouteLocation[] => {
  const locations = userRoute === null ? null : adapter.findLocations(userRoute, target.namespace, target.service);
  const originalSignatures = new Set(parseSavedRouteLocations(original, ref).map(({ matchKey }) => matchKey));
  return locations?.ok === true ? locations.value.filter(({ matchKey }) => !originalSignatures.has(matchKey)) : [];
};

/** Reads the canary's weight from its copy of the route. The weight is 0 if the copy does not exist. */
export const readCanaryCopyWeight = (
  { canaryCopy, copyRef }: SiblingPair,
  adapter: SiblingRouteAdapter,
): Result<BasisPoints, string> => {
  const share = canaryCopy === null ? 0 : adapter.readCanaryWeight(canaryCopy);
  return share !== null && share <= ALL_TRAFFIC
    ? ok(share)
    : problem(`${formatObjectRef(copyRef)}: ${adapter.weightField} no longer holds a weight set by this rollout`);
};

/** Builds a JSON Patch test of a field's current value, or of its absence. */
const buildPatchTestForCurrentValue = (copy: KubeObject, pointer: string): PatchOperation => {
  const value = getValueAtPointer(copy, pointer);
  return value === undefined ? JsonPatch.testAbsent(pointer) : JsonPatch.test(pointer, value as Json);
};

/**
 * Builds JSON Patch tests that the canary's copy of a route still selects the same controller as the user's route, for
 * example by ingress class. Otherwise an unknown controller could apply the copy's weight.
 */
const buildSameControllerPatchTests = (
  userRoute: KubeObject | null,
  adapter: SiblingRouteAdapter,
  share: BasisPoints,
): readonly PatchOperation[] =>
  userRoute === null || share === 0
    ? []
    : adapter.listSharedFields(userRoute).map(({ pointer, value }) => JsonPatch.test(pointer, value));

/**
 * Builds the request that creates the canary's copy of a route, always with weight 0. A create request cannot test that
 * this run still holds the lock, so a late one must not shift traffic.
 *
 * The copy gets the annotation that allows a rollback only if the user's route still has it. The promotion removes that
 * annotation.
 */
const buildCanaryRouteCreateRequest = (
  pair: SiblingPair,
  userRoute: KubeObject,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  guard: FencingGuard,
): WriteRequest => {
  const request = buildManagedCreate(pair.copyRef, adapter.buildCanaryRoute(userRoute, target), target, guard);
  const operations = adapter
    .buildWeightFields(0, target)
    .filter(([, value]) => value !== null)
    .map(([pointer, value]) => JsonPatch.add(pointer, value));
  const canRollBack = readFencingToken(userRoute, guard.rollbackToken) === guard.rollbackToken.value;
  if (!canRollBack) operations.push(JsonPatch.remove(buildFencingTokenPath(pair.ref.kind, guard.rollbackToken)));
  return { ...request, body: applyJsonPatch(request.body, operations) };
};

const isSameJsonValue = (a: unknown, b: unknown): boolean => toCanonicalJson(a ?? null) === toCanonicalJson(b ?? null);

/** Builds JSON Patch operations that set each field to its value, or remove the field if the value is null. */
const buildSetFieldOperations = (changes: readonly RouteFieldValue[]): readonly PatchOperation[] =>
  changes.map(([pointer, value]) => (value === null ? JsonPatch.remove(pointer) : JsonPatch.add(pointer, value)));

/**
 * Sets the canary weight. Creates the canary's copy of the route if it is missing, and otherwise patches its weight.
 */
export const planCanaryCopyWeight = (
  pair: SiblingPair,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  share: BasisPoints,
  guard: FencingGuard,
): Result<readonly WriteRequest[], string> => {
  const { ref, userRoute, copyRef, canaryCopy } = pair;
  if (canaryCopy === null) {
    if (userRoute === null) return problem(`${formatObjectRef(ref)} does not exist`);
    const createRequest = buildCanaryRouteCreateRequest(pair, userRoute, target, adapter, guard);
    if (share === 0) return ok([createRequest]);
    const initialFields = new Map(adapter.buildWeightFields(0, target));
    const weightOperations = [
      buildFencingTokenTest(copyRef, guard.holder),
      JsonPatch.test(adapter.weightPointer, adapter.zeroWeight),
      ...buildSameControllerPatchTests(userRoute, adapter, share),
      ...buildSetFieldOperations(
        adapter
          .buildWeightFields(share, target)
          .filter(([pointer, value]) => !isSameJsonValue(initialFields.get(pointer), value)),
      ),
    ];
    return ok([createRequest, JsonPatch.request(copyRef, weightOperations)]);
  }
  const changes = adapter
    .buildWeightFields(share, target)
    .filter(([pointer, value]) => !isSameJsonValue(getValueAtPointer(canaryCopy, pointer), value));
  if (changes.length === 0) return ok([]);
  const operations = [
    JsonPatch.test('/metadata/uid', canaryCopy.metadata.uid ?? ''),
    buildFencingTokenTest(copyRef, guard.holder),
    ...buildSameControllerPatchTests(userRoute, adapter, share),
    ...changes.map(([pointer]) => buildPatchTestForCurrentValue(canaryCopy, pointer)),
    ...buildSetFieldOperations(changes),
  ];
  return ok([JsonPatch.request(copyRef, operations)]);
};

/**
 * Builds a patch that sets the weight in the canary's copy of a route to 0, whatever the current weight is and
 * whichever run holds the lock.
 */
export const buildCanaryRouteRollbackPatch = (
  { copyRef }: PairWithCopy,
  target: Target,
  adapter: SiblingRouteAdapter,
  { rollbackToken }: FencingGuard,
): WriteRequest =>
  JsonPatch.request(copyRef, [
    buildFencingTokenTest(copyRef, rollbackToken),
    ...buildSetFieldOperations(adapter.listRollbackFields?.(target) ?? []),
    JsonPatch.add(adapter.weightPointer, adapter.zeroWeight),
  ]);

export const isCanaryCopyRolledBack = (copy: KubeObject, target: Target, adapter: SiblingRouteAdapter): boolean =>
  adapter.readCanaryWeight(copy) === 0 &&
  (adapter.listRollbackFields?.(target) ?? []).every(([pointer, value]) =>
    isSameJsonValue(getValueAtPointer(copy, pointer), value),
  );
