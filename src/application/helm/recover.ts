// Helm refuses every upgrade of a release that a killed process left pending.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Clock } from '../../ports/clock.ts';
import { pause } from '../../rollout/reconciler/retry.ts';
import type { Ms, Result } from '../../util/units.ts';
import { annotationOf } from '../objects/apply.ts';
import { HELM_REVISION } from '../objects/record.ts';
import { type Helm, isPending, type Revision } from './client.ts';

/** Helm may have outlived the process that started it. */
const GRACE_MS: Ms = 30_000;
const POLL_MS: Ms = 3_000;

/** Whether a run of this action started the revision, or the rollback that followed it. */
export const isOwnRevision = (stable: KubeObject | null, { number, status }: Revision): boolean => {
  const started = Number(annotationOf(stable, HELM_REVISION));
  return started === number || (status === 'pending-rollback' && started === number - 1);
};

/** Call it with the lock held. Returns the history once no operation is pending. */
export const recoverHelm = async (
  helm: Helm,
  clock: Clock,
  log: (text: string) => void,
): Promise<Result<readonly Revision[], Finding>> => {
  const until = clock.now() + GRACE_MS;
  let history = await helm.history();
  while (history.ok && isPending(history.value.at(-1)) && clock.now() < until) {
    await pause(clock, POLL_MS);
    history = await helm.history();
  }
  const latest = history.ok ? history.value.at(-1) : undefined;
  if (!history.ok || latest === undefined || !isPending(latest)) return history;
  // An interrupted first install can only be "rolled back" to itself.
  const { number } = history.value.findLast(({ status }) => status === 'deployed') ?? latest;
  log(`An interrupted run left Helm revision ${latest.number} in ${latest.status}. Rolling back to revision ${number}`);
  const restored = await helm.rollback(number, false);
  return restored.ok ? helm.history() : restored;
};
