import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createGitHubTimeouts, type GitHubTimeouts } from '../../../src/github/time-budget.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

const seconds = (): number => performance.now() / 1000;

/** A request that GitHub answers after so long, or never; whether it did in time. */
const ask = (waits: GitHubTimeouts, answersAfterMs = Number.POSITIVE_INFINITY): Promise<boolean> =>
  waits
    .request(
      (signal) =>
        new Promise<void>((resolve, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason), { once: true });
          if (Number.isFinite(answersAfterMs)) setTimeout(resolve, answersAfterMs);
        }),
    )
    .then(
      () => {
        waits.answered();
        return true;
      },
      () => false,
    );

/** How long a job stood still for it. */
const standing = async (waits: GitHubTimeouts, work: () => Promise<unknown>): Promise<number> => {
  const from = seconds();
  let until = from;
  const done = waits.during(work).then(() => {
    until = seconds();
  });
  await vi.advanceTimersByTimeAsync(120_000);
  await done;
  return Math.round((until - from) * 100) / 100;
};

describe('a job waits for GitHub', () => {
  test('four and a half seconds in all when it never answers: at the start and at the end, whatever is asked', async () => {
    const waits = createGitHubTimeouts();

    const start = await standing(waits, () => ask(waits));
    const underWay = ask(waits);
    const end = await standing(waits, async () => {
      await underWay;
      await Promise.all([ask(waits), ask(waits)]);
      await ask(waits);
    });
    const after = await standing(waits, () => ask(waits));

    expect([start, end, after]).toEqual([3.5, 1, 0]);
    expect(waits.silentMs() / 1000).toBeCloseTo(4.5, 1);
  });

  test('the same when it fell silent at the end, and the last word is still sent', async () => {
    const waits = createGitHubTimeouts();
    let last = false;
    const underWay = ask(waits);

    const end = await standing(waits, async () => {
      await underWay;
      last = await ask(waits, 900);
    });

    expect([end, last]).toEqual([4.4, true]);
  });

  test('as long as it takes when it is merely slow', async () => {
    const waits = createGitHubTimeouts();
    const answers: boolean[] = [];

    const stood = await standing(waits, async () => {
      for (let request = 0; request < 6; request += 1) answers.push(await ask(waits, 3_000));
    });

    expect(answers).toEqual([true, true, true, true, true, true]);
    expect(stood).toBe(18);
  });

  test('as long as ever when it was silent before, and has answered since', async () => {
    const waits = createGitHubTimeouts();
    await standing(waits, () => ask(waits));
    const back = ask(waits, 8_000);
    await vi.advanceTimersByTimeAsync(8_000);

    const end = await standing(waits, async () => ask(waits, 3_000));

    expect([await back, end]).toEqual([true, 3]);
  });

  test('not at all during a rollout, when an answer may take ten seconds', async () => {
    const waits = createGitHubTimeouts();

    const answers = Promise.all([ask(waits, 9_900), ask(waits, 10_100)]);
    await vi.advanceTimersByTimeAsync(11_000);

    expect(await answers).toEqual([true, false]);
  });
});
