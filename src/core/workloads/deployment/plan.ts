// Plans the API requests for each stage of a Deployment's rollout.

import type { Deployment } from '../../../base/kube/deployment.ts';
import { hasHashedEnvValues, withEnvValuesRestored } from '../../../base/kube/env-digests.ts';
import { type FencingGuard, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import { isSameImage } from '../../../base/kube/image-name.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { isOwnedByThisRun, listCopiedResources } from '../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import {
  hashPodTemplate,
  hashWithoutRestarts,
  hasReleasedVersion,
  readReplicaSetTemplate,
} from '../../../base/kube/pod-template.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { getServiceSelector } from '../../../base/kube/selecting.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { WorkloadStage } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import { asRecord, toCanonicalJson, toJson } from '../../../base/util/shape.ts';
import { assertNever, type Json, ok, problem } from '../../../base/util/units.ts';
import {
  buildJsonPatchWithLockTest,
  buildNotLockedError,
  buildSetImageOperations,
  buildSetReplicasOperations,
  type PlannedRequests,
  planObjectDeletion,
} from '../base/requests.ts';
import { planCanaryPodReplacement } from './canary/control.ts';
import { planCopyDeletion, planCreationOfCanaryResourceCopies } from './canary/copied-resources.ts';
import {
  buildCanaryServiceSelector,
  buildCreateCanaryDeploymentRequest,
  buildCreateServiceRequest,
} from './canary/copy.ts';
import {
  findVersionDeployment,
  getDeploymentRef,
  getServiceRef,
  listVersionReplicaSets,
} from './canary/version-objects.ts';
import { readVersionStatus } from './observe.ts';
import { buildExistingCanarySelector, planExistingCanaryRestore, planExistingCanaryUpdate } from './pair/pair-plan.ts';
import { planPreviewCreation, planPreviewRemoval } from './preview/pod.ts';
import { planAutoscalerRestore, planCanaryMinReplicasRaise, planMinimumRaise, planOverridePatch } from './scaling.ts';

const buildObjectMissingError = (ref: ObjectRef): PlannedRequests => problem(`${formatObjectRef(ref)} does not exist.`);

/** Returns the selector for the canary Service, or null if the user-owned canary Deployment has been deleted. */
const findCanaryServiceSelector = (
  cache: ObjectCache,
  target: Target,
  stableService: KubeObject,
): Readonly<Record<string, string>> | null => {
  if (target.existingCanary === null) return buildCanaryServiceSelector(stableService, target.labelOverrides);
  const existingCanary = findVersionDeployment(cache, target, 'canary');
  return existingCanary === null ? null : buildExistingCanarySelector(existingCanary, target.labelOverrides);
};

/**
 * Points the canary Service back at the canary's pods if it selects stable's, as it does after the in-cluster watchdog
 * has intervened. Otherwise stable would be analysed as the canary.
 */
const planCanarySelectorRestore = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = getServiceRef(target, target.canaryService);
  const canaryService = cache.get(ref);
  const stableService = cache.get(getServiceRef(target, target.service));
  if (canaryService === null || stableService === null) return ok([]);
  const pointsToStable =
    toCanonicalJson(getServiceSelector(canaryService)) === toCanonicalJson(getServiceSelector(stableService));
  if (!pointsToStable) return ok([]);
  const selector = findCanaryServiceSelector(cache, target, stableService);
  if (selector === null || (readVersionStatus(cache, target, 'canary')?.ready ?? 0) === 0)
    return problem(
      `${formatObjectRef(ref)} points to stable, and cannot be switched back because the canary has no ready pod.`,
    );
  return ok([buildJsonPatchWithLockTest(canaryService, ref, guard, [JsonPatch.add('/spec/selector', selector)])]);
};

const planCanaryServiceCreation = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = getServiceRef(target, target.canaryService);
  const existing = cache.get(ref);
  if (existing !== null) {
    if (existing.metadata.deletionTimestamp !== undefined)
      return problem(`${formatObjectRef(ref)} is still being deleted.`);
    return isOwnedByThisRun(existing, guard) ? ok([]) : buildNotLockedError(ref);
  }
  const stableRef = getServiceRef(target, target.service);
  const stableService = cache.get(stableRef);
  if (stableService === null) return buildObjectMissingError(stableRef);
  if (getServiceSelector(stableService) === null)
    return problem(`${formatObjectRef(stableRef)} no longer selects any pods.`);
  const selector = findCanaryServiceSelector(cache, target, stableService);
  if (selector === null) return buildObjectMissingError(getDeploymentRef(target, 'canary'));
  return ok([buildCreateServiceRequest(stableService, { name: target.canaryService, selector }, target, guard)]);
};

