import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
} from '../../core/workloads/deployment/world.ts';

const STABLE = buildHealthyDeployment();
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const TARGET = resolveTargetOrThrow([STABLE, SERVICE]);
const CANARY = createPlannedCanaryObject(buildCacheForTarget(TARGET, [STABLE, SERVICE]), TARGET, 'canary', 1);
const STABLE_SET = buildOwnedReplicaSet(STABLE, 'aaa');

const observeWithPods = (pods: readonly KubeObject[], werePodsRead = true) =>
  deploymentWorkload.observe(
    buildCacheForTarget(TARGET, [STABLE, SERVICE, CANARY, STABLE_SET, ...pods], werePodsRead),
    TARGET,
  );
const buildRunningStatus = (startedAt: unknown, restartCount: unknown = 0) => ({
  restartCount,
  state: { running: { startedAt } },
});
const buildPodWithStatus = (status: Record<string, unknown>, name = 'checkout-aaa-bbbbb') =>
  buildOwnedPod(STABLE_SET, 'bbbbb', { name, metadata: { uid: 'u1' }, status });
const getPodFingerprint = (status: Record<string, unknown>) =>
  observeWithPods([buildPodWithStatus(status)]).stable?.restartFingerprints?.['checkout-aaa-bbbbb'];

describe("a pod's restart fingerprint in `lives`", () => {
  test('fingerprints a pod by its uid, total restart count and latest container start', () => {
    const fingerprint = getPodFingerprint({
      containerStatuses: [buildRunningStatus('2026-01-01T00:00:09Z', 2), buildRunningStatus('2026-01-01T00:00:10Z', 1)],
      initContainerStatuses: [buildRunningStatus('2026-01-01T00:00:05Z', 4)],
    });

    expect(fingerprint).toBe('u1/7/2026-01-01T00:00:10Z');
  });

  test('fingerprints a pod before any container has started', () => {
    expect(getPodFingerprint({})).toBe('u1/0/');
    expect(
      getPodFingerprint({ containerStatuses: [{ restartCount: 0, state: { waiting: { reason: 'ErrImagePull' } } }] }),
    ).toBe('u1/0/');
  });

  test("ignores invalid timestamps and restart counts in a pod's status", () => {
    const fingerprint = getPodFingerprint({
      containerStatuses: [
        buildRunningStatus('x'.repeat(100_000), -1),
        buildRunningStatus({ toString: 'x' }, '7'),
        null,
        3,
        buildRunningStatus('2026'),
      ],
    });

    expect(fingerprint).toBe('u1/0/');
  });
});

describe("a version's pod fingerprints", () => {
  test("fingerprints only each version's own pods", () => {
    const set = buildOwnedReplicaSet(CANARY, 'ccc', 1, 1);
    const { stable, canary } = observeWithPods([
      buildPodWithStatus({}),
      set,
      buildOwnedPod(set, 'ddddd'),
      buildOwnedPod(null, 'eeeee'),
    ]);

    expect(Object.keys(stable?.restartFingerprints ?? {})).toEqual(['checkout-aaa-bbbbb']);
    expect(Object.keys(canary?.restartFingerprints ?? {})).toEqual(['checkout-canary-ccc-ddddd']);
  });

  test('reports fingerprints as unknown if pods were not read, and as empty if there are none', () => {
    expect(observeWithPods([buildPodWithStatus({})], false).stable?.restartFingerprints).toBeNull();
    expect(observeWithPods([]).stable?.restartFingerprints).toEqual({});
  });

  test('fingerprints only the newest 1,000 pods', () => {
    const many = Array.from({ length: 1_100 }, (_, index) =>
      buildOwnedPod(STABLE_SET, '', {
        name: `p-${index}`,
        metadata: { creationTimestamp: new Date(Date.UTC(2026, 0, 1) + index * 1000).toISOString() },
      }),
    );
    const names = Object.keys(observeWithPods(many).stable?.restartFingerprints ?? {});

    expect(names).toHaveLength(1_000);
    expect(names).toContain('p-1099');
    expect(names).not.toContain('p-99');
  });

  test('skips pods named `constructor` or `__proto__`', () => {
    const restartFingerprints =
      observeWithPods(['constructor', '__proto__', 'fine'].map((name) => buildPodWithStatus({}, name))).stable
        ?.restartFingerprints ?? {};

    expect(Object.keys(restartFingerprints)).toEqual(['fine']);
    expect(Object.getPrototypeOf(restartFingerprints)).toBe(Object.prototype);
  });
});
