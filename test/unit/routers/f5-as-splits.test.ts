import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { f5Router } from '../../../src/routers/f5/f5.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt } from '../../conformance/world.ts';
import { withSpec } from './lists.ts';
import { targetOf } from './routes.ts';
import { edit, pass, routesIn, SERVER, split, upstream, worldWith } from './virtual-servers.ts';

const target = targetOf([SERVER], { router: 'f5' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const driver = driverOf({ router: f5Router, target, written: [SERVER] }, guard);
const simple = [{ path: '/', action: pass('main') }];

describe('a rewritePath, which splits write otherwise than an action', () => {
  const proxy = (rewritePath: string) => ({ proxy: { upstream: 'main', rewritePath } });
  const errors = (routes: readonly unknown[], original?: Parameters<typeof f5Router.check>[2]) =>
    f5Router.check(driver.read(worldWith(routes)), target, original).filter(({ severity }) => severity === 'error');

  test.each(['= /pay', '=/pay', '^~ /pay', '^~/pay'])('is refused where all requests would fail: %s', (path) => {
    expect(errors([{ path, action: proxy('/v2') }])).toEqual([
      {
        rule: 'f5-rewrite-path',
        severity: 'error',
        code: 'route-unsupported',
        where: 'VirtualServer shop/checkout',
        message: expect.stringMatching(/spec\.routes\[0\].*rewritePath.*=.*500/),
        advice: expect.stringMatching(/~ \^\/pay\$.*replicas/),
      },
    ]);
  });

  test.each(['/a+b', '/pay(1)', '/pay?'])('is refused where the path is no expression of itself: %s', (path) => {
    expect(errors([{ path, action: proxy('/v2') }])).toMatchObject([{ message: expect.stringMatching(/ 500/) }]);
  });

  test('is refused where an expression matches further on in a path, unless that is allowed', () => {
    const message = expect.stringMatching(/start with \^.*500/);
    expect(errors([{ path: '~ /pay$', action: proxy('/v2') }])).toMatchObject([
      { rule: 'f5-rewrite-path', message, allow: 'rewritePath' },
    ]);
    expect(errors([{ path: '~ .*/pay$', action: proxy('/v2') }])).toEqual([]);
  });

  test('is refused for gRPC, where it has no effect yet', () => {
    const grpc = [upstream('main', 'checkout', { type: 'grpc' })];
    const found = f5Router.check(driver.read(worldWith([{ path: '/pay', action: proxy('/v2') }], grpc)), target);

    expect(found).toMatchObject([{ severity: 'error', advice: expect.stringMatching(/Remove.*rewritePath/) }]);
  });

  test('is warned of where letters of another case would fail', () => {
    const found = f5Router.check(driver.read(worldWith([{ path: '~* ^/pay$', action: proxy('/v2') }])), target);

    expect(found).toMatchObject([
      { severity: 'warning', rule: 'f5-rewrite-path', message: expect.stringMatching(/case-insensitive/) },
    ]);
  });

  test.each([
    ['/pay', '/v2'],
    ['~ ^/pay/(.*)$', '/v2/$1'],
  ])('is refused where paths would be encoded twice, unless that is allowed: %s', (path, to) => {
    expect(errors([{ path, action: proxy(to) }])).toMatchObject([
      { code: 'route-unsupported', message: expect.stringMatching(/%2520/), allow: 'rewritePath' },
    ]);
  });

  test.each([
    ['a regular expression that is replaced by one path', [{ path: '~ ^/pay$', action: proxy('/v2') }]],
    [
      'splits that are there already',
      [{ path: '= /pay', splits: [{ weight: 100, action: proxy('/v2') }, split(0, 'search')] }],
    ],
    [
      'a route with matches, which is written alike',
      [{ path: '/pay', matches: [{ conditions: [], action: proxy('/v3') }], action: proxy('/v2') }],
    ],
    [
      'the action of others',
      [{ path: '= /s', action: { proxy: { upstream: 'search', rewritePath: '/' } } }, ...simple],
    ],
    ['an action that only sets headers', [{ path: '/', action: { proxy: { upstream: 'main', requestHeaders: {} } } }]],
  ])('is no matter in %s', (_name, routes) => {
    expect(errors(routes)).toEqual([]);
  });

  test('is none where a rollout is open on such a route: it goes on, and back', () => {
    const routes = [{ path: '= /pay', action: proxy('/v2') }];
    const { world, original } = driver.start(worldWith(routes));
    const now = driver.set(world, 1000, original);

    expect(f5Router.check(driver.read(now), target, original)).toEqual([]);
    expect(driver.share(driver.set(now, 2000, original), original)).toBe(2000);
    expect(routesIn(objectAt(driver.restore(driver.back(now, original), original), SERVER))).toEqual(routes);
  });
});

describe('what the controller does otherwise for splits than for one action', () => {
  const found = (routes: readonly unknown[], changes: object = {}, spec: Readonly<Record<string, unknown>> = {}) =>
    f5Router.check(
      driver.read(
        edit(worldWith(routes, [upstream('main', 'checkout', changes), upstream('search')]), (one) =>
          withSpec(one, spec),
        ),
      ),
      target,
    );
  const split100 = [{ path: '/', splits: [split(100, 'main'), split(0, 'search')] }];

  test.each(['50m', '2G', '1025k', '0'])(
    'a body of up to %s is refused: the limit of the server holds before',
    (size) => {
      const limit = { 'client-max-body-size': size };

      expect(found(simple, limit)).toMatchObject([
        {
          severity: 'error',
          rule: 'f5-body-size',
          message: expect.stringMatching(/spec\.routes\[0\].*413/),
          advice: expect.stringContaining(`server-snippets: client_max_body_size ${size};`),
          allow: 'client-max-body-size',
        },
      ]);
      expect(found(simple, limit, { 'server-snippets': `client_max_body_size ${size};` })).toEqual([]);
      expect(found(split100, limit)).toEqual([]);
    },
  );

  test('one that the server takes too is no matter', () => {
    expect(found(simple, { 'client-max-body-size': '1m' })).toEqual([]);
    expect(found(simple, { 'client-max-body-size': 'much' })).toEqual([]);
  });

  test('a pod that is chosen by $uri is refused: all requests would go to one', () => {
    expect(found(simple, { 'lb-method': 'hash $uri consistent' })).toMatchObject([
      { severity: 'error', rule: 'f5-uri-hash', allow: 'lb-method' },
    ]);
    expect(found(simple, { 'lb-method': 'hash $request_uri consistent' })).toEqual([]);
    expect(found(split100, { 'lb-method': 'hash $uri' })).toEqual([]);
  });

  test.each([
    ['rewrite ^/old$ /new break;', 1],
    ['if ($uri = /x) { return 404; }', 1],
    ['location /pay/static { root /x; }', 1],
    ['# rewrite nothing', 0],
    ['proxy_set_header X-Location here;', 0],
  ])('snippets about the path are refused, others are not: %s', (text, count) => {
    const routes = [{ path: '/pay', 'location-snippets': text, action: pass('main') }];

    expect(found(routes).map(({ allow }) => allow)).toEqual(Array.from({ length: count }, () => 'location-snippets'));
  });

  test('a path that NGINX completes by a slash is warned of, with the route that does so always', () => {
    const bare = { path: '= /pay', action: { redirect: { url: `\${scheme}://\${host}/pay/`, code: 301 } } };
    const [warning, ...others] = found([{ path: '/pay/', action: pass('main') }]);

    expect(others).toEqual([]);
    expect(warning).toMatchObject({ severity: 'warning', advice: expect.stringContaining(bare.action.redirect.url) });
    expect(found([bare, { path: '/pay/', action: pass('main') }])).toEqual([]);
  });

  describe('regular expressions, of which the first counts: a route with splits overtakes those before it', () => {
    const ordered = (first: string, own: string) =>
      found([
        { path: first, action: pass('search') },
        { path: own, action: pass('main') },
      ]).map(lineOf);

    test('one that would take all requests of another is refused', () => {
      expect(ordered('~ ^/pay/cards/\\d+$', '~ ^/pay')).toEqual([
        expect.stringMatching(/error f5-regex-order .*spec\.routes\[0\].*spec\.routes\[1\].*requests/),
      ]);
      expect(ordered('~ ^/pay/cards', '~* ^/PAY/.*$')).toHaveLength(1);
    });

    test('one that might take some is warned of', () => {
      expect(ordered('~ \\.png$', '~ ^/pay')).toEqual([expect.stringMatching(/warning f5-regex-order .*match/)]);
      expect(ordered('~ ^/pay/(a|b)$', '~ ^/pay/(c|d)$')).toEqual([expect.stringMatching(/^warning f5-regex-order /)]);
    });

    test.each([
      ['that begin otherwise', '~ ^/search', '~ ^/pay'],
      ['beside a path that is none', '^~ /pay/cards', '~ ^/pay'],
      ['beside an exact path', '~ ^/pay', '= /pay'],
    ])('those %s are left alone', (_name, first, own) => {
      expect(ordered(first, own)).toEqual([]);
    });

    test('one that has splits already stands before all others as it is', () => {
      const first = { path: '~ ^/pay/cards', splits: [split(50, 'search'), { weight: 50, action: { return: {} } }] };

      expect(found([first, { path: '~ ^/pay', action: pass('main') }])).toEqual([]);
    });
  });
});

describe('a path that splits write without its quotes', () => {
  const errors = (path: string) =>
    f5Router
      .check(driver.read(worldWith([{ path, action: pass('main') }])), target)
      .filter(({ severity }) => severity === 'error');

  test.each(['~ ^/pay/[0-9]{3}$', '~* ^/a b$', '~ ^/a;b$', "~ ^/a'b$"])('is refused: %s', (path) => {
    expect(errors(path)).toMatchObject([{ rule: 'f5-unquoted-regex' }]);
  });

  test.each(['/pay', '~ ^/pay/[0-9]+$', '~* ^/a$', '= /pay'])(
    'is fine where it has nothing to be quoted: %s',
    (path) => {
      expect(errors(path)).toEqual([]);
    },
  );
});
