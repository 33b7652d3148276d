import { z } from 'zod';
import { ATTACHED_POLICY_KINDS } from '../kube/attached-kinds.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { ObjectRef } from '../kube/refs.ts';
import type { BasisPoints, Json, Ms } from '../util/units.ts';
import type { JobCheck, SmokeCheck, WorkflowCheck } from './checks.ts';
import type { CommandName } from './command.ts';
import type { ControllerCommandSpec, ControllerSpec } from './controller-spec.ts';
import type { LoadSpec } from './load.ts';
import type { LogsSpec } from './logs.ts';
import type { ConfiguredMetric } from './metric-spec.ts';
import type { ProvidersSpec } from './providers-spec.ts';
import { basisPointsSchema, durationSchema, type Infer, objectNameSchema, textSchema } from './schema.ts';
import type { HeaderRouting } from './traffic.ts';
import type { WholeReleaseSpec } from './whole-release.ts';

/**
 * The user's configuration, validated and with defaults applied. Values that depend on the cluster are not resolved
 * yet.
 */
export interface Spec extends ControllerSpec {
  readonly command: 'run' | 'plan' | 'rollback';
  /**
   * The new images, in the order of the input. The list is empty for `rollback`, and if `manifest`, `helm` or `apply`
   * alone defines the new version. If `container` is null, the image goes to the only container, or to the only one
   * that runs its repository. With `manifest`, a null `container` requires exactly one container.
   */
  readonly images: readonly ImageChange[];
  /** The manifest with the new version's complete pod template, or null if only images are released. */
  readonly manifest: Manifest | null;
  /**
   * The `helm`, `apply` and related inputs, which release other objects together with the Deployment. If unset, only
   * the Deployment is released.
   */
  readonly wholeRelease?: WholeReleaseSpec;
  /**
   * The objects of the Helm chart. It is set once a Helm release has been planned, for the pre-flight checks of its
   * Deployment.
   */
  readonly chart?: PlannedChart;
  /** The Services whose target ports the release changes together with the pods. Set once its files have been read. */
  readonly retargetedServices?: readonly string[];
  /** The pods that the release gives stable, if that is more than it has. Set once the files have been read. */
  readonly releasedReplicas?: number;
  readonly deployment: string;
  /** All Deployments that the `deployment` input names, if it names several. Each has a spec of its own. */
  readonly groupDeployments?: readonly string[];
  /** The name of the workload adapter to use. If unset, the workload is a Deployment. */
  readonly workloadAdapter?: string;
  /** An existing Deployment to use as the canary. If null, the action creates one. */
  readonly canaryDeployment: string | null;
  /**
   * The Deployment's namespace. If null, the namespace from `helm` or `apply` is used, and otherwise that of the
   * kubeconfig context.
   */
  readonly namespace: string | null;
  /** The name of stable's Service. If null, the Service is found by the labels of stable's pods. */
  readonly service: string | null;
  /**
   * The route whose traffic is split. If null, the route is detected, provided that exactly one object routes to
   * stable's Service.
   */
  readonly route: RouteChoice | null;
  /** The steps of the rollout, with ascending weights. There is at least one. */
  readonly steps: readonly StepSpec[];
  /**
   * True for a blue-green release with default weights and no `route` input. If no route points to stable's Service,
   * such a release switches the Service's selector instead, as with `route: selector`.
   */
  readonly fallsBackToSelector?: true;
  /**
   * The configured number of canary pods, as a fixed size or as a minimum. At weight 100%, a fixed size is only a
   * minimum. If unset, the canary gets its weight's share of stable's pod count, or with `match` the share of its
   * highest weight.
   */
  readonly canarySize?: { readonly replicas: number; readonly isFixed: boolean };
  /** True with `skip-analysis`. `steps` is then a single short step, and `metrics`, `checks` and `load` are ignored. */
  readonly skipsAnalysis?: true;
  readonly metrics: readonly ConfiguredMetric[];
  readonly providers: ProvidersSpec;
  readonly analysis: AnalysisSpec;
  readonly timeoutMs: Ms;
  readonly readyTimeoutMs: Ms;
  readonly drainMs: Ms;
  readonly noDataTimeoutMs: Ms;
  readonly podLogs: 'summary' | 'comment' | 'off' | 'auto';
  readonly failOnRollback: boolean;
  /**
   * How long to wait for another rollout of the same Deployment to finish. The wait also applies to the release's other
   * Deployments. While one of those has a running rollout, the limit is at least `timeoutMs`.
   */
  readonly lockWaitMs: Ms;
  /**
   * Whether to resume or roll back an open rollout of the same release that no job is running. That includes a rollout
   * that was left paused.
   */
  readonly onExpired: 'resume' | 'rollback';
  /** How the rollout handles pauses, approvals, cancellation and a failed canary. */
  readonly policy: RolloutPolicy;
  /** The watchdog's settings, or null if no watchdog is configured. */
  readonly watchdog: WatchdogSpec | null;
  readonly clusterOptions: ClusterOptionsSpec;
  readonly smokeTests: readonly SmokeCheck[];
  /** The requests that the action generates for both versions. Unset if `load` is not configured. */
  readonly load?: LoadSpec;
  /** The share of requests that is mirrored to the canary before it gets users. If unset, nothing is mirrored. */
  readonly mirror?: BasisPoints;
  /** True if a cookie keeps each client on one version. */
  readonly sticky?: true;
  /**
   * The header or cookie with which testers get the new version, before and during the weighted steps. Unset if there
   * is no preview.
   */
  readonly preview?: HeaderRouting;
  /**
   * The header or cookie that selects which users get the canary during the step at weight 0. Unset if `match` is not
   * configured.
   */
  readonly match?: HeaderRouting;
  /** The workflow checks from the `checks` input. Unset if there are none. */
  readonly workflows?: readonly WorkflowCheck[];
  readonly jobChecks?: readonly JobCheck[];
}

