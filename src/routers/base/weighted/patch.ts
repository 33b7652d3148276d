// JSON Patches that set weights, and those that roll them back.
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

/** A patch's changes to one rule, with the entries whose position it relies on. */
export interface RuleChange {
  readonly relies: readonly Backend[];
  readonly operations: readonly Operation[];
  /** Whether the canary has an entry in the rule afterwards. */
  readonly hasCanary: boolean;
}

export type SetWeight = (backend: Backend, weight: number) => readonly Operation[];

/** Whatever the weight is when the patch arrives. */
export const fixWeight: SetWeight = ({ weightAt }, weight) => [addAt(weightAt, weight)];

/** A weight that counts as something else than it says is written: what it counts may change with the others'. */
export const setWeight: SetWeight = (backend, weight) =>
  backend.weight === weight && (backend.written ?? weight) === weight ? [] : fixWeight(backend, weight);

const tokenTest = (route: Route, token: FencingToken): Operation =>
  testOf(markPath(route.ref.kind, token), token.value);

const touched = (changes: readonly RuleChange[]): readonly RuleChange[] =>
  changes.filter(({ operations }) => operations.length > 0);

const operationsOf = (changes: readonly RuleChange[]): readonly Operation[] => [
  ...touched(changes).flatMap(({ relies }) => relies.flatMap(({ identity }) => identity)),
  ...touched(changes).flatMap(({ operations }) => operations),
];

const requestOf = (
  route: Route,
  dialect: Dialect,
  guards: readonly Operation[],
  operations: readonly Operation[],
  exact: boolean,
): readonly Request[] => {
  if (operations.every(({ op }) => op === 'test')) return [];
  return [jsonPatch(route.ref, [...guards, ...(dialect.encode?.(route, operations, exact) ?? operations)])];
};

/**
 * Tests that the spec is unchanged since it was read. An OpenShift Route has no generation, and its status changes
 * rarely, so its resourceVersion is used.
 */
const versionTest = ({ object: { metadata } }: Route): readonly Operation[] => {
  const { generation, resourceVersion } = metadata;
  if (generation !== undefined) return [testOf('/metadata/generation', generation)];
  return resourceVersion === undefined ? [] : [testOf('/metadata/resourceVersion', resourceVersion)];
};

/** One forward patch for the route: refused when anybody wrote its spec since it was read, or took the rollout over. */
export const forwardPatch = (
  route: Route,
  dialect: Dialect,
  sides: Sides,
  holder: FencingToken,
  changes: readonly RuleChange[],
): readonly Request[] => {
  const { uid } = route.object.metadata;
  const identity = [...(uid === undefined ? [] : [testOf('/metadata/uid', uid)]), ...versionTest(route)];
  const needed = changes.some(({ hasCanary }) => hasCanary);
  const definitions = (needed ? dialect.define?.(route, sides) : dialect.undefine?.(route, sides)) ?? [];
  const operations = [...operationsOf(changes), ...definitions];
  return requestOf(route, dialect, [...identity, tokenTest(route, holder)], operations, true);
};

/** A patch that survives other edits, as long as the entries have not moved and rollback is still allowed. */
export const backwardPatch = (
  route: Route,
  dialect: Dialect,
  wayBack: FencingToken,
  changes: readonly RuleChange[],
  exact: boolean,
): readonly Request[] => requestOf(route, dialect, [tokenTest(route, wayBack)], operationsOf(changes), exact);

/** The pairs of a rule as a plan needs them; the problem says what somebody did to them. */
const pairsIn = (
  rule: Rule,
  record: RuleRecord,
  sides: Sides,
): Result<ReturnType<typeof pairingOf>['pairs'], string> => {
  const { pairs, strays } = pairingOf(rule);
  if (pairs.length !== record.stable.length)
    return problem(
      `${rule.text} had ${record.stable.length} backends for Service ${sides.service} and now has ${pairs.length}`,
    );
  return strays.length > 0 ? problem(`${rule.text} has a canary backend without a matching stable backend`) : ok(pairs);
};

