// Fixed seeds of test/bench/judgement/app/sticky.ts, which measures the rates.
import { describe, expect, test } from 'vitest';
import { calibrateMetric } from '../../../src/analysis/calibration.ts';
import type { CountedSpec } from '../../../src/model/spec.ts';
import { release } from '../../bench/judgement/app/release.ts';
import { afterIncident, INCIDENTS } from '../../sandbox/app/incidents.ts';
import { HANGS, type Scenario } from '../../sandbox/app/scenario.ts';
import { countersOf } from '../rollout/past.ts';

const ERRORS: CountedSpec = {
  ...{ kind: 'counted', name: 'errors', requests: 'a', failures: 'b', onNoData: 'wait', dryRun: false },
  ...{ replicaLabels: [], ceiling: null, floor: null, slo: null },
};

describe('phi with `sticky`', () => {
  const phiOf = (incident: number, isSticky: boolean): number =>
    calibrateMetric(ERRORS, countersOf({ seed: 1, pods: 10, rate: 100, base: 0.01, incident }), 1, null, isSticky).phi;

  test('includes bursts that all pods shared, because one client may have caused them', () => {
    expect(phiOf(8, false)).toBe(1);
    expect(phiOf(8, true)).toBeGreaterThan(20);
  });

  test('stays small where failures come one by one, and is a guess without history', () => {
    expect([phiOf(1, true), calibrateMetric(ERRORS, null, 1, null, true).phi]).toEqual([2, 5]);
  });
});

describe('a release with sticky clients', { timeout: 60_000 }, () => {
  const visits = { gapSeconds: 5, seconds: 120 };
  const play = (scenario: Partial<Scenario>, seed: number, sticky: boolean) =>
    release({ name: '', expect: 'promoted', sessions: visits, ...scenario, inputs: { sticky: String(sticky) } }, seed);
  const failing =
    (code: number): NonNullable<Scenario['change']> =>
    (_response, { isNew }) =>
      isNew ? { code, harmed: true } : null;
  const few = { sessions: { gapSeconds: 1, seconds: 1_200, failing: 0.01, spread: 0.3 }, errorRate: 0.002 };

  test.each<[string, Partial<Scenario>, number, object]>([
    ['a share that lags behind the weight', { rps: 50, exporter: 'traefik' }, 5, { cause: 'unanswered' }],
    ['a canary that is idle for a minute', { rps: 5, exporter: 'istio' }, 15, { cause: 'no-users' }],
    ['one busy client on the canary', { ...few, rps: 20, exporter: 'traefik' }, 37, { code: 'weight-not-confirmed' }],
  ])('is not rolled back for %s', async (_, scenario, seed, without) => {
    expect((await play(scenario, seed, false)).reason).toMatchObject(without);
    expect((await play(scenario, seed, true)).reason).toBeNull();
  });

  test('is rolled back at its first weight when the canary fails', async () => {
    const ending = await play({ rps: 20, change: failing(500) }, 1, true);

    expect(ending).toMatchObject({ weight: 5, reason: { code: 'metric-failed' } });
  });

  test('is rolled back for 20% errors, although the correction takes an earlier incident for a burst', async () => {
    const ending = await play(afterIncident(INCIDENTS['50% for 2m'], 0.2, { exporter: 'traefik' }), 2, true);

    expect(ending.phi).toBeGreaterThan(100);
    expect(ending.reason).toMatchObject({ code: 'metric-failed' });
  });

  test('holds its first weight while the canary hangs, and is rolled back after `no-data-timeout`', async () => {
    const ending = await play({ rps: 20, change: failing(HANGS) }, 1, true);

    expect(ending).toMatchObject({ weight: 5, reason: { code: 'metric-no-data', cause: 'no-users' } });
    expect(ending.seconds).toBeGreaterThanOrEqual(300);
  });
});
