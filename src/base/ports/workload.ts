import type { Finding } from '../findings/finding.ts';
import type { FencingGuard } from '../kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache, Permission, WriteRequest } from '../kube/objects.ts';
import type { PodWait } from '../kube/pod-start.ts';
import type { ListRef, ObjectRef, ReadRef } from '../kube/refs.ts';
import type { StageProgress, VersionStatus } from '../model/observation.ts';
import type { PeakResources } from '../model/outcome.ts';
import type { Plan } from '../model/plan.ts';
import type { WorkloadStage } from '../model/rollout.ts';
import type { CopiedKind, ImageChange, Manifest } from '../model/spec.ts';
import type { CopiedResource, Target, UnroutedTarget } from '../model/target.ts';
import type { HeaderRouting } from '../model/traffic.ts';
import type { Json, Result, VersionRole } from '../util/units.ts';

/**
 * The version to release: stable's pod template with new images, a template from a manifest, or stable's previous
 * template.
 */
export type RequestedVersion =
  | { readonly kind: 'images'; readonly images: readonly ImageChange[] }
  /**
   * A pod template from a manifest is released. `template` has the API server's defaults applied, and is null until the
   * dry run has been sent.
   */
  | { readonly kind: 'manifest'; readonly manifest: Manifest; readonly template: Json | null }
  /** Stable's previous pod template is released. */
  | { readonly kind: 'previous' };

/** The user's settings for the workload, from which discovery builds a `Target`. */
export interface WorkloadRequest {
  readonly rolloutId: string;
  readonly namespace: string;
  readonly deployment: string;
  /** The name of an existing Deployment to use as the canary. If null, the rollout creates one. */
  readonly canaryDeployment: string | null;
  readonly copiedKinds: readonly CopiedKind[];
  /** Objects of the copied kinds that are excluded from copying, as `KIND/NAME`. */
  readonly uncopiedObjects: readonly string[];
  /** The name of stable's Service, or null to auto-detect it. */
  readonly service: string | null;
  readonly newVersion: RequestedVersion;
  /** True for `command: rollback`, wherever its version comes from. */
  readonly isRollback?: true;
  /** Set if the canary is not compared with stable, so that stable's pods need not be ready. */
  readonly skipsAnalysis?: true;
  /** The Services whose target ports the release changes together with the pods. */
  readonly retargetedServices?: readonly string[];
  /**
   * How traffic is split: by a proxy for each request, or by pod count. With `pods`, the named Service is meant to
   * select the pods of both stable and the canary.
   */
  readonly splitUnit: 'requests' | 'pods';
  readonly annotations: Readonly<Record<string, string>>;
  /**
   * The header or cookie that selects the new version, starting before the first weight is set. Unset if there is no
   * preview.
   */
  readonly preview?: HeaderRouting;
  /** Set if the router can route to subsets of a Service. */
  readonly supportsSubsets?: true;
  /** True if one of the user's metrics selects by `{{service}}`, and therefore counts all pods behind the Service. */
  readonly metricsByService?: boolean;
}

/**
 * The adapter that copies, observes, promotes and removes one type of workload. Its methods are pure: they take
 * objects, and return facts or API requests.
 */
