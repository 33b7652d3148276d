// The plan of a rollout. Objects in a plan that is read back are created or patched, so its schema admits only what a rollout writes.

import { z } from 'zod';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import {
  HORIZONTAL_POD_AUTOSCALER,
  type ObjectRef,
  type ResourceKind,
  SCALED_OBJECT,
  SERVICE,
} from '../../kube/objects/objects.ts';
import type { Json } from '../../util/units.ts';
import { applicationSchema } from './application.ts';
import { plannedCheckSchema, plannedWorkflowSchema } from './checks.ts';
import { cohortSchema, PLAIN_ADDRESS } from './cohort-text.ts';
import type { PlannedController } from './external.ts';
import { plannedLoadSchema } from './load.ts';
import {
  basisPoints,
  count,
  duration,
  flag,
  type Infer,
  image,
  json,
  name,
  pace,
  strings,
  text,
  widened,
} from './schema.ts';
import { COPIED_KINDS, metricSpecSchema, policySchema, promoteAtSchema, watchdogSchema } from './spec.ts';
import { stickyCookieSchema } from './sticky.ts';
import { capabilitiesSchema } from './traffic.ts';

const refOf = (kind: z.ZodType<string>): z.ZodType<ObjectRef> =>
  z.object({ apiVersion: text, kind, plural: text, namespace: name, name });

const isKind = (ref: ResourceKind, { apiVersion, kind, plural }: ResourceKind): boolean =>
  ref.kind === kind && ref.apiVersion === apiVersion && ref.plural === plural;

const COPIED_RESOURCES: readonly ResourceKind[] = [...Object.values(COPIED), HORIZONTAL_POD_AUTOSCALER, SERVICE];

const copiedResource = z.object({
  ref: refOf(z.enum([...COPIED_KINDS, 'HorizontalPodAutoscaler', 'Service'])).refine(
    (ref) => COPIED_RESOURCES.some((kind) => isKind(ref, kind)),
    'is not a resource that is copied for the canary',
  ),
  /** The object to create, without the fencing tokens. */
  body: json,
});
export type CopiedResource = Infer<typeof copiedResource>;

/** The fields of each autoscaler that are ever held. */
const HELD: readonly (readonly [ResourceKind, paths: readonly string[]])[] = [
  [HORIZONTAL_POD_AUTOSCALER, ['/spec/minReplicas', '/spec/maxReplicas']],
  [SCALED_OBJECT, ['/metadata/annotations/autoscaling.keda.sh~1paused']],
];
const isHeldOn = (ref: ResourceKind, path: string): boolean =>
  HELD.some(([kind, paths]) => isKind(ref, kind) && paths.includes(path));

const fieldValue = widened<Json>(z.union([text, count, z.null()]));
const heldField = z.object({
  /** A JSON Pointer. */
  path: text,
  /** null: absent. */
  was: fieldValue,
  held: fieldValue,
  /** Lower values that were held before the load grew. One of them stays until the next is written. */
  earlier: z.array(count).max(10_000).exactOptional(),
});
const autoscaler = z
  .object({ ref: refOf(z.enum(['HorizontalPodAutoscaler', 'ScaledObject'])), fields: z.array(heldField).min(1).max(2) })
  .refine(
    ({ ref, fields }) => fields.every(({ path }) => isHeldOn(ref, path)),
    'has a field that the action never pins',
  );
/** The fields of an autoscaler that the rollout holds. */
export type Autoscaler = Infer<typeof autoscaler>;

const previewPod = z.object({
  deployment: name,
  service: name,
  /** As that of the target, with values of its own. */
  relabel: strings,
});
export type PreviewPod = Infer<typeof previewPod>;

