// The question "did the canary answer its share?", on windows of counts.
import { describe, expect, test } from 'vitest';
import type { StepProgress } from '../../../../src/core/analysis/questions/answer.ts';
import { answerShareOfJobs, answerStoppedPods } from '../../../../src/core/analysis/questions/share/jobs.ts';
import type { ShareWindow } from '../../../../src/core/analysis/questions/share/share-counts.ts';
import { answerShortfall, type ShortfallCounts } from '../../../../src/core/analysis/questions/share/shortfall.ts';
import { answerOnlyProbes } from '../../../../src/core/analysis/questions/share/silence.ts';
import { createRandomStream } from '../../../sandbox/random.ts';

const IN_STEP = { isOver: false, isLastStep: false, hasReachedMaxHold: false, holdOdds: 5, rollbackOdds: 30 };
const AT_THE_END = { ...IN_STEP, isOver: true, isLastStep: true };
const DEFAULT_WEIGHTS = [0.05, 0.1, 0.2, 0.5, 0.8];

const toWindow = (weight: number, canary: number, stable: number, pods = 1): ShareWindow => ({
  ...{ weight, ms: 60_000, canary, stable, canaryPodMs: 60_000 * pods },
});

interface Service {
  readonly perMinute: number;
  readonly weights?: readonly number[];
  readonly answered?: number;
  readonly routed?: number;
  readonly counts?: Partial<ShortfallCounts>;
}

const ask = (service: Service, progress: StepProgress, draw = (mean: number) => mean) => {
  const { perMinute, weights = DEFAULT_WEIGHTS, answered = 1, routed = 1 } = service;
  const windows = weights.map((weight) =>
    toWindow(weight, draw(perMinute * weight * routed * answered), draw(perMinute * (1 - weight * routed))),
  );
  const counts: ShortfallCounts = {
    ...{ split: 'requests', windows, weight: weights.at(-1) ?? 0, msAtWeight: 60_000, wholeScrapes: null },
    ...{ scrapeMs: 15_000, mistakenForProbes: 0, canRunControl: true },
    withoutCanary: { requests: draw(3 * perMinute), durationMs: 180_000, dispersion: 1 },
    ...service.counts,
  };
  return answerShortfall(counts, progress)?.kind ?? 'yes';
};

describe('a shortfall', () => {
  test.each<[string, Service, string]>([
    ['an equal version', { perMinute: 3_000 }, 'yes'],
    ['a fifth that hangs', { perMinute: 3_000, answered: 0.8 }, 'failed'],
    ['an eighth that hangs on a busy service', { perMinute: 7_200, answered: 0.88 }, 'failed'],
    ['the same eighth among few requests', { perMinute: 300, answered: 0.88 }, 'yes'],
    ['a loss within the tolerance, at any count', { perMinute: 1e6, answered: 0.96 }, 'yes'],
    ['half that bypasses the route', { perMinute: 3_000, routed: 0.5 }, 'yes'],
    ['hangs beside a bypass', { perMinute: 3_000, routed: 0.8, answered: 0.5 }, 'failed'],
    [
      'a late router, which the whole scrapes do not show',
      { perMinute: 60_000, answered: 0.88, counts: { wholeScrapes: toWindow(0.8, 24_000, 6_000) } },
      'yes',
    ],
    [
      'users that were taken for probes',
      { perMinute: 24, weights: [0.5], answered: 0, counts: { mistakenForProbes: 12 } },
      'yes',
    ],
  ])('of %s gets the answer', (_, service, answer) => {
    expect(ask(service, AT_THE_END)).toBe(answer);
  });

  const UNEXPLAINED = { perMinute: 3_000, weights: [0.2], answered: 0.7 };
  test.each<[string, Partial<ShortfallCounts>, StepProgress, string]>([
    ['waits for a higher weight', {}, IN_STEP, 'yes'],
    ['holds the last step', {}, { ...AT_THE_END, isOver: false }, 'held'],
    ['gets an experiment at its end', {}, AT_THE_END, 'failed'],
    ['is no finding if no experiment is possible', { canRunControl: false }, AT_THE_END, 'yes'],
    ['is no finding if the weight splits connections', { split: 'connections' }, AT_THE_END, 'yes'],
  ])('of unknown cause %s', (_, counts, progress, answer) => {
    expect(ask({ ...UNEXPLAINED, counts: { ...counts, withoutCanary: null } }, progress)).toBe(answer);
  });

  test.each([120, 1_200, 12_000])(
    'at most 1 of 1,000 equal versions is in doubt at %i requests a minute',
    (perMinute) => {
      const random = createRandomStream(perMinute);
      const drawNormal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
      const draw = (mean: number) => Math.max(0, mean + Math.sqrt(mean) * drawNormal());
      const answers = Array.from({ length: 1_000 }, () => ask({ perMinute }, AT_THE_END, draw));

      expect(answers.filter((answer) => answer === 'failed').length).toBeLessThanOrEqual(1);
    },
  );
});

test.each<[string, readonly ShareWindow[], boolean]>([
  ['the same count at a higher weight', [toWindow(0.1, 60, 180), toWindow(0.5, 60, 180)], true],
  ['a count that rises with the weight', [toWindow(0.1, 24, 216), toWindow(0.5, 120, 120)], false],
  ['a busy client that stays on the canary', [toWindow(0.1, 600, 1_800), toWindow(0.5, 600, 1_800)], false],
  ['pods that scale with the weight beside a batch job', [toWindow(0.1, 90, 810), toWindow(0.5, 450, 1_350, 5)], false],
  ['a flat count far below the share', [toWindow(0.1, 20, 900), toWindow(0.5, 100, 900, 5)], true],
])('decides whether %s is only probes', (_, windows, isOnlyProbes) => {
  expect(answerOnlyProbes(windows, AT_THE_END)?.cause === 'no-users').toBe(isOnlyProbes);
});

describe('a worker', () => {
  const AFTER_THE_HOLD = { ...AT_THE_END, hasReachedMaxHold: true };

  test.each([
    ['one partition where stable has two', 500, undefined],
    ['a quarter of the pace', 250, 'failed'],
  ])('with %s gets the right answer', (_, jobs, answer) => {
    expect(answerShareOfJobs(toWindow(0.5, jobs, 1_000), AFTER_THE_HOLD)?.kind).toBe(answer);
  });

  const [BUSY, IDLE] = [
    { jobs: 120, ms: 60_000 },
    { jobs: 0, ms: 60_000 },
  ];
  test.each([
    ['holds the step', [BUSY, BUSY], AT_THE_END, 'held'],
    ['fails after the hold', [BUSY, BUSY], AFTER_THE_HOLD, 'failed'],
    ['is excused by an idle pod of stable', [BUSY, IDLE], AFTER_THE_HOLD, undefined],
  ])('with a pod that has stopped %s', (_, stable, progress, answer) => {
    expect(answerStoppedPods({ canary: [IDLE, BUSY], stable }, progress)?.kind).toBe(answer);
  });
});
