import { createHash } from 'node:crypto';
import { z } from 'zod';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../util/units.ts';
import { ROUTING_NAME_PATTERN } from './header-routing.ts';
import { countSchema, type Infer } from './schema.ts';

export const stickyCookieSchema = z.object({
  name: z.string().regex(ROUTING_NAME_PATTERN),
  /** The cookie's lifetime in seconds. */
  maxAge: countSchema,
});
/** The cookie that keeps a client on one version (`sticky: true`). */
export type StickyCookie = Infer<typeof stickyCookieSchema>;

/** The upper limit of the `hold` input, which is how long one pause can last. */
const MAX_HOLD_MS: Ms = 24 * 3_600_000;

/**
 * Builds the session affinity cookie. Each rollout gets its own cookie name, so that cookies from an earlier rollout
 * have no effect. The cookie lasts for `timeout` plus the longest single pause, because a client that loses it may
 * switch versions. It still has an expiry, because browsers would otherwise collect one cookie for each release.
 */
export const buildStickyCookie = (
  { rolloutId, deployment }: { readonly rolloutId: string; readonly deployment: string },
  timeoutMs: Ms,
): StickyCookie => ({
  name: `canary-${createHash('sha256').update(`${deployment}/${rolloutId}`).digest('hex').slice(0, 10)}`,
  maxAge: Math.ceil((timeoutMs + MAX_HOLD_MS) / 1000),
});

export const routeAffinitySchema = z.enum(['until-weight-0', 'until-backend-removed']);
/** How long the route's own session affinity keeps a client on the canary. */
export type RouteAffinity = Infer<typeof routeAffinitySchema>;

interface SessionSettings {
  readonly sticky?: StickyCookie;
  readonly routeAffinity?: RouteAffinity;
}

/**
 * True if the weight splits clients instead of requests, and weight 0 returns all of them to stable. The analysis
 * relies on both facts, because it tells one failing client from a failing version by a recheck at weight 0.
 */
export const hasStickySessions = ({ sticky, routeAffinity }: SessionSettings): boolean =>
  sticky !== undefined || routeAffinity === 'until-weight-0';

/** True if clients with a session stay on stable at this canary weight, although their requests pass the route. */
export const doSessionsStayOnStable = ({ sticky, routeAffinity }: SessionSettings, weight: BasisPoints): boolean =>
  routeAffinity !== undefined || (sticky !== undefined && weight < ALL_TRAFFIC);