/** Foreign weights, multiplied like stable's; the problem names one that somebody changed. */
const multiply = (rule: Rule, record: RuleRecord): Result<readonly Operation[], string> => {
  const operations: Operation[] = [];
  for (const backend of multipliedIn(rule, record)) {
    const state = foreignState(record, backend);
    if (state === 'changed')
      return problem(`${rule.text}: the weight of ${backend.name} was changed to ${backend.weight} during the rollout`);
    if (state === 'original') operations.push(...setWeight(backend, backend.weight * (record.factor ?? 1)));
  }
  return ok(operations);
};

/** The entries of others whose weights are multiplied for the rollout. */
export const multipliedIn = (rule: Rule, record: RuleRecord | null): readonly Backend[] =>
  record === null || (record.factor ?? 1) === 1 ? [] : ofRole(rule, 'foreign');

/** Sets the canary share in a rule, adding a copy after stable's entry if there is no canary entry. */
export const changeFor = (
  route: Route,
  rule: Rule,
  record: RuleRecord,
  { dialect, sides, canary }: { readonly dialect: Dialect; readonly sides: Sides; readonly canary: BasisPoints },
): Result<RuleChange, string> => {
  const found = pairsIn(rule, record, sides);
  const multiplied = multiply(rule, record);
  if (!found.ok) return found;
  if (!multiplied.ok) return multiplied;
  const keeps = canary > 0 || dialect.zeroWeightEntry;
  const limits = limitsFor(dialect, route.object);
  // Before the first write nobody else had a weight: somebody gave them one since.
  if (limits.sum !== undefined && totalOf(ofRole(rule, 'foreign')) > 0)
    return problem(`${rule.text} now has other weighted backends, and all weights must add up to ${limits.sum.total}`);
  // Nothing of ours is in the rule, and nothing is to be.
  if (!keeps && found.value.every(({ canary: entry }) => entry === null))
    return ok({ relies: [], operations: [], hasCanary: false });
  const weights: Operation[] = [];
  const moves: Operation[] = [];
  const originals = originalsOf(
    record,
    found.value.map(({ stable }) => stable),
  );
  for (const [index, { stable, canary: entry }] of found.value.entries()) {
    const wanted = weightsOf(record, originals[index], canary, limits);
    if (exact(wanted.canary * 10_000) !== exact(canary * exact(wanted.stable + wanted.canary)))
      return problem(`${rule.text} supports only whole percentages`);
    const isOpened = entry === null && keeps && dialect.opens?.(rule) === true;
    // A weight that is absent may count otherwise as soon as another entry is there, although it reads the same now.
    const setStable = entry === null && stable.written === null ? fixWeight : setWeight;
    if (!isOpened && (entry !== null || keeps)) weights.push(...setStable(stable, wanted.stable));
    if (entry === null && keeps) moves.unshift(...dialect.insert(rule, stable, wanted, sides, route.object));
    if (entry !== null && keeps) weights.push(...setWeight(entry, wanted.canary));
  }
  // Uses the entries' own positions, because they may have been reordered.
  if (!keeps) moves.push(...removals(route, rule, dialect));
  const entries = found.value.flatMap(({ stable, canary: entry }) => [stable, ...(entry === null ? [] : [entry])]);
  return ok({
    relies: [...entries, ...multipliedIn(rule, record)],
    // Indexes are those before the first insertion or removal, so these come last, from the end of the list on.
    operations: [...weights, ...multiplied.value, ...moves],
    hasCanary: keeps,
  });
};

/** Takes the canary's entries out, from the end of the list on. */
export const removals = ({ object }: Route, rule: Rule, dialect: Dialect): readonly Operation[] =>
  [...ofRole(rule, 'canary')].reverse().flatMap((one) => dialect.remove(rule, one, object));

