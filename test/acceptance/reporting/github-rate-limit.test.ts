import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { chooseCaseCount } from '../../case-sampling.ts';
import { buildCommentEvent, buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { GitHubRequest, MockWorkflowRun } from '../../sandbox/github/index.ts';
import { HOLDING_WEIGHT, SECOND_WORKFLOW_RUNNING } from '../harness/log-lines.ts';
import {
  injectCanaryErrors,
  type RunningRelease,
  readRouteWeights,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, HEAD_SHA, inShop, type ReleaseRun, type Shop, type ShopOptions } from '../harness/shop.ts';

const MINUTE = 60_000;
const REPORTING_INPUTS = { comment: 'auto', 'commit-status': 'auto' };
const WORKFLOW_CHECK_INPUTS = { checks: '- workflow: t.yml\n  within: 3m' };
const RUN_OPTIONS = { event: buildPushEvent(HEAD_SHA), timeoutMs: 180 * MINUTE };
const WORKFLOW_YAML = `run-name: t \${{ inputs.check-id }}\non: { workflow_dispatch: { inputs: { check-id: {}, weight: {} } } }`;

const buildShopOptions = (
  customizeRun: (run: MockWorkflowRun) => Partial<MockWorkflowRun> = () => ({}),
  github: ShopOptions['github'] = {},
): ShopOptions => ({
  prometheus: { scrapeIntervalMs: 3_000 },
  github: {
    pulls: [{ number: 7, headSha: HEAD_SHA }],
    roles: { mona: 'write' },
    workflows: [{ file: 't.yml', text: WORKFLOW_YAML, customiseRun: customizeRun }],
    ...github,
  },
});

const listForbiddenRequests = ({ github }: Shop): readonly GitHubRequest[] =>
  github.requests.filter(({ code }) => code === 403);

const listDispatchStatusCodes = ({ github }: Shop): readonly number[] =>
  github.requests.filter(({ path }) => path.endsWith('/dispatches')).map(({ code }) => code);

describe('a release with five weights, a comment, a commit status and a workflow check', () => {
  const interval = `${chooseCaseCount(3, 12)}m`;

  test(
    `uses at most 50 of GitHub's 1,000 hourly requests with an interval of ${interval}`,
    inShop(
      { ...buildShopOptions(() => ({ queuedMs: 8_000, takesMs: 2 * MINUTE }), { requestsPerHour: 1_000 }), rps: 4 },
      async (shop) => {
        const steps = { weights: '5, 10, 20, 50, 80', interval, metrics: '- preset: auto', 'min-requests': '5' };
        const release = await shop.release({ ...REPORTING_INPUTS, ...WORKFLOW_CHECK_INPUTS, ...steps }, RUN_OPTIONS);

        const { rateLimit, requests, runs, statuses } = shop.github;
        expect([release.outputs['status'], runs.length, statuses.at(-1)?.state]).toEqual(['promoted', 6, 'success']);
        expect(rateLimit.counted()).toBeLessThanOrEqual(1_000 / 20);
        // GitHub's secondary rate limit allows 500 content-generating requests an hour.
        expect(requests.filter(({ method }) => method !== 'GET').length).toBeLessThanOrEqual(500 / 20);
        for (const weight of [5, 10, 20, 50, 80])
          expect(statuses.some(({ description }) => description.includes(`: ${weight}% of traffic`))).toBe(true);
      },
    ),
  );
});

describe('dispatches of a workflow check', () => {
  // The first 422 is the pre-flight check of `actions: write`, on a ref that cannot exist.
  test.each([
    ['twice only the first time when its file cannot be read', { lacks: ['contents'] }, [422, 422, 200, 200, 200]],
    ['twice only the first time on Enterprise Server', { hasRunDetails: false }, [422, 422, 204, 204, 204]],
  ] as const)("dispatches the check's workflow %s", (_, github, codes) =>
    inShop(buildShopOptions(undefined, github), async (shop) => {
      const release = await shop.release({ ...WORKFLOW_CHECK_INPUTS, weights: '20, 50' }, RUN_OPTIONS);

      expect([release.outputs['status'], listDispatchStatusCodes(shop)]).toEqual(['promoted', codes]);
    })(),
  );
});

describe('an exhausted rate limit', () => {
  test.each([
    ['before the release', null],
    ['while a weight is held', SECOND_WORKFLOW_RUNNING],
  ])('a rate limit reached %s delays a check beyond `within`, and the release is promoted', (_, line) =>
    inShop(buildShopOptions(), async (shop) => {
      const running = startShopRelease(
        shop,
        { ...REPORTING_INPUTS, ...WORKFLOW_CHECK_INPUTS, weights: '20, 50' },
        RUN_OPTIONS,
      );
      if (line !== null) await running.waitForLogLine(line);
      const start = Date.now();
      shop.github.rateLimit.drain(20 * MINUTE);
      const release = await running.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs.map(({ inputs }) => inputs['weight'])).toEqual(['0', '20', '50']);
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
      expect(release.stdout).toMatch(/t\.yml is delayed: GitHub's rate limit/);
      // Only the requests that were in flight at the first 403 are rejected.
      const times = listForbiddenRequests(shop).map(({ at }) => at);
      expect(Math.max(...times) - Math.min(...times)).toBeLessThan(1_000);
      expect(Date.now() - start).toBeLessThan(23 * MINUTE);
    })(),
  );

  test(
    'rolls back for a check that timed out while the rate limit was exhausted',
    inShop(
      buildShopOptions(({ inputs }) => (inputs['weight'] === '50' ? { conclusion: 'timed_out' } : {})),
      async (shop) => {
        const running = startShopRelease(shop, WORKFLOW_CHECK_INPUTS, RUN_OPTIONS);
        await running.waitForLogLine(SECOND_WORKFLOW_RUNNING);
        shop.github.rateLimit.drain(5 * MINUTE);

        expect((await running.ended).outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
      },
    ),
  );

  test(
    'an exhausted rate limit does not delay the rollback of a canary with bad metrics',
    inShop({ ...buildShopOptions(), rps: 50 }, async (shop) => {
      const running = startShopRelease(
        shop,
        { ...WORKFLOW_CHECK_INPUTS, interval: '60s', metrics: '- preset: http', scrape: 'off' },
        RUN_OPTIONS,
      );
      await running.waitForLogLine(SECOND_WORKFLOW_RUNNING);
      const start = Date.now();
      shop.github.rateLimit.drain(50 * MINUTE);
      injectCanaryErrors(shop);

      expect((await running.ended).outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(Date.now() - start).toBeLessThan(2 * MINUTE);
    }),
  );

  test(
    'retries a permanent rate limit with backoff until `timeout`, without passing or failing the check',
    inShop(buildShopOptions(), async (shop) => {
      const running = startShopRelease(shop, { ...WORKFLOW_CHECK_INPUTS, timeout: '20m' }, RUN_OPTIONS);
      await running.waitForLogLine(SECOND_WORKFLOW_RUNNING);
      shop.github.faults.push({
        answer: { kind: 'status', code: 403, message: 'You have exceeded a secondary rate limit.' },
      });
      const release = await running.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'timeout' });
      const times = listForbiddenRequests(shop).map(({ at }) => at);
      expect(times.slice(1).map((at, index) => Math.round((at - (times[index] ?? 0)) / MINUTE))).toEqual([1, 2, 4, 8]);
      await expectCleanedUp(shop);
    }),
  );
});

test(
  'does not spend the last tenth of the rate limit on progress reports',
  inShop(buildShopOptions(), async (shop) => {
    shop.github.rateLimit.drain(50 * MINUTE, 90);
    await shop.release({ ...REPORTING_INPUTS, weights: '10, 20, 50' }, RUN_OPTIONS);

    expect(shop.github.statuses.map(({ state }) => state)).toEqual(['pending', 'success']);
    expect(shop.github.comments).toMatchObject([{ edits: 1, body: expect.stringContaining('🟢 checkout: `1.4.2`') }]);
  }),
);

describe('`/canary abort` while the rate limit is exhausted', () => {
  const startAndHoldRelease = async (shop: Shop): Promise<RunningRelease> => {
    const running = startShopRelease(
      shop,
      { interval: '15m' },
      { ...RUN_OPTIONS, event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
    );
    await running.waitForLogLine(HOLDING_WEIGHT);
    // GitHub's timestamps are whole seconds, and a comment must be newer than the rollout.
    await sleep(2_000);
    return running;
  };
  const abortBy = (shop: Shop, author: string): Promise<ReleaseRun> => {
    const event = buildCommentEvent(shop.github.say({ issue: 7, body: '/canary abort', author }));
    return shop.release({ command: 'abort', image: '' }, { ...RUN_OPTIONS, event, skipPost: false });
  };

  test(
    'verifies and runs `/canary abort` if the rate limit resets within a minute',
    inShop(buildShopOptions(), async (shop) => {
      const running = await startAndHoldRelease(shop);
      shop.github.rateLimit.drain(MINUTE);

      expect((await abortBy(shop, 'mona')).outputs).toMatchObject({ status: 'accepted' });
      expect((await running.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    'still rejects `/canary abort` from a user without write access while rate-limited',
    inShop(buildShopOptions(), async (shop) => {
      const running = await startAndHoldRelease(shop);
      shop.github.rateLimit.drain(MINUTE);

      expect((await abortBy(shop, 'visitor')).outputs).toMatchObject({ 'reason-code': 'command-refused' });
      expect(readRouteWeights(shop)).toEqual([50, 50]);
      await running.cancel();
    }),
  );

  test(
    'rejects `/canary abort` at once if the reset is distant, replies later and suggests a manual dispatch',
    inShop(buildShopOptions(), async (shop) => {
      const running = await startAndHoldRelease(shop);
      shop.github.rateLimit.drain(5 * MINUTE);
      const abort = await abortBy(shop, 'mona');

      expect([abort.code, abort.outputs['reason-code'], readRouteWeights(shop)]).toEqual([
        1,
        'command-refused',
        [50, 50],
      ]);
      expect(abort.durationMs).toBeLessThan(5_000);
      expect(abort.outputs['reason']).toMatch(/rate limit .* until \d\d:\d\d:\d\d UTC.*workflow_dispatch/);
      expect(shop.github.reactions.map(({ content }) => content)).toEqual(['-1']);
      expect(shop.github.comments.at(-1)?.body).toContain('was refused');

      shop.github.rateLimit.drain(50 * MINUTE);
      await shop.release({ command: 'abort', image: '' });
      expect((await running.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );
});
