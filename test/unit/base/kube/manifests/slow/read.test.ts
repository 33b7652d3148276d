import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { estimateMaxAliasExpansion } from '../../../../../../src/base/kube/manifests/alias-bound.ts';
import { findParseError, readManifestValues } from '../fixtures.ts';

describe('YAML alias and nesting limits', () => {
  const repeatAlias = (value: string, count: number): string => `a: &a ${value}\nb: [${Array(count).fill('*a')}]\n`;

  test('rejects a manifest with 9,000 aliases of a long string', () => {
    expect(findParseError(repeatAlias('x'.repeat(50_000), 9_000))).toMatchObject({ kind: 'unsupported', line: 2 });
  });

  test('accepts a manifest with 20,000 aliases of a short value', () => {
    expect(readManifestValues(repeatAlias('x', 20_000))).toEqual([{ a: 'x', b: Array(20_000).fill('x') }]);
  });

  test('applies the alias size limit to all documents of a file together', () => {
    const document = repeatAlias('x'.repeat(1_000), 6);

    expect(findParseError(document, { maxBytes: 10_000 })).toBeUndefined();
    expect(findParseError(`${document}---\n${document}`, { maxBytes: 10_000 })).toMatchObject({
      kind: 'unsupported',
      line: 5,
    });
  });

  test.each([
    ['lists', (alias: string) => `[${Array(9).fill(alias)}]`],
    ['merges', (alias: string) => `{<<: [${Array(9).fill(alias)}]}`],
  ])('rejects YAML aliases that multiply through nested %s', (_name, wrap) => {
    const levels = Array.from({ length: 12 }, (_, level) => `k${level + 1}: &a${level + 1} ${wrap(`*a${level}`)}`);

    expect(findParseError(['k0: &a0 {}', ...levels].join('\n'))).toMatchObject({ kind: 'unsupported' });
  });

  test.each([
    ['brackets', `a: ${'['.repeat(20_000)}`],
    ['lists', `${'- '.repeat(20_000)}a\nb`],
    ['JSON', `{"a":${'['.repeat(20_000)}${']'.repeat(20_000)}}`],
  ])('rejects a manifest with 20,000 nested levels of %s', (_name, text) =>
    expect(findParseError(text)).toMatchObject({ kind: 'unsupported' }),
  );
});

describe('properties of the manifest parser', () => {
  const anyKey = fc.stringMatching(/^k[a-z.]{0,5}$/);
  const anyText = fc
    .array(fc.constantFrom(...'ab01.e-:#"\'\\[]{},&*!|> \né🚀'), { maxLength: 12 })
    .map((characters) => characters.join(''));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      anyText,
      fc.integer(),
      fc.boolean(),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(anyKey, tie('value'), { maxKeys: 3 }),
    ),
  }));

  test('a value survives JSON and quoted YAML, in block and flow style', async () => {
    const anyStyle = fc.constantFrom('block', 'flow');
    await fc.assert(
      fc.property(value, anyStyle, (spec, collectionStyle) => {
        const yaml = stringify(
          { spec },
          { collectionStyle, defaultStringType: 'QUOTE_DOUBLE', lineWidth: 0, doubleQuotedAsJSON: true },
        );

        expect(readManifestValues(`${JSON.stringify({ spec })}\n---\n${yaml}`)).toEqual([{ spec }, { spec }]);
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
  const anyNoise = fc.array(fc.constantFrom(...pieces), { maxLength: 25, size: 'max' }).map((parts) => parts.join(''));

  test("a parse error has a line inside the text, and never quotes the manifest's content", async () => {
    await fc.assert(
      fc.property(anyNoise, (input) => {
        const { message = '', line = 1 } = findParseError(input) ?? {};

        expect(message).not.toContain(SECRET.slice(1));
        expect(line).toBeLessThanOrEqual(input.split(/\r\n|[\r\n]/).length);
      }),
      { numRuns: 3_000 },
    );
  });

  test('estimateMaxAliasExpansion never underestimates how far aliases expand', async () => {
    const anyAnchorEntry = fc.tuple(
      fc.constantFrom('a', 'b', 'c'),
      fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 4 }),
    );
    await fc.assert(
      fc.property(fc.array(anyAnchorEntry, { maxLength: 6 }), (entries) => {
        const lines = entries.map(
          ([name, uses]) => `- &${name} [${uses.filter((use) => use !== name).map((use) => `*${use}`)}]`,
        );
        const input = ['- &a [x]', '- &b [x]', '- &c [x]', ...lines].join('\n');
        const copies = JSON.stringify(readManifestValues(input)).split('"x"').length - 1;

        expect(copies).toBeGreaterThanOrEqual(3);
        expect(copies).toBeLessThanOrEqual(3 * estimateMaxAliasExpansion(input));
      }),
    );
  });
});
