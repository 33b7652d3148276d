// Builds the manifests of an application with several services.
import type { KubeObject } from './cluster/objects.ts';

export const buildManifest = (apiVersion: string, kind: string, name: string, fields: object, metadata = {}) =>
  ({ apiVersion, kind, metadata: { name, namespace: 'shop', ...metadata }, ...fields }) as KubeObject;

export const buildConfigMapManifest = (name: string, data: object, metadata = {}) =>
  buildManifest('v1', 'ConfigMap', name, { data }, metadata);

export const buildDeploymentManifest = (name: string, tag: string, { container = {}, spec = {} } = {}) => {
  const app = {
    name: 'app',
    image: `registry.example/${name}:${tag}`,
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { tcpSocket: { port: 'http' } },
    ...container,
  };
  const template = { metadata: { labels: { app: name } }, spec: { containers: [app] } };
  return buildManifest('apps/v1', 'Deployment', name, {
    spec: { replicas: 2, selector: { matchLabels: { app: name } }, template, ...spec },
  });
};

export const buildServiceManifest = (name: string, spec = {}) =>
  buildManifest('v1', 'Service', name, {
    spec: { selector: { app: name }, ports: [{ name: 'http', port: 80, targetPort: 'http' }], ...spec },
  });

export const buildRouteManifest = (name: string, backend = name, port = 80) =>
  buildManifest('gateway.networking.k8s.io/v1', 'HTTPRoute', name, {
    spec: {
      parentRefs: [{ name: 'web' }],
      hostnames: [`${name}.example`],
      rules: [{ backendRefs: [{ name: backend, port }] }],
    },
  });

export const buildHookJobManifest = (name: string, tag: string, container = {}) => {
  const containers = [{ name: 'job', image: `registry.example/${name}:${tag}`, ...container }];
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } };
  return buildManifest('batch/v1', 'Job', name, { spec }, { annotations: { 'helm.sh/hook': 'pre-upgrade' } });
};

/** Builds a Deployment with its Service and route. */
export const buildRoutedService = (name: string, tag: string, options = {}) => [
  buildDeploymentManifest(name, tag, options),
  buildServiceManifest(name),
  buildRouteManifest(name),
];

/** Builds `web`, and a second route to the service `backend`. Every object has the label `part: shop`, for `prune`. */
export const buildShopWithSearch = (tag: string, backend: string): readonly KubeObject[] =>
  [
    ...buildRoutedService('web', tag),
    ...[buildDeploymentManifest(backend, tag), buildServiceManifest(backend), buildRouteManifest('search', backend)],
  ].map((object) => ({ ...object, metadata: { ...object.metadata, labels: { part: 'shop' } } }));

const buildWebPorts = (port: number, targetPort: string) => ({ ports: [{ name: 'http', port, targetPort }] });

/** The Service and the route of `web`, each time with one mistake that fails every request. */
export const BROKEN_PATHS = {
  selector: [buildServiceManifest('web', { selector: { app: 'web', tier: 'http' } }), buildRouteManifest('web')],
  'port name': [buildServiceManifest('web', buildWebPorts(80, 'htp')), buildRouteManifest('web')],
  'Service port': [buildServiceManifest('web', buildWebPorts(81, 'http')), buildRouteManifest('web')],
  'route backend': [buildServiceManifest('web'), buildRouteManifest('web', 'wbe')],
  'route port': [buildServiceManifest('web'), buildRouteManifest('web', 'web', 81)],
};
