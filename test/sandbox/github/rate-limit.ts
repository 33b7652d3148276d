import { createHash } from 'node:crypto';

/**
 * Simulates GitHub's primary rate limit. The headers and status follow github/docs@0414037,
 * rate-limits-for-the-rest-api.md. A 304 is not counted (github/docs@058fa63,
 * best-practices-for-using-the-rest-api.md). Tests simulate secondary limits with faults.
 */
export interface RateLimit {
  isExceeded(): boolean;
  count(): void;
  /** Returns the number of counted requests, summed over all rate limit windows. */
  counted(): number;
  headers(): Record<string, string>;
  /**
   * Uses up all requests but `remaining`, as other workflows of the repository might. The window resets after
   * `resetsInMs`.
   */
  drain(resetsInMs: number, remaining?: number): void;
}

const HOUR_MS = 3_600_000;

/** The reset time is published in whole seconds. */
const roundUpToSecond = (at: number): number => Math.ceil(at / 1_000) * 1_000;

export const createRateLimit = (limit = 1_000): RateLimit => {
  const state = { used: 0, counted: 0, resetAt: 0 };
  const getCurrentWindow = (): typeof state =>
    Date.now() < state.resetAt
      ? state
      : Object.assign(state, { used: 0, resetAt: roundUpToSecond(Date.now() + HOUR_MS) });
  return {
    isExceeded: () => getCurrentWindow().used >= limit,
    count: () => {
      getCurrentWindow().used += 1;
      state.counted += 1;
    },
    counted: () => state.counted,
    headers: () => ({
      'x-ratelimit-limit': String(limit),
      'x-ratelimit-remaining': String(limit - getCurrentWindow().used),
      'x-ratelimit-used': String(state.used),
      'x-ratelimit-reset': String(state.resetAt / 1_000),
      'x-ratelimit-resource': 'core',
    }),
    drain: (resetsInMs, remaining = 0) => {
      Object.assign(state, { used: limit - remaining, resetAt: roundUpToSecond(Date.now() + resetsInMs) });
    },
  };
};

export const computeEtag = (body: unknown): string =>
  `W/"${createHash('sha256').update(JSON.stringify(body)).digest('hex')}"`;
