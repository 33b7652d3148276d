import { describe, expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../../src/base/findings/finding.ts';
import { ObjectCache } from '../../../../src/base/kube/objects.ts';
import type { MetricSpec } from '../../../../src/base/model/metric-spec.ts';
import type { BoundQuery, BucketSeries, Sample } from '../../../../src/base/model/sample.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { MetricsProvider } from '../../../../src/base/ports/metrics-provider.ts';
import { formatCount } from '../../../../src/base/util/format.ts';
import { CALIBRATION_HISTORY_MS } from '../../../../src/preflight/metrics/calibrate-metrics.ts';
import { validateMetrics } from '../../../../src/preflight/metrics/validate-metrics.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { stringWithFragments } from '../../adapters/providers/findings.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC } from '../../core/rollout/plan.ts';
import { createUnabortedSignal, mockWorkload } from '../../core/rollout/reconciler/adapters.ts';
import { LATENCY_HISTOGRAM_METRIC } from '../../core/rollout/verdict-builders.ts';

const NOW = 10_000_000;
const LATENCY_METRIC = { ...LATENCY_HISTOGRAM_METRIC, name: 'slow' };

/** Builds one pod's cumulative histogram from the request count at each bound. */
const buildBucketSample = (countsByBound: Readonly<Record<string, number>>): Sample => ({
  metric: 'slow',
  version: 'stable',
  kind: 'buckets',
  buckets: Object.entries(countsByBound).map(
    ([bound, count]): BucketSeries => ({ id: 'a', pod: 'a', bound: Number(bound), points: [[NOW, count]] }),
  ),
});

/** Builds one pod's counter history, with a point every 15 seconds. */
const buildCounterHistory = (requests: readonly number[], failures: readonly number[]): Sample => {
  const buildSeries = (values: readonly number[]) => [
    {
      id: 'a',
      pod: 'a',
      points: values.map((value, index) => [NOW - (values.length - index) * 15_000, value] as const),
    },
  ];
  return {
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    requests: buildSeries(requests),
    failures: buildSeries(failures),
  };
};

interface ProviderSetup {
  readonly found?: readonly Finding[];
  readonly notices?: readonly Finding[];
  readonly now?: Sample;
  readonly history?: readonly Sample[];
  readonly asked?: BoundQuery[][];
}

const createFakeProvider = ({
  now,
  history = [],
  asked = [],
  found = [],
  notices = [],
}: ProviderSetup): MetricsProvider => ({
  check: async () => ({ findings: found, planNotes: notices, scrapeIntervalMs: 1_000, minPollIntervalMs: 5_000 }),
  sample: async (queries) => (now === undefined || queries.length === 0 ? [] : [now]),
  readHistory: async (queries, from, to) => {
    asked.push([...queries]);
    expect(to - from).toBeLessThanOrEqual(CALIBRATION_HISTORY_MS);
    return history;
  },
});

const runValidateMetrics = (metrics: readonly MetricSpec[], setup: ProviderSetup, change: Partial<Spec> = {}) =>
  validateMetrics(
    {
      spec: buildTestSpec({ metrics, ...change }),
      provider: createFakeProvider(setup),
      presets: [],
      workload: mockWorkload,
      now: NOW,
      signal: createUnabortedSignal(),
    },
    buildThreeStepPlan().target,
    new ObjectCache({ objects: new Map(), lists: new Map() }),
  );

const getCalibratedBounds = async (countsByBound: Readonly<Record<string, number>>) =>
  (await runValidateMetrics([LATENCY_METRIC], { now: buildBucketSample(countsByBound) })).calibrations['slow']
    ?.latencyBounds;

