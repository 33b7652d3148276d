import type { Ms } from '../util/units.ts';
import { textAt } from './json.ts';

/**
 * What GitHub's response headers say about the token's rate limit. The rules for waiting are those of github/docs@058fa63,
 * best-practices-for-using-the-rest-api.md: an integration that keeps sending while it is limited may be banned.
 */
export interface RateLimit {
  /** Takes note of a response. `isLimited`: GitHub refused the request because of a rate limit. */
  observe(headers: unknown, isLimited: boolean): void;
  /** When the next request may be sent; null: now. */
  retryAt(): Ms | null;
  /** Whether the rest of this hour's requests should be kept for checks, commands and final reports. */
  isLow(): boolean;
}

const MINUTE_MS: Ms = 60_000;
const WINDOW_MS: Ms = 60 * MINUTE_MS;
const LONGEST_BACKOFF_MS: Ms = 8 * MINUTE_MS;
/** The headers have whole seconds. */
const MARGIN_MS: Ms = 1_000;
const RESERVED_SHARE = 0.1;

const numberIn = (headers: unknown, name: string): number | null => {
  const text = textAt(headers, name) ?? '';
  return /^\d+$/.test(text) ? Number(text) : null;
};

/** Measured on GitHub's clock: that of a self-hosted runner may be minutes off. */
const untilReset = (headers: unknown, now: Ms): Ms | null => {
  const reset = numberIn(headers, 'x-ratelimit-reset');
  const serverNow = Date.parse(textAt(headers, 'date') ?? '');
  return reset === null ? null : Math.max(0, reset * 1_000 - (Number.isNaN(serverNow) ? now : serverNow)) + MARGIN_MS;
};

/** GitHub answers 403 for a rate limit and for a missing permission. */
export const isRateLimited = (status: number, headers: unknown, message: string): boolean =>
  status === 429 ||
  (status === 403 &&
    (textAt(headers, 'retry-after') !== null ||
      numberIn(headers, 'x-ratelimit-remaining') === 0 ||
      /rate limit/i.test(message)));

export const createRateLimit = (now: () => Ms = Date.now): RateLimit => {
  let blockedUntil = 0;
  let lowUntil = 0;
  let backoffMs = MINUTE_MS;
  const retryAt = (): Ms | null => (blockedUntil > now() ? blockedUntil : null);
  const backOff = (): Ms => {
    // Requests that were sent together are refused together, and count as one refusal.
    if (retryAt() !== null) return 0;
    const waitMs = backoffMs;
    backoffMs = Math.min(LONGEST_BACKOFF_MS, 2 * backoffMs);
    return waitMs;
  };
  return {
    retryAt,
    isLow: () => lowUntil > now(),
    observe: (headers, isLimited) => {
      const [remaining, limit] = [numberIn(headers, 'x-ratelimit-remaining'), numberIn(headers, 'x-ratelimit-limit')];
      const resetMs = untilReset(headers, now());
      if (remaining !== null && limit !== null && resetMs !== null)
        lowUntil = remaining < limit * RESERVED_SHARE ? now() + resetMs : 0;
      const seconds = isLimited ? numberIn(headers, 'retry-after') : null;
      const stated = [seconds === null ? null : seconds * 1_000, remaining === 0 ? resetMs : null].filter(
        (ms) => ms !== null,
      );
      if (!isLimited) backoffMs = MINUTE_MS;
      const waitMs = stated.length === 0 && isLimited ? backOff() : Math.max(0, ...stated);
      if (waitMs > 0) blockedUntil = Math.max(blockedUntil, now() + Math.min(waitMs, WINDOW_MS + MARGIN_MS));
    },
  };
};
