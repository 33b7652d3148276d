import { JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import { toCanonicalJson } from '../../../../base/util/shape.ts';
import {
  type Backend,
  getWeightLimits,
  type RouteAdapter,
  type RouteRule,
  type RuleRecord,
  type ServiceNames,
  type WeightedRoute,
} from './adapter.ts';
import {
  buildRemoveCanaryBackendOperations,
  listOtherBackendsToScale,
  planRuleRollback,
  type RuleChange,
  setWeightIfChanged,
} from './patch.ts';
import { classifyOtherBackendWeight, matchOriginalStableWeights } from './record.ts';
import { hasCanaryBackend, listBackendsByRole, pairStableAndCanaryBackends } from './rules.ts';

const restoreBackendWeight = (
  backend: Backend,
  { written, counts }: { readonly written: number | null; readonly counts: number },
  shouldOmitAgain: boolean,
): readonly PatchOperation[] => {
  const isSame = written === null ? !shouldOmitAgain : (backend.explicitWeight ?? written) === written;
  if (backend.weight === counts && isSame) return [];
  if (written !== null) return [JsonPatch.add(backend.weightPointer, written)];
  return backend.explicitWeight === null ? [] : [JsonPatch.remove(backend.weightPointer)];
};

/**
 * Plans the removal of a rule's canary backends, and restores its original weights. Weights that the rollout multiplied
 * stay multiplied if another Service's weight was edited since, which keeps the proportions correct.
 */
export const planRuleRestore = (
  route: WeightedRoute,
  rule: RouteRule,
  record: RuleRecord | null,
  { adapter, serviceNames }: { readonly adapter: RouteAdapter; readonly serviceNames: ServiceNames },
): RuleChange => {
  const canaries = listBackendsByRole(rule, 'canary');
  const stables = listBackendsByRole(rule, 'stable');
  if (stables.length === 0)
    return {
      preconditionBackends: canaries,
      operations: canaries.flatMap((backend) => adapter.pointBackendAtStable(backend, serviceNames)),
      hasCanary: false,
    };
  const preconditionBackends = [...stables, ...canaries, ...listOtherBackendsToScale(rule, record)];
  if (record !== null && record.form !== null && toCanonicalJson(rule.form) !== toCanonicalJson(record.form)) {
    const formOperations = adapter.restoreForm?.(rule, record, route.object) ?? null;
    if (formOperations !== null) return { preconditionBackends, operations: formOperations, hasCanary: false };
  }
  // The original weights are restored only if weights are relative. Where they must add up to a fixed total, stable's
  // original weight could break that total after outside edits.
  const isRelative = getWeightLimits(adapter, route.object).sum === undefined;
  const canRestoreWeights = record !== null && isRelative && !areAllOriginalWeightsZero(rule, record);
  const weightOperations = canRestoreWeights
    ? restoreWeights(rule, record, adapter)
    : buildStableRollbackOperations(route, rule, { adapter, serviceNames });
  return {
    preconditionBackends,
    operations: [...weightOperations, ...buildRemoveCanaryBackendOperations(route, rule, adapter)],
    hasCanary: false,
  };
};

const buildStableRollbackOperations = (
  route: WeightedRoute,
  rule: RouteRule,
  context: { readonly adapter: RouteAdapter; readonly serviceNames: ServiceNames },
): readonly PatchOperation[] =>
  planRuleRollback(route, rule, context).operations.filter(({ path }) =>
    listBackendsByRole(rule, 'stable').some(({ weightPointer }) => path === weightPointer),
  );

/**
 * Returns true if restoring the original weights would leave every backend at weight 0. That happens if an outside edit
 * removed all backends that got traffic at the start.
 */
const areAllOriginalWeightsZero = (rule: RouteRule, record: RuleRecord): boolean => {
  const stables = listBackendsByRole(rule, 'stable');
  const originals = matchOriginalStableWeights(record, stables);
  const foreignWeights = listBackendsByRole(rule, 'foreign').map(
    (backend) => record.foreign.find(({ key }) => key === backend.key)?.counts ?? backend.weight,
  );
  const weights = [...stables.map((stable, index) => originals[index]?.counts ?? stable.weight), ...foreignWeights];
  return weights.every((weight) => weight === 0);
};

/**
 * Returns true if backends would lose traffic when their weights are omitted again. That happens if the rule relied on
 * default weights, and another backend was added during the rollout.
 */
const wouldOmittedWeightsLoseTraffic = (
  rule: RouteRule,
  record: RuleRecord,
  { missingWeightIsZero }: RouteAdapter,
): boolean =>
  missingWeightIsZero === true &&
  (listBackendsByRole(rule, 'stable').length > record.stable.length ||
    listBackendsByRole(rule, 'foreign').some(
      ({ key }) => !record.foreign.some((originalWeight) => originalWeight.key === key),
    )) &&
  [...record.stable, ...record.foreign].some(({ written, counts }) => counts > (written ?? 0));

/** Sets stable's weight to the current sum of the stable and canary weights. */
const mergeCanaryWeightIntoStable = (rule: RouteRule, index: number): readonly PatchOperation[] => {
  const pair = pairStableAndCanaryBackends(rule).pairs[index];
  if (pair === undefined || pair.stable.explicitWeight === null) return [];
  return setWeightIfChanged(pair.stable, pair.stable.weight + (pair.canary?.weight ?? 0));
};

/**
 * Restores a rule's original weights. While the rule still has a canary backend, a weight field that was originally
 * absent is removed, even if its current value equals the default.
 */
const restoreWeights = (rule: RouteRule, record: RuleRecord, adapter: RouteAdapter): readonly PatchOperation[] => {
  const stables = listBackendsByRole(rule, 'stable');
  if (wouldOmittedWeightsLoseTraffic(rule, record, adapter))
    return stables.flatMap((_, index) => mergeCanaryWeightIntoStable(rule, index));

  const shouldOmitAgain = hasCanaryBackend(rule);
  const scaledBackends = listOtherBackendsToScale(rule, record);
  const isForeignWeightEdited = scaledBackends.some(
    (backend) => classifyOtherBackendWeight(record, backend) === 'changed',
  );
  const scaleFactor = isForeignWeightEdited ? (record.factor ?? 1) : 1;
  const originals = matchOriginalStableWeights(record, stables);
  const operations = stables.flatMap((backend, index) => {
    const original = originals[index] ?? record.stable.at(-1) ?? { written: null, counts: 1 };
    const counts = original.counts * scaleFactor;
    return restoreBackendWeight(backend, scaleFactor === 1 ? original : { written: counts, counts }, shouldOmitAgain);
  });
  if (isForeignWeightEdited) return operations;

  for (const backend of scaledBackends) {
    const originalWeight = record.foreign.find(({ key }) => key === backend.key);
    if (originalWeight !== undefined)
      operations.push(...restoreBackendWeight(backend, originalWeight, shouldOmitAgain));
  }
  return operations;
};
