import { readObjects } from '../../base/calls/read-objects.ts';
import { createApiTimeout } from '../../base/calls/retry.ts';
import { parseDeployment } from '../../base/kube/deployment.ts';
import { DEPLOYMENT, type KubeObject, ObjectCache, POD } from '../../base/kube/objects.ts';
import { hashPodTemplate } from '../../base/kube/pod-template.ts';
import { listPodTroubles } from '../../base/kube/pod-trouble.ts';
import { createListRef, createObjectRef, type ListRef, type ReadRef, toCacheKey } from '../../base/kube/refs.ts';
import { buildRestartFingerprintsByPod } from '../../base/kube/restart-fingerprints.ts';
import { MATCH_NO_PODS_SELECTOR, toLabelSelectorQuery } from '../../base/kube/selecting.ts';
import type { Observation, VersionStatus } from '../../base/model/observation.ts';
import { readPodHealth } from '../../base/model/pod-health.ts';
import type { Target } from '../../base/model/target.ts';
import { toTrafficSplit } from '../../base/model/traffic.ts';
import type { CallProblem, CallResult } from '../../base/ports/cluster.ts';
import type { ExternalController } from '../../base/ports/external-controller.ts';
import type { Workload } from '../../base/ports/workload.ts';
import type { Ms, VersionRole } from '../../base/util/units.ts';
import { buildRegexFromPodNames } from '../../core/workloads/pods.ts';
import { listPodTemplateImages } from './adapters/shared.ts';
import { type ControllerContext, type ControllerPoll, createJobTimeout } from './context.ts';

type PollContext = Pick<ControllerContext, 'controllers' | 'cluster' | 'clock' | 'cancelSignal'>;

/** Creates a snapshot that holds only the controller's object, without its related objects. */
const createInitialSnapshot = (controller: ExternalController, object: KubeObject): ControllerPoll => {
  const ref = createObjectRef(controller.kind, object.metadata.namespace ?? '', object.metadata.name);
  return {
    controller,
    ref,
    object,
    cache: new ObjectCache({ objects: new Map([[toCacheKey(ref), object]]), lists: new Map() }),
    polledAt: 0,
  };
};

export const findPodTemplateObject = (snapshot: ControllerPoll): KubeObject | null =>
  snapshot.cache.get(snapshot.controller.getTemplateOwner(snapshot));

export interface ControllerListing {
  readonly snapshots: readonly ControllerPoll[];
  /** The controller kinds that the cluster serves, but that could not be listed. */
  readonly unlistedKinds: readonly { readonly controller: ExternalController; readonly problem: CallProblem }[];
}

/** Lists the Flagger Canaries and Argo Rollouts in a namespace. An empty `namespace` means all namespaces. */
export const listControllerObjects = async (
  { controllers, cluster }: PollContext,
  namespace: string,
  signal: () => AbortSignal = createApiTimeout,
): Promise<ControllerListing> => {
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
      answer: await cluster.list(createListRef(controller.kind, namespace), signal()),
    })),
  );
  const snapshots: ControllerPoll[] = [];
  const unlistedKinds: ControllerListing['unlistedKinds'][number][] = [];
  for (const { controller, answer } of responses) {
    if (answer.kind === 'missing') continue;
    if (answer.kind !== 'ok') {
      unlistedKinds.push({ controller, problem: answer });
      continue;
    }
    for (const object of answer.value) {
      const owner = controllers.find(
        (candidate) => candidate.kind.plural === controller.kind.plural && candidate.owns(object),
      );
      snapshots.push(createInitialSnapshot(owner ?? controller, object));
    }
  }
  return { snapshots, unlistedKinds };
};

/**
 * Finds the Flagger Canary or Argo Rollout for a name. An object that targets the Deployment of that name is preferred,
 * and otherwise one that has the name itself. The latter is ignored if an unrelated Deployment has the same name,
 * unless the user wrote the kind, as in `rollout/checkout`.
 */
