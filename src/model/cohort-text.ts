import { z } from 'zod';
import type { Infer } from './schema.ts';

/**
 * A cohort is a header or cookie that routes a request to the canary. Its name and value are written into each router's
 * matches, regular expressions and annotations, so they may not contain characters that have a special meaning there.
 */
export const COHORT_NAME_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;
export const COHORT_VALUE_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

export const cohortSchema = z.object({
  kind: z.enum(['header', 'cookie']),
  name: z.string().regex(COHORT_NAME_PATTERN),
  value: z.string().regex(COHORT_VALUE_PATTERN),
});
/** A header or cookie that routes a request to the new version, regardless of the canary weight. */
export type Cohort = Infer<typeof cohortSchema>;

/** Matches a host with an optional path that can be pasted into a shell without quotes. */
export const SHELL_SAFE_ADDRESS_PATTERN: RegExp = /^[A-Za-z0-9][A-Za-z0-9.-]{0,252}(\/[\w./-]{0,500})?$/;

/** Describes a cohort for messages, as in `header x-canary: always` or `cookie canary=always`. */
export const describeCohort = ({ kind, name, value }: Cohort): string =>
  kind === 'header' ? `header ${name}: ${value}` : `cookie ${name}=${value}`;

/**
 * Builds a regular expression for a `Cookie` header (RFC 6265, 4.2.1) that contains the cohort's cookie. It covers the
 * whole header, because some proxies search for a pattern and others require a full match.
 */
export const buildCohortCookiePattern = ({ name, value }: Cohort): string => `^(.*; *)?${name}=${value}(;.*)?$`;

/** Returns the curl option that sends the cohort's header or cookie. */
export const formatCohortCurlOption = ({ kind, name, value }: Cohort): string =>
  kind === 'header' ? `-H '${name}: ${value}'` : `-b '${name}=${value}'`;
