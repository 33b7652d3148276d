import { describe, expect, test } from 'vitest';
import { apisixRouter } from '../../../../src/adapters/routers/apisix/apisix.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import {
  buildCheckoutRef,
  buildSameKindObjects,
  COOKIE_ROUTING,
  getPreviewErrors,
  getPreviewErrorsForSpec,
  HEADER_ROUTING,
  openPreviewAndGetSpec,
} from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

const ref = buildCheckoutRef('apisix.apache.org/v2', 'ApisixRoute');
const backends = [{ serviceName: 'checkout', servicePort: 80 }];
const match = { hosts: ['shop.example'], paths: ['/*'] };

describe("the preview's ApisixRoute", () => {
  const login = { enable: true, type: 'jwtAuth' };
  const rewrite = { name: 'proxy-rewrite', enable: true, config: { uri: '/' } };
  const pay = {
    ...match,
    paths: ['/pay/*'],
    exprs: [{ subject: { scope: 'Query', name: 'a' }, op: 'Equal', value: '1' }],
  };
  const http = [
    {
      name: 'search',
      match: { ...match, paths: ['/search/*'] },
      backends: [{ serviceName: 'search', servicePort: 80 }],
    },
    {
      name: 'pay',
      priority: 7,
      match: pay,
      backends,
      authentication: login,
      plugins: [rewrite],
      timeout: { read: '5s' },
    },
    {
      name: 'rest',
      match,
      backends: [
        { ...backends[0], weight: 9 },
        { serviceName: 'legacy', servicePort: 80, weight: 1 },
      ],
      upstreams: [{ name: 'outside' }],
    },
  ];
  const previewExpression = { subject: { scope: 'Header', name: 'x-canary' }, op: 'Equal', value: 'always' };
  const preview = [{ serviceName: 'preview-checkout', servicePort: 80 }];

  test("copies stable's rules with a higher priority, and keeps authentication, plugins and timeouts", () => {
    expect(
      openPreviewAndGetSpec(
        apisixRouter,
        ref,
        { ingressClassName: 'apisix', http, stream: [{ name: 'tcp' }] },
        HEADER_ROUTING,
      ),
    ).toEqual({
      ingressClassName: 'apisix',
      http: [
        { ...http[1], priority: 8, match: { ...pay, exprs: [...pay.exprs, previewExpression] }, backends: preview },
        { name: 'rest', priority: 1, match: { ...match, exprs: [previewExpression] }, backends: preview },
      ],
    });
  });

  test('matches the preview cookie by name in an APISIX expression', () => {
    expect(
      openPreviewAndGetSpec(apisixRouter, ref, { http: [{ name: 'rest', match, backends }] }, COOKIE_ROUTING),
    ).toMatchObject({
      http: [{ match: { exprs: [{ subject: { scope: 'Cookie', name: 'canary' }, op: 'Equal', value: 'always' }] } }],
    });
  });
});

describe('pre-flight checks of a preview on an ApisixRoute', () => {
  const exprs = [{ subject: { scope: 'Header', name: 'x-team' }, op: 'Equal', value: 'pay' }];

  test.each<[string, UnknownRecord, boolean]>([
    ['with the same path as the Service’s rule', { match: { ...match, exprs } }, true],
    ['with the priority that the preview rule would get', { priority: 1, match: { ...match, exprs } }, true],
    ['whose wildcard path has the same prefix', { match: { paths: ['/*/cards'] } }, true],
    ['that outranks the preview rule', { priority: 2, match: { ...match, exprs } }, false],
    ['that ranks below the Service’s rule', { priority: -1, match }, false],
    ['of another host', { match: { ...match, hosts: ['other.example'] } }, false],
    ['for other methods', { match: { ...match, methods: ['PUT'] } }, false],
  ])(
    "rejects a preview only if it would take requests from another Service's rule: a rule %s",
    (_name, other, isRefused) => {
      const http = [
        { name: 'pay', backends: [{ serviceName: 'pay', servicePort: 80 }], ...other },
        { name: 'rest', match: { ...match, methods: ['GET'] }, backends },
      ];

      const errors = getPreviewErrorsForSpec(apisixRouter, ref, { http }, HEADER_ROUTING);

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported .*spec\.http\[0\]/);
      else expect(errors).toBe('');
    },
  );

  test('rejects a preview whose Service lacks the ApisixUpstream that stable has', () => {
    const upstream = buildCheckoutRef('apisix.apache.org/v2', 'ApisixUpstream');
    const object = buildObjectForRef(ref, { http: [{ name: 'rest', match, backends }] });
    const getErrorsWithUpstreams = (...names: readonly string[]): string =>
      getPreviewErrors({
        router: apisixRouter,
        ref,
        object,
        cohort: HEADER_ROUTING,
        others: buildSameKindObjects(upstream, Object.fromEntries(names.map((name) => [name, { scheme: 'https' }]))),
      });

    expect(getErrorsWithUpstreams('checkout', 'checkout-canary')).toMatch(
      /apisix-upstream-mismatch .*ApisixUpstream shop\/checkout.*`preview`/,
    );
    expect(getErrorsWithUpstreams('checkout', 'checkout-canary', 'preview-checkout')).toBe('');
  });
});
