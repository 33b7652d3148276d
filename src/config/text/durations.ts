import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { quote } from './words.ts';

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
const MS_PER_DAY = 24 * HOUR;

/**
 * The maximum for duration inputs equals GitHub's job time limit on self-hosted runners. It is also far below the
 * longest timer that Node supports.
 */
export const LONGEST_DURATION: Ms = 120 * HOUR;

/** The accepted spellings of each time unit, from the largest unit to the smallest. */
const UNITS: readonly (readonly [length: Ms, words: RegExp])[] = [
  [MS_PER_DAY, /^(?:d|days?)$/],
  [HOUR, /^(?:h|hrs?|hours?)$/],
  [MINUTE, /^(?:m|mins?|minutes?)$/],
  [SECOND, /^(?:s|secs?|seconds?)$/],
  [1, /^(?:ms|msecs?|milliseconds?)$/],
];
const NUMBER_WITH_UNIT = /(\d{1,9}(?:\.\d{1,6})?)\s*([a-z]+)\s*/y;
const SUB_SECOND_DURATION = /^[\d.]+\s*(?:ms|us|µs|ns)$/;

/** Formats a duration of whole seconds in input syntax, such as `1h30m`, `45s` or `0s`. */
export const formatDuration = (duration: Ms): string => {
  const parts = [
    [Math.floor(duration / HOUR), 'h'],
    [Math.floor((duration % HOUR) / MINUTE), 'm'],
    [Math.floor((duration % MINUTE) / SECOND), 's'],
  ] as const;
  const text = parts.flatMap(([count, unit]) => (count === 0 ? [] : [`${count}${unit}`])).join('');
  return text === '' ? '0s' : text;
};

/**
 * Parses `60s`, `5m`, `1h30m`, `60 s`, `1 min` or `0.5h` to milliseconds. A bare number is rejected, because a wrong
 * guess at its unit changes how long a bad version gets traffic.
 */
export const parseDuration = (text: string, minMs: Ms, maxMs: Ms = LONGEST_DURATION): Result<Ms, string> => {
  const duration = parseMilliseconds(text.toLowerCase());
  if (duration === null || duration % SECOND !== 0) return problem(describeInvalidDuration(text, minMs));
  if (duration < minMs) return problem(`${quote(text)} is too short. The minimum is \`${formatDuration(minMs)}\``);
  if (duration > maxMs) return problem(`${quote(text)} is too long. The maximum is \`${formatDuration(maxMs)}\``);
  return ok(duration);
};

/** Returns null if the text is not a duration, or if its units are out of order, as in the likely typo `30s1h`. */
const parseMilliseconds = (text: string): Ms | null => {
  let [total, offset, lastUnitIndex] = [0, 0, -1];
  while (offset < text.length) {
    NUMBER_WITH_UNIT.lastIndex = offset;
    const [matchedText = '', count = '', word = ''] = NUMBER_WITH_UNIT.exec(text) ?? [];
    const unitIndex = UNITS.findIndex(([, words]) => words.test(word));
    if (unitIndex <= lastUnitIndex) return null;
    total += Number(count) * (UNITS[unitIndex]?.[0] ?? 0);
    offset += matchedText.length;
    lastUnitIndex = unitIndex;
  }
  return lastUnitIndex < 0 ? null : Math.round(total);
};

/**
 * Builds the error for a duration without a unit. Other tools use seconds or minutes, so both are suggested. Minutes
 * are only suggested below 60, because a user would write longer times in hours.
 */
export const withoutUnit = (number: string): string => {
  const minutes = Number(number) < 60 ? ` or \`${number.slice(0, 6)}m\`` : '';
  return `${quote(number)} has no unit. Did you mean \`${number.slice(0, 6)}s\`${minutes}?`;
};

const describeInvalidDuration = (text: string, minMs: Ms): string => {
  if (/^\d+$/.test(text) && Number(text) * SECOND < minMs)
    return `${quote(text)} has no unit. The minimum is \`${formatDuration(minMs)}\``;
  if (/^\d+$/.test(text)) return withoutUnit(text);
  if (SUB_SECOND_DURATION.test(text))
    return `${quote(text)} must be in whole seconds. The minimum is \`${formatDuration(minMs)}\``;
  if (/\d\s*[a-z]+\s*,/i.test(text))
    return `Expected one duration, got ${quote(text)}. Use \`steps\` to give each weight its own interval`;
  return `Invalid duration ${quote(text)}. Use a value such as \`60s\`, \`5m\` or \`1h30m\``;
};
