// A StatefulSet may be scaled up after the plan. With `whenScaled: Delete`, the size in the release's files would then
// delete the claims of its new pods, so it keeps its size instead.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { listClaimsDeletedByScaleDown } from '../objects/retention.ts';
import { VOLUME_CLAIM } from './owned-claims.ts';
import type { TaskContext } from './task.ts';

/** True if the update would delete a claim that `allow` did not name. */
export const isUnplannedScaleDown = ({ plan }: TaskContext, live: KubeObject, updated: KubeObject): boolean => {
  const allowedNames = (plan.allowedDeletions ?? [])
    .filter(({ kind, namespace }) => kind === VOLUME_CLAIM.kind && namespace === live.metadata.namespace)
    .map(({ name }) => name);
  return listClaimsDeletedByScaleDown(live, updated).some((name) => !allowedNames.includes(name));
};

export const describeKeptSize = (name: string): string =>
  `StatefulSet ${name} was scaled during the release, and keeps that size, because scaling it down would delete volume claims. Update \`replicas\` in your files`;
