import { describe, expect, test } from 'vitest';
import { f5Router } from '../../../../src/adapters/routers/f5/f5.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import {
  buildF5Split,
  buildF5Upstream,
  buildPassAction,
  buildVirtualServerSnapshot,
  editVirtualServer,
  getF5Routes,
  VIRTUAL_SERVER_REF,
} from './virtual-servers.ts';
import { withSpecFields } from './weighted-backends.ts';

const target = buildRouterTarget([VIRTUAL_SERVER_REF], { router: 'f5' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = createRouterDriver({ router: f5Router, target, written: [VIRTUAL_SERVER_REF] }, guard);
const singleActionRoutes = [{ path: '/', action: buildPassAction('main') }];

describe('rewritePath, which F5 NGINX renders differently for splits than for an action', () => {
  const buildRewriteAction = (rewritePath: string) => ({ proxy: { upstream: 'main', rewritePath } });
  const listErrors = (routes: readonly unknown[], original?: Parameters<typeof f5Router.check>[2]) =>
    f5Router
      .check(driver.read(buildVirtualServerSnapshot(routes)), target, original)
      .filter(({ severity }) => severity === 'error');

  test.each(['= /pay', '=/pay', '^~ /pay', '^~/pay'])(
    'rejects rewritePath on a path with a modifier, where all requests would fail: %s',
    (path) => {
      expect(listErrors([{ path, action: buildRewriteAction('/v2') }])).toEqual([
        {
          rule: 'f5-rewrite-path',
          severity: 'error',
          code: 'route-unsupported',
          where: 'VirtualServer shop/checkout',
          message: expect.stringMatching(/spec\.routes\[0\].*rewritePath.*=.*500/),
          advice: expect.stringMatching(/~ \^\/pay\$.*replicas/),
        },
      ]);
    },
  );

  test.each(['/a+b', '/pay(1)', '/pay?'])(
    'rejects rewritePath on a prefix path that contains regex characters: %s',
    (path) => {
      expect(listErrors([{ path, action: buildRewriteAction('/v2') }])).toMatchObject([
        { message: expect.stringMatching(/ 500/) },
      ]);
    },
  );

  test('rejects rewritePath on an unanchored regex path, and offers `allow`', () => {
    const message = expect.stringMatching(/start with \^.*500/);
    expect(listErrors([{ path: '~ /pay$', action: buildRewriteAction('/v2') }])).toMatchObject([
      { rule: 'f5-rewrite-path', message, allow: 'rewritePath' },
    ]);
    expect(listErrors([{ path: '~ .*/pay$', action: buildRewriteAction('/v2') }])).toEqual([]);
  });

  test('rejects rewritePath on a gRPC upstream, and suggests removing it', () => {
    const grpc = [buildF5Upstream('main', 'checkout', { type: 'grpc' })];
    const findings = f5Router.check(
      driver.read(buildVirtualServerSnapshot([{ path: '/pay', action: buildRewriteAction('/v2') }], grpc)),
      target,
    );

    expect(findings).toMatchObject([{ severity: 'error', advice: expect.stringMatching(/Remove.*rewritePath/) }]);
  });

  test('warns about rewritePath on a case-insensitive regex path', () => {
    const findings = f5Router.check(
      driver.read(buildVirtualServerSnapshot([{ path: '~* ^/pay$', action: buildRewriteAction('/v2') }])),
      target,
    );

    expect(findings).toMatchObject([
      { severity: 'warning', rule: 'f5-rewrite-path', message: expect.stringMatching(/case-insensitive/) },
    ]);
  });

  test.each([
    ['/pay', '/v2'],
    ['~ ^/pay/(.*)$', '/v2/$1'],
  ])('rejects a rewritePath that would URL-encode paths twice, and offers `allow`: %s', (path, rewritePath) => {
    expect(listErrors([{ path, action: buildRewriteAction(rewritePath) }])).toMatchObject([
      { code: 'route-unsupported', message: expect.stringMatching(/%2520/), allow: 'rewritePath' },
    ]);
  });

  test.each([
    ['a regular expression that is replaced by one path', [{ path: '~ ^/pay$', action: buildRewriteAction('/v2') }]],
    [
      'splits that are there already',
      [{ path: '= /pay', splits: [{ weight: 100, action: buildRewriteAction('/v2') }, buildF5Split(0, 'search')] }],
    ],
    [
      'a route with matches, which already uses internal locations',
      [
        {
          path: '/pay',
          matches: [{ conditions: [], action: buildRewriteAction('/v3') }],
          action: buildRewriteAction('/v2'),
        },
      ],
    ],
    [
      'another Service’s action',
      [{ path: '= /s', action: { proxy: { upstream: 'search', rewritePath: '/' } } }, ...singleActionRoutes],
    ],
    ['an action that only sets headers', [{ path: '/', action: { proxy: { upstream: 'main', requestHeaders: {} } } }]],
  ])('reports no rewritePath error for %s', (_name, routes) => {
    expect(listErrors(routes)).toEqual([]);
  });

  test('continues and rolls back a started rollout on a route with an unsupported rewritePath', () => {
    const routes = [{ path: '= /pay', action: buildRewriteAction('/v2') }];
    const { world, original } = driver.start(buildVirtualServerSnapshot(routes));
    const shifted = driver.set(world, 1000, original);

    expect(f5Router.check(driver.read(shifted), target, original)).toEqual([]);
    expect(driver.share(driver.set(shifted, 2000, original), original)).toBe(2000);
    expect(
      getF5Routes(getSnapshotObject(driver.restore(driver.back(shifted, original), original), VIRTUAL_SERVER_REF)),
    ).toEqual(routes);
  });
});

describe('other settings that F5 NGINX treats differently for splits than for an action', () => {
  const runCheck = (routes: readonly unknown[], changes: object = {}, spec: Readonly<Record<string, unknown>> = {}) =>
    f5Router.check(
      driver.read(
        editVirtualServer(
          buildVirtualServerSnapshot(routes, [buildF5Upstream('main', 'checkout', changes), buildF5Upstream('search')]),
          (server) => withSpecFields(server, spec),
        ),
      ),
      target,
    );
  const alreadySplitRoutes = [{ path: '/', splits: [buildF5Split(100, 'main'), buildF5Split(0, 'search')] }];

  test.each(['50m', '2G', '1025k', '0'])(
    "rejects client-max-body-size %s, because with splits the server's lower limit applies first",
    (size) => {
      const limit = { 'client-max-body-size': size };

      expect(runCheck(singleActionRoutes, limit)).toMatchObject([
        {
          severity: 'error',
          rule: 'f5-body-size',
          message: expect.stringMatching(/spec\.routes\[0\].*413/),
          advice: expect.stringContaining(`server-snippets: client_max_body_size ${size};`),
          allow: 'client-max-body-size',
        },
      ]);
      expect(runCheck(singleActionRoutes, limit, { 'server-snippets': `client_max_body_size ${size};` })).toEqual([]);
      expect(runCheck(alreadySplitRoutes, limit)).toEqual([]);
    },
  );

  test("accepts a client-max-body-size that is within the server's default or cannot be parsed", () => {
    expect(runCheck(singleActionRoutes, { 'client-max-body-size': '1m' })).toEqual([]);
    expect(runCheck(singleActionRoutes, { 'client-max-body-size': 'much' })).toEqual([]);
  });

  test('rejects `lb-method: hash $uri`, because splits would send all requests to one pod', () => {
    expect(runCheck(singleActionRoutes, { 'lb-method': 'hash $uri consistent' })).toMatchObject([
      { severity: 'error', rule: 'f5-uri-hash', allow: 'lb-method' },
    ]);
    expect(runCheck(singleActionRoutes, { 'lb-method': 'hash $request_uri consistent' })).toEqual([]);
    expect(runCheck(alreadySplitRoutes, { 'lb-method': 'hash $uri' })).toEqual([]);
  });

  test.each([
    ['rewrite ^/old$ /new break;', 1],
    ['if ($uri = /x) { return 404; }', 1],
    ['location /pay/static { root /x; }', 1],
    ['# rewrite nothing', 0],
    ['proxy_set_header X-Location here;', 0],
  ])('rejects only location-snippets that depend on the request path: %s', (text, count) => {
    const routes = [{ path: '/pay', 'location-snippets': text, action: buildPassAction('main') }];

    expect(runCheck(routes)).toMatchObject(
      Array.from({ length: count }, () => ({ rule: 'f5-location-snippets', allow: 'location-snippets' })),
    );
  });

  test('reports a path with a trailing slash unless a route redirects the path without it', () => {
    const redirectRoute = { path: '= /pay', action: { redirect: { url: `\${scheme}://\${host}/pay/`, code: 301 } } };
    const [note, ...others] = runCheck([{ path: '/pay/', action: buildPassAction('main') }]);

    expect(others).toEqual([]);
    expect(note).toMatchObject({
      rule: 'f5-trailing-slash',
      severity: 'note',
      snippet: { text: expect.stringContaining(redirectRoute.action.redirect.url) },
    });
    expect(runCheck([redirectRoute, { path: '/pay/', action: buildPassAction('main') }])).toEqual([]);
  });

  describe('the order of regex routes, where a route with splits moves ahead of earlier ones', () => {
    const checkPathOrder = (first: string, stablePath: string) =>
      runCheck([
        { path: first, action: buildPassAction('search') },
        { path: stablePath, action: buildPassAction('main') },
      ]).map(formatRouteFindingLine);

    test('rejects a regex route that would take all requests of an earlier regex route', () => {
      expect(checkPathOrder('~ ^/pay/cards/\\d+$', '~ ^/pay')).toEqual([
        expect.stringMatching(/error f5-regex-order .*spec\.routes\[0\].*spec\.routes\[1\].*requests/),
      ]);
      expect(checkPathOrder('~ ^/pay/cards', '~* ^/PAY/.*$')).toHaveLength(1);
    });

    test('warns about a regex route that may take some requests of an earlier regex route', () => {
      expect(checkPathOrder('~ \\.png$', '~ ^/pay')).toEqual([expect.stringMatching(/warning f5-regex-order .*match/)]);
      expect(checkPathOrder('~ ^/pay/(a|b)$', '~ ^/pay/(c|d)$')).toEqual([
        expect.stringMatching(/^warning f5-regex-order /),
      ]);
    });

    test.each([
      ['with different prefixes', '~ ^/search', '~ ^/pay'],
      ['next to a prefix path', '^~ /pay/cards', '~ ^/pay'],
      ['next to an exact path', '~ ^/pay', '= /pay'],
    ])('accepts regex routes that cannot conflict, such as those %s', (_name, first, stablePath) => {
      expect(checkPathOrder(first, stablePath)).toEqual([]);
    });

    test('accepts an earlier regex route that already has splits, because it keeps its priority', () => {
      const first = {
        path: '~ ^/pay/cards',
        splits: [buildF5Split(50, 'search'), { weight: 50, action: { return: {} } }],
      };

      expect(runCheck([first, { path: '~ ^/pay', action: buildPassAction('main') }])).toEqual([]);
    });
  });
});

describe('regex paths that F5 NGINX renders without quotes for splits', () => {
  const listErrors = (path: string) =>
    f5Router
      .check(driver.read(buildVirtualServerSnapshot([{ path, action: buildPassAction('main') }])), target)
      .filter(({ severity }) => severity === 'error');

  test.each(['~ ^/pay/[0-9]{3}$', '~* ^/a b$', '~ ^/a;b$', "~ ^/a'b$"])(
    'rejects a regex path that needs quotes in the NGINX config: %s',
    (path) => {
      expect(listErrors(path)).toMatchObject([{ rule: 'f5-unquoted-regex' }]);
    },
  );

  test.each(['/pay', '~ ^/pay/[0-9]+$', '~* ^/a$', '= /pay'])(
    'accepts a path that does not need quotes in the NGINX config: %s',
    (path) => {
      expect(listErrors(path)).toEqual([]);
    },
  );
});
