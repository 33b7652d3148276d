import { asKind } from '../../kube/objects/built-in.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { type KubeObject, type ObjectCache, refKey } from '../../kube/objects/objects.ts';
import { entriesOf } from '../../kube/objects/pods.ts';
import type { ContainerImage, Target } from '../../rollout/model/plan.ts';
import type { ArmStatus } from '../../rollout/model/rollout.ts';
import { textOf } from '../../util/shape.ts';
import type { Arm } from '../../util/units.ts';
import { deploymentIn, podsIn, podsWereRead, serviceOf, serviceRef, slicesIn } from './canary/arms.ts';
import { hasBase, podNameBases } from './pods.ts';
import { worstPod } from './read/pod-problem.ts';
import { livesOf } from './read/restarts.ts';
import { conditionMessage, type Deployment, isRolledOut, items, plain } from './read/shape.ts';
import { isNewVersion, restartlessHash, templateHash } from './read/template.ts';
import { imagesRun } from './running-images.ts';

interface Endpoint {
  /** One pod has an endpoint in a slice of each IP family. */
  readonly id: string;
  readonly pod: { readonly uid: string; readonly name: string };
}

/** Pods that have none of the Service's ports stand in a slice without any, and get nothing. */
const hasPorts = ({ ports }: KubeObject): boolean => ports === undefined || items(ports).length > 0;

const endpointsOf = (slices: readonly KubeObject[]): readonly Endpoint[] =>
  (slices.some(hasPorts) ? slices.filter(hasPorts) : slices)
    .flatMap((slice) => entriesOf(asKind('EndpointSlice', slice).endpoints))
    // Ready unless said otherwise, as the EndpointSlice API defines it.
    .filter(({ conditions }) => conditions?.ready !== false && conditions?.terminating !== true)
    .map(({ targetRef, addresses }) => {
      const { uid = '', name = '' } = targetRef ?? {};
      return { id: uid || (addresses?.[0] ?? ''), pod: { uid, name } };
    });

/**
 * Pods in the arm's EndpointSlices that take traffic; null without a Service, or when the slices were not read. Those of a
 * Service that was deleted stay until the collector comes, and lead nobody anywhere.
 */
const countEndpoints = (cache: ObjectCache, target: Target, arm: Arm): number | null => {
  const service = serviceOf(target, arm);
  if (service !== null && cache.objects.get(refKey(serviceRef(target, service))) === null) return 0;
  const slices = service === null ? null : slicesIn(cache, target, service);
  if (slices === null) return null;
  const all = endpointsOf(slices);
  const isShared = target.canaryService === null || (arm === 'stable' && target.subsets !== undefined);
  if (!isShared) return new Set(all.map(({ id }) => id)).size;
  const known = new Set(podsIn(cache, target, arm).map(({ metadata }) => metadata.uid ?? '-'));
  const others = new Set(
    podsIn(cache, target, arm === 'stable' ? 'canary' : 'stable').map(({ metadata }) => metadata.uid ?? '-'),
  );
  const bases = podNameBases(cache, target, arm);
  const own = all.filter(
    ({ pod }) => known.has(pod.uid) || (!others.has(pod.uid) && bases.some((base) => hasBase(pod.name, base))),
  );
  return new Set(own.map(({ id }) => id)).size;
};

/**
 * A pod that was taken from a Deployment that has no ready one left: a drain or a preemption is not the version's fault. The
 * condition is described at https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions
 */
const removedPod = ({ status, replicas }: Deployment, pods: readonly KubeObject[]): string | null => {
  if (status.ready > 0 || replicas === 0) return null;
  const disruptions = pods.map((pod) => ({ pod, condition: conditionOf(pod['status'], 'DisruptionTarget') }));
  const evicted = disruptions.find(({ condition }) => condition?.['status'] === 'True');
  return evicted === undefined
    ? null
    : plain(
        `pod ${evicted.pod.metadata.name} was evicted (${textOf(evicted.condition?.['reason']) ?? 'no reason given'})`,
      );
};

/** Why not all pods are there and ready, in words; null when all are, or nothing but their number is known. */
const problemOf = (deployment: Deployment, pods: readonly KubeObject[]): string | null => {
  const { status } = deployment;
  // Quota, admission, a missing service account: no pod was ever made, so no pod can tell.
  const failure = conditionMessage(status, 'ReplicaFailure', 'True');
  if (failure !== null) return plain(`pods cannot be created: ${failure}`);
  if (isRolledOut(deployment)) return null;
  const deadline = conditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  const worst = [removedPod(deployment, pods), worstPod(pods)].filter((text) => text !== null).join('; ');
  if (worst !== '') return worst;
  if (deadline !== null) return plain(deadline);
  const { deletionTimestamp } = deployment.object.metadata;
  return deletionTimestamp === undefined ? null : `Deployment ${deployment.name} is being deleted`;
};

const imagesOf = (deployment: Deployment): readonly ContainerImage[] =>
  deployment.containers.map(({ name, image }) => ({ container: name, image }));

/** The user's own canary Deployment with another version than the new one: its pods are not the canary's. */
const isOther = (deployment: Deployment, target: Target, arm: Arm): boolean =>
  arm === 'canary' && target.pair !== null && !isNewVersion(deployment, target);

/** One arm as it is now; null when its Deployment does not exist. `imageIds`, `lives` and the words about pods need the pods. */
export const observeArm = (cache: ObjectCache, target: Target, arm: Arm): ArmStatus | null => {
  const deployment = deploymentIn(cache, target, arm);
  if (deployment === null) return null;
  const [template, version] = [templateHash(deployment.template), restartlessHash(deployment.template)];
  return {
    uid: deployment.uid,
    replicas: deployment.replicas,
    // Not held back while the controller catches up with a new generation: scaling takes no ready pod away.
    ready: isOther(deployment, target, arm) ? 0 : deployment.status.ready,
    endpoints: countEndpoints(cache, target, arm),
    rolledOut: isRolledOut(deployment),
    template,
    ...(version !== template && { version }),
    ...(arm === 'stable' && isNewVersion(deployment, target) && { isReleased: true }),
    images: imagesOf(deployment),
    ...imagesRun(cache, target, arm),
    problem: problemOf(deployment, podsIn(cache, target, arm)),
    lives: podsWereRead(cache, target) ? livesOf(podsIn(cache, target, arm)) : null,
  };
};

export const observe = (cache: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>> => ({
  stable: observeArm(cache, target, 'stable'),
  canary: observeArm(cache, target, 'canary'),
});
