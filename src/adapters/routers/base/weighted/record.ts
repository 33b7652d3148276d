// Records a route's original weights for the saved state, and reads the canary's current share of traffic.
import { formatObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { formatWeight } from '../../../../base/util/format.ts';
import { asArray, asCount, asRecord, asString } from '../../../../base/util/shape.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../../base/util/units.ts';
import type { Unvalidated } from '../typed-fields.ts';
import type {
  Backend,
  OriginalWeight,
  RouteRule,
  RuleRecord,
  ServiceNames,
  WeightedRoute,
  WeightLimits,
  Weights,
} from './adapter.ts';
import {
  getDecimalWeightMultiplier,
  getWeightResolution,
  hasCanaryBackend,
  hasStableBackend,
  listBackendsByRole,
  pairStableAndCanaryBackends,
  parseBackendWeight,
  roundWeight,
} from './rules.ts';

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? a : greatestCommonDivisor(b, a % b));

/**
 * Computes the factor by which a rule's weights must be multiplied, so that each stable weight divides into `parts`
 * equal shares (such as 100). Returns null if the rule needs no scaling.
 */
const computeWeightScaleFactor = (rule: RouteRule, parts: number, steps: number): number | null => {
  const weights = listBackendsByRole(rule, 'stable').map(({ weight }) => Math.round(weight * steps));
  const hasOtherWeightedBackends = listBackendsByRole(rule, 'foreign').some(({ weight }) => weight > 0);
  if (!hasOtherWeightedBackends && new Set(weights).size === 1) return null;
  return parts / weights.reduce(greatestCommonDivisor, parts);
};

const toOriginalWeight = ({ explicitWeight, weight }: Backend): OriginalWeight => ({
  written: explicitWeight,
  counts: weight,
});

export const recordOriginalRuleWeights = (rule: RouteRule, limits: WeightLimits): RuleRecord => {
  const record = {
    index: rule.index,
    text: rule.fieldPath,
    signature: rule.matchKey,
    factor: computeWeightScaleFactor(rule, getWeightResolution(limits), getDecimalWeightMultiplier(limits)),
    stable: listBackendsByRole(rule, 'stable').map((backend) => ({
      ...toOriginalWeight(backend),
      pair: backend.pairKey,
    })),
    foreign: listBackendsByRole(rule, 'foreign').map((backend) => ({ key: backend.key, ...toOriginalWeight(backend) })),
    form: rule.form,
  };
  if (limits.relative?.fallbackTotal === undefined || fitsWeightLimits(record, limits)) return record;
  const coarserRecord = { ...record, factor: computeWeightScaleFactor(rule, limits.relative.fallbackTotal, 1) };
  return fitsWeightLimits(coarserRecord, limits) ? coarserRecord : record;
};

/** Returns true if the rule's scaled integer weights cannot express tenths of a percent. */
export const supportsOnlyWholePercents = ({ factor, stable }: RuleRecord): boolean =>
  factor !== null && stable.some(({ counts }) => (counts * factor) % 1000 !== 0);

/** Returns true if the rule's scaled weights stay within the limits that the API accepts. */
export const fitsWeightLimits = ({ factor, stable, foreign }: RuleRecord, { relative, sum }: WeightLimits): boolean => {
  if (factor === null) return true;
  if (sum !== undefined && factor !== 1) return false;
  const largest = relative?.maxWeight ?? sum?.total ?? 0;
  return [...stable, ...foreign].every(({ counts }) => counts * factor <= largest);
};

/**
 * Computes the weights of a stable and canary backend pair that give the canary its share of stable's traffic.
 * `original` is stable's weight before the first write.
 */
export const computeStableAndCanaryWeights = (
  record: RuleRecord,
  original: OriginalWeight | undefined,
  canary: BasisPoints,
  limits: WeightLimits,
): Weights => {
  const steps = getDecimalWeightMultiplier(limits);
  const defaultTotal = limits.sum?.total ?? (canary % 100 === 0 ? 100 : getWeightResolution(limits));
  const total = record.factor === null ? defaultTotal : (original?.counts ?? 1) * record.factor;
  const canaryWeight = Math.round((total * steps * canary) / 10_000) / steps;
  return { stable: roundWeight(total - canaryWeight), canary: canaryWeight };
};

/**
 * Finds the original weight of each stable backend, first by its `pair` key (usually the port) and then by position.
 * The result is undefined for a backend that was added later.
 */
export const matchOriginalStableWeights = (
  record: RuleRecord,
  stables: readonly Backend[],
): readonly (OriginalWeight | undefined)[] => {
  const unmatchedOriginals = [...record.stable];
  const takeOriginalAt = (index: number): OriginalWeight | undefined =>
    index < 0 ? undefined : unmatchedOriginals.splice(index, 1)[0];
  const matchesByPair = stables.map((stable) =>
    takeOriginalAt(unmatchedOriginals.findIndex(({ pair }) => pair === stable.pairKey)),
  );
  return matchesByPair.map((original) => original ?? unmatchedOriginals.shift());
};

