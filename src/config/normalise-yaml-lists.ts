// Expands the shorthands of `metrics`, `steps`, `checks` and `load`, so that each is a list of maps.

import { parseThresholdInQueryUnit } from './hints/numbers.ts';
import type { InputName } from './inputs/inputs.ts';
import { type MapTree, mapTreePositions, type ScalarTree, type Tree, type YamlMapEntry } from './text/tree.ts';

/**
 * The inputs whose value is a YAML list of maps. They are parsed as YAML, with line and column numbers relative to the
 * input.
 */
export const YAML_INPUTS: readonly string[] = ['metrics', 'steps', 'checks', 'load'] satisfies InputName[];

/**
 * Converts the shorthands of a YAML input to a list of maps: a single entry without `- `, a bare preset in `metrics`,
 * and bare paths in `checks` and `load`. Anything else is left for the input's schema to reject.
 */
export const normaliseYamlListInput = (name: string, tree: Tree): Tree => {
  const items = listEntries(name, tree);
  if (items === null) return tree;
  return { kind: 'list', items, place: tree.place };
};

const listEntries = (name: string, tree: Tree): readonly Tree[] | null => {
  if (tree.kind === 'list') return tree.items.flatMap((item) => expandScalarShorthand(name, item) ?? item);
  return tree.kind === 'map' ? [withKeyPathsOfFirstListItem(name, tree)] : expandScalarShorthand(name, tree);
};

const withKeyPathsOfFirstListItem = (name: string, tree: MapTree): Tree =>
  mapTreePositions(tree, (place) => ({ ...place, path: `${name}[0]${place.path.slice(name.length)}` }));

const buildSingleEntryMap = (key: string, tree: ScalarTree, text: string): MapTree => ({
  kind: 'map',
  entries: [{ key, place: tree.place, value: { ...tree, value: text, text } }],
  place: tree.place,
});

/**
 * Matches the separator between bare paths. YAML folds the lines of a repeated `--checks` or `--load` flag into spaces.
 * A request of `load` may have a comma before a slash, as in `/batch?paths=/a,/b`.
 */
const PATH_SEPARATORS = { checks: /(?:,\s*|\s+)(?=\/)|,$/, load: /,?\s+(?=\/)|,$/ };

const expandScalarShorthand = (name: string, tree: Tree): readonly Tree[] | null => {
  if (tree.kind !== 'scalar' || typeof tree.value !== 'string' || name === 'steps') return null;
  const text = tree.text.trim();
  if (name === 'metrics') return /^[a-z][a-z-]*$/i.test(text) ? [buildSingleEntryMap('preset', tree, text)] : null;
  const separator = name === 'checks' ? PATH_SEPARATORS.checks : PATH_SEPARATORS.load;
  const paths = text.startsWith('/') ? text.split(separator).filter((path) => path !== '') : [text];
  return paths.map((path) => buildSingleEntryMap('path', tree, path));
};

const KEYS_WITH_UNITS = ['min', 'max', 'bound'];

/** Converts the thresholds with a unit in `metrics`, such as `500ms`, to numbers in the unit of their query. */
export const convertMetricNumbers = (tree: Tree): Tree => {
  if (tree.kind !== 'list') return tree;
  const convertMetric = (item: Tree): Tree =>
    item.kind === 'map'
      ? { ...item, entries: item.entries.map((entry) => ({ ...entry, value: convertMetricNumber(entry, item) })) }
      : item;
  return { ...tree, items: tree.items.map(convertMetric) };
};

/** The config file's JSON schema takes an SLO as a number of 1 or more, such as 99.9, which is a percentage. */
const coerceSloToPercentage = (tree: Tree): Tree => {
  if (tree.kind !== 'scalar' || !/^\d{1,2}(?:\.\d+)?$/.test(tree.text.trim()) || Number(tree.text) < 1) return tree;
  const text = `${tree.text.trim()}%`;
  return { ...tree, value: text, text };
};

const convertMetricNumber = ({ key, value: tree }: YamlMapEntry, metric: MapTree): Tree => {
  if (key === 'slo') return coerceSloToPercentage(tree);
  if (tree.kind !== 'scalar' || !KEYS_WITH_UNITS.includes(key)) return tree;
  const text = tree.text.trim();
  const number = parseThresholdInQueryUnit(key, text, metric);
  return number === null ? tree : { ...tree, value: number, text };
};
