import { parseDuration } from '../../base/util/duration.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { quoteUserValue } from './words.ts';

export const MS_PER_SECOND = 1_000;
export const MS_PER_MINUTE = 60 * MS_PER_SECOND;
export const MS_PER_HOUR = 60 * MS_PER_MINUTE;

/**
 * The maximum for duration inputs equals GitHub's job time limit on self-hosted runners. It is also far below the
 * longest timer that Node supports.
 */
export const MAX_DURATION_MS: Ms = 120 * MS_PER_HOUR;

/** Units that are out of order, as in `30s1h`, are probably a typo. */
const UNITS_IN_ORDER = /^(?:[\d.]+d)?(?:[\d.]+h)?(?:[\d.]+m)?(?:[\d.]+s)?(?:[\d.]+ms)?$/;
const SUB_SECOND_DURATION = /^[\d.]+\s*(?:ms|us|µs|ns)$/;

/** Formats a duration of whole seconds in input syntax, such as `1h30m`, `45s` or `0s`. */
export const formatDurationInput = (duration: Ms): string => {
  const parts = [
    [Math.floor(duration / MS_PER_HOUR), 'h'],
    [Math.floor((duration % MS_PER_HOUR) / MS_PER_MINUTE), 'm'],
    [Math.floor((duration % MS_PER_MINUTE) / MS_PER_SECOND), 's'],
  ] as const;
  const text = parts
    .filter(([count]) => count !== 0)
    .map(([count, unit]) => `${count}${unit}`)
    .join('');
  return text === '' ? '0s' : text;
};

/**
 * Parses a duration such as `60s`, `1h30m` or `0.5h` to milliseconds. A bare number is rejected, because a wrong
 * guess at its unit changes how long a bad version gets traffic.
 */
export const parseDurationInput = (text: string, minMs: Ms, maxMs: Ms = MAX_DURATION_MS): Result<Ms, string> => {
  const duration = UNITS_IN_ORDER.test(text) ? parseDuration(text) : null;
  if (duration === null || duration % MS_PER_SECOND !== 0) return problem(describeInvalidDuration(text, minMs));
  if (duration < minMs)
    return problem(`${quoteUserValue(text)} is too short. The minimum is \`${formatDurationInput(minMs)}\``);
  if (duration > maxMs)
    return problem(`${quoteUserValue(text)} is too long. The maximum is \`${formatDurationInput(maxMs)}\``);
  return ok(duration);
};

/**
 * Parses a duration from the table of inputs. Throws if it is invalid, because that is a bug and not a user's error.
 */
export const parseDurationConstant = (text: string): Ms => {
  const duration = parseDuration(text);
  if (duration === null) throw new Error(`Invalid duration in the table of inputs: ${text}`);
  return duration;
};

/**
 * Builds the error for a duration without a unit. Other tools use seconds or minutes, so both are suggested. Minutes
 * are only suggested below 60, because a user would write longer times in hours.
 */
export const describeMissingDurationUnit = (number: string): string => {
  const minutes = Number(number) < 60 ? ` or \`${number.slice(0, 6)}m\`` : '';
  return `${quoteUserValue(number)} has no unit. Did you mean \`${number.slice(0, 6)}s\`${minutes}?`;
};

const describeInvalidDuration = (text: string, minMs: Ms): string => {
  if (/^\d+$/.test(text) && Number(text) * MS_PER_SECOND < minMs)
    return `${quoteUserValue(text)} has no unit. The minimum is \`${formatDurationInput(minMs)}\``;
  if (/^\d+$/.test(text)) return describeMissingDurationUnit(text);
  if (SUB_SECOND_DURATION.test(text))
    return `${quoteUserValue(text)} must be in whole seconds. The minimum is \`${formatDurationInput(minMs)}\``;
  if (/\d\s*[a-z]+\s*,/i.test(text))
    return `Expected one duration, got ${quoteUserValue(text)}. Use \`steps\` to give each weight its own interval`;
  return `Invalid duration ${quoteUserValue(text)}. Use a value such as \`60s\`, \`5m\` or \`1h30m\``;
};
