import { describe, expect, test } from 'vitest';
import { alignReadingsByTime } from '../../../src/analysis/alignment.ts';
import type { OpenReading } from '../../../src/model/metric.ts';

const reading = (pod: string, from: number, requests: number, failures = 0): OpenReading => ({
  ...{ pod, from: from * 1000, to: (from + 30) * 1000, requests, failures: [failures], counts: {} },
  ...{ step: 0, warmth: 'warm' },
});

const aligned = (canary: readonly OpenReading[], stable: readonly OpenReading[], targets = 1) =>
  alignReadingsByTime(canary, { subject: canary, reference: stable, targets, scrapeMs: 30_000 });

describe('a reading of the canary', () => {
  const canary = [reading('c', 40, 100, 10)];

  test('waits while stable was not scraped since', () => {
    expect(aligned(canary, [reading('s', 20, 900)])).toMatchObject({ settled: [], provisional: [], uncovered: canary });
  });

  test('is compared with the parts of stable’s readings that lie in its time', () => {
    const stable = [reading('s', -10, 900, 9), reading('s', 20, 900, 9), reading('s', 50, 1_200, 12)];

    expect(aligned(canary, stable).settled).toMatchObject([{ reference: { requests: 300 + 800, failures: [3 + 8] } }]);
  });

  test('meets all failures of an incident that began in one of these', () => {
    const stable = [reading('s', -10, 900), reading('s', 20, 900), reading('s', 50, 900, 90)];

    expect(aligned(canary, stable).settled).toMatchObject([{ reference: { requests: 900, failures: [90] } }]);
  });

  test('counts provisionally against those pods that were scraped since', () => {
    const stable = [reading('a', 15, 300, 3), reading('b', 30, 300, 3), reading('a', 45, 300, 3)];

    expect(aligned(canary, stable, 2)).toMatchObject({
      settled: [],
      provisional: [{ reference: { requests: 300 }, referenceRequests: 600 }],
      open: canary,
      uncovered: [],
    });
  });

  test('that is its first also meets the scrape before, where stable has no failures', () => {
    const stable = [-20, 10, 40, 70].map((from) => reading('s', from, 900));

    expect(aligned([...canary, reading('c', 70, 100)], stable).settled).toMatchObject([
      { reference: { requests: 1_800 }, referenceRequests: 900 },
      { reference: { requests: 900 }, referenceRequests: 900 },
    ]);
  });

  test('shares stable with the canary’s other pods', () => {
    const { settled } = aligned([reading('c', 0, 50), reading('d', 0, 50)], [reading('s', 0, 900, 9)]);

    expect(settled).toMatchObject([{ subject: { requests: 100 }, reference: { requests: 900, failures: [9] } }]);
  });
});
