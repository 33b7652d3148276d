import { describe, expect, test } from 'vitest';
import { nginxRouter as router } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { readNginxAnnotation } from '../../../../src/base/kube/nginx-ingress.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { LAST_APPLIED_ANNOTATION } from '../../../../src/base/kube/objects.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { type Traffic, toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { withRouteAffinity } from '../../../../src/preflight/routes/sticky.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import { buildStickyTraffic, TEST_STICKY_COOKIE } from '../../../conformance/router-sticky.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  NGINX_PREFIX,
  readIngressUserFields,
} from './nginx-ingresses.ts';
import { HEADER_ROUTING } from './preview-helpers.ts';
import { buildRouterTarget } from './routes.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const USER_INGRESS = buildNginxIngressRef();
const CANARY_INGRESS = buildNginxIngressRef('checkout-canary');
const STICKY = { sticky: TEST_STICKY_COOKIE };
const OWN_COOKIE = { affinity: 'cookie', 'session-cookie-name': 'route' };

const buildIngress = (annotations: object = {}, name = 'checkout') =>
  buildNginxIngress(buildNginxIngressRef(name), [buildNginxRule(`${name}.example`, buildNginxPath('checkout'))], {
    annotations: Object.fromEntries(Object.entries(annotations).map(([key, value]) => [NGINX_PREFIX + key, value])),
  });

const startRollout = (changes: Partial<Target>, ...ingresses: KubeObject[]) => {
  const initial = buildNginxSnapshot(...ingresses);
  const requested = buildRouterTarget([USER_INGRESS], { router: 'nginx', ...changes });
  const findings = router.check(readSnapshotIntoCache(initial, router.listReads(requested)), requested);
  const target = withRouteAffinity(requested, router, findings);
  const driver = createRouterDriver({ router, target, written: [CANARY_INGRESS], kept: [USER_INGRESS] }, guard);
  const { world, original } = driver.enter(initial);
  const plan = (snapshot: ClusterSnapshot, traffic: Traffic) => {
    const planned = router.planTraffic(driver.read(snapshot), target, traffic, guard, original);
    if (!planned.ok) throw new Error(planned.problem);
    return planned.value;
  };
  const set = (snapshot: ClusterSnapshot, traffic: Traffic) => applyRequestsOrThrow(snapshot, plan(snapshot, traffic));
  return { findings, target, driver, world, original, plan, set };
};

const readAffinity = (snapshot: ClusterSnapshot) => {
  const user = getSnapshotObject(snapshot, USER_INGRESS);
  const canary = getSnapshotObject(snapshot, CANARY_INGRESS);
  return {
    cookie:
      readNginxAnnotation(user, 'affinity') === 'cookie' ? readNginxAnnotation(user, 'session-cookie-name') : null,
    behavior: readNginxAnnotation(canary, 'affinity-canary-behavior'),
    weight: readNginxAnnotation(canary, 'canary-weight'),
  };
};

describe.each([
  ['without `sticky`', {}],
  ['with `sticky`', STICKY],
])('an Ingress with its own affinity cookie, %s', (_, changes) => {
  const { target, driver, world, original } = startRollout(changes, buildIngress(OWN_COOKIE));

  test("keeps sessions on the canary at every weight above 0, with the user's cookie", () => {
    expect(target.sticky).toBeUndefined();
    expect([0, 2000, 10_000].map((weight) => readAffinity(driver.set(world, weight, original)))).toEqual([
      { cookie: 'route', behavior: 'legacy', weight: '0' },
      { cookie: 'route', behavior: 'sticky', weight: '20' },
      { cookie: 'route', behavior: 'sticky', weight: '100' },
    ]);
  });

  test("ends the canary's sessions at weight 0, in a rollback and with the watchdog's patch", () => {
    const split = driver.set(world, 2000, original);
    const watchdogPatch = router.planDeferredRollback(driver.read(world), target, guard);

    for (const end of [
      driver.set(split, 0, original),
      driver.back(split, original),
      applyRequestsOrThrow(split, watchdogPatch),
    ])
      expect(readAffinity(end)).toEqual({ cookie: 'route', behavior: 'legacy', weight: '0' });
  });
});

