import type { SnapshotEntry } from '../../../conformance/world.ts';
import { PROXY_HOST, type ProxyCase } from './case.ts';
import { renderF5NginxConfig } from './f5.ts';

const buildF5Ref = (kind: string, name: string): SnapshotEntry['ref'] => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespace: 'shop',
  name,
});

const buildF5Entry = (kind: string, name: string, spec: object): SnapshotEntry => {
  const ref = buildF5Ref(kind, name);
  const metadata = { name, namespace: 'shop', uid: `uid-${kind}`, generation: 1, resourceVersion: '1' };
  const status = { state: 'Valid', reason: 'AddedOrUpdated' };
  return { ref, object: { apiVersion: ref.apiVersion, kind, metadata, spec, status } };
};

const buildUpstreamSpec = (service: string, changes: object = {}) => ({ name: service, service, port: 80, ...changes });
const SEARCH_UPSTREAM = buildUpstreamSpec('search');
const FALLBACK_ROUTE = { path: '/', action: { pass: 'search' } };

/** Builds a VirtualServer with one route to stable. All other paths go to the `search` Service. */
const buildVirtualServerEntries = (route: object, changes: object = {}): readonly SnapshotEntry[] => [
  buildF5Entry('VirtualServer', 'checkout', {
    host: PROXY_HOST,
    upstreams: [SEARCH_UPSTREAM, buildUpstreamSpec('checkout', changes)],
    routes: [route, FALLBACK_ROUTE],
  }),
];

type F5CaseOptions = Pick<ProxyCase, 'name' | 'objects' | 'probes'> & Partial<ProxyCase>;

const buildF5Case = ({ name, ...rest }: F5CaseOptions): ProxyCase => ({
  program: 'nginx',
  router: 'f5',
  route: buildF5Ref('VirtualServer', 'checkout'),
  render: renderF5NginxConfig,
  ...rest,
  name: `f5: ${name}`,
});

const HEADER_POLICIES = {
  requestHeaders: { set: [{ name: 'X-Team', value: 'shop' }] },
  responseHeaders: { hide: ['x-powered-by'], add: [{ name: 'X-Frame-Options', value: 'DENY', always: true }] },
};
const buildProxyAction = (rewritePath?: string) => ({
  proxy: { upstream: 'checkout', ...HEADER_POLICIES, ...(rewritePath !== undefined && { rewritePath }) },
});
const PASS_ACTION = { pass: 'checkout' };

const HEADER_MATCHES = [{ conditions: [{ header: 'x-shop', value: 'one' }], action: { pass: 'search' } }];

export const F5_PROXY_CASES: readonly ProxyCase[] = [
  buildF5Case({
    name: 'a VirtualServer',
    objects: buildVirtualServerEntries(
      { path: '/pay', action: buildProxyAction() },
      { keepalive: 16, 'connect-timeout': '2s' },
    ),
    probes: [{ path: '/pay/a%20b?c=d%2Fe' }, { path: '/search' }, { path: '/pay', bytes: 900_000 }],
    path: '/pay',
    isShort: true,
  }),
  buildF5Case({
    name: 'a VirtualServerRoute, with a rule for a header',
    route: buildF5Ref('VirtualServerRoute', 'checkout'),
    objects: [
      buildF5Entry('VirtualServer', 'shop', { host: PROXY_HOST, routes: [{ path: '/shop', route: 'checkout' }] }),
      buildF5Entry('VirtualServerRoute', 'checkout', {
        host: PROXY_HOST,
        upstreams: [SEARCH_UPSTREAM, buildUpstreamSpec('checkout')],
        subroutes: [{ path: '/shop/pay', matches: HEADER_MATCHES, action: PASS_ACTION }],
      }),
    ],
    probes: [{ path: '/shop/pay/a%20b' }, { path: '/shop/pay', headers: { 'x-shop': 'one' } }],
    path: '/shop/pay',
  }),
  buildF5Case({
    name: 'a rewritePath for a prefix',
    objects: buildVirtualServerEntries({ path: '/pay', action: buildProxyAction('/v2') }),
    probes: [{ path: '/pay/a?b=c' }, { path: '/pay/a%20b' }],
  }),
  buildF5Case({
    name: 'a rewritePath for an exact path',
    objects: buildVirtualServerEntries({ path: '= /pay', action: buildProxyAction('/v2') }),
    probes: [{ path: '/pay' }],
  }),
  buildF5Case({
    name: 'a fixed rewritePath for a regular expression',
    objects: buildVirtualServerEntries({ path: '~ ^/pay/[a-z]+$', action: buildProxyAction('/v2/pay') }),
    probes: [{ path: '/pay/now?b=c' }],
  }),
  buildF5Case({
    name: 'lb-method ip_hash',
    objects: buildVirtualServerEntries({ path: '/pay', action: PASS_ACTION }, { 'lb-method': 'ip_hash' }),
    probes: [{ path: '/pay' }, { path: '/pay/now' }],
    keepsPod: true,
  }),
];

/**
 * Settings that nginx treats differently once the route has splits, because its location then only redirects to
 * internal locations.
 */
export const F5_SPLIT_SENSITIVE_CASES: readonly ProxyCase[] = [
  buildF5Case({
    name: 'bodies of more than 1 MB',
    objects: buildVirtualServerEntries({ path: '/pay', action: PASS_ACTION }, { 'client-max-body-size': '8m' }),
    probes: [{ path: '/pay', bytes: 3_000_000 }],
  }),
  buildF5Case({
    name: 'a regular expression with braces',
    objects: buildVirtualServerEntries({ path: '~ ^/pay/[0-9]{3}$', action: PASS_ACTION }),
    probes: [{ path: '/pay/123' }],
  }),
  buildF5Case({
    name: 'a route that ends in /',
    expectedWarning: /NGINX no longer redirects/,
    objects: buildVirtualServerEntries({ path: '/pay/', action: PASS_ACTION }),
    probes: [{ path: '/pay' }, { path: '/pay/now' }],
  }),
  buildF5Case({
    name: 'lb-method hash $uri',
    objects: buildVirtualServerEntries({ path: '/pay', action: PASS_ACTION }, { 'lb-method': 'hash $uri consistent' }),
    probes: Array.from({ length: 16 }, (_, index) => ({ path: `/pay/${index}` })),
    keepsPod: true,
  }),
  buildF5Case({
    name: 'location-snippets that rewrite',
    objects: buildVirtualServerEntries({
      path: '/pay',
      action: PASS_ACTION,
      'location-snippets': 'rewrite ^/pay/(.*)$ /v2/$1 break;',
    }),
    probes: [{ path: '/pay/now' }],
  }),
];
