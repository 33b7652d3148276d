// The plan of a rollout and its schema. The schema accepts only objects that a rollout may write, because the action
// creates and patches whatever a saved plan lists.

import { z } from 'zod';
import { COPIED_RESOURCE_KINDS } from '../kube/objects/copied-kinds.ts';
import {
  HORIZONTAL_POD_AUTOSCALER,
  type ObjectRef,
  type ResourceKind,
  SCALED_OBJECT,
  SERVICE,
} from '../kube/objects/objects.ts';
import type { Json } from '../util/units.ts';
import { applicationSchema, MAX_GROUP_SIZE } from './application.ts';
import { plannedCheckSchema, plannedWorkflowSchema } from './checks.ts';
import { cohortSchema, SHELL_SAFE_ADDRESS_PATTERN } from './cohort-text.ts';
import type { PlannedController } from './external.ts';
import { plannedLoadSchema } from './load.ts';
import { logsSpecSchema } from './logs.ts';
import {
  basisPointsSchema,
  containerImageSchema,
  countSchema,
  durationSchema,
  flagSchema,
  type Infer,
  jsonSchema,
  objectNameSchema,
  pollIntervalSchema,
  ratioSchema,
  stringMapSchema,
  textSchema,
  widenSchemaType,
} from './schema.ts';
import { serviceProfileSchema } from './service-profile.ts';
import { COPIED_KINDS, metricSpecSchema, policySchema, promoteAtSchema, watchdogSchema } from './spec.ts';
import { stickyCookieSchema } from './sticky.ts';
import { capabilitiesSchema } from './traffic.ts';

const buildObjectRefSchema = (kind: z.ZodType<string>): z.ZodType<ObjectRef> =>
  z.object({ apiVersion: textSchema, kind, plural: textSchema, namespace: objectNameSchema, name: objectNameSchema });

const isSameResourceKind = (ref: ResourceKind, { apiVersion, kind, plural }: ResourceKind): boolean =>
  ref.kind === kind && ref.apiVersion === apiVersion && ref.plural === plural;

const COPIED_RESOURCES: readonly ResourceKind[] = [
  ...Object.values(COPIED_RESOURCE_KINDS),
  HORIZONTAL_POD_AUTOSCALER,
  SERVICE,
];

const copiedResourceSchema = z.object({
  ref: buildObjectRefSchema(z.enum([...COPIED_KINDS, 'HorizontalPodAutoscaler', 'Service'])).refine(
    (ref) => COPIED_RESOURCES.some((kind) => isSameResourceKind(ref, kind)),
    'is not a resource that is copied for the canary',
  ),
  /**
   * The manifest of the canary's copy of a user's object, such as a NetworkPolicy. It lacks the annotations that record
   * which rollout and run own the object.
   */
  body: jsonSchema,
});
export type CopiedResource = Infer<typeof copiedResourceSchema>;

/** The fields of each kind of autoscaler that a rollout may set to a fixed value while it runs. */
const PINNABLE_FIELDS: readonly (readonly [ResourceKind, paths: readonly string[]])[] = [
  [HORIZONTAL_POD_AUTOSCALER, ['/spec/minReplicas', '/spec/maxReplicas']],
  [SCALED_OBJECT, ['/metadata/annotations/autoscaling.keda.sh~1paused']],
];
const isPinnableAutoscalerField = (ref: ResourceKind, path: string): boolean =>
  PINNABLE_FIELDS.some(([kind, paths]) => isSameResourceKind(ref, kind) && paths.includes(path));

const fieldValueSchema = widenSchemaType<Json>(z.union([textSchema, countSchema, z.null()]));
const pinnedFieldSchema = z.object({
  /** The JSON Pointer to the autoscaler field that the rollout sets to a fixed value. */
  path: textSchema,
  /** The field's value before the rollout, or null if the field was absent. */
  was: fieldValueSchema,
  /**
   * The value at which the rollout holds the autoscaler field. For `minReplicas`, it is raised if the load grows. Null
   * means that the field is absent.
   */
  held: fieldValueSchema,
  /**
   * Lower values that the rollout gave this autoscaler field before the load grew. They are not treated as an outside
   * change, because the field keeps one of them until the new value is written.
   */
  earlier: z.array(countSchema).max(10_000).exactOptional(),
});
const autoscalerSchema = z
  .object({
    ref: buildObjectRefSchema(z.enum(['HorizontalPodAutoscaler', 'ScaledObject'])),
    fields: z.array(pinnedFieldSchema).min(1).max(2),
  })
  .refine(
    ({ ref, fields }) => fields.every(({ path }) => isPinnableAutoscalerField(ref, path)),
    'has a field that the action never pins',
  );
