// Set SHOW_LOG=1 to print the logs of these tests.
import { expect, test } from 'vitest';
import { chooseCaseCount } from '../../case-sampling.ts';
import { createLineReader } from '../../sandbox/runner/commands.ts';
import { openShop, type StepInputs } from '../harness/shop.ts';

const SCRAPE_INTERVAL_MS = 15_000;
const HOUR_MS = 3_600_000;
const QUICK_START: StepInputs = { weights: '5, 10, 20, 50, 80', interval: '60s', drain: '', metrics: '- preset: auto' };

/**
 * Runs a release. Returns the lines that GitHub shows, including group titles, and the lines that step debug logging
 * adds.
 */
const runAndCaptureLog = async (inputs: StepInputs, rps: number) => {
  const pace = { startDelayMs: 5_000, stopDelayMs: 5_000 };
  const shop = await openShop({ prometheus: { scrapeIntervalMs: SCRAPE_INTERVAL_MS }, pace });
  try {
    shop.traffic.start({ rps, target: 'httproute/checkout' });
    await new Promise((resolve) => setTimeout(resolve, 8 * SCRAPE_INTERVAL_MS));
    const { outputs, stdout, report } = await shop.release({ ...QUICK_START, ...inputs }, { timeoutMs: 5 * HOUR_MS });
    expect(outputs['status'], stdout).toBe('promoted');
    const rawLines = stdout.trimEnd().split('\n');
    const { shown, read } = createLineReader([]);
    for (const line of rawLines) read(line);
    if (process.env['SHOW_LOG'] !== undefined) process.stdout.write(`${shown.join('\n')}\n`);
    return { shown, debug: rawLines.filter((line) => line.startsWith('::debug::')), report };
  } finally {
    await shop.stop();
  }
};

/** Returns the seconds from each timestamped line to the next. */
const computeGapSeconds = (lines: readonly string[]): readonly number[] => {
  const times = lines
    .flatMap((line) => /^\d\d:\d\d:\d\d/.exec(line) ?? [])
    .map((at) => Date.parse(`1970-01-01T${at}Z`));
  return times.slice(1).map((at, index) => ((at - (times[index] ?? 0) + 24 * HOUR_MS) % (24 * HOUR_MS)) / 1000);
};

test('the quick start logs about 50 lines, and logs polls only with step debug logging', async () => {
  const { shown, debug, report } = await runAndCaptureLog({}, 50);

  expect(shown.length, shown.join('\n')).toBeLessThanOrEqual(55);
  expect(shown.filter((line) => /canary 0% \(0\/[\d,]+\), stable 0% \(0\/[\d,]+\)/.test(line)).length).toBeGreaterThan(
    4,
  );
  expect(debug.length).toBeGreaterThan(100);
  expect([...shown, ...debug].filter((line) => /no requests|have not increased/.test(line))).toEqual([]);
  expect(report.split('\n').filter((line) => /^\d\d:\d\d:\d\d /.test(line)).length).toBeLessThan(shown.length);
});

test('a long soak logs about one line a minute', { timeout: 600_000 }, async () => {
  const minutes = chooseCaseCount(15, 240);
  const { shown } = await runAndCaptureLog({ weights: '10', interval: `${minutes}m`, timeout: '5h' }, 5);

  expect(shown.length).toBeLessThanOrEqual(minutes === 15 ? 47 : 300);
  expect(Math.max(...computeGapSeconds(shown))).toBeLessThanOrEqual(70);
});
