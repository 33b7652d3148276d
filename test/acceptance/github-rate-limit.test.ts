import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { commentEvent, pullRequestEvent, pushEvent } from '../sandbox/github/events.ts';
import type { GitHubRequest, PlayedRun } from '../sandbox/github/index.ts';
import { FIRST_WORKFLOW_RUNNING, HOLDING, SECOND_WORKFLOW_RUNNING } from './log-lines.ts';
import { expectClean, HEAD, inShop, type Release, type Shop, type ShopOptions } from './shop.ts';
import { begin, type Running, spoilCanary, weightsOf } from './steering.ts';

const MINUTE = 60_000;
const REPORTS = { comment: 'auto', 'commit-status': 'auto' };
const CHECK = { checks: '- workflow: t.yml\n  within: 3m' };
const RUN = { event: pushEvent(HEAD), timeoutMs: 180 * MINUTE };
const TEXT = `run-name: t \${{ inputs.check-id }}\non: { workflow_dispatch: { inputs: { check-id: {}, weight: {} } } }`;

const world = (
  plays: (run: PlayedRun) => Partial<PlayedRun> = () => ({}),
  github: ShopOptions['github'] = {},
): ShopOptions => ({
  prometheus: { scrapeIntervalMs: 3_000 },
  github: {
    pulls: [{ number: 7, headSha: HEAD }],
    roles: { mona: 'write' },
    workflows: [{ file: 't.yml', text: TEXT, plays }],
    ...github,
  },
});

const refused = ({ github }: Shop): readonly GitHubRequest[] => github.requests.filter(({ code }) => code === 403);

const dispatches = ({ github }: Shop): readonly number[] =>
  github.requests.filter(({ path }) => path.endsWith('/dispatches')).map(({ code }) => code);

describe('a release with five weights, a comment, a commit status and a workflow check', () => {
  test.each(['60s', '12m'])('uses at most a twentieth of 1,000 requests with an interval of %s', (interval) =>
    inShop(
      { ...world(() => ({ queuedMs: 8_000, takesMs: 2 * MINUTE }), { requestsPerHour: 1_000 }), rps: 4 },
      async (shop) => {
        const steps = { weights: '5, 10, 20, 50, 80', interval, metrics: '- preset: auto', 'min-requests': '5' };
        const release = await shop.release({ ...REPORTS, ...CHECK, ...steps }, RUN);

        const { rateLimit, requests, runs, statuses } = shop.github;
        expect([release.outputs['status'], runs.length, statuses.at(-1)?.state]).toEqual(['promoted', 6, 'success']);
        expect(rateLimit.counted()).toBeLessThanOrEqual(1_000 / 20);
        // The secondary limit: 500 requests an hour that generate content.
        expect(requests.filter(({ method }) => method !== 'GET').length).toBeLessThanOrEqual(500 / 20);
        for (const weight of [5, 10, 20, 50, 80])
          expect(statuses.some(({ description }) => description.includes(`: ${weight}% of traffic`))).toBe(true);
      },
    )(),
  );
});

describe('a workflow is dispatched', () => {
  // The first 422 is the pre-flight check of `actions: write`, on a ref that cannot exist.
  test.each([
    ['once for each check', {}, [422, 200, 200, 200]],
    ['twice only the first time when its file cannot be read', { lacks: ['contents'] }, [422, 422, 200, 200, 200]],
    ['twice only the first time on Enterprise Server', { hasRunDetails: false }, [422, 422, 204, 204, 204]],
  ] as const)('%s', (_, github, codes) =>
    inShop(world(undefined, github), async (shop) => {
      const release = await shop.release({ ...CHECK, weights: '20, 50' }, RUN);

      expect([release.outputs['status'], dispatches(shop)]).toEqual(['promoted', codes]);
    })(),
  );
});

