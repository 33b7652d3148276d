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

const name = 'canary-rollout-preview-checkout';
const asked = { name: 'x-canary', value: 'always' };

describe.each([routeTable, virtualService])('routes within a $kind of Gloo', (ref) => {
  const opened = (routes: readonly unknown[], cohort = HEADER) => {
    const object = objectAt(
      openedWorld({ router: glooRouter, ref, object: withStatus(routeOf(routes, ref), 'Accepted'), cohort }),
      ref,
    );
    expect(schemaFaults(glooRouteTable, glooVirtualService)(object)).toEqual([]);
    return routesOf(object);
  };

  test('stand before those that they are copies of, with their options', () => {
    const { matchers: _all, ...everything } = single(upstream('checkout'));
    const options = { headerManipulation: { requestHeadersToRemove: ['x-a'] } };
    const rest = multi([{ ...weighted(kube('checkout'), 9), options }, weighted(kube('legacy'), 1)], '/pay');

    const routes = opened([single(kube('search'), '/search'), rest, everything]);

    expect(routes.map((route) => route['name'] ?? null)).toEqual([null, name, null, name, null]);
    expect(routes[1]).toEqual({
      name,
      matchers: [{ prefix: '/pay', headers: [asked] }],
      routeAction: { multi: { destinations: [{ destination: kube('preview-checkout'), options, weight: 1 }] } },
    });
    expect(routes[3]).toEqual({
      ...everything,
      name,
      matchers: [{ prefix: '/', headers: [asked] }],
      routeAction: { multi: { destinations: [{ destination: upstream('preview-checkout'), weight: 1 }] } },
    });
  });

  test('ask for a cookie by an expression', () => {
    expect(opened([single(kube('checkout'))], COOKIE)[0]).toMatchObject({
      matchers: [{ headers: [{ name: 'Cookie', value: PATTERN, regex: true }] }],
    });
  });

  test('are refused where the routes ask for that header already', () => {
    const route = { ...single(kube('checkout')), matchers: [{ prefix: '/', headers: [{ name: 'X-Canary' }] }] };
    const object = withStatus(routeOf([route], ref), 'Accepted');

    expect(refusalOf({ router: glooRouter, ref, object, cohort: HEADER })).toMatch(
      /preview-route-unsupported .*x-canary.*x-canary/,
    );
  });
});
