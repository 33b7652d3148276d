import { formatDuration, formatNumber } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import { truncateWithEllipsis } from './escape.ts';

/** Formats a duration below ten seconds with one decimal, such as `0.6s`. Longer durations use the usual format. */
export const formatPreciseDuration = (ms: Ms): string =>
  ms >= 0 && ms < 9_950 ? `${Number((ms / 1000).toFixed(1))}s` : formatDuration(ms);

/**
 * Formats elapsed time against a total. Totals of up to two minutes use seconds, as in `24s of 60s`, and longer ones
 * read like `45s of 5m`.
 */
export const formatDurationProgress = (elapsedMs: Ms, totalMs: Ms): string =>
  totalMs <= 120_000 && totalMs % 1000 === 0
    ? `${Math.floor(Math.max(0, elapsedMs) / 1000)}s of ${totalMs / 1000}s`
    : `${formatDuration(elapsedMs)} of ${formatDuration(totalMs)}`;

/** Formats how long a weight was held. Up to two minutes it is shown in seconds, as intervals are usually written. */
export const formatHoldDuration = (ms: Ms): string => (ms < 120_500 ? `${Math.round(ms / 1000)}s` : formatDuration(ms));

const toIsoStringOrEmpty = (at: Ms): string => {
  const date = new Date(at);
  return Number.isNaN(date.getTime()) ? '' : date.toISOString();
};

/** Formats a UTC time of day with seconds, such as `10:04:25`. */
export const formatClockTime = (at: Ms): string => toIsoStringOrEmpty(at).slice(11, 19);

/** Formats a UTC time of day without seconds, such as `10:04`. */
export const formatClockMinute = (at: Ms): string => toIsoStringOrEmpty(at).slice(11, 16);

/**
 * Formats a time such as `11:04 UTC`. The date is added if it differs from that of `now`, because a rollout may wait
 * overnight.
 */
export const formatUtcTimeToMinute = (when: Ms, now: Ms): string => formatUtcTimeWithDate(when, now, 16);

/** Formats a time such as `11:04:25 UTC`. The date is added if it differs from that of `now`. */
export const formatUtcTimeToSecond = (when: Ms, now: Ms): string => formatUtcTimeWithDate(when, now, 19);

const formatUtcTimeWithDate = (when: Ms, now: Ms, end: number): string => {
  const text = toIsoStringOrEmpty(when);
  const day = text.slice(0, 10) === toIsoStringOrEmpty(now).slice(0, 10) ? '' : `${text.slice(0, 10)} `;
  return text === '' ? '' : `${day}${text.slice(11, end)} UTC`;
};

/** Formats a timestamp as ISO 8601 in UTC, for machine-readable output. */
export const formatIsoTimestamp = (at: Ms | null): string | null => (at === null ? null : toIsoStringOrEmpty(at));

const MAX_UNIT_LENGTH = 20;

/** Formats a measured value with its unit. Returns an empty string if the value is not finite. */
export const formatMetricValue = (value: number, unit: string | null): string =>
  Number.isFinite(value) ? formatNumber(value, truncateWithEllipsis(unit ?? '', MAX_UNIT_LENGTH)) : '';

const MAX_LISTED_NAMES = 3;

export const formatTruncatedNameList = (names: readonly string[]): string =>
  `${names.slice(0, MAX_LISTED_NAMES).join(', ')}${names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''}`;
