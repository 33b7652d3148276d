// Decides which of the Deployments in `deployment` get a canary.

import { DEPLOYMENT, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { workloadReadsConfig } from '../../../base/kube/workloads.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import { computePodTemplateDigest, readRecordToUndo } from '../objects/record.ts';
import type { PlannedObject } from './compare.ts';
import { hasStaleConfig } from './other-deployments.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import type { NamedDeployment, PlannedCanary } from './release-plan.ts';

export const findNamedDeployments = (
  { spec, namespace, deployments }: PlanningContext,
  items: readonly PlannedObject[],
): readonly NamedDeployment[] =>
  listNamedDeployments(spec).map((name) => {
    const ref = createObjectRef(DEPLOYMENT, namespace, name);
    const live = deployments.find(({ metadata }) => metadata.name === name) ?? null;
    return { ref, live, plannedObject: items.find((item) => toCacheKey(item.ref) === toCacheKey(ref)) };
  });

/** True if a rollback undoes a release in which this Deployment was named together with stable. */
export const isRolledBackWithStable = ({ spec, stable }: PlanningContext, live: KubeObject | null): boolean => {
  const digest = readRecordToUndo(live)?.digest;
  return spec.command === 'rollback' && digest !== undefined && digest === readRecordToUndo(stable)?.digest;
};

/** An `image` input is assumed to be new until the pre-flight checks have compared it. */
const hasNewPodVersion = ({ via, undoneDigest }: DesiredRelease, { plannedObject }: NamedDeployment): boolean => {
  if (plannedObject === undefined) return via === 'followers' && undoneDigest === undefined;
  return computePodTemplateDigest(plannedObject.live) !== computePodTemplateDigest(plannedObject.afterRelease);
};

/** Returns null if the Deployment is new or is removed, or if its pods stay as they are. */
export const planCanary = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  deployment: NamedDeployment,
  changedConfig: readonly ObjectRef[],
): PlannedCanary | null => {
  const { ref, live, plannedObject } = deployment;
  if (live === null || (plannedObject === undefined && desiredRelease.via === 'helm')) return null;
  const stableAfterRelease = plannedObject?.afterRelease ?? null;
  if (hasNewPodVersion(desiredRelease, deployment))
    return { ref, stable: live, stableAfterRelease, restartsStable: false };
  if (stableAfterRelease === null) return null;
  const hasNewConfig =
    changedConfig.some((config) => workloadReadsConfig(stableAfterRelease, config)) || hasStaleConfig(planning, live);
  return hasNewConfig ? { ref, stable: live, stableAfterRelease, restartsStable: true } : null;
};
