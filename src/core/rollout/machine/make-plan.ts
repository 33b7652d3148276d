import { createFinding, type Finding, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import { DEFAULT_REPLICA_WEIGHTS, DEFAULT_WEIGHTS } from '../../../base/model/default-weights.ts';
import { getMetricEntryName } from '../../../base/model/metric-label.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import {
  type Calibration,
  getNewVersionReplicas,
  type Plan,
  type PlannedAnalysis,
  type PlannedCheck,
  type PlannedStep,
  type RunInfo,
  type Timings,
} from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { findQueryGate } from '../../../base/model/planned-metric.ts';
import { toReplicaSteps } from '../../../base/model/pod-share.ts';
import { getStepBucketWaitMs } from '../../../base/model/provider-delay.ts';
import { countWeightsAfterSteps } from '../../../base/model/serving.ts';
import type { AnalysisSpec, Spec, StepSpec } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import type { RouterCapabilities } from '../../../base/model/traffic.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { formatDuration, formatWeight } from '../../../base/util/format.ts';
import {
  ALL_TRAFFIC,
  type BasisPoints,
  type Json,
  type Ms,
  ok,
  problem,
  type Result,
} from '../../../base/util/units.ts';
import { computeMetricWeights } from '../../analysis/history.ts';
import { computeMinStepDuration } from '../../analysis/timing.ts';
import { MIN_FAILURES_FOR_ROLLBACK, ODDS_THRESHOLDS } from '../../analysis/verdicts.ts';
import { getLoadStageDurationMs } from './phases/load.ts';
import { planTrickle } from './plan-trickle.ts';

/** The facts that pre-flight gathered before the first write, from which the plan is built. */
export interface PlanInputs {
  readonly target: Target;
  readonly run: RunInfo;
  readonly capabilities: RouterCapabilities;
  /** True if Helm will overwrite the route or the autoscaler. */
  readonly helmOwnsRoute?: boolean;
  readonly settleMs: Ms;
  /** How long a controller that owns the route may take to revert a change. It is 0 if no such controller is known. */
  readonly revertWaitMs: Ms;
  readonly stableReplicas: number;
  readonly stableTemplateHash: string;
  readonly fromImages: Plan['fromImages'];
  readonly fieldOwners: Plan['fieldOwners'];
  readonly originalRoutes: Json;
  /**
   * The scrape interval of the metrics provider. It is null if there are no metrics, or if it could not be determined.
   */
  readonly scrapeIntervalMs: Ms | null;
  /**
   * The scrape interval of the request counters, if the action scrapes them itself. Null if only the metrics provider's
   * interval applies.
   */
  readonly counterIntervalMs: Ms | null;
  /** The minimum time between two counter queries to the metrics provider. */
  readonly minPollIntervalMs: Ms;
  readonly directScrape?: Plan['directScrape'] | undefined;
  readonly metrics: readonly PlannedMetric[];
  /** The calibration from stable's history, for each metric that uses the sequential test. */
  readonly calibrations: Readonly<Record<string, Omit<Calibration, 'evidenceWeight'>>>;
  /** The number of objects that one routine poll of the cluster reads during a step. */
  readonly readsPerPoll: number;
  /** The user's smoke tests, with their ports resolved. */
  readonly smokeTests: readonly PlannedCheck[];
  readonly load?: Plan['load'] | undefined;
  readonly stableOwner?: Plan['stableOwner'] | undefined;
  readonly serviceProfile?: Plan['serviceProfile'] | undefined;
  readonly checksNewLogErrors?: boolean;
  readonly canUseSticky?: boolean;
  /** True if a weight applies to new connections, as on a TCP or TLS route. */
  readonly splitsConnections?: boolean;
}

/**
 * The scrape interval to assume if the samples do not reveal it. Prometheus's `global.scrape_interval` is usually set
 * to this value.
 */
export const DEFAULT_SCRAPE_INTERVAL_MS: Ms = 15_000;
/**
 * The API requests per minute that polls may use during a step. The total budget is 60, and Lease renewals and saves
 * take the rest.
 */
