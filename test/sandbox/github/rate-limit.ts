import { createHash } from 'node:crypto';

/**
 * GitHub's primary rate limit. Headers and status: github/docs@0414037, rate-limits-for-the-rest-api.md. A 304 is not
 * counted: github/docs@058fa63, best-practices-for-using-the-rest-api.md. Secondary limits are played with faults.
 */
export interface RateLimit {
  isExceeded(): boolean;
  count(): void;
  /** Requests that were counted, in all windows together. */
  counted(): number;
  headers(): Record<string, string>;
  /** Other workflows of the repository use up all but `remaining`. The window resets after `resetsInMs`. */
  drain(resetsInMs: number, remaining?: number): void;
}

const HOUR_MS = 3_600_000;

/** The reset time is published in whole seconds. */
const inSeconds = (at: number): number => Math.ceil(at / 1_000) * 1_000;

export const createRateLimit = (limit = 1_000): RateLimit => {
  const state = { used: 0, counted: 0, resetAt: 0 };
  const current = (): typeof state =>
    Date.now() < state.resetAt ? state : Object.assign(state, { used: 0, resetAt: inSeconds(Date.now() + HOUR_MS) });
  return {
    isExceeded: () => current().used >= limit,
    count: () => {
      current().used += 1;
      state.counted += 1;
    },
    counted: () => state.counted,
    headers: () => ({
      'x-ratelimit-limit': String(limit),
      'x-ratelimit-remaining': String(limit - current().used),
      'x-ratelimit-used': String(state.used),
      'x-ratelimit-reset': String(state.resetAt / 1_000),
      'x-ratelimit-resource': 'core',
    }),
    drain: (resetsInMs, remaining = 0) => {
      Object.assign(state, { used: limit - remaining, resetAt: inSeconds(Date.now() + resetsInMs) });
    },
  };
};

export const etagOf = (body: unknown): string =>
  `W/"${createHash('sha256').update(JSON.stringify(body)).digest('hex')}"`;