/** Stable's autoscaler, with the fields that are set to fixed values during the rollout. */
export type PinnedAutoscaler = Infer<typeof autoscalerSchema>;

const previewPodSchema = z.object({
  deployment: objectNameSchema,
  service: objectNameSchema,
  /** The labels of the preview pod that differ from stable's, with the preview's values. */
  relabel: stringMapSchema,
});
export type PreviewPod = Infer<typeof previewPodSchema>;

/**
 * A header or cookie rule that routes matching requests to the new version, in addition to the traffic that the weight
 * sends there.
 */
const previewSchema = z.object({
  /** The header or cookie that selects the requests. */
  cohort: cohortSchema,
  /**
   * True if the header or cookie selects real users, who get the canary for one step. Unset if it selects testers, who
   * get the new version during the whole rollout.
   */
  match: flagSchema,
  /**
   * A separate pod that serves only the testers, so that their requests do not affect the canary analysis. If null, the
   * canary's pods serve them.
   */
  own: previewPodSchema.nullable(),
  /**
   * The host and path at which users reach the route, such as `shop.example/pay`. Reports use it in an example command
   * that requests the new version. Unset if the route does not specify them.
   */
  address: z.string().regex(SHELL_SAFE_ADDRESS_PATTERN).exactOptional(),
});

const existingCanarySchema = z.object({
  /** The canary Deployment's original replica count. */
  replicas: countSchema,
  /** The original images of the containers that are being released. */
  images: z.array(containerImageSchema).max(100),
  /**
   * A label selector that matches the pods of both versions, such as `app=checkout`. If it is '', all pods in the
   * namespace must be listed.
   */
  arms: textSchema,
});
/** The original state of a canary Deployment that the user provides with the `canary-deployment` input. */
export type ExistingCanary = Infer<typeof existingCanarySchema>;

const subsetsSchema = z.object({
  /** The subsets that select only stable's pods. */
  own: z.array(textSchema),
  /** The subsets that select none of stable's pods. */
  foreign: z.array(textSchema),
  /** The labels that distinguish stable's pods from the other pods of the Service. */
  labels: stringMapSchema,
});
/**
 * The subsets into which routes divide a Service's pods, as in an Istio DestinationRule. They are grouped by whether
 * they select stable's pods. A subset in neither list selects both stable's pods and others.
 */
export type ServiceSubsets = Infer<typeof subsetsSchema>;

const revisionStrategySchema = z.object({
  /** The name of the workload adapter that the plan was made for. */
  workload: textSchema,
  /** The name by which users know this kind of workload, for messages. */
  title: textSchema,
  /** The name of the revision that is stable. */
  stable: objectNameSchema,
  /** The version that was deployed before the rollout. A rollback deploys it again. */
  before: jsonSchema,
  /** The version that is deployed as the canary. */
  released: jsonSchema,
});
/**
 * The plan for a workload, such as a Knative Service, that runs several revisions side by side and creates their pods
 * itself.
 */
export type RevisionStrategy = Infer<typeof revisionStrategySchema>;

