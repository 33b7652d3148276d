import type { RuleId } from '../../findings/catalog/index.ts';
import type { Position } from '../../findings/finding.ts';
import { atInput } from '../../findings/position.ts';
import { unquoted } from './quotes.ts';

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
  /** Whether the shape of what stands at a path is wrong, which is reported already. */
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

/** What stands at a path of keys and indexes; the last part that exists when the path leads nowhere. */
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
