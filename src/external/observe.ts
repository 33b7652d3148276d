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

type Poller = Pick<Following, 'controllers' | 'cluster' | 'clock' | 'cancelled'>;

/** Of the controller's object alone. */
const snapshotOf = (controller: ExternalController, object: KubeObject): PollResult => {
  const ref = objectRef(controller.kind, object.metadata.namespace ?? '', object.metadata.name);
  return { controller, ref, object, seen: { objects: new Map([[refKey(ref), object]]), lists: new Map() }, at: 0 };
};

export const holderIn = (snapshot: PollResult): KubeObject | null =>
  objectIn(snapshot.seen, snapshot.controller.holder(snapshot));

export interface Listed {
  readonly snapshots: readonly PollResult[];
  /** Kinds that the cluster has, and that could not be listed. */
  readonly unread: readonly { readonly controller: ExternalController; readonly problem: CallProblem }[];
}

/** The objects of all controllers in a namespace; `''`: in all. */
export const listControllers = async (
  { controllers, cluster }: Poller,
  namespace: string,
  signal: () => AbortSignal = deadline,
): Promise<Listed> => {
  const byKind = [...new Map(controllers.map((controller) => [controller.kind.plural, controller])).values()];
  const served = await cluster.discover(
    byKind.map(({ kind }) => kind),
    signal(),
  );
  const there = byKind.filter((_, index) => served.kind !== 'ok' || served.value[index]?.length !== 0);
  const answers = await Promise.all(
    there.map(async (controller) => ({
      controller,
      answer: await cluster.list(listRef(controller.kind, namespace), signal()),
    })),
  );
  const ownerOf = (listed: ExternalController, object: KubeObject): ExternalController =>
    controllers.find((one) => one.kind.plural === listed.kind.plural && one.owns(object)) ?? listed;
  return {
    snapshots: answers.flatMap(({ controller, answer }) =>
      answer.kind === 'ok' ? answer.value.map((object) => snapshotOf(ownerOf(controller, object), object)) : [],
    ),
    unread: answers.flatMap(({ controller, answer }) =>
      answer.kind === 'ok' || answer.kind === 'missing' ? [] : [{ controller, problem: answer }],
    ),
  };
};

/**
 * The object that releases the Deployment of this name, else the one of this name. A Deployment that only shares its name
 * with one is not a controller's, unless the user has named the kind.
 */
export const controllerFor = async (
  { cluster }: Poller,
  snapshots: readonly PollResult[],
  name: string,
  isKindNamed = false,
): Promise<PollResult | null> => {
  const byHolder = snapshots.find((snapshot) => {
    const holder = snapshot.controller.holder(snapshot);
    return holder.kind === DEPLOYMENT.kind && holder.name === name;
  });
  const byName = snapshots.find(({ ref }) => ref.name === name);
  if (isKindNamed) return byName ?? byHolder ?? null;
  if (byHolder !== undefined || byName === undefined) return byHolder ?? null;
  const sameName = await cluster.read(objectRef(DEPLOYMENT, byName.ref.namespace, name), deadline());
  return sameName.kind === 'missing' || sameName.kind === 'forbidden' ? byName : null;
};

/** While the controller's object stays as it is, the rest is read this often. */
const WHOLE_MS: Ms = 15_000;

const completed = async (input: Poller, snapshot: PollResult): Promise<CallResult<PollResult>> => {
  const { controller, seen } = snapshot;
  const isNew = (ref: ReadRef): boolean => !seen.objects.has(refKey(ref)) && !seen.lists.has(refKey(ref));
  const refs = [controller.holder(snapshot), ...controller.reads(snapshot), ...podLists(snapshot)].filter(isNew);
  if (refs.length === 0) {
    const details = await readAll(input.cluster, controller.details(snapshot), untilCancel(input));
    return {
      kind: 'ok',
      value: details.kind === 'read' ? { ...snapshot, seen: mergeCaches(seen, details.seen) } : snapshot,
    };
  }
  const read = await readAll(input.cluster, refs, untilCancel(input));
  return read.kind === 'failed' ? read.problem : completed(input, { ...snapshot, seen: mergeCaches(seen, read.seen) });
};

/** The controller's object first, so that nothing that its status names is older than it. */
export const poll = async (input: Poller, last: PollResult): Promise<CallResult<PollResult>> => {
  const at = input.clock.now();
  const read = await input.cluster.read(last.ref, untilCancel(input));
  if (read.kind !== 'ok') return read;
  const isSame = read.value.metadata.resourceVersion === last.object.metadata.resourceVersion;
  if (isSame && at - last.at < WHOLE_MS) return { kind: 'ok', value: last };
  return completed(input, { ...snapshotOf(last.controller, read.value), at });
};

/** The next poll reads everything. */
export const outdated = (snapshot: PollResult): PollResult => ({ ...snapshot, at: 0 });

const ARMS: readonly Arm[] = ['stable', 'canary'];

export const ownerIn = (snapshot: PollResult, arm: Arm): KubeObject | null =>
  snapshot.controller.arms(snapshot)[arm].owner;

const listOf = (snapshot: PollResult, arm: Arm): ListRef => {
  const owner = ownerIn(snapshot, arm);
  return listRef(POD, snapshot.ref.namespace, owner === null ? NO_PODS : selectorText(deploymentOf(owner).selector));
};

const podLists = (snapshot: PollResult): readonly ListRef[] =>
  ARMS.filter((arm) => ownerIn(snapshot, arm) !== null).map((arm) => listOf(snapshot, arm));

/** Those on their way out may be of the revision before. */
export const podsIn = (snapshot: PollResult, arm: Arm): readonly KubeObject[] =>
  listIn(snapshot.seen, listOf(snapshot, arm)).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

const armStatus = (snapshot: PollResult, arm: Arm): ArmStatus | null => {
  const owner = ownerIn(snapshot, arm);
  if (owner === null) return null;
  const { uid, replicas, status, template } = deploymentOf(owner);
  const pods = podsIn(snapshot, arm);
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

/** The route is the controller's, and is not read. */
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
  stable: armStatus(snapshot, 'stable'),
  canary: armStatus(snapshot, 'canary'),
  health: { stable: healthOf(podsIn(snapshot, 'stable')), canary: healthOf(podsIn(snapshot, 'canary')) },
});

/** For what asks metrics: the arms are the controller's. */
export const asWorkload = (base: Workload, snapshot: PollResult): Workload => {
  const [stable, canary] = [podsIn(snapshot, 'stable'), podsIn(snapshot, 'canary')];
  return {
    ...base,
    observe: () => observationOf(snapshot),
    pods: (_seen, _target, arm) => podsIn(snapshot, arm),
    podsOf: (_seen, _target, arm) => listOf(snapshot, arm),
    podsExpression: () => ({ stable: namesOf(stable), canary: namesOf(canary) }),
  };
};

/** Names of the controller's object go into queries. */
const safe = (name: string): string => name.replace(/[^a-z0-9.-]/g, '');

/** With the placeholders resolved. */
export const namedByController = (target: Target, snapshot: PollResult): Target => {
  const { stable, canary } = snapshot.controller.arms(snapshot);
  return {
    ...target,
    deployment: safe(stable.deployment),
    canaryDeployment: safe(canary.deployment),
    service: stable.service === null ? null : safe(stable.service),
    canaryService: canary.service === null || stable.service === null ? null : safe(canary.service),
    routes: [{ ...snapshot.ref, name: safe(snapshot.controller.route(snapshot)) }],
  };
};
