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

const putBack = (
  backend: Backend,
  { written, counts }: { readonly written: number | null; readonly counts: number },
  exactly: boolean,
): readonly Operation[] => {
  const isSame = written === null ? !exactly : (backend.written ?? written) === written;
  if (backend.weight === counts && isSame) return [];
  if (written !== null) return [addAt(backend.weightAt, written)];
  return backend.written === null ? [] : [removeAt(backend.weightAt)];
};

/**
 * Takes the canary's entries out of a rule and puts its weights back. Where somebody changed a multiplied weight of
 * another backend, the rule stays multiplied: the proportions are right, and a guess would not be.
 */
export const restoreFor = (
  route: Route,
  rule: Rule,
  record: RuleRecord | null,
  { dialect, sides }: { readonly dialect: Dialect; readonly sides: Sides },
): RuleChange => {
  const canaries = ofRole(rule, 'canary');
  const stables = ofRole(rule, 'stable');
  if (stables.length === 0)
    return { relies: canaries, operations: canaries.flatMap((one) => dialect.rename(one, sides)), hasCanary: false };
  const relies = [...stables, ...canaries, ...multipliedIn(rule, record)];
  const isOpened = record !== null && record.form !== null && canonical(rule.form) !== canonical(record.form);
  const closed = isOpened ? (dialect.close?.(rule, record, route.object) ?? null) : null;
  if (closed !== null) return { relies, operations: closed, hasCanary: false };
  // With a fixed sum, stable's original weight may no longer fit.
  const isRelative = limitsFor(dialect, route.object).sum === undefined;
  const weights =
    record !== null && isRelative && !wouldEmpty(rule, record)
      ? restoredWeights(rule, record, dialect)
      : returnedWeights(route, rule, { dialect, sides });
  return { relies, operations: [...weights, ...removals(route, rule, dialect)], hasCanary: false };
};

const returnedWeights = (
  route: Route,
  rule: Rule,
  context: { readonly dialect: Dialect; readonly sides: Sides },
): readonly Operation[] =>
  returnFor(route, rule, context).operations.filter(({ path }) =>
    ofRole(rule, 'stable').some(({ weightAt }) => path === weightAt),
  );

/** Whether nobody would get anything: of stable's entries somebody has left only such as had no weight at the start. */
const wouldEmpty = (rule: Rule, record: RuleRecord): boolean => {
  const stables = ofRole(rule, 'stable');
  const originals = originalsOf(record, stables);
  const others = ofRole(rule, 'foreign').map(
    (backend) => record.foreign.find(({ key }) => key === backend.key)?.counts ?? backend.weight,
  );
  const all = [...stables.map((stable, index) => originals[index]?.counts ?? stable.weight), ...others];
  return all.every((weight) => weight === 0);
};

/**
 * Whether weights would count less than they did if they were absent again: the rule had one entry, which got everything
 * without a weight, or all shared alike without any, and somebody added another since.
 */
const wouldLose = (rule: Rule, record: RuleRecord, { noneIfAbsent }: Dialect): boolean =>
  noneIfAbsent === true &&
  (ofRole(rule, 'stable').length > record.stable.length ||
    ofRole(rule, 'foreign').some(({ key }) => !record.foreign.some((known) => known.key === key))) &&
  [...record.stable, ...record.foreign].some(({ written, counts }) => counts > (written ?? 0));

/** Stable's weight with that of the canary, as it counts now. */
const keptWeight = (rule: Rule, index: number): readonly Operation[] => {
  const pair = pairingOf(rule).pairs[index];
  if (pair === undefined || pair.stable.written === null) return [];
  return setWeight(pair.stable, pair.stable.weight + (pair.canary?.weight ?? 0));
};

/** A weight that was absent becomes absent again, although it may read the same, where the canary had an entry. */
const restoredWeights = (rule: Rule, record: RuleRecord, dialect: Dialect): readonly Operation[] => {
  const exactly = ofRole(rule, 'canary').length > 0;
  const foreign = multipliedIn(rule, record);
  const changed = foreign.some((backend) => foreignState(record, backend) === 'changed');
  const multiple = changed ? (record.factor ?? 1) : 1;
  if (wouldLose(rule, record, dialect)) return ofRole(rule, 'stable').flatMap((_, index) => keptWeight(rule, index));
  const stables = ofRole(rule, 'stable');
  const originals = originalsOf(record, stables);
  const stable = stables.flatMap((backend, index) => {
    const original = originals[index] ?? record.stable.at(-1) ?? { written: null, counts: 1 };
    const counts = original.counts * multiple;
    return putBack(backend, multiple === 1 ? original : { written: counts, counts }, exactly);
  });
  if (changed) return stable;
  return [
    ...stable,
    ...foreign.flatMap((backend) => {
      const known = record.foreign.find(({ key }) => key === backend.key);
      return known === undefined ? [] : putBack(backend, known, exactly);
    }),
  ];
};
