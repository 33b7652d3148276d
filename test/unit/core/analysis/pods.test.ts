import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { readPodHealth } from '../../../../src/base/model/pod-health.ts';
import type { PodsState } from '../../../../src/base/model/pods-state.ts';
import {
  describePodFailures,
  findPodFailure,
  INITIAL_PODS_STATE,
  updatePodHealthEvidence,
} from '../../../../src/core/analysis/pods/pods.ts';

const LIMITS = { rollbackOdds: 30, minFailures: 3 };

const buildPod = ({
  name = 'c',
  restartCount = 0,
  ready = 'True',
  since = 't0',
  phase = 'Running',
  node = 'True',
} = {}): KubeObject => {
  const container = { restartCount, lastState: { terminated: { reason: 'OOMKilled', exitCode: 137 } } };
  const conditions = [
    { type: 'Ready', status: node },
    { type: 'ContainersReady', status: ready, lastTransitionTime: since },
  ];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    status: { phase, conditions, containerStatuses: [container, container] },
  };
};

const stableHealth = readPodHealth([...'123456789'].map((name) => buildPod({ name })));

const recordCanaryPodPolls = (polls: readonly KubeObject[], share = 0.05): PodsState =>
  polls.reduce(
    (state, canaryPod, at) =>
      updatePodHealthEvidence(state, { stable: stableHealth, canary: readPodHealth([canaryPod]) }, share, at),
    INITIAL_PODS_STATE,
  );

const FLAPPING_POD_POLLS = ['t0', 't1', 't2', 't3'].map((since) => buildPod({ since }));

describe("health of the canary's pods", () => {
  test.each([
    ['restarts before it was first ready', [buildPod({ ready: 'False' }), buildPod({ restartCount: 4, since: 't1' })]],
    ['an eviction', [buildPod(), buildPod({ ready: 'False', phase: 'Failed' })]],
    ['a lost node', [buildPod(), buildPod({ node: 'False' })]],
  ])('does not blame the canary for %s', (_, polls) =>
    expect(describePodFailures(recordCanaryPodPolls(polls))).toBeNull(),
  );

  test('counts one crash once, however many polls and containers show it', () => {
    const down = { ready: 'False', since: 't1' };
    const state = recordCanaryPodPolls([
      buildPod(),
      buildPod(down),
      buildPod(down),
      buildPod({ ...down, restartCount: 1 }),
      buildPod({ restartCount: 1, since: 't2' }),
    ]);

    expect(describePodFailures(state)).toBe('canary pods restarted once (last: OOMKilled), stable pods stayed up');
    expect(findPodFailure(state, LIMITS)).toBeNull();
  });

  test('rolls back a canary pod that keeps becoming unready, even between two polls', () => {
    expect(findPodFailure(recordCanaryPodPolls(FLAPPING_POD_POLLS), LIMITS)).toMatch(
      /became unready 3 times, stable pods stayed up\. Evidence score \d+/,
    );
  });

  test('tolerates unready canary pods at a weight of 80%, but not a crash loop', () => {
    expect(findPodFailure(recordCanaryPodPolls(FLAPPING_POD_POLLS, 0.8), LIMITS)).toBeNull();
    expect(findPodFailure(recordCanaryPodPolls([buildPod(), buildPod({ restartCount: 3 })], 0.8), LIMITS)).toContain(
      'c is in a crash loop',
    );
  });
});
