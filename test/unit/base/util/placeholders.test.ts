import { parser } from '@prometheus-io/lezer-promql';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  bindPlaceholders,
  findPlaceholders,
  findUnclosedPlaceholders,
} from '../../../../src/base/model/placeholders.ts';
import { anyUnicodeString } from '../../../any-characters.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';

const PLACEHOLDER_VALUES = {
  namespace: 'shop',
  deployment: 'checkout',
  service: 'checkout',
  route: 'checkout',
  arm: 'canary',
  pods: 'checkout-7d9f6-.{5}',
  window: '60s',
} as const;

describe('query placeholders', () => {
  test('finds known and unknown placeholders with their offsets, with or without inner spaces', () => {
    const placeholders = findPlaceholders('up{a="{{pods}}", b="{{ arm }}"}[{{nonsense}}]');

    expect(placeholders).toEqual([
      { name: 'pods', startOffset: 6, endOffset: 14 },
      { name: 'arm', startOffset: 20, endOffset: 29 },
      { name: 'nonsense', startOffset: 32, endOffset: 44 },
    ]);
  });

  test('finds the offset of an unclosed placeholder', () => {
    expect(findUnclosedPlaceholders('up{a="{{pods"} or up{b="{{arm}}"}')).toEqual([6]);
    expect(findUnclosedPlaceholders('up{a="{{pods}}"}')).toEqual([]);
  });

  test("replaces known placeholders with the version's values, and leaves the rest unchanged", () => {
    const query = 'rate(up{namespace="{{namespace}}",pod=~"{{pods}}"}[{{window}}]) # {{unknown}}';

    expect(bindPlaceholders(query, PLACEHOLDER_VALUES)).toBe(
      'rate(up{namespace="shop",pod=~"checkout-7d9f6-.{5}"}[60s]) # {{unknown}}',
    );
  });

  test("escapes a placeholder's value for the kind of quotes around it", () => {
    const pods = `a\\.b"c'd\ne`;

    expect(bindPlaceholders('up{a="{{pods}}"}', { ...PLACEHOLDER_VALUES, pods })).toBe('up{a="a\\\\.b\\"c\'d\\ne"}');
    expect(bindPlaceholders("up{a='{{pods}}'}", { ...PLACEHOLDER_VALUES, pods })).toBe("up{a='a\\\\.b\"c\\'d\\ne'}");
    expect(bindPlaceholders('up{a=`{{pods}}`}', { ...PLACEHOLDER_VALUES, pods: 'a\\.b"c' })).toBe('up{a=`a\\.b"c`}');
  });

  test("detects a placeholder's quotes despite escaped quotes, nested quotes and comments", () => {
    const query = 'up{a="\\"{{pods}}", b=\'"{{pods}}\'} # it\'s "\nor up{c="{{pods}}"}';

    const boundQuery = bindPlaceholders(query, { ...PLACEHOLDER_VALUES, pods: `"'` });

    expect(boundQuery).toBe('up{a="\\"\\"\'", b=\'""\\\'\'} # it\'s "\nor up{c="\\"\'"}');
  });

  test("throws on a placeholder value that would change the query's structure", () => {
    expect(() => bindPlaceholders('up{a=`{{pods}}`}', { ...PLACEHOLDER_VALUES, pods: 'a`' })).toThrow(
      'change the structure of the query',
    );
    expect(() => bindPlaceholders('up[{{window}}]', { ...PLACEHOLDER_VALUES, window: '5m] or up[5m' })).toThrow(
      'change the structure of the query',
    );
    expect(() => bindPlaceholders('up # {{arm}}', { ...PLACEHOLDER_VALUES, arm: 'a\nor up' })).toThrow(
      'change the structure of the query',
    );
  });

  test("no value of a quoted placeholder changes the query's syntax tree", async () => {
    const toSyntaxTree = (query: string): string => parser.parse(query).toString();
    const query = 'sum(rate(up{a="{{pods}}",b=\'{{arm}}\'}[{{window}}])) / scalar(x{c!~"{{route}}"})';

    await fc.assert(
      fc.property(
        anyUnicodeString(),
        fc.string({ unit: fc.constantFrom('"', "'", '\\', '}', '\n', 'a') }),
        (pods, version) => {
          expect(
            toSyntaxTree(bindPlaceholders(query, { ...PLACEHOLDER_VALUES, pods, arm: version, route: version })),
          ).toBe(toSyntaxTree(bindPlaceholders(query, PLACEHOLDER_VALUES)));
        },
      ),
      { seed: 3, numRuns: chooseCaseCount(200, 2_000) },
    );
  });
});
