// Plans the API requests for each stage of a Deployment's rollout.
import { hasEnvDigests, withEnvValues } from '../../kube/objects/env-digests.ts';
import { type Guard, markOn } from '../../kube/objects/fencing-tokens.ts';
import { isSameImage } from '../../kube/objects/image-name.ts';
import { addAt, testOf } from '../../kube/objects/json-patch.ts';
import { copiedResourcesOf, isHeld } from '../../kube/objects/managed.ts';
import { type KubeObject, type ObjectCache, type ObjectRef, objectIn, refText } from '../../kube/objects/objects.ts';
import type { ContainerImage, Target } from '../../rollout/model/plan.ts';
import type { WorkloadStage } from '../../rollout/model/rollout.ts';
import { canonical, fieldsOf } from '../../util/shape.ts';
import { type Json, ok, problem, unreachable } from '../../util/units.ts';
import { guarded, notOurs, planRemoval, type Requests, setImage, setReplicas } from '../requests.ts';
import { deploymentIn, deploymentRef, replicaSetsIn, serviceRef } from './canary/arms.ts';
import { planCopiedResources, removeCopiedResources } from './canary/copied-resources.ts';
import { canaryServiceSelector, createCanaryDeployment, createCanaryService } from './canary/copy.ts';
import { observeArm } from './observe.ts';
import { adoptPair, giveBack, pairServiceSelector } from './pair/pair-plan.ts';
import { planPreview, removePreview } from './preview/pod.ts';
import { serviceSelector } from './read/selectors.ts';
import { type Deployment, toJson } from './read/shape.ts';
import { isNewVersion, restartlessHash, templateHash, templateOf } from './read/template.ts';
import { holdAutoscaler, raiseAutoscaler, raiseCanaryMinimum, releaseAutoscaler } from './scaling.ts';

const buildObjectMissingError = (ref: ObjectRef): Requests => problem(`${refText(ref)} does not exist.`);

/** Returns the selector for the canary Service, or null if the user-owned canary Deployment has been deleted. */
const findCanaryServiceSelector = (
  cache: ObjectCache,
  target: Target,
  stableService: KubeObject,
): Readonly<Record<string, string>> | null => {
  if (target.pair === null) return canaryServiceSelector(stableService, target.relabel);
  const existingCanary = deploymentIn(cache, target, 'canary');
  return existingCanary === null ? null : pairServiceSelector(existingCanary, target.relabel);
};

/**
 * Points the canary Service back at the canary's pods if the watchdog switched it to stable's. Otherwise stable would
 * be analysed as the canary.
 */
const planCanarySelectorRestore = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = serviceRef(target, target.canaryService);
  const [canaryService, stableService] = [objectIn(cache, ref), objectIn(cache, serviceRef(target, target.service))];
  if (
    canaryService === null ||
    stableService === null ||
    canonical(serviceSelector(canaryService)) !== canonical(serviceSelector(stableService))
  )
    return ok([]);
  const selector = findCanaryServiceSelector(cache, target, stableService);
  return selector === null || (observeArm(cache, target, 'canary')?.ready ?? 0) === 0
    ? problem(`${refText(ref)} points to stable, and cannot be switched back because the canary has no ready pod.`)
    : ok([guarded(canaryService, ref, guard, [addAt('/spec/selector', selector)])]);
};

const planCanaryServiceCreation = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = serviceRef(target, target.canaryService);
  const existing = objectIn(cache, ref);
  if (existing !== null) {
    if (existing.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is still being deleted.`);
    return isHeld(existing, guard) ? ok([]) : notOurs(ref);
  }
  const stableRef = serviceRef(target, target.service);
  const stableService = objectIn(cache, stableRef);
  if (stableService === null) return buildObjectMissingError(stableRef);
  if (serviceSelector(stableService) === null) return problem(`${refText(stableRef)} no longer selects any pods.`);
  const selector = findCanaryServiceSelector(cache, target, stableService);
  if (selector === null) return buildObjectMissingError(deploymentRef(target, 'canary'));
  return ok([createCanaryService(stableService, { name: target.canaryService, selector }, target, guard)]);
};

const planCanaryScaleUp = (canary: Deployment, ref: ObjectRef, replicas: number, guard: Guard): Requests => {
  if (canary.object.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is being deleted.`);
  if (!isHeld(canary.object, guard)) return notOurs(ref);
  if (canary.replicas >= replicas) return ok([]);
  return ok([guarded(canary.object, ref, guard, setReplicas(canary, replicas))]);
};

/**
 * The minimum of the canary's autoscaler is raised first. Otherwise the autoscaler would scale the canary back down.
 */
const planCanaryStage = (cache: ObjectCache, target: Target, replicas: number, guard: Guard): Requests => {
  const deploymentRequests = planCanaryDeployment(cache, target, replicas, guard);
  if (!deploymentRequests.ok) return deploymentRequests;
  const selectorRequests = planCanarySelectorRestore(cache, target, guard);
  return selectorRequests.ok
    ? ok([
        ...raiseCanaryMinimum(cache, target, replicas, guard),
        ...deploymentRequests.value,
        ...selectorRequests.value,
      ])
    : selectorRequests;
};

const planCanaryDeployment = (cache: ObjectCache, target: Target, replicas: number, guard: Guard): Requests => {
  if (target.pair !== null) return adoptPair(cache, target, target.pair, replicas, guard);
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (canary !== null) return planCanaryScaleUp(canary, ref, replicas, guard);
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(deploymentRef(target, 'stable'));
  return ok([createCanaryDeployment(stable, target, replicas, guard)]);
};

