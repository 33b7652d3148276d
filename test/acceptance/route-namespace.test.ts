import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import type { Shop } from './shop.ts';
import { BAD, expectClean, expectRejected, GOOD, inShop, of } from './shop.ts';
import { expectStatus, give, imageOfStable, LOCK } from './steering.ts';

const API = 'gateway.networking.k8s.io';
const FAR = { route: 'httproute/edge/checkout' } as const;
const EDGE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'edge' } };

const httpRoute = (name: string, backend: object): object => ({
  apiVersion: `${API}/v1`,
  kind: 'HTTPRoute',
  metadata: { name, namespace: 'edge' },
  spec: { parentRefs: [{ name: 'web', namespace: 'shop' }], rules: [{ backendRefs: [{ ...backend, port: 80 }] }] },
});

const grant = (to: object = {}): object => ({
  apiVersion: `${API}/v1beta1`,
  kind: 'ReferenceGrant',
  metadata: { name: 'edge', namespace: 'shop' },
  spec: { from: [{ group: API, kind: 'HTTPRoute', namespace: 'edge' }], to: [{ group: '', kind: 'Service', ...to }] },
});

const ROUTE = httpRoute('checkout', { name: 'checkout', namespace: 'shop' });

const routeIn = ({ cluster }: Shop, name = 'checkout'): KubeObject | null =>
  cluster.get(`${API}/v1`, 'HTTPRoute', 'edge', name);

const atTheEdge = (more: readonly object[], body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ objects: [EDGE, ...shopObjects({ route: null }), ROUTE, ...more] }, async (shop) => {
    await shop.ready('shop', 'checkout');
    const { rules, endpoints } = shop.cluster.dataPlane;
    await shop.until('the gateway', () => rules.size > 0 && endpoints.get('shop/checkout')?.length === 3);
    await body(shop);
  });

describe.concurrent("an HTTPRoute in the gateway's namespace", () => {
  test(
    'rolls a bad version back, promotes a good one over two jobs, and is restored',
    atTheEdge([grant()], async (shop) => {
      shop.traffic.start({ rps: 100, target: 'httproute/checkout', namespace: 'edge' });
      await shop.measured();
      const before = routeIn(shop);
      const analysed = { ...FAR, metrics: ERRORS_METRIC, interval: '5s' };

      expectStatus(await shop.release({ ...analysed, image: BAD }), 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.release({ ...analysed, until: '50' }), 'paused', 'paused', 0);
      expect(routeIn(shop)?.spec).toMatchObject({
        rules: [{ backendRefs: [{ weight: 50 }, { name: 'checkout-canary', namespace: 'shop', weight: 50 }] }],
      });
      expectStatus(await give(shop, 'resume'), 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect([routeIn(shop)?.spec, routeIn(shop)?.metadata.annotations ?? {}]).toEqual([before?.spec, {}]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'is suggested, and not written, when `route` is omitted',
    atTheEdge([grant()], async (shop) => {
      const release = await shop.release({ route: '' });

      expectRejected(shop, release, 'route-not-found');
      expect(release.summary).toContain(FAR.route);
    }),
  );

  test(
    'is rejected when its ReferenceGrant names only stable',
    atTheEdge([grant({ name: 'checkout' })], async (shop) => {
      const release = await shop.release(FAR);

      expectRejected(shop, release, 'route-unsupported');
      expectFinding(release, 'gateway-reference-grant', 'error', 'shop/edge', 'checkout-canary');
    }),
  );

  test(
    'is rejected with `preview`',
    atTheEdge([grant()], async (shop) => {
      expectFinding(
        await shop.release({ ...FAR, preview: 'header x-canary=1' }),
        'preview-unsupported',
        'error',
        'edge/checkout',
      );
    }),
  );

  test(
    'needs permissions on routes in that namespace only, for the job and for the watchdog',
    atTheEdge([grant()], async (shop) => {
      const all = { apiGroups: ['*'], resources: ['*'], verbs: ['*'], namespaces: ['shop'] };
      const onRoute = { apiGroups: [API], resources: ['httproutes'], verbs: ['get', 'patch'], namespaces: ['edge'] };
      const plan = (rules: readonly (typeof all)[], inputs = {}) =>
        shop.release({
          ...FAR,
          ...inputs,
          command: 'plan',
          kubeconfig: shop.cluster.kubeconfig(shop.cluster.token(`user${rules.length}`, rules)),
        });

      expectFinding(await plan([all]), 'rbac-missing', 'error', 'Namespace edge', 'httproutes');
      const planned = await plan([all, onRoute], {
        'watchdog-image': `example.com/kubectl@sha256:${'a'.repeat(64)}`,
        'watchdog-service-account': 'dog',
      });
      expectStatus(planned, 'planned', 'planned', 0);
      const roles = [...planned.report.matchAll(/```yaml\n(.+?)```/gs)]
        .flatMap(([, text = '']) => parseAllDocuments(text).map((one) => one.toJS() as KubeObject))
        .filter((one) => one.kind === 'Role' && /"httproutes"[^}]*"patch"/.test(JSON.stringify(one)));
      expect(roles.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)).toEqual([
        'edge/canary-rollout',
        'edge/shop-checkout-canary-watchdog',
      ]);
    }),
  );

  test(
    "is not written on the word of an edited state, if it is another team's",
    atTheEdge([grant(), httpRoute('billing', { name: 'billing' })], async (shop) => {
      await shop.release({ ...FAR, until: '50' });
      const map = shop.object('ConfigMap', LOCK) as KubeObject & { readonly data: { readonly state: string } };
      const state = JSON.parse(map.data.state);
      state.plan.target.routes[0].name = 'billing';
      state.plan.uids = {};
      shop.cluster.apply([{ ...map, data: { ...map.data, state: JSON.stringify(state) } }]);
      await give(shop, 'abort');

      expect(of(shop.cluster.writes(), 'patch', 'httproutes').filter(({ name }) => name === 'billing')).toEqual([]);
    }),
  );
});

test(
  "a VirtualService in the gateway's namespace gets the canary by its full host name, and is restored",
  inShop({ objects: [EDGE, ...shopObjects({ route: null })] }, async (shop) => {
    const to = (name: string): object => ({ destination: { host: `${name}.shop.svc.cluster.local` } });
    const spec = { hosts: ['shop.example'], gateways: ['public'], http: [{ route: [to('checkout')] }] };
    const type = { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService' };
    shop.cluster.apply([{ ...type, metadata: { name: 'shop', namespace: 'edge' }, spec }]);
    const now = (): unknown => shop.cluster.get(type.apiVersion, type.kind, 'edge', 'shop')?.spec;
    await shop.ready('shop', 'checkout');

    expectStatus(await shop.release({ route: 'virtualservice/edge/shop', until: '50' }), 'paused', 'paused', 0);
    expect(now()).toMatchObject({
      http: [{ route: ['checkout', 'checkout-canary'].map((name) => ({ ...to(name), weight: 50 })) }],
    });
    expectStatus(await give(shop, 'resume'), 'promoted', 'completed', 0);
    expect(now()).toEqual(spec);
    await expectClean(shop);
  }),
);