export const findControllerObjectByName = async (
  { cluster }: PollContext,
  snapshots: readonly ControllerPoll[],
  name: string,
  isKindNamed = false,
): Promise<ControllerPoll | null> => {
  const matchByDeployment = snapshots.find((snapshot) => {
    const holder = snapshot.controller.getTemplateOwner(snapshot);
    return holder.kind === DEPLOYMENT.kind && holder.name === name;
  });
  const matchByName = snapshots.find(({ ref }) => ref.name === name);
  if (isKindNamed) return matchByName ?? matchByDeployment ?? null;
  if (matchByDeployment !== undefined) return matchByDeployment;
  if (matchByName === undefined) return null;
  const deploymentResponse = await cluster.read(
    createObjectRef(DEPLOYMENT, matchByName.ref.namespace, name),
    createApiTimeout(),
  );
  return deploymentResponse.kind === 'missing' || deploymentResponse.kind === 'forbidden' ? matchByName : null;
};

/** While the controller's object is unchanged, its related objects are re-read at this interval. */
const FULL_READ_INTERVAL_MS: Ms = 15_000;

const readRelatedObjects = async (
  input: PollContext,
  snapshot: ControllerPoll,
): Promise<CallResult<ControllerPoll>> => {
  const { controller, cache } = snapshot;
  const isUncached = (ref: ReadRef): boolean =>
    !cache.objects.has(toCacheKey(ref)) && !cache.lists.has(toCacheKey(ref));
  const refs = [
    controller.getTemplateOwner(snapshot),
    ...controller.listReads(snapshot),
    ...buildStableAndCanaryPodListRequests(snapshot),
  ].filter(isUncached);
  if (refs.length === 0) {
    const details = await readObjects(input.cluster, controller.listOptionalReads(snapshot), createJobTimeout(input));
    return {
      kind: 'ok',
      value: details.kind === 'read' ? { ...snapshot, cache: cache.merge(details.cache) } : snapshot,
    };
  }
  const readResult = await readObjects(input.cluster, refs, createJobTimeout(input));
  if (readResult.kind === 'failed') return readResult.problem;
  return readRelatedObjects(input, { ...snapshot, cache: cache.merge(readResult.cache) });
};

/**
 * Polls a Flagger Canary or Argo Rollout and its related objects. The Canary or Rollout is read first, so that the
 * objects that its status refers to are never older than that status.
 */
export const pollController = async (
  input: PollContext,
  previous: ControllerPoll,
): Promise<CallResult<ControllerPoll>> => {
  const polledAt = input.clock.now();
  const response = await input.cluster.read(previous.ref, createJobTimeout(input));
  if (response.kind !== 'ok') return response;
  const isUnchanged = response.value.metadata.resourceVersion === previous.object.metadata.resourceVersion;
  if (isUnchanged && polledAt - previous.polledAt < FULL_READ_INTERVAL_MS) return { kind: 'ok', value: previous };
  return readRelatedObjects(input, { ...createInitialSnapshot(previous.controller, response.value), polledAt });
};

/** Marks the snapshot as stale, so that the next poll re-reads all related objects. */
export const markSnapshotStale = (snapshot: ControllerPoll): ControllerPoll => ({ ...snapshot, polledAt: 0 });

const VERSION_ROLES: readonly VersionRole[] = ['stable', 'canary'];

export const findVersionPodOwner = (snapshot: ControllerPoll, version: VersionRole): KubeObject | null =>
  snapshot.controller.readVersions(snapshot)[version].owner;

const getPodListRef = (snapshot: ControllerPoll, version: VersionRole): ListRef => {
  const owner = findVersionPodOwner(snapshot, version);
  return createListRef(
    POD,
    snapshot.ref.namespace,
    owner === null ? MATCH_NO_PODS_SELECTOR : toLabelSelectorQuery(parseDeployment(owner).selector),
  );
};

