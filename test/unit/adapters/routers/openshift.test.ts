import { describe, expect, test } from 'vitest';
import { openshiftRouter } from '../../../../src/adapters/routers/openshift.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, createSnapshotBuilder, withAnnotations, withSpecFields } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'route.openshift.io/v1',
  kind: 'Route',
  plural: 'routes',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'openshift' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = createRouterDriver({ router: openshiftRouter, target, written: [ref] } as never, guard);

const buildBackend = (name: string, weight = 100) => ({ kind: 'Service', name, weight });
const COOKIES_OFF = { 'haproxy.router.openshift.io/disable_cookies': 'true' };
const buildRoute = (
  termination: string | null = 'edge',
  annotations: Readonly<Record<string, string>> = COOKIES_OFF,
): KubeObject =>
  withAnnotations(
    {
      ...buildObjectForRef(ref, {
        host: 'shop.example',
        to: buildBackend('checkout'),
        ...(termination === null ? {} : { tls: { termination } }),
      }),
      status: { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'True' }] }] },
    },
    annotations,
  );
const toSnapshot = (object: KubeObject): ClusterSnapshot => createSnapshotBuilder('routes')(object);
const withoutGeneration = (snapshot: ClusterSnapshot): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, ref);
  const { generation: _generation, ...metadata } = object.metadata;
  return toSnapshot({ ...object, metadata });
};
const getRouteSpec = (snapshot: ClusterSnapshot) => asRecord(getSnapshotObject(snapshot, ref)['spec']);
const formatFindings = (object: KubeObject): string =>
  openshiftRouter
    .check(driver.read(toSnapshot(object)), target)
    .map(formatRouteFindingLine)
    .join('\n');

describe('session affinity on an OpenShift Route', () => {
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
      'a passthrough route, which balances by source IP until a second Service has a weight',
      'passthrough',
      {},
      /^warning route-splits-connections .*\nwarning openshift-source-balance (?!.*balance: source)/,
    ],
    [
      'a passthrough route that sets `balance: source` itself',
      'passthrough',
      { 'haproxy.router.openshift.io/balance': 'source' },
      /^warning route-splits-connections .*\nwarning openshift-source-balance .*balance: source(?!.*different pod)/,
    ],
    [
      'a route with `balance: source` and the router’s cookie',
      'edge',
      { 'haproxy.router.openshift.io/balance': 'source' },
      /openshift-source-balance .*balance: source(?!.*different pod)/,
    ],
    [
      'a route with only `balance: source`, whose clients change pods with each weight',
      'edge',
      { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'source' },
      /^warning openshift-source-balance .*balance: source.*different pod/,
    ],
  ])('reports the affinity warnings that apply to %s', (_name, termination, annotations, expected) => {
    expect(formatFindings(buildRoute(termination, annotations))).toMatch(expected);
  });

  test('does not warn about source balancing on a passthrough Route that already has two Services', () => {
    const object = withSpecFields(buildRoute('passthrough', {}), { alternateBackends: [buildBackend('search', 100)] });

    expect(formatFindings(object)).not.toMatch(/openshift-source-balance/);
  });

  test('a rollback removes the canary backend, so that no cookie keeps a client on it', () => {
    const { world: start, original } = driver.start(toSnapshot(buildRoute()));
    const rolledBack = driver.back(driver.set(start, 5000, original), original);

    expect(getRouteSpec(rolledBack)['alternateBackends']).toBeUndefined();
    expect(getRouteSpec(rolledBack)['to']).toEqual(buildBackend('checkout'));
  });
});

