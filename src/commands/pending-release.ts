// A Helm release with a pending revision cannot even be rendered, so that is settled before anything else.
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

interface Input extends Dependencies, Pick<TurnInput, 'storeOf'> {
  readonly spec: Spec;
  readonly store: StateStore;
  readonly files: Application;
}

type Target = Subject & { readonly namespace: string };

const POLL_MS: Ms = 2_000;
const ACQUIRE_MS: Ms = 120_000;

const isStartedByAction = async (
  { cluster, store, spec }: Input,
  namespace: string,
  pending: Revision,
): Promise<boolean> => {
  const stable = await cluster.read(objectRef(DEPLOYMENT, namespace, spec.deployment), deadline());
  if (isOwnRevision(stable.kind === 'ok' ? stable.value : null, pending)) return true;
  // A first install has no Deployment to mark, and leaves only its lock.
  const state = await store.load(deadline());
  return pending.number === 1 && state.kind === 'none' && state.lock !== null;
};

/** Call it with the lock held. */
const awaitSettlement = async (input: Input, helm: Helm, namespace: string, pending: Revision): Promise<Settlement> => {
  const { files, clock, cancelled } = input;
  const { release, timeoutMs } = helm.command;
  const log = (text: string): void => input.log({ at: clock.now(), group: 'Application', level: 'info', text });
  const settle = (): Promise<Settlement> =>
    settleRevision(files, { namespace, release, revision: pending.number }, () => true, { timeoutMs, log });
  let settlement = await settle();
  if (settlement.kind === 'waiting')
    log(`Waiting for ${settlement.why}. The Helm of an interrupted run may still be running`);
  while (settlement.kind === 'waiting' && !cancelled.aborted) {
    await pause(clock, POLL_MS);
    settlement = await settle();
  }
  return settlement;
};

/** Returns null once no revision is pending. */
export const settlePendingRelease = async (input: Input, helm: Helm, subject: Target): Promise<Released | null> => {
  const { files, cluster, store, clock, spec } = input;
  const { namespace } = subject;
  const lockUntil = clock.now() + spec.lockWaitMs;
  let settledNumber = 0;
  for (;;) {
    const history = await helm.history();
    const latest = history.ok ? history.value.at(-1) : undefined;
    if (latest === undefined || !isPending(latest)) return null;
    const refusal = released(refused([pendingFinding(helm, namespace, latest)], subject));
    if (spec.command === 'plan' || latest.number === settledNumber) return refusal;

    if (!(await isStartedByAction(input, namespace, latest))) {
      // The run for another Deployment of the chart may be promoting.
      const revision = await files.revision(helm, latest.number);
      const others = listOtherDeployments(revision.ok ? revision.value.objects : [], namespace, spec.deployment);
      const turn = await waitForTurn(input, others);
      if (!turn.ok) return released(rejection('lock-held', turn.problem, subject));
      if (clock.now() >= lockUntil || input.cancelled.aborted) settledNumber = latest.number;
      else await pause(clock, POLL_MS);
      continue;
    }

    const acquired = await store.acquire(input.holder, AbortSignal.timeout(ACQUIRE_MS));
    if (acquired.kind === 'failed')
      return released(refused([problemFinding(acquired.problem, 'the lock', cluster.server)], subject));
    if (acquired.kind === 'held') {
      if (clock.now() >= lockUntil || input.cancelled.aborted) return released(lockHeld(acquired, subject));
      await pause(clock, POLL_MS);
      continue;
    }
    const over = new AbortController();
    const keeper = keepLease(input, over.signal, () => undefined);
    await awaitSettlement(input, helm, namespace, latest).finally(() => over.abort());
    await keeper;
    await releaseLock(input, acquired.rollout === null ? 'delete' : 'keep');
    settledNumber = latest.number;
  }
};
