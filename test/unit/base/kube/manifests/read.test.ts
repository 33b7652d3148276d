// The expected values are kubectl's. The `manifests` end-to-end suite compares generated files with the real one.
import { describe, expect, test } from 'vitest';
import { readManifestDocuments } from '../../../../../src/base/kube/manifests/read.ts';
import { findParseError, readManifestValues } from './fixtures.ts';

describe('YAML scalars in manifests', () => {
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
  ])('reads the YAML scalar %s as a string', (text) => expect(readManifestValues(`a: ${text}`)).toEqual([{ a: text }]));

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
  ])('reads the YAML scalar %s as %j', (text, value) =>
    expect(readManifestValues(`a: ${text}`)).toEqual([{ a: value }]),
  );

  test('resolves YAML keys such as `on` and `0x10` before it converts them to strings', () => {
    expect(
      readManifestValues('on: a\n0x10: b\n1.10: c\n1e6: d\n__proto__: e').map((value) =>
        Object.entries(value as object),
      ),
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

  test('rejects an integer that would lose precision, except as a bound in a CRD schema', () => {
    expect(findParseError('a: 1\nid: 9007199254740993')).toMatchObject({ kind: 'unsupported', line: 2, column: 5 });
    expect(findParseError('{"id": 9007199254740993}')).toMatchObject({ kind: 'unsupported' });
    expect(readManifestValues('maximum: 9223372036854775807')).toEqual([{ maximum: 2 ** 63 }]);
  });
});

describe('YAML syntax in manifests', () => {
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
    ['a quoted `<<`, which is not a merge', 'a: {"<<": {b: 1}}', { '<<': { b: 1 } }],
    ['an anchor name that is used twice', 'a: [&x 1, &y [*x], &x 2, *y, *x]', [1, [1], 2, [1], 2]],
  ])('parses a manifest as kubectl does: %s', (_name, field, value) =>
    expect(readManifestValues(`spec:\n  ${field}`)).toEqual([{ spec: { a: value } }]),
  );

  test.each([
    ['separators with comments', '---\n# nothing\n--- # next\na: 1\n...\n---\na: 2\n---'],
    ['files with a byte order mark, joined by cat', '\uFEFFa: 1\n---\n\uFEFFa: 2\n'],
    ['CRLF line ends', 'a: 1\r\n---\r\na: 2\r\n'],
    ['CR line ends', '# note\ra: 1\r\n---\na: 2'],
    ['JSON objects in a row', '{"a":1}{\n\t"a": 2\n}\n'],
    ['JSON, and then YAML', '{"a":1}\n---\na: 2'],
    ['a version directive', '%YAML 1.1\n---\na: 1\n--- {a: 2}'],
  ])('splits a manifest file into documents: %s', (_name, text) =>
    expect(readManifestValues(text)).toEqual([{ a: 1 }, { a: 2 }]),
  );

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
  ])('rejects a manifest with %s', (_name, line, kind) =>
    expect(findParseError(`a: 0\n---\na: 1\n${line}`)).toMatchObject({ kind, line: 4 }),
  );

  test('rejects YAML whose explicit key has its value in the wrong column', () => {
    expect(findParseError('a:\n  ? b\n    : "c"')).toMatchObject({ kind: 'invalid', line: 3 });
  });

  test.each(['a: 1\n...\na: 2', 'a: 1\r---\ra: 2'])(
    'rejects the second document of %j, which kubectl would ignore',
    (text) => {
      expect(findParseError(text)).toMatchObject({ kind: 'unsupported' });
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
