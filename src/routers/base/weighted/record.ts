// A route's weights before the first write, as they are saved, and the canary's share now.
import { refKey, refText } from '../../../kube/objects/objects.ts';
import { formatWeight } from '../../../util/format.ts';
import { countOf, fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import type { Backend, Limits, Recorded, Role, Route, Rule, RuleRecord, Sides, Weights } from './dialect.ts';
import { exact, hasStable, ofRole, pairingOf, partsOf, stepsOf, weightIn } from './rules.ts';

const divisor = (a: number, b: number): number => (b === 0 ? a : divisor(b, a % b));

/** Counted in the smallest steps that a weight can have. */
const factorOf = (rule: Rule, parts: number, steps: number): number | null => {
  const weights = ofRole(rule, 'stable').map(({ weight }) => Math.round(weight * steps));
  const shared = ofRole(rule, 'foreign').some(({ weight }) => weight > 0);
  if (!shared && new Set(weights).size === 1) return null;
  return parts / weights.reduce(divisor, parts);
};

const recorded = ({ written, weight }: Backend): Recorded => ({ written, counts: weight });

export const recordOf = (rule: Rule, limits: Limits): RuleRecord => {
  const record = {
    index: rule.index,
    text: rule.text,
    signature: rule.signature,
    factor: factorOf(rule, partsOf(limits), stepsOf(limits)),
    stable: ofRole(rule, 'stable').map((backend) => ({ ...recorded(backend), pair: backend.pair })),
    foreign: ofRole(rule, 'foreign').map((backend) => ({ key: backend.key, ...recorded(backend) })),
    form: rule.form,
  };
  if (limits.relative?.coarser === undefined || fits(record, limits)) return record;
  const coarser = { ...record, factor: factorOf(rule, limits.relative.coarser, 1) };
  return fits(coarser, limits) ? coarser : record;
};

/** Whether tenths of a percent have no whole number in the rule. */
export const isCoarse = ({ factor, stable }: RuleRecord): boolean =>
  factor !== null && stable.some(({ counts }) => (counts * factor) % 1000 !== 0);

/** Whether the rule's weights, multiplied, stay within what the API takes. */
export const fits = ({ factor, stable, foreign }: RuleRecord, { relative, sum }: Limits): boolean => {
  if (factor === null) return true;
  if (sum !== undefined && factor !== 1) return false;
  const largest = relative?.largest ?? sum?.total ?? 0;
  return [...stable, ...foreign].every(({ counts }) => counts * factor <= largest);
};

/** The weights of a pair of entries for `canary` of stable's part. `original` is stable's weight before the first write. */
export const weightsOf = (
  record: RuleRecord,
  original: Recorded | undefined,
  canary: BasisPoints,
  limits: Limits,
): Weights => {
  const steps = stepsOf(limits);
  const whole = limits.sum?.total ?? (canary % 100 === 0 ? 100 : partsOf(limits));
  const total = record.factor === null ? whole : (original?.counts ?? 1) * record.factor;
  const part = Math.round((total * steps * canary) / 10_000) / steps;
  return { stable: exact(total - part), canary: part };
};

/** The original state of each stable entry, matched by pair key and then by position. undefined: the entry is new. */
export const originalsOf = (record: RuleRecord, stables: readonly Backend[]): readonly (Recorded | undefined)[] => {
  const left = [...record.stable];
  const taken = (at: number): Recorded | undefined => (at < 0 ? undefined : left.splice(at, 1)[0]);
  const same = stables.map((stable) => taken(left.findIndex(({ pair }) => pair === stable.pair)));
  return same.map((original) => original ?? left.shift());
};

/** Whether another backend's weight is original, multiplied or edited. null: the backend is new. */
export const foreignState = (record: RuleRecord, backend: Backend): 'original' | 'multiplied' | 'changed' | null => {
  const known = record.foreign.find(({ key }) => key === backend.key);
  if (known === undefined) return null;
  if (backend.weight === known.counts * (record.factor ?? 1)) return 'multiplied';
  return backend.weight === known.counts ? 'original' : 'changed';
};

/** The form in which a route's part of `original` is saved. */
export const recordsOf = (route: Route, limits: Limits): Json =>
  route.rules.filter(hasStable).map((rule) => JSON.parse(JSON.stringify(recordOf(rule, limits))));

const recordedIn = (value: unknown): Recorded => {
  const { written, counts } = fieldsOf(value);
  return { written: weightIn(written, 2), counts: weightIn(counts, 2) ?? 1 };
};

/** The records of a route. The state was in the cluster: what has not the form of a record is not one. */
export const recordsIn = (original: Json | undefined, { ref }: Pick<Route, 'ref'>): readonly RuleRecord[] =>
  listOf(fieldsOf(original)[refKey(ref)]).flatMap((value) => {
    const { index, text, signature, factor, stable, foreign, form } = fieldsOf(value);
    const [number, match] = [countOf(index), textOf(signature)];
    const multiple = factor === null ? null : countOf(factor);
    if (number === null || match === null || multiple === 0) return [];
    const others = listOf(foreign).flatMap((entry) => {
      const key = textOf(fieldsOf(entry)['key']);
      return key === null ? [] : [{ key, ...recordedIn(entry) }];
    });
    return [
      {
        index: number,
        text: textOf(text) ?? `rule ${number}`,
        signature: match,
        factor: multiple,
        stable: listOf(stable).map((one) => ({ ...recordedIn(one), pair: textOf(fieldsOf(one)['pair']) })),
        foreign: others,
        form: (form ?? null) as Json,
      },
    ];
  });

export interface Located {
  readonly ours: readonly { readonly record: RuleRecord; readonly rule: Rule | null }[];
  /** Rules with stable and without an entry of ours that were not there at the start. */
  readonly added: readonly Rule[];
  /** Rules that got an entry of ours by somebody else's hand: a copied rule. */
  readonly strange: readonly Rule[];
}

/** Finds the recorded rules again, wherever foreign edits have moved them: by what they match, then by our entry. */
export const locate = (route: Route, records: readonly RuleRecord[]): Located => {
  const has = (role: Role) => (rule: Rule) => ofRole(rule, role).length > 0;
  const found = new Map<RuleRecord, Rule>();
  const claim = (fits: (record: RuleRecord, rule: Rule) => boolean): void => {
    for (const record of records.filter((one) => !found.has(one))) {
      const taken = new Set(found.values());
      const rule = route.rules.find((one) => !taken.has(one) && fits(record, one));
      if (rule !== undefined) found.set(record, rule);
    }
  };
  claim((record, rule) => record.signature === rule.signature && has('canary')(rule));
  claim((record, rule) => record.signature === rule.signature && has('stable')(rule));
  claim((_record, rule) => has('canary')(rule));
  claim((record, rule) => record.signature === rule.signature);
  const rest = route.rules.filter((rule) => ![...found.values()].includes(rule));
  return {
    ours: records.map((record) => ({ record, rule: found.get(record) ?? null })),
    added: rest.filter((rule) => has('stable')(rule) && !has('canary')(rule)),
    strange: rest.filter(has('canary')),
  };
};

/** The share of the canary that a rule's weights mean; 'absent' when it has no entry of ours. */
const shareOf = (
  rule: Rule,
  record: RuleRecord | null,
  pairs: readonly { readonly stable: Backend; readonly canary: Backend | null }[],
): Result<BasisPoints | 'absent', string> => {
  if (pairs.every(({ canary }) => canary === null)) return ok('absent');
  const shares = new Set<BasisPoints>();
  const originals =
    record === null
      ? []
      : originalsOf(
          record,
          pairs.map(({ stable }) => stable),
        );
  for (const [index, { stable, canary }] of pairs.entries()) {
    if (canary === null) return problem(`${rule.text} lost a canary backend`);
    const total = exact(stable.weight + canary.weight);
    const wanted = record?.factor == null ? null : (originals[index]?.counts ?? 1) * record.factor;
    if (wanted !== null && wanted !== total)
      return problem(`${rule.text}: the stable and canary weights add up to ${total} instead of ${wanted}`);
    if (total > 0) shares.add(Math.round((canary.weight * 10_000) / total));
  }
  const [share, other] = [...shares];
  if (share === undefined) return problem(`${rule.text}: the stable and canary weights are all 0`);
  return other === undefined ? ok(share) : problem(`${rule.text}: its canary backends have inconsistent weights`);
};

type Share = BasisPoints | 'absent';

/** A weight that was multiplied for the rollout and then changed by somebody: the rule's proportions are not ours now. */
const changedForeign = (rule: Rule, record: RuleRecord | null): string | null => {
  if (record === null || (record.factor ?? 1) === 1) return null;
  const changed = ofRole(rule, 'foreign').find((backend) => {
    const state = foreignState(record, backend);
    return state === 'original' || state === 'changed';
  });
  return changed === undefined
    ? null
    : `${rule.text}: the weight of ${changed.name} was changed to ${changed.weight} outside this rollout`;
};

const ruleShare = (rule: Rule, record: RuleRecord | null, sides: Sides): Result<Share, string> => {
  const { pairs, strays } = pairingOf(rule);
  if (pairs.length === 0) return problem(`${rule.text} lost its backend for Service ${sides.service}`);
  if (strays.length > 0) return problem(`${rule.text} has a canary backend without a matching stable backend`);
  const share = shareOf(rule, record, pairs);
  if (!share.ok || share.value === 'absent') return share;
  const changed = changedForeign(rule, record);
  return changed === null ? share : problem(changed);
};

const rulesOf = (
  route: Route,
  original: Json | undefined,
): readonly { readonly record: RuleRecord | null; readonly rule: Rule | null }[] => {
  if (original === undefined)
    return route.rules
      .filter((rule) => ofRole(rule, 'stable').length + ofRole(rule, 'canary').length > 0)
      .map((rule) => ({ record: null, rule }));
  const { ours, strange } = locate(route, recordsIn(original, route));
  return [...ours, ...strange.map((rule) => ({ record: null, rule }))];
};

const shareText = (share: Share): string => (share === 'absent' ? 'no canary backend' : formatWeight(share));

/**
 * The share that the weights of all routes give the canary: 0 where none has an entry of it. The problem names the rule
 * that lost something of ours, or the two that disagree.
 */
export const currentShare = (
  routes: readonly { readonly route: Route }[],
  sides: Sides,
  original: Json | undefined,
): Result<BasisPoints, string> => {
  const shares = new Map<Share, string>();
  for (const { route } of routes) {
    const where = refText(route.ref);
    for (const { record, rule } of rulesOf(route, original)) {
      if (rule === null) return problem(`${where}: the rule originally at ${record?.text} was removed`);
      const share = ruleShare(rule, record, sides);
      if (!share.ok) return problem(`${where}: ${share.problem}`);
      if (!shares.has(share.value)) shares.set(share.value, `${where} ${rule.text}`);
    }
  }
  const [first, second] = [...shares];
  if (first === undefined) return problem(`no rule routes to Service ${sides.service}`);
  return second === undefined
    ? ok(first[0] === 'absent' ? 0 : first[0])
    : problem(`${first[1]} has ${shareText(first[0])}, ${second[1]} has ${shareText(second[0])}`);
};
