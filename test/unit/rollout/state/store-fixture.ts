import { expect } from 'vitest';
import { CONFIG_MAP, createObjectRef, LEASE } from '../../../../src/kube/objects/objects.ts';
import type { Rollout } from '../../../../src/model/rollout.ts';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import type { StateStore } from '../../../../src/ports/state-store.ts';
import { deserialiseRollout, serialiseRollout } from '../../../../src/rollout/state/saved-rollout.ts';
import { createStateStore, type StateStoreOptions } from '../../../../src/rollout/state/state-store.ts';
import { fakeClock } from '../../../fakes/clock.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';

const NAME = 'canary-rollout-checkout';
export const STATE = createObjectRef(CONFIG_MAP, 'shop', NAME);
export const LOCK = createObjectRef(LEASE, 'shop', NAME);
export const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
export const ours = { id: 'run-1', runUrl: 'https://example.invalid/runs/1' };
export const theirs = { id: 'run-2', runUrl: null };
export const BOUNDS = { namespace: 'shop', deployment: 'checkout', routeKinds: [HTTP_ROUTE] };
export const HOLDER = { id: 'run-1', runUrl: null };

export const readBack = (rollout: Rollout): Rollout => {
  const saved = deserialiseRollout(serialiseRollout(rollout, HOLDER), BOUNDS);
  if (saved.kind === 'unreadable') throw new Error(saved.why);
  return saved.rollout;
};

export const lostTo = (holder: string) => ({ kind: 'lost', how: expect.stringContaining(holder) });

/** One cluster, as many stores of one Deployment as there are runs. */
export const setUp = () => {
  const cluster = fakeCluster();
  const clock = fakeClock();
  let tokens = 0;
  const store = (changes: Partial<StateStoreOptions> = {}): StateStore =>
    createStateStore({
      cluster,
      ...BOUNDS,
      clock,
      randomToken: () => {
        tokens += 1;
        return `token-${tokens}`;
      },
      ...changes,
    });
  return { cluster, clock, store };
};

/** As a person would; null removes one. */
export const annotate = (cluster: FakeCluster, changes: Readonly<Record<string, string | null>>): void => {
  const object = cluster.get(STATE);
  if (object === null) return;
  const annotations = { ...object.metadata.annotations, ...changes };
  const left = Object.entries(annotations).filter((entry): entry is [string, string] => entry[1] !== null);
  cluster.put(STATE, { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(left) } });
};

/** The same cluster with other watches. */
export const withWatch = (cluster: FakeCluster, watch: Cluster['watch']): Cluster => ({ ...cluster, watch });

/** `kubectl annotate --overwrite`: it sends the difference, and nothing where there is none. */
export const kubectlAnnotate = (cluster: FakeCluster, key: string, value: string): void => {
  if (cluster.get(STATE)?.metadata.annotations?.[key] !== value) annotate(cluster, { [key]: value });
};
