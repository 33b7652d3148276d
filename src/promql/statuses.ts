// Which statuses are failures, and which of them a label matcher selects. A matcher is classified by running it on statuses.
import type { Matcher } from './matcher.ts';

const isCode = (value: string): boolean => /^[1-5]\d\d$/.test(value);
const isClass = (value: string): boolean => /^[1-5]xx$/i.test(value);

export const isStatus = (value: string): boolean => isCode(value) || isClass(value);
export const isStatusLabel = (label: string): boolean => /code|status/i.test(label);

/** 5 for `503` and for `5xx`; null: it is no HTTP status. */
export const statusClass = (value: string): number | null => (isStatus(value) ? Number(value[0]) : null);

/** The HTTP statuses that are failures, as a pattern. It also takes the class that some libraries write instead: `5xx`. */
export const HTTP_ERRORS = '5..';

export const isServerError = (label: string, value: string): boolean =>
  isStatusLabel(label) && statusClass(value) === 5;

/** Every HTTP status there can be, and the classes that some libraries write instead of them. */
const CODES: readonly string[] = Array.from({ length: 500 }, (_, index) => String(index + 100));
const CLASSES: readonly string[] = ['1xx', '2xx', '3xx', '4xx', '5xx'];

/** As Go writes them; https://github.com/grpc/grpc/blob/master/doc/statuscodes.md */
const GRPC =
  'OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss Unauthenticated'.split(
    ' ',
  );

const GRPC_NUMBERS = GRPC.map((_, number) => String(number));

/** As Java, Python and the specification write them. */
const GRPC_CAPITALS = GRPC.map((word) =>
  word
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .toUpperCase()
    .replace('CANCELED', 'CANCELLED'),
);

/**
 * The gRPC codes that are the server's fault, as OpenTelemetry counts them (semantic conventions for gRPC, span status):
 * unknown, deadline exceeded, unimplemented, internal, unavailable, data loss.
 */
const GRPC_FAULTS = [2, 4, 12, 13, 14, 15];
const faultsOf = (spelling: readonly string[]): string => GRPC_FAULTS.map((code) => spelling[code]).join('|');
/** The same as patterns: `2|4|…`, `Unknown|DeadlineExceeded|…` and `UNKNOWN|DEADLINE_EXCEEDED|…`. */
export const GRPC_ERRORS = {
  numbers: faultsOf(GRPC_NUMBERS),
  words: faultsOf(GRPC),
  capitals: faultsOf(GRPC_CAPITALS),
};

/** Labels whose values a histogram or a summary has from its beginning. */
export const FIXED: readonly string[] = ['le', 'quantile'];

/** Whether a matcher selects gRPC errors by their numbers, and not OK, which is 0. */
const selectsGrpcErrors = ({ label, matches }: Matcher): boolean =>
  /rpc/i.test(label) && isStatusLabel(label) && !matches('0') && !matches('OK') && GRPC_NUMBERS.slice(1).some(matches);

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

/** Each spelling of a success, with its examples. */
export const SUCCESS_SPELLINGS: readonly (readonly string[])[] = [
  ['200', '201', '204'],
  ['2xx'],
  ['2XX'],
  ['OK'],
  ['ok'],
  ['success'],
  ['SUCCESS'],
];
const SUCCESSES = ['0', ...SUCCESS_SPELLINGS.flatMap((examples) => examples.slice(0, 1))];
const FAILURES = [
  '400',
  '404',
  '429',
  ...SPELLINGS.map(([, error]) => error),
  'error',
  'ERROR',
  'failure',
  'SERVER_ERROR',
  'Internal',
];

/** Whether it selects only errors of any kind, in any label. `!=` or `!~` also takes the spellings that the label never has. */
export const selectsErrors = (matcher: Matcher): boolean => {
  const { label, operator, matches } = matcher;
  if (selectsGrpcErrors(matcher)) return true;
  const taken = SUCCESSES.filter(matches).length;
  const isWithoutSuccess = operator.startsWith('!') ? taken < SUCCESSES.length : taken === 0;
  return !FIXED.includes(label) && isWithoutSuccess && FAILURES.some(matches);
};

/** Whether it selects HTTP server errors, and neither successes nor series without the label. */
export const selectsServerErrors = ({ label, matches }: Matcher): boolean =>
  !FIXED.includes(label) && !['', '200', '2xx'].some(matches) && ['500', '503'].some(matches);

/** Whether it is meant to leave server errors out. A label for errors is exempt: it comes with the first one. */
export const excludesFailures = (matcher: Matcher): boolean => {
  const { label, operator, matches } = matcher;
  if (!operator.startsWith('!') || /error/i.test(label)) return false;
  return patternInstead(matcher) !== null || (['', '200'].every(matches) && !['500', '5xx', '5XX'].every(matches));
};

/**
 * Whether only failures have the label: `error.type` of OpenTelemetry, which .NET writes too
 * (https://opentelemetry.io/docs/specs/semconv/http/http-metrics/), and each that is asked for with any value at all. If
 * what went well had one, that would count as failed.
 */
export const comesWithFailure = ({ label, matches }: Matcher): boolean =>
  /^error[._]type$/.test(label) || ['200', 'ok', 'success'].every(matches);

