import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import {
  buildCheckoutRef,
  COOKIE_ROUTING,
  getPreviewErrorsForSpec,
  HEADER_ROUTING,
  listPreviewWrittenFields,
  openPreviewAndGetSpec,
  PREVIEW_COOKIE_PATTERN,
} from './preview-helpers.ts';
import { buildRouterTarget } from './routes.ts';

test('Services that share a route each get their own preview route name', () => {
  const routes = [{ ...buildCheckoutRef('gateway.networking.k8s.io/v1', 'HTTPRoute'), name: 'shop' }];
  const previewWorkload = { deployment: 'preview', service: 'preview', labelOverrides: {} };
  const listCreatedNames = (service: string) =>
    gatewayApiRouter
      .listCreatedObjects?.(
        buildRouterTarget(routes, { service, preview: { headerRouting: HEADER_ROUTING, pod: previewWorkload } }),
      )
      .map(({ name }) => name);

  expect([listCreatedNames('checkout'), listCreatedNames('search'), listCreatedNames('shop')]).toEqual([
    ['preview-shop-checkout'],
    ['preview-shop-search'],
    ['preview-shop'],
  ]);
});

describe("the preview's HTTPRoute", () => {
  const ref = buildCheckoutRef('gateway.networking.k8s.io/v1', 'HTTPRoute');
  const parentRefs = [{ name: 'public', sectionName: 'https' }];
  const hostnames = ['shop.example'];
  const rewrite = { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/' } } };

  test("copies only stable's rules with their filters, and adds the preview header to each match", () => {
    const spec = {
      parentRefs,
      hostnames,
      rules: [
        {
          backendRefs: [
            { name: 'checkout', port: 80, weight: 9 },
            { name: 'legacy', port: 80, weight: 1 },
          ],
        },
        {
          matches: [
            { path: { type: 'PathPrefix', value: '/pay' }, method: 'POST' },
            { headers: [{ name: 'x-team', value: 'pay' }] },
          ],
          filters: [rewrite],
          sessionPersistence: { sessionName: 'shop' },
          backendRefs: [{ name: 'checkout', port: 80 }],
        },
        { matches: [{ path: { type: 'PathPrefix', value: '/search' } }], backendRefs: [{ name: 'search', port: 80 }] },
      ],
    };
    const previewMatch = { type: 'Exact', name: 'x-canary', value: 'always' };

    expect(openPreviewAndGetSpec(gatewayApiRouter, ref, spec, HEADER_ROUTING)).toEqual({
      parentRefs,
      hostnames,
      rules: [
        { matches: [{ headers: [previewMatch] }], backendRefs: [{ name: 'preview-checkout', port: 80 }] },
        {
          matches: [
            { path: { type: 'PathPrefix', value: '/pay' }, method: 'POST', headers: [previewMatch] },
            { headers: [previewMatch, { name: 'x-team', value: 'pay' }] },
          ],
          filters: [rewrite],
          backendRefs: [{ name: 'preview-checkout', port: 80 }],
        },
      ],
    });
  });

  test('matches the preview cookie anywhere in the Cookie header, but not similar cookies', () => {
    const spec = { parentRefs, rules: [{ backendRefs: [{ name: 'checkout', port: 80 }] }] };

    expect(openPreviewAndGetSpec(gatewayApiRouter, ref, spec, COOKIE_ROUTING)).toMatchObject({
      rules: [
        { matches: [{ headers: [{ type: 'RegularExpression', name: 'Cookie', value: PREVIEW_COOKIE_PATTERN }] }] },
      ],
    });
    const pattern = new RegExp(PREVIEW_COOKIE_PATTERN);
    for (const cookies of ['canary=always', 'a=1; canary=always', 'canary=always; b=2', 'a=1;canary=always;b=2'])
      expect(pattern.test(cookies)).toBe(true);
    for (const cookies of [
      'canary=never',
      'a=canary=always',
      'xcanary=always',
      'canary=always2',
      'a=1; b-canary=always',
    ])
      expect(pattern.test(cookies)).toBe(false);
  });

  test.each([
    ['matches a query parameter', { queryParams: [{ name: 'beta', value: '1' }] }, true],
    ['matches a header, and is in an older route', { headers: [{ name: 'x-team', value: 'pay' }] }, false],
    ['has its own path', { path: { type: 'PathPrefix', value: '/pay' } }, false],
  ])(
    "rejects a preview only if it would take requests from another Service's rule: a rule that %s",
    (_name, match, isRefused) => {
      const rules = [
        { matches: [match], backendRefs: [{ name: 'pay', port: 80 }] },
        { backendRefs: [{ name: 'checkout', port: 80 }] },
      ];

      const errors = getPreviewErrorsForSpec(gatewayApiRouter, ref, { parentRefs, rules }, HEADER_ROUTING);

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported .*another backend/);
      else expect(errors).not.toContain('preview-route-unsupported');
    },
  );

  test('rejects a preview header that an HTTPRoute rule already matches', () => {
    const rule = {
      matches: [{ headers: [{ name: 'X-Canary', value: '1' }] }],
      backendRefs: [{ name: 'checkout', port: 80 }],
    };

    expect(getPreviewErrorsForSpec(gatewayApiRouter, ref, { parentRefs, rules: [rule] }, HEADER_ROUTING)).toMatch(
      /preview-route-unsupported .*HTTPRoute shop\/checkout.*x-canary.*x-canary/,
    );
  });
});

