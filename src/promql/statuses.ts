import type { Matcher } from './matcher.ts';

const isStatusLabel = (label: string): boolean => /code|status/i.test(label);

/** In gRPC 0 is OK, and 1 to 16 are errors: https://github.com/grpc/grpc/blob/master/doc/statuscodes.md */
const GRPC_ERRORS: readonly string[] = Array.from({ length: 16 }, (_, index) => String(index + 1));

/** Whether a matcher selects gRPC errors by their numbers, and not OK. */
export const selectsGrpcErrors = ({ label, matches }: Matcher): boolean =>
  /rpc/i.test(label) && isStatusLabel(label) && !matches('0') && !matches('OK') && GRPC_ERRORS.some(matches);

/** How a success and a server error are spelled, by convention. A single digit could be an HTTP class or a gRPC code. */
const SPELLINGS: readonly (readonly [success: string, error: string])[] = [
  ['200', '500'],
  ['200', '503'],
  ['2xx', '5xx'],
  ['2XX', '5XX'],
];

export type Outcome = 'successes' | 'failures';

/** Which responses a matcher selects, by running it on status codes. null: both, neither, or it is not about a status. */
export const outcomeOf = (matcher: Matcher): Outcome | null => {
  const { label, matches } = matcher;
  if (selectsGrpcErrors(matcher)) return 'failures';
  const telling = SPELLINGS.filter(([success, error]) => matches(success) !== matches(error));
  if (!isStatusLabel(label) || telling.length === 0) return null;
  if (telling.every(([success]) => matches(success))) return 'successes';
  return telling.some(([success]) => matches(success)) ? null : 'failures';
};

/** `500` or `5xx`. */
export const isServerError = (label: string, value: string): boolean =>
  isStatusLabel(label) && /^5(?:\d\d|xx)$/i.test(value);

/** `code=~"5.."` for `code="5.."`; null: the matcher does not compare with a pattern of status codes as literal text. */
export const patternInstead = ({ label, operator, value }: Matcher): string | null => {
  if ((operator !== '=' && operator !== '!=') || !PATTERN_OF_CODES.test(value)) return null;
  return `${label}${operator === '=' ? '=~' : '!~'}${JSON.stringify(value)}`;
};

const ONE_PATTERN = String.raw`(?:[1-5]|\[[1-5-]+\])(?:\.\.|\d\.|\.[*+]|(?:\\d){2}|(?:\[0-9\]){2})`;
/** `5..`, `5.*`, `[45]..`, `5\d\d`, `4..|5..`; not `1.2.3`. */
const PATTERN_OF_CODES = new RegExp(`^${ONE_PATTERN}(?:\\|${ONE_PATTERN})*$`);
