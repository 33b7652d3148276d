import { MARK_PREFIX } from '../../../kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectCache, type ObjectRef, objectIn, refText } from '../../../kube/objects/objects.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../util/units.ts';
import type { Backend, Dialect, Limits, Role, Route, Rule, Sides } from './dialect.ts';

export interface Unreadable {
  readonly rule: 'route-missing' | 'route-unreadable';
  readonly text: string;
}

/** The route as its dialect understands it. Each problem names the object. */
export const readRoute = (
  cache: ObjectCache,
  ref: ObjectRef,
  dialect: Dialect | null,
  sides: Sides,
): Result<Route, Unreadable> => {
  const object = objectIn(cache, ref);
  if (object === null || dialect === null)
    return problem({ rule: 'route-missing', text: `${refText(ref)} does not exist` });
  const rules = dialect.rules(object, sides);
  return rules.ok
    ? ok({ ref, object, rules: rules.value })
    : problem({ rule: 'route-unreadable', text: `${refText(ref)}: ${rules.problem}` });
};

const isText = ([key]: readonly [string, string]): boolean =>
  !key.startsWith(MARK_PREFIX) && key !== 'kubectl.kubernetes.io/last-applied-configuration';

/** Whether the canary Service appears anywhere in the object. A controller may keep serving its last valid version. */
export const namesCanary = ({ spec, metadata }: KubeObject, { canaryService }: Sides): boolean =>
  canaryService !== null &&
  JSON.stringify([spec, Object.entries(metadata.annotations ?? {}).filter(isText)]).includes(canaryService);

export const ofRole = (rule: Rule, role: Role): readonly Backend[] =>
  rule.backends.filter((backend) => backend.role === role);

export const hasStable = (rule: Rule): boolean => ofRole(rule, 'stable').length > 0;

/** Stable's entries, each with its copy for the canary. */
export interface Pairing {
  readonly pairs: readonly { readonly stable: Backend; readonly canary: Backend | null }[];
  /** Entries of the canary that are a copy of none. */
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

/** No API that is worked with takes more digits after the point than two. */
const FINEST = 100;

/** A weight that was computed, without what binary fractions add: 99.97 + 0.02 is 99.99, and not 99.99 and a bit. */
export const exact = (weight: number): number => Math.round(weight * FINEST) / FINEST;

export const totalOf = (backends: readonly { readonly weight: number }[]): number =>
  exact(backends.reduce((sum, { weight }) => sum + weight, 0));

/** Weight increments per unit: 100 for two decimals. */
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
