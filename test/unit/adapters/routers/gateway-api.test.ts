import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import type { ClusterSnapshot } from '../../../conformance/world.ts';
import { applyRequestsOrThrow, getSnapshotObject, listPatchOperations } from '../../../conformance/world.ts';
import {
  buildClaimedRouteSnapshot,
  checkoutRouteRef,
  editClaimedRouteRules,
  gatewayGuard,
  gatewayTarget,
  getClaimedRouteBackends,
  planGatewayRequests,
  planGatewayWeight,
  readGatewayCache,
  SINGLE_BACKEND_RULES,
  setGatewayWeight,
} from './claimed-route.ts';
import { getBackendRefWeight, withGatewayRouteDefaults } from './routes.ts';

describe('a weight patch on an HTTPRoute', () => {
  test('tests the uid, generation, fencing token and backend names, and sets both weights at once', () => {
    const snapshot = buildClaimedRouteSnapshot([{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const ready = setGatewayWeight(snapshot, 0);

    const [request] = planGatewayRequests(
      ready,
      1000,
      gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), gatewayTarget),
    );

    expect(request === undefined ? [] : listPatchOperations(request)).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'uid-HTTPRoute-checkout' },
      { op: 'test', path: '/metadata/generation', value: 4 },
      { op: 'test', path: `/metadata/annotations/${gatewayGuard.holder.key.replace('/', '~1')}`, value: 'token-1' },
      { op: 'test', path: '/spec/rules/0/backendRefs/0/name', value: 'checkout' },
      { op: 'test', path: '/spec/rules/0/backendRefs/0/port', value: 80 },
      { op: 'test', path: '/spec/rules/0/backendRefs/1/name', value: 'checkout-canary' },
      { op: 'test', path: '/spec/rules/0/backendRefs/1/port', value: 80 },
      { op: 'add', path: '/spec/rules/0/backendRefs/0/weight', value: 90 },
      { op: 'add', path: '/spec/rules/0/backendRefs/1/weight', value: 10 },
    ]);
  });

  test('inserts a canary backend after each stable backend, with the same port and filters', () => {
    const filters = [{ type: 'URLRewrite', urlRewrite: { hostname: 'x' } }];
    const snapshot = buildClaimedRouteSnapshot([
      {
        backendRefs: [
          { name: 'a' },
          { name: 'checkout', port: 80, filters },
          { name: 'checkout', port: 81 },
          { name: 'b', weight: 2 },
        ],
      },
    ]);

    expect(getClaimedRouteBackends(setGatewayWeight(snapshot, 2500))).toEqual([
      { name: 'a', weight: 1000 },
      { name: 'checkout', port: 80, filters, weight: 750 },
      { name: 'checkout-canary', port: 80, filters, weight: 250 },
      { name: 'checkout', port: 81, weight: 750 },
      { name: 'checkout-canary', port: 81, weight: 250 },
      { name: 'b', weight: 2000 },
    ]);
  });

  test('scales a stable-only rule to 100 for whole percentages, and to 1000 for tenths', () => {
    const snapshot = buildClaimedRouteSnapshot(SINGLE_BACKEND_RULES);

    expect(getClaimedRouteBackends(setGatewayWeight(snapshot, 500)).map(getBackendRefWeight)).toEqual([95, 5]);
    expect(getClaimedRouteBackends(setGatewayWeight(snapshot, 550)).map(getBackendRefWeight)).toEqual([945, 55]);
  });

  test.each([
    [1, 1, 1000],
    [500, 500, 2],
    [50, 25, 20],
    [1000, 3, 1],
  ])(
    'multiplies the weights %i and %i by %i, the smallest factor that makes tenths exact',
    (stable, foreign, factor) => {
      const snapshot = buildClaimedRouteSnapshot([
        {
          backendRefs: [
            { name: 'checkout', weight: stable },
            { name: 'b', weight: foreign },
          ],
        },
      ]);

      expect(getClaimedRouteBackends(setGatewayWeight(snapshot, 0)).map(getBackendRefWeight)).toEqual([
        stable * factor,
        0,
        foreign * factor,
      ]);
    },
  );

  test("leaves another Service's backend with weight 0 unchanged", () => {
    const snapshot = buildClaimedRouteSnapshot([{ backendRefs: [{ name: 'checkout' }, { name: 'off', weight: 0 }] }]);

    expect(getClaimedRouteBackends(setGatewayWeight(snapshot, 1000)).map(getBackendRefWeight)).toEqual([90, 10, 0]);
  });

  test('restores an omitted weight only once, although the API server defaults it to 1', () => {
    const snapshot = buildClaimedRouteSnapshot([{ backendRefs: [{ name: 'checkout' }, { name: 'b', weight: 3 }] }]);
    const original = gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), gatewayTarget);
    const canary = applyRequestsOrThrow(
      snapshot,
      planGatewayRequests(snapshot, 1000, original),
      withGatewayRouteDefaults,
    );

    const restored = applyRequestsOrThrow(
      canary,
      gatewayApiRouter.restore(readGatewayCache(canary), gatewayTarget, original, gatewayGuard),
      withGatewayRouteDefaults,
    );

    expect(getClaimedRouteBackends(restored).map(getBackendRefWeight)).toEqual([1, 3]);
    expect(gatewayApiRouter.restore(readGatewayCache(restored), gatewayTarget, original, gatewayGuard)).toEqual([]);
  });
});

