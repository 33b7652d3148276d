// Creates and removes the canary's copies of policies, monitors, Services and autoscalers, as listed in the plan.
import type { FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import { buildManagedCreate, isOwnedByThisRun } from '../../../../base/kube/managed.ts';
import { HPA_KIND, type ObjectCache, SERVICE, type WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ReadRef } from '../../../../base/kube/refs.ts';
import { asStringMap } from '../../../../base/kube/selecting.ts';
import { keepScrapeAnnotations, withoutTrackingMetadata } from '../../../../base/kube/tracking.ts';
import type { StageProgress } from '../../../../base/model/observation.ts';
import type { CopiedResource, Target } from '../../../../base/model/target.ts';
import { asRecord, omitKeys, toJson } from '../../../../base/util/shape.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import {
  buildNotLockedError,
  combinePlannedRequests,
  createPending,
  type PlannedRequests,
  PROGRESS_DONE,
  planObjectDeletion,
} from '../../base/requests.ts';
import { buildClusterIpServiceSpec } from './copy.ts';

/** The maximum total size of all copied objects, which are saved in the rollout's state. */
export const MAX_COPIED_BYTES = 128 * 1024;

/**
 * Lists the reads for the canary's copy of the HorizontalPodAutoscaler. No other copied object affects the rollout's
 * progress, so only this one is read at every poll. Copied policies and monitors are read only when they are written,
 * so a failure to read one blocks nothing else.
 */
export const listCopiedAutoscalerReads = (target: Target): readonly ReadRef[] =>
  target.copiedResources.map(({ ref }) => ref).filter(({ kind }) => kind === HPA_KIND.kind);

/**
 * Builds the request that creates a copied policy, monitor, Service or autoscaler for the canary. The manifest comes
 * from the saved state, which may have been tampered with. Only labels and annotations are therefore taken from its
 * metadata, and a Service is always made cluster-internal.
 */
const buildCreateCopiedResourceRequest = (
  { ref, manifest }: CopiedResource,
  target: Target,
  guard: FencingGuard,
): WriteRequest => {
  const metadata = asRecord(asRecord(manifest)['metadata']);
  const content = Object.entries(omitKeys(asRecord(manifest), new Set(['status'])));
  const copy = {
    labels: withoutTrackingMetadata(asStringMap(metadata['labels'])),
    annotations: withoutTrackingMetadata(asStringMap(metadata['annotations'])),
    fields: Object.fromEntries(content.map(([name, value]) => [name, toJson(value)])),
  };
  if (ref.kind !== SERVICE.kind) return buildManagedCreate(ref, copy, target, guard);
  const spec = asRecord(copy.fields['spec']);
  const fields = { spec: buildClusterIpServiceSpec(spec, asStringMap(spec['selector'])) };
  return buildManagedCreate(
    ref,
    { labels: copy.labels, annotations: keepScrapeAnnotations(copy.annotations), fields },
    target,
    guard,
  );
};

const planCopiedResourceCreation = (
  copiedResource: CopiedResource,
  cache: ObjectCache,
  target: Target,
  guard: FencingGuard,
): PlannedRequests => {
  const { ref } = copiedResource;
  if (ref.namespace !== target.namespace) return problem(`${formatObjectRef(ref)} is not in the rollout's namespace.`);
  const existing = cache.get(ref);
  if (existing === null) return ok([buildCreateCopiedResourceRequest(copiedResource, target, guard)]);
  if (existing.metadata.deletionTimestamp !== undefined)
    return problem(`${formatObjectRef(ref)} is still being deleted.`);
  return isOwnedByThisRun(existing, guard) ? ok([]) : buildNotLockedError(ref);
};

/**
 * Plans the creation of the canary's copies of policies, monitors and other objects that do not exist yet. Each copy
 * gets labels or annotations that identify the workflow run and the rollout that own it.
 */
export const planCreationOfCanaryResourceCopies = (
  cache: ObjectCache,
  target: Target,
  guard: FencingGuard,
): PlannedRequests =>
  combinePlannedRequests(
    target.copiedResources.map((resource) => planCopiedResourceCreation(resource, cache, target, guard)),
  );

/**
 * Plans the deletion of the canary's copies of policies, monitors and other objects. A copy is deleted only if its
 * metadata names this run as its owner. Any other copy causes an error, but only after the owned ones have been
 * deleted.
 */
export const planCopyDeletion = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  const removals = target.copiedResources.map(({ ref }) => planObjectDeletion(cache, ref, guard, 'Background'));
  const requests = removals.filter((removal) => removal.ok).flatMap(({ value }) => value);
  const failure = removals.find((removal) => !removal.ok);
  return failure === undefined || requests.length > 0 ? ok(requests) : failure;
};

export const getCopiedResourcesProgress = (
  cache: ObjectCache,
  target: Target,
  stage: 'copies' | 'remove-copies',
): StageProgress => {
  const pendingCopy = target.copiedResources.find(({ ref }) => (cache.get(ref) === null) === (stage === 'copies'));
  if (pendingCopy === undefined) return PROGRESS_DONE;
  const desiredState = stage === 'copies' ? 'created' : 'removed';
  return createPending(`${formatObjectRef(pendingCopy.ref)} to be ${desiredState}`);
};
