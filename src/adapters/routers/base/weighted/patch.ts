// Builds the JSON Patches that set a route's weights and that roll them back.
import type { FencingToken } from '../../../../base/kube/fencing-tokens.ts';
import { applyJsonPatch, JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { WriteRequest } from '../../../../base/kube/objects.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../../base/util/units.ts';
import { applyPendingPatches, buildFencingTokenTest } from '../patches.ts';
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
  classifyOtherBackendWeight,
  computeStableAndCanaryWeights,
  matchOriginalStableWeights,
  recordOriginalRuleWeights,
} from './record.ts';
import {
  hasCanaryBackend,
  hasStableBackend,
  listBackendsByRole,
  pairStableAndCanaryBackends,
  roundWeight,
  sumBackendWeights,
} from './rules.ts';
import { cloneWith } from './write-backends.ts';

/** The JSON Patch operations for one route rule, and the backends whose list positions the patch must test. */
export interface RuleChange {
  readonly preconditionBackends: readonly Backend[];
  readonly operations: readonly PatchOperation[];
  /** True if the rule has a canary backend after the change. */
  readonly hasCanary: boolean;
}

export type SetWeight = (backend: Backend, weight: number) => readonly PatchOperation[];

/** Sets a backend's weight, whatever its value is when the patch arrives. */
export const setWeightUnconditionally: SetWeight = ({ weightPointer }, weight) => [
  JsonPatch.add(weightPointer, weight),
];

/**
 * Sets a backend's weight, unless its effective weight and any explicit weight in the route already have this value.
 * Both are compared because an effective weight that differs from the explicit one can change with the other backends'
 * weights.
 */
export const setWeightIfChanged: SetWeight = (backend, weight) =>
  backend.weight === weight && (backend.explicitWeight ?? weight) === weight
    ? []
    : setWeightUnconditionally(backend, weight);

const toJsonPatchOperations = (changes: readonly RuleChange[]): readonly PatchOperation[] => {
  const nonEmptyChanges = changes.filter(({ operations }) => operations.length > 0);
  return [
    ...nonEmptyChanges.flatMap(({ preconditionBackends }) =>
      preconditionBackends.flatMap(({ identityPreconditions }) => identityPreconditions),
    ),
    ...nonEmptyChanges.flatMap(({ operations }) => operations),
  ];
};

const buildRoutePatch = (
  route: WeightedRoute,
  adapter: RouteAdapter,
  guards: readonly PatchOperation[],
  operations: readonly PatchOperation[],
  shouldTestOldText: boolean,
): readonly WriteRequest[] => {
  if (operations.every(({ op }) => op === 'test')) return [];
  return [
    JsonPatch.request(route.ref, [
      ...guards,
      ...(adapter.translatePatch?.(route, operations, shouldTestOldText) ?? operations),
    ]),
  ];
};

/**
 * Builds a JSON Patch test that the route's spec is unchanged since it was read. An OpenShift Route has no generation,
 * and its status rarely changes, so its resourceVersion is tested instead.
 */
const buildUnchangedRouteTests = ({ object: { metadata } }: WeightedRoute): readonly PatchOperation[] => {
  const { generation, resourceVersion } = metadata;
  if (generation !== undefined) return [JsonPatch.test('/metadata/generation', generation)];
  return resourceVersion === undefined ? [] : [JsonPatch.test('/metadata/resourceVersion', resourceVersion)];
};

/**
 * Builds one patch with all changes to the route. The patch fails if the spec changed since it was read, or if another
 * run took over the rollout.
 */