const MAX_POLL_REQUESTS_PER_MINUTE = 36;
const MIN_POLL_INTERVAL_MS: Ms = 5_000;
/** The default time for which each weight after the last step is analysed. Short intervals shorten it. */
const MAX_RETURN_MS: Ms = 5_000;

export interface PlanWithFindings {
  readonly plan: Plan;
  readonly findings: readonly Finding[];
}

/**
 * Builds the plan for the whole rollout. Returns a finding instead if the weights or the timeout cannot work, for
 * example because there are too few pods.
 */
export const buildRolloutPlan = (spec: Spec, inputs: PlanInputs): Result<PlanWithFindings, Finding> => {
  const findings: Finding[] = [];
  const report = reportTo(findings);
  const steps = planRolloutSteps(spec, inputs, report);
  if (!steps.ok) return steps;
  const comparisonFinding = checkStableHasTrafficToCompare(
    spec.steps,
    inputs.metrics,
    inputs.target.selectors !== undefined,
  );
  if (comparisonFinding !== null) return problem(comparisonFinding);
  const plan: Plan = {
    target: inputs.target,
    run: inputs.run,
    capabilities: inputs.capabilities,
    steps: steps.value,
    metrics: inputs.metrics,
    fromImages: inputs.fromImages,
    stableReplicas: inputs.stableReplicas,
    ...(spec.releasedReplicas !== undefined && { releasedReplicas: spec.releasedReplicas }),
    stableTemplateHash: inputs.stableTemplateHash,
    fieldOwners: inputs.fieldOwners,
    originalRoutes: inputs.originalRoutes,
    timings: computePlanTimings(spec, inputs),
    analysis: buildPlannedAnalysis(spec.analysis, inputs),
    policy: spec.policy,
    watchdog: spec.watchdog,
    promoteAt: spec.clusterOptions.promoteAt,
    bypassingObjects: [],
    ...(inputs.canUseSticky === true && { canUseSticky: true }),
    ...(inputs.helmOwnsRoute === true && { helmOwnsRoute: true }),
    ...(inputs.directScrape === undefined ? {} : { directScrape: inputs.directScrape }),
    ...(inputs.load === undefined ? {} : { load: inputs.load }),
    ...(inputs.stableOwner !== undefined && { stableOwner: inputs.stableOwner }),
    ...(inputs.serviceProfile === undefined ? {} : { serviceProfile: inputs.serviceProfile }),
    ...(inputs.smokeTests.length === 0 ? {} : { smokeTests: inputs.smokeTests }),
  };
  const timeoutFinding = checkTimeoutCoversProviderDelay(plan);
  if (timeoutFinding !== null) return problem(timeoutFinding);
  checkFixedCanarySize(plan, report);
  checkScrapeInterval(inputs, report);
  // A tiny share of connections is no steady flow of requests, so its silence would not show a hang.
  const trickle = spec.analysis.skipsTrickle || inputs.splitsConnections === true ? null : planTrickle(plan);
  return ok({ plan: trickle === null ? plan : { ...plan, trickle }, findings });
};

/**
 * Returns a finding if a good release could exceed `timeout` because each step waits for a delayed metrics provider.
 */
const checkTimeoutCoversProviderDelay = (plan: Plan): Finding | null => {
  const slackMs = getStepBucketWaitMs(plan);
  const neededMs = plan.steps.reduce((total, _, index) => total + computeMinStepDuration(plan, index) + slackMs, 0);
  if (slackMs === 0 || neededMs < plan.timings.timeoutMs) return null;
  const message = `Each step waits for the metrics provider, so the steps can take ${formatDuration(neededMs)}. \`timeout\` is ${formatDuration(plan.timings.timeoutMs)}`;
  const advice = 'Raise `timeout`, or use fewer weights';
  return createFinding('timeout-too-short-for-provider', { where: 'timeout', message, advice });
};

