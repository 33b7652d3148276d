import { copiedResourcesOf } from '../../kube/objects/managed.ts';
import { refText } from '../../kube/objects/objects.ts';
import { formatDuration, formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import { hasMatch } from '../model/cohort.ts';
import { cohortText } from '../model/cohort-text.ts';
import type { Plan } from '../model/plan.ts';
import type { Rollout, StageName } from '../model/rollout.ts';
import { startingText } from '../model/workload-kind.ts';
import { allTrafficOf } from './bypass-traffic.ts';
import { isInPlace, isOldVersion } from './phases/in-place.ts';

const STAGE_TEXT: Readonly<Partial<Record<StageName, (rollout: Rollout) => string>>> = {
  claim: ({ plan }) =>
    `marking the objects of ${plan.target.namespace}/${plan.target.deployment} as part of this rollout`,
  'canary-service': ({ plan }) => `creating the Service ${plan.target.canaryService}`,
  pin: ({ plan }) => `pinning the traffic to ${plan.target.succeeds?.stable}, whatever is deployed next`,
  withdraw: ({ plan }) => `deploying the old version again in place of ${plan.target.canaryDeployment}`,
  preview: () => 'starting a pod of the new version for the preview',
  'preview-ready': () => 'waiting for the pod of the preview',
  canary: ({ plan }) => startingText(plan.target),
  smoke: ({ plan }) => `asking the canary: ${plan.smoke?.map(({ path }) => path).join(', ')}`,
  watchdog: ({ plan }) =>
    `starting the watchdog: it returns the traffic when this run is silent for ${formatDuration(plan.watchdog?.afterMs ?? 0)}`,
  'hold-autoscaler': ({ plan }) =>
    isPaused(plan)
      ? `pausing ${autoscalerText(plan)}`
      : `holding ${autoscalerText(plan)} at ${plan.stableReplicas} pods or more`,
  companions: ({ plan }) => `copying for the canary: ${copiesText(copiedResourcesOf(plan.target, false))}`,
  'scraped-services': ({ plan }) =>
    `copying for the canary, to have it scraped: ${copiesText(copiedResourcesOf(plan.target, true))}`,
  'read-stable': ({ plan }) => `looking which version the Deployment ${plan.target.deployment} runs`,
  'await-stable': ({ plan }) => `waiting for the Deployment ${plan.target.deployment} to run the judged version`,
  'route-entry': () => 'the canary is ready; adding it to the route with weight 0',
  'open-preview': ({ plan: { target } }) =>
    target.preview === undefined ? '' : `opening the new version to requests with ${cohortText(target.preview.cohort)}`,
  settle: ({ plan }) => `watching for ${formatDuration(plan.timings.standMs)} whether the entry stands`,
  scale: ({ plan, step, observation }) => {
    const pods = plan.steps[step]?.canaryReplicas ?? 0;
    return (observation?.canary?.replicas ?? 0) < pods
      ? `scaling the canary to ${pods} pods`
      : `seeing that all ${pods} pods of the canary are ready`;
  },
  'end-cohort': () => "the cohort's time is over; taking its rule out of the route",
  shift: ({ traffic, plan }) =>
    hasMatch(plan.target) && traffic.wanted.cohort !== null
      ? `sending requests with ${cohortText(traffic.wanted.cohort)} to the canary`
      : traffic.wanted.mirror > 0
        ? `sending the canary copies of ${formatWeight(traffic.wanted.mirror)} of the requests`
        : `setting the canary's weight to ${formatWeight(traffic.wanted.canary)}`,
  bake: ({ traffic, plan, step, skipsSteps }) =>
    `weight ${formatWeight(traffic.wanted.canary)} is in force (${traffic.rung ?? 'not verified'}); ${skipsSteps ? 'judging the canary before the steps are skipped' : `holding it for ${formatDuration(plan.steps[step]?.intervalMs ?? 0)}`}`,
  capacity: ({ skipsSteps }) =>
    `${skipsSteps ? 'skipping the steps that are left' : 'all steps passed'}; seeing that the canary has the pods for all traffic`,
  'all-traffic': (rollout) => `sending ${allTrafficOf(rollout)} to the canary`,
  commit: () => 'giving up the way back: from here on there is only forward',
  'update-stable': ({ plan, traffic }) =>
    `updating the Deployment ${plan.target.deployment}${isInPlace(plan) ? ` in place, with ${formatWeight(traffic.wanted.canary)} on the canary` : ''}`,
  'stable-ready': () => 'waiting for the updated stable',
  'without-canary': () => 'the canary has no ready pod any more; returning all traffic to stable',
  'without-stable': () => 'stable has no ready pod; sending all traffic to the canary',
  'revert-stable': ({ observation, plan }) =>
    observation?.stable?.isReleased === true
      ? `reverting the Deployment ${plan.target.deployment} to the old version`
      : `waiting for the Deployment ${plan.target.deployment} to be ready`,
  'return-some': ({ undoes, plan, traffic, observation }) =>
    isInPlace(plan) && !undoes
      ? `stable is updated; judging it with the ${formatWeight(ALL_TRAFFIC - traffic.wanted.canary)} it has`
      : `stable is ready${undoes && isOldVersion(plan, observation?.stable) ? ' and runs the old version' : ''}; returning ${formatWeight(ALL_TRAFFIC - traffic.wanted.canary)} of the traffic to it`,
  'return-all': () => 'returning all traffic to stable',
  'keep-canary': ({ traffic }) =>
    traffic.wanted.canary === ALL_TRAFFIC
      ? 'sending all traffic to the canary'
      : `the canary gets ${formatWeight(traffic.wanted.canary)}, which it has the pods for`,
  'keep-capacity': () => 'scaling the canary for all traffic',
  'way-back': ({ plan, traffic }) =>
    plan.abilities.unit === 'pods' && traffic.firstAt !== null
      ? 'returning all traffic to stable: scaling the canary to 0 and waiting for its pods to terminate'
      : 'returning all traffic to stable',
  drain: () => 'waiting until the canary gets no request any more',
  'restore-route': () => 'putting the route back as it was',
  'remove-canary': ({ plan }) => `removing the Deployment ${plan.target.canaryDeployment}`,
  'give-back': ({ plan }) => `giving the Deployment ${plan.target.canaryDeployment} back`,
  'remove-service': ({ plan }) => `removing the Service ${plan.target.canaryService}`,
  'remove-companions': ({ plan }) => `removing the canary's copies: ${copiesText(plan.target.companions)}`,
  'release-autoscaler': ({ plan }) =>
    isPaused(plan)
      ? `letting ${autoscalerText(plan)} scale again`
      : `giving ${autoscalerText(plan)} its own bounds back`,
  unclaim: () => 'removing our marks',
};

const isPaused = ({ target }: Plan): boolean => target.autoscaler?.ref.kind === 'ScaledObject';

const autoscalerText = ({ target }: Plan): string =>
  target.autoscaler === null ? 'the autoscaler' : refText(target.autoscaler.ref);

const copiesText = (companions: Plan['target']['companions']): string =>
  companions.map(({ ref }) => refText(ref)).join(', ');

/** What a stage does, as it begins; null: there is nothing to say. */
export const stageText = (rollout: Rollout): string | null => STAGE_TEXT[rollout.stage.name]?.(rollout) ?? null;
