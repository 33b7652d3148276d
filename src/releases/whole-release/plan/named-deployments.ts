// Decides which of the Deployments in `deployment` get a canary.

import type { KubeObject, ObjectRef } from '../../../base/kube/objects/objects.ts';
import { createObjectRef, DEPLOYMENT, toCacheKey } from '../../../base/kube/objects/objects.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import { computePodTemplateDigest, readRecordToUndo } from '../objects/record.ts';
import { workloadReadsConfig } from '../objects/workloads.ts';
import type { NamedDeployment, PlannedCanary } from './application-plan.ts';
import type { PlannedObject } from './compare.ts';
import { hasStaleConfig } from './other-deployments.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

export const findNamedDeployments = (
  { spec, namespace, deployments }: PlanningContext,
  items: readonly PlannedObject[],
): readonly NamedDeployment[] =>
  listNamedDeployments(spec).map((name) => {
    const ref = createObjectRef(DEPLOYMENT, namespace, name);
    const live = deployments.find(({ metadata }) => metadata.name === name) ?? null;
    return { ref, live, item: items.find((item) => toCacheKey(item.ref) === toCacheKey(ref)) };
  });

/** True if a rollback undoes a release in which this Deployment was named together with stable. */
export const isRolledBackWithStable = ({ spec, stable }: PlanningContext, live: KubeObject | null): boolean => {
  const digest = readRecordToUndo(live)?.digest;
  return spec.command === 'rollback' && digest !== undefined && digest === readRecordToUndo(stable)?.digest;
};

/** An `image` input is assumed to be new until the pre-flight checks have compared it. */
const hasNewPodVersion = ({ via, undoes }: DesiredRelease, { item }: NamedDeployment): boolean => {
  if (item === undefined) return via === 'followers' && undoes === undefined;
  return computePodTemplateDigest(item.live) !== computePodTemplateDigest(item.next);
};

/** Returns null if the Deployment is new or is removed, or if its pods stay as they are. */
export const planCanary = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  deployment: NamedDeployment,
  changedConfig: readonly ObjectRef[],
): PlannedCanary | null => {
  const { ref, live, item } = deployment;
  if (live === null || (item === undefined && desiredRelease.via === 'helm')) return null;
  const next = item?.next ?? null;
  if (hasNewPodVersion(desiredRelease, deployment)) return { ref, stable: live, next, restartsStable: false };
  if (next === null) return null;
  const hasNewConfig =
    changedConfig.some((config) => workloadReadsConfig(next, config)) || hasStaleConfig(planning, live);
  return hasNewConfig ? { ref, stable: live, next, restartsStable: true } : null;
};
