import type { Context } from './context.ts';
import { controllerReference, DEPLOYMENTS, KNATIVE_SERVICES, REVISIONS, soon } from './context.ts';
import type { DataPlane } from './gateway.ts';
import { routeKey } from './gateway.ts';
import type { Asked } from './knative-revisions.ts';
import { ask, condition, isTrue, MANAGER, reconcileRevision, revisionsOf, watchIdle } from './knative-revisions.ts';
import type { Condition, Json, KubeObject } from './objects.ts';
import { asJson, clone, sameJson, viewSpec, viewStatus } from './objects.ts';
import { create, find, update } from './store.ts';

interface Target {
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
  readonly traffic?: readonly Target[];
}

interface ServiceStatus {
  readonly latestReadyRevisionName: string;
  readonly traffic: readonly Target[];
}

/** What is a Configuration and a Route in a real cluster. */
interface State {
  /** By uid of the Service: the template that the newest revision is from, and its number. */
  readonly made: Map<string, { readonly template: Json; readonly generation: number }>;
  /** By uid: the traffic that the data plane has. */
  readonly applied: Map<string, readonly Target[]>;
  readonly asked: Asked;
}

export interface Activator {
  /** Whoever is sent to a revision says so: it keeps its pods, or gets one. */
  ask(service: string): void;
}

const revisionName = (service: KubeObject, generation: number): string =>
  `${service.metadata.name}-${String(generation).padStart(5, '0')}`;

/** Each other template is a revision more, whatever else of the Service changes (pkg/reconciler/configuration). */
const makeRevision = (context: Context, state: State, service: KubeObject): number => {
  const { uid = '', namespace = '', name } = service.metadata;
  const { template } = viewSpec<ServiceSpec>(service);
  const last = state.made.get(uid);
  if (last !== undefined && sameJson(last.template, template)) return last.generation;
  const generation = (last?.generation ?? 0) + 1;
  state.made.set(uid, { template: asJson(clone(template)), generation });
  const labels = {
    ...template.metadata?.labels,
    'serving.knative.dev/configuration': name,
    'serving.knative.dev/configurationGeneration': String(generation),
    'serving.knative.dev/service': name,
  };
  const metadata = {
    name: revisionName(service, generation),
    namespace,
    labels,
    annotations: { ...template.metadata?.annotations },
    ownerReferences: [controllerReference(service)],
  };
  const revision = { apiVersion: 'serving.knative.dev/v1', kind: 'Revision', metadata, spec: clone(template.spec) };
  create(context.store, REVISIONS, revision, MANAGER);
  return generation;
};

const generationOf = ({ metadata }: KubeObject): number =>
  Number(metadata.labels?.['serving.knative.dev/configurationGeneration'] ?? '0');

/** Entries by their revisions; null while one of them is missing or not ready: then nothing is changed (traffic.go). */
const resolved = (context: Context, service: KubeObject, latest: string): readonly Target[] | null => {
  const { traffic = [] } = viewSpec<ServiceSpec>(service);
  const named = traffic.map((entry) => ({ ...entry, revisionName: entry.revisionName ?? latest }));
  const isServed = named.every((entry) => {
    const revision = find(context.store, REVISIONS, service.metadata.namespace ?? '', entry.revisionName);
    return revision !== undefined && isTrue(revision, 'Ready');
  });
  return isServed ? named : null;
};

const configured = (revisions: readonly KubeObject[], created: string): Condition => {
  const revision = revisions.find(({ metadata }) => metadata.name === created);
  const ready = viewStatus<{ conditions: Condition[] }>(revision ?? ({} as KubeObject)).conditions?.find(
    ({ type }) => type === 'Ready',
  );
  if (ready?.status === 'True') return condition('ConfigurationsReady', 'True');
  return ready?.status === 'False'
    ? condition(
        'ConfigurationsReady',
        'False',
        'RevisionFailed',
        `Revision "${created}" failed with message: ${ready.message}.`,
      )
    : condition('ConfigurationsReady', 'Unknown');
};

const routed = (targets: readonly Target[] | null, isApplied: boolean): Condition => {
  if (targets === null) return condition('RoutesReady', 'False', 'RevisionMissing', 'A revision is not ready.');
  return isApplied
    ? condition('RoutesReady', 'True')
    : condition('RoutesReady', 'Unknown', 'OutOfDate', 'The Route is still working.');
};

