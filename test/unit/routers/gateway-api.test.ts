import { describe, expect, test } from 'vitest';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import type { World } from '../../conformance/world.ts';
import { objectAt, operationsOf, sendAll } from '../../conformance/world.ts';
import {
  change,
  entries,
  guard,
  planned,
  read,
  ref,
  requests,
  set,
  simple,
  target,
  worldOfRules,
} from './claimed-route.ts';
import { defaulted, weightOf } from './routes.ts';

describe('a weight patch on an HTTPRoute', () => {
  test('tests the uid, generation, fencing token and backend names, and sets both weights at once', () => {
    const snapshot = worldOfRules([{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const ready = set(snapshot, 0);

    const [request] = requests(ready, 1000, gatewayApiRouter.original(read(snapshot), target));

    expect(request === undefined ? [] : operationsOf(request)).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'uid-HTTPRoute-checkout' },
      { op: 'test', path: '/metadata/generation', value: 4 },
      { op: 'test', path: `/metadata/annotations/${guard.holder.key.replace('/', '~1')}`, value: 'token-1' },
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
    const snapshot = worldOfRules([
      {
        backendRefs: [
          { name: 'a' },
          { name: 'checkout', port: 80, filters },
          { name: 'checkout', port: 81 },
          { name: 'b', weight: 2 },
        ],
      },
    ]);

    expect(entries(set(snapshot, 2500))).toEqual([
      { name: 'a', weight: 1000 },
      { name: 'checkout', port: 80, filters, weight: 750 },
      { name: 'checkout-canary', port: 80, filters, weight: 250 },
      { name: 'checkout', port: 81, weight: 750 },
      { name: 'checkout-canary', port: 81, weight: 250 },
      { name: 'b', weight: 2000 },
    ]);
  });

  test('scales a stable-only rule to 100 for whole percentages, and to 1000 for tenths', () => {
    const snapshot = worldOfRules(simple);

    expect(entries(set(snapshot, 500)).map(weightOf)).toEqual([95, 5]);
    expect(entries(set(snapshot, 550)).map(weightOf)).toEqual([945, 55]);
  });

  test.each([
    [1, 1, 1000],
    [500, 500, 2],
    [50, 25, 20],
    [1000, 3, 1],
  ])(
    'multiplies the weights %i and %i by %i, the smallest factor that makes tenths exact',
    (stable, foreign, factor) => {
      const snapshot = worldOfRules([
        {
          backendRefs: [
            { name: 'checkout', weight: stable },
            { name: 'b', weight: foreign },
          ],
        },
      ]);

      expect(entries(set(snapshot, 0)).map(weightOf)).toEqual([stable * factor, 0, foreign * factor]);
    },
  );

  test("leaves another Service's backend with weight 0 unchanged", () => {
    const snapshot = worldOfRules([{ backendRefs: [{ name: 'checkout' }, { name: 'off', weight: 0 }] }]);

    expect(entries(set(snapshot, 1000)).map(weightOf)).toEqual([90, 10, 0]);
  });

  test('restores an omitted weight only once, although the API server defaults it to 1', () => {
    const snapshot = worldOfRules([{ backendRefs: [{ name: 'checkout' }, { name: 'b', weight: 3 }] }]);
    const original = gatewayApiRouter.original(read(snapshot), target);
    const canary = sendAll(snapshot, requests(snapshot, 1000, original), defaulted);

    const restored = sendAll(canary, gatewayApiRouter.restore(read(canary), target, original, guard), defaulted);

    expect(entries(restored).map(weightOf)).toEqual([1, 3]);
    expect(gatewayApiRouter.restore(read(restored), target, original, guard)).toEqual([]);
  });
});

describe('an HTTPRoute that is edited during the rollout', () => {
  const start = worldOfRules(simple);
  const original = gatewayApiRouter.original(read(start), target);
  const readCurrentTraffic = (snapshot: World) => gatewayApiRouter.current(read(snapshot), target, original);

  test('leaves a rule that was added during the rollout on stable, and warns about it', () => {
    const edited = change(set(start, 1000, original), (rules) =>
      rules.unshift({
        matches: [{ path: { type: 'Exact', value: '/new' } }],
        backendRefs: [{ name: 'checkout', port: 80 }],
      }),
    );

    const shifted = set(edited, 2000, original);

    expect(entries(shifted, 0)).toEqual([{ name: 'checkout', port: 80 }]);
    expect(entries(shifted, 1).map(weightOf)).toEqual([80, 20]);
    expect(readCurrentTraffic(shifted)).toEqual({ ok: true, value: toWeightOnlyTraffic(2000) });
    expect(gatewayApiRouter.check(read(shifted), target, original)).toEqual([
      expect.objectContaining({
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringContaining('spec.rules[0]'),
      }),
    ]);
    expect(lineOf(gatewayApiRouter.check(read(shifted), target)[0])).toMatch(
      /route-changed .*no backend for Service checkout-canary/,
    );
  });

  test('still finds the split rule after its match has changed', () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = { ...(rules[0] as object), matches: [{ path: { type: 'Exact', value: '/other' } }] };
    });

    const restored = sendAll(edited, gatewayApiRouter.restore(read(edited), target, original, guard));

    expect(readCurrentTraffic(edited)).toEqual({ ok: true, value: toWeightOnlyTraffic(1000) });
    expect(entries(restored)).toEqual([{ name: 'checkout', port: 80 }]);
  });

  test('reports a split rule that was removed, and plans no rollback patch for it', () => {
    const edited = change(set(start, 1000, original), (rules) => rules.splice(0, 1));

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] was removed'),
    });
    expect(planned(edited, 2000, original).ok).toBe(false);
    expect(gatewayApiRouter.planRollback(read(edited), target, guard, original)).toEqual([]);
  });

  test('reads manually edited weights of 2 and 1 as a canary share of 33.33%', () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = {
        ...simple[0],
        backendRefs: [
          { name: 'checkout', port: 80, weight: 2 },
          { name: 'checkout-canary', port: 80, weight: 1 },
        ],
      };
    });

    expect(readCurrentTraffic(edited)).toEqual({ ok: true, value: toWeightOnlyTraffic(3333) });
  });

  test('names the rule that lost its canary backend, and repairs it with the next patch', () => {
    const twoRuleRoute = worldOfRules([
      ...simple,
      { matches: [{ path: { value: '/b' } }], backendRefs: [{ name: 'checkout', port: 80 }] },
    ]);
    const savedOriginal = gatewayApiRouter.original(read(twoRuleRoute), target);
    const edited = change(set(twoRuleRoute, 1000, savedOriginal), (rules) => {
      rules[1] = { matches: [{ path: { value: '/b' } }], backendRefs: [{ name: 'checkout', port: 80 }] };
    });

    expect(gatewayApiRouter.current(read(edited), target, savedOriginal)).toMatchObject({
      ok: false,
      problem:
        'HTTPRoute shop/checkout spec.rules[0] has 10%, HTTPRoute shop/checkout spec.rules[1] has no canary backend',
    });
    expect(gatewayApiRouter.current(read(set(edited, 1000, savedOriginal)), target, savedOriginal).ok).toBe(true);
  });

  test("rollback and restore rename the canary backend to stable if stable's was removed", () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = { ...simple[0], backendRefs: [{ name: 'checkout-canary', port: 80, weight: 10 }] };
    });

    const rolledBack = sendAll(edited, gatewayApiRouter.planRollback(read(edited), target, guard, original));
    const restored = sendAll(edited, gatewayApiRouter.restore(read(edited), target, original, guard));

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('lost its backend for Service checkout'),
    });
    for (const snapshot of [rolledBack, restored])
      expect(entries(snapshot)).toEqual([{ name: 'checkout', port: 80, weight: 10 }]);
  });

  test('a rollback turns a lone canary backend with weight 0 into stable with weight 1', () => {
    const start = worldOfRules([{ backendRefs: [{ name: 'checkout', port: 80, weight: 5 }] }]);
    const original = gatewayApiRouter.original(read(start), target);
    const edited = change(set(start, 0, original), ([rule]) => {
      (rule as { backendRefs: unknown[] }).backendRefs.shift();
    });

    const rolledBack = sendAll(edited, gatewayApiRouter.planRollback(read(edited), target, guard, original));
    const restored = sendAll(rolledBack, gatewayApiRouter.restore(read(rolledBack), target, original, guard));

    expect(entries(rolledBack)).toEqual([{ name: 'checkout', port: 80, weight: 1 }]);
    expect(entries(restored)).toEqual([{ name: 'checkout', port: 80, weight: 5 }]);
  });

  test('also rolls back and cleans up a rule that was copied with its canary backend', () => {
    const copy = {
      matches: [{ path: { value: '/copy' } }],
      backendRefs: [
        { name: 'checkout', port: 80, weight: 90 },
        { name: 'checkout-canary', port: 80, weight: 10 },
      ],
    };
    const edited = change(set(start, 1000, original), (rules) => rules.unshift(copy));

    const rolledBack = sendAll(edited, gatewayApiRouter.planRollback(read(edited), target, guard, original));
    const restored = sendAll(edited, gatewayApiRouter.restore(read(edited), target, original, guard));

    expect(planned(edited, 2000, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] was added with a backend'),
    });
    expect(entries(rolledBack, 0).map(weightOf)).toEqual([100, 0]);
    expect(JSON.stringify(objectAt(restored, ref)['spec'])).not.toContain('checkout-canary');
    expect(entries(restored, 1)).toEqual([{ name: 'checkout', port: 80 }]);
  });

  test("reports a canary backend on a different port from stable's, and rolls it back to 0", () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = {
        ...simple[0],
        backendRefs: [
          { name: 'checkout', port: 81, weight: 90 },
          { name: 'checkout-canary', port: 80, weight: 10 },
        ],
      };
    });

    const rolledBack = sendAll(edited, gatewayApiRouter.planRollback(read(edited), target, guard, original));

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('without a matching stable backend'),
    });
    expect(entries(rolledBack).map(weightOf)).toEqual([100, 0]);
  });

  test('reports weights that are all 0, and a rollback gives stable weight 1', () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = {
        ...simple[0],
        backendRefs: [
          { name: 'checkout', port: 80, weight: 0 },
          { name: 'checkout-canary', port: 80, weight: 0 },
        ],
      };
    });

    const rolledBack = sendAll(edited, gatewayApiRouter.planRollback(read(edited), target, guard, original));

    expect(readCurrentTraffic(edited)).toMatchObject({ ok: false, problem: expect.stringContaining('all 0') });
    expect(entries(rolledBack).map(weightOf)).toEqual([1, 0]);
  });

  test("reports an edit to another backend's rescaled weight, and keeps it on restore", () => {
    const shared = worldOfRules([
      {
        backendRefs: [
          { name: 'checkout', weight: 1 },
          { name: 'b', weight: 1 },
        ],
      },
    ]);
    const savedOriginal = gatewayApiRouter.original(read(shared), target);
    const edited = change(set(shared, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [
          { name: 'checkout', weight: 900 },
          { name: 'checkout-canary', weight: 100 },
          { name: 'b', weight: 500 },
        ],
      };
    });

    const restored = sendAll(edited, gatewayApiRouter.restore(read(edited), target, savedOriginal, guard));

    expect(gatewayApiRouter.current(read(edited), target, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('weight of b was changed to 500'),
    });
    expect(planned(edited, 2000, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('weight of b was changed to 500'),
    });
    expect(entries(restored)).toEqual([
      { name: 'checkout', weight: 1000 },
      { name: 'b', weight: 500 },
    ]);
    expect(gatewayApiRouter.restore(read(restored), target, savedOriginal, guard)).toEqual([]);
  });

  test('reports a split rule that was edited to route to another Service', () => {
    const edited = change(set(start, 1000, original), (rules) => {
      rules[0] = { ...simple[0], backendRefs: [{ name: 'other' }] };
    });

    expect(readCurrentTraffic(edited)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('spec.rules[0] lost its backend for Service checkout'),
    });
    expect(planned(edited, 2000, original).ok).toBe(false);
    expect(gatewayApiRouter.restore(read(edited), target, original, guard)).toEqual([]);
  });

  test('reports and repairs a drop in the combined weight of stable and the canary', () => {
    const shared = worldOfRules([{ backendRefs: [{ name: 'checkout' }, { name: 'b' }] }]);
    const savedOriginal = gatewayApiRouter.original(read(shared), target);
    const edited = change(set(shared, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [
          { name: 'checkout', weight: 90 },
          { name: 'checkout-canary', weight: 10 },
          { name: 'b', weight: 1000 },
        ],
      };
    });

    expect(gatewayApiRouter.current(read(edited), target, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('add up to 100 instead of 1000'),
    });
    expect(entries(set(edited, 1000, savedOriginal)).map(weightOf)).toEqual([900, 100, 1000]);
  });

  test('reports and re-adds a canary backend that was removed from one of two ports', () => {
    const ports = [
      { name: 'checkout', port: 80 },
      { name: 'checkout', port: 81 },
    ];
    const twoPortRoute = worldOfRules([{ backendRefs: ports }]);
    const savedOriginal = gatewayApiRouter.original(read(twoPortRoute), target);
    const edited = change(set(twoPortRoute, 1000, savedOriginal), (rules) => {
      rules[0] = {
        backendRefs: [ports[0], { ...ports[1], weight: 90 }, { name: 'checkout-canary', port: 81, weight: 10 }],
      };
    });

    expect(gatewayApiRouter.current(read(edited), target, savedOriginal)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('lost a canary backend'),
    });
    expect(entries(set(edited, 1000, savedOriginal)).map(weightOf)).toEqual([90, 10, 90, 10]);
  });

  test("restores each rule's own weight when several rules have the same match", () => {
    const duplicateRuleRoute = worldOfRules([
      { backendRefs: [{ name: 'checkout', weight: 3 }] },
      { backendRefs: [{ name: 'checkout', weight: 8 }] },
    ]);
    const savedOriginal = gatewayApiRouter.original(read(duplicateRuleRoute), target);
    const edited = change(set(duplicateRuleRoute, 1000, savedOriginal), (rules) =>
      rules.unshift({ backendRefs: [{ name: 'checkout', weight: 5 }] }),
    );

    const restored = sendAll(edited, gatewayApiRouter.restore(read(edited), target, savedOriginal, guard));

    expect([0, 1, 2].map((rule) => entries(restored, rule).map(weightOf))).toEqual([[5], [3], [8]]);
  });
});
