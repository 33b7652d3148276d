import { buildFencingTokenPath } from '../../../../../src/base/kube/fencing-tokens.ts';
import { JsonPatch } from '../../../../../src/base/kube/json-patch.ts';
import { buildManagedCreate, buildManagedDelete } from '../../../../../src/base/kube/managed.ts';
import type { KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../../../../src/base/ports/traffic-router.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  mockSplitRouter,
  OWN_FENCING_ANNOTATIONS,
  SPLIT_ROUTE_REF,
} from './adapters.ts';

export const SIBLING_ROUTE_REF = createObjectRef(SPLIT_ROUTE_REF, 'shop', 'checkout-canary');

export const buildSiblingSplitRoute = (
  weight: number,
  annotations: Readonly<Record<string, string>> = OWN_FENCING_ANNOTATIONS,
): KubeObject => ({
  ...buildSplitRoute(weight, annotations),
  metadata: {
    name: SIBLING_ROUTE_REF.name,
    namespace: 'shop',
    labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
    annotations,
  },
});

const readSiblingWeight = (cache: ObjectCache): number =>
  Number(asRecord(cache.get(SIBLING_ROUTE_REF)?.['spec'])['weight'] ?? 0);

/** A mock router that only annotates the user's route, and keeps the weight in a sibling route that it creates. */
export const mockSiblingRouter: TrafficRouter = {
  ...mockSplitRouter,
  listCreatedObjects: () => [SIBLING_ROUTE_REF],
  listReads: ({ routes }) => [...routes, SIBLING_ROUTE_REF],
  readTraffic: (cache) => ok(toTrafficSplit(readSiblingWeight(cache))),
  planTraffic: (cache, target, desiredTraffic, guard) => {
    const weightPatch = JsonPatch.request(SIBLING_ROUTE_REF, [
      JsonPatch.test(buildFencingTokenPath(SIBLING_ROUTE_REF.kind, guard.holder), guard.holder.value),
      JsonPatch.add('/spec/weight', desiredTraffic.canary),
    ]);
    if (cache.get(SIBLING_ROUTE_REF) !== null)
      return ok(readSiblingWeight(cache) === desiredTraffic.canary ? [] : [weightPatch]);
    const creation = buildManagedCreate(SIBLING_ROUTE_REF, { fields: { spec: { weight: 0 } } }, target, guard);
    return ok(desiredTraffic.canary === 0 ? [creation] : [creation, weightPatch]);
  },
  planRollback: (cache, _target, { rollbackToken }) =>
    readSiblingWeight(cache) === 0
      ? []
      : [
          JsonPatch.request(SIBLING_ROUTE_REF, [
            JsonPatch.test(buildFencingTokenPath(SIBLING_ROUTE_REF.kind, rollbackToken), rollbackToken.value),
            JsonPatch.add('/spec/weight', 0),
          ]),
        ],
  restore: (cache, _target, _original, guard) => {
    const request = buildManagedDelete(cache, SIBLING_ROUTE_REF, guard);
    return request === null ? [] : [request];
  },
};

export const buildSiblingRoutePlan = (): Plan => {
  const plan = buildSplitRoutePlan();
  return { ...plan, target: { ...plan.target, routerObjects: [SIBLING_ROUTE_REF] } };
};
