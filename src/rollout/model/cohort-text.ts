import { z } from 'zod';
import type { Infer } from './schema.ts';

/** Both are written into matches, patterns and annotations of every router: nothing in them may have a meaning there. */
export const COHORT_NAME: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;
export const COHORT_VALUE: RegExp = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

export const cohortSchema = z.object({
  kind: z.enum(['header', 'cookie']),
  name: z.string().regex(COHORT_NAME),
  value: z.string().regex(COHORT_VALUE),
});
/** Requests with this header or cookie get the new version, whatever the weight. */
export type Cohort = Infer<typeof cohortSchema>;

/** Hosts and paths that can be pasted into a shell unquoted. */
export const PLAIN_ADDRESS: RegExp = /^[A-Za-z0-9][A-Za-z0-9.-]{0,252}(\/[\w./-]{0,500})?$/;

/** `the header x-canary: always`, `the cookie canary=always`. */
export const cohortText = ({ kind, name, value }: Cohort): string =>
  kind === 'header' ? `header ${name}: ${value}` : `cookie ${name}=${value}`;

/**
 * Of a `Cookie` header (RFC 6265, 4.2.1) that has the cookie, the whole text: some proxies search for a pattern, and others
 * hold it against everything.
 */
export const cookiePattern = ({ name, value }: Cohort): string => `^(.*; *)?${name}=${value}(;.*)?$`;

/** What curl needs to be one of them. */
export const curlOption = ({ kind, name, value }: Cohort): string =>
  kind === 'header' ? `-H '${name}: ${value}'` : `-b '${name}=${value}'`;
