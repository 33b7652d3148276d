import { z } from 'zod';
import {
  buildHeaderPatternRegex,
  type HeaderPattern,
  headerPatternSchema,
  isSafeExampleHeaderValue,
} from './header-pattern.ts';
import { type Infer, textSchema } from './schema.ts';

/**
 * Matches a valid name for the header or cookie that routes a request to the canary. Its name and value are written
 * into route matches, regular expressions and annotations, so special characters are not allowed.
 */
export const ROUTING_NAME_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;
export const ROUTING_VALUE_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

export const headerRoutingSchema = z
  .object({
    kind: z.enum(['header', 'cookie']),
    name: z.string().regex(ROUTING_NAME_PATTERN),
    /** The exact value. With `pattern`, this is one matching value, which curl hints, workflows and `load` send. */
    value: textSchema,
    /** The prefix or regex that selects a header's values. Unset for an exact match. */
    pattern: headerPatternSchema.exactOptional(),
  })
  .refine(
    ({ kind, value, pattern }) =>
      pattern === undefined ? ROUTING_VALUE_PATTERN.test(value) : kind === 'header' && isSafeExampleHeaderValue(value),
    { path: ['value'] },
  );
/** A header or cookie that routes a request to the new version, regardless of the canary weight. */
export type HeaderRouting = Infer<typeof headerRoutingSchema>;

/** Matches a host with an optional path that can be pasted into a shell without quotes. */
export const SHELL_SAFE_ADDRESS_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9.-]{0,252}(\/[\w./-]{0,500})?$/;

/** Returns the words between a header's name and its pattern in a message. */
export const describeHeaderPatternType = ({ type }: HeaderPattern): string =>
  type === 'prefix' ? 'starting with' : 'matching';

/**
 * Describes the header or cookie that routes to the canary, as in `header x-canary: always` or `cookie canary=always`.
 */
export const describeHeaderRouting = ({ kind, name, value, pattern }: HeaderRouting): string => {
  if (pattern !== undefined) return `header ${name} ${describeHeaderPatternType(pattern)} \`${pattern.text}\``;
  return kind === 'header' ? `header ${name}: ${value}` : `cookie ${name}=${value}`;
};

/**
 * Builds a regular expression for a `Cookie` header (RFC 6265, 4.2.1) that contains the cookie which routes to the
 * canary. It covers the whole header, because some proxies search for a pattern and others require a full match.
 */
export const buildCookieHeaderRegex = ({ name, value }: HeaderRouting): string => `^(.*; *)?${name}=${value}(;.*)?$`;

interface HeaderCondition {
  readonly name: string;
  readonly value: string;
  /** True if `value` is a regex, which is then anchored at both ends and has neither quotes nor backticks. */
  readonly isRegex: boolean;
}

/** Expresses a header value, header pattern or cookie as a condition on one header. */
export const toHeaderCondition = (headerRouting: HeaderRouting): HeaderCondition => {
  const { kind, name, value, pattern } = headerRouting;
  if (kind === 'cookie') return { name: 'Cookie', value: buildCookieHeaderRegex(headerRouting), isRegex: true };
  if (pattern !== undefined) return { name, value: buildHeaderPatternRegex(pattern), isRegex: true };
  return { name, value, isRegex: false };
};

/** Returns the curl option that sends the header or cookie which routes a request to the canary. */
export const formatCurlOption = ({ kind, name, value }: HeaderRouting): string =>
  kind === 'header' ? `-H '${name}: ${value}'` : `-b '${name}=${value}'`;