/**
 * Reports whether another Service's backend has its original weight, the scaled weight or an edited one. Returns null
 * if the backend was added during the rollout.
 */
export const classifyOtherBackendWeight = (
  record: RuleRecord,
  backend: Backend,
): 'original' | 'multiplied' | 'changed' | null => {
  const originalWeight = record.foreign.find(({ key }) => key === backend.key);
  if (originalWeight === undefined) return null;
  if (backend.weight === originalWeight.counts * (record.factor ?? 1)) return 'multiplied';
  return backend.weight === originalWeight.counts ? 'original' : 'changed';
};

/** Converts a route's weights to the JSON that is saved in the rollout's `original` state. */
export const serializeOriginalWeights = (route: WeightedRoute, limits: WeightLimits): Json =>
  route.rules
    .filter(hasStableBackend)
    .map((rule) => JSON.parse(JSON.stringify(recordOriginalRuleWeights(rule, limits))));

type SavedWeight = Unvalidated<RuleRecord['stable'][number] & RuleRecord['foreign'][number]>;

const parseOriginalWeight = ({ written, counts }: SavedWeight): OriginalWeight => ({
  written: parseBackendWeight(written, 2),
  counts: parseBackendWeight(counts, 2) ?? 1,
});

/** Parses one saved rule record. Returns null if it is malformed. */
const parseSavedRuleWeights = (value: unknown): RuleRecord | null => {
  const saved: Unvalidated<RuleRecord> = asRecord(value);
  const index = asCount(saved.index);
  const signature = asString(saved.signature);
  const factor = asCount(saved.factor);
  if (index === null || signature === null || factor === 0) return null;

  const stable = asArray(saved.stable)
    .map(asRecord)
    .map((entry: SavedWeight) => ({ ...parseOriginalWeight(entry), pair: asString(entry.pair) }));
  const foreign: RuleRecord['foreign'][number][] = [];
  for (const item of asArray(saved.foreign)) {
    const entry: SavedWeight = asRecord(item);
    const key = asString(entry.key);
    if (key !== null) foreign.push({ key, ...parseOriginalWeight(entry) });
  }
  const text = asString(saved.text) ?? `rule ${index}`;
  return { index, text, signature, factor, stable, foreign, form: (saved.form ?? null) as Json };
};

/**
 * Parses the original weights that were saved for each of a route's rules. The saved state comes from the cluster, so
 * malformed entries are dropped.
 */
export const parseSavedRouteWeights = (
  original: Json | undefined,
  { ref }: Pick<WeightedRoute, 'ref'>,
): readonly RuleRecord[] =>
  asArray(asRecord(original)[toCacheKey(ref)])
    .map(parseSavedRuleWeights)
    .filter((record) => record !== null);

export interface RuleMatchResult {
  readonly recordedRules: readonly { readonly record: RuleRecord; readonly rule: RouteRule | null }[];
  /** Rules that were added during the rollout and have a stable backend but no canary backend. */
  readonly addedRules: readonly RouteRule[];
  /** Rules that got a canary backend through an outside edit, such as copying a rule. */
  readonly copiedRules: readonly RouteRule[];
}

/**
 * Matches each rule's saved original weights to a rule in the current route, even if outside edits have moved it. Rules
 * are matched by their match conditions first, and then by having a canary backend.
 */
export const matchSavedWeightsToRouteRules = (
  route: WeightedRoute,
  records: readonly RuleRecord[],
): RuleMatchResult => {
  const rulesByRecord = new Map<RuleRecord, RouteRule>();
  const assignMatchingRules = (isMatch: (record: RuleRecord, rule: RouteRule) => boolean): void => {
    for (const record of records.filter((candidate) => !rulesByRecord.has(candidate))) {
      const assignedRules = new Set(rulesByRecord.values());
      const rule = route.rules.find((candidate) => !assignedRules.has(candidate) && isMatch(record, candidate));
      if (rule !== undefined) rulesByRecord.set(record, rule);
    }
  };
  assignMatchingRules((record, rule) => record.signature === rule.matchKey && hasCanaryBackend(rule));
  assignMatchingRules((record, rule) => record.signature === rule.matchKey && hasStableBackend(rule));
  assignMatchingRules((_record, rule) => hasCanaryBackend(rule));
  assignMatchingRules((record, rule) => record.signature === rule.matchKey);
  const unmatchedRules = route.rules.filter((rule) => ![...rulesByRecord.values()].includes(rule));
  return {
    recordedRules: records.map((record) => ({ record, rule: rulesByRecord.get(record) ?? null })),
    addedRules: unmatchedRules.filter((rule) => hasStableBackend(rule) && !hasCanaryBackend(rule)),
    copiedRules: unmatchedRules.filter(hasCanaryBackend),
  };
};

type CanaryShare = BasisPoints | 'absent';

