import { type KubeObject, type ObjectRef, refText } from '../../kube/objects/objects.ts';
import type { PodNote } from '../../ports/reporter.ts';
import type { FirstRelease } from '../../rollout/model/outcome.ts';
import type { Reason, ReasonCode } from '../../rollout/model/reason.ts';
import type { Dependencies } from '../../rollout/reconciler/context.ts';
import { canonical, type Fields, fieldsOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';

/** How a first release ended. */
export interface End {
  readonly status: Exclude<FirstRelease['status'], 'planned'>;
  readonly reason: Reason;
  readonly pods: readonly PodNote[];
}

export const SEND_MS: Ms = 15_000;
export const POLL_EVERY_MS: Ms = 1_000;
const GONE_MS: Ms = 30_000;
export const TRIES = 5;

export const endOf = (status: End['status'], code: ReasonCode, text: string, pods: readonly PodNote[] = []): End => ({
  status,
  reason: { code, text, metric: null },
  pods,
});

export const pause = (clock: Dependencies['clock'], ms: Ms): Promise<void> =>
  clock.sleepUntil(clock.now() + ms, new AbortController().signal);

interface Because {
  readonly isCancel: boolean;
  readonly why: string;
  readonly pods: readonly PodNote[];
}

/** Its size may be an autoscaler's. */
const specOf = (object: KubeObject): string => {
  const { replicas: _replicas, ...rest }: Fields = fieldsOf(object['spec']);
  return canonical(rest);
};

export const removed = async (
  { cluster, clock }: Pick<Dependencies, 'cluster' | 'clock'>,
  created: KubeObject,
  ref: ObjectRef,
  { isCancel, why, pods }: Because,
): Promise<End> => {
  const code: ReasonCode = isCancel ? 'cancelled' : 'canary-not-ready';
  const left = await removeUnlessChanged({ cluster, clock }, created, ref);
  if (left !== null)
    return endOf('halted', code, `${why}; ${refText(ref)} stands, because ${left}: repair it, or remove it`, pods);
  return endOf(isCancel ? 'aborted' : 'rolled-back', code, `${why}; ${refText(ref)} was removed again`, pods);
};

/** null: it is gone, or going. Otherwise why it was left. */
export const removeUnlessChanged = async (
  { cluster, clock }: Pick<Dependencies, 'cluster' | 'clock'>,
  created: KubeObject,
  ref: ObjectRef,
): Promise<string | null> => {
  let why = 'it could not be read';
  let isSent = false;
  const giveUpAt = clock.now() + GONE_MS;
  for (let tries = 0; isSent ? clock.now() < giveUpAt : tries < TRIES; tries += 1) {
    if (tries > 0) await pause(clock, POLL_EVERY_MS);
    const found = await cluster.read(ref, AbortSignal.timeout(SEND_MS));
    if (found.kind === 'missing') return null;
    if (found.kind !== 'ok') why = found.message;
    if (found.kind !== 'ok' || isSent) continue;
    const { uid, resourceVersion } = found.value.metadata;
    if (uid !== created.metadata.uid) return null;
    if (specOf(found.value) !== specOf(created)) return 'somebody else has changed it';
    const preconditions = { uid: uid ?? '', resourceVersion: resourceVersion ?? '' };
    // Foreground: it is gone only when its pods are.
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions, propagationPolicy: 'Foreground' };
    const answer = await cluster.send(
      { verb: 'delete', ref, contentType: 'application/json', body },
      { dryRun: false, signal: AbortSignal.timeout(SEND_MS) },
    );
    isSent = answer.kind === 'ok';
    if (answer.kind !== 'ok') why = answer.message;
  }
  return isSent ? null : why;
};
