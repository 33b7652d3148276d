// Collects one cluster's snapshot for the status page.

import { formatReportTargetName } from '../../../adapters/github/report-target.ts';
import { type Deployment, isDeploymentRolledOut, parseDeployment } from '../../../base/kube/deployment.ts';
import type { RolloutEntry, RunOutcome } from '../../../base/model/outcome.ts';
import { REASONS } from '../../../base/model/reason.ts';
import type { ControlSpec } from '../../../base/model/spec.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getClusterReleaseStatus, toReportSubject } from '../../../report/clusters.ts';
import { toPlainText } from '../../../report/inline.ts';
import {
  describeRolloutPhase,
  formatStepCell,
  formatVersionChangeCell,
  isRolloutOrphaned,
} from '../../../report/overview.ts';
import type { OpenRolloutSummary, StatusPageHistory, StatusPageSnapshot } from '../../../report/page/snapshot.ts';
import { getOutcomeReason } from '../../../report/result.ts';
import { getNewVersionShare } from '../../../report/subject.ts';
import { formatShortImageVersion } from '../../../report/versions.ts';
import { createStableWorkloadFinder } from '../records/find-stable.ts';

export interface SnapshotSource {
  /** The cluster connection, or null if the cluster was not reached. */
  readonly cluster: Cluster | null;
  readonly clusterName: string;
  readonly spec: Pick<ControlSpec, 'namespace' | 'deployment'>;
  readonly now: Ms;
}

type DeploymentRef = Pick<OpenRolloutSummary, 'namespace' | 'deployment'>;

const toOpenRolloutRow = (entry: RolloutEntry, now: Ms): OpenRolloutSummary => {
  const { namespace, deployment, rollout, runUrl } = entry;
  const isOrphaned = rollout !== null && isRolloutOrphaned(entry);
  const share = rollout === null ? null : getNewVersionShare(rollout);
  return {
    namespace,
    deployment,
    standing: (rollout === null || isOrphaned ? null : getClusterReleaseStatus(toReportSubject(rollout))) ?? 'halted',
    text: `${isOrphaned ? 'orphaned; last status: ' : ''}${toPlainText(describeRolloutPhase(entry, now))}`,
    runUrl,
    versions: toPlainText(formatVersionChangeCell(rollout)),
    percent: share === null ? null : share / 100,
    step: toPlainText(formatStepCell(rollout)),
    savedAt: rollout?.effects.savedAt ?? null,
  };
};

const describeStablePodState = (stable: Deployment): string => {
  if (stable.replicas === 0) return ' (no pods)';
  // Stable has no update strategy if it is a ReplicaSet instead of a Deployment. A ReplicaSet has no pods of another
  // version, so its ready count alone shows whether it is rolled out.
  const isFullyRolledOut =
    Object.keys(stable.strategy).length === 0 ? stable.status.ready >= stable.replicas : isDeploymentRolledOut(stable);
  return isFullyRolledOut ? '' : ' (not fully rolled out)';
};

const CLUSTER_READ_TIMEOUT_MS = 60_000;

const readStableVersions = async (
  cluster: Cluster,
  names: readonly DeploymentRef[],
): Promise<StatusPageSnapshot['stable']> => {
  const findStable = createStableWorkloadFinder(cluster, AbortSignal.timeout(CLUSTER_READ_TIMEOUT_MS));
  const uniqueRefs = [...new Map(names.map((ref) => [formatReportTargetName(ref), ref])).values()];
  const versions = await mapConcurrently(uniqueRefs, async ({ namespace, deployment }) => {
    const result = await findStable(namespace, deployment);
    if (result.kind === 'missing') return null;
    if (result.kind !== 'ok') return { namespace, deployment, version: null };
    const stable = parseDeployment(result.value);
    const tags = stable.containers
      .filter(({ podSpecField }) => podSpecField === 'containers')
      .map(({ image }) => formatShortImageVersion(image));
    return { namespace, deployment, version: `${tags.join(', ')}${describeStablePodState(stable)}` };
  });
  return versions.filter((version) => version !== null);
};

/**
 * Collects the open rollouts that `status` found in this cluster, and stable's version for each Deployment on the
 * status page.
 */
export const collectClusterSnapshot = async (
  { cluster, clusterName, spec, now }: SnapshotSource,
  outcome: RunOutcome,
  { history, openElsewhere }: { readonly history: StatusPageHistory; readonly openElsewhere: readonly DeploymentRef[] },
): Promise<StatusPageSnapshot> => {
  const namespace = spec.namespace ?? cluster?.defaultNamespace ?? 'default';
  const scope =
    namespace === '*' ? 'all namespaces' : [namespace, spec.deployment].filter((part) => part !== null).join('/');
  const base = { schemaVersion: 1, cluster: clusterName, scope, at: now, history } as const;
  // The generic text for the reason code is used, because the actual error includes the API server's address and the
  // status page may be public.
  if (outcome.kind !== 'accepted' || cluster === null)
    return {
      ...base,
      open: null,
      stable: [],
      problems: [`${clusterName} was not read. ${REASONS[getOutcomeReason(outcome).code]}`],
    };
  const open = outcome.rollouts.map((entry) => toOpenRolloutRow(entry, now));
  const isInScope = (ref: DeploymentRef): boolean =>
    ['*', ref.namespace].includes(namespace) && [null, ref.deployment].includes(spec.deployment);
  const stable = await readStableVersions(cluster, [...open, ...openElsewhere, ...history.rollouts].filter(isInScope));
  const unreadableMessage = `Some versions in ${clusterName} could not be read. Check that the ServiceAccount can \`get\` \`deployments\`.`;
  return { ...base, open, stable, problems: stable.some(({ version }) => version === null) ? [unreadableMessage] : [] };
};