describe('an exhausted rate limit', () => {
  test.each([
    ['before the release', null],
    ['while the first check runs', FIRST_WORKFLOW_RUNNING],
    ['while a weight is held', SECOND_WORKFLOW_RUNNING],
  ])('%s delays a check beyond `within`, and the release is promoted', (_, line) =>
    inShop(world(), async (shop) => {
      const running = begin(shop, { ...REPORTS, ...CHECK, weights: '20, 50' }, RUN);
      if (line !== null) await running.said(line);
      const from = Date.now();
      shop.github.rateLimit.drain(20 * MINUTE);
      const release = await running.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.runs.map(({ inputs }) => inputs['weight'])).toEqual(['0', '20', '50']);
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
      expect(release.stdout).toMatch(/t\.yml is delayed: GitHub's rate limit/);
      // Only what was on its way when the first refusal came.
      const times = refused(shop).map(({ at }) => at);
      expect(Math.max(...times) - Math.min(...times)).toBeLessThan(1_000);
      expect(Date.now() - from).toBeLessThan(23 * MINUTE);
    })(),
  );

  test(
    'does not hide a check that failed meanwhile',
    inShop(
      world(({ inputs }) => (inputs['weight'] === '50' ? { conclusion: 'failure' } : {})),
      async (shop) => {
        const running = begin(shop, CHECK, RUN);
        await running.said(SECOND_WORKFLOW_RUNNING);
        shop.github.rateLimit.drain(5 * MINUTE);

        expect((await running.ended).outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
      },
    ),
  );

  test(
    'does not delay the rollback of a canary with bad metrics',
    inShop({ ...world(), rps: 50 }, async (shop) => {
      const running = begin(shop, { ...CHECK, interval: '60s', metrics: '- preset: http', scrape: 'off' }, RUN);
      await running.said(SECOND_WORKFLOW_RUNNING);
      const from = Date.now();
      shop.github.rateLimit.drain(50 * MINUTE);
      spoilCanary(shop);

      expect((await running.ended).outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(Date.now() - from).toBeLessThan(2 * MINUTE);
    }),
  );

  test(
    'that never ends is retried with backoff until `timeout`, and is neither a pass nor a failed check',
    inShop(world(), async (shop) => {
      const running = begin(shop, { ...CHECK, timeout: '20m' }, RUN);
      await running.said(SECOND_WORKFLOW_RUNNING);
      shop.github.faults.push({
        answer: { kind: 'status', code: 403, message: 'You have exceeded a secondary rate limit.' },
      });
      const release = await running.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'timeout' });
      const times = refused(shop).map(({ at }) => at);
      expect(times.slice(1).map((at, index) => Math.round((at - (times[index] ?? 0)) / MINUTE))).toEqual([1, 2, 4, 8]);
      await expectClean(shop);
    }),
  );
});

test(
  'the last tenth of the rate limit is not spent on progress reports',
  inShop(world(), async (shop) => {
    shop.github.rateLimit.drain(50 * MINUTE, 90);
    await shop.release({ ...REPORTS, weights: '10, 20, 50' }, RUN);

    expect(shop.github.statuses.map(({ state }) => state)).toEqual(['pending', 'success']);
    expect(shop.github.comments).toMatchObject([{ edits: 1, body: expect.stringContaining('🟢 checkout: `1.4.2`') }]);
  }),
);

describe('`/canary abort` while the rate limit is exhausted', () => {
  const holding = async (shop: Shop): Promise<Running> => {
    const running = begin(shop, { interval: '15m' }, { ...RUN, event: pullRequestEvent({ number: 7, headSha: HEAD }) });
    await running.said(HOLDING);
    // GitHub's times are whole seconds, and a comment must be newer than the rollout.
    await sleep(2_000);
    return running;
  };
  const abortBy = (shop: Shop, author: string): Promise<Release> => {
    const event = commentEvent(shop.github.say({ issue: 7, body: '/canary abort', author }));
    return shop.release({ command: 'abort', image: '' }, { ...RUN, event, skipPost: false });
  };

  test(
    'is verified and carried out when the limit resets within a minute',
    inShop(world(), async (shop) => {
      const running = await holding(shop);
      shop.github.rateLimit.drain(MINUTE);

      expect((await abortBy(shop, 'mona')).outputs).toMatchObject({ status: 'accepted' });
      expect((await running.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    'is still refused for somebody without write access',
    inShop(world(), async (shop) => {
      const running = await holding(shop);
      shop.github.rateLimit.drain(MINUTE);

      expect((await abortBy(shop, 'visitor')).outputs).toMatchObject({ 'reason-code': 'command-refused' });
      expect(weightsOf(shop)).toEqual([50, 50]);
      await running.cancel();
    }),
  );

  test(
    'fails its job at once when the reset is far, is answered after it, and names a way that works meanwhile',
    inShop(world(), async (shop) => {
      const running = await holding(shop);
      shop.github.rateLimit.drain(5 * MINUTE);
      const abort = await abortBy(shop, 'mona');

      expect([abort.code, abort.outputs['reason-code'], weightsOf(shop)]).toEqual([1, 'command-refused', [50, 50]]);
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
