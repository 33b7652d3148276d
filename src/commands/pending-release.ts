// A Helm release with a pending revision cannot even be rendered, so the pending revision is recovered before anything
// else.
import type { Application } from '../application/application.ts';
import type { Helm } from '../application/helm/client.ts';
import { isPending, type Revision } from '../application/helm/history.ts';
import { isOwnRevision, type Settlement, settleRevision } from '../application/helm/recover.ts';
import { pendingFinding } from '../application/plan/chart.ts';
import { deadline } from '../application/tasks/task.ts';
import { DEPLOYMENT, objectRef } from '../kube/objects/objects.ts';
import type { StateStore } from '../ports/state-store.ts';
import type { Subject } from '../rollout/model/outcome.ts';
import { refused, rejection } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { keepLease, releaseLock } from '../rollout/reconciler/lease.ts';
import { pause } from '../rollout/reconciler/retry.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import type { Ms } from '../util/units.ts';
import { lockHeld } from './recovery.ts';
import { listOtherDeployments, type TurnInput, waitForTurn } from './turns.ts';

interface PendingReleaseInput extends Dependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly store: StateStore;
  readonly files: Application;
}

type NamespacedSubject = Subject & { readonly namespace: string };

const POLL_INTERVAL_MS: Ms = 2_000;
const LOCK_ACQUIRE_TIMEOUT_MS: Ms = 120_000;

const isRevisionStartedByAction = async (
  { cluster, store, spec }: PendingReleaseInput,
  namespace: string,
  pendingRevision: Revision,
): Promise<boolean> => {
  const stable = await cluster.read(objectRef(DEPLOYMENT, namespace, spec.deployment), deadline());
  if (isOwnRevision(stable.kind === 'ok' ? stable.value : null, pendingRevision)) return true;
  // A first install has no Deployment to annotate, so its only trace is the lock that it left behind.
  const state = await store.load(deadline());
  return pendingRevision.number === 1 && state.kind === 'none' && state.lock !== null;
};

/** The caller must hold the rollout lock while it waits for the pending Helm revision to be recovered. */
const waitForRevisionRecovery = async (
  input: PendingReleaseInput,
  helm: Helm,
  namespace: string,
  pendingRevision: Revision,
): Promise<Settlement> => {
  const { files, clock, cancelled } = input;
  const { release, timeoutMs } = helm.command;
  const logInfo = (text: string): void => input.log({ at: clock.now(), group: 'Application', level: 'info', text });
  const tryRecoverRevision = (): Promise<Settlement> =>
    settleRevision(files, { namespace, release, revision: pendingRevision.number }, () => true, {
      timeoutMs,
      log: logInfo,
    });
  let recovery = await tryRecoverRevision();
  if (recovery.kind === 'waiting')
    logInfo(`Waiting for ${recovery.why}. The Helm of an interrupted run may still be running`);
  while (recovery.kind === 'waiting' && !cancelled.aborted) {
    await pause(clock, POLL_INTERVAL_MS);
    recovery = await tryRecoverRevision();
  }
  return recovery;
};

/** Returns null once the Helm release has no pending revision, and otherwise the rejection that ends this run. */
export const settlePendingRelease = async (
  input: PendingReleaseInput,
  helm: Helm,
  subject: NamespacedSubject,
): Promise<Released | null> => {
  const { files, cluster, store, clock, spec } = input;
  const { namespace } = subject;
  const lockUntil = clock.now() + spec.lockWaitMs;
  let handledRevisionNumber = 0;
  for (;;) {
    const history = await helm.history();
    const latestRevision = history.ok ? history.value.at(-1) : undefined;
    if (latestRevision === undefined || !isPending(latestRevision)) return null;
    const rejectedResult = released(refused([pendingFinding(helm, namespace, latestRevision)], subject));
    if (spec.command === 'plan' || latestRevision.number === handledRevisionNumber) return rejectedResult;

    if (!(await isRevisionStartedByAction(input, namespace, latestRevision))) {
      // The pending revision may belong to a run that is promoting another Deployment of the same chart.
      const revision = await files.revision(helm, latestRevision.number);
      const otherDeployments = listOtherDeployments(
        revision.ok ? revision.value.objects : [],
        namespace,
        spec.deployment,
      );
      const turn = await waitForTurn(input, otherDeployments);
      if (!turn.ok) return released(rejection('lock-held', turn.problem, subject));
      if (clock.now() >= lockUntil || input.cancelled.aborted) handledRevisionNumber = latestRevision.number;
      else await pause(clock, POLL_INTERVAL_MS);
      continue;
    }

    const lockResult = await store.acquire(input.holder, AbortSignal.timeout(LOCK_ACQUIRE_TIMEOUT_MS));
    if (lockResult.kind === 'failed')
      return released(refused([problemFinding(lockResult.problem, 'the lock', cluster.server)], subject));
    if (lockResult.kind === 'held') {
      if (clock.now() >= lockUntil || input.cancelled.aborted) return released(lockHeld(lockResult, subject));
      await pause(clock, POLL_INTERVAL_MS);
      continue;
    }
    const leaseAbort = new AbortController();
    const leaseRenewal = keepLease(input, leaseAbort.signal, () => undefined);
    await waitForRevisionRecovery(input, helm, namespace, latestRevision).finally(() => leaseAbort.abort());
    await leaseRenewal;
    await releaseLock(input, lockResult.rollout === null ? 'delete' : 'keep');
    handledRevisionNumber = latestRevision.number;
  }
};
