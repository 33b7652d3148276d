import { describe, expect, test } from 'vitest';
import type { PodProbe } from '../../../../../src/base/kube/pod-probes.ts';
import { createAccessLogReader } from '../../../../../src/core/analysis/logs/access-log.ts';
import { collapsePath } from '../../../../../src/core/analysis/logs/request-routes.ts';

const TIME = '[09/Jan/2027:14:00:00 +0000]';
const REQUEST = '"GET /pay?token=abc HTTP/1.1" 500';
const json = JSON.stringify;

const readUsers = (texts: readonly string[], probes: readonly PodProbe[] = []) =>
  createAccessLogReader()(
    texts.map((text, index) => ({ at: 10_000 + index * 1_000, text })),
    { probes, readySince: 0 },
  ).users;

const formatCombined = (path: string, status: number, userAgent = 'Mozilla/5.0'): string =>
  `10.0.0.1 - - ${TIME} "GET ${path} HTTP/1.1" ${status} 12 "-" "${userAgent}"`;

describe('a line that ends a request', () => {
  test.each<[string, string, number | null]>([
    ['the common format', `10.0.0.1 - frank ${TIME} ${REQUEST} 12`, null],
    ["Apache's vhost_combined", `shop.test:80 10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "curl/8"`, null],
    ['an X-Forwarded-For list', `203.0.113.7, 2001:db8::1, 10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a"`, null],
    ['a quoted X-Forwarded-For list', `"203.0.113.7, 10.0.0.1" - - ${TIME} ${REQUEST} 12 "-" "a"`, null],
    ['gunicorn on a socket', ` - - ${TIME} ${REQUEST} 12 "-" "a"`, null],
    ["nginx's image", `10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a" "203.0.113.7"`, null],
    ['a trailing number without a unit', `10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a" 0.250`, null],
    ['a duration in the user agent', `10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a rt=9.000 9ms b"`, null],
    ['nginx with rt=', `10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a" rt=0.250 uct="0.001"`, 0.25],
    ['a trailing duration with a unit', `10.0.0.1 - - ${TIME} ${REQUEST} 12 "-" "a" (250000 µs)`, 0.25],
    ['Puma', `10.0.0.1 - - ${TIME} ${REQUEST} - 0.2500`, 0.25],
    ['Werkzeug', '10.0.0.1 - - [09/Jan/2027 14:00:00] "\x1b[35m\x1b[1mGET /pay HTTP/1.1\x1b[0m" 500 -', null],
    ['Werkzeug behind a logger', `2027-01-09 14:00:00,1 INFO werkzeug: 10.0.0.1 - - ${TIME} ${REQUEST} -`, null],
    ['Django', `[09/Jan/2027 14:00:00] ${REQUEST} 145`, null],
    ['uvicorn', `INFO:     10.0.0.1:51234 - ${REQUEST} Internal Server Error`, null],
    ['php-fpm', '10.0.0.1 -  09/Jan/2027:14:00:00 +0000 "GET /pay" 500', null],
    ["php-fpm's example", '::1 -  09/Jan/2027:14:00:00 +0000 "GET /pay?a" 500 /a.php 250.000 2048 9.50%', 0.25],
    ["morgan's dev", '\x1b[0mGET /pay \x1b[31m500\x1b[0m 250.000 ms - 12\x1b[0m', 0.25],
    ["morgan's tiny", 'GET /pay?a=b 500 12 - 250.000 ms', 0.25],
    ["morgan's short", '::1 - GET /pay HTTP/1.1 500 - - 250.000 ms', 0.25],
    ['morgan through winston', json({ level: 'info', message: `::1 - - ${TIME} ${REQUEST} 12\n` }), null],
    ['Gin', '[GIN] 2027/01/09 - 14:00:00 | 500 |    1m0.25s |  10.0.0.1 | GET      "/pay?a=b"', 60.25],
    ['chi', '2027/01/09 14:00:00 [a/b-1] "GET http://shop/pay HTTP/1.1" from 10.0.0.1:5 - 500 12B in 250ms', 0.25],
    ['Envoy', `[2027-01-09T14:00:00.000Z] ${REQUEST} - 0 12 250 249 "-" "a" "id" "shop" "10.0.0.2:80"`, 0.25],
    [
      'lograge',
      'I, [2027-01-09T14:00:00 #1]  INFO -- : [a1] method=GET path=/pay controller=A action=b status=500 duration=250.0',
      0.25,
    ],
    [
      "lograge's JSON",
      json({ method: 'GET', path: '/pay', controller: 'A', action: 'b', status: 500, duration: 250 }),
      0.25,
    ],
    ["slog's text", 'time=2027-01-09T14:00:00Z level=INFO msg="a b" method=GET path=/pay status=500 took=250ms', 0.25],
    ['pino-http', json({ req: { method: 'GET', url: '/pay?a' }, res: { statusCode: 500 }, responseTime: 250 }), 0.25],
    [
      'express-winston',
      json({ meta: { req: { method: 'GET', url: '/pay' }, res: { statusCode: 500 }, responseTime: 250 } }),
      0.25,
    ],
    [
      'Caddy',
      json({ logger: 'http.log.access.log0', request: { method: 'GET', uri: '/pay' }, duration: 0.25, status: 500 }),
      0.25,
    ],
    [
      "nginx's JSON",
      json({ remote_addr: '', request: 'GET /pay HTTP/1.1', status: '500', request_time: '0.250' }),
      0.25,
    ],
    [
      'ECS',
      json({
        http: { request: { method: 'get' }, response: { status_code: 500 } },
        url: { path: '/pay' },
        'event.duration': 25e7,
      }),
      0.25,
    ],
    [
      "Google's httpRequest",
      json({ httpRequest: { requestMethod: 'GET', requestUrl: 'https://a/pay', status: 500, latency: '0.25s' } }),
      0.25,
    ],
    [
      'gin-contrib/zap',
      json({ status: 500, method: 'GET', path: '/pay', query: '', ip: '', 'user-agent': 'a', latency: 0.25 }),
      0.25,
    ],
    [
      'slog-gin',
      json({ msg: '', request: { method: 'GET', path: '/pay', route: '' }, response: { latency: 25e7, status: 500 } }),
      0.25,
    ],
    ['Echo', json({ method: 'GET', uri: '/pay', status: 500, latency: 25e7, latency_human: '250ms' }), 0.25],
    [
      "Envoy's JSON",
      json({ method: 'GET', path: '/pay', response_code: 500, response_flags: '-', duration: 250 }),
      0.25,
    ],
    ['JSON with a unit in a key', json({ method: 'GET', path: '/pay', status_code: 500, duration_ms: 250 }), 0.25],
    [
      'JSON with a timestamp before the duration',
      json({ timeInMillis: 1.8e12, method: 'GET', path: '/pay', status: 500, duration_ms: 250 }),
      0.25,
    ],
    ['JSON without a unit', json({ method: 'GET', path: '/pay', status: 500, duration: 250, time_ms: 1e12 }), null],
  ])('is read from %s', (_, line, seconds) => {
    expect(readUsers([line])).toMatchObject([
      { status: 500, path: '/pay', seconds: seconds && expect.closeTo(seconds) },
    ]);
  });

  test.each([
    json({ req: { method: 'GET', url: '/pay' }, res: { statusCode: null }, responseTime: 9, msg: 'request aborted' }),
    '[2027-01-09T14:00:00.000Z] "GET /pay HTTP/1.1" 0 DC 0 0 9000 - "-" "a" "id" "shop" "10.0.0.2:80"',
  ])('has the status 499 if the client gave up: %s', (line) => {
    expect(readUsers([line])).toMatchObject([{ status: 499 }]);
  });
});

