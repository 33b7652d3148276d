import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../src/kube/objects/copied-kinds.ts';
import { createFencingGuard, readFencingToken } from '../../../src/kube/objects/fencing-tokens.ts';
import { createObjectRef, type KubeObject, type WriteRequest } from '../../../src/kube/objects/objects.ts';
import type { Plan } from '../../../src/model/plan.ts';
import { planSchema } from '../../../src/model/plan.ts';
import type { WriteIntent } from '../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import type { Workload } from '../../../src/ports/workload.ts';
import { buildPlannedWrites } from '../../../src/preflight/dry-run.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { createInitialRollout } from '../../../src/rollout/machine/start.ts';
import { EMPTY_CACHE } from '../../../src/rollout/reconciler/observe.ts';
import { executeWriteIntent } from '../../../src/rollout/reconciler/write.ts';
import { ok } from '../../../src/util/units.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aContext, aPlan, aRoute, guard, ROUTE, router, signal, workload } from '../rollout/reconciler/adapters.ts';
import { anInput } from './input.ts';

const COPY = createObjectRef(COPIED_RESOURCE_KINDS.NetworkPolicy, 'shop', 'checkout-canary');
const LATER = createFencingGuard('shop', 'checkout', 'token-2', 'r1');

const planned = (plural = COPY.plural): Plan => {
  const plan = aPlan();
  const companions = [{ ref: { ...COPY, plural }, body: { spec: {} } }];
  return { ...plan, target: { ...plan.target, companions } };
};

/** Creates what its target names, as it is. */
const copying: Workload = {
  ...workload,
  plan: (_seen, { companions }, { kind }) =>
    ok(
      kind === 'companions'
        ? companions.map(
            ({ ref, body }): WriteRequest => ({ verb: 'create', ref, contentType: 'application/json', body }),
          )
        : [],
    ),
};

describe('copies for the canary', () => {
  test('are sent dry with everything else', () => {
    const { requests } = buildPlannedWrites({
      cluster: fakeCluster(),
      router,
      workload: copying,
      watchdog: null,
      guard,
      seen: EMPTY_CACHE,
      plan: planned(),
    });

    expect(requests.map(({ verb, ref }) => `${verb} ${ref.kind}/${ref.name}`)).toContain(
      'create NetworkPolicy/checkout-canary',
    );
  });

  test('go with the rollout to the run that takes it over, so that it may remove them', async () => {
    const marks = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
    const made: KubeObject = { ...COPY, metadata: { name: COPY.name, namespace: 'shop', annotations: marks } };
    const cluster = fakeCluster({ objects: [made, aRoute(0)] });

    await executeWriteIntent(
      aContext(cluster, { workload: copying, guard: LATER }),
      createInitialRollout(planned(), 0),
      { kind: 'hold' },
      EMPTY_CACHE,
      { signal: signal(), remember: () => undefined },
    );

    const after = cluster.get(COPY);
    expect(
      after === null ? null : [readFencingToken(after, LATER.holder), readFencingToken(after, LATER.wayBack)],
    ).toEqual(['token-2', 'r1']);
  });

  test('hold no traffic up where they cannot be read', async () => {
    const cluster = fakeCluster({ objects: [aRoute(500)] });
    cluster.interfere((_verb, ref) => (ref.kind === COPY.kind ? { kind: 'forbidden', message: 'no' } : undefined));
    const context = aContext(cluster, { workload: copying });
    const options = { signal: signal(), remember: () => undefined };
    const carryOut = (intent: WriteIntent) =>
      executeWriteIntent(context, createInitialRollout(planned(), 0), intent, EMPTY_CACHE, options);

    expect(await carryOut({ kind: 'traffic', want: toWeightOnlyTraffic(700) })).toMatchObject({ kind: 'done' });
    expect(await carryOut({ kind: 'way-back' })).toMatchObject({ kind: 'done' });
    expect(cluster.get(ROUTE)?.['spec']).toEqual({ weight: 0 });
    expect(await carryOut({ kind: 'workload', stage: { kind: 'remove-companions' } })).toMatchObject({
      kind: 'refused',
    });
  });

  test('are of the resources that can be copied, whatever the saved state says', () => {
    expect(planSchema.safeParse(planned()).error).toBeUndefined();
    expect(planSchema.safeParse(planned('secrets')).success).toBe(false);
  });

  test('need the rights to make and remove them, and only of the kinds asked for', async () => {
    const asked: string[] = [];
    const cluster = fakeCluster({
      allowed: ({ resource, verb }) => {
        asked.push(`${verb} ${resource}`);
        return resource !== 'networkpolicies' || verb !== 'create';
      },
    });
    const spec = aSpec();
    const result = await runPreflight(
      anInput(cluster, {
        spec: { ...spec, surroundings: { ...spec.surroundings, copy: ['NetworkPolicy'] } },
        run: planned().run,
        workload: copying,
      }),
    );

    expect(result).toMatchObject({
      kind: 'rejected',
      findings: [{ code: 'forbidden', message: expect.stringContaining('networkpolicies') }],
    });
    expect(asked).toEqual(
      expect.arrayContaining(['list networkpolicies', 'patch networkpolicies', 'delete networkpolicies']),
    );
    expect(asked.join()).not.toContain('poddisruptionbudgets');
  });
});