/**
 * Returns a finding if a metric would have no stable traffic to compare with, because stable gets none at 100%. That
 * affects a threshold relative to stable at any 100% step, and request counts if 100% is the first weight.
 */
const checkStableHasTrafficToCompare = (
  steps: readonly StepSpec[],
  metrics: readonly PlannedMetric[],
  hasBaseline: boolean,
): Finding | null => {
  const relativeMetric = metrics.find((metric) => {
    const gate = findQueryGate(metric);
    return gate !== null && hasRelativeThreshold(gate) && !metric.dryRun;
  });
  if (relativeMetric !== undefined && steps.some(({ weight }) => weight === ALL_TRAFFIC)) {
    const message = `Metric ${relativeMetric.name} has a threshold relative to stable, but stable gets no traffic at 100%`;
    const advice = hasBaseline
      ? 'Use an absolute threshold (`min` or `max`)'
      : 'Keep the weights below 100 and remove `keep-stable`, or use `max`';
    return createFinding('weights-without-baseline', { where: 'weights', message, advice });
  }
  const countedMetric = metrics.find((metric) => metric.judge === 'comparison' && !metric.dryRun);
  // With `route: selector`, a first weight of 100% is allowed, because the step at weight 0 before it measures stable's
  // baseline.
  if (countedMetric !== undefined && !hasBaseline && steps.find(({ weight }) => weight > 0)?.weight === ALL_TRAFFIC) {
    const message = `The first weight is 100%, so metric ${getMetricEntryName(countedMetric.name)} has no stable traffic to compare with`;
    const advice = 'Start with a small weight';
    return createFinding('weights-without-baseline', { where: 'weights', message, advice });
  }
  return null;
};

/**
 * Rounds a weight to the nearest one that the router supports. A weight between 0% and 100% is never rounded to either
 * of them.
 */
export const roundToRouterWeight = (weight: BasisPoints, granularity: BasisPoints): BasisPoints => {
  if (weight === 0) return 0;
  const nearest = Math.round(weight / granularity) * granularity;
  return weight >= ALL_TRAFFIC ? ALL_TRAFFIC : Math.min(Math.max(nearest, granularity), ALL_TRAFFIC - granularity);
};

type StepsResult = Result<readonly PlannedStep[], Finding>;

const planRolloutSteps = (spec: Spec, inputs: PlanInputs, report: ReportFinding): StepsResult => {
  if (inputs.capabilities.splitUnit === 'pods') return planReplicaSteps(spec, inputs, report);
  return ok(planWeightedSteps(spec, inputs).map((step) => withConfiguredCanarySize(step, spec)));
};

const planWeightedSteps = (spec: Spec, { stableReplicas, capabilities }: PlanInputs): readonly PlannedStep[] => {
  const replicas = getNewVersionReplicas({ ...spec, stableReplicas });
  const countPodsForShare = (share: BasisPoints): number => Math.max(1, Math.ceil((share / ALL_TRAFFIC) * replicas));
  const hasHeaderRouting = spec.match !== undefined;
  // The share of the requests that `match` selects is unknown, so the canary starts with enough pods for its highest
  // weight in this rollout.
  const endsAtLastWeight = spec.clusterOptions.promoteAt === 'last-step' || endsAtVerdict(spec);
  const maxWeight = endsAtLastWeight ? (spec.steps.at(-1)?.weight ?? 0) : ALL_TRAFFIC;
  const steps = spec.steps.map(({ weight: configuredWeight, intervalMs, needsApproval }): PlannedStep => {
    const weight = roundToRouterWeight(configuredWeight, capabilities.weightGranularity);
    const step = {
      configuredWeight,
      weight,
      intervalMs,
      canaryReplicas: countPodsForShare(hasHeaderRouting ? Math.max(maxWeight, weight) : weight),
      needsApproval,
    };
    return hasHeaderRouting && weight === 0 ? { ...step, isForMatchedUsers: true } : step;
  });
  const { mirror } = spec;
  if (mirror === undefined) return steps;
  const firstWeightedIndex = steps.findIndex(({ weight }) => weight > 0);
  const { intervalMs } = steps[firstWeightedIndex] ?? { intervalMs: MIN_POLL_INTERVAL_MS };
  return steps.toSpliced(hasHeaderRouting ? 0 : firstWeightedIndex, 0, {
    configuredWeight: 0,
    weight: 0,
    intervalMs,
    canaryReplicas: countPodsForShare(mirror),
    needsApproval: false,
    mirror,
  });
};