describe('`sticky` on an Ingress without affinity', () => {
  const { driver, world, original, plan, set } = startRollout(STICKY, buildIngress());
  const listStatesAfterEachWrite = (snapshot: ClusterSnapshot, traffic: Traffic) =>
    plan(snapshot, traffic).map((_, index, requests) => applyRequestsOrThrow(snapshot, requests.slice(0, index + 1)));
  const cookie = TEST_STICKY_COOKIE.name;

  test('never sets a new cookie before the weight that it should follow', () => {
    expect(listStatesAfterEachWrite(world, buildStickyTraffic(2000)).map(readAffinity)).toMatchObject([
      { cookie: null, weight: '0' },
      { cookie: null, weight: '20' },
      { cookie, weight: '20', behavior: 'sticky' },
    ]);
    const nextRound = { ...buildStickyTraffic(5000), cookieGeneration: 1 };
    expect(listStatesAfterEachWrite(set(world, buildStickyTraffic(2000)), nextRound).map(readAffinity)).toMatchObject([
      { cookie, weight: '50' },
      { cookie: `${cookie}-r1`, weight: '50' },
    ]);
  });

  test("releases stable's clients only once the weight is 100", () => {
    const states = listStatesAfterEachWrite(set(world, buildStickyTraffic(2000)), toTrafficSplit(10_000));

    expect(states.map(readAffinity)).toMatchObject([
      { cookie, weight: '100' },
      { cookie: null, weight: '100' },
    ]);
  });

  test('finishes or undoes a write that stopped halfway', () => {
    const states = listStatesAfterEachWrite(world, buildStickyTraffic(2000));

    expect(plan(states[0] ?? world, toTrafficSplit(0))).toEqual([]);
    for (const state of states) {
      expect(readAffinity(set(state, buildStickyTraffic(2000)))).toEqual({ cookie, weight: '20', behavior: 'sticky' });
      const restored = getSnapshotObject(driver.restore(state, original), USER_INGRESS);
      expect(readIngressUserFields(restored)).toEqual(readIngressUserFields(buildIngress()));
    }
  });

  test('neither overwrites nor removes a cookie that the user configures during the rollout', () => {
    const edited = driver.claim(withUpdatedObject(world, USER_INGRESS, buildIngress(OWN_COOKIE)));
    const [staleWrite] = plan(world, buildStickyTraffic(2000));

    expect(staleWrite && tryApplyRequest(edited, staleWrite)).toBeNull();
    expect(() => plan(edited, buildStickyTraffic(2000))).toThrow(/Ingress shop\/checkout/);
    expect(getSnapshotObject(driver.restore(edited, original), USER_INGRESS)).toEqual(
      getSnapshotObject(edited, USER_INGRESS),
    );
  });

  test.each([
    ['a lifetime', { [`${NGINX_PREFIX}session-cookie-max-age`]: '600' }],
    ['the affinity that is already there', { [LAST_APPLIED_ANNOTATION]: `{"${NGINX_PREFIX}affinity":"cookie"}` }],
  ])('removes only its own annotations if the user applies %s', (_, applied) => {
    const split = set(world, buildStickyTraffic(2000));
    const ingress = getSnapshotObject(split, USER_INGRESS);
    const metadata = { ...ingress.metadata, annotations: { ...ingress.metadata.annotations, ...applied } };
    const edited = withUpdatedObject(split, USER_INGRESS, { ...ingress, metadata });

    expect(() => plan(edited, buildStickyTraffic(5000))).toThrow(/Ingress shop\/checkout/);
    expect(readIngressUserFields(getSnapshotObject(driver.restore(edited, original), USER_INGRESS))).toHaveProperty(
      'annotations',
      { ...applied, [`${NGINX_PREFIX}affinity`]: 'cookie' },
    );
  });

  test.each([
    ['empty annotations', {}, null],
    ['the affinity', { [`f:${NGINX_PREFIX}affinity`]: {} }, 'cookie'],
  ])('keeps only what another field manager owns if it has applied %s', (_, fields, affinity) => {
    const split = set(world, buildStickyTraffic(2000));
    const ingress = getSnapshotObject(split, USER_INGRESS);
    const managedFields = [
      { manager: 'argocd-controller', fieldsV1: { 'f:metadata': { 'f:annotations': fields } } },
      {
        manager: 'canary-rollout',
        fieldsV1: { 'f:metadata': { 'f:annotations': { [`f:${NGINX_PREFIX}affinity`]: {} } } },
      },
    ];
    const applied = withUpdatedObject(split, USER_INGRESS, {
      ...ingress,
      metadata: { ...ingress.metadata, managedFields },
    });

    const restored = getSnapshotObject(driver.restore(applied, original), USER_INGRESS);

    expect(readNginxAnnotation(restored, 'affinity')).toBe(affinity);
  });

  test.each([
    ['upstream-hash-by', {}, [buildIngress({ 'upstream-hash-by': '$remote_addr' })]],
    ['unused cookie settings', {}, [buildIngress({ 'session-cookie-domain': 'example' })]],
    ['a second Ingress that is not in `route`', {}, [buildIngress(), buildIngress({}, 'second')]],
    ["a second Ingress's cookie", {}, [buildIngress(), buildIngress(OWN_COOKIE, 'second')]],
    ['`preview`', { preview: { headerRouting: HEADER_ROUTING, pod: null } }, [buildIngress()]],
  ])('is rejected together with %s', (_, changes, ingresses) => {
    const { findings } = startRollout({ ...STICKY, ...changes }, ...ingresses);

    expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([
      { rule: 'sticky-route-unsupported' },
    ]);
  });
});
