// Finds and writes the canary's copy of a route, and compares it with the user's route.

import { fitName, type Guard, markOn, markPath } from '../../../kube/objects/fencing-tokens.ts';
import {
  addAt,
  applied,
  jsonPatch,
  type Operation,
  removeAt,
  testAbsent,
  testOf,
  valueAt,
} from '../../../kube/objects/json-patch.ts';
import { isMade, MANAGED_BY, MANAGER, makeRequest } from '../../../kube/objects/managed.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Request,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { canonical, fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import { tokenTest } from '../patches.ts';
import type { Held, Main, Named, Place, SiblingDialect, Tie } from './dialect.ts';

/** One of the user's routes, paired with its copy for the canary. */
export interface Pair {
  readonly ref: ObjectRef;
  /** The user's route, or null if it does not exist. */
  readonly main: KubeObject | null;
  readonly madeRef: ObjectRef;
  /** The canary's copy of the route, or null if it does not exist. */
  readonly made: KubeObject | null;
}

/** Returns null if the target has no stable or canary Service, because a router that copies routes needs both. */
export const named = (target: Target): Named | null => {
  const { service, canaryService } = target;
  return service === null || canaryService === null ? null : { ...target, service, canaryService };
};

/**
 * Names the canary's copy `checkout-canary` for the route `checkout` of Service `checkout`, or `shop-checkout-canary`
 * for the route `shop`. The Service is part of the name, because rollouts of several Services may share a route.
 */
const buildCanaryCopyRef = (
  ref: ObjectRef,
  { service, canaryService }: Named,
  { nameLimit }: SiblingDialect,
): ObjectRef => ({
  ...ref,
  name: fitName(ref.name === service ? canaryService : `${ref.name}-${canaryService}`, nameLimit),
});

export const madeRefsOf = (target: Target, adapter: SiblingDialect): readonly ObjectRef[] => {
  const targetWithServices = named(target);
  return targetWithServices === null
    ? []
    : targetWithServices.routes.map((ref) => buildCanaryCopyRef(ref, targetWithServices, adapter));
};

export const pairsIn = (cache: ObjectCache, target: Target, adapter: SiblingDialect): readonly Pair[] => {
  const refs = madeRefsOf(target, adapter);
  return target.routes.flatMap((ref, index) => {
    const copyRef = refs[index];
    return copyRef === undefined
      ? []
      : [{ ref, main: objectIn(cache, ref), madeRef: copyRef, made: objectIn(cache, copyRef) }];
  });
};

/**
 * Lists the pairs whose canary copy belongs to this rollout. Any other object with the copy's name is never written.
 */
export const ownPairs = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingDialect,
  guard: Guard,
): readonly PairWithCopy[] =>
  pairsIn(cache, target, adapter).flatMap(({ made: copy, ...pair }) =>
    copy !== null && isMade(copy, guard) ? [{ ...pair, made: copy }] : [],
  );

type PairWithCopy = Pair & { readonly made: KubeObject };

export const siblingsRef = (ref: ObjectRef): ListRef => listRef(ref, ref.namespace);

export const mainOf = (cache: ObjectCache, ref: ObjectRef, object: KubeObject): Main => ({
  ref,
  object,
  siblings: listIn(cache, siblingsRef(ref)).filter(
    ({ metadata }) => metadata.name !== ref.name && metadata.labels?.[MANAGED_BY] !== MANAGER,
  ),
});

/** Converts a route's locations to the JSON that is saved in the rollout's `original` state. */
export const recordOf = (locations: readonly Place[]): Json =>
  locations.map(({ text, signature }) => ({ text, signature }));

/**
 * Parses the locations that a route had when the rollout started. The saved state comes from the cluster, so malformed
 * entries are dropped.
 */
export const recordedIn = (original: Json | undefined, ref: ObjectRef): readonly Place[] =>
  listOf(fieldsOf(original)[refKey(ref)]).flatMap((value) => {
    const signature = textOf(fieldsOf(value)['signature']);
    return signature === null ? [] : [{ signature, text: textOf(fieldsOf(value)['text']) ?? 'a rule' }];
  });

