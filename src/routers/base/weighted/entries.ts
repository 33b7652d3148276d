import { addAt, type Operation, removeAt, testOf, valueAt } from '../../../kube/objects/json-patch.ts';
import type { ServiceHost } from '../../../kube/objects/service-host.ts';
import { type Fields, isFields } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';
import { ok, problem, type Result } from '../../../util/units.ts';
import type { Backend, Dialect, Role, Rule, Sides } from './dialect.ts';
import { weightIn } from './rules.ts';

/** One backend, as described by a dialect. */
export interface Described {
  /** See `roleOf`. */
  readonly role: Role;
  /** As messages name it. */
  readonly name: string;
  /** The same for an entry of stable's and its copy, where a list may have several: the port, mostly. */
  readonly pair: string;
  /**
   * Identifies the entry; equal keys are distinguished by order. It is saved with the rollout, so its format must not
   * change.
   */
  readonly key: string;
  /**
   * The members that make the entry what it is, as JSON Pointers from the entry on: `/name`, `/port`. A patch that relies on
   * its place tests those that it has.
   */
  readonly identity: readonly string[];
}

export interface Listing {
  /** The member that holds the weight. */
  readonly weight: string;
  /** The effective weight of an entry without one, given the list's explicit weights. */
  readonly absent: (written: readonly (number | null)[]) => number;
  /** Digits after the point, as in the `limits` of the dialect. Absent: weights are whole. */
  readonly decimals?: 1 | 2;
}

/** Classifies an entry by its Service. null: it has no identifiable Service. */
export const roleOf = (service: ServiceHost | null, sides: Sides): Role => {
  if (service === null || service.namespace !== sides.namespace) return 'foreign';
  if (service.name === sides.service) return 'stable';
  return service.name === sides.canaryService ? 'canary' : 'foreign';
};

/** JSON Patch tests that the entry at this position is the one that was read. */
export const identityTests = (entry: Fields, at: string, identity: Described['identity']): readonly Operation[] =>
  identity.flatMap((pointer) => {
    const value = valueAt(entry, pointer) ?? '';
    return value === '' ? [] : [testOf(`${at}${pointer}`, value as Json)];
  });

/** Each entry without a weight counts as one. */
export const ONE_IF_ABSENT: Listing = { weight: 'weight', absent: () => 1 };
/** An entry without a weight gets everything when it is alone, and nothing beside others. */
export const NONE_IF_ABSENT: Listing = { weight: 'weight', absent: (written) => (written.length === 1 ? 1 : 0) };

/** The backends of a list at a JSON Pointer. null: it is no list, or an entry is none that is known. */
export const readEntries = (
  list: unknown,
  at: string,
  describe: (entry: Fields) => Described | null,
  { weight, absent, decimals }: Listing = ONE_IF_ABSENT,
): readonly Backend[] | null => {
  if (!Array.isArray(list) || !list.every(isFields)) return null;
  const weights = list.map((entry) => entry[weight] ?? null);
  if (!weights.every((value) => value === null || weightIn(value, decimals) !== null)) return null;
  const written = weights.map((value) => weightIn(value, decimals));
  const times = new Map<string, number>();
  const backends: Backend[] = [];
  for (const [index, fields] of list.entries()) {
    const described = describe(fields);
    if (described === null) return null;
    const { role, name, pair, key, identity } = described;
    const time = times.get(key) ?? 0;
    times.set(key, time + 1);
    const own = `${at}/${index}`;
    backends.push({
      role,
      name,
      pair,
      at: own,
      weightAt: `${own}/${weight}`,
      weight: written[index] ?? absent(written),
      written: written[index] ?? null,
      key: `${key}#${time}`,
      identity: identityTests(fields, own, identity),
      fields,
    });
  }
  return backends;
};

/** The rules of a list. `read` answers with an item's rule, with what is wrong with it, or with null where it is none. */
export const readRules = <Item>(
  list: readonly Item[],
  read: (item: Item, index: number) => Rule | string | null,
): Result<readonly Rule[], string> => {
  const all = list.map(read);
  const wrong = all.find((one) => typeof one === 'string');
  return wrong === undefined ? ok(all.filter((one): one is Rule => one !== null)) : problem(wrong);
};

/** JSON as it was read: `Fields` of an API answer hold nothing else. */
export const copyOf = (fields: Fields, changes: Readonly<Record<string, Json>> = {}): Json =>
  JSON.parse(JSON.stringify({ ...fields, ...changes }));

/** Puts a value right after an entry of a list. */
export const addAfter = ({ at }: Pick<Backend, 'at'>, value: Json): Operation => {
  const cut = at.lastIndexOf('/');
  return addAt(`${at.slice(0, cut)}/${Number(at.slice(cut + 1)) + 1}`, value);
};

/** Entries of a plain list go as they came. */
export const removeEntry: Dialect['remove'] = (_rule, { at }) => [removeAt(at)];

/**
 * Write operations for a plain list whose entries name their Service in one field. `place` is the list's path for
 * display.
 */
export const namedEntries = (
  member: string,
  place: (rule: Rule) => string,
): Pick<Dialect, 'insert' | 'remove' | 'rename' | 'fields'> => {
  const entryOf = (name: string | null): string => (member === 'name' ? `[${name}]` : `[${member}=${name}]`);
  return {
    insert: (_rule, stable, { canary }, { canaryService }) => [
      addAfter(stable, copyOf(stable.fields, { [member]: canaryService, weight: canary })),
    ],
    remove: removeEntry,
    rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/${member}`, service)]),
    fields: (rule, { service, canaryService }, multiplied) => {
      const list = place(rule);
      return [
        `${list}${entryOf(canaryService)}`,
        multiplied ? `${list}[].weight` : `${list}${entryOf(service)}.weight`,
      ];
    },
  };
};