test.each([
  ['urllib3', `DEBUG:urllib3.connectionpool:https://api.test:443 ${REQUEST} 12`],
  ['httpx', 'INFO:httpx:HTTP Request: GET https://api.test/pay "HTTP/1.1 500 Internal Server Error"'],
  ['a client with a whole URL', json({ method: 'GET', url: 'https://api.test/pay', status: 500 })],
  ["a client's logger", json({ logger: 'http-client', method: 'GET', path: '/pay', status: 500 })],
  [
    "a client's logger with the user's address",
    json({ logger: 'http.client', method: 'GET', path: '/', status: 503, ip: '10.0.0.7' }),
  ],
  ["a client's message", 'level=info msg="outgoing request" method=GET path=/pay status=500'],
  ['a job', json({ msg: 'job done', path: '/data/a.csv', status: 500 })],
  ["nginx's error log", '2027/01/09 14:00:00 [error] 7#7: upstream timed out, request: "GET /pay HTTP/1.1", host: "a"'],
  ['an app that quotes a user', `WARN unknown browser name: 10.0.0.1 - - ${TIME} ${REQUEST} 12`],
  ['an app that quotes JSON', `WARN bad body was ${json({ method: 'GET', path: '/pay', status: 500 })}`],
])('a line from %s is no request', (_, line) => {
  expect(readUsers([line])).toEqual([]);
});