/**
 * Applies the configured canary size to a step. A fixed size does not apply at 100%, where the canary needs as many
 * pods as stable.
 */
const withConfiguredCanarySize = (step: PlannedStep, { canarySize }: Spec): PlannedStep => {
  if (canarySize === undefined) return step;
  return canarySize.isFixed && step.weight < ALL_TRAFFIC
    ? { ...step, canaryReplicas: canarySize.replicas, isFixedSize: true }
    : { ...step, canaryReplicas: Math.max(step.canaryReplicas, canarySize.replicas) };
};

const checkFixedCanarySize = (plan: Plan, report: ReportFinding): void => {
  const lastFixedStep = plan.steps.findLast(({ isFixedSize }) => isFixedSize);
  const neededPods = Math.ceil(((lastFixedStep?.weight ?? 0) / ALL_TRAFFIC) * getNewVersionReplicas(plan));
  if (lastFixedStep === undefined || neededPods <= lastFixedStep.canaryReplicas) return;
  const message = `At ${formatWeight(lastFixedStep.weight)} the canary needs ${neededPods} pods to match the load on stable's pods, and \`canary-replicas\` is ${lastFixedStep.canaryReplicas}`;
  report('canary-undersized', { where: 'canary-replicas', message, advice: 'Raise it, or use `min-canary-replicas`' });
};

/**
 * Plans the steps for `route: replicas`. Steps that need the same number of pods are merged, and default weights above
 * 50% are left out.
 */
const planReplicaSteps = (spec: Spec, { stableReplicas }: PlanInputs, report: ReportFinding): StepsResult => {
  const isDefault = JSON.stringify(spec.steps.map(({ weight }) => weight)) === JSON.stringify(DEFAULT_WEIGHTS);
  const configuredSteps: readonly StepSpec[] = isDefault
    ? spec.steps.filter(({ weight }) => DEFAULT_REPLICA_WEIGHTS.includes(weight))
    : spec.steps;
  const replicaSteps = toReplicaSteps(
    configuredSteps.map(({ weight }) => weight),
    stableReplicas,
  );
  if (!replicaSteps.ok) {
    const advice =
      'Choose weights that fit the stable replica count, run more stable pods, or use a router that splits requests';
    return problem(
      createFinding('weights-need-more-replicas', { where: 'weights', message: replicaSteps.problem, advice }),
    );
  }
  const steps = replicaSteps.value.map(({ configuredWeight, weight, canaryReplicas, mergedWeights }) => {
    const step = configuredSteps.find((candidate) => candidate.weight === configuredWeight);
    const intervalMs = step?.intervalMs ?? 60_000;
    // If several configured weights were merged into one step, that step needs approval if any of them did.
    const needsApproval = configuredSteps.some(
      (candidate) => candidate.needsApproval && [configuredWeight, ...mergedWeights].includes(candidate.weight),
    );
    return { configuredWeight, weight, intervalMs, canaryReplicas, needsApproval };
  });
  for (const step of replicaSteps.value) {
    if (step.mergedWeights.length === 0) continue;
    const message = `Weights ${[...step.mergedWeights, step.configuredWeight].map(formatWeight).join(' and ')} need the same number of canary pods (${step.canaryReplicas}), so they are merged into one step of ${formatWeight(step.weight)}`;
    report('weights-merged', { where: 'weights', message });
  }
  return ok(steps);
};

