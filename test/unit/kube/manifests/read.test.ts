// The expected values are kubectl's. The `manifests` end-to-end suite compares generated files with the real one.
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { estimateMaxAliasExpansion } from '../../../../src/kube/manifests/alias-bound.ts';
import {
  type ManifestParseError,
  type ReadOptions,
  readManifestDocuments,
} from '../../../../src/kube/manifests/read.ts';

const readValues = (text: string, options?: ReadOptions): readonly unknown[] =>
  [...readManifestDocuments(text, options)]
    .map((document) => (document.ok ? document.value.value : document.problem))
    .filter((value) => value !== null);

const findRefusal = (text: string, options?: ReadOptions): ManifestParseError | undefined =>
  [...readManifestDocuments(text, options)].flatMap((document) => (document.ok ? [] : [document.problem]))[0];

describe('scalars', () => {
  test.each([
    '.',
    'e2',
    'E10',
    'e123456',
    '12e4567',
    '1:30',
    '2026-01-01',
    '0o8',
    '0x',
    '._5',
    '_1',
    'yEs',
    '=',
    '<<',
    'NaN',
  ])('reads %s as text', (text) => expect(readValues(`a: ${text}`)).toEqual([{ a: text }]));

  test.each<[string, unknown]>([
    ['0644', 420],
    ['0o644', 420],
    ['08', 8],
    ['0X1f', 31],
    ['-0b11', -3],
    ['1_000', 1000],
    ['1e3', 1000],
    ['1234e56', 1.234e59],
    ['.5', 0.5],
    ['-0.0', 0],
    ['10000000000000000', 1e16],
    ['18446744073709551615', 2 ** 64],
    ['y', true],
    ['Off', false],
    ['~', null],
    ['"yes"', 'yes'],
    ['!!str 1', '1'],
    ['!!int "7"', 7],
    ['!vault 12', '12'],
    ['!!binary aGk=', 'hi'],
    ['!!binary 4oI=', '\uFFFD\uFFFD'],
    [String.raw`"it\'s"`, "it's"],
  ])('reads %s as %j', (text, value) => expect(readValues(`a: ${text}`)).toEqual([{ a: value }]));

  test('converts keys to text after it has resolved them', () => {
    expect(
      readValues('on: a\n0x10: b\n1.10: c\n1e6: d\n__proto__: e').map((value) => Object.entries(value as object)),
    ).toEqual([
      [
        ['16', 'b'],
        ['true', 'a'],
        ['1.1', 'c'],
        ['1e+06', 'd'],
        ['__proto__', 'e'],
      ],
    ]);
  });

  test('refuses an integer that would be rounded, except as a bound of a CRD schema', () => {
    expect(findRefusal('a: 1\nid: 9007199254740993')).toMatchObject({ kind: 'unsupported', line: 2, column: 5 });
    expect(findRefusal('{"id": 9007199254740993}')).toMatchObject({ kind: 'unsupported' });
    expect(readValues('maximum: 9223372036854775807')).toEqual([{ maximum: 2 ** 63 }]);
  });
});

