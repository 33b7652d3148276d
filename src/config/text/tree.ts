import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  parseDocument,
  Scalar,
  visit,
  type YAMLError,
} from 'yaml';
import type { Position } from '../../base/findings/finding.ts';
import { buildWholeInputPosition, type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import {
  explainCommonYamlMistake,
  findPasteMistake,
  NO_BREAK_SPACE,
  type PasteMistake,
} from '../../base/kube/manifests/syntax-errors.ts';
import { MAX_YAML_DEPTH, MAX_YAML_KIB, MAX_YAML_NODES } from './limits.ts';
import { appendKeyPath, quoteUserValue } from './words.ts';

/** The position of a value in the inputs or the config file. Lines and columns start at 1. */
export type SourcePosition = Position;

/**
 * A parsed YAML document in which every node has its source position. A single input is a scalar, and the config file
 * is a map.
 */
export type Tree = ScalarTree | ListTree | MapTree;

export interface ScalarTree {
  readonly kind: 'scalar';
  readonly value: string | number | boolean | null;
  /**
   * The scalar as text. Numbers keep their original spelling, such as `0x10` or `5.50`, and null becomes the empty
   * string.
   */
  readonly text: string;
  readonly place: SourcePosition;
  /**
   * Returns the source position of a character of `text`. Falls back to the start of the scalar if YAML escapes or line
   * folding changed the text.
   */
  readonly locateOffset: (offset: number) => SourcePosition;
}

interface ListTree {
  readonly kind: 'list';
  readonly items: readonly Tree[];
  readonly place: SourcePosition;
}

export interface MapTree {
  readonly kind: 'map';
  readonly entries: readonly YamlMapEntry[];
  readonly place: SourcePosition;
}

export interface YamlMapEntry {
  readonly key: string;
  readonly place: SourcePosition;
  readonly value: Tree;
}

/** One line or comma-separated item of an input's value, with its position. */
export interface TextPart {
  readonly text: string;
  readonly place: SourcePosition;
}

/** Wraps an input's text in a scalar node. Only multi-line inputs get line and column numbers. */
export const createInputTree = (name: string, text: string): ScalarTree => {
  const place = buildWholeInputPosition(name);
  const getPosition = (offset: number): SourcePosition => {
    const before = text.slice(0, offset).split('\n');
    return { ...place, line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
  };
  return {
    kind: 'scalar',
    value: text,
    text,
    place,
    locateOffset: text.trim().includes('\n') ? getPosition : () => place,
  };
};

export const findMapEntry = (tree: MapTree, key: string): YamlMapEntry | null =>
  tree.entries.find((entry) => entry.key === key) ?? null;

/**
 * Converts a YAML tree to plain data for schema validation. Duplicate keys are reported elsewhere, and the last value
 * wins here.
 */
export const toPlainData = (tree: Tree): unknown => {
  if (tree.kind === 'scalar') return tree.value;
  if (tree.kind === 'list') return tree.items.map(toPlainData);
  return Object.fromEntries(tree.entries.map((entry) => [entry.key, toPlainData(entry.value)]));
};

/** Returns the node at a path of keys and indexes, or its deepest existing ancestor. */
export const findNodeAtPath = (tree: Tree, path: readonly PropertyKey[]): Tree => {
  const [head, ...rest] = path;
  if (head === undefined || tree.kind === 'scalar') return tree;
  const child = tree.kind === 'list' ? tree.items[Number(head)] : findMapEntry(tree, String(head))?.value;
  return child === undefined ? tree : findNodeAtPath(child, rest);
};

/**
 * Replaces `#` comments with spaces, which keeps all other positions intact. YAML treats comments in a `|` block as
 * text, but no valid list item contains a `#`.
 */
const blankOutComments = (text: string): string =>
  text.replace(/(^|\s)#[^\n]*/g, (comment, before: string) => before + ' '.repeat(comment.length - before.length));

/** Returns a copy of the tree in which every source position is transformed by `mapPosition`. */
export const mapTreePositions = (tree: Tree, mapPosition: (place: SourcePosition) => SourcePosition): Tree => {
  const place = mapPosition(tree.place);
  if (tree.kind === 'scalar')
    return { ...tree, place, locateOffset: (offset) => mapPosition(tree.locateOffset(offset)) };
  if (tree.kind === 'list')
    return { ...tree, place, items: tree.items.map((item) => mapTreePositions(item, mapPosition)) };
  const entries = tree.entries.map((entry) => ({
    ...entry,
    place: mapPosition(entry.place),
    value: mapTreePositions(entry.value, mapPosition),
  }));
  return { ...tree, place, entries };
};

const splitYamlScalarIntoParts = (tree: ScalarTree, separator: RegExp): readonly TextPart[] => {
  const parts: TextPart[] = [];
  let offset = 0;
  for (const piece of blankOutComments(tree.text).split(separator)) {
    const start = offset + (piece.length - piece.trimStart().length);
    parts.push({ text: piece.trim(), place: tree.locateOffset(start) });
    offset += piece.length + 1;
  }
  return parts;
};

/** Returns the non-empty lines of a scalar, or the items of a list. */
export const splitIntoLines = (tree: Tree): readonly TextPart[] => {
  if (tree.kind === 'map') return [];
  if (tree.kind === 'scalar') return splitYamlScalarIntoParts(tree, /\n/).filter((part) => part.text !== '');
  return tree.items
    .filter((item) => item.kind === 'scalar')
    .map((item) => ({ text: item.text.trim(), place: item.place }))
    .filter((part) => part.text !== '');
};

/** Matches a newline or comma, except for the commas in bash's lowercase expansion `${NAME,,}`. */
const COMMA_OR_NEWLINE = /\n|,(?!,?\})/g;

/**
 * Splits a scalar on commas and newlines, or returns the items of a list. An empty item between two commas is kept, so
 * that it can be reported. Empty lines and trailing commas are ignored.
 */
export const splitOnCommasAndLines = (tree: Tree): readonly TextPart[] => {
  if (tree.kind !== 'scalar') return splitIntoLines(tree);
  const pieces = splitYamlScalarIntoParts(tree, COMMA_OR_NEWLINE);
  const separators = blankOutComments(tree.text).match(COMMA_OR_NEWLINE) ?? [];
  return pieces.filter((piece, index) => {
    const before = index === 0 ? '\n' : separators[index - 1];
    const after = separators[index] ?? '\n';
    return piece.text !== '' || (before === ',' && after === ',') || (before === '\n' && after === ',');
  });
};

const TOO_DEEP_MESSAGE = `The YAML is nested deeper than the limit of ${MAX_YAML_DEPTH} levels. Check its brackets and indentation, and that no alias refers to its own parent`;

const TOO_MANY_NODES_MESSAGE = `The YAML has more than the limit of ${MAX_YAML_NODES.toLocaleString('en-US')} values, with its aliases expanded. Remove entries, or use fewer aliases`;

/**
 * Returns the offset at which the text is certainly too deep, or null. The library builds a document recursively and
 * would overflow the stack, but its tokeniser can be stopped in time.
 */
const findTooDeepOffset = (text: string): number | null => {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme));
    // Besides the open lists and maps, the stack holds the document and the current scalar.
    if (parser.stack.length > MAX_YAML_DEPTH + 2) return parser.offset - lexeme.length;
  }
  return null;
};
/** Matches a YAML list that was folded onto a single line, such as `- a: 1 - b: 2`. */
const FOLDED_LIST = /^\s*- [\w-]+: .* - [\w-]+: [^\n]*\s*$/;
/** Matches a quoted YAML value that contains the same kind of quotes, such as `query: "up{job="web"}"`. */
const NESTED_QUOTES = /^[\s-]*\w+: +(?:"[^"]*[=~] ?"|'[^']*[=~] ?')\S/;
/**
 * Matches an unquoted query that YAML misreads, because it starts like a map or list, or has braces inside a flow-style
 * map.
 */
