import { z } from 'zod';
import { ATTACHED_KINDS } from '../../kube/objects/attached-kinds.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import type { BasisPoints, Json, Ms } from '../../util/units.ts';
import type { ApplicationSpec } from './application.ts';
import { providerSchema } from './buckets.ts';
import type { JobCheck, SmokeCheck, WorkflowCheck } from './checks.ts';
import type { CommandName } from './command.ts';
import { endpointSchema } from './endpoint.ts';
import type { FollowedControlSpec, FollowedSpec } from './external-spec.ts';
import type { LoadSpec } from './load.ts';
import type { SourcesSpec } from './providers-spec.ts';
import { basisPoints, count, duration, type Infer, name, pace, text, widened } from './schema.ts';
import { type Signal, signalsSchema } from './signals.ts';
import type { Cohort } from './traffic.ts';

/** What the user wrote, checked and with defaults. Everything that needs the cluster to be known is still open. */
export interface Spec extends FollowedSpec {
  readonly command: 'run' | 'plan' | 'rollback';
  /** In the order given. Empty for `rollback`: what stable ran before. `container` null: the Deployment must have exactly one. */
  readonly images: readonly ImageChange[];
  /** The new version as a whole template, instead of images; null: none. */
  readonly manifest: Manifest | null;
  /** Absent: only the Deployment is released. */
  readonly application?: ApplicationSpec;
  /** Set once a Helm release is planned, for the pre-flight of its Deployment. */
  readonly chart?: PlannedChart;
  readonly deployment: string;
  /** The adapter for what is released, by its name; absent: a Deployment. */
  readonly workload?: string;
  /** An existing Deployment to be the canary; null: it is made. */
  readonly canaryDeployment: string | null;
  /** null: the namespace of the context. */
  readonly namespace: string | null;
  /** null: found by the pods' labels. */
  readonly service: string | null;
  /** null: found when exactly one object routes to the Service. */
  readonly route: RouteChoice | null;
  /** At least one, weights rising. */
  readonly steps: readonly Step[];
  /** Blue-green with default weights and no `route`: if no route points to the Service, `route: selector` is used. */
  readonly fallsBackToSelector?: true;
  /** Absent: the canary has its weight's share of stable's pods. */
  readonly canarySize?: { readonly replicas: number; readonly isFixed: boolean };
  /** `steps` is one short step, and nothing is analysed. */
  readonly skipsAnalysis?: true;
  readonly metrics: readonly AskedMetric[];
  readonly sources: SourcesSpec;
  readonly judgement: AnalysisSpec;
  readonly timeoutMs: Ms;
  readonly readyTimeoutMs: Ms;
  readonly drainMs: Ms;
  readonly noDataTimeoutMs: Ms;
  readonly podLogs: 'summary' | 'comment' | 'off' | 'auto';
  readonly failOnRollback: boolean;
  /** How long another rollout of the Deployment is waited for. */
  readonly lockWaitMs: Ms;
  /** What becomes of a rollout of the same images whose runner died. */
  readonly onExpired: 'resume' | 'rollback';
  readonly conduct: RolloutPolicy;
  /** null: none. */
  readonly watchdog: WatchdogSpec | null;
  readonly surroundings: ClusterOptionsSpec;
  readonly smoke: readonly SmokeCheck[];
  /** Requests that the action sends to both versions; absent: none. */
  readonly load?: LoadSpec;
  /** Of so many requests the canary gets copies before its first user; absent: of none. */
  readonly mirror?: BasisPoints;
  /** Each client stays on one version. */
  readonly sticky?: true;
  /** Who gets the new version before and beside the users that the weights send; absent: nobody. */
  readonly preview?: Cohort;
  /** Users who have it alone, during the step with the weight 0; absent: none. */
  readonly match?: Cohort;
  /** Absent: none. */
  readonly workflows?: readonly WorkflowCheck[];
  readonly jobs?: readonly JobCheck[];
}

export const promoteAtSchema = z.enum(['all-traffic', 'last-step']);

/** Options that describe the cluster around the release. */
export interface ClusterOptionsSpec {
  /** Checks that are warned of instead of refused, as `Finding.allow` names them. */
  readonly allow: readonly string[];
  /** Kinds of which the canary gets copies. */
  readonly copy: readonly CopiedKind[];
  /** `last-step`: stable is updated in place while the canary has the last weight. */
  readonly promoteAt: Infer<typeof promoteAtSchema>;
}

/** Kinds that can be copied for the canary. */
export const COPIED_KINDS = [
  'NetworkPolicy',
  'PodDisruptionBudget',
  'ServiceMonitor',
  'PodMonitor',
  'PodMonitoring',
  'VMServiceScrape',
  'VMPodScrape',
  'DestinationRule',
  'ApisixUpstream',
  ...ATTACHED_KINDS,
] as const;
export type CopiedKind = (typeof COPIED_KINDS)[number];

