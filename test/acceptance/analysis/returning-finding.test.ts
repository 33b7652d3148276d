// At full load, an outside incident counts against the canary alone. So a finding must return when the weight does.
import { expect, test } from 'vitest';
import { type Change, chainChanges, fillLocalCache } from '../../sandbox/app/faults.ts';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { evictAppPods } from '../harness/lifecycle.ts';
import { CONTROL_START_LINE, getScenario } from '../harness/realistic-scenarios.ts';

const SERVICE = { rps: 20, replicas: 1, routes: [{ name: '/api', share: 1, ms: 40 }], inputs: { weights: '20' } };
const RECHECK_LINE = /Rechecking at weight 0/;
const FULL_LOAD_LINE = /Analysing the canary at full load/;

const countRechecks = (log: string) => log.split('\n').filter((line) => RECHECK_LINE.test(line)).length;

test('a slowdown after a control that ends during its recheck does not return with the old requests', () => {
  let slowdown = 2;
  let wasRechecked = false;
  const change: Change = ({ ms }, { isNew }) => (isNew ? { ms: slowdown * ms } : null);
  const endSlowdown = () => {
    slowdown = 1;
  };
  const onLine = (line: string) => {
    if (wasRechecked) return;
    if (CONTROL_START_LINE.test(line)) slowdown = 1;
    if (FULL_LOAD_LINE.test(line)) slowdown = 4;
    wasRechecked = RECHECK_LINE.test(line);
    // The slowdown outlasts the router's delay, in which the canary still has all traffic.
    if (wasRechecked) setTimeout(endSlowdown, 12_000);
  };
  return runWithRealisticApp(getScenario('equal', { ...SERVICE, change, scrapeSeconds: 10 }), 1, async (app) => {
    Object.assign(app.sandbox.cluster.pace, { routeApplyDelayMs: 10_000, routeStatusDelayMs: 10_000 });
    const { run } = await app.release({}, { onLine });

    expect([run.outputs['status'], countRechecks(run.stdout)], run.stdout).toEqual(['promoted', 1]);
  });
});

test('a slow incident at full load must also return after a control', async () => {
  let startedAt: number | undefined;
  const slowDownFor15s: Change = ({ ms }, { isNew, newShare, age }) => {
    if (isNew && newShare > 0.97) startedAt ??= age;
    return startedAt !== undefined && age < startedAt + 15 ? { ms: 10 * ms } : null;
  };
  const scenario = getScenario('equal', {
    ...SERVICE,
    rps: 30,
    inputs: { weights: '20, 50, 80' },
    change: chainChanges(fillLocalCache, slowDownFor15s),
    earlierRelease: { change: fillLocalCache },
  });
  // The first scrape at full load must hold most of the incident, or the control ends without a recheck.
  const { run } = await runAppScenario(scenario, 2);

  expect(run.stdout).toMatch(CONTROL_START_LINE);
  expect(run.stdout.split('\n').filter((line) => FULL_LOAD_LINE.test(line))).toHaveLength(2);
  expect([run.outputs['status'], countRechecks(run.stdout)], run.stdout).toEqual(['promoted', 1]);
});

test('an eviction does not use up the time in which a returning fault is blamed', () => {
  let fullLoads = 0;
  // The second full load ends with the eviction, before the fault has returned.
  const change: Change = (_, { isNew, random }) =>
    isNew && fullLoads !== 0 && fullLoads !== 2 && random() < 0.3 ? { code: 500 } : null;
  return runWithRealisticApp(getScenario('equal', { ...SERVICE, change }), 1, async (app) => {
    const onLine = (line: string) => {
      if (!FULL_LOAD_LINE.test(line)) return;
      fullLoads += 1;
      if (fullLoads === 2) setTimeout(() => evictAppPods(app.sandbox, 'checkout-canary', 400_000), 5_000);
    };
    const { run } = await app.release({ 'ready-timeout': '10m' }, { onLine });

    expect(run.stdout).toContain('EvictionByEvictionAPI');
    expect([run.outputs['status'], countRechecks(run.stdout)], run.stdout).toEqual(['rolled-back', 2]);
  });
});

test.each([
  ['for longer than the problem may take to return', 200_000, 2],
  ['for good', 3_600_000, 1],
])('a finding is not dismissed while Prometheus is down %s', (_, outageMs, rechecks) => {
  const change: Change = (_, { isNew, newShare, random }) =>
    isNew && newShare > 0.9 && random() < 0.3 ? { code: 500 } : null;
  return runWithRealisticApp(getScenario('equal', { ...SERVICE, change }), 1, async ({ sandbox, release }) => {
    let [fullLoads, outageEnd] = [0, 0];
    sandbox.prometheus.faults.push({ matches: () => Date.now() < outageEnd, answer: { kind: 'status', code: 503 } });
    const onLine = (line: string) => {
      if (FULL_LOAD_LINE.test(line) && ++fullLoads === 2) outageEnd = Date.now() + outageMs;
    };
    const { run } = await release({}, { onLine });

    expect(run.outputs, run.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
    expect(countRechecks(run.stdout)).toBe(rechecks);
  });
});

test('errors at full load that outlast the recurring incidents are rolled back, and return first', async () => {
  const { run } = await runAppScenario(getScenario('fails-at-full-load-while-a-dependency-flaps'), 503);

  expect([run.outputs['status'], countRechecks(run.stdout)], run.stdout).toEqual(['rolled-back', 2]);
});

test("a recurring incident that falls wholly into one of the canary's 30 s scrapes does not count against it", async () => {
  const { run } = await runAppScenario(getScenario('dependency-flaps'), 504);

  expect(run.outputs['status'], run.stdout).toBe('promoted');
});
