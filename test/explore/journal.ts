import { gunzipSync } from 'node:zlib';
import type { Sandbox } from '../sandbox/index.ts';
import type { TriggerPhase } from './schedule.ts';
import { SHOP_NAMESPACE } from './shop.ts';
import type { ObjectSnapshot } from './trace.ts';

const STATE_CONFIGMAP = 'canary-rollout-checkout';
/** These kinds change with every pod, and no invariant is about them. */
const IGNORED_KINDS: readonly string[] = ['Pod', 'EndpointSlice', 'Event'];

export interface SavedRolloutView {
  readonly phase: string;
  readonly stage: { readonly name: string };
  readonly promotion: { readonly committedAt: number | null };
  readonly plan: { readonly target: { readonly rolloutId: string } };
  /** The desired canary weight, in basis points. */
  readonly traffic: { readonly desired: { readonly canary: number } };
}

const TRIGGER_PHASES: readonly string[] = [
  'preparing',
  'progressing',
  'promoting',
  'rolling-back',
] satisfies TriggerPhase[];

/**
 * Parses the rollout's saved state from a snapshot of its ConfigMap. Returns null for any other object, or if there is
 * no state.
 */
export const parseSavedRolloutView = ({ name, object }: ObjectSnapshot): SavedRolloutView | null => {
  const { state } = (object?.['data'] ?? {}) as { readonly state?: string };
  if (name !== STATE_CONFIGMAP || state === undefined) return null;
  const saved = JSON.parse(state) as SavedRolloutView & { readonly members?: string };
  if (saved.members === undefined) return saved;
  const [firstMember = ''] = gunzipSync(Buffer.from(saved.members, 'base64')).toString().split('\n');
  return JSON.parse(firstMember) as SavedRolloutView;
};

const getTriggerPhase = (saved: SavedRolloutView | null): TriggerPhase | null => {
  if (saved === null || !TRIGGER_PHASES.includes(saved.phase)) return null;
  return saved.phase === 'promoting' && saved.promotion.committedAt !== null
    ? 'committed'
    : (saved.phase as TriggerPhase);
};

export interface ObjectJournal {
  readonly versions: readonly ObjectSnapshot[];
  readonly moments: ReadonlyMap<TriggerPhase, number>;
  enter(moment: TriggerPhase): void;
  /** Runs `work`, and records the changes that it makes synchronously as manual changes. */
  byHand<Value>(work: () => Value): Value;
}

/**
 * Records every version of the shop's objects, and calls `onPhaseEntered` the first time that a rollout reaches each
 * phase.
 */
export const startJournal = ({ cluster }: Sandbox, onPhaseEntered: (moment: TriggerPhase) => void): ObjectJournal => {
  const versions: ObjectSnapshot[] = [];
  const manualChange = { isAtWork: false };
  const moments = new Map<TriggerPhase, number>();
  const enter = (moment: TriggerPhase): void => {
    if (moments.has(moment)) return;
    moments.set(moment, Date.now());
    onPhaseEntered(moment);
  };
  const { store } = cluster.context;
  for (const object of store.objects.values()) {
    if (object.metadata.namespace !== SHOP_NAMESPACE || IGNORED_KINDS.includes(object.kind)) continue;
    versions.push({ at: Date.now(), kind: object.kind, name: object.metadata.name, object, byHand: false });
  }
  store.listeners.add(({ type, resource, object }) => {
    if (object.metadata.namespace !== SHOP_NAMESPACE || IGNORED_KINDS.includes(resource.kind)) return;
    const { name } = object.metadata;
    const snapshotObject = type === 'DELETED' ? null : object;
    const version = {
      at: Date.now(),
      kind: resource.kind,
      name,
      object: snapshotObject,
      byHand: manualChange.isAtWork,
    };
    versions.push(version);
    const moment = resource.kind === 'ConfigMap' ? getTriggerPhase(parseSavedRolloutView(version)) : null;
    if (moment !== null) enter(moment);
  });
  const byHand = <Value>(work: () => Value): Value => {
    manualChange.isAtWork = true;
    try {
      return work();
    } finally {
      manualChange.isAtWork = false;
    }
  };
  return { versions, moments, enter, byHand };
};
