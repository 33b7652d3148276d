import { describe, expect, test } from 'vitest';
import { ObjectCache } from '../../../src/base/kube/objects.ts';
import type { PlannedMetric } from '../../../src/base/model/planned-metric.ts';
import type { BoundQuery, Sample } from '../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../src/base/ports/metrics-provider.ts';
import { buildPlanDetails, type PlanDetailsInput } from '../../../src/preflight/plan-details.ts';
import type { PreflightResult } from '../../../src/preflight/preflight.ts';
import { createFakeCluster } from '../../fakes/cluster.ts';
import { COUNTED_ERROR_METRIC, P99_THRESHOLD_METRIC } from '../core/rollout/plan.ts';
import { buildSplitRoutePlan, mockSplitRouter, mockWorkload } from '../core/rollout/reconciler/adapters.ts';
import { generatePodIntervals, intervalsToCounterSample } from '../core/rollout/stable-history.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');
const HOUR = 3_600_000;

type HistoryCall = readonly [queries: readonly BoundQuery[], from: number, to: number];

/** Creates a metrics provider that returns the samples for the first history chunk, and nothing for older chunks. */
const createOneChunkProvider = (
  samples: readonly Sample[],
): { readonly asked: HistoryCall[]; readonly source: MetricsProvider } => {
  const historyCalls: HistoryCall[] = [];
  const source: MetricsProvider = {
    check: () => Promise.reject(new Error('not asked')),
    sample: () => Promise.reject(new Error('not asked')),
    readHistory: async (queries, from, to) => {
      historyCalls.push([queries, from, to]);
      return historyCalls.length === 1 ? samples : [];
    },
  };
  return { asked: historyCalls, source };
};

const buildPlanDetailsInput = (changes: Partial<PlanDetailsInput> = {}): PlanDetailsInput => ({
  cluster: createFakeCluster(),
  workload: mockWorkload,
  watchdog: null,
  provider: null,
  now: NOW,
  signal: new AbortController().signal,
  ...changes,
});

const buildReadyResult = (
  metrics: readonly PlannedMetric[] = [COUNTED_ERROR_METRIC, P99_THRESHOLD_METRIC],
): Extract<PreflightResult, { kind: 'ready' }> => ({
  kind: 'ready',
  plan: buildSplitRoutePlan({ metrics }),
  findings: [],
  router: mockSplitRouter,
  cache: new ObjectCache({ objects: new Map(), lists: new Map() }),
  permissions: [],
});

describe('buildPlanDetails', () => {
  test("builds the forecast and backtest from up to 3 hours of stable's counter history", async () => {
    const history = generatePodIntervals({
      pods: 3,
      requestsPerSecond: 50,
      failureRatio: 0.01,
      seconds: 1_200,
      seed: 4,
    });
    const { asked, source } = createOneChunkProvider([intervalsToCounterSample(history)]);
    const { forecast } = await buildPlanDetails(buildReadyResult(), buildPlanDetailsInput({ provider: source }));

    expect(forecast).toMatchObject({ historyMs: 3 * HOUR, metrics: [{ name: 'errors', kind: 'known' }] });
    expect(forecast?.backtest).toMatchObject({ kind: 'replayed', testedPodCount: 3 });
    expect(asked.map(([, from, to]) => [from - NOW, to - NOW])).toEqual([
      [-HOUR / 2, 0],
      [-HOUR, -HOUR / 2],
    ]);
    expect(asked[0]?.[0]).toMatchObject([{ metric: 'errors', version: 'stable', kind: 'counted' }]);
  });

  test('marks the forecast as unknown without a metrics provider or without history', async () => {
    const withoutProvider = await buildPlanDetails(buildReadyResult(), buildPlanDetailsInput());
    const withoutHistory = await buildPlanDetails(
      buildReadyResult(),
      buildPlanDetailsInput({ provider: createOneChunkProvider([]).source }),
    );

    expect(withoutProvider.forecast).toMatchObject({
      metrics: [{ kind: 'unknown', unavailableReason: { kind: 'empty' } }],
      backtest: null,
    });
    expect(withoutHistory.forecast?.metrics).toMatchObject([{ kind: 'unknown' }]);
  });

  test('has no forecast if all metrics are threshold queries', async () => {
    expect(
      (await buildPlanDetails(buildReadyResult([P99_THRESHOLD_METRIC]), buildPlanDetailsInput())).forecast,
    ).toBeNull();
  });
});
