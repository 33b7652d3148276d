import { describe, expect, test } from 'vitest';
import { collectFindings } from '../../../../src/base/findings/finding.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import { checkMultiWorkerCounters } from '../../../../src/core/analysis/counting/no-counter.ts';

const SCRAPE_COUNT = 60;

const buildHistory = (readCounter: (scrape: number) => number): Sample => {
  const points = Array.from({ length: SCRAPE_COUNT }, (_, scrape) => [scrape * 15_000, readCounter(scrape)] as const);
  return {
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    requests: [{ id: 'a', pod: 'a', points }],
    failures: [],
  };
};

const findWarning = (history: Sample) =>
  collectFindings((report) => checkMultiWorkerCounters('metric "errors"', history, report))[0] ?? null;

describe('counters of several worker processes on one metrics port', () => {
  test('warns if each scrape returns the counter of another worker', () => {
    const workerTotals = [90_000, 10_000, 50_000];
    const history = buildHistory((scrape) => (workerTotals[scrape % workerTotals.length] ?? 0) + 10 * scrape);

    expect(findWarning(history)).toMatchObject({
      rule: 'counter-several-workers',
      severity: 'warning',
    });
  });

  test('does not mistake a restart for several workers', () => {
    const history = buildHistory((scrape) => 10 * (scrape % 40));

    expect(findWarning(history)).toBeNull();
  });
});
