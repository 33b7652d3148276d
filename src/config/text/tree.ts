import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  parseDocument,
  Scalar,
  type YAMLError,
} from 'yaml';
import type { RuleId } from '../../findings/catalog/index.ts';
import type { Position } from '../../findings/finding.ts';
import { atInput, type ConfigFinding, findingAt } from '../../findings/position.ts';
import { explainCommonMistake } from '../../kube/manifests/syntax-errors.ts';
import { unquoted } from './quotes.ts';
import { below, quote } from './words.ts';

/** Where a piece of what the user wrote stands. Lines and columns start at 1. */
export type Place = Position;

/** A document whose every part knows its place. A single input is a scalar; the config file is a map. */
export type Tree = ScalarTree | ListTree | MapTree;

export interface ScalarTree {
  readonly kind: 'scalar';
  readonly value: string | number | boolean | null;
  /** As written for numbers (`0x10`, `5.50`), the value for texts, `true` or `false`, '' for null. */
  readonly text: string;
  readonly place: Place;
  /** The place of a character of `text`; the start of the scalar where escapes or folding hide it. */
  readonly at: (offset: number) => Place;
}

export interface ListTree {
  readonly kind: 'list';
  readonly items: readonly Tree[];
  readonly place: Place;
}

export interface MapTree {
  readonly kind: 'map';
  readonly entries: readonly Entry[];
  /** Of a map that was made from a short form: what was left out of it. */
  readonly warning?: string;
  readonly place: Place;
}

export interface Entry {
  readonly key: string;
  readonly place: Place;
  readonly value: Tree;
}

/** Takes one error. Readers report all they find and go on. Without `rule`, it is the one that `under` has bound. */
export type Report = (place: Place, message: string, rule?: RuleId) => void;

export type Warn = (rule: RuleId, message: string) => void;

export type Warning = readonly [rule: RuleId, message: string];

export interface Reports {
  readonly report: Report;
  readonly warn: Warn;
  /** A valid gate that would let a bad version pass: an error for a release, and only a warning for a rollback. */
  readonly reportBlind: (rule: RuleId, place: Place, message: string) => void;
  /** Whether a type error was already reported at this path. */
  readonly broken: (path: string) => boolean;
}

/** The same reports, with `rule` for the errors that name none. */
export const under = <Some extends Reports>(rule: RuleId, reports: Some): Some => ({
  ...reports,
  report: (place: Place, message: string, own: RuleId = rule) => reports.report(place, message, own),
});

/** A text that stands on its own within a value: a line, or what a comma separates. */
export interface Part {
  readonly text: string;
  readonly place: Place;
}

