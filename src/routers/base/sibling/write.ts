import { type FencingToken, type Guard, markOn, markPath } from '../../../kube/objects/fencing-tokens.ts';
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
import { makeRequest } from '../../../kube/objects/managed.ts';
import { type KubeObject, type ObjectRef, type Request, refText } from '../../../kube/objects/objects.ts';
import { canonical } from '../../../util/shape.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import type { Copied, Pair } from './copies.ts';
import type { Held, Named, SiblingDialect } from './dialect.ts';

const markTest = (ref: ObjectRef, mark: FencingToken): Operation => testOf(markPath(ref.kind, mark), mark.value);

/** What the object holds now, tested, or that it holds nothing. */
const oldTest = (made: KubeObject, pointer: string): Operation => {
  const value = valueAt(made, pointer);
  return value === undefined ? testAbsent(pointer) : testOf(pointer, value as Json);
};

/** Where the copy is not tied to the user's object any more, nobody knows who would split by its weight. */
const tieTests = (main: KubeObject | null, dialect: SiblingDialect, share: BasisPoints): readonly Operation[] =>
  main === null || share === 0 ? [] : dialect.ties(main).map(({ pointer, value }) => testOf(pointer, value));

/**
 * Creates the copy with weight 0, always: a creation cannot test who holds the rollout, so that one which was long on its way
 * must not move traffic. After the point of no return the user's object has no way-back mark, and its copy gets none.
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
      markTest(madeRef, guard.holder),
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
    markTest(madeRef, guard.holder),
    ...tieTests(main, dialect, share),
    ...changes.map(([pointer]) => oldTest(made, pointer)),
    ...setting(changes),
  ];
  return ok([jsonPatch(madeRef, operations)]);
};

/** Weight 0, whatever it is when the patch arrives, and whoever holds the rollout. */
export const backward = ({ madeRef }: Copied, dialect: SiblingDialect, { wayBack }: Guard): Request =>
  jsonPatch(madeRef, [markTest(madeRef, wayBack), addAt(dialect.weightAt, dialect.none)]);