const planCanaryScaleUp = (
  canary: Deployment,
  ref: ObjectRef,
  replicas: number,
  guard: FencingGuard,
): PlannedRequests => {
  if (canary.object.metadata.deletionTimestamp !== undefined)
    return problem(`${formatObjectRef(ref)} is being deleted.`);
  if (!isOwnedByThisRun(canary.object, guard)) return buildNotLockedError(ref);
  if (canary.replicas >= replicas) return ok([]);
  return ok([buildJsonPatchWithLockTest(canary.object, ref, guard, buildSetReplicasOperations(canary, replicas))]);
};

/**
 * The minimum of the canary's autoscaler is raised first. Otherwise the autoscaler would scale the canary back down.
 */
const planCanaryScalingRequests = (
  cache: ObjectCache,
  target: Target,
  replicas: number,
  guard: FencingGuard,
): PlannedRequests => {
  const deploymentRequests = planCanaryDeployment(cache, target, replicas, guard);
  if (!deploymentRequests.ok) return deploymentRequests;
  const selectorRequests = planCanarySelectorRestore(cache, target, guard);
  if (!selectorRequests.ok) return selectorRequests;
  return ok([
    ...planCanaryMinReplicasRaise(cache, target, replicas, guard),
    ...deploymentRequests.value,
    ...selectorRequests.value,
  ]);
};

const planCanaryDeployment = (
  cache: ObjectCache,
  target: Target,
  replicas: number,
  guard: FencingGuard,
): PlannedRequests => {
  if (target.existingCanary !== null)
    return planExistingCanaryUpdate(cache, target, target.existingCanary, replicas, guard);
  const ref = getDeploymentRef(target, 'canary');
  const canary = findVersionDeployment(cache, target, 'canary');
  if (canary !== null) return planCanaryScaleUp(canary, ref, replicas, guard);
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(getDeploymentRef(target, 'stable'));
  return ok([buildCreateCanaryDeploymentRequest(stable, target, replicas, guard)]);
};

const planStableUpdate = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  const ref = getDeploymentRef(target, 'stable');
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(ref);
  if (target.template === null) return planStableImageUpdate(stable, ref, target, guard);
  if (hasReleasedVersion(stable, target)) return ok([]);
  const operations = [
    JsonPatch.test('/spec/template', toJson(stable.template)),
    JsonPatch.add('/spec/template', target.template),
  ];
  return ok([buildJsonPatchWithLockTest(stable.object, ref, guard, operations)]);
};

type RevertStableStage = Extract<WorkloadStage, { kind: 'revert-stable' }>;

const hasTemplateHash = (replicaSet: KubeObject, hash: string): boolean =>
  [hashPodTemplate, hashWithoutRestarts].some(
    (hashTemplate) => hashTemplate(readReplicaSetTemplate(replicaSet)) === hash,
  );

/**
 * Returns stable's old version in the form that was released: images, or a whole pod template. Returns null if the old
 * template's ReplicaSet has been deleted.
 */
const findPreviousStableVersion = (
  cache: ObjectCache,
  target: Target,
  { images, template }: RevertStableStage,
): { readonly images: readonly ContainerImage[]; readonly template: Json | null } | null => {
  if (target.template === null) {
    const releasedContainers = new Set(target.images.map(({ container }) => container));
    return { images: images.filter(({ container }) => releasedContainers.has(container)), template: null };
  }
  const replicaSet = listVersionReplicaSets(cache, target, 'stable').find((candidate) =>
    hasTemplateHash(candidate, template),
  );
  return replicaSet === undefined ? null : { images, template: toJson(readReplicaSetTemplate(replicaSet)) };
};

/** Stable is reverted only if it runs the released version, so a hotfix is never overwritten. */
const planStableRevert = (
  cache: ObjectCache,
  target: Target,
  stage: RevertStableStage,
  guard: FencingGuard,
): PlannedRequests => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(getDeploymentRef(target, 'stable'));
  if (!hasReleasedVersion(stable, target)) return ok([]);
  const previousVersion = findPreviousStableVersion(cache, target, stage);
  if (previousVersion === null)
    return problem(
      "The old version's ReplicaSet no longer exists. Deploy the old version or a fix to stable, then run the `abort` command again.",
    );
  return planStableUpdate(cache, { ...target, ...previousVersion }, guard);
};

/**
 * Returns the reason why stable cannot be updated: it was deleted or paused, or the rollout's lock label was removed
 * from it. Returns null if it can be updated.
 */
