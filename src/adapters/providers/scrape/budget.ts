import type { Clock } from '../../../base/ports/clock.ts';
import type { Ms } from '../../../base/util/units.ts';

/** A per-second byte budget for scraping a set of pods. */
export interface ScrapeByteBudget {
  /** Reserves bytes for a scrape. Returns false if the budget does not have enough left. */
  take(bytes: number): boolean;
  /** Replaces the reserved estimate with the actual size of the response. */
  settle(reservedBytes: number, bytes: number): void;
}

/**
 * The bandwidth limit for all direct scrapes together. Each set of pods has its own share, so that a large set cannot
 * starve the others.
 */
export const MAX_SCRAPE_BYTES_PER_SECOND = 2 * 1024 * 1024;

/**
 * Creates a token bucket that holds one second's worth of bytes. A larger response is let through, and later scrapes
 * wait until the excess is paid off.
 */
export const createScrapeByteBudget = (clock: Pick<Clock, 'now'>, bytesPerSecond: number): ScrapeByteBudget => {
  let remainingBytes = bytesPerSecond;
  let refilledAt: Ms = clock.now();
  return {
    take: (bytes) => {
      const now = clock.now();
      remainingBytes = Math.min(
        bytesPerSecond,
        remainingBytes + (Math.max(0, now - refilledAt) * bytesPerSecond) / 1000,
      );
      refilledAt = now;
      if (remainingBytes < Math.min(bytes, bytesPerSecond)) return false;
      remainingBytes -= bytes;
      return true;
    },
    settle: (reservedBytes, bytes) => {
      remainingBytes += reservedBytes - bytes;
    },
  };
};
