// A busy app without a path label does not show whether it counts its probes. This one does not.
import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const APP: Scenario = {
  name: 'uncounted probes',
  expect: 'limit',
  exporter: 'express',
  countsProbes: false,
  rps: 5,
  errorRate: 0.1,
};

// With these seeds, the canary's failures look like a regression if its successes are subtracted as probes.
test.each([13, 17, 26])('promotes a version that fails as often as stable: seed %i', async (seed) =>
  expect((await runAppScenario(APP, seed)).run.outputs['status']).toBe('promoted'),
);

test.each([true, false])(
  'rolls back a version that fails far more often, with countsProbes: %s',
  async (countsProbes) => {
    const change: Scenario['change'] = (_response, { isNew, random }) =>
      isNew && random() < 0.5 ? { code: 500, harmed: true } : null;

    expect((await runAppScenario({ ...APP, countsProbes, change }, 1)).run.outputs['reason-code']).toBe(
      'metric-failed',
    );
  },
);
