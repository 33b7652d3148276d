// The plan of a rollout and its schema.

import { z } from 'zod';
import { plannedCheckSchema, plannedWorkflowSchema } from './checks.ts';
import { configChangesSchema } from './config-changes.ts';
import type { PlannedController } from './controller.ts';
import { sickPodSchema } from './evidence.ts';
import { plannedLoadSchema } from './load.ts';
import { logsSpecSchema } from './logs.ts';
import { plannedMetricSchema } from './planned-metric.ts';
import {
  basisPointsSchema,
  containerImageSchema,
  countSchema,
  durationSchema,
  fieldOwnersSchema,
  flagSchema,
  type Infer,
  jsonSchema,
  pollIntervalSchema,
  ratioSchema,
  textSchema,
} from './schema.ts';
import { serviceProfileSchema } from './service-profile.ts';
import { policySchema, promoteAtSchema, watchdogSchema } from './spec.ts';
import { targetSchema } from './target.ts';
import { capabilitiesSchema } from './traffic.ts';

const plannedStepSchema = z.object({
  configuredWeight: basisPointsSchema,
  /** The nearest weight that the router supports, which is the one that is set. */
  weight: basisPointsSchema,
  /** How long the weight is held and analysed, excluding waits. */
  intervalMs: durationSchema,
  /**
   * The number of canary pods planned for this step. Unless `isFixedSize` is set, the canary can get more if stable has
   * been scaled up.
   */
  canaryReplicas: countSchema,
  /** True if `canaryReplicas` stays the same when stable is scaled up. */
  isFixedSize: flagSchema,
  needsApproval: z.boolean(),
  /** The share of requests that is mirrored to the canary. Unset if the step mirrors nothing. */
  mirror: basisPointsSchema.exactOptional(),
  /**
   * True if only the users whom the `match` input selects by header or cookie are routed to the canary in this step.
   */
  isForMatchedUsers: flagSchema,
});
export type PlannedStep = Infer<typeof plannedStepSchema>;

const runSchema = z.object({
  id: textSchema,
  /** The URL of the workflow run's web page. */
  url: textSchema.nullable(),
  commit: textSchema.nullable(),
  repository: textSchema.nullable(),
  /** The login of the user who started the rollout. */
  actor: textSchema.nullable(),
  /** The only pull request whose comments may send commands to the rollout. If null, no comment may. */
  pullRequest: countSchema.nullable(),
  /** The cluster's name, saved so that every run uses the same name in its reports. Unset if the cluster has none. */
  cluster: z.string().min(1).max(100).exactOptional(),
  /**
   * All clusters of a multi-cluster release, grouped by wave, for a combined report. If unset, this cluster gets its
   * own report.
   */
  clusters: z.array(z.array(textSchema)).exactOptional(),
  /**
   * All Deployments that the commit releases, as `namespace/name`, for a combined report. If unset, this Deployment
   * gets its own report.
   */
  services: z.array(textSchema).exactOptional(),
  /** The `environment` input. Unset if the user set none. */
  environment: textSchema.exactOptional(),
  /** True if the run that ends the rollout must record on GitHub which version is then deployed. */
  recordsDeployment: flagSchema,
  /** `order`, `attempt` and `step` identify the workflow run, its attempt and its step. See `RunAttempt`. */
  order: z.object({ workflow: textSchema, number: countSchema, trigger: textSchema }).exactOptional(),
  attempt: countSchema.exactOptional(),
  step: textSchema.exactOptional(),
});
export type RunInfo = Infer<typeof runSchema>;

const timingsSchema = z.object({
  /** The time limit for the whole rollout, excluding the time that it is paused between jobs. */
  timeoutMs: durationSchema,
  /**
   * The time limit for pods to become ready. For stable's rolling update, it is multiplied by stable's replica count.
   * It also limits other waits, such as the canary's removal.
   */
  readyTimeoutMs: durationSchema,
  /**
   * How long the canary is left to drain if no metric confirms the drain sooner. `settleMs` applies if it is longer.
   */
  drainMs: durationSchema,
  /**
   * How long a metric may lack data before the rollout fails. A metric that is set to fail without data uses
   * `minWindowMs` instead. This is also the total time for which suspect metrics may hold the weight.
   */
  noDataTimeoutMs: durationSchema,
  /** The time limit for the router to confirm a new weight. */
  verifyTimeoutMs: durationSchema,
  /** How long the data plane may need to apply a route change that the router does not confirm. */
  settleMs: durationSchema,
  /**
   * How long the rollout waits between adding the canary's backend to the route and setting the first weight. The wait
   * shows whether a GitOps controller reverts the change. It is at least `settleMs`.
   */
  gitOpsRevertWaitMs: durationSchema,
  /**
   * The interval at which the request counters get a new sample. It is the scrape interval, unless the counters come
   * from a faster source.
   */
  counterIntervalMs: pollIntervalSchema,
  /**
   * The planned time between two queries of the metrics that count requests. It is capped at 5s when used, and queries
   * can be more frequent after a weight change. A provider that reports in time buckets has its own schedule.
   */
  queryIntervalMs: pollIntervalSchema,
  /**
   * Four scrape intervals, which is the window of a metrics query before the first step. Despite the name, a window can
   * be shorter. During a step, it grows with the time at the current weight, up to this value or the step's interval,
   * whichever is longer.
   */
  minWindowMs: durationSchema,
  /** The minimum time for which each weight after the last step is analysed: full load, and the return to stable. */
  finalHoldMs: durationSchema,
  /**
   * The time between two polls of the cluster during a step. It is chosen so that polling stays within the action's
   * limit of API requests per minute.
   */
  pollIntervalMs: pollIntervalSchema,
});
export type Timings = Infer<typeof timingsSchema>;

