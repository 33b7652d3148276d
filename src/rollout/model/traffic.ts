import { z } from 'zod';
import type { BasisPoints } from '../../util/units.ts';
import { cohortSchema } from './cohort-text.ts';
import { reasonCode } from './reason.ts';
import { basisPoints, count, duration, flag, type Infer, text } from './schema.ts';

export type { Cohort } from './cohort-text.ts';

export const trafficSchema = z.object({
  canary: basisPoints,
  cohort: cohortSchema.nullable(),
  mirror: basisPoints,
  /** A cookie keeps each client on its version. */
  sticky: flag,
});
/** What the route should do, or does. */
export type Traffic = Infer<typeof trafficSchema>;

/** An observation only counts for the traffic that it was made for. */
export const isSameTraffic = (one: Traffic, other: Traffic): boolean =>
  one.canary === other.canary &&
  one.mirror === other.mirror &&
  one.sticky === other.sticky &&
  one.cohort?.kind === other.cohort?.kind &&
  one.cohort?.name === other.cohort?.name &&
  one.cohort?.value === other.cohort?.value;

export const weightOnly = (canary: BasisPoints): Traffic => ({ canary, cohort: null, mirror: 0 });

export const verificationLevel = z.enum(['V0', 'V1', 'V2', 'V3', 'V4']);
/**
 * How surely a weight is known to be in force. V0 written: a read shows it. V1 accepted: the router's status names it.
 * V2 programmed: the data plane is known to have it. V3 observed in traffic. V4 drained: the old path is empty.
 */
export type VerificationLevel = Infer<typeof verificationLevel>;

const levelWithoutTraffic = verificationLevel.extract(['V0', 'V1', 'V2']);

export const verificationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('reached'), rung: levelWithoutTraffic }),
  /** `taken`: the router works with what was written, and complains of something else (a backend that is not there). */
  z.object({ kind: z.literal('pending'), waitingFor: text, taken: z.boolean().optional() }),
  /** The router says that it will not apply this. */
  z.object({ kind: z.literal('refused'), code: reasonCode, reason: text }),
]);
export type Verification = Infer<typeof verificationSchema>;

const stableRequirementSchema = z.object({
  /** The controller's name, for messages. */
  controller: text,
  /** The HTTP status that every request gets. */
  status: count,
  /** A clause about a controller setting that lifts the requirement, and that the action cannot read. */
  unless: text.exactOptional(),
});
/** How a controller fails while stable has no ready pod. */
export type StableRequirement = Infer<typeof stableRequirementSchema>;

export const capabilitiesSchema = z.object({
  /** `requests` are split by the proxy, `pods` by how many there are. */
  unit: z.enum(['requests', 'pods']),
  /** The smallest difference between two weights that it can express. */
  granularity: basisPoints,
  /** The highest verification level that it can reach without traffic. */
  rung: levelWithoutTraffic,
  /** How long after a write the data plane may need, where it reports no status. */
  settleMs: duration,
  /** Whether the route may hold an entry with weight 0 for a canary that is up. */
  zeroWeightEntry: z.boolean(),
  /** Whether a rollout can end with all traffic on the canary while stable is updated; else stable is updated in place. */
  allTraffic: z.boolean(),
  /**
   * Set if the controller cannot reach the canary while stable has no ready pod, even at weight 100. It is null if the router
   * has such controllers, and the route's status names another.
   */
  needsReadyStable: stableRequirementSchema.nullable().exactOptional(),
  header: z.boolean(),
  cookie: z.boolean(),
  mirror: z.boolean(),
});
/** What a router can do, as data: plan, preflight, tables and tests read it. */
export type Capabilities = Infer<typeof capabilitiesSchema>;
