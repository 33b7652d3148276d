import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, send, sendAll, type World, worldOf } from '../../conformance/world.ts';
import { objectFor, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'TraefikService',
  plural: 'traefikservices',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'traefik' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = driverOf({ router: traefikRouter, target, written: [ref] }, guard);

const worldWith = (services: readonly unknown[], weighted: object = {}): World =>
  worldOf([{ ref, object: objectFor(ref, { weighted: { services, ...weighted } }) }]);
const servicesIn = (object: KubeObject): readonly unknown[] =>
  asArray(asRecord(asRecord(object['spec'])['weighted'])['services']);
const services = (world: World): readonly unknown[] => servicesIn(objectAt(world, ref));
const shared = [
  { name: 'search', port: 80, weight: 1 },
  { name: 'checkout', port: 'http', weight: 3 },
  { name: 'old' },
];

describe('the entry of the canary', () => {
  test('is there only while it gets something: an empty Service would take the whole TraefikService down', () => {
    const { world, original } = driver.start(worldWith([{ name: 'checkout', port: 80 }]));

    expect(services(driver.set(world, 0, original))).toEqual([{ name: 'checkout', port: 80 }]);
    expect(services(driver.set(world, 1000, original))).toEqual([
      { name: 'checkout', port: 80, weight: 90 },
      { name: 'checkout-canary', port: 80, weight: 10 },
    ]);
    expect(services(driver.set(driver.set(world, 1000, original), 0, original))).toEqual([
      { name: 'checkout', port: 80, weight: 100 },
    ]);
  });

  test('goes with the one request that returns the traffic', () => {
    const { world, original } = driver.start(worldWith(shared));
    const now = driver.set(world, 5000, original);

    const requests = traefikRouter.planRollback(driver.read(now), target, guard, original);

    expect(requests).toHaveLength(1);
    expect(operationsOf(requests[0] ?? never()).slice(-2)).toEqual([
      { op: 'add', path: '/spec/weighted/services/1/weight', value: 3000 },
      { op: 'remove', path: '/spec/weighted/services/2' },
    ]);
  });

  test('goes alone at weight 0, in whatever order somebody has put the entries', () => {
    const { world, original } = driver.start(
      worldWith([
        { name: 'checkout', port: 80 },
        { name: 'checkout', port: 81 },
      ]),
    );
    const now = driver.set(world, 1000, original);
    const [first, firstCanary, second, secondCanary] = services(now);
    const search = { name: 'search', port: 80 };
    const weighted = { services: [first, second, secondCanary, firstCanary, search] };
    const moved = worldOf([{ ref, object: withSpec(objectAt(now, ref), { weighted }) }]);

    expect(services(driver.set(moved, 0, original))).toEqual([
      { name: 'checkout', port: 80, weight: 100 },
      { name: 'checkout', port: 81, weight: 100 },
      search,
    ]);
  });

  test('is added beside the entry that it copies, whatever kind of port that has', () => {
    const { world, original } = driver.start(worldWith(shared));

    expect(services(driver.set(world, 5000, original))).toEqual([
      { name: 'search', port: 80, weight: 1000 },
      { name: 'checkout', port: 'http', weight: 1500 },
      { name: 'checkout-canary', port: 'http', weight: 1500 },
      { name: 'old', weight: 1000 },
    ]);
  });
});

const never = (): never => {
  throw new Error('there is no request');
};

describe('the way back that the watchdog is given before the first weight', () => {
  test.each([
    ['alone', [{ name: 'checkout', port: 80 }]],
    ['beside others', shared],
  ])('returns the traffic from every weight: %s', (_name, entries) => {
    const { world, original } = driver.start(worldWith(entries));
    const requests = traefikRouter.planDeferredRollback(driver.read(world), target, guard);

    expect(requests).toHaveLength(1);
    for (const weight of [50, 1000, 5000, 10_000]) {
      const now = driver.set(world, weight, original);
      const home = sendAll(now, requests);
      expect(driver.share(home, original)).toBe(0);
      expect(services(home)).toHaveLength(entries.length);
      expect(services(driver.restore(home, original))).toEqual(entries);
    }
  });

  test('is refused while there is nothing to return, and when the rollout may not go back', () => {
    const { world, original } = driver.start(worldWith(shared));
    const [request] = traefikRouter.planDeferredRollback(driver.read(world), target, guard);
    const unmarked = worldOf([
      { ref, object: objectFor(ref, asRecord(objectAt(driver.set(world, 1000, original), ref)['spec'])) },
    ]);

    expect(send(world, request ?? never())).toBeNull();
    expect(send(unmarked, request ?? never())).toBeNull();
  });

  test('is refused where somebody put an entry before ours', () => {
    const { world, original } = driver.start(worldWith([{ name: 'checkout', port: 80 }]));
    const [request] = traefikRouter.planDeferredRollback(driver.read(world), target, guard);
    const now = driver.set(world, 1000, original);
    const object = objectAt(now, ref);
    const moved = withSpec(object, { weighted: { services: [{ name: 'new', port: 80 }, ...servicesIn(object)] } });

    expect(send(worldOf([{ ref, object: moved }]), request ?? never())).toBeNull();
  });
});

describe('what it says', () => {
  const messages = (world: World) => traefikRouter.check(driver.read(world), target).map(lineOf);

  test('a cookie that holds users is a warning, before the first write only', () => {
    const sticky = worldWith([{ name: 'checkout' }], { sticky: { cookie: {} } });

    expect(messages(sticky).join()).toMatch(/route-version-affinity .*sticky\.cookie/);
    expect(messages(driver.start(sticky).world)).toEqual([]);
  });

  test('that an empty canary may take everybody down is a warning, where its pods are servers themselves', () => {
    const native = { name: 'checkout', nativeLB: true };

    expect(messages(worldWith([{ name: 'checkout' }]))).toEqual([
      expect.stringMatching(/traefik-empty-services .*404.*allowEmpty/),
    ]);
    expect(messages(worldWith([native]))).toEqual([]);
    expect(messages(driver.start(worldWith([{ name: 'checkout' }])).world)).toEqual([]);
  });

  test('nothing is claimed beyond what was written', () => {
    expect(traefikRouter.abilities).toMatchObject({ rung: 'V0', zeroWeightEntry: false });
  });

  test('the TraefikService that leads to the Service is found, and no other', () => {
    const named = (name: string, spec: unknown): KubeObject => objectFor({ ...ref, name }, spec);
    const found = traefikRouter.candidates(
      [
        named('direct', { weighted: { services: [{ name: 'checkout' }] } }),
        named('outer', { weighted: { services: [{ name: 'direct', kind: 'TraefikService' }] } }),
        named('copies', { mirroring: { name: 'checkout' } }),
        {
          ...named('old', { weighted: { services: [{ name: 'checkout' }] } }),
          apiVersion: 'traefik.containo.us/v1alpha1',
        },
      ],
      { namespace: 'shop', name: 'checkout' },
    );

    expect(found.map(({ name }) => name)).toEqual(['direct']);
  });
});