/** An input's text: one line has no position worth telling, several lines have. */
export const inputTree = (name: string, text: string): ScalarTree => {
  const place = atInput(name);
  const at = (offset: number): Place => {
    const before = text.slice(0, offset).split('\n');
    return { ...place, line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
  };
  return { kind: 'scalar', value: text, text, place, at: text.trim().includes('\n') ? at : () => place };
};

export const entryOf = (tree: MapTree, key: string): Entry | null =>
  tree.entries.find((one) => one.key === key) ?? null;

/** The tree as plain data, for a schema. A repeated key has its last value here; it is reported elsewhere. */
export const plain = (tree: Tree): unknown => {
  if (tree.kind === 'scalar') return tree.value;
  if (tree.kind === 'list') return tree.items.map(plain);
  return Object.fromEntries(tree.entries.map((entry) => [entry.key, plain(entry.value)]));
};

/** The node at a path of keys and indexes, or its deepest existing ancestor. */
export const treeAt = (tree: Tree, path: readonly PropertyKey[]): Tree => {
  const [head, ...rest] = path;
  if (head === undefined || tree.kind === 'scalar') return tree;
  const next = tree.kind === 'list' ? tree.items[Number(head)] : entryOf(tree, String(head))?.value;
  return next === undefined ? tree : treeAt(next, rest);
};

/** Behind `|` a comment is part of the text, and no value of a list has a `#`. Its place is kept for those of the others. */
const withoutComments = (text: string): string =>
  text.replace(/(^|\s)#[^\n]*/g, (comment, before: string) => before + ' '.repeat(comment.length - before.length));

/** The same with each place as `at` gives it. */
export const relocated = (tree: Tree, at: (place: Place) => Place): Tree => {
  const place = at(tree.place);
  if (tree.kind === 'scalar') return { ...tree, place, at: (offset) => at(tree.at(offset)) };
  if (tree.kind === 'list') return { ...tree, place, items: tree.items.map((item) => relocated(item, at)) };
  const entries = tree.entries.map((one) => ({ ...one, place: at(one.place), value: relocated(one.value, at) }));
  return { ...tree, place, entries };
};

const split = (tree: ScalarTree, separator: RegExp): readonly Part[] => {
  const parts: Part[] = [];
  let offset = 0;
  for (const piece of withoutComments(tree.text).split(separator)) {
    const start = offset + (piece.length - piece.trimStart().length);
    parts.push({ text: unquoted(piece).trim(), place: tree.at(start) });
    offset += piece.length + 1;
  }
  return parts;
};

/** The non-empty lines of a text, or the items of a list. */
export const linesOf = (tree: Tree): readonly Part[] => {
  if (tree.kind === 'map') return [];
  const parts =
    tree.kind === 'scalar'
      ? split(tree, /\n/)
      : tree.items.flatMap((item) => (item.kind === 'scalar' ? [{ text: item.text.trim(), place: item.place }] : []));
  return parts.filter((part) => part.text !== '');
};

/** But for the commas of `${NAME,,}`, by which bash makes small letters. */
const BETWEEN_PIECES = /\n|,(?!,?\})/g;

/**
 * What commas and newlines separate, or the items of a list. An empty piece between two commas stays, so that it can
 * be reported; empty lines and a comma at the end of a line do not count.
 */
export const piecesOf = (tree: Tree): readonly Part[] => {
  if (tree.kind !== 'scalar') return linesOf(tree);
  const pieces = split(tree, BETWEEN_PIECES);
  const marks = withoutComments(tree.text).match(BETWEEN_PIECES) ?? [];
  return pieces.filter((piece, index) => {
    const before = index === 0 ? '\n' : marks[index - 1];
    const after = marks[index] ?? '\n';
    return piece.text !== '' || (before === ',' && after === ',') || (before === '\n' && after === ',');
  });
};

/** Aliases can make a small text unfold into a huge document. */
const MOST_NODES = 20_000;
const DEEPEST = 30;
/** `- a: 1 - b: 2`, with nothing behind it. */
const FOLDED = /^\s*- [\w-]+: .* - [\w-]+: [^\n]*\s*$/;
/** `query: "up{job="web"}"` */
const QUOTES_WITHIN = /^[\s-]*\w+: +(?:"[^"]*[=~] ?"|'[^']*[=~] ?')\S/;
/** A query that begins as a map or a list does, or stands within one. */
const QUERY_AS_YAML = /(?:^[\s-]*|[{,]\s*)(query|requests|failures|histogram): +(?:[{[`]|(?<=[{,]\s*\w+: +)\w[^{]*\{)/;
const LONGEST_TEXT = 512 * 1024;

export interface Parsed {
  /** null when the text is empty or could not be read at all. */
  readonly tree: Tree | null;
  readonly issues: readonly ConfigFinding[];
}

interface Reading {
  readonly file: string;
  readonly text: string;
  readonly lines: LineCounter;
  readonly document: Document;
  readonly issues: ConfigFinding[];
  readonly count: { nodes: number };
}

/**
 * Text copied from a web page may contain non-breaking spaces, which YAML does not treat as spaces. They are replaced
 * only if parsing fails, because a string may contain them on purpose.
 */
const withSpaces = (text: string): string =>
  text.includes('\u00a0') && text.length <= LONGEST_TEXT && parseAllDocuments(text).some(hasErrors)
    ? text.replaceAll('\u00a0', ' ')
    : text;

const hasErrors = ({ errors }: Document): boolean => errors.length > 0;

/**
 * YAML with the place of every part. `file` is the config file, or the input that holds YAML; `root` is the path of
 * the whole text (`metrics` for the input of that name, '' for the file).
 */
export const parseYaml = (file: string, written: string, root: string): Parsed => {
  const text = withSpaces(written);
  const start: Place = { file, line: 1, column: 1, path: root };
  const refuse = (message: string): Parsed => ({ tree: null, issues: [findingAt('invalid-yaml', start, message)] });
  if (text.length > LONGEST_TEXT) return refuse('The YAML is larger than 512 KiB');
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const reading: Reading = { file, text, lines, document, issues: [], count: { nodes: 0 } };
  // One typo causes parser errors in all that follows, so only the first is reported.
  const [first] = document.errors;
  if (first !== undefined) {
    const message = typoIn(text, first, lines.linePos(first.pos[0]).line);
    return { tree: null, issues: [findingAt('invalid-yaml', placeOf(reading, first.pos[0], root), message)] };
  }
  const tree = document.contents === null ? null : build(reading, document.contents, root, 0);
  return { tree, issues: reading.issues };
};

const typoIn = (text: string, error: YAMLError, line: number): string => {
  const written = text.split('\n')[line - 1] ?? '';
  if (FOLDED.test(text))
    return 'Invalid YAML: the list is on one line, because `>` folds lines. Use `|` after the input name';
  if (QUOTES_WITHIN.test(written))
    return 'Invalid YAML: the value contains nested quotes. Put `|` after the key, and the value on the next line without its outer quotes';
  // Behind a text without quotes the parser takes the tab for a part of it, and stumbles later on the line.
  if (/(?:^|\n) *\t[^\n]*$/.test(text.slice(0, error.pos[0] + 1)))
    return syntaxMessage({ code: 'TAB_AS_INDENT', message: '' }, text);
  const key = QUERY_AS_YAML.exec(written)?.[1];
  return key === undefined
    ? syntaxMessage(error, text)
    : `Invalid YAML: the query contains YAML syntax characters. Use \`${key}: |\`, with the query on the next line`;
};

/** Not the text of a check, which is a path. */
const LIST_OR_MAP = /^\s*(?:- |\[|\{|[\w-]+:\s)/;

/**
 * Parses the block after `metrics: |`, which users keep when they move an input to the config file. Positions refer to
 * the file. null: the block is not valid YAML.
 */
export const parseWithin = (scalar: ScalarTree): Tree | null => {
  if (!LIST_OR_MAP.test(scalar.text)) return null;
  const { tree, issues } = parseYaml(scalar.place.file, scalar.text, scalar.place.path);
  if (tree === null || tree.kind === 'scalar' || issues.length > 0) return null;
  const lines = scalar.text.split('\n');
  return relocated(tree, ({ line, column, path }) => {
    const before = lines.slice(0, (line ?? 1) - 1).reduce((sum, one) => sum + one.length + 1, 0);
    return { ...scalar.at(before + (column ?? 1) - 1), path };
  });
};

/** A link to a file on GitHub leads to a page about the file. */
export const explainHtmlPage = (text: string): string | null =>
  /^\s*<(?:!doctype\s+)?html/i.test(text) ? 'This is an HTML page, not YAML. Download the raw file' : null;

/** An error of the parser in our words. */
const syntaxMessage = (
  error: { readonly code: string; readonly message: string; readonly pos?: readonly number[] },
  text: string,
): string => {
  const mistake = explainCommonMistake(error.code, text, error.pos?.[0] ?? 0);
  const other =
    error.code === 'MULTIPLE_DOCS' ? 'expected one document. Remove the second `---`' : error.message.split('\n')[0];
  return explainHtmlPage(text) ?? `Invalid YAML: ${mistake ?? other}`;
};

const placeOf = (reading: Reading, offset: number, path: string): Place => {
  const { line, col } = reading.lines.linePos(offset);
  return { file: reading.file, line: Math.max(1, line), column: Math.max(1, col), path };
};

const startOf = (node: Node | null): number => node?.range?.[0] ?? 0;

const build = (reading: Reading, node: Node, path: string, depth: number): Tree => {
  const place = placeOf(reading, startOf(node), path);
  reading.count.nodes += 1;
  if (depth > DEEPEST || reading.count.nodes > MOST_NODES) {
    if (reading.count.nodes <= MOST_NODES + 1)
      reading.issues.push(findingAt('invalid-yaml', place, 'The YAML is too large or nested too deeply'));
    reading.count.nodes = MOST_NODES + 1;
    return emptyAt(place);
  }
  if (isAlias(node)) {
    const target = node.resolve(reading.document);
    if (target !== undefined) return build(reading, target, path, depth + 1);
    reading.issues.push(findingAt('invalid-yaml', place, `Unknown YAML alias ${quote(`*${node.source}`)}`));
    return emptyAt(place);
  }
  if (isMap(node)) return { kind: 'map', place, entries: entriesOf(reading, node.items, path, depth) };
  if (isSeq(node)) {
    const items = node.items.map((item, index) => build(reading, item as Node, below(path, index), depth + 1));
    return { kind: 'list', place, items };
  }
  return isScalar(node) ? scalarTree(reading, node, place) : emptyAt(place);
};

const emptyAt = (place: Place): Tree => ({ kind: 'scalar', value: null, text: '', place, at: () => place });

const entriesOf = (
  reading: Reading,
  items: readonly { readonly key: unknown; readonly value: unknown }[],
  path: string,
  depth: number,
): readonly Entry[] => {
  const lineOfKey = new Map<string, number | null>();
  const entries: Entry[] = [];
  const merged: Entry[] = [];
  for (const item of items) {
    const key = item.key as Node | null;
    const name = isScalar(key) ? (key.source ?? String(key.value)) : null;
    if (name === '<<' && item.value !== null) {
      merged.push(...mergedIn(build(reading, item.value as Node, path, depth + 1)));
      continue;
    }
    const place = placeOf(reading, startOf(key), name === null ? path : below(path, name));
    const first = name === null ? undefined : lineOfKey.get(name);
    if (name === null) reading.issues.push(findingAt('invalid-yaml', place, 'Keys must be plain strings'));
    else if (first !== undefined) {
      reading.issues.push(
        findingAt('invalid-yaml', place, `Duplicate key ${quote(name)}, first defined on line ${first}`),
      );
    } else {
      lineOfKey.set(name, place.line);
      const value = item.value as Node | null;
      const tree = value === null ? emptyAt(place) : build(reading, value, place.path, depth + 1);
      entries.push({ key: name, place, value: tree });
    }
  }
  const others = merged.filter(({ key }, index) => merged.findIndex((one) => one.key === key) === index);
  return [...entries, ...others.filter(({ key }) => !lineOfKey.has(key))];
};

/** Of `<<: *one` or `<<: [*one, *other]`; the first that has a key counts: https://yaml.org/type/merge.html */
const mergedIn = (tree: Tree): readonly Entry[] => {
  if (tree.kind === 'map') return tree.entries;
  return tree.kind === 'list' ? tree.items.flatMap(mergedIn) : [];
};

const scalarTree = (reading: Reading, node: Scalar, place: Place): Tree => {
  const { value } = node;
  if (typeof value === 'string')
    return { kind: 'scalar', value, text: value, place, at: locate(reading, node, value, place) };
  const text = typeof value === 'number' ? (node.source ?? String(value)) : value === null ? '' : String(value);
  const known = typeof value === 'number' || typeof value === 'boolean' || value === null ? value : text;
  return { kind: 'scalar', value: known, text, place, at: () => place };
};

/** From an offset in a scalar's value to its place in the file. Exact unless escapes or folding changed the text. */
const locate = (reading: Reading, node: Scalar, value: string, place: Place): ((offset: number) => Place) => {
  const [start, end] = node.range ?? [0, 0];
  const source = reading.text.slice(start, end);
  if (node.type === Scalar.BLOCK_LITERAL) {
    const [header = '', ...rest] = source.split('\n');
    const indent = /^ */.exec(rest.find((line) => line.trim() !== '') ?? '')?.[0].length ?? 0;
    return (offset) => {
      const before = value.slice(0, offset).split('\n');
      const skipped = rest.slice(0, before.length - 1).join('\n').length + (before.length > 1 ? 1 : 0);
      const column = indent + (before.at(-1)?.length ?? 0);
      return placeOf(reading, start + header.length + 1 + skipped + column, place.path);
    };
  }
  const verbatim = source.indexOf(value);
  if (verbatim < 0 || value === '') return () => place;
  return (offset) => placeOf(reading, start + verbatim + offset, place.path);
};