const checkScrapeInterval = ({ scrapeIntervalMs, directScrape, metrics }: PlanInputs, report: ReportFinding): void => {
  // The measured scrape interval is rounded to seconds, because scrapes come a few milliseconds late, and an interval
  // of 15s must not count as longer than 15s.
  const seconds = Math.round((scrapeIntervalMs ?? 0) / 1000);
  if (directScrape?.metrics.length === metrics.length || seconds <= DEFAULT_SCRAPE_INTERVAL_MS / 1000) return;
  const message = `The scrape interval is ${seconds}s, which delays the detection of a bad release by as much`;
  report('scrape-interval-slow', { where: 'metrics', message, advice: 'Use a scrape interval of 15s or less' });
};

/** A query that is compared with stable is scored alone. Two of them then have the false positives of one preset. */
const QUERY_EVIDENCE_WEIGHT = 0.5;

const buildPlannedAnalysis = (spec: AnalysisSpec, inputs: PlanInputs): PlannedAnalysis => {
  const { metrics, calibrations, checksNewLogErrors } = inputs;
  const { sensitivity, requireEvidence, ignoreFirstMs, minRequests, mode } = spec;
  const parts = computeMetricWeights(metrics);
  const byName = Object.entries(calibrations).map(([name, calibration]) => [
    name,
    { ...calibration, evidenceWeight: parts[name] ?? QUERY_EVIDENCE_WEIGHT },
  ]);
  return {
    ...ODDS_THRESHOLDS[sensitivity],
    minFailures: MIN_FAILURES_FOR_ROLLBACK,
    minRequests,
    ...(spec.isMinRequestsPerStep !== true && { carriesRequestsOver: true }),
    requireEvidence,
    ignoreFirstMs,
    mode,
    podsMode: spec.podsMode === 'dry-run' ? 'dry-run' : mode,
    ...(spec.logs !== undefined && { logs: spec.logs }),
    ...(checksNewLogErrors && { checksNewLogErrors }),
    calibrations: Object.fromEntries(byName),
  };
};

const computePlanTimings = (spec: Spec, inputs: PlanInputs): Timings => {
  const scrapeMs = inputs.scrapeIntervalMs ?? (inputs.metrics.length === 0 ? 1_000 : DEFAULT_SCRAPE_INTERVAL_MS);
  const counterIntervalMs = inputs.counterIntervalMs ?? scrapeMs;
  const shortestIntervalMs = Math.min(...spec.steps.map(({ intervalMs }) => intervalMs));
  return {
    timeoutMs: spec.timeoutMs,
    readyTimeoutMs: spec.readyTimeoutMs,
    drainMs: spec.drainMs,
    noDataTimeoutMs: spec.noDataTimeoutMs,
    verifyTimeoutMs: Math.max(60_000, 4 * inputs.settleMs),
    settleMs: inputs.settleMs,
    gitOpsRevertWaitMs: Math.max(inputs.settleMs, inputs.revertWaitMs),
    pollIntervalMs: Math.max(
      MIN_POLL_INTERVAL_MS,
      Math.ceil((inputs.readsPerPoll * 60_000) / MAX_POLL_REQUESTS_PER_MINUTE),
    ),
    counterIntervalMs,
    queryIntervalMs: Math.max(inputs.minPollIntervalMs, Math.min(counterIntervalMs, DEFAULT_SCRAPE_INTERVAL_MS)),
    minWindowMs: 4 * scrapeMs,
    // Each stage after the last step also waits until the metrics reflect its weight.
    finalHoldMs: Math.max(2_000, Math.min(shortestIntervalMs / 4, MAX_RETURN_MS)),
  };
};

/** Returns the shortest time that a successful rollout takes: the steps' intervals plus the known waits. */
export const estimateMinRolloutDuration = (plan: Plan): Ms => {
  const stepsMs = plan.steps.reduce(
    (total, _, index) => total + computeMinStepDuration(plan, index),
    getLoadStageDurationMs(plan),
  );
  return (
    stepsMs + plan.timings.gitOpsRevertWaitMs + countWeightsAfterSteps(plan) * computeMinStepDuration(plan, 'return')
  );
};
