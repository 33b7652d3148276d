// Recovers a Helm release that a killed process left in a pending status, in which Helm rejects every upgrade. The
// pending revision is marked as failed, which changes no other object. The usual fix, `helm rollback`, would delete the
// objects that exist only in that revision.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { hasJobEnded } from '../../../base/kube/job-outcome.ts';
import { getObjectAnnotation, JOB, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { FOLLOWER_KINDS, getWorkloadReadiness } from '../../../base/kube/workloads.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import type { Ms } from '../../../base/util/units.ts';
import { parseKubeObjects } from '../objects/documents.ts';
import { HELM_REVISION_ANNOTATION } from '../objects/record.ts';
import type { WholeRelease } from '../run/session.ts';
import { type HelmRevision, isRevisionPending } from './history.ts';
import { buildHelmStorageName, markRevisionFailed, readStoredHelmRevision, type StoredRevision } from './storage.ts';

export interface RevisionRef {
  readonly namespace: string;
  readonly releaseName: string;
  readonly revision: number;
}

export type RevisionRecovery =
  | { readonly kind: 'settled'; readonly revision: HelmRevision | null }
  | { readonly kind: 'waiting'; readonly why: string; readonly remainingMs: Ms }
  | { readonly kind: 'unreachable'; readonly why: string }
  /** The credentials cannot modify Helm's release storage. `advice` explains how to unblock the release manually. */
  | { readonly kind: 'blocked'; readonly advice: string };

/**
 * The time allowed for a Helm process to exit once it has no workload to wait for. Helm may outlive the process that
 * started it.
 */
const HELM_EXIT_GRACE_MS: Ms = 30_000;

/** True if a run of this action started the revision, or if Helm started it to roll back that run's failed upgrade. */
export const isOwnRevision = (stable: KubeObject | null, { number, status }: HelmRevision): boolean => {
  const startedRevision = Number(getObjectAnnotation(stable, HELM_REVISION_ANNOTATION));
  return startedRevision === number || (status === 'pending-rollback' && startedRevision === number - 1);
};

export const formatUnblockReleaseAdvice = ({ namespace, releaseName, revision }: RevisionRef, kind: string): string =>
  `If no Helm process is running, unblock the release with \`kubectl delete ${kind.toLowerCase()} ${buildHelmStorageName(releaseName, revision)} --namespace ${namespace}\`. That removes only the pending revision, and \`helm rollback\` would delete its new objects`;

/** Helm may still be running if a hook Job has not ended or, with `--wait`, if a workload is not ready. */
const hasUnfinishedWorkloads = async ({ cluster }: WholeRelease, storedRevision: StoredRevision): Promise<boolean> => {
  const objects = storedRevision.manifests
    .map((text) => parseKubeObjects('', text))
    .flatMap((parsed) => (parsed.ok ? parsed.value : []));
  for (const { kind, metadata } of objects) {
    const type = [JOB, ...FOLLOWER_KINDS].find((candidate) => candidate.kind === kind && kind !== 'CronJob');
    if (type === undefined || !metadata.name) continue;
    const live = await cluster.read(
      createObjectRef(type, metadata.namespace || storedRevision.ref.namespace, metadata.name),
      createApiTimeout(),
    );
    if (live.kind !== 'ok') continue;
    const isFinished = type === JOB ? hasJobEnded(live.value) : getWorkloadReadiness(live.value).kind === 'ready';
    if (!isFinished) return true;
  }
  return false;
};

/** Returns for how much longer Helm may be running at most, or 0 if it must have exited. */
const estimateRemainingHelmMs = async (
  wholeRelease: WholeRelease,
  storedRevision: StoredRevision,
  timeoutMs: Ms,
): Promise<Ms> => {
  const { clock, pendingRevisions } = wholeRelease;
  const now = clock.now();
  const watch = pendingRevisions.get(storedRevision.ref.name) ?? { firstSeenAt: now, lastBusyAt: now };
  const lastBusyAt = (await hasUnfinishedWorkloads(wholeRelease, storedRevision)) ? now : watch.lastBusyAt;
  pendingRevisions.set(storedRevision.ref.name, { ...watch, lastBusyAt });
  if (now - lastBusyAt >= HELM_EXIT_GRACE_MS) return 0;
  const startedAt = Math.min(watch.firstSeenAt, storedRevision.startedAt || watch.firstSeenAt);
  return Math.max(0, Math.max(watch.firstSeenAt, startedAt + timeoutMs) + HELM_EXIT_GRACE_MS - now);
};

const toHelmRevisionRecoveryFailure = (
  revisionRef: RevisionRef,
  storage: string,
  { kind, message }: CallProblem,
): RevisionRecovery => {
  if (kind !== 'forbidden' && kind !== 'invalid') return { kind: 'unreachable', why: message };
  const state = `Revision ${revisionRef.revision} of the Helm release ${revisionRef.releaseName} may be pending, and these credentials cannot change it`;
  return { kind: 'blocked', advice: `${state}. ${formatUnblockReleaseAdvice(revisionRef, storage)}` };
};

interface RecoveryOptions {
  /** The value of Helm's `--timeout` flag. */
  readonly timeoutMs: Ms;
  readonly log: (text: string) => void;
}

/**
 * Marks a pending Helm revision as failed once Helm can no longer be running. Call it with the lock held, and repeat
 * while it returns `waiting`. A revision that the action did not start is left alone.
 */
export const recoverPendingRevision = async (
  wholeRelease: WholeRelease,
  revisionRef: RevisionRef,
  isStartedByAction: (revision: HelmRevision) => boolean,
  { timeoutMs, log }: RecoveryOptions,
): Promise<RevisionRecovery> => {
  const { cluster } = wholeRelease;
  const storedRevision = await readStoredHelmRevision(cluster, revisionRef, createApiTimeout());
  if (storedRevision.kind === 'missing') return { kind: 'settled', revision: null };
  if (storedRevision.kind !== 'ok') return toHelmRevisionRecoveryFailure(revisionRef, 'Secret', storedRevision);
  if (!isRevisionPending(storedRevision.value) || !isStartedByAction(storedRevision.value))
    return { kind: 'settled', revision: storedRevision.value };
  const name = `revision ${revisionRef.revision} of the Helm release ${revisionRef.releaseName}`;
  const waitingResult: RevisionRecovery = {
    kind: 'waiting',
    why: `${name}, which is in ${storedRevision.value.status}`,
    remainingMs: await estimateRemainingHelmMs(wholeRelease, storedRevision.value, timeoutMs),
  };
  if (waitingResult.remainingMs > 0) return waitingResult;

  const request = markRevisionFailed(storedRevision.value, revisionRef.releaseName);
  const markResult = await cluster.send(request, { dryRun: false, signal: createApiTimeout() });
  if (markResult.kind === 'conflict') return waitingResult;
  if (markResult.kind !== 'ok')
    return toHelmRevisionRecoveryFailure(revisionRef, storedRevision.value.ref.kind, markResult);
  log(
    `An interrupted run left ${name} in ${storedRevision.value.status}. Marked it as failed, so that Helm accepts the next upgrade`,
  );
  return { kind: 'settled', revision: { ...storedRevision.value, status: 'failed' } };
};

/**
 * Marks the action's own Helm revision as failed if a killed run left it pending. An annotation on stable holds its
 * number. The rollback revision that `--atomic` may have started after it is handled in the same way.
 */
export const recoverOwnPendingRevision = async (
  wholeRelease: WholeRelease,
  revisionRef: Omit<RevisionRef, 'revision'>,
  stable: KubeObject | null,
  options: RecoveryOptions,
): Promise<RevisionRecovery> => {
  const revision = Number(getObjectAnnotation(stable, HELM_REVISION_ANNOTATION));
  const isStartedByAction = (candidate: HelmRevision): boolean => isOwnRevision(stable, candidate);
  const upgradeRecovery = await recoverPendingRevision(
    wholeRelease,
    { ...revisionRef, revision },
    isStartedByAction,
    options,
  );
  if (upgradeRecovery.kind !== 'settled' || upgradeRecovery.revision === null || upgradeRecovery.revision.wasLive)
    return upgradeRecovery;
  const rollbackRecovery = await recoverPendingRevision(
    wholeRelease,
    { ...revisionRef, revision: revision + 1 },
    isStartedByAction,
    options,
  );
  return rollbackRecovery.kind === 'settled' ? upgradeRecovery : rollbackRecovery;
};
