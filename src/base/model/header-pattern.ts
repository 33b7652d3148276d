// The prefix or regular expression by which `preview` and `match` select a header's values.
import { RE2JS } from 're2js';
import { z } from 'zod';
import { listRegexExamples } from '../util/regex/examples.ts';
import { formatFullMatchRegex, type RepetitionFormatter } from '../util/regex/format.ts';
import { escapePortableRegexText, type PortableRegex, parsePortableRegex } from '../util/regex/parse.ts';
import { ok, problem, type Result } from '../util/units.ts';

export const HEADER_PATTERN_TYPES = ['prefix', 'regex'] as const;
export type HeaderPatternType = (typeof HEADER_PATTERN_TYPES)[number];

export interface HeaderPattern {
  readonly type: HeaderPatternType;
  /** The prefix or regex as the user wrote it. A regex must match the header's whole value. */
  readonly text: string;
}

/** A prefix and its wildcard must fit into the 128 characters of an ALB condition. */
const MAX_PREFIX_LENGTH = 100;
const MAX_REGEX_LENGTH = 256;
/** This limit on RE2 instructions keeps nested counts, such as `(a{30}){30}`, from growing into huge programs. */
const MAX_PROGRAM_SIZE = 500;

/** These printable ASCII characters are literal between a shell's single or double quotes. */
const EXAMPLE_ALPHABET = 'abcdefghijklmnopqrstuvwxyz0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ-_.,:;/=+@#%&*?^~|()[]{}<>! ';

/** True if a value can be sent in a header, and pasted into a quoted argument of curl. */
export const isSafeExampleHeaderValue = (value: string): boolean =>
  value !== '' && value === value.trim() && [...value].every((character) => EXAMPLE_ALPHABET.includes(character));

const validatePrefix = (text: string): Result<string, string> => {
  if (text.length > MAX_PREFIX_LENGTH) return problem(`is longer than ${MAX_PREFIX_LENGTH} characters. Shorten it`);
  if (/[*?]/.test(text)) return problem('cannot have the wildcards `*` and `?`. Remove them, or use `regex`');
  if (isSafeExampleHeaderValue(text)) return ok(text);
  return problem('may only contain printable ASCII without quotes, `$` or `\\`. Use `regex`, with `.+` in their place');
};

const findRegexExample = (text: string): Result<string, string> => {
  if (text.length > MAX_REGEX_LENGTH) return problem(`is longer than ${MAX_REGEX_LENGTH} characters. Shorten it`);
  const regex = parsePortableRegex(text);
  if (!regex.ok) return regex;
  const compiled = RE2JS.compile(text);
  if (compiled.programSize() > MAX_PROGRAM_SIZE) return problem('is too large. Use `+` instead of high counts');
  // An NGINX `map` reads a missing header as an empty one, so such a regex would select every user.
  if (compiled.matches(''))
    return problem('matches an empty value, so it could select requests without the header. Use `.+` for any value');
  const example = listRegexExamples(regex.value, EXAMPLE_ALPHABET).find(isSafeExampleHeaderValue);
  if (example !== undefined) return ok(example);
  return problem(
    'matches no value that a test request could send. Check its anchors, and use `.` in place of a literal quote, `$` or `\\`',
  );
};

/** Validates a pattern, and returns a header value that it matches. Fails with a clause about it, and advice. */
export const findHeaderPatternExample = ({ type, text }: HeaderPattern): Result<string, string> => {
  if (/^(["'`]).*\1$/.test(text)) return problem('is in quotes. Remove them, or put them around the whole input');
  return type === 'prefix' ? validatePrefix(text) : findRegexExample(text);
};

/** A saved pattern is validated like an input, because it is written into routes. */
export const headerPatternSchema = z
  .object({ type: z.enum(HEADER_PATTERN_TYPES), text: z.string() })
  .refine((pattern) => findHeaderPatternExample(pattern).ok);

/** Converts a validated pattern of either type to a regex. */
export const parseHeaderPattern = ({ type, text }: HeaderPattern): PortableRegex => {
  const regex = parsePortableRegex(type === 'prefix' ? `${escapePortableRegexText(text)}.*` : text);
  if (!regex.ok) throw new Error(`The header pattern ${regex.problem}`);
  return regex.value;
};

/** Builds the regex for a route. It is anchored at both ends, and has neither quotes nor backticks. */
export const buildHeaderPatternRegex = (pattern: HeaderPattern, formatRepetition?: RepetitionFormatter): string =>
  formatFullMatchRegex(parseHeaderPattern(pattern), formatRepetition);
