import { describe, expect, test } from 'vitest';
import {
  describePodFailures,
  findPodHealthRollbackReason,
  INITIAL_PODS_STATE,
  updatePodHealthEvidence,
} from '../../../src/analysis/pods.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { readPodHealth } from '../../../src/model/pod-health.ts';
import type { PodsState } from '../../../src/model/pods-state.ts';

const LIMITS = { rollbackOdds: 30, minFailures: 3 };

const pod = ({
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

const stable = readPodHealth([...'123456789'].map((name) => pod({ name })));

const seenAs = (looks: readonly KubeObject[], share = 0.05): PodsState =>
  looks.reduce(
    (state, one, at) => updatePodHealthEvidence(state, { stable, canary: readPodHealth([one]) }, share, at),
    INITIAL_PODS_STATE,
  );

const FLAPPING = ['t0', 't1', 't2', 't3'].map((since) => pod({ since }));

describe("the canary's pods", () => {
  test.each([
    ['restarts before it was first ready', [pod({ ready: 'False' }), pod({ restartCount: 4, since: 't1' })]],
    ['an eviction', [pod(), pod({ ready: 'False', phase: 'Failed' })]],
    ['a node that is lost', [pod(), pod({ node: 'False' })]],
  ])('are not blamed for %s', (_, looks) => expect(describePodFailures(seenAs(looks))).toBeNull());

  test('have one crash counted once, however many looks and containers show it', () => {
    const down = { ready: 'False', since: 't1' };
    const state = seenAs([
      pod(),
      pod(down),
      pod(down),
      pod({ ...down, restartCount: 1 }),
      pod({ restartCount: 1, since: 't2' }),
    ]);

    expect(describePodFailures(state)).toBe('canary pods restarted once (last: OOMKilled), stable pods stayed up');
    expect(findPodHealthRollbackReason(state, LIMITS)).toBeNull();
  });

  test('fail on evidence when their probes fail again and again, also between two looks', () => {
    expect(findPodHealthRollbackReason(seenAs(FLAPPING), LIMITS)).toMatch(
      /became unready 3 times, stable pods stayed up\. Evidence score \d+/,
    );
  });

  test('may have most of the trouble while they have most of the traffic, but no crash loop', () => {
    expect(findPodHealthRollbackReason(seenAs(FLAPPING, 0.8), LIMITS)).toBeNull();
    expect(findPodHealthRollbackReason(seenAs([pod(), pod({ restartCount: 3 })], 0.8), LIMITS)).toContain(
      'c is in a crash loop',
    );
  });
});
