import { describe, expect, test } from 'vitest';
import { emissaryRouter } from '../../../src/routers/emissary.ts';
import type { UnknownRecord } from '../../../src/util/shape.ts';
import { objectFor } from './lists.ts';
import { beside, COOKIE, HEADER, opened, PATTERN, refOf, refusal, refusalOf } from './preview-opening.ts';

describe("the preview's Mapping", () => {
  const ref = refOf('getambassador.io/v3alpha1', 'Mapping');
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
    expect(opened(emissaryRouter, ref, mapping, HEADER)).toEqual({
      ...mapping,
      service: 'https://preview-checkout.shop:443',
      headers: { 'x-team': 'pay', 'x-canary': 'always' },
      stats_name: 'pay_preview',
    });
  });

  test('matches the preview cookie with regex_headers', () => {
    expect(opened(emissaryRouter, ref, mapping, COOKIE)).toMatchObject({
      headers: { 'x-team': 'pay' },
      regex_headers: { Cookie: PATTERN },
    });
  });

  test("rejects a preview header that stable's Mapping already matches", () => {
    expect(refusal(emissaryRouter, ref, { ...mapping, headers: { 'X-Canary': '1' } }, HEADER)).toMatch(
      /preview-route-unsupported .*x-canary.*x-canary/,
    );
  });

  test.each<[string, UnknownRecord, RegExp | '']>([
    [
      'would lose requests with both headers',
      { headers: { 'x-team': 'pay' } },
      /preview-route-unsupported .*Mapping other/,
    ],
    ['has more to ask for, and keeps them', { headers: { 'x-team': 'a-longer-text-than-ours' } }, ''],
    ['has a longer prefix, and keeps them', { prefix: '/pay/', headers: { a: 'b' } }, ''],
    ['is of another host', { hostname: 'other.example', headers: { 'x-team': 'pay' } }, ''],
    ['outranks all others', { precedence: 1, headers: { 'x-team': 'pay' } }, ''],
  ])('rejects a preview only if it takes requests from another Mapping: a Mapping that %s', (_name, other, message) => {
    const spec = { hostname: 'shop.example', prefix: '/', service: 'checkout' };
    const others = beside(ref, { other: { ...spec, service: 'pay', ...other } });

    const errors = refusalOf({ router: emissaryRouter, ref, object: objectFor(ref, spec), cohort: HEADER, others });

    if (message === '') expect(errors).toBe('');
    else expect(errors).toMatch(message);
  });
});
