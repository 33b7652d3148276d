import type { ClusterContext } from './context.ts';
import {
  buildControllerReference,
  DEPLOYMENTS,
  listOwnedObjects,
  PODS,
  parseDurationMs,
  REVISIONS,
  SERVICES,
  scheduleAfter,
} from './context.ts';
import { withServerDefaults } from './defaults.ts';
import { isSandboxPodReady } from './kubelet.ts';
import type { Condition, KubeObject, PodTemplate, WorkloadSpec } from './objects.ts';
import { asJson, viewSpec, viewStatus } from './objects.ts';
import { createStoredObject, findStoredObject, listStoredObjects, updateStoredObject } from './store.ts';

// Simulates Knative revisions. The cited source files are those of github.com/knative/serving at 98e5ef9.

export const KNATIVE_WRITE_OPTIONS = { manager: 'controller' };
const LABEL_PREFIX = 'serving.knative.dev';

/** The time of each revision's last request, by `NAMESPACE/NAME`. The autoscaler uses it to scale to zero. */
export type LastRequestTimes = Map<string, number>;

const getNamespacedName = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;
const getAutoscalingAnnotation = (revision: KubeObject, name: string): string | undefined =>
  revision.metadata.annotations?.[`autoscaling.knative.dev/${name}`];
const getMinScale = (revision: KubeObject): number => Number(getAutoscalingAnnotation(revision, 'min-scale') ?? '0');

export const createKnativeStatusCondition = (type: string, status: string, reason = '', message = ''): Condition => ({
  type,
  status,
  ...(reason !== '' && { reason, message }),
});

export const hasTrueCondition = (object: KubeObject, type: string): boolean =>
  (viewStatus<{ conditions: Condition[] }>(object).conditions ?? []).some(
    (entry) => entry.type === type && entry.status === 'True',
  );

const findRevisionDeployment = (context: ClusterContext, { metadata }: KubeObject): KubeObject | undefined =>
  findStoredObject(context.store, DEPLOYMENTS, metadata.namespace ?? '', `${metadata.name}-deployment`);

const getSpecReplicas = (deployment: KubeObject): number => viewSpec<WorkloadSpec>(deployment).replicas ?? 1;

const scaleDeployment = (context: ClusterContext, deployment: KubeObject, replicas: number): void => {
  if (getSpecReplicas(deployment) === replicas) return;
  const spec = asJson({ ...viewSpec<WorkloadSpec>(deployment), replicas });
  updateStoredObject(context.store, DEPLOYMENTS, deployment, { ...deployment, spec }, KNATIVE_WRITE_OPTIONS);
};

/** Creates a revision's Deployment, and a Service with the revision's name (pkg/reconciler/revision/resources). */
const createRevisionDeploymentAndService = (context: ClusterContext, revision: KubeObject): void => {
  const { name, namespace = '', labels = {}, annotations = {} } = revision.metadata;
  const revisionLabel = { [`${LABEL_PREFIX}/revision`]: name };
  const metadata = {
    namespace,
    labels: { ...labels, ...revisionLabel },
    ownerReferences: [buildControllerReference(revision)],
  };
  const { containers } = viewSpec<PodTemplate['spec']>(revision);
  const replicas = Math.max(Number(getAutoscalingAnnotation(revision, 'initial-scale') ?? '1'), getMinScale(revision));
  const template = {
    metadata: { labels: { app: name, ...labels, ...revisionLabel }, annotations },
    spec: { containers },
  };
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata, name: `${name}-deployment` },
    spec: asJson({ replicas, selector: { matchLabels: revisionLabel }, template }),
  };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadata, name },
    spec: asJson({ selector: revisionLabel, ports: [{ name: 'http', port: 80, targetPort: 8080 }] }),
  };
  createStoredObject(context.store, DEPLOYMENTS, withServerDefaults(deployment), KNATIVE_WRITE_OPTIONS);
  createStoredObject(context.store, SERVICES, withServerDefaults(service), KNATIVE_WRITE_OPTIONS);
};

interface TerminatedPodStatus {
  readonly containerStatuses?: readonly {
    readonly lastState?: { readonly terminated?: { readonly exitCode: number } };
  }[];
}

/**
 * Knative reports the first pod's exit code when no pod is available (pkg/reconciler/revision/reconcile_resources.go).
 */
const findFirstPodExitCode = (pods: readonly KubeObject[]): number | undefined =>
  (pods[0] === undefined ? [] : (viewStatus<TerminatedPodStatus>(pods[0]).containerStatuses ?? [])).flatMap(
    ({ lastState }) => lastState?.terminated?.exitCode ?? [],
  )[0];

