// Expands the shorthands of `metrics`, `steps`, `checks` and `load`, so that each is a list of maps.

import { parseThresholdInQueryUnit } from './hints/numbers.ts';
import type { InputName } from './inputs/inputs.ts';
import { findMatchingChoice } from './normalise-inputs.ts';
import {
  type MapTree,
  mapTreePositions,
  parseEmbeddedYaml,
  type ScalarTree,
  type SourcePosition,
  splitOnCommasAndLines,
  type Tree,
  type YamlMapEntry,
} from './text/tree.ts';

/**
 * The inputs whose value is a YAML list of maps. They are parsed as YAML, with line and column numbers relative to the
 * input.
 */
export const YAML_INPUTS: readonly string[] = ['metrics', 'steps', 'checks', 'load'] satisfies InputName[];

/**
 * Converts the shorthand forms of a YAML input such as `metrics` to a list of maps. The forms are a single entry
 * without `- `, a list nested under the input's own name, and bare words or numbers.
 */
export const normaliseYamlListInput = (name: string, tree: Tree): Tree => {
  if (!YAML_INPUTS.includes(name)) return tree;
  const parsedTree = (tree.kind === 'scalar' ? parseEmbeddedYaml(tree) : null) ?? tree;
  const [firstEntry, ...otherEntries] = parsedTree.kind === 'map' ? parsedTree.entries : [];
  if (firstEntry?.key === name && otherEntries.length === 0)
    return normaliseYamlListInput(name, mapTreePositions(firstEntry.value, createDuplicateInputNameRemover(name)));

  const items = listYamlInputItems(name, parsedTree);
  if (items === null) return parsedTree;
  const expandedItems = items
    .flatMap((item): readonly Tree[] => expandScalarShorthand(name, item) ?? [item])
    .map((item) => (name === 'checks' && item.kind === 'map' ? normaliseCheckEntry(item) : item));
  return { kind: 'list', items: expandedItems.map(coerceEntryValues), place: parsedTree.place };
};

/**
 * Returns the entries of a YAML list input such as `metrics`. Returns null for a scalar that is not a known shorthand,
 * which schema validation then rejects.
 */
const listYamlInputItems = (name: string, tree: Tree): readonly Tree[] | null => {
  if (tree.kind === 'list') return tree.items;
  if (tree.kind === 'map') return [withKeyPathsOfFirstListItem(name, tree)];
  return expandScalarShorthand(name, tree);
};

const expandScalarShorthand = (name: string, tree: Tree): readonly MapTree[] | null =>
  tree.kind === 'scalar' ? (SHORTHAND_EXPANDERS[name]?.(tree) ?? null) : null;

const createDuplicateInputNameRemover =
  (name: string) =>
  (place: SourcePosition): SourcePosition => ({ ...place, path: place.path.replace(`${name}.${name}`, name) });

const withKeyPathsOfFirstListItem = (name: string, tree: MapTree): Tree =>
  mapTreePositions(tree, (place) => ({ ...place, path: `${name}[0]${place.path.slice(name.length)}` }));

const buildSingleEntryMap = (key: string, tree: ScalarTree, value: string | number, place: SourcePosition): MapTree => {
  const scalar = { ...tree, value, text: String(value), place };
  return { kind: 'map', entries: [{ key, place, value: scalar }], place };
};

/** Expands a bare word, as in `metrics: auto` or `- auto`, to a `preset` entry. */
const expandPresetShorthand = (tree: ScalarTree): readonly MapTree[] | null =>
  /^[a-z][a-z-]*$/i.test(tree.text.trim()) ? [buildSingleEntryMap('preset', tree, tree.text.trim(), tree.place)] : null;

/** Expands bare numbers, as in `steps: 10, 50` or `- 10`, to steps with that weight and the default interval. */
const expandWeightShorthand = (tree: ScalarTree): readonly MapTree[] | null => {
  const parts = splitOnCommasAndLines(tree);
  return parts.length > 0 && parts.every(({ text }) => /^\d+(?:\.\d+)?%?$/.test(text))
    ? parts.map(({ text, place }) => buildSingleEntryMap('weight', tree, text, place))
    : null;
};

const NUMERIC_KEYS = [
  'rate',
  'min-size',
  'status',
  'min',
  'max',
  'bound',
  'burn-rate',
  'failure-limit',
  'failed-checks',
];
const BOOLEAN_KEYS = ['latency', 'dry-run', 'approval'];

/**
 * Converts the string values in a list entry to numbers and booleans, because templates often quote them, as in `max:
 * "0.05"`.
 */
const coerceEntryValues = (item: Tree): Tree =>
  item.kind === 'map'
    ? { ...item, entries: item.entries.map((entry) => ({ ...entry, value: coerceFieldValue(entry, item) })) }
    : item;

/** Treats an SLO number of 1 or more as a percentage. For example, Sloth writes objectives as `slo: 99.9`. */
const coerceSloToPercentage = (tree: Tree): Tree => {
  if (tree.kind !== 'scalar' || !/^\d{1,2}(?:\.\d+)?$/.test(tree.text.trim()) || Number(tree.text) < 1) return tree;
  const text = `${tree.text.trim()}%`;
  return { ...tree, value: text, text };
};

