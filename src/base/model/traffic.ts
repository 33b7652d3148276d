import { z } from 'zod';
import type { BasisPoints } from '../util/units.ts';
import { HEADER_PATTERN_TYPES } from './header-pattern.ts';
import { headerRoutingSchema } from './header-routing.ts';
import { reasonCodeSchema } from './reason.ts';
import { basisPointsSchema, countSchema, durationSchema, flagSchema, type Infer, textSchema } from './schema.ts';

export type { HeaderRouting } from './header-routing.ts';

export const trafficSchema = z.object({
  /** The canary's weight. */
  canary: basisPointsSchema,
  /** The header or cookie that routes requests to the new version at any weight, or null if there is no such rule. */
  headerRouting: headerRoutingSchema.nullable(),
  /** The share of requests that is mirrored to the canary. */
  mirror: basisPointsSchema,
  /** True if a cookie keeps each client on its version. */
  sticky: flagSchema,
  /** How often stable's sticky cookie has been replaced, so that its clients were split again. Unset means never. */
  cookieGeneration: countSchema.exactOptional(),
});
/**
 * A desired or actual traffic split. It has the canary's weight, any header or cookie that routes to the new version,
 * and the share of mirrored requests.
 */
export type Traffic = Infer<typeof trafficSchema>;

/**
 * True if two traffic splits are equal. It lets the rollout ignore a poll that compared the route with an outdated
 * desired split.
 */
export const isSameTraffic = (a: Traffic, b: Traffic): boolean =>
  a.canary === b.canary &&
  a.mirror === b.mirror &&
  a.sticky === b.sticky &&
  a.headerRouting?.kind === b.headerRouting?.kind &&
  a.headerRouting?.name === b.headerRouting?.name &&
  a.headerRouting?.value === b.headerRouting?.value;

export const toTrafficSplit = (canary: BasisPoints): Traffic => ({ canary, headerRouting: null, mirror: 0 });

export const verificationLevelSchema = z.enum(['V0', 'V1', 'V2', 'V3', 'V4']);
/**
 * How certain it is that a weight is in effect:
 * - V0: written, and a read of the route shows it.
 * - V1: accepted, according to the route's status.
 * - V2: programmed in the data plane.
 * - V3: confirmed by metrics. Only the record of a step gets this level.
 * - V4: drained, so that the old path has no traffic. No code sets this level.
 */
export type VerificationLevel = Infer<typeof verificationLevelSchema>;

const levelWithoutTrafficSchema = verificationLevelSchema.extract(['V0', 'V1', 'V2']);

export const verificationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('reached'), level: levelWithoutTrafficSchema }),
  /**
   * The router has not confirmed the split yet. `areWeightsApplied` is true if it has applied the weights but reports
   * another problem, such as a missing backend.
   */
  z.object({ kind: z.literal('pending'), waitingFor: textSchema, areWeightsApplied: z.boolean().optional() }),
  /** The router reports that it will not apply the split. */
  z.object({ kind: z.literal('refused'), code: reasonCodeSchema, reason: textSchema }),
]);
export type Verification = Infer<typeof verificationSchema>;

const stableRequirementSchema = z.object({
  /** The controller's name, for messages. */
  controller: textSchema,
  /** The HTTP status that every request gets while stable has no ready pod. */
  httpStatus: countSchema,
  /**
   * A clause that names a controller setting with which requests succeed even if stable has no ready pod. The action
   * cannot read whether that setting is enabled.
   */
  workaround: textSchema.exactOptional(),
});
/** Describes how an ingress controller fails while stable has no ready pod. */
export type StableRequirement = Infer<typeof stableRequirementSchema>;

export const capabilitiesSchema = z.object({
  /** How traffic is split: by a proxy for each request (`requests`), or by the number of pods (`pods`). */
  splitUnit: z.enum(['requests', 'pods']),
  weightGranularity: basisPointsSchema,
  /**
   * How far this router can confirm a weight without any traffic: written (V0), accepted in the route's status (V1), or
   * programmed in the data plane (V2).
   */
  verificationLevel: levelWithoutTrafficSchema,
  /**
   * How long the data plane may need to apply a write. The rollout waits this long if a weight is confirmed only at V0,
   * or below `verificationLevel`. `TrafficRouter.settleMs` can override the value, so the rollout reads
   * `plan.timings.settleMs`.
   */
  settleMs: durationSchema,
  /** True if the route may have a backend with weight 0 for a running canary. */
  allowsZeroWeight: z.boolean(),
  /**
   * True if the router can send all traffic to the canary. False with `route: replicas`. Stable may still have traffic
   * during its update, with `promote-at: last-step` or if Helm owns the route.
   */
  supportsAllTraffic: z.boolean(),
  /**
   * Set if the ingress controller cannot reach the canary while stable has no ready pod, even at weight 100. Unset if
   * the controller has no such limit, as when Traefik serves an Ingress with ingress-nginx annotations.
   */
  readyStableRequirement: stableRequirementSchema.exactOptional(),
  /** True if the router can route requests to the canary by a header. */
  supportsHeader: z.boolean(),
  /** The patterns by which the router can match a header's value. Unset means exact values only. */
  headerPatterns: z.array(z.enum(HEADER_PATTERN_TYPES)).exactOptional(),
  /** True if the router can route requests to the canary by a cookie. */
  supportsCookie: z.boolean(),
  /** True if the router can mirror requests to the canary. */
  supportsMirror: z.boolean(),
});
/**
 * The features and limits of a router, as data. The plan, the pre-flight checks, the docs tables and the tests read
 * them.
 */
export type RouterCapabilities = Infer<typeof capabilitiesSchema>;

export const canRouteBy = (capabilities: RouterCapabilities, kind: 'header' | 'cookie'): boolean =>
  kind === 'header' ? capabilities.supportsHeader : capabilities.supportsCookie;
