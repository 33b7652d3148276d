import { expect, test } from 'vitest';
import { HPA_KIND } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import { MIN_REPLICAS_PATH } from '../../../../../src/base/model/target.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import {
  describeStableAutoscalerWait,
  getAutoscalerResizeDueTime,
  recordAutoscalerResize,
  withMinReplicasForLoad,
} from '../../../../../src/core/rollout/machine/sizing.ts';
import { buildTestPlan, buildTestRollout } from '../../../../fakes/rollout.ts';

const ref = createObjectRef(HPA_KIND, 'shop', 'checkout');
const pin = (pinnedValue: number) => ({ path: MIN_REPLICAS_PATH, originalValue: 2, pinnedValue });
const DEFAULTS = {
  stable: 12,
  canary: 3,
  weight: 2000,
  pinned: 10 as number | null,
  minimum: 2,
  maxReplicas: 50,
  metric: 'Pods',
  released: 0,
  committedAt: null as number | null,
  isUndoing: false,
  readyTimeoutMs: 300_000,
  phase: 'progressing',
  stage: 'bake',
};

/** Stable had 10 pods at the start. By default, the load now needs 15. */
const buildRollout = (changes: Partial<typeof DEFAULTS> = {}) => {
  const given = { ...DEFAULTS, ...changes };
  const plan = buildTestPlan({ releasedReplicas: given.released });
  const spec = { maxReplicas: given.maxReplicas, metrics: [{ type: 'Resource' }, { type: given.metric }] };
  const target = {
    ...plan.target,
    hpa: { ref, minimum: given.minimum },
    autoscaler: given.pinned === null ? null : { ref, pinnedFields: [pin(given.pinned)] },
    copiedResources: [
      { ref: { ...ref, kind: 'PodMonitor' }, manifest: {} },
      { ref, manifest: { spec } },
    ],
  };
  return buildTestRollout({
    plan: { ...plan, target, timings: { ...plan.timings, readyTimeoutMs: given.readyTimeoutMs } },
    phase: given.phase,
    stage: { name: given.stage, since: 0 },
    traffic: { desired: toTrafficSplit(given.weight) },
    promotion: { committedAt: given.committedAt, isUndoing: given.isUndoing },
    observation: { stable: { replicas: given.stable }, canary: { replicas: given.canary } },
  } as never);
};

test.each([
  [15, 'stable has grown', {}],
  [15, 'stable has grown during the promotion', { phase: 'promoting' }],
  [14, 'maxReplicas is lower than the load needs', { maxReplicas: 14 }],
  [13, 'the canary has fewer pods than its share', { canary: 1 }],
  [17, 'the canary has more pods than its share, which is rounded up', { stable: 13, canary: 9 }],
  [20, 'the canary has all traffic', { weight: 10_000, canary: 20 }],
  [13, 'one of two metrics is External', { metric: 'External', canary: 13 }],
  [13, 'one of two metrics is of an Object', { metric: 'Object', canary: 13 }],
  [15, "stable has grown before it gets the release's pods", { released: 12 }],
  [15, 'the HPA was not pinned before', { pinned: null, minimum: 10 }],
])('plans a minReplicas of %i if %s', (pinnedValue, _, changes) => {
  const { autoscaler } = withMinReplicasForLoad(buildRollout(changes), 0).plan.target;
  expect(autoscaler).toMatchObject({
    ref,
    pinnedFields: [{ pinnedValue, originalValue: { ...DEFAULTS, ...changes }.minimum }],
  });
});

test.each([
  ['stable has its initial size', { stable: 10 }],
  ['stable has only followed an earlier raise', { pinned: 12 }],
  ["stable has only followed the user's minimum", { pinned: null, minimum: 12 }],
  ["the user's minimum is enough", { pinned: null, minimum: 12, canary: 12 }],
  ['the load has fallen', { pinned: 20, canary: 15 }],
  ['maxReplicas is reached', { maxReplicas: 10 }],
  ["the canary's pods come with the release", { stable: 10, canary: 20, released: 20 }],
  ["stable's pods came with its update", { released: 12, committedAt: 1 }],
  ['a rollback has begun', { phase: 'rolling-back' }],
  ['the clean-up has begun', { stage: 'release-autoscaler' }],
  ['Helm is taking over', { stage: 'hand-over-route' }],
])('keeps minReplicas if %s', (_, changes) => {
  const rollout = buildRollout(changes);
  expect(withMinReplicasForLoad(rollout, 0)).toBe(rollout);
});

const raised = withMinReplicasForLoad(buildRollout(), 1_000);

test('remembers the original and every earlier minReplicas after two raises', () => {
  const { plan } = withMinReplicasForLoad({ ...buildRollout({ stable: 16 }), plan: raised.plan }, 0);
  expect(plan.target.autoscaler?.pinnedFields).toEqual([{ ...pin(19), earlierValues: [10, 15] }]);
});

test('writes a raise only after the state is saved, and not in a rollback', () => {
  const saved = updateRollout(raised, { effects: { savedRevision: raised.effects.revision } });
  const rollouts = [raised, saved, updateRollout(saved, { phase: 'rolling-back' }), buildRollout()];
  expect(rollouts.map(getAutoscalerResizeDueTime)).toEqual([Infinity, 1_000, Infinity, Infinity]);
});

test.each([
  ['ends with a successful write', 15, { kind: 'done' }, undefined, 0],
  ['stays due after the write of a lower value', 14, { kind: 'done' }, 1_000, 0],
  ['is retried after a failure', 15, { kind: 'failed' }, 7_000, 0],
  ['is retried after a temporary rejection', 15, { kind: 'refused', final: false }, 7_000, 0],
  ['ends with a warning after a final rejection', 15, { kind: 'refused', final: true }, undefined, 1],
])('a raise %s', (_, replicas, outcome, dueAt, warnings) => {
  const { effects, record } = recordAutoscalerResize(raised, replicas, outcome as never, 2_000);
  expect([effects.autoscalerResizeAt, record.warnings.length]).toEqual([dueAt, warnings]);
});

test.each([
  ['waits for a raised minimum', { pinned: 13 }, 59_999, true],
  ['waits a minute at most', { pinned: 13 }, 60_000, false],
  ['waits half of `ready-timeout` at most', { pinned: 13, readyTimeoutMs: 20_000 }, 10_000, false],
  ['goes on once stable has the pods', { pinned: 12 }, 0, false],
  ['goes on if nothing was raised', { stable: 9 }, 0, false],
  ["waits for the release's pods", { released: 13 }, 0, true],
  ["ignores the release's pods while it is undone", { released: 13, isUndoing: true }, 0, false],
])('a rollout with an HPA %s', (_, changes, now, isWaiting) => {
  expect(describeStableAutoscalerWait(buildRollout(changes), now) !== null).toBe(isWaiting);
});
