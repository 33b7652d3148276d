import { describe, expect, test } from 'vitest';
import type { MetricState } from '../../../src/base/model/metric.ts';
import type { PlannedMetric } from '../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../src/base/model/rollout.ts';
import {
  addWeightChange,
  MAX_TIMELINE_SLOTS,
  MAX_WEIGHT_CHANGES,
  type WeightChanges,
} from '../../../src/base/model/timeline.ts';
import { type RolloutChanges, updateRollout } from '../../../src/base/model/update-rollout.ts';
import { createMetricState } from '../../../src/core/analysis/counting/metric-state.ts';
import { addMeasurementToTimeline, addScrapesToTimeline } from '../../../src/core/analysis/counting/timeline.ts';
import { buildChartSection } from '../../../src/report/chart/section.ts';
import { buildReportDocument, renderPullRequestComment } from '../../../src/report/comment.ts';
import { COMMENT_SIZE_LIMIT, renderReportDocument } from '../../../src/report/document.ts';
import { buildTestPlan, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { listChartSources, loadMermaidParser, readCharts } from '../../pictures/mermaid.ts';
import { roundTripRollout } from '../adapters/state/store-fixture.ts';
import { LATENCY_HISTOGRAM_METRIC as LATENCY } from '../core/rollout/verdict-builders.ts';

const BASE = buildTestRollout();
const [ERRORS, QUERY] = BASE.plan.metrics;
if (ERRORS === undefined || QUERY?.kind !== 'measured') throw new Error('The test plan has other metrics');

const atMinute = (minute: number): number => toEpochMs('10:00:00') + minute * 60_000;
const OPTIONS = { now: atMinute(6), journal: [], pods: [], showsPodLogs: false };

interface Release {
  readonly specs?: readonly PlannedMetric[];
  /** The periods with data, in minutes. */
  readonly periods?: readonly (readonly [from: number, to: number])[];
  /** The canary's latency in seconds, or its value of a `query`. Stable has half of it. */
  readonly value?: number;
}

/** Records a scrape every 15s, in which the canary fails 2% of its requests and stable 1%. */
const recordMetric = (spec: PlannedMetric, { periods = [[0, 6]], value = 0.08 }: Release): MetricState => {
  let state = createMetricState(spec.name, [spec.kind === 'latency' ? 0.1 : null]);
  for (const [start, end] of periods) {
    for (let from = atMinute(start); from < atMinute(end); from += 15_000) {
      const to = from + 15_000;
      if (spec.kind === 'measured') {
        state = {
          ...state,
          sampledAt: to,
          timeline: addMeasurementToTimeline(spec, state, { canary: value, stable: value / 2 }, to),
        };
        continue;
      }
      for (const [version, requests] of [
        ['canary', 100],
        ['stable', 200],
      ] as const) {
        const reading = { pod: null, from, to, requests, failures: [2], counts: { 'sum /': 100 * value } };
        state = { ...state, timeline: addScrapesToTimeline(BASE, spec, state, version, [reading]) };
      }
    }
  }
  return state;
};

const buildRelease = (release: Release = {}, changes: RolloutChanges = {}): Rollout => {
  const { specs = [ERRORS, LATENCY], periods } = release;
  const rollout = buildTestRollout({
    plan: changes.plan ?? buildTestPlan({ metrics: specs }),
    analysis: { metrics: specs.map((spec) => recordMetric(spec, release)) },
    record: {
      weightChanges: [500, 2000, 5000].map((weight, minute) => ({ at: atMinute(minute), weight })),
      finishedAt: atMinute(periods?.at(-1)?.[1] ?? 6),
    },
  });
  return updateRollout(rollout, changes);
};

const renderCharts = (rollout: Rollout): string => buildChartSection(rollout, OPTIONS.now)?.body ?? '';
const renderComment = (rollout: Rollout): string => renderPullRequestComment({ kind: 'running', rollout }, OPTIONS);
const listSpans = (rollout: Rollout, chart: number): readonly string[] | undefined =>
  readCharts(renderCharts(rollout))[chart]?.lines.map(({ x }) => `${x[0]}-${x.at(-1)}`);
const listValues = (rollout: Rollout, chart: number): readonly number[] | undefined =>
  readCharts(renderCharts(rollout))[chart]?.lines.flatMap(({ y }) => [...new Set(y)]);

const HOSTILE_TEXT = 'evil"\n```\n%%{init: {}}%% <img src=x> #quot;';
const RELEASES = {
  outage: buildRelease({
    periods: [
      [0, 2],
      [4, 6],
    ],
  }),
  overnight: buildRelease(
    {
      specs: [ERRORS],
      periods: [
        [0, 3],
        [600, 603],
      ],
    },
    { analysis: { unanalysedPeriods: [{ from: atMinute(3), to: atMinute(600) }] } },
  ),
  long: buildRelease({ specs: [ERRORS], periods: [[0, 300]] }),
  hostile: buildRelease({
    specs: [{ ...QUERY, name: HOSTILE_TEXT, unit: HOSTILE_TEXT }],
    periods: [[0, 0.25]],
    value: -3,
  }),
};
const mermaid = loadMermaidParser();

describe("the report's charts", () => {
  test('match their golden file, and Mermaid parses them', async () => {
    const markdown = Object.entries(RELEASES)
      .map(([name, rollout]) => `### ${name}\n\n${renderCharts(rollout)}\n`)
      .join('\n');

    await expect(markdown).toMatchFileSnapshot('golden/charts.golden.md');
    expect(listChartSources(markdown)).toHaveLength(9);
    for (const source of listChartSources(markdown)) expect((await mermaid.parse(source)).diagramType).toBe('xychart');
    await expect(mermaid.parse('xychart-beta\nline [1, NaN]')).rejects.toThrow();
  });

  test.each([0, 1e-9, 3e-6, 1e25, -1e25])('write the value %s in a form that Mermaid parses', async (value) => {
    const [, source = ''] = listChartSources(renderCharts(buildRelease({ specs: [QUERY], value })));

    expect((await mermaid.parse(source)).diagramType).toBe('xychart');
  });

  test('show the weight, error rate and mean latency of stable and the canary', () => {
    expect(listValues(buildRelease(), 0)).toEqual([95, 80, 50, 5, 20, 50]);
    expect(listValues(buildRelease(), 1)).toEqual([1, 2]);
    expect(listValues(buildRelease(), 2)).toEqual([40, 80]);
  });

  test('show the share of slow requests, and not a mean of 0, for a histogram without sums', () => {
    expect(listValues(buildRelease({ value: 0 }), 2)).toEqual([1, 2]);
  });

  test('break the lines of a metric during its outage', () => {
    expect(listSpans(RELEASES.outage, 1)).toEqual(['0-2', '4-6', '0-2', '4-6']);
    expect(listValues(RELEASES.outage, 1)).toEqual([1, 1, 2, 2]);
  });

  test('shorten a night between two jobs, and draw nothing in it', () => {
    for (const chart of [0, 1]) expect(listSpans(RELEASES.overnight, chart)).toEqual(['0-3', '4-7', '0-3', '4-7']);
  });

  test('end at the promotion, unless it halted', () => {
    const committedAt = atMinute(4);

    expect(listSpans(buildRelease({}, { phase: 'promoted', promotion: { committedAt } }), 1)).toEqual(['0-4', '0-4']);
    expect(listSpans(buildRelease({}, { phase: 'halted', promotion: { committedAt } }), 1)).toEqual(['0-6', '0-6']);
  });

  test('draw a ceiling as a line in percent', () => {
    const specs = [ERRORS, LATENCY].map((spec) => ({ ...spec, bound: 0.1, ceiling: 0.05 }));

    for (const chart of [1, 2]) expect(listValues(buildRelease({ specs }), chart)).toEqual([1, 2, 5]);
  });

  test('add a third metric only if it caused the rollback', () => {
    const release = { specs: [ERRORS, LATENCY, QUERY] };
    const reason = { code: 'metric-failed', text: '', metric: QUERY.name } as const;

    expect(listValues(buildRelease(release), 3)).toBeUndefined();
    expect(listValues(buildRelease(release, { reason }), 3)).toEqual([0.04, 0.08, QUERY.max]);
  });

  test('leave out a name or unit that could be Mermaid syntax', () => {
    expect(renderCharts(RELEASES.hostile)).not.toContain('evil');
  });

  test('are absent from a state without a timeline, and from the report for terminals', () => {
    const document = buildReportDocument({ kind: 'running', rollout: buildRelease() }, OPTIONS);

    expect(renderComment(BASE)).not.toContain('mermaid');
    expect(renderReportDocument(document, 'unfolded', COMMENT_SIZE_LIMIT)).not.toContain('mermaid');
  });

  test('are drawn for each Deployment of a release', () => {
    const lead = buildRelease();
    const other = { ...lead, plan: { ...lead.plan, target: { ...lead.plan.target, deployment: 'cart' } } };

    expect(readCharts(renderComment({ ...lead, members: [lead, other] }))).toHaveLength(6);
  });

  test('give way to later text at the size limit', () => {
    const [chart, text] = ['c'.repeat(5_000), 't'.repeat(60_000)];
    const sections = [
      { title: null, body: chart, isChart: true },
      { title: null, body: text },
    ] as const;

    const comment = renderReportDocument({ headline: '', actionUrl: null, sections }, 'folded', COMMENT_SIZE_LIMIT);

    expect([comment.includes(chart), comment.includes(text)]).toEqual([false, true]);
  });
});

describe('the saved timeline', () => {
  test('keeps every request of five hours in a few slots', () => {
    const slots = RELEASES.long.analysis.metrics[0]?.timeline?.slots.canary ?? [];

    expect(slots.length).toBeLessThanOrEqual(MAX_TIMELINE_SLOTS);
    expect(slots.reduce((sum, { count }) => sum + count, 0)).toBeCloseTo(120_000);
  });

  test('keeps a limited number of weights', () => {
    let changes: WeightChanges = [];
    for (let weight = 1; weight <= 500; weight++) changes = addWeightChange(changes, weight, weight);

    expect(changes).toHaveLength(MAX_WEIGHT_CHANGES);
  });

  test('has no slot for a scrape without requests, and none for most of a scrape outage', () => {
    const idle = { pod: null, from: atMinute(0), to: atMinute(1), requests: 0, failures: [0], counts: {} };
    const late = { ...idle, from: atMinute(1), to: atMinute(5), requests: 100 };

    const { slots } = addScrapesToTimeline(BASE, ERRORS, createMetricState('', []), 'canary', [idle, late]);

    expect(slots.canary[0]?.from).toBe(atMinute(4));
  });

  test.each([0.08, Number.MAX_VALUE, Number.NaN])('survives a takeover with values of %s', (value) => {
    const rollout = buildRelease({ specs: [ERRORS, QUERY], value });
    const metrics = rollout.analysis.metrics.map(({ timeline }) => ({ timeline }));

    expect(roundTripRollout(rollout)).toMatchObject({
      analysis: { metrics },
      record: { weightChanges: rollout.record.weightChanges },
    });
  });

  test("is dropped before the steps' results if the state is too large", () => {
    const rollout = buildRelease({
      specs: Array.from({ length: 150 }, (_, index) => ({ ...ERRORS, name: `m${index}` })),
    });

    const saved = roundTripRollout(rollout);

    expect(saved).toMatchObject({ record: { steps: rollout.record.steps } });
    expect(saved).not.toHaveProperty('metrics.0.timeline');
  });
});
