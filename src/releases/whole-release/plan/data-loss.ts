// Rejects a release that would delete a PersistentVolumeClaim or other data, unless `allow` names that deletion. No
// rollback brings the data back.

import { downgradeAllowedErrors, toDeletionAllowEntry } from '../../../base/findings/allow.ts';
import { collectFindings, hasErrors, type ReportFinding } from '../../../base/findings/finding.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import {
  HELM_RESOURCE_POLICY_ANNOTATION,
  hasKeepResourcePolicy,
  isDataHoldingKind,
  isStatefulSetThatDeletesItsPvcs,
  listClaimsDeletedByScaleDown,
  listStatefulSetClaims,
} from '../objects/retention.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { formatKubectlCommands } from '../tasks/early-objects.ts';
import type { LiveObject } from '../tasks/keep.ts';
import { describeDataLostWithObject, VOLUME_CLAIM } from '../tasks/owned-claims.ts';
import { formatObjectName, isSameKubeObject, type PlannedObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { aboutSkippedAction } from './rollback.ts';

/**
 * Checks the objects that `helm upgrade` would delete, and returns those with data that `allow` names. It rejects the
 * release at once, because the RBAC check would otherwise ask for the permission to delete them.
 */
export const checkUpgradeKeepsData = async (
  { wholeRelease, spec }: PlanningContext,
  deletedObjects: readonly LiveObject[],
  report: ReportFinding,
): Promise<ResultOrFindings<readonly ObjectRef[]>> => {
  const losses = await mapConcurrently(deletedObjects, async ({ ref, live }) => ({
    ref,
    loss: await describeDataLostWithObject(wholeRelease.cluster, live),
  }));
  const dataLosses = losses.filter(({ loss }) => loss !== null);
  const errors = collectFindings((reportError) => {
    for (const { ref, loss } of dataLosses)
      reportError('release-deletes-data', {
        where: formatObjectName(ref),
        message: `The chart no longer has ${formatObjectName(ref)}. \`helm upgrade\` would delete it, and ${loss}`,
        advice: 'To keep it, put it back in the chart, or run:',
        snippet: formatKubectlCommands('annotate', [ref], `${HELM_RESOURCE_POLICY_ANNOTATION}=keep`),
        allow: toDeletionAllowEntry(ref),
      });
  });
  const findings = downgradeAllowedErrors(errors, spec.clusterOptions.allow);
  if (hasErrors(findings)) return problem(findings);
  for (const { rule, ...details } of findings) report(rule, details);
  return ok(dataLosses.map(({ ref }) => ref));
};

const toClaimRef = ({ namespace }: ObjectRef, name: string): ObjectRef =>
  createObjectRef(VOLUME_CLAIM, namespace, name);

/** Lists the claims that Kubernetes deletes because the release removes pods from a StatefulSet. */
export const listClaimsLostByWrite = ({ ref, live, afterRelease }: PlannedObject): readonly ObjectRef[] =>
  live === null ? [] : listClaimsDeletedByScaleDown(live, afterRelease).map((name) => toClaimRef(ref, name));

/**
 * Lists the existing data that Helm deletes if it undoes this write itself, as it does with `--atomic`. A temporary
 * `keep` policy helps in none of these cases.
 */
const listDataLostByHelmUndo = async (
  { wholeRelease, namespace, signal }: PlanningContext,
  { chart, replacedObjects = [] }: DesiredRelease,
  { ref, live, desired, afterRelease }: PlannedObject,
): Promise<readonly ObjectRef[]> => {
  if (hasKeepResourcePolicy(desired) && (live === null || chart?.isInstall)) return [];
  if (live === null) {
    // A new StatefulSet takes over the claims that have its pods' names, and Helm deletes what it has created.
    const names = isStatefulSetThatDeletesItsPvcs(desired) ? listStatefulSetClaims(desired) : [];
    const claims = names.map((name) => toClaimRef(ref, name));
    const reads = await mapConcurrently(claims, (claim) => wholeRelease.cluster.read(claim, signal));
    return claims.filter((_, index) => reads[index]?.kind !== 'missing');
  }
  // Helm uninstalls a first install. It then reads the `keep` policy from the chart, and not from the cluster
  // (`filterManifestsToKeep` in Helm's pkg/action/resource_policy.go).
  if (chart?.isInstall) return isDataHoldingKind(live) || isStatefulSetThatDeletesItsPvcs(live) ? [ref] : [];
  // The earlier revision may have fewer pods than a StatefulSet that was scaled by hand.
  const earlier = replacedObjects.find((object) => isSameKubeObject(namespace, object, live));
  if (earlier === undefined || live.kind !== 'StatefulSet') return [];
  const undone = simulateHelmUpgrade(desired, earlier, afterRelease);
  const lostAnyway = listClaimsDeletedByScaleDown(live, afterRelease);
  return listClaimsDeletedByScaleDown(live, undone)
    .filter((name) => !lostAnyway.includes(name))
    .map((name) => toClaimRef(ref, name));
};

/** Checks the writes that lose data although the release deletes no object itself. */
export const checkWritesKeepData = async (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  items: readonly PlannedObject[],
  report: ReportFinding,
): Promise<void> => {
  const { helm, chart } = desiredRelease;
  const client = planning.wholeRelease.getHelmClient(planning.namespace);
  const mayHelmUndo = chart !== undefined && client?.ok && client.value.command.hasFlag(...ROLLBACK_ON_FAILURE_FLAGS);
  const reportLoss = (ref: ObjectRef, message: string, advice: string): void =>
    report('release-deletes-data', { where: formatObjectName(ref), message, advice, allow: toDeletionAllowEntry(ref) });
  for (const item of items) {
    const name = formatObjectName(item.ref);
    for (const claim of listClaimsLostByWrite(item))
      reportLoss(
        claim,
        `The release removes a pod from ${name}, which would delete ${formatObjectName(claim)}`,
        'To keep the claim, set `persistentVolumeClaimRetentionPolicy.whenScaled` to `Retain`',
      );
    for (const lost of mayHelmUndo ? await listDataLostByHelmUndo(planning, desiredRelease, item) : [])
      reportLoss(
        lost,
        `If the release fails, Helm undoes it, which would delete ${formatObjectName(lost)} with its data`,
        'To keep it, leave out `--atomic` or `--rollback-on-failure` for this release',
      );
    if (helm?.rollbackTo !== undefined && item.live === null && item.ref.kind === VOLUME_CLAIM.kind)
      report('rollback-incomplete', {
        ...aboutSkippedAction(`restore the data of the deleted ${name}. Helm creates it empty`),
        advice: 'Restore the data from a backup',
      });
  }
};
