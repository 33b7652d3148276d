import type { Context } from './context.ts';
import { controllerReference, DEPLOYMENTS, durationMs, later, owned, PODS, REVISIONS, SERVICES } from './context.ts';
import { withDefaults } from './defaults.ts';
import { isReady } from './kubelet.ts';
import type { Condition, KubeObject, PodTemplate, WorkloadSpec } from './objects.ts';
import { asJson, viewSpec, viewStatus } from './objects.ts';
import { create, find, list, update } from './store.ts';

// Files of github.com/knative/serving are named as they are at 98e5ef9.

export const MANAGER = { manager: 'controller' };
const LABELS = 'serving.knative.dev';

/** What the autoscaler knows: when a revision was asked last, by `NAMESPACE/NAME`. */
export type Asked = Map<string, number>;

const keyOf = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;
const scalingOf = (revision: KubeObject, name: string): string | undefined =>
  revision.metadata.annotations?.[`autoscaling.knative.dev/${name}`];
const minimumOf = (revision: KubeObject): number => Number(scalingOf(revision, 'min-scale') ?? '0');

export const condition = (type: string, status: string, reason = '', message = ''): Condition => ({
  type,
  status,
  ...(reason !== '' && { reason, message }),
});

export const isTrue = (object: KubeObject, type: string): boolean =>
  (viewStatus<{ conditions: Condition[] }>(object).conditions ?? []).some(
    (one) => one.type === type && one.status === 'True',
  );

const deploymentOf = (context: Context, { metadata }: KubeObject): KubeObject | undefined =>
  find(context.store, DEPLOYMENTS, metadata.namespace ?? '', `${metadata.name}-deployment`);

const replicasOf = (deployment: KubeObject): number => viewSpec<WorkloadSpec>(deployment).replicas ?? 1;

const scale = (context: Context, deployment: KubeObject, replicas: number): void => {
  if (replicasOf(deployment) === replicas) return;
  const spec = asJson({ ...viewSpec<WorkloadSpec>(deployment), replicas });
  update(context.store, DEPLOYMENTS, deployment, { ...deployment, spec }, MANAGER);
};

/** pkg/reconciler/revision/resources: a Deployment, and a Service of the revision's name. */
const createParts = (context: Context, revision: KubeObject): void => {
  const { name, namespace = '', labels = {}, annotations = {} } = revision.metadata;
  const own = { [`${LABELS}/revision`]: name };
  const metadata = { namespace, labels: { ...labels, ...own }, ownerReferences: [controllerReference(revision)] };
  const { containers } = viewSpec<PodTemplate['spec']>(revision);
  const replicas = Math.max(Number(scalingOf(revision, 'initial-scale') ?? '1'), minimumOf(revision));
  const template = { metadata: { labels: { app: name, ...labels, ...own }, annotations }, spec: { containers } };
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata, name: `${name}-deployment` },
    spec: asJson({ replicas, selector: { matchLabels: own }, template }),
  };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, name },
    spec: asJson({ selector: own, ports: [{ name: 'http', port: 80, targetPort: 8080 }] }),
  };
  create(context.store, DEPLOYMENTS, withDefaults(deployment), MANAGER);
  create(context.store, SERVICES, withDefaults(service), MANAGER);
};

interface Ended {
  readonly containerStatuses?: readonly {
    readonly lastState?: { readonly terminated?: { readonly exitCode: number } };
  }[];
}

/** The exit code of the first pod, where none is available (pkg/reconciler/revision/reconcile_resources.go). */
const exitCodeOf = (pods: readonly KubeObject[]): number | undefined =>
  (pods[0] === undefined ? [] : (viewStatus<Ended>(pods[0]).containerStatuses ?? [])).flatMap(
    ({ lastState }) => lastState?.terminated?.exitCode ?? [],
  )[0];

const conditionsOf = (revision: KubeObject, deployment: KubeObject, pods: readonly KubeObject[]): Condition[] => {
  const ready = pods.filter(isReady).length;
  const exitCode = ready > 0 ? undefined : exitCodeOf(pods);
  // Ready once, it stays so without pods: Active tells of them.
  const wasReady = isTrue(revision, 'ResourcesAvailable') || ready > 0 || replicasOf(deployment) === 0;
  const healthy =
    exitCode === undefined
      ? condition('ContainerHealthy', wasReady ? 'True' : 'Unknown', wasReady ? '' : 'Deploying')
      : condition('ContainerHealthy', 'False', `ExitCode${exitCode}`, 'Container failed with: exit');
  const available = condition('ResourcesAvailable', wasReady ? 'True' : 'Unknown', wasReady ? '' : 'Deploying');
  const worst = [healthy, available].find(({ status }) => status === 'False') ?? (wasReady ? undefined : available);
  const active =
    replicasOf(deployment) > 0
      ? condition('Active', 'True')
      : condition('Active', 'False', 'NoTraffic', 'The target is not receiving traffic.');
  return [active, healthy, available, { ...(worst ?? condition('Ready', 'True')), type: 'Ready' }];
};

export const reconcileRevision = (context: Context, known: KubeObject): void => {
  const { namespace = '', name } = known.metadata;
  const revision = find(context.store, REVISIONS, namespace, name);
  if (revision === undefined) return;
  const deployment = deploymentOf(context, revision);
  if (deployment === undefined) {
    createParts(context, revision);
    return;
  }
  const pods = list(context.store, PODS, namespace).filter(
    ({ metadata }) => metadata.labels?.[`${LABELS}/revision`] === name && metadata.deletionTimestamp === undefined,
  );
  const status = asJson({
    observedGeneration: revision.metadata.generation ?? 1,
    conditions: conditionsOf(revision, deployment, pods),
    actualReplicas: pods.filter(isReady).length,
    containerStatuses: viewSpec<PodTemplate['spec']>(revision).containers.map((one) => ({ name: one.name })),
  });
  update(context.store, REVISIONS, revision, { ...revision, status }, { ...MANAGER, statusOnly: true });
};

/** `stable-window`, https://knative.dev/docs/serving/autoscaling/kpa-specific/#scale-to-zero. */
const windowOf = (revision: KubeObject): number => durationMs(scalingOf(revision, 'window'), 60_000);

/** Takes the pods of a revision away that nobody has asked anything for its window. */
export const watchIdle = (context: Context, asked: Asked, known: KubeObject): void => {
  const window = windowOf(known);
  const since = asked.get(keyOf(known)) ?? Date.now();
  asked.set(keyOf(known), since);
  later(context, Math.max(100, since + window - Date.now()), () => {
    const deployment = deploymentOf(context, known);
    if (deployment === undefined || replicasOf(deployment) === 0 || minimumOf(known) > 0) return;
    if (Date.now() - (asked.get(keyOf(known)) ?? 0) >= window) scale(context, deployment, 0);
    else watchIdle(context, asked, known);
  });
};

/** The activator: a request to a revision without pods brings one up, and is held until then. */
export const ask = (context: Context, asked: Asked, service: string): void => {
  if (service === '') return;
  asked.set(service, Date.now());
  const [namespace = '', name = ''] = service.split('/');
  const revision = find(context.store, REVISIONS, namespace, name);
  const deployment = revision && deploymentOf(context, revision);
  if (revision === undefined || deployment === undefined || replicasOf(deployment) > 0) return;
  scale(context, deployment, 1);
  watchIdle(context, asked, revision);
};

export const revisionsOf = (context: Context, service: KubeObject): KubeObject[] => owned(context, REVISIONS, service);
