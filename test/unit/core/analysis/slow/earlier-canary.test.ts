import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../../src/base/model/signals.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import { PRESET_ERRORS_ROLE } from '../../../../fakes/metric-roles.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricState,
  ROLLOUT_START,
  withCurrentStep,
} from '../../rollout/metric-polls.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC } from '../../rollout/plan.ts';

/** The seed is fixed, and fast-check prints it when a property fails. */
const PROPERTY_OPTIONS = { seed: 20_261_226, numRuns: chooseCaseCount(200, 2_000) };
const SCRAPE_MS = 15_000;
const POLL_MS = 5_000;
const SCRAPE_COUNT = 12;
const SIGNALS: Signals = {
  ...{ disabledChecks: [], statusLabel: null, podLabel: null, routeLabels: [], busiestRoutes: [] },
  ...{ probes: [], scrapeCounting: 'not-counted', baselineFailureRatios: [] },
};

type Points = Series['points'];

interface Release {
  /** The delay from the rollout's start to the first scrape. */
  readonly offsetMs: number;
  /** The earlier canary's totals. */
  readonly earlier: { readonly ok: number; readonly failed: number };
  /**
   * How the router treats the earlier canary's series. With `deleted` they miss some scrapes. With `reset` they restart
   * at 0 between two scrapes.
   */
  readonly router: 'kept' | 'deleted' | 'reset';
  readonly missedScrapes: number;
  /** True if a router that keeps the series lets an idle one expire just as the rollout starts, as Istio can. */
  readonly hasExpiredSeries?: boolean;
  /** The length of the time range that each query reads. */
  readonly windowMs: number;
  /** The number of successful responses of this canary in each scrape. */
  readonly ok: readonly number[];
  readonly failed: readonly number[];
}

const anyResponseCounts = (min: number): fc.Arbitrary<number[]> =>
  fc.array(fc.oneof(fc.constant(min), fc.integer({ min, max: 40 })), {
    minLength: SCRAPE_COUNT,
    maxLength: SCRAPE_COUNT,
  });

const anyRelease: fc.Arbitrary<Release> = fc
  .record({
    offsetMs: fc.integer({ min: 1, max: SCRAPE_MS }),
    earlier: fc.record({ ok: fc.integer({ min: 1, max: 500 }), failed: fc.integer({ min: 1, max: 100 }) }),
    router: fc.constantFrom('kept', 'deleted', 'reset'),
    missedScrapes: fc.integer({ min: 1, max: 20 }),
    hasExpiredSeries: fc.boolean(),
    windowMs: fc.constantFrom(120_000, 360_000),
    ok: anyResponseCounts(0),
    failed: anyResponseCounts(0),
  })
  // If all counters pass their old values within one scrape, they look as if they had kept counting.
  .filter(
    ({ router, earlier, ok, failed }) =>
      router !== 'reset' || (ok[0] ?? 0) < earlier.ok || (failed[0] ?? 0) < earlier.failed,
  );

const getScrapeTime = ({ offsetMs }: Release, index: number): number => ROLLOUT_START + offsetMs + index * SCRAPE_MS;

const buildCanaryPoints = (release: Release, status: 'ok' | 'failed'): Points => {
  const earlierTotal = release.earlier[status];
  const lastEarlierScrape = release.router === 'deleted' ? -1 - release.missedScrapes : -1;
  const points: [number, number][] = [-2, -1, 0].map((index) => [
    getScrapeTime(release, lastEarlierScrape + index),
    earlierTotal,
  ]);
  let total = release.router === 'kept' ? earlierTotal : 0;
  for (const [index, count] of release[status].entries()) {
    total += count;
    if (total > 0) points.push([getScrapeTime(release, index), total]);
  }
  return points;
};

/** Stable serves 100 requests in every scrape. */
const buildStablePoints = (release: Release): Points =>
  Array.from({ length: 30 + SCRAPE_COUNT }, (_, index) => [getScrapeTime(release, index - 30), 1_000 + 100 * index]);

const buildRouterSample = (
  version: VersionRole,
  ok: readonly Points[],
  failed: Points,
  now: number,
  windowMs: number,
): Sample => {
  const selectWindow = (id: string, allPoints: Points): readonly Series[] => {
    const points = allPoints.filter(([at]) => at > now - windowMs && at <= now);
    return points.length === 0 ? [] : [{ id, pod: 'router-0', points }];
  };
  const failures = selectWindow('500', failed);
  const requests = [...ok.flatMap((points, index) => selectWindow(`200-${index}`, points)), ...failures];
  if (requests.length === 0) return { metric: 'errors', version, kind: 'no-data', why: 'empty' };
  return { metric: 'errors', version, kind: 'counters', requests, failures };
};

const runAllPolls = (release: Release, ...stable: readonly Points[]): Rollout => {
  const signals: Signals = release.router === 'kept' ? SIGNALS : { ...SIGNALS, deletesSeriesByService: true };
  const timings = { ...buildThreeStepPlan().timings, counterIntervalMs: SCRAPE_MS };
  let rollout = withCurrentStep(
    buildRolloutAtFirstWeight({
      metrics: [{ ...COUNTED_ERROR_METRIC, ...PRESET_ERRORS_ROLE, signals }],
      timings,
    }),
    0,
  );
  rollout = { ...rollout, traffic: { ...rollout.traffic, firstTrafficAt: ROLLOUT_START } };
  const [ok, failed] = [buildCanaryPoints(release, 'ok'), buildCanaryPoints(release, 'failed')];
  const hasExpiredSeries = release.router === 'kept' && release.hasExpiredSeries;
  const expired = hasExpiredSeries ? ok.filter(([at]) => at <= ROLLOUT_START) : [];
  for (let now = ROLLOUT_START; now <= ROLLOUT_START + SCRAPE_COUNT * SCRAPE_MS; now += POLL_MS) {
    const samples = [
      buildRouterSample('canary', [ok, expired], failed, now, release.windowMs),
      buildRouterSample('stable', stable, [], now, release.windowMs),
    ];
    rollout = recordMetricSamples(rollout, ['errors'], samples, now);
  }
  return rollout;
};

