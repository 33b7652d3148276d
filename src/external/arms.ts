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

export const ownerIn = (look: PollResult, arm: Arm): KubeObject | null => look.engine.arms(look)[arm].owner;

const listOf = (look: PollResult, arm: Arm): ListRef => {
  const owner = ownerIn(look, arm);
  return listRef(POD, look.ref.namespace, owner === null ? NO_PODS : selectorText(deploymentOf(owner).selector));
};

export const podLists = (look: PollResult): readonly ListRef[] =>
  ARMS.filter((arm) => ownerIn(look, arm) !== null).map((arm) => listOf(look, arm));

/** Those on their way out may be of the revision before. */
export const podsIn = (look: PollResult, arm: Arm): readonly KubeObject[] =>
  listIn(look.seen, listOf(look, arm)).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

const armStatus = (look: PollResult, arm: Arm): ArmStatus | null => {
  const owner = ownerIn(look, arm);
  if (owner === null) return null;
  const { uid, replicas, status, template } = deploymentOf(owner);
  const pods = podsIn(look, arm);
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

/** The route is the engine's, and is not read. */
export const observationOf = (look: PollResult): Observation => ({
  at: look.at,
  asked: weightOnly(0),
  traffic: null,
  trafficProblem: null,
  changedBy: null,
  asWanted: true,
  verification: null,
  progress: null,
  restored: false,
  stable: armStatus(look, 'stable'),
  canary: armStatus(look, 'canary'),
  health: { stable: healthOf(podsIn(look, 'stable')), canary: healthOf(podsIn(look, 'canary')) },
});

/** For what asks metrics: the arms are the engine's. */
export const asWorkload = (base: Workload, look: PollResult): Workload => {
  const [stable, canary] = [podsIn(look, 'stable'), podsIn(look, 'canary')];
  return {
    ...base,
    observe: () => observationOf(look),
    pods: (_seen, _target, arm) => podsIn(look, arm),
    podsOf: (_seen, _target, arm) => listOf(look, arm),
    podsExpression: () => ({ stable: namesOf(stable), canary: namesOf(canary) }),
  };
};

/** Names of the engine's object go into queries. */
const safe = (name: string): string => name.replace(/[^a-z0-9.-]/g, '');

/** With the names that placeholders stand for. */
export const namedByEngine = (target: Target, look: PollResult): Target => {
  const { stable, canary } = look.engine.arms(look);
  return {
    ...target,
    deployment: safe(stable.deployment),
    canaryDeployment: safe(canary.deployment),
    service: stable.service === null ? null : safe(stable.service),
    canaryService: canary.service === null || stable.service === null ? null : safe(canary.service),
    routes: [{ ...look.ref, name: safe(look.engine.route(look)) }],
  };
};
