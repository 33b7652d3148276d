import { z } from 'zod';
import type { Arm } from '../../util/units.ts';
import type { PodHealth } from './pod-health.ts';
import { reasonCode } from './reason.ts';
import { count, flag, type Infer, image, instant, text } from './schema.ts';
import { trafficSchema, verificationSchema } from './traffic.ts';

export const digestsSchema = z.object({
  /** `image@digest` as the nodes report them, sorted, without repeats; empty when unknown. */
  imageIds: z.array(text).max(1000),
  /** The platform (`arm64`) of the pods that run an image, where it is known; an image may run on several. */
  platforms: z
    .array(z.object({ id: text, platform: text }))
    .max(1000)
    .optional(),
});
export type Digests = Infer<typeof digestsSchema>;

const armStatus = z.object({
  uid: text,
  /** Desired, and ready by the Deployment's own status for its current generation. */
  replicas: count,
  ready: count,
  /** Ready and not terminating in the Service's EndpointSlices; null where there is no Service. */
  endpoints: count.nullable(),
  /** Every pod is of the current template and ready, none of an older one is left. */
  rolledOut: z.boolean(),
  /** Hash of the pod template. */
  template: text,
  /** The same without the markers of restarts; absent: it has none. */
  version: text.exactOptional(),
  /** Its template is the version that is released. */
  isReleased: flag,
  images: z.array(image).max(100),
  ...digestsSchema.shape,
  /** Ids that a node knows as one image; absent: nodes were not read. */
  aliases: z.array(z.array(text)).max(1000).exactOptional(),
  /** Why pods are not ready, in words: waiting reason, last state. */
  problem: text.nullable(),
  /** The Kubernetes reason why pods fail to start, such as `ImagePullBackOff`. Absent: none, or they are merely starting. */
  failure: text.exactOptional(),
  /** By pod name, what changes when a container restarts: uid, restarts and starts. null: this poll did not read pods. */
  lives: z.record(z.string().max(253), text).nullable(),
});
export type ArmStatus = Infer<typeof armStatus>;

const progress = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('done') }),
  z.object({ kind: z.literal('pending'), waitingFor: text }),
  z.object({ kind: z.literal('failed'), code: reasonCode, reason: text }),
]);
export type Progress = Infer<typeof progress>;

export const observationSchema = z.object({
  /** When the first read of this poll was sent. */
  at: instant,
  /** The traffic that the observe effect wanted. */
  asked: trafficSchema,
  /** What the route says now; null when it cannot be read (`trafficProblem` says why). */
  traffic: trafficSchema.nullable(),
  trafficProblem: text.nullable(),
  /** Who last wrote the route's fields that are ours, when it was not us: a field manager's name. Hostile text. */
  changedBy: text.nullable(),
  /** A plan for the wanted traffic would write nothing: our entries are there and say so. */
  asWanted: z.boolean(),
  /** Of the wanted traffic. */
  verification: verificationSchema.nullable(),
  /** Of the workload stage that the observe effect names, or of the watchdog while it starts. */
  progress: progress.nullable(),
  /** The route's own fields are as they were found. */
  restored: z.boolean(),
  stable: armStatus.nullable(),
  canary: armStatus.nullable(),
});

/** One poll of the cluster, as the adapters understand it. The fields below are not read back from the saved state. */
export interface Observation extends Infer<typeof observationSchema> {
  /** Canary pods that may still run, terminating ones included. Absent: this poll did not read pods. */
  readonly canaryPods?: number;
  /** Absent: this poll did not read pods. */
  readonly health?: Readonly<Record<Arm, readonly PodHealth[]>>;
}
