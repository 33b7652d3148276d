// The router and the app count the same requests. What one of them shows must also hold for the other.
import { expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario } from '../harness/realistic-scenarios.ts';

const BOTH_SOURCES = { rps: 20, routerExporter: 'traefik', inputs: { metrics: '', weights: '20, 50' } } as const;

test('a fix of a route that only the app names may be slower than its failures were', async () => {
  const routes = [
    { name: '/pay', share: 0.2, ms: 250 },
    { name: '/cart', share: 0.8, ms: 30 },
  ];
  const change: Change = ({ route }, { isNew }) => (!isNew && route === '/pay' ? { code: 500, ms: 2 } : null);
  const scenario = getScenario('equal', { ...BOTH_SOURCES, routes, change, harmLimit: 'within a stated tolerance' });

  const { run } = await runAppScenario(scenario, 1);

  expect(run.outputs['status'], run.stdout).toBe('promoted');
});

test.each([1, 2, 3])('users meet a fault at full load twice, whichever source finds it (seed %i)', async (seed) => {
  const { run } = await runAppScenario(getScenario('fails-at-full-load', BOTH_SOURCES), seed);

  expect(run.outputs['status'], run.stdout).toBe('rolled-back');
  expect(run.stdout.match(/Rechecking at weight 0/g), run.stdout).toHaveLength(2);
});
