import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { emissaryRouter } from '../../../src/routers/emissary.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { driverOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, seenOf, send, type World, without, worldOf, write } from '../../conformance/world.ts';
import { mapping, mappingOf } from './mappings.ts';
import { ingress, ingressOf, ingressWorld, NGINX, path, rule } from './nginx-ingresses.ts';
import { targetOf } from './routes.ts';

// What the engine of routers that make a second object does, whichever object it is.

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');

const leaf = fc.oneof(
  fc.constantFrom('checkout', 'checkout:80', 'checkout-canary', '/', 'nginx', 'true', ''),
  fc.integer(),
  fc.boolean(),
  fc.constant(null),
);
/** Any JSON, with the names that adapters look for. */
const hostile = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    leaf,
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(
      fc.constantFrom(
        'rules',
        'http',
        'paths',
        'backend',
        'service',
        'name',
        'port',
        'host',
        'prefix',
        'weight',
        '__proto__',
      ),
      tie('value'),
      { maxKeys: 4 },
    ),
  ),
})).value;

describe.each([
  ['nginx', nginxRouter, ingress()],
  ['emissary', emissaryRouter, mapping()],
] as const)('hostile objects: %s', (_name, router: TrafficRouter, ref: ObjectRef) => {
  const target = targetOf([ref]);
  const object = (of: ObjectRef, spec: unknown): KubeObject => ({
    apiVersion: of.apiVersion,
    kind: of.kind,
    metadata: {
      name: of.name,
      namespace: of.namespace,
      labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { [guard.wayBack.key]: guard.wayBack.value, [`${NGINX}canary-weight`]: '-1' },
    },
    spec,
  });

  test('no method throws', () => {
    fc.assert(
      fc.property(hostile, fc.option(hostile), fc.jsonValue(), (main, copy, original) => {
        const made = router.creates?.(target) ?? [];
        const seen = seenOf(
          worldOf([
            { ref, object: object(ref, main) },
            ...(copy === null ? [] : made.map((one) => ({ ref: one, object: object(one, copy) }))),
          ]),
          router.reads(target),
        );
        const saved = JSON.parse(JSON.stringify(original));
        router.check(seen, target, saved);
        router.candidates([object(ref, main)], { namespace: 'shop', name: 'checkout' });
        router.original(seen, target);
        router.current(seen, target, saved);
        for (const weight of [0, 5000]) router.plan(seen, target, toWeightOnlyTraffic(weight), guard, saved);
        router.planRollback(seen, target, guard, saved);
        router.planDeferredRollback(seen, target, guard);
        router.restore(seen, target, saved, guard);
        router.verify(seen, target, toWeightOnlyTraffic(0), saved);
      }),
      { seed: 20_261_122, numRuns: 300 },
    );
  });
});

describe('several objects', () => {
  const routes = [ingress('checkout'), ingress('shop')];
  const written = [ingress('checkout-canary'), ingress('shop-checkout-canary')];
  const target = targetOf(routes, { router: 'nginx' });
  const driver = driverOf({ router: nginxRouter, target, written, kept: routes } as never, guard);
  const [first = ingress(), second = ingress()] = written;
  const started = (weight: number): { world: World; original: ReturnType<typeof nginxRouter.original> } => {
    const { world, original } = driver.start(
      ingressWorld(
        ingressOf(ingress('checkout'), [rule('a.example', path('checkout'))]),
        ingressOf(ingress('shop'), [rule('b.example', path('checkout'))]),
      ),
    );
    return { world: driver.set(world, weight, original), original };
  };

  test('that give different shares are told, and brought together', () => {
    const { world, original } = started(500);
    const object = objectAt(world, second);
    const annotations = { ...object.metadata.annotations, [`${NGINX}canary-weight`]: '10' };
    const apart = write(world, second, { ...object, metadata: { ...object.metadata, annotations } });

    expect(driver.share(apart, original)).toBe(
      'Ingress shop/checkout-canary gives the canary 5%, Ingress shop/shop-checkout-canary 10%',
    );
    expect(driver.planned(apart, 500, original).map(({ ref }) => ref.name)).toEqual([second.name]);
    expect(driver.share(driver.set(apart, 500, original), original)).toBe(500);
  });

  test('one of which is gone: it is made again without traffic first, and the way back needs only the other', () => {
    const { world, original } = started(500);
    const half = without(world, [first]);
    const [creation, weight, ...rest] = driver.planned(half, 500, original);

    expect(rest).toEqual([]);
    expect(creation).toMatchObject({ verb: 'create', ref: { name: first.name } });
    expect(weight && operationsOf(weight).filter(({ op }) => op === 'test')).toEqual([
      { op: 'test', path: expect.stringContaining('holder-'), value: 'token-1' },
      { op: 'test', path: expect.stringContaining('canary-weight'), value: '0' },
      { op: 'test', path: '/spec/ingressClassName', value: 'nginx' },
      { op: 'test', path: expect.stringContaining('ingress.class'), value: null },
    ]);
    expect(driver.share(driver.back(half, original), original)).toBe(0);
    expect(driver.share(driver.set(half, 500, original), original)).toBe(500);
  });

  test('are removed one by one, those that are going already not twice', () => {
    const { world, original } = started(0);
    const object = objectAt(world, first);
    const metadata = { ...object.metadata, deletionTimestamp: '2026-11-22T00:00:00Z' };
    const going = write(world, first, { ...object, metadata });

    const requests = nginxRouter.restore(driver.read(going), target, original, guard);

    expect(requests.map(({ verb, ref }) => `${verb} ${ref.name}`)).toEqual([`delete ${second.name}`]);
  });
});

describe('a copy that another controller may read', () => {
  const cases = [
    ['nginx', nginxRouter, ingress(), ingressOf(ingress(), [rule('a.example', path('checkout'))]), 'ingressClassName'],
    ['emissary', emissaryRouter, mapping(), mappingOf(mapping(), {}), 'ambassador_id'],
  ] as const;

  test.each(cases)('%s: gets no traffic, has none left, and is told', (_name, router, ref, object, field) => {
    const target = targetOf([ref]);
    const written = router.creates?.(target) ?? [];
    const driver = driverOf({ router, target, written, kept: [ref] } as never, guard);
    const { world, original } = driver.start(worldOf([{ ref, object }]));
    const [made = ref] = written;
    const moved = driver.set(world, 500, original);
    const other = write(moved, made, {
      ...objectAt(moved, made),
      spec: { ...asRecord(objectAt(moved, made)['spec']), [field]: 'other' },
    });
    const seen = driver.read(other);

    expect(driver.share(other, original)).toContain(`spec.${field} is "other", but `);
    expect(router.verify(seen, target, toWeightOnlyTraffic(500), original)).toMatchObject({
      kind: 'refused',
      code: 'route-changed',
      reason: expect.stringContaining('A different controller may serve it'),
    });
    expect(router.plan(seen, target, toWeightOnlyTraffic(2000), guard, original)).toMatchObject({ ok: false });
    for (const request of driver.planned(moved, 2000, original)) expect(send(other, request)).toBeNull();
    expect(router.planRollback(seen, target, guard, original)).toHaveLength(1);
    expect(router.restore(seen, target, original, guard)).toHaveLength(1);
  });
});
