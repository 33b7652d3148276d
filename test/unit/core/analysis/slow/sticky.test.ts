// These tests use fixed seeds of test/bench/analysis/app/sticky.ts, the benchmark that measures the rates.

import { describe, expect, test } from 'vitest';
import type { PlannedErrors } from '../../../../../src/base/model/planned-metric.ts';
import { calibrateMetric } from '../../../../../src/core/analysis/service/calibration.ts';
import { getScenario } from '../../../../acceptance/harness/realistic-scenarios.ts';
import { runAnalysedRelease } from '../../../../bench/analysis/app/release.ts';
import { OWN_COUNTER_ROLE } from '../../../../fakes/metric-roles.ts';
import { buildAfterIncidentScenario, INCIDENTS } from '../../../../sandbox/app/incidents.ts';
import { type Scenario, STATUS_HANGS } from '../../../../sandbox/app/scenario.ts';
import { generateCounterHistory } from '../../rollout/generated-history.ts';

const ERRORS: PlannedErrors = {
  ...OWN_COUNTER_ROLE,
  ...{ kind: 'counted', name: 'errors', requests: 'a', failures: 'b', onNoData: 'wait', dryRun: false },
  ...{ replicaLabels: [], ceiling: null, floor: null, slo: null },
};

describe('phi with `sticky`', () => {
  const calibratePhi = (incident: number, isSticky: boolean): number =>
    calibrateMetric(ERRORS, generateCounterHistory({ seed: 1, pods: 10, rate: 100, base: 0.01, incident }), 1, null, {
      isSticky,
    }).dispersion;

  test('with `sticky`, phi includes bursts that hit all pods, because one client may have caused them', () => {
    expect(calibratePhi(8, false)).toBe(1);
    expect(calibratePhi(8, true)).toBeGreaterThan(20);
  });

  test('with `sticky`, phi is 1 for independent failures, and is assumed to be 5 without history', () => {
    expect([calibratePhi(1, true), calibrateMetric(ERRORS, null, 1, null, { isSticky: true }).dispersion]).toEqual([
      1, 5,
    ]);
  });
});

describe('a release with sticky clients', { timeout: 60_000 }, () => {
  const sessions = { gapSeconds: 5, seconds: 120 };
  const runRelease = (scenario: Partial<Scenario>, seed: number, sticky: boolean) =>
    runAnalysedRelease(
      { name: '', expect: 'promoted', sessions, ...scenario, inputs: { sticky: String(sticky) } },
      seed,
    );
  const failNewVersionWith =
    (code: number): NonNullable<Scenario['change']> =>
    (_response, { isNew }) =>
      isNew ? { code, harmed: true } : null;
  const fewClients = { sessions: { gapSeconds: 1, seconds: 1_200, failing: 0.01, spread: 0.3 }, errorRate: 0.002 };

  test.each<[string, Partial<Scenario>, number, object]>([
    ['a canary that is idle for a minute', { rps: 5, exporter: 'istio' }, 15, { cause: 'no-users' }],
    [
      'one busy client on the canary',
      { ...fewClients, rps: 20, exporter: 'traefik' },
      37,
      { code: 'weight-not-confirmed' },
    ],
  ])('`sticky` prevents a false rollback for %s', async (_, scenario, seed, reasonWithoutSticky) => {
    expect((await runRelease(scenario, seed, false)).reason).toMatchObject(reasonWithoutSticky);
    expect((await runRelease(scenario, seed, true)).reason).toBeNull();
  });

  test('with `sticky`, splits the clients again if none of them has reached the canary', async () => {
    const threeClientsForEver = { rps: 3, sessions: { gapSeconds: 1, seconds: 1e9 } };
    const outcomes = await Promise.all([1, 2, 3].map((seed) => runRelease(threeClientsForEver, seed, true)));

    expect(outcomes.map(({ reason }) => reason)).toEqual([null, null, null]);
  });

  test("with `sticky`, splits the clients again if the canary's only client leaves before 50%", async () => {
    expect((await runRelease({ ...fewClients, rps: 5, exporter: 'istio' }, 30, true)).reason).toBeNull();
  });

  test("with `sticky`, one failing client on the canary is not compared with stable's history", async () => {
    const scenario = { sessions: { ...sessions, failing: 0.01, spread: 0.3 }, errorRate: 0.002, rps: 20 };

    expect((await runRelease({ ...scenario, exporter: 'traefik' }, 4, true)).reason).toBeNull();
  });

  test('with `sticky`, a scrape that spans two weights does not look like a fall of the total', async () => {
    const scenario = { ...fewClients, rps: 50, exporter: 'pods' } as const;

    expect(await runRelease(scenario, 56, true)).toMatchObject({ reason: null, rechecks: 0 });
  });

  test('with `sticky`, full load finds hangs that were too few to show in the steps', async () => {
    const outcome = await runAnalysedRelease(getScenario('hangs-50%-sticky'), 2);

    expect(outcome).toMatchObject({ weight: 100, reason: { cause: 'unanswered' } });
  });

  test('with `sticky`, rolls back a failing canary at its first weight', async () => {
    const outcome = await runRelease({ rps: 20, change: failNewVersionWith(500) }, 1, true);

    expect(outcome).toMatchObject({ weight: 5, reason: { code: 'metric-failed' } });
  });

  test('with `sticky`, rolls back 20% errors even if an earlier incident inflated phi', async () => {
    const outcome = await runRelease(
      buildAfterIncidentScenario(INCIDENTS['50% for 2m'], 0.2, { exporter: 'traefik' }),
      2,
      true,
    );

    expect(outcome.phi).toBeGreaterThan(100);
    expect(outcome.reason).toMatchObject({ code: 'metric-failed' });
  });

  test('with `sticky`, holds a canary that hangs at 50%, and rolls back after `no-data-timeout`', async () => {
    const outcome = await runRelease({ rps: 20, change: failNewVersionWith(STATUS_HANGS) }, 1, true);

    expect(outcome).toMatchObject({ weight: 50, reason: { code: 'metric-no-data', cause: 'no-users' } });
    expect(outcome.seconds).toBeGreaterThanOrEqual(300);
  });
});
