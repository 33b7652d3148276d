import { atInput, type ConfigFinding, findingAt } from '../../findings/position.ts';
import { type Entry, entryOf, type MapTree, relocated, type Tree } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';

export const ENVIRONMENTS = 'environments';

/** Each is read in every run. */
const MOST = 100;

export interface Environment {
  readonly name: string;
  /** With the paths that they would have at the top of the file. */
  readonly entries: readonly Entry[];
}

export interface Environments {
  readonly all: readonly Environment[];
  /**
   * The overrides of the selected environment; empty if none is selected. null: it does not exist, which is reported.
   */
  readonly chosen: readonly Entry[] | null;
  readonly issues: readonly ConfigFinding[];
}

/** GitHub's own environments, whose name is usually passed on, do not differ by their capitals either. */
export const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

export const isEmpty = (tree: Tree): boolean => tree.kind === 'scalar' && tree.value === null;

export const overridesOf = ({ key, value }: Entry): Environment => {
  const own = relocated(value, (place) => ({ ...place, path: place.path.slice(value.place.path.length + 1) }));
  return { name: key, entries: own.kind === 'map' ? own.entries : [] };
};

const formIssues = (tree: Tree): readonly ConfigFinding[] => {
  if (tree.kind !== 'map' || tree.entries.length === 0)
    return [
      findingAt(
        'invalid-environment',
        tree.place,
        'Expected a map of environments by name, such as `staging: { weights: 50 }`',
      ),
    ];
  if (tree.entries.length > MOST)
    return [
      findingAt(
        'invalid-environment',
        tree.place,
        `Too many environments (${tree.entries.length}). The maximum is ${MOST}`,
      ),
    ];
  return tree.entries.flatMap(({ key, place, value }, index) => {
    if (tree.entries.slice(0, index).some((other) => isSameName(other.key, key)))
      return [
        findingAt(
          'invalid-environment',
          place,
          `Environment ${quote(key)} is defined twice, with different capitalisation. Remove one`,
        ),
      ];
    const message = `Environment ${quote(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
    return value.kind === 'map' || isEmpty(value) ? [] : [findingAt('invalid-environment', place, message)];
  });
};

/**
 * `name` is '' if none is selected. If the file has no environments, any name is valid and only labels deployment
 * records.
 */
export const environmentsIn = (file: MapTree, name: string): Environments => {
  const tree = entryOf(file, ENVIRONMENTS)?.value;
  if (tree === undefined) return { all: [], chosen: [], issues: [] };
  const issues = formIssues(tree);
  const all = tree.kind === 'map' ? tree.entries.slice(0, MOST).map(overridesOf) : [];
  const chosen = name === '' ? [] : (all.find((one) => isSameName(one.name, name))?.entries ?? null);
  if (chosen !== null || all.length === 0) return { all, chosen, issues };
  const known = all.map((one) => one.name);
  const message = `\`${file.place.file}\` has no environment ${quote(name)}${suggestion(name, known)}`;
  return { all, chosen, issues: [...issues, findingAt('invalid-environment', atInput('environment'), message)] };
};

/** Whether a key gives way to one of these: its namesake, or the other way to write the steps. */
export const isReplaced = (key: string, by: readonly string[]): boolean =>
  by.includes(key) ||
  (key === 'steps' && by.includes('weights')) ||
  (['weights', 'interval', 'strategy', 'keep-stable'].includes(key) && by.includes('steps'));

/**
 * The file's keys with the environment applied. Only an explicit `null` unsets a key: an empty `metrics:` is a
 * mistake, and must not disable analysis.
 */
export const overlaid = (base: readonly Entry[], own: readonly Entry[], text: string): readonly Entry[] => {
  const lines = text.split('\n');
  const isNull = ({ value }: Entry): boolean =>
    isEmpty(value) &&
    /^(?:null|~)/i.test(lines[(value.place.line ?? 0) - 1]?.slice((value.place.column ?? 1) - 1) ?? '');
  const set = own.filter((entry) => !isNull(entry));
  const keys = set.map(({ key }) => key);
  return [...base.filter(({ key }) => !isReplaced(key, keys) && !own.some((one) => one.key === key)), ...set];
};
