import { addAt, type Operation, removeAt } from '../../../kube/objects/json-patch.ts';
import { canonical } from '../../../util/shape.ts';
import {
  type Backend,
  type Dialect,
  limitsFor,
  type Route,
  type Rule,
  type RuleRecord,
  type Sides,
} from './dialect.ts';
import { multipliedIn, type RuleChange, removals, returnFor, setWeight } from './patch.ts';
import { foreignState, originalsOf } from './record.ts';
import { ofRole, pairingOf } from './rules.ts';

const restoreBackendWeight = (
  backend: Backend,
  { written, counts }: { readonly written: number | null; readonly counts: number },
  shouldOmitAgain: boolean,
): readonly Operation[] => {
  const isSame = written === null ? !shouldOmitAgain : (backend.written ?? written) === written;
  if (backend.weight === counts && isSame) return [];
  if (written !== null) return [addAt(backend.weightAt, written)];
  return backend.written === null ? [] : [removeAt(backend.weightAt)];
};

/**
 * Plans the removal of a rule's canary backends and restores its original weights. If another backend's scaled weight
 * was edited, the rule stays scaled, because that keeps its proportions correct.
 */
export const restoreFor = (
  route: Route,
  rule: Rule,
  record: RuleRecord | null,
  { dialect: adapter, sides: serviceNames }: { readonly dialect: Dialect; readonly sides: Sides },
): RuleChange => {
  const canaries = ofRole(rule, 'canary');
  const stables = ofRole(rule, 'stable');
  if (stables.length === 0)
    return {
      relies: canaries,
      operations: canaries.flatMap((backend) => adapter.rename(backend, serviceNames)),
      hasCanary: false,
    };
  const testedBackends = [...stables, ...canaries, ...multipliedIn(rule, record)];
  const hasFormChanged = record !== null && record.form !== null && canonical(rule.form) !== canonical(record.form);
  const formOperations = hasFormChanged ? (adapter.close?.(rule, record, route.object) ?? null) : null;
  if (formOperations !== null) return { relies: testedBackends, operations: formOperations, hasCanary: false };
  // If the weights have a fixed total, stable's original weight may not fit it any more.
  const isRelative = limitsFor(adapter, route.object).sum === undefined;
  const weightOperations =
    record !== null && isRelative && !areAllOriginalWeightsZero(rule, record)
      ? restoreOriginalRuleWeights(rule, record, adapter)
      : buildStableRollbackOperations(route, rule, { dialect: adapter, sides: serviceNames });
  return {
    relies: testedBackends,
    operations: [...weightOperations, ...removals(route, rule, adapter)],
    hasCanary: false,
  };
};

const buildStableRollbackOperations = (
  route: Route,
  rule: Rule,
  context: { readonly dialect: Dialect; readonly sides: Sides },
): readonly Operation[] =>
  returnFor(route, rule, context).operations.filter(({ path }) =>
    ofRole(rule, 'stable').some(({ weightAt }) => path === weightAt),
  );

/**
 * Returns true if restoring the original weights would leave every backend at weight 0. That happens if an outside edit
 * removed all backends that got traffic at the start.
 */
const areAllOriginalWeightsZero = (rule: Rule, record: RuleRecord): boolean => {
  const stables = ofRole(rule, 'stable');
  const originals = originalsOf(record, stables);
  const foreignWeights = ofRole(rule, 'foreign').map(
    (backend) => record.foreign.find(({ key }) => key === backend.key)?.counts ?? backend.weight,
  );
  const weights = [...stables.map((stable, index) => originals[index]?.counts ?? stable.weight), ...foreignWeights];
  return weights.every((weight) => weight === 0);
};

/**
 * Returns true if backends would lose traffic when their weights are omitted again. That happens if the rule relied on
 * default weights, and another backend was added during the rollout.
 */
const wouldOmittedWeightsLoseTraffic = (rule: Rule, record: RuleRecord, { noneIfAbsent }: Dialect): boolean =>
  noneIfAbsent === true &&
  (ofRole(rule, 'stable').length > record.stable.length ||
    ofRole(rule, 'foreign').some(({ key }) => !record.foreign.some((originalWeight) => originalWeight.key === key))) &&
  [...record.stable, ...record.foreign].some(({ written, counts }) => counts > (written ?? 0));

/** Sets stable's weight to the current sum of the stable and canary weights. */
const mergeCanaryWeightIntoStable = (rule: Rule, index: number): readonly Operation[] => {
  const pair = pairingOf(rule).pairs[index];
  if (pair === undefined || pair.stable.written === null) return [];
  return setWeight(pair.stable, pair.stable.weight + (pair.canary?.weight ?? 0));
};

/**
 * Restores a rule's original weights. If the rule has a canary backend, a weight that was omitted is removed again,
 * even if its value equals the default.
 */
const restoreOriginalRuleWeights = (rule: Rule, record: RuleRecord, adapter: Dialect): readonly Operation[] => {
  const shouldOmitAgain = ofRole(rule, 'canary').length > 0;
  const scaledBackends = multipliedIn(rule, record);
  const isForeignWeightEdited = scaledBackends.some((backend) => foreignState(record, backend) === 'changed');
  const scaleFactor = isForeignWeightEdited ? (record.factor ?? 1) : 1;
  if (wouldOmittedWeightsLoseTraffic(rule, record, adapter))
    return ofRole(rule, 'stable').flatMap((_, index) => mergeCanaryWeightIntoStable(rule, index));
  const stables = ofRole(rule, 'stable');
  const originals = originalsOf(record, stables);
  const stableOperations = stables.flatMap((backend, index) => {
    const original = originals[index] ?? record.stable.at(-1) ?? { written: null, counts: 1 };
    const counts = original.counts * scaleFactor;
    return restoreBackendWeight(backend, scaleFactor === 1 ? original : { written: counts, counts }, shouldOmitAgain);
  });
  if (isForeignWeightEdited) return stableOperations;
  return [
    ...stableOperations,
    ...scaledBackends.flatMap((backend) => {
      const originalWeight = record.foreign.find(({ key }) => key === backend.key);
      return originalWeight === undefined ? [] : restoreBackendWeight(backend, originalWeight, shouldOmitAgain);
    }),
  ];
};