const targetFieldsSchema = z.object({
  /**
   * The id of the rollout. It is written to the objects that the rollout locks, as a label on a Deployment and as an
   * annotation on other kinds. The rollback patch applies only while that value matches.
   */
  rolloutId: z.string().regex(/^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/),
  namespace: objectNameSchema,
  /** The name of stable's workload. */
  deployment: objectNameSchema,
  /** All Deployments that are released together, including unchanged ones. Unset if only one was named. */
  group: z.array(objectNameSchema).min(2).max(MAX_GROUP_SIZE).exactOptional(),
  /** The name of the canary's workload. For Knative, it is the predicted name of the new revision. */
  canaryDeployment: objectNameSchema,
  /** The name of stable's Service. It is null for a workload without one, such as a queue worker, and for Knative. */
  service: objectNameSchema.nullable(),
  /** The name of the canary's Service. It is null if none is needed, as with `route: replicas` or a queue worker. */
  canaryService: objectNameSchema.nullable(),
  /** The name of the router adapter. */
  router: textSchema,
  /**
   * The user's route objects that the router patches. With `route: replicas` there are none. With `route: selector`,
   * this is stable's Service.
   */
  routes: z.array(buildObjectRefSchema(textSchema)).max(100),
  /** The objects that the router creates in the rollout's namespace and deletes afterwards. Unset if there are none. */
  made: z.array(buildObjectRefSchema(textSchema)).max(100).exactOptional(),
  /**
   * The testers or users who get the new version before the first weight is set. Unset if neither `preview` nor `match`
   * is configured.
   */
  preview: previewSchema.exactOptional(),
  /** True if the canary gets mirrored requests before it gets users. */
  mirrors: flagSchema,
  /** The cookie that keeps each client on one version. If unset, each request is routed independently. */
  sticky: stickyCookieSchema.exactOptional(),
  /**
   * The labels of the canary's pods that differ from stable's, with the canary's values. With `route: replicas`, it
   * also holds the tracking labels that the shared Service selects on, with stable's values.
   */
  relabel: stringMapSchema,
  /**
   * A label selector that matches the pods of both versions, or '' if all pods in the namespace must be listed. It is
   * set only if the rollout gives the canary's pods a label that stable's pods lack. Otherwise they are told apart by
   * the values of the labels in `relabel`. For a user's canary Deployment, see `pair.arms`.
   */
  arms: textSchema.exactOptional(),
  /** The new image of each container that is released. */
  images: z.array(containerImageSchema).max(100),
  /**
   * The complete pod template of the new version, as stable will get it. If null, stable keeps its own template and
   * only the images change. If `application` is set, the saved state holds digests in place of the `env` values.
   */
  template: jsonSchema,
  /**
   * The hash of the manifest that `template` comes from. Unset if it does not come from a manifest, and with `command:
   * rollback`.
   */
  manifest: z.string().max(100).exactOptional(),
  /**
   * Copies of the user's objects, such as NetworkPolicies, for the canary's pods. They are created before the pods and
   * deleted after them.
   */
  companions: z.array(copiedResourceSchema).max(100),
  /**
   * Stable's autoscaler, whose scaling is restricted during the rollout. Null while the rollout does not restrict an
   * autoscaler. It is set later if the rollout raises `minReplicas` of `hpa`.
   */
  autoscaler: autoscalerSchema.nullable(),
  /**
   * Stable's HorizontalPodAutoscaler and its original `minReplicas`, if the rollout can leave that unchanged at the
   * start. If the load grows, the rollout raises it later. Unset if the canary gets no copy of the autoscaler.
   */
  hpa: z
    .object({ ref: buildObjectRefSchema(z.enum(['HorizontalPodAutoscaler'])), minimum: countSchema.nullable() })
    .refine(({ ref }) => isPinnableAutoscalerField(ref, '/spec/minReplicas'), 'is not an autoscaler')
    .exactOptional(),
  /**
   * Set if the canary Deployment belongs to the user, and is restored afterwards. If null, the rollout creates and
   * deletes the canary.
   */
  pair: existingCanarySchema.nullable(),
  /**
   * Set if the Service also selects pods that are not stable's. The routes then distinguish them by subset, as with an
   * Istio DestinationRule.
   */
  subsets: subsetsSchema.exactOptional(),
  /**
   * With `route: selector`, the selectors that point the user's Service at each version. If unset, the Service's
   * selector is never changed.
   */
  selectors: z.object({ stable: stringMapSchema, canary: stringMapSchema }).exactOptional(),
  /**
   * Set for a workload with revisions, such as a Knative Service. On promotion its canary revision becomes the next
   * stable, so no pods are updated and no traffic shifts back. Unset if stable is a Deployment that gets updated.
   */
  succeeds: revisionStrategySchema.exactOptional(),
  /** The objects other than the Deployment that are released with the `helm`, `apply` or `followers` input. */
  application: applicationSchema.exactOptional(),
  /** The annotations for every object that the rollout creates: the run URL and the commit. */
  annotations: stringMapSchema,
});

type CommonTargetFields = Omit<Infer<typeof targetFieldsSchema>, 'pair' | 'succeeds'>;

/**
 * The two fields that determine the kind of workload. `pair` is set for a canary Deployment that the user provides, and
 * `succeeds` for a workload with revisions. At most one is set. The saved state has no separate field for the kind.
 */
type WorkloadKindFields =
  | { readonly pair: null; readonly succeeds?: never }
  | { readonly pair: ExistingCanary; readonly succeeds?: never }
  | { readonly pair: null; readonly succeeds: RevisionStrategy };

