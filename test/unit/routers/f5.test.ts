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
const singleActionRoutes = [{ path: '/', action: pass('main') }];
const getRoute = (snapshot: World, index = 0) => routesIn(objectAt(snapshot, SERVER))[index];
const listControllerErrors = (snapshot: World) => faultsIn(objectAt(snapshot, SERVER));
const listUpstreamNames = (snapshot: World) => upstreamsIn(objectAt(snapshot, SERVER)).map(({ name }) => name);

describe('a weight patch on an F5 VirtualServer', () => {
  const { world, original } = driver.start(worldWith(singleActionRoutes));

  test("replaces the route's action with two splits, and adds the canary's upstream", () => {
    const [request] = driver.planned(world, 1000, original);

    expect(operationsOf(request ?? throwMissingRequest()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'remove', path: '/spec/routes/0/action' },
      { op: 'add', path: '/spec/routes/0/splits', value: [split(90, 'main'), split(10, 'main-canary')] },
      {
        op: 'add',
        path: '/spec/upstreams/-',
        value: { ...UPSTREAMS[1], name: 'main-canary', service: 'checkout-canary' },
      },
    ]);
  });

  test('changes only the two split weights in a later patch', () => {
    const [request] = driver.planned(driver.set(world, 1000, original), 2000, original);

    expect(operationsOf(request ?? throwMissingRequest()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'add', path: '/spec/routes/0/splits/0/weight', value: 80 },
      { op: 'add', path: '/spec/routes/0/splits/1/weight', value: 20 },
    ]);
  });

  test('lists the fields that it writes, before and after the route is split', () => {
    const [fields] = Object.values(f5Router.fields(driver.read(world), target));
    const [fieldsAfterSplit] = Object.values(f5Router.fields(driver.read(driver.set(world, 1000, original)), target));

    expect(fields).toEqual(['spec.routes[0].action', 'spec.routes[0].splits', 'spec.upstreams[main-canary]']);
    expect(fieldsAfterSplit).toEqual([
      'spec.routes[0].splits[action.pass=main-canary]',
      'spec.routes[0].splits[action.pass=main].weight',
      'spec.upstreams[main-canary]',
    ]);
  });

  test('rejects a weight that is not a whole percentage', () => {
    expect(f5Router.plan(driver.read(world), target, toWeightOnlyTraffic(250), guard, original)).toMatchObject({
      ok: false,
    });
  });

  test("gives the canary's upstream its own session cookie, so that users keep their stable pod", () => {
    const sessionCookie = { enable: true, name: 'srv_id', path: '/pay', expires: '1h' };
    const { world: other, original: first } = driver.start(
      worldWith(singleActionRoutes, [upstream('main', 'checkout', { sessionCookie })]),
    );

    const cookies = upstreamsIn(objectAt(driver.set(other, 1000, first), SERVER)).map(
      (entry) => entry['sessionCookie'],
    );

    expect(cookies).toEqual([sessionCookie, { ...sessionCookie, name: 'srv_id_canary' }]);
  });

  test("keeps the name of the canary's upstream a valid DNS label of at most 63 characters", () => {
    const longName = 'a'.repeat(63);
    const { world: other, original: first } = driver.start(
      worldWith([{ path: '/', action: pass(longName) }], [upstream(longName, 'checkout')]),
    );

    const names = listUpstreamNames(driver.set(other, 1000, first)).map(String);

    expect(names).toHaveLength(2);
    expect(names.every((name) => /^[a-z]([a-z0-9-]*[a-z0-9])?$/.test(name) && name.length <= 63)).toBe(true);
  });
});

const throwMissingRequest = (): never => {
  throw new Error('there is no request');
};

/**
 * The controller drops an invalid VirtualServer entirely, so the router's patches must keep it valid after an external
 * edit.
 */
