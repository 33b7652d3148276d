import type { Placed } from '../../../conformance/world.ts';
import { HOST, type ProxyCase } from './case.ts';
import { renderF5 } from './f5.ts';

const refOf = (kind: string, name: string): Placed['ref'] => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespace: 'shop',
  name,
});

const placed = (kind: string, name: string, spec: object): Placed => {
  const ref = refOf(kind, name);
  const metadata = { name, namespace: 'shop', uid: `uid-${kind}`, generation: 1, resourceVersion: '1' };
  const status = { state: 'Valid', reason: 'AddedOrUpdated' };
  return { ref, object: { apiVersion: ref.apiVersion, kind, metadata, spec, status } };
};

const upstream = (service: string, changes: object = {}) => ({ name: service, service, port: 80, ...changes });
const SEARCH = upstream('search');
const ELSE = { path: '/', action: { pass: 'search' } };

/** A VirtualServer with one route to stable, and everything else elsewhere. */
const server = (route: object, changes: object = {}): readonly Placed[] => [
  placed('VirtualServer', 'checkout', {
    host: HOST,
    upstreams: [SEARCH, upstream('checkout', changes)],
    routes: [route, ELSE],
  }),
];

type Setting = Pick<ProxyCase, 'name' | 'objects' | 'questions'> & Partial<ProxyCase>;

const one = ({ name, ...rest }: Setting): ProxyCase => ({
  program: 'nginx',
  router: 'f5',
  route: refOf('VirtualServer', 'checkout'),
  render: renderF5,
  ...rest,
  name: `f5: ${name}`,
});

const HEADERS = {
  requestHeaders: { set: [{ name: 'X-Team', value: 'shop' }] },
  responseHeaders: { hide: ['x-powered-by'], add: [{ name: 'X-Frame-Options', value: 'DENY', always: true }] },
};
const proxied = (rewritePath?: string) => ({
  proxy: { upstream: 'checkout', ...HEADERS, ...(rewritePath !== undefined && { rewritePath }) },
});
const PASS = { pass: 'checkout' };

const MATCHES = [{ conditions: [{ header: 'x-shop', value: 'one' }], action: { pass: 'search' } }];

export const F5_CASES: readonly ProxyCase[] = [
  one({
    name: 'a VirtualServer',
    objects: server({ path: '/pay', action: proxied() }, { keepalive: 16, 'connect-timeout': '2s' }),
    questions: [{ path: '/pay/a%20b?c=d%2Fe' }, { path: '/search' }, { path: '/pay', bytes: 900_000 }],
    path: '/pay',
    isShort: true,
  }),
  one({
    name: 'a VirtualServerRoute, with a rule for a header',
    route: refOf('VirtualServerRoute', 'checkout'),
    objects: [
      placed('VirtualServer', 'shop', { host: HOST, routes: [{ path: '/shop', route: 'checkout' }] }),
      placed('VirtualServerRoute', 'checkout', {
        host: HOST,
        upstreams: [SEARCH, upstream('checkout')],
        subroutes: [{ path: '/shop/pay', matches: MATCHES, action: PASS }],
      }),
    ],
    questions: [{ path: '/shop/pay/a%20b' }, { path: '/shop/pay', headers: { 'x-shop': 'one' } }],
    path: '/shop/pay',
  }),
  one({
    name: 'a rewritePath for a prefix',
    objects: server({ path: '/pay', action: proxied('/v2') }),
    questions: [{ path: '/pay/a?b=c' }, { path: '/pay/a%20b' }],
  }),
  one({
    name: 'a rewritePath for an exact path',
    objects: server({ path: '= /pay', action: proxied('/v2') }),
    questions: [{ path: '/pay' }],
  }),
  one({
    name: 'a fixed rewritePath for a regular expression',
    objects: server({ path: '~ ^/pay/[a-z]+$', action: proxied('/v2/pay') }),
    questions: [{ path: '/pay/now?b=c' }],
  }),
  one({
    name: 'lb-method ip_hash',
    objects: server({ path: '/pay', action: PASS }, { 'lb-method': 'ip_hash' }),
    questions: [{ path: '/pay' }, { path: '/pay/now' }],
    keepsPod: true,
  }),
];

/** What is another thing for nginx as soon as the route is only a way to others. */
export const F5_ROUTE_CASES: readonly ProxyCase[] = [
  one({
    name: 'bodies of more than 1 MB',
    objects: server({ path: '/pay', action: PASS }, { 'client-max-body-size': '8m' }),
    questions: [{ path: '/pay', bytes: 3_000_000 }],
  }),
  one({
    name: 'a regular expression with braces',
    objects: server({ path: '~ ^/pay/[0-9]{3}$', action: PASS }),
    questions: [{ path: '/pay/123' }],
  }),
  one({
    name: 'a route that ends in /',
    told: /NGINX no longer redirects/,
    objects: server({ path: '/pay/', action: PASS }),
    questions: [{ path: '/pay' }, { path: '/pay/now' }],
  }),
  one({
    name: 'lb-method hash $uri',
    objects: server({ path: '/pay', action: PASS }, { 'lb-method': 'hash $uri consistent' }),
    questions: Array.from({ length: 16 }, (_, index) => ({ path: `/pay/${index}` })),
    keepsPod: true,
  }),
  one({
    name: 'location-snippets that rewrite',
    objects: server({ path: '/pay', action: PASS, 'location-snippets': 'rewrite ^/pay/(.*)$ /v2/$1 break;' }),
    questions: [{ path: '/pay/now' }],
  }),
];
