import type { BasisPoints } from '../../../util/units.ts';
import type { Limits } from './dialect.ts';

/** No API that is worked with takes more digits after the point than two. */
const FINEST = 100;

/** A weight that was computed, without what binary fractions add: 99.97 + 0.02 is 99.99, and not 99.99 and a bit. */
export const exact = (weight: number): number => Math.round(weight * FINEST) / FINEST;

export const totalOf = (backends: readonly { readonly weight: number }[]): number =>
  exact(backends.reduce((sum, { weight }) => sum + weight, 0));

/** How many steps of what a weight can differ by are in 1: 100 for two decimals. */
export const stepsOf = ({ sum }: Limits): number => 10 ** (sum?.decimals ?? 0);

/** Into how many parts all traffic can be divided. */
export const partsOf = (limits: Limits): number =>
  limits.sum === undefined ? limits.relative.parts : limits.sum.total * stepsOf(limits);

/** A weight as it was read; null: it is none, or a finer one than the API takes. */
export const weightIn = (value: unknown, decimals: 0 | 1 | 2 = 0): number | null => {
  if (typeof value !== 'number' || !Number.isFinite(value) || value < 0) return null;
  const steps = Math.round(value * 10 ** decimals);
  return Number.isSafeInteger(steps) && steps / 10 ** decimals === value ? value : null;
};

/** A share of stable's part that the parts can express. */
export const isExpressible = (canary: BasisPoints, limits: Limits): boolean =>
  Number.isInteger(canary) && canary >= 0 && canary <= 10_000 && canary % (10_000 / partsOf(limits)) === 0;
