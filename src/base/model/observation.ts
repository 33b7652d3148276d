import { z } from 'zod';
import type { VersionRole } from '../util/units.ts';
import type { PodHealth } from './pod-health.ts';
import { reasonCodeSchema, reasonSchema } from './reason.ts';
import { containerImageSchema, countSchema, flagSchema, type Infer, instantSchema, textSchema } from './schema.ts';
import { trafficSchema, verificationSchema } from './traffic.ts';

export const imageDigestsSchema = z.object({
  /**
   * The `image@digest` values of the released containers in pods of the current template, sorted. The canary's list
   * also has the other digests under which a node knows these images. For Knative, the values come from the revision's
   * status. The list is empty if they are unknown.
   */
  imageIds: z.array(textSchema).max(1000),
  /**
   * The platform, such as `arm64`, of the pods that run each image, where it is known. One image may run on several
   * platforms.
   */
  platforms: z
    .array(z.object({ id: textSchema, platform: textSchema }))
    .max(1000)
    .optional(),
});
export type ImageDigests = Infer<typeof imageDigestsSchema>;

const versionStatusSchema = z.object({
  uid: textSchema,
  /** The desired number of pods. Always 1 for a Knative revision. */
  replicas: countSchema,
  /**
   * The number of ready pods from the Deployment's status, even if that status is from an older generation. It is 0
   * while a user's canary Deployment runs another version. A Knative revision counts as one pod.
   */
  ready: countSchema,
  /**
   * The number of this version's ready, non-terminating endpoints in the Service's EndpointSlices. It is null if the
   * version has no Service or the slices were not read, and 0 if the Service was deleted.
   *
   * A `light` poll does not read the slices. The canary's value is then null, and stable's comes from an earlier poll.
   * While stable's Service selects the canary, stable's value is its number of ready pods.
   */
  readyEndpoints: countSchema.nullable(),
  /**
   * True if every pod is ready and has the current template, and no pod of an older template is left. For Knative,
   * Flagger and Argo Rollouts, only readiness is checked.
   */
  rolledOut: z.boolean(),
  /** True if stable is not `rolledOut` only because a few of its pods are missing or not ready. */
  isMostlyReady: flagSchema,
  /**
   * The hash of the pod template. For Knative, stable keeps its original hash while the Service has the released
   * template.
   */
  templateHash: textSchema,
  /**
   * The hash of the pod template without the annotations and variables that `kubectl rollout restart` and Reloader add.
   * Unset if the template has none.
   */
  restartFreeHash: textSchema.exactOptional(),
  /**
   * True if stable's Deployment has the new version that this rollout releases. It is set for the canary only on
   * Knative, where it means that the Service's template is the released one.
   */
  hasNewVersion: flagSchema,
  /** True if the canary Deployment has the old version's template, as a control. */
  isControl: flagSchema,
  /** The node of the canary's oldest pods. Unset if they are on several nodes, or if the pods were not read. */
  nodeName: textSchema.exactOptional(),
  images: z.array(containerImageSchema).max(100),
  ...imageDigestsSchema.shape,
  /**
   * Groups of image ids that a node lists as the same image. Unset if there are none, or if the nodes were not read.
   */
  imageIdAliases: z.array(z.array(textSchema)).max(1000).exactOptional(),
  /**
   * Describes why pods are missing or not ready, from their states or the workload's conditions. Null if all are ready,
   * or if no cause is known.
   */
  problem: textSchema.nullable(),
  /** True if the cluster, and not the version, keeps pods from becoming ready. Never set for stable. */
  isBlockedByCluster: flagSchema,
  shortage: reasonSchema.shape.shortage,
  /**
   * How the cluster took the canary's pods away. It is set only if no pod is serving, and this poll read the pods. It
   * means nothing before the canary has been ready.
   */
  disruption: textSchema.exactOptional(),
  /**
   * The Kubernetes reason why the canary's pods fail to start, such as `ImagePullBackOff`. Unset if they are ready or
   * still starting normally. Never set for stable.
   */
  startFailure: textSchema.exactOptional(),
  /**
   * For each pod name, a fingerprint that changes when a container restarts. It consists of the pod's uid, restart
   * counts and start times. The field is null if this poll did not read pods.
   */
  restartFingerprints: z.record(z.string().max(253), textSchema).nullable(),
});
export type VersionStatus = Infer<typeof versionStatusSchema>;

/** Set while stable's update lacks only a few pods, for which the version is not to blame. */
const missingPodsSchema = z.object({ since: instantSchema, text: textSchema }).exactOptional();

const progressSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('done'),
    missingPods: missingPodsSchema,
    /** Names the fields in which the updated stable's pod template differs from the canary's. */
    untestedChanges: textSchema.exactOptional(),
  }),
  z.object({ kind: z.literal('pending'), waitingFor: textSchema, missingPods: missingPodsSchema }),
  z.object({ kind: z.literal('failed'), code: reasonCodeSchema, reason: textSchema }),
]);
export type StageProgress = Infer<typeof progressSchema>;

export const findMissingPods = (progress: StageProgress | null | undefined): Infer<typeof missingPodsSchema> | null =>
  (progress?.kind === 'failed' ? null : progress?.missingPods) ?? null;

export const observationSchema = z.object({
  /** When the first read of this poll was sent. */
  polledAt: instantSchema,
  /** The desired traffic split at the time of this poll. */
  desiredTraffic: trafficSchema,
  /**
   * The traffic split that the route currently has. It is null if the route cannot be interpreted, and `trafficProblem`
   * then explains why.
   */
  observedTraffic: trafficSchema.nullable(),
  /** Why the route's traffic split cannot be interpreted, or null if it can. */
  trafficProblem: textSchema.nullable(),
  /**
   * Another client that wrote the rollout's route fields after this action did. It is a known tool's name, or else the
   * field manager, which is untrusted text. Null if there is none, or if `hasDesiredTraffic` is true.
   */
  routeChangedBy: textSchema.nullable(),
  /**
   * True if the route already has the desired traffic split, so that applying it would write nothing. During a
   * rollback, a missing canary backend counts as weight 0.
   */
  hasDesiredTraffic: z.boolean(),
  /** How far the router has confirmed the desired traffic split. */
  verification: verificationSchema.nullable(),
  /**
   * The progress of the operation that the rollout is waiting for, such as starting the canary, updating stable or
   * starting the watchdog Job.
   */
  progress: progressSchema.nullable(),
  /** True if the route's fields are as they were before the rollout. */
  isRouteRestored: z.boolean(),
  /** Why no request reaches stable. Only the last poll of a promotion checks that. */
  brokenPath: textSchema.exactOptional(),
  /** The status of stable's workload, or null if it does not exist. */
  stable: versionStatusSchema.nullable(),
  /** The status of the canary's workload, or null if it does not exist. */
  canary: versionStatusSchema.nullable(),
});

/**
 * The result of one poll of the cluster, as the router and workload adapters interpret it. `canaryPods` and `podHealth`
 * are not restored from the saved state. Under Flagger or Argo Rollouts the route is not read. Only `polledAt`,
 * `stable`, `canary` and `podHealth` then hold real values.
 */
export interface Observation extends Infer<typeof observationSchema> {
  /**
   * The number of canary pods that may still be running, including terminating ones. Unset if this poll did not read
   * pods.
   */
  readonly canaryPods?: number;
  /** The health of each version's pods. Unset if this poll did not read pods. */
  readonly podHealth?: Readonly<Record<VersionRole, readonly PodHealth[]>>;
}
