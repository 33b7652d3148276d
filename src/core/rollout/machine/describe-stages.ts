// Describes the start of each stage for the log.

import { listCopiedResources } from '../../../base/kube/objects/managed.ts';
import { formatObjectRef } from '../../../base/kube/objects/objects.ts';
import { routesUsersByHeaderOrCookie } from '../../../base/model/cohort.ts';
import { describeRoutingHeaderOrCookie } from '../../../base/model/cohort-text.ts';
import { formatLoadRequest } from '../../../base/model/load.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout, StageName } from '../../../base/model/rollout.ts';
import { findRouterNeedForReadyStablePod } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stage-flags.ts';
import type { VerificationLevel } from '../../../base/model/traffic.ts';
import { describeCanaryStart } from '../../../base/model/workload-kind.ts';
import { formatDuration, formatWeight } from '../../../base/util/format.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { formatAllTrafficPhrase } from './bypass-traffic.ts';
import { isStableOnOldVersion, isStableUpdatedInPlace } from './phases/in-place.ts';
import { getLoadStageDurationMs } from './phases/load.ts';
import { hasStepPassedWithoutData } from './steps.ts';

const VERIFICATION_LEVEL_TEXT: Readonly<Record<VerificationLevel, string>> = {
  V0: 'written to the route',
  V1: 'accepted by the router',
  V2: 'programmed in the data plane',
  V3: 'confirmed by metrics',
  V4: 'confirmed by metrics',
};

const describeTrafficShift = ({ traffic: { wanted }, plan: { target } }: Rollout): string => {
  if (routesUsersByHeaderOrCookie(target) && wanted.cohort !== null)
    return `Routing requests with ${describeRoutingHeaderOrCookie(wanted.cohort)} to the canary`;
  if (wanted.mirror > 0) return `Mirroring ${formatWeight(wanted.mirror)} of requests to the canary`;
  if (target.selectors === undefined) return `Setting canary weight to ${formatWeight(wanted.canary)}`;
  if (wanted.canary === 0) return `Service ${target.service} still selects stable. The canary has no users yet`;
  return `Switching the selector of Service ${target.service} to the canary. Open connections stay on stable`;
};

