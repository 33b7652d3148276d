import { describe, expect, test } from 'vitest';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import {
  buildCheckoutRef,
  COOKIE_ROUTING,
  getPreviewErrors,
  HEADER_ROUTING,
  openPreviewInSnapshot,
  PREVIEW_COOKIE_PATTERN,
} from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

const ref = buildCheckoutRef('projectcontour.io/v1', 'HTTPProxy', 'httpproxies');
const previewCondition = { header: { name: 'x-canary', exact: 'always' } };
const teamCondition = { header: { name: 'x-team', exact: 'pay' } };
const stableService = { name: 'checkout', port: 80 };

const buildHttpProxy = (routes: readonly UnknownRecord[]) => ({
  ...buildObjectForRef(ref, { virtualhost: { fqdn: 'shop.example' }, routes }),
  status: { conditions: [{ type: 'Valid', status: 'True', observedGeneration: 3 }] },
});

const openPreviewRoutes = (
  routes: readonly UnknownRecord[],
  headerRouting: HeaderRouting = HEADER_ROUTING,
): readonly unknown[] => {
  const object = getSnapshotObject(
    openPreviewInSnapshot({ router: contourRouter, ref, object: buildHttpProxy(routes), cohort: headerRouting }),
    ref,
  );
  return asArray(asRecord(object['spec'])['routes']).slice(routes.length);
};

describe('preview routes in an HTTPProxy', () => {
  test('copies each stable route with the preview header condition, and keeps its policies', () => {
    const host = { name: 'Host', value: '%CONTOUR_SERVICE_NAME%.shop' };
    const serviceWithHeaders = { ...stableService, protocol: 'tls', requestHeadersPolicy: { set: [host] } };
    const mirror = { name: 'audit', port: 80, mirror: true };
    const pay = {
      conditions: [{ prefix: '/pay' }, teamCondition],
      services: [{ ...serviceWithHeaders, weight: 9 }, { name: 'legacy', port: 80, weight: 1 }, mirror],
      timeoutPolicy: { response: '5s' },
      authPolicy: { context: { a: 'b' } },
      pathRewritePolicy: { replacePrefix: [{ replacement: '/' }] },
    };
    const search = { conditions: [{ prefix: '/search' }], services: [{ name: 'search', port: 80 }] };

    expect(openPreviewRoutes([search, pay, { services: [stableService] }])).toEqual([
      {
        ...pay,
        conditions: [{ prefix: '/pay' }, teamCondition, previewCondition],
        services: [
          {
            ...serviceWithHeaders,
            name: 'preview-checkout',
            weight: 1,
            requestHeadersPolicy: { set: [{ name: 'Host', value: 'checkout.shop' }] },
          },
          { ...serviceWithHeaders, weight: 0 },
          mirror,
        ],
      },
      {
        conditions: [previewCondition],
        services: [
          { ...stableService, name: 'preview-checkout', weight: 1 },
          { ...stableService, weight: 0 },
        ],
      },
    ]);
  });

  test('matches a cookie with both `contains` and `regex`, for Contour versions that ignore `regex`', () => {
    expect(openPreviewRoutes([{ services: [stableService] }], COOKIE_ROUTING)).toMatchObject([
      {
        conditions: [
          { header: { name: 'Cookie', contains: 'canary=always' } },
          { header: { name: 'Cookie', regex: PREVIEW_COOKIE_PATTERN } },
        ],
      },
    ]);
  });

  test.each<[string, readonly UnknownRecord[], boolean]>([
    ['with a header', [teamCondition], true],
    ['with a header and an explicit `/` prefix', [{ prefix: '/' }, teamCondition], true],
    ['with two headers', [teamCondition, { header: { name: 'x-more', present: true } }, { queryParameter: {} }], false],
    ['with a longer path', [{ prefix: '/pay' }, teamCondition], false],
    ['with an exact path', [{ exact: '/' }, teamCondition], false],
    ['for one method', [{ header: { name: ':method', exact: 'PUT' } }, teamCondition], false],
    ['with only the `/` prefix', [{ prefix: '/' }], false],
  ])(
    "rejects a preview only if it would take requests from another Service's route: a route %s",
    (_name, conditions, isRefused) => {
      const object = buildHttpProxy([
        { conditions, services: [{ name: 'pay', port: 80 }] },
        { services: [stableService] },
      ]);

      const errors = getPreviewErrors({ router: contourRouter, ref, object, cohort: HEADER_ROUTING });

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported .*spec\.routes\[0\]/);
      else expect(errors).toBe('');
    },
  );

  test('rejects a preview header that a route already matches, since two exact values are invalid', () => {
    const object = buildHttpProxy([
      { conditions: [{ header: { name: 'X-Canary', exact: '1' } }], services: [stableService] },
    ]);

    expect(getPreviewErrors({ router: contourRouter, ref, object, cohort: HEADER_ROUTING })).toMatch(
      /preview-route-unsupported .*already .*x-canary/,
    );
  });
});
