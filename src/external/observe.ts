import {
  DEPLOYMENT,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  objectIn,
  objectRef,
  POD,
  type ReadRef,
  refKey,
} from '../kube/objects/objects.ts';
import type { CallProblem, CallResult } from '../ports/cluster.ts';
import type { ExternalController } from '../ports/external-controller.ts';
import type { Workload } from '../ports/workload.ts';
import type { ArmStatus, Observation } from '../rollout/model/observation.ts';
import type { Target } from '../rollout/model/plan.ts';
import { healthOf } from '../rollout/model/pod-health.ts';
import { weightOnly } from '../rollout/model/traffic.ts';
import { mergeCaches, readAll } from '../rollout/reconciler/observe.ts';
import type { Arm, Ms } from '../util/units.ts';
import { namesOf } from '../workloads/deployment/pods.ts';
import { areStarting, worstPod } from '../workloads/deployment/read/pod-problem.ts';
import { livesOf } from '../workloads/deployment/read/restarts.ts';
import { NO_PODS, selectorText } from '../workloads/deployment/read/selectors.ts';
import { deploymentOf } from '../workloads/deployment/read/shape.ts';
import { templateHash } from '../workloads/deployment/read/template.ts';
import { deadline, type Following, type PollResult, untilCancel } from './context.ts';
import { imagesIn } from './controllers/shared.ts';

type PollContext = Pick<Following, 'controllers' | 'cluster' | 'clock' | 'cancelled'>;

/** Creates a snapshot that holds only the controller's object, without its related objects. */
const createInitialSnapshot = (controller: ExternalController, object: KubeObject): PollResult => {
  const ref = objectRef(controller.kind, object.metadata.namespace ?? '', object.metadata.name);
  return { controller, ref, object, seen: { objects: new Map([[refKey(ref), object]]), lists: new Map() }, at: 0 };
};

export const holderIn = (snapshot: PollResult): KubeObject | null =>
  objectIn(snapshot.seen, snapshot.controller.holder(snapshot));

export interface Listed {
  readonly snapshots: readonly PollResult[];
  /** The controller kinds that the cluster serves, but that could not be listed. */
  readonly unread: readonly { readonly controller: ExternalController; readonly problem: CallProblem }[];
}

/** Lists the Flagger Canaries and Argo Rollouts in a namespace. An empty `namespace` means all namespaces. */
export const listControllers = async (
  { controllers, cluster }: PollContext,
  namespace: string,
  signal: () => AbortSignal = deadline,
): Promise<Listed> => {
  const controllersByKind = [
    ...new Map(controllers.map((controller) => [controller.kind.plural, controller])).values(),
  ];
  const discovery = await cluster.discover(
    controllersByKind.map(({ kind }) => kind),
    signal(),
  );
  const installedControllers = controllersByKind.filter(
    (_, index) => discovery.kind !== 'ok' || discovery.value[index]?.length !== 0,
  );
  const responses = await Promise.all(
    installedControllers.map(async (controller) => ({
      controller,
      answer: await cluster.list(listRef(controller.kind, namespace), signal()),
    })),
  );
  const findOwningController = (listedController: ExternalController, object: KubeObject): ExternalController =>
    controllers.find(
      (controller) => controller.kind.plural === listedController.kind.plural && controller.owns(object),
    ) ?? listedController;
  return {
    snapshots: responses.flatMap(({ controller, answer }) =>
      answer.kind === 'ok'
        ? answer.value.map((object) => createInitialSnapshot(findOwningController(controller, object), object))
        : [],
    ),
    unread: responses.flatMap(({ controller, answer }) =>
      answer.kind === 'ok' || answer.kind === 'missing' ? [] : [{ controller, problem: answer }],
    ),
  };
};

/**
 * Finds the Canary or Rollout that releases the Deployment with this name, or else the one that has this name itself. A
 * Deployment that merely shares its name with such an object is not managed by it, unless the user named the kind.
 */
export const controllerFor = async (
  { cluster }: PollContext,
  snapshots: readonly PollResult[],
  name: string,
  isKindNamed = false,
): Promise<PollResult | null> => {
  const matchByDeployment = snapshots.find((snapshot) => {
    const holder = snapshot.controller.holder(snapshot);
    return holder.kind === DEPLOYMENT.kind && holder.name === name;
  });
  const matchByName = snapshots.find(({ ref }) => ref.name === name);
  if (isKindNamed) return matchByName ?? matchByDeployment ?? null;
  if (matchByDeployment !== undefined || matchByName === undefined) return matchByDeployment ?? null;
  const deploymentResponse = await cluster.read(objectRef(DEPLOYMENT, matchByName.ref.namespace, name), deadline());
  return deploymentResponse.kind === 'missing' || deploymentResponse.kind === 'forbidden' ? matchByName : null;
};

/** While the controller's object is unchanged, its related objects are re-read at this interval. */
const FULL_READ_INTERVAL_MS: Ms = 15_000;