test.each([{ msg: 'failed to fetch user' }, { name: 'client-portal' }, { type: 'ClientError' }])(
  'a line that names its client is a request, despite %o',
  (words) => {
    const line = json({ ...words, method: 'GET', path: '/pay', status: 500, ip: '10.0.0.7' });
    expect(readUsers([line])).toMatchObject([{ status: 500 }]);
  },
);

test.each([
  formatCombined('/a\\" 500 1 \\"', 200),
  formatCombined('/a"500', 200),
  formatCombined('/', 200, `x\\" 10.0.0.1 - - ${TIME} \\"GET / HTTP/1.1\\" 500 1`),
  formatCombined('/', 200, 'x method=GET path=/ status=500 y'),
  formatCombined('/a b', 400, 'x method=GET path=/ status=500 y'),
  `10.0.0.1 - x ${TIME} ${REQUEST} 1 ${TIME} "GET / HTTP/1.1" 401 12`,
  `10.0.0.1 - - [09/Jan/2027 14:00:00] ${REQUEST} 1 "x" 400 -`,
  '10.0.0.1 -  09/Jan/2027:14:00:00 +0000 "GET /a" 500 " 404',
  'method=GET path=/ ua=x status=500 status=200',
  json({ req: { method: 'GET', url: '/', headers: { status: '500' }, query: { status: 500 } }, status: 200 }),
  json({ msg: 'search', query: { method: 'GET', path: '/', status: 500 } }),
])("a request's own text forges no failure: %s", (line) => {
  expect(readUsers([line]).filter(({ status }) => status >= 499)).toEqual([]);
});

test('long hostile lines are read in linear time', () => {
  const starts = ['', `10.0.0.1 - - ${TIME} ${REQUEST} `, 'method=', '[GIN] ', 'GET / 200 ', '{"msg":"', '{"a":'];
  const parts = ['"', '\\"', ' ', '1', '[', 'a=', ' "GET ', '/a', '| 200 ', '\x1b[', ' 1.', '{"req":'];
  const lines = starts.flatMap((start) => parts.map((part) => start + part.repeat(60_000 / part.length)));
  const before = process.cpuUsage();

  readUsers(lines);

  expect(process.cpuUsage(before).user / 1e6).toBeLessThan(2);
});

describe('a request counts once', () => {
  test('if Fastify logs its start, its error and its end', () => {
    const req = { method: 'GET', url: '/pay' };
    const lines = [
      { reqId: 'req-1', req },
      { reqId: 'req-2', req: { method: 'GET', url: '/hangs' } },
      { reqId: 'req-1', req, res: { statusCode: 500 }, err: {} },
      { reqId: 'req-1', res: { statusCode: 500 }, responseTime: 250 },
    ];

    expect(readUsers(lines.map((line) => json(line)))).toMatchObject([{ path: '/pay', status: 500, seconds: 0.25 }]);
  });

  test('if nginx and php-fpm share a log, and a status that only nginx logs is kept', () => {
    const fpm = '127.0.0.1 -  09/Jan/2027:14:00:00 +0000 "GET /index.php" 200';

    expect(readUsers([fpm, formatCombined('/a', 200), formatCombined('/b', 502)])).toMatchObject([
      { path: '/a' },
      { path: '/b', status: 502 },
    ]);
  });
});

describe('probes, scrapes and smoke tests', () => {
  const ROOT_PROBE = { container: 'app', path: '/', intervalMs: 10_000, isStartup: false };

  test('are left out by their user agent, and users of the same path are kept', () => {
    const agents = ['kube-probe/1.36', 'Prometheus/3.5.0', 'canary-rollout/1a2b', 'Mozilla/5.0'];
    const lines = [...agents.map((agent) => formatCombined('/', 200, agent)), formatCombined('/metrics', 200)];

    expect(readUsers(lines, [ROOT_PROBE])).toMatchObject([{ userAgent: 'Mozilla/5.0', path: '/' }]);
  });

  test('are left out at their own rate if the log has no user agents, and no failure is', () => {
    const repeat = (status: number): string[] => Array(100).fill(`::1 - - ${TIME} "GET / HTTP/1.1" ${status} 1`);

    expect(readUsers(repeat(200), [ROOT_PROBE])).toHaveLength(89);
    expect(readUsers(repeat(500), [ROOT_PROBE])).toHaveLength(100);
  });
});

test.each([
  ['/api/v2/orders/4711/items', '/api/v2/orders/*'],
  ['/users/ada@example.com/', '/users/*'],
  ['/reset/QmFzZTYtoKenXyZ', '/reset/*'],
  ['/cart/lineItems.php', '/cart/lineItems.php'],
  ['/', '/'],
])('the path %s has the route %s', (path, route) => {
  expect(collapsePath(path)).toBe(route);
});
