import { setTimeout as sleep } from 'node:timers/promises';
import { kubeconfig } from '../stack/identity.ts';
import { PROMETHEUS_URL } from '../stack/settings.ts';
import type { Stack } from '../stack/stack.ts';
import type { Inputs } from './action.ts';
import type { Claims } from './claims.ts';
import type { FakeGitHub } from './github.ts';
import { type KubeObject, listAt, numberAt, textAt } from './json.ts';
import { collectionOf, kindName } from './kinds.ts';
import { type Kube, paths } from './kube.ts';
import { adminBinding, namespaceObject, serviceAccount } from './objects.ts';

/** The stack, clients and options that every e2e suite receives. */
export interface Context {
  readonly stack: Stack;
  readonly kube: Kube;
  readonly github: FakeGitHub;
  readonly claims: Claims;
  readonly seed: string;
  readonly full: boolean;
  /** The names of the cases to run instead of all, for suites whose cases have names. */
  readonly only: readonly string[];
  /**
   * The namespaces created so far, and the only mutable part of the context. The runner cleans them up when the suite
   * ends.
   */
  readonly opened: Set<string>;
}

/**
 * The example app in one case's namespace. Each case has its own ServiceAccount, so that its requests can be found in
 * the audit log.
 */
export interface Shop {
  readonly namespace: string;
  readonly host: string;
  /** The ServiceAccount's user name in the audit log. */
  readonly user: string;
  readonly kubeconfig: string;
}

/** Creates a ServiceAccount in the namespace, and returns a kubeconfig for it. */
export const identityOf = async (context: Context, namespace: string, account: string): Promise<string> => {
  await context.kube.create(paths.serviceAccounts(namespace), serviceAccount(namespace, account));
  return kubeconfigOf(context, namespace, account);
};

/** Requests a token for an existing ServiceAccount, and returns a kubeconfig with it. */
export const kubeconfigOf = async (context: Context, namespace: string, account: string): Promise<string> => {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 7200 } };
  const response = await context.kube.create(`${paths.serviceAccounts(namespace)}/${account}/token`, request);
  return kubeconfig(context.stack.certificate, textAt(response, 'status', 'token'), namespace, account);
};

const isDeploymentReady = (deployment: KubeObject): boolean => {
  const desiredReplicas = numberAt(deployment, 'spec', 'replicas');
  return (
    numberAt(deployment, 'status', 'readyReplicas') === desiredReplicas &&
    numberAt(deployment, 'status', 'availableReplicas') === desiredReplicas &&
    numberAt(deployment, 'status', 'updatedReplicas') === desiredReplicas &&
    numberAt(deployment, 'status', 'replicas') === desiredReplicas
  );
};

const isRouteAccepted = (route: KubeObject): boolean =>
  listAt(route, 'status', 'parents', 0, 'conditions').some(
    (condition) => textAt(condition, 'type') === 'Accepted' && textAt(condition, 'status') === 'True',
  );

/** The route kinds for which the stack's data planes report an `Accepted` condition. */
const KINDS_WITH_ACCEPTED_STATUS = ['HTTPRoute', 'GRPCRoute', 'TCPRoute', 'TLSRoute'];

/** Resolves when the Deployments are ready and the routes are accepted. */
const waitForObjectsReady = async ({ kube }: Context, objects: readonly KubeObject[]): Promise<void> => {
  for (const object of objects) {
    const { metadata } = object;
    const kind = kindName(object);
    const path = `${collectionOf(kind, metadata.namespace ?? '')}/${metadata.name}`;
    if (kind === 'Deployment') await kube.until(`${path} ready`, async () => isDeploymentReady(await kube.get(path)));
    if (KINDS_WITH_ACCEPTED_STATUS.includes(kind))
      await kube.until(`${path} accepted`, async () => isRouteAccepted(await kube.get(path)));
  }
};

export interface ShopOptions {
  readonly namespaceLabels?: Readonly<Record<string, string>>;
  /** The field manager that creates each object, keyed by `Kind/name`, to imitate a GitOps tool. */
  readonly managers?: Readonly<Record<string, string>>;
  /** The API server's `fieldValidation` mode for unknown fields. */
  readonly validation?: 'Strict' | 'Warn';
}

/** Creates the namespace, its objects in order, and a ServiceAccount with `cluster-admin`. */
export const openShop = async (
  context: Context,
  namespace: string,
  objects: readonly KubeObject[],
  { namespaceLabels = {}, managers = {}, validation = 'Warn' }: ShopOptions = {},
): Promise<Shop> => {
  const { kube, opened } = context;
  opened.add(namespace);
  await kube.create(paths.namespaces(), namespaceObject(namespace, namespaceLabels));
  for (const object of objects) {
    const manager = managers[`${object.kind}/${object.metadata.name}`];
    const query = manager === undefined ? '' : `&fieldManager=${manager}`;
    await kube.create(`${collectionOf(kindName(object), namespace)}?fieldValidation=${validation}${query}`, object);
  }
  const config = await identityOf(context, namespace, 'release');
  await kube.create(paths.clusterRoleBindings(), adminBinding(namespace, 'release'));
  await waitForObjectsReady(context, objects);
  const user = `system:serviceaccount:${namespace}:release`;
  return { namespace, host: `${namespace}.example`, user, kubeconfig: config };
};

export const HTTP_METRICS = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
- name: p99 latency
  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
  max: 0.5
  unit: s
  every: 2s
`;

export const GRPC_METRICS = `
- name: failed calls
  requests: grpc_server_handled_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: grpc_server_handled_total{namespace="{{namespace}}", pod=~"{{pods}}", grpc_code!="OK"}
`;

/** Builds the inputs for a short release. A case may add to them or override them. */
export const releaseInputs = (shop: Shop, image: string, deployment: string): Inputs => ({
  image,
  deployment,
  namespace: shop.namespace,
  kubeconfig: shop.kubeconfig,
  prometheus: PROMETHEUS_URL,
  metrics: HTTP_METRICS,
  weights: '10, 50',
  interval: '5s',
  drain: '3s',
  'ready-timeout': '60s',
});

/** Every query of the action covers at least four scrapes, so this leaves a margin. */
const MIN_SAMPLES = 6;

/**
 * Resolves when every scraped pod in the namespace has enough samples for a rate, because the action queries stable
 * first.
 *
 * A fixed delay would not work. Prometheus applies target changes up to 5 s late, so a pod that reuses a deleted pod's
 * IP is scraped once, dropped, and then rediscovered.
 */
export const untilMeasured = async (shop: Pick<Shop, 'namespace'>, metric = 'http_requests_total'): Promise<void> => {
  const sampleCountQuery = `min(count_over_time(${metric}{namespace="${shop.namespace}"}[10s]))`;
  const query = encodeURIComponent(sampleCountQuery);
  for (let tries = 0; tries < 300; tries += 1) {
    const response: unknown = await (await fetch(`${PROMETHEUS_URL}/api/v1/query?query=${query}`)).json();
    if (Number(textAt(response, 'data', 'result', 0, 'value', 1)) >= MIN_SAMPLES) return;
    await sleep(200);
  }
  throw new Error(`${metric} of ${shop.namespace} does not show in Prometheus`);
};