const coerceFieldValue = ({ key, value: tree }: YamlMapEntry, item: MapTree): Tree => {
  if (key === 'slo') return coerceSloToPercentage(tree);
  if (tree.kind !== 'scalar' || typeof tree.value !== 'string') return tree;
  const text = tree.value.trim();
  const number = NUMERIC_KEYS.includes(key) ? parseThresholdInQueryUnit(key, text, item) : null;
  if (number !== null) return { ...tree, value: number, text };
  const flag = BOOLEAN_KEYS.includes(key) ? findMatchingChoice(text.toLowerCase(), ['true', 'false']) : null;
  return flag === null ? tree : { ...tree, value: flag === 'true', text: flag };
};

/** Matches the separator between two check paths: whitespace, or a comma that is not part of a path. */
const PATH_SEPARATOR = /,?\s+|,(?=\/)|,$/;
const GET_OR_HEAD = /^(?:GET|HEAD)$/i;
const HEAD_AS_GET_WARNING = '`HEAD` checks are sent as `GET`. Remove the method';
/** Matches a path with a port, such as `:8080/healthz`, as copied from a probe or a port-forward URL. */
const PORT_AND_PATH = /^(?:https?:\/\/localhost)?:([\w-]+)(\/.*)$/i;

const buildYamlStringEntry = (key: string, tree: ScalarTree, text: string): YamlMapEntry => ({
  key,
  place: tree.place,
  value: { ...tree, value: text, text },
});

/** Matches a pasted curl or wget command. Only its URL is kept, and is then validated as a check's path. */
const CURL_OR_WGET_COMMAND = /^\s*(?:curl|wget)\s.*?(https?:\/\/[^\s"']+).*$/gm;

/**
 * Returns true if the text of a check is a pasted curl or wget command. The command is rejected instead of converted,
 * because it may use options that checks do not support.
 */
const hasCurlOrWgetCommand = ({ text }: ScalarTree): boolean => text.search(CURL_OR_WGET_COMMAND) >= 0;

/** Expands bare paths in `checks`, separated by whitespace or commas, to entries with a `path` key. */
const expandCheckPathShorthand = (tree: ScalarTree): readonly MapTree[] => {
  const words = tree.text
    .replace(CURL_OR_WGET_COMMAND, '$1')
    .split(PATH_SEPARATOR)
    .filter((word) => word !== '');
  const checks: MapTree[] = [];
  for (const [index, word] of words.entries()) {
    if (GET_OR_HEAD.test(word)) continue;
    const portAndPath = hasCurlOrWgetCommand(tree) ? null : PORT_AND_PATH.exec(word);
    const [, port, path = word] = portAndPath ?? [];
    const entries = [buildYamlStringEntry('path', tree, path)];
    if (port !== undefined) entries.push(buildYamlStringEntry('port', tree, port));
    const isHead = words[index - 1]?.toUpperCase() === 'HEAD';
    checks.push({ kind: 'map', entries, place: tree.place, ...(isHead && { warning: HEAD_AS_GET_WARNING }) });
  }
  return checks;
};

/**
 * Expands `load` shorthands such as `/a /b` or `POST /cart`. The HTTP method is always kept, because the request may be
 * a write.
 */
const expandLoadShorthand = (tree: ScalarTree): readonly MapTree[] | null => {
  const matches = [...tree.text.matchAll(/(?:\b([A-Za-z]+)\s+(?=\/))?(\S+?),?(?=\s|$)/g)];
  if (typeof tree.value !== 'string' || matches.length === 0) return null;
  return matches.map(([, method, path = '']) => {
    const entries = [buildYamlStringEntry('path', tree, path)];
    if (method !== undefined) entries.push(buildYamlStringEntry('method', tree, method));
    return { kind: 'map', entries, place: tree.place };
  });
};

/**
 * Converts a container probe's `httpGet` to the keys of a check. An HTTPS scheme becomes part of the port, as in
 * `https:8443`, and unknown schemes are left for validation to reject.
 */
const convertHttpProbeToCheckEntries = ({ entries }: MapTree): readonly YamlMapEntry[] => {
  const [scheme, port] = ['scheme', 'port'].map((name) => entries.find(({ key }) => key === name)?.value);
  const schemeName = scheme?.kind === 'scalar' ? scheme.text.toLowerCase() : null;
  const entriesWithoutScheme = entries.filter(({ key }) => key !== 'scheme');
  if (schemeName === 'http') return entriesWithoutScheme;
  if (schemeName !== 'https' || port?.kind !== 'scalar') return entries;
  return entriesWithoutScheme.map((entry) =>
    entry.key === 'port' ? buildYamlStringEntry('port', port, `https:${port.text}`) : entry,
  );
};

/** Normalises two alternative forms of a check: a container probe's `httpGet: {path, port}`, and `/healthz: 200`. */
const normaliseCheckEntry = (check: MapTree): MapTree => {
  const entries: YamlMapEntry[] = [];
  for (const entry of check.entries) {
    const { key, value, place } = entry;
    if (key === 'httpGet' && value.kind === 'map') {
      entries.push(...convertHttpProbeToCheckEntries(value));
    } else if (key.startsWith('/') && value.kind === 'scalar') {
      entries.push({ key: 'path', place, value: { ...value, value: key, text: key, place } });
      if (value.value !== null) entries.push({ key: 'status', place, value });
    } else {
      entries.push(entry);
    }
  }
  return { ...check, entries };
};

/** Maps each YAML list input to the function that expands its scalar shorthand into entries. */
const SHORTHAND_EXPANDERS: Readonly<Record<string, (tree: ScalarTree) => readonly MapTree[] | null>> = {
  metrics: expandPresetShorthand,
  steps: expandWeightShorthand,
  checks: expandCheckPathShorthand,
  load: expandLoadShorthand,
};
