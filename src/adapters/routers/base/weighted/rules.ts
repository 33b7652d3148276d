import { ANNOTATION_PREFIX } from '../../../../base/kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../../base/util/units.ts';
import type {
  Backend,
  BackendRole,
  RouteAdapter,
  RouteRule,
  ServiceNames,
  WeightedRoute,
  WeightLimits,
} from './adapter.ts';

export interface RouteReadError {
  readonly findingRule: 'route-missing' | 'route-unreadable';
  readonly message: string;
}

/** Reads a route from the cache and parses its rules with the adapter. Every error message names the object. */
export const readWeightedRoute = (
  cache: ObjectCache,
  ref: ObjectRef,
  adapter: RouteAdapter | null,
  serviceNames: ServiceNames,
): Result<WeightedRoute, RouteReadError> => {
  const object = cache.get(ref);
  if (object === null || adapter === null)
    return problem({ findingRule: 'route-missing', message: `${formatObjectRef(ref)} does not exist` });
  const rules = adapter.parseRules(object, serviceNames);
  return rules.ok
    ? ok({ ref, object, rules: rules.value })
    : problem({ findingRule: 'route-unreadable', message: `${formatObjectRef(ref)}: ${rules.problem}` });
};

const isUserAnnotation = ([key]: readonly [string, string]): boolean =>
  !key.startsWith(ANNOTATION_PREFIX) && key !== 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Returns true if the canary Service's name appears in a route's spec or user annotations. Even a route that cannot be
 * parsed may then send traffic to the canary, because its controller may keep serving the last valid version.
 */
export const mentionsCanaryService = ({ spec, metadata }: KubeObject, { canaryService }: ServiceNames): boolean =>
  canaryService !== null &&
  JSON.stringify([spec, Object.entries(metadata.annotations ?? {}).filter(isUserAnnotation)]).includes(canaryService);

export const listBackendsByRole = (rule: RouteRule, role: BackendRole): readonly Backend[] =>
  rule.backends.filter((backend) => backend.role === role);

export const hasStableBackend = (rule: RouteRule): boolean => listBackendsByRole(rule, 'stable').length > 0;

export const hasCanaryBackend = (rule: RouteRule): boolean => listBackendsByRole(rule, 'canary').length > 0;

/** A rule's stable backends, each paired with its canary copy. */
export interface BackendPairing {
  readonly pairs: readonly { readonly stable: Backend; readonly canary: Backend | null }[];
  /** The canary backends that have no matching stable backend. */
  readonly unpairedCanaries: readonly Backend[];
}

export const pairStableAndCanaryBackends = (rule: RouteRule): BackendPairing => {
  let unpairedCanaries = listBackendsByRole(rule, 'canary');
  const pairs = listBackendsByRole(rule, 'stable').map((stable) => {
    const canary = unpairedCanaries.find(({ pairKey }) => pairKey === stable.pairKey) ?? null;
    unpairedCanaries = unpairedCanaries.filter((entry) => entry !== canary);
    return { stable, canary };
  });
  return { pairs, unpairedCanaries };
};

/** No supported API accepts weights with more than two decimal places. */
const WEIGHT_ROUNDING_FACTOR = 100;

/**
 * Rounds a computed weight to two decimal places, so that 99.97 + 0.02 gives exactly 99.99 despite floating-point
 * error.
 */
export const roundWeight = (weight: number): number =>
  Math.round(weight * WEIGHT_ROUNDING_FACTOR) / WEIGHT_ROUNDING_FACTOR;

export const sumBackendWeights = (backends: readonly { readonly weight: number }[]): number =>
  roundWeight(backends.reduce((sum, { weight }) => sum + weight, 0));

/** Returns the number of increments in a weight of 1, such as 100 if weights have two decimal places. */
export const getDecimalWeightMultiplier = ({ sum }: WeightLimits): number => 10 ** (sum?.decimals ?? 0);

/** Returns the number of equal parts into which the route's weights can divide traffic. */
export const getWeightResolution = (limits: WeightLimits): number =>
  limits.sum === undefined ? limits.relative.weightTotal : limits.sum.total * getDecimalWeightMultiplier(limits);

/**
 * Parses a backend's weight. Returns null if it is not a non-negative number, or has more decimal places than the API
 * accepts.
 */
export const parseBackendWeight = (value: unknown, decimals: 0 | 1 | 2 = 0): number | null => {
  if (typeof value !== 'number' || !Number.isFinite(value) || value < 0) return null;
  const steps = Math.round(value * 10 ** decimals);
  return Number.isSafeInteger(steps) && steps / 10 ** decimals === value ? value : null;
};

/** Returns true if the route's weights can express this canary share exactly. */
export const isWeightRepresentable = (canary: BasisPoints, limits: WeightLimits): boolean =>
  Number.isInteger(canary) && canary >= 0 && canary <= 10_000 && canary % (10_000 / getWeightResolution(limits)) === 0;
