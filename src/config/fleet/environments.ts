import { buildWholeInputPosition, type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import {
  findMapEntry,
  type MapTree,
  mapTreePositions,
  type SourcePosition,
  type Tree,
  type YamlMapEntry,
} from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';

export const ENVIRONMENTS_KEY = 'environments';

/** The number of environments is limited because every run validates all of them. */
const MAX_ENVIRONMENTS = 100;

export interface EnvironmentOverrides {
  readonly name: string;
  /** The overriding entries, with the key paths that they would have at the top level of the config file. */
  readonly entries: readonly YamlMapEntry[];
}

export interface EnvironmentSelection {
  readonly all: readonly EnvironmentOverrides[];
  /**
   * The overrides of the selected environment, or an empty list if none is selected. Null if the config file does not
   * define the requested environment, in which case `issues` holds an error.
   */
  readonly selectedEntries: readonly YamlMapEntry[] | null;
  readonly issues: readonly ConfigFinding[];
}

/**
 * Environment names are compared case-insensitively. GitHub does the same for its environments, and the `environment`
 * input usually holds one of their names.
 */
export const isSameEnvironmentName = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

export const isNullNode = (tree: Tree): boolean => tree.kind === 'scalar' && tree.value === null;

export const toOverridesFromYamlEntry = ({ key, value }: YamlMapEntry): EnvironmentOverrides => {
  const relocatedTree = mapTreePositions(value, (place) => ({
    ...place,
    path: place.path.slice(value.place.path.length + 1),
  }));
  return { name: key, entries: relocatedTree.kind === 'map' ? relocatedTree.entries : [] };
};

const buildInvalidEnvironmentFinding = (place: SourcePosition, message: string): ConfigFinding =>
  createConfigFinding('invalid-environment', place, message);

const checkEnvironmentsShape = (tree: Tree): readonly ConfigFinding[] => {
  if (tree.kind !== 'map' || tree.entries.length === 0) {
    const message = 'Expected a map of environments by name, such as `staging: { weights: 50 }`';
    return [buildInvalidEnvironmentFinding(tree.place, message)];
  }
  if (tree.entries.length > MAX_ENVIRONMENTS) {
    const message = `Too many environments (${tree.entries.length}). The maximum is ${MAX_ENVIRONMENTS}`;
    return [buildInvalidEnvironmentFinding(tree.place, message)];
  }
  const issues: ConfigFinding[] = [];
  for (const [index, { key, place, value }] of tree.entries.entries()) {
    if (tree.entries.slice(0, index).some((other) => isSameEnvironmentName(other.key, key))) {
      const message = `Environment ${quoteUserValue(key)} is defined twice, with different capitalisation. Remove one`;
      issues.push(buildInvalidEnvironmentFinding(place, message));
    } else if (value.kind !== 'map' && !isNullNode(value)) {
      const message = `Environment ${quoteUserValue(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
      issues.push(buildInvalidEnvironmentFinding(place, message));
    }
  }
  return issues;
};

/**
 * Reads `environments` from the config file and selects the one called `name`, which is empty if none is requested. If
 * the file has no environments, any name is valid and only labels deployment records.
 */
export const readEnvironmentOverrides = (file: MapTree, name: string): EnvironmentSelection => {
  const tree = findMapEntry(file, ENVIRONMENTS_KEY)?.value;
  if (tree === undefined) return { all: [], selectedEntries: [], issues: [] };
  const issues = checkEnvironmentsShape(tree);
  const environments = tree.kind === 'map' ? tree.entries.slice(0, MAX_ENVIRONMENTS).map(toOverridesFromYamlEntry) : [];
  if (name === '') return { all: environments, selectedEntries: [], issues };
  const selected = environments.find((environment) => isSameEnvironmentName(environment.name, name));
  if (selected !== undefined) return { all: environments, selectedEntries: selected.entries, issues };
  // If `environments` has no entries, the check above has already reported it.
  if (environments.length === 0) return { all: environments, selectedEntries: null, issues };
  const knownNames = environments.map((environment) => environment.name);
  const message = `\`${file.place.file}\` has no environment ${quoteUserValue(name)}${suggestClosestName(name, knownNames)}`;
  return {
    all: environments,
    selectedEntries: null,
    issues: [...issues, buildInvalidEnvironmentFinding(buildWholeInputPosition('environment'), message)],
  };
};

/**
 * Returns true if `overridingKeys` contains the key, or a key that replaces it. `weights` replaces `steps`, and `steps`
 * replaces `weights`, `interval`, `strategy` and `keep-stable`.
 */
export const isKeyOverridden = (key: string, overridingKeys: readonly string[]): boolean =>
  overridingKeys.includes(key) ||
  (key === 'steps' && overridingKeys.includes('weights')) ||
  (['weights', 'interval', 'strategy', 'keep-stable'].includes(key) && overridingKeys.includes('steps'));

/**
 * Applies an environment's or service's overrides to the base entries. Only an explicit `null` unsets a key. An empty
 * value such as `metrics:` is probably a mistake, and must not disable analysis.
 */
export const applyOverrides = (
  base: readonly YamlMapEntry[],
  overrides: readonly YamlMapEntry[],
  text: string,
): readonly YamlMapEntry[] => {
  const lines = text.split('\n');
  const isExplicitNull = ({ value }: YamlMapEntry): boolean =>
    isNullNode(value) &&
    /^(?:null|~)/i.test(lines[(value.place.line ?? 0) - 1]?.slice((value.place.column ?? 1) - 1) ?? '');
  const setEntries = overrides.filter((entry) => !isExplicitNull(entry));
  const keys = setEntries.map(({ key }) => key);
  return [
    ...base.filter(({ key }) => !isKeyOverridden(key, keys) && !overrides.some((override) => override.key === key)),
    ...setEntries,
  ];
};
