import { z } from 'zod';
import { evidenceSchema } from './evidence.ts';
import { countSchema, type Infer, instantSchema, textSchema } from './schema.ts';

const trackedPodSchema = z.object({
  name: textSchema,
  /** The restart count of each container, followed by those of the init containers, which include sidecars. */
  containerRestarts: z.array(countSchema).max(1000),
  isReady: z.boolean(),
  /**
   * When the pod's readiness last changed, as the condition's `lastTransitionTime`, or '' if it has none. A new value
   * reveals that the pod was unready between two polls.
   */
  readinessChangedAt: textSchema,
  /** The number of restarts since the pod was first seen ready. Containers that restart together count once. */
  restartsSinceReady: countSchema,
  /**
   * True if the pod's current loss of readiness has been counted as a readiness failure. If a restart follows, that
   * count is taken back, so that one crash is not counted twice.
   */
  isCountedUnready: z.boolean(),
});
/** A pod's readiness and restart counts when the pods were last read. Tracking starts once the pod is seen ready. */
export type TrackedPod = Infer<typeof trackedPodSchema>;

const podFailureCountsSchema = z.object({
  pods: z.array(trackedPodSchema).max(1000),
  /**
   * The number of restarts of the version's pods during the rollout. Restarts before a pod was first seen ready are not
   * counted, and containers of one pod that restart together count once.
   */
  restarts: countSchema,
  /**
   * How often a pod became unready without a restart, which is taken as a failed readiness probe. The count drops again
   * if the pod restarts while it is still unready.
   */
  readinessFailures: countSchema,
  /** The termination reason of the last counted restart, such as `OOMKilled`. It is '' if there is none. */
  lastTerminationReason: textSchema,
});
/** The restarts and readiness failures of one version's pods during the rollout. */
export type PodFailureCounts = Infer<typeof podFailureCountsSchema>;

const oomKillSchema = z.object({
  pod: textSchema,
  container: textSchema,
  /** The container's memory limit, such as `512Mi`, or null if it has none. */
  memoryLimit: textSchema.nullable(),
  /** When the container was killed, by its node's clock. */
  at: instantSchema,
});
export type OomKill = Infer<typeof oomKillSchema>;

export const MAX_OOM_KILLED_CONTAINERS = 50;
const oomKillsSchema = z.array(oomKillSchema).max(MAX_OOM_KILLED_CONTAINERS);

export const podsStateSchema = z.object({
  /** When the pods were last read. */
  at: instantSchema,
  /**
   * True if the number of ready canary pods has changed since the pods were last read, so that the next poll must read
   * them again.
   */
  needsRead: z.boolean(),
  stable: podFailureCountsSchema,
  canary: podFailureCountsSchema,
  /** The statistical evidence that the canary's pods restart or become unready more often than stable's. */
  evidence: evidenceSchema,
  /**
   * One OOM kill for each container name: the canary's during the rollout, and stable's since a day before it. The
   * field is absent if there was none.
   */
  oomKills: z.object({ stable: oomKillsSchema, canary: oomKillsSchema }).exactOptional(),
});
export type PodsState = Infer<typeof podsStateSchema>;