/**
 * The names and labels of all objects that a rollout touches. They are computed before the first write, and saved in
 * the state. `autoscaler` changes later if the load grows.
 */
export type Target = CommonTargetFields & WorkloadKindFields;

/** The names and labels of the objects that a rollout touches, before its router and routes have been chosen. */
export type UnroutedTarget = Omit<CommonTargetFields, 'router' | 'routes'> & WorkloadKindFields;

const targetSchema = targetFieldsSchema
  .refine(({ pair, succeeds }) => pair === null || succeeds === undefined, 'names two kinds of workload')
  .transform((fields) => fields as Target);

const plannedStepSchema = z.object({
  /** The weight that the user configured. */
  asked: basisPointsSchema,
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
  /** True if the step does not end until it is approved. */
  approval: z.boolean(),
  /** The share of requests that is mirrored to the canary. Unset if the step mirrors nothing. */
  mirror: basisPointsSchema.exactOptional(),
  /**
   * True if only the users whom the `match` input selects by header or cookie are routed to the canary in this step.
   */
  match: flagSchema,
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
  /**
   * The cluster's name, saved so that every run uses the same name in its reports. Unset if the cluster has no name.
   *
   * The schema is deliberately looser than the input's validation. A later version of the action may allow more names,
   * and this version must still be able to finish its rollouts.
   */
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
  isRecorded: flagSchema,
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
  readyMs: durationSchema,
  /**
   * How long the canary is left to drain if no metric confirms the drain sooner. `settleMs` applies if it is longer.
   */
  drainMs: durationSchema,
  /**
   * How long a metric may lack data before the rollout fails. A metric that is set to fail without data uses
   * `minWindowMs` instead. This is also the total time for which suspect metrics may hold the weight.
   */
  noDataMs: durationSchema,
  /** The time limit for the router to confirm a new weight. */
  verifyMs: durationSchema,
  /** How long the data plane may need to apply a route change that the router does not confirm. */
  settleMs: durationSchema,
  /**
   * How long the rollout waits between adding the canary's backend to the route and setting the first weight. The wait
   * shows whether a GitOps controller reverts the change. It is at least `settleMs`.
   */
  standMs: durationSchema,
  /**
   * The interval at which the request counters get a new sample. It is the scrape interval, unless the counters come
   * from a faster source.
   */
  counterMs: pollIntervalSchema,
  /**
   * The planned time between two queries of the metrics that count requests. It is capped at 5s when used, and queries
   * can be more frequent after a weight change. A provider that reports in time buckets has its own schedule.
   */
  sampleMs: pollIntervalSchema,
  /**
   * Four scrape intervals, which is the window of a metrics query before the first step. Despite the name, a window can
   * be shorter. During a step, it grows with the time at the current weight, up to this value or the step's interval,
   * whichever is longer.
   */
  minWindowMs: durationSchema,
  /** The minimum time for which each weight after the last step is analysed: full load, and the return to stable. */
  returnMs: durationSchema,
  /**
   * The time between two polls of the cluster during a step. It is chosen so that polling stays within the action's
   * limit of API requests per minute.
   */
  observeMs: pollIntervalSchema,
});
export type Timings = Infer<typeof timingsSchema>;

const historySchema = z.object({
  /** The time span that stable's samples from before the rollout cover. */
  ms: durationSchema,
  requestsPerSecond: countSchema,
  failureRatio: ratioSchema,
});
export type StableHistory = Infer<typeof historySchema>;

