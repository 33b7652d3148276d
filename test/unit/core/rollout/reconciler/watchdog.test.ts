import { describe, expect, test } from 'vitest';
import { createJobWatchdog } from '../../../../../src/adapters/watchdog/index.ts';
import { CONFIG_MAP, type KubeObject, ObjectCache, SERVICE } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { RolloutChanges } from '../../../../../src/base/model/update-rollout.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { Clock } from '../../../../../src/base/ports/clock.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import type { ReconcileContext } from '../../../../../src/core/rollout/reconciler/context.ts';
import {
  readWatchdogStartupProgress,
  removeWatchdog,
  superviseWatchdog,
} from '../../../../../src/core/rollout/reconciler/watchdog.ts';
import { executeWriteIntent } from '../../../../../src/core/rollout/reconciler/write.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  createMockReconcileContext,
  createUnabortedSignal,
  OWN_FENCING_ANNOTATIONS,
  SPLIT_ROUTE_REF,
} from './adapters.ts';

const WATCHDOG_SPEC = { image: 'example.com/tools@sha256:0', serviceAccount: 'watchdog', afterMs: 60_000 };
const PLAN = buildSplitRoutePlan({ watchdog: WATCHDOG_SPEC });
const jobWatchdog = createJobWatchdog(WATCHDOG_SPEC);
const JOB_REF = jobWatchdog.getJobRef(PLAN.target);
const STATE_REF = createObjectRef(CONFIG_MAP, 'shop', 'canary-rollout-checkout');

const buildStateConfigMap = (uid = 'state-uid'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: STATE_REF.name, namespace: 'shop', uid },
});

const createClusterWithState = (): FakeCluster =>
  createFakeCluster({
    objects: [
      buildSplitRoute(0),
      buildServiceSelectingApp('checkout', 'checkout'),
      buildServiceSelectingApp('checkout-canary', 'checkout-canary', OWN_FENCING_ANNOTATIONS),
      buildStateConfigMap(),
    ],
  });

const buildRolloutInPhase = (phase: Rollout['phase'], change: RolloutChanges = {}): Rollout =>
  updateRollout(createInitialRollout(PLAN, 0), { phase }, change);

const startWatchdog = (cluster: FakeCluster) =>
  executeWriteIntent(
    createMockReconcileContext(cluster, { watchdog: jobWatchdog }),
    buildRolloutInPhase('preparing'),
    { kind: 'watchdog' },
    ObjectCache.EMPTY,
    {
      signal: createUnabortedSignal(),
      updateCache: () => undefined,
    },
  );

const setJobStatus = (cluster: FakeCluster, status: object): void => {
  const job = cluster.get(JOB_REF);
  if (job !== null) cluster.put(JOB_REF, { ...job, status });
};

/** Supervises the watchdog, running one of `actions` before each further poll, and returns the warnings. */
const runSupervision = async (
  cluster: FakeCluster,
  actions: readonly (() => void)[],
  rollout = buildRolloutInPhase('progressing'),
  change: Partial<ReconcileContext> = {},
): Promise<readonly string[]> => {
  const abortController = new AbortController();
  const remainingActions = [...actions];
  const clock = createFakeClock();
  const scriptedClock: Clock = {
    now: clock.now,
    sleepUntil: async (at, abortSignal) => {
      const next = remainingActions.shift();
      if (next === undefined) abortController.abort();
      next?.();
      await clock.sleepUntil(at, abortSignal);
    },
  };
  const warnings: string[] = [];
  const context = createMockReconcileContext(cluster, { watchdog: jobWatchdog, clock: scriptedClock, ...change });
  await superviseWatchdog(
    context,
    () => rollout,
    abortController.signal,
    (text) => warnings.push(text),
  );
  return warnings;
};

const doNothing = (): void => undefined;
const listJobWrites = (cluster: FakeCluster): readonly string[] =>
  cluster.writes
    .filter(({ request }) => request.ref.kind === 'Job')
    .map(({ request, result }) => `${request.verb}: ${result}`);

describe('starting the watchdog', () => {
  test('creates a watchdog Job that the state ConfigMap owns, with the planned rollback patches', async () => {
    const cluster = createClusterWithState();

    expect(await startWatchdog(cluster)).toEqual({ kind: 'done', notes: [] });
    const job = cluster.get(JOB_REF);
    expect(job?.metadata.ownerReferences).toMatchObject([{ kind: 'ConfigMap', uid: 'state-uid' }]);
    expect(JSON.stringify(job)).toContain('/spec/weight');
    expect(JSON.stringify(job)).toContain('/spec/selector');
  });

  test('creates only one Job if the watchdog is started twice', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    await startWatchdog(cluster);

    expect(listJobWrites(cluster)).toEqual(['create: ok']);
  });

  test('replaces a watchdog Job that an earlier rollout left', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    cluster.remove(STATE_REF);
    cluster.put(STATE_REF, buildStateConfigMap('another-uid'));

    expect(await startWatchdog(cluster)).toEqual({ kind: 'done', notes: [] });
    expect(listJobWrites(cluster)).toEqual(['create: ok', 'delete: ok', 'create: ok']);
  });

  test('fails with `forbidden` if the watchdog Job may not be created', async () => {
    const cluster = createClusterWithState();
    cluster.interfere((verb) => (verb === 'create' ? { kind: 'forbidden', message: 'no' } : undefined));

    expect(await startWatchdog(cluster)).toMatchObject({ kind: 'refused', code: 'forbidden' });
  });
});