/**
 * For a fixed sum, tests that the resulting list is as planned. If other backends have gained weight, the sum would be
 * wrong and the controller would drop the whole host.
 */
const sealOf = ({ backends }: Rule, operations: readonly Operation[]): readonly Operation[] => {
  const [first] = backends;
  if (first === undefined) return [];
  const at = first.at.slice(0, first.at.lastIndexOf('/'));
  const inside = operations.map((operation) => ({ ...operation, path: operation.path.slice(at.length) }));
  return [
    testOf(
      at,
      applied(
        backends.map(({ fields }) => copyOf(fields)),
        inside,
      ),
    ),
  ];
};

/**
 * Returns a rule's traffic to stable: what stable and canary have together is stable's again, in whatever unit the rule
 * counts now. An entry of the canary whose stable one was taken away becomes stable's, so that no rule is left with none,
 * nor with a weight of 0 for all.
 */
export const returnFor = (
  route: Route,
  rule: Rule,
  { dialect, sides, set = setWeight }: { readonly dialect: Dialect; readonly sides: Sides; readonly set?: SetWeight },
): RuleChange => {
  const { pairs, strays } = pairingOf(rule);
  const canaries = ofRole(rule, 'canary');
  const [first] = pairs;
  const hasCanary = canaries.length > 0;
  if (first === undefined) {
    const [heir] = totalOf(rule.backends) === 0 ? strays : [];
    const weight = heir === undefined ? [] : set(heir, dialect.limits.sum?.total ?? 1);
    return {
      relies: strays,
      operations: [...weight, ...strays.flatMap((one) => dialect.rename(one, sides))],
      hasCanary,
    };
  }
  if (!hasCanary) return { relies: [], operations: [], hasCanary };
  const isEmpty = totalOf(canaries) + totalOf(ofRole(rule, 'stable')) === 0;
  // With a fixed sum, other backends may have all of it by now.
  const whole = dialect.limits.sum?.total;
  const missing = whole === undefined ? 1 : Math.max(0, whole - totalOf(rule.backends));
  const returned = pairs.flatMap(({ stable, canary }) => {
    const extra = stable === first.stable ? totalOf(strays) + (isEmpty ? missing : 0) : 0;
    return set(stable, exact(stable.weight + (canary?.weight ?? 0) + extra));
  });
  const gone = dialect.zeroWeightEntry ? canaries.flatMap((one) => set(one, 0)) : removals(route, rule, dialect);
  const operations = [...returned, ...gone];
  const sealed = whole === undefined || operations.length === 0 ? [] : sealOf(rule, operations);
  return { relies: [...ofRole(rule, 'stable'), ...canaries], operations: [...operations, ...sealed], hasCanary };
};

/** Any: an entry's place does not depend on it. */
const SOME: BasisPoints = 100;

/**
 * The route as it will be after the first weight, so that the rollback patch can be prepared in advance. Unchanged if
 * the canary already has an entry or cannot have one.
 */
export const entered = (route: Route, dialect: Dialect, sides: Sides, holder: FencingToken): Route => {
  if (sides.canaryService === null || route.rules.some((rule) => ofRole(rule, 'canary').length > 0)) return route;
  const limits = limitsFor(dialect, route.object);
  const changes = route.rules.filter(hasStable).flatMap((rule) => {
    const change = changeFor(route, rule, recordOf(rule, limits), { dialect, sides, canary: SOME });
    return change.ok ? [change.value] : [];
  });
  const object: KubeObject = forwardPatch(route, dialect, sides, holder, changes).reduce(
    (now, { body }) => JSON.parse(JSON.stringify(applied(now, body as readonly Operation[]))),
    JSON.parse(JSON.stringify(route.object)),
  );
  const rules = dialect.rules(object, sides);
  return rules.ok ? { ...route, object, rules: rules.value } : route;
};
