import { describe, expect, test } from 'vitest';
import { expectFinding } from './findings.ts';
import { expectRejected, expectUntouched, inShop } from './shop.ts';

const GROUPS = ['', 'apps', 'autoscaling', 'discovery.k8s.io', 'coordination.k8s.io', 'keda.sh'];
const EVERYWHERE = { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'watch', 'create', 'delete'] };
const OWN = { apiGroups: GROUPS, resources: ['*'], verbs: ['list', 'patch'] };
const routes = (resource: string, ...verbs: readonly string[]) => ({
  apiGroups: ['gateway.networking.k8s.io'],
  resources: [resource],
  verbs: [...verbs],
});

describe.concurrent('a route that is not named', () => {
  test(
    'is found beside kinds that may not be listed, with a warning, in few requests',
    inShop({ rps: 50 }, async (shop) => {
      const token = shop.cluster.token('deployer', [EVERYWHERE, OWN, routes('httproutes', 'list', 'patch')]);
      const before = shop.cluster.calls.length;
      const release = await shop.release({ command: 'plan', route: '', kubeconfig: shop.cluster.kubeconfig(token) });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expect(release.report).toContain('HTTPRoute shop/checkout');
      expectFinding(
        release,
        'route-kinds-unlisted',
        'warning',
        'grpcroutes.gateway.networking.k8s.io',
        'namespace shop',
      );
      const asked = shop.cluster.calls.slice(before).filter(({ user }) => user === 'deployer');
      const paths = asked.map(({ path }) => path.split('?')[0] ?? '');
      // Once to find the workload's owner, once to find the route.
      expect(paths.filter((path) => path === '/apis')).toHaveLength(2);
      expect(asked.filter(({ verb, resource }) => verb === 'list' && resource === 'httproutes')).toHaveLength(1);
      expectUntouched(shop);
    }),
  );

  test(
    'needs the right to write it, and nothing on the kinds of other routers',
    inShop({ rps: 50 }, async (shop) => {
      const found = [routes('httproutes', 'list'), routes('grpcroutes', 'list')];
      const token = shop.cluster.token('deployer', [EVERYWHERE, OWN, ...found]);
      const release = await shop.release({ route: '', kubeconfig: shop.cluster.kubeconfig(token) });

      expectRejected(shop, release, 'forbidden');
      expectFinding(release, 'rbac-missing', 'error', 'httproutes: patch', 'namespace shop');
      expect(release.everything).not.toContain('grpcroutes: patch');
      expect(release.everything).not.toContain('traefikservices');
    }),
  );
});

test(
  'a kind of route that is refused is answered with the way out',
  inShop({}, async (shop) => {
    const release = await shop.release({ route: 'osm/checkout' });

    expectRejected(shop, release, 'invalid-config');
    expectFinding(release, 'invalid-route', 'error', 'Open Service Mesh', 'archived');
  }),
);
