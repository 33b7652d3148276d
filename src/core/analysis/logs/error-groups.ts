// Groups error events by kind, to find those that only one version logs.
import type { UnsharedLogErrors } from '../../../base/model/logs.ts';
import type { LogErrorGroup } from '../../../base/model/pod-diagnostics.ts';
import { findErrorEvents, parseLogLines } from './error-events.ts';

const MAX_ERROR_GROUPS = 10;

/** Matches the fields of a structured log line that describe the event. The other fields only give its context. */
const MESSAGE_FIELD_PATTERN = /\b(?:msg|message|event|err|error|exception|@mt?)"? ?[:=] ?"((?:[^"\\]|\\.)*)/gi;

/**
 * Reduces a log line to the text that all errors of its kind share. Quoted values, and words with a digit or an `@`,
 * become `#`. `order 17 of "Ann" failed` gives `order # of # failed`.
 */
const fingerprintLogLine = (line: string): string => {
  const messages = [...line.matchAll(MESSAGE_FIELD_PATTERN)].map(([, text = '']) => text.replaceAll('\\"', '"'));
  const text = messages.join(' ') || line;
  // In JSON, all text is quoted.
  const withoutQuotedValues = text.startsWith('{') ? text : text.replace(/"[^"]*"|\B'[^']*'/g, '#');
  const withoutIds = withoutQuotedValues.replace(/[\w.@+-]+/g, (word) => (/[\d@]/.test(word) ? '#' : word));
  return withoutIds.replace(/\s+/g, ' ');
};

type ErrorsByFingerprint = ReadonlyMap<string, readonly string[]>;

const groupErrorTexts = (logs: readonly string[]): ErrorsByFingerprint => {
  const texts = logs.flatMap((log) => findErrorEvents(parseLogLines(log))).map(({ text }) => text);
  return Map.groupBy(texts, fingerprintLogLine);
};

/**
 * Groups the error events in the canary's logs by fingerprint. Errors that stable does not log come first, and
 * otherwise the order of first occurrence is kept. `isNew` is null if there is no log of stable to compare with.
 */
export const groupCanaryLogErrors = (
  canary: readonly string[],
  stable: readonly string[],
): readonly LogErrorGroup[] => {
  const stableErrors = groupErrorTexts(stable);
  return [...groupErrorTexts(canary)]
    .map(([fingerprint, lines]) => ({
      firstMessage: lines[0] ?? '',
      count: lines.length,
      isNew: stable.length === 0 ? null : !stableErrors.has(fingerprint),
    }))
    .sort((a, b) => Number(b.isNew) - Number(a.isNew))
    .slice(0, MAX_ERROR_GROUPS);
};

/** A kind of error is one version's own if the other logs at most this share of it. That allows for stray errors. */
const MAX_SHARE_OF_OTHER_VERSION = 0.05;

const countOwnErrors = (own: ErrorsByFingerprint, other: ErrorsByFingerprint): number => {
  let count = 0;
  for (const [fingerprint, errors] of own) {
    const otherCount = other.get(fingerprint)?.length ?? 0;
    if (otherCount <= MAX_SHARE_OF_OTHER_VERSION * errors.length) count += errors.length;
  }
  return count;
};

/** Counts each version's error events of the kinds that the other version hardly logs. */
export const countUnsharedLogErrors = (canary: readonly string[], stable: readonly string[]): UnsharedLogErrors => {
  const canaryErrors = groupErrorTexts(canary);
  const stableErrors = groupErrorTexts(stable);
  return { canary: countOwnErrors(canaryErrors, stableErrors), stable: countOwnErrors(stableErrors, canaryErrors) };
};
