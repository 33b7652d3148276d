import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import type { Shop } from '../harness/shop.ts';
import { expectClusterUntouched, expectRejected, GOOD_IMAGE, inShop } from '../harness/shop.ts';

type ObjectEdit = (object: KubeObject) => object;

/** Edits one of the shop's objects directly, so that the edit is not recorded as a write. */
const editShopObject = (shop: Shop, kind: 'Deployment' | 'HTTPRoute', edit: ObjectEdit): void =>
  shop.cluster.apply([edit(structuredClone(shop.object(kind, 'checkout')))]);

const withSpec =
  (fields: object): ObjectEdit =>
  (object) => ({ ...object, spec: { ...(object.spec as object), ...fields } });

const buildRouteRules = (...backends: (readonly object[])[]): object => ({
  rules: backends.map((backendRefs) => ({ backendRefs })),
});

const buildService = (name: string, selector: object): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop' },
  spec: { selector, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
});

describe.concurrent('the stable Deployment', () => {
  test(
    'rejects a missing Deployment, and suggests the closest name',
    inShop({}, async (shop) => {
      const release = await shop.release({ deployment: 'chekout' });

      expectRejected(shop, release, 'deployment-not-found');
      expectFinding(release, 'deployment-missing', 'error', 'Deployment shop/chekout');
      expect(release.summary).toContain('Did you mean "checkout"?');
      expect(release.annotations.map(({ level }) => level)).toContain('error');
    }),
  );

  test(
    'rejects a paused Deployment, and prints the command that resumes it',
    inShop({}, async (shop) => {
      editShopObject(shop, 'Deployment', withSpec({ paused: true }));
      const release = await shop.release();

      expectRejected(shop, release, 'stable-not-healthy');
      expectFinding(release, 'stable-paused', 'error');
      expect(release.summary).toContain('kubectl rollout resume deployment/checkout');
    }),
  );

  test(
    'rejects a Deployment that is scaled to zero',
    inShop({}, async (shop) => {
      editShopObject(shop, 'Deployment', withSpec({ replicas: 0 }));
      await shop.ready('shop', 'checkout');
      const release = await shop.release();

      expectRejected(shop, release, 'stable-not-healthy');
      expectFinding(release, 'stable-zero-replicas', 'error');
    }),
  );

  test(
    'waits for a stable that has just been scaled up',
    inShop({}, async (shop) => {
      shop.cluster.pace.startDelayMs = 20_000;
      editShopObject(shop, 'Deployment', withSpec({ replicas: 5 }));
      const release = await shop.release();

      expect(release.outputs['status']).toBe('promoted');
      expect(release.shown.join('\n')).toMatch(/has 3 of 5 pods ready.*Waiting up to 300s/);
    }),
  );

  test(
    'rejects a stable that is stuck in a rolling update, and shows its pod counts',
    inShop({ pace: { startDelayMs: 100 } }, async (shop) => {
      shop.cluster.pace.startDelayMs = 60_000;
      shop.cluster.apply(buildShopObjects({ image: 'registry.example/checkout:1.4.0' }));
      const release = await shop.release({ 'ready-timeout': '2m' }, { timeoutMs: 200_000 });

      expectRejected(shop, release, 'stable-not-healthy');
      expectFinding(release, 'stable-rolling-out', 'error', /\d of 3 pods/);
    }),
  );

  test(
    'ends as unchanged if stable is ready and already runs the image',
    inShop({}, async (shop) => {
      const release = await shop.release({ image: 'registry.example/checkout:1.4.1' });

      expect(release.outputs).toMatchObject({
        status: 'unchanged',
        'reason-code': 'already-running',
        'final-weight': '100',
      });
      expect(release.result).toMatchObject({ schemaVersion: 1, status: 'unchanged', rollout: null, steps: [] });
      expect(release.code).toBe(0);
      expectClusterUntouched(shop);
    }),
  );
});

describe.concurrent('the Service', () => {
  test(
    'rejects a Service that selects the pods of several Deployments',
    inShop({}, async (shop) => {
      const [other] = buildShopObjects({ name: 'search', route: null }) as KubeObject[];
      const labels = { app: 'search', tier: 'web' };
      const ports = [{ name: 'http', containerPort: 8080 }];
      const template = { metadata: { labels }, spec: { containers: [{ name: 'search', image: GOOD_IMAGE, ports }] } };
      shop.cluster.apply([
        { ...other, spec: { replicas: 1, selector: { matchLabels: { app: 'search' } }, template } },
        ...buildShopObjects({ route: null }).map((object) => structuredClone(object)),
      ]);
      editShopObject(shop, 'Deployment', (object) => {
        const spec = structuredClone(object.spec) as { template: { metadata: { labels: object } } };
        spec.template.metadata.labels = { ...spec.template.metadata.labels, tier: 'web' };
        return { ...object, spec: spec as never };
      });
      shop.cluster.apply([buildService('checkout', { tier: 'web' })]);
      await shop.ready('shop', 'search');
      await shop.ready('shop', 'checkout');
      const release = await shop.release();

      expectRejected(shop, release, 'ambiguous-service');
      expect(release.everything).toContain('search');
    }),
  );

  test(
    "rejects a route with several Services that select stable's pods",
    inShop({}, async (shop) => {
      shop.cluster.apply([buildService('checkout-admin', { app: 'checkout' })]);
      editShopObject(shop, 'HTTPRoute', (object) => {
        const { rules, ...spec } = object.spec as unknown as { rules: object[] };
        const admin = { backendRefs: [{ name: 'checkout-admin', port: 80 }] };
        return { ...object, spec: { ...spec, rules: [...rules, admin] } as never };
      });
      const release = await shop.release();

      expectRejected(shop, release, 'ambiguous-service');
      expect(release.everything).toContain('checkout-admin');
    }),
  );
});

