// Runs the table in config/, whose mistakes are rejected before the cluster is read. These tests have no cluster.

import { expect, test } from 'vitest';
import { MAX_CONFIG_FILE_KIB } from '../../src/config/text/limits.ts';
import { type ReleaseRun, runActionWithoutCluster } from '../acceptance/harness/shop.ts';
import { loadConfigTable, type ScenarioStep } from './load.ts';
import { expectScenarioOutput, runScenarioStep } from './step.ts';

const ROWS = loadConfigTable();

const runsByRow = new Map<ScenarioStep, Promise<ReleaseRun>>();

/** Runs a row once, although both its own test and the golden file's test read the result. */
const runConfigRow = (row: ScenarioStep): Promise<ReleaseRun> => {
  const run =
    runsByRow.get(row) ?? runScenarioStep(row, { store: 'http://prometheus.example:9090' }, runActionWithoutCluster);
  runsByRow.set(row, run);
  return run;
};

for (const row of ROWS)
  test(`${row.name}: ${row.scenario}`, async () =>
    expectScenarioOutput(row, 'rejected invalid-config', await runConfigRow(row)));

// Rule ids are not enough, because one rule, such as `invalid-metric`, has many different messages.
test('the error messages of all rows match the golden file', async () => {
  const lines: string[] = [];
  for (const row of ROWS) {
    const { result, workspace } = await runConfigRow(row);
    for (const { severity, message } of result.findings)
      if (severity === 'error') lines.push(`${row.name}: ${message.replaceAll(workspace, '{{workspace}}')}\n`);
  }

  await expect(lines.join('')).toMatchFileSnapshot('config/messages.golden.txt');
});

test('rejects a config file that is too large, and names the limit', async () => {
  const files = { '.github/canary.yml': `# ${'x'.repeat(MAX_CONFIG_FILE_KIB * 1024)}` };
  const { result } = await runConfigRow({ ...(ROWS[0] ?? expect.fail('The table is empty')), with: {}, files });

  expect(result.findings.filter(({ severity }) => severity === 'error')).toMatchObject([
    { rule: 'invalid-config-file', message: expect.stringContaining(`${MAX_CONFIG_FILE_KIB} KiB, the limit`) },
  ]);
});
