import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { CHECKOUT_LOCK_NAME, expectStatus, readShopStableImage, runCommandJob } from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { BAD_IMAGE, expectCleanedUp, expectRejected, filterApiCalls, GOOD_IMAGE, inShop } from '../harness/shop.ts';

const GATEWAY_API_GROUP = 'gateway.networking.k8s.io';
const EDGE_ROUTE_INPUTS = { route: 'httproute/edge/checkout' } as const;
const EDGE_NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'edge' } };

const buildEdgeRoute = (name: string, backend: object): object => ({
  apiVersion: `${GATEWAY_API_GROUP}/v1`,
  kind: 'HTTPRoute',
  metadata: { name, namespace: 'edge' },
  spec: { parentRefs: [{ name: 'web', namespace: 'shop' }], rules: [{ backendRefs: [{ ...backend, port: 80 }] }] },
});

const buildReferenceGrant = (to: object = {}): object => ({
  apiVersion: `${GATEWAY_API_GROUP}/v1beta1`,
  kind: 'ReferenceGrant',
  metadata: { name: 'edge', namespace: 'shop' },
  spec: {
    from: [{ group: GATEWAY_API_GROUP, kind: 'HTTPRoute', namespace: 'edge' }],
    to: [{ group: '', kind: 'Service', ...to }],
  },
});

const ROUTE = buildEdgeRoute('checkout', { name: 'checkout', namespace: 'shop' });

const findEdgeRoute = ({ cluster }: Shop, name = 'checkout'): KubeObject | null =>
  cluster.get(`${GATEWAY_API_GROUP}/v1`, 'HTTPRoute', 'edge', name);

const inShopWithEdgeRoute = (
  extraObjects: readonly object[],
  body: (shop: Shop) => Promise<void>,
): (() => Promise<void>) =>
  inShop({ objects: [EDGE_NAMESPACE, ...buildShopObjects({ route: null }), ROUTE, ...extraObjects] }, async (shop) => {
    await shop.ready('shop', 'checkout');
    const { rules, endpoints } = shop.cluster.dataPlane;
    await shop.until('the gateway', () => rules.size > 0 && endpoints.get('shop/checkout')?.length === 3);
    await body(shop);
  });

