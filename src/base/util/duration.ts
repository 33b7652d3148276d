import type { Ms } from './units.ts';

/**
 * The duration units of Go (https://pkg.go.dev/time#ParseDuration) and of PromQL, in milliseconds:
 * https://prometheus.io/docs/prometheus/latest/querying/basics/#float-literals-and-time-durations
 */
const MS_PER_UNIT: Readonly<Record<string, Ms>> = {
  ns: 1e-6,
  us: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  y: 31_536_000_000,
};

/** The limit keeps the sum of a duration and a time within the range of `Date`. */
const MAX_DURATION_MS: Ms = 1e11;

/**
 * Parses a duration as Go and PromQL write it, such as `1h30m` or `1.5h`. Returns null for any other text. It accepts
 * the forms of both, because the program that owns a value rejects the others itself.
 */
export const parseDuration = (text: string): Ms | null => {
  const parts = [...text.matchAll(/(?:^\+)?(\d+(?:\.\d*)?|\.\d+)([num]s|[smhdwy])/gy)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return null;
  const total = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (MS_PER_UNIT[unit] ?? 0), 0);
  return Math.min(Math.round(total), MAX_DURATION_MS);
};