describe('syntax', () => {
  test.each<[string, string, unknown]>([
    ['a `|` in the column of its key', 'a:\n  |-\n    x', 'x'],
    ['an empty `|` before the next key', 'a:\n  |-\n  a: 1', 1],
    ['a list that closes in the first column', 'a: [\n  1,\n  2\n]', [1, 2]],
    ['a map whose keys are not indented', 'a: {\n"x": 1\n}', { x: 1 }],
    ['a double-quoted value that continues in the first column', 'a: "one\ntwo"', 'one two'],
    ['a single-quoted value that continues in the column of its key', "a: 'one\n  two'", 'one two'],
    ['a comment right after a quote', 'a: "x"#note', 'x'],
    ['a dash in a list', 'a: [cat, -, x, -]', ['cat', '-', 'x', '-']],
    ['a block scalar at the end of a file without a newline', 'a: |\n    x', 'x\n'],
    ['a folded scalar with indented and empty lines', 'a: >+\n    x\n    y\n\n     z\n\n', 'x y\n\n z\n\n'],
    ['a last line of spaces below an indentation indicator', 'a: |1\n     x\n    ', '  x\n \n'],
    ['a repeated key', 'a: 1\n  a: 2', 2],
    [
      'a merge, which overrides earlier keys only',
      'a: {b: 1, <<: [{b: 2, c: 2}, {b: 3, c: 3, d: 3}], d: 4}',
      { b: 2, c: 2, d: 4 },
    ],
    ['a quoted `<<`, which is no merge', 'a: {"<<": {b: 1}}', { '<<': { b: 1 } }],
    ['an anchor name that is used twice', 'a: [&x 1, &y [*x], &x 2, *y, *x]', [1, [1], 2, [1], 2]],
  ])('reads %s', (_name, field, value) => expect(readValues(`spec:\n  ${field}`)).toEqual([{ spec: { a: value } }]));

  test.each([
    ['separators with comments', '---\n# nothing\n--- # next\na: 1\n...\n---\na: 2\n---'],
    ['files with a byte order mark, joined by cat', '\uFEFFa: 1\n---\n\uFEFFa: 2\n'],
    ['CRLF line ends', 'a: 1\r\n---\r\na: 2\r\n'],
    ['CR line ends', '# note\ra: 1\r\n---\na: 2'],
    ['JSON objects in a row', '{"a":1}{\n\t"a": 2\n}\n'],
    ['JSON, and then YAML', '{"a":1}\n---\na: 2'],
    ['a version directive', '%YAML 1.1\n---\na: 1\n--- {a: 2}'],
  ])('splits %s', (_name, text) => expect(readValues(text)).toEqual([{ a: 1 }, { a: 2 }]));

  test.each([
    ['a colon that ends a value in a list', 'b: [http:]', 'invalid'],
    ['a question mark that starts a value in a list', 'b: [?x]', 'invalid'],
    ['an empty line after an escaped line break', 'b: "x\\\n\n  y"', 'invalid'],
    ['a Unicode line separator', 'b: 1 #\u2028c: 2', 'invalid'],
    ['a password that looks like an anchor', 'b: &x$y', 'invalid'],
    ['infinity', 'b: .inf', 'invalid'],
    ['a null key', '~: 1', 'invalid'],
    ['a merge of a scalar', '<<: 1', 'invalid'],
    ['an alias within its own anchor', 'b: &b [*b]', 'invalid'],
    ['text that is glued to a separator', '---b: 1', 'invalid'],
    ['keys that kubectl would choose between at random', 'b: {1: x, "1": y}', 'unsupported'],
  ])('refuses %s', (_name, line, kind) =>
    expect(findRefusal(`a: 0\n---\na: 1\n${line}`)).toMatchObject({ kind, line: 4 }),
  );

  test('refuses the value of an explicit key in the wrong column', () => {
    expect(findRefusal('a:\n  ? b\n    : "c"')).toMatchObject({ kind: 'invalid', line: 3 });
  });

  test.each(['a: 1\n...\na: 2', 'a: 1\r---\ra: 2'])(
    'refuses the second document of %j, which kubectl would ignore',
    (text) => {
      expect(findRefusal(text)).toMatchObject({ kind: 'unsupported' });
    },
  );

  test('locates keys and values in the file, also after rewritten tokens', () => {
    const [, document] = readManifestDocuments('a: 1\r\n---\r\na: |\r\n  x\r\nb: ["\\\'",\r\n-, z]\r\nc:\r\n  d: 1');
    if (document?.ok !== true) throw new Error('the second document is not read');
    const { locate } = document.value;

    expect([locate(['b', 2]), locate(['c'], 'key'), locate(['c', 'missing'])]).toEqual([
      { line: 6, column: 4 },
      { line: 7, column: 1 },
      { line: 8, column: 3 },
    ]);
  });
});