const historySchema = z.object({
  /** The time span that stable's samples from before the rollout cover. */
  durationMs: durationSchema,
  requestsPerSecond: countSchema,
  /** The rate in the last scrape. */
  latestRequestsPerSecond: countSchema,
  failureRatio: ratioSchema,
});

const calibrationSchema = z.object({
  /**
   * True if stable had too little data from before the rollout to estimate how bursty its failures are. The dispersion
   * factor `dispersion` is then a lower bound, and the estimate is refined during the steps.
   */
  learnsDispersion: flagSchema,
  /**
   * The dispersion factor: the approximate number of failures in one burst. The log-likelihood ratio is divided by it.
   */
  dispersion: z.number().min(1).max(1e6),
  /** The factor by which the canary's failure rate may exceed stable's. */
  tolerance: z.number().min(1).max(1e6),
  /**
   * For a latency metric, the histogram bucket boundaries at which slow requests are counted. They are in ascending
   * order, except that the user's `bound` comes first. The list is empty for an error metric, and for a latency metric
   * that cannot be analysed.
   */
  latencyBounds: z.array(z.number().finite()).max(50),
  /**
   * This metric's weighting in the combined statistical evidence of all metrics that can fail the rollout. It is 1 for
   * a dry-run metric, which is scored on its own.
   */
  evidenceWeight: ratioSchema,
  /**
   * Stable's request rate and error rate before the rollout, or null if there was no history. For a latency metric,
   * `failureRatio` is the share of requests slower than its first bound.
   */
  history: historySchema.nullable(),
  /**
   * For a preset's error metric, stable's requests in the last `ms` before the rollout. `dispersion` is the variance of
   * its requests per minute, as a multiple of what chance explains. Unset without enough history.
   */
  traffic: z
    .object({ requests: countSchema, durationMs: durationSchema, dispersion: z.number().min(1) })
    .exactOptional(),
  /** The estimates and the error rate above leave this pod out. */
  sickPod: sickPodSchema.exactOptional(),
  /** How long the incidents in stable's history lasted, if it has several short ones. */
  recurringIncidentMs: durationSchema.exactOptional(),
});
export type Calibration = Infer<typeof calibrationSchema>;

const oddsSchema = z.number().gt(1).finite();
const modeSchema = z.enum(['decide', 'dry-run']);
const analysisSchema = z.object({
  /** The likelihood ratio against the canary at which the rollout is rolled back. */
  rollbackOdds: oddsSchema,
  /** The likelihood ratio against the canary at which the weight stops rising. */
  holdOdds: oddsSchema,
  /** The canary needs at least this many failed requests before it can be rolled back. */
  minFailures: countSchema,
  /** The minimum number of canary requests that a step needs. */
  minRequests: countSchema,
  /**
   * True if a step may end with fewer than `minRequests` canary requests when traffic is low. The total over all steps
   * must then reach that number before the last step ends. If unset, each step waits for that many requests.
   */
  carriesRequestsOver: flagSchema,
  /**
   * Before promotion, the statistical evidence must rule out that the canary is this many times worse than stable. Null
   * if promotion has no such requirement.
   */
  requireEvidence: oddsSchema.nullable(),
  /** The warm-up period. A pod's requests are not analysed for this long after the pod is first seen. */
  ignoreFirstMs: durationSchema,
  /** With `dry-run`, the metrics are analysed and reported, but never hold or fail the rollout. */
  mode: modeSchema,
  /** Whether pod restarts and failing probes can fail the rollout. */
  podsMode: modeSchema,
  /** The settings of `preset: logs`. Unset if the logs are not analysed. */
  logs: logsSpecSchema.exactOptional(),
  /** True if the canary's new log errors are compared with its metrics at the end of the last step. */
  checksNewLogErrors: flagSchema,
  /** The calibration of each metric that uses the sequential test, by metric name. */
  calibrations: z.record(textSchema, calibrationSchema),
});
/**
 * The settings that turn the statistical evidence into a verdict on the canary. They are fixed before the canary's
 * first request, because choosing them from the data would invalidate the limit on false positives.
 */
export type PlannedAnalysis = Infer<typeof analysisSchema>;

