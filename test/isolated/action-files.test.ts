import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { writeOutputs } from '../../src/front-ends/action/runner/outputs.ts';
import { loadSavedRun, saveRunForPostStep } from '../../src/front-ends/action/runner/state.ts';
import { buildActionOutputs } from '../../src/report/result.ts';
import { rolledBackRollout } from '../fakes/report-fixtures.ts';

const RUNNER_VARIABLES = ['GITHUB_OUTPUT', 'GITHUB_STATE', 'STATE_rollout'];

afterEach(() => {
  for (const name of RUNNER_VARIABLES) delete process.env[name];
});

const createEmptyFile = (): string => {
  const path = join(mkdtempSync(join(tmpdir(), 'runner-')), 'file');
  writeFileSync(path, '');
  return path;
};

/**
 * Parses a GITHUB_OUTPUT or GITHUB_STATE file as the runner does. Each entry is `name<<delimiter`, the value, and the
 * delimiter.
 */
const parseRunnerFile = (path: string): Record<string, string> => {
  const values: Record<string, string> = {};
  for (const [, name = '', , value = ''] of readFileSync(path, 'utf8').matchAll(/^(.+)<<(.+)\n([\s\S]*?)\n\2$/gm))
    values[name] = value;
  return values;
};

describe('GITHUB_OUTPUT and GITHUB_STATE', () => {
  test('writes every output to GITHUB_OUTPUT, even a value with newlines and delimiters', () => {
    const path = createEmptyFile();
    process.env['GITHUB_OUTPUT'] = path;
    const reason = { code: 'metric-failed', text: 'a\nstatus=promoted\nstatus<<x\n', metric: 'e|`r' } as const;
    const outputs = buildActionOutputs(
      { kind: 'finished', rollout: { ...rolledBackRollout, reason } },
      { commentUrl: null, reportPath: null },
    );

    writeOutputs(outputs);

    expect(parseRunnerFile(path)).toEqual(outputs);
  });

  test('passes the saved run to the post step through GITHUB_STATE', () => {
    const path = createEmptyFile();
    process.env['GITHUB_STATE'] = path;
    const state = {
      target: { namespace: 'shop', deployment: 'checkout' },
      rolloutId: 'r',
      holder: 'h',
      finished: false,
    };

    saveRunForPostStep(state);
    process.env['STATE_rollout'] = parseRunnerFile(path)['rollout'] ?? '';

    expect(loadSavedRun()).toEqual(state);
  });

  test("loads no saved run if the post step's state is missing, malformed or incomplete", () => {
    expect(loadSavedRun()).toBeNull();
    process.env['STATE_rollout'] = '{"target":{}';
    expect(loadSavedRun()).toBeNull();
    process.env['STATE_rollout'] = '{"target":{"namespace":"shop"},"rolloutId":"r","holder":"h"}';
    expect(loadSavedRun()).toBeNull();
  });
});
