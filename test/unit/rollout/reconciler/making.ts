import { buildFencingTokenPath } from '../../../../src/kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
} from '../../../../src/kube/objects/json-patch.ts';
import { buildManagedCreateRequest, buildManagedDeleteRequest } from '../../../../src/kube/objects/managed.ts';
import {
  createObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
} from '../../../../src/kube/objects/objects.ts';
import type { Plan } from '../../../../src/model/plan.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { ok } from '../../../../src/util/units.ts';
import { aPlan, aRoute, MARKS, ROUTE, router } from './adapters.ts';

export const MADE = createObjectRef(ROUTE, 'shop', 'checkout-canary');

export const aMade = (weight: number, annotations: Readonly<Record<string, string>> = MARKS): KubeObject => ({
  ...aRoute(weight, annotations),
  metadata: {
    name: MADE.name,
    namespace: 'shop',
    labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
    annotations,
  },
});

const readSiblingWeight = (cache: ObjectCache): number =>
  Number(asRecord(getCachedObject(cache, MADE)?.['spec'])['weight'] ?? 0);

/** A mock router that only annotates the user's route, and keeps the weight in a sibling route that it creates. */
export const making: TrafficRouter = {
  ...router,
  creates: () => [MADE],
  reads: ({ routes }) => [...routes, MADE],
  current: (cache) => ok(toWeightOnlyTraffic(readSiblingWeight(cache))),
  plan: (cache, target, desiredTraffic, guard) => {
    const weightPatch = buildJsonPatchRequest(MADE, [
      buildTestOperation(buildFencingTokenPath(MADE.kind, guard.holder), guard.holder.value),
      buildAddOperation('/spec/weight', desiredTraffic.canary),
    ]);
    if (getCachedObject(cache, MADE) !== null)
      return ok(readSiblingWeight(cache) === desiredTraffic.canary ? [] : [weightPatch]);
    const creation = buildManagedCreateRequest(MADE, { fields: { spec: { weight: 0 } } }, target, guard);
    return ok(desiredTraffic.canary === 0 ? [creation] : [creation, weightPatch]);
  },
  planRollback: (cache, _target, { wayBack }) =>
    readSiblingWeight(cache) === 0
      ? []
      : [
          buildJsonPatchRequest(MADE, [
            buildTestOperation(buildFencingTokenPath(MADE.kind, wayBack), wayBack.value),
            buildAddOperation('/spec/weight', 0),
          ]),
        ],
  restore: (cache, _target, _original, guard) => {
    const request = buildManagedDeleteRequest(cache, MADE, guard);
    return request === null ? [] : [request];
  },
};

export const makingPlan = (): Plan => {
  const plan = aPlan();
  return { ...plan, target: { ...plan.target, made: [MADE] } };
};
