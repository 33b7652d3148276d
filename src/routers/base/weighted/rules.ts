import { MARK_PREFIX } from '../../../kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectCache, type ObjectRef, objectIn, refText } from '../../../kube/objects/objects.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../util/units.ts';
import type { Backend, Dialect, Limits, Role, Route, Rule, Sides } from './dialect.ts';

export interface Unreadable {
  readonly rule: 'route-missing' | 'route-unreadable';
  readonly text: string;
}

/** Reads a route from the cache and parses its rules with the adapter. Every error message names the object. */
export const readRoute = (
  cache: ObjectCache,
  ref: ObjectRef,
  adapter: Dialect | null,
  serviceNames: Sides,
): Result<Route, Unreadable> => {
  const object = objectIn(cache, ref);
  if (object === null || adapter === null)
    return problem({ rule: 'route-missing', text: `${refText(ref)} does not exist` });
  const rules = adapter.rules(object, serviceNames);
  return rules.ok
    ? ok({ ref, object, rules: rules.value })
    : problem({ rule: 'route-unreadable', text: `${refText(ref)}: ${rules.problem}` });
};

const isUserAnnotation = ([key]: readonly [string, string]): boolean =>
  !key.startsWith(MARK_PREFIX) && key !== 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Returns true if the canary Service's name appears anywhere in the spec or annotations. A controller may keep serving
 * the last valid version of a broken route.
 */
export const namesCanary = ({ spec, metadata }: KubeObject, { canaryService }: Sides): boolean =>
  canaryService !== null &&
  JSON.stringify([spec, Object.entries(metadata.annotations ?? {}).filter(isUserAnnotation)]).includes(canaryService);

export const ofRole = (rule: Rule, role: Role): readonly Backend[] =>
  rule.backends.filter((backend) => backend.role === role);

export const hasStable = (rule: Rule): boolean => ofRole(rule, 'stable').length > 0;

/** A rule's stable backends, each paired with its canary copy. */
export interface Pairing {
  readonly pairs: readonly { readonly stable: Backend; readonly canary: Backend | null }[];
  /** The canary backends that have no matching stable backend. */
  readonly strays: readonly Backend[];
}

export const pairingOf = (rule: Rule): Pairing => {
  let strays = ofRole(rule, 'canary');
  const pairs = ofRole(rule, 'stable').map((stable) => {
    const canary = strays.find(({ pair }) => pair === stable.pair) ?? null;
    strays = strays.filter((entry) => entry !== canary);
    return { stable, canary };
  });
  return { pairs, strays };
};

/** No supported API accepts weights with more than two decimal places. */
const WEIGHT_ROUNDING_FACTOR = 100;

/**
 * Rounds a computed weight to two decimal places, so that 99.97 + 0.02 gives exactly 99.99 despite floating-point
 * error.
 */
export const exact = (weight: number): number => Math.round(weight * WEIGHT_ROUNDING_FACTOR) / WEIGHT_ROUNDING_FACTOR;

export const totalOf = (backends: readonly { readonly weight: number }[]): number =>
  exact(backends.reduce((sum, { weight }) => sum + weight, 0));

/** Returns the number of increments in a weight of 1, such as 100 if weights have two decimal places. */
export const stepsOf = ({ sum }: Limits): number => 10 ** (sum?.decimals ?? 0);

/** Returns the number of equal parts into which the route's weights can divide traffic. */
export const partsOf = (limits: Limits): number =>
  limits.sum === undefined ? limits.relative.parts : limits.sum.total * stepsOf(limits);

/**
 * Parses a backend's weight. Returns null if it is not a non-negative number, or has more decimal places than the API
 * accepts.
 */
export const weightIn = (value: unknown, decimals: 0 | 1 | 2 = 0): number | null => {
  if (typeof value !== 'number' || !Number.isFinite(value) || value < 0) return null;
  const steps = Math.round(value * 10 ** decimals);
  return Number.isSafeInteger(steps) && steps / 10 ** decimals === value ? value : null;
};

/** Returns true if the route's weights can express this canary share exactly. */
export const isExpressible = (canary: BasisPoints, limits: Limits): boolean =>
  Number.isInteger(canary) && canary >= 0 && canary <= 10_000 && canary % (10_000 / partsOf(limits)) === 0;
