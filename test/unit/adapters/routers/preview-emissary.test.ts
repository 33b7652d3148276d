import { describe, expect, test } from 'vitest';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import {
  buildCheckoutRef,
  buildSameKindObjects,
  COOKIE_ROUTING,
  getPreviewErrors,
  getPreviewErrorsForSpec,
  HEADER_ROUTING,
  openPreviewAndGetSpec,
  PREVIEW_COOKIE_PATTERN,
} from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

describe("the preview's Mapping", () => {
  const ref = buildCheckoutRef('getambassador.io/v3alpha1', 'Mapping');
  const mapping = {
    hostname: 'shop.example',
    prefix: '/pay/',
    service: 'https://checkout.shop:443',
    headers: { 'x-team': 'pay' },
    rewrite: '/',
    timeout_ms: 5000,
    tls: 'pods',
    stats_name: 'pay',
  };

  test("copies stable's Mapping for the preview, and adds the preview header", () => {
    expect(openPreviewAndGetSpec(emissaryRouter, ref, mapping, HEADER_ROUTING)).toEqual({
      ...mapping,
      service: 'https://preview-checkout.shop:443',
      headers: { 'x-team': 'pay', 'x-canary': 'always' },
      stats_name: 'pay_preview',
    });
  });

  test('matches the preview cookie with regex_headers', () => {
    expect(openPreviewAndGetSpec(emissaryRouter, ref, mapping, COOKIE_ROUTING)).toMatchObject({
      headers: { 'x-team': 'pay' },
      regex_headers: { Cookie: PREVIEW_COOKIE_PATTERN },
    });
  });

  test("rejects a preview header that stable's Mapping already matches", () => {
    expect(
      getPreviewErrorsForSpec(emissaryRouter, ref, { ...mapping, headers: { 'X-Canary': '1' } }, HEADER_ROUTING),
    ).toMatch(/preview-route-unsupported .*x-canary.*x-canary/);
  });

  test.each<[string, UnknownRecord, RegExp | '']>([
    [
      'would lose requests with both headers',
      { headers: { 'x-team': 'pay' } },
      /preview-route-unsupported .*Mapping other/,
    ],
    ['has longer header conditions, and keeps its requests', { headers: { 'x-team': 'a-longer-text-than-ours' } }, ''],
    ['has a longer prefix, and keeps its requests', { prefix: '/pay/', headers: { a: 'b' } }, ''],
    ['is for another host', { hostname: 'other.example', headers: { 'x-team': 'pay' } }, ''],
    ['has a higher precedence', { precedence: 1, headers: { 'x-team': 'pay' } }, ''],
  ])('rejects a preview only if it takes requests from another Mapping: a Mapping that %s', (_name, other, message) => {
    const spec = { hostname: 'shop.example', prefix: '/', service: 'checkout' };
    const others = buildSameKindObjects(ref, { other: { ...spec, service: 'pay', ...other } });

    const errors = getPreviewErrors({
      router: emissaryRouter,
      ref,
      object: buildObjectForRef(ref, spec),
      cohort: HEADER_ROUTING,
      others,
    });

    if (message === '') expect(errors).toBe('');
    else expect(errors).toMatch(message);
  });
});
