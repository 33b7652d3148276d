import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import { getCachedObject, type KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { WriteIntent } from '../../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import { buildPlannedWrites, dryRunPlannedWrites } from '../../../../src/preflight/dry-run.ts';
import { buildPlanDetails } from '../../../../src/preflight/plan-details.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import { EMPTY_CACHE, listPollRefs, readObjectsIntoCache } from '../../../../src/rollout/reconciler/observe.ts';
import { checkRouterObjectNamesFree } from '../../../../src/rollout/reconciler/router-objects.ts';
import { executeWriteIntent } from '../../../../src/rollout/reconciler/write.ts';
import { formatWatchdogRole } from '../../../../src/rollout/watchdog/index.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { ok, problem } from '../../../../src/util/units.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';
import { aContext, aRoute, aService, guard, MARKS, ROUTE, signal, workload } from './adapters.ts';
import { aMade, MADE, making, makingPlan } from './making.ts';

const aCluster = (...made: readonly KubeObject[]): FakeCluster =>
  fakeCluster({
    objects: [
      aRoute(0),
      aService('checkout', 'checkout'),
      aService('checkout-canary', 'checkout-canary', MARKS),
      ...made,
    ],
  });

const carryOut = (cluster: FakeCluster, intent: WriteIntent, by = guard, committedAt: number | null = null) =>
  executeWriteIntent(
    aContext(cluster, { router: making, guard: by }),
    { ...createInitialRollout(makingPlan(), 0), committedAt },
    intent,
    EMPTY_CACHE,
    { signal: signal(), remember: () => undefined },
  );

const shift: WriteIntent = { kind: 'traffic', want: toWeightOnlyTraffic(500) };
const sent = (cluster: FakeCluster) => cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);
const foreign = (): KubeObject => {
  const { labels: _, ...metadata } = aMade(0, {}).metadata;
  return { ...aMade(0, {}), metadata };
};

