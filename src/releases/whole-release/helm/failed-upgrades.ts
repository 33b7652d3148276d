// Helm compares an upgrade with the last revision that was deployed (`prepareUpgrade` in pkg/action/upgrade.go). So it
// never removes what only a failed upgrade has added since.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { ok } from '../../../base/util/units.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { isSameKubeObject } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import type { HelmClient } from './client.ts';

export const readFailedUpgradeObjects = async (
  wholeRelease: WholeRelease,
  helm: HelmClient,
  revisions: readonly number[],
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const objects: KubeObject[] = [];
  for (const number of revisions) {
    const revision = await wholeRelease.readRevision(helm, number);
    if (!revision.ok) return revision;
    objects.push(...revision.value.objects);
  }
  return ok(objects);
};

/** Returns the upgraded object without the fields that only the manifests of failed upgrades have. */
export const withoutFailedUpgradeFields = (
  failedObjects: readonly KubeObject[],
  desired: KubeObject,
  upgraded: KubeObject,
): KubeObject => {
  let object = upgraded;
  for (const failed of failedObjects)
    if (isSameKubeObject(upgraded.metadata.namespace ?? '', failed, desired))
      object = simulateHelmUpgrade(failed, desired, object);
  return object;
};
