// Tests the return of traffic to the updated stable, whose pods are new and cold.
// traffic-return-group.test.ts has a stable that is as fast as the canary, and one that stays a little slower.
import { expect, test } from 'vitest';
import { type Change, chainChanges, warmUpByRequests } from '../../sandbox/app/faults.ts';
import { type AppSandbox, runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { getCanaryWeight, getScenario, signalAfterLogLine } from '../harness/realistic-scenarios.ts';

const SLOW_START_LINE = /Stable's new pods were last measured/;
const DRAIN_LINE = /so that stable can finish its queued requests/;

/** The service has one pod, so the second pod of the new version is stable's. */
const changeUpdatedStable =
  (change: Change): Change =>
  (response, request) =>
    request.nth > 0 ? change(response, request) : null;

const buildBusyService = (change: Change): Scenario =>
  getScenario('jit-warm-up-busy-pod', { change: changeUpdatedStable(change), inputs: { weights: '50' } });

const buildQuietService = (change: Change): Scenario =>
  getScenario('equal', { rps: 20, replicas: 1, change, inputs: { weights: '50' } });

const COLD_STABLE = buildBusyService(warmUpByRequests(500));
/** Without a latency metric, nothing shows that the pod is cold before its requests time out. */
const OVERLOADED_STABLE: Scenario = {
  ...buildBusyService(warmUpByRequests(300)),
  exporter: 'pods',
  countsProbes: false,
  inputs: {
    weights: '50',
    metrics: `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}`,
  },
};

const POLL_MS = 1_000;

/** Releases, and lists the percentages that the router gave the canary. */
const releaseAndListWeights = async (app: AppSandbox, controls = {}) => {
  const weights: number[] = [];
  const timer = setInterval(() => {
    const backends = app.sandbox.cluster.dataPlane.rules.get('httproute/shop/checkout')?.[0]?.backends ?? [];
    const percent = (100 * getCanaryWeight(app)) / backends.reduce((sum, { weight }) => sum + weight, 0);
    if (percent !== (weights.at(-1) ?? 0)) weights.push(percent);
  }, POLL_MS);
  const { run, harmed } = await app.release({ trickle: 'false' }, controls);
  // A run that halts may end before the timer has seen its last weight.
  await waitMs(2 * POLL_MS);
  clearInterval(timer);
  return { status: run.outputs['status'], weights, harmed, log: run.stdout };
};

test('a stable pod that cannot serve all traffic while it is cold gets the traffic back without a failed request', () =>
  runWithRealisticApp(COLD_STABLE, 1, async (app) => {
    const { log, ...outcome } = await releaseAndListWeights(app);

    expect(outcome, log).toEqual({ status: 'promoted', weights: [50, 100, 80, 60, 40, 20, 0], harmed: 0 });
  }));

test('the report warns of a stable that stays far slower than the canary', () =>
  runWithRealisticApp(buildQuietService(changeUpdatedStable(({ ms }) => ({ ms: 8 * ms }))), 1, async (app) => {
    const { run } = await app.release({ interval: '30s' });

    expect(run.outputs['status'], run.stdout).toBe('promoted');
    expect(Number(/updated stable had ([\d.]+)x/.exec(run.summary)?.[1])).toBeGreaterThan(6);
    expect(run.summary.split('\n')[0]).toContain('⚠️');
  }));

test('a Prometheus outage during the slow start skips no weight, and the report warns of it', () =>
  runWithRealisticApp(COLD_STABLE, 1, async (app) => {
    const { signal, onLine } = signalAfterLogLine(SLOW_START_LINE, 3_000);
    app.sandbox.prometheus.faults.push({ matches: () => signal.aborted, answer: { kind: 'status', code: 503 } });

    const { log, ...outcome } = await releaseAndListWeights(app, { onLine });

    expect(outcome, log).toEqual({ status: 'promoted', weights: [50, 100, 80, 60, 40, 20, 0], harmed: 0 });
    expect(log).toContain('The updated stable was not analysed');
  }));

test("with `promote-at: last-step`, a second comparison starts from the last step's weight", () => {
  const failLater: Change = ({ ms }, { served }) => ({ ms: 3 * ms, ...(served > 900 && { code: 500 }) });
  const inputs = { weights: '50', 'promote-at': 'last-step' };
  return runWithRealisticApp({ ...buildQuietService(changeUpdatedStable(failLater)), inputs }, 1, async (app) => {
    const { status, weights, log } = await releaseAndListWeights(app);

    expect([status, weights], log).toEqual(['halted', [50, 30, 50, 100]]);
  });
});

test("an overloaded pod's queue does not count against its second comparison", () =>
  runWithRealisticApp(OVERLOADED_STABLE, 1, async (app) => {
    const { status, weights, log } = await releaseAndListWeights(app);

    expect([status, weights], log).toEqual(['promoted', [50, 100, 80, 0, 100, 80, 0]]);
  }));

test("errors that outlast the service's recurring incidents keep the canary from being deleted", () => {
  const { change: flap = () => null } = getScenario('dependency-flaps');
  const failLater = changeUpdatedStable((_, { served }) => (served > 200 ? { code: 500 } : null));
  return runWithRealisticApp(buildQuietService(chainChanges(flap, failLater)), 1, async (app) => {
    const { status, weights, log } = await releaseAndListWeights(app);

    expect([status, weights], log).toEqual(['halted', [50, 100, 80, 0, 100, 80, 100]]);
  });
});

test.each([
  ['a cancel', 'the slow start', COLD_STABLE, SLOW_START_LINE, 'cancel'],
  ['a killed runner', 'the slow start', COLD_STABLE, SLOW_START_LINE, 'die'],
  ['a killed runner', "stable's drain", OVERLOADED_STABLE, DRAIN_LINE, 'die'],
])('after %s during %s, a re-run finishes the promotion', (_cause, _stage, scenario, line, interruption) =>
  runWithRealisticApp(scenario, 1, async (app) => {
    const { signal, onLine } = signalAfterLogLine(line, 3_000);
    await app.release({}, { onLine, [interruption]: signal });
    expect(getCanaryWeight(app)).toBeGreaterThan(0);

    const { status, harmed, log } = await releaseAndListWeights(app);

    expect([status, harmed], log).toEqual(['promoted', 0]);
  }),
);

test('the report of a running job follows a long promotion', () =>
  runWithRealisticApp(COLD_STABLE, 1, async (app) => {
    const { signal, onLine } = signalAfterLogLine(/Shifting 80% of traffic back/, 3_000);

    const { run } = await app.release({}, { onLine, die: signal });

    expect(run.summary.split('\n')[0]).toMatch(/ [246]0% of traffic on the canary, .*updated stable/);
  }));