describe('an HTTPRoute that is edited during the rollout', () => {
  const start = buildClaimedRouteSnapshot(SINGLE_BACKEND_RULES);
  const original = gatewayApiRouter.recordOriginal(readGatewayCache(start), gatewayTarget);
  const readCurrentTraffic = (snapshot: ClusterSnapshot) =>
    gatewayApiRouter.readTraffic(readGatewayCache(snapshot), gatewayTarget, original);

  test('leaves a rule that was added during the rollout on stable, and warns about it', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) =>
      rules.unshift({
        matches: [{ path: { type: 'Exact', value: '/new' } }],
        backendRefs: [{ name: 'checkout', port: 80 }],
      }),
    );

    const shifted = setGatewayWeight(edited, 2000, original);

    expect(getClaimedRouteBackends(shifted, 0)).toEqual([{ name: 'checkout', port: 80 }]);
    expect(getClaimedRouteBackends(shifted, 1).map(getBackendRefWeight)).toEqual([80, 20]);
    expect(readCurrentTraffic(shifted)).toEqual({ ok: true, value: toTrafficSplit(2000) });
    expect(gatewayApiRouter.check(readGatewayCache(shifted), gatewayTarget, original)).toEqual([
      expect.objectContaining({
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringContaining('spec.rules[0]'),
      }),
    ]);
    expect(formatRouteFindingLine(gatewayApiRouter.check(readGatewayCache(shifted), gatewayTarget)[0])).toMatch(
      /route-changed .*no backend for Service checkout-canary/,
    );
  });

  test('still finds the split rule after its match has changed', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = { ...(rules[0] as object), matches: [{ path: { type: 'Exact', value: '/other' } }] };
    });

    const restored = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, original, gatewayGuard),
    );

    expect(readCurrentTraffic(edited)).toEqual({ ok: true, value: toTrafficSplit(1000) });
    expect(getClaimedRouteBackends(restored)).toEqual([{ name: 'checkout', port: 80 }]);
  });

  test('reports a split rule that was removed, and plans no rollback patch for it', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => rules.splice(0, 1));

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] was removed'),
    });
    expect(planGatewayWeight(edited, 2000, original).ok).toBe(false);
    expect(gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original)).toEqual([]);
  });

  test('reads manually edited weights of 2 and 1 as a canary share of 33.33%', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = {
        ...SINGLE_BACKEND_RULES[0],
        backendRefs: [
          { name: 'checkout', port: 80, weight: 2 },
          { name: 'checkout-canary', port: 80, weight: 1 },
        ],
      };
    });

    expect(readCurrentTraffic(edited)).toEqual({ ok: true, value: toTrafficSplit(3333) });
  });

  test('names the rule that lost its canary backend, and repairs it with the next patch', () => {
    const twoRuleRoute = buildClaimedRouteSnapshot([
      ...SINGLE_BACKEND_RULES,
      { matches: [{ path: { value: '/b' } }], backendRefs: [{ name: 'checkout', port: 80 }] },
    ]);
    const savedOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(twoRuleRoute), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(twoRuleRoute, 1000, savedOriginal), (rules) => {
      rules[1] = { matches: [{ path: { value: '/b' } }], backendRefs: [{ name: 'checkout', port: 80 }] };
    });

    expect(gatewayApiRouter.readTraffic(readGatewayCache(edited), gatewayTarget, savedOriginal)).toMatchObject({
      ok: false,
      problem:
        'HTTPRoute shop/checkout spec.rules[0] has 10%, HTTPRoute shop/checkout spec.rules[1] has no canary backend',
    });
    expect(
      gatewayApiRouter.readTraffic(
        readGatewayCache(setGatewayWeight(edited, 1000, savedOriginal)),
        gatewayTarget,
        savedOriginal,
      ).ok,
    ).toBe(true);
  });

  test("rollback and restore rename the canary backend to stable if stable's was removed", () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = { ...SINGLE_BACKEND_RULES[0], backendRefs: [{ name: 'checkout-canary', port: 80, weight: 10 }] };
    });

    const rolledBack = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original),
    );
    const restored = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, original, gatewayGuard),
    );

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('lost its backend for Service checkout'),
    });
    for (const snapshot of [rolledBack, restored])
      expect(getClaimedRouteBackends(snapshot)).toEqual([{ name: 'checkout', port: 80, weight: 10 }]);
  });

  test('a rollback turns a lone canary backend with weight 0 into stable with weight 1', () => {
    const start = buildClaimedRouteSnapshot([{ backendRefs: [{ name: 'checkout', port: 80, weight: 5 }] }]);
    const original = gatewayApiRouter.recordOriginal(readGatewayCache(start), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(start, 0, original), ([rule]) => {
      (rule as { backendRefs: unknown[] }).backendRefs.shift();
    });

    const rolledBack = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original),
    );
    const restored = applyRequestsOrThrow(
      rolledBack,
      gatewayApiRouter.restore(readGatewayCache(rolledBack), gatewayTarget, original, gatewayGuard),
    );

    expect(getClaimedRouteBackends(rolledBack)).toEqual([{ name: 'checkout', port: 80, weight: 1 }]);
    expect(getClaimedRouteBackends(restored)).toEqual([{ name: 'checkout', port: 80, weight: 5 }]);
  });

  test('also rolls back and cleans up a rule that was copied with its canary backend', () => {
    const copy = {
      matches: [{ path: { value: '/copy' } }],
      backendRefs: [
        { name: 'checkout', port: 80, weight: 90 },
        { name: 'checkout-canary', port: 80, weight: 10 },
      ],
    };
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => rules.unshift(copy));

    const rolledBack = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original),
    );
    const restored = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, original, gatewayGuard),
    );

    expect(planGatewayWeight(edited, 2000, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] was added with a backend'),
    });
    expect(getClaimedRouteBackends(rolledBack, 0).map(getBackendRefWeight)).toEqual([100, 0]);
    expect(JSON.stringify(getSnapshotObject(restored, checkoutRouteRef)['spec'])).not.toContain('checkout-canary');
    expect(getClaimedRouteBackends(restored, 1)).toEqual([{ name: 'checkout', port: 80 }]);
  });

  test("reports a canary backend on a different port from stable's, and rolls it back to 0", () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = {
        ...SINGLE_BACKEND_RULES[0],
        backendRefs: [
          { name: 'checkout', port: 81, weight: 90 },
          { name: 'checkout-canary', port: 80, weight: 10 },
        ],
      };
    });

    const rolledBack = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original),
    );

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('without a matching stable backend'),
    });
    expect(getClaimedRouteBackends(rolledBack).map(getBackendRefWeight)).toEqual([100, 0]);
  });

  test('reports weights that are all 0, and a rollback gives stable weight 1', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = {
        ...SINGLE_BACKEND_RULES[0],
        backendRefs: [
          { name: 'checkout', port: 80, weight: 0 },
          { name: 'checkout-canary', port: 80, weight: 0 },
        ],
      };
    });

    const rolledBack = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.planRollback(readGatewayCache(edited), gatewayTarget, gatewayGuard, original),
    );

    expect(readCurrentTraffic(edited)).toMatchObject({ ok: false, problem: expect.stringContaining('all 0') });
    expect(getClaimedRouteBackends(rolledBack).map(getBackendRefWeight)).toEqual([1, 0]);
  });

  test("reports an edit to another backend's rescaled weight, and keeps it on restore", () => {
    const shared = buildClaimedRouteSnapshot([
      {
        backendRefs: [
          { name: 'checkout', weight: 1 },
          { name: 'b', weight: 1 },
        ],
      },
    ]);
    const savedOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(shared), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(shared, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [
          { name: 'checkout', weight: 900 },
          { name: 'checkout-canary', weight: 100 },
          { name: 'b', weight: 500 },
        ],
      };
    });

    const restored = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, savedOriginal, gatewayGuard),
    );

    expect(gatewayApiRouter.readTraffic(readGatewayCache(edited), gatewayTarget, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('weight of b was changed to 500'),
    });
    expect(planGatewayWeight(edited, 2000, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('weight of b was changed to 500'),
    });
    expect(getClaimedRouteBackends(restored)).toEqual([
      { name: 'checkout', weight: 1000 },
      { name: 'b', weight: 500 },
    ]);
    expect(gatewayApiRouter.restore(readGatewayCache(restored), gatewayTarget, savedOriginal, gatewayGuard)).toEqual(
      [],
    );
  });

  test('reports a split rule that was edited to route to another Service', () => {
    const edited = editClaimedRouteRules(setGatewayWeight(start, 1000, original), (rules) => {
      rules[0] = { ...SINGLE_BACKEND_RULES[0], backendRefs: [{ name: 'other' }] };
    });

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] lost its backend for Service checkout'),
    });
    expect(planGatewayWeight(edited, 2000, original).ok).toBe(false);
    expect(gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, original, gatewayGuard)).toEqual([]);
  });

  test('reports and repairs a drop in the combined weight of stable and the canary', () => {
    const shared = buildClaimedRouteSnapshot([{ backendRefs: [{ name: 'checkout' }, { name: 'b' }] }]);
    const savedOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(shared), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(shared, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [
          { name: 'checkout', weight: 90 },
          { name: 'checkout-canary', weight: 10 },
          { name: 'b', weight: 1000 },
        ],
      };
    });

    expect(gatewayApiRouter.readTraffic(readGatewayCache(edited), gatewayTarget, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('add up to 100 instead of 1000'),
    });
    expect(getClaimedRouteBackends(setGatewayWeight(edited, 1000, savedOriginal)).map(getBackendRefWeight)).toEqual([
      900, 100, 1000,
    ]);
  });

  test('reports and re-adds a canary backend that was removed from one of two ports', () => {
    const ports = [
      { name: 'checkout', port: 80 },
      { name: 'checkout', port: 81 },
    ];
    const twoPortRoute = buildClaimedRouteSnapshot([{ backendRefs: ports }]);
    const savedOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(twoPortRoute), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(twoPortRoute, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [ports[0], { ...ports[1], weight: 90 }, { name: 'checkout-canary', port: 81, weight: 10 }],
      };
    });

    expect(gatewayApiRouter.readTraffic(readGatewayCache(edited), gatewayTarget, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('lost a canary backend'),
    });
    expect(getClaimedRouteBackends(setGatewayWeight(edited, 1000, savedOriginal)).map(getBackendRefWeight)).toEqual([
      90, 10, 90, 10,
    ]);
  });

  test("restores each rule's own weight when several rules have the same match", () => {
    const duplicateRuleRoute = buildClaimedRouteSnapshot([
      { backendRefs: [{ name: 'checkout', weight: 3 }] },
      { backendRefs: [{ name: 'checkout', weight: 8 }] },
    ]);
    const savedOriginal = gatewayApiRouter.recordOriginal(readGatewayCache(duplicateRuleRoute), gatewayTarget);
    const edited = editClaimedRouteRules(setGatewayWeight(duplicateRuleRoute, 1000, savedOriginal), (rules) =>
      rules.unshift({ backendRefs: [{ name: 'checkout', weight: 5 }] }),
    );

    const restored = applyRequestsOrThrow(
      edited,
      gatewayApiRouter.restore(readGatewayCache(edited), gatewayTarget, savedOriginal, gatewayGuard),
    );

    expect([0, 1, 2].map((rule) => getClaimedRouteBackends(restored, rule).map(getBackendRefWeight))).toEqual([
      [5],
      [3],
      [8],
    ]);
  });
});