const apply = (
  context: Context,
  plane: DataPlane,
  state: State,
  service: KubeObject,
  targets: readonly Target[],
): void => {
  const { uid = '', namespace = '', name } = service.metadata;
  const route = routeKey('ksvc', namespace, name);
  const backends = targets.map((one) => ({ service: `${namespace}/${one.revisionName}`, weight: one.percent ?? 0 }));
  state.applied.set(uid, targets);
  plane.rules.set(route, [{ route, index: 0, backends }]);
  reconcileService(context, plane, state, service);
};

const applyLater = (context: Context, plane: DataPlane, state: State, service: KubeObject): void =>
  soon(context, `ksvc ${service.metadata.uid}`, context.pace.routeApplyDelayMs, () => {
    const now = find(context.store, KNATIVE_SERVICES, service.metadata.namespace ?? '', service.metadata.name);
    if (now === undefined) return;
    const latest = viewStatus<ServiceStatus>(now).latestReadyRevisionName ?? '';
    const targets = resolved(context, now, latest);
    if (context.pace.gatewayIsFrozen) applyLater(context, plane, state, now);
    else if (targets !== null) apply(context, plane, state, now, targets);
  });

/** pkg/reconciler/service/service.go, with what the Configuration and the Route do for it. */
const reconcileService = (context: Context, plane: DataPlane, state: State, known: KubeObject): void => {
  const { namespace = '', name } = known.metadata;
  const service = find(context.store, KNATIVE_SERVICES, namespace, name);
  if (service === undefined || service.metadata.uid !== known.metadata.uid) return;
  const created = revisionName(service, makeRevision(context, state, service));
  const revisions = revisionsOf(context, service).sort((a, b) => generationOf(b) - generationOf(a));
  const latest = revisions.find((one) => isTrue(one, 'Ready'))?.metadata.name ?? '';
  const targets = latest === '' ? null : resolved(context, service, latest);
  const applied = state.applied.get(service.metadata.uid ?? '') ?? [];
  const isApplied = targets !== null && sameJson(targets, applied);
  const own = [configured(revisions, created), routed(targets, isApplied)];
  const worst = own.find(({ status }) => status === 'False') ?? own.find(({ status }) => status === 'Unknown');
  const status = asJson({
    observedGeneration: service.metadata.generation ?? 1,
    conditions: [...own, { ...(worst ?? condition('Ready', 'True')), type: 'Ready' }],
    latestCreatedRevisionName: created,
    latestReadyRevisionName: latest,
    traffic: applied.map((entry) => ({ ...entry, latestRevision: entry.latestRevision === true })),
  });
  update(context.store, KNATIVE_SERVICES, service, { ...service, status }, { ...MANAGER, statusOnly: true });
  if (targets !== null && !isApplied) applyLater(context, plane, state, service);
};

/** Plays Knative Serving: revisions from templates, their pods as long as somebody asks for them, and `spec.traffic`. */
export const startKnative = (context: Context, plane: DataPlane): Activator => {
  const state: State = { made: new Map(), applied: new Map(), asked: new Map() };
  const serviceLater = (service: KubeObject): void =>
    soon(context, `Knative ${service.metadata.uid}`, 1, () => reconcileService(context, plane, state, service));
  const revisionLater = (revision: KubeObject): void =>
    soon(context, `Revision ${revision.metadata.uid}`, 1, () => reconcileRevision(context, revision));
  const ownerOf = (object: KubeObject, kind: string): string | undefined =>
    object.metadata.ownerReferences?.find((one) => one.kind === kind && one.apiVersion.startsWith('serving.'))?.name;
  context.store.listeners.add(({ resource, object, type }) => {
    const { namespace = '' } = object.metadata;
    if (type === 'DELETED') return;
    if (resource === KNATIVE_SERVICES) serviceLater(object);
    if (resource === REVISIONS) {
      revisionLater(object);
      if (type === 'ADDED') watchIdle(context, state.asked, object);
      const service = find(context.store, KNATIVE_SERVICES, namespace, ownerOf(object, 'Service') ?? '');
      if (service !== undefined) serviceLater(service);
    }
    if (resource === DEPLOYMENTS) {
      const revision = find(context.store, REVISIONS, namespace, ownerOf(object, 'Revision') ?? '');
      if (revision !== undefined) revisionLater(revision);
    }
  });
  return { ask: (service) => ask(context, state.asked, service) };
};
