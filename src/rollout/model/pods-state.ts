import { z } from 'zod';
import { evidenceSchema } from './metric.ts';
import { count, type Infer, instant, text } from './schema.ts';

const watched = z.object({
  name: text,
  /** By container, sidecars too. */
  restarts: z.array(count).max(1000),
  isReady: z.boolean(),
  /** When that last changed, by the node's clock. */
  changed: text,
  /** Since it was first seen ready. */
  restarted: count,
  /** It is counted as not ready, and a restart may turn out to be the reason. */
  isDown: z.boolean(),
});
/** A pod as it was last seen. */
export type Watched = Infer<typeof watched>;

const troubles = z.object({
  pods: z.array(watched).max(1000),
  restarts: count,
  /** Without a restart: a readiness probe failed. */
  unready: count,
  /** Why the container ended that restarted last. */
  end: text,
});
/** What happened to the pods of an arm during the rollout. */
export type Troubles = Infer<typeof troubles>;

export const podsStateSchema = z.object({
  /** When they were read last, and whether something has happened to them since. */
  at: instant,
  isDue: z.boolean(),
  stable: troubles,
  canary: troubles,
  evidence: evidenceSchema,
});
export type PodsState = Infer<typeof podsStateSchema>;