describe('limits', () => {
  const repeatAlias = (value: string, count: number): string => `a: &a ${value}\nb: [${Array(count).fill('*a')}]\n`;

  test('refuses 9,000 aliases of a long string', () => {
    expect(findRefusal(repeatAlias('x'.repeat(50_000), 9_000))).toMatchObject({ kind: 'unsupported', line: 2 });
  });

  test('accepts many aliases of a short value', () => {
    expect(readValues(repeatAlias('x', 20_000))).toEqual([{ a: 'x', b: Array(20_000).fill('x') }]);
  });

  test('counts the aliases of all documents together', () => {
    const document = repeatAlias('x'.repeat(1_000), 6);

    expect(findRefusal(document, { maxBytes: 10_000 })).toBeUndefined();
    expect(findRefusal(`${document}---\n${document}`, { maxBytes: 10_000 })).toMatchObject({
      kind: 'unsupported',
      line: 5,
    });
  });

  test.each([
    ['lists', (alias: string) => `[${Array(9).fill(alias)}]`],
    ['merges', (alias: string) => `{<<: [${Array(9).fill(alias)}]}`],
  ])('refuses aliases that multiply through nested %s', (_name, wrap) => {
    const levels = Array.from({ length: 12 }, (_, level) => `k${level + 1}: &a${level + 1} ${wrap(`*a${level}`)}`);

    expect(findRefusal(['k0: &a0 {}', ...levels].join('\n'))).toMatchObject({ kind: 'unsupported' });
  });

  test.each([
    ['brackets', `a: ${'['.repeat(20_000)}`],
    ['lists', `${'- '.repeat(20_000)}a\nb`],
    ['JSON', `{"a":${'['.repeat(20_000)}${']'.repeat(20_000)}}`],
  ])('refuses 20,000 levels of %s', (_name, text) => expect(findRefusal(text)).toMatchObject({ kind: 'unsupported' }));
});

describe('properties', () => {
  const key = fc.stringMatching(/^k[a-z.]{0,5}$/);
  const text = fc
    .array(fc.constantFrom(...'ab01.e-:#"\'\\[]{},&*!|> \né🚀'), { maxLength: 12 })
    .map((characters) => characters.join(''));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      text,
      fc.integer(),
      fc.boolean(),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(key, tie('value'), { maxKeys: 3 }),
    ),
  }));

  test('a value survives JSON and quoted YAML, in block and flow style', () => {
    const style = fc.constantFrom('block', 'flow');
    fc.assert(
      fc.property(value, style, (spec, collectionStyle) => {
        const yaml = stringify(
          { spec },
          { collectionStyle, defaultStringType: 'QUOTE_DOUBLE', lineWidth: 0, doubleQuotedAsJSON: true },
        );

        expect(readValues(`${JSON.stringify({ spec })}\n---\n${yaml}`)).toEqual([{ spec }, { spec }]);
      }),
      { numRuns: 500 },
    );
  });

  const SECRET = 'hunter2';
  const pieces = [
    ...' \n\t\r:-#,?"\'\\[]{}|>&*!%@\uFEFF\u0018',
    ': ',
    '- ',
    '\n  ',
    '\n---\n',
    '...',
    '<<: ',
    '!!int ',
    '&a ',
    '*a',
    SECRET,
    SECRET,
  ];
  const noise = fc.array(fc.constantFrom(...pieces), { maxLength: 25, size: 'max' }).map((parts) => parts.join(''));

  test('any text is read or refused with a line of it, and no message quotes it', () => {
    fc.assert(
      fc.property(noise, (input) => {
        const { message = '', line = 1 } = findRefusal(input) ?? {};

        expect(message).not.toContain(SECRET.slice(1));
        expect(line).toBeLessThanOrEqual(input.split(/\r\n|[\r\n]/).length);
      }),
      { numRuns: 3_000 },
    );
  });

  test('the bound on alias growth holds without parsing', () => {
    const entry = fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 4 }));
    fc.assert(
      fc.property(fc.array(entry, { maxLength: 6 }), (entries) => {
        const lines = entries.map(
          ([name, uses]) => `- &${name} [${uses.filter((use) => use !== name).map((use) => `*${use}`)}]`,
        );
        const input = ['- &a [x]', '- &b [x]', '- &c [x]', ...lines].join('\n');
        const copies = JSON.stringify(readValues(input)).split('"x"').length - 1;

        expect(copies).toBeGreaterThanOrEqual(3);
        expect(copies).toBeLessThanOrEqual(3 * estimateMaxAliasExpansion(input));
      }),
    );
  });
});
