import { describe, expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { FirstRelease } from '../../../../../src/base/model/outcome.ts';
import type { StateWriteResult } from '../../../../../src/base/ports/state-store.ts';
import type { Workload } from '../../../../../src/base/ports/workload.ts';
import {
  type FirstReleaseInput,
  type PreparedFirstRelease,
  runFirstRelease,
} from '../../../../../src/core/rollout/reconciler/first-release.ts';
import { buildFirstReleasePlan } from '../../../../../src/preflight/first-release.ts';
import { createFakeClock, type FakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import { buildTestManifest, MANIFEST_POD_TEMPLATE } from '../../../../fakes/manifest.ts';
import { createMockStateStore, mockWorkload } from './adapters.ts';

const DEPLOYMENT_REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const SUBJECT = { namespace: 'shop', deployment: 'checkout', images: ['app:2'] };

const DEPLOYMENT_BODY = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { selector: { matchLabels: { app: 'checkout' } }, template: MANIFEST_POD_TEMPLATE },
} as const;

const PREPARED_RELEASE: PreparedFirstRelease = {
  kind: 'first',
  request: {
    rolloutId: 'r1',
    namespace: 'shop',
    deployment: 'checkout',
    canaryDeployment: null,
    copiedKinds: [],
    uncopiedObjects: [],
    service: null,
    newVersion: { kind: 'manifest', manifest: buildTestManifest(), template: MANIFEST_POD_TEMPLATE },
    splitUnit: 'requests',
    annotations: {},
  },
  createRequest: { verb: 'create', ref: DEPLOYMENT_REF, contentType: 'application/json', body: DEPLOYMENT_BODY },
  findings: [],
  permissions: [],
};

const READY_STATUS = { observedGeneration: 9, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };

/** Only the Deployment's status decides whether this workload is ready. */
const statusWatchingWorkload: Workload = {
  ...mockWorkload,
  discoveryReads: () => [DEPLOYMENT_REF],
  isUnchanged: () => true,
};

interface FirstReleaseHarness {
  readonly cluster: FakeCluster;
  readonly clock: FakeClock;
  readonly cancel: AbortController;
  readonly released: boolean[];
  readonly input: FirstReleaseInput;
}

const createHarness = (renew: () => StateWriteResult = () => ({ kind: 'saved' })): FirstReleaseHarness => {
  const cluster = createFakeCluster();
  const clock = createFakeClock();
  const cancel = new AbortController();
  const released: boolean[] = [];
  const store = createMockStateStore({
    renew: async () => renew(),
    release: async (keepState) => {
      released.push(keepState);
      return { kind: 'saved' };
    },
  });
  const input: FirstReleaseInput = {
    spec: { readyTimeoutMs: 60_000 },
    rolloutId: 'r1',
    holder: { id: 'me', runUrl: null },
    cluster,
    routers: [],
    unsupportedRouters: [],
    workload: statusWatchingWorkload,
    workloads: [statusWatchingWorkload],
    clusterChecks: [],
    watchdog: null,
    provider: null,
    presets: [],
    store,
    clock,
    cancelSignal: cancel.signal,
    log: () => undefined,
    onLocked: () => undefined,
    onMilestone: () => undefined,
  };
  return { cluster, clock, cancel, released, input };
};

const runRelease = async ({ input }: FirstReleaseHarness): Promise<FirstRelease> => {
  const { outcome } = await runFirstRelease(input, PREPARED_RELEASE, SUBJECT);
  if (outcome.kind !== 'first-release') throw new Error(JSON.stringify(outcome));
  return outcome;
};

/** Calls `act` with the live Deployment just before the second read from the cluster. */
const runBeforeSecondRead = ({ cluster }: FirstReleaseHarness, act: (live: KubeObject) => void): void => {
  let reads = 0;
  cluster.interfere((verb) => {
    reads += verb === 'read' ? 1 : 0;
    const live = cluster.get(DEPLOYMENT_REF);
    if (verb === 'read' && reads === 2 && live !== null) act(live);
    return undefined;
  });
};

const listSentWrites = ({ cluster }: FirstReleaseHarness): readonly string[] =>
  cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);