const buildRevisionConditions = (
  revision: KubeObject,
  deployment: KubeObject,
  pods: readonly KubeObject[],
): Condition[] => {
  const ready = pods.filter(isSandboxPodReady).length;
  const exitCode = ready > 0 ? undefined : findFirstPodExitCode(pods);
  // A revision that has been ready stays Ready without pods. The Active condition reports whether it has any.
  const wasReady = hasTrueCondition(revision, 'ResourcesAvailable') || ready > 0 || getSpecReplicas(deployment) === 0;
  const healthy =
    exitCode === undefined
      ? createKnativeStatusCondition('ContainerHealthy', wasReady ? 'True' : 'Unknown', wasReady ? '' : 'Deploying')
      : createKnativeStatusCondition('ContainerHealthy', 'False', `ExitCode${exitCode}`, 'Container failed with: exit');
  const available = createKnativeStatusCondition(
    'ResourcesAvailable',
    wasReady ? 'True' : 'Unknown',
    wasReady ? '' : 'Deploying',
  );
  const worst = [healthy, available].find(({ status }) => status === 'False') ?? (wasReady ? undefined : available);
  const active =
    getSpecReplicas(deployment) > 0
      ? createKnativeStatusCondition('Active', 'True')
      : createKnativeStatusCondition('Active', 'False', 'NoTraffic', 'The target is not receiving traffic.');
  return [active, healthy, available, { ...(worst ?? createKnativeStatusCondition('Ready', 'True')), type: 'Ready' }];
};

export const reconcileRevision = (context: ClusterContext, changedRevision: KubeObject): void => {
  const { namespace = '', name } = changedRevision.metadata;
  const revision = findStoredObject(context.store, REVISIONS, namespace, name);
  if (revision === undefined) return;
  const deployment = findRevisionDeployment(context, revision);
  if (deployment === undefined) {
    createRevisionDeploymentAndService(context, revision);
    return;
  }
  const pods = listStoredObjects(context.store, PODS, namespace).filter(
    ({ metadata }) =>
      metadata.labels?.[`${LABEL_PREFIX}/revision`] === name && metadata.deletionTimestamp === undefined,
  );
  const status = asJson({
    observedGeneration: revision.metadata.generation ?? 1,
    conditions: buildRevisionConditions(revision, deployment, pods),
    actualReplicas: pods.filter(isSandboxPodReady).length,
    containerStatuses: viewSpec<PodTemplate['spec']>(revision).containers.map((container) => ({
      name: container.name,
    })),
  });
  updateStoredObject(
    context.store,
    REVISIONS,
    revision,
    { ...revision, status },
    { ...KNATIVE_WRITE_OPTIONS, statusOnly: true },
  );
};

/**
 * Returns the idle time before a revision scales to zero, which is Knative's `stable-window`:
 * https://knative.dev/docs/serving/autoscaling/kpa-specific/#scale-to-zero.
 */
const getStableWindowMs = (revision: KubeObject): number =>
  parseDurationMs(getAutoscalingAnnotation(revision, 'window'), 60_000);

/** Scales a revision to zero once it has had no request for its stable window. */
export const scheduleScaleToZero = (
  context: ClusterContext,
  lastRequestTimes: LastRequestTimes,
  revision: KubeObject,
): void => {
  const windowMs = getStableWindowMs(revision);
  const lastRequestAt = lastRequestTimes.get(getNamespacedName(revision)) ?? Date.now();
  lastRequestTimes.set(getNamespacedName(revision), lastRequestAt);
  scheduleAfter(context, Math.max(100, lastRequestAt + windowMs - Date.now()), () => {
    const deployment = findRevisionDeployment(context, revision);
    if (deployment === undefined || getSpecReplicas(deployment) === 0 || getMinScale(revision) > 0) return;
    if (Date.now() - (lastRequestTimes.get(getNamespacedName(revision)) ?? 0) >= windowMs)
      scaleDeployment(context, deployment, 0);
    else scheduleScaleToZero(context, lastRequestTimes, revision);
  });
};

/** Simulates Knative's activator. It records a request, and scales the revision to one pod if it has none. */
export const activateRevision = (
  context: ClusterContext,
  lastRequestTimes: LastRequestTimes,
  service: string,
): void => {
  if (service === '') return;
  lastRequestTimes.set(service, Date.now());
  const [namespace = '', name = ''] = service.split('/');
  const revision = findStoredObject(context.store, REVISIONS, namespace, name);
  const deployment = revision && findRevisionDeployment(context, revision);
  if (revision === undefined || deployment === undefined || getSpecReplicas(deployment) > 0) return;
  scaleDeployment(context, deployment, 1);
  scheduleScaleToZero(context, lastRequestTimes, revision);
};

export const listServiceRevisions = (context: ClusterContext, service: KubeObject): KubeObject[] =>
  listOwnedObjects(context, REVISIONS, service);
