import { describe, expect, test } from 'vitest';
import { f5Router } from '../../../../src/adapters/routers/f5/f5.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import { asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import {
  buildCheckoutRef,
  COOKIE_ROUTING,
  getPreviewErrors,
  HEADER_ROUTING,
  isPreviewOpenInSnapshot,
  openPreviewInSnapshot,
  rollBackPreview,
} from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

const ref = buildCheckoutRef('k8s.nginx.org/v1', 'VirtualServer');
const upstreams = [
  { name: 'shop', service: 'checkout', port: 80, 'read-timeout': '5s', sessionCookie: { enable: true, name: 'pod' } },
  { name: 'pay', service: 'pay', port: 80 },
];
const buildVirtualServer = (routes: readonly UnknownRecord[], extraUpstreams: readonly UnknownRecord[] = []) => ({
  ...buildObjectForRef(ref, { host: 'shop.example', upstreams: [...upstreams, ...extraUpstreams], routes }),
  status: { state: 'Valid' },
});
const openPreviewSpec = (
  routes: readonly UnknownRecord[],
  headerRouting: HeaderRouting = HEADER_ROUTING,
): UnknownRecord =>
  asRecord(
    getSnapshotObject(
      openPreviewInSnapshot({ router: f5Router, ref, object: buildVirtualServer(routes), cohort: headerRouting }),
      ref,
    )['spec'],
  );

const teamCondition = { header: 'x-team', value: 'pay' };
const previewCondition = { header: 'x-canary', value: 'always' };
const previewAction = { pass: 'shop-preview' };

describe('preview matches in a VirtualServer', () => {
  test('adds preview matches only for requests that would go to stable, with their own upstream', () => {
    const beta = {
      conditions: [{ argument: 'beta', value: '1' }],
      action: { proxy: { upstream: 'shop', rewritePath: '/' } },
    };
    const payMatch = { conditions: [teamCondition], action: { pass: 'pay' } };

    const { routes, upstreams: defined } = openPreviewSpec([
      { path: '/', matches: [payMatch, beta], action: { pass: 'shop' } },
      { path: '/pay', action: { pass: 'pay' } },
    ]);

    const [first, second] = (routes as readonly UnknownRecord[]).map(({ matches }) => matches);
    expect(first).toMatchObject([
      payMatch,
      {
        conditions: [...beta.conditions, previewCondition],
        action: { proxy: { upstream: 'shop-preview', rewritePath: '/' } },
      },
      { conditions: beta.conditions },
      { conditions: [previewCondition], action: previewAction },
    ]);
    expect(second).toBeUndefined();
    expect(defined).toContainEqual({
      ...upstreams[0],
      name: 'shop-preview',
      service: 'preview-checkout',
      sessionCookie: { enable: true, name: 'pod_preview' },
    });
  });

  test("a rollback keeps another Service's preview on the same VirtualServer", () => {
    const otherPreviewMatch = { conditions: [previewCondition], action: { pass: 'pay-preview' } };
    const pay = { path: '/pay', matches: [otherPreviewMatch], action: { pass: 'pay' } };
    const shared = buildVirtualServer(
      [pay, { path: '/', action: { pass: 'shop' } }],
      [{ name: 'pay-preview', service: 'preview-pay' }],
    );

    const snapshot = openPreviewInSnapshot({ router: f5Router, ref, object: shared, cohort: HEADER_ROUTING });
    const rolledBack = rollBackPreview(f5Router, ref, HEADER_ROUTING, snapshot);

    expect(isPreviewOpenInSnapshot(f5Router, ref, HEADER_ROUTING, snapshot)).toBe(true);
    const { upstreams: defined, routes } = asRecord(rolledBack['spec']);
    expect(defined).toContainEqual({ name: 'pay-preview', service: 'preview-pay' });
    expect(routes).toContainEqual(pay);
  });

  test('adds a preview match to a route without matches, whether it has an action or splits', () => {
    const splits = [
      { weight: 100, action: { pass: 'shop' } },
      { weight: 0, action: { pass: 'pay' } },
    ];

    const getPreviewMatches = (route: UnknownRecord): unknown =>
      (openPreviewSpec([route], COOKIE_ROUTING)['routes'] as readonly UnknownRecord[]).map(({ matches }) => matches);

    const match = { conditions: [{ cookie: 'canary', value: 'always' }], action: previewAction };
    expect(getPreviewMatches({ path: '/', action: { pass: 'shop' } })).toEqual([[match]]);
    expect(getPreviewMatches({ path: '/', splits })).toEqual([[match]]);
  });

  test.each<[string, HeaderRouting, readonly UnknownRecord[], readonly UnknownRecord[], RegExp]>([
    [
      'a cookie name that the controller rejects',
      { ...COOKIE_ROUTING, name: 'my-canary' },
      [],
      [],
      /preview-route-unsupported .*`_` in cookie names/,
    ],
    [
      'a header that NGINX ignores',
      { ...HEADER_ROUTING, name: 'x_canary' },
      [],
      [],
      /preview-route-unsupported .*NGINX.*`_`/,
    ],
    [
      'a header that a match already uses',
      HEADER_ROUTING,
      [{ conditions: [{ header: 'X-Canary', value: '1' }], action: { pass: 'pay' } }],
      [],
      /preview-route-unsupported .*already .*x-canary/,
    ],
    [
      'an upstream with the preview’s name',
      HEADER_ROUTING,
      [],
      [{ name: 'shop-preview', service: 'pay', port: 80 }],
      /preview-route-unsupported .*spec\.upstreams.*shop-preview/,
    ],
  ])('rejects a preview on a VirtualServer with %s', (_name, headerRouting, matches, extraUpstreams, message) => {
    const route = { path: '/', action: { pass: 'shop' }, ...(matches.length === 0 ? {} : { matches }) };

    expect(
      getPreviewErrors({
        router: f5Router,
        ref,
        object: buildVirtualServer([route], extraUpstreams),
        cohort: headerRouting,
      }),
    ).toMatch(message);
  });
});