export const promoteAtSchema = z.enum(['all-traffic', 'last-step']);

/** The options that concern the cluster around the release, such as which objects are copied for the canary. */
export interface ClusterOptionsSpec {
  /**
   * The `allow` input: the pre-flight errors to downgrade to warnings. Each is identified by the name in its
   * `Finding.allow`.
   */
  readonly allow: readonly string[];
  /**
   * The `copy` input: kinds of objects to copy for the canary. Pre-flight adds the kinds that are copied by default.
   */
  readonly copiedKinds: readonly CopiedKind[];
  /** When stable is updated. With `last-step`, it is updated in place while the canary keeps its last weight. */
  readonly promoteAt: Infer<typeof promoteAtSchema>;
}

/** The kinds of objects that can be copied for the canary. */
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
  ...ATTACHED_POLICY_KINDS,
] as const;
export type CopiedKind = (typeof COPIED_KINDS)[number];

/** A manifest file in the workspace that defines the new version. */
export interface Manifest {
  /** The file's path in the workspace, for messages. */
  readonly file: string;
  /** The Deployment from the manifest, with `image` applied. */
  readonly deployment: { readonly [member: string]: Json };
  /** The namespace in the manifest, or null if it specifies none. */
  readonly namespace: string | null;
  /**
   * The positions in the manifest file of the Deployment and of its namespace, selector and pod template. They let an
   * error be reported at the right line.
   */
  readonly positions: Readonly<Record<'deployment' | 'namespace' | 'selector' | 'template', FilePosition>>;
  /** The other objects in the manifest file, which are not released. Helm test hooks are left out. */
  readonly otherObjects: readonly ManifestObject[];
}

/** A position in a file. Lines and columns start at 1. */
export interface FilePosition {
  readonly line: number;
  readonly column: number;
}

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | null;
  readonly name: string;
  readonly line: number;
  /**
   * The fields that can be compared with the live object, such as a ConfigMap's `data` or a Service's `spec`. It is
   * null for a Secret, and for any other kind that `COMPARED_FIELDS_BY_KIND` does not list.
   */
  readonly content: { readonly [member: string]: Json } | null;
}

/** The objects that Helm writes at promotion. */
export interface PlannedChart {
  readonly objects: readonly ObjectRef[];
  /** The stable Deployment as it will be after the Helm upgrade. Unset if that is unknown. */
  readonly deployment?: KubeObject;
  /** True if Helm runs with `--force` or `--force-replace`, which replaces each object instead of patching it. */
  readonly replacesObjects: boolean;
}

const untilSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('weight'), weight: basisPointsSchema }),
  z.object({ kind: z.literal('promotion') }),
  z.object({ kind: z.literal('verdict') }),
]);
export type Until = Infer<typeof untilSchema>;

const approvalSchema = z.object({
  /** The logins that may approve, in lower case. If the list is empty, any user who can send commands may approve. */
  approvers: z.array(textSchema).max(1000),
  /** True if the user who started the rollout may also approve it. */
  selfApproval: z.boolean(),
  /** How long a step waits for its approval before the rollout fails. */
  timeoutMs: durationSchema,
});

