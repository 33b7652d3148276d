import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Ms } from '../../util/units.ts';
import { COHORT_NAME } from './cohort-text.ts';
import { count, type Infer } from './schema.ts';

export const stickyCookieSchema = z.object({
  name: z.string().regex(COHORT_NAME),
  /** In seconds. */
  maxAge: count,
});
/** The cookie that keeps a client on one version (`sticky: true`). */
export type StickyCookie = Infer<typeof stickyCookieSchema>;

/** A rollout can wait this long between two jobs. */
const LONGEST_HOLD_MS: Ms = 24 * 3_600_000;

/**
 * Each rollout has a cookie name of its own, so that the cookies of an earlier one pin nobody. The cookie outlives the
 * rollout, because a client that loses it may change versions. It expires, because browsers would collect one per release.
 */
export const stickyCookie = (
  { rolloutId, deployment }: { readonly rolloutId: string; readonly deployment: string },
  timeoutMs: Ms,
): StickyCookie => ({
  name: `canary-${createHash('sha256').update(`${deployment}/${rolloutId}`).digest('hex').slice(0, 10)}`,
  maxAge: Math.ceil((timeoutMs + LONGEST_HOLD_MS) / 1000),
});