/** Values from the cluster are cut to this many characters, to keep messages readable. */
const MAX_QUOTED_LENGTH = 80;
const formatFieldValue = (value: unknown): string =>
  value == null ? 'absent' : canonical(value).slice(0, MAX_QUOTED_LENGTH);

/**
 * Explains why the canary copy may be served by a different controller than the user's route. Returns null if nothing
 * suggests that.
 */
export const otherReader = (
  { ref, main: userRoute, madeRef: copyRef, made: copy }: Pair,
  adapter: SiblingDialect,
): string | null => {
  if (userRoute === null || copy === null) return null;
  const differsInCopy = ({ pointer, value }: Tie): boolean =>
    canonical(valueAt(copy, pointer) ?? null) !== canonical(value);
  const sharedField = adapter.ties(userRoute).find(differsInCopy);
  if (sharedField === undefined) return null;
  const [copyValue, userValue] = [
    formatFieldValue(valueAt(copy, sharedField.pointer)),
    formatFieldValue(sharedField.value),
  ];
  return `${refText(copyRef)}: ${sharedField.text} is ${copyValue}, but ${userValue} in ${refText(ref)}. A different controller may serve it`;
};

const findMissingLocation = (locations: readonly Place[], expectedLocations: readonly Place[]): Place | null =>
  expectedLocations.find(({ signature }) => !locations.some((location) => location.signature === signature)) ?? null;

/**
 * Describes an outside edit to the user's route or its canary copy that breaks the split. Returns null if there is
 * none.
 */
export const foreignEdit = (
  pair: Pair,
  target: Named,
  adapter: SiblingDialect,
  original: Json | undefined,
): string | null => {
  const { ref, main: userRoute, madeRef: copyRef, made: copy } = pair;
  const { namespace, service, canaryService } = target;
  if (userRoute === null) return `${refText(ref)} does not exist`;
  const locations = adapter.places(userRoute, namespace, service);
  if (!locations.ok) return `${refText(ref)}: ${locations.problem}`;
  const originalLocations = original === undefined ? locations.value : recordedIn(original, ref);
  const missingInRoute = findMissingLocation(locations.value, originalLocations);
  if (missingInRoute !== null) return `${refText(ref)}: ${missingInRoute.text} no longer routes to Service ${service}`;
  if (copy === null) return null;
  const copyLocations = adapter.places(copy, namespace, canaryService);
  if (!copyLocations.ok) return `${refText(copyRef)}: ${copyLocations.problem}`;
  const missingInCopy = findMissingLocation(copyLocations.value, originalLocations);
  if (missingInCopy !== null)
    return `${refText(copyRef)}: ${missingInCopy.text} no longer routes to Service ${canaryService}`;
  return otherReader(pair, adapter);
};

/**
 * Lists the locations that route to stable and were added during the rollout, so that the canary copy does not have
 * them.
 */
export const addedPlaces = (
  { ref, main: userRoute }: Pair,
  target: Named,
  adapter: SiblingDialect,
  original: Json,
): readonly Place[] => {
  const locations = userRoute === null ? null : adapter.places(userRoute, target.namespace, target.service);
  const originalSignatures = new Set(recordedIn(original, ref).map(({ signature }) => signature));
  return locations?.ok === true ? locations.value.filter(({ signature }) => !originalSignatures.has(signature)) : [];
};

/** Reads the canary's weight from its copy of the route. The weight is 0 if the copy does not exist. */
export const shareOf = (
  { made: copy, madeRef: copyRef }: Pair,
  adapter: SiblingDialect,
): Result<BasisPoints, string> => {
  const share = copy === null ? 0 : adapter.read(copy);
  return share !== null && share <= ALL_TRAFFIC
    ? ok(share)
    : problem(`${refText(copyRef)}: ${adapter.field} no longer holds a weight set by this rollout`);
};

