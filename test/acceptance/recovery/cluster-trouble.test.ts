import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import type { Shop } from '../harness/shop.ts';
import { expectClusterUntouched, expectRejected, inShop } from '../harness/shop.ts';

type ObjectEdit = (object: KubeObject) => object;

/** Edits one of the shop's objects directly, so that the edit is not recorded as a write. */
const editShopObject = (shop: Shop, kind: 'Deployment' | 'HTTPRoute', edit: ObjectEdit): void =>
  shop.cluster.apply([edit(structuredClone(shop.object(kind, 'checkout')))]);

const buildService = (name: string, selector: object): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'shop' },
  spec: { selector, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
});

describe.concurrent('the stable Deployment', () => {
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
    'rejects a run without a kubeconfig',
    inShop({}, async (shop) => {
      const release = await shop.release({}, { env: { KUBECONFIG: '' } });

      expectRejected(shop, release, 'cluster-unreachable');
      expect(release.outputs['reason']).toMatch(/kubeconfig/i);
    }),
  );
});
