import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { quote } from './words.ts';

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** As long as GitHub lets a job run on the user's own runners; also far below the longest timer of Node. */
export const LONGEST_DURATION: Ms = 120 * HOUR;

/** What people write for each unit, in falling order. */
const UNITS: readonly (readonly [length: Ms, words: RegExp])[] = [
  [DAY, /^(?:d|days?)$/],
  [HOUR, /^(?:h|hrs?|hours?)$/],
  [MINUTE, /^(?:m|mins?|minutes?)$/],
  [SECOND, /^(?:s|secs?|seconds?)$/],
  [1, /^(?:ms|msecs?|milliseconds?)$/],
];
const PART = /(\d{1,9}(?:\.\d{1,6})?)\s*([a-z]+)\s*/y;
const FINER = /^[\d.]+\s*(?:ms|us|µs|ns)$/;

/** `1h30m`, `60s`, `0s`: the shortest way to write a duration of whole seconds. */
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
export const parseDuration = (text: string, shortest: Ms, longest: Ms = LONGEST_DURATION): Result<Ms, string> => {
  const duration = lengthOf(text.toLowerCase());
  if (duration === null || duration % SECOND !== 0) return problem(explain(text, shortest));
  if (duration < shortest)
    return problem(`${quote(text)} is too short. The minimum is \`${formatDuration(shortest)}\``);
  if (duration > longest) return problem(`${quote(text)} is too long. The maximum is \`${formatDuration(longest)}\``);
  return ok(duration);
};

/** null: not a duration, or units out of order, as in the likely typo `30s1h`. */
const lengthOf = (text: string): Ms | null => {
  let [total, at, last] = [0, 0, -1];
  while (at < text.length) {
    PART.lastIndex = at;
    const [whole = '', count = '', word = ''] = PART.exec(text) ?? [];
    const unit = UNITS.findIndex(([, words]) => words.test(word));
    if (unit <= last) return null;
    total += Number(count) * (UNITS[unit]?.[0] ?? 0);
    at += whole.length;
    last = unit;
  }
  return last < 0 ? null : Math.round(total);
};

/** Of other tools some count in seconds and some in minutes; whoever means an hour or more writes hours. */
export const withoutUnit = (number: string): string => {
  const minutes = Number(number) < 60 ? ` or \`${number.slice(0, 6)}m\`` : '';
  return `${quote(number)} has no unit. Did you mean \`${number.slice(0, 6)}s\`${minutes}?`;
};

const explain = (text: string, shortest: Ms): string => {
  if (/^\d+$/.test(text) && Number(text) * SECOND < shortest)
    return `${quote(text)} has no unit. The minimum is \`${formatDuration(shortest)}\``;
  if (/^\d+$/.test(text)) return withoutUnit(text);
  if (FINER.test(text))
    return `${quote(text)} must be in whole seconds. The minimum is \`${formatDuration(shortest)}\``;
  if (/\d\s*[a-z]+\s*,/i.test(text))
    return `Expected one duration, got ${quote(text)}. Use \`steps\` to give each weight its own interval`;
  return `Invalid duration ${quote(text)}. Use a value such as \`60s\`, \`5m\` or \`1h30m\``;
};