describe('runFirstRelease', () => {
  test('promotes a first release once it is ready, and releases the lock without keeping state', async () => {
    const harness = createHarness();
    runBeforeSecondRead(harness, (live) => harness.cluster.put(DEPLOYMENT_REF, { ...live, status: READY_STATUS }));

    expect(await runRelease(harness)).toMatchObject({ status: 'promoted', reason: { code: 'completed' } });
    expect(harness.cluster.get(DEPLOYMENT_REF)?.['spec']).toEqual(DEPLOYMENT_BODY.spec);
    expect(harness.released).toEqual([false]);
  });

  test('deletes a first release that is not ready in time, and reports the reason', async () => {
    const harness = createHarness();
    const conditions = [{ type: 'ReplicaFailure', status: 'True', message: 'exceeded quota' }];
    runBeforeSecondRead(harness, (live) => harness.cluster.put(DEPLOYMENT_REF, { ...live, status: { conditions } }));
    const { status, reason } = await runRelease(harness);

    expect([status, reason.code]).toEqual(['rolled-back', 'canary-not-ready']);
    expect(reason.text).toMatch(/0 of 1 pods ready.*exceeded quota/);
    expect(harness.cluster.get(DEPLOYMENT_REF)).toBeNull();
    expect(listSentWrites(harness)).toEqual(['create ok', 'delete ok']);
    expect(harness.released).toEqual([false]);
  });

  test('deletes a first release if the run is cancelled', async () => {
    const harness = createHarness();
    runBeforeSecondRead(harness, () => harness.cancel.abort());

    expect(await runRelease(harness)).toMatchObject({ status: 'aborted', reason: { code: 'cancelled' } });
    expect(harness.cluster.get(DEPLOYMENT_REF)).toBeNull();
  });

  test('halts without deleting a first release that another client changed, unless it was only scaled', async () => {
    const changed = createHarness();
    runBeforeSecondRead(changed, (live) =>
      changed.cluster.put(DEPLOYMENT_REF, { ...live, spec: { ...DEPLOYMENT_BODY.spec, paused: true } }),
    );
    const scaled = createHarness();
    runBeforeSecondRead(scaled, (live) =>
      scaled.cluster.put(DEPLOYMENT_REF, { ...live, spec: { ...DEPLOYMENT_BODY.spec, replicas: 4 } }),
    );

    const { status, reason } = await runRelease(changed);
    expect([status, reason.code]).toEqual(['halted', 'canary-not-ready']);
    expect(listSentWrites(changed)).toEqual(['create ok', 'patch ok']);
    expect(changed.cluster.get(DEPLOYMENT_REF)).not.toBeNull();
    expect(await runRelease(scaled)).toMatchObject({ status: 'rolled-back' });
  });

  test('stops writing during a first release once the lock is lost', async () => {
    const harness = createHarness(() => ({ kind: 'lost', how: 'another run took the lock' }));

    expect(await runRelease(harness)).toMatchObject({ status: 'halted', reason: { code: 'lock-lost' } });
    expect(listSentWrites(harness)).toEqual(['create ok']);
    expect(harness.released).toEqual([]);
  });

  test('deletes nothing if the lock was lost while the runner was suspended', async () => {
    const harness = createHarness(() => ({ kind: 'lost', how: 'another run took the lock' }));
    const store = { ...harness.input.store, heldUntil: () => 0 };
    harness.cluster.interfere((verb) => (verb === 'read' ? void harness.clock.advance(600_000) : undefined));

    expect(await runRelease({ ...harness, input: { ...harness.input, store } })).toMatchObject({
      reason: { code: 'lock-lost' },
    });
    expect(listSentWrites(harness)).toEqual(['create ok']);
  });

  test('retries releasing the lock after a failure', async () => {
    const harness = createHarness();
    const releaseResults: StateWriteResult[] = [
      { kind: 'failed', problem: { kind: 'unreachable', message: 'reset' } },
      { kind: 'saved' },
    ];
    const store = createMockStateStore({ release: async () => releaseResults.shift() ?? { kind: 'saved' } });
    await runRelease({ ...harness, input: { ...harness.input, store } });

    expect(releaseResults).toEqual([]);
  });

  test('recognises its own Deployment if the create response was lost', async () => {
    const harness = createHarness();
    let isResponseLost = false;
    harness.cluster.interfere((verb, ref) => {
      if (verb !== 'create' || isResponseLost) return undefined;
      isResponseLost = true;
      const metadata = {
        ...DEPLOYMENT_BODY.metadata,
        managedFields: [{ manager: 'canary-rollout', operation: 'Update' }],
      };
      harness.cluster.put(DEPLOYMENT_REF, { ...DEPLOYMENT_BODY, metadata, status: READY_STATUS });
      return { kind: 'unreachable', message: `connection reset (${ref.kind})` };
    });

    expect(await runRelease(harness)).toMatchObject({ status: 'promoted' });
  });

  test('does not adopt a Deployment that another client created from the same manifest', async () => {
    const harness = createHarness();
    let isResponseLost = false;
    harness.cluster.interfere((verb) => {
      if (verb !== 'create' || isResponseLost) return undefined;
      isResponseLost = true;
      const metadata = { ...DEPLOYMENT_BODY.metadata, managedFields: [{ manager: 'kubectl', operation: 'Update' }] };
      harness.cluster.put(DEPLOYMENT_REF, { ...DEPLOYMENT_BODY, metadata });
      return { kind: 'unreachable', message: 'connection reset' };
    });
    const { outcome } = await runFirstRelease(harness.input, PREPARED_RELEASE, SUBJECT);

    expect(outcome).toMatchObject({ kind: 'rejected', reason: { code: 'object-exists' } });
    expect(harness.cluster.get(DEPLOYMENT_REF)).not.toBeNull();
  });

  test('rejects a first release if another client has created the Deployment meanwhile', async () => {
    const harness = createHarness();
    harness.cluster.put(DEPLOYMENT_REF, DEPLOYMENT_BODY);
    const { outcome } = await runFirstRelease(harness.input, PREPARED_RELEASE, SUBJECT);

    expect(outcome).toMatchObject({ kind: 'rejected', reason: { code: 'object-exists' } });
    expect(harness.released).toEqual([false]);
  });

  test('halts as `cluster-unreachable` if the create request never gets a response', async () => {
    const harness = createHarness();
    harness.cluster.interfere((verb) =>
      verb === 'create' ? { kind: 'unreachable', message: 'no route to host' } : undefined,
    );

    expect(await runRelease(harness)).toMatchObject({ status: 'halted', reason: { code: 'cluster-unreachable' } });
  });

  test('ends a first release as rolled back if another client deletes the Deployment', async () => {
    const harness = createHarness();
    runBeforeSecondRead(harness, () => harness.cluster.remove(DEPLOYMENT_REF));

    expect(await runRelease(harness)).toMatchObject({ status: 'rolled-back', reason: { code: 'stable-changed' } });
    expect(listSentWrites(harness)).toEqual(['create ok']);
  });

  test('only describes a first release in a plan', () => {
    expect(buildFirstReleasePlan(PREPARED_RELEASE, SUBJECT, 'r1')).toMatchObject({
      status: 'planned',
      times: null,
      reason: { code: 'planned', text: expect.stringContaining('Deployment shop/checkout') },
    });
  });
});