/** The new version for those who ask for it, in addition to the users that the weight sends. */
const preview = z.object({
  cohort: cohortSchema,
  /** They are chosen users, who have the canary for one step. Absent: testers, from the start to the end. */
  match: flag,
  /** A pod that answers nobody else, so that nothing they send counts as evidence. null: the canary's pods answer them. */
  own: previewPod.nullable(),
  /** Where users reach the route, `shop.example/pay`, for a line to try; absent: it does not say. */
  address: z.string().regex(PLAIN_ADDRESS).exactOptional(),
});

const pair = z.object({
  replicas: count,
  /** Of the containers that are released. */
  images: z.array(image).max(100),
  /** A label selector that lists the pods of both arms, `app=checkout`; '': all pods of the namespace have to be read. */
  arms: text,
});
/** The canary Deployment as it was found. */
export type Pair = Infer<typeof pair>;

const subsets = z.object({
  own: z.array(text),
  foreign: z.array(text),
  /** What distinguishes stable's pods from the others of the Service. */
  labels: strings,
});
/** Of a Service, by name. One that is in neither list has the pods of stable and of others. */
export type Subsets = Infer<typeof subsets>;

const revisionStrategy = z.object({
  /** The adapter that the plan is for, by its name. */
  workload: text,
  /** What users call what they deploy, for sentences. */
  title: text,
  /** The version that is stable, by its name. */
  stable: name,
  /** What was deployed before the rollout: a rollback deploys it again. */
  before: json,
  /** What is deployed as the canary. */
  released: json,
});
/** The workload keeps its versions side by side, and makes the pods of each itself. */
export type RevisionStrategy = Infer<typeof revisionStrategy>;

const targetFields = z.object({
  rolloutId: z.string().regex(/^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/),
  namespace: name,
  deployment: name,
  canaryDeployment: name,
  /** null for queue workers. */
  service: name.nullable(),
  /** null when the router needs none (`replicas`, queue workers). */
  canaryService: name.nullable(),
  /** The adapter, and the user's objects that it writes; none for `replicas`. */
  router: text,
  routes: z.array(refOf(text)).max(100),
  /** Objects that the router makes itself and removes again, in the rollout's namespace; absent: none. */
  made: z.array(refOf(text)).max(100).exactOptional(),
  /** Who gets the new version from before the first weight on; absent: nobody. */
  preview: preview.exactOptional(),
  /** The canary gets mirrored requests before it has users. */
  mirrors: flag,
  /** The cookie that keeps each client on one version; absent: every request is routed by itself. */
  sticky: stickyCookieSchema.exactOptional(),
  /** Labels of canary pods that differ from stable's, with the canary's value. */
  relabel: strings,
  /** As `Pair.arms`, where `relabel` has a label that stable's pods lack; absent: its values distinguish the arms. */
  arms: text.exactOptional(),
  images: z.array(image).max(100),
  /** The whole pod template of the new version, as stable will have it; null: stable's own, with the images. */
  template: json,
  /** `manifestHash` of the manifest that the template is from; absent: it is from none. */
  manifest: z.string().max(100).exactOptional(),
  /** Copies of the user's objects for the canary's pods: created before them, removed after them. */
  companions: z.array(copiedResource).max(100),
  /** What scales stable, and is held for the time of the rollout; null: nothing does. */
  autoscaler: autoscaler.nullable(),
  /** Stable's autoscaler where its minimum needs no hold at the start. It gets one when the load grows. */
  hpa: z
    .object({ ref: refOf(z.enum(['HorizontalPodAutoscaler'])), minimum: count.nullable() })
    .refine(({ ref }) => isHeldOn(ref, '/spec/minReplicas'), 'is not an autoscaler')
    .exactOptional(),
  /** The canary Deployment is the user's own, and is given back; null: it is made and removed. */
  pair: pair.nullable(),
  /** The Service has the pods of others too, and routes distinguish them. Absent: it is stable's alone. */
  subsets: subsets.exactOptional(),
  /** `route: selector`: the selectors that point the user's Service at each version. Absent: its selector is never written. */
  selectors: z.object({ stable: strings, canary: strings }).exactOptional(),
  /** The canary is the next stable: nothing is updated, and no traffic returns. Absent: stable is a Deployment that is updated. */
  succeeds: revisionStrategy.exactOptional(),
  /** The rest of the release, with `helm`, `apply` or `followers`. */
  application: applicationSchema.exactOptional(),
  /** Run URL and commit, as annotations of what is created. */
  annotations: strings,
});

