import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { ObjectRef } from '../../../src/kube/objects/objects.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, seenOf, type World, worldOf } from '../../conformance/world.ts';
import { objectFor } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'IngressRoute',
  plural: 'ingressroutes',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'traefik' });
const driver = driverOf(
  { router: traefikRouter, target, written: [ref] },
  createFencingGuard('shop', 'checkout', 'token-1', 'r-1'),
);

const specOf = (...lists: readonly (readonly unknown[])[]) => ({
  routes: lists.map((services, index) => ({ kind: 'Rule', match: `PathPrefix(\`/${index}\`)`, services })),
});
const worldWith = (...lists: readonly (readonly unknown[])[]): World =>
  worldOf([{ ref, object: objectFor(ref, specOf(...lists)) }]);
const servicesIn = (world: World): readonly unknown[] =>
  asArray(asRecord(objectAt(world, ref)['spec'])['routes']).map((route) => asRecord(route)['services']);
const checkout = { name: 'checkout', port: 80 };

test('a Service that is alone gets a copy of its entry beside it, with every setting, and is alone again at the end', () => {
  const full = {
    ...checkout,
    kind: 'Service',
    scheme: 'h2c',
    passHostHeader: false,
    responseForwarding: { flushInterval: '1ms' },
    serversTransport: 'mutual',
    strategy: 'p2c',
    nativeLB: true,
    middlewares: [{ name: 'strip' }],
  };
  const { world, original } = driver.start(worldWith([full], [{ name: 'search', port: 80 }]));
  const now = driver.set(world, 1000, original);

  expect(servicesIn(now)).toEqual([
    [
      { ...full, weight: 90 },
      { ...full, name: 'checkout-canary', weight: 10 },
    ],
    [{ name: 'search', port: 80 }],
  ]);
  expect(servicesIn(driver.restore(now, original))).toEqual([[full], [{ name: 'search', port: 80 }]]);
});

test('a weight of 0 means nothing while the Service is alone: it is split like any, and put back', () => {
  const { world, original } = driver.start(worldWith([{ ...checkout, weight: 0 }]));
  const now = driver.set(world, 5000, original);

  expect(traefikRouter.check(driver.read(world), target).filter(({ severity }) => severity === 'error')).toEqual([]);
  expect(servicesIn(now)).toEqual([
    [
      { ...checkout, weight: 50 },
      { ...checkout, name: 'checkout-canary', weight: 50 },
    ],
  ]);
  expect(servicesIn(driver.restore(now, original))).toEqual([[{ ...checkout, weight: 0 }]]);
  expect(traefikRouter.routesToService(objectAt(world, ref), { namespace: 'shop', name: 'checkout' })).toBe(true);
});

test('a weight of 0 is not put back beside what somebody has added since: nobody would get anything', () => {
  const { world, original } = driver.start(worldWith([{ ...checkout, weight: 0 }]));
  const now = objectAt(driver.set(world, 5000, original), ref);
  const [services] = servicesIn(worldOf([{ ref, object: now }]));
  const added = specOf([{ name: 'search', port: 80, weight: 0 }, ...asArray(services)]);
  const moved = worldOf([{ ref, object: { ...now, spec: added } }]);

  expect(servicesIn(driver.restore(moved, original))).toEqual([[{ name: 'search', port: 80, weight: 0 }, checkout]]);
});

test('one that leads to a TraefikService is no route to the Service: the weights are there', () => {
  const through = objectFor(ref, specOf([{ name: 'checkout', kind: 'TraefikService' }]));
  const direct = objectFor({ ...ref, name: 'direct' }, specOf([checkout]));
  const found = traefikRouter.candidates([through, direct], { namespace: 'shop', name: 'checkout' });

  expect(found.map(({ name }) => name)).toEqual(['direct']);
});

describe('what users on stable would notice of a second Service', () => {
  const errors = (...lists: readonly (readonly unknown[])[]) =>
    traefikRouter
      .check(driver.read(worldWith(...lists)), target)
      .filter(({ severity }) => severity === 'error')
      .map((one) => ({ code: one.code, message: lineOf(one), allow: one.allow }));
  const refused = (message: RegExp) => [
    { code: 'route-unsupported', message: expect.stringMatching(message), allow: 'IngressRoute/checkout' },
  ];

  test.each([
    ['a cookie', { sticky: { cookie: { name: 'pod' } } }, /traefik-pod-affinity .*sticky\.cookie/],
    ['an address', { strategy: 'hrw' }, /traefik-pod-affinity .*hrw/],
  ])('is refused where %s holds them on one pod', (_name, settings, message) => {
    expect(errors([{ ...checkout, ...settings }])).toEqual(refused(message));
  });

  test('is refused where Traefik reaches stable by its node ports: the canary has none', () => {
    expect(errors([{ ...checkout, nodePortLB: true }])).toEqual(refused(/traefik-node-port/));
  });

  test('is refused where two routes reach the Service with other settings, which would become those of one', () => {
    const message =
      /traefik-conflicting-settings .*spec\.routes\[0\]\.services.*spec\.routes\[1\]\.services.*Service checkout.*scheme/;

    expect(errors([checkout], [{ ...checkout, scheme: 'h2c' }])).toEqual(refused(message));
  });

  test.each([
    ['the settings are the same, one as the default', [checkout], [{ ...checkout, passHostHeader: true }]],
    ['the port is named otherwise', [checkout], [{ ...checkout, port: 'http', scheme: 'h2c' }]],
    [
      'they are one already, because neither is alone',
      [checkout, { name: 'search', port: 80 }],
      [
        { ...checkout, scheme: 'h2c' },
        { name: 'search', port: 80 },
      ],
    ],
  ])('is nothing where %s', (_name, one, other) => {
    expect(errors(one, other)).toEqual([]);
  });

  test('is only told of a TraefikService, which was released like this before, unless it holds users on a version', () => {
    const service: ObjectRef = { ...ref, kind: 'TraefikService', plural: 'traefikservices' };
    const found = (weighted: object) =>
      traefikRouter
        .check(
          seenOf(worldOf([{ ref: service, object: objectFor(service, { weighted }) }]), [service]),
          targetOf([service], { router: 'traefik' }),
        )
        .map(lineOf);
    const services = [{ ...checkout, nativeLB: true, strategy: 'hrw' }];

    expect(found({ services })).toEqual([expect.stringMatching(/warning traefik-pod-affinity/)]);
    expect(found({ services, sticky: { cookie: {} } })).toEqual([
      expect.stringMatching(/warning route-version-affinity/),
    ]);
  });
});
