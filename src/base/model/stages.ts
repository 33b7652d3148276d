// Every stage of the state machine, with its name, section, flags and log line. The name is saved, and must not change.
// What a stage does, and the order of the stages, are defined in core/rollout/machine/phases/.
import { listCopiedResources } from '../kube/managed.ts';
import { formatObjectRef } from '../kube/refs.ts';
import { formatDuration, formatPodCount, formatWeight } from '../util/format.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { describeHeaderRouting } from './header-routing.ts';
import { formatLoadRequest, LOAD_ROUND_MS } from './load.ts';
import { hasMatchStep } from './matched-users.ts';
import type { Plan } from './plan.ts';
import { findStableRequirement, isStableOnOldVersion, isStableUpdatedInPlace } from './serving.ts';
import type { StageFlag, StageProperties, StageStart } from './stage-properties.ts';
import type { VerificationLevel } from './traffic.ts';
import { describeCanaryStart } from './workload-kind.ts';

const VERIFICATION_LEVEL_TEXT: Readonly<Record<VerificationLevel, string>> = {
  V0: 'written to the route',
  V1: 'accepted by the router',
  V2: 'programmed in the data plane',
  V3: 'confirmed by metrics',
  V4: 'confirmed by metrics',
};

const describeTrafficShift = ({ desiredTraffic, plan: { target } }: StageStart): string => {
  if (hasMatchStep(target) && desiredTraffic.headerRouting !== null)
    return `Routing requests with ${describeHeaderRouting(desiredTraffic.headerRouting)} to the canary`;
  if (desiredTraffic.mirror > 0) return `Mirroring ${formatWeight(desiredTraffic.mirror)} of requests to the canary`;
  if (target.selectors === undefined) return `Setting canary weight to ${formatWeight(desiredTraffic.canary)}`;
  if (desiredTraffic.canary === 0) return `Service ${target.service} still selects stable. The canary has no users yet`;
  return `Switching the selector of Service ${target.service} to the canary. Open connections stay on stable`;
};

const usesKedaScaledObject = ({ target }: Plan): boolean => target.autoscaler?.ref.kind === 'ScaledObject';

const describeAutoscaler = ({ target }: Plan): string =>
  target.autoscaler === null ? 'the autoscaler' : formatObjectRef(target.autoscaler.ref);

const formatCopiedResources = (copiedResources: Plan['target']['copiedResources']): string =>
  copiedResources.map(({ ref }) => formatObjectRef(ref)).join(', ');

export const needsCanaryScaleUp = ({ plannedStep, observation }: StageStart): boolean =>
  (observation?.canary?.replicas ?? 0) < (plannedStep?.canaryReplicas ?? 0);

const CONTROL_STAGE = {
  section: 'fullLoad',
  metricsMode: 'queried',
  isRecheck: true,
  isControl: true,
  isOutOfSequence: true,
  awaitsScrape: true,
  omitsHoldWarning: true,
} as const;

const TRAFFIC_RETURN_STAGE = {
  section: 'trafficReturn',
  metricsMode: 'analysed',
  isTrafficReturn: true,
  resetsStepCounts: true,
  hasConstantWeight: true,
  awaitsScrape: true,
  pollsQuicklyAtStart: true,
  logsMetricsInHeartbeat: true,
} as const;

