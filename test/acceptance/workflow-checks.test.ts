import { describe, expect, test } from 'vitest';
import { pullRequestEvent, pushEvent } from '../sandbox/github/events.ts';
import type { PlayedRun, PlayedWorkflow } from '../sandbox/github/index.ts';
import { HOLDING, SECOND_SMOKE_TEST_RUNNING } from './log-lines.ts';
import { expectClean, expectRejected, HEAD, inShop, type Release, type Shop, type ShopOptions } from './shop.ts';
import { begin, give, lastWord, spoilCanary, weightsOf } from './steering.ts';

const CHECKS = '- workflow: smoke-test.yml';
const MAIN = pushEvent(HEAD);

const TEXT = `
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

const smokeTest = (plays: PlayedWorkflow['plays'], changes: Partial<PlayedWorkflow> = {}): PlayedWorkflow => ({
  ...{ file: 'smoke-test.yml', text: TEXT, ...changes },
  ...(plays === undefined ? {} : { plays }),
});

/** A shop whose repository has a smoke test that runs so. */
const tested = (plays?: PlayedWorkflow['plays'], options: ShopOptions['github'] = {}): ShopOptions => ({
  rps: 50,
  github: { workflows: [smokeTest(plays)], ...options },
});

const atWeight =
  (weight: string, plays: Partial<PlayedRun>) =>
  ({ inputs }: PlayedRun): Partial<PlayedRun> =>
    inputs['weight'] === weight ? plays : {};

const weightsTested = ({ github }: Shop): readonly (string | undefined)[] =>
  github.runs.map(({ inputs }) => inputs['weight']);

const expectRolledBack = async (shop: Shop, release: Release, why: RegExp): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
  expect(release.outputs['reason']).toMatch(why);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectClean(shop);
};

describe.concurrent('a workflow that tests the canary', () => {
  test(
    'has to pass before the first user, and again at each weight',
    inShop(tested(), async (shop) => {
      const release = await shop.release({ checks: CHECKS, weights: '20, 50', interval: '3s' }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(weightsTested(shop)).toEqual(['0', '20', '50']);
      expect(shop.github.runs[1]).toMatchObject({
        ref: 'main',
        inputs: { deployment: 'checkout', service: 'checkout-canary', weight: '20' },
      });
      expect(release.stdout).toContain('The workflow smoke-test.yml passed after');
      await expectClean(shop);
    }),
  );

  test(
    'keeps a canary that fails it from ever getting a user',
    inShop(
      tested(() => ({ conclusion: 'failure' })),
      async (shop) => {
        const release = await shop.release({ checks: CHECKS }, { event: MAIN });

        const run = `${shop.github.serverUrl}/acme/checkout/actions/runs/9000`;
        await expectRolledBack(shop, release, /Check failed: workflow smoke-test\.yml failed: /);
        expect(release.outputs['reason']).toContain(run);
        expect(release.result.reason).toContain(run);
        expect(shop.traffic.report().versions['2.0.0']).toBeUndefined();
        expect(release.result.harm.canaryRequests ?? 0).toBe(0);
      },
    ),
  );

  test(
    'takes the traffic back when it fails only under users',
    inShop(tested(atWeight('50', { conclusion: 'timed_out' })), async (shop) => {
      const release = await shop.release({ checks: CHECKS, weights: '20, 50' }, { event: MAIN });

      await expectRolledBack(shop, release, /smoke-test\.yml timed out/);
      expect(weightsTested(shop)).toEqual(['0', '20', '50']);
    }),
  );

  test(
    'that hangs is waited for as long as `within` says, and cancelled',
    inShop(tested(atWeight('0', { waits: 'waiting', queuedMs: 3_600_000 })), async (shop) => {
      const checks = `${CHECKS}\n  within: 2m`;
      const release = await shop.release({ checks }, { event: MAIN, timeoutMs: 600_000 });

      await expectRolledBack(shop, release, /did not finish within 2m, it is waiting for an approval/);
      expect(shop.github.runs[0]?.cancelledAt).not.toBeNull();
    }),
  );

  test(
    'is not waited for when the canary is bad under users',
    inShop(tested(atWeight('50', { takesMs: 3_600_000 })), async (shop) => {
      const running = begin(
        shop,
        { checks: CHECKS, interval: '60s', metrics: '- preset: http', scrape: 'off' },
        { event: MAIN },
      );
      await running.said(HOLDING);
      spoilCanary(shop);
      const release = await running.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(shop.github.runs.at(-1)?.cancelledAt).not.toBeNull();
    }),
  );

  test(
    "learns how to get the new version by the users' own address, and tests it once while nobody else does",
    inShop(tested(), async (shop) => {
      const preview = 'header x-canary=always';
      const release = await shop.release({ checks: CHECKS, preview, weights: '0, 50' }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs.map(({ inputs }) => [inputs['weight'], inputs['preview']])).toEqual([
        ['0', 'x-canary: always'],
        ['50', 'x-canary: always'],
      ]);
    }),
  );

  test(
    'may be asked for before the first user only',
    inShop(tested(), async (shop) => {
      const release = await shop.release({ checks: `${CHECKS}\n  at: start` }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(weightsTested(shop)).toEqual(['0']);
    }),
  );
});

describe.concurrent('GitHub', () => {
  test(
    'that goes down while it tests the canary never holds the release longer than `within`',
    inShop(tested(atWeight('50', { takesMs: 20_000 })), async (shop) => {
      const running = begin(shop, { checks: `${CHECKS}\n  within: 3m` }, { event: MAIN, timeoutMs: 600_000 });
      await running.said(SECOND_SMOKE_TEST_RUNNING);
      const from = Date.now();
      shop.github.faults.push({ answer: { kind: 'stall' } });
      const release = await running.ended;

      await expectRolledBack(
        shop,
        release,
        /workflow smoke-test\.yml did not report its status within 3m, GitHub is unreachable/,
      );
      expect(Date.now() - from).toBeLessThan(240_000);
    }),
  );

  test(
    'that is away for a while is asked again',
    inShop(tested(atWeight('50', { takesMs: 5_000 })), async (shop) => {
      const running = begin(shop, { checks: CHECKS }, { event: MAIN });
      await running.said(HOLDING);
      shop.github.faults.push({ answer: { kind: 'status', code: 502 }, times: 6 });

      expect((await running.ended).outputs).toMatchObject({ status: 'promoted' });
    }),
  );

  test(
    'of an enterprise that does not tell which run it started has it found by its name',
    inShop(tested(undefined, { hasRunDetails: false }), async (shop) => {
      const release = await shop.release({ checks: CHECKS }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(weightsTested(shop)).toEqual(['0', '50']);
    }),
  );
});

describe.concurrent('a run of the release that ends while a workflow tests', () => {
  test(
    'because somebody cancels it cancels the workflow too',
    inShop({ ...tested(atWeight('50', { takesMs: 600_000 })), post: true }, async (shop) => {
      const running = begin(shop, { checks: CHECKS }, { event: MAIN });
      await running.said(HOLDING);
      const release = lastWord(await running.cancel());

      expect(release.outputs, release.stdout).toMatchObject({ status: 'aborted', 'reason-code': 'cancelled' });
      expect(shop.github.runs.at(-1)?.cancelledAt).not.toBeNull();
      await expectClean(shop);
    }),
  );

  test(
    'because its runner dies leaves it to the next run, which starts no second one',
    inShop(tested(atWeight('50', { takesMs: 60_000 })), async (shop) => {
      const running = begin(shop, { checks: CHECKS }, { event: MAIN });
      await running.said(SECOND_SMOKE_TEST_RUNNING);
      await new Promise((resolve) => setTimeout(resolve, 3_000));
      await running.die();
      const release = await shop.release({ checks: CHECKS }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(weightsTested(shop)).toEqual(['0', '50']);
    }),
  );

  test(
    'on purpose goes on with the tests of the weights that are left',
    inShop(tested(), async (shop) => {
      const first = await shop.release({ checks: CHECKS, weights: '20, 50', until: '20' }, { event: MAIN });
      expect([first.outputs['status'], weightsOf(shop)]).toEqual(['paused', [80, 20]]);
      const release = await give(shop, 'resume');

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(weightsTested(shop)).toEqual(['0', '20', '50']);
    }),
  );
});

describe.concurrent('before anything is written', () => {
  const PLAIN = { checks: CHECKS };

  test(
    'the plan says which workflow will be started when',
    inShop(tested(), async (shop) => {
      const release = await shop.release({ ...PLAIN, command: 'plan' }, { event: MAIN });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expect(release.summary).toMatch(
        /`smoke-test\.yml` is started on `main` before the canary gets traffic, and again at each weight/,
      );
      expect(shop.github.runs).toEqual([]);
    }),
  );

  test(
    'all mistakes are told at once, each with what to do',
    inShop(
      {
        github: {
          lacks: ['actions'],
          workflows: [
            smokeTest(undefined),
            smokeTest(undefined, { file: 'push-only.yml', text: 'on: push' }),
            smokeTest(undefined, { file: 'needs.yml', text: TEXT.replace('weight: {', 'region: { required: true,') }),
          ],
        },
      },
      async (shop) => {
        const files = ['smoke-tests.yml', 'push-only.yml', 'needs.yml'];
        const checks = files.map((file) => `- workflow: ${file}`).join('\n');
        const release = await shop.release({ checks, route: 'httproute/chekout' }, { event: MAIN });

        for (const words of [
          /actions: write/,
          /Did you mean `smoke-test\.yml`/,
          /no `workflow_dispatch` trigger/,
          /region/,
          /chekout/,
        ])
          expect(release.summary).toMatch(words);
        expectRejected(shop, release, 'route-not-found');
        expect(shop.github.runs).toEqual([]);
      },
    ),
  );

  test(
    'a pull request tests with the workflow of the default branch',
    inShop(tested(), async (shop) => {
      const event = pullRequestEvent({ number: 7, headSha: HEAD });
      const release = await shop.release({ checks: `${CHECKS}\n  at: start` }, { event });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs).toMatchObject([{ ref: 'main' }]);
    }),
  );
});
