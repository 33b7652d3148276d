// Counts the error events that one container has logged since the last read.

import type { PodLogCounts } from '../../../base/model/logs.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findErrorEvents, parseLogLines } from './error-events.ts';

/** Each read gets at most this many of a container's newest lines. */
export const MAX_LINES_PER_READ = 2_000;
/** A response of this size has probably been cut at the client's limit of 2 MiB. */
const MIN_CUT_RESPONSE_BYTES = 1.9 * 1024 * 1024;

export interface LogPeriod {
  /** The time since the last read. */
  readonly durationMs: Ms;
  /** The timestamp of the newest line in the last read. It is null if that read did not include this container. */
  readonly lastLineAt: Ms | null;
}

/**
 * Returns the `sinceSeconds` to request. A relative time works even if the clocks of runner and node differ.
 * Consecutive reads overlap by a second, so that no line is lost, and the cursor removes the duplicates.
 */
export const computeSinceSeconds = ({ durationMs, lastLineAt }: LogPeriod): number =>
  Math.max(1, Math.ceil(durationMs / 1_000)) + (lastLineAt === null ? 0 : 1);

/** Returns the time that was read, as a share of the period. A cut response covers only the time of its new lines. */
const computeCoverage = (period: LogPeriod, isCut: boolean, newLinesMs: Ms): number => {
  // A first read has no cursor, so it covers all the seconds requested.
  const fullReadMs = period.lastLineAt === null ? computeSinceSeconds(period) * 1_000 : period.durationMs;
  const readMs = isCut ? Math.min(fullReadMs, newLinesMs) : fullReadMs;
  // Both times are at least 1 ms, because each becomes a divisor.
  return Math.max(1, readMs) / Math.max(1, period.durationMs);
};

/**
 * Counts the error events and the other lines since the last read, and returns the next cursor. Only `errors` is scaled
 * to the whole period, so 3 errors at a `coverage` of 0.5 give 6.
 * Returns null if the response is not a log with timestamps, so that it is not mistaken for a log without errors.
 */
export const countNewLogErrors = (log: string, period: LogPeriod): (PodLogCounts & { readonly cursor: Ms }) | null => {
  const lines = parseLogLines(log);
  const stampedLines = lines.filter(({ at }) => at > 0);
  if (lines.length > 0 && stampedLines.length === 0) return null;
  const cursor = period.lastLineAt ?? 0;
  const newLines = stampedLines.filter(({ at }) => at > cursor);
  // Old lines are parsed too, so that the rest of a stack trace is not taken for a new event.
  const events = findErrorEvents(stampedLines).filter(({ at }) => at > cursor);
  const newestAt = newLines.length === 0 ? cursor : maxBy(newLines, ({ at }) => at);
  const isAtLimit = lines.length >= MAX_LINES_PER_READ || Buffer.byteLength(log) >= MIN_CUT_RESPONSE_BYTES;
  // The line limit cuts off the oldest lines, so a response that reaches back to the cursor has lost no new one.
  const reachesCursor = lines.length >= MAX_LINES_PER_READ && newLines.length < stampedLines.length;
  const isCut = isAtLimit && !reachesCursor;
  const newLinesMs = newestAt - (newLines[0]?.at ?? newestAt);
  const coverage = computeCoverage(period, isCut, newLinesMs);
  const errorLines = sumBy(events, (event) => event.lineCount);
  return {
    errors: events.length / coverage,
    otherLines: Math.max(0, newLines.length - errorLines),
    coverage,
    cursor: newestAt,
  };
};
