// Creates and removes the copied resources that the plan lists.
import type { Guard } from '../../../kube/objects/fencing-tokens.ts';
import { isHeld, makeRequest } from '../../../kube/objects/managed.ts';
import {
  HORIZONTAL_POD_AUTOSCALER,
  type ObjectCache,
  objectIn,
  type ReadRef,
  type Request,
  refText,
  SERVICE,
} from '../../../kube/objects/objects.ts';
import { ofScraping, untracked } from '../../../kube/objects/tracking.ts';
import type { CopiedResource, Target } from '../../../rollout/model/plan.ts';
import type { Progress } from '../../../rollout/model/rollout.ts';
import { fieldsOf } from '../../../util/shape.ts';
import { ok, problem } from '../../../util/units.ts';
import { allOf, DONE, notOurs, pending, planRemoval, type Requests } from '../../requests.ts';
import { texts, toJson, without } from '../read/shape.ts';
import { innerSpec } from './copy.ts';

/** All bodies together: they are saved in the rollout's state. */
export const MAX_COPIED_BYTES = 128 * 1024;

/** Of the copies, what the course of the rollout hangs on: the others are read by the writes that are about them, and stop nothing else. */
export const copiedResourceReads = (target: Target): readonly ReadRef[] =>
  target.companions.map(({ ref }) => ref).filter(({ kind }) => kind === HORIZONTAL_POD_AUTOSCALER.kind);

/**
 * The bodies come back from the saved state, which others may have written: of their metadata only labels and annotations are
 * taken, and no Service can be reached from outside.
 */
const creation = ({ ref, body }: CopiedResource, target: Target, guard: Guard): Request => {
  const metadata = fieldsOf(fieldsOf(body)['metadata']);
  const content = Object.entries(without(fieldsOf(body), new Set(['status'])));
  const made = {
    labels: untracked(texts(metadata['labels'])),
    annotations: untracked(texts(metadata['annotations'])),
    fields: Object.fromEntries(content.map(([name, value]) => [name, toJson(value)])),
  };
  if (ref.kind !== SERVICE.kind) return makeRequest(ref, made, target, guard);
  const spec = fieldsOf(made.fields['spec']);
  const fields = { spec: innerSpec(spec, texts(spec['selector'])) };
  return makeRequest(ref, { labels: made.labels, annotations: ofScraping(made.annotations), fields }, target, guard);
};

const planOne = (copiedResource: CopiedResource, cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const { ref } = copiedResource;
  if (ref.namespace !== target.namespace) return problem(`${refText(ref)} is not in the rollout's namespace.`);
  const existing = objectIn(cache, ref);
  if (existing === null) return ok([creation(copiedResource, target, guard)]);
  if (existing.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is still being deleted.`);
  return isHeld(existing, guard) ? ok([]) : notOurs(ref);
};

/** Creates the copies that are not there yet, with both marks. */
export const planCopiedResources = (cache: ObjectCache, target: Target, guard: Guard): Requests =>
  allOf(target.companions.map((one) => planOne(one, cache, target, guard)));

/** Removes those that carry this run's mark. One that does not is reported when nothing else is left to remove. */
export const removeCopiedResources = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const planned = target.companions.map(({ ref }) => planRemoval(cache, ref, guard, 'Background'));
  const requests = planned.flatMap((one) => (one.ok ? one.value : []));
  const failed = planned.find((one) => !one.ok);
  return failed === undefined || requests.length > 0 ? ok(requests) : failed;
};

export const copiedResourcesProgress = (
  cache: ObjectCache,
  target: Target,
  stage: 'companions' | 'remove-companions',
): Progress => {
  const waits = target.companions.find(({ ref }) => (objectIn(cache, ref) === null) === (stage === 'companions'));
  if (waits === undefined) return DONE;
  const wanted = stage === 'companions' ? 'created' : 'removed';
  return pending(`${refText(waits.ref)} to be ${wanted}`);
};
