import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { expectClusterUntouched, HEAD_SHA, openShop } from '../harness/shop.ts';

interface ForecastOutput {
  readonly placebo: { readonly releases: number; readonly rolledBack: number } | null;
  readonly metrics: readonly {
    readonly name: string;
    readonly requestsPerSecond: number;
    readonly failureRatio: number;
    readonly totalFailure: { readonly requests: number; readonly seconds: number } | null;
  }[];
}

const getForecast = ({ result }: ReleaseRun): ForecastOutput =>
  (result as unknown as { readonly foresight: ForecastOutput }).foresight;

describe('`plan` with metrics history', { meta: { sharesSandbox: true } }, () => {
  let shop: Shop;
  let release: ReleaseRun;

  beforeAll(async () => {
    shop = await openShop({
      rps: 100,
      app: { templateAnnotations: { 'farm/error-rate': '0.01' } },
      prometheus: { scrapeIntervalMs: 1_000 },
      github: { pulls: [{ number: 7, headSha: HEAD_SHA }] },
    });
    // The history keeps growing until `plan` queries it, and then rounds to 20 minutes.
    shop.past({ app: 'checkout', ms: 20 * 60_000 - 20_000, rps: 100 });
    release = await shop.release(
      { command: 'plan', weights: '5, 20, 50', interval: '60s', metrics: ERRORS_METRIC, comment: 'true' },
      { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
    );
  });

  afterAll(() => shop.stop());

  test('posts the forecast and backtest on the pull request', () => {
    const [comment] = shop.github.comments.map(({ body }) => body);

    expect(release.code).toBe(0);
    expect(comment).toContain('Forecast from the last 20m of stable');
    expect(comment).toMatch(/Backtest: \d of 18 A\/A runs would have been rolled back/);
    expect(comment).toMatch(/\| 1 \| 5% \| 1m \| 10x in \d+s/);
    expect(comment).toMatch(/would be stopped after about \d requests in 10s/);
  });

  test('includes the backtest in the summary, the log and `result`', () => {
    expect(release.summary).toContain('A/A runs');
    expect(release.stdout).toContain('A/A runs');
    expect(getForecast(release).placebo?.releases).toBe(18);
  });

  test("measures stable's request rate and error rate from its history", () => {
    const [errors] = getForecast(release).metrics;

    expect(errors?.name).toBe('errors');
    expect(errors?.requestsPerSecond).toBeCloseTo(100, -1);
    expect(errors?.failureRatio).toBeCloseTo(0.01, 2);
  });

  test('`plan` writes nothing to the cluster', () => {
    expectClusterUntouched(shop);
  });
});
