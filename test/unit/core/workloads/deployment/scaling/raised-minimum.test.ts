import { expect, test } from 'vitest';
import { createFencingGuard } from '../../../../../../src/base/kube/fencing-tokens.ts';
import { HPA_KIND, type KubeObject, ObjectCache } from '../../../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../../../src/base/kube/refs.ts';
import { MAX_REPLICAS_PATH, MIN_REPLICAS_PATH, type Target } from '../../../../../../src/base/model/target.ts';
import {
  describeExternalAutoscalerChanges,
  getAutoscalerOverrideProgress,
  planAutoscalerRestore,
  planMinimumRaise,
  planOverridePatch,
} from '../../../../../../src/core/workloads/deployment/scaling.ts';
import { applyJsonPatchLikeApiServer } from '../../../../../fakes/json-patch.ts';

const ref = createObjectRef(HPA_KIND, 'shop', 'checkout');
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r1');
const annotations = { team: 'shop', [guard.holder.key]: guard.holder.value };
const UNLOCKED = { annotations: { team: 'shop' } };
const DELETED = { deletionTimestamp: '2026-03-01T10:00:00Z' };
const pinnedMinimum = { path: MIN_REPLICAS_PATH, originalValue: 2, pinnedValue: 9, earlierValues: [4, 6] };
const scaleUps = [
  { ref: { ...ref, kind: 'Deployment' }, to: { replicas: 5 } },
  { ref, to: { minReplicas: 7 } },
];
const target = { autoscaler: { ref, pinnedFields: [pinnedMinimum] }, wholeRelease: { scaleUps } } as unknown as Target;

const buildHpa = (minReplicas: number, metadata = {}, maxReplicas = 20) => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: { name: ref.name, uid: 'u1', resourceVersion: '1', annotations, ...metadata },
  spec: { minReplicas, maxReplicas },
});
const toCache = (hpa: KubeObject) => new ObjectCache({ objects: new Map([[toCacheKey(ref), hpa]]), lists: new Map() });
const apply = (planned: ReturnType<typeof planMinimumRaise>, hpa: KubeObject) =>
  planned.ok ? planned.value.reduce((object, { body }) => applyJsonPatchLikeApiServer(object, body), hpa) : 'refused';

test.each([
  ['the original value', 2, buildHpa(9), 2, 0],
  ['the first pinned value', 4, buildHpa(9), 2, 0],
  ['an earlier raise', 6, buildHpa(9), 2, 0],
  ['the last raise', 9, buildHpa(9), 2, 0],
  ["the release's value", 7, buildHpa(9), 7, 0],
  ["another writer's lower value", 5, 'refused', 5, 1],
  ["another writer's higher value", 12, buildHpa(12), 12, 1],
])('a raise and a restore respect other writers if minReplicas is %s', (_, current, raised, restored, notes) => {
  const hpa = buildHpa(current);
  expect(apply(planMinimumRaise(toCache(hpa), target, guard), hpa)).toEqual(raised);
  expect(apply(planAutoscalerRestore(toCache(hpa), target, guard), hpa)).toEqual(buildHpa(restored));
  expect(describeExternalAutoscalerChanges(toCache(hpa), target)).toHaveLength(notes);
});

test('the first raise locks the HPA and keeps its annotations', () => {
  const hpa = buildHpa(2, UNLOCKED);
  expect(apply(planMinimumRaise(toCache(hpa), target, guard), hpa)).toEqual(buildHpa(9));
});

const takenOver = buildHpa(4, { annotations: { [guard.holder.key]: 'token-2' } });

test.each([
  ['minReplicas changes after the read', buildHpa(4), buildHpa(5)],
  ['an unlocked HPA changes after the read', buildHpa(2, UNLOCKED), buildHpa(2, { resourceVersion: '2' })],
  ['another run holds the HPA', takenOver, takenOver],
])('the patch of a raise fails if %s', (_, read, live) => {
  const planned = planMinimumRaise(toCache(read), target, guard);
  expect(() => apply(planned, live)).toThrow();
});

test('does not patch an HPA that is being deleted', () => {
  for (const plan of [planOverridePatch, planMinimumRaise, planAutoscalerRestore])
    expect(plan(toCache(buildHpa(4, DELETED)), target, guard)).toEqual({ ok: true, value: [] });
});

test.each([
  [9, 9, 'done', 'pending'],
  [9, 20, 'pending', 'pending'],
  [2, 20, 'pending', 'done'],
])('with bounds of %i and %i, pinning both at 9 is %s and restoring them is %s', (minimum, maximum, held, released) => {
  const pinnedFields = [pinnedMinimum, { path: MAX_REPLICAS_PATH, originalValue: 20, pinnedValue: 9 }];
  const bothPinned = { ...target, autoscaler: { ref, pinnedFields } };
  const cache = toCache(buildHpa(minimum, {}, maximum));
  expect(getAutoscalerOverrideProgress(cache, bothPinned, 'hold-autoscaler').kind).toBe(held);
  expect(getAutoscalerOverrideProgress(cache, bothPinned, 'release-autoscaler').kind).toBe(released);
});
