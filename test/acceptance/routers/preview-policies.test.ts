import { describe, expect, test } from 'vitest';
import { expectFinding } from '../harness/findings.ts';
import { expectRejected, filterApiCalls, inShop, type Shop } from '../harness/shop.ts';

const PREVIEW_INPUTS = { preview: 'header x-canary=always' };
const buildObject = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop' },
  spec,
});
const buildRouteRef = (name: string) => ({ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name });
const buildSecurityPolicy = (spec: object) =>
  buildObject('gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', 'login', spec);
const buildAuthorizationPolicy = (name: string, app: string) =>
  buildObject('security.istio.io/v1', 'AuthorizationPolicy', name, {
    selector: { matchLabels: { app } },
    rules: [{ from: [{ source: { requestPrincipals: ['*'] } }] }],
  });
const listCreatedObjects = (shop: Shop, resource: string) =>
  filterApiCalls(shop.cluster.writes(), 'create', resource).map(({ body }) => body);

describe('an authentication policy on the route', () => {
  test.each([PREVIEW_INPUTS, { match: 'header x-plan=beta', 'match-for': '10s' }])(
    "rejects %j until the route's SecurityPolicy also targets the second route",
    (inputs) =>
      inShop({}, async (shop) => {
        shop.cluster.apply([buildSecurityPolicy({ targetRefs: [buildRouteRef('checkout')] })]);
        const rejected = await shop.release(inputs);
        expectRejected(shop, rejected, 'policy-mismatch');
        expectFinding(rejected, 'preview-route-policy', 'error');
        const [, name = ''] = /Attach it to HTTPRoute (\S+) too/.exec(rejected.stdout) ?? [];
        shop.cluster.apply([buildSecurityPolicy({ targetRefs: [buildRouteRef('checkout'), buildRouteRef(name)] })]);
        const run = await shop.release(inputs);

        expect(run.outputs['status'], run.stdout).toBe('promoted');
        expect(listCreatedObjects(shop, 'httproutes')).toMatchObject([{ metadata: { name } }]);
      })(),
  );

  test(
    "copies the route's authentication labels and annotations to the preview route",
    inShop({ app: { route: 'checkout' } }, async (shop) => {
      const authMetadata = { labels: { login: 'staff' }, annotations: { 'konghq.com/plugins': 'key-auth' } };
      const { metadata, ...rest } = shop.object('HTTPRoute', 'checkout');
      shop.cluster.apply([
        { ...rest, metadata: { ...metadata, ...authMetadata } },
        buildSecurityPolicy({ targetSelectors: [{ kind: 'HTTPRoute', matchLabels: authMetadata.labels }] }),
      ]);
      await shop.release(PREVIEW_INPUTS);

      expect(listCreatedObjects(shop, 'httproutes')).toMatchObject([{ metadata: authMetadata }]);
    }),
  );

  test(
    'rejects a preview if it may not list SecurityPolicies, unless `allow: unread-policies`',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildSecurityPolicy({ targetRefs: [buildRouteRef('checkout')] })]);
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'no' } as const;
      shop.cluster.faults.push({ matches: ({ resource }) => resource === 'securitypolicies', answer });

      const rejected = await shop.release(PREVIEW_INPUTS);
      expectRejected(shop, rejected, 'policy-mismatch');
      expectFinding(rejected, 'preview-policies-unlisted', 'error');
      expect(
        (await shop.release({ ...PREVIEW_INPUTS, command: 'plan', allow: 'unread-policies' })).outputs['status'],
      ).toBe('planned');
    }),
  );
});

describe("an authentication policy on stable's pods or Service", () => {
  test(
    'copies authentication policies for the preview pod, and deletes the copies afterwards',
    inShop({}, async (shop) => {
      const iap = { default: { iap: { enabled: true } }, targetRef: { group: '', kind: 'Service', name: 'checkout' } };
      shop.cluster.apply([
        buildAuthorizationPolicy('staff', 'checkout'),
        buildObject('networking.gke.io/v1', 'GCPBackendPolicy', 'iap', iap),
      ]);
      const run = await shop.release(PREVIEW_INPUTS);
      const names = ['checkout-canary', 'preview-checkout'];

      expect(run.outputs['status'], run.stdout).toBe('promoted');
      expect(listCreatedObjects(shop, 'authorizationpolicies')).toMatchObject(
        names.map((app) => ({ spec: buildAuthorizationPolicy('', app).spec })),
      );
      expect(listCreatedObjects(shop, 'gcpbackendpolicies')).toMatchObject(
        names.map((name) => ({ spec: { ...iap, targetRef: { name } } })),
      );
      expect(shop.cluster.list('security.istio.io/v1', 'AuthorizationPolicy', 'shop')).toHaveLength(1);
    }),
  );

  test(
    "rejects a preview if the user's own policy covers the canary but not the preview pod",
    inShop({}, async (shop) => {
      shop.cluster.apply([
        buildAuthorizationPolicy('staff', 'checkout'),
        buildAuthorizationPolicy('staff-too', 'checkout-canary'),
      ]);
      const run = await shop.release(PREVIEW_INPUTS);

      expectRejected(shop, run, 'policy-mismatch');
      expectFinding(run, 'preview-pod-policy', 'error');
      expect(run.stdout).toContain('app=preview-checkout');
    }),
  );
});
