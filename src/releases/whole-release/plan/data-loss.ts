// Rejects a release that would delete a PersistentVolumeClaim or other data, unless `allow` names that deletion. No
// rollback brings the data back.

import { downgradeAllowedErrors, toDeletionAllowEntry } from '../../../base/findings/allow.ts';
import { collectFindings, hasErrors, type ReportFinding } from '../../../base/findings/finding.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { getReplicaCount } from '../objects/replicas.ts';
import {
  HELM_RESOURCE_POLICY_ANNOTATION,
  hasKeepResourcePolicy,
  isDataHoldingKind,
  isStatefulSetThatDeletesItsPvcs,
  listClaimsDeletedByScaleDown,
} from '../objects/retention.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { formatKubectlCommands } from '../tasks/early-objects.ts';
import type { LiveObject } from '../tasks/keep.ts';
import { describeDataLostWithObject, VOLUME_CLAIM } from '../tasks/owned-claims.ts';
import { formatObjectName, type PlannedObject } from './compare.ts';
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

const checkScaleDownKeepsClaims = ({ ref, live, afterRelease }: PlannedObject, report: ReportFinding): void => {
  if (live === null) return;
  const change = `from ${getReplicaCount(live)} to ${getReplicaCount(afterRelease)} replicas`;
  for (const name of listClaimsDeletedByScaleDown(live, afterRelease))
    report('release-deletes-data', {
      where: `${VOLUME_CLAIM.kind} ${name}`,
      message: `The release changes ${formatObjectName(ref)} ${change}, which would delete ${VOLUME_CLAIM.kind} ${name}`,
      advice: 'To keep the claim, set `persistentVolumeClaimRetentionPolicy.whenScaled` to `Retain`',
      allow: toDeletionAllowEntry({ kind: VOLUME_CLAIM.kind, name }),
    });
};

/**
 * With `--atomic`, Helm uninstalls a first install that fails. It then reads the `keep` policy from the chart and not
 * from the cluster, so no temporary policy helps (`filterManifestsToKeep` in Helm's pkg/action/resource_policy.go).
 */
const checkFailedInstallKeepsData = ({ ref, live, desired }: PlannedObject, report: ReportFinding): void => {
  if (live === null || hasKeepResourcePolicy(desired)) return;
  if (!isDataHoldingKind(live) && !isStatefulSetThatDeletesItsPvcs(live)) return;
  report('release-deletes-data', {
    where: formatObjectName(ref),
    message: `This first install adopts ${formatObjectName(ref)}. If it fails, Helm would uninstall the release, and delete that object with its data`,
    advice: 'To keep it, leave out `--atomic` or `--rollback-on-failure` for this install',
    allow: toDeletionAllowEntry(ref),
  });
};

/** Checks the writes that lose data although the release deletes no object itself. */
export const checkWritesKeepData = (
  { wholeRelease, namespace }: PlanningContext,
  { helm, chart }: DesiredRelease,
  items: readonly PlannedObject[],
  report: ReportFinding,
): void => {
  const client = wholeRelease.getHelmClient(namespace);
  const uninstallsOnFailure =
    chart?.isInstall && client?.ok && client.value.command.hasFlag(...ROLLBACK_ON_FAILURE_FLAGS);
  for (const item of items) {
    checkScaleDownKeepsClaims(item, report);
    if (uninstallsOnFailure) checkFailedInstallKeepsData(item, report);
    if (helm?.rollbackTo !== undefined && item.live === null && item.ref.kind === VOLUME_CLAIM.kind)
      report('rollback-incomplete', {
        ...aboutSkippedAction(`restore the data of the deleted ${formatObjectName(item.ref)}. Helm creates it empty`),
        advice: 'Restore the data from a backup',
      });
  }
};
