import { describe, expect, test } from 'vitest';
import { listConfigErrors, parseConfigToSpec } from '../../../src/config/read.ts';
import {
  MAX_QUERY_DEPTH,
  MAX_QUERY_LENGTH,
  MAX_YAML_DEPTH,
  MAX_YAML_KIB,
  MAX_YAML_NODES,
} from '../../../src/config/text/limits.ts';
import { parseYaml } from '../../../src/config/text/tree.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { VALID_INPUTS } from './fixtures.ts';

const listErrors = (inputs: Readonly<Record<string, string>>, text?: string) => {
  const file = text === undefined ? null : { path: 'canary.yml', text };
  const config = { inputs: { ...VALID_INPUTS, ...inputs }, unknownInputs: [], file };
  return listConfigErrors(parseConfigToSpec(config, ADAPTER_CATALOG));
};

const buildLimitError = (rule: string, limit: number) => [
  { rule, message: expect.stringContaining(`limit of ${limit.toLocaleString('en-US')} `) },
];

describe('the limits on YAML', () => {
  const DEEP_LIST = `${'['.repeat(100_000)}${']'.repeat(100_000)}`;
  const TOO_DEEP = buildLimitError('invalid-yaml', MAX_YAML_DEPTH);

  test.each([
    ['metrics', 'nested flow lists', DEEP_LIST],
    ['steps', 'nested block lists', `${'- '.repeat(100_000)}a`],
    ['checks', 'unclosed maps', '{a: '.repeat(100_000)],
    ['load', 'an alias of its own parent', '&a [*a]'],
  ])('refuses `%s` with %s', (name, _, text) => {
    expect(listErrors({ [name]: text })).toMatchObject(TOO_DEEP);
  });

  test.each([
    ['a value', `weights: ${DEEP_LIST}`],
    ['a block scalar', `checks: |\n  ${DEEP_LIST}`],
  ])('refuses a config file with 100,000 levels in %s', (_, text) => {
    expect(listErrors({}, text)).toMatchObject(TOO_DEEP);
  });

  test('reads YAML at the depth limit, and refuses one more level', () => {
    const parseNested = (depth: number) => parseYaml('', `${'['.repeat(depth)}a${']'.repeat(depth)}`, '').issues;

    expect(parseNested(MAX_YAML_DEPTH)).toEqual([]);
    expect(parseNested(MAX_YAML_DEPTH + 1)).toMatchObject(TOO_DEEP);
  });

  test('refuses a config file whose aliases expand to too many values', () => {
    const text = `a: &a [x]\nb: [${'*a,'.repeat(MAX_YAML_NODES / 2)}]`;

    expect(listErrors({}, text)).toMatchObject(buildLimitError('invalid-yaml', MAX_YAML_NODES));
  });

  test('refuses an input that is too large', () => {
    const metrics = `- preset: auto # ${'x'.repeat(MAX_YAML_KIB * 1024)}`;

    expect(listErrors({ metrics })).toMatchObject(buildLimitError('invalid-yaml', MAX_YAML_KIB));
  });
});

describe('the limits on a query', () => {
  const listQueryErrors = (query: string, otherInputs = {}) =>
    listErrors({ ...otherInputs, metrics: JSON.stringify([{ name: 'a', query, max: '5%', unit: 'ratio' }]) });
  const nest = (depth: number): string => `${'('.repeat(depth)}a${')'.repeat(depth)}`;

  test('accepts a query at the length limit, and refuses one more character', () => {
    expect(listQueryErrors('a'.repeat(MAX_QUERY_LENGTH))).toEqual([]);
    expect(listQueryErrors('a'.repeat(MAX_QUERY_LENGTH + 1))).toMatchObject(
      buildLimitError('invalid-metric', MAX_QUERY_LENGTH),
    );
  });

  test("refuses a query that is too long in a vendor's language", () => {
    const store = { store: 'loki', 'store-url': 'https://logs.example' };

    expect(listQueryErrors('a'.repeat(MAX_QUERY_LENGTH + 1), store)).toMatchObject(
      buildLimitError('invalid-metric', MAX_QUERY_LENGTH),
    );
  });

  test.each([MAX_QUERY_DEPTH + 1, 4_000])('refuses a query with %i levels', (depth) => {
    expect(listQueryErrors(nest(depth))).toMatchObject(buildLimitError('invalid-metric', MAX_QUERY_DEPTH));
  });

  test('accepts a query at the depth limit, and does not count the brackets in a string', () => {
    expect(listQueryErrors(nest(MAX_QUERY_DEPTH))).toEqual([]);
    expect(listQueryErrors(`a{b="${'('.repeat(2 * MAX_QUERY_DEPTH)}"}`)).toEqual([]);
  });
});