const STAGE_TEXT: Readonly<Partial<Record<StageName, (rollout: Rollout) => string>>> = {
  'hand-over-route': () => 'Stable has the new version and all traffic. Restoring the original route for Helm',
  claim: ({ plan }) => `Annotating the objects of ${plan.target.namespace}/${plan.target.deployment} for this rollout`,
  'canary-service': ({ plan }) => `Creating Service ${plan.target.canaryService}`,
  pin: ({ plan }) => `Pinning traffic to ${plan.target.succeeds?.stable}`,
  withdraw: ({ plan }) => `Redeploying the old version to replace ${plan.target.canaryDeployment}`,
  preview: () => 'Starting a preview pod with the new version',
  'preview-ready': () => 'Waiting for the preview pod',
  canary: ({ plan }) => describeCanaryStart(plan.target),
  smoke: ({ plan }) => `Running HTTP checks against the canary: ${plan.smoke?.map(({ path }) => path).join(', ')}`,
  load: ({ plan }) =>
    `Analysing the canary under load for ${formatDuration(getLoadStageDurationMs(plan))} before it gets traffic: ${plan.load?.requests.map(formatLoadRequest).join(', ')}`,
  watchdog: ({ plan }) =>
    `Starting the watchdog. It shifts traffic back to stable if this run stops responding for ${formatDuration(plan.watchdog?.afterMs ?? 0)}`,
  'hold-autoscaler': ({ plan }) =>
    usesKedaScaledObject(plan)
      ? `Pausing ${describeAutoscaler(plan)}`
      : `Holding ${describeAutoscaler(plan)} at ${formatPodCount(plan.stableReplicas)} or more`,
  companions: ({ plan }) => `Copying ${formatCopiedResources(listCopiedResources(plan.target, false))} for the canary`,
  'scraped-services': ({ plan }) =>
    `Copying ${formatCopiedResources(listCopiedResources(plan.target, true))} so that the canary is scraped`,
  'read-stable': ({ plan }) => `Checking which version Deployment ${plan.target.deployment} runs`,
  'await-stable': ({ plan }) => `Waiting for Deployment ${plan.target.deployment} to run the analysed version`,
  'route-entry': () => 'Canary is ready. Adding it to the route with weight 0',
  'open-preview': ({ plan: { target } }) =>
    target.preview === undefined
      ? ''
      : `Routing requests with ${describeRoutingHeaderOrCookie(target.preview.cohort)} to the preview`,
  settle: ({ plan }) =>
    `Waiting ${formatDuration(plan.timings.standMs)} to check that the route change is not reverted`,
  scale: (rollout) => {
    const pods = formatPodCount(rollout.plan.steps[rollout.step]?.canaryReplicas ?? 0);
    return needsCanaryScaleUp(rollout) ? `Scaling the canary to ${pods}` : `Checking that the canary has ${pods} ready`;
  },
  'end-cohort': () => 'The `match` step is over. Removing its rule from the route',
  shift: describeTrafficShift,
  bake: ({ traffic, plan, step, skipsSteps }) => {
    const verification = traffic.rung === null ? 'not verified' : VERIFICATION_LEVEL_TEXT[traffic.rung];
    const weightText = `Canary weight is ${formatWeight(traffic.wanted.canary)} (${verification})`;
    if (skipsSteps) return `${weightText}. Analysing the canary once before skipping the remaining steps`;
    return `${weightText}. Holding for ${formatDuration(plan.steps[step]?.intervalMs ?? 0)}`;
  },
  capacity: (rollout) => `${describeEndOfSteps(rollout)}. Checking that the canary has enough pods for all traffic`,
  'all-traffic': (rollout) => `Shifting ${formatAllTrafficPhrase(rollout)} to the canary`,
  'full-load': () => 'Analysing the canary at full load',
  recheck: ({ rechecks }) =>
    `Rechecking at weight 0 whether the canary is the cause. ${rechecks?.at(-1)?.reason.text ?? ''}`,
  commit: () => 'Promoting. Automatic rollback is no longer available',
  'update-stable': ({ plan, traffic }) => {
    const text = `Updating stable Deployment ${plan.target.deployment}`;
    if (!isStableUpdatedInPlace(plan)) return text;
    return `${text} in place, with the canary at ${formatWeight(traffic.wanted.canary)}`;
  },
  'stable-ready': () => 'Waiting for stable to roll out',
  'without-canary': () => 'The canary has no ready pods. Shifting all traffic back to stable',
  'without-stable': ({ plan }) =>
    findRouterNeedForReadyStablePod(plan) === null
      ? 'Stable has no ready pods. Shifting all traffic to the canary'
      : 'Stable has no ready pods. Setting canary weight to 100%, which takes effect once a stable pod is ready',
  'revert-stable': ({ observation, plan }) =>
    observation?.stable?.isReleased === true
      ? `Reverting Deployment ${plan.target.deployment} to the old version`
      : `Waiting for Deployment ${plan.target.deployment} to be ready`,
  'return-some': ({ undoes, plan, traffic, observation }) => {
    const stableWeight = formatWeight(ALL_TRAFFIC - traffic.wanted.canary);
    if (isStableUpdatedInPlace(plan) && !undoes) return `Stable is updated. Analysing it at ${stableWeight} of traffic`;
    const versionText = undoes && isStableOnOldVersion(plan, observation?.stable) ? ' and runs the old version' : '';
    return `Stable is ready${versionText}. Shifting ${stableWeight} of traffic back to it`;
  },
  'return-all': () => 'Shifting all traffic back to stable',
  'keep-canary': ({ traffic }) =>
    traffic.wanted.canary === ALL_TRAFFIC
      ? 'Shifting all traffic to the canary'
      : `Setting canary weight to ${formatWeight(traffic.wanted.canary)}, the most that its pods can serve`,
  'keep-capacity': () => 'Scaling the canary for all traffic',
  'way-back': ({ plan, traffic }) =>
    plan.abilities.unit === 'pods' && traffic.firstAt !== null
      ? 'Shifting all traffic back to stable. Scaling the canary to 0 and waiting for its pods to terminate'
      : 'Shifting all traffic back to stable',
  drain: () => 'Draining the canary',
  'restore-route': () => 'Restoring the original route',
  'hold-canary': ({ plan }) =>
    `Keeping Deployment ${plan.target.canaryDeployment} for ${formatDuration(plan.conduct.holdMs)}, without traffic`,
  'remove-canary': ({ plan }) => `Deleting Deployment ${plan.target.canaryDeployment}`,
  'give-back': ({ plan }) => `Restoring Deployment ${plan.target.canaryDeployment}`,
  'remove-service': ({ plan }) => `Deleting Service ${plan.target.canaryService}`,
  'remove-companions': ({ plan }) => `Deleting the canary's copies of ${formatCopiedResources(plan.target.companions)}`,
  'release-autoscaler': ({ plan }) =>
    usesKedaScaledObject(plan)
      ? `Resuming ${describeAutoscaler(plan)}`
      : `Restoring the replica limits of ${describeAutoscaler(plan)}`,
  unclaim: () => "Removing this rollout's annotations",
};

const usesKedaScaledObject = ({ target }: Plan): boolean => target.autoscaler?.ref.kind === 'ScaledObject';

const describeAutoscaler = ({ target }: Plan): string =>
  target.autoscaler === null ? 'the autoscaler' : formatObjectRef(target.autoscaler.ref);

const formatCopiedResources = (companions: Plan['target']['companions']): string =>
  companions.map(({ ref }) => formatObjectRef(ref)).join(', ');

/** Returns the log line for the start of the current stage, or null if the stage has none. */
export const describeStageStart = (rollout: Rollout): string | null =>
  STAGE_TEXT[rollout.stage.name]?.(rollout) ?? null;

const describeEndOfSteps = (rollout: Rollout): string => {
  if (rollout.skipsSteps) return 'Skipping the remaining steps';
  const count = rollout.steps.filter((step) => hasStepPassedWithoutData(rollout, step)).length;
  return count === 0 ? 'All steps passed' : `All steps ended, ${count} of ${rollout.steps.length} without analysis`;
};

/** True if the start of the current stage is logged only at `debug` level. */
export const isStageLoggedAtDebugLevel = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'isRoutine') || (rollout.stage.name === 'scale' && !needsCanaryScaleUp(rollout));

const needsCanaryScaleUp = ({ plan, step, observation }: Rollout): boolean =>
  (observation?.canary?.replicas ?? 0) < (plan.steps[step]?.canaryReplicas ?? 0);

export const formatPodCount = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;