describe("the preview's IngressRoute", () => {
  const ref = buildCheckoutRef('traefik.io/v1alpha1', 'IngressRoute');
  const services = [{ name: 'checkout', port: 80 }];

  test('gives each preview route a priority one above its original, so longer paths still win', () => {
    const match = 'Host(`shop.example`)';
    const spec = {
      entryPoints: ['websecure'],
      tls: { secretName: 'shop' },
      routes: [
        { kind: 'Rule', match, middlewares: [{ name: 'login' }], services },
        { kind: 'Rule', match: `${match} && PathPrefix(\`/a\`)`, priority: 90, services },
        { kind: 'Rule', match: `${match} && PathPrefix(\`/search\`)`, services: [{ name: 'search', port: 80 }] },
      ],
    };
    const preview = [{ name: 'preview-checkout', port: 80 }];

    expect(openPreviewAndGetSpec(traefikRouter, ref, spec, HEADER_ROUTING)).toEqual({
      entryPoints: ['websecure'],
      tls: { secretName: 'shop' },
      routes: [
        {
          kind: 'Rule',
          match: `(${match}) && Header(\`x-canary\`, \`always\`)`,
          priority: match.length + 1,
          middlewares: [{ name: 'login' }],
          services: preview,
        },
        {
          kind: 'Rule',
          match: `(${match} && PathPrefix(\`/a\`)) && Header(\`x-canary\`, \`always\`)`,
          priority: 91,
          services: preview,
        },
      ],
    });
  });

  test.each([
    ['has the priority that the preview route would get', '/ab', true],
    ['has a higher priority', '/abc', false],
    ['has another path', '/cd', false],
  ])(
    "rejects a preview only if it conflicts with another Service's route: a route that %s",
    (_name, path, isRefused) => {
      const match = (value: string): string => `Host(\`shop.example\`) && PathPrefix(\`${value}\`)`;
      const routes = [
        { kind: 'Rule', match: match('/a'), services },
        { kind: 'Rule', match: match(path), services: [{ name: 'search', port: 80 }] },
      ];

      const errors = getPreviewErrorsForSpec(traefikRouter, ref, { routes }, HEADER_ROUTING);

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported .*spec\.routes\[1\]/);
      else expect(errors).toBe('');
    },
  );

  test("uses Traefik's v2 matcher syntax for the preview if the original route does", () => {
    const routes = [{ kind: 'Rule', match: 'PathPrefix(`/`)', syntax: 'v2', services }];

    expect(openPreviewAndGetSpec(traefikRouter, ref, { routes }, COOKIE_ROUTING)).toMatchObject({
      routes: [{ match: `(PathPrefix(\`/\`)) && HeadersRegexp(\`Cookie\`, \`${PREVIEW_COOKIE_PATTERN}\`)` }],
    });
  });
});

describe('preview rules in a VirtualService', () => {
  const ref = buildCheckoutRef('networking.istio.io/v1', 'VirtualService');

  test('lists the preview rule among the written fields that a GitOps tool must ignore', () => {
    const spec = { hosts: ['shop.example'], http: [{ route: [{ destination: { host: 'checkout' } }] }] };

    expect(listPreviewWrittenFields(istioRouter, ref, spec)).toContain('spec.http[canary-rollout-preview-checkout]');
  });

  test('inserts each preview rule right before its original, so other Services keep their requests', () => {
    const search = { match: [{ uri: { prefix: '/search' } }], route: [{ destination: { host: 'search' } }] };
    const pay = {
      match: [{ uri: { prefix: '/pay' } }],
      rewrite: { uri: '/' },
      route: [{ destination: { host: 'checkout.shop.svc.cluster.local', subset: 'v1' } }],
    };
    const catchAll = { timeout: '5s', route: [{ destination: { host: 'checkout', port: { number: 80 } } }] };
    const previewMatch = { headers: { 'x-canary': { exact: 'always' } } };
    const name = 'canary-rollout-preview-checkout';

    const { http } = openPreviewAndGetSpec(
      istioRouter,
      ref,
      { hosts: ['shop.example'], http: [search, pay, catchAll] },
      HEADER_ROUTING,
      'checkout',
    ) as {
      http: readonly UnknownRecord[];
    };

    expect(http.map((rule) => rule['name'] ?? null)).toEqual([null, name, null, name, null]);
    expect(http[1]).toEqual({
      name,
      match: [{ uri: { prefix: '/pay' }, ...previewMatch }],
      rewrite: { uri: '/' },
      route: [{ destination: { host: 'preview-checkout.shop.svc.cluster.local' } }],
    });
    expect(http[3]).toEqual({
      name,
      match: [previewMatch],
      timeout: '5s',
      route: [{ destination: { host: 'preview-checkout', port: { number: 80 } } }],
    });
  });
});
