import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { contourRouter } from '../../../src/routers/contour.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { driverOf } from '../../conformance/router-fixture.ts';
import { objectAt, type World, worldOf } from '../../conformance/world.ts';
import { mapWorld, objectFor, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';

const ref: ObjectRef = {
  apiVersion: 'projectcontour.io/v1',
  kind: 'HTTPProxy',
  plural: 'httpproxies',
  namespace: 'shop',
  name: 'checkout',
};
const target = targetOf([ref], { router: 'contour' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = driverOf({ router: contourRouter, target, written: [ref] }, guard);

const worldWith = (spec: object): World => worldOf([{ ref, object: objectFor(ref, spec) }]);
const services = (world: World, route = 0): readonly unknown[] =>
  asArray(asRecord(asArray(asRecord(objectAt(world, ref)['spec'])['routes'])[route])['services']);
const stated = (world: World, changes: object = {}): World =>
  mapWorld(world, (object) => ({
    ...object,
    status: {
      conditions: [{ type: 'Valid', status: 'True', observedGeneration: object.metadata.generation, ...changes }],
    },
  }));
const service = (name: string, weight?: number) => ({ name, port: 80, ...(weight === undefined ? {} : { weight }) });

describe('weights as Contour counts them', () => {
  test('services without a weight share alike, and do so again at the end', () => {
    const { world, original } = driver.start(
      worldWith({ routes: [{ services: [service('a'), service('checkout')] }] }),
    );

    const now = driver.set(world, 1000, original);

    expect(services(now)).toEqual([service('a', 1000), service('checkout', 900), service('checkout-canary', 100)]);
    expect(services(driver.restore(now, original))).toEqual([service('a'), service('checkout')]);
  });

  test('a rule that got one with a weight since keeps weights, or the others would get nothing', () => {
    const { world, original } = driver.start(
      worldWith({ routes: [{ services: [service('a'), service('checkout')] }] }),
    );
    const now = driver.set(world, 1000, original);
    const added = mapWorld(now, (object) =>
      withSpec(object, { routes: [{ services: [...services(now), service('new', 1000)] }] }),
    );

    expect(services(driver.restore(added, original))).toEqual([
      service('a', 1000),
      service('checkout', 1000),
      service('new', 1000),
    ]);
  });

  test('the weight of a mirror is how much it copies: it is never written', () => {
    const mirror = { ...service('shadow', 50), mirror: true };
    const { world, original } = driver.start(worldWith({ routes: [{ services: [mirror, service('checkout')] }] }));

    expect(services(driver.set(world, 2500, original))).toEqual([
      mirror,
      service('checkout', 75),
      service('checkout-canary', 25),
    ]);
  });

  test('a mirror that is the Service itself is no route to it', () => {
    const world = worldWith({ routes: [{ services: [service('a'), { ...service('checkout'), mirror: true }] }] });

    expect(contourRouter.candidates([...world.values()], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });
});

test("the canary's pods get the headers of stable's, the name of the Service in them too", () => {
  const headers = (name: string) => ({
    requestHeadersPolicy: { set: [{ name: 'x-served-by', value: `${name}:80%HOSTNAME%` }] },
  });
  const validation = { caSecret: 'ca', subjectName: 'checkout.shop' };
  const stable = { ...service('checkout'), ...headers('%CONTOUR_SERVICE_NAME%'), protocol: 'tls', validation };
  const { world, original } = driver.start(worldWith({ routes: [{ services: [stable] }] }));

  expect(services(driver.set(world, 1000, original))).toEqual([
    { ...stable, weight: 90 },
    { ...stable, ...headers('checkout'), name: 'checkout-canary', weight: 10 },
  ]);
});

describe('what Contour says', () => {
  const { world, original } = driver.start(worldWith({ routes: [{ services: [service('checkout')] }] }));
  const now = driver.set(world, 1000, original);
  const verify = (seen: World) => contourRouter.verify(driver.read(seen), target, toWeightOnlyTraffic(1000), original);
  const missing = { status: 'False', errors: [{ reason: 'ServiceUnresolvedReference', message: 'no Service' }] };

  test('of this generation confirms, of an earlier one does not', () => {
    expect(verify(stated(now))).toEqual({ kind: 'reached', rung: 'V1' });
    expect(verify(stated(now, { observedGeneration: 3 }))).toMatchObject({ kind: 'pending' });
    expect(verify(stated(now, { observedGeneration: 'x' }))).toMatchObject({ kind: 'pending' });
  });

  test('of a Service that is missing leaves the rest served', () => {
    expect(verify(stated(now, missing))).toMatchObject({
      kind: 'pending',
      taken: true,
      waitingFor: expect.stringContaining('no Service'),
    });
  });

  test('is cut where it is long', () => {
    const verdict = verify(stated(now, { status: 'False', message: 'x'.repeat(5000) }));

    expect(verdict).toMatchObject({ kind: 'refused', code: 'route-not-accepted' });
    expect(JSON.stringify(verdict).length).toBeLessThan(400);
  });
});

describe('what it says itself', () => {
  const findings = (spec: object) => contourRouter.check(driver.read(stated(worldWith(spec))), target);

  test('sessions are held within a Service only', () => {
    const warned = findings({
      routes: [{ services: [service('checkout')], loadBalancerPolicy: { strategy: 'Cookie' } }],
    });

    expect(warned).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-pod-affinity',
        message: expect.stringMatching(/loadBalancerPolicy/),
      }),
    ]);
    expect(
      findings({ routes: [{ services: [service('checkout')], loadBalancerPolicy: { strategy: 'Random' } }] }),
    ).toEqual([]);
  });

  test('the proxy that is included is named', () => {
    const [first] = findings({
      includes: [{ name: 'a' }, { name: 7 }],
      tcpproxy: { include: { name: 'b' }, services: [] },
    });

    expect(first?.advice).toMatch(/HTTPProxy.*httpproxy\/a.*httpproxy\/b/);
  });

  test('a proxy of another namespace leads to Services of its own', () => {
    const other: KubeObject = objectFor(
      { ...ref, namespace: 'edge' },
      { routes: [{ services: [service('checkout')] }] },
    );

    expect(contourRouter.candidates([other], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });
});
