// The table in config/: mistakes that are rejected before the cluster is read. There is no cluster here.
import { test } from 'vitest';
import { releaseWithoutCluster } from '../acceptance/shop.ts';
import { loadConfigTable } from './load.ts';
import { expectReported, runStep } from './step.ts';

const PLACEHOLDERS = { store: 'http://prometheus.example:9090' };

for (const row of loadConfigTable())
  test(`${row.name}: ${row.scenario}`, async () => {
    expectReported(row, 'rejected invalid-config', await runStep(row, PLACEHOLDERS, releaseWithoutCluster));
  });
