// Creates and removes the canary's copies of policies, monitors, Services and autoscalers, as listed in the plan.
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

/** The maximum total size of all copied objects, which are saved in the rollout's state. */
export const MAX_COPIED_BYTES = 128 * 1024;

/**
 * Among the copied objects, only the HorizontalPodAutoscaler affects the rollout's progress. The other copies are read
 * only when they are written, so a failed read blocks nothing else.
 */
export const copiedResourceReads = (target: Target): readonly ReadRef[] =>
  target.companions.map(({ ref }) => ref).filter(({ kind }) => kind === HORIZONTAL_POD_AUTOSCALER.kind);

/**
 * The object's body comes from the saved state, which may have been tampered with. Only labels and annotations are
 * taken from its metadata, and a Service is always made cluster-internal.
 */
const buildCopyCreateRequest = ({ ref, body }: CopiedResource, target: Target, guard: Guard): Request => {
  const metadata = fieldsOf(fieldsOf(body)['metadata']);
  const content = Object.entries(without(fieldsOf(body), new Set(['status'])));
  const copy = {
    labels: untracked(texts(metadata['labels'])),
    annotations: untracked(texts(metadata['annotations'])),
    fields: Object.fromEntries(content.map(([name, value]) => [name, toJson(value)])),
  };
  if (ref.kind !== SERVICE.kind) return makeRequest(ref, copy, target, guard);
  const spec = fieldsOf(copy.fields['spec']);
  const fields = { spec: innerSpec(spec, texts(spec['selector'])) };
  return makeRequest(ref, { labels: copy.labels, annotations: ofScraping(copy.annotations), fields }, target, guard);
};

const planCopyCreation = (
  copiedResource: CopiedResource,
  cache: ObjectCache,
  target: Target,
  guard: Guard,
): Requests => {
  const { ref } = copiedResource;
  if (ref.namespace !== target.namespace) return problem(`${refText(ref)} is not in the rollout's namespace.`);
  const existing = objectIn(cache, ref);
  if (existing === null) return ok([buildCopyCreateRequest(copiedResource, target, guard)]);
  if (existing.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is still being deleted.`);
  return isHeld(existing, guard) ? ok([]) : notOurs(ref);
};

/** Plans the creation of the copies that do not exist yet. Each copy carries both fencing tokens. */
export const planCopiedResources = (cache: ObjectCache, target: Target, guard: Guard): Requests =>
  allOf(target.companions.map((resource) => planCopyCreation(resource, cache, target, guard)));

/**
 * Plans the removal of the copies that carry this run's fencing token. A copy without the token is reported only after
 * all others are removed.
 */
export const removeCopiedResources = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const removals = target.companions.map(({ ref }) => planRemoval(cache, ref, guard, 'Background'));
  const requests = removals.flatMap((removal) => (removal.ok ? removal.value : []));
  const failure = removals.find((removal) => !removal.ok);
  return failure === undefined || requests.length > 0 ? ok(requests) : failure;
};

export const copiedResourcesProgress = (
  cache: ObjectCache,
  target: Target,
  stage: 'companions' | 'remove-companions',
): Progress => {
  const pendingCopy = target.companions.find(({ ref }) => (objectIn(cache, ref) === null) === (stage === 'companions'));
  if (pendingCopy === undefined) return DONE;
  const desiredState = stage === 'companions' ? 'created' : 'removed';
  return pending(`${refText(pendingCopy.ref)} to be ${desiredState}`);
};