describe.concurrent('the route', () => {
  test(
    'rejects a route that does not exist',
    inShop({}, async (shop) => {
      const release = await shop.release({ route: 'httproute/chekout' });

      expectRejected(shop, release, 'route-not-found');
      expect(release.outputs['reason']).toContain('HTTPRoute shop/chekout');
    }),
  );

  test(
    'rejects a route that already has a canary backend',
    inShop({}, async (shop) => {
      const backends = ['checkout', 'checkout-canary'].map((name) => ({ name, port: 80, weight: 50 }));
      editShopObject(shop, 'HTTPRoute', withSpec(buildRouteRules(backends)));
      const release = await shop.release();

      expect(release.outputs).toMatchObject({ status: 'rejected' });
      expectFinding(release, 'route-canary-backend-exists', 'error', 'Service checkout-canary');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    'rejects a route that gives stable a weight of 0',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildService('blue', { app: 'blue' })]);
      editShopObject(
        shop,
        'HTTPRoute',
        withSpec(
          buildRouteRules([
            { name: 'checkout', port: 80, weight: 0 },
            { name: 'blue', port: 80, weight: 1 },
          ]),
        ),
      );
      const release = await shop.release();

      expectRejected(shop, release, 'route-unsupported');
      expectFinding(release, 'route-already-split', 'error', /Service checkout\b.*weight 0/);
    }),
  );

  test(
    "rejects a route that its gateway has not accepted, and quotes the gateway's reason",
    inShop({}, async (shop) => {
      const route = buildShopObjects().at(-1) as KubeObject;
      shop.cluster.delete(route.apiVersion, 'HTTPRoute', 'shop', 'checkout');
      const annotations = { 'sandbox/not-accepted': 'NoMatchingListenerHostname' };
      shop.cluster.apply([{ ...route, metadata: { ...route.metadata, annotations } }]);
      await shop.until('the status', () => JSON.stringify(shop.object('HTTPRoute', 'checkout')).includes('parents'));
      const release = await shop.release();

      expectRejected(shop, release, 'route-not-accepted');
      expect(release.outputs['reason']).toContain('NoMatchingListenerHostname');
    }),
  );

  test(
    'auto-detects a single route, and asks for `route` if there are several',
    inShop({}, async (shop) => {
      const plan = await shop.release({ route: '', command: 'plan' });
      expect(plan.outputs).toMatchObject({ status: 'planned' });

      shop.cluster.apply(buildShopObjects({ route: 'checkout-api' }).slice(-1));
      const release = await shop.release({ route: '' });

      expectRejected(shop, release, 'ambiguous-route');
      expect(release.summary).toContain('httproute/checkout-api');
    }),
  );
});

describe.concurrent('the cluster', () => {
  test(
    'reports an unreachable API server with its address',
    inShop({}, async (shop) => {
      await shop.cluster.stop();
      const release = await shop.release();

      expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'cluster-unreachable' });
      expect(release.outputs['reason']).toContain(new URL(shop.cluster.url).host);
      expect(release.code).toBe(1);
      expect(release.durationMs).toBeLessThan(60_000);
    }),
  );

  test.each([
    ['run', 'promoted'],
    ['plan', 'rejected'],
  ])('if the API server fails for the first 10 s, `%s` ends as %s', (command, status) =>
    inShop({}, async (shop) => {
      const outageEnd = Date.now() + 10_000;
      const answer = { kind: 'status', code: 503, reason: 'ServiceUnavailable', message: 'starting' } as const;
      shop.cluster.faults.push({ matches: () => Date.now() < outageEnd, answer });
      const release = await shop.release({ command });

      expect(release.outputs['status'], release.stdout).toBe(status);
      expect(release.stdout.match(/Retrying for up to 30s/g) ?? []).toHaveLength(command === 'run' ? 1 : 0);
    })(),
  );

  test(
    'reports an unauthorised token without printing it',
    inShop({}, async (shop) => {
      shop.cluster.revokeToken(shop.cluster.adminToken);
      const release = await shop.release();

      expect(release.outputs['status']).toBe('rejected');
      expect(release.everything).toMatch(/401|Unauthorized|unauthori[sz]ed/i);
      expect(release.everything).not.toContain(shop.cluster.adminToken);
      expectClusterUntouched(shop);
    }),
  );

  test(
    'rejects missing RBAC permissions, and prints the Role to apply',
    inShop({}, async (shop) => {
      const verbs = ['get', 'list', 'watch', 'create'];
      const token = shop.cluster.token('deployer', [{ apiGroups: ['*'], resources: ['*'], verbs }]);
      const release = await shop.release({ kubeconfig: shop.cluster.kubeconfig(token) });

      expectRejected(shop, release, 'forbidden');
      expectFinding(release, 'rbac-missing', 'error', 'configmaps: patch, delete', 'namespace shop');
      expect(release.summary).toContain('kind: Role');
      expect(release.summary).toContain('resources: ["httproutes"], verbs: [patch] }');
    }),
  );

  test(
    'rejects a run without a kubeconfig',
    inShop({}, async (shop) => {
      const release = await shop.release({}, { env: { KUBECONFIG: '' } });

      expectRejected(shop, release, 'cluster-unreachable');
      expect(release.outputs['reason']).toMatch(/kubeconfig/i);
    }),
  );
});
