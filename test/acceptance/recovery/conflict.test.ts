import { describe, expect, test } from 'vitest';
import type { Json, KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT, SETTING_WEIGHT_20, SETTING_WEIGHT_50 } from '../harness/log-lines.ts';
import type { Shop } from '../harness/shop.ts';
import {
  cloneSpec,
  expectCleanedUp,
  GOOD_IMAGE,
  inShop,
  listWeightOperations,
  onFirstMatchingLine,
  STABLE_IMAGE,
} from '../harness/shop.ts';

interface Backend {
  readonly name: string;
  readonly port: number;
  readonly weight?: number;
}

interface HttpRouteRule {
  readonly filters?: readonly object[];
  readonly matches?: readonly object[];
  readonly backendRefs: readonly Backend[];
}

interface RouteSpec {
  readonly rules: readonly HttpRouteRule[];
}

/** Edits the route's current rules, as another writer would. */
const editRouteRules = (
  shop: Shop,
  edit: (rules: readonly HttpRouteRule[]) => readonly HttpRouteRule[],
  route = 'checkout',
): void => {
  const object = shop.object('HTTPRoute', route);
  const spec = object.spec as unknown as RouteSpec;
  shop.cluster.apply([{ ...object, spec: { ...spec, rules: edit(spec.rules) } as unknown as Json }]);
};

const withOverwrittenWeights = (rules: readonly HttpRouteRule[]): readonly HttpRouteRule[] =>
  rules.map((rule) => ({
    ...rule,
    backendRefs: rule.backendRefs.map((backend, index) => ({ ...backend, weight: index === 0 ? 10 : 90 })),
  }));

const withoutCanaryBackend = (rules: readonly HttpRouteRule[]): readonly HttpRouteRule[] =>
  rules.map((rule) => ({ ...rule, backendRefs: rule.backendRefs.filter(({ name }) => name === 'checkout') }));

const readRouteRules = (shop: Shop): readonly HttpRouteRule[] =>
  (shop.object('HTTPRoute', 'checkout').spec as unknown as RouteSpec).rules;

const editStableTemplate = (shop: Shop): void => {
  const object = structuredClone(shop.object('Deployment', 'checkout')) as KubeObject & {
    spec: { template: { spec: { containers: { env?: object[] }[] } } };
  };
  for (const container of object.spec.template.spec.containers) container.env = [{ name: 'LEVEL', value: 'debug' }];
  shop.cluster.apply([object]);
};

const HEADER_FILTER = {
  type: 'RequestHeaderModifier',
  requestHeaderModifier: { add: [{ name: 'x-by', value: 'somebody' }] },
};
const ADDED_RULE: HttpRouteRule = {
  matches: [{ path: { type: 'PathPrefix', value: '/new' } }],
  backendRefs: [{ name: 'checkout', port: 80, weight: 1 }],
};

