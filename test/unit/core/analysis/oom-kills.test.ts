import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { readPodHealth } from '../../../../src/base/model/pod-health.ts';
import { podsStateSchema } from '../../../../src/base/model/pods-state.ts';
import { findCanaryOnlyOomKill, recordOomKills } from '../../../../src/core/analysis/pods/oom-kills.ts';
import { INITIAL_PODS_STATE } from '../../../../src/core/analysis/pods/pods.ts';

const START = Date.parse('2026-03-02T12:00:00Z');
const PERIOD = { startedAt: START + 400, firstStepAt: START + 60_000 };
const formatMinute = (minute: number): string => new Date(START + minute * 60_000).toISOString();

/** Builds a pod with an OOM kill. Times are minutes since the rollout's start. */
const buildKilledPod = ({
  created = 0,
  killed = 2,
  container = 'app',
  field = 'lastState',
  statuses = 'containerStatuses',
  reason = 'OOMKilled',
} = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', creationTimestamp: formatMinute(created) },
  spec: { containers: [{ name: 'app', resources: { limits: { memory: '512Mi' } } }] },
  status: {
    [statuses]: [
      { name: container, [field]: { terminated: { reason, exitCode: 137, finishedAt: formatMinute(killed) } } },
    ],
  },
});

const recordPoll = (canary: KubeObject[], stable: KubeObject[], state = INITIAL_PODS_STATE) =>
  recordOomKills(state, { canary: readPodHealth(canary), stable: readPodHealth(stable) }, PERIOD);

test.each([
  ['a kill before the restart', { field: 'state' }, null, 'app'],
  ['a kill of a starting pod', { killed: 0.5 }, null, 'app'],
  ['a kill of a native sidecar', { container: 'proxy', statuses: 'initContainerStatuses' }, null, 'proxy'],
  ['a kill of a pod that is older than the rollout', { created: -60 }, null, 'app'],
  ["a kill beside one of stable's sidecar", {}, { container: 'proxy' }, 'app'],
  ["a kill two days after stable's", {}, { killed: -48 * 60 }, 'app'],
  ["a kill some hours after stable's", {}, { killed: -5 * 60 }, undefined],
  ['a kill of both versions', {}, {}, undefined],
  ["a kill of an earlier release's pod", { created: -60, killed: -10 }, null, undefined],
  ["a kill of an earlier release's pod before the first step", { created: -60, killed: 0.5 }, null, undefined],
  ['exit code 137 after a failed liveness probe', { reason: 'Error' }, null, undefined],
])('decides which canary container to blame for %s', (_, canary, stable, container) => {
  const state = recordPoll([buildKilledPod(canary)], stable === null ? [] : [buildKilledPod(stable)]);

  expect(findCanaryOnlyOomKill(state)?.container).toBe(container);
});

test("keeps stable's OOM kill in the saved state after its pod is gone", () => {
  const saved = podsStateSchema.parse(JSON.parse(JSON.stringify(recordPoll([], [buildKilledPod()]))));
  const state = recordPoll([buildKilledPod()], [], saved);

  expect(state.oomKills?.canary).toMatchObject([{ container: 'app', memoryLimit: '512Mi' }]);
  expect(findCanaryOnlyOomKill(state)).toBeNull();
});
