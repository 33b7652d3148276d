import { expect, test } from 'vitest';
import { routers } from '../../../src/adapters/routers/index.ts';
import type { KubeObject } from '../../../src/base/kube/objects.ts';
import { breaksWorkingPath, listPathChanges } from '../../../src/base/traffic/changes.ts';
import { listPathsInOutage } from '../../../src/base/traffic/outage.ts';
import { followTrafficPaths, isRoutedPath } from '../../../src/base/traffic/paths.ts';
import { selectServedRouteKinds } from '../../../src/preflight/routes/path-kinds.ts';
import { buildDeploymentManifest, buildManifest, buildServiceManifest } from '../../sandbox/manifests.ts';

const routeKinds = selectServedRouteKinds(routers, null);
const WEB = buildDeploymentManifest('web', '1');

const follow = (...objects: readonly object[]) =>
  followTrafficPaths({ namespace: 'shop', routeKinds, objects: objects as KubeObject[] });

const ROUTES: readonly (readonly [
  kind: string,
  apiVersion: string,
  buildSpec: (name: string, port: number) => object,
])[] = [
  ['Ingress', 'networking.k8s.io/v1', (name, number) => ({ defaultBackend: { service: { name, port: { number } } } })],
  ['GRPCRoute', 'gateway.networking.k8s.io/v1', (name, port) => ({ rules: [{ backendRefs: [{ name, port }] }] })],
  [
    'IngressRoute',
    'traefik.io/v1alpha1',
    (name, port) => ({ routes: [{ match: 'Host(`a`)', services: [{ name, port }] }] }),
  ],
  ['TraefikService', 'traefik.io/v1alpha1', (name, port) => ({ weighted: { services: [{ name, port }] } })],
  ['HTTPProxy', 'projectcontour.io/v1', (name, port) => ({ routes: [{ services: [{ name, port }] }] })],
  [
    'VirtualService',
    'networking.istio.io/v1',
    (host, number) => ({ http: [{ route: [{ destination: { host, port: { number } } }] }] }),
  ],
  [
    'ApisixRoute',
    'apisix.apache.org/v2',
    (serviceName, servicePort) => ({ http: [{ name: 'a', backends: [{ serviceName, servicePort }] }] }),
  ],
];

test.each(ROUTES)('a %s works only with the name and the port of the Service', (kind, apiVersion, buildSpec) => {
  const works = (name: string, port: number) =>
    follow(WEB, buildServiceManifest('web'), buildManifest(apiVersion, kind, 'web', { spec: buildSpec(name, port) }))
      .filter(isRoutedPath)
      .map(({ fault }) => fault === null);

  expect([works('web', 80), works('wbe', 80), works('web', 81)]).toEqual([[true], [false], [false]]);
});

test('a Service may use a label and a port that only the running pods have', () => {
  const labels = { app: 'web', role: 'leader' };
  const service = buildServiceManifest('web', { selector: labels, ports: [{ port: 80, targetPort: 'proxy' }] });
  const containers = [{ name: 'injected', ports: [{ name: 'proxy', containerPort: 4180 }] }];

  expect(follow(WEB, service)).toMatchObject([{ pods: [] }]);
  expect(follow(WEB, service, buildManifest('v1', 'Pod', 'web-1', { spec: { containers } }, { labels }))).toMatchObject(
    [{ fault: null }],
  );
});

const buildRoute = (name: string, rules: Record<string, string>, port = 80) =>
  buildManifest('gateway.networking.k8s.io/v1', 'HTTPRoute', name, {
    spec: {
      rules: Object.entries(rules).map(([value, service]) => ({
        matches: [{ path: { type: 'PathPrefix', value } }],
        backendRefs: [{ name: service, port }],
      })),
    },
  });
const SHARED = [
  WEB,
  buildDeploymentManifest('docs', '1'),
  buildServiceManifest('docs'),
  buildDeploymentManifest('worker', '1', { container: { ports: [], readinessProbe: undefined } }),
];
const buildWebService = (port: number, targetPort = port, app = 'web') =>
  buildServiceManifest('web', { selector: { app }, ports: [{ port, targetPort }] });
const SERVICE = buildWebService(80, 8080);
const ROUTE = buildRoute('web', { '/': 'web', '/old': 'web' });

test.each([
  [
    'a misspelt backend beside a new rule',
    true,
    SERVICE,
    buildRoute('web', { '/': 'wbe', '/old': 'web', '/docs': 'docs' }),
  ],
  ['a misspelt backend in a renamed route', true, SERVICE, buildRoute('shop', { '/a': 'wbe', '/docs': 'docs' })],
  ['a new port without its target port', true, buildWebService(81), buildRoute('web', { '/': 'web' }, 81)],
  ["a worker's selector", true, buildWebService(80, 8080, 'worker'), ROUTE],
  ['a new port with its target port', false, buildWebService(81, 8080), buildRoute('web', { '/': 'web' }, 81)],
  ["another server's selector", false, buildWebService(80, 8080, 'docs'), ROUTE],
  ['a removed rule beside one for a later Service', false, SERVICE, buildRoute('web', { '/': 'web', '/blog': 'blog' })],
])('%s breaks a working path: %s', (_, isBroken, service, route) => {
  const live = { namespace: 'shop', routeKinds, objects: [...SHARED, SERVICE, ROUTE] as KubeObject[] };

  expect(listPathChanges(live, [...SHARED, service, route] as KubeObject[], []).some(breaksWorkingPath)).toBe(isBroken);
});

test("another app's working rule does not hide an outage", () => {
  const paths = follow(...SHARED, SERVICE, buildRoute('web', { '/': 'wbe', '/docs': 'docs' }));

  expect(listPathsInOutage(paths, WEB as KubeObject, { route: null, service: null })).toMatchObject([
    { backend: { name: 'wbe' } },
  ]);
});

test.each([
  ['public', true],
  ['nginx', false],
])('a renamed port breaks an Ingress of the class %s: %s', (ingressClassName, isBroken) => {
  const spec = { ingressClassName, defaultBackend: { service: { name: 'web', port: { name: 'http' } } } };
  const build = (name: string) =>
    [
      buildDeploymentManifest('web', '1', { container: { ports: [{ name: 'http', containerPort: 8080 }] } }),
      buildServiceManifest('web', { ports: [{ name, port: 80, targetPort: 'http' }] }),
      buildManifest('networking.k8s.io/v1', 'Ingress', 'web', { spec }),
    ] as KubeObject[];
  const live = { namespace: 'shop', routeKinds, objects: build('http') };

  expect(listPathChanges(live, build('web'), []).some(breaksWorkingPath)).toBe(isBroken);
});
