import { describe, expect, test } from 'vitest';
import type { Cohort } from '../../../src/model/traffic.ts';
import { f5Router } from '../../../src/routers/f5/f5.ts';
import { asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { objectAt } from '../../conformance/world.ts';
import { objectFor } from './lists.ts';
import { COOKIE, HEADER, isOpen, openedWorld, refOf, refusalOf, returned } from './preview-opening.ts';

const ref = refOf('k8s.nginx.org/v1', 'VirtualServer');
const upstreams = [
  { name: 'shop', service: 'checkout', port: 80, 'read-timeout': '5s', sessionCookie: { enable: true, name: 'pod' } },
  { name: 'pay', service: 'pay', port: 80 },
];
const object = (routes: readonly UnknownRecord[], more: readonly UnknownRecord[] = []) => ({
  ...objectFor(ref, { host: 'shop.example', upstreams: [...upstreams, ...more], routes }),
  status: { state: 'Valid' },
});
const opened = (routes: readonly UnknownRecord[], cohort: Cohort = HEADER): UnknownRecord =>
  asRecord(objectAt(openedWorld({ router: f5Router, ref, object: object(routes), cohort }), ref)['spec']);

const team = { header: 'x-team', value: 'pay' };
const asked = { header: 'x-canary', value: 'always' };
const preview = { pass: 'shop-preview' };

describe('matches within a VirtualServer', () => {
  test('take what goes to stable, and nothing that another match leads elsewhere', () => {
    const beta = {
      conditions: [{ argument: 'beta', value: '1' }],
      action: { proxy: { upstream: 'shop', rewritePath: '/' } },
    };
    const elsewhere = { conditions: [team], action: { pass: 'pay' } };

    const { routes, upstreams: defined } = opened([
      { path: '/', matches: [elsewhere, beta], action: { pass: 'shop' } },
      { path: '/pay', action: { pass: 'pay' } },
    ]);

    const [first, second] = (routes as readonly UnknownRecord[]).map(({ matches }) => matches);
    expect(first).toMatchObject([
      elsewhere,
      { conditions: [...beta.conditions, asked], action: { proxy: { upstream: 'shop-preview', rewritePath: '/' } } },
      { conditions: beta.conditions },
      { conditions: [asked], action: preview },
    ]);
    expect(second).toBeUndefined();
    expect(defined).toContainEqual({
      ...upstreams[0],
      name: 'shop-preview',
      service: 'preview-checkout',
      sessionCookie: { enable: true, name: 'pod_preview' },
    });
  });

  test('leave the preview of another Service of the host alone', () => {
    const theirs = { conditions: [asked], action: { pass: 'pay-preview' } };
    const pay = { path: '/pay', matches: [theirs], action: { pass: 'pay' } };
    const shared = object(
      [pay, { path: '/', action: { pass: 'shop' } }],
      [{ name: 'pay-preview', service: 'preview-pay' }],
    );

    const world = openedWorld({ router: f5Router, ref, object: shared, cohort: HEADER });
    const home = returned(f5Router, ref, HEADER, world);

    expect(isOpen(f5Router, ref, HEADER, world)).toBe(true);
    const { upstreams: defined, routes } = asRecord(home['spec']);
    expect(defined).toContainEqual({ name: 'pay-preview', service: 'preview-pay' });
    expect(routes).toContainEqual(pay);
  });

  test('are made where a route has none, or splits', () => {
    const splits = [
      { weight: 100, action: { pass: 'shop' } },
      { weight: 0, action: { pass: 'pay' } },
    ];

    const asksFor = (route: UnknownRecord): unknown =>
      (opened([route], COOKIE)['routes'] as readonly UnknownRecord[]).map(({ matches }) => matches);

    const match = { conditions: [{ cookie: 'canary', value: 'always' }], action: preview };
    expect(asksFor({ path: '/', action: { pass: 'shop' } })).toEqual([[match]]);
    expect(asksFor({ path: '/', splits })).toEqual([[match]]);
  });

  test.each<[string, Cohort, readonly UnknownRecord[], readonly UnknownRecord[], RegExp]>([
    [
      'a cookie that the controller does not take',
      { ...COOKIE, name: 'my-canary' },
      [],
      [],
      /preview-route-unsupported .*`_` in cookie names/,
    ],
    ['a header that NGINX ignores', { ...HEADER, name: 'x_canary' }, [], [], /preview-route-unsupported .*NGINX.*`_`/],
    [
      'a header that a match asks for',
      HEADER,
      [{ conditions: [{ header: 'X-Canary', value: '1' }], action: { pass: 'pay' } }],
      [],
      /preview-route-unsupported .*already .*x-canary/,
    ],
    [
      'an upstream of the name',
      HEADER,
      [],
      [{ name: 'shop-preview', service: 'pay', port: 80 }],
      /preview-route-unsupported .*spec\.upstreams.*shop-preview/,
    ],
  ])('are refused for %s', (_name, cohort, matches, more, message) => {
    const route = { path: '/', action: { pass: 'shop' }, ...(matches.length === 0 ? {} : { matches }) };

    expect(refusalOf({ router: f5Router, ref, object: object([route], more), cohort })).toMatch(message);
  });
});