const sumCounts = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

describe("a router's series after an earlier release", () => {
  test("counts exactly this canary's requests, whether the router kept, deleted or reset its series", async () => {
    await fc.assert(
      fc.property(anyRelease, (release) => {
        const rollout = runAllPolls(release, buildStablePoints(release));
        const failures = sumCounts(release.failed);

        expect(getFirstMetricState(rollout).total.canary).toEqual({
          requests: sumCounts(release.ok) + failures,
          failures,
        });
        expect(rollout.record.warnings).toEqual([]);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test("counts stable's requests if the router deleted its series together with the earlier canary's", () => {
    const release: Release = {
      ...{ offsetMs: 7_000, earlier: { ok: 300, failed: 5 }, router: 'deleted', missedScrapes: 3, windowMs: 360_000 },
      ...{ ok: Array(SCRAPE_COUNT).fill(5), failed: Array(SCRAPE_COUNT).fill(0) },
    };
    const seriesDuringCanary = buildCanaryPoints(
      { ...release, earlier: { ok: 9_000, failed: 0 }, ok: Array(SCRAPE_COUNT).fill(100) },
      'ok',
    );
    const seriesBeforeCanary = buildStablePoints(release).filter(([at]) => at <= ROLLOUT_START);
    const rollout = runAllPolls(release, seriesDuringCanary, seriesBeforeCanary);

    // The first point of a stable series only sets the starting value, and is not counted.
    expect(getFirstMetricState(rollout).total.stable.requests).toBe(100 * (SCRAPE_COUNT - 1));
    expect(rollout.record.warnings).toEqual([]);
  });
});

test("counts stable from 0 if the router restarts its counter after the promotion's weight 0", () => {
  const timings = { ...buildThreeStepPlan().timings, counterIntervalMs: SCRAPE_MS };
  const started = buildRolloutAtFirstWeight({
    metrics: [{ ...COUNTED_ERROR_METRIC, ...PRESET_ERRORS_ROLE, signals: SIGNALS }],
    timings,
  });
  let rollout: Rollout = updateRollout(withCurrentStep(started, 0), { promotion: { committedAt: ROLLOUT_START } });
  const points: Points = [9_000, 9_100, 9_200, 20, 50].map((value, index) => [
    ROLLOUT_START + index * SCRAPE_MS,
    value,
  ]);

  for (const [now] of points)
    rollout = recordMetricSamples(rollout, ['errors'], [buildRouterSample('stable', [points], [], now, 360_000)], now);

  expect(getFirstMetricState(rollout).total.stable.requests).toBe(250);
  expect(rollout.record.warnings).toEqual([]);
});

test('does not take Prometheus replicas that disagree on a small counter for a reset by the router', () => {
  const timings = { ...buildThreeStepPlan().timings, counterIntervalMs: SCRAPE_MS };
  const started = buildRolloutAtFirstWeight({
    metrics: [{ ...COUNTED_ERROR_METRIC, ...PRESET_ERRORS_ROLE, signals: SIGNALS }],
    timings,
  });
  let rollout: Rollout = updateRollout(withCurrentStep(started, 0), { promotion: { committedAt: ROLLOUT_START } });
  const failed: Points = [0, 1, 3, 1, 3, 1, 3, 3].map((value, index) => [ROLLOUT_START + index * SCRAPE_MS, value]);
  const ok: Points = failed.map(([at], index) => [at, 100 * index]);

  for (const [now] of failed) {
    const sample = buildRouterSample('stable', [ok], failed, now, 360_000);
    rollout = recordMetricSamples(rollout, ['errors'], [sample], now);
  }

  expect(getFirstMetricState(rollout).total.stable.failures).toBe(3);
});

test("counts a canary's requests once if two router replicas have no pod label, and are scraped at different times", () => {
  const timings = { ...buildThreeStepPlan().timings, counterIntervalMs: SCRAPE_MS };
  const metrics = [{ ...COUNTED_ERROR_METRIC, ...PRESET_ERRORS_ROLE, signals: SIGNALS }];
  let rollout = withCurrentStep(buildRolloutAtFirstWeight({ metrics, timings }), 0);
  rollout = { ...rollout, traffic: { ...rollout.traffic, firstTrafficAt: ROLLOUT_START } };
  const buildSeries = (code: number, perScrape: number, now: number): Series[] =>
    [3_000, 12_000].map((offsetMs) => {
      const points: Points = [-2, -1, 0, 1, 2].map((index) => [
        ROLLOUT_START + offsetMs + index * SCRAPE_MS,
        400 + perScrape * Math.max(0, index + 1),
      ]);
      return { id: `${code} ${offsetMs}`, pod: null, points: points.filter(([at]) => at <= now) };
    });
  for (let now = ROLLOUT_START; now <= ROLLOUT_START + 3 * SCRAPE_MS; now += POLL_MS) {
    const failures = buildSeries(500, 0, now);
    const requests = [...buildSeries(200, 20, now), ...failures];
    const canary: Sample = { metric: 'errors', version: 'canary', kind: 'counters', requests, failures };
    rollout = recordMetricSamples(rollout, ['errors'], [canary, { ...canary, version: 'stable' }], now);
  }

  expect(getFirstMetricState(rollout).total.canary).toEqual({ requests: 2 * 3 * 20, failures: 0 });
});
