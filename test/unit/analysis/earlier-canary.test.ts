import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../src/model/sample.ts';
import type { Signals } from '../../../src/model/signals.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import type { VersionRole } from '../../../src/util/units.ts';
import { cases } from '../../many.ts';
import { baking, inStep, metricOf, START } from '../rollout/folding.ts';
import { aPlan, ERRORS } from '../rollout/plan.ts';

/** fast-check prints the seed with a failure. */
const SEEDED = { seed: 20_261_226, numRuns: cases(200, 2_000) };
const SCRAPE_MS = 15_000;
const POLL_MS = 5_000;
const SCRAPES = 12;
const SIGNALS: Signals = {
  ...{ off: [], statusLabel: null, podLabel: null, routeLabels: [], routes: [] },
  ...{ probes: [], scrapes: 'not-counted', baseline: [] },
};

type Points = Series['points'];

interface Release {
  /** The first scrape after the start comes this much later. */
  readonly offsetMs: number;
  /** The earlier canary's totals. */
  readonly earlier: { readonly ok: number; readonly failed: number };
  /** `deleted`: the series miss some scrapes. `reset`: they start again at 0 between two scrapes. */
  readonly router: 'kept' | 'deleted' | 'reset';
  readonly missedScrapes: number;
  /** How far back a query reads. */
  readonly windowMs: number;
  /** This canary's responses in each scrape. */
  readonly ok: readonly number[];
  readonly failed: readonly number[];
}

const responses = (min: number): fc.Arbitrary<number[]> =>
  fc.array(fc.oneof(fc.constant(min), fc.integer({ min, max: 40 })), { minLength: SCRAPES, maxLength: SCRAPES });

const anyRelease: fc.Arbitrary<Release> = fc
  .record({
    offsetMs: fc.integer({ min: 1, max: SCRAPE_MS }),
    earlier: fc.record({ ok: fc.integer({ min: 1, max: 500 }), failed: fc.integer({ min: 1, max: 100 }) }),
    router: fc.constantFrom('kept', 'deleted', 'reset'),
    missedScrapes: fc.integer({ min: 1, max: 20 }),
    windowMs: fc.constantFrom(120_000, 360_000),
    ok: responses(0),
    failed: responses(0),
  })
  // A counter that passes its old value within one scrape looks the same as one that kept counting.
  .filter(
    ({ router, earlier, ok, failed }) =>
      router !== 'reset' || ((ok[0] ?? 0) < earlier.ok && (failed[0] ?? 0) < earlier.failed),
  );

const scrapeAt = ({ offsetMs }: Release, index: number): number => START + offsetMs + index * SCRAPE_MS;

const drawCanary = (release: Release, status: 'ok' | 'failed'): Points => {
  const old = release.earlier[status];
  const lastOld = release.router === 'deleted' ? -1 - release.missedScrapes : -1;
  const points: [number, number][] = [-2, -1, 0].map((index) => [scrapeAt(release, lastOld + index), old]);
  let total = release.router === 'kept' ? old : 0;
  for (const [index, count] of release[status].entries()) {
    total += count;
    if (total > 0) points.push([scrapeAt(release, index), total]);
  }
  return points;
};

/** Stable serves 100 requests in every scrape. */
const drawStable = (release: Release): Points =>
  Array.from({ length: 30 + SCRAPES }, (_, index) => [scrapeAt(release, index - 30), 1_000 + 100 * index]);

const answer = (arm: VersionRole, ok: readonly Points[], failed: Points, now: number, windowMs: number): Sample => {
  const select = (id: string, all: Points): readonly Series[] => {
    const points = all.filter(([at]) => at > now - windowMs && at <= now);
    return points.length === 0 ? [] : [{ id, pod: 'router-0', points }];
  };
  const failures = select('500', failed);
  const requests = [...ok.flatMap((points, index) => select(`200-${index}`, points)), ...failures];
  if (requests.length === 0) return { metric: 'errors', arm, kind: 'no-data', why: 'empty' };
  return { metric: 'errors', arm, kind: 'counters', requests, failures };
};

const poll = (release: Release, ...stable: readonly Points[]): Rollout => {
  const timings = { ...aPlan().timings, counterMs: SCRAPE_MS };
  let rollout = inStep(baking({ metrics: [{ ...ERRORS, signals: SIGNALS }], timings }), 0);
  rollout = { ...rollout, traffic: { ...rollout.traffic, firstAt: START } };
  const [ok, failed] = [drawCanary(release, 'ok'), drawCanary(release, 'failed')];
  for (let now = START; now <= START + SCRAPES * SCRAPE_MS; now += POLL_MS) {
    const samples = [
      answer('canary', [ok], failed, now, release.windowMs),
      answer('stable', stable, [], now, release.windowMs),
    ];
    rollout = recordMetricSamples(rollout, ['errors'], samples, now);
  }
  return rollout;
};

const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

describe("a router's series after an earlier release", () => {
  test('count exactly the requests of this canary, whether they were kept, deleted or reset', () => {
    fc.assert(
      fc.property(anyRelease, (release) => {
        const rollout = poll(release, drawStable(release));
        const failures = sum(release.failed);

        expect(metricOf(rollout).total.canary).toEqual({ requests: sum(release.ok) + failures, failures });
        expect(rollout.warnings).toEqual([]);
      }),
      SEEDED,
    );
  });

  test("count stable's requests too, when its series was deleted with the earlier canary's", () => {
    const release: Release = {
      ...{ offsetMs: 7_000, earlier: { ok: 300, failed: 5 }, router: 'deleted', missedScrapes: 3, windowMs: 360_000 },
      ...{ ok: Array(SCRAPES).fill(5), failed: Array(SCRAPES).fill(0) },
    };
    const besideCanary = drawCanary(
      { ...release, earlier: { ok: 9_000, failed: 0 }, ok: Array(SCRAPES).fill(100) },
      'ok',
    );
    const alone = drawStable(release).filter(([at]) => at <= START);
    const rollout = poll(release, besideCanary, alone);

    // The first point of a stable series is only a start.
    expect(metricOf(rollout).total.stable.requests).toBe(100 * (SCRAPES - 1));
    expect(rollout.warnings).toEqual([]);
  });
});
