import { describe, expect, test } from 'vitest';
import type { BoundQuery, Sample } from '../../../src/model/sample.ts';
import type { MetricSpec } from '../../../src/model/spec.ts';
import type { MetricsProvider } from '../../../src/ports/metrics-provider.ts';
import { buildPlanDetails, type PlanDetailsInput } from '../../../src/preflight/plan-details.ts';
import type { PreflightResult } from '../../../src/preflight/preflight.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { ERRORS, LATENCY } from '../rollout/plan.ts';
import { aPlan, router, workload } from '../rollout/reconciler/adapters.ts';
import { aPast, countersOf } from '../rollout/stable-past.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');
const HOUR = 3_600_000;

type Asked = readonly [queries: readonly BoundQuery[], from: number, to: number];

/** It remembers no further back than the first piece it is asked for. */
const remembering = (samples: readonly Sample[]): { readonly asked: Asked[]; readonly source: MetricsProvider } => {
  const asked: Asked[] = [];
  const source: MetricsProvider = {
    check: () => Promise.reject(new Error('not asked')),
    sample: () => Promise.reject(new Error('not asked')),
    history: async (queries, from, to) => {
      asked.push([queries, from, to]);
      return asked.length === 1 ? samples : [];
    },
  };
  return { asked, source };
};

const parts = (changes: Partial<PlanDetailsInput> = {}): PlanDetailsInput => ({
  cluster: fakeCluster(),
  workload,
  watchdog: null,
  source: null,
  now: NOW,
  signal: new AbortController().signal,
  ...changes,
});

const ready = (metrics: readonly MetricSpec[] = [ERRORS, LATENCY]): Extract<PreflightResult, { kind: 'ready' }> => ({
  kind: 'ready',
  plan: aPlan({ metrics }),
  findings: [],
  router,
  seen: { objects: new Map(), lists: new Map() },
  permissions: [],
});

describe('the details of a plan', () => {
  test('reads the last 3 hours of stable, of what is judged on evidence', async () => {
    const past = aPast({ pods: 3, requestsPerSecond: 50, failureRatio: 0.01, seconds: 1_200, seed: 4 });
    const { asked, source } = remembering([countersOf(past)]);
    const { foresight } = await buildPlanDetails(ready(), parts({ source }));

    expect(foresight).toMatchObject({ askedMs: 3 * HOUR, metrics: [{ name: 'errors', kind: 'known' }] });
    expect(foresight?.placebo).toMatchObject({ kind: 'replayed', pods: 3 });
    expect(asked.map(([, from, to]) => [from - NOW, to - NOW])).toEqual([
      [-HOUR / 2, 0],
      [-HOUR, -HOUR / 2],
    ]);
    expect(asked[0]?.[0]).toMatchObject([{ metric: 'errors', arm: 'stable', kind: 'counted' }]);
  });

  test('without a source, or where it keeps no past, says so instead of failing', async () => {
    const none = await buildPlanDetails(ready(), parts());
    const empty = await buildPlanDetails(ready(), parts({ source: remembering([]).source }));

    expect(none.foresight).toMatchObject({ metrics: [{ kind: 'unknown', why: { kind: 'empty' } }], placebo: null });
    expect(empty.foresight?.metrics).toMatchObject([{ kind: 'unknown' }]);
  });

  test('has no foresight where only thresholds judge', async () => {
    expect((await buildPlanDetails(ready([LATENCY]), parts())).foresight).toBeNull();
  });
});
