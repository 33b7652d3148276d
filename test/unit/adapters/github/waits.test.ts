import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createGitHubTimeouts, type GitHubTimeouts } from '../../../../src/adapters/github/time-budget.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

const nowInSeconds = (): number => performance.now() / 1000;

/**
 * Simulates a request that GitHub answers after this delay, or never. Resolves to true if the response came before the
 * timeout.
 */
const simulateRequest = (timeouts: GitHubTimeouts, responseDelayMs = Number.POSITIVE_INFINITY): Promise<boolean> =>
  timeouts
    .request(
      (signal) =>
        new Promise<void>((resolve, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason), { once: true });
          if (Number.isFinite(responseDelayMs)) setTimeout(resolve, responseDelayMs);
        }),
    )
    .then(
      () => {
        timeouts.onResponse();
        return true;
      },
      () => false,
    );

/** Returns the number of seconds for which `work` blocked the job. */
const measureBlockedSeconds = async (timeouts: GitHubTimeouts, work: () => Promise<unknown>): Promise<number> => {
  const startedAt = nowInSeconds();
  let endedAt = startedAt;
  const done = timeouts.withShortTimeouts(work).then(() => {
    endedAt = nowInSeconds();
  });
  await vi.advanceTimersByTimeAsync(120_000);
  await done;
  return Math.round((endedAt - startedAt) * 100) / 100;
};

describe("the job's time budget for GitHub", () => {
  test('blocks the job for 4.5 s in total if GitHub never responds', async () => {
    const timeouts = createGitHubTimeouts();

    const blockedAtStart = await measureBlockedSeconds(timeouts, () => simulateRequest(timeouts));
    const inFlight = simulateRequest(timeouts);
    const blockedAtEnd = await measureBlockedSeconds(timeouts, async () => {
      await inFlight;
      await Promise.all([simulateRequest(timeouts), simulateRequest(timeouts)]);
      await simulateRequest(timeouts);
    });
    const blockedAfterwards = await measureBlockedSeconds(timeouts, () => simulateRequest(timeouts));

    expect([blockedAtStart, blockedAtEnd, blockedAfterwards]).toEqual([3.5, 1, 0]);
    expect(timeouts.silentMs() / 1000).toBeCloseTo(4.5, 1);
  });

  test('still sends the final report within the 4.5 s budget after a background request hangs', async () => {
    const timeouts = createGitHubTimeouts();
    let isFinalReportAnswered = false;
    const inFlight = simulateRequest(timeouts);

    const blockedAtEnd = await measureBlockedSeconds(timeouts, async () => {
      await inFlight;
      isFinalReportAnswered = await simulateRequest(timeouts, 900);
    });

    expect([blockedAtEnd, isFinalReportAnswered]).toEqual([4.4, true]);
  });

  test('waits for every request if GitHub is slow but responds', async () => {
    const timeouts = createGitHubTimeouts();
    const results: boolean[] = [];

    const blockedSeconds = await measureBlockedSeconds(timeouts, async () => {
      for (let request = 0; request < 6; request += 1) results.push(await simulateRequest(timeouts, 3_000));
    });

    expect(results).toEqual([true, true, true, true, true, true]);
    expect(blockedSeconds).toBe(18);
  });

  test('restores the full time budget once GitHub responds again', async () => {
    const timeouts = createGitHubTimeouts();
    await measureBlockedSeconds(timeouts, () => simulateRequest(timeouts));
    const recoveredRequest = simulateRequest(timeouts, 8_000);
    await vi.advanceTimersByTimeAsync(8_000);

    const blockedAtEnd = await measureBlockedSeconds(timeouts, async () => simulateRequest(timeouts, 3_000));

    expect([await recoveredRequest, blockedAtEnd]).toEqual([true, 3]);
  });

  test('gives a background request to GitHub ten seconds before it times out', async () => {
    const timeouts = createGitHubTimeouts();

    const results = Promise.all([simulateRequest(timeouts, 9_900), simulateRequest(timeouts, 10_100)]);
    await vi.advanceTimersByTimeAsync(11_000);

    expect(await results).toEqual([true, false]);
  });
});
