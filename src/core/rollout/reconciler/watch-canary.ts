// Notices at once when the canary loses ready pods, without waiting for the next poll.

import { type KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';

/** A watch is opened at most this often, in case it is rejected or ends at once. */
const WATCH_RETRY_MS: Ms = 60_000;

/**
 * Watches the canary and calls `onPodsLost` as soon as fewer of its pods are ready, which only triggers an early poll.
 * Polls during a step are seconds apart. Until the next one, the users of the lost pods get errors, and with some
 * routers all users do.
 *
 * Without the `watch` permission, or if the connection dies unnoticed, the next regular poll finds the loss. The watch
 * ends when the signal fires, and never throws.
 */
export const watchCanaryReadyPods = async (
  { cluster, workload, clock }: Pick<ReconcileContext, 'cluster' | 'workload' | 'clock'>,
  target: Target,
  signal: AbortSignal,
  onPodsLost: () => void,
): Promise<void> => {
  const ref = workload.getCanaryRef(target);
  const watchRef = { ...createListRef(ref, ref.namespace), fieldSelector: `metadata.name=${ref.name}` };
  const countReadyPods = (object: KubeObject | null): number => {
    const cache: ObjectCache = new ObjectCache({ objects: new Map([[toCacheKey(ref), object]]), lists: new Map() });
    return workload.observe(cache, target).canary?.ready ?? 0;
  };
  let previousReady = 0;
  while (!signal.aborted) {
    const openedAt = clock.now();
    try {
      for await (const { type, object } of cluster.watch(watchRef, signal)) {
        const currentReady = countReadyPods(type === 'DELETED' ? null : object);
        if (currentReady < previousReady) onPodsLost();
        previousReady = currentReady;
      }
    } catch {
      // A watch that breaks is treated as ended, and is opened again later.
    }
    await clock.sleepUntil(openedAt + WATCH_RETRY_MS, signal).catch(() => {});
  }
};
