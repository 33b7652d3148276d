import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { openshiftRouter } from '../../../src/routers/openshift.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, send, sendAll, type World, write } from '../../conformance/world.ts';
import { objectFor, withAnnotations, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'openshift' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = driverOf({ router: openshiftRouter, target, written: [ref] } as never, guard);

const to = (name: string, weight = 100) => ({ kind: 'Service', name, weight });
const COOKIES_OFF = { 'haproxy.router.openshift.io/disable_cookies': 'true' };
const route = (
  termination: string | null = 'edge',
  annotations: Readonly<Record<string, string>> = COOKIES_OFF,
): KubeObject =>
  withAnnotations(
    {
      ...objectFor(ref, {
        host: 'shop.example',
        to: to('checkout'),
        ...(termination === null ? {} : { tls: { termination } }),
      }),
      status: { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'True' }] }] },
    },
    annotations,
  );
const world = (object: KubeObject): World => worldWith('routes')(object);
const bare = (now: World): World => {
  const object = objectAt(now, ref);
  const { generation: _generation, ...metadata } = object.metadata;
  return world({ ...object, metadata });
};
const specOf = (now: World) => asRecord(objectAt(now, ref)['spec']);
const messages = (object: KubeObject): string =>
  openshiftRouter
    .check(driver.read(world(object)), target)
    .map(lineOf)
    .join('\n');

describe('what keeps clients where they are', () => {
  test.each([
    ['a plain route', null, {}, /warning route-version-affinity/],
    ['an edge route', 'edge', {}, /route-version-affinity/],
    [
      'a reencrypt route',
      'reencrypt',
      { 'haproxy.router.openshift.io/disable_cookies': 'false' },
      /route-version-affinity/,
    ],
    ['an edge route without cookies', 'edge', COOKIES_OFF, /^$/],
    [
      'a passthrough route, whose clients keep their pod by their address until a second Service has a weight',
      'passthrough',
      {},
      /^warning route-splits-connections .*\nwarning openshift-source-balance (?!.*balance: source)/,
    ],
    [
      'a passthrough route that balances by address itself, and goes on so',
      'passthrough',
      { 'haproxy.router.openshift.io/balance': 'source' },
      /^warning route-splits-connections .*\nwarning openshift-source-balance .*balance: source(?!.*different pod)/,
    ],
    [
      'a route that balances by address, with the cookie of the router',
      'edge',
      { 'haproxy.router.openshift.io/balance': 'source' },
      /openshift-source-balance .*balance: source(?!.*different pod)/,
    ],
    [
      'a route that balances by address alone, whose clients change pods with each weight',
      'edge',
      { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'source' },
      /^warning openshift-source-balance .*balance: source.*different pod/,
    ],
  ])('%s', (_name, termination, annotations, expected) => {
    expect(messages(route(termination, annotations))).toMatch(expected);
  });

  test('a passthrough route with two Services goes in turn already, and changes nothing', () => {
    const object = withSpec(route('passthrough', {}), { alternateBackends: [to('search', 100)] });

    expect(messages(object)).not.toMatch(/openshift-source-balance/);
  });

  test('the way back takes the entry out, so that nobody stays with the canary by a cookie', () => {
    const { world: start, original } = driver.start(world(route()));
    const home = driver.back(driver.set(start, 5000, original), original);

    expect(specOf(home)['alternateBackends']).toBeUndefined();
    expect(specOf(home)['to']).toEqual(to('checkout'));
  });
});