describe('a VirtualServer that is edited during the rollout', () => {
  const { world, original } = driver.start(worldWith(singleActionRoutes));
  const shifted = driver.set(world, 1000, original);
  const runRollbackAndRestore = (edited: World): readonly World[] => [
    driver.back(edited, original),
    driver.restore(edited, original),
  ];

  test('sets no new weight once another backend has traffic, and rolls back with a total of 100', () => {
    const edited = edit(shifted, (object) =>
      withRoutes(object, [{ path: '/', splits: [split(60, 'main'), split(10, 'main-canary'), split(30, 'search')] }]),
    );

    expect(f5Router.plan(driver.read(edited), target, toWeightOnlyTraffic(2000), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('now has other weighted backends'),
    });
    for (const result of runRollbackAndRestore(edited)) expect(listControllerErrors(result)).toEqual([]);
    expect(getRoute(driver.restore(edited, original))).toEqual({
      path: '/',
      splits: [split(70, 'main'), split(30, 'search')],
    });
  });

  test('keeps the VirtualServer valid on rollback if another backend has all the traffic', () => {
    const { world, original } = driver.start(worldWith(singleActionRoutes));
    const taken = edit(driver.set(world, 1000, original), (object) =>
      withRoutes(object, [{ path: '/', splits: [split(0, 'main'), split(0, 'main-canary'), split(100, 'search')] }]),
    );

    expect(listControllerErrors(driver.back(taken, original))).toEqual([]);
    expect(listControllerErrors(driver.restore(taken, original))).toEqual([]);
  });

  test('a deferred rollback patch fails if another split was added, because the total would be wrong', () => {
    const { world, original } = driver.start(worldWith(singleActionRoutes));
    const shifted = driver.set(world, 1000, original);
    const deferredRollback = f5Router.planDeferredRollback(driver.read(shifted), target, guard);
    const shared = edit(shifted, (object) =>
      withRoutes(object, [{ path: '/', splits: [split(85, 'main'), split(5, 'main-canary'), split(10, 'search')] }]),
    );

    for (const request of deferredRollback) expect(send(shared, request)).toBeNull();
    expect(driver.share(sendAll(driver.set(shifted, 5000, original), deferredRollback), original)).toBe(0);
  });

  test("keeps splits that externally replaced the rollout's, and removes the canary's upstream", () => {
    const splits = [split(60, 'main'), split(40, 'search')];
    const edited = edit(shifted, (object) => withRoutes(object, [{ path: '/', splits }]));

    for (const result of runRollbackAndRestore(edited)) {
      expect(listControllerErrors(result)).toEqual([]);
      expect(getRoute(result)).toEqual({ path: '/', splits });
    }
    expect(listUpstreamNames(driver.restore(edited, original))).not.toContain('main-canary');
  });

  test('also restores a route that was copied from the split route, and stays valid', () => {
    const edited = edit(shifted, (object) =>
      withRoutes(object, [...routesIn(object), { ...getRoute(shifted), path: '/copy' }]),
    );
    const restored = driver.restore(edited, original);

    for (const result of runRollbackAndRestore(edited)) expect(listControllerErrors(result)).toEqual([]);
    expect(placesIn(objectAt(restored, SERVER)).map(({ action }) => action)).toEqual([pass('main'), pass('main')]);
  });

  test('points a route back to stable if it was edited to pass only to the canary', () => {
    const edited = edit(shifted, (object) => withRoutes(object, [{ path: '/', action: pass('main-canary') }]));

    for (const result of runRollbackAndRestore(edited)) {
      expect(listControllerErrors(result)).toEqual([]);
      expect(getRoute(result)).toEqual(singleActionRoutes[0]);
    }
  });

  test("re-adds the canary's upstream if it was removed", () => {
    const edited = edit(shifted, (object) => withSpec(object, { upstreams: UPSTREAMS }));

    expect(listControllerErrors(edited)).toEqual(['main-canary is no upstream']);
    expect(listControllerErrors(driver.set(edited, 1000, original))).toEqual([]);
  });

  test("keeps another Service's upstream that has taken the name of the canary's upstream", () => {
    const edited = edit(shifted, (object) =>
      withSpec(withRoutes(object, singleActionRoutes), {
        upstreams: [...UPSTREAMS, upstream('main-canary', 'search')],
      }),
    );

    expect(listUpstreamNames(driver.restore(edited, original))).toContain('main-canary');
  });
});

describe("weight verification by the VirtualServer's status", () => {
  const { world, original } = driver.start(worldWith(singleActionRoutes));
  const shifted = driver.set(world, 1000, original);
  const withStatus = (status: unknown): World => mapWorld(shifted, (object) => ({ ...object, status }));
  const verify = (status: unknown) =>
    f5Router.verify(driver.read(withStatus(status)), target, toWeightOnlyTraffic(1000), original);

  test('does not take a Valid state as confirmation, because the status has no generation', () => {
    expect(verify({ state: 'Valid', reason: 'AddedOrUpdated' })).toEqual({ kind: 'reached', rung: 'V0' });
    expect(verify(undefined)).toEqual({ kind: 'reached', rung: 'V0' });
  });

  test('reports the weight as rejected if the state is Invalid, with a truncated message', () => {
    expect(verify({ state: 'Invalid', reason: 'Rejected', message: 'x'.repeat(9000) })).toMatchObject({
      kind: 'refused',
      code: 'route-not-accepted',
      reason: expect.stringMatching(/^the controller rejected VirtualServer shop\/checkout: Rejected: x{180,190}…$/),
    });
  });

  test('warns about a Warning state, but rejects the reason NoVirtualServerFound', () => {
    const runCheck = (status: unknown) =>
      f5Router.check(driver.read(mapWorld(worldWith(singleActionRoutes), (object) => ({ ...object, status }))), target);

    expect(runCheck({ state: 'Warning', reason: 'AddedOrUpdatedWithWarning', message: 'no policy' })).toEqual([
      expect.objectContaining({ severity: 'warning', message: expect.stringContaining('no policy') }),
    ]);
    expect(runCheck({ state: 'Warning', reason: 'NoVirtualServerFound' })).toEqual([
      expect.objectContaining({ severity: 'error', code: 'route-not-accepted' }),
    ]);
  });
});

describe('F5 NGINX pre-flight warnings', () => {
  const listFindings = (routes: unknown, upstreams: unknown = UPSTREAMS) =>
    f5Router.check(driver.read(worldWith(routes, upstreams)), target).map(lineOf);

  test("warns about an enabled session cookie, only on stable's upstream", () => {
    const upstreams = [upstream('main', 'checkout', { sessionCookie: { enable: true, name: 'srv' } })];

    expect(listFindings(singleActionRoutes, upstreams).join()).toMatch(
      /warning route-pod-affinity .*sessionCookie.*main.*srv_canary/,
    );
    expect(
      listFindings(singleActionRoutes, [
        upstream('main', 'checkout', { sessionCookie: { enable: false, name: 'srv' } }),
      ]),
    ).toEqual([]);
    expect(
      listFindings(singleActionRoutes, [...UPSTREAMS, upstream('search2', 'search', { sessionCookie: {} })]),
    ).toEqual([]);
  });

  test('warns about several split rules, because NGINX Plus may mix up their weights', () => {
    const matches = [{ conditions: [{ header: 'x', value: 'y' }], action: pass('main') }];

    expect(listFindings([{ path: '/', action: pass('main'), matches }]).join()).toMatch(/f5-dynamic-reload .*2/);
    expect(asArray(listFindings(singleActionRoutes))).toEqual([]);
  });
});