const QUERY_AS_YAML = /(?:^[\s-]*|[{,]\s*)(query|requests|failures|histogram): +(?:[{[`]|(?<=[{,]\s*\w+: +)\w[^{]*\{)/;

export interface ParsedYaml {
  /** Null if the text is empty or is not valid YAML. */
  readonly tree: Tree | null;
  readonly issues: readonly ConfigFinding[];
}

interface YamlParseContext {
  readonly file: string;
  readonly text: string;
  readonly lineCounter: LineCounter;
  readonly aliasTargets: ReadonlyMap<Node, Node | undefined>;
  readonly issues: ConfigFinding[];
  readonly nodeCounter: { nodes: number };
}

/** Resolves all aliases in one pass, because the library searches the whole document for each one. */
const resolveAliases = (document: Document): YamlParseContext['aliasTargets'] => {
  const nodesByAnchor = new Map<string, Node>();
  const targets = new Map<Node, Node | undefined>();
  visit(document, {
    Node: (_, node) => {
      if (isAlias(node)) targets.set(node, nodesByAnchor.get(node.source));
      else if (node.anchor !== undefined) nodesByAnchor.set(node.anchor, node);
    },
  });
  return targets;
};

/**
 * Parses YAML into a tree with source positions. `file` is the config file's path or the input's name. `root` is the
 * key path of the whole text, such as `metrics` for that input, and is empty for the config file.
 */
export const parseYaml = (file: string, text: string, root: string): ParsedYaml => {
  const rejectYaml = (message: string, offset = 0): ParsedYaml => {
    const linesBefore = text.slice(0, offset).split('\n');
    const place = { file, line: linesBefore.length, column: (linesBefore.at(-1)?.length ?? 0) + 1, path: root };
    return { tree: null, issues: [createConfigFinding('invalid-yaml', place, message)] };
  };
  if (text.length > MAX_YAML_KIB * 1024)
    return rejectYaml(`The YAML is larger than the limit of ${MAX_YAML_KIB} KiB. Remove entries or comments`);
  const tooDeepOffset = findTooDeepOffset(text);
  if (tooDeepOffset !== null) return rejectYaml(TOO_DEEP_MESSAGE, tooDeepOffset);

  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter: lineCounter, prettyErrors: false, uniqueKeys: false });
  const context: YamlParseContext = {
    file,
    text,
    lineCounter,
    aliasTargets: resolveAliases(document),
    issues: [],
    nodeCounter: { nodes: 0 },
  };
  // One typo causes parser errors in all the YAML after it, so only the first error is reported.
  const [firstError] = document.errors;
  if (firstError !== undefined) {
    const { line } = lineCounter.linePos(firstError.pos[0]);
    const pasted = findPasteMistake(text, line);
    if (pasted !== null) return { tree: null, issues: [toPasteFinding(file, root, pasted)] };
    const message = describeYamlTypo(text, firstError, line);
    return {
      tree: null,
      issues: [createConfigFinding('invalid-yaml', getPositionAtOffset(context, firstError.pos[0], root), message)],
    };
  }
  const tree = document.contents === null ? null : buildYamlTreeWithPositions(context, document.contents, root, 0);
  // A tree that was cut off at a limit would cause further errors, about values that the user did write.
  if (context.nodeCounter.nodes > MAX_YAML_NODES) return { tree: null, issues: context.issues };
  // The key above a no-break space looks empty, and the advice for that would be wrong.
  const isMisindented = context.issues.length > 0 && /^[ -]*\u00a0/m.test(text);
  return { tree: isMisindented ? null : tree, issues: context.issues };
};

export const toPasteFinding = (file: string, path: string, { message, ...location }: PasteMistake): ConfigFinding =>
  createConfigFinding('invalid-yaml', { file, path, ...location }, `Invalid YAML: ${message}`);

const describeYamlTypo = (text: string, error: YAMLError, line: number): string => {
  const lineText = text.split('\n')[line - 1] ?? '';
  if (FOLDED_LIST.test(text))
    return 'Invalid YAML: the list is on one line, because `>` folds lines. Use `|` after the input name';
  if (NESTED_QUOTES.test(lineText))
    return 'Invalid YAML: the value contains nested quotes. Put `|` after the key, and the value on the next line without its outer quotes';
  // Detects a line that is indented with a tab. After an unquoted value, the YAML parser takes the tab as part of that
  // value, and reports a different error later on the line.
  if (/(?:^|\n) *\t[^\n]*$/.test(text.slice(0, error.pos[0] + 1)))
    return formatYamlSyntaxError({ code: 'TAB_AS_INDENT', message: '' }, text);
  const key = QUERY_AS_YAML.exec(lineText)?.[1];
  return key === undefined
    ? formatYamlSyntaxError(error, text)
    : `Invalid YAML: the query contains YAML syntax characters. Use \`${key}: |\`, with the query on the next line`;
};

/** Matches text that starts like a YAML list or map. The shorthand for a check, which is a URL path, does not match. */
const LIST_OR_MAP = /^\s*(?:- |\[|\{|[\w-]+:\s)/;

/**
 * Parses YAML that is nested in a block scalar, because an input such as `metrics: |` keeps its `|` in the config file.
 * Source positions refer to that file. Any other node is returned unchanged.
 */
export const parseEmbeddedYaml = (node: Tree): ParsedYaml => {
  if (node.kind !== 'scalar' || !LIST_OR_MAP.test(node.text)) return { tree: node, issues: [] };
  const { tree, issues } = parseYaml(node.place.file, node.text, node.place.path);
  const lines = node.text.split('\n');
  const locateInFile = ({ line, column, path }: SourcePosition): SourcePosition => {
    const before = lines.slice(0, (line ?? 1) - 1).reduce((sum, lineText) => sum + lineText.length + 1, 0);
    return { ...node.locateOffset(before + (column ?? 1) - 1), path };
  };
  return {
    tree: tree && mapTreePositions(tree, locateInFile),
    issues: issues.map(({ rule, position, message }) => createConfigFinding(rule, locateInFile(position), message)),
  };
};

/** Detects HTML, which users get when they download a file's GitHub page instead of the raw file. */
export const explainHtmlPage = (text: string): string | null =>
  /^\s*<(?:!doctype\s+)?html/i.test(text) ? 'This is an HTML page, not YAML. Download the raw file' : null;

/** Rewrites an error from the YAML parser as a message for the user. */
const formatYamlSyntaxError = (
  error: { readonly code: string; readonly message: string; readonly pos?: readonly number[] },
  text: string,
): string => {
  const mistake = explainCommonYamlMistake(error.code, text, error.pos?.[0] ?? 0);
  const parserMessage =
    error.code === 'MULTIPLE_DOCS' ? 'expected one document. Remove the second `---`' : error.message.split('\n')[0];
  return explainHtmlPage(text) ?? `Invalid YAML: ${mistake ?? parserMessage}`;
};

const getPositionAtOffset = (context: YamlParseContext, offset: number, path: string): SourcePosition => {
  const { line, col } = context.lineCounter.linePos(offset);
  return { file: context.file, line: Math.max(1, line), column: Math.max(1, col), path };
};

const getNodeStartOffset = (node: Node | null): number => node?.range?.[0] ?? 0;

const buildYamlTreeWithPositions = (context: YamlParseContext, node: Node, path: string, depth: number): Tree => {
  const place = getPositionAtOffset(context, getNodeStartOffset(node), path);
  context.nodeCounter.nodes += 1;
  if (depth > MAX_YAML_DEPTH || context.nodeCounter.nodes > MAX_YAML_NODES) {
    if (context.nodeCounter.nodes <= MAX_YAML_NODES + 1)
      context.issues.push(
        createConfigFinding('invalid-yaml', place, depth > MAX_YAML_DEPTH ? TOO_DEEP_MESSAGE : TOO_MANY_NODES_MESSAGE),
      );
    context.nodeCounter.nodes = MAX_YAML_NODES + 1;
    return createNullNode(place);
  }
  if (isAlias(node)) {
    const target = context.aliasTargets.get(node);
    if (target !== undefined) return buildYamlTreeWithPositions(context, target, path, depth + 1);
    context.issues.push(
      createConfigFinding('invalid-yaml', place, `Unknown YAML alias ${quoteUserValue(`*${node.source}`)}`),
    );
    return createNullNode(place);
  }
  if (isMap(node)) return { kind: 'map', place, entries: buildMapEntries(context, node.items, path, depth) };
  if (isSeq(node)) {
    const items = node.items.map((item, index) =>
      buildYamlTreeWithPositions(context, item as Node, appendKeyPath(path, index), depth + 1),
    );
    return { kind: 'list', place, items };
  }
  return isScalar(node) ? buildScalarNode(context, node, place) : createNullNode(place);
};

const createNullNode = (place: SourcePosition): Tree => ({
  kind: 'scalar',
  value: null,
  text: '',
  place,
  locateOffset: () => place,
});

const buildMapEntries = (
  context: YamlParseContext,
  items: readonly { readonly key: unknown; readonly value: unknown }[],
  path: string,
  depth: number,
): readonly YamlMapEntry[] => {
  const lineOfKey = new Map<string, number | null>();
  const entries: YamlMapEntry[] = [];
  const mergedEntries: YamlMapEntry[] = [];
  for (const item of items) {
    const key = item.key as Node | null;
    const name = isScalar(key) ? (key.source ?? String(key.value)) : null;
    if (name === '<<' && item.value !== null) {
      mergedEntries.push(
        ...listMergeKeyEntries(buildYamlTreeWithPositions(context, item.value as Node, path, depth + 1)),
      );
      continue;
    }
    const place = getPositionAtOffset(
      context,
      getNodeStartOffset(key),
      name === null ? path : appendKeyPath(path, name),
    );
    const firstLine = name === null ? undefined : lineOfKey.get(name);
    if (name === null) context.issues.push(createConfigFinding('invalid-yaml', place, 'Keys must be plain strings'));
    else if (/^-?\u00a0/.test(name))
      context.issues.push(createConfigFinding('invalid-yaml', place, `Invalid YAML: ${NO_BREAK_SPACE}`));
    else if (firstLine !== undefined) {
      context.issues.push(
        createConfigFinding(
          'invalid-yaml',
          place,
          `Duplicate key ${quoteUserValue(name)}, first defined on line ${firstLine}`,
        ),
      );
    } else {
      lineOfKey.set(name, place.line);
      const value = item.value as Node | null;
      const tree =
        value === null ? createNullNode(place) : buildYamlTreeWithPositions(context, value, place.path, depth + 1);
      entries.push({ key: name, place, value: tree });
    }
  }
  const uniqueMergedEntries = mergedEntries.filter(
    ({ key }, index) => mergedEntries.findIndex((entry) => entry.key === key) === index,
  );
  return [...entries, ...uniqueMergedEntries.filter(({ key }) => !lineOfKey.has(key))];
};

/**
 * Lists the entries merged in by `<<: *one` or `<<: [*one, *other]`. The first map that has a key wins:
 * https://yaml.org/type/merge.html
 */
const listMergeKeyEntries = (tree: Tree): readonly YamlMapEntry[] => {
  if (tree.kind === 'map') return tree.entries;
  return tree.kind === 'list' ? tree.items.flatMap(listMergeKeyEntries) : [];
};

const buildScalarNode = (context: YamlParseContext, node: Scalar, place: SourcePosition): Tree => {
  const { value } = node;
  if (typeof value === 'string')
    return { kind: 'scalar', value, text: value, place, locateOffset: createOffsetMapper(context, node, value, place) };
  if (value === null) return createNullNode(place);
  const text = typeof value === 'number' ? (node.source ?? String(value)) : String(value);
  const scalarValue = typeof value === 'number' || typeof value === 'boolean' ? value : text;
  return { kind: 'scalar', value: scalarValue, text, place, locateOffset: () => place };
};

/**
 * Returns a function that maps an offset in a scalar's value to its position in the file. The position is exact unless
 * YAML escapes or line folding changed the text.
 */
const createOffsetMapper = (
  context: YamlParseContext,
  node: Scalar,
  value: string,
  place: SourcePosition,
): ((offset: number) => SourcePosition) => {
  const [start, end] = node.range ?? [0, 0];
  const source = context.text.slice(start, end);
  if (node.type === Scalar.BLOCK_LITERAL) {
    const [header = '', ...rest] = source.split('\n');
    const indent = /^ */.exec(rest.find((line) => line.trim() !== '') ?? '')?.[0].length ?? 0;
    return (offset) => {
      const before = value.slice(0, offset).split('\n');
      const precedingLength = rest.slice(0, before.length - 1).join('\n').length + (before.length > 1 ? 1 : 0);
      const column = indent + (before.at(-1)?.length ?? 0);
      return getPositionAtOffset(context, start + header.length + 1 + precedingLength + column, place.path);
    };
  }
  const valueOffset = source.indexOf(value);
  if (valueOffset < 0 || value === '') return () => place;
  return (offset) => getPositionAtOffset(context, start + valueOffset + offset, place.path);
};