describe('what a second Service would break is refused before the start', () => {
  const LEASTCONN = { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'leastconn' };
  const reencrypt = (tls: object = {}): KubeObject =>
    withSpec(route('reencrypt'), { tls: { termination: 'reencrypt', ...tls } });
  const found = (object: KubeObject) => openshiftRouter.check(driver.read(world(object)), target);

  test('reencrypt without a CA: the certificate of the canary names another Service', () => {
    expect(found(reencrypt())).toEqual([
      {
        rule: 'openshift-reencrypt',
        severity: 'error',
        code: 'route-unsupported',
        where: 'Route shop/checkout',
        message: expect.stringMatching(/destinationCACertificate.*checkout.*checkout-canary/),
        advice: expect.stringMatching(/openshift-service-ca\.crt.*route: replicas/),
        allow: 'reencrypt',
      },
    ]);
    expect(found(reencrypt({ destinationCACertificate: '' }))).toHaveLength(1);
  });

  test.each(['edge', 'passthrough'])('leastconn, on a route that is %s: it does not go by weights', (termination) => {
    const errors = found(route(termination, LEASTCONN)).filter(({ severity }) => severity === 'error');

    expect(errors).toMatchObject([
      {
        code: 'route-unsupported',
        rule: 'openshift-leastconn',
        message: expect.stringMatching(/leastconn.*25%/),
        allow: 'leastconn',
      },
    ]);
  });

  test.each([
    ['reencrypt with a CA, whose pods are not asked for a name', reencrypt({ destinationCACertificate: 'PEM' })],
    ['roundrobin', route('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'roundrobin' })],
    ['random', route('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'random' })],
    [
      'a balance that the router does not know, and passes over',
      route('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'leastconn ' }),
    ],
  ])('and not %s', (_name, object) => {
    expect(found(object)).toEqual([]);
  });

  test('but not where a rollout is open on such a route: it goes on, and back', () => {
    const object = withAnnotations(reencrypt(), LEASTCONN);
    const { world: start, original } = driver.start(world(object));
    const now = driver.set(start, 500, original);

    expect(openshiftRouter.check(driver.read(now), target, original)).toEqual([]);
    expect(driver.share(driver.set(now, 2000, original), original)).toBe(2000);
    expect(specOf(driver.restore(driver.back(now, original), original))).toEqual(asRecord(object['spec']));
  });
});

describe('what is written', () => {
  test('before the first weight there is no entry, and both weights come in one patch', () => {
    const { world: start, original } = driver.start(world(route()));

    expect(driver.planned(start, 0, original)).toEqual([]);
    const spec = specOf(driver.set(start, 500, original));
    expect(spec['to']).toEqual(to('checkout', 95));
    expect(spec['alternateBackends']).toEqual([to('checkout-canary', 5)]);
  });

  test('where somebody made the canary the first backend, the way back makes it stable, with the weight of both', () => {
    const { world: start, original } = driver.start(world(route()));
    const now = driver.set(start, 3000, original);
    const swapped = write(
      now,
      ref,
      withSpec(objectAt(now, ref), { to: to('checkout-canary', 30), alternateBackends: [to('checkout', 70)] }),
    );

    const home = driver.back(swapped, original);

    expect(specOf(home)['to']).toEqual(to('checkout', 100));
    expect(specOf(home)['alternateBackends']).toBeUndefined();
  });

  test('a way back from before somebody added an alternate is refused: it would take that one out too', () => {
    const { world: start, original } = driver.start(world(route()));
    const now = driver.set(start, 3000, original);
    const back = openshiftRouter.planDeferredRollback(driver.read(now), target, guard);
    const alternateBackends = [to('checkout-canary', 30), to('other', 50)];
    const added = write(now, ref, withSpec(objectAt(now, ref), { alternateBackends }));

    for (const request of back) expect(send(added, request)).toBeNull();
    expect(specOf(sendAll(now, back))['alternateBackends']).toBeUndefined();
    expect(specOf(driver.back(added, original))['alternateBackends']).toEqual([to('other', 50)]);
  });

  // https://github.com/openshift/openshift-apiserver/blob/main/pkg/route/apiserver/registry/route/strategy.go sets none.
  test('a route without a generation is tested by its version: an alternate added since is not written over', () => {
    const { world: claimed, original } = driver.start(world(route()));
    const start = bare(claimed);
    const planned = driver.planned(start, 3000, original);
    const added = withSpec(objectAt(start, ref), { alternateBackends: [to('other', 50)] });

    expect(planned.flatMap(operationsOf)).toContainEqual({
      op: 'test',
      path: '/metadata/resourceVersion',
      value: '11',
    });
    for (const request of planned) expect(send(write(start, ref, added), request)).toBeNull();
  });

  test('where somebody took stable out, the entry of the canary becomes stable', () => {
    const { world: start, original } = driver.start(world(route()));
    const now = driver.set(start, 3000, original);
    const lost = write(
      now,
      ref,
      withSpec(objectAt(now, ref), { to: to('checkout-canary', 30), alternateBackends: undefined }),
    );

    expect(specOf(driver.back(lost, original))['to']).toEqual(to('checkout', 30));
  });

  test('a Service of the same name in another kind or namespace is somebody else', () => {
    const other = withSpec(route(), { to: { kind: 'Other', name: 'checkout', weight: 100 } });

    expect(messages(other)).toMatch(/route-no-stable-backend .*Service checkout/);
    expect(openshiftRouter.candidates([other], { namespace: 'shop', name: 'checkout' })).toEqual([]);
    expect(openshiftRouter.candidates([route()], { namespace: 'other', name: 'checkout' })).toEqual([]);
  });
});

test('a refusal that the router writes at length is cut', () => {
  const message = 'x'.repeat(10_000);
  const refused = {
    ...route(),
    status: { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'False', message }] }] },
  };

  expect(messages(refused)).toMatch(/^error route-not-accepted .*router default/);
  expect(messages(refused).length).toBeLessThan(400);
});
