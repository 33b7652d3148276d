import { describe, expect, test } from 'vitest';
import { glooRouter } from '../../../src/routers/gloo.ts';
import { objectAt } from '../../conformance/world.ts';
import { glooRouteTable, glooVirtualService } from '../../e2e/schemas/gloo.ts';
import { schemaFaults } from './faults.ts';
import {
  kube,
  multi,
  routeOf,
  routesOf,
  routeTable,
  single,
  upstream,
  virtualService,
  weighted,
  withStatus,
} from './gloo-routes.ts';
import { COOKIE, HEADER, openedWorld, PATTERN, refusalOf } from './preview-opening.ts';

const PREVIEW_ROUTE_NAME = 'canary-rollout-preview-checkout';
const previewHeader = { name: 'x-canary', value: 'always' };

describe.each([routeTable, virtualService])('preview routes in a Gloo $kind', (ref) => {
  const openPreviewRoutes = (routes: readonly unknown[], cohort = HEADER) => {
    const object = objectAt(
      openedWorld({ router: glooRouter, ref, object: withStatus(routeOf(routes, ref), 'Accepted'), cohort }),
      ref,
    );
    expect(schemaFaults(glooRouteTable, glooVirtualService)(object)).toEqual([]);
    return routesOf(object);
  };

  test('inserts each preview route before its original, with the same options', () => {
    const { matchers: _all, ...catchAllRoute } = single(upstream('checkout'));
    const options = { headerManipulation: { requestHeadersToRemove: ['x-a'] } };
    const payRoute = multi([{ ...weighted(kube('checkout'), 9), options }, weighted(kube('legacy'), 1)], '/pay');

    const routes = openPreviewRoutes([single(kube('search'), '/search'), payRoute, catchAllRoute]);

    expect(routes.map((route) => route['name'] ?? null)).toEqual([
      null,
      PREVIEW_ROUTE_NAME,
      null,
      PREVIEW_ROUTE_NAME,
      null,
    ]);
    expect(routes[1]).toEqual({
      name: PREVIEW_ROUTE_NAME,
      matchers: [{ prefix: '/pay', headers: [previewHeader] }],
      routeAction: { multi: { destinations: [{ destination: kube('preview-checkout'), options, weight: 1 }] } },
    });
    expect(routes[3]).toEqual({
      ...catchAllRoute,
      name: PREVIEW_ROUTE_NAME,
      matchers: [{ prefix: '/', headers: [previewHeader] }],
      routeAction: { multi: { destinations: [{ destination: upstream('preview-checkout'), weight: 1 }] } },
    });
  });

  test('matches the preview cookie with a regex header matcher', () => {
    expect(openPreviewRoutes([single(kube('checkout'))], COOKIE)[0]).toMatchObject({
      matchers: [{ headers: [{ name: 'Cookie', value: PATTERN, regex: true }] }],
    });
  });

  test('rejects a preview header that a Gloo route already matches', () => {
    const route = { ...single(kube('checkout')), matchers: [{ prefix: '/', headers: [{ name: 'X-Canary' }] }] };
    const object = withStatus(routeOf([route], ref), 'Accepted');

    expect(refusalOf({ router: glooRouter, ref, object, cohort: HEADER })).toMatch(
      /preview-route-unsupported .*x-canary.*x-canary/,
    );
  });
});
