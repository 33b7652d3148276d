// Helm cannot even render an upgrade while the release has a pending revision, so that revision is recovered before
// anything else.

import { createApiTimeout, sleepUncancelled } from '../../base/calls/retry.ts';
import { DEPLOYMENT } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { listNamedDeployments } from '../../base/model/group.ts';
import { type JobResult, type ReleaseSubject, toJobResult } from '../../base/model/outcome.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { type JobDependencies, loadReleaseState, releaseLock, renewLeaseUntilAborted } from '../../core/rollout/run.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import {
  type HelmClient,
  type HelmRevision,
  isOwnRevision,
  isRevisionPending,
  type RevisionRecovery,
  recoverPendingRevision,
} from '../whole-release/helm.ts';
import { buildPendingRevisionFinding } from '../whole-release/plan.ts';
import type { WholeRelease } from '../whole-release/run.ts';
import { buildLockHeldRejection } from './recovery.ts';
import { listOtherDeployments, type TurnInput, waitForRelatedRollouts } from './turns.ts';

interface PendingReleaseInput extends JobDependencies, Pick<TurnInput, 'openStateStore'> {
  readonly spec: Spec;
  readonly store: StateStore;
  readonly files: WholeRelease;
}

type NamespacedSubject = ReleaseSubject & { readonly namespace: string };

const POLL_INTERVAL_MS: Ms = 2_000;
const LOCK_ACQUIRE_TIMEOUT_MS: Ms = 120_000;

const isPendingHelmRevisionFromThisTool = async (
  { cluster, store, spec }: PendingReleaseInput,
  namespace: string,
  pendingRevision: HelmRevision,
): Promise<boolean> => {
  // The killed run may have released this Deployment together with another, which then has the annotation.
  const { state } = await loadReleaseState(store);
  const group =
    state.kind === 'open' && state.saved.kind === 'rollout' ? state.saved.rollout.plan.target.groupDeployments : [];
  for (const name of new Set([...listNamedDeployments(spec), ...(group ?? [])])) {
    const stable = await cluster.read(createObjectRef(DEPLOYMENT, namespace, name), createApiTimeout());
    if (isOwnRevision(stable.kind === 'ok' ? stable.value : null, pendingRevision)) return true;
  }
  // The action recognises its own pending Helm revision by an annotation on the Deployment. A first install has no
  // Deployment to annotate, so its only trace is the lock that it left behind.
  return pendingRevision.number === 1 && state.kind === 'none' && state.lock !== null;
};

/** The caller must hold the rollout lock while it waits for the pending Helm revision to be recovered. */
const waitForHelmRevisionRecovery = async (
  input: PendingReleaseInput,
  helm: HelmClient,
  namespace: string,
  pendingRevision: HelmRevision,
): Promise<RevisionRecovery> => {
  const { files, clock, cancelSignal } = input;
  const { releaseName, timeoutMs } = helm.command;
  const logInfo = (text: string): void => input.log({ at: clock.now(), group: 'Application', level: 'info', text });
  const tryRecoverRevision = (): Promise<RevisionRecovery> =>
    recoverPendingRevision(files, { namespace, releaseName, revision: pendingRevision.number }, () => true, {
      timeoutMs,
      log: logInfo,
    });
  let recovery = await tryRecoverRevision();
  if (recovery.kind === 'waiting')
    logInfo(
      `Waiting for ${recovery.why} (up to ${formatDuration(recovery.remainingMs)}). The Helm of an interrupted run may still be running`,
    );
  while (recovery.kind === 'waiting' && !cancelSignal.aborted) {
    await sleepUncancelled(clock, POLL_INTERVAL_MS);
    recovery = await tryRecoverRevision();
  }
  return recovery;
};

/** Returns null once the Helm release has no pending revision, and otherwise the rejection that ends this run. */
export const recoverPendingHelmRelease = async (
  input: PendingReleaseInput,
  helm: HelmClient,
  subject: NamespacedSubject,
): Promise<JobResult | null> => {
  const { files, cluster, clock, spec } = input;
  const { namespace } = subject;
  const lockUntil = clock.now() + spec.lockWaitMs;
  let handledRevisionNumber = 0;
  for (;;) {
    const history = await helm.readHistory();
    const latestRevision = history.ok ? history.value.at(-1) : undefined;
    if (latestRevision === undefined || !isRevisionPending(latestRevision)) return null;
    const rejectedResult = toJobResult(
      rejectWithFindings([buildPendingRevisionFinding(helm, namespace, latestRevision)], subject),
    );
    if (spec.command === 'plan' || latestRevision.number === handledRevisionNumber) return rejectedResult;

    if (!(await isPendingHelmRevisionFromThisTool(input, namespace, latestRevision))) {
      // The pending revision may belong to a run that is promoting another Deployment of the same chart.
      const revision = await files.readRevision(helm, latestRevision.number);
      const otherDeployments = listOtherDeployments(
        revision.ok ? revision.value.objects : [],
        namespace,
        spec.deployment,
      );
      const turn = await waitForRelatedRollouts(input, otherDeployments);
      if (!turn.ok) return toJobResult(toRejectedOutcome('lock-held', turn.problem, subject));
      if (clock.now() >= lockUntil || input.cancelSignal.aborted) handledRevisionNumber = latestRevision.number;
      else await sleepUncancelled(clock, POLL_INTERVAL_MS);
      continue;
    }

    const { store } = await loadReleaseState(input.store);
    const lockResult = await store.acquire(input.holder, AbortSignal.timeout(LOCK_ACQUIRE_TIMEOUT_MS));
    if (lockResult.kind === 'failed')
      return toJobResult(
        rejectWithFindings([toApiErrorFinding(lockResult.problem, 'the lock', cluster.server)], subject),
      );
    if (lockResult.kind === 'held') {
      if (clock.now() >= lockUntil || input.cancelSignal.aborted)
        return toJobResult(buildLockHeldRejection(lockResult, subject));
      await sleepUncancelled(clock, POLL_INTERVAL_MS);
      continue;
    }
    const leaseAbort = new AbortController();
    const leaseRenewal = renewLeaseUntilAborted({ store, clock }, leaseAbort.signal, () => undefined);
    await waitForHelmRevisionRecovery(input, helm, namespace, latestRevision).finally(() => leaseAbort.abort());
    await leaseRenewal;
    await releaseLock({ store, clock }, lockResult.rollout === null ? 'delete' : 'keep');
    handledRevisionNumber = latestRevision.number;
  }
};