const directScrapeSchema = z.object({ metrics: z.array(textSchema).max(1000), explanation: textSchema });
/**
 * The metrics that the action scrapes directly from the pods by default, in addition to querying the metrics provider.
 * `explanation` is a clause that describes the pods' metrics endpoint, or explains why no metric is scraped.
 */
export type DirectScrape = Infer<typeof directScrapeSchema>;

export type PlannedCheck = Infer<typeof plannedCheckSchema>;
export type ContainerImage = Infer<typeof containerImageSchema>;

export const planSchema = z.object({
  /** The objects that the rollout touches. */
  target: targetSchema,
  /** The workflow run that started the rollout. */
  run: runSchema,
  /** The features and limits of the router. */
  capabilities: capabilitiesSchema,
  steps: z.array(plannedStepSchema).min(1).max(1000),
  /** The weight at which the first step begins, and the metric that must show responses first. Unset without a trickle. */
  trickle: z.object({ weight: basisPointsSchema, metric: textSchema }).exactOptional(),
  /** The metrics to analyse: those of the `metrics` input with presets expanded, and then the added ones. */
  metrics: z.array(plannedMetricSchema).max(1000),
  /** Stable's images before the rollout, for the released containers only. */
  fromImages: z.array(containerImageSchema).max(100),
  /** The names of the settings that change for the pods, for reports. Unset if only images are released. */
  configChanges: configChangesSchema.exactOptional(),
  /** Stable's replica count at the start. Stable never runs fewer pods while a rollback is possible. */
  stableReplicas: countSchema,
  /** The pods that a release with `helm` or `apply` gives stable. Unset if it adds none. */
  releasedReplicas: countSchema.exactOptional(),
  /**
   * The hash of stable's pod template at the start, without restart annotations. A different hash means that another
   * client changed stable.
   */
  stableTemplateHash: textSchema,
  /** The `managedFields` that stable, its routes and its autoscaler had before the rollout, keyed by `toCacheKey`. */
  fieldOwners: fieldOwnersSchema,
  /** The original state of the routes, which the router restores at the end. Each router defines its own format. */
  originalRoutes: jsonSchema,
  timings: timingsSchema,
  analysis: analysisSchema,
  /** The measurements from the last promoted release. Unset for the first release. */
  serviceProfile: serviceProfileSchema.exactOptional(),
  /** True if `sticky` is not set, and the routes would accept it. Only then may a report advise it. */
  canUseSticky: flagSchema,
  /** How the rollout handles pauses, approvals, cancellation and a failed canary. */
  policy: policySchema,
  /** The watchdog's settings, or null if no watchdog is configured. */
  watchdog: watchdogSchema.nullable(),
  /** When stable is updated. With `last-step`, it is updated in place while the canary keeps its last weight. */
  promoteAt: promoteAtSchema,
  /**
   * The GitOps tool or operator that manages stable, if pre-flight accepted that only because of `until: promotion`. No
   * later command may then make the rollout update stable.
   */
  stableOwner: textSchema.exactOptional(),
  /**
   * The metrics that the action scrapes directly from the pods by default, in addition to querying the metrics
   * provider. Unset if the user set the `scrape` input, or if no metric counts requests in Prometheus.
   */
  directScrape: directScrapeSchema.exactOptional(),
  /**
   * Up to 20 objects that send traffic to stable's pods without passing through the route, such as `Ingress
   * shop/checkout`.
   */
  bypassingObjects: z.array(textSchema).max(100),
  /** The smoke tests that the canary must pass before it gets users, and at each weight. Unset if there are none. */
  smokeTests: z.array(plannedCheckSchema).max(100).exactOptional(),
  /** The requests that the action generates for both versions. Unset if `load` is not configured. */
  load: plannedLoadSchema.exactOptional(),
  /**
   * The workflow and Job checks that must pass before the canary gets users. Those with `at: weights` run again at each
   * weight. Unset if there are none.
   */
  workflows: z.array(plannedWorkflowSchema).max(100).exactOptional(),
});

/**
 * Everything that a rollout will do, as plain data that can be printed, compared, dry-run and saved. Under Flagger or
 * Argo Rollouts, many fields are placeholders. See `buildControllerPlan`.
 */
export interface Plan extends Infer<typeof planSchema> {
  /**
   * The controller (Flagger or Argo Rollouts) that runs the release. Unset if this action runs it. This field is not
   * saved.
   */
  readonly controller?: PlannedController;
  /**
   * True if the Helm chart contains the route or the autoscaler. Pre-flight checks need it before `wholeRelease` is
   * set. It is then removed, and `wholeRelease.helm.runsLast` takes its place.
   */
  readonly helmOwnsRoute?: true;
}

/** Returns the pods with which the new version serves all traffic, unless the load grows. */
export const getNewVersionReplicas = (plan: Pick<Plan, 'stableReplicas' | 'releasedReplicas'>): number =>
  Math.max(plan.stableReplicas, plan.releasedReplicas ?? 0);
