// The API requests that each stage of a Deployment's rollout needs.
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

const missing = (ref: ObjectRef): Requests => problem(`${refText(ref)} does not exist.`);

/** Of the canary's Service; null: the user's own canary Deployment is gone. */
const selectorFor = (
  cache: ObjectCache,
  target: Target,
  stable: KubeObject,
): Readonly<Record<string, string>> | null => {
  if (target.pair === null) return canaryServiceSelector(stable, target.relabel);
  const pair = deploymentIn(cache, target, 'canary');
  return pair === null ? null : pairServiceSelector(pair, target.relabel);
};

/**
 * The watchdog pointed the canary Service at stable's pods. Continuing like that would analyse stable as the canary.
 */
const pointBack = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = serviceRef(target, target.canaryService);
  const [own, stable] = [objectIn(cache, ref), objectIn(cache, serviceRef(target, target.service))];
  if (own === null || stable === null || canonical(serviceSelector(own)) !== canonical(serviceSelector(stable)))
    return ok([]);
  const selector = selectorFor(cache, target, stable);
  return selector === null || (observeArm(cache, target, 'canary')?.ready ?? 0) === 0
    ? problem(`${refText(ref)} points to stable, and cannot be switched back because the canary has no ready pod.`)
    : ok([guarded(own, ref, guard, [addAt('/spec/selector', selector)])]);
};

const planService = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  if (target.service === null || target.canaryService === null) return ok([]);
  const ref = serviceRef(target, target.canaryService);
  const existing = objectIn(cache, ref);
  if (existing !== null) {
    if (existing.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is still being deleted.`);
    return isHeld(existing, guard) ? ok([]) : notOurs(ref);
  }
  const stableRef = serviceRef(target, target.service);
  const stable = objectIn(cache, stableRef);
  if (stable === null) return missing(stableRef);
  if (serviceSelector(stable) === null) return problem(`${refText(stableRef)} no longer selects any pods.`);
  const selector = selectorFor(cache, target, stable);
  if (selector === null) return missing(deploymentRef(target, 'canary'));
  return ok([createCanaryService(stable, { name: target.canaryService, selector }, target, guard)]);
};

const growCanary = (canary: Deployment, ref: ObjectRef, replicas: number, guard: Guard): Requests => {
  if (canary.object.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is being deleted.`);
  if (!isHeld(canary.object, guard)) return notOurs(ref);
  if (canary.replicas >= replicas) return ok([]);
  return ok([guarded(canary.object, ref, guard, setReplicas(canary, replicas))]);
};

/** Its own autoscaler first: it would scale the canary back down to its minimum. */
const planCanary = (cache: ObjectCache, target: Target, replicas: number, guard: Guard): Requests => {
  const sized = planSize(cache, target, replicas, guard);
  if (!sized.ok) return sized;
  const pointed = pointBack(cache, target, guard);
  return pointed.ok
    ? ok([...raiseCanaryMinimum(cache, target, replicas, guard), ...sized.value, ...pointed.value])
    : pointed;
};

const planSize = (cache: ObjectCache, target: Target, replicas: number, guard: Guard): Requests => {
  if (target.pair !== null) return adoptPair(cache, target, target.pair, replicas, guard);
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (canary !== null) return growCanary(canary, ref, replicas, guard);
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return missing(deploymentRef(target, 'stable'));
  return ok([createCanaryDeployment(stable, target, replicas, guard)]);
};

const planUpdate = (cache: ObjectCache, target: Target, guard: Guard): Requests => {
  const ref = deploymentRef(target, 'stable');
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return missing(ref);
  if (target.template === null) return planImages(stable, ref, target, guard);
  if (isNewVersion(stable, target)) return ok([]);
  const operations = [testOf('/spec/template', toJson(stable.template)), addAt('/spec/template', target.template)];
  return ok([guarded(stable.object, ref, guard, operations)]);
};

type Revert = Extract<WorkloadStage, { kind: 'revert-stable' }>;