describe.concurrent("an HTTPRoute in the gateway's namespace", () => {
  test(
    'rolls back, pauses and promotes through an HTTPRoute in another namespace, and restores it',
    inShopWithEdgeRoute([buildReferenceGrant()], async (shop) => {
      shop.traffic.start({ rps: 100, target: 'httproute/checkout', namespace: 'edge' });
      await shop.measured();
      const before = findEdgeRoute(shop);
      const analysed = { ...EDGE_ROUTE_INPUTS, metrics: ERRORS_METRIC, interval: '5s' };

      expectStatus(await shop.release({ ...analysed, image: BAD_IMAGE }), 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.release({ ...analysed, until: '50' }), 'paused', 'paused', 0);
      expect(findEdgeRoute(shop)?.spec).toMatchObject({
        rules: [{ backendRefs: [{ weight: 50 }, { name: 'checkout-canary', namespace: 'shop', weight: 50 }] }],
      });
      expectStatus(await runCommandJob(shop, 'resume'), 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect([findEdgeRoute(shop)?.spec, findEdgeRoute(shop)?.metadata.annotations ?? {}]).toEqual([before?.spec, {}]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'only suggests a route in another namespace when `route` is omitted, and does not patch it',
    inShopWithEdgeRoute([buildReferenceGrant()], async (shop) => {
      const release = await shop.release({ route: '' });

      expectRejected(shop, release, 'route-not-found');
      expect(release.summary).toContain(EDGE_ROUTE_INPUTS.route);
    }),
  );

  test(
    "rejects a cross-namespace route whose ReferenceGrant names only stable's Service",
    inShopWithEdgeRoute([buildReferenceGrant({ name: 'checkout' })], async (shop) => {
      const release = await shop.release(EDGE_ROUTE_INPUTS);

      expectRejected(shop, release, 'route-unsupported');
      expectFinding(release, 'gateway-reference-grant', 'error', 'shop/edge', 'checkout-canary');
    }),
  );

  test(
    'rejects `preview` for a route in another namespace',
    inShopWithEdgeRoute([buildReferenceGrant()], async (shop) => {
      expectFinding(
        await shop.release({ ...EDGE_ROUTE_INPUTS, preview: 'header x-canary=1' }),
        'preview-unsupported',
        'error',
        'edge/checkout',
      );
    }),
  );

  test(
    "the job and the watchdog need only route permissions in the route's namespace",
    inShopWithEdgeRoute([buildReferenceGrant()], async (shop) => {
      const shopAdminRule = { apiGroups: ['*'], resources: ['*'], verbs: ['*'], namespaces: ['shop'] };
      const edgeRouteRule = {
        apiGroups: [GATEWAY_API_GROUP],
        resources: ['httproutes'],
        verbs: ['get', 'patch'],
        namespaces: ['edge'],
      };
      const runPlan = (rules: readonly (typeof shopAdminRule)[], inputs = {}) =>
        shop.release({
          ...EDGE_ROUTE_INPUTS,
          ...inputs,
          command: 'plan',
          kubeconfig: shop.cluster.kubeconfig(shop.cluster.token(`user${rules.length}`, rules)),
        });

      expectFinding(await runPlan([shopAdminRule]), 'rbac-missing', 'error', 'Namespace edge', 'httproutes');
      const planned = await runPlan([shopAdminRule, edgeRouteRule], {
        'watchdog-image': `example.com/kubectl@sha256:${'a'.repeat(64)}`,
        'watchdog-service-account': 'dog',
      });
      expectStatus(planned, 'planned', 'planned', 0);
      const roles = [...planned.report.matchAll(/```yaml\n(.+?)```/gs)]
        .flatMap(([, text = '']) => parseAllDocuments(text).map((document) => document.toJS() as KubeObject))
        .filter((object) => object.kind === 'Role' && /"httproutes"[^}]*"patch"/.test(JSON.stringify(object)));
      expect(roles.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)).toEqual([
        'edge/canary-rollout',
        'edge/shop-checkout-canary-watchdog',
      ]);
    }),
  );

  test(
    "does not patch another team's route because an edited saved state names it",
    inShopWithEdgeRoute([buildReferenceGrant(), buildEdgeRoute('billing', { name: 'billing' })], async (shop) => {
      const reason = 'the test removes the real route from the saved state, so the action cannot restore it';
      shop.skipAuditCheck('version and weight', reason);
      shop.skipAuditCheck('leftovers', reason);
      await shop.release({ ...EDGE_ROUTE_INPUTS, until: '50' });
      const configMap = shop.object('ConfigMap', CHECKOUT_LOCK_NAME) as KubeObject & {
        readonly data: { readonly state: string };
      };
      const state = JSON.parse(configMap.data.state);
      state.plan.target.routes[0].name = 'billing';
      shop.cluster.apply([{ ...configMap, data: { ...configMap.data, state: JSON.stringify(state) } }]);
      await runCommandJob(shop, 'abort');

      expect(
        filterApiCalls(shop.cluster.writes(), 'patch', 'httproutes').filter(({ name }) => name === 'billing'),
      ).toEqual([]);
    }),
  );
});

test(
  'adds the canary by its full host name to a VirtualService in another namespace, and restores it',
  inShop({ objects: [EDGE_NAMESPACE, ...buildShopObjects({ route: null })] }, async (shop) => {
    const buildDestination = (name: string): object => ({ destination: { host: `${name}.shop.svc.cluster.local` } });
    const spec = { hosts: ['shop.example'], gateways: ['public'], http: [{ route: [buildDestination('checkout')] }] };
    const type = { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService' };
    shop.cluster.apply([{ ...type, metadata: { name: 'shop', namespace: 'edge' }, spec }]);
    const readSpec = (): unknown => shop.cluster.get(type.apiVersion, type.kind, 'edge', 'shop')?.spec;
    await shop.ready('shop', 'checkout');

    expectStatus(await shop.release({ route: 'virtualservice/edge/shop', until: '50' }), 'paused', 'paused', 0);
    expect(readSpec()).toMatchObject({
      http: [{ route: ['checkout', 'checkout-canary'].map((name) => ({ ...buildDestination(name), weight: 50 })) }],
    });
    expectStatus(await runCommandJob(shop, 'resume'), 'promoted', 'completed', 0);
    expect(readSpec()).toEqual(spec);
    await expectCleanedUp(shop);
  }),
);