export const findStableUpdateBlocker = (
  cache: ObjectCache,
  target: Target,
  { holder }: FencingGuard,
): string | null => {
  const name = formatObjectRef(getDeploymentRef(target, 'stable'));
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null || stable.object.metadata.deletionTimestamp !== undefined) return `${name} was deleted`;
  if (stable.paused) return `${name} is paused`;
  return readFencingToken(stable.object, holder) === null
    ? `${name} was replaced, or this rollout's labels were removed from it`
    : null;
};

const planStableImageUpdate = (
  stable: Deployment,
  ref: ObjectRef,
  target: Target,
  guard: FencingGuard,
): PlannedRequests => {
  const operations: PatchOperation[] = [];
  for (const { container: containerName, image } of target.images) {
    const container = stable.containers.find(({ name }) => name === containerName);
    if (container === undefined)
      return problem(`${formatObjectRef(ref)} no longer has a container "${containerName}".`);
    if (!isSameImage(container.image, image)) operations.push(...buildSetImageOperations(container, image));
  }
  return ok(operations.length === 0 ? [] : [buildJsonPatchWithLockTest(stable.object, ref, guard, operations)]);
};

const planRequestsForStage = (
  cache: ObjectCache,
  target: Target,
  stage: WorkloadStage,
  guard: FencingGuard,
): PlannedRequests => {
  switch (stage.kind) {
    case 'canary-service':
      return planCanaryServiceCreation(cache, target, guard);
    case 'canary':
      return planCanaryScalingRequests(cache, target, stage.replicas, guard);
    case 'replace-canary-pods':
      return planCanaryPodReplacement(cache, target, stage, guard);
    case 'update-stable':
      return planStableUpdate(cache, target, guard);
    case 'revert-stable':
      return planStableRevert(cache, target, stage, guard);
    case 'remove-canary':
      // The canary Deployment is normally deleted in the background, because its pods get no more traffic. Foreground
      // deletion, which waits for the pods, is used if the canary has a copy of an object other than a Service. A copy
      // such as a NetworkPolicy must outlive the pods.
      return planObjectDeletion(
        cache,
        getDeploymentRef(target, 'canary'),
        guard,
        listCopiedResources(target, false).length === 0 ? 'Background' : 'Foreground',
      );
    case 'give-back':
      return planExistingCanaryRestore(cache, target, stage.images, guard);
    case 'copies':
      return planCreationOfCanaryResourceCopies(
        cache,
        stage.services === undefined
          ? target
          : { ...target, copiedResources: listCopiedResources(target, stage.services) },
        guard,
      );
    case 'remove-copies':
      return planCopyDeletion(cache, target, guard);
    case 'preview':
      return planPreviewCreation(cache, target, guard);
    case 'remove-preview':
      return planPreviewRemoval(cache, target, guard);
    case 'hold-autoscaler':
      return planOverridePatch(cache, target, guard);
    case 'raise-autoscaler':
      return planMinimumRaise(cache, target, guard);
    case 'release-autoscaler':
      return planAutoscalerRestore(cache, target, guard);
    case 'remove-service':
      return target.canaryService === null
        ? ok([])
        : planObjectDeletion(cache, getServiceRef(target, target.canaryService), guard, 'Background');
    case 'pin':
    case 'withdraw':
      return ok([]);
    default:
      return assertNever(stage);
  }
};

/**
 * Plans the API requests that complete one stage of the rollout, such as scaling the canary, from the cached objects.
 * Returns an empty list if the stage is done or in progress. An object is changed or removed only if its metadata shows
 * that this run has locked it.
 */
export const planDeploymentStage = (
  cache: ObjectCache,
  target: Target,
  stage: WorkloadStage,
  guard: FencingGuard,
): PlannedRequests => {
  if (!hasHashedEnvValues(target.template)) return planRequestsForStage(cache, target, stage, guard);
  // The saved state holds only digests of `env` values, so a resumed rollout takes the values from the running
  // Deployments. During a control, only the canary's earlier ReplicaSet has them, and in a rollback one of stable's.
  const runningTemplates = (['canary', 'stable'] as const).flatMap((version) => [
    findVersionDeployment(cache, target, version)?.template ?? {},
    ...listVersionReplicaSets(cache, target, version).map(readReplicaSetTemplate),
  ]);
  const template = toJson(withEnvValuesRestored(asRecord(target.template), runningTemplates));
  const requests = planRequestsForStage(cache, { ...target, template }, stage, guard);
  if (requests.ok && hasHashedEnvValues(requests.value))
    return problem('The new `env` values are not in the saved state, and there is no canary to copy them from.');
  return requests;
};
