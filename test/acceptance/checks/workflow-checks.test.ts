import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { MockWorkflow, MockWorkflowRun } from '../../sandbox/github/index.ts';
import { HOLDING_WEIGHT, SECOND_SMOKE_TEST_RUNNING } from '../harness/log-lines.ts';
import { readRouteWeights, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import { expectCleanedUp, HEAD_SHA, inShop, type ReleaseRun, type Shop, type ShopOptions } from '../harness/shop.ts';

const CHECKS = '- workflow: smoke-test.yml';
const PUSH_TO_MAIN = buildPushEvent(HEAD_SHA);

const WORKFLOW_YAML = `
name: smoke test
run-name: smoke test \${{ inputs.check-id }}
on:
  workflow_dispatch:
    inputs:
      check-id: { type: string }
      deployment: { type: string }
      service: { type: string }
      preview: { type: string }
      weight: { type: string }
jobs: {}
`;

const buildSmokeTestWorkflow = (plays: MockWorkflow['customiseRun']): MockWorkflow => ({
  file: 'smoke-test.yml',
  text: WORKFLOW_YAML,
  ...(plays === undefined ? {} : { customiseRun: plays }),
});

/** Returns the options for a shop whose repository has a smoke test workflow. `plays` controls how its runs behave. */
const buildShopWithSmokeTest = (plays?: MockWorkflow['customiseRun']): ShopOptions => ({
  rps: 50,
  github: { workflows: [buildSmokeTestWorkflow(plays)] },
});

const overrideRunAtWeight =
  (weight: string, overrides: Partial<MockWorkflowRun>) =>
  ({ inputs }: MockWorkflowRun): Partial<MockWorkflowRun> =>
    inputs['weight'] === weight ? overrides : {};

const listTestedWeights = ({ github }: Shop): readonly (string | undefined)[] =>
  github.runs.map(({ inputs }) => inputs['weight']);

const expectRolledBack = async (shop: Shop, release: ReleaseRun, reasonPattern: RegExp): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
  expect(release.outputs['reason']).toMatch(reasonPattern);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

describe.concurrent('a workflow check', () => {
  test(
    'runs the check workflow before the canary gets traffic, and again at each weight',
    inShop(buildShopWithSmokeTest(), async (shop) => {
      const release = await shop.release(
        { checks: CHECKS, weights: '20, 50', interval: '3s' },
        { event: PUSH_TO_MAIN },
      );

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(listTestedWeights(shop)).toEqual(['0', '20', '50']);
      expect(shop.github.runs[1]).toMatchObject({
        ref: 'main',
        inputs: { deployment: 'checkout', service: 'checkout-canary', weight: '20' },
      });
      expect(release.stdout).toContain('The workflow smoke-test.yml passed after');
      await expectCleanedUp(shop);
    }),
  );

  test(
    'sends no traffic to a canary that fails the check workflow, and links to the failed run',
    inShop(
      buildShopWithSmokeTest(() => ({ conclusion: 'failure' })),
      async (shop) => {
        const release = await shop.release({ checks: CHECKS }, { event: PUSH_TO_MAIN });

        const runUrl = `${shop.github.serverUrl}/acme/checkout/actions/runs/9000`;
        await expectRolledBack(shop, release, /Check failed: workflow smoke-test\.yml failed: /);
        expect(release.outputs['reason']).toContain(runUrl);
        expect(release.result.reason).toContain(runUrl);
        expect(shop.traffic.report().versions['1.4.2']).toBeUndefined();
        expect(release.result.harm.canaryRequests ?? 0).toBe(0);
      },
    ),
  );

  test(
    'cancels a check workflow that does not finish in `within`, and rolls back',
    inShop(
      buildShopWithSmokeTest(overrideRunAtWeight('0', { waits: 'waiting', queuedMs: 3_600_000 })),
      async (shop) => {
        const checks = `${CHECKS}\n  within: 2m`;
        const release = await shop.release({ checks }, { event: PUSH_TO_MAIN, timeoutMs: 600_000 });

        await expectRolledBack(shop, release, /did not finish within 2m, it is waiting for an approval/);
        expect(shop.github.runs[0]?.cancelledAt).not.toBeNull();
      },
    ),
  );

  test(
    'passes the preview header to the check workflow, and runs it only once at weight 0',
    inShop(buildShopWithSmokeTest(), async (shop) => {
      const preview = 'header x-canary=always';
      const release = await shop.release({ checks: CHECKS, preview, weights: '0, 50' }, { event: PUSH_TO_MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs.map(({ inputs }) => [inputs['weight'], inputs['preview']])).toEqual([
        ['0', 'x-canary: always'],
        ['50', 'x-canary: always'],
      ]);
    }),
  );
});

describe.concurrent("GitHub's API during a workflow check", () => {
  test(
    'rolls back after `within` if GitHub goes down during a workflow check',
    inShop(buildShopWithSmokeTest(overrideRunAtWeight('50', { takesMs: 20_000 })), async (shop) => {
      const running = startShopRelease(
        shop,
        { checks: `${CHECKS}\n  within: 3m` },
        { event: PUSH_TO_MAIN, timeoutMs: 600_000 },
      );
      await running.waitForLogLine(SECOND_SMOKE_TEST_RUNNING);
      const start = Date.now();
      shop.github.faults.push({ answer: { kind: 'stall' } });
      const release = await running.ended;

      await expectRolledBack(
        shop,
        release,
        /workflow smoke-test\.yml did not report its status within 3m, GitHub is unreachable/,
      );
      expect(Date.now() - start).toBeLessThan(240_000);
    }),
  );

  test(
    'keeps polling a check workflow through a short GitHub outage',
    inShop(buildShopWithSmokeTest(overrideRunAtWeight('50', { takesMs: 5_000 })), async (shop) => {
      const running = startShopRelease(shop, { checks: CHECKS }, { event: PUSH_TO_MAIN });
      await running.waitForLogLine(HOLDING_WEIGHT);
      shop.github.faults.push({ answer: { kind: 'status', code: 502 }, times: 6 });

      expect((await running.ended).outputs).toMatchObject({ status: 'promoted' });
    }),
  );
});

describe.concurrent('a release job that ends while it has workflow checks', () => {
  test(
    '`resume` runs the check workflow for the remaining weights',
    inShop(buildShopWithSmokeTest(), async (shop) => {
      const first = await shop.release({ checks: CHECKS, weights: '20, 50', until: '20' }, { event: PUSH_TO_MAIN });
      expect([first.outputs['status'], readRouteWeights(shop)]).toEqual(['paused', [80, 20]]);
      const release = await runCommandJob(shop, 'resume');

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(listTestedWeights(shop)).toEqual(['0', '20', '50']);
    }),
  );
});

describe.concurrent('pre-flight checks of a check workflow', () => {
  const CHECK_INPUTS = { checks: CHECKS };

  test(
    '`plan` reports which check workflow will start, and when',
    inShop(buildShopWithSmokeTest(), async (shop) => {
      const release = await shop.release({ ...CHECK_INPUTS, command: 'plan' }, { event: PUSH_TO_MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expect(release.summary).toMatch(
        /`smoke-test\.yml` is started on `main` before the canary gets traffic, and again at each weight/,
      );
      expect(shop.github.runs).toEqual([]);
    }),
  );

  test(
    'a pull request runs the check workflow from the default branch',
    inShop(buildShopWithSmokeTest(), async (shop) => {
      const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });
      const release = await shop.release({ checks: `${CHECKS}\n  at: start` }, { event });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs).toMatchObject([{ ref: 'main' }]);
    }),
  );
});
