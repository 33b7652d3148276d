import { expect } from 'vitest';
import { deserialiseRollout, serialiseRollout } from '../../../../src/adapters/state/saved-rollout.ts';
import { createStateStore, type StateStoreOptions } from '../../../../src/adapters/state/state-store.ts';
import { CONFIG_MAP, LEASE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import type { StateStore } from '../../../../src/base/ports/state-store.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';

const STATE_OBJECT_NAME = 'canary-rollout-checkout';
export const STATE_CONFIG_MAP_REF = createObjectRef(CONFIG_MAP, 'shop', STATE_OBJECT_NAME);
export const LOCK_LEASE_REF = createObjectRef(LEASE, 'shop', STATE_OBJECT_NAME);
export const SAVED_HTTP_ROUTE_KIND = {
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  plural: 'httproutes',
};
export const firstRunHolder = { id: 'run-1', runUrl: 'https://example.invalid/runs/1' };
export const secondRunHolder = { id: 'run-2', runUrl: null };
export const CHECKOUT_STATE_BOUNDS = { namespace: 'shop', deployment: 'checkout', routeKinds: [SAVED_HTTP_ROUTE_KIND] };
export const SAVED_STATE_HOLDER = { id: 'run-1', runUrl: null };

export const roundTripRollout = (rollout: Rollout): Rollout => {
  const saved = deserialiseRollout(serialiseRollout(rollout, SAVED_STATE_HOLDER), CHECKOUT_STATE_BOUNDS);
  if (saved.kind === 'unreadable') throw new Error(saved.why);
  return saved.rollout;
};

export const matchLockLostTo = (holder: string) => ({ kind: 'lost', how: expect.stringContaining(holder) });

/** Creates one mock cluster, and a `store` factory that gives each run its own state store for the same Deployment. */
export const createStateStoreFixture = () => {
  const cluster = createFakeCluster();
  const clock = createFakeClock();
  let tokens = 0;
  const createStore = (changes: Partial<StateStoreOptions> = {}): StateStore =>
    createStateStore({
      cluster,
      ...CHECKOUT_STATE_BOUNDS,
      clock,
      randomToken: () => {
        tokens += 1;
        return `token-${tokens}`;
      },
      ...changes,
    });
  return { cluster, clock, store: createStore };
};

/** Changes the state ConfigMap's annotations as another client would. A null value removes the annotation. */
export const annotateStateConfigMap = (
  cluster: FakeCluster,
  changes: Readonly<Record<string, string | null>>,
): void => {
  const object = cluster.get(STATE_CONFIG_MAP_REF);
  if (object === null) return;
  const annotations = { ...object.metadata.annotations, ...changes };
  const remaining = Object.entries(annotations).filter((entry): entry is [string, string] => entry[1] !== null);
  cluster.put(STATE_CONFIG_MAP_REF, {
    ...object,
    metadata: { ...object.metadata, annotations: Object.fromEntries(remaining) },
  });
};

/** Returns the same cluster with a different `watch` implementation. */
export const withCustomWatch = (cluster: FakeCluster, watch: Cluster['watch']): Cluster => ({ ...cluster, watch });

/** Acts like `kubectl annotate --overwrite`, which sends nothing if the annotation already has this value. */
export const annotateLikeKubectl = (cluster: FakeCluster, key: string, value: string): void => {
  if (cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations?.[key] !== value)
    annotateStateConfigMap(cluster, { [key]: value });
};