const calibrationSchema = z.object({
  /**
   * True if stable had too little data from before the rollout to estimate how bursty its failures are. The dispersion
   * factor `phi` is then a lower bound, and the estimate is refined during the steps.
   */
  learns: flagSchema,
  /**
   * The dispersion factor: the approximate number of failures in one burst. The log-likelihood ratio is divided by it.
   */
  phi: z.number().min(1).max(1e6),
  /** The factor by which the canary's failure rate may exceed stable's. */
  tolerance: z.number().min(1).max(1e6),
  /**
   * For a latency metric, the histogram bucket boundaries at which slow requests are counted. They are in ascending
   * order, except that the user's `bound` comes first. The list is empty for an error metric, and for a latency metric
   * that cannot be analysed.
   */
  bounds: z.array(z.number().finite()).max(50),
  /**
   * This metric's weighting in the combined statistical evidence of all metrics that can fail the rollout. It is 1 for
   * a dry-run metric, which is scored on its own.
   */
  part: ratioSchema,
  /**
   * Stable's request rate and error rate before the rollout, or null if there was no history. For a latency metric,
   * `failureRatio` is the share of requests slower than its first bound.
   */
  history: historySchema.nullable(),
  /**
   * For a preset's error metric, stable's requests in the last `ms` before the rollout. `dispersion` is the variance of
   * its requests per minute, as a multiple of what chance explains. Unset without enough history.
   */
  traffic: z.object({ requests: countSchema, ms: durationSchema, dispersion: z.number().min(1) }).exactOptional(),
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
  carriesOver: flagSchema,
  /**
   * Before promotion, the statistical evidence must rule out that the canary is this many times worse than stable. Null
   * if promotion has no such requirement.
   */
  requireEvidence: oddsSchema.nullable(),
  /** The warm-up period. A pod's requests are not analysed for this long after the pod is first seen. */
  ignoreFirstMs: durationSchema,
  /** With `dry-run`, the metrics are analysed and reported, but never hold or fail the rollout. */
  mode: modeSchema,
  /**
   * Whether pod restarts and failing probes can fail the rollout. Unset in a plan from an earlier version of the
   * action, which does not analyse them.
   */
  pods: modeSchema.exactOptional(),
  /** The settings of `preset: logs`. Unset if the logs are not analysed. */
  logs: logsSpecSchema.exactOptional(),
  /** The calibration of each metric that uses the sequential test, by metric name. */
  metrics: z.record(textSchema, calibrationSchema),
});
/**
 * The settings that turn the statistical evidence into a verdict on the canary. They are fixed before the canary's
 * first request, because choosing them from the data would invalidate the limit on false positives.
 */
export type PlannedAnalysis = Infer<typeof analysisSchema>;

const directScrapeSchema = z.object({ metrics: z.array(textSchema).max(1000), how: textSchema });
/**
 * The metrics that the action scrapes directly from the pods by default, in addition to querying the metrics provider.
 * `how` is a clause that describes the pods' metrics endpoint, or explains why no metric is scraped.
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
  abilities: capabilitiesSchema,
  steps: z.array(plannedStepSchema).min(1).max(1000),
  /** The metrics to analyse, with presets expanded. */
  metrics: z.array(metricSpecSchema).max(1000),
  /** Stable's images before the rollout, for the released containers only. */
  fromImages: z.array(containerImageSchema).max(100),
  /** Stable's replica count at the start. Stable never runs fewer pods while a rollback is possible. */
  stableReplicas: countSchema,
  /**
   * The hash of stable's pod template at the start, without restart annotations. A different hash means that another
   * client changed stable.
   */
  stableTemplate: textSchema,
  /**
   * The uids of the existing objects that the rollout locks, such as stable and the routes, keyed by the object's
   * reference. They are saved, but nothing reads them.
   */
  uids: z.record(z.string().max(1024), textSchema),
  /** The original state of the routes, which the router restores at the end. Each router defines its own format. */
  original: jsonSchema,
  timings: timingsSchema,
  /** The settings of the canary analysis. */
  judgement: analysisSchema,
  /** The measurements from the last promoted release. Unset for the first release. */
  profile: serviceProfileSchema.exactOptional(),
  /** How the rollout handles pauses, approvals, cancellation and a failed canary. */
  conduct: policySchema,
  /** The watchdog's settings, or null if no watchdog is configured. */
  watchdog: watchdogSchema.nullable(),
  /** When stable is updated. With `last-step`, it is updated in place while the canary keeps its last weight. */
  promoteAt: promoteAtSchema,
  /**
   * The metrics that the action scrapes directly from the pods by default, in addition to querying the metrics
   * provider. Unset if the user set the `scrape` input, or if no metric counts requests in Prometheus.
   */
  ahead: directScrapeSchema.exactOptional(),
  /**
   * Up to 20 objects that send traffic to stable's pods without passing through the route, such as `Ingress
   * shop/checkout`.
   */
  beside: z.array(textSchema).max(100),
  /** The smoke tests that the canary must pass before it gets users, and at each weight. Unset if there are none. */
  smoke: z.array(plannedCheckSchema).max(100).exactOptional(),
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
  readonly engine?: PlannedController;
  /**
   * True if the Helm chart contains the route or the autoscaler. Pre-flight checks need it before `application` is set.
   * It is then removed, and `application.helm.ownsRoute` takes its place.
   */
  readonly yieldsToHelm?: true;
}