export const policySchema = z.object({
  /** The point at which the job ends and leaves the rollout `paused`. If null, the job runs the rollout to its end. */
  until: untilSchema.nullable(),
  /**
   * How long the rollout may stay paused, whether during a run or between two runs. It is also how long `on-failure:
   * hold` keeps a failed canary.
   */
  holdMs: durationSchema,
  /**
   * With `keep`, cancelling the workflow pauses the rollout instead of rolling it back. This applies only while
   * automatic rollback is still possible.
   */
  onCancel: z.enum(['rollback', 'keep']),
  /**
   * With `hold`, a canary that failed its analysis, a check or readiness is kept without traffic for `holdMs`. After
   * any other rollback, or if unset, the canary is removed.
   */
  onFailure: z.literal('hold').exactOptional(),
  approval: approvalSchema,
  /** Set by `require-analysis` or by `skip-analysis`, which overrides it. */
  analysis: z.enum(['required', 'skipped']).exactOptional(),
});
/** How a rollout handles pauses, approvals, cancellation and a failed canary. */
export type RolloutPolicy = Infer<typeof policySchema>;

export const watchdogSchema = z.object({
  /** An image that contains kubectl and a shell, pinned by digest. */
  image: textSchema,
  serviceAccount: objectNameSchema,
  /** How long the Lease must go unrenewed before the watchdog returns traffic to stable. */
  afterMs: durationSchema,
});
/**
 * The settings of the watchdog, a Job that returns traffic to stable once the runner has not renewed its Lease for
 * `afterMs`.
 */
export type WatchdogSpec = Infer<typeof watchdogSchema>;

/** The configuration of a command that acts on rollouts in progress, such as `abort` or `sweep`. */
export interface ControlSpec extends ControllerCommandSpec {
  /** All Deployments that the `deployment` input names, if it names several. `deployment` is the first. */
  readonly groupDeployments?: readonly string[];
  /**
   * The `helm`, `apply` and related inputs. They are needed if this command has to finish a release that was started
   * with them.
   */
  readonly wholeRelease?: WholeReleaseSpec;
  readonly command: CommandName | 'status' | 'sweep';
  /** The Deployment to act on. With `status` and `sweep`, null means every rollout in the namespace. */
  readonly deployment: string | null;
  /**
   * The namespace to act in. If null, the namespace from `helm` or `apply` is used, and otherwise that of the
   * kubeconfig context. With `status` and `sweep`, `*` means all namespaces.
   */
  readonly namespace: string | null;
  /** The metrics settings for a rollout that this command has to take over. */
  readonly providers: ProvidersSpec;
  /** With `resume`, the point at which the job pauses the rollout again. If null, the job sets no such point. */
  readonly until: Until | null;
  readonly load?: LoadSpec;
  readonly jobChecks?: readonly JobCheck[];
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
  /**
   * Routes that the user listed as `KIND/NAME`. The kind is normalised to its first alias, which is in lower case, as
   * in `httproute/checkout` or `ksvc/checkout`.
   */
  | { readonly kind: 'objects'; readonly routes: readonly NamedRoute[] };

export interface NamedRoute {
  readonly kind: string;
  readonly name: string;
  /** The route's namespace. If unset, it is the Deployment's namespace. */
  readonly namespace?: string;
}

export interface StepSpec {
  readonly weight: BasisPoints;
  readonly intervalMs: Ms;
  readonly needsApproval: boolean;
}

/** The user's settings for the canary analysis, which determine how much statistical evidence a verdict needs. */
export interface AnalysisSpec {
  readonly sensitivity: 'strict' | 'balanced' | 'fast';
  /**
   * Before promotion, the statistical evidence must rule out that the canary is this many times worse than stable. Null
   * if promotion has no such requirement.
   */
  readonly requireEvidence: number | null;
  /** The warm-up period: a pod's requests are not analysed for this long after the pod is first seen. */
  readonly ignoreFirstMs: Ms;
  /**
   * The minimum number of canary requests that a step needs. With low traffic, it applies to the whole rollout instead,
   * unless `isMinRequestsPerStep` is set.
   */
  readonly minRequests: number;
  /** True if the user set `min-requests`. Except for a `query`, it then applies to every step at any traffic. */
  readonly isMinRequestsPerStep?: true;
  /** True with `trickle: false`. */
  readonly skipsTrickle?: true;
  readonly mode: 'decide' | 'dry-run';
  /**
   * Whether pod restarts and failing probes can fail the rollout (`decide`) or are only reported (`dry-run`). `mode:
   * dry-run` overrides `decide`. Unset unless `metrics` has a `preset: pods` entry. If unset, pods are still analysed,
   * according to `mode`.
   */
  readonly podsMode?: 'decide' | 'dry-run';
  /** The settings of `preset: logs`. Unset unless `metrics` has that entry. */
  readonly logs?: LogsSpec;
}

/** The names of the placeholders that queries may use, without their braces. */
export const PLACEHOLDERS = ['namespace', 'deployment', 'service', 'route', 'arm', 'pods', 'window'] as const;
export type Placeholder = (typeof PLACEHOLDERS)[number];
