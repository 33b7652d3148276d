/**
 * Parses a Retry-After header (seconds or an HTTP date) into a delay in milliseconds from `now`, capped at one hour.
 * Returns null if the header is missing or invalid.
 */
export const parseRetryAfter = (header: string | null, now: number): number | null => {
  if (header === null) return null;
  const text = header.trim();
  const delayMs = /^\d+(\.\d+)?$/.test(text) ? Number(text) * 1000 : Date.parse(text) - now;
  return Number.isFinite(delayMs) ? Math.min(Math.max(delayMs, 0), 3_600_000) : null;
};
