import { type KubeObject, type ListRef, listIn, listRef, POD } from '../kube/objects/objects.ts';
import type { Workload } from '../ports/workload.ts';
import type { ArmStatus, Observation } from '../rollout/model/observation.ts';
import type { Target } from '../rollout/model/plan.ts';
import { healthOf } from '../rollout/model/pod-health.ts';
import { weightOnly } from '../rollout/model/traffic.ts';
import type { Arm } from '../util/units.ts';
import { namesOf } from '../workloads/deployment/pods.ts';
import { areStarting, worstPod } from '../workloads/deployment/read/pod-problem.ts';
import { livesOf } from '../workloads/deployment/read/restarts.ts';
import { NO_PODS, selectorText } from '../workloads/deployment/read/selectors.ts';
import { deploymentOf } from '../workloads/deployment/read/shape.ts';
import { templateHash } from '../workloads/deployment/read/template.ts';
import type { PollResult } from './context.ts';
import { imagesIn } from './controllers/shared.ts';

const ARMS: readonly Arm[] = ['stable', 'canary'];

export const ownerIn = (snapshot: PollResult, arm: Arm): KubeObject | null =>
  snapshot.controller.arms(snapshot)[arm].owner;

const listOf = (snapshot: PollResult, arm: Arm): ListRef => {
  const owner = ownerIn(snapshot, arm);
  return listRef(POD, snapshot.ref.namespace, owner === null ? NO_PODS : selectorText(deploymentOf(owner).selector));
};

export const podLists = (snapshot: PollResult): readonly ListRef[] =>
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

/** With the names that placeholders stand for. */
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
