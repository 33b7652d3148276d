// Tests releases during which the old version fails far more often than it did before.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import {
  type AppReleaseResult,
  runAppScenario,
  runQuickStartRelease,
  runWithUserTraffic,
} from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { buildHookJobManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { simulateJobs } from '../../sandbox/released-app.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const SERVICE = { rps: 12, errorRate: 0.002, scrapeSeconds: 15 } as const;
const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const OWN_COUNTERS = `name: errors, requests: 'http_requests_total{${PODS}}', failures: 'http_requests_total{${PODS}, code=~"5.."}'`;
/** The five steps of a good release take this long. */
const STEPS_SECONDS = 300;

const getHeadline = ({ run }: AppReleaseResult): string => run.summary.split('\n')[0] ?? '';
const getAdvice = ({ run }: AppReleaseResult): string => /What to do next.*/.exec(run.summary)?.[0] ?? '';
const listWarningAnnotations = ({ run }: AppReleaseResult): readonly string[] =>
  run.stdout.split('\n').filter((line) => line.startsWith('::warning'));

/** Releases with a pre-upgrade hook. Once the hook has run, `change` applies to every request. */
const releaseAfterMigration = (change: Change, overrides: Partial<Scenario> = {}): Promise<AppReleaseResult> => {
  const finishedJobs: string[] = [];
  const scenario = getScenario('equal', {
    ...SERVICE,
    ...overrides,
    change: (response, request) => (finishedJobs.length > 0 ? change(response, request) : null),
  });
  const deployed = {
    objects: buildRoutedService('checkout', '1'),
    newImage: 'registry.example/checkout:2',
    route: 'httproute/shop/checkout',
  };
  return runWithUserTraffic(scenario, deployed, { seed: 1 }, async (sandbox, app) => {
    simulateJobs(sandbox.cluster, finishedJobs);
    const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-migration-'));
    const items = [...buildRoutedService('checkout', '2'), buildHookJobManifest('rename-column', '2')];
    writeFileSync(join(workspace, 'app.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const inputs = { apply: 'app.json', kubeconfig: sandbox.cluster.kubeconfig(), ...scenario.inputs };
    return runQuickStartRelease(sandbox, app, scenario, inputs, { workspace }).finally(() =>
      rmSync(workspace, { recursive: true, force: true }),
    );
  });
};

const failShares =
  (stable: number, canary: number): Change =>
  (_, { isNew, random }) =>
    random() < (isNew ? canary : stable) ? { code: 500, harmed: true } : null;

describe('a migration that breaks only the old version', () => {
  test.each<[string, Partial<Scenario>]>([
    ["the app's metrics", {}],
    ["the router's metrics", { exporter: 'traefik' }],
    ["the team's own counters", { inputs: { metrics: `- { ${OWN_COUNTERS} }` } }],
  ])('is announced, counted and promoted early with %s', async (_, overrides) => {
    const outcome = await releaseAfterMigration(failShares(0.4, 0), overrides);
    const { stdout } = outcome.run;

    expect(outcome.run.outputs['status'], stdout).toBe('promoted');
    expect(outcome.seconds).toBeLessThan(STEPS_SECONDS);
    expect(listWarningAnnotations(outcome)).toEqual([expect.stringContaining('Job rename-column')]);
    expect(stdout.indexOf('::warning')).toBeLessThan(stdout.indexOf('Step 2/5'));
    const reported = Number(/⚠️.*at least (\d+) requests.*Job rename-column/.exec(getHeadline(outcome))?.[1]);
    expect(reported).toBeGreaterThan(outcome.harmed / 2);
    expect(reported).toBeLessThanOrEqual(outcome.harmed);
  });

  test('is promoted although the old version fails faster than the new one answers', async () => {
    const outcome = await releaseAfterMigration((_, { isNew }) => (isNew ? null : { code: 500, ms: 1, harmed: true }));

    expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('promoted');
    expect(outcome.seconds).toBeLessThan(STEPS_SECONDS);
  });

  test('still stops at `until`', async () => {
    const outcome = await releaseAfterMigration(failShares(0.4, 0), { inputs: { until: '50' } });

    expect(parseResultWithLastWeight(outcome)).toMatchObject({ status: 'paused', weight: 50 });
    expect(getHeadline(outcome)).toContain('Job rename-column');
  });

  test('still waits for an approval, and the advice after its timeout names the Job', async () => {
    const steps =
      '[{weight: 10, interval: 1m}, {weight: 50, interval: 1m, approval: true}, {weight: 80, interval: 1m}]';
    const inputs = { weights: '', interval: '', steps, 'approval-timeout': '2m' };
    const outcome = await releaseAfterMigration(failShares(0.4, 0), { inputs });

    expect(parseResultWithLastWeight(outcome)).toMatchObject({ reasonCode: 'approval-timeout', weight: 50 });
    expect(getAdvice(outcome)).toMatch(/Job rename-column.*the old version/);
  });
});

test('an incident that hits both versions after a Job, and ends, is not blamed on the Job', async () => {
  let endsAt = Number.POSITIVE_INFINITY;
  const outcome = await releaseAfterMigration((response, request) => {
    if (request.isNew) endsAt = Math.min(endsAt, Date.now() + 45_000);
    return Date.now() < endsAt ? failShares(0.3, 0.3)(response, request) : null;
  });

  expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('promoted');
  expect(listWarningAnnotations(outcome)).toEqual([expect.stringContaining('Job rename-column')]);
  expect(getHeadline(outcome)).not.toContain('rename-column');
});

describe('a broken stable does not excuse', () => {
  test('a canary that logs errors, although the last step is cut short', async () => {
    const change: Change = (response, request) =>
      request.isNew ? { harmed: true } : failShares(0.4, 0)(response, request);
    const outcome = await releaseAfterMigration(change, { logsErrors: true });

    expect(parseResultWithLastWeight(outcome), outcome.run.stdout).toMatchObject({ status: 'rolled-back', weight: 80 });
    expect(outcome.seconds).toBeLessThan(STEPS_SECONDS);
  });

  test.each([
    ['as many', 0.4],
    ['half as many', 0.2],
  ])('a canary that fails %s requests, and the advice names the Job', async (_, canary) => {
    const outcome = await releaseAfterMigration(failShares(0.4, canary));

    expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('rolled-back');
    expect(getAdvice(outcome)).toMatch(/Job rename-column.*both versions/);
    expect(getAdvice(outcome)).not.toContain('incident');
  });

  test('a canary that fails only at full load', async () => {
    const outcome = await releaseAfterMigration((response, request) =>
      failShares(0.4, request.newShare > 0.9 ? 0.15 : 0)(response, request),
    );

    expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('rolled-back');
  });
});

test('promotes through an incident of both versions that ends, and does not blame the migration', async () => {
  const outcome = await releaseAfterMigration((_, { seconds, random }) =>
    seconds >= 150 && seconds < 210 && random() < 0.3 ? { code: 503 } : null,
  );

  expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('promoted');
  expect(getHeadline(outcome)).not.toMatch(/rename-column|skipped/);
});

test("promotes early if the old version stays broken after the canary's first request", async () => {
  const change: Change = (response, request) => (request.seconds >= 0 ? failShares(0.4, 0)(response, request) : null);
  const outcome = await runAppScenario(getScenario('equal', { ...SERVICE, exporter: 'traefik', change }), 1);

  expect(outcome.run.outputs['status'], outcome.run.stdout).toBe('promoted');
  expect(outcome.seconds).toBeLessThan(STEPS_SECONDS);
  expect(getHeadline(outcome)).toMatch(/⚠️.*at least \d+ requests/);
});

describe("stable's failures that stop without the canary", () => {
  test.each<[string, Scenario['inputs']]>([
    ['a preset', {}],
    ["the team's own counters", { metrics: `- { ${OWN_COUNTERS} }` }],
  ])('cause a rollback with %s', async (_, inputs = {}) => {
    const { run } = await runAppScenario(getScenario('breaks-stable', { inputs }), 1);

    expect(run.outputs['status'], run.stdout).toBe('rolled-back');
  });

  test('are ignored with `overload: false`', async () => {
    const inputs = { metrics: `- { ${OWN_COUNTERS}, overload: false }` };
    const { run } = await runAppScenario(getScenario('breaks-stable', { inputs }), 1);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
  });
});