/** Builds a JSON Patch test of a field's current value, or of its absence. */
const buildCurrentValueTest = (copy: KubeObject, pointer: string): Operation => {
  const value = valueAt(copy, pointer);
  return value === undefined ? testAbsent(pointer) : testOf(pointer, value as Json);
};

/**
 * Builds JSON Patch tests that the canary copy still shares the controller-selecting fields of the user's route.
 * Otherwise an unknown controller could apply its weight.
 */
const buildSharedFieldTests = (
  userRoute: KubeObject | null,
  adapter: SiblingDialect,
  share: BasisPoints,
): readonly Operation[] =>
  userRoute === null || share === 0 ? [] : adapter.ties(userRoute).map(({ pointer, value }) => testOf(pointer, value));

/**
 * Creates the canary copy, always with weight 0. A create cannot test the fencing token, so a delayed one must not
 * shift traffic. After the point of no return, the user's route has no rollback token, so the copy gets none either.
 */
const buildCreateCopyRequest = (
  pair: Pair,
  userRoute: KubeObject,
  target: Named,
  adapter: SiblingDialect,
  guard: Guard,
): Request => {
  const request = makeRequest(pair.madeRef, adapter.copy(userRoute, target), target, guard);
  const canRollBack = markOn(userRoute, guard.wayBack) === guard.wayBack.value;
  const body = applied(request.body, [
    ...adapter.write(0).flatMap(([pointer, value]) => (value === null ? [] : [addAt(pointer, value)])),
    ...(canRollBack ? [] : [removeAt(markPath(pair.ref.kind, guard.wayBack))]),
  ]);
  return { ...request, body };
};

const isSameJsonValue = (a: unknown, b: unknown): boolean => canonical(a ?? null) === canonical(b ?? null);

/** Builds JSON Patch operations that set each field to its value, or remove the field if the value is null. */
const buildSetFieldOperations = (changes: readonly Held[]): readonly Operation[] =>
  changes.map(([pointer, value]) => (value === null ? removeAt(pointer) : addAt(pointer, value)));

/**
 * Sets the canary weight. Creates the canary's copy of the route if it is missing, and otherwise patches its weight.
 */
export const forward = (
  pair: Pair,
  target: Named,
  adapter: SiblingDialect,
  share: BasisPoints,
  guard: Guard,
): Result<readonly Request[], string> => {
  const { ref, main: userRoute, madeRef: copyRef, made: copy } = pair;
  if (copy === null) {
    if (userRoute === null) return problem(`${refText(ref)} does not exist`);
    const initialFields = new Map(adapter.write(0));
    const weightOperations = [
      tokenTest(copyRef, guard.holder),
      testOf(adapter.weightAt, adapter.none),
      ...buildSharedFieldTests(userRoute, adapter, share),
      ...buildSetFieldOperations(
        adapter.write(share).filter(([pointer, value]) => !isSameJsonValue(initialFields.get(pointer), value)),
      ),
    ];
    return ok([
      buildCreateCopyRequest(pair, userRoute, target, adapter, guard),
      ...(share === 0 ? [] : [jsonPatch(copyRef, weightOperations)]),
    ]);
  }
  const changes = adapter.write(share).filter(([pointer, value]) => !isSameJsonValue(valueAt(copy, pointer), value));
  if (changes.length === 0) return ok([]);
  const operations = [
    testOf('/metadata/uid', copy.metadata.uid ?? ''),
    tokenTest(copyRef, guard.holder),
    ...buildSharedFieldTests(userRoute, adapter, share),
    ...changes.map(([pointer]) => buildCurrentValueTest(copy, pointer)),
    ...buildSetFieldOperations(changes),
  ];
  return ok([jsonPatch(copyRef, operations)]);
};

/** Builds a patch that sets the canary copy's weight to 0, regardless of the current weight and the lock holder. */
export const backward = ({ madeRef: copyRef }: PairWithCopy, adapter: SiblingDialect, { wayBack }: Guard): Request =>
  jsonPatch(copyRef, [tokenTest(copyRef, wayBack), addAt(adapter.weightAt, adapter.none)]);
