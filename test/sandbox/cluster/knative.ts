import type { ClusterContext } from './context.ts';
import { buildControllerReference, DEPLOYMENTS, KNATIVE_SERVICES, REVISIONS, scheduleOnce } from './context.ts';
import type { DataPlane } from './gateway.ts';
import { buildDataPlaneRouteKey, setDataPlaneRules } from './gateway.ts';
import type { LastRequestTimes } from './knative-revisions.ts';
import {
  activateRevision,
  createKnativeStatusCondition,
  hasTrueCondition,
  KNATIVE_WRITE_OPTIONS,
  listServiceRevisions,
  reconcileRevision,
  scheduleScaleToZero,
} from './knative-revisions.ts';
import type { Condition, Json, KubeObject } from './objects.ts';
import { asJson, cloneJson, isEqualAsJson, viewSpec, viewStatus } from './objects.ts';
import { createStoredObject, findStoredObject, updateStoredObject } from './store.ts';

interface TrafficTarget {
  readonly revisionName?: string;
  readonly latestRevision?: boolean;
  readonly percent?: number;
  readonly tag?: string;
}

interface ServiceSpec {
  readonly template: {
    readonly metadata?: { labels?: Record<string, string>; annotations?: Record<string, string> };
    readonly spec: Json;
  };
  readonly traffic?: readonly TrafficTarget[];
}

interface ServiceStatus {
  readonly latestReadyRevisionName: string;
  readonly traffic: readonly TrafficTarget[];
}

/** The state that a real Knative keeps in Configuration and Route objects. */
interface KnativeState {
  /** The template and generation of each Knative Service's newest revision, by the Service's uid. */
  readonly made: Map<string, { readonly template: Json; readonly generation: number }>;
  /** The traffic split that the data plane has applied, by the Knative Service's uid. */
  readonly applied: Map<string, readonly TrafficTarget[]>;
  readonly asked: LastRequestTimes;
}

export interface KnativeActivator {
  /** Records a request to a revision, so that it keeps its pods or is scaled up from zero. */
  ask(service: string): void;
}

const formatRevisionName = (service: KubeObject, generation: number): string =>
  `${service.metadata.name}-${String(generation).padStart(5, '0')}`;

/**
 * Creates a revision if the template has changed, and returns the newest generation. Other changes to the Service
 * create none (pkg/reconciler/configuration).
 */
const ensureRevision = (context: ClusterContext, state: KnativeState, service: KubeObject): number => {
  const { uid = '', namespace = '', name } = service.metadata;
  const { template } = viewSpec<ServiceSpec>(service);
  const last = state.made.get(uid);
  if (last !== undefined && isEqualAsJson(last.template, template)) return last.generation;
  const generation = (last?.generation ?? 0) + 1;
  state.made.set(uid, { template: asJson(cloneJson(template)), generation });
  const labels = {
    ...template.metadata?.labels,
    'serving.knative.dev/configuration': name,
    'serving.knative.dev/configurationGeneration': String(generation),
    'serving.knative.dev/service': name,
  };
  const metadata = {
    name: formatRevisionName(service, generation),
    namespace,
    labels,
    annotations: { ...template.metadata?.annotations },
    ownerReferences: [buildControllerReference(service)],
  };
  const revision = { apiVersion: 'serving.knative.dev/v1', kind: 'Revision', metadata, spec: cloneJson(template.spec) };
  createStoredObject(context.store, REVISIONS, revision, KNATIVE_WRITE_OPTIONS);
  return generation;
};

const getConfigurationGeneration = ({ metadata }: KubeObject): number =>
  Number(metadata.labels?.['serving.knative.dev/configurationGeneration'] ?? '0');

/**
 * Resolves each traffic entry to a revision name. Returns null if a revision is missing or not ready, in which case
 * Knative leaves the traffic unchanged (traffic.go).
 */
const resolveTrafficTargets = (
  context: ClusterContext,
  service: KubeObject,
  latestReadyName: string,
): readonly TrafficTarget[] | null => {
  const { traffic = [] } = viewSpec<ServiceSpec>(service);
  const targets = traffic.map((entry) => ({ ...entry, revisionName: entry.revisionName ?? latestReadyName }));
  const isServed = targets.every((entry) => {
    const revision = findStoredObject(context.store, REVISIONS, service.metadata.namespace ?? '', entry.revisionName);
    return revision !== undefined && hasTrueCondition(revision, 'Ready');
  });
  return isServed ? targets : null;
};

const buildConfigurationsReadyCondition = (revisions: readonly KubeObject[], latestCreatedName: string): Condition => {
  const revision = revisions.find(({ metadata }) => metadata.name === latestCreatedName);
  const ready = viewStatus<{ conditions: Condition[] }>(revision ?? ({} as KubeObject)).conditions?.find(
    ({ type }) => type === 'Ready',
  );
  if (ready?.status === 'True') return createKnativeStatusCondition('ConfigurationsReady', 'True');
  return ready?.status === 'False'
    ? createKnativeStatusCondition(
        'ConfigurationsReady',
        'False',
        'RevisionFailed',
        `Revision "${latestCreatedName}" failed with message: ${ready.message}.`,
      )
    : createKnativeStatusCondition('ConfigurationsReady', 'Unknown');
};

const buildRoutesReadyCondition = (targets: readonly TrafficTarget[] | null, isApplied: boolean): Condition => {
  if (targets === null)
    return createKnativeStatusCondition('RoutesReady', 'False', 'RevisionMissing', 'A revision is not ready.');
  return isApplied
    ? createKnativeStatusCondition('RoutesReady', 'True')
    : createKnativeStatusCondition('RoutesReady', 'Unknown', 'OutOfDate', 'The Route is still working.');
};

