import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const SCRIPT = ['/app/healthcheck.sh'];

const releaseApp = async (fields: Partial<Scenario>, seed: number): Promise<unknown> => {
  const { run } = await runAppScenario({ name: 'exec probes', expect: 'limit', ...fields }, seed);
  return JSON.parse(run.outputs['result'] ?? 'null');
};

test.each<[Partial<Scenario>, number]>([
  [{ exporter: 'express', probeCommand: ['podcli', 'check', 'http', 'localhost:9898/healthz'] }, 1],
  [{ exporter: 'express', probeCommand: SCRIPT }, 2],
  [{ probePath: '/ping', probeCommand: SCRIPT }, 1],
])('does not analyse a service whose only requests are exec probes: %o', async (fields, seed) =>
  expect(await releaseApp({ ...fields, rps: 0 }, seed)).toMatchObject({ reasonCode: 'metric-no-data' }),
);

test('promotes a service with few users whose exec probes send no request', async () =>
  expect(
    await releaseApp({ exporter: 'express', probeCommand: SCRIPT, countsProbes: false, rps: 0.5 }, 1),
  ).toMatchObject({ status: 'promoted' }));
