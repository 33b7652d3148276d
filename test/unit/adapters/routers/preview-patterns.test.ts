import { expect, test } from 'vitest';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import { nginxPreviewFields } from '../../../../src/adapters/routers/nginx/preview.ts';
import { hasPredicateOnPreviewHeader } from '../../../../src/adapters/routers/skipper/predicates.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import { buildCheckoutRef, getPreviewErrorsForSpec, HEADER_ROUTING } from './preview-helpers.ts';

const buildRegexRouting = (text: string): HeaderRouting => ({ ...HEADER_ROUTING, pattern: { type: 'regex', text } });

test("rejects a regex that exceeds Emissary's limit on RE2 programs", () => {
  const ref = buildCheckoutRef('getambassador.io/v3alpha1', 'Mapping');
  const spec = { hostname: 'shop.example', prefix: '/', service: 'checkout' };

  expect(getPreviewErrorsForSpec(emissaryRouter, ref, spec, buildRegexRouting('.*Firefox.*'))).toBe('');
  expect(getPreviewErrorsForSpec(emissaryRouter, ref, spec, buildRegexRouting('.{40}'))).toContain(
    'preview-route-unsupported',
  );
});

test('rejects a range that would nest too deeply on ingress-nginx', () => {
  expect(nginxPreviewFields.describeObstacle(buildRegexRouting('a{1,64}'))).toBeNull();
  expect(nginxPreviewFields.describeObstacle(buildRegexRouting('a{1,249}'))).not.toBeNull();
});

test("a Skipper route's HeaderRegexp conflicts with a pattern on that header, but not with an exact value", () => {
  expect(hasPredicateOnPreviewHeader('HeaderRegexp("X-Canary", "a")', buildRegexRouting('a.+'))).toBe(true);
  expect(hasPredicateOnPreviewHeader('HeaderRegexp("X-Canary", "a")', HEADER_ROUTING)).toBe(false);
});