export interface Workload {
  readonly name: string;
  readonly permissions: readonly Permission[];
  /**
   * Lists the objects that must be read to resolve the rollout's target. For a Deployment, these are the Deployment
   * itself and the namespace's Services, Deployments, ReplicaSets, pods, autoscalers and the kinds in `request.copy`.
   * Kinds that the cluster does not serve are left out of the cache.
   */
  discoveryReads(request: WorkloadRequest): readonly ReadRef[];
  /**
   * Returns the write that gives stable the manifest's pod template, or that creates a missing Deployment. A dry run of
   * it returns the template with the API server's defaults. `write` is null if the version is not a manifest.
   */
  planManifestWrite(
    cache: ObjectCache,
    request: WorkloadRequest,
  ): { readonly write: WriteRequest | null; readonly findings: readonly Finding[] };
  /**
   * Lists workloads of other kinds that the `deployment` input might refer to by mistake. They are read only if the
   * Deployment does not exist, and unreadable ones are skipped.
   */
  sameNameWorkloads(request: WorkloadRequest): readonly ObjectRef[];
  /** Lists the names of the Services that select stable's pods, except those that this rollout created. */
  listServices(cache: ObjectCache, request: WorkloadRequest): readonly string[];
  /**
   * Resolves the Service, labels and names of the rollout, and reports every reason not to start. If a finding is an
   * error, `target` must not be used.
   */
  resolve(
    cache: ObjectCache,
    request: WorkloadRequest,
  ): { readonly target: UnroutedTarget | null; readonly findings: readonly Finding[] };
  /**
   * Lists additional resources to copy so that Prometheus scrapes the canary too. They are needed if stable is scraped
   * only through Services other than the route's. Returns none if they are not needed or cannot all be created. `cache`
   * holds the discovered objects, and the Prometheus monitors, such as PodMonitors, that could be listed.
   */
  scrapedCopies?(cache: ObjectCache, request: WorkloadRequest, target: Target): readonly CopiedResource[];
  /**
   * Returns true if stable is ready and already runs the requested images or template. Always false if the previous
   * version is requested.
   */
  isUnchanged(cache: ObjectCache, request: WorkloadRequest): boolean;
  /**
   * Returns true if stable's pod template is the requested version, whether or not its pods are ready. Unset if stable
   * is never updated.
   */
  runsVersion?(cache: ObjectCache, request: WorkloadRequest): boolean;
  /**
   * Lists the objects that must be in the cache to plan and observe the workload during a rollout. If `pods` is true,
   * the pods are included, for their errors and imageIDs.
   */
  listReads(target: Target, pods: boolean): readonly ReadRef[];
  /**
   * Returns the API requests for one operation on the workload, such as creating the canary, or none if it is already
   * done. They never change anything that the rollout does not own.
   */
  planStage(
    cache: ObjectCache,
    target: Target,
    stage: WorkloadStage,
    guard: FencingGuard,
  ): Result<readonly WriteRequest[], string>;
  /**
   * Builds a Pod from the canary's template, for a dry run only. If admission control would reject the canary's pods,
   * the dry run shows this before the rollout starts.
   */
  samplePod(cache: ObjectCache, target: Target): WriteRequest;
  /**
   * Describes outside changes, such as an edit to the autoscaler, that this operation on the workload leaves in place.
   * `cache` must be the one that the operation was planned from.
   */
  describeKeptChanges?(cache: ObjectCache, target: Target, stage: WorkloadStage): readonly string[];
  /**
   * Computes the peak capacity that the plan uses at one time. Returns null for a Knative Service, which scales with
   * its traffic. If a Deployment's peak is unknown, `pods` is 0. `cache` may hold the sample pod from the admission dry
   * run.
   */
  computePeakResources(cache: ObjectCache, plan: Plan): PeakResources | null;
  /** Without `wait`, an image that the registry lacks is not waited for. */
  readProgress(cache: ObjectCache, target: Target, stage: WorkloadStage, wait?: PodWait): StageProgress;
  observe(cache: ObjectCache, target: Target): Readonly<Record<VersionRole, VersionStatus | null>>;
  /**
   * Returns each version's RE2 pattern for `{{pods}}`. A Deployment's pattern is built from its ReplicaSets' names. It
   * lists exact pod names if it could otherwise match other pods, and is null for a version without pods. A Knative
   * pattern is built from the revision's name, and is never null.
   */
  podsExpression(cache: ObjectCache, target: Target): Readonly<Record<VersionRole, string | null>>;
  /**
   * Returns true if a version is ready but scaled to zero because it gets no requests. Empty request metrics are then
   * expected, and do not count as missing data.
   */
  isAsleep?(cache: ObjectCache, target: Target, version: VersionRole): boolean;
  /** Returns the list request that selects exactly the pods of one version. */
  getPodsRef(cache: ObjectCache, target: Target, version: VersionRole): ListRef;
  /**
   * Explains why stable cannot be updated to the new version now, or returns null if it can. Unset if stable is never
   * updated.
   */
  cannotUpdate?(cache: ObjectCache, target: Target, guard: FencingGuard): string | null;
  /** Lists the names of stable's ReplicaSets whose pod template is the released version. */
  revisionsOfRelease?(cache: ObjectCache, target: Target): readonly string[];
  /** Returns the reference to the workload that the user releases. */
  getStableRef(namespace: string, name: string): ObjectRef;
  /** Returns the reference to the object that runs the canary's pods. */
  getCanaryRef(target: Target): ObjectRef;
  /**
   * Lists the workload's existing objects that must get the rollout's ownership markers, which block writes from a run
   * that has lost the lock. The markers are labels on a Deployment, and annotations on other kinds. Objects that the
   * rollout creates have them from the start.
   */
  listFencedObjects(target: Target): readonly ObjectRef[];
  /** Lists the cached pods of one version, newest first, for reading their logs. */
  listPods(cache: ObjectCache, target: Target, version: VersionRole): readonly KubeObject[];
}
