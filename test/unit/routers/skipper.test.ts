import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, send, type World, write } from '../../conformance/world.ts';
import { annotated, ingressOf, ingressRef, ingressRules, jsonIn, pathsOf, pathTo, serviceOf } from './ingresses.ts';
import { objectFor, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const WEIGHTS = 'zalando.org/backend-weights';

/**
 * How many predicates Skipper gives the route of each entry of a list to split it. They decide which of several routes with
 * one path gets a request. https://github.com/zalando/skipper at v0.27.65 (dataclients/kubernetes/traffic.go)
 */
const predicatesOf = <Entry>(entries: readonly Entry[], weigh: (entry: Entry) => number) => {
  const weights = entries.map(weigh);
  const isEven = weights.every((weight) => weight === 0);
  const last = isEven ? entries.length - 1 : weights.findLastIndex((weight) => weight > 0);
  return entries.map((entry, index) => ({
    entry,
    predicates: index === last ? 0 : 1 + Math.max(0, entries.length - index - 2),
  }));
};

const driverFor = (ref: ObjectRef) => {
  const target = targetOf([ref], { router: 'skipper' });
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = driverOf({ router: skipperRouter, target, written: [ref] } as never, guard);
  const errors = (world: World): readonly string[] =>
    skipperRouter
      .check(driver.read(world), target)
      .filter(({ severity }) => severity === 'error')
      .map(lineOf);
  return { target, guard, errors, ...driver };
};

describe('an Ingress', () => {
  const driver = driverFor(ingressRef());
  const ingresses = worldWith('ingresses');
  const now = (world: World): KubeObject => objectAt(world, ingressRef());
  const annotatedWith = (world: World, more: Readonly<Record<string, string>>): World =>
    write(world, ingressRef(), {
      ...now(world),
      metadata: { ...now(world).metadata, annotations: { ...now(world).metadata.annotations, ...more } },
    });
  const services = (world: World): readonly string[] => ingressRules(now(world)).flatMap(pathsOf).map(serviceOf);
  const several = ingressOf([
    { host: 'a.example', paths: [pathTo('checkout', '/pay'), pathTo('search', '/'), pathTo('checkout', '/')] },
    { host: 'b.example', paths: [pathTo('checkout', '/')] },
  ]);

  test('the canary stands before all others of its path, everywhere, in one patch with the weights', () => {
    const shared = ingressOf([
      { host: 'a.example', paths: [pathTo('checkout', '/pay'), pathTo('search', '/'), pathTo('checkout', '/')] },
      { host: 'b.example', paths: [pathTo('checkout', '/')] },
    ]);
    const { world, original } = driver.start(ingresses(shared));
    const first = driver.set(world, 0, original);

    expect(driver.planned(world, 0, original)).toHaveLength(1);
    expect(services(first)).toEqual([
      ...['checkout-canary', 'checkout', 'checkout-canary', 'search', 'checkout'],
      ...['checkout-canary', 'checkout'],
    ]);
  });

  test.each([100, 5000, 9990])('at %i, the routes of others have as many predicates as they had', (weight) => {
    const { world, original } = driver.start(ingresses(several));
    const weigh = (one: World) => (path: unknown) => Number(jsonIn(now(one), WEIGHTS)[serviceOf(path)] ?? 0);
    const predicates = (one: World) =>
      ingressRules(now(one))
        .flatMap((rule) => Object.values(Object.groupBy(pathsOf(rule), (path) => String(asRecord(path)['path']))))
        .flatMap((group) => predicatesOf(group ?? [], weigh(one)))
        .filter(({ entry }) => serviceOf(entry) !== 'checkout-canary');

    expect(predicates(driver.set(world, weight, original))).toEqual(predicates(world));
  });

  test('an annotation that was not there is not there at the end, and the paths are gone', () => {
    const { world, original } = driver.start(ingresses(ingressOf([{ paths: [pathTo('checkout')] }])));
    const moved = driver.set(world, 500, original);
    const restored = driver.restore(moved, original);

    expect(jsonIn(now(moved), WEIGHTS)).toEqual({ checkout: 95, 'checkout-canary': 5 });
    expect(now(restored).metadata.annotations).not.toHaveProperty([WEIGHTS]);
    expect(services(restored)).toEqual(['checkout']);
  });

  test.each(['{"search":1}', '', 'null'])('a first annotation %j of somebody else is not written over', (text) => {
    const { world, original } = driver.start(ingresses(ingressOf([{ paths: [pathTo('checkout')] }])));
    const [request] = driver.planned(world, 500, original);
    const raced = annotatedWith(world, { [WEIGHTS]: text });

    expect(request && send(raced, request)).toBeNull();
    expect(request && send(annotatedWith(world, { other: '1' }), request)).not.toBeNull();
  });

  test('who removes the annotation gives the canary half, which is what is read', () => {
    const { world, original } = driver.start(ingresses(ingressOf([{ paths: [pathTo('checkout')] }])));
    const moved = driver.set(world, 500, original);
    const { [WEIGHTS]: _gone, ...annotations } = now(moved).metadata.annotations ?? {};
    const even = write(moved, ingressRef(), { ...now(moved), metadata: { ...now(moved).metadata, annotations } });

    expect(driver.share(even, original)).toBe(5000);
    expect(driver.share(driver.back(even, original), original)).toBe(0);
  });

  test('an annotation that somebody took away meanwhile is not there at the end, after one write', () => {
    const { world, original } = driver.start(ingresses(ingressOf([{ paths: [pathTo('checkout')] }])));
    const moved = driver.set(world, 500, original);
    const { [WEIGHTS]: _gone, ...annotations } = now(moved).metadata.annotations ?? {};
    const without = write(moved, ingressRef(), { ...now(moved), metadata: { ...now(moved).metadata, annotations } });
    const [request] = skipperRouter.restore(driver.read(without), driver.target, original, driver.guard);
    const restored = driver.restore(without, original);

    expect(now(restored).metadata.annotations).not.toHaveProperty([WEIGHTS]);
    expect(services(restored)).toEqual(['checkout']);
    expect(skipperRouter.restore(driver.read(restored), driver.target, original, driver.guard)).toEqual([]);
    expect(request && send(moved, request)).toBeNull();
  });

  test('one path that lost its entry is put right again', () => {
    const { world, original } = driver.start(ingresses(several));
    const moved = driver.set(world, 500, original);
    const [first, second] = ingressRules(now(moved));
    const paths = pathsOf(first).filter((_path, index) => index !== 0);
    const lost = write(
      moved,
      ingressRef(),
      withSpec(now(moved), { rules: [{ ...asRecord(first), http: { paths } }, second] }),
    );

    expect(driver.share(lost, original)).toMatch(/has no canary backend/);
    expect(services(driver.set(lost, 500, original))).toEqual(services(moved));
    expect(now(driver.restore(lost, original))['spec']).toEqual(several['spec']);
  });

  test('entries that somebody put in another order all go', () => {
    const { world, original } = driver.start(ingresses(several));
    const moved = driver.set(world, 500, original);
    const rules = ingressRules(now(moved)).map((rule) => ({
      ...asRecord(rule),
      http: { paths: [...pathsOf(rule)].reverse() },
    }));
    const reversed = write(moved, ingressRef(), withSpec(now(moved), { rules }));

    expect(services(driver.restore(reversed, original))).toEqual(['checkout', 'search', 'checkout', 'checkout']);
  });

  test('a weight of a Service that shares no path with stable may be anything, and stays', () => {
    const weights = '{"elsewhere": 0.25}';
    const { world, original } = driver.start(ingresses(annotated(several, { [WEIGHTS]: weights })));
    const moved = driver.set(world, 500, original);

    expect(jsonIn(now(moved), WEIGHTS)).toMatchObject({ elsewhere: 0.25 });
    expect(now(driver.restore(moved, original)).metadata.annotations?.[WEIGHTS]).toBe(weights);
  });

  test('a path of the canary that lost stable beside it leads to stable again', () => {
    const { world, original } = driver.start(ingresses(ingressOf([{ paths: [pathTo('checkout')] }])));
    const moved = driver.set(world, 500, original);
    const alone = [{ http: { paths: [pathTo('checkout-canary')] } }];
    const lost = write(moved, ingressRef(), withSpec(now(moved), { rules: alone }));

    expect(services(driver.back(lost, original))).toEqual(['checkout']);
  });

  test.each([
    ['one that has a predicate more', 'Method("OPTIONS") -> status(200) -> <shunt>', {}, 1],
    ['one that has two more', 'a: Method("OPTIONS") && Header("x", "a;b -> (c)") -> <shunt>', {}, 0],
    ['one with the weight that keeps it first', 'Method("OPTIONS") && Weight(1) -> <shunt>', {}, 0],
    [
      'one that has as many',
      'Method("OPTIONS") -> <shunt>',
      { 'zalando.org/skipper-predicate': 'Cookie("a", /b/)' },
      0,
    ],
    ['one that has none', '* -> <shunt>', {}, 0],
  ])('a route of an annotation that the canary could take requests from is refused: %s', (_name, text, more, count) => {
    const one = ingressOf([{ paths: [pathTo('checkout')] }]);
    const found = driver.errors(ingresses(annotated(one, { 'zalando.org/skipper-routes': text, ...more })));

    expect(found.filter((message) => /skipper-route-priority .*skipper-routes/.test(message))).toHaveLength(count);
    expect(found).toHaveLength(count);
  });

  test('is found by the class or by the annotation', () => {
    const one = (spec: Readonly<Record<string, unknown>>) => ingressOf([{ paths: [pathTo('checkout')] }], spec);
    const found = (object: KubeObject) =>
      skipperRouter.candidates([object], { namespace: 'shop', name: 'checkout' }).length;

    expect(found(one({ ingressClassName: 'skipper' }))).toBe(1);
    expect(found(annotated(one({}), { 'kubernetes.io/ingress.class': 'skipper' }))).toBe(1);
    expect(found(annotated(one({}), { [WEIGHTS]: '{}' }))).toBe(1);
    expect(found(one({ ingressClassName: 'nginx' }))).toBe(0);
  });
});

describe('a RouteGroup', () => {
  const ref: ObjectRef = {
    apiVersion: 'zalando.org/v1',
    kind: 'RouteGroup',
    plural: 'routegroups',
    namespace: 'shop',
    name: 'checkout',
  };
  const driver = driverFor(ref);
  const app = { name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80, algorithm: 'random' };
  const group = objectFor(ref, { backends: [app], defaultBackends: [{ backendName: 'app' }] });
  const specOf = (world: World) => asRecord(objectAt(world, ref)['spec']);
  const copy = { ...app, name: 'app-canary', serviceName: 'checkout-canary' };

  test('the backend of the canary is defined as a copy with the first entry, and goes with the last', () => {
    const { world, original } = driver.start(worldWith('routegroups')(group));
    const first = driver.set(world, 0, original);

    expect(specOf(first)['backends']).toEqual([app, copy]);
    expect(specOf(first)['defaultBackends']).toEqual([
      { backendName: 'app-canary', weight: 0 },
      { backendName: 'app', weight: 100 },
    ]);
    expect(specOf(driver.restore(first, original))).toEqual(group['spec']);
  });

  test.each([100, 5000, 9990])('at %i, the routes of others have as many predicates as they had', (weight) => {
    const search = { backendName: 'search', weight: 1 };
    const shared = withSpec(group, { defaultBackends: [search, { backendName: 'app', weight: 3 }] });
    const { world, original } = driver.start(worldWith('routegroups')(shared));
    const predicates = (one: World) =>
      predicatesOf(asArray(specOf(one)['defaultBackends']).map(asRecord), (entry) => Number(entry['weight'] ?? 0))
        .filter(({ entry }) => entry['backendName'] !== 'app-canary')
        .map((one) => ({ name: one.entry['backendName'], predicates: one.predicates }));

    expect(predicates(driver.set(world, weight, original))).toEqual(predicates(world));
  });

  const methods = (...names: readonly string[]) => ({ methods: names });
  test.each([
    ['a method more', {}, methods('POST'), 1],
    ['two predicates more', {}, { ...methods('POST'), predicates: ['Header("x", "y")'] }, 0],
    ['the weight that keeps it first', {}, { ...methods('POST'), predicates: ['Weight(1)'] }, 0],
    ['other methods and a predicate more', methods('GET'), { ...methods('POST'), predicates: ['True()'] }, 0],
    ['another path', {}, { ...methods('POST'), pathSubtree: '/pay' }, 0],
    ['an expression for the path', {}, { pathRegexp: '^/a' }, 1],
  ])('a route that the canary could take requests from is refused: %s', (_name, own, other, count) => {
    const search = [{ backendName: 'search' }];
    const routes = [
      { pathSubtree: '/', ...own },
      { pathSubtree: '/', backends: search, ...other },
    ];
    const found = driver.errors(worldWith('routegroups')(withSpec(group, { routes })));

    expect(
      found.filter((message) => /skipper-route-priority .*spec\.routes\[1\].*spec\.routes\[0\]/.test(message)),
    ).toHaveLength(count);
    expect(found).toHaveLength(count);
  });

  test('a definition that somebody took away is put back with the next weight', () => {
    const { world, original } = driver.start(worldWith('routegroups')(group));
    const moved = driver.set(world, 500, original);
    const lost = write(moved, ref, withSpec(objectAt(moved, ref), { backends: [app] }));

    expect(asArray(specOf(driver.set(lost, 2000, original))['backends'])).toEqual([app, copy]);
    expect(specOf(driver.restore(lost, original))).toEqual(group['spec']);
  });

  test('an entry of the canary that lost stable beside it leads to stable again', () => {
    const { world, original } = driver.start(worldWith('routegroups')(group));
    const moved = driver.set(world, 500, original);
    const alone = [{ backendName: 'app-canary', weight: 5 }];
    const lost = write(moved, ref, withSpec(objectAt(moved, ref), { defaultBackends: alone }));

    expect(specOf(driver.back(lost, original))['defaultBackends']).toEqual([{ backendName: 'app', weight: 5 }]);
  });
});
