// Tests the control: fresh pods of the old version take the canary's place, to show what any new pod does.
// test/bench/tests/verdicts.test.ts has the verdicts that need no cluster.
import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import { type Change, chainChanges, warmUpByRequests } from '../../sandbox/app/faults.ts';
import { type AppSandbox, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { type PodTemplate, viewSpec } from '../../sandbox/cluster/objects.ts';
import {
  CONTROL_START_LINE,
  CONTROL_TRAFFIC_LINE,
  getCanaryWeight,
  getScenario,
  parseResultWithLastWeight,
  signalAfterLogLine,
} from '../harness/realistic-scenarios.ts';

const OLD_IMAGE = 'registry.example/checkout:1.4.1';
const NEW_IMAGE = 'registry.example/checkout:1.4.2';
const CONTROL_END_LINE = /Starting the new version in Deployment/;
/** Each route of the app adds series to every poll, and so time to a test. */
const ONE_ROUTE = { routes: [{ name: '/api', share: 1, ms: 40 }] };
const REPLICAS_ROUTE = { replicas: 4, inputs: { route: 'replicas', weights: '20, 33, 50' } };

const countControls = (log: string): number => log.split('\n').filter((line) => CONTROL_START_LINE.test(line)).length;

const getPodSpec = ({ sandbox }: AppSandbox, name: string) => {
  const deployment = sandbox.cluster.get('apps/v1', 'Deployment', 'shop', name);
  return deployment && viewSpec<{ template: PodTemplate }>(deployment).template.spec;
};

describe('a symptom that any new pod may have', () => {
  test('with `route: replicas`, a warm-up is promoted after a control', async () => {
    const outcome = await runAppScenario(getScenario('jit-warm-up', REPLICAS_ROUTE), 1);

    expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('promoted');
    expect(countControls(outcome.run.stdout)).toBeGreaterThan(0);
  });

  test("repeats the step on another node, and keeps that preference out of stable's template", () =>
    runWithRealisticApp(getScenario('slow-node-2x', { ...ONE_ROUTE, inputs: { weights: '20' } }), 1, async (app) => {
      const before = getPodSpec(app, 'checkout');
      const outcome = await app.release();

      expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('promoted');
      expect(countControls(outcome.run.stdout)).toBeGreaterThan(0);
      expect(getPodSpec(app, 'checkout')).toEqual(JSON.parse(JSON.stringify(before).replace(OLD_IMAGE, NEW_IMAGE)));
    }));
});

describe('a measured warm-up', () => {
  test('is measured although stable fails most requests, so that their repair is promoted', async () => {
    const failOnOldVersion: Change = (_, { isNew, age, random }) =>
      !isNew && age > 300 && random() < 0.6 ? { code: 500, ms: 2 } : null;
    const change = chainChanges(warmUpByRequests(500), failOnOldVersion);
    const { run } = await runAppScenario(getScenario('equal', { rps: 20, change }), 1);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
    expect(run.summary).not.toContain('could not be compared');
  });
});

test('`promote` during a control waits for the pods that decide its finding', () =>
  runWithRealisticApp(getScenario('2x-slower', { rps: 10 }), 2, async (app) => {
    const { signal, onLine } = signalAfterLogLine(CONTROL_START_LINE, 0);
    const command = once(signal, 'abort').then(() => app.release({ command: 'promote', image: '' }));
    const outcome = await app.release({ 'promote-at': 'last-step' }, { onLine });

    expect((await command).run.code).toBe(0);
    expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('rolled-back');
  }));

describe('a control that cannot run the old version', () => {
  test('loses its users, and is no warm-up, if it fails every request', async () => {
    const change: Change = (_, { isNew, isFresh, served }) =>
      isFresh && (!isNew || served < 6) ? { code: 500 } : null;
    const { run } = await runAppScenario(getScenario('equal', { rps: 20, change }), 1);

    expect(run.outputs['status']).toBe('rolled-back');
    expect(run.summary).toMatch(/could not be compared.*failed 100%/);
  });

  test('does not count as hanging while `ignore-first` leaves its requests out', async () => {
    const { run } = await runAppScenario(
      getScenario('2x-slower', { ...ONE_ROUTE, inputs: { 'ignore-first': '45s' } }),
      1,
    );

    expect([run.outputs['status'], countControls(run.stdout)]).toEqual(['rolled-back', 1]);
    expect(run.summary).not.toContain('may hang');
  });

  test('loses its users early if it hangs, and the impact says so', async () => {
    const change: Change = ({ ms }, { isNew, isFresh }) => {
      if (isNew) return { ms: 3 * ms };
      return isFresh ? { code: STATUS_HANGS } : null;
    };
    const { run } = await runAppScenario(getScenario('equal', { ...ONE_ROUTE, change }), 1);

    expect(run.outputs['status']).toBe('rolled-back');
    expect(run.summary).toMatch(/could not be compared.*may hang/);
    expect(run.summary).toMatch(/Impact.*old version may have failed too/);
  });

  test.each<[string, string, Partial<Scenario>]>([
    ['cold-first-10-requests', 'promoted', {}],
    ['2x-slower', 'rolled-back', ONE_ROUTE],
  ])('%s ends as %s if the registry has lost the old image', (name, status, overrides) =>
    runWithRealisticApp(getScenario(name, overrides), 1, async ({ sandbox, release }) => {
      sandbox.cluster.goneImages.add(OLD_IMAGE);
      const outcome = await release();

      expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe(status);
      expect(outcome.run.stdout).not.toMatch(CONTROL_TRAFFIC_LINE);
      if (status === 'rolled-back')
        expect(outcome.run.summary).toMatch(/could not be compared.*ImagePull|ErrImagePull/);
    }),
  );

  test("gives no traffic to a pod that has pulled the new version under stable's tag", () =>
    runWithRealisticApp(getScenario('2x-slower', ONE_ROUTE), 1, async ({ sandbox, release }) => {
      sandbox.cluster.movedImages.set(OLD_IMAGE, NEW_IMAGE);
      const outcome = await release();

      expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
      expect(countControls(outcome.run.stdout)).toBe(1);
      expect(outcome.run.stdout).not.toMatch(CONTROL_TRAFFIC_LINE);
    }));
});

const STAGES = [
  { stage: 'starts', line: CONTROL_START_LINE, name: '2x-slower', status: 'rolled-back', image: OLD_IMAGE },
  { stage: 'has traffic', line: CONTROL_TRAFFIC_LINE, name: 'jit-warm-up', status: 'promoted', image: NEW_IMAGE },
  { stage: 'is replaced', line: CONTROL_END_LINE, name: '2x-slower', status: 'rolled-back', image: OLD_IMAGE },
];

test('a cancellation rolls back while the control has traffic', () =>
  runWithRealisticApp(getScenario('jit-warm-up'), 1, async (app) => {
    const { signal, onLine } = signalAfterLogLine(CONTROL_TRAFFIC_LINE, 3_000);
    const { run } = await app.release({ drain: '1s' }, { onLine, cancel: signal });

    expect([run.outputs['reason-code'], getCanaryWeight(app)]).toEqual(['cancelled', 0]);
  }));

// whole-release/control.test.ts always kills a runner while the control has traffic.
test.each(sampleEverySecond(STAGES))(
  'if the runner is killed while the control $stage, a re-run ends $name as $status',
  ({ line, name, status, image }) =>
    runWithRealisticApp(getScenario(name), 1, async (app) => {
      const { signal, onLine } = signalAfterLogLine(line, 3_000);
      expect((await app.release({}, { onLine, die: signal })).run.signal).toBe('SIGKILL');
      const outcome = await app.release();

      expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe(status);
      expect(getPodSpec(app, 'checkout')?.containers[0]?.image).toBe(image);
    }),
);

test('with `on-cancel: keep`, the report says that the users are on the old version', () =>
  runWithRealisticApp(getScenario('2x-slower'), 1, async (app) => {
    const { signal, onLine } = signalAfterLogLine(CONTROL_TRAFFIC_LINE, 3_000);
    const { run } = await app.release({ 'on-cancel': 'keep' }, { onLine, cancel: signal });

    expect(run.outputs).toMatchObject({ status: 'paused', 'final-weight': '0' });
    expect(run.summary).toContain('All users are on the old version');
  }));

test('`on-failure: hold` keeps the new version for inspection, and not its control', () =>
  runWithRealisticApp(getScenario('hangs-50%', ONE_ROUTE), 1, async (app) => {
    const { run } = await app.release({ 'on-failure': 'hold' });

    expect([run.outputs['status'], countControls(run.stdout)]).toEqual(['rolled-back', 1]);
    expect(getPodSpec(app, 'checkout-canary')?.containers[0]?.image).toBe(NEW_IMAGE);
  }));

test('a control that stalls does not excuse a slow version', async () => {
  const change: Change = ({ ms }, { isNew, isFresh }) => (isFresh ? { ms: isNew ? 5 * ms : 10_000 } : null);
  const inputs = { weights: '10, 30, 60', interval: '30s' };
  const outcome = await runAppScenario(getScenario('equal', { rps: 40, inputs, change }), 1);

  expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('rolled-back');
});
