// The canary's sibling route object: how it is found, compared with the user's route and written.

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

/** A route of the target with its copy for the canary. */
export interface Pair {
  readonly ref: ObjectRef;
  /** The user's object; null: it does not exist. */
  readonly main: KubeObject | null;
  readonly madeRef: ObjectRef;
  /** The copy; null: it does not exist. */
  readonly made: KubeObject | null;
}

/** null: the router cannot work without Services. */
export const named = (target: Target): Named | null => {
  const { service, canaryService } = target;
  return service === null || canaryService === null ? null : { ...target, service, canaryService };
};

/**
 * `checkout-canary` for the object `checkout` of Service `checkout`, `shop-checkout-canary` for the object `shop`: one object
 * may lead to the Services of several rollouts.
 */
const madeRefOf = (ref: ObjectRef, { service, canaryService }: Named, { nameLimit }: SiblingDialect): ObjectRef => ({
  ...ref,
  name: fitName(ref.name === service ? canaryService : `${ref.name}-${canaryService}`, nameLimit),
});

export const madeRefsOf = (target: Target, dialect: SiblingDialect): readonly ObjectRef[] => {
  const known = named(target);
  return known === null ? [] : known.routes.map((ref) => madeRefOf(ref, known, dialect));
};

export const pairsIn = (cache: ObjectCache, target: Target, dialect: SiblingDialect): readonly Pair[] => {
  const refs = madeRefsOf(target, dialect);
  return target.routes.flatMap((ref, index) => {
    const madeRef = refs[index];
    return madeRef === undefined ? [] : [{ ref, main: objectIn(cache, ref), madeRef, made: objectIn(cache, madeRef) }];
  });
};

/** Pairs whose copy belongs to this rollout. Other objects with that name are never written. */
export const ownPairs = (
  cache: ObjectCache,
  target: Target,
  dialect: SiblingDialect,
  guard: Guard,
): readonly Copied[] =>
  pairsIn(cache, target, dialect).flatMap(({ made, ...pair }) =>
    made !== null && isMade(made, guard) ? [{ ...pair, made }] : [],
  );

type Copied = Pair & { readonly made: KubeObject };

export const siblingsRef = (ref: ObjectRef): ListRef => listRef(ref, ref.namespace);

export const mainOf = (cache: ObjectCache, ref: ObjectRef, object: KubeObject): Main => ({
  ref,
  object,
  siblings: listIn(cache, siblingsRef(ref)).filter(
    ({ metadata }) => metadata.name !== ref.name && metadata.labels?.[MANAGED_BY] !== MANAGER,
  ),
});

/** The form in which a route's part of `original` is saved. */
export const recordOf = (places: readonly Place[]): Json => places.map(({ text, signature }) => ({ text, signature }));

/** The places at the start. The state was in the cluster: what has not the form of a place is none. */
export const recordedIn = (original: Json | undefined, ref: ObjectRef): readonly Place[] =>
  listOf(fieldsOf(original)[refKey(ref)]).flatMap((value) => {
    const signature = textOf(fieldsOf(value)['signature']);
    return signature === null ? [] : [{ signature, text: textOf(fieldsOf(value)['text']) ?? 'a rule' }];
  });

/** Values come from the cluster, and messages are read by people. */
const QUOTED_LIMIT = 80;
const quoted = (value: unknown): string => (value == null ? 'absent' : canonical(value).slice(0, QUOTED_LIMIT));

/** Why a different controller may serve the copy than the original; null if nothing suggests it. */
export const otherReader = ({ ref, main, madeRef, made }: Pair, dialect: SiblingDialect): string | null => {
  if (main === null || made === null) return null;
  const isUntied = ({ pointer, value }: Tie): boolean => canonical(valueAt(made, pointer) ?? null) !== canonical(value);
  const tie = dialect.ties(main).find(isUntied);
  if (tie === undefined) return null;
  const [here, there] = [quoted(valueAt(made, tie.pointer)), quoted(tie.value)];
  return `${refText(madeRef)}: ${tie.text} is ${here}, but ${there} in ${refText(ref)}. A different controller may serve it`;
};

const lacking = (places: readonly Place[], wanted: readonly Place[]): Place | null =>
  wanted.find(({ signature }) => !places.some((place) => place.signature === signature)) ?? null;

/** An outside edit to the original or the copy that breaks the split; null if there is none. */
export const foreignEdit = (
  pair: Pair,
  target: Named,
  dialect: SiblingDialect,
  original: Json | undefined,
): string | null => {
  const { ref, main, madeRef, made } = pair;
  const { namespace, service, canaryService } = target;
  if (main === null) return `${refText(ref)} does not exist`;
  const places = dialect.places(main, namespace, service);
  if (!places.ok) return `${refText(ref)}: ${places.problem}`;
  const start = original === undefined ? places.value : recordedIn(original, ref);
  const gone = lacking(places.value, start);
  if (gone !== null) return `${refText(ref)}: ${gone.text} no longer routes to Service ${service}`;
  if (made === null) return null;
  const copied = dialect.places(made, namespace, canaryService);
  if (!copied.ok) return `${refText(madeRef)}: ${copied.problem}`;
  const lost = lacking(copied.value, start);
  if (lost !== null) return `${refText(madeRef)}: ${lost.text} no longer routes to Service ${canaryService}`;
  return otherReader(pair, dialect);
};