const buildStableAndCanaryPodListRequests = (snapshot: ControllerPoll): readonly ListRef[] =>
  VERSION_ROLES.filter((version) => findVersionPodOwner(snapshot, version) !== null).map((version) =>
    getPodListRef(snapshot, version),
  );

/**
 * Lists the pods of stable or the canary under Flagger or Argo Rollouts. Terminating pods are excluded, because they
 * may belong to the previous revision.
 */
export const listControllerVersionPods = (snapshot: ControllerPoll, version: VersionRole): readonly KubeObject[] =>
  snapshot.cache
    .list(getPodListRef(snapshot, version))
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);

const buildVersionStatus = (snapshot: ControllerPoll, version: VersionRole): VersionStatus | null => {
  const owner = findVersionPodOwner(snapshot, version);
  if (owner === null) return null;
  const { uid, replicas, status, template } = parseDeployment(owner);
  const pods = listControllerVersionPods(snapshot, version);
  return {
    uid,
    replicas,
    ready: status.ready,
    readyEndpoints: null,
    rolledOut: status.ready === replicas,
    templateHash: hashPodTemplate(template),
    images: listPodTemplateImages(owner),
    imageIds: [],
    problem: listPodTroubles(pods).find(({ reason }) => reason !== undefined)?.text ?? null,
    restartFingerprints: buildRestartFingerprintsByPod(pods),
  };
};

/**
 * Summarises the stable and canary pods of a Flagger or Argo Rollouts release. The result has no traffic data, because
 * the controller manages the route and this action does not read it.
 */
export const summariseControllerPods = (snapshot: ControllerPoll): Observation => ({
  polledAt: snapshot.polledAt,
  desiredTraffic: toTrafficSplit(0),
  observedTraffic: null,
  trafficProblem: null,
  routeChangedBy: null,
  hasDesiredTraffic: true,
  verification: null,
  progress: null,
  isRouteRestored: false,
  stable: buildVersionStatus(snapshot, 'stable'),
  canary: buildVersionStatus(snapshot, 'canary'),
  podHealth: {
    stable: readPodHealth(listControllerVersionPods(snapshot, 'stable')),
    canary: readPodHealth(listControllerVersionPods(snapshot, 'canary')),
  },
});

/** Adapts a `Workload` for metric queries, so that stable and canary refer to the external controller's pods. */
export const createWorkloadFromControllerPods = (base: Workload, snapshot: ControllerPoll): Workload => {
  const stable = listControllerVersionPods(snapshot, 'stable');
  const canary = listControllerVersionPods(snapshot, 'canary');
  return {
    ...base,
    observe: () => summariseControllerPods(snapshot),
    listPods: (_seen, _target, version) => listControllerVersionPods(snapshot, version),
    getPodsRef: (_seen, _target, version) => getPodListRef(snapshot, version),
    podsExpression: () => ({ stable: buildRegexFromPodNames(stable), canary: buildRegexFromPodNames(canary) }),
  };
};

/** Removes unsafe characters, because names from the controller's object are inserted into queries. */
const sanitizeNameForQuery = (name: string): string => name.replace(/[^a-z0-9.-]/g, '');

/**
 * Sets the target's Deployment, Service and route names to the controller's, so that query placeholders resolve to
 * them.
 */
export const withControllerObjectNames = (target: Target, snapshot: ControllerPoll): Target => {
  const { stable, canary } = snapshot.controller.readVersions(snapshot);
  return {
    ...target,
    deployment: sanitizeNameForQuery(stable.deployment),
    canaryDeployment: sanitizeNameForQuery(canary.deployment),
    service: stable.service === null ? null : sanitizeNameForQuery(stable.service),
    canaryService: canary.service === null || stable.service === null ? null : sanitizeNameForQuery(canary.service),
    routes: [{ ...snapshot.ref, name: sanitizeNameForQuery(snapshot.controller.getRoutePlaceholder(snapshot)) }],
  };
};
