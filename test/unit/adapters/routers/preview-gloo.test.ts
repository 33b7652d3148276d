import { describe, expect, test } from 'vitest';
import { glooRouter } from '../../../../src/adapters/routers/gloo/gloo.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import { glooRouteTableCrd, glooVirtualServiceCrd } from '../../../e2e/schemas/gloo.ts';
import { createCrdValidator } from './controller-validation.ts';
import {
  buildGlooObject,
  buildKubeDestination,
  buildMultiDestinationRoute,
  buildSingleDestinationRoute,
  buildUpstreamDestination,
  buildWeightedDestination,
  getGlooRoutes,
  glooRouteTableRef,
  glooVirtualServiceRef,
  withGlooStatus,
} from './gloo-routes.ts';
import {
  COOKIE_ROUTING,
  getPreviewErrors,
  HEADER_ROUTING,
  openPreviewInSnapshot,
  PREVIEW_COOKIE_PATTERN,
} from './preview-helpers.ts';

const PREVIEW_ROUTE_NAME = 'canary-rollout-preview-checkout';
const previewHeader = { name: 'x-canary', value: 'always' };

describe.each([glooRouteTableRef, glooVirtualServiceRef])('preview routes in a Gloo $kind', (ref) => {
  const openPreviewRoutes = (routes: readonly unknown[], headerRouting = HEADER_ROUTING) => {
    const object = getSnapshotObject(
      openPreviewInSnapshot({
        router: glooRouter,
        ref,
        object: withGlooStatus(buildGlooObject(routes, ref), 'Accepted'),
        cohort: headerRouting,
      }),
      ref,
    );
    expect(createCrdValidator(glooRouteTableCrd, glooVirtualServiceCrd)(object)).toEqual([]);
    return getGlooRoutes(object);
  };

  test('inserts each preview route before its original, with the same options', () => {
    const { matchers: _all, ...catchAllRoute } = buildSingleDestinationRoute(buildUpstreamDestination('checkout'));
    const options = { headerManipulation: { requestHeadersToRemove: ['x-a'] } };
    const payRoute = buildMultiDestinationRoute(
      [
        { ...buildWeightedDestination(buildKubeDestination('checkout'), 9), options },
        buildWeightedDestination(buildKubeDestination('legacy'), 1),
      ],
      '/pay',
    );

    const routes = openPreviewRoutes([
      buildSingleDestinationRoute(buildKubeDestination('search'), '/search'),
      payRoute,
      catchAllRoute,
    ]);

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
      routeAction: {
        multi: { destinations: [{ destination: buildKubeDestination('preview-checkout'), options, weight: 1 }] },
      },
    });
    expect(routes[3]).toEqual({
      ...catchAllRoute,
      name: PREVIEW_ROUTE_NAME,
      matchers: [{ prefix: '/', headers: [previewHeader] }],
      routeAction: {
        multi: { destinations: [{ destination: buildUpstreamDestination('preview-checkout'), weight: 1 }] },
      },
    });
  });

  test('matches the preview cookie with a regex header matcher', () => {
    expect(
      openPreviewRoutes([buildSingleDestinationRoute(buildKubeDestination('checkout'))], COOKIE_ROUTING)[0],
    ).toMatchObject({
      matchers: [{ headers: [{ name: 'Cookie', value: PREVIEW_COOKIE_PATTERN, regex: true }] }],
    });
  });

  test('rejects a preview header that a Gloo route already matches', () => {
    const route = {
      ...buildSingleDestinationRoute(buildKubeDestination('checkout')),
      matchers: [{ prefix: '/', headers: [{ name: 'X-Canary' }] }],
    };
    const object = withGlooStatus(buildGlooObject([route], ref), 'Accepted');

    expect(getPreviewErrors({ router: glooRouter, ref, object, cohort: HEADER_ROUTING })).toMatch(
      /preview-route-unsupported .*x-canary.*x-canary/,
    );
  });
});
