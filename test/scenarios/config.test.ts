// The table in config/: mistakes that are rejected before the cluster is read. There is no cluster here.
import { expect, test } from 'vitest';
import { type Release, releaseWithoutCluster } from '../acceptance/shop.ts';
import { loadConfigTable, type Step } from './load.ts';
import { expectReported, runStep } from './step.ts';

const ROWS = loadConfigTable();

const run = (row: Step): Promise<Release> =>
  runStep(row, { store: 'http://prometheus.example:9090' }, releaseWithoutCluster);

for (const row of ROWS)
  test(`${row.name}: ${row.scenario}`, async () => expectReported(row, 'rejected invalid-config', await run(row)));

// One rule, such as `invalid-metric`, has many hints.
test('the errors of all rows read as their golden file says', async () => {
  const lines: string[] = [];
  for (const row of ROWS) {
    const { result, workspace } = await run(row);
    for (const { severity, message } of result.findings)
      if (severity === 'error') lines.push(`${row.name}: ${message.replaceAll(workspace, '{{workspace}}')}\n`);
  }

  await expect(lines.join('')).toMatchFileSnapshot('config/messages.golden.txt');
});
