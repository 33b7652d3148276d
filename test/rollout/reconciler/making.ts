import { markPath } from '../../../src/kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, testOf } from '../../../src/kube/objects/json-patch.ts';
import { makeRequest, unmakeRequest } from '../../../src/kube/objects/managed.ts';
import { type KubeObject, type ObjectCache, objectIn, objectRef } from '../../../src/kube/objects/objects.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import type { Plan } from '../../../src/rollout/model/plan.ts';
import { weightOnly } from '../../../src/rollout/model/traffic.ts';
import { fieldsOf } from '../../../src/util/shape.ts';
import { ok } from '../../../src/util/units.ts';
import { aPlan, aRoute, MARKS, ROUTE, router } from './adapters.ts';

export const MADE = objectRef(ROUTE, 'shop', 'checkout-canary');

export const aMade = (weight: number, annotations: Readonly<Record<string, string>> = MARKS): KubeObject => ({
  ...aRoute(weight, annotations),
  metadata: {
    name: MADE.name,
    namespace: 'shop',
    labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
    annotations,
  },
});

const weightIn = (seen: ObjectCache): number => Number(fieldsOf(objectIn(seen, MADE)?.['spec'])['weight'] ?? 0);

/** The user's route is only marked; the weight is that of an object that it makes beside it. */
export const making: TrafficRouter = {
  ...router,
  creates: () => [MADE],
  reads: ({ routes }) => [...routes, MADE],
  current: (seen) => ok(weightOnly(weightIn(seen))),
  plan: (seen, target, want, guard) => {
    const weigh = jsonPatch(MADE, [
      testOf(markPath(MADE.kind, guard.holder), guard.holder.value),
      addAt('/spec/weight', want.canary),
    ]);
    if (objectIn(seen, MADE) !== null) return ok(weightIn(seen) === want.canary ? [] : [weigh]);
    const creation = makeRequest(MADE, { fields: { spec: { weight: 0 } } }, target, guard);
    return ok(want.canary === 0 ? [creation] : [creation, weigh]);
  },
  wayBack: (seen, _target, { wayBack }) =>
    weightIn(seen) === 0
      ? []
      : [jsonPatch(MADE, [testOf(markPath(MADE.kind, wayBack), wayBack.value), addAt('/spec/weight', 0)])],
  restore: (seen, _target, _original, guard) => {
    const request = unmakeRequest(seen, MADE, guard);
    return request === null ? [] : [request];
  },
};

export const makingPlan = (): Plan => {
  const plan = aPlan();
  return { ...plan, target: { ...plan.target, made: [MADE] } };
};
