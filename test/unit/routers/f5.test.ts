import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { f5Router } from '../../../src/routers/f5/f5.ts';
import { asArray } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, send, sendAll, type World } from '../../conformance/world.ts';
import { mapWorld, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';
import {
  edit,
  faultsIn,
  pass,
  placesIn,
  routesIn,
  SERVER,
  split,
  UPSTREAMS,
  upstream,
  upstreamsIn,
  withRoutes,
  worldWith,
} from './virtual-servers.ts';

const target = targetOf([SERVER], { router: 'f5' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = driverOf({ router: f5Router, target, written: [SERVER] }, guard);
const simple = [{ path: '/', action: pass('main') }];
const route = (world: World, index = 0) => routesIn(objectAt(world, SERVER))[index];
const faults = (world: World) => faultsIn(objectAt(world, SERVER));
const upstreamNames = (world: World) => upstreamsIn(objectAt(world, SERVER)).map(({ name }) => name);

describe('one write', () => {
  const { world, original } = driver.start(worldWith(simple));

  test('makes two splits of the action, with the upstream that they need', () => {
    const [request] = driver.planned(world, 1000, original);

    expect(operationsOf(request ?? never()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'remove', path: '/spec/routes/0/action' },
      { op: 'add', path: '/spec/routes/0/splits', value: [split(90, 'main'), split(10, 'main-canary')] },
      {
        op: 'add',
        path: '/spec/upstreams/-',
        value: { ...UPSTREAMS[1], name: 'main-canary', service: 'checkout-canary' },
      },
    ]);
  });

  test('changes both weights', () => {
    const [request] = driver.planned(driver.set(world, 1000, original), 2000, original);

    expect(operationsOf(request ?? never()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'add', path: '/spec/routes/0/splits/0/weight', value: 80 },
      { op: 'add', path: '/spec/routes/0/splits/1/weight', value: 20 },
    ]);
  });

  test('is of these fields', () => {
    const [fields] = Object.values(f5Router.fields(driver.read(world), target));
    const [later] = Object.values(f5Router.fields(driver.read(driver.set(world, 1000, original)), target));

    expect(fields).toEqual(['spec.routes[0].action', 'spec.routes[0].splits', 'spec.upstreams[main-canary]']);
    expect(later).toEqual([
      'spec.routes[0].splits[action.pass=main-canary]',
      'spec.routes[0].splits[action.pass=main].weight',
      'spec.upstreams[main-canary]',
    ]);
  });

  test('cannot be in tenths', () => {
    expect(f5Router.plan(driver.read(world), target, toWeightOnlyTraffic(250), guard, original)).toMatchObject({
      ok: false,
    });
  });

  test('gives the canary a session cookie of its own: users come back to their pod of stable', () => {
    const sessionCookie = { enable: true, name: 'srv_id', path: '/pay', expires: '1h' };
    const { world: other, original: first } = driver.start(
      worldWith(simple, [upstream('main', 'checkout', { sessionCookie })]),
    );

    const cookies = upstreamsIn(objectAt(driver.set(other, 1000, first), SERVER)).map((one) => one['sessionCookie']);

    expect(cookies).toEqual([sessionCookie, { ...sessionCookie, name: 'srv_id_canary' }]);
  });

  test('gives the upstream a name that is not too long', () => {
    const long = 'a'.repeat(63);
    const { world: other, original: first } = driver.start(
      worldWith([{ path: '/', action: pass(long) }], [upstream(long, 'checkout')]),
    );

    const names = upstreamNames(driver.set(other, 1000, first)).map(String);

    expect(names).toHaveLength(2);
    expect(names.every((name) => /^[a-z]([a-z0-9-]*[a-z0-9])?$/.test(name) && name.length <= 63)).toBe(true);
  });
});

const never = (): never => {
  throw new Error('there is no request');
};

/** Whoever edits a server in the middle of a rollout must not have it dropped by us. */
describe('a server that somebody edits during the rollout', () => {
  const { world, original } = driver.start(worldWith(simple));
  const now = driver.set(world, 1000, original);
  const all = (edited: World): readonly World[] => [driver.back(edited, original), driver.restore(edited, original)];

  test('is not written forward when another got a weight, and goes back with the sum kept', () => {
    const edited = edit(now, (object) =>
      withRoutes(object, [{ path: '/', splits: [split(60, 'main'), split(10, 'main-canary'), split(30, 'search')] }]),
    );

    expect(f5Router.plan(driver.read(edited), target, toWeightOnlyTraffic(2000), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('now has other weighted backends'),
    });
    for (const later of all(edited)) expect(faults(later)).toEqual([]);
    expect(route(driver.restore(edited, original))).toEqual({
      path: '/',
      splits: [split(70, 'main'), split(30, 'search')],
    });
  });

  test('goes back with the sum kept where another got all of it', () => {
    const { world, original } = driver.start(worldWith(simple));
    const taken = edit(driver.set(world, 1000, original), (object) =>
      withRoutes(object, [{ path: '/', splits: [split(0, 'main'), split(0, 'main-canary'), split(100, 'search')] }]),
    );

    expect(faults(driver.back(taken, original))).toEqual([]);
    expect(faults(driver.restore(taken, original))).toEqual([]);
  });

  test('is not gone back with by a request from before another got a weight: the sum would be wrong', () => {
    const { world, original } = driver.start(worldWith(simple));
    const now = driver.set(world, 1000, original);
    const back = f5Router.planDeferredRollback(driver.read(now), target, guard);
    const shared = edit(now, (object) =>
      withRoutes(object, [{ path: '/', splits: [split(85, 'main'), split(5, 'main-canary'), split(10, 'search')] }]),
    );

    for (const request of back) expect(send(shared, request)).toBeNull();
    expect(driver.share(sendAll(driver.set(now, 5000, original), back), original)).toBe(0);
  });

  test('keeps splits that were put in place of ours', () => {
    const splits = [split(60, 'main'), split(40, 'search')];
    const edited = edit(now, (object) => withRoutes(object, [{ path: '/', splits }]));

    for (const later of all(edited)) {
      expect(faults(later)).toEqual([]);
      expect(route(later)).toEqual({ path: '/', splits });
    }
    expect(upstreamNames(driver.restore(edited, original))).not.toContain('main-canary');
  });

  test('loses no upstream that a copied rule still leads to', () => {
    const edited = edit(now, (object) => withRoutes(object, [...routesIn(object), { ...route(now), path: '/copy' }]));
    const restored = driver.restore(edited, original);

    for (const later of all(edited)) expect(faults(later)).toEqual([]);
    expect(placesIn(objectAt(restored, SERVER)).map(({ action }) => action)).toEqual([pass('main'), pass('main')]);
  });

  test('is left to stable where stable was taken out', () => {
    const edited = edit(now, (object) => withRoutes(object, [{ path: '/', action: pass('main-canary') }]));

    for (const later of all(edited)) {
      expect(faults(later)).toEqual([]);
      expect(route(later)).toEqual(simple[0]);
    }
  });

  test('gets the upstream again that was taken out', () => {
    const edited = edit(now, (object) => withSpec(object, { upstreams: UPSTREAMS }));

    expect(faults(edited)).toEqual(['main-canary is no upstream']);
    expect(faults(driver.set(edited, 1000, original))).toEqual([]);
  });

  test('keeps the upstream of others that has our name by then', () => {
    const edited = edit(now, (object) =>
      withSpec(withRoutes(object, simple), { upstreams: [...UPSTREAMS, upstream('main-canary', 'search')] }),
    );

    expect(upstreamNames(driver.restore(edited, original))).toContain('main-canary');
  });
});

describe('what the controller says', () => {
  const { world, original } = driver.start(worldWith(simple));
  const now = driver.set(world, 1000, original);
  const stated = (status: unknown): World => mapWorld(now, (object) => ({ ...object, status }));
  const verify = (status: unknown) =>
    f5Router.verify(driver.read(stated(status)), target, toWeightOnlyTraffic(1000), original);

  test('cannot confirm a weight, for it names no generation', () => {
    expect(verify({ state: 'Valid', reason: 'AddedOrUpdated' })).toEqual({ kind: 'reached', rung: 'V0' });
    expect(verify(undefined)).toEqual({ kind: 'reached', rung: 'V0' });
  });

  test('can refuse one', () => {
    expect(verify({ state: 'Invalid', reason: 'Rejected', message: 'x'.repeat(9000) })).toMatchObject({
      kind: 'refused',
      code: 'route-not-accepted',
      reason: expect.stringMatching(/^the controller rejected VirtualServer shop\/checkout: Rejected: x{180,190}…$/),
    });
  });

  test('of a warning is told, and of a missing host refused', () => {
    const findings = (status: unknown) =>
      f5Router.check(driver.read(mapWorld(worldWith(simple), (object) => ({ ...object, status }))), target);

    expect(findings({ state: 'Warning', reason: 'AddedOrUpdatedWithWarning', message: 'no policy' })).toEqual([
      expect.objectContaining({ severity: 'warning', message: expect.stringContaining('no policy') }),
    ]);
    expect(findings({ state: 'Warning', reason: 'NoVirtualServerFound' })).toEqual([
      expect.objectContaining({ severity: 'error', code: 'route-not-accepted' }),
    ]);
  });
});

describe('what is warned of', () => {
  const messages = (routes: unknown, upstreams: unknown = UPSTREAMS) =>
    f5Router.check(driver.read(worldWith(routes, upstreams)), target).map(lineOf);

  test('a session cookie of an upstream that is used', () => {
    const upstreams = [upstream('main', 'checkout', { sessionCookie: { enable: true, name: 'srv' } })];

    expect(messages(simple, upstreams).join()).toMatch(/warning route-pod-affinity .*sessionCookie.*main.*srv_canary/);
    expect(messages(simple, [upstream('main', 'checkout', { sessionCookie: { enable: false, name: 'srv' } })])).toEqual(
      [],
    );
    expect(messages(simple, [...UPSTREAMS, upstream('search2', 'search', { sessionCookie: {} })])).toEqual([]);
  });

  test('several rules, for NGINX Plus may mix their weights up', () => {
    const matches = [{ conditions: [{ header: 'x', value: 'y' }], action: pass('main') }];

    expect(messages([{ path: '/', action: pass('main'), matches }]).join()).toMatch(/f5-dynamic-reload .*2/);
    expect(asArray(messages(simple))).toEqual([]);
  });
});
