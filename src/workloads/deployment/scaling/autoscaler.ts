// Patches that hold, raise and release an autoscaler.
import { asKind } from '../../../kube/objects/built-in.ts';
import { type Guard, markOn } from '../../../kube/objects/fencing-tokens.ts';
import {
  addAt,
  jsonPatch,
  type Operation,
  pointerParts,
  removeAt,
  testOf,
  valueAt,
} from '../../../kube/objects/json-patch.ts';
import {
  HORIZONTAL_POD_AUTOSCALER,
  type KubeObject,
  type ObjectCache,
  objectIn,
  type ReadRef,
  type Request,
  refText,
} from '../../../kube/objects/objects.ts';
import { MIN_REPLICAS } from '../../../rollout/machine/sizing.ts';
import type { Autoscaler, Target } from '../../../rollout/model/plan.ts';
import type { Progress } from '../../../rollout/model/rollout.ts';
import { canonical } from '../../../util/shape.ts';
import { type Json, ok, problem } from '../../../util/units.ts';
import { DONE, guarded, pending, type Requests } from '../../requests.ts';
import { toJson } from '../read/shape.ts';

type Field = Autoscaler['fields'][number];
type Now = Field & { readonly now: Json };

export const MAX_REPLICAS = '/spec/maxReplicas';

export const autoscalerReads = ({ autoscaler }: Target): readonly ReadRef[] =>
  autoscaler === null ? [] : [autoscaler.ref];

const same = (one: Json, other: Json): boolean => canonical(one) === canonical(other);

/** A minimum that somebody raised further keeps stable at its start too. */
const isHeld = ({ path, now, held }: Now): boolean =>
  same(now, held) || (path === MIN_REPLICAS && typeof now === 'number' && typeof held === 'number' && now >= held);

/** The rollout wrote this value, now or before the load grew. */
const isOurs = ({ now, held, earlier = [] }: Now): boolean => [held, ...earlier].some((value) => same(now, value));

const fieldsNow = (object: KubeObject, { fields }: Autoscaler): readonly Now[] =>
  fields.map((field) => ({ ...field, now: toJson(valueAt(object, field.path)) }));

/** The last part of the pointer, as people call the field. */
const nameOf = (path: string): string => pointerParts(path).at(-1) ?? path;
const text = (value: Json): string => (value === null ? 'nothing' : JSON.stringify(value));

/** That nothing is there cannot be tested by its path; the version of the object stands for it. */
const testNow = (object: KubeObject, { path, now }: Now): Operation =>
  now === null ? testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '') : testOf(path, now);

/** An object without annotations has no map to add one to: before the marks are on it, as in a dry run. */
const mapFor = (object: KubeObject, fields: readonly Now[]): readonly Operation[] =>
  object.metadata.annotations === undefined && fields.some(({ path }) => path.startsWith('/metadata/annotations/'))
    ? [addAt('/metadata/annotations', {})]
    : [];

/** Sets the held fields, testing what they were. One that was deleted meanwhile scales nothing any more. */
export const holdAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  if (autoscaler === null) return ok([]);
  const object = objectIn(cache, autoscaler.ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const open = fieldsNow(object, autoscaler).filter((field) => !isHeld(field));
  const changed = open.find(({ now, was }) => !same(now, was));
  if (changed !== undefined) {
    const { path, now, was } = changed;
    return problem(
      `${nameOf(path)} of ${refText(autoscaler.ref)} is ${text(now)} now and was ${text(was)} when the rollout was planned: run again.`,
    );
  }
  if (open.length === 0) return ok([]);
  const operations = open.flatMap((field) => [testNow(object, field), addAt(field.path, field.held)]);
  return ok([guarded(object, autoscaler.ref, guard, [...mapFor(object, open), ...operations])]);
};

/** Raises the held minimum. An autoscaler that needed no hold at the start gets the fencing token with the same patch. */
export const raiseAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const [field] = fieldsNow(object, autoscaler).filter((one) => !isHeld(one));
  if (field === undefined) return ok([]);
  if (!isOurs(field) && !same(field.now, field.was)) return problem(`somebody set it to ${text(field.now)}`);
  const raise = [testNow(object, field), addAt(field.path, field.held)];
  if (markOn(object, guard.holder) !== null) return ok([guarded(object, autoscaler.ref, guard, raise)]);
  const annotations = { ...object.metadata.annotations, [guard.holder.key]: guard.holder.value };
  const unchanged = testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '');
  return ok([jsonPatch(autoscaler.ref, [unchanged, ...raise, addAt('/metadata/annotations', annotations)])]);
};

/** Puts the fields back that are still as they were held; what somebody changed since is left to them. */
export const releaseAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  if (autoscaler === null) return ok([]);
  const { ref } = autoscaler;
  const object = objectIn(cache, ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const ours = fieldsNow(object, autoscaler).filter(isOurs);
  if (ours.length === 0) return ok([]);
  if (markOn(object, guard.holder) !== guard.holder.value)
    return problem(`${refText(ref)} does not carry this run's mark, so it is left alone`);
  const operations = ours.flatMap((field) => [
    testOf(field.path, field.now),
    field.was === null ? removeAt(field.path) : addAt(field.path, field.was),
  ]);
  return ok([guarded(object, ref, guard, operations)]);
};

/** What the release leaves as somebody else set it, in words. */
export const releaseNotes = (cache: ObjectCache, { autoscaler }: Target): readonly string[] => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null) return [];
  return fieldsNow(object, autoscaler)
    .filter((field) => !isOurs(field) && !same(field.now, field.was))
    .map(
      ({ path, now, was, held }) =>
        `somebody changed ${nameOf(path)} of ${refText(autoscaler.ref)} to ${text(now)} while the rollout held it at ${text(held)}: it is left so, and was ${text(was)} at the start`,
    );
};

export const autoscalerProgress = (
  cache: ObjectCache,
  { autoscaler }: Target,
  stage: 'hold-autoscaler' | 'release-autoscaler',
): Progress => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null) return DONE;
  const fields = fieldsNow(object, autoscaler);
  const isDone = stage === 'hold-autoscaler' ? fields.every(isHeld) : !fields.some(isOurs);
  const wanted = stage === 'hold-autoscaler' ? 'held' : 'released';
  return isDone ? DONE : pending(`${refText(autoscaler.ref)} to be ${wanted}`);
};

/**
 * Raises the minimum of the canary's own HorizontalPodAutoscaler to what the canary needs, or it would scale the canary
 * back down. [] when the canary has none, or it is high enough.
 */
export const raiseCanaryMinimum = (
  cache: ObjectCache,
  { companions }: Target,
  replicas: number,
  guard: Guard,
): readonly Request[] => {
  const ref = companions.find(({ ref: { kind } }) => kind === HORIZONTAL_POD_AUTOSCALER.kind)?.ref;
  const object = ref === undefined ? null : objectIn(cache, ref);
  if (ref === undefined || object === null || object.metadata.deletionTimestamp !== undefined) return [];
  const { spec } = asKind('HorizontalPodAutoscaler', object);
  const minimum = spec?.minReplicas ?? null;
  if ((minimum ?? 1) >= replicas || markOn(object, guard.holder) !== guard.holder.value) return [];
  const maximum = spec?.maxReplicas ?? replicas;
  return [
    guarded(object, ref, guard, [
      testNow(object, { path: MIN_REPLICAS, was: null, held: null, now: minimum }),
      addAt(MIN_REPLICAS, replicas),
      ...(maximum < replicas ? [addAt(MAX_REPLICAS, replicas)] : []),
    ]),
  ];
};
