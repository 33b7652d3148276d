import { describe, expect, test } from 'vitest';
import type { Cohort } from '../../../src/model/traffic.ts';
import { contourRouter } from '../../../src/routers/contour.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { objectAt } from '../../conformance/world.ts';
import { objectFor } from './lists.ts';
import { COOKIE, HEADER, openedWorld, PATTERN, refOf, refusalOf } from './preview-opening.ts';

const ref = refOf('projectcontour.io/v1', 'HTTPProxy', 'httpproxies');
const asked = { header: { name: 'x-canary', exact: 'always' } };
const team = { header: { name: 'x-team', exact: 'pay' } };
const checkout = { name: 'checkout', port: 80 };

const proxy = (routes: readonly UnknownRecord[]) => ({
  ...objectFor(ref, { virtualhost: { fqdn: 'shop.example' }, routes }),
  status: { conditions: [{ type: 'Valid', status: 'True', observedGeneration: 3 }] },
});

const opened = (routes: readonly UnknownRecord[], cohort: Cohort = HEADER): readonly unknown[] => {
  const object = objectAt(openedWorld({ router: contourRouter, ref, object: proxy(routes), cohort }), ref);
  return asArray(asRecord(object['spec'])['routes']).slice(routes.length);
};

describe('routes within an HTTPProxy', () => {
  test('have one condition more, and all that the route says of timeouts, logins and paths', () => {
    const host = { name: 'Host', value: '%CONTOUR_SERVICE_NAME%.shop' };
    const served = { ...checkout, protocol: 'tls', requestHeadersPolicy: { set: [host] } };
    const mirror = { name: 'audit', port: 80, mirror: true };
    const pay = {
      conditions: [{ prefix: '/pay' }, team],
      services: [{ ...served, weight: 9 }, { name: 'legacy', port: 80, weight: 1 }, mirror],
      timeoutPolicy: { response: '5s' },
      authPolicy: { context: { a: 'b' } },
      pathRewritePolicy: { replacePrefix: [{ replacement: '/' }] },
    };
    const search = { conditions: [{ prefix: '/search' }], services: [{ name: 'search', port: 80 }] };

    expect(opened([search, pay, { services: [checkout] }])).toEqual([
      {
        ...pay,
        conditions: [{ prefix: '/pay' }, team, asked],
        services: [
          {
            ...served,
            name: 'preview-checkout',
            weight: 1,
            requestHeadersPolicy: { set: [{ name: 'Host', value: 'checkout.shop' }] },
          },
          { ...served, weight: 0 },
          mirror,
        ],
      },
      {
        conditions: [asked],
        services: [
          { ...checkout, name: 'preview-checkout', weight: 1 },
          { ...checkout, weight: 0 },
        ],
      },
    ]);
  });

  test('ask for a cookie so that a Contour that knows no expressions does not take it for no condition', () => {
    expect(opened([{ services: [checkout] }], COOKIE)).toMatchObject([
      {
        conditions: [
          { header: { name: 'Cookie', contains: 'canary=always' } },
          { header: { name: 'Cookie', regex: PATTERN } },
        ],
      },
    ]);
  });

  test.each<[string, readonly UnknownRecord[], boolean]>([
    ['with a header', [team], true],
    ['with a header, and the path in words', [{ prefix: '/' }, team], true],
    ['with two headers', [team, { header: { name: 'x-more', present: true } }, { queryParameter: {} }], false],
    ['with a longer path', [{ prefix: '/pay' }, team], false],
    ['with an exact path', [{ exact: '/' }, team], false],
    ['for one method', [{ header: { name: ':method', exact: 'PUT' } }, team], false],
    ['with no condition that counts', [{ prefix: '/' }], false],
  ])('look at a route that leads elsewhere, %s', (_name, conditions, isRefused) => {
    const object = proxy([{ conditions, services: [{ name: 'pay', port: 80 }] }, { services: [checkout] }]);

    const text = refusalOf({ router: contourRouter, ref, object, cohort: HEADER });

    if (isRefused) expect(text).toMatch(/preview-route-unsupported .*spec\.routes\[0\]/);
    else expect(text).toBe('');
  });

  test('are refused where the routes ask for that header already: two exact values make a route invalid', () => {
    const object = proxy([{ conditions: [{ header: { name: 'X-Canary', exact: '1' } }], services: [checkout] }]);

    expect(refusalOf({ router: contourRouter, ref, object, cohort: HEADER })).toMatch(
      /preview-route-unsupported .*already .*x-canary/,
    );
  });
});
