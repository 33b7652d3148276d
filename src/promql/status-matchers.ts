import type { Matcher } from './scrape-selector.ts';
import { patternInstead } from './statuses.ts';

/** What a matcher that nothing satisfies yet has to expect of a label with these values. */
export type Prospect =
  /** The label holds words of a list that is known, and the matcher takes some of them. */
  | { readonly kind: 'will' }
  /** Whatever happens, it takes none. `instead`: a matcher that would. */
  | { readonly kind: 'never'; readonly instead: string | null }
  | { readonly kind: 'open' };

const isCode = (value: string): boolean => /^[1-5]\d\d$/.test(value);
const isClass = (value: string): boolean => /^[1-5]xx$/i.test(value);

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

/** What else a failure may be called: a matcher that takes one of these does not ask for an HTTP status alone. */
const WORDS: readonly string[] = ['error', 'ERROR', 'Error', 'err', 'failure', 'failed', 'fail', 'timeout', 'other'];
/** Labels whose values a histogram or a summary has from its beginning. */
export const FIXED: readonly string[] = ['le', 'quantile'];

export const isStatus = (value: string): boolean => isCode(value) || isClass(value);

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

/** Where there was no answer there is no status, and apps write why instead: `timeout`. The letters of `5xx` are no word. */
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