describe('waiting for the watchdog to start', () => {
  const readStartup = (cluster: FakeCluster, watchdog = jobWatchdog) =>
    readWatchdogStartupProgress(
      createMockReconcileContext(cluster, { watchdog }),
      PLAN,
      ObjectCache.EMPTY,
      createUnabortedSignal(),
    );

  test('stops waiting once the watchdog’s pod is ready', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    expect(await readStartup(cluster)).toMatchObject({ kind: 'pending' });

    setJobStatus(cluster, { ready: 1 });
    expect(await readStartup(cluster)).toEqual({ kind: 'done' });
  });

  test('does not wait for a missing watchdog if the command has no watchdog inputs', async () => {
    expect(await readStartup(createClusterWithState(), createJobWatchdog(null))).toEqual({ kind: 'done' });
    expect(await readStartup(createClusterWithState())).toMatchObject({ kind: 'failed', code: 'watchdog-not-ready' });
  });
});

describe('superviseWatchdog', () => {
  test('neither warns nor writes while the watchdog is alive', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    setJobStatus(cluster, { ready: 1 });

    expect(await runSupervision(cluster, [doNothing, doNothing, doNothing, doNothing, doNothing])).toEqual([]);
    expect(listJobWrites(cluster)).toEqual(['create: ok']);
  });

  test('warns about a failed watchdog, and restarts it', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    const failJob = (): void =>
      setJobStatus(cluster, { conditions: [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }] });

    const warnings = await runSupervision(cluster, [failJob, doNothing, doNothing]);

    expect(warnings).toEqual([
      'The watchdog (Job shop/checkout-canary-watchdog) failed: BackoffLimitExceeded. It was restarted',
    ]);
    expect(listJobWrites(cluster)).toEqual(['create: ok', 'delete: ok', 'create: ok']);
  });

  test('restarts a watchdog that was deleted', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);

    const warnings = await runSupervision(cluster, [doNothing, () => cluster.remove(JOB_REF), doNothing]);

    expect(warnings).toEqual([expect.stringContaining('Job shop/checkout-canary-watchdog')]);
    expect(cluster.get(JOB_REF)).not.toBeNull();
  });

  test('warns if the watchdog cannot be restarted, and retries at the next poll', async () => {
    const cluster = createClusterWithState();
    const forbidCreates = (): void =>
      cluster.interfere((verb) => (verb === 'create' ? { kind: 'forbidden', message: 'quota' } : undefined));
    forbidCreates();

    const warnings = await runSupervision(cluster, [() => cluster.interfere(null), doNothing]);

    expect(warnings).toEqual([
      expect.stringMatching(/was deleted\. It could not be restarted: quota$/),
      expect.stringMatching(/was deleted\. It was restarted$/),
    ]);
  });

  test('warns once if the watchdog is gone and this job has no `watchdog-image`', async () => {
    const cluster = createClusterWithState();
    const context = { watchdog: createJobWatchdog(null) };

    const warnings = await runSupervision(
      cluster,
      [doNothing, doNothing, doNothing],
      buildRolloutInPhase('progressing'),
      context,
    );

    expect(warnings).toEqual([expect.stringMatching(/was deleted\. It could not be restarted: .*`watchdog-image`$/)]);
    expect(cluster.writes).toEqual([]);
  });

  test('warns once if the watchdog never becomes ready, and mentions the Lease', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);

    const warnings = await runSupervision(
      cluster,
      Array.from({ length: 12 }, () => doNothing),
    );

    expect(warnings).toEqual([expect.stringContaining('Lease')]);
  });

  test('does not warn about a watchdog pod that is slow to start', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);

    expect(
      await runSupervision(cluster, [doNothing, () => setJobStatus(cluster, { ready: 1 }), doNothing, doNothing]),
    ).toEqual([]);
  });

  test('does not treat an unreachable API server as a failed watchdog', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    cluster.interfere(() => ({ kind: 'unreachable', message: 'connection refused' }));

    expect(await runSupervision(cluster, [doNothing, doNothing])).toEqual([]);
  });

  test.each([
    ['before the first weight', buildRolloutInPhase('preparing')],
    ['past the point of no return', buildRolloutInPhase('promoting', { promotion: { committedAt: 1 } })],
    ['during a rollback', buildRolloutInPhase('rolling-back')],
  ])('does not restart the watchdog %s', async (_when, rollout) => {
    const cluster = createClusterWithState();

    expect(await runSupervision(cluster, [doNothing, doNothing], rollout)).toEqual([]);
    expect(cluster.writes).toEqual([]);
  });
});

describe('removeWatchdog', () => {
  const remove = (cluster: FakeCluster) =>
    removeWatchdog(createMockReconcileContext(cluster, { watchdog: jobWatchdog }), PLAN, createUnabortedSignal());

  test('deletes the watchdog Job once', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    await remove(cluster);
    await remove(cluster);

    expect(cluster.get(JOB_REF)).toBeNull();
    expect(listJobWrites(cluster)).toEqual(['create: ok', 'delete: ok']);
  });

  test('ignores an unreachable cluster when removing the watchdog, because the state owns the Job', async () => {
    const cluster = createClusterWithState();
    await startWatchdog(cluster);
    cluster.interfere(() => ({ kind: 'unreachable', message: 'connection refused' }));

    await expect(remove(cluster)).resolves.toBeUndefined();
  });
});

test('gives the watchdog no last-resort patch if the canary Service already selects stable', async () => {
  const cluster = createClusterWithState();
  cluster.put(
    createObjectRef(SERVICE, 'shop', 'checkout-canary'),
    buildServiceSelectingApp('checkout-canary', 'checkout', OWN_FENCING_ANNOTATIONS),
  );
  cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(500));
  await startWatchdog(cluster);

  expect(JSON.stringify(cluster.get(JOB_REF))).not.toContain('/spec/selector');
});
