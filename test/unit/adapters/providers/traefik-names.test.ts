import { expect, test } from 'vitest';
import { traefikPreset } from '../../../../src/adapters/providers/presets/traefik.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { bindPlaceholders } from '../../../../src/base/model/placeholders.ts';
import { buildRouterTarget } from '../routers/routes.ts';

const target = buildRouterTarget([], { router: 'traefik' });
const buildIngressRoute = (...routes: readonly object[]): KubeObject => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'IngressRoute',
  metadata: { name: 'test.route', namespace: 'shop' },
  spec: { routes },
});
const checkout = { name: 'checkout', port: 80 };

/** Lists the versions whose selector matches a series with this Traefik service name. */
const listMatchingVersions = (service: string, ...routes: readonly KubeObject[]): readonly string[] =>
  ['stable', 'canary'].filter((version) => {
    const [variant] = traefikPreset.listRouteVariants?.(routes, target) ?? [];
    const selector = bindPlaceholders(variant?.requests ?? '', {
      namespace: 'shop',
      deployment: '',
      service: version === 'stable' ? 'checkout' : 'checkout-canary',
      route: '',
      arm: version,
      pods: '',
      window: '',
    });
    const [, pattern = ''] = /service=~"([^"]*)"/.exec(selector) ?? [];
    return pattern !== '' && new RegExp(`^(?:${pattern})$`).test(service);
  });

/**
 * Traefik's service name for a rule with one Service. Taken from its tests
 * (pkg/provider/kubernetes/crd/kubernetes_test.go), with another namespace and name.
 */
const SINGLE_SERVICE_ROUTE_NAME = 'shop-test-route-6f97418635c7e18853da@kubernetescrd';

test("matches stable by the IngressRoute's name while it is the only Service, and by its own name later", () => {
  const ingressRoute = buildIngressRoute({ match: 'Host(`foo.com`)', services: [checkout] });

  expect(listMatchingVersions(SINGLE_SERVICE_ROUTE_NAME, ingressRoute)).toEqual(['stable']);
  expect(listMatchingVersions('shop-checkout-80@kubernetescrd', ingressRoute)).toEqual(['stable']);
  expect(listMatchingVersions('shop-checkout-canary-80@kubernetescrd', ingressRoute)).toEqual(['canary']);
});

test.each([
  ['another Service', [{ name: 'search', port: 80 }]],
  ['a TraefikService with the same name', [{ ...checkout, kind: 'TraefikService' }]],
  ['several Services, which have their own names', [checkout, { name: 'search', port: 80 }]],
])('does not count an IngressRoute rule to %s as stable', (_name, services) => {
  const otherRule = { match: 'Host(`bar.com`)', services: [checkout] };

  expect(
    listMatchingVersions(
      SINGLE_SERVICE_ROUTE_NAME,
      buildIngressRoute({ match: 'Host(`foo.com`)', services }, otherRule),
    ),
  ).toEqual([]);
});

test('adds no Traefik selector variants for a TraefikService or an IngressRoute without rules', () => {
  expect(
    traefikPreset.listRouteVariants?.(
      [{ ...buildIngressRoute(), kind: 'TraefikService' }, buildIngressRoute()],
      target,
    ),
  ).toEqual([]);
});