const STAGES = {
  // Stages of the `preparing` phase. `smoke` also runs in the `progressing` phase, after each new weight.
  claim: {
    section: 'migrations',
    metricsMode: 'off',
    precedesAutoscalerPin: true,
    logsAtDebugLevel: true,
    describe: ({ plan }) =>
      `Annotating the objects of ${plan.target.namespace}/${plan.target.deployment} for this rollout`,
  },
  'prepare-application': { section: 'migrations', metricsMode: 'off', precedesAutoscalerPin: true },
  'hold-autoscaler': {
    section: 'canaryStart',
    metricsMode: 'off',
    precedesAutoscalerPin: true,
    describe: ({ plan }) =>
      usesKedaScaledObject(plan)
        ? `Pausing ${describeAutoscaler(plan)}`
        : `Holding ${describeAutoscaler(plan)} at ${formatPodCount(plan.stableReplicas)} or more`,
  },
  'canary-service': {
    section: 'canaryStart',
    metricsMode: 'off',
    logsAtDebugLevel: true,
    describe: ({ plan }) => `Creating Service ${plan.target.canaryService}`,
  },
  companions: {
    section: 'canaryStart',
    metricsMode: 'off',
    describe: ({ plan }) => `Copying ${formatCopiedResources(listCopiedResources(plan.target, false))} for the canary`,
  },
  'scraped-services': {
    section: 'canaryStart',
    metricsMode: 'off',
    describe: ({ plan }) =>
      `Copying ${formatCopiedResources(listCopiedResources(plan.target, true))} so that the canary is scraped`,
  },
  pin: {
    section: 'canaryStart',
    metricsMode: 'off',
    describe: ({ plan }) => `Pinning traffic to ${plan.target.revisions?.stable}`,
  },
  preview: {
    section: 'canaryStart',
    metricsMode: 'off',
    describe: () => 'Starting a preview pod with the new version',
  },
  canary: {
    section: 'canaryStart',
    metricsMode: 'off',
    readsPods: true,
    reportsCanaryStartErrors: true,
    announcesDeadline: true,
    describe: ({ plan, observation }) =>
      observation?.canary?.disruption === undefined ? describeCanaryStart(plan.target) : 'Waiting for new canary pods',
  },
  smoke: {
    section: 'canaryStart',
    metricsMode: 'queried',
    needsReadyCanary: true,
    keepsVerifiedWeight: true,
    resumesAt: 'scale',
    describe: ({ plan }) =>
      `Running HTTP checks against the canary: ${plan.smokeTests?.map(({ path }) => path).join(', ')}`,
  },
  'preview-ready': {
    section: 'canaryStart',
    metricsMode: 'off',
    announcesDeadline: true,
    describe: () => 'Waiting for the preview pod',
  },
  'open-preview': {
    section: 'canaryStart',
    metricsMode: 'off',
    describe: ({ plan: { target } }) =>
      target.preview === undefined
        ? ''
        : `Routing requests with ${describeHeaderRouting(target.preview.headerRouting)} to the preview`,
  },
  watchdog: {
    section: 'canaryStart',
    metricsMode: 'off',
    checksCanaryWhilePreparing: true,
    describe: ({ plan }) =>
      `Starting the watchdog. It shifts traffic back to stable if this run stops responding for ${formatDuration(plan.watchdog?.afterMs ?? 0)}`,
  },
  'route-entry': {
    section: 'canaryStart',
    metricsMode: 'off',
    pollsQuicklyAtStart: true,
    describe: () => 'Canary is ready. Adding it to the route with weight 0',
  },
  settle: {
    section: 'canaryStart',
    metricsMode: 'off',
    checksCanaryWhilePreparing: true,
    needsUnchangedRoute: true,
    logsAtDebugLevel: true,
    describe: ({ plan }) =>
      `Waiting ${formatDuration(plan.timings.gitOpsRevertWaitMs)} to check that the route change is not reverted`,
  },
  load: {
    section: 'canaryStart',
    metricsMode: 'off',
    checksCanaryWhilePreparing: true,
    pollsSlowly: true,
    describe: ({ plan }) =>
      `Analysing the canary under load for ${formatDuration((plan.load?.minRounds ?? 0) * LOAD_ROUND_MS)} before it gets traffic: ${plan.load?.requests.map(formatLoadRequest).join(', ')}`,
  },
  workflows: { section: 'canaryStart', metricsMode: 'off', checksCanaryWhilePreparing: true },

  // Stages of the `progressing` phase.
  scale: {
    section: 'steps',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    readsPods: true,
    blocksOnSuspectMetric: true,
    stopsIfPaused: 'before-new-step',
    scalesCanaryFor: 'step',
    reportsCanaryStartErrors: true,
    announcesDeadline: true,
    describe: (start) => {
      const pods = formatPodCount(start.plannedStep?.canaryReplicas ?? 0);
      return needsCanaryScaleUp(start) ? `Scaling the canary to ${pods}` : `Checking that the canary has ${pods} ready`;
    },
  },
  'end-cohort': {
    section: 'steps',
    metricsMode: 'analysed',
    resetsStepCounts: true,
    stopsIfPaused: 'before-new-step',
    resumesAt: 'scale',
    awaitsScrape: true,
    describe: () => 'The `match` step is over. Removing its rule from the route',
  },
  'start-trickle': {
    section: 'steps',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    setsStepWeight: true,
    resetsStepCounts: true,
    resumesAt: 'scale',
    pollsQuicklyAtStart: true,
    describe: describeTrafficShift,
  },
  trickle: {
    section: 'steps',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    stopsIfPaused: 'always',
    resumesAt: 'scale',
    needsUnchangedRoute: true,
    awaitsScrape: true,
    pollsSlowly: true,
    logsMetricsInHeartbeat: true,
    describe: ({ desiredTraffic }) =>
      `Canary weight is ${formatWeight(desiredTraffic.canary)}. Holding this trickle until a scrape shows that the canary answers`,
  },
  shift: {
    section: 'steps',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    setsStepWeight: true,
    resetsStepCounts: true,
    resumesAt: 'scale',
    pollsQuicklyAtStart: true,
    readsPodsIfSplitByPods: true,
    describe: describeTrafficShift,
  },
  bake: {
    section: 'steps',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    holdsStep: true,
    keepsVerifiedWeight: true,
    stopsIfPaused: 'always',
    resumesAt: 'scale',
    needsUnchangedRoute: true,
    hasConstantWeight: true,
    pollsSlowly: true,
    logsMetricsInHeartbeat: true,
    describe: ({ desiredTraffic, verificationLevel, plannedStep, heldMs, skipsSteps }) => {
      const verification = verificationLevel === null ? 'not verified' : VERIFICATION_LEVEL_TEXT[verificationLevel];
      const weightText = `Canary weight is ${formatWeight(desiredTraffic.canary)} (${verification})`;
      if (skipsSteps) return `${weightText}. Analysing the canary once before skipping the remaining steps`;
      const remainingMs = (plannedStep?.intervalMs ?? 0) - heldMs;
      return remainingMs > 0 || heldMs === 0 ? `${weightText}. Holding for ${formatDuration(remainingMs)}` : weightText;
    },
  },
  recheck: {
    section: 'fullLoad',
    metricsMode: 'queried',
    isRecheck: true,
    isOutOfSequence: true,
    awaitsScrape: true,
    pollsQuicklyAtStart: true,
    readsPodsIfSplitByPods: true,
    omitsHoldWarning: true,
    describe: ({ recheckReason }) => `Rechecking at weight 0 whether the canary is the cause. ${recheckReason}`,
  },
  disruption: {
    section: 'fullLoad',
    metricsMode: 'queried',
    isRecheck: true,
    awaitsReplacedPods: true,
    needsUnchangedRoute: true,
    isOutOfSequence: true,
    readsPods: true,
    pollsQuicklyAtStart: true,
    omitsHoldWarning: true,
    reportsCanaryStartErrors: true,
    describe: () => 'Sending all users to stable until the canary has new pods. The step is then repeated',
  },
  'control-drain': {
    ...CONTROL_STAGE,
    readsPods: true,
    pollsQuicklyAtStart: true,
    describe: ({ isControlDeployed, recheckReason }) =>
      isControlDeployed
        ? 'Setting canary weight to 0 to end the comparison'
        : `Setting canary weight to 0 to check whether a fresh pod of the old version does the same. ${recheckReason}`,
  },
  'control-start': {
    ...CONTROL_STAGE,
    readsPods: true,
    announcesDeadline: true,
    describe: ({ plan }) => `Starting the old version in Deployment ${plan.target.canaryDeployment}`,
  },
  control: {
    ...CONTROL_STAGE,
    needsReadyCanary: true,
    readsPodsIfSplitByPods: true,
    resumesAt: 'control-drain',
    pollsQuicklyAtStart: true,
    describe: ({ desiredTraffic }) =>
      `Sending ${formatWeight(desiredTraffic.canary)} of traffic to the fresh pods of the old version`,
  },
  'control-end': {
    ...CONTROL_STAGE,
    readsPods: true,
    announcesDeadline: true,
    describe: ({ plan }) => `Starting the new version in Deployment ${plan.target.canaryDeployment} again`,
  },

  // Stages of the `promoting` phase.
  capacity: {
    section: 'fullLoad',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    readsPods: true,
    followsLastStep: true,
    blocksOnSuspectMetric: true,
    stopsIfPaused: 'below-all-traffic',
    scalesCanaryFor: 'all-traffic',
    reportsCanaryStartErrors: true,
    announcesDeadline: true,
    describe: ({ endOfStepsText }) => `${endOfStepsText}. Checking that the canary has enough pods for all traffic`,
  },
  'all-traffic': {
    section: 'fullLoad',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    followsLastStep: true,
    blocksOnSuspectMetric: true,
    stopsIfPaused: 'always',
    resumesAt: 'capacity',
    pollsQuicklyAtStart: true,
    logsMetricsInHeartbeat: true,
    describe: ({ allTrafficText }) => `Shifting ${allTrafficText} to the canary`,
  },
  'full-load': {
    section: 'fullLoad',
    metricsMode: 'analysed',
    needsReadyCanary: true,
    readsPods: true,
    followsLastStep: true,
    isFullLoad: true,
    keepsVerifiedWeight: true,
    resetsStepCounts: true,
    blocksOnSuspectMetric: true,
    stopsIfPaused: 'always',
    resumesAt: 'capacity',
    needsUnchangedRoute: true,
    hasConstantWeight: true,
    awaitsScrape: true,
    pollsSlowly: true,
    logsMetricsInHeartbeat: true,
    describe: () => 'Analysing the canary at full load',
  },
  commit: {
    section: 'commit',
    metricsMode: 'off',
    isPointOfNoReturn: true,
    describe: () => 'Promoting. Automatic rollback is no longer available',
  },
  'read-stable': {
    section: 'stableUpdate',
    metricsMode: 'queried',
    readsPods: true,
    awaitsUserDeploy: true,
    isOutOfSequence: true,
    mayFailOver: true,
    describe: ({ plan }) => `Checking which version Deployment ${plan.target.deployment} runs`,
  },
  'await-stable': {
    section: 'stableUpdate',
    metricsMode: 'queried',
    readsPods: true,
    awaitsUserDeploy: true,
    isOutOfSequence: true,
    mayFailOver: true,
    announcesDeadline: true,
    describe: ({ plan }) => `Waiting for Deployment ${plan.target.deployment} to run the analysed version`,
  },
  'update-stable': {
    section: 'stableUpdate',
    metricsMode: 'off',
    waitsForLeadWrite: true,
    isPartOfHelmUpgrade: true,
    isReportedAsStableUpdate: true,
    describe: ({ plan, desiredTraffic }) => {
      const text = `Updating stable Deployment ${plan.target.deployment}`;
      if (!isStableUpdatedInPlace(plan)) return text;
      return `${text} in place, with the canary at ${formatWeight(desiredTraffic.canary)}`;
    },
  },
  'without-canary': {
    section: 'stableUpdate',
    metricsMode: 'off',
    isFailover: true,
    isOutOfSequence: true,
    isReportedAsStableUpdate: true,
    describe: () => 'The canary has no ready pods. Shifting all traffic back to stable',
  },
  'without-stable': {
    section: 'stableUpdate',
    metricsMode: 'off',
    isFailover: true,
    isOutOfSequence: true,
    describe: ({ plan }) =>
      findStableRequirement(plan) === null
        ? 'Stable has no ready pods. Shifting all traffic to the canary'
        : 'Stable has no ready pods. Setting canary weight to 100%, which takes effect once a stable pod is ready',
  },
  'stable-ready': {
    section: 'stableUpdate',
    metricsMode: 'off',
    readsPods: true,
    awaitsUpdatedStable: true,
    mayFailOver: true,
    omitsHoldWarning: true,
    isReportedAsStableUpdate: true,
    announcesDeadline: true,
    describe: () => 'Waiting for stable to roll out',
  },
  'revert-stable': {
    section: 'stableUpdate',
    metricsMode: 'off',
    waitsForLeadWrite: true,
    readsPods: true,
    isOutOfSequence: true,
    mayFailOver: true,
    announcesDeadline: true,
    describe: ({ observation, plan }) =>
      observation?.stable?.hasNewVersion === true
        ? `Reverting Deployment ${plan.target.deployment} to the old version`
        : `Waiting for Deployment ${plan.target.deployment} to be ready`,
  },
  'drain-stable': {
    section: 'trafficReturn',
    metricsMode: 'off',
    isTrafficReturn: true,
    isOutOfSequence: true,
    resetsStepCounts: true,
    describe: () => 'Shifting all traffic to the canary, so that stable can finish its queued requests',
  },
  'return-some': {
    ...TRAFFIC_RETURN_STAGE,
    isFirstTrafficReturn: true,
    describe: ({ isUndoing, plan, desiredTraffic, observation }) => {
      const stableWeight = formatWeight(ALL_TRAFFIC - desiredTraffic.canary);
      if (isStableUpdatedInPlace(plan) && !isUndoing)
        return `Stable is updated. Analysing it at ${stableWeight} of traffic`;
      const versionText =
        isUndoing && isStableOnOldVersion(plan, observation?.stable) ? ' and runs the old version' : '';
      return `Stable is ready${versionText}. Shifting ${stableWeight} of traffic back to it`;
    },
  },
  'return-more': {
    ...TRAFFIC_RETURN_STAGE,
    mayRepeat: true,
    describe: ({ desiredTraffic, stableSlowdown }) =>
      `Stable's new pods were last measured at ${stableSlowdown.toFixed(1)}x the canary's latency. Shifting ${formatWeight(ALL_TRAFFIC - desiredTraffic.canary)} of traffic back to stable`,
  },
  'return-all': {
    ...TRAFFIC_RETURN_STAGE,
    precedesDrain: true,
    describe: ({ isUndoing }) =>
      isUndoing ? 'Shifting all traffic back to stable' : 'Shifting all traffic to the updated stable',
  },
  'hand-over-route': {
    section: 'helmHandover',
    metricsMode: 'off',
    isPartOfHelmUpgrade: true,
    isHelmHandover: true,
    describe: () => 'Stable has the new version and all traffic. Restoring the original route for Helm',
  },
  'hand-over-autoscaler': {
    section: 'helmHandover',
    metricsMode: 'off',
    isPartOfHelmUpgrade: true,
    isHelmHandover: true,
    awaitsAutoscalerResize: true,
  },
  'helm-upgrade': {
    section: 'helmUpgrade',
    metricsMode: 'off',
    isPartOfHelmUpgrade: true,
    isHelmHandover: true,
    waitsForLeadWrite: true,
  },
  'keep-canary': {
    section: 'stableUpdate',
    metricsMode: 'off',
    isFallbackToCanary: true,
    isOutOfSequence: true,
    resetsStepCounts: true,
    resendsRevertedSplit: true,
    describe: ({ desiredTraffic }) =>
      desiredTraffic.canary === ALL_TRAFFIC
        ? 'Shifting all traffic to the canary'
        : `Setting canary weight to ${formatWeight(desiredTraffic.canary)}, the most that its pods can serve`,
  },
  'keep-capacity': {
    section: 'stableUpdate',
    metricsMode: 'off',
    readsPods: true,
    isFallbackToCanary: true,
    isOutOfSequence: true,
    scalesCanaryFor: 'all-traffic',
    announcesDeadline: true,
    describe: () => 'Scaling the canary for all traffic',
  },

  // Stages of the `rolling-back` and `passing` phases.
  'way-back': {
    section: 'canaryRemoval',
    metricsMode: 'queried',
    rollsBackTraffic: true,
    resetsStepCounts: true,
    precedesDrain: true,
    resendsRevertedSplit: true,
    readsPodsIfSplitByPods: true,
    omitsHoldWarning: true,
    describe: ({ plan, hasHadTraffic }) =>
      plan.capabilities.splitUnit === 'pods' && hasHadTraffic
        ? 'Shifting all traffic back to stable. Scaling the canary to 0 and waiting for its pods to terminate'
        : 'Shifting all traffic back to stable',
  },
  withdraw: {
    section: 'canaryRemoval',
    metricsMode: 'off',
    describe: ({ plan }) => `Redeploying the old version to replace ${plan.target.canaryDeployment}`,
  },
  'restore-canary': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    describe: ({ plan }) => `Starting the failed version in Deployment ${plan.target.canaryDeployment} again`,
  },
  'hold-canary': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    awaitsAutoscalerResize: true,
    describe: ({ plan }) =>
      `Keeping Deployment ${plan.target.canaryDeployment} for ${formatDuration(plan.policy.holdMs)}, without traffic`,
  },

  // Cleanup stages, which end both a promotion and a rollback.
  drain: {
    section: 'canaryRemoval',
    metricsMode: 'queried',
    isCleanup: true,
    keepsVerifiedWeight: true,
    awaitsScrape: true,
    omitsHoldWarning: true,
    announcesDeadline: true,
    describe: () => 'Draining the canary',
  },
  'restore-route': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    describe: () => 'Restoring the original route',
  },
  'remove-preview': { section: 'canaryRemoval', metricsMode: 'off', isCleanup: true },
  'remove-canary': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    needsRestoredRoute: true,
    describe: ({ plan }) => `Deleting Deployment ${plan.target.canaryDeployment}`,
  },
  'give-back': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    needsRestoredRoute: true,
    describe: ({ plan }) => `Restoring Deployment ${plan.target.canaryDeployment}`,
  },
  'remove-service': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    needsRestoredRoute: true,
    logsAtDebugLevel: true,
    describe: ({ plan }) => `Deleting Service ${plan.target.canaryService}`,
  },
  'remove-companions': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    describe: ({ plan }) => `Deleting the canary's copies of ${formatCopiedResources(plan.target.copiedResources)}`,
  },
  'release-autoscaler': {
    section: 'canaryRemoval',
    metricsMode: 'off',
    isCleanup: true,
    awaitsAutoscalerResize: true,
    describe: ({ plan }) =>
      usesKedaScaledObject(plan)
        ? `Resuming ${describeAutoscaler(plan)}`
        : `Restoring the replica limits of ${describeAutoscaler(plan)}`,
  },
  'finish-application': { section: 'finish', metricsMode: 'off', isCleanup: true },
  'clean-up-application': { section: 'finish', metricsMode: 'off', isCleanup: true },
  unclaim: {
    section: 'end',
    metricsMode: 'off',
    isCleanup: true,
    logsAtDebugLevel: true,
    describe: () => "Removing this rollout's annotations",
  },
  'verify-stable': { section: 'end', metricsMode: 'off', readsPods: true, isCleanup: true },
} satisfies Record<string, StageProperties>;

export type StageName = keyof typeof STAGES;
export const STAGE_NAMES = Object.keys(STAGES) as [StageName, ...StageName[]];

export const getStageProperties = ({ name }: { readonly name: StageName }): StageProperties => STAGES[name];

export const hasStageFlag = (stage: { readonly name: StageName }, flag: StageFlag): boolean =>
  getStageProperties(stage)[flag] === true;
