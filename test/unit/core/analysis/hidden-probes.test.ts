import { expect, test } from 'vitest';
import type { PlannedCounter } from '../../../../src/base/model/planned-metric.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { inferHiddenProbes } from '../../../../src/core/analysis/service/hidden-probes.ts';
import { detectWhetherScrapesAreCounted } from '../../../../src/core/analysis/service/user-history.ts';
import { withCountedScrapes, withProvenProbes } from '../../../../src/preflight/metrics/preset-signals.ts';
import { createRandomStream } from '../../../sandbox/random.ts';

const SIGNALS: Signals = {
  ...{
    disabledChecks: [],
    statusLabel: null,
    podLabel: 'pod',
    routeLabels: [],
    busiestRoutes: [],
    scrapeCounting: 'not-counted',
  },
  ...{ baselineFailureRatios: [], probes: [] },
};
const TWO_PROBES = Array.from({ length: 2 }, () => ({ intervalMs: 10_000, isStartup: false }));

/** Builds 15 minutes of one pod that counts some probes every 10 s, users at random times, and a burst halfway. */
const buildHistory = ({ probes = 0, perScrape = 0, rps = 0, burst = 0, scrapeSeconds = 15, seed = 1 }): Sample => {
  const random = createRandomStream(seed);
  const drawGap = (): number => -Math.log(1 - random()) / rps;
  const points: [number, number][] = [];
  let [users, nextUserAt] = [0, drawGap()];
  for (let at = 0; at <= 900; at += scrapeSeconds) {
    for (; nextUserAt < at; nextUserAt += drawGap()) users += 1;
    const others = probes * Math.floor(at / 10 + 0.3) + (perScrape * at) / scrapeSeconds + (at > 450 ? burst : 0);
    points.push([at * 1000, users + others]);
  }
  return { metric: 'm', version: 'stable', kind: 'counters', requests: [{ id: 'a', pod: 'a', points }], failures: [] };
};

const countInferred = (history: Parameters<typeof buildHistory>[0]): number =>
  inferHiddenProbes(buildHistory(history), SIGNALS, [], TWO_PROBES).length;

test.each([
  [{ probes: 2 }],
  [{ probes: 1 }],
  [{ probes: 4 }],
  [{ probes: 2, perScrape: 1 }],
  [{ probes: 2, perScrape: 1, scrapeSeconds: 60 }],
  [{ probes: 2, burst: 200 }],
  [{ probes: 2, rps: 0.01 }],
  [{ probes: 0, perScrape: 1 }],
  [{ probes: 0 }],
])('measures how many requests two scripts send, given %o', (history) =>
  expect(countInferred(history)).toBe(history.probes),
);

test.each([15, 30])(
  'does not take users for the requests of scripts that send none, at %i s scrapes',
  (scrapeSeconds) => {
    const counts = [0.05, 0.1, 0.15, 0.2, 0.3, 0.4, 1, 5].flatMap((rps) =>
      Array.from({ length: 50 }, (_, seed) => countInferred({ rps, scrapeSeconds, seed })),
    );

    expect(counts.filter((count) => count > 0)).toEqual([]);
  },
);

test('infers no probe without history', () => expect(inferHiddenProbes(null, SIGNALS, [], TWO_PROBES)).toEqual([]));

test.each([
  ['counted', { perScrape: 1, burst: 30 }],
  ['counted', { perScrape: 1, rps: 0.01 }],
  ['not-counted', { burst: 30 }],
  ['not-counted', { rps: 0.07 }],
])('takes scrapes as %s, given %o', (expected, history) => {
  const signals = { ...SIGNALS, probes: TWO_PROBES.map((probe) => ({ ...probe, route: null })) };

  expect(detectWhetherScrapesAreCounted(buildHistory({ probes: 2, ...history }), signals).scrapeCounting).toBe(
    expected,
  );
});

test.each([
  ['path', { scrapeCounting: 'counted', directScrape: { prometheusMs: 30_000, scrapeCounting: 'maybe' } }],
  ['endpoint', { scrapeCounting: 'not-counted' }],
])('a series with %s="metrics" gives the other metrics %o', (label, expected) => {
  const requests = [
    {
      id: JSON.stringify([[label, 'metrics']]),
      pod: 'a',
      points: [
        [0, 1],
        [30_000, 2],
      ] as const,
    },
  ];
  const history: Sample = { metric: 'other', version: 'stable', kind: 'counters', requests, failures: [] };

  expect(withCountedScrapes({ signals: SIGNALS } as PlannedCounter, [history], 'maybe').signals).toEqual({
    ...SIGNALS,
    ...expected,
  });
});

test.each([
  ['http: latency', 'path', 'readyz', undefined],
  ['http: latency', 'path', 'root', true],
  ['http: latency', 'endpoint', 'health', true],
  ['linkerd: latency', 'path', '/readyz', true],
])('with a series of %s that has %s="%s", areProbesAssumed is %s', (metric, label, value, expected) => {
  const requests = [{ id: JSON.stringify([[label, value]]), pod: 'a', points: [] }];
  const history: Sample = { metric, version: 'stable', kind: 'counters', requests, failures: [] };
  const errors = { name: 'http: failures', signals: { ...SIGNALS, areProbesAssumed: true } } as PlannedCounter;

  expect(withProvenProbes(errors, [history]).signals?.areProbesAssumed).toBe(expected);
});
