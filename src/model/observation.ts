import { z } from 'zod';
import type { VersionRole } from '../util/units.ts';
import type { PodHealth } from './pod-health.ts';
import { reasonCodeSchema } from './reason.ts';
import { containerImageSchema, countSchema, flagSchema, type Infer, instantSchema, textSchema } from './schema.ts';
import { trafficSchema, verificationSchema } from './traffic.ts';

export const imageDigestsSchema = z.object({
  /**
   * The `image@digest` values that the nodes report, sorted and without duplicates. The list is empty if they are
   * unknown.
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
  /** The desired number of pods. */
  replicas: countSchema,
  /** The number of ready pods, from the Deployment's status for its current generation. */
  ready: countSchema,
  /**
   * The number of ready, non-terminating endpoints in the Service's EndpointSlices. It is null if there is no Service,
   * or if the poll did not read them.
   */
  endpoints: countSchema.nullable(),
  /** True if every pod is ready and has the current template, and no pod of an older template is left. */
  rolledOut: z.boolean(),
  /** The hash of the pod template. */
  template: textSchema,
  /** The hash of the pod template without its restart annotations. Unset if the template has none. */
  version: textSchema.exactOptional(),
  /** True if the pod template is the new version that this rollout releases. */
  isReleased: flagSchema,
  images: z.array(containerImageSchema).max(100),
  ...imageDigestsSchema.shape,
  /** Groups of image ids that a node lists as the same image. Unset if the nodes were not read. */
  aliases: z.array(z.array(textSchema)).max(1000).exactOptional(),
  /** Describes why pods are not ready, from their waiting reason and last state. */
  problem: textSchema.nullable(),
  /**
   * The Kubernetes reason why pods fail to start, such as `ImagePullBackOff`. Unset if the pods are ready or still
   * starting normally.
   */
  failure: textSchema.exactOptional(),
  /**
   * For each pod name, a fingerprint that changes when a container restarts. It consists of the pod's uid, restart
   * counts and start times. The field is null if this poll did not read pods.
   */
  lives: z.record(z.string().max(253), textSchema).nullable(),
});
export type VersionStatus = Infer<typeof versionStatusSchema>;

const progressSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('done') }),
  z.object({ kind: z.literal('pending'), waitingFor: textSchema }),
  z.object({ kind: z.literal('failed'), code: reasonCodeSchema, reason: textSchema }),
]);
export type StageProgress = Infer<typeof progressSchema>;

export const observationSchema = z.object({
  /** When the first read of this poll was sent. */
  at: instantSchema,
  /** The desired traffic split at the time of this poll. */
  asked: trafficSchema,
  /**
   * The traffic split that the route currently has. It is null if the route cannot be interpreted, and `trafficProblem`
   * then explains why.
   */
  traffic: trafficSchema.nullable(),
  /** Why the route's traffic split cannot be interpreted, or null if it can. */
  trafficProblem: textSchema.nullable(),
  /**
   * The field manager of another client, if that client was the last to write the route fields that the rollout
   * manages. The text is untrusted.
   */
  changedBy: textSchema.nullable(),
  /** True if the route already has the desired traffic split, so that applying it would write nothing. */
  asWanted: z.boolean(),
  /** How far the router has confirmed the desired traffic split. */
  verification: verificationSchema.nullable(),
  /**
   * The progress of the operation that the rollout is waiting for, such as starting the canary, updating stable or
   * starting the watchdog Job.
   */
  progress: progressSchema.nullable(),
  /** True if the route's fields are as they were before the rollout. */
  restored: z.boolean(),
  /** The status of stable's workload, or null if it does not exist. */
  stable: versionStatusSchema.nullable(),
  /** The status of the canary's workload, or null if it does not exist. */
  canary: versionStatusSchema.nullable(),
});

/**
 * The result of one poll of the cluster, as the router and workload adapters interpret it. `canaryPods` and `health`
 * exist only in memory, and are not restored from the saved state.
 */
export interface Observation extends Infer<typeof observationSchema> {
  /**
   * The number of canary pods that may still be running, including terminating ones. Unset if this poll did not read
   * pods.
   */
  readonly canaryPods?: number;
  /** The health of each version's pods. Unset if this poll did not read pods. */
  readonly health?: Readonly<Record<VersionRole, readonly PodHealth[]>>;
}
