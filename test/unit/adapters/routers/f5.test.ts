import { describe, expect, test } from 'vitest';
import { f5Router } from '../../../../src/adapters/routers/f5/f5.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { asArray } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  tryApplyRequest,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import {
  buildF5Split,
  buildF5Upstream,
  buildPassAction,
  buildVirtualServerSnapshot,
  DEFAULT_F5_UPSTREAMS,
  editVirtualServer,
  getF5Routes,
  getF5Upstreams,
  listF5RoutesAndMatches,
  listF5ValidationErrors,
  VIRTUAL_SERVER_REF,
  withF5Routes,
} from './virtual-servers.ts';
import { mapSnapshotObjects, withSpecFields } from './weighted-backends.ts';

const target = buildRouterTarget([VIRTUAL_SERVER_REF], { router: 'f5' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = createRouterDriver({ router: f5Router, target, written: [VIRTUAL_SERVER_REF] }, guard);
const singleActionRoutes = [{ path: '/', action: buildPassAction('main') }];
const getRoute = (snapshot: ClusterSnapshot, index = 0) =>
  getF5Routes(getSnapshotObject(snapshot, VIRTUAL_SERVER_REF))[index];
const listControllerErrors = (snapshot: ClusterSnapshot) =>
  listF5ValidationErrors(getSnapshotObject(snapshot, VIRTUAL_SERVER_REF));
const listUpstreamNames = (snapshot: ClusterSnapshot) =>
  getF5Upstreams(getSnapshotObject(snapshot, VIRTUAL_SERVER_REF)).map(({ name }) => name);

describe('a weight patch on an F5 VirtualServer', () => {
  const { world, original } = driver.start(buildVirtualServerSnapshot(singleActionRoutes));

  test("replaces the route's action with two splits, and adds the canary's upstream", () => {
    const [request] = driver.planned(world, 1000, original);

    expect(listPatchOperations(request ?? throwMissingRequest()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'remove', path: '/spec/routes/0/action' },
      { op: 'add', path: '/spec/routes/0/splits', value: [buildF5Split(90, 'main'), buildF5Split(10, 'main-canary')] },
      {
        op: 'add',
        path: '/spec/upstreams/-',
        value: { ...DEFAULT_F5_UPSTREAMS[1], name: 'main-canary', service: 'checkout-canary' },
      },
    ]);
  });

  test('changes only the two split weights in a later patch', () => {
    const [request] = driver.planned(driver.set(world, 1000, original), 2000, original);

    expect(listPatchOperations(request ?? throwMissingRequest()).filter(({ op }) => op !== 'test')).toEqual([
      { op: 'add', path: '/spec/routes/0/splits/0/weight', value: 80 },
      { op: 'add', path: '/spec/routes/0/splits/1/weight', value: 20 },
    ]);
  });

  test('lists the fields that it writes, before and after the route is split', () => {
    const [fields] = Object.values(f5Router.listWrittenFields(driver.read(world), target));
    const [fieldsAfterSplit] = Object.values(
      f5Router.listWrittenFields(driver.read(driver.set(world, 1000, original)), target),
    );

    expect(fields).toEqual(['spec.routes[0].action', 'spec.routes[0].splits', 'spec.upstreams[main-canary]']);
    expect(fieldsAfterSplit).toEqual([
      'spec.routes[0].splits[action.pass=main-canary]',
      'spec.routes[0].splits[action.pass=main].weight',
      'spec.upstreams[main-canary]',
    ]);
  });

  test('rejects a weight that is not a whole percentage', () => {
    expect(f5Router.planTraffic(driver.read(world), target, toTrafficSplit(250), guard, original)).toMatchObject({
      ok: false,
    });
  });

  test("gives the canary's upstream its own session cookie, so that users keep their stable pod", () => {
    const sessionCookie = { enable: true, name: 'srv_id', path: '/pay', expires: '1h' };
    const { world: other, original: first } = driver.start(
      buildVirtualServerSnapshot(singleActionRoutes, [buildF5Upstream('main', 'checkout', { sessionCookie })]),
    );

    const cookies = getF5Upstreams(getSnapshotObject(driver.set(other, 1000, first), VIRTUAL_SERVER_REF)).map(
      (entry) => entry['sessionCookie'],
    );

    expect(cookies).toEqual([sessionCookie, { ...sessionCookie, name: 'srv_id_canary' }]);
  });

  test("keeps the name of the canary's upstream a valid DNS label of at most 63 characters", () => {
    const longName = 'a'.repeat(63);
    const { world: other, original: first } = driver.start(
      buildVirtualServerSnapshot(
        [{ path: '/', action: buildPassAction(longName) }],
        [buildF5Upstream(longName, 'checkout')],
      ),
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
  const { world, original } = driver.start(buildVirtualServerSnapshot(singleActionRoutes));
  const shifted = driver.set(world, 1000, original);
  const runRollbackAndRestore = (edited: ClusterSnapshot): readonly ClusterSnapshot[] => [
    driver.back(edited, original),
    driver.restore(edited, original),
  ];

  test('sets no new weight once another backend has traffic, and rolls back with a total of 100', () => {
    const edited = editVirtualServer(shifted, (object) =>
      withF5Routes(object, [
        { path: '/', splits: [buildF5Split(60, 'main'), buildF5Split(10, 'main-canary'), buildF5Split(30, 'search')] },
      ]),
    );

    expect(f5Router.planTraffic(driver.read(edited), target, toTrafficSplit(2000), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('now has other weighted backends'),
    });
    for (const result of runRollbackAndRestore(edited)) expect(listControllerErrors(result)).toEqual([]);
    expect(getRoute(driver.restore(edited, original))).toEqual({
      path: '/',
      splits: [buildF5Split(70, 'main'), buildF5Split(30, 'search')],
    });
  });

  test('keeps the VirtualServer valid on rollback if another backend has all the traffic', () => {
    const { world, original } = driver.start(buildVirtualServerSnapshot(singleActionRoutes));
    const taken = editVirtualServer(driver.set(world, 1000, original), (object) =>
      withF5Routes(object, [
        { path: '/', splits: [buildF5Split(0, 'main'), buildF5Split(0, 'main-canary'), buildF5Split(100, 'search')] },
      ]),
    );

    expect(listControllerErrors(driver.back(taken, original))).toEqual([]);
    expect(listControllerErrors(driver.restore(taken, original))).toEqual([]);
  });

  test('a deferred rollback patch fails if another split was added, because the total would be wrong', () => {
    const { world, original } = driver.start(buildVirtualServerSnapshot(singleActionRoutes));
    const shifted = driver.set(world, 1000, original);
    const deferredRollback = f5Router.planDeferredRollback(driver.read(shifted), target, guard);
    const shared = editVirtualServer(shifted, (object) =>
      withF5Routes(object, [
        { path: '/', splits: [buildF5Split(85, 'main'), buildF5Split(5, 'main-canary'), buildF5Split(10, 'search')] },
      ]),
    );

    for (const request of deferredRollback) expect(tryApplyRequest(shared, request)).toBeNull();
    expect(driver.share(applyRequestsOrThrow(driver.set(shifted, 5000, original), deferredRollback), original)).toBe(0);
  });

  test("keeps splits that externally replaced the rollout's, and removes the canary's upstream", () => {
    const splits = [buildF5Split(60, 'main'), buildF5Split(40, 'search')];
    const edited = editVirtualServer(shifted, (object) => withF5Routes(object, [{ path: '/', splits }]));

    for (const result of runRollbackAndRestore(edited)) {
      expect(listControllerErrors(result)).toEqual([]);
      expect(getRoute(result)).toEqual({ path: '/', splits });
    }
    expect(listUpstreamNames(driver.restore(edited, original))).not.toContain('main-canary');
  });

  test('also restores a route that was copied from the split route, and stays valid', () => {
    const edited = editVirtualServer(shifted, (object) =>
      withF5Routes(object, [...getF5Routes(object), { ...getRoute(shifted), path: '/copy' }]),
    );
    const restored = driver.restore(edited, original);

    for (const result of runRollbackAndRestore(edited)) expect(listControllerErrors(result)).toEqual([]);
    expect(listF5RoutesAndMatches(getSnapshotObject(restored, VIRTUAL_SERVER_REF)).map(({ action }) => action)).toEqual(
      [buildPassAction('main'), buildPassAction('main')],
    );
  });

  test('points a route back to stable if it was edited to pass only to the canary', () => {
    const edited = editVirtualServer(shifted, (object) =>
      withF5Routes(object, [{ path: '/', action: buildPassAction('main-canary') }]),
    );

    for (const result of runRollbackAndRestore(edited)) {
      expect(listControllerErrors(result)).toEqual([]);
      expect(getRoute(result)).toEqual(singleActionRoutes[0]);
    }
  });

  test("re-adds the canary's upstream if it was removed", () => {
    const edited = editVirtualServer(shifted, (object) => withSpecFields(object, { upstreams: DEFAULT_F5_UPSTREAMS }));

    expect(listControllerErrors(edited)).toEqual(['main-canary is no upstream']);
    expect(listControllerErrors(driver.set(edited, 1000, original))).toEqual([]);
  });

  test("keeps another Service's upstream that has taken the name of the canary's upstream", () => {
    const edited = editVirtualServer(shifted, (object) =>
      withSpecFields(withF5Routes(object, singleActionRoutes), {
        upstreams: [...DEFAULT_F5_UPSTREAMS, buildF5Upstream('main-canary', 'search')],
      }),
    );

    expect(listUpstreamNames(driver.restore(edited, original))).toContain('main-canary');
  });
});

describe("weight verification by the VirtualServer's status", () => {
  const { world, original } = driver.start(buildVirtualServerSnapshot(singleActionRoutes));
  const shifted = driver.set(world, 1000, original);
  const withStatus = (status: unknown): ClusterSnapshot =>
    mapSnapshotObjects(shifted, (object) => ({ ...object, status }));
  const verify = (status: unknown) =>
    f5Router.verify(driver.read(withStatus(status)), target, toTrafficSplit(1000), original);

  test('does not take a Valid state as confirmation, because the status has no generation', () => {
    expect(verify({ state: 'Valid', reason: 'AddedOrUpdated' })).toEqual({ kind: 'reached', level: 'V0' });
    expect(verify(undefined)).toEqual({ kind: 'reached', level: 'V0' });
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
      f5Router.check(
        driver.read(
          mapSnapshotObjects(buildVirtualServerSnapshot(singleActionRoutes), (object) => ({ ...object, status })),
        ),
        target,
      );

    expect(runCheck({ state: 'Warning', reason: 'AddedOrUpdatedWithWarning', message: 'no policy' })).toEqual([
      expect.objectContaining({
        rule: 'f5-controller-warning',
        severity: 'warning',
        message: expect.stringContaining('no policy'),
      }),
    ]);
    expect(runCheck({ state: 'Warning', reason: 'NoVirtualServerFound' })).toEqual([
      expect.objectContaining({ severity: 'error', code: 'route-not-accepted' }),
    ]);
  });
});

describe('F5 NGINX pre-flight warnings', () => {
  const listFindings = (routes: unknown, upstreams: unknown = DEFAULT_F5_UPSTREAMS) =>
    f5Router.check(driver.read(buildVirtualServerSnapshot(routes, upstreams)), target).map(formatRouteFindingLine);

  test("warns about an enabled session cookie, only on stable's upstream", () => {
    const upstreams = [buildF5Upstream('main', 'checkout', { sessionCookie: { enable: true, name: 'srv' } })];

    expect(listFindings(singleActionRoutes, upstreams).join()).toMatch(
      /warning route-pod-affinity .*sessionCookie.*main.*srv_canary/,
    );
    expect(
      listFindings(singleActionRoutes, [
        buildF5Upstream('main', 'checkout', { sessionCookie: { enable: false, name: 'srv' } }),
      ]),
    ).toEqual([]);
    expect(
      listFindings(singleActionRoutes, [
        ...DEFAULT_F5_UPSTREAMS,
        buildF5Upstream('search2', 'search', { sessionCookie: {} }),
      ]),
    ).toEqual([]);
  });

  test('warns about several split rules, because NGINX Plus may mix up their weights', () => {
    const matches = [{ conditions: [{ header: 'x', value: 'y' }], action: buildPassAction('main') }];

    expect(listFindings([{ path: '/', action: buildPassAction('main'), matches }]).join()).toMatch(
      /f5-dynamic-reload .*2/,
    );
    expect(asArray(listFindings(singleActionRoutes))).toEqual([]);
  });
});