describe('Route settings that a second Service would break', () => {
  const LEASTCONN = { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'leastconn' };
  const buildReencryptRoute = (tls: object = {}): KubeObject =>
    withSpecFields(buildRoute('reencrypt'), { tls: { termination: 'reencrypt', ...tls } });
  const runCheck = (object: KubeObject) => openshiftRouter.check(driver.read(toSnapshot(object)), target);

  test("rejects reencrypt without a destination CA, because the canary's certificate has another name", () => {
    expect(runCheck(buildReencryptRoute())).toEqual([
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
    expect(runCheck(buildReencryptRoute({ destinationCACertificate: '' }))).toHaveLength(1);
  });

  test.each(['edge', 'passthrough'])(
    'rejects leastconn balancing, which does not follow the weights, with %s termination',
    (termination) => {
      const errors = runCheck(buildRoute(termination, LEASTCONN)).filter(({ severity }) => severity === 'error');

      expect(errors).toMatchObject([
        {
          code: 'route-unsupported',
          rule: 'openshift-leastconn',
          message: expect.stringMatching(/leastconn.*25%/),
          allow: 'leastconn',
        },
      ]);
    },
  );

  test.each([
    [
      'reencrypt with a CA, which skips hostname verification',
      buildReencryptRoute({ destinationCACertificate: 'PEM' }),
    ],
    ['roundrobin', buildRoute('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'roundrobin' })],
    ['random', buildRoute('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'random' })],
    [
      'an unknown balance algorithm, which the router ignores',
      buildRoute('edge', { ...COOKIES_OFF, 'haproxy.router.openshift.io/balance': 'leastconn ' }),
    ],
  ])('accepts a Route with %s', (_name, object) => {
    expect(runCheck(object)).toEqual([]);
  });

  test('continues and rolls back a started rollout on a Route with reencrypt and leastconn', () => {
    const object = withAnnotations(buildReencryptRoute(), LEASTCONN);
    const { world: start, original } = driver.start(toSnapshot(object));
    const snapshot = driver.set(start, 500, original);

    expect(openshiftRouter.check(driver.read(snapshot), target, original)).toEqual([]);
    expect(driver.share(driver.set(snapshot, 2000, original), original)).toBe(2000);
    expect(getRouteSpec(driver.restore(driver.back(snapshot, original), original))).toEqual(asRecord(object['spec']));
  });
});

describe('patches on an OpenShift Route', () => {
  test('adds no canary backend at weight 0, and sets both weights with the first step', () => {
    const { world: start, original } = driver.start(toSnapshot(buildRoute()));

    expect(driver.planned(start, 0, original)).toEqual([]);
    const spec = getRouteSpec(driver.set(start, 500, original));
    expect(spec['to']).toEqual(buildBackend('checkout', 95));
    expect(spec['alternateBackends']).toEqual([buildBackend('checkout-canary', 5)]);
  });

  test('a rollback makes stable the primary backend again if it was swapped with the canary', () => {
    const { world: start, original } = driver.start(toSnapshot(buildRoute()));
    const snapshot = driver.set(start, 3000, original);
    const swapped = withUpdatedObject(
      snapshot,
      ref,
      withSpecFields(getSnapshotObject(snapshot, ref), {
        to: buildBackend('checkout-canary', 30),
        alternateBackends: [buildBackend('checkout', 70)],
      }),
    );

    const rolledBack = driver.back(swapped, original);

    expect(getRouteSpec(rolledBack)['to']).toEqual(buildBackend('checkout', 100));
    expect(getRouteSpec(rolledBack)['alternateBackends']).toBeUndefined();
  });

  test('a deferred rollback patch fails if an alternate backend was added, which it would remove', () => {
    const { world: start, original } = driver.start(toSnapshot(buildRoute()));
    const snapshot = driver.set(start, 3000, original);
    const deferredRollback = openshiftRouter.planDeferredRollback(driver.read(snapshot), target, guard);
    const alternateBackends = [buildBackend('checkout-canary', 30), buildBackend('other', 50)];
    const added = withUpdatedObject(
      snapshot,
      ref,
      withSpecFields(getSnapshotObject(snapshot, ref), { alternateBackends }),
    );

    for (const request of deferredRollback) expect(tryApplyRequest(added, request)).toBeNull();
    expect(getRouteSpec(applyRequestsOrThrow(snapshot, deferredRollback))['alternateBackends']).toBeUndefined();
    expect(getRouteSpec(driver.back(added, original))['alternateBackends']).toEqual([buildBackend('other', 50)]);
  });

  // OpenShift sets no generation on Routes:
  // https://github.com/openshift/openshift-apiserver/blob/main/pkg/route/apiserver/registry/route/strategy.go
  test('tests the resourceVersion of a Route without a generation, so new alternates are not overwritten', () => {
    const { world: claimed, original } = driver.start(toSnapshot(buildRoute()));
    const start = withoutGeneration(claimed);
    const planned = driver.planned(start, 3000, original);
    const added = withSpecFields(getSnapshotObject(start, ref), { alternateBackends: [buildBackend('other', 50)] });

    expect(planned.flatMap(listPatchOperations)).toContainEqual({
      op: 'test',
      path: '/metadata/resourceVersion',
      value: '11',
    });
    for (const request of planned) expect(tryApplyRequest(withUpdatedObject(start, ref, added), request)).toBeNull();
  });

  test("a rollback renames the canary backend to stable if stable's was removed", () => {
    const { world: start, original } = driver.start(toSnapshot(buildRoute()));
    const snapshot = driver.set(start, 3000, original);
    const lost = withUpdatedObject(
      snapshot,
      ref,
      withSpecFields(getSnapshotObject(snapshot, ref), {
        to: buildBackend('checkout-canary', 30),
        alternateBackends: undefined,
      }),
    );

    expect(getRouteSpec(driver.back(lost, original))['to']).toEqual(buildBackend('checkout', 30));
  });

  test('does not mistake a backend of another kind or namespace for stable', () => {
    const other = withSpecFields(buildRoute(), { to: { kind: 'Other', name: 'checkout', weight: 100 } });

    expect(formatFindings(other)).toMatch(/route-no-stable-backend .*Service checkout/);
    expect(openshiftRouter.selectRoutes([other], { namespace: 'shop', name: 'checkout' })).toEqual([]);
    expect(openshiftRouter.selectRoutes([buildRoute()], { namespace: 'other', name: 'checkout' })).toEqual([]);
  });
});

test('truncates a long rejection message from the OpenShift router', () => {
  const message = 'x'.repeat(10_000);
  const refused = {
    ...buildRoute(),
    status: { ingress: [{ routerName: 'default', conditions: [{ type: 'Admitted', status: 'False', message }] }] },
  };

  expect(formatFindings(refused)).toMatch(/^error route-not-accepted .*router default/);
  expect(formatFindings(refused).length).toBeLessThan(400);
});
