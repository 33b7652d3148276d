import type { KubeObject } from './json.ts';

type Labels = Readonly<Record<string, string>>;

export interface AppDeploymentOptions {
  readonly namespace: string;
  readonly name: string;
  /** The image's tag. */
  readonly version: string;
  readonly replicas?: number;
  /** The labels of both the selector and the pods. */
  readonly labels?: Labels;
  /** Extra pod labels, which are not in the selector. */
  readonly podLabels?: Labels;
  readonly podAnnotations?: Labels;
}

export const REGISTRY = 'registry.example';
export const buildImageRef = (name: string, version: string): string => `${REGISTRY}/${name}:${version}`;

/** Builds a Deployment with a rich pod template, so that tests notice if the canary's copy omits a field. */
export const buildAppDeployment = ({
  namespace,
  name,
  version,
  replicas = 3,
  labels = { app: name },
  podLabels = {},
  podAnnotations = {},
}: AppDeploymentOptions): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace, labels: { 'app.kubernetes.io/name': name } },
  spec: {
    replicas,
    selector: { matchLabels: { ...labels } },
    template: {
      metadata: {
        labels: { ...labels, ...podLabels },
        annotations: { 'example.com/team': 'shop', ...podAnnotations },
      },
      spec: {
        volumes: [{ name: 'cache', emptyDir: {} }],
        initContainers: [{ name: 'migrate', image: buildImageRef('migrate', '1') }],
        containers: [
          {
            name,
            image: buildImageRef(name, version),
            env: [{ name: 'REGION', value: 'eu' }],
            ports: [
              { name: 'http', containerPort: 8080 },
              { name: 'grpc', containerPort: 8081 },
            ],
            readinessProbe: { httpGet: { path: '/ready', port: 'http' } },
            volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
          },
        ],
      },
    },
  },
});

export const buildHttpService = (namespace: string, name: string, selector: Labels = { app: name }): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { selector: { ...selector }, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
});

/** Builds the Service of an app that terminates TLS itself, as the fake pods do on port 8443. */
export const buildTlsService = (namespace: string, name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { selector: { app: name }, ports: [{ name: 'https', port: 443, targetPort: 8443 }] },
});

/** Cleartext HTTP/2 must be requested with `appProtocol`: https://gateway-api.sigs.k8s.io/guides/backend-protocol/ */
export const buildGrpcService = (namespace: string, name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: {
    selector: { app: name },
    ports: [{ name: 'grpc', port: 80, targetPort: 'grpc', appProtocol: 'kubernetes.io/h2c' }],
  },
});

type RouteRuleJson = { readonly [key: string]: KubeObject['spec'] };

const createRouteBuilder =
  (kind: 'HTTPRoute' | 'GRPCRoute') => (namespace: string, name: string, rules: readonly object[]) =>
    ({
      apiVersion: 'gateway.networking.k8s.io/v1',
      kind,
      metadata: { name, namespace },
      spec: {
        parentRefs: [{ name: 'canary-gateway', namespace: 'default' }],
        hostnames: [`${namespace}.example`],
        rules: rules as readonly RouteRuleJson[],
      },
    }) as KubeObject;

export const buildAppHttpRoute = createRouteBuilder('HTTPRoute');
export const buildAppGrpcRoute = createRouteBuilder('GRPCRoute');

export const buildNamespaceObject = (name: string, labels: Labels = {}): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels },
});

export const buildServiceAccountObject = (namespace: string, name: string): object => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name, namespace },
});

/** Binds a ServiceAccount to `cluster-admin`, for cases that do not test RBAC. */
export const buildClusterAdminBinding = (namespace: string, account: string): object => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  metadata: { name: `${namespace}-${account}` },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ kind: 'ServiceAccount', name: account, namespace }],
});
