import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { type ConfigResult, parseConfigToSpec } from '../../../src/config/read.ts';
import { createConfigFinding, formatFindingWithPosition, getInputPosition } from '../../../src/findings/position.ts';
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

const formatGoldenOutput = (result: ConfigResult): string => {
  const warnings = result.warnings.map((warning) => `warning: ${formatFindingWithPosition(warning)}`);
  if ('issues' in result)
    return [
      ...result.issues.map((issue) => `${formatFindingWithPosition(issue)}  [${issue.at.path}]`),
      ...warnings,
      '',
    ].join('\n');
  const request = 'spec' in result ? { spec: result.spec } : { control: result.control };
  return [...warnings, JSON.stringify({ ...request, settings: result.settings }, null, 2), ''].join('\n');
};

describe('golden configurations', () => {
  const cases = globSync('*.yml', { cwd: CASES_FOLDER }).sort();

  test.each(cases)('the parsed config of %s matches its golden file', async (name) => {
    const testCase = CASE_SCHEMA.parse(parse(readFileSync(join(CASES_FOLDER, name), 'utf8')));
    const { bare, inputs, unknown, file, fileIssue, workspace } = testCase;

    const result = parseConfigToSpec(
      {
        inputs: bare ? inputs : { ...VALID_INPUTS, ...inputs },
        unknownInputs: unknown,
        file: file === null ? null : { path: '.github/canary.yml', text: file },
        fileIssue:
          fileIssue === null ? null : createConfigFinding('invalid-config-file', getInputPosition('config'), fileIssue),
        readWorkspaceFile: (path) => {
          const text = Object.hasOwn(workspace, path) ? workspace[path] : undefined;
          return text === undefined ? { kind: 'missing' } : { kind: 'read', text };
        },
      },
      TEST_ADAPTER_CATALOG,
    );

    await expect(formatGoldenOutput(result)).toMatchFileSnapshot(join(CASES_FOLDER, `${basename(name, '.yml')}.out`));
  });

  test('there are at least 150 golden config cases', () => {
    expect(cases.length).toBeGreaterThanOrEqual(150);
  });
});
