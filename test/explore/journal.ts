import type { Sandbox } from '../sandbox/index.ts';
import type { Moment } from './schedule.ts';
import { NAMESPACE } from './shop.ts';
import type { Version } from './story.ts';

const STATE = 'canary-rollout-checkout';
/** They come and go with every pod, and no promise is about them. */
const PASSED_OVER: readonly string[] = ['Pod', 'EndpointSlice', 'Event'];

export interface Saved {
  readonly phase: string;
  readonly stage: { readonly name: string };
  readonly committedAt: number | null;
  readonly plan: { readonly target: { readonly rolloutId: string } };
  /** In hundredths of a percent. */
  readonly traffic: { readonly wanted: { readonly canary: number } };
}

const MOMENTS: readonly string[] = ['preparing', 'progressing', 'promoting', 'rolling-back'] satisfies Moment[];

/** The saved state of a rollout in its ConfigMap; null: there is none to read. */
export const savedIn = ({ name, object }: Version): Saved | null => {
  const { state } = (object?.['data'] ?? {}) as { readonly state?: string };
  return name === STATE && state !== undefined ? (JSON.parse(state) as Saved) : null;
};

const momentOf = (saved: Saved | null): Moment | null => {
  if (saved === null || !MOMENTS.includes(saved.phase)) return null;
  return saved.phase === 'promoting' && saved.committedAt !== null ? 'committed' : (saved.phase as Moment);
};

export interface Journal {
  readonly versions: readonly Version[];
  readonly moments: ReadonlyMap<Moment, number>;
  enter(moment: Moment): void;
  /** What the work changes at once was changed by hand. */
  byHand<Value>(work: () => Value): Value;
}

/** Writes down each version of each object, and tells once for each moment that a rollout has come there. */
export const keepJournal = ({ cluster }: Sandbox, entered: (moment: Moment) => void): Journal => {
  const versions: Version[] = [];
  const hand = { isAtWork: false };
  const moments = new Map<Moment, number>();
  const enter = (moment: Moment): void => {
    if (moments.has(moment)) return;
    moments.set(moment, Date.now());
    entered(moment);
  };
  const { store } = cluster.context;
  for (const object of store.objects.values()) {
    if (object.metadata.namespace !== NAMESPACE || PASSED_OVER.includes(object.kind)) continue;
    versions.push({ at: Date.now(), kind: object.kind, name: object.metadata.name, object, byHand: false });
  }
  store.listeners.add(({ type, resource, object }) => {
    if (object.metadata.namespace !== NAMESPACE || PASSED_OVER.includes(resource.kind)) return;
    const { name } = object.metadata;
    const kept = type === 'DELETED' ? null : object;
    const version = { at: Date.now(), kind: resource.kind, name, object: kept, byHand: hand.isAtWork };
    versions.push(version);
    const moment = resource.kind === 'ConfigMap' ? momentOf(savedIn(version)) : null;
    if (moment !== null) enter(moment);
  });
  const byHand = <Value>(work: () => Value): Value => {
    hand.isAtWork = true;
    try {
      return work();
    } finally {
      hand.isAtWork = false;
    }
  };
  return { versions, moments, enter, byHand };
};