const readRelatedObjects = async (input: PollContext, snapshot: PollResult): Promise<CallResult<PollResult>> => {
  const { controller, seen } = snapshot;
  const isUncached = (ref: ReadRef): boolean => !seen.objects.has(refKey(ref)) && !seen.lists.has(refKey(ref));
  const refs = [controller.holder(snapshot), ...controller.reads(snapshot), ...listPodReads(snapshot)].filter(
    isUncached,
  );
  if (refs.length === 0) {
    const details = await readAll(input.cluster, controller.details(snapshot), untilCancel(input));
    return {
      kind: 'ok',
      value: details.kind === 'read' ? { ...snapshot, seen: mergeCaches(seen, details.seen) } : snapshot,
    };
  }
  const readResult = await readAll(input.cluster, refs, untilCancel(input));
  return readResult.kind === 'failed'
    ? readResult.problem
    : readRelatedObjects(input, { ...snapshot, seen: mergeCaches(seen, readResult.seen) });
};

/**
 * Reads the controller's object first, so that the objects that its status refers to are never older than the status.
 */
export const poll = async (input: PollContext, previous: PollResult): Promise<CallResult<PollResult>> => {
  const at = input.clock.now();
  const response = await input.cluster.read(previous.ref, untilCancel(input));
  if (response.kind !== 'ok') return response;
  const isUnchanged = response.value.metadata.resourceVersion === previous.object.metadata.resourceVersion;
  if (isUnchanged && at - previous.at < FULL_READ_INTERVAL_MS) return { kind: 'ok', value: previous };
  return readRelatedObjects(input, { ...createInitialSnapshot(previous.controller, response.value), at });
};

/** Marks the snapshot as stale, so that the next poll re-reads all related objects. */
export const outdated = (snapshot: PollResult): PollResult => ({ ...snapshot, at: 0 });

const VERSION_ROLES: readonly Arm[] = ['stable', 'canary'];

export const ownerIn = (snapshot: PollResult, version: Arm): KubeObject | null =>
  snapshot.controller.arms(snapshot)[version].owner;

const getPodListRef = (snapshot: PollResult, version: Arm): ListRef => {
  const owner = ownerIn(snapshot, version);
  return listRef(POD, snapshot.ref.namespace, owner === null ? NO_PODS : selectorText(deploymentOf(owner).selector));
};

const listPodReads = (snapshot: PollResult): readonly ListRef[] =>
  VERSION_ROLES.filter((version) => ownerIn(snapshot, version) !== null).map((version) =>
    getPodListRef(snapshot, version),
  );

/** Terminating pods are excluded, because they may belong to the previous revision. */
export const podsIn = (snapshot: PollResult, version: Arm): readonly KubeObject[] =>
  listIn(snapshot.seen, getPodListRef(snapshot, version)).filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined,
  );

const buildVersionStatus = (snapshot: PollResult, version: Arm): ArmStatus | null => {
  const owner = ownerIn(snapshot, version);
  if (owner === null) return null;
  const { uid, replicas, status, template } = deploymentOf(owner);
  const pods = podsIn(snapshot, version);
  return {
    uid,
    replicas,
    ready: status.ready,
    endpoints: null,
    rolledOut: status.ready === replicas,
    template: templateHash(template),
    images: imagesIn(owner),
    imageIds: [],
    problem: areStarting(pods) ? null : worstPod(pods),
    lives: livesOf(pods),
  };
};

/** The observation has no traffic data, because the controller manages the route and the action does not read it. */
export const observationOf = (snapshot: PollResult): Observation => ({
  at: snapshot.at,
  asked: weightOnly(0),
  traffic: null,
  trafficProblem: null,
  changedBy: null,
  asWanted: true,
  verification: null,
  progress: null,
  restored: false,
  stable: buildVersionStatus(snapshot, 'stable'),
  canary: buildVersionStatus(snapshot, 'canary'),
  health: { stable: healthOf(podsIn(snapshot, 'stable')), canary: healthOf(podsIn(snapshot, 'canary')) },
});

/** Adapts a `Workload` for metric queries, so that stable and canary refer to the external controller's pods. */
export const asWorkload = (base: Workload, snapshot: PollResult): Workload => {
  const [stable, canary] = [podsIn(snapshot, 'stable'), podsIn(snapshot, 'canary')];
  return {
    ...base,
    observe: () => observationOf(snapshot),
    pods: (_seen, _target, version) => podsIn(snapshot, version),
    podsOf: (_seen, _target, version) => getPodListRef(snapshot, version),
    podsExpression: () => ({ stable: namesOf(stable), canary: namesOf(canary) }),
  };
};

/** Removes unsafe characters, because names from the controller's object are inserted into queries. */
const sanitizeNameForQuery = (name: string): string => name.replace(/[^a-z0-9.-]/g, '');

/**
 * Sets the target's Deployment, Service and route names to the controller's, so that query placeholders resolve to
 * them.
 */
export const namedByController = (target: Target, snapshot: PollResult): Target => {
  const { stable, canary } = snapshot.controller.arms(snapshot);
  return {
    ...target,
    deployment: sanitizeNameForQuery(stable.deployment),
    canaryDeployment: sanitizeNameForQuery(canary.deployment),
    service: stable.service === null ? null : sanitizeNameForQuery(stable.service),
    canaryService: canary.service === null || stable.service === null ? null : sanitizeNameForQuery(canary.service),
    routes: [{ ...snapshot.ref, name: sanitizeNameForQuery(snapshot.controller.route(snapshot)) }],
  };
};
