import { describe, expect, test } from 'vitest';
import { POD } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import type { MetricsProvider } from '../../../../src/base/ports/metrics-provider.ts';
import type { AcquireLockResult, SavedRollout, StateStore } from '../../../../src/base/ports/state-store.ts';
import type { Workload } from '../../../../src/base/ports/workload.ts';
import { createInitialRollout } from '../../../../src/core/rollout/machine/start.ts';
import { runRolloutToEnd } from '../../../../src/core/rollout/reconciler/run-to-end.ts';
import { finishRolloutInPostStep } from '../../../../src/releases/commands/post-step.ts';
import { runCanaryRelease } from '../../../../src/releases/commands/release.ts';
import type { ReleaseInput } from '../../../../src/releases/commands/release-input.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestObservation } from '../../../fakes/rollout.ts';
import { createEmptyApplication } from '../../../fakes/whole-release.ts';
import { P99_THRESHOLD_METRIC } from '../../core/rollout/plan.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  createMockReconcileContext,
  createMockStateStore,
  mockWorkload,
} from '../../core/rollout/reconciler/adapters.ts';
import { buildPreflightInput, healthyWorkload } from '../../preflight/input.ts';

const workloadWithSamplePod: Workload = {
  ...healthyWorkload,
  samplePod: () => ({
    verb: 'create',
    ref: createObjectRef(POD, 'shop', 'sample'),
    contentType: 'application/json',
    body: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'sample', namespace: 'shop' } },
  }),
};

const buildReleaseInput = (store: Partial<StateStore>): ReleaseInput => ({
  ...buildPreflightInput(
    createFakeCluster({ objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')] }),
    {
      workload: workloadWithSamplePod,
    },
  ),
  holder: { id: 'me', runUrl: null },
  workloads: [workloadWithSamplePod],
  store: createMockStateStore(store),
  openStateStore: () => createMockStateStore({}),
  clock: createFakeClock(),
  files: createEmptyApplication(createFakeCluster({ objects: [] }), createFakeClock()),
  cancelSignal: new AbortController().signal,
  log: () => undefined,
  onLocked: () => undefined,
  onMilestone: () => undefined,
});

const haltedRollout: SavedRollout = {
  kind: 'rollout',
  rollout: updateRollout(createInitialRollout(buildSplitRoutePlan(), 0), {
    phase: 'halted',
    control: { phaseOnReopen: 'rolling-back' },
  }),
};

describe('runCanaryRelease', () => {
  test('rejects with `lock-held` if another run left a rollout during the pre-flight checks', async () => {
    const storeCalls: string[] = [];
    const input = buildReleaseInput({
      acquire: async () => ({ kind: 'acquired', token: 't', rollout: haltedRollout }),
      save: async () => {
        storeCalls.push('save');
        return { kind: 'saved' };
      },
      release: async (keepState) => {
        storeCalls.push(`release ${keepState}`);
        return { kind: 'saved' };
      },
    });

    const { outcome } = await runCanaryRelease(input);

    expect(outcome).toMatchObject({ kind: 'rejected', reason: { code: 'lock-held' } });
    expect(storeCalls).toEqual(['release true']);
  });
});

describe('finishRolloutInPostStep', () => {
  const createFlakyAcquire = (times: number): (() => Promise<AcquireLockResult>) => {
    let attempts = 0;
    return async () => {
      attempts += 1;
      return attempts <= times
        ? { kind: 'failed', problem: { kind: 'unreachable', message: 'connection refused' } }
        : { kind: 'acquired', token: 't', rollout: null };
    };
  };

  test('retries the lock in the post step while the API server is unreachable', async () => {
    const input = buildReleaseInput({ acquire: createFlakyAcquire(10) });
    expect(await finishRolloutInPostStep(input, input.clock.now() + 240_000)).toEqual({ kind: 'nothing' });
  });

  test('returns the last error if the post step runs out of time', async () => {
    const input = buildReleaseInput({ acquire: createFlakyAcquire(1_000) });
    expect(await finishRolloutInPostStep(input, input.clock.now() + 240_000)).toEqual({
      kind: 'failed',
      why: 'connection refused',
    });
  });

  test('returns from the post step at once if the rollout is halted', async () => {
    const input = buildReleaseInput({
      acquire: async () => ({ kind: 'acquired', token: 't', rollout: haltedRollout }),
    });
    expect(await finishRolloutInPostStep(input, input.clock.now())).toEqual({ kind: 'nothing' });
  });
});

describe('progress reports', () => {
  test('does not report progress each time that metrics data appears or disappears', async () => {
    const clock = createFakeClock();
    let reportCount = 0;
    const onMilestone = (): void => {
      reportCount += 1;
    };
    let sampleCount = 0;
    const cluster = createFakeCluster({
      objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')],
    });
    const flappingProvider: MetricsProvider = {
      check: async () => ({ findings: [], scrapeIntervalMs: 1_000, minPollIntervalMs: 5_000 }),
      readHistory: async () => [],
      sample: async (queries) =>
        queries.map(({ metric, version }) => {
          sampleCount += 1;
          return sampleCount % 4 < 2
            ? { metric, version: version, kind: 'no-data', why: 'empty' }
            : { metric, version: version, kind: 'value', value: 0.1, at: clock.now() };
        }),
    };
    const plan = buildSplitRoutePlan({ metrics: [{ ...P99_THRESHOLD_METRIC, intervalMs: 5_000 }] });
    const steps = plan.steps.slice(0, 1).map((step) => ({ ...step, intervalMs: 600_000 }));
    const { stable } = buildTestObservation();
    const buildVersionState = (templateHash: string) => (stable === null ? null : { ...stable, templateHash });
    const workloadWithCanary: Workload = {
      ...mockWorkload,
      observe: () => ({ stable: buildVersionState('template-1'), canary: buildVersionState('template-2') }),
    };
    const context = createMockReconcileContext(cluster, {
      clock,
      provider: flappingProvider,
      workload: workloadWithCanary,
    });

    const { outcome } = await runRolloutToEnd(
      { holder: { id: 'run', runUrl: null }, onMilestone, store: createMockStateStore() },
      context,
      createInitialRollout({ ...plan, steps }, clock.now()),
    );

    expect(outcome).toMatchObject({ kind: 'finished' });
    expect(sampleCount).toBeGreaterThan(200);
    expect(reportCount).toBeLessThan(40);
  });
});

describe('releasing the lock after a rollout', () => {
  const ended = { ...createInitialRollout(buildSplitRoutePlan(), 0), phase: 'promoted' } as const;
  const finishAndGetWarnings = async (failures: number) => {
    let attempts = 0;
    const store = createMockStateStore({
      release: async () => {
        attempts += 1;
        return attempts > failures
          ? { kind: 'saved' }
          : { kind: 'failed', problem: { kind: 'unreachable', message: 'connection refused' } };
      },
    });
    const { outcome } = await runRolloutToEnd(
      { holder: { id: 'run', runUrl: null }, onMilestone: () => undefined, store },
      createMockReconcileContext(createFakeCluster()),
      ended,
    );
    return outcome.kind === 'finished' ? outcome.rollout.record.warnings : null;
  };

  test('retries a failed release of the lock, without a warning', async () => {
    expect(await finishAndGetWarnings(2)).toEqual([]);
  });

  test('warns if the Lease cannot be released', async () => {
    expect(await finishAndGetWarnings(99)).toEqual([expect.stringMatching(/Lease.*connection refused/)]);
  });
});
