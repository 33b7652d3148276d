import { type KubeObject, listRef, type ObjectCache, refKey } from '../../kube/objects/objects.ts';
import type { Ms } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';
import type { ReconcileContext } from './context.ts';

/** A watch that is refused, or ends at once, is not opened again before. */
const AGAIN_MS: Ms = 60_000;

/**
 * Tells at once when fewer canary pods are ready than before: the looks of a weight that is held are seconds apart, and
 * until then their share of users, or with some routers everybody, gets errors. Only a hint to look: without the right to
 * watch, or when a connection dies unnoticed, the next look sees the same. Ends when the signal fires; never throws.
 */
export const watchCanary = async (
  { cluster, workload, clock }: Pick<ReconcileContext, 'cluster' | 'workload' | 'clock'>,
  target: Target,
  signal: AbortSignal,
  podsLost: () => void,
): Promise<void> => {
  const ref = workload.canary(target);
  const name = { ...listRef(ref, ref.namespace), fieldSelector: `metadata.name=${ref.name}` };
  const readyIn = (object: KubeObject | null): number => {
    const seen: ObjectCache = { objects: new Map([[refKey(ref), object]]), lists: new Map() };
    return workload.observe(seen, target).canary?.ready ?? 0;
  };
  let ready = 0;
  while (!signal.aborted) {
    const openedAt = clock.now();
    try {
      for await (const { type, object } of cluster.watch(name, signal)) {
        const now = readyIn(type === 'DELETED' ? null : object);
        if (now < ready) podsLost();
        ready = now;
      }
    } catch {
      // One that breaks has ended.
    }
    await clock.sleepUntil(openedAt + AGAIN_MS, signal).catch(() => {});
  }
};
