import { expect, test } from 'vitest';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
} from './world.ts';

const OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', { app: 'checkout' })];
const TARGET = resolveTargetOrThrow(OBJECTS);

const observeCanary = (replicas: number, conditions: readonly object[], podStatus = {}) => {
  const canary = {
    ...createPlannedCanaryObject(buildCacheForTarget(TARGET, OBJECTS), TARGET, 'canary', replicas),
    status: { conditions },
  };
  const replicaSet = buildOwnedReplicaSet(canary, 'bbb');
  const pods = [buildOwnedPod(replicaSet, 'bbbbb'), buildOwnedPod(replicaSet, 'ccccc', { status: podStatus })];
  return deploymentWorkload.observe(buildCacheForTarget(TARGET, [...OBJECTS, canary, replicaSet, ...pods]), TARGET)
    .canary;
};

test.each([
  ['Insufficient cpu', 'nodes'],
  ['Too many pods', 'nodes'],
  ["node(s) didn't match pod anti-affinity rules", 'nodes'],
  ["node(s) didn't match Pod's node affinity/selector", undefined],
  ['node(s) had untolerated taint {gpu: true}', undefined],
])('a pod that is unschedulable with "%s" has the shortage %s', (cause, expected) => {
  const message = `0/3 nodes are available: 3 ${cause}.`;
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];

  expect(observeCanary(2, [], { phase: 'Pending', conditions })?.shortage).toBe(expected);
});

test.each([
  [3, 'True', 'exceeded quota: compute', 'quota'],
  [3, 'False', 'exceeded quota: compute', undefined],
  [0, 'True', 'exceeded quota: compute', undefined],
  [3, 'True', 'failed quota: compute: must specify limits.cpu', undefined],
  [3, 'True', 'a policy requires anti-affinity', undefined],
])('%i replicas with ReplicaFailure=%s and "%s" have the shortage %s', (replicas, status, cause, expected) => {
  const message = `pods "checkout-canary-bbb-ddddd" is forbidden: ${cause}`;

  expect(observeCanary(replicas, [{ type: 'ReplicaFailure', status, message }])?.shortage).toBe(expected);
});
