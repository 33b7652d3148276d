import { describe, expect, test } from 'vitest';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, mapSnapshotObjects, withSpecFields } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'projectcontour.io/v1',
  kind: 'HTTPProxy',
  plural: 'httpproxies',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'contour' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = createRouterDriver({ router: contourRouter, target, written: [ref] }, guard);

const buildSnapshot = (spec: object): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: buildObjectForRef(ref, spec) }]);
const getRouteServices = (snapshot: ClusterSnapshot, route = 0): readonly unknown[] =>
  asArray(asRecord(asArray(asRecord(getSnapshotObject(snapshot, ref)['spec'])['routes'])[route])['services']);
const withValidCondition = (snapshot: ClusterSnapshot, changes: object = {}): ClusterSnapshot =>
  mapSnapshotObjects(snapshot, (object) => ({
    ...object,
    status: {
      conditions: [{ type: 'Valid', status: 'True', observedGeneration: object.metadata.generation, ...changes }],
    },
  }));
const buildServiceEntry = (name: string, weight?: number) => ({
  name,
  port: 80,
  ...(weight === undefined ? {} : { weight }),
});

describe('HTTPProxy weights', () => {
  test('treats services without weights as equal, and removes the weights again at the end', () => {
    const { world, original } = driver.start(
      buildSnapshot({ routes: [{ services: [buildServiceEntry('a'), buildServiceEntry('checkout')] }] }),
    );

    const shifted = driver.set(world, 1000, original);

    expect(getRouteServices(shifted)).toEqual([
      buildServiceEntry('a', 1000),
      buildServiceEntry('checkout', 900),
      buildServiceEntry('checkout-canary', 100),
    ]);
    expect(getRouteServices(driver.restore(shifted, original))).toEqual([
      buildServiceEntry('a'),
      buildServiceEntry('checkout'),
    ]);
  });

  test('keeps explicit weights at the end if a weighted service was added during the rollout', () => {
    const { world, original } = driver.start(
      buildSnapshot({ routes: [{ services: [buildServiceEntry('a'), buildServiceEntry('checkout')] }] }),
    );
    const shifted = driver.set(world, 1000, original);
    const added = mapSnapshotObjects(shifted, (object) =>
      withSpecFields(object, {
        routes: [{ services: [...getRouteServices(shifted), buildServiceEntry('new', 1000)] }],
      }),
    );

    expect(getRouteServices(driver.restore(added, original))).toEqual([
      buildServiceEntry('a', 1000),
      buildServiceEntry('checkout', 1000),
      buildServiceEntry('new', 1000),
    ]);
  });

  test('never changes the weight of a mirror service', () => {
    const mirror = { ...buildServiceEntry('shadow', 50), mirror: true };
    const { world, original } = driver.start(
      buildSnapshot({ routes: [{ services: [mirror, buildServiceEntry('checkout')] }] }),
    );

    expect(getRouteServices(driver.set(world, 2500, original))).toEqual([
      mirror,
      buildServiceEntry('checkout', 75),
      buildServiceEntry('checkout-canary', 25),
    ]);
  });

  test('does not auto-detect an HTTPProxy that only mirrors to the Service', () => {
    const snapshot = buildSnapshot({
      routes: [{ services: [buildServiceEntry('a'), { ...buildServiceEntry('checkout'), mirror: true }] }],
    });

    expect(contourRouter.selectRoutes([...snapshot.values()], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });
});

test("the canary gets stable's request headers, with %CONTOUR_SERVICE_NAME% set to stable's name", () => {
  const buildHeadersPolicy = (name: string) => ({
    requestHeadersPolicy: { set: [{ name: 'x-served-by', value: `${name}:80%HOSTNAME%` }] },
  });
  const validation = { caSecret: 'ca', subjectName: 'checkout.shop' };
  const stable = {
    ...buildServiceEntry('checkout'),
    ...buildHeadersPolicy('%CONTOUR_SERVICE_NAME%'),
    protocol: 'tls',
    validation,
  };
  const { world, original } = driver.start(buildSnapshot({ routes: [{ services: [stable] }] }));

  expect(getRouteServices(driver.set(world, 1000, original))).toEqual([
    { ...stable, weight: 90 },
    { ...stable, ...buildHeadersPolicy('checkout'), name: 'checkout-canary', weight: 10 },
  ]);
});

describe("weight verification by the HTTPProxy's status", () => {
  const { world, original } = driver.start(buildSnapshot({ routes: [{ services: [buildServiceEntry('checkout')] }] }));
  const shifted = driver.set(world, 1000, original);
  const verify = (observed: ClusterSnapshot) =>
    contourRouter.verify(driver.read(observed), target, toTrafficSplit(1000), original);
  const missingServiceCondition = {
    status: 'False',
    errors: [{ reason: 'ServiceUnresolvedReference', message: 'no Service' }],
  };

  test("confirms a weight only by a Valid condition for the HTTPProxy's current generation", () => {
    expect(verify(withValidCondition(shifted))).toEqual({ kind: 'reached', level: 'V1' });
    expect(verify(withValidCondition(shifted, { observedGeneration: 3 }))).toMatchObject({ kind: 'pending' });
    expect(verify(withValidCondition(shifted, { observedGeneration: 'x' }))).toMatchObject({ kind: 'pending' });
  });

  test('treats a missing Service as pending, because Contour still serves the other backends', () => {
    expect(verify(withValidCondition(shifted, missingServiceCondition))).toMatchObject({
      kind: 'pending',
      areWeightsApplied: true,
      waitingFor: expect.stringContaining('no Service'),
    });
  });

  test('truncates a long rejection message from Contour', () => {
    const verdict = verify(withValidCondition(shifted, { status: 'False', message: 'x'.repeat(5000) }));

    expect(verdict).toMatchObject({ kind: 'refused', code: 'route-not-accepted' });
    expect(JSON.stringify(verdict).length).toBeLessThan(400);
  });
});

describe('Contour pre-flight findings', () => {
  const runCheck = (spec: object) => contourRouter.check(driver.read(withValidCondition(buildSnapshot(spec))), target);

  test('warns that cookie affinity keeps users on a pod within one Service, not on a version', () => {
    const warnings = runCheck({
      routes: [{ services: [buildServiceEntry('checkout')], loadBalancerPolicy: { strategy: 'Cookie' } }],
    });

    expect(warnings).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-pod-affinity',
        message: expect.stringMatching(/loadBalancerPolicy/),
      }),
    ]);
    expect(
      runCheck({ routes: [{ services: [buildServiceEntry('checkout')], loadBalancerPolicy: { strategy: 'Random' } }] }),
    ).toEqual([]);
  });

  test('suggests the included HTTPProxies as the route to use', () => {
    const [first] = runCheck({
      includes: [{ name: 'a' }, { name: 7 }],
      tcpproxy: { include: { name: 'b' }, services: [] },
    });

    expect(first?.advice).toMatch(/HTTPProxy.*httpproxy\/a.*httpproxy\/b/);
  });

  test('does not auto-detect an HTTPProxy in another namespace', () => {
    const other: KubeObject = buildObjectForRef(
      { ...ref, namespace: 'edge' },
      { routes: [{ services: [buildServiceEntry('checkout')] }] },
    );

    expect(contourRouter.selectRoutes([other], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });
});
