// Generates manifest files with objects in many YAML and JSON styles, and mutates them with a few random edits.
import type { Dice } from './dice.ts';
import { buildIndent, generateBlockScalar, generateInlineScalar, generateScalarWord } from './scalars.ts';

interface YamlGeneratorState {
  readonly dice: Dice;
  /** The anchors that an alias may refer to, because their values are complete. */
  readonly anchors: { readonly name: string; readonly isMap: boolean }[];
}

const MAP_KEYS = ['a', 'b', 'c', 'name', 'env', 'args', 'app.kubernetes.io/name', '"a"', "'b c'"];
const MUTATION_INSERTS = [
  ...' \n\t\r:-#,?"\'\\[]{}|>&*!%@.~\u00a0\ufeff\u0085\u2028',
  ...[
    '  ',
    ': ',
    '- ',
    '? ',
    ' #',
    '\n\n',
    '\n  ',
    '\n---\n',
    '\n...\n',
    '\n--- ',
    '<<: ',
    '&x ',
    '*x',
    '!!str ',
    '|\n',
    '{{ .Values.x }}',
    '\\\n\n',
  ],
];

const generateMapKey = ({ dice }: YamlGeneratorState): string =>
  dice.chance(0.15) ? generateScalarWord(dice) : dice.pick(MAP_KEYS);

const generateYamlComment = ({ dice }: YamlGeneratorState): string =>
  dice.chance(0.1) ? dice.pick([' # why', '  #: "', '\t# [']) : '';

const generateYamlAlias = ({ dice, anchors }: YamlGeneratorState, needsMap: boolean): string | null => {
  // An alias refers to the last anchor with its name.
  const current = [...new Map(anchors.map((anchor) => [anchor.name, anchor])).values()];
  const candidates = current.filter(({ isMap }) => isMap || !needsMap);
  return candidates.length === 0 ? null : `*${dice.pick(candidates).name}`;
};

const generateMergeKey = (writer: YamlGeneratorState): string => {
  const maps = writer.dice.repeat(1, 3, (index) => generateYamlAlias(writer, true) ?? `{a: ${index}, m${index}: x}`);
  return `<<: ${maps.length === 1 ? maps[0] : `[${maps.join(', ')}]`}`;
};

const generateFlowCollection = (writer: YamlGeneratorState, indent: number, depth: number): string => {
  const { dice } = writer;
  const gap = (): string =>
    dice.chance(0.2)
      ? `${generateYamlComment(writer)}\n${buildIndent(dice.between(0, indent + 3))}`
      : dice.pick(['', ' ', ' ']);
  const value = (): string => {
    if (depth > 0 && dice.chance(0.2)) return generateFlowCollection(writer, indent, depth - 1);
    if (dice.chance(0.02)) return '-';
    return (dice.chance(0.05) ? generateYamlAlias(writer, false) : null) ?? generateInlineScalar(dice, indent);
  };
  const pair = (): string => {
    if (dice.chance(0.05)) return generateMergeKey(writer);
    if (dice.chance(0.1)) return `"k":${value()}`;
    return dice.chance(0.05) ? generateMapKey(writer) : `${generateMapKey(writer)}: ${value()}`;
  };
  const isMap = dice.chance(0.5);
  const items = dice.repeat(0, 3, () => gap() + (isMap || dice.chance(0.05) ? pair() : value()));
  const body = items.join(',') + (items.length > 0 && dice.chance(0.1) ? ',' : '') + gap();
  return isMap ? `{${body}}` : `[${body}]`;
};

