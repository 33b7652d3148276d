import { expect, test } from 'vitest';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import { nginxPreviewFields } from '../../../../src/adapters/routers/nginx/preview.ts';
import { hasPredicateOnPreviewHeader } from '../../../../src/adapters/routers/skipper/predicates.ts';
import type { Cohort } from '../../../../src/base/model/traffic.ts';
import { buildCheckoutRef, getPreviewErrorsForSpec, HEADER_COHORT } from './preview-helpers.ts';

const buildRegexCohort = (text: string): Cohort => ({ ...HEADER_COHORT, pattern: { type: 'regex', text } });

test("rejects a regex that exceeds Emissary's limit on RE2 programs", () => {
  const ref = buildCheckoutRef('getambassador.io/v3alpha1', 'Mapping');
  const spec = { hostname: 'shop.example', prefix: '/', service: 'checkout' };

  expect(getPreviewErrorsForSpec(emissaryRouter, ref, spec, buildRegexCohort('.*Firefox.*'))).toBe('');
  expect(getPreviewErrorsForSpec(emissaryRouter, ref, spec, buildRegexCohort('.{40}'))).toContain(
    'preview-route-unsupported',
  );
});

test('rejects a range that would nest too deeply on ingress-nginx', () => {
  expect(nginxPreviewFields.describeObstacle(buildRegexCohort('a{1,64}'))).toBeNull();
  expect(nginxPreviewFields.describeObstacle(buildRegexCohort('a{1,249}'))).not.toBeNull();
});

test("a Skipper route's HeaderRegexp conflicts with a pattern on that header, but not with an exact value", () => {
  expect(hasPredicateOnPreviewHeader('HeaderRegexp("X-Canary", "a")', buildRegexCohort('a.+'))).toBe(true);
  expect(hasPredicateOnPreviewHeader('HeaderRegexp("X-Canary", "a")', HEADER_COHORT)).toBe(false);
});
