import type { Mirror } from './watch.ts';

export interface Slice {
  readonly metadata: { readonly uid: string };
  readonly endpoints?:
    | readonly {
        readonly conditions?: { readonly ready?: boolean };
        readonly targetRef?: { readonly uid?: string };
      }[]
    | null;
}

/** Tracks the pods that EndpointSlices list as ready, and that proxies therefore send traffic to. */
export interface Endpoints extends Mirror<Slice> {
  /** True if any EndpointSlice lists the pod as ready. */
  isListed(podUid: string): boolean;
}

const listReadyPodUids = ({ endpoints }: Slice): ReadonlySet<string> =>
  new Set((endpoints ?? []).flatMap(({ conditions, targetRef }) => (conditions?.ready && targetRef?.uid) || []));

export const createEndpoints = (): Endpoints => {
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