/** The new version as a file of the workspace. */
export interface Manifest {
  /** Path in the workspace, for messages. */
  readonly file: string;
  /** The Deployment from the manifest, with `image` applied. */
  readonly deployment: { readonly [member: string]: Json };
  /** null: the file does not say. */
  readonly namespace: string | null;
  /** Positions of the Deployment's fields that the API server may reject. */
  readonly places: Readonly<Record<'deployment' | 'namespace' | 'selector' | 'template', FilePlace>>;
  /** Everything else that the file has, which is not released. */
  readonly others: readonly ManifestObject[];
}

/** Both from 1. */
export interface FilePlace {
  readonly line: number;
  readonly column: number;
}

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | null;
  readonly name: string;
  readonly line: number;
  /** The parts that can be compared with the cluster, of a ConfigMap or a Service; null: of all others. */
  readonly content: { readonly [member: string]: Json } | null;
}

/** The objects that Helm writes at promotion. */
export interface PlannedChart {
  readonly objects: readonly ObjectRef[];
  /** Stable as Helm will leave it. Absent if that is unknown. */
  readonly deployment?: KubeObject;
  /** True with `--force`, which replaces each object instead of patching it. */
  readonly replacesObjects: boolean;
}

const until = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('weight'), weight: basisPoints }),
  z.object({ kind: z.literal('promotion') }),
]);
export type Until = Infer<typeof until>;

const approval = z.object({
  /** Logins, lower case. Empty: whoever may send commands. */
  approvers: z.array(text).max(1000),
  /** Whether who started the rollout may approve. */
  selfApproval: z.boolean(),
  timeoutMs: duration,
});

export const policySchema = z.object({
  /** Where the job ends on purpose, as `paused`; null: it goes through. */
  until: until.nullable(),
  /** How long the rollout may be paused, in a run or between two. */
  holdMs: duration,
  onCancel: z.enum(['rollback', 'keep']),
  /** Absent: a failed canary is deleted. */
  onFailure: z.literal('hold').exactOptional(),
  approval,
});
/** What a rollout does where a person, or nobody, is in charge. */
export type RolloutPolicy = Infer<typeof policySchema>;

export const watchdogSchema = z.object({
  /** With kubectl and a shell, pinned by digest. */
  image: text,
  serviceAccount: name,
  afterMs: duration,
});
/** A Job in the cluster that returns the traffic when the runner has been silent for `afterMs`. */
export type WatchdogSpec = Infer<typeof watchdogSchema>;

/** A command on rollouts that are open, as the user wrote it. */
export interface ControlSpec extends FollowedControlSpec {
  /** For a whole release that this command has to finish. */
  readonly application?: ApplicationSpec;
  readonly command: CommandName | 'status' | 'sweep';
  /** null (`status`, `sweep`): every rollout of the namespace. */
  readonly deployment: string | null;
  /** null: that of the context. `*` (`status`, `sweep`): all. */
  readonly namespace: string | null;
  /** The metrics settings for a rollout that this command has to take over. */
  readonly sources: SourcesSpec;
  /** `resume`: where the job ends again; null: it goes through. */
  readonly until: Until | null;
  readonly load?: LoadSpec;
  readonly jobs?: readonly JobCheck[];
  readonly podLogs: Spec['podLogs'];
  readonly failOnRollback: boolean;
}

export interface ImageChange {
  readonly container: string | null;
  readonly image: string;
}

export type RouteChoice =
  | { readonly kind: 'replicas' }
  | { readonly kind: 'selector' }
  /** `KIND/NAME` as written, the kind in lower case: `httproute/checkout`. */
  | { readonly kind: 'objects'; readonly routes: readonly NamedRoute[] };

export interface NamedRoute {
  readonly kind: string;
  readonly name: string;
  /** Absent: the Deployment's. */
  readonly namespace?: string;
}

export interface Step {
  readonly weight: BasisPoints;
  readonly intervalMs: Ms;
  /** Its weight is held and analysed until it is approved. */
  readonly approval: boolean;
}

export type MetricSpec = CountedSpec | LatencySpec | MeasuredSpec;

/** An entry of `metrics`. Presets are expanded once the cluster and the metrics provider are known. */
export type AskedMetric = MetricSpec | PresetSpec;

const commonMetric = z.object({
  name: text,
  onNoData: z.enum(['wait', 'fail', 'ignore']),
  /** Analysed and reported, but never decides. */
  dryRun: z.boolean(),
  /** Labels by which the same series differ when several servers scrape the same pods. */
  replicaLabels: z.array(text).max(100),
  endpoint: endpointSchema.exactOptional(),
  /** The provider with time buckets that answers it, in its own language; absent: none does. */
  store: providerSchema.exactOptional(),
});

/** A ratio that is a limit: at 0 or 1 its logarithm has no end. */
const limit = z.number().gt(0).lt(1);
const query = z.string().max(64 * 1024);