type Common = Omit<Infer<typeof targetFields>, 'pair' | 'succeeds'>;

/** The saved state has no field for the kind. It follows from `pair` and `succeeds`, which exclude each other. */
type OfKind =
  | { readonly pair: null; readonly succeeds?: never }
  | { readonly pair: Pair; readonly succeeds?: never }
  | { readonly pair: null; readonly succeeds: RevisionStrategy };

/** The names and labels of everything a rollout touches. Made once, before the first write, and kept in the state. */
export type Target = Common & OfKind;

/** Before its routes are chosen. */
export type UnroutedTarget = Omit<Common, 'router' | 'routes'> & OfKind;

const target = targetFields
  .refine(({ pair, succeeds }) => pair === null || succeeds === undefined, 'names two kinds of workload')
  .transform((fields) => fields as Target);

const plannedStep = z.object({
  /** What the user asked for, and what the router can express. */
  asked: basisPoints,
  weight: basisPoints,
  intervalMs: duration,
  /** Canary pods while this step runs. */
  canaryReplicas: count,
  /** `canaryReplicas` does not grow with stable. */
  isFixedSize: flag,
  /** It does not end before somebody approves. */
  approval: z.boolean(),
  /** The share of requests that is mirrored to the canary; absent: none. */
  mirror: basisPoints.exactOptional(),
  /** The cohort has the canary, and nobody else. */
  match: flag,
});
export type PlannedStep = Infer<typeof plannedStep>;

const run = z.object({
  id: text,
  url: text.nullable(),
  commit: text.nullable(),
  repository: text.nullable(),
  actor: text.nullable(),
  /** Comments on this pull request, and on no other, may send commands to the rollout. */
  pullRequest: count.nullable(),
  /**
   * What reports call the cluster, whichever run writes them; absent: it has no name. Not held to the form of the input: a
   * name that a later version allows must not keep a rollout from being ended.
   */
  cluster: z.string().min(1).max(100).exactOptional(),
  /** All clusters of the release, wave by wave; absent: this one reports by itself. */
  clusters: z.array(z.array(text)).exactOptional(),
  /** All Deployments of the commit, as `namespace/name`; absent: this one reports by itself. */
  services: z.array(text).exactOptional(),
  environment: text.exactOptional(),
  /** Whichever run ends it reports to GitHub what runs then. */
  isRecorded: flag,
  /** These three are a `RunAttempt`. */
  order: z.object({ workflow: text, number: count, trigger: text }).exactOptional(),
  attempt: count.exactOptional(),
  step: text.exactOptional(),
});
export type Run = Infer<typeof run>;

const timings = z.object({
  timeoutMs: duration,
  readyMs: duration,
  drainMs: duration,
  noDataMs: duration,
  /** How long a weight may take to be confirmed. */
  verifyMs: duration,
  settleMs: duration,
  /** How long a new route entry must last before the first weight, where somebody may revert it. At least `settleMs`. */
  standMs: duration,
  /** Time between two points of a counter. */
  counterMs: pace,
  /** Time between two samples of counted metrics. */
  sampleMs: pace,
  /** Four scrapes: no query has a shorter window, and none is sent before it is that long. */
  minWindowMs: duration,
  /** How long each step of the traffic's return to stable is analysed. */
  returnMs: duration,
  /** Time between two polls of the cluster while a weight is held: what the request budget allows. */
  observeMs: pace,
});
export type Timings = Infer<typeof timings>;

const ratio = z.number().min(0).max(1);
const history = z.object({ ms: duration, requestsPerSecond: count, failureRatio: ratio });
export type History = Infer<typeof history>;