export const buildGuardedRoutePatch = (
  route: WeightedRoute,
  adapter: RouteAdapter,
  serviceNames: ServiceNames,
  holderToken: FencingToken,
  changes: readonly RuleChange[],
): readonly WriteRequest[] => {
  const { uid } = route.object.metadata;
  const guards: PatchOperation[] = [];
  if (uid !== undefined) guards.push(JsonPatch.test('/metadata/uid', uid));
  guards.push(...buildUnchangedRouteTests(route), buildFencingTokenTest(route.ref, holderToken));
  const needsDefinitions = changes.some(({ hasCanary }) => hasCanary);
  const definitions =
    (needsDefinitions
      ? adapter.addDefinitions?.(route, serviceNames)
      : adapter.removeDefinitions?.(route, serviceNames)) ?? [];
  const operations = [...toJsonPatchOperations(changes), ...definitions];
  return buildRoutePatch(route, adapter, guards, operations, true);
};

/**
 * Builds a rollback patch that tolerates other edits to the route, as long as the backends have not moved and rollback
 * is still allowed.
 */
export const buildRollbackRoutePatch = (
  route: WeightedRoute,
  adapter: RouteAdapter,
  rollbackToken: FencingToken,
  changes: readonly RuleChange[],
  shouldTestOldText: boolean,
): readonly WriteRequest[] =>
  buildRoutePatch(
    route,
    adapter,
    [buildFencingTokenTest(route.ref, rollbackToken)],
    toJsonPatchOperations(changes),
    shouldTestOldText,
  );

/**
 * Multiplies the other backends' weights by the same factor as stable's. Fails if one of those weights was edited
 * during the rollout.
 */
const scaleOtherBackendWeights = (rule: RouteRule, record: RuleRecord): Result<readonly PatchOperation[], string> => {
  const operations: PatchOperation[] = [];
  for (const backend of listOtherBackendsToScale(rule, record)) {
    const state = classifyOtherBackendWeight(record, backend);
    if (state === 'changed')
      return problem(
        `${rule.fieldPath}: the weight of ${backend.name} was changed to ${backend.weight} during the rollout`,
      );
    if (state === 'original') operations.push(...setWeightIfChanged(backend, backend.weight * (record.factor ?? 1)));
  }
  return ok(operations);
};

/** Lists the backends, other than stable and the canary, whose weights are multiplied during the rollout. */
export const listOtherBackendsToScale = (rule: RouteRule, record: RuleRecord | null): readonly Backend[] =>
  record === null || (record.factor ?? 1) === 1 ? [] : listBackendsByRole(rule, 'foreign');

/**
 * Plans the operations that set the canary's share in one rule. A missing canary backend is added as a copy of
 * stable's.
 */
