import type { BasisPoints, Ms, VersionRole } from './units.ts';

/** Formats a count with thousands separators, such as `12,345`. */
export const formatCount = (count: number): string =>
  Math.round(count)
    .toString()
    .replace(/\B(?=(\d{3})+(?!\d))/g, ',');

/** Formats a traffic weight or share as a percentage, such as `5%` or `4.9%`. */
export const formatWeight = (points: BasisPoints): string => `${Number((points / 100).toFixed(1))}%`;

/** Formats a ratio from 0 to 1 as a percentage with about two significant digits, such as `0.08%`, `2.6%` or `12%`. */
export const formatRatio = (ratio: number): string => {
  const percent = ratio * 100;
  if (percent < 1) return `${Number(percent.toPrecision(2))}%`;
  return `${Number(percent.toFixed(percent < 10 ? 1 : 0))}%`;
};

/**
 * Formats a rate as a percentage followed by its counts, such as `2.7% (4/150)`. Failures are queried apart from
 * requests and can be a scrape ahead, so the part is capped at the whole.
 */
export const formatRate = (part: number, whole: number): string => {
  const [shownPart, shownWhole] = [Math.round(Math.min(part, whole)), Math.round(whole)];
  return `${formatRatio(shownWhole > 0 ? shownPart / shownWhole : 0)} (${formatCount(shownPart)}/${formatCount(shownWhole)})`;
};

/** Formats a measured value with its unit. Durations below one second are shown in milliseconds. */
export const formatNumber = (value: number, unit: string): string => {
  if (unit === 's' && Math.abs(value) < 1) return `${Number((value * 1000).toPrecision(3))} ms`;
  const text = Math.abs(value) >= 1000 ? formatCount(value) : String(Number(value.toPrecision(3)));
  return unit === '' || unit === '%' || unit === '/min' ? `${text}${unit}` : `${text} ${unit}`;
};

/** Formats a duration in the notation of kubectl and the action's inputs, such as `45s`, `2m25s` or `1h5m`. */
export const formatDuration = (duration: Ms): string => {
  const seconds = Math.max(0, Math.round(duration / 1000));
  if (seconds < 60) return `${seconds}s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return seconds % 60 === 0 ? `${minutes}m` : `${minutes}m${seconds % 60}s`;
  return minutes % 60 === 0 ? `${Math.floor(minutes / 60)}h` : `${Math.floor(minutes / 60)}h${minutes % 60}m`;
};

/** Formats a timestamp as a time of day, such as `10:04:25 UTC`. */
export const formatTime = (at: Ms): string => `${new Date(at).toISOString().slice(11, 19)} UTC`;

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'] as const;

const formatThreeSignificantDigits = (value: number): string => String(Number(value.toPrecision(3)));

export const formatBytes = (bytes: number): string => {
  const power = Math.min(BYTE_UNITS.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, Math.abs(bytes))) / 10)));
  return `${formatThreeSignificantDigits(bytes / 2 ** (10 * power))} ${BYTE_UNITS[power] ?? 'B'}`;
};

/** Formats an amount of a Kubernetes resource, such as `1.5 CPU`, `512 MiB`, `4 pods` or `2 nvidia.com/gpu`. */
export const formatResourceAmount = (resource: string, amount: number): string => {
  if (resource === 'cpu') return `${formatThreeSignificantDigits(amount)} CPU`;
  if (/^(memory|ephemeral-storage|hugepages-.*)$/.test(resource)) return formatBytes(amount);
  if (resource === 'pods') return `${amount} ${amount === 1 ? 'pod' : 'pods'}`;
  return `${formatThreeSignificantDigits(amount)} ${resource}`;
};

/** Returns the message of a thrown value, whether or not it is an `Error`. */
export const getErrorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export const formatPodCount = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

export const formatVersionName = (version: VersionRole): string => (version === 'canary' ? 'the canary' : 'stable');

/** Quotes a route and replaces unsafe characters, because it comes from an untrusted metric label. */
export const quoteRouteLabel = (route: string): string => `\`${route.replace(/[^\w/{}:*.()<>-]/g, '_')}\``;
