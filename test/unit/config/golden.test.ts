// Each table in cases/ has a golden file with its results. A valid config is shown as its differences from
// defaults.golden.txt.
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import type { Finding } from '../../../src/base/findings/finding.ts';
import {
  buildWholeInputPosition,
  createConfigFinding,
  formatFindingWithPosition,
} from '../../../src/base/findings/position.ts';
import { isRecord } from '../../../src/base/util/shape.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import type { ConfigResult } from '../../../src/config/result.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from './fixtures.ts';

// A case's `inputs` are added to a valid image, Deployment and Prometheus address, unless the case is `bare`.
const CASE_SCHEMA = z.strictObject({
  bare: z.boolean().default(false),
  inputs: z.record(z.string(), z.string()).default({}),
  unknown: z.array(z.string()).default([]),
  file: z.string().nullable().default(null),
  // The caller's error message if the config file could not be read.
  fileIssue: z.string().nullable().default(null),
  // The contents of the workspace's files, by path.
  workspace: z.record(z.string(), z.string()).default({}),
});

const CASES_FOLDER = join(import.meta.dirname, 'cases');
const TABLE_NAMES = globSync('*.yml', { cwd: CASES_FOLDER })
  .map((file) => basename(file, '.yml'))
  .sort();

const readCaseTable = (name: string): [caseName: string, testCase: unknown][] =>
  Object.entries(parse(readFileSync(join(CASES_FOLDER, `${name}.yml`), 'utf8')));

const parseCase = (testCase: unknown): ConfigResult => {
  const { bare, inputs, unknown, file, fileIssue, workspace } = CASE_SCHEMA.parse(testCase);
  return parseConfigToSpec(
    {
      inputs: bare ? inputs : { ...VALID_INPUTS, ...inputs },
      unknownInputs: unknown,
      file: file === null ? null : { path: '.github/canary.yml', text: file },
      fileIssue:
        fileIssue === null
          ? null
          : createConfigFinding('invalid-config-file', buildWholeInputPosition('config'), fileIssue),
      readWorkspaceFile: (path) => {
        const text = Object.hasOwn(workspace, path) ? workspace[path] : undefined;
        return text === undefined ? { kind: 'missing' } : { kind: 'read', text };
      },
    },
    TEST_ADAPTER_CATALOG,
  );
};

const parseDefaults = () => {
  const [release, status] = [parseCase({}), parseCase({ inputs: { command: 'status' } })];
  if (!(release.kind === 'release' && status.kind === 'control')) throw new Error('The default config is invalid');
  const { spec, settings, warnings } = release;
  return { spec, control: status.control, settings, warnings: warnings.map(formatFindingWithPosition) };
};

const DEFAULTS = parseDefaults();

/** Formats a value as JSON on one line, or a list of objects with one line for each. */
const formatValue = (value: unknown): string => {
  if (!Array.isArray(value) || value.length < 2 || !value.every(isRecord)) return JSON.stringify(value);
  return `[\n${value.map((item) => `  ${JSON.stringify(item)}`).join(',\n')}\n]`;
};

/** Lists the fields that were added, changed or removed. A list that differs is shown in full. */
const listDifferences = (path: string, defaultValue: unknown, value: unknown): readonly string[] => {
  if (isDeepStrictEqual(defaultValue, value)) return [];
  if (value === undefined) return [`${path} is removed`];
  if (!isRecord(defaultValue) || !isRecord(value)) return [`${path} = ${formatValue(value)}`];
  const keys = [...new Set([...Object.keys(value), ...Object.keys(defaultValue)])];
  return keys.flatMap((key) => listDifferences(`${path}.${key}`, defaultValue[key], value[key]));
};

/** A warning that the default config also has is shown only by its rule id. */
const formatWarning = (warning: Finding): string => {
  const text = formatFindingWithPosition(warning);
  return `warning: ${DEFAULTS.warnings.includes(text) ? `[${warning.rule}]` : text}`;
};

const formatResult = (result: ConfigResult): readonly string[] => {
  const warnings = result.warnings.map(formatWarning);
  if (result.kind === 'invalid') {
    const errors = result.issues.map((issue) => `${formatFindingWithPosition(issue)}  [${issue.position.path}]`);
    return ['rejected', ...errors, ...warnings];
  }
  const settings = listDifferences('settings', DEFAULTS.settings, result.settings);
  if (result.kind === 'release')
    return ['valid spec', ...warnings, ...listDifferences('spec', DEFAULTS.spec, result.spec), ...settings];
  return ['valid control', ...warnings, ...listDifferences('control', DEFAULTS.control, result.control), ...settings];
};

describe('golden configurations', () => {
  test('the defaults match their golden file', async () => {
    await expect(`${JSON.stringify(DEFAULTS, null, 2)}\n`).toMatchFileSnapshot(
      join(CASES_FOLDER, 'defaults.golden.txt'),
    );
  });

  test.each(TABLE_NAMES)('the results of %s.yml match their golden file', async (tableName) => {
    const sections = readCaseTable(tableName).map(
      ([name, testCase]) => `## ${name}: ${formatResult(parseCase(testCase)).join('\n')}\n`,
    );

    await expect(sections.join('\n')).toMatchFileSnapshot(join(CASES_FOLDER, `${tableName}.golden.txt`));
  });

  test('there are at least 400 cases', () => {
    expect(TABLE_NAMES.flatMap(readCaseTable).length).toBeGreaterThanOrEqual(400);
  });

  test('an added, changed or removed field shows as a difference', () => {
    const defaults = { same: 1, nested: { changed: 1, removed: null }, list: [1, 2] };
    const actual = { same: 1, nested: { changed: '1', added: {} }, list: [1] };

    expect(listDifferences('spec', defaults, actual)).toEqual([
      'spec.nested.changed = "1"',
      'spec.nested.added = {}',
      'spec.nested.removed is removed',
      'spec.list = [1]',
    ]);
  });
});
