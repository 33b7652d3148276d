import { describe, expect, test } from 'vitest';
import { expectFinding } from '../harness/findings.ts';
import { expectClusterUntouched, expectRejected, inShop } from '../harness/shop.ts';

const WORKLOAD_API_GROUPS = ['', 'apps', 'autoscaling', 'discovery.k8s.io', 'coordination.k8s.io', 'keda.sh'];
const ALL_GROUPS_RULE = { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'watch', 'create', 'delete'] };
const WORKLOAD_RULE = { apiGroups: WORKLOAD_API_GROUPS, resources: ['*'], verbs: ['list', 'patch'] };
const buildGatewayPolicyRule = (resource: string, ...verbs: readonly string[]) => ({
  apiGroups: ['gateway.networking.k8s.io'],
  resources: [resource],
  verbs: [...verbs],
});

describe.concurrent('route auto-detection', () => {
  test(
    'finds the route in few requests, and warns about route kinds that it may not list',
    inShop({ rps: 50 }, async (shop) => {
      const token = shop.cluster.token('deployer', [
        ALL_GROUPS_RULE,
        WORKLOAD_RULE,
        buildGatewayPolicyRule('httproutes', 'list', 'patch'),
      ]);
      const callCount = shop.cluster.calls.length;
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
      const deployerCalls = shop.cluster.calls.slice(callCount).filter(({ user }) => user === 'deployer');
      const paths = deployerCalls.map(({ path }) => path.split('?')[0] ?? '');
      // API discovery runs twice: once to find the workload's owner, and once to find the route.
      expect(paths.filter((path) => path === '/apis')).toHaveLength(2);
      expect(deployerCalls.filter(({ verb, resource }) => verb === 'list' && resource === 'httproutes')).toHaveLength(
        1,
      );
      expectClusterUntouched(shop);
    }),
  );

  test(
    'requires permission to patch the detected route, but not the kinds of other routers',
    inShop({ rps: 50 }, async (shop) => {
      const listOnlyRules = [
        buildGatewayPolicyRule('httproutes', 'list'),
        buildGatewayPolicyRule('grpcroutes', 'list'),
      ];
      const token = shop.cluster.token('deployer', [ALL_GROUPS_RULE, WORKLOAD_RULE, ...listOnlyRules]);
      const release = await shop.release({ route: '', kubeconfig: shop.cluster.kubeconfig(token) });

      expectRejected(shop, release, 'forbidden');
      expectFinding(release, 'rbac-missing', 'error', 'httproutes: patch', 'namespace shop');
      expect(release.everything).not.toContain('grpcroutes: patch');
      expect(release.everything).not.toContain('traefikservices');
    }),
  );
});

test(
  'rejects the route kind of an archived router, and explains why',
  inShop({}, async (shop) => {
    const release = await shop.release({ route: 'osm/checkout' });

    expectRejected(shop, release, 'invalid-config');
    expectFinding(release, 'invalid-route', 'error', 'Open Service Mesh', 'archived');
  }),
);