export const planRuleWeightChange = (
  route: WeightedRoute,
  rule: RouteRule,
  record: RuleRecord,
  {
    adapter,
    serviceNames,
    canary,
  }: { readonly adapter: RouteAdapter; readonly serviceNames: ServiceNames; readonly canary: BasisPoints },
): Result<RuleChange, string> => {
  const { pairs, unpairedCanaries } = pairStableAndCanaryBackends(rule);
  if (pairs.length !== record.stable.length)
    return problem(
      `${rule.fieldPath} had ${record.stable.length} backends for Service ${serviceNames.service} and now has ${pairs.length}`,
    );
  if (unpairedCanaries.length > 0)
    return problem(`${rule.fieldPath} has a canary backend without a matching stable backend`);
  const scaleOperations = scaleOtherBackendWeights(rule, record);
  if (!scaleOperations.ok) return scaleOperations;
  const keepsCanaryBackend = canary > 0 || adapter.allowsZeroWeight;
  const limits = getWeightLimits(adapter, route.object);
  // This route kind's weights must add up to a fixed total, and only stable had weight at the start. Weight on another
  // backend is therefore an outside edit, and the planned weights would break the total.
  if (limits.sum !== undefined && sumBackendWeights(listBackendsByRole(rule, 'foreign')) > 0)
    return problem(
      `${rule.fieldPath} now has other weighted backends, and all weights must add up to ${limits.sum.total}`,
    );
  // The rule has no canary backend and does not need one.
  if (!keepsCanaryBackend && !hasCanaryBackend(rule))
    return ok({ preconditionBackends: [], operations: [], hasCanary: false });

  const testedBackends: Backend[] = [];
  const weightOperations: PatchOperation[] = [];
  const listOperations: PatchOperation[] = [];
  const originals = matchOriginalStableWeights(record, listBackendsByRole(rule, 'stable'));
  for (const [index, { stable, canary: canaryBackend }] of pairs.entries()) {
    const desiredWeights = computeStableAndCanaryWeights(record, originals[index], canary, limits);
    const totalWeight = roundWeight(desiredWeights.stable + desiredWeights.canary);
    if (roundWeight(desiredWeights.canary * 10_000) !== roundWeight(canary * totalWeight))
      return problem(`${rule.fieldPath} supports only whole percentages`);
    testedBackends.push(stable);
    if (canaryBackend !== null) {
      testedBackends.push(canaryBackend);
      weightOperations.push(...setWeightIfChanged(stable, desiredWeights.stable));
      if (keepsCanaryBackend) weightOperations.push(...setWeightIfChanged(canaryBackend, desiredWeights.canary));
    } else if (keepsCanaryBackend) {
      // An omitted weight may have a different default once the canary backend is added, so stable's weight is written
      // even if it seems correct.
      const setStableWeight = stable.explicitWeight === null ? setWeightUnconditionally : setWeightIfChanged;
      if (adapter.insertSetsStableWeight?.(rule) !== true)
        weightOperations.push(...setStableWeight(stable, desiredWeights.stable));
      listOperations.unshift(...adapter.insertCanaryBackend(rule, stable, desiredWeights, serviceNames, route.object));
    }
  }
  // Each canary backend is removed at the index where it is now. It may not be next to stable's any more, because the
  // list may have been reordered.
  if (!keepsCanaryBackend) listOperations.push(...buildRemoveCanaryBackendOperations(route, rule, adapter));
  return ok({
    preconditionBackends: [...testedBackends, ...listOtherBackendsToScale(rule, record)],
    // The operations' indexes refer to the backend list as it was read. To keep them valid, insertions and removals
    // come after the weight changes, and start from the end of the list.
    operations: [...weightOperations, ...scaleOperations.value, ...listOperations],
    hasCanary: keepsCanaryBackend,
  });
};

/** Builds the operations that remove a rule's canary backends, starting from the end of the list. */
export const buildRemoveCanaryBackendOperations = (
  { object }: WeightedRoute,
  rule: RouteRule,
  adapter: RouteAdapter,
): readonly PatchOperation[] =>
  listBackendsByRole(rule, 'canary')
    .toReversed()
    .flatMap((backend) => adapter.removeBackend(rule, backend, object));

/**
 * Builds a JSON Patch test of the whole backend list after the patch, for route kinds whose weights must add up to a
 * fixed total. A concurrent edit to another backend could otherwise break the total, and the controller would drop the
 * whole host.
 */
const buildBackendListTest = (
  { backends }: RouteRule,
  operations: readonly PatchOperation[],
): readonly PatchOperation[] => {
  const [first] = backends;
  if (first === undefined) return [];
  const listPointer = first.pointer.slice(0, first.pointer.lastIndexOf('/'));
  const listOperations = operations.map((operation) => ({
    ...operation,
    path: operation.path.slice(listPointer.length),
  }));
  return [
    JsonPatch.test(
      listPointer,
      applyJsonPatch(
        backends.map(({ fields }) => cloneWith(fields)),
        listOperations,
      ),
    ),
  ];
};

/**
 * Plans the rollback of one route rule, in which stable takes over the canary's weight. If the stable backend was
 * removed, the canary backend is pointed at stable's Service. The rule thus never ends up empty or with all weights at
 * 0.
 */
