// `max-increase` on a total, whose value is part idle cost of the pods and part cost of the requests.
import { expect, test } from 'vitest';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const CPU = 'sum(rate(cpu_seconds_total{pod=~"{{pods}}"}[1m]))';
const COSTS = {
  'CPU for requests': { query: CPU, idle: 0.002, perRequest: 0.016 },
  'idle CPU': { query: CPU, idle: 0.05, perRequest: 0.001 },
  memory: { query: 'sum(memory_bytes{pod=~"{{pods}}"})', idle: 0, perRequest: 0 },
};

const release = (
  cost: keyof typeof COSTS,
  replicas: number,
  weights: string,
  factor: number,
  app: Partial<Scenario> = {},
) => {
  const { query, idle, perRequest } = COSTS[cost];
  const listOwnSeries: Scenario['listOwnSeries'] = ({ isNew, seconds, userRequests }) =>
    Object.entries({ cpu_seconds_total: idle * seconds + perRequest * userRequests, memory_bytes: 1e8 }).map(
      ([name, value]) => ({ labels: { __name__: name }, value: (isNew ? factor : 1) * value }),
    );
  const scenario: Scenario = {
    name: 'total',
    expect: 'limit',
    rps: 10,
    historyMs: 120_000,
    replicas,
    listOwnSeries,
    ...app,
  };
  return runWithRealisticApp(scenario, 1, async (sandbox) => {
    const { run } = await sandbox.release({
      weights,
      metrics: `- { name: my total, query: '${query}', max-increase: 50% }`,
    });
    return { status: run.outputs['status'], isNamed: run.summary.split('\n')[0]?.includes('my total') };
  });
};

test.each([
  ['CPU for requests', 3, '10, 25'],
  ['CPU for requests', 1, '5, 10, 20'],
  ['idle CPU', 3, '5, 10'],
  ['idle CPU', 10, '5, 20, 50'],
  ['memory', 3, '5, 10, 20'],
  ['memory', 2, '10'],
] as const)('an equal version passes on %s with %i pods at %s, without a warning', async (cost, replicas, weights) => {
  expect(await release(cost, replicas, weights, 1)).toEqual({ status: 'promoted', isNamed: false });
});

test.each([-0.15, 0.15])('an equal version passes while the traffic changes by %d a minute', async (drift) => {
  const app = { rpsFactor: (age: number) => Math.exp((drift * (age - 120)) / 60) };

  expect(await release('CPU for requests', 1, '5, 10, 20', 1, app)).toMatchObject({ status: 'promoted' });
});

test.each([
  ['CPU for requests', 3, '10, 25', 3],
  ['CPU for requests', 3, '5, 10, 20', 2.5],
  ['CPU for requests', 1, '5, 20', 3],
  ['idle CPU', 3, '5, 10', 2.5],
  ['memory', 3, '10', 2.5],
] as const)(
  'a version is rolled back on %s with %i pods at %s for %d times the cost',
  async (cost, replicas, weights, factor) => {
    expect(await release(cost, replicas, weights, factor)).toMatchObject({ status: 'rolled-back' });
  },
);

test('the headline names a total that one low weight cannot judge', async () => {
  expect(await release('CPU for requests', 2, '5', 3)).toEqual({ status: 'promoted', isNamed: true });
});
