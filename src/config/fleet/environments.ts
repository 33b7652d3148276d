import { buildWholeInputPosition } from '../../base/findings/position.ts';
import type { ReportIssue } from '../text/reporter.ts';
import { findMapEntry, type MapTree, mapTreePositions, type Tree, type YamlMapEntry } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';

export const ENVIRONMENTS_KEY = 'environments';

/** The number of environments is limited because every run validates all of them. */
const MAX_ENVIRONMENTS = 100;

export interface EnvironmentOverrides {
  readonly name: string;
  /** The overriding entries, with the key paths that they would have at the top level of the config file. */
  readonly entries: readonly YamlMapEntry[];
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

/** Checks the `environments` key of the config file or of a service. */
export const checkEnvironmentsShape = (parent: MapTree, report: ReportIssue): void => {
  const tree = findMapEntry(parent, ENVIRONMENTS_KEY)?.value;
  if (tree === undefined) return;
  if (tree.kind !== 'map' || tree.entries.length === 0) {
    const message = 'Expected a map of environments by name, such as `staging: { weights: 50 }`';
    report('invalid-environment', tree.place, message);
    return;
  }
  if (tree.entries.length > MAX_ENVIRONMENTS) {
    const message = `Too many environments (${tree.entries.length}). The maximum is ${MAX_ENVIRONMENTS}`;
    report('invalid-environment', tree.place, message);
    return;
  }
  for (const [index, { key, place, value }] of tree.entries.entries()) {
    if (tree.entries.slice(0, index).some((other) => isSameEnvironmentName(other.key, key))) {
      const message = `Environment ${quoteUserValue(key)} is defined twice, with different capitalisation. Remove one`;
      report('invalid-environment', place, message);
    } else if (value.kind !== 'map' && !isNullNode(value)) {
      const message = `Environment ${quoteUserValue(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
      report('invalid-environment', place, message);
    }
  }
};

/** Reads `environments` from the config file or from a service. */
export const readEnvironmentOverrides = (parent: MapTree): readonly EnvironmentOverrides[] => {
  const tree = findMapEntry(parent, ENVIRONMENTS_KEY)?.value;
  return tree?.kind === 'map' ? tree.entries.slice(0, MAX_ENVIRONMENTS).map(toOverridesFromYamlEntry) : [];
};

/**
 * Returns the overrides of the environment called `name`, which is empty if none is requested. Returns null if the
 * config file does not define it. If the file has no environments, any name is valid and only labels deployment
 * records.
 */
export const selectEnvironment = (file: MapTree, name: string, report: ReportIssue): readonly YamlMapEntry[] | null => {
  if (name === '' || findMapEntry(file, ENVIRONMENTS_KEY) === null) return [];
  const environments = readEnvironmentOverrides(file);
  const selected = environments.find((environment) => isSameEnvironmentName(environment.name, name));
  if (selected !== undefined) return selected.entries;
  // If `environments` has no entries, `checkEnvironmentsShape` reports it.
  if (environments.length === 0) return null;
  const knownNames = environments.map((environment) => environment.name);
  const message = `\`${file.place.file}\` has no environment ${quoteUserValue(name)}${suggestClosestName(name, knownNames)}`;
  report('invalid-environment', buildWholeInputPosition('environment'), message);
  return null;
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
