// Builds the JSON Patches that set a route's weights and that roll them back.
import { type FencingToken, markPath } from '../../../kube/objects/fencing-tokens.ts';
import { addAt, applied, jsonPatch, type Operation, testOf } from '../../../kube/objects/json-patch.ts';
import type { KubeObject, Request } from '../../../kube/objects/objects.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../util/units.ts';
import {
  type Backend,
  type Dialect,
  limitsFor,
  type Route,
  type Rule,
  type RuleRecord,
  type Sides,
} from './dialect.ts';
import { copyOf } from './entries.ts';
import { foreignState, originalsOf, recordOf, weightsOf } from './record.ts';
import { exact, hasStable, ofRole, pairingOf, totalOf } from './rules.ts';

/** A patch's changes to one route rule, with the backends whose positions it relies on. */
export interface RuleChange {
  readonly relies: readonly Backend[];
  readonly operations: readonly Operation[];
  /** True if the rule has a canary backend after the change. */
  readonly hasCanary: boolean;
}

export type SetWeight = (backend: Backend, weight: number) => readonly Operation[];

/** Sets a backend's weight, whatever its value is when the patch arrives. */
export const fixWeight: SetWeight = ({ weightAt }, weight) => [addAt(weightAt, weight)];

/**
 * Skips the write only if the effective and the written weight are both correct. An effective weight that differs from
 * the written one can change with the other backends' weights.
 */
export const setWeight: SetWeight = (backend, weight) =>
  backend.weight === weight && (backend.written ?? weight) === weight ? [] : fixWeight(backend, weight);

const buildRouteTokenTest = (route: Route, token: FencingToken): Operation =>
  testOf(markPath(route.ref.kind, token), token.value);

const filterNonEmptyChanges = (changes: readonly RuleChange[]): readonly RuleChange[] =>
  changes.filter(({ operations }) => operations.length > 0);

const toJsonPatchOperations = (changes: readonly RuleChange[]): readonly Operation[] => [
  ...filterNonEmptyChanges(changes).flatMap(({ relies }) => relies.flatMap(({ identity }) => identity)),
  ...filterNonEmptyChanges(changes).flatMap(({ operations }) => operations),
];

const buildRoutePatch = (
  route: Route,
  adapter: Dialect,
  guards: readonly Operation[],
  operations: readonly Operation[],
  shouldTestOldText: boolean,
): readonly Request[] => {
  if (operations.every(({ op }) => op === 'test')) return [];
  return [jsonPatch(route.ref, [...guards, ...(adapter.encode?.(route, operations, shouldTestOldText) ?? operations)])];
};

/**
 * Builds a JSON Patch test that the route's spec is unchanged since it was read. An OpenShift Route has no generation,
 * and its status rarely changes, so its resourceVersion is tested instead.
 */
const buildUnchangedRouteTests = ({ object: { metadata } }: Route): readonly Operation[] => {
  const { generation, resourceVersion } = metadata;
  if (generation !== undefined) return [testOf('/metadata/generation', generation)];
  return resourceVersion === undefined ? [] : [testOf('/metadata/resourceVersion', resourceVersion)];
};

/**
 * Builds one patch with all changes to the route. The patch fails if the spec changed since it was read, or if another
 * run took over the rollout.
 */
export const forwardPatch = (
  route: Route,
  adapter: Dialect,
  serviceNames: Sides,
  holderToken: FencingToken,
  changes: readonly RuleChange[],
): readonly Request[] => {
  const { uid } = route.object.metadata;
  const identity = [...(uid === undefined ? [] : [testOf('/metadata/uid', uid)]), ...buildUnchangedRouteTests(route)];
  const needsDefinitions = changes.some(({ hasCanary }) => hasCanary);
  const definitions =
    (needsDefinitions ? adapter.define?.(route, serviceNames) : adapter.undefine?.(route, serviceNames)) ?? [];
  const operations = [...toJsonPatchOperations(changes), ...definitions];
  return buildRoutePatch(route, adapter, [...identity, buildRouteTokenTest(route, holderToken)], operations, true);
};

/**
 * Builds a rollback patch that tolerates other edits to the route, as long as the backends have not moved and rollback
 * is still allowed.
 */
export const backwardPatch = (
  route: Route,
  adapter: Dialect,
  rollbackToken: FencingToken,
  changes: readonly RuleChange[],
  shouldTestOldText: boolean,
): readonly Request[] =>
  buildRoutePatch(
    route,
    adapter,
    [buildRouteTokenTest(route, rollbackToken)],
    toJsonPatchOperations(changes),
    shouldTestOldText,
  );

/**
 * Returns a rule's stable and canary backend pairs. Fails with a message if an outside edit changed their number or
 * left a canary backend unpaired.
 */