describe.concurrent('another writer during a release', () => {
  test(
    'retries a patch that conflicts with a concurrent route edit, and keeps that edit',
    inShop({ rps: 50 }, async (shop) => {
      const state = { changed: false };
      shop.cluster.faults.push({
        matches: (call) => {
          const isShift =
            call.resource === 'httproutes' && listWeightOperations(call).some(({ value }) => value === 50);
          if (isShift && !call.dryRun && !state.changed) {
            state.changed = true;
            editRouteRules(shop, (rules) => rules.map((rule) => ({ ...rule, filters: [HEADER_FILTER] })));
          }
          return false;
        },
        answer: { kind: 'reset' },
      });
      const release = await shop.release();

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      const shifts = shop.cluster
        .writes()
        .filter(
          (call) => call.resource === 'httproutes' && listWeightOperations(call).some(({ value }) => value === 50),
        );
      expect(shifts.map(({ code }) => code)).toEqual([422, 200]);
      expect(readRouteRules(shop)).toMatchObject([{ filters: [HEADER_FILTER], backendRefs: [{ name: 'checkout' }] }]);
      expect(readRouteRules(shop)[0]?.backendRefs).toHaveLength(1);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test.each([
    ['changes the weights', 'just before the next weight is set', SETTING_WEIGHT_50, withOverwrittenWeights],
    ['removes the canary backend', 'before its first weight', SETTING_WEIGHT_20, withoutCanaryBackend],
  ] as const)('rolls back without overwriting the change if another writer %s %s', (_what, _when, line, change) =>
    inShop({ rps: 50 }, async (shop) => {
      const changed: { writes?: number } = {};
      const onLine = onFirstMatchingLine(line, () => {
        editRouteRules(shop, change);
        changed.writes = shop.cluster.writes().length;
      });
      const release = await shop.release({ weights: '20, 50', interval: '2s' }, { onLine });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'route-changed',
        'final-weight': '0',
      });
      expect(release.outputs['reason']).toMatch(/^The route was changed by .* during the rollout: /);
      const laterWeights = shop.cluster.writes().slice(changed.writes).flatMap(listWeightOperations);
      expect(laterWeights.filter(({ value }) => value === 20 || value === 50)).toEqual([]);
      expect(readRouteRules(shop)[0]?.backendRefs.map(({ name }) => name)).toEqual(['checkout']);
      await expectCleanedUp(shop);
    })(),
  );

  test(
    'keeps a route rule that is added during the release, and warns about it',
    inShop({ rps: 50 }, async (shop) => {
      const before = readRouteRules(shop);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => editRouteRules(shop, (rules) => [...rules, ADDED_RULE]));
      const release = await shop.release({ weights: '20, 50', interval: '6s' }, { onLine });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(readRouteRules(shop)[1]).toMatchObject(ADDED_RULE);
      expect(readRouteRules(shop)[0]).toEqual(before[0]);
      expect(release.result.warnings.join('\n')).toContain('was added during the rollout. Its traffic stays on stable');
      await expectCleanedUp(shop);
    }),
  );

  test(
    "rolls back if stable's template is edited during a step, and keeps the edit",
    inShop({ rps: 50 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release(
        { interval: '30s' },
        { onLine: onFirstMatchingLine(HOLDING_WEIGHT, () => editStableTemplate(shop)) },
      );

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'stable-changed' });
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
        template: { spec: { containers: [{ image: STABLE_IMAGE, env: [{ name: 'LEVEL' }] }] } },
      });
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('two concurrent releases', () => {
  test(
    'rejects a second release of the same Deployment, and names the run, step and start time of the lock holder',
    inShop({}, async (shop) => {
      const stop = new AbortController();
      const second: { release?: ReturnType<Shop['release']> } = {};
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => {
        second.release = shop.release({}, { env: { GITHUB_RUN_ID: '4712' } });
        void second.release.finally(() => stop.abort());
      });
      const first = await shop.release({ interval: '60s' }, { onLine, die: stop.signal });
      const rejected = await second.release;

      expect(first.signal).toBe('SIGKILL');
      expect(rejected?.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'lock-held' });
      expect(rejected?.outputs['reason']).toContain(
        `${shop.github.serverUrl}/acme/checkout/actions/runs/4711/attempts/1`,
      );
      expect(rejected?.outputs['reason']).toMatch(/since \d{4}-\d\d-\d\dT\d\d:\d\d/);
      expect(rejected?.outputs['reason']).toMatch(/step 1|50%/);
      expect(rejected?.code).toBe(1);
      expect(new Set(shop.cluster.writes().map(({ userAgent }) => userAgent)).size).toBe(1);
    }),
  );

  test(
    'releases two Deployments on one route at the same time, and restores the route',
    inShop(
      {
        objects: [
          ...buildShopObjects().slice(0, 2),
          ...buildShopObjects({ name: 'search', image: 'registry.example/search:2.0.0', route: null }),
          {
            apiVersion: 'gateway.networking.k8s.io/v1',
            kind: 'HTTPRoute',
            metadata: { name: 'checkout', namespace: 'shop' },
            spec: {
              parentRefs: [{ name: 'web' }],
              rules: ['checkout', 'search'].map((name) => ({
                matches: [{ path: { type: 'PathPrefix', value: `/${name}` } }],
                backendRefs: [{ name, port: 80 }],
              })),
            },
          },
        ],
      },
      async (shop) => {
        await Promise.all(['checkout', 'search'].map((name) => shop.ready('shop', name)));
        await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/search')?.length === 3);
        await shop.until('the gateway', () => shop.cluster.dataPlane.rules.size > 0);
        shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
        const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
        const [checkout, search] = await Promise.all([
          shop.release({ weights: '10, 50' }),
          shop.release({ weights: '20, 40', deployment: 'search', image: 'registry.example/search:2.1.0' }),
        ]);

        expect(checkout.outputs, checkout.stdout).toMatchObject({ status: 'promoted' });
        expect(search.outputs, search.stdout).toMatchObject({ status: 'promoted' });
        expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
        expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
          template: { spec: { containers: [{ image: GOOD_IMAGE }] } },
        });
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectCleanedUp(shop);
      },
    ),
  );
});
