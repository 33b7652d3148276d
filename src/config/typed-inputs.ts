// Normalises the ways in which an input can be written: quotes, lists, short forms, booleans.
import { fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { intendedNumber } from './hints/numbers.ts';
import { inputNamed } from './inputs/inputs.ts';
import { unquoted } from './text/quotes.ts';
import {
  type Entry,
  inputTree,
  type ListTree,
  type MapTree,
  type Place,
  parseWithin,
  parseYaml,
  piecesOf,
  relocated,
  type ScalarTree,
  type Tree,
} from './text/tree.ts';

/**
 * Images in the JSON that build tools print, as `IMAGE` or `CONTAINER=IMAGE`; null: there is none in it.
 *
 * - `json` of docker/metadata-action has `tags`: https://github.com/docker/metadata-action#outputs
 * - `metadata` of docker/build-push-action has `image.name`, several with commas, and `containerimage.digest`:
 *   https://docs.docker.com/reference/cli/docker/buildx/build/#metadata-file
 * - that of docker/bake-action has the same for each target: https://docs.docker.com/reference/cli/docker/buildx/bake/#metadata-file
 * - a map from containers to images is what people write themselves.
 */
const imagesInJson = (text: string): readonly string[] | null => {
  const content = parsed(text);
  if (!isFields(content)) return null;
  const own = built(content);
  if (own !== null) return own;
  const members = Object.entries(content).map(([name, value]) => ({ name, images: textOf(value) ?? built(value) }));
  const named = members.flatMap(({ name, images }) => {
    // Of one target the name says nothing: it may be `default`.
    const isOnly = members.length === 1 && typeof images !== 'string';
    return (typeof images === 'string' ? [images] : (images ?? [])).map((one) => (isOnly ? one : `${name}=${one}`));
  });
  return named.length === 0 ? null : named;
};

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

const built = (value: unknown): readonly string[] | null => {
  const { tags, 'image.name': names, 'containerimage.digest': digest } = fieldsOf(value);
  const pushed = listOf(tags).flatMap((tag) => textOf(tag) ?? []);
  if (pushed.length > 0) return pushed;
  const mark = textOf(digest) === null ? '' : `@${textOf(digest)}`;
  return (
    textOf(names)
      ?.split(',')
      .map((name) => `${name.trim()}${mark}`) ?? null
  );
};

/** The config file may have a list there, and so may an input: `toJSON(…)` of an expression, or lines with `- `. */
const LISTS = ['image', 'apply', 'followers', 'migrations', 'route', 'weights', 'allow', 'copy', 'approvers'];
const AS_LIST = /^\s*(?:\[[\s\S]*\]|(?:-\s+\S.*\s*)+)$/;

/** Normalises an input: strips surrounding quotes, and parses list syntax. */
export const typedInput = (name: string, text: string): Tree => {
  if (inputNamed(name)?.secret === true || name === 'helm' || name.endsWith('-ca')) return inputTree(name, text);
  const bare = unquoted(text);
  const images = name === 'image' && bare.trim().startsWith('{') ? imagesInJson(bare) : null;
  if (images !== null)
    return { kind: 'list', items: images.map((one) => inputTree(name, one)), place: inputTree(name, text).place };
  const list = LISTS.includes(name) && AS_LIST.test(bare) ? listIn(name, bare) : null;
  return list ?? normalisedChoice(name, inputTree(name, bare));
};

/** Lists of maps. YAML inside an input has positions of its own. */
export const YAML_INPUTS = ['metrics', 'steps', 'checks', 'load'];

/** Normalises unambiguous list forms: a single entry without `- `, a repeated input name, or bare words and numbers. */
export const asList = (name: string, tree: Tree): Tree => {
  if (!YAML_INPUTS.includes(name)) return tree;
  const own = (tree.kind === 'scalar' ? parseWithin(tree) : null) ?? tree;
  const [only, ...others] = own.kind === 'map' ? own.entries : [];
  if (only?.key === name && others.length === 0) return asList(name, relocated(only.value, withoutKey(name)));
  const short = (one: Tree): readonly Tree[] => (one.kind === 'scalar' ? (SHORT[name]?.(one) ?? [one]) : [one]);
  const items = own.kind === 'list' ? own.items : own.kind === 'map' ? [itemOf(name, own)] : short(own);
  if (own.kind === 'scalar' && items[0] === own) return own;
  const whole = items
    .flatMap(short)
    .map((one) => (name === 'checks' && one.kind === 'map' ? normalisedCheck(one) : one));
  return { kind: 'list', items: whole.map(withoutQuotes), place: own.place };
};

const withoutKey =
  (name: string) =>
  (place: Place): Place => ({ ...place, path: place.path.replace(`${name}.${name}`, name) });

const itemOf = (name: string, tree: MapTree): Tree =>
  relocated(tree, (place) => ({ ...place, path: `${name}[0]${place.path.slice(name.length)}` }));

const entryFor = (key: string, tree: ScalarTree, value: string | number, place: Place): MapTree => {
  const scalar = { ...tree, value, text: String(value), place };
  return { kind: 'map', entries: [{ key, place, value: scalar }], place };
};

/** `metrics: auto` and `- auto` name a preset. */
const presetIn = (tree: ScalarTree): readonly MapTree[] | null =>
  /^[a-z][a-z-]*$/i.test(tree.text.trim()) ? [entryFor('preset', tree, tree.text.trim(), tree.place)] : null;

/** `steps: 10, 50` and `- 10` are weights, each held for the usual time. */
const weightsIn = (tree: ScalarTree): readonly MapTree[] | null => {
  const parts = piecesOf(tree);
  return parts.length > 0 && parts.every(({ text }) => /^\d+(?:\.\d+)?%?$/.test(text))
    ? parts.map(({ text, place }) => entryFor('weight', tree, text, place))
    : null;
};

const NUMBERS = ['rate', 'min-size', 'status', 'min', 'max', 'bound', 'burn-rate', 'failure-limit', 'failed-checks'];
const FLAGS = ['latency', 'dry-run', 'approval'];

/** Templates often quote numbers, as in `max: "0.05"`. */
const withoutQuotes = (item: Tree): Tree =>
  item.kind === 'map' ? { ...item, entries: item.entries.map((one) => ({ ...one, value: typed(one, item) })) } : item;

/** `slo: 99.9`, as Sloth writes objectives, can only be a percentage. */
const asObjective = (tree: Tree): Tree => {
  if (tree.kind !== 'scalar' || !/^\d{1,2}(?:\.\d+)?$/.test(tree.text.trim()) || Number(tree.text) < 1) return tree;
  const text = `${tree.text.trim()}%`;
  return { ...tree, value: text, text };
};

const typed = ({ key, value: tree }: Entry, item: MapTree): Tree => {
  if (key === 'slo') return asObjective(tree);
  if (tree.kind !== 'scalar' || typeof tree.value !== 'string') return tree;
  const text = tree.value.trim();
  const number = NUMBERS.includes(key) ? intendedNumber(key, text, item) : null;
  if (number !== null) return { ...tree, value: number, text };
  const flag = FLAGS.includes(key) ? matchingChoice(text.toLowerCase(), ['true', 'false']) : null;
  return flag === null ? tree : { ...tree, value: flag === 'true', text: flag };
};

/** null: it only looks like one, and is read as it stands. */
const listIn = (name: string, text: string): ListTree | null => {
  const { tree, issues } = parseYaml(name, text, '');
  const isPlain = tree?.kind === 'list' && tree.items.length > 0 && tree.items.every(({ kind }) => kind === 'scalar');
  return isPlain && issues.length === 0 ? tree : null;
};

/** One of a closed list of values, whatever its capitals; and the words that YAML 1.1 has for `true` and `false`. */
export const normalisedChoice = (name: string, tree: Tree): Tree => {
  const allowed = inputNamed(name)?.allowed ?? null;
  if (allowed === null || tree.kind !== 'scalar' || typeof tree.value !== 'string') return tree;
  const value = matchingChoice(tree.text.trim().toLowerCase(), allowed);
  return value === null ? tree : { ...tree, value, text: value };
};

// https://yaml.org/type/bool.html, and what people say.
const WORDS: Readonly<Record<string, readonly string[]>> = {
  yes: ['true'],
  on: ['true'],
  always: ['true'],
  no: ['false', 'off'],
  off: ['false'],
  never: ['false', 'off'],
  none: ['false', 'off'],
  false: ['off'],
};

/** `Blue/Green`, `dry_run` and `100%` are one of the list but for their marks. */
const withoutMarks = (text: string): string => text.replaceAll(/[\s_/%-]/g, '');

const matchingChoice = (lower: string, allowed: readonly string[]): string | null =>
  [lower, ...(WORDS[lower] ?? [])].find((word) => allowed.includes(word)) ??
  allowed.find((word) => withoutMarks(word) === withoutMarks(lower)) ??
  null;

/** A word between two paths, or a comma that belongs to neither. */
const BETWEEN = /,?\s+|,(?=\/)|,$/;
const METHOD = /^(?:GET|HEAD)$/i;
const HEAD_AS_GET = '`HEAD` checks are sent as `GET`. Remove the method';
/** `:8080/healthz`, as a probe or a port that was forwarded has it. */
const WITH_PORT = /^(?:https?:\/\/localhost)?:([\w-]+)(\/.*)$/i;

const entryOf = (key: string, tree: ScalarTree, text: string): Entry => ({
  key,
  place: tree.place,
  value: { ...tree, value: text, text },
});

/** In a smoke test command, only the URL is validated as a path. */
const COMMAND = /^\s*(?:curl|wget)\s.*?(https?:\/\/[^\s"']+).*$/gm;

/** It may send or expect more than a check does, so it is never taken for one. */
const isCommand = ({ text }: ScalarTree): boolean => text.search(COMMAND) >= 0;

/** Checks that are bare paths, which may be listed one per line. */
const pathsIn = (tree: ScalarTree): readonly MapTree[] =>
  tree.text
    .replace(COMMAND, '$1')
    .split(BETWEEN)
    .filter((word) => word !== '')
    .flatMap((path, index, words): readonly MapTree[] => {
      if (METHOD.test(path)) return [];
      const isHead = words[index - 1]?.toUpperCase() === 'HEAD';
      const [, port, behind] = (isCommand(tree) ? null : WITH_PORT.exec(path)) ?? [];
      const entries =
        port === undefined || behind === undefined
          ? [entryOf('path', tree, path)]
          : [entryOf('path', tree, behind), entryOf('port', tree, port)];
      return [{ kind: 'map', entries, place: tree.place, ...(isHead && { warning: HEAD_AS_GET }) }];
    });

/** `/a /b` and `POST /cart`. A method is never dropped: it may be a write. */
const requestsIn = (tree: ScalarTree): readonly MapTree[] | null => {
  const found = [...tree.text.matchAll(/(?:\b([A-Za-z]+)\s+(?=\/))?(\S+?),?(?=\s|$)/g)];
  if (typeof tree.value !== 'string' || found.length === 0) return null;
  return found.map(([, method, path = '']) => ({
    kind: 'map',
    entries: [entryOf('path', tree, path), ...(method === undefined ? [] : [entryOf('method', tree, method)])],
    place: tree.place,
  }));
};

/** A probe's scheme becomes part of its port, as in `https:8443`. Other schemes are left for validation to reject. */
const probeEntries = ({ entries }: MapTree): readonly Entry[] => {
  const [scheme, port] = ['scheme', 'port'].map((name) => entries.find(({ key }) => key === name)?.value);
  const word = scheme?.kind === 'scalar' ? scheme.text.toLowerCase() : null;
  const others = entries.filter(({ key }) => key !== 'scheme');
  if (word === 'http') return others;
  if (word !== 'https' || port?.kind !== 'scalar') return entries;
  return others.map((one) => (one.key === 'port' ? entryOf('port', port, `https:${port.text}`) : one));
};

/** `httpGet: {path, port}`, the probe of a container, and `/healthz: 200`. */
const normalisedCheck = (check: MapTree): MapTree => {
  const entries = check.entries.flatMap((one): readonly Entry[] => {
    const { key, value, place } = one;
    if (key === 'httpGet' && value.kind === 'map') return probeEntries(value);
    if (!key.startsWith('/') || value.kind !== 'scalar') return [one];
    return [
      { key: 'path', place, value: { ...value, value: key, text: key, place } },
      ...(value.value === null ? [] : [{ key: 'status', place, value }]),
    ];
  });
  return { ...check, entries };
};

/** The short form of a list entry. */
const SHORT: Readonly<Record<string, (tree: ScalarTree) => readonly MapTree[] | null>> = {
  metrics: presetIn,
  steps: weightsIn,
  checks: pathsIn,
  load: requestsIn,
};
