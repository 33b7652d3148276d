import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import { COHORT_NAME_PATTERN } from './cohort-text.ts';
import { countSchema, type Infer } from './schema.ts';

export const stickyCookieSchema = z.object({
  name: z.string().regex(COHORT_NAME_PATTERN),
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
