import type { Ms } from './units.ts';

/**
 * The duration units of PromQL, in milliseconds:
 * https://prometheus.io/docs/prometheus/latest/querying/basics/#float-literals-and-time-durations
 */
const MS_PER_UNIT: Readonly<Record<string, Ms>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  y: 31_536_000_000,
};

/**
 * Parses a plain PromQL duration such as `1h30m` into milliseconds. Returns 0 for an empty string, and null for any
 * other text that is not a duration.
 */
export const parsePromqlDuration = (text: string): Ms | null => {
  const parts = [...text.matchAll(/(\d+)(ms|[smhdwy])/g)];
  if (parts.map(([part]) => part).join('') !== text) return null;
  return parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (MS_PER_UNIT[unit] ?? 0), 0);
};
