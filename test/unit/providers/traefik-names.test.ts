import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { bindPlaceholders } from '../../../src/model/placeholders.ts';
import { traefikPreset } from '../../../src/providers/presets/traefik.ts';
import { targetOf } from '../routers/routes.ts';

const target = targetOf([], { router: 'traefik' });
const route = (...routes: readonly object[]): KubeObject => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'IngressRoute',
  metadata: { name: 'test.route', namespace: 'shop' },
  spec: { routes },
});
const checkout = { name: 'checkout', port: 80 };

/** Which version a series of that service is counted for. */
const armsOf = (service: string, ...routes: readonly KubeObject[]): readonly string[] =>
  ['stable', 'canary'].filter((arm) => {
    const [variant] = traefikPreset.variantsOf?.(routes, target) ?? [];
    const bound = bindPlaceholders(variant?.requests ?? '', {
      namespace: 'shop',
      deployment: '',
      service: arm === 'stable' ? 'checkout' : 'checkout-canary',
      route: '',
      arm,
      pods: '',
      window: '',
    });
    const [, pattern = ''] = /service=~"([^"]*)"/.exec(bound) ?? [];
    return pattern !== '' && new RegExp(`^(?:${pattern})$`).test(service);
  });

/** As Traefik names it in its own tests (pkg/provider/kubernetes/crd/kubernetes_test.go), for another namespace and name. */
const ALONE = 'shop-test-route-6f97418635c7e18853da@kubernetescrd';

test('a Service that is alone in an IngressRoute is counted under the name of the route, and beside the canary under its own', () => {
  const one = route({ match: 'Host(`foo.com`)', services: [checkout] });

  expect(armsOf(ALONE, one)).toEqual(['stable']);
  expect(armsOf('shop-checkout-80@kubernetescrd', one)).toEqual(['stable']);
  expect(armsOf('shop-checkout-canary-80@kubernetescrd', one)).toEqual(['canary']);
});

test.each([
  ['another Service', [{ name: 'search', port: 80 }]],
  ['a TraefikService of the name', [{ ...checkout, kind: 'TraefikService' }]],
  ['several Services, which have their own names', [checkout, { name: 'search', port: 80 }]],
])('a route to %s is not counted as stable', (_name, services) => {
  const other = { match: 'Host(`bar.com`)', services: [checkout] };

  expect(armsOf(ALONE, route({ match: 'Host(`foo.com`)', services }, other))).toEqual([]);
});

test('nothing is added for routes whose names are known without them', () => {
  expect(traefikPreset.variantsOf?.([{ ...route(), kind: 'TraefikService' }, route()], target)).toEqual([]);
});