describe('validateMetrics', () => {
  test("reads only stable's history for a counter metric", async () => {
    const historyQueries: BoundQuery[][] = [];

    await runValidateMetrics([COUNTED_ERROR_METRIC], { asked: historyQueries });

    expect(historyQueries.flat().map(({ metric, version }) => `${metric} ${version}`)).toEqual(['errors stable']);
  });

  test('warns and uses the default calibration if a counter has no history', async () => {
    const { findings, calibrations } = await runValidateMetrics([COUNTED_ERROR_METRIC], {});

    expect(findings.map(({ severity, where }) => `${severity} ${where}`)).toEqual(['warning metric "errors"']);
    expect(calibrations['errors']).toMatchObject({ dispersion: 1, tolerance: 1.1, history: null });
  });

  test.each([
    ['those that some of stable’s requests exceed', { 0.1: 900, 0.5: 999, 1: 1_000, Infinity: 1_000 }, [0.1, 0.5]],
    ['the lowest if stable is faster than all bounds', { 0.1: 1_000, 0.5: 1_000, Infinity: 1_000 }, [0.1]],
    ['the highest if stable is slower than all bounds', { 0.1: 0, 0.5: 100, Infinity: 1_000 }, [0.5]],
    ['the lowest if stable has had no requests', { 0.1: 0, 0.5: 0, Infinity: 0 }, [0.1]],
  ])('without history, chooses as latency bounds %s', async (_, countsByBound, bounds) => {
    expect(await getCalibratedBounds(countsByBound)).toEqual(bounds);
  });

  test('rejects a histogram that has only the +Inf bucket', async () => {
    const { findings } = await runValidateMetrics([LATENCY_METRIC], { now: buildBucketSample({ Infinity: 1_000 }) });

    expect(findings.filter(({ severity }) => severity === 'error').map(({ rule }) => rule)).toEqual([
      'histogram-missing-buckets',
    ]);
  });

  const withAllow = (...allow: string[]): Partial<Spec> => ({
    clusterOptions: { ...buildTestSpec().clusterOptions, allow },
  });
  const listFindingLines = async (setup: ProviderSetup, change: Partial<Spec> = {}) =>
    (await runValidateMetrics([COUNTED_ERROR_METRIC], setup, change)).findings.map(
      ({ severity, rule, message }) => `${severity} ${rule}: ${message}`,
    );
  const MOSTLY_FAILING_HISTORY = buildCounterHistory([1_000, 1_500, 2_000], [900, 1_395, 1_890]);

  test("rejects selectors that count nearly all of stable's requests as failures, and gives the numbers", async () => {
    expect(await listFindingLines({ history: [MOSTLY_FAILING_HISTORY] })).toEqual([
      stringWithFragments('error counter-all-failures', '99%', '990', formatCount(1_000)),
    ]);
  });

  test('rejects counters with more failures than requests', async () => {
    expect(await listFindingLines({ history: [buildCounterHistory([10, 12, 15], [1_000, 1_500, 2_000])] })).toEqual([
      stringWithFragments('error counter-all-failures', formatCount(1_000), '(5)'),
    ]);
  });

  test('rejects mostly failing counters by their current totals if there is no history', async () => {
    expect(await listFindingLines({ now: buildCounterHistory([5_000], [4_990]) })).toContainEqual(
      stringWithFragments('error counter-all-failures', formatCount(4_990), formatCount(5_000)),
    );
  });

  test.each([
    ['there are too few requests', buildCounterHistory([0, 20, 40], [0, 20, 40])],
    ['stable fails often, but not always', buildCounterHistory([0, 500, 1_000], [0, 400, 800])],
    ['stable has almost no traffic, and no new failures', buildCounterHistory([7, 8, 9], [7, 7, 7])],
  ])('does not report `counter-all-failures`, because %s', async (_, history) => {
    expect(await listFindingLines({ history: [history] })).toEqual([]);
  });

  test('only warns about a failing stable with `allow: failing-stable` or `command: rollback`', async () => {
    expect(await listFindingLines({ history: [MOSTLY_FAILING_HISTORY] }, withAllow('failing-stable'))).toEqual([
      stringWithFragments('warning counter-all-failures', '`allow: failing-stable`'),
    ]);
    expect(await listFindingLines({ history: [MOSTLY_FAILING_HISTORY] }, { command: 'rollback' })).toEqual([
      stringWithFragments('warning counter-all-failures'),
    ]);
  });

  test('only warns about misleading selectors if the metric is in dry-run mode', async () => {
    const providerFindings = [
      buildSelectorFinding({ allow: 'unseen-series' }),
      buildSelectorFinding({ message: 'The query is wrong.' }),
    ];
    const rates = buildCounterHistory(
      Array.from({ length: 40 }, (_, index) => 30 + ((index * 7) % 11)),
      [],
    );
    const globalDryRun = { analysis: { ...buildTestSpec().analysis, mode: 'dry-run' } } as const;
    const listSeverities = async (setup: ProviderSetup, metric: MetricSpec, change: Partial<Spec> = {}) =>
      (await runValidateMetrics([metric], setup, change)).findings.map(({ severity }) => severity);

    for (const [metric, change] of [
      [{ ...COUNTED_ERROR_METRIC, dryRun: true }, {}] as const,
      [COUNTED_ERROR_METRIC, globalDryRun] as const,
    ]) {
      expect(await listSeverities({ found: providerFindings }, metric, change)).toEqual(['warning', 'error']);
      expect(await listSeverities({ history: [MOSTLY_FAILING_HISTORY] }, metric, change)).toEqual(['warning']);
      expect(await listSeverities({ history: [rates] }, metric, change)).toEqual(['warning']);
    }
  });

  test('rejects a counter that keeps decreasing as a gauge, unless `allow: not-a-counter` is set', async () => {
    const rates = Array.from({ length: 40 }, (_, index) => 30 + ((index * 7) % 11));
    const history = [buildCounterHistory(rates, [])];

    expect((await runValidateMetrics([COUNTED_ERROR_METRIC], { history })).findings).toMatchObject([
      {
        rule: 'counter-is-gauge',
        severity: 'error',
        message: stringWithFragments('`requests`'),
        advice: stringWithFragments('`allow: not-a-counter`'),
      },
    ]);
    expect(await listFindingLines({ history }, withAllow('not-a-counter'))).toEqual([
      stringWithFragments('warning counter-is-gauge', '`requests`', 'allow: not-a-counter'),
    ]);
  });

  const buildSelectorFinding = (change: Partial<Finding>): Finding => ({
    ...createFinding('selector-unknown-label', { where: 'metric "errors"', message: 'Nothing has the label.' }),
    ...change,
  });

  test('downgrades an unknown selector label to a warning with `allow: unseen-series`', async () => {
    const providerFindings = [buildSelectorFinding({ allow: 'unseen-series' })];

    expect(await listFindingLines({ found: providerFindings, history: [buildCounterHistory([1, 2, 3], [])] })).toEqual([
      'error selector-unknown-label: Nothing has the label.',
    ]);
    expect(
      await listFindingLines(
        { found: providerFindings, history: [buildCounterHistory([1, 2, 3], [])] },
        withAllow('unseen-series'),
      ),
    ).toEqual([stringWithFragments('warning selector-unknown-label: Nothing has the label', '`allow: unseen-series`')]);
  });

  test("shows the provider's notices only in `plan`, and only for the user's own metrics", async () => {
    const notices = [
      buildSelectorFinding({ severity: 'warning', message: 'None yet.' }),
      buildSelectorFinding({ severity: 'warning', message: 'Of a preset.', where: 'metric "traefik: failures"' }),
    ];
    const history = [buildCounterHistory([1, 2, 3], [])];

    expect(await listFindingLines({ notices, history })).toEqual([]);
    expect(await listFindingLines({ notices, history }, { command: 'plan' })).toEqual([
      'warning selector-unknown-label: None yet.',
    ]);
  });
});