/** What is analysed on evidence: requests of which some fail, or are too slow. */
const evidenceMetric = commonMetric.extend({
  /** Above this failure ratio it is rolled back, where it is worse than stable too; while both are above it, the weight is held. */
  ceiling: limit.nullable(),
  /** Below this failure ratio nothing is rolled back. */
  floor: limit.nullable(),
  /** Where the ceiling comes from: `burnRate` times what the objective (0.999) lets fail. */
  slo: z.object({ objective: limit, burnRate: z.number().positive().finite() }).nullable(),
});

const counted = evidenceMetric.extend({
  kind: z.literal('counted'),
  requests: query,
  failures: query,
  /** Of the canary, where it has other labels than stable. */
  canary: z.object({ requests: query, failures: query }).exactOptional(),
  /** Absent: the user wrote the selectors, or 8f64e29 made the plan. */
  signals: signalsSchema.exactOptional(),
});
/** Two selectors of cumulative counters, with placeholders. */
export type CountedSpec = Infer<typeof counted>;

const latency = evidenceMetric.extend({
  kind: z.literal('latency'),
  histogram: query,
  /** Of the canary, where it has other labels than stable. */
  canaryHistogram: query.exactOptional(),
  /** As in `CountedSpec`. */
  signals: signalsSchema.exactOptional(),
  /** One of the histogram's own bounds, in its unit; null: those that are informative by stable's history. */
  bound: z.number().finite().nullable(),
  unit: text.nullable(),
});
/** A selector of the `_bucket` series of a classic histogram, with placeholders. Requests above a bound count as failures. */
export type LatencySpec = Infer<typeof latency>;

const measured = commonMetric.extend({
  kind: z.literal('measured'),
  query,
  min: z.number().nullable(),
  max: z.number().nullable(),
  /** 0.2 is "20 % above stable". */
  maxIncrease: z.number().nullable(),
  /** 0.2 is "20% below stable". */
  maxDecrease: z.number().exactOptional(),
  unit: text.nullable(),
  /** Failed measurements tolerated in a step. */
  failureLimit: count,
  /** Failed measurements of the whole rollout at which it is rolled back; the weight is held while one fails. null: off. */
  failedChecks: count.nullable(),
  everyMs: pace,
});

export const metricSpecSchema = widened<MetricSpec>(z.discriminatedUnion('kind', [counted, latency, measured]));

/** `auto` or the name of a preset; becomes its metrics, each named `NAME: …`. */
export interface PresetSpec extends Infer<typeof evidenceMetric> {
  readonly kind: 'preset';
  readonly preset: string;
  /** For the preset's latency, in `boundUnit`, else in its histogram's unit. */
  readonly bound: number | null;
  readonly boundUnit?: 's';
  /** The signals that the user turned off; absent: none. */
  readonly off?: readonly Signal[];
}

/** A PromQL expression, with placeholders, that gives one number. At least one limit is set. */
export interface MeasuredSpec extends Infer<typeof measured> {
  /** Limits that were written with a unit, such as `99%`, for the plan. */
  readonly written?: { readonly min?: string; readonly max?: string };
  /** Preflight runs and removes them. */
  readonly stableChecks?: readonly StableCheck[];
}

/** Whether the query has a threshold relative to stable. */
export const isRelative = ({ maxIncrease, maxDecrease }: Pick<MeasuredSpec, 'maxIncrease' | 'maxDecrease'>): boolean =>
  maxIncrease !== null || maxDecrease !== undefined;

/** A suspicion about a query or its limits that only stable's data can confirm. */
export interface StableCheck {
  /** Stable's value lies in this interval, or this other query returns nothing. */
  readonly when: { readonly above: number; readonly upTo: number | null } | { readonly isEmpty: string };
  readonly severity: 'error' | 'warning';
  readonly message: string;
  readonly advice: string | null;
}

/** How evidence becomes a verdict. */
export interface AnalysisSpec {
  readonly odds: 'strict' | 'balanced' | 'fast';
  /** How many times worse the canary must be excluded to be, before it is promoted; null: no such gate. */
  readonly requireEvidence: number | null;
  /** A pod's requests in this period after it was first seen are not analysed. */
  readonly ignoreFirstMs: Ms;
  /** Canary requests that a step needs. */
  readonly minRequests: number;
  /** The user set `min-requests`: it holds for every step, however little traffic there is. */
  readonly isPerStep?: true;
  readonly mode: 'decide' | 'dry-run';
  /** What `preset: pods` says, where it is listed. */
  readonly pods?: 'decide' | 'dry-run';
}

/** The placeholders of queries, without their braces. `config` checks them, `metrics` fills them in. */
export const PLACEHOLDERS = ['namespace', 'deployment', 'service', 'route', 'arm', 'pods', 'window'] as const;
export type Placeholder = (typeof PLACEHOLDERS)[number];