const validateBackendPairs = (
  rule: Rule,
  record: RuleRecord,
  serviceNames: Sides,
): Result<ReturnType<typeof pairingOf>['pairs'], string> => {
  const { pairs, strays } = pairingOf(rule);
  if (pairs.length !== record.stable.length)
    return problem(
      `${rule.text} had ${record.stable.length} backends for Service ${serviceNames.service} and now has ${pairs.length}`,
    );
  return strays.length > 0 ? problem(`${rule.text} has a canary backend without a matching stable backend`) : ok(pairs);
};

/**
 * Multiplies the other backends' weights by the same factor as stable's. Fails if one of those weights was edited
 * during the rollout.
 */
const scaleOtherBackendWeights = (rule: Rule, record: RuleRecord): Result<readonly Operation[], string> => {
  const operations: Operation[] = [];
  for (const backend of multipliedIn(rule, record)) {
    const state = foreignState(record, backend);
    if (state === 'changed')
      return problem(`${rule.text}: the weight of ${backend.name} was changed to ${backend.weight} during the rollout`);
    if (state === 'original') operations.push(...setWeight(backend, backend.weight * (record.factor ?? 1)));
  }
  return ok(operations);
};

/** Lists the backends, other than stable and the canary, whose weights are multiplied during the rollout. */
export const multipliedIn = (rule: Rule, record: RuleRecord | null): readonly Backend[] =>
  record === null || (record.factor ?? 1) === 1 ? [] : ofRole(rule, 'foreign');

/**
 * Plans the operations that set the canary's share in one rule. A missing canary backend is added as a copy of
 * stable's.
 */
export const changeFor = (
  route: Route,
  rule: Rule,
  record: RuleRecord,
  {
    dialect: adapter,
    sides: serviceNames,
    canary,
  }: { readonly dialect: Dialect; readonly sides: Sides; readonly canary: BasisPoints },
): Result<RuleChange, string> => {
  const pairs = validateBackendPairs(rule, record, serviceNames);
  const scaleOperations = scaleOtherBackendWeights(rule, record);
  if (!pairs.ok) return pairs;
  if (!scaleOperations.ok) return scaleOperations;
  const keepsCanaryBackend = canary > 0 || adapter.zeroWeightEntry;
  const limits = limitsFor(adapter, route.object);
  // No other backend had a weight before the first write, so this is an outside edit that breaks the fixed total.
  if (limits.sum !== undefined && totalOf(ofRole(rule, 'foreign')) > 0)
    return problem(`${rule.text} now has other weighted backends, and all weights must add up to ${limits.sum.total}`);
  // The rule has no canary backend and does not need one.
  if (!keepsCanaryBackend && pairs.value.every(({ canary: entry }) => entry === null))
    return ok({ relies: [], operations: [], hasCanary: false });
  const weightOperations: Operation[] = [];
  const listOperations: Operation[] = [];
  const originals = originalsOf(
    record,
    pairs.value.map(({ stable }) => stable),
  );
  for (const [index, { stable, canary: entry }] of pairs.value.entries()) {
    const desiredWeights = weightsOf(record, originals[index], canary, limits);
    if (exact(desiredWeights.canary * 10_000) !== exact(canary * exact(desiredWeights.stable + desiredWeights.canary)))
      return problem(`${rule.text} supports only whole percentages`);
    const insertSetsStableWeight = entry === null && keepsCanaryBackend && adapter.opens?.(rule) === true;
    // An omitted weight may have a different default once the canary backend is added, so stable's weight is written
    // even if it seems correct.
    const setStableWeight = entry === null && stable.written === null ? fixWeight : setWeight;
    if (!insertSetsStableWeight && (entry !== null || keepsCanaryBackend))
      weightOperations.push(...setStableWeight(stable, desiredWeights.stable));
    if (entry === null && keepsCanaryBackend)
      listOperations.unshift(...adapter.insert(rule, stable, desiredWeights, serviceNames, route.object));
    if (entry !== null && keepsCanaryBackend) weightOperations.push(...setWeight(entry, desiredWeights.canary));
  }
  // Canary backends are removed at their own positions, because the list may have been reordered.
  if (!keepsCanaryBackend) listOperations.push(...removals(route, rule, adapter));
  const entries = pairs.value.flatMap(({ stable, canary: entry }) => [stable, ...(entry === null ? [] : [entry])]);
  return ok({
    relies: [...entries, ...multipliedIn(rule, record)],
    // Indexes refer to the original list, so insertions and removals come last and start from the end of the list.
    operations: [...weightOperations, ...scaleOperations.value, ...listOperations],
    hasCanary: keepsCanaryBackend,
  });
};

