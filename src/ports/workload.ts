import type { Finding } from '../findings/finding.ts';
import type { Guard } from '../kube/objects/fencing-tokens.ts';
import type {
  KubeObject,
  ListRef,
  ObjectCache,
  ObjectRef,
  Permission,
  ReadRef,
  Request,
} from '../kube/objects/objects.ts';
import type { Peak } from '../rollout/model/outcome.ts';
import type { CopiedResource, Plan, Target, UnroutedTarget } from '../rollout/model/plan.ts';
import type { ArmStatus, Progress, WorkloadStage } from '../rollout/model/rollout.ts';
import type { CopiedKind, ImageChange, Manifest } from '../rollout/model/spec.ts';
import type { Cohort } from '../rollout/model/traffic.ts';
import type { Arm, Json, Result } from '../util/units.ts';

/** Stable's template with other images, a whole template, or the one that it had before the current one. */
export type RequestedVersion =
  | { readonly kind: 'images'; readonly images: readonly ImageChange[] }
  /** `template`: the manifest's as the API server completes it; null: it was not asked yet. */
  | { readonly kind: 'manifest'; readonly manifest: Manifest; readonly template: Json | null }
  /** `isUrgent`: nothing is compared with stable, so its pods need not be ready. */
  | { readonly kind: 'previous'; readonly isUrgent?: true };

/** What the user asked for, before a Target can be made. */
export interface WorkloadRequest {
  readonly rolloutId: string;
  readonly namespace: string;
  readonly deployment: string;
  /** An existing Deployment to be the canary; null: it is made. */
  readonly canaryDeployment: string | null;
  /** Kinds of which the canary gets copies. */
  readonly copy: readonly CopiedKind[];
  /** Objects of these kinds that get none: `KIND/NAME`. */
  readonly left: readonly string[];
  /** null: find it. */
  readonly service: string | null;
  readonly version: RequestedVersion;
  /** `pods`: the named Service is meant to match both arms. */
  readonly unit: 'requests' | 'pods';
  readonly annotations: Readonly<Record<string, string>>;
  /** Who gets the new version from before the first weight on; absent: nobody. */
  readonly preview?: Cohort;
  /** The router sends to subsets of a Service. */
  readonly bySubsets?: true;
  /** A metric of the user's selects by `{{service}}`, and so counts all pods behind it. */
  readonly metricsByService?: boolean;
}

/** Knows one kind of workload: how to copy, watch, promote and remove it. Pure, like a router. */
export interface Workload {
  readonly name: string;
  readonly permissions: readonly Permission[];
  /** Everything `resolve` needs: the Deployment, all Services, autoscalers, Deployments of the namespace. Kinds the cluster does not serve are left out of Seen. */
  discoveryReads(request: WorkloadRequest): readonly ReadRef[];
  /**
   * The write that gives stable the manifest's template, or creates a Deployment that does not exist. Sent dry, its answer
   * has the template as the API server completes it. null: the version is no manifest.
   */
  offer(
    seen: ObjectCache,
    request: WorkloadRequest,
  ): { readonly write: Request | null; readonly findings: readonly Finding[] };
  /** Objects of other kinds that the name may mean, looked for only where there is no such Deployment; what cannot be read is left out. */
  sameNameWorkloads(request: WorkloadRequest): readonly ObjectRef[];
  /** Names of the Services that select stable's pods, but for those of this rollout. */
  services(seen: ObjectCache, request: WorkloadRequest): readonly string[];
  /** Finds Service, labels and names, and every reason not to start. Findings of severity error mean `target` must not be used. */
  resolve(
    seen: ObjectCache,
    request: WorkloadRequest,
  ): { readonly target: UnroutedTarget | null; readonly findings: readonly Finding[] };
  /**
   * Further companions, where stable is scraped only through other Services than the route's; none where they are not needed or
   * cannot all be made. `seen`: the survey, with the monitors that could be listed.
   */
  scrapedCopies?(seen: ObjectCache, request: WorkloadRequest, target: Target): readonly CopiedResource[];
  /** Whether stable already runs these images, or this template, and is ready; never so for the previous version. */
  isUnchanged(seen: ObjectCache, request: WorkloadRequest): boolean;
  /** Whether stable's pod template is the requested version, ready or not. Absent where stable is never updated. */
  runsVersion?(seen: ObjectCache, request: WorkloadRequest): boolean;
  /** Everything the methods below need to have been read. `pods`: also the pods, for their problems and imageIDs. */
  reads(target: Target, pods: boolean): readonly ReadRef[];
  /** Requests that bring the stage about; [] when it is so already. Never touches what is not ours. */
  plan(seen: ObjectCache, target: Target, stage: WorkloadStage, guard: Guard): Result<readonly Request[], string>;
  /** A Pod of the canary's template, only ever sent with dryRun: admission refuses here what it would refuse a ReplicaSet later. */
  samplePod(seen: ObjectCache, target: Target): Request;
  /** What the stage leaves as somebody else set it, in words, from the read that it was planned from. */
  notes?(seen: ObjectCache, target: Target, stage: WorkloadStage): readonly string[];
  /** The most that the plan runs at a time. `seen` may hold the admitted sample pod, as if it had been read. null: that cannot be told. */
  peak(seen: ObjectCache, plan: Plan): Peak | null;
  progress(seen: ObjectCache, target: Target, stage: WorkloadStage): Progress;
  observe(seen: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>>;
  /** RE2 for `{{pods}}` of each arm, from its ReplicaSets' names; an exact list of pod names where expressions could match a neighbour. null: the arm has no pods. */
  podsExpression(seen: ObjectCache, target: Target): Readonly<Record<Arm, string | null>>;
  /** Whether an arm is ready and has no pods because nobody asks it anything: that it counts no requests is no lack of data. */
  isAsleep?(seen: ObjectCache, target: Target, arm: Arm): boolean;
  /** Where an arm's pods are listed, and no others. */
  podsOf(seen: ObjectCache, target: Target, arm: Arm): ListRef;
  /** Why stable cannot get the new version now; null when it can. Absent: stable is never updated. */
  cannotUpdate?(seen: ObjectCache, target: Target, guard: Guard): string | null;
  /** Names of stable's revisions that have the released version. */
  revisionsOfRelease?(seen: ObjectCache, target: Target): readonly string[];
  /** The object that the user releases. */
  stable(namespace: string, name: string): ObjectRef;
  /** The object that runs the canary's pods. */
  canary(target: Target): ObjectRef;
  /** The objects that get marks, existing ones only; created ones carry them from birth. */
  marked(target: Target): readonly ObjectRef[];
  /** Pods of an arm that were read, newest first, for logs. */
  pods(seen: ObjectCache, target: Target, arm: Arm): readonly KubeObject[];
}
