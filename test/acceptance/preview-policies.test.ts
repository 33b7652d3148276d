import { describe, expect, test } from 'vitest';
import { expectFinding } from './findings.ts';
import { expectRejected, inShop, of, type Shop } from './shop.ts';

const PREVIEW = { preview: 'header x-canary=always' };
const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop' },
  spec,
});
const route = (name: string) => ({ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name });
const login = (spec: object) => object('gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', 'login', spec);
const staffOnly = (name: string, app: string) =>
  object('security.istio.io/v1', 'AuthorizationPolicy', name, {
    selector: { matchLabels: { app } },
    rules: [{ from: [{ source: { requestPrincipals: ['*'] } }] }],
  });
const made = (shop: Shop, resource: string) => of(shop.cluster.writes(), 'create', resource).map(({ body }) => body);

describe('a login of the route', () => {
  test.each([PREVIEW, { match: 'header x-plan=beta', 'match-for': '10s' }])(
    'refuses %j until it names the second route too',
    (inputs) =>
      inShop({}, async (shop) => {
        shop.cluster.apply([login({ targetRefs: [route('checkout')] })]);
        const refused = await shop.release(inputs);
        expectRejected(shop, refused, 'policy-mismatch');
        const [, name = ''] = /Attach it to HTTPRoute (\S+) too/.exec(refused.stdout) ?? [];
        shop.cluster.apply([login({ targetRefs: [route('checkout'), route(name)] })]);
        const run = await shop.release(inputs);

        expect(run.outputs['status'], run.stdout).toBe('promoted');
        expect(made(shop, 'httproutes')).toMatchObject([{ metadata: { name } }]);
      })(),
  );

  test(
    'holds for testers where it goes by labels or annotations',
    inShop({ app: { route: 'checkout' } }, async (shop) => {
      const marks = { labels: { login: 'staff' }, annotations: { 'konghq.com/plugins': 'key-auth' } };
      const { metadata, ...rest } = shop.object('HTTPRoute', 'checkout');
      shop.cluster.apply([
        { ...rest, metadata: { ...metadata, ...marks } },
        login({ targetSelectors: [{ kind: 'HTTPRoute', matchLabels: marks.labels }] }),
      ]);
      await shop.release(PREVIEW);

      expect(made(shop, 'httproutes')).toMatchObject([{ metadata: marks }]);
    }),
  );

  test(
    'is not taken for absent where it cannot be looked for',
    inShop({}, async (shop) => {
      shop.cluster.apply([login({ targetRefs: [route('checkout')] })]);
      const answer = { kind: 'status', code: 403, reason: 'Forbidden', message: 'no' } as const;
      shop.cluster.faults.push({ matches: ({ resource }) => resource === 'securitypolicies', answer });

      expectRejected(shop, await shop.release(PREVIEW), 'policy-mismatch');
      expect((await shop.release({ ...PREVIEW, command: 'plan', allow: 'unread-policies' })).outputs['status']).toBe(
        'planned',
      );
    }),
  );
});

describe("a login of stable's pods or Service", () => {
  test(
    'is copied for the pod of the preview, and goes with it',
    inShop({}, async (shop) => {
      const iap = { default: { iap: { enabled: true } }, targetRef: { group: '', kind: 'Service', name: 'checkout' } };
      shop.cluster.apply([
        staffOnly('staff', 'checkout'),
        object('networking.gke.io/v1', 'GCPBackendPolicy', 'iap', iap),
      ]);
      const run = await shop.release(PREVIEW);
      const names = ['checkout-canary', 'preview-checkout'];

      expect(run.outputs['status'], run.stdout).toBe('promoted');
      expect(made(shop, 'authorizationpolicies')).toMatchObject(
        names.map((app) => ({ spec: staffOnly('', app).spec })),
      );
      expect(made(shop, 'gcpbackendpolicies')).toMatchObject(
        names.map((name) => ({ spec: { ...iap, targetRef: { name } } })),
      );
      expect(shop.cluster.list('security.istio.io/v1', 'AuthorizationPolicy', 'shop')).toHaveLength(1);
    }),
  );

  test(
    'refuses a preview where its owner has covered the canary alone',
    inShop({}, async (shop) => {
      shop.cluster.apply([staffOnly('staff', 'checkout'), staffOnly('staff-too', 'checkout-canary')]);
      const run = await shop.release(PREVIEW);

      expectRejected(shop, run, 'policy-mismatch');
      expectFinding(run, 'preview-pod-policy', 'error');
      expect(run.stdout).toContain('app=preview-checkout');
    }),
  );
});
