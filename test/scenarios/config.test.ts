// Runs the table in config/, whose mistakes are rejected before the cluster is read. These tests have no cluster.
import { expect, test } from 'vitest';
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
