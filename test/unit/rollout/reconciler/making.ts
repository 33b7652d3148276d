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

const weightIn = (seen: ObjectCache): number => Number(asRecord(getCachedObject(seen, MADE)?.['spec'])['weight'] ?? 0);

/** The user's route is only marked; the weight is that of an object that it makes beside it. */
export const making: TrafficRouter = {
  ...router,
  creates: () => [MADE],
  reads: ({ routes }) => [...routes, MADE],
  current: (seen) => ok(toWeightOnlyTraffic(weightIn(seen))),
  plan: (seen, target, want, guard) => {
    const weigh = buildJsonPatchRequest(MADE, [
      buildTestOperation(buildFencingTokenPath(MADE.kind, guard.holder), guard.holder.value),
      buildAddOperation('/spec/weight', want.canary),
    ]);
    if (getCachedObject(seen, MADE) !== null) return ok(weightIn(seen) === want.canary ? [] : [weigh]);
    const creation = buildManagedCreateRequest(MADE, { fields: { spec: { weight: 0 } } }, target, guard);
    return ok(want.canary === 0 ? [creation] : [creation, weigh]);
  },
  planRollback: (seen, _target, { wayBack }) =>
    weightIn(seen) === 0
      ? []
      : [
          buildJsonPatchRequest(MADE, [
            buildTestOperation(buildFencingTokenPath(MADE.kind, wayBack), wayBack.value),
            buildAddOperation('/spec/weight', 0),
          ]),
        ],
  restore: (seen, _target, _original, guard) => {
    const request = buildManagedDeleteRequest(seen, MADE, guard);
    return request === null ? [] : [request];
  },
};

export const makingPlan = (): Plan => {
  const plan = aPlan();
  return { ...plan, target: { ...plan.target, made: [MADE] } };
};