/** Places that lead to stable and that the copy has not, because they came later. */
export const addedPlaces = (
  { ref, main }: Pair,
  target: Named,
  dialect: SiblingDialect,
  original: Json,
): readonly Place[] => {
  const places = main === null ? null : dialect.places(main, target.namespace, target.service);
  const start = new Set(recordedIn(original, ref).map(({ signature }) => signature));
  return places?.ok === true ? places.value.filter(({ signature }) => !start.has(signature)) : [];
};

/** The share that a copy gives the canary; 0 where there is none. */
export const shareOf = ({ made, madeRef }: Pair, dialect: SiblingDialect): Result<BasisPoints, string> => {
  const share = made === null ? 0 : dialect.read(made);
  return share !== null && share <= ALL_TRAFFIC
    ? ok(share)
    : problem(`${refText(madeRef)}: ${dialect.field} no longer holds a weight set by this rollout`);
};

/** A JSON Patch test of the field's current value, or of its absence. */
const oldTest = (made: KubeObject, pointer: string): Operation => {
  const value = valueAt(made, pointer);
  return value === undefined ? testAbsent(pointer) : testOf(pointer, value as Json);
};

/** Tests that the copy still matches the original. Otherwise an unknown controller could apply its weight. */
const tieTests = (main: KubeObject | null, dialect: SiblingDialect, share: BasisPoints): readonly Operation[] =>
  main === null || share === 0 ? [] : dialect.ties(main).map(({ pointer, value }) => testOf(pointer, value));

/**
 * Always creates the copy with weight 0. A create cannot check the fencing token, so a delayed one must not shift
 * traffic. After the point of no return the original has no way-back annotation, and neither does the copy.
 */
const creation = (pair: Pair, main: KubeObject, target: Named, dialect: SiblingDialect, guard: Guard): Request => {
  const request = makeRequest(pair.madeRef, dialect.copy(main, target), target, guard);
  const isOpen = markOn(main, guard.wayBack) === guard.wayBack.value;
  const body = applied(request.body, [
    ...dialect.write(0).flatMap(([pointer, value]) => (value === null ? [] : [addAt(pointer, value)])),
    ...(isOpen ? [] : [removeAt(markPath(pair.ref.kind, guard.wayBack))]),
  ]);
  return { ...request, body };
};

const isSame = (one: unknown, other: unknown): boolean => canonical(one ?? null) === canonical(other ?? null);

/** Makes fields that hold something else what they should be. */
const setting = (changes: readonly Held[]): readonly Operation[] =>
  changes.map(([pointer, value]) => (value === null ? removeAt(pointer) : addAt(pointer, value)));

/** Brings a share about: the copy is made where there is none, and one field is written where there is. */
export const forward = (
  pair: Pair,
  target: Named,
  dialect: SiblingDialect,
  share: BasisPoints,
  guard: Guard,
): Result<readonly Request[], string> => {
  const { ref, main, madeRef, made } = pair;
  if (made === null) {
    if (main === null) return problem(`${refText(ref)} does not exist`);
    const created = new Map(dialect.write(0));
    const weight = [
      tokenTest(madeRef, guard.holder),
      testOf(dialect.weightAt, dialect.none),
      ...tieTests(main, dialect, share),
      ...setting(dialect.write(share).filter(([pointer, value]) => !isSame(created.get(pointer), value))),
    ];
    return ok([creation(pair, main, target, dialect, guard), ...(share === 0 ? [] : [jsonPatch(madeRef, weight)])]);
  }
  const changes = dialect.write(share).filter(([pointer, value]) => !isSame(valueAt(made, pointer), value));
  if (changes.length === 0) return ok([]);
  const operations = [
    testOf('/metadata/uid', made.metadata.uid ?? ''),
    tokenTest(madeRef, guard.holder),
    ...tieTests(main, dialect, share),
    ...changes.map(([pointer]) => oldTest(made, pointer)),
    ...setting(changes),
  ];
  return ok([jsonPatch(madeRef, operations)]);
};

/** Sets weight 0, regardless of the current weight and the lock holder. */
export const backward = ({ madeRef }: Copied, dialect: SiblingDialect, { wayBack }: Guard): Request =>
  jsonPatch(madeRef, [tokenTest(madeRef, wayBack), addAt(dialect.weightAt, dialect.none)]);