const calibration = z.object({
  /** The history was too short: `phi` is the least, and more is learnt while the steps run. */
  learns: flag,
  /** Failures come in bursts of about so many: evidence is divided by it. */
  phi: z.number().min(1).max(1e6),
  /** The canary may fail so many times as often. */
  tolerance: z.number().min(1).max(1e6),
  /** Latency: the bounds that are analysed, rising, the SLO's first where there is one. Counted: []. */
  bounds: z.array(z.number().finite()).max(50),
  /** Its part of the evidence of all metrics that decide. */
  part: ratio,
  /** What stable's history showed; null: there was none. */
  history: history.nullable(),
});
export type Calibration = Infer<typeof calibration>;

const odds = z.number().gt(1).finite();
const mode = z.enum(['decide', 'dry-run']);
const analysis = z.object({
  /** Roll back, and hold the weight, when it is so many times likelier that the canary is worse. */
  rollbackOdds: odds,
  holdOdds: odds,
  minFailures: count,
  minRequests: count,
  /** A step with too little traffic for `minRequests` moves on, and the last step needs them in total. Absent: each step waits. */
  carriesOver: flag,
  requireEvidence: odds.nullable(),
  ignoreFirstMs: duration,
  mode,
  /** Restarts and failing probes; absent: an earlier release made the plan, and they are not analysed. */
  pods: mode.exactOptional(),
  /** By metric, of those analysed on evidence. */
  metrics: z.record(text, calibration),
});
/** How evidence becomes a verdict; fixed before the first request, as its guarantee demands. */
export type PlannedAnalysis = Infer<typeof analysis>;

const directScrape = z.object({ metrics: z.array(text).max(1000), how: text });
/** The metrics for which pods are also scraped directly, by default. `how`: where, or why for none; a clause. */
export type DirectScrape = Infer<typeof directScrape>;

export type PlannedCheck = Infer<typeof plannedCheckSchema>;
export type ContainerImage = Infer<typeof image>;

export const planSchema = z.object({
  target,
  run,
  abilities: capabilitiesSchema,
  steps: z.array(plannedStep).min(1).max(1000),
  metrics: z.array(metricSpecSchema).max(1000),
  fromImages: z.array(image).max(100),
  /** Stable's replicas at the start: it never runs fewer while a rollback is possible. */
  stableReplicas: count,
  /** Hash of stable's pod template at the start, without the markers of restarts: a difference means that somebody changed it. */
  stableTemplate: text,
  /** uid by `refKey` of every existing object that is written. */
  uids: z.record(z.string().max(1024), text),
  /** What the router must restore, in its own form. */
  original: json,
  timings,
  judgement: analysis,
  conduct: policySchema,
  watchdog: watchdogSchema.nullable(),
  promoteAt: promoteAtSchema,
  /** Absent: `scrape` says whether pods are read, or nothing is counted. */
  ahead: directScrape.exactOptional(),
  /** Bypass paths to stable's pods, which the route does not split: `Ingress shop/checkout`. */
  beside: z.array(text).max(100),
  /** Requests to the canary before it gets users, and at each weight; absent: none. */
  smoke: z.array(plannedCheckSchema).max(100).exactOptional(),
  /** Generated requests to both versions; absent: none. */
  load: plannedLoadSchema.exactOptional(),
  /** Workflows that have to pass before it gets users, and most at each weight; absent: none. */
  workflows: z.array(plannedWorkflowSchema).max(100).exactOptional(),
});

/** Everything a rollout will do, as a value: printable, comparable, sent dry, saved. */
export interface Plan extends Infer<typeof planSchema> {
  /** The external controller that carries it out; absent: this action. Not saved. */
  readonly engine?: PlannedController;
  /** Set during pre-flight, before the plan has its application. Saved as the application's `helm.ownsRoute`. */
  readonly yieldsToHelm?: true;
}