const applyTrafficToDataPlane = (
  context: ClusterContext,
  plane: DataPlane,
  state: KnativeState,
  service: KubeObject,
  targets: readonly TrafficTarget[],
): void => {
  const { uid = '', namespace = '', name } = service.metadata;
  const route = buildDataPlaneRouteKey('ksvc', namespace, name);
  const backends = targets.map((target) => ({
    service: `${namespace}/${target.revisionName}`,
    weight: target.percent ?? 0,
  }));
  state.applied.set(uid, targets);
  setDataPlaneRules(plane, route, [{ route, index: 0, backends }]);
  reconcileKnativeService(context, plane, state, service);
};

const scheduleTrafficUpdate = (
  context: ClusterContext,
  plane: DataPlane,
  state: KnativeState,
  service: KubeObject,
): void =>
  scheduleOnce(context, `ksvc ${service.metadata.uid}`, context.pace.routeApplyDelayMs, () => {
    const current = findStoredObject(
      context.store,
      KNATIVE_SERVICES,
      service.metadata.namespace ?? '',
      service.metadata.name,
    );
    if (current === undefined) return;
    const latestReadyName = viewStatus<ServiceStatus>(current).latestReadyRevisionName ?? '';
    const targets = resolveTrafficTargets(context, current, latestReadyName);
    if (context.pace.gatewayIsFrozen) scheduleTrafficUpdate(context, plane, state, current);
    else if (targets !== null) applyTrafficToDataPlane(context, plane, state, current, targets);
  });

/**
 * Reconciles a Knative Service like pkg/reconciler/service/service.go, including the work of its Configuration and
 * Route.
 */
const reconcileKnativeService = (
  context: ClusterContext,
  plane: DataPlane,
  state: KnativeState,
  changedService: KubeObject,
): void => {
  const { namespace = '', name } = changedService.metadata;
  const service = findStoredObject(context.store, KNATIVE_SERVICES, namespace, name);
  if (service === undefined || service.metadata.uid !== changedService.metadata.uid) return;
  const latestCreatedName = formatRevisionName(service, ensureRevision(context, state, service));
  const revisions = listServiceRevisions(context, service).sort(
    (a, b) => getConfigurationGeneration(b) - getConfigurationGeneration(a),
  );
  const latestReadyName = revisions.find((revision) => hasTrueCondition(revision, 'Ready'))?.metadata.name ?? '';
  const targets = latestReadyName === '' ? null : resolveTrafficTargets(context, service, latestReadyName);
  const applied = state.applied.get(service.metadata.uid ?? '') ?? [];
  const isApplied = targets !== null && isEqualAsJson(targets, applied);
  const conditions = [
    buildConfigurationsReadyCondition(revisions, latestCreatedName),
    buildRoutesReadyCondition(targets, isApplied),
  ];
  const worst =
    conditions.find(({ status }) => status === 'False') ?? conditions.find(({ status }) => status === 'Unknown');
  const status = asJson({
    observedGeneration: service.metadata.generation ?? 1,
    conditions: [...conditions, { ...(worst ?? createKnativeStatusCondition('Ready', 'True')), type: 'Ready' }],
    latestCreatedRevisionName: latestCreatedName,
    latestReadyRevisionName: latestReadyName,
    traffic: applied.map((entry) => ({ ...entry, latestRevision: entry.latestRevision === true })),
  });
  updateStoredObject(
    context.store,
    KNATIVE_SERVICES,
    service,
    { ...service, status },
    { ...KNATIVE_WRITE_OPTIONS, statusOnly: true },
  );
  if (targets !== null && !isApplied) scheduleTrafficUpdate(context, plane, state, service);
};

/**
 * Simulates Knative Serving. It creates revisions from templates, scales idle ones to zero, and applies `spec.traffic`.
 */
export const startKnative = (context: ClusterContext, plane: DataPlane): KnativeActivator => {
  const state: KnativeState = { made: new Map(), applied: new Map(), asked: new Map() };
  const enqueueService = (service: KubeObject): void =>
    scheduleOnce(context, `Knative ${service.metadata.uid}`, 1, () =>
      reconcileKnativeService(context, plane, state, service),
    );
  const enqueueRevision = (revision: KubeObject): void =>
    scheduleOnce(context, `Revision ${revision.metadata.uid}`, 1, () => reconcileRevision(context, revision));
  const findKnativeOwnerName = (object: KubeObject, kind: string): string | undefined =>
    object.metadata.ownerReferences?.find((owner) => owner.kind === kind && owner.apiVersion.startsWith('serving.'))
      ?.name;
  context.store.listeners.add(({ resource, object, type }) => {
    const { namespace = '' } = object.metadata;
    if (type === 'DELETED') return;
    if (resource === KNATIVE_SERVICES) enqueueService(object);
    if (resource === REVISIONS) {
      enqueueRevision(object);
      if (type === 'ADDED') scheduleScaleToZero(context, state.asked, object);
      const service = findStoredObject(
        context.store,
        KNATIVE_SERVICES,
        namespace,
        findKnativeOwnerName(object, 'Service') ?? '',
      );
      if (service !== undefined) enqueueService(service);
    }
    if (resource === DEPLOYMENTS) {
      const revision = findStoredObject(
        context.store,
        REVISIONS,
        namespace,
        findKnativeOwnerName(object, 'Revision') ?? '',
      );
      if (revision !== undefined) enqueueRevision(revision);
    }
  });
  return { ask: (service) => activateRevision(context, state.asked, service) };
};
