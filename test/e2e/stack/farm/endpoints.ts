import type { WatchCache } from './watch.ts';

export interface FarmEndpointSlice {
  readonly metadata: { readonly uid: string };
  readonly endpoints?:
    | readonly {
        readonly conditions?: { readonly ready?: boolean };
        readonly targetRef?: { readonly uid?: string };
      }[]
    | null;
}

/** Tracks the pods that EndpointSlices list as ready, and that proxies therefore send traffic to. */
export interface ReadyEndpointCache extends WatchCache<FarmEndpointSlice> {
  /** True if any EndpointSlice lists the pod as ready. */
  isListed(podUid: string): boolean;
}

const listReadyPodUids = ({ endpoints }: FarmEndpointSlice): ReadonlySet<string> =>
  new Set((endpoints ?? []).flatMap(({ conditions, targetRef }) => (conditions?.ready && targetRef?.uid) || []));

export const createReadyEndpointCache = (): ReadyEndpointCache => {
  const bySlice = new Map<string, ReadonlySet<string>>();
  const remove = (uid: string): void => void bySlice.delete(uid);
  return {
    upsert: (slice) => void bySlice.set(slice.metadata.uid, listReadyPodUids(slice)),
    remove,
    keep: (uids) => {
      for (const uid of bySlice.keys()) if (!uids.has(uid)) remove(uid);
    },
    isListed: (podUid) => [...bySlice.values()].some((ready) => ready.has(podUid)),
  };
};