/** `code=~"5.."` for `code="5.."`; null: the matcher does not compare with a pattern of status codes as literal text. */
export const patternInstead = ({ label, operator, value }: Matcher): string | null => {
  if ((operator !== '=' && operator !== '!=') || !PATTERN_OF_CODES.test(value)) return null;
  return `${label}${operator === '=' ? '=~' : '!~'}${JSON.stringify(value)}`;
};

const ONE_PATTERN = String.raw`(?:[1-5]|\[[1-5-]+\])(?:\.\.|\d\.|\.[*+]|(?:\\d){2}|(?:\[0-9\]){2})`;
/** `5..`, `5.*`, `[45]..`, `5\d\d`, `4..|5..`; not `1.2.3`. */
const PATTERN_OF_CODES = new RegExp(`^${ONE_PATTERN}(?:\\|${ONE_PATTERN})*$`);

/** Whether a matcher that selects nothing yet can match later, given the label's current values. */
export type Prospect =
  /** The label holds words of a list that is known, and the matcher takes some of them. */
  | { readonly kind: 'will' }
  /** Whatever happens, it takes none. `instead`: a matcher that would. */
  | { readonly kind: 'never'; readonly instead: string | null }
  | { readonly kind: 'open' };

/** Other lists whose further words come with the first failure. */
const WORD_LISTS: readonly (readonly string[])[] = [
  GRPC,
  GRPC_CAPITALS,
  // Micrometer's `outcome`: io.micrometer.core.instrument.binder.http.Outcome
  ['INFORMATIONAL', 'SUCCESS', 'REDIRECTION', 'CLIENT_ERROR', 'SERVER_ERROR', 'UNKNOWN'],
  // `classification` of Linkerd, and of many others.
  ['success', 'failure'],
  ['true', 'false'],
];

const LISTS = [...WORD_LISTS, GRPC_NUMBERS];

/** `OK` is in both, and `Internal` beside it says that `INTERNAL` will never come. */
const isOfOther = (list: readonly string[], values: readonly string[]): boolean => {
  const other = list === GRPC ? GRPC_CAPITALS : list === GRPC_CAPITALS ? GRPC : [];
  return values.some((value) => other.includes(value) && !list.includes(value));
};

/** Other names for a failure. A matcher that accepts one of them is not only about HTTP statuses. */
const WORDS: readonly string[] = ['error', 'ERROR', 'Error', 'err', 'failure', 'failed', 'fail', 'timeout', 'other'];

/** `values`: all that the label has so far, none of which the matcher takes. */
export const prospectOf = (matcher: Matcher, values: readonly string[]): Prospect => {
  const { label, matches } = matcher;
  if (values.length === 0) return { kind: 'open' };
  if (FIXED.includes(label)) return { kind: 'never', instead: null };
  const classes = values.some((value) => /X/.test(value)) ? CLASSES.map((one) => one.toUpperCase()) : CLASSES;
  const lists = [
    ...(values.some(isCode) ? [CODES] : []),
    ...(values.some(isClass) ? [classes] : []),
    ...LISTS.filter((list) => values.some((value) => list.includes(value)) && !isOfOther(list, values)),
  ];
  if (lists.some((list) => list.some(matches))) return { kind: 'will' };
  const pattern = values.every(isStatus) ? patternInstead(matcher) : null;
  if (pattern !== null) return { kind: 'never', instead: pattern };
  if (isWord(matcher)) return { kind: 'open' };
  if (values.every(isCode)) return { kind: 'never', instead: asCodes(matcher) };
  if (values.every(isClass)) return { kind: 'never', instead: asClasses(matcher, classes) };
  const isForStatuses = [...CODES, ...CLASSES].some(matches) && !WORDS.some(matches);
  // Beside words of its own, or a 0 for what went well, an app may well write the status of a failure.
  const isOfLists = values.every((value) => WORD_LISTS.some((list) => list.includes(value)));
  return isForStatuses && isOfLists ? { kind: 'never', instead: null } : { kind: 'open' };
};

/** Without a response there is no status, and apps write a reason such as `timeout` instead. `5xx` is not a word. */
const isWord = ({ value }: Matcher): boolean => /[a-wyz]{2}/i.test(value);

/** `5xx` is what people say; in a label of codes it is `5..`. */
const asCodes = ({ label, value }: Matcher): string | null => {
  const digits = [...new Set([...value.matchAll(/([1-5])xx/gi)].map(([, digit]) => digit))];
  return digits.length === 0 ? null : `${label}=~"${digits.map((digit) => `${digit}..`).join('|')}"`;
};

const asClasses = ({ label, matches }: Matcher, classes: readonly string[]): string | null => {
  const asked = classes.filter((one) => CODES.some((code) => code[0] === one[0] && matches(code)));
  return asked.length === 0 ? null : `${label}=~"${asked.join('|')}"`;
};

export const isHttpStatus = (text: string): boolean => /^(?:0|[1-5](?:\d\d|xx))$/.test(text);

/** Traefik and nginx count 499, and Istio 0, when the client gave up before a response came. */
export const isUnanswered = (status: string): boolean => status === '499' || status === '0';

/** Redirects and 4xx. A 304 is a success with a cached body. */
export const isClientError = (status: string): boolean =>
  /^[34](?:\d\d|xx)$/.test(status) && status !== '304' && !isUnanswered(status);