/** Returns the text that follows `key:` or `-`, up to the end of the value's last line. */
const generateUnanchoredValue = (writer: YamlGeneratorState, indent: number, depth: number): string => {
  const { dice } = writer;
  const inner = indent + dice.pick([2, 2, 2, 1, 4]);
  if (depth > 0 && dice.chance(0.25))
    return `${generateYamlComment(writer)}\n${generateBlockMap(writer, inner, depth - 1)}`;
  if (depth > 0 && dice.chance(0.2)) return `\n${generateBlockList(writer, dice.pick([indent, inner]), depth - 1)}`;
  if (dice.chance(0.2))
    return (
      dice.pick([' ', ' ', ' ', `\n${buildIndent(indent)}`, `\n${buildIndent(inner)}`]) +
      generateBlockScalar(dice, indent)
    );
  if (dice.chance(0.04)) return generateYamlComment(writer);
  const value = dice.chance(0.25) ? generateFlowCollection(writer, indent, 2) : generateInlineScalar(dice, indent);
  const comment = /["'\]}]$/.test(value) && dice.chance(0.05) ? '#why' : generateYamlComment(writer);
  return dice.pick([' ', ' ', ' ', '  ', `\n${buildIndent(inner)}`]) + value + comment;
};

const generateYamlValue = (writer: YamlGeneratorState, indent: number, depth: number): string => {
  const { dice, anchors } = writer;
  const alias = dice.chance(0.08) ? generateYamlAlias(writer, false) : null;
  if (alias !== null) return ` ${alias}`;
  if (!dice.chance(0.12)) return generateUnanchoredValue(writer, indent, depth);
  const anchor = { name: dice.pick(['x', 'base', 'a-1', `n${anchors.length}`]), isMap: dice.chance(0.6) };
  const nestedWriter = { dice, anchors: anchors.filter(({ name }) => name !== anchor.name) };
  const value = anchor.isMap
    ? `\n${generateBlockMap(nestedWriter, indent + 2, 0)}`
    : generateUnanchoredValue(nestedWriter, indent, depth);
  anchors.push(anchor);
  return ` &${anchor.name}${value}`;
};

const generateBlockMap = (writer: YamlGeneratorState, indent: number, depth: number): string => {
  const { dice } = writer;
  const entries = dice.repeat(1, 4, () => {
    if (dice.chance(0.08)) return generateMergeKey(writer);
    const key = generateMapKey(writer);
    const head = dice.chance(0.03) ? `? ${key}\n${buildIndent(indent)}:` : `${key}${dice.pick([':', ':', ':', ' :'])}`;
    return head + generateYamlValue(writer, indent, depth);
  });
  const between = (): string =>
    dice.chance(0.08) ? `\n${buildIndent(dice.between(0, indent))}${dice.pick(['', '# note'])}` : '';
  return entries.map((entry) => buildIndent(indent) + entry + between()).join('\n');
};

const generateBlockList = (writer: YamlGeneratorState, indent: number, depth: number): string => {
  const { dice } = writer;
  const items = dice.repeat(1, 3, () => {
    if (dice.chance(0.3)) return ` ${generateBlockMap(writer, indent + 2, depth).trimStart()}`;
    if (depth > 0 && dice.chance(0.1)) return ` ${generateBlockList(writer, indent + 2, depth - 1).trimStart()}`;
    return generateYamlValue(writer, indent, depth);
  });
  return items.map((item) => `${buildIndent(indent)}-${item}`).join('\n');
};

const generateKubernetesObject = (dice: Dice, indent: number, isTyped = true): string => {
  const head = [
    ...(isTyped ? ['apiVersion: example.com/v1', 'kind: Thing'] : []),
    `metadata: {name: t${dice.between(0, 99)}}`,
    'spec:',
  ];
  return `${head.map((line) => buildIndent(indent) + line).join('\n')}\n${generateBlockMap({ dice, anchors: [] }, indent + 2, 2)}`;
};

const generateYamlDocument = (dice: Dice): string => {
  if (dice.chance(0.05)) return dice.pick(['', '# nothing', 'null', '~']);
  if (!dice.chance(0.12)) return generateKubernetesObject(dice, dice.chance(0.03) ? 2 : 0);
  const isTyped = dice.chance(0.5);
  const items = dice.repeat(0, 2, () => `\n- ${generateKubernetesObject(dice, 2, !isTyped).trimStart()}`);
  return `apiVersion: example.com/v1\nkind: ${isTyped ? 'ThingList' : 'List'}\nitems:${items.join('')}`;
};

const generateJsonManifest = (dice: Dice): string => {
  const gap = (): string => dice.pick(['', '', ' ', '\n', '\n\t']);
  const literals = [
    '1.0',
    '1e3',
    '-0',
    '12345678901234567890',
    'null',
    'true',
    '"\\ud83d\\ude80\\/"',
    '"\\ud83d"',
    '"\u2028\u0085"',
    '"}\\\\"',
    '[]',
  ];
  const value = (depth: number): string => {
    if (depth === 0 || dice.chance(0.3))
      return dice.chance(0.5) ? dice.pick(literals) : JSON.stringify(generateScalarWord(dice));
    if (dice.chance(0.3)) return `[${dice.repeat(1, 3, () => gap() + value(depth - 1))}]`;
    return `{${dice.repeat(1, 3, () => `${gap()}"${dice.pick(['a', 'b', '<<', '1', '__proto__'])}"${gap()}:${gap()}${value(depth - 1)}`)}}`;
  };
  return `{${gap()}"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"j"},"spec":${value(3)}${gap()}}`;
};

const generateDocumentStream = (dice: Dice): string => {
  if (dice.chance(0.1))
    return dice.repeat(1, 3, () => generateJsonManifest(dice)).join(dice.pick(['', '\n', '\n---\n']));
  const separators = [
    '\n---\n',
    '\n---\n',
    '\n--- # next\n',
    '\n---\n---\n',
    '\n...\n---\n',
    '\n---\n\ufeff',
    '\n---\n# Source: a/b.yaml\n',
  ];
  const documents = dice.repeat(
    1,
    dice.pick([1, 1, 3]),
    (index) => (index === 0 ? '' : dice.pick(separators)) + generateYamlDocument(dice),
  );
  return dice.pick(['', '', '', '---\n', '# header\n---\n']) + documents.join('');
};

export const generateManifest = (dice: Dice): string => {
  const text =
    (dice.chance(0.05) ? '\ufeff' : '') + generateDocumentStream(dice) + dice.pick(['\n', '\n', '', '\n\n', '\n---']);
  return dice.chance(0.12) ? text.replaceAll('\n', text.includes('---') || dice.chance(0.7) ? '\r\n' : '\r') : text;
};

const mutateRandomLine = (dice: Dice, text: string): string => {
  const lines = text.split('\n');
  const index = dice.between(0, lines.length - 1);
  const line = lines[index] ?? '';
  const replacement = dice.pick([
    [],
    [line, line],
    [` ${line}`],
    [`  ${line}`],
    [line.replace(/^ /, '')],
    [line.replace(/^ {2}/, '')],
    [line.trimStart()],
  ]);
  return lines.toSpliced(index, 1, ...replacement).join('\n');
};

export const mutateManifest = (dice: Dice, manifest: string): string => {
  let text = manifest;
  for (let remaining = dice.between(1, 3); remaining > 0; remaining -= 1) {
    const characters = [...text];
    // Most edits avoid the first lines, where they would only stop the file from being a Kubernetes object.
    const position = dice.between(dice.chance(0.9) ? Math.min(65, characters.length) : 0, characters.length);
    if (dice.chance(0.3)) text = mutateRandomLine(dice, text);
    else
      text = characters
        .toSpliced(position, dice.pick([0, 0, 1, 2]), dice.chance(0.8) ? dice.pick(MUTATION_INSERTS) : '')
        .join('');
  }
  return text;
};