describe('an object that a router makes', () => {
  test('is created with both marks, the label of what we manage and the weight that was asked for', async () => {
    const cluster = aCluster();

    expect(await carryOut(cluster, shift)).toEqual({ kind: 'done', notes: [] });
    expect(sent(cluster)).toEqual(['create ok', 'patch ok']);
    expect(cluster.get(MADE)).toMatchObject({
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' }, annotations: MARKS },
      spec: { weight: 500 },
    });
  });

  test('is weighed where it is there already, as after a runner that died', async () => {
    const cluster = aCluster(aMade(0));

    expect(await carryOut(cluster, shift)).toEqual({ kind: 'done', notes: [] });
    expect(sent(cluster)).toEqual(['patch ok']);
  });

  test('is planned anew where somebody made it in between: the name is taken then', async () => {
    const cluster = aCluster();
    cluster.interfere((verb) => {
      if (verb === 'create') cluster.put(MADE, foreign());
      return undefined;
    });

    const outcome = await carryOut(cluster, shift);

    expect(outcome).toMatchObject({ kind: 'refused', code: 'object-exists', final: true });
    expect(sent(cluster)).toEqual(['create conflict']);
    expect(cluster.get(MADE)?.metadata.annotations).toEqual({});
  });

  test('returns the traffic like a route', async () => {
    const cluster = aCluster(aMade(500));

    expect(await carryOut(cluster, { kind: 'way-back' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)?.['spec']).toEqual({ weight: 0 });
  });

  test('is removed when the route is restored, and that can be repeated', async () => {
    const cluster = aCluster(aMade(0));

    expect(await carryOut(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)).toBeNull();
    expect(await carryOut(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(sent(cluster)).toEqual(['delete ok']);
  });

  test('of another rollout is not removed', async () => {
    const cluster = aCluster(aMade(0, {}));

    expect(await carryOut(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)).not.toBeNull();
  });

  test('that was gone when its delete came is as good as removed', async () => {
    const cluster = aCluster(aMade(0));
    cluster.interfere((verb) => {
      if (verb === 'delete') cluster.remove(MADE);
      return undefined;
    });

    expect(await carryOut(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
  });
});

describe('the marks on it', () => {
  const next = createFencingGuard('shop', 'checkout', 'token-2', 'r1');
  const marks = (cluster: FakeCluster) => cluster.get(MADE)?.metadata.annotations;

  test('are taken over by the next run', async () => {
    const cluster = aCluster(aMade(500));

    expect(await carryOut(cluster, { kind: 'claim' }, next)).toEqual({ kind: 'done', notes: [] });
    expect(marks(cluster)).toEqual({ ...MARKS, [next.holder.key]: 'token-2' });
  });

  test('are held, and not opened for a way back, past the point of no return', async () => {
    const cluster = aCluster(aMade(10_000));

    await carryOut(cluster, { kind: 'commit' });
    await carryOut(cluster, { kind: 'hold' }, next);

    expect(marks(cluster)).toEqual({ [next.holder.key]: 'token-2' });
  });

  test('open no way back where it is made anew past the point of no return', async () => {
    const cluster = aCluster();

    expect(await carryOut(cluster, shift, guard, 1_000)).toEqual({ kind: 'done', notes: [] });
    expect(marks(cluster)).toEqual({ [guard.holder.key]: 'token-1' });
  });

  test('are not written on what somebody else put there', async () => {
    const cluster = aCluster(foreign());

    expect(await carryOut(cluster, { kind: 'claim' })).toEqual({ kind: 'done', notes: [] });
    expect(marks(cluster)).toEqual({});
  });
});

/** An API server that gives what is created without a class a default one. */
const withClass = (cluster: FakeCluster, className: string | undefined): FakeCluster => ({
  ...cluster,
  send: async (request, options) => {
    const answer = await cluster.send(request, options);
    if (answer.kind !== 'ok' || request.verb !== 'create') return answer;
    return { kind: 'ok', value: { ...answer.value, spec: { ...asRecord(answer.value['spec']), className } } };
  },
});

const currentUnlessOther: TrafficRouter['current'] = (seen) =>
  asRecord(getCachedObject(seen, MADE)?.['spec'])['className'] === undefined
    ? ok(toWeightOnlyTraffic(0))
    : problem('the copy has class other');

describe('before the first write', () => {
  const found = async (...made: readonly KubeObject[]) => {
    const cluster = aCluster(...made);
    const read = await readObjectsIntoCache(cluster, [ROUTE, MADE], signal());
    if (read.kind === 'failed') throw new Error(read.what);
    return { cluster, seen: read.cache };
  };
  const { target } = makingPlan();

  test('a name that is free is no finding', async () => {
    expect(checkRouterObjectNamesFree((await found()).seen, target)).toEqual([]);
  });

  test.each([
    ['is not ours', foreign(), 'is not managed by this action', 'Rename it'],
    [
      'an earlier rollout left',
      aMade(0),
      'was left behind by another rollout',
      'delete splits.example.com checkout-canary',
    ],
    [
      'is on its way out',
      { ...aMade(0), metadata: { ...aMade(0).metadata, deletionTimestamp: '2026-03-01T10:00:00Z' } },
      'is still being deleted',
      'Re-run the job',
    ],
  ])('an object of the name that %s is refused, with what to do', async (_, object, message, advice) => {
    const [finding] = checkRouterObjectNamesFree((await found(object)).seen, target);

    expect(finding).toMatchObject({ severity: 'error', code: 'object-exists', where: 'Split shop/checkout-canary' });
    expect(finding?.message).toContain(message);
    expect(finding?.advice).toContain(advice);
  });

  test('it is created dry, and nothing that would need it to be there is sent', async () => {
    const { cluster, seen } = await found();
    const input = { cluster, router: making, workload, watchdog: null, guard, seen, plan: makingPlan() };

    expect(buildPlannedWrites(input).requests.map(({ verb, ref }) => `${verb} ${ref.name}`)).toEqual([
      'create checkout-canary',
    ]);
    expect(await dryRunPlannedWrites(input, signal())).toEqual([]);
    expect(cluster.get(MADE)).toBeNull();
  });

  test.each([
    ['as it is asked for', undefined, []],
    ['of another class, which the API server gives it', 'other', ['route-unsupported']],
  ])('it is made %s', async (_, className, codes) => {
    const { cluster, seen } = await found();
    const router = { ...making, current: currentUnlessOther };
    const input = { cluster: withClass(cluster, className), router, workload, watchdog: null, guard, seen };

    const findings = await dryRunPlannedWrites({ ...input, plan: makingPlan() }, signal());

    expect(findings.map(({ code }) => code)).toEqual(codes);
    expect(findings.every(({ message, severity }) => severity === 'error' && /has class other/.test(message))).toBe(
      true,
    );
  });

  test('a plan says that it is created and removed', async () => {
    const { cluster, seen } = await found();
    const ready = {
      kind: 'ready' as const,
      plan: makingPlan(),
      findings: [],
      router: making,
      seen,
      permissions: [],
    };

    const details = await buildPlanDetails(ready, {
      cluster,
      workload,
      watchdog: null,
      source: null,
      now: 0,
      signal: signal(),
    });

    expect(details.touches).toContainEqual({
      object: 'Split shop/checkout-canary',
      action: 'create',
      fields: ['spec.weight'],
    });
    expect(details.touches).toContainEqual({ object: 'Split shop/checkout-canary', action: 'delete', fields: [] });
  });
});

test('a light look reads it too, and the watchdog may patch it', () => {
  const plan = makingPlan();
  const watchdog = { image: 'kubectl:1', serviceAccount: 'canary', afterMs: 60_000 };

  const refs = listPollRefs({ router: making, workload, guard }, plan, 'light');

  expect(refs).toContainEqual(MADE);
  expect(formatWatchdogRole({ ...plan, watchdog })).toContain('resourceNames: ["checkout-canary"]');
});