const planStableUpdate = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const ref = deploymentRef(target, 'stable');
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(ref);
  if (target.template === null) return planStableImageUpdate(stable, ref, target, guard);
  if (isNewVersion(stable, target)) return ok([]);
  const operations = [testOf('/spec/template', toJson(stable.template)), addAt('/spec/template', target.template)];
  return ok([guarded(stable.object, ref, guard, operations)]);
};

type RevertStableStage = Extract<WorkloadStage, { kind: 'revert-stable' }>;

const hasTemplateHash = (replicaSet: KubeObject, hash: string): boolean =>
  [templateHash, restartlessHash].some((hashTemplate) => hashTemplate(templateOf(replicaSet)) === hash);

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
  const replicaSet = replicaSetsIn(cache, target, 'stable').find((candidate) => hasTemplateHash(candidate, template));
  return replicaSet === undefined ? null : { images, template: toJson(templateOf(replicaSet)) };
};

/** Stable is reverted only if it runs the released version, so a hotfix is never overwritten. */
const planStableRevert = (
  cache: ObjectCache,
  target: Target,
  stage: Extract<WorkloadStage, { kind: 'revert-stable' }>,
  guard: Guard,
): Requests => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return buildObjectMissingError(deploymentRef(target, 'stable'));
  if (!isNewVersion(stable, target)) return ok([]);
  const previousVersion = findPreviousStableVersion(cache, target, stage);
  return previousVersion === null
    ? problem(
        "The old version's ReplicaSet no longer exists. Deploy the old version or a fix to stable, then run `command: abort` again.",
      )
    : planStableUpdate(cache, { ...target, ...previousVersion }, guard);
};

/**
 * Returns the reason why stable cannot be updated: it was deleted or paused, or it lost its fencing token. Returns null
 * if it can be updated.
 */
export const cannotUpdate = (cache: ObjectCache, target: Target, { holder }: Guard): string | null => {
  const name = refText(deploymentRef(target, 'stable'));
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null || stable.object.metadata.deletionTimestamp !== undefined) return `${name} was deleted`;
  if (stable.paused) return `${name} is paused`;
  return markOn(stable.object, holder) === null
    ? `${name} was replaced, or this rollout's labels were removed from it`
    : null;
};

const planStableImageUpdate = (stable: Deployment, ref: ObjectRef, target: Target, guard: Guard): Requests => {
  const changes = target.images.map((releasedImage) => ({
    wanted: releasedImage,
    found: stable.containers.find(({ name }) => name === releasedImage.container),
  }));
  const missingContainer = changes.find(({ found: container }) => container === undefined);
  if (missingContainer !== undefined)
    return problem(`${refText(ref)} no longer has a container "${missingContainer.wanted.container}".`);
  const operations = changes.flatMap(({ wanted: releasedImage, found: container }) =>
    container === undefined || isSameImage(container.image, releasedImage.image)
      ? []
      : setImage(container, releasedImage.image),
  );
  return ok(operations.length === 0 ? [] : [guarded(stable.object, ref, guard, operations)]);
};

const planRequestsForStage = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  switch (stage.kind) {
    case 'canary-service':
      return planCanaryServiceCreation(cache, target, guard);
    case 'canary':
      return planCanaryStage(cache, target, stage.replicas, guard);
    case 'update-stable':
      return planStableUpdate(cache, target, guard);
    case 'revert-stable':
      return planStableRevert(cache, target, stage, guard);
    case 'remove-canary':
      // The canary's pods get no more traffic, so the rollout need not wait for them to terminate. Foreground deletion
      // is used only if copies such as a NetworkPolicy must outlive the pods. A copied Service need not.
      return planRemoval(
        cache,
        deploymentRef(target, 'canary'),
        guard,
        copiedResourcesOf(target, false).length === 0 ? 'Background' : 'Foreground',
      );
    case 'give-back':
      return giveBack(cache, target, stage.images, guard);
    case 'companions':
      return planCopiedResources(
        cache,
        stage.services === undefined ? target : { ...target, companions: copiedResourcesOf(target, stage.services) },
        guard,
      );
    case 'remove-companions':
      return removeCopiedResources(cache, target, guard);
    case 'preview':
      return planPreview(cache, target, guard);
    case 'remove-preview':
      return removePreview(cache, target, guard);
    case 'hold-autoscaler':
      return holdAutoscaler(cache, target, guard);
    case 'raise-autoscaler':
      return raiseAutoscaler(cache, target, guard);
    case 'release-autoscaler':
      return releaseAutoscaler(cache, target, guard);
    case 'remove-service':
      return target.canaryService === null
        ? ok([])
        : planRemoval(cache, serviceRef(target, target.canaryService), guard, 'Background');
    case 'pin':
    case 'withdraw':
      return ok([]);
    default:
      return unreachable(stage);
  }
};

/**
 * Plans the requests that complete a stage, based on the cached objects. Returns an empty list if the stage is done or
 * in progress. Only objects that carry this run's fencing token are changed or removed.
 */
export const plan = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  if (!hasEnvDigests(target.template)) return planRequestsForStage(cache, target, stage, guard);
  // The saved state holds only digests of `env` values, so a resumed rollout takes the values from the running
  // Deployments.
  const runningTemplates = (['canary', 'stable'] as const).map(
    (version) => deploymentIn(cache, target, version)?.template ?? {},
  );
  const template = toJson(withEnvValues(fieldsOf(target.template), runningTemplates));
  const requests = planRequestsForStage(cache, { ...target, template }, stage, guard);
  return requests.ok && hasEnvDigests(requests.value)
    ? problem('The new `env` values are not in the saved state, and there is no canary to copy them from.')
    : requests;
};