const hasHash = (replicaSet: KubeObject, hash: string): boolean =>
  [templateHash, restartlessHash].some((hashOf) => hashOf(templateOf(replicaSet)) === hash);

/** The old version, in the form in which the new one was released; null when its ReplicaSet is gone. */
const oldVersion = (
  cache: ObjectCache,
  target: Target,
  { images, template }: Revert,
): { readonly images: readonly ContainerImage[]; readonly template: Json | null } | null => {
  if (target.template === null) {
    const released = new Set(target.images.map(({ container }) => container));
    return { images: images.filter(({ container }) => released.has(container)), template: null };
  }
  const replicaSet = replicaSetsIn(cache, target, 'stable').find((one) => hasHash(one, template));
  return replicaSet === undefined ? null : { images, template: toJson(templateOf(replicaSet)) };
};

/** Only a stable that has the new version is written: a hotfix stays. */
const planRevert = (
  cache: ObjectCache,
  target: Target,
  stage: Extract<WorkloadStage, { kind: 'revert-stable' }>,
  guard: Guard,
): Requests => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return missing(deploymentRef(target, 'stable'));
  if (!isNewVersion(stable, target)) return ok([]);
  const old = oldVersion(cache, target, stage);
  return old === null
    ? problem(
        "The old version's ReplicaSet no longer exists. Deploy the old version or a fix to stable, then run `command: abort` again.",
      )
    : planUpdate(cache, { ...target, ...old }, guard);
};

/** What keeps the Deployment controller, or our guarded patch, from rolling out the new version. */
export const cannotUpdate = (cache: ObjectCache, target: Target, { holder }: Guard): string | null => {
  const name = refText(deploymentRef(target, 'stable'));
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null || stable.object.metadata.deletionTimestamp !== undefined) return `${name} was deleted`;
  if (stable.paused) return `${name} is paused`;
  return markOn(stable.object, holder) === null
    ? `${name} was replaced, or this rollout's labels were removed from it`
    : null;
};

const planImages = (stable: Deployment, ref: ObjectRef, target: Target, guard: Guard): Requests => {
  const changes = target.images.map((wanted) => ({
    wanted,
    found: stable.containers.find(({ name }) => name === wanted.container),
  }));
  const lost = changes.find(({ found }) => found === undefined);
  if (lost !== undefined) return problem(`${refText(ref)} no longer has a container "${lost.wanted.container}".`);
  const operations = changes.flatMap(({ wanted, found }) =>
    found === undefined || isSameImage(found.image, wanted.image) ? [] : setImage(found, wanted.image),
  );
  return ok(operations.length === 0 ? [] : [guarded(stable.object, ref, guard, operations)]);
};

const planStage = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  switch (stage.kind) {
    case 'canary-service':
      return planService(cache, target, guard);
    case 'canary':
      return planCanary(cache, target, stage.replicas, guard);
    case 'update-stable':
      return planUpdate(cache, target, guard);
    case 'revert-stable':
      return planRevert(cache, target, stage, guard);
    case 'remove-canary':
      // Its pods have no users any more, and what is left of their grace period is the cluster's to wait for. Only what was
      // made for them, such as a NetworkPolicy, has to outlive them; a Service does not.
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

/** Requests that bring the stage about, from this read; [] when it is so, or under way. Only objects with our mark are changed or removed. */
export const plan = (cache: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Requests => {
  if (!hasEnvDigests(target.template)) return planStage(cache, target, stage, guard);
  // The rollout was resumed from its saved state, and the running Deployments have the values.
  const running = (['canary', 'stable'] as const).map((arm) => deploymentIn(cache, target, arm)?.template ?? {});
  const template = toJson(withEnvValues(fieldsOf(target.template), running));
  const planned = planStage(cache, { ...target, template }, stage, guard);
  return planned.ok && hasEnvDigests(planned.value)
    ? problem('The new `env` values are not in the saved state, and there is no canary to copy them from.')
    : planned;
};