export const planRuleRollback = (
  route: WeightedRoute,
  rule: RouteRule,
  {
    adapter,
    serviceNames,
    set = setWeightIfChanged,
  }: { readonly adapter: RouteAdapter; readonly serviceNames: ServiceNames; readonly set?: SetWeight },
): RuleChange => {
  const { pairs, unpairedCanaries } = pairStableAndCanaryBackends(rule);
  const canaries = listBackendsByRole(rule, 'canary');
  const [first] = pairs;
  const hasCanary = canaries.length > 0;
  if (first === undefined) {
    const [replacementBackend] = sumBackendWeights(rule.backends) === 0 ? unpairedCanaries : [];
    const weightOperations =
      replacementBackend === undefined ? [] : set(replacementBackend, adapter.weightLimits.sum?.total ?? 1);
    return {
      preconditionBackends: unpairedCanaries,
      operations: [
        ...weightOperations,
        ...unpairedCanaries.flatMap((backend) => adapter.pointBackendAtStable(backend, serviceNames)),
      ],
      hasCanary,
    };
  }
  if (!hasCanary) return { preconditionBackends: [], operations: [], hasCanary };
  const isEmpty = sumBackendWeights(canaries) + sumBackendWeights(listBackendsByRole(rule, 'stable')) === 0;
  // If stable and the canary both have weight 0, stable gets weight 1. Where weights must add up to a fixed total, it
  // gets the remainder instead, which is 0 if other backends hold the whole total.
  const requiredTotal = adapter.weightLimits.sum?.total;
  const missingWeight = requiredTotal === undefined ? 1 : Math.max(0, requiredTotal - sumBackendWeights(rule.backends));
  // The first stable backend also gets the weight of any canary backends that have no matching stable backend.
  const unpairedWeight = sumBackendWeights(unpairedCanaries) + (isEmpty ? missingWeight : 0);
  const stableOperations = pairs.flatMap(({ stable, canary }) => {
    const extraWeight = stable === first.stable ? unpairedWeight : 0;
    return set(stable, roundWeight(stable.weight + (canary?.weight ?? 0) + extraWeight));
  });
  const canaryOperations = adapter.allowsZeroWeight
    ? canaries.flatMap((backend) => set(backend, 0))
    : buildRemoveCanaryBackendOperations(route, rule, adapter);
  const operations = [...stableOperations, ...canaryOperations];
  const listTests =
    requiredTotal === undefined || operations.length === 0 ? [] : buildBackendListTest(rule, operations);
  return {
    preconditionBackends: [...listBackendsByRole(rule, 'stable'), ...canaries],
    operations: [...operations, ...listTests],
    hasCanary,
  };
};

/**
 * An arbitrary canary weight, used only to predict where the canary backend will be inserted into a route. That
 * position does not depend on the value.
 */
const PLACEHOLDER_WEIGHT: BasisPoints = 100;

/**
 * Returns the route as it will be after the first weight is set, so that the rollback patch can be prepared in advance.
 * The route is unchanged if it already has a canary backend or cannot have one.
 */
export const withCanaryBackendsAdded = (
  route: WeightedRoute,
  adapter: RouteAdapter,
  serviceNames: ServiceNames,
  holderToken: FencingToken,
): WeightedRoute => {
  if (serviceNames.canaryService === null || route.rules.some(hasCanaryBackend)) return route;
  const limits = getWeightLimits(adapter, route.object);
  const changes: RuleChange[] = [];
  for (const rule of route.rules.filter(hasStableBackend)) {
    const record = recordOriginalRuleWeights(rule, limits);
    const change = planRuleWeightChange(route, rule, record, { adapter, serviceNames, canary: PLACEHOLDER_WEIGHT });
    if (change.ok) changes.push(change.value);
  }
  const object = applyPendingPatches(buildGuardedRoutePatch(route, adapter, serviceNames, holderToken, changes), route);
  const rules = adapter.parseRules(object, serviceNames);
  return rules.ok ? { ...route, object, rules: rules.value } : route;
};