/** Computes the canary's share of traffic from a rule's weights. Returns 'absent' if the rule has no canary backend. */
const computeCanaryShareFromWeights = (
  rule: RouteRule,
  record: RuleRecord | null,
  pairs: readonly { readonly stable: Backend; readonly canary: Backend | null }[],
): Result<CanaryShare, string> => {
  if (pairs.every(({ canary }) => canary === null)) return ok('absent');
  const shares = new Set<BasisPoints>();
  const stables = pairs.map(({ stable }) => stable);
  const originals = record === null ? [] : matchOriginalStableWeights(record, stables);
  for (const [index, { stable, canary }] of pairs.entries()) {
    if (canary === null) return problem(`${rule.fieldPath} lost a canary backend`);
    const total = roundWeight(stable.weight + canary.weight);
    const expectedTotal = record?.factor == null ? null : (originals[index]?.counts ?? 1) * record.factor;
    if (expectedTotal !== null && expectedTotal !== total)
      return problem(`${rule.fieldPath}: the stable and canary weights add up to ${total} instead of ${expectedTotal}`);
    if (total > 0) shares.add(Math.round((canary.weight * 10_000) / total));
  }
  const [share, otherShare] = [...shares];
  if (share === undefined) return problem(`${rule.fieldPath}: the stable and canary weights are all 0`);
  return otherShare === undefined
    ? ok(share)
    : problem(`${rule.fieldPath}: its canary backends have inconsistent weights`);
};

/**
 * Describes an outside edit to the weight of a backend other than stable or the canary, or returns null. The edit
 * matters only if the rollout has multiplied the rule's weights, because it then distorts their proportions.
 */
const describeOtherBackendWeightEdit = (rule: RouteRule, record: RuleRecord | null): string | null => {
  if (record === null || (record.factor ?? 1) === 1) return null;
  const editedBackend = listBackendsByRole(rule, 'foreign').find((backend) => {
    const state = classifyOtherBackendWeight(record, backend);
    return state === 'original' || state === 'changed';
  });
  return editedBackend === undefined
    ? null
    : `${rule.fieldPath}: the weight of ${editedBackend.name} was changed to ${editedBackend.weight} outside this rollout`;
};

const readRuleCanaryShare = (
  rule: RouteRule,
  record: RuleRecord | null,
  serviceNames: ServiceNames,
): Result<CanaryShare, string> => {
  const { pairs, unpairedCanaries } = pairStableAndCanaryBackends(rule);
  if (pairs.length === 0) return problem(`${rule.fieldPath} lost its backend for Service ${serviceNames.service}`);
  if (unpairedCanaries.length > 0)
    return problem(`${rule.fieldPath} has a canary backend without a matching stable backend`);
  const share = computeCanaryShareFromWeights(rule, record, pairs);
  if (!share.ok || share.value === 'absent') return share;
  const foreignEdit = describeOtherBackendWeightEdit(rule, record);
  return foreignEdit === null ? share : problem(foreignEdit);
};

const listRulesWithSavedWeights = (
  route: WeightedRoute,
  original: Json | undefined,
): readonly { readonly record: RuleRecord | null; readonly rule: RouteRule | null }[] => {
  if (original === undefined)
    return route.rules
      .filter((rule) => hasStableBackend(rule) || hasCanaryBackend(rule))
      .map((rule) => ({ record: null, rule }));
  const { recordedRules, copiedRules } = matchSavedWeightsToRouteRules(route, parseSavedRouteWeights(original, route));
  return [...recordedRules, ...copiedRules.map((rule) => ({ record: null, rule }))];
};

const formatCanaryShare = (share: CanaryShare): string =>
  share === 'absent' ? 'no canary backend' : formatWeight(share);

/**
 * Reads the canary's share of traffic across all routes, which is 0 if none has a canary backend. Fails if an outside
 * edit broke a rule, or if two rules have different shares.
 */
export const readCurrentCanaryShare = (
  routes: readonly { readonly route: WeightedRoute }[],
  serviceNames: ServiceNames,
  original: Json | undefined,
): Result<BasisPoints, string> => {
  const firstRuleByShare = new Map<CanaryShare, string>();
  for (const { route } of routes) {
    const where = formatObjectRef(route.ref);
    for (const { record, rule } of listRulesWithSavedWeights(route, original)) {
      if (rule === null) return problem(`${where}: the rule originally at ${record?.text} was removed`);
      const share = readRuleCanaryShare(rule, record, serviceNames);
      if (!share.ok) return problem(`${where}: ${share.problem}`);
      if (!firstRuleByShare.has(share.value)) firstRuleByShare.set(share.value, `${where} ${rule.fieldPath}`);
    }
  }
  const [first, second] = [...firstRuleByShare].map(([share, rule]) => ({ share, rule }));
  if (first === undefined) return problem(`no rule routes to Service ${serviceNames.service}`);
  if (second !== undefined)
    return problem(
      `${first.rule} has ${formatCanaryShare(first.share)}, ${second.rule} has ${formatCanaryShare(second.share)}`,
    );
  return ok(first.share === 'absent' ? 0 : first.share);
};
