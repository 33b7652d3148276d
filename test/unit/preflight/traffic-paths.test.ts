import { expect, test } from 'vitest';
import { routers } from '../../../src/adapters/routers/index.ts';
import type { KubeObject } from '../../../src/base/kube/objects.ts';
import { followTrafficPaths, isRoutedPath } from '../../../src/base/traffic/paths.ts';
import { selectServedRouteKinds } from '../../../src/preflight/path-kinds.ts';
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
