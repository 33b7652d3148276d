/**
 * A number of milliseconds: either a duration, or a timestamp since the Unix epoch. The variable's name shows which.
 */
export type Ms = number;

/**
 * A traffic share in hundredths of a percent, from 0 to 10,000. Weights have at most one decimal, and integers avoid
 * rounding errors.
 */
export type BasisPoints = number;

export const ALL_TRAFFIC: BasisPoints = 10_000;

/** Identifies one of the two versions in a rollout. */
export type VersionRole = 'stable' | 'canary';

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/**
 * The result of an operation that is expected to fail sometimes. The failure is returned as a value instead of being
 * thrown.
 */
export type Result<Value, Problem> =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly problem: Problem };

export const ok = <Value>(value: Value): { ok: true; value: Value } => ({ ok: true, value });
export const problem = <Problem>(reason: Problem): { ok: false; problem: Problem } => ({ ok: false, problem: reason });

/** Call this in the `default` of an exhaustive switch, so that the compiler reports any missing case. */
export const assertNever = (value: never): never => {
  throw new Error(`unreachable: ${JSON.stringify(value)}`);
};

export const getOtherVersion = (version: VersionRole): VersionRole => (version === 'stable' ? 'canary' : 'stable');