/** Builds the operations that remove a rule's canary backends, starting from the end of the list. */
export const removals = ({ object }: Route, rule: Rule, adapter: Dialect): readonly Operation[] =>
  [...ofRole(rule, 'canary')].reverse().flatMap((backend) => adapter.remove(rule, backend, object));

/**
 * Builds a JSON Patch test that the resulting backend list is as planned, for weights with a fixed total. If other
 * backends had gained weight, the total would be wrong and the controller would drop the whole host.
 */
const buildBackendListTest = ({ backends }: Rule, operations: readonly Operation[]): readonly Operation[] => {
  const [first] = backends;
  if (first === undefined) return [];
  const listPointer = first.at.slice(0, first.at.lastIndexOf('/'));
  const listOperations = operations.map((operation) => ({
    ...operation,
    path: operation.path.slice(listPointer.length),
  }));
  return [
    testOf(
      listPointer,
      applied(
        backends.map(({ fields }) => copyOf(fields)),
        listOperations,
      ),
    ),
  ];
};

/**
 * Plans a rule's rollback, which gives stable the combined weight of stable and the canary in the rule's current units.
 * If the stable backend was removed, the canary backend is pointed at stable, so that the rule never ends up empty or
 * with all weights at 0.
 */
export const returnFor = (
  route: Route,
  rule: Rule,
  {
    dialect: adapter,
    sides: serviceNames,
    set = setWeight,
  }: { readonly dialect: Dialect; readonly sides: Sides; readonly set?: SetWeight },
): RuleChange => {
  const { pairs, strays } = pairingOf(rule);
  const canaries = ofRole(rule, 'canary');
  const [first] = pairs;
  const hasCanary = canaries.length > 0;
  if (first === undefined) {
    const [replacementBackend] = totalOf(rule.backends) === 0 ? strays : [];
    const weightOperations =
      replacementBackend === undefined ? [] : set(replacementBackend, adapter.limits.sum?.total ?? 1);
    return {
      relies: strays,
      operations: [...weightOperations, ...strays.flatMap((backend) => adapter.rename(backend, serviceNames))],
      hasCanary,
    };
  }
  if (!hasCanary) return { relies: [], operations: [], hasCanary };
  const isEmpty = totalOf(canaries) + totalOf(ofRole(rule, 'stable')) === 0;
  // If the weights have a fixed total, other backends may hold all of it by now.
  const requiredTotal = adapter.limits.sum?.total;
  const missingWeight = requiredTotal === undefined ? 1 : Math.max(0, requiredTotal - totalOf(rule.backends));
  const stableOperations = pairs.flatMap(({ stable, canary }) => {
    const extraWeight = stable === first.stable ? totalOf(strays) + (isEmpty ? missingWeight : 0) : 0;
    return set(stable, exact(stable.weight + (canary?.weight ?? 0) + extraWeight));
  });
  const canaryOperations = adapter.zeroWeightEntry
    ? canaries.flatMap((backend) => set(backend, 0))
    : removals(route, rule, adapter);
  const operations = [...stableOperations, ...canaryOperations];
  const listTests =
    requiredTotal === undefined || operations.length === 0 ? [] : buildBackendListTest(rule, operations);
  return { relies: [...ofRole(rule, 'stable'), ...canaries], operations: [...operations, ...listTests], hasCanary };
};

/** An arbitrary canary weight. The position of the canary backend does not depend on its value. */
const PLACEHOLDER_WEIGHT: BasisPoints = 100;

/**
 * Returns the route as it will be after the first weight is set, so that the rollback patch can be prepared in advance.
 * The route is unchanged if it already has a canary backend or cannot have one.
 */
export const entered = (route: Route, adapter: Dialect, serviceNames: Sides, holderToken: FencingToken): Route => {
  if (serviceNames.canaryService === null || route.rules.some((rule) => ofRole(rule, 'canary').length > 0))
    return route;
  const limits = limitsFor(adapter, route.object);
  const changes = route.rules.filter(hasStable).flatMap((rule) => {
    const change = changeFor(route, rule, recordOf(rule, limits), {
      dialect: adapter,
      sides: serviceNames,
      canary: PLACEHOLDER_WEIGHT,
    });
    return change.ok ? [change.value] : [];
  });
  const object: KubeObject = forwardPatch(route, adapter, serviceNames, holderToken, changes).reduce(
    (patchedObject, { body }) => JSON.parse(JSON.stringify(applied(patchedObject, body as readonly Operation[]))),
    JSON.parse(JSON.stringify(route.object)),
  );
  const rules = adapter.rules(object, serviceNames);
  return rules.ok ? { ...route, object, rules: rules.value } : route;
};
