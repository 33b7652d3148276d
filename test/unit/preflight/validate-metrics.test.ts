import { describe, expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/findings/finding.ts';
import type { BoundQuery, BucketSeries, Sample } from '../../../src/model/sample.ts';
import type { MetricSpec, Spec } from '../../../src/model/spec.ts';
import type { MetricsProvider } from '../../../src/ports/metrics-provider.ts';
import { CALIBRATION_HISTORY_MS } from '../../../src/preflight/history.ts';
import { validateMetrics } from '../../../src/preflight/validate-metrics.ts';
import { formatCount } from '../../../src/util/format.ts';
import { aSpec } from '../../fakes/spec.ts';
import { naming } from '../providers/findings.ts';
import { SLOW as LATENCY } from '../rollout/bench.ts';
import { aPlan, ERRORS } from '../rollout/plan.ts';
import { signal, workload } from '../rollout/reconciler/adapters.ts';

const NOW = 10_000_000;
const SLOW = { ...LATENCY, name: 'slow' };

/** One pod's totals: requests that took at most each bound. */
const buckets = (upTo: Readonly<Record<string, number>>): Sample => ({
  metric: 'slow',
  arm: 'stable',
  kind: 'buckets',
  buckets: Object.entries(upTo).map(
    ([bound, count]): BucketSeries => ({ id: 'a', pod: 'a', bound: Number(bound), points: [[NOW, count]] }),
  ),
});

/** One pod's counters of the last 15 minutes. */
const past = (requests: readonly number[], failures: readonly number[]): Sample => {
  const series = (values: readonly number[]) => [
    {
      id: 'a',
      pod: 'a',
      points: values.map((value, index) => [NOW - (values.length - index) * 15_000, value] as const),
    },
  ];
  return { metric: 'errors', arm: 'stable', kind: 'counters', requests: series(requests), failures: series(failures) };
};

interface StateStore {
  readonly found?: readonly Finding[];
  readonly notices?: readonly Finding[];
  readonly now?: Sample;
  readonly history?: readonly Sample[];
  readonly asked?: BoundQuery[][];
}

const source = ({ now, history = [], asked = [], found = [], notices = [] }: StateStore): MetricsProvider => ({
  check: async () => ({ findings: found, notices, scrapeIntervalMs: 1_000, paceMs: 5_000 }),
  sample: async (queries) => (now === undefined || queries.length === 0 ? [] : [now]),
  history: async (queries, from, to) => {
    asked.push([...queries]);
    expect(to - from).toBeLessThanOrEqual(CALIBRATION_HISTORY_MS);
    return history;
  },
});

const checked = (metrics: readonly MetricSpec[], store: StateStore, change: Partial<Spec> = {}) =>
  validateMetrics(
    { spec: aSpec({ metrics, ...change }), source: source(store), presets: [], workload, now: NOW, signal: signal() },
    aPlan().target,
    { objects: new Map(), lists: new Map() },
  );

const boundsOf = async (upTo: Readonly<Record<string, number>>) =>
  (await checked([SLOW], { now: buckets(upTo) })).calibrations['slow']?.bounds;

describe('the checks of metrics', () => {
  test('ask for the history of what is judged on evidence, and of nothing else', async () => {
    const asked: BoundQuery[][] = [];

    await checked([ERRORS], { asked });

    expect(asked.flat().map(({ metric, arm }) => `${metric} ${arm}`)).toEqual(['errors stable']);
  });

  test('say that failures may come in clumps where there is no history', async () => {
    const { findings, calibrations } = await checked([ERRORS], {});

    expect(findings.map(({ severity, where }) => `${severity} ${where}`)).toEqual(['warning metric "errors"']);
    expect(calibrations['errors']).toMatchObject({ phi: 1, tolerance: 1.1, history: null });
  });

  test.each([
    ['those that some requests of stable exceed', { 0.1: 900, 0.5: 999, 1: 1_000, Infinity: 1_000 }, [0.1, 0.5]],
    ['the lowest where stable is faster than all', { 0.1: 1_000, 0.5: 1_000, Infinity: 1_000 }, [0.1]],
    ['the highest where stable is slower than all', { 0.1: 0, 0.5: 100, Infinity: 1_000 }, [0.5]],
    ['the lowest where stable had no request yet', { 0.1: 0, 0.5: 0, Infinity: 0 }, [0.1]],
  ])('without a history judge a latency by %s', async (_, upTo, bounds) => {
    expect(await boundsOf(upTo)).toEqual(bounds);
  });

  test('refuse a histogram without a bound', async () => {
    const { findings } = await checked([SLOW], { now: buckets({ Infinity: 1_000 }) });

    expect(findings.filter(({ severity }) => severity === 'error').map(({ rule }) => rule)).toEqual([
      'histogram-missing-buckets',
    ]);
  });

  const allowing = (...allow: string[]): Partial<Spec> => ({ surroundings: { ...aSpec().surroundings, allow } });
  const told = async (store: StateStore, change: Partial<Spec> = {}) =>
    (await checked([ERRORS], store, change)).findings.map(
      ({ severity, rule, message }) => `${severity} ${rule}: ${message}`,
    );
  const ALL_FAIL = past([1_000, 1_500, 2_000], [900, 1_395, 1_890]);

  test('refuse selectors by which nearly all of stable fails, with the numbers', async () => {
    expect(await told({ history: [ALL_FAIL] })).toEqual([
      naming('error counter-all-failures', '99%', '990', formatCount(1_000)),
    ]);
  });

  test('refuse more failures than requests', async () => {
    expect(await told({ history: [past([10, 12, 15], [1_000, 1_500, 2_000])] })).toEqual([
      naming('error counter-all-failures', formatCount(1_000), '(5)'),
    ]);
  });

  test('refuse the same by what pods without a memory show', async () => {
    expect(await told({ now: past([5_000], [4_990]) })).toContainEqual(
      naming('error counter-all-failures', formatCount(4_990), formatCount(5_000)),
    );
  });

  test.each([
    ['few requests tell nothing', past([0, 20, 40], [0, 20, 40])],
    ['a stable that often fails is as it is', past([0, 500, 1_000], [0, 400, 800])],
    ['a stable without traffic has not failed', past([7, 8, 9], [7, 7, 7])],
  ])('say nothing where %s', async (_, history) => {
    expect(await told({ history: [history] })).toEqual([]);
  });

  test('only warn of a failing stable that is allowed, or that the version before is to cure', async () => {
    expect(await told({ history: [ALL_FAIL] }, allowing('failing-stable'))).toEqual([
      naming('warning counter-all-failures', '`allow: failing-stable`'),
    ]);
    expect(await told({ history: [ALL_FAIL] }, { command: 'rollback' })).toEqual([
      naming('warning counter-all-failures'),
    ]);
  });

  test('only warn of selectors that mislead a metric which never decides', async () => {
    const found = [about({ allow: 'unseen-series' }), about({ message: 'The query is wrong.' })];
    const rates = past(
      Array.from({ length: 40 }, (_, index) => 30 + ((index * 7) % 11)),
      [],
    );
    const inAll = { judgement: { ...aSpec().judgement, mode: 'dry-run' } } as const;
    const severities = async (store: StateStore, metric: MetricSpec, change: Partial<Spec> = {}) =>
      (await checked([metric], store, change)).findings.map(({ severity }) => severity);

    for (const [metric, change] of [[{ ...ERRORS, dryRun: true }, {}] as const, [ERRORS, inAll] as const]) {
      expect(await severities({ found }, metric, change)).toEqual(['warning', 'error']);
      expect(await severities({ history: [ALL_FAIL] }, metric, change)).toEqual(['warning']);
      expect(await severities({ history: [rates] }, metric, change)).toEqual(['warning']);
    }
  });

  test('refuse what falls again and again', async () => {
    const rates = Array.from({ length: 40 }, (_, index) => 30 + ((index * 7) % 11));
    const history = [past(rates, [])];

    expect((await checked([ERRORS], { history })).findings).toMatchObject([
      {
        rule: 'counter-is-gauge',
        severity: 'error',
        message: naming('`requests`'),
        advice: naming('`allow: not-a-counter`'),
      },
    ]);
    expect(await told({ history }, allowing('not-a-counter'))).toEqual([
      naming('warning counter-is-gauge', '`requests`', 'allow: not-a-counter'),
    ]);
  });

  const about = (change: Partial<Finding>): Finding => ({
    ...createFinding('selector-unknown-label', 'metric "errors"', 'Nothing has the label.'),
    ...change,
  });

  test('go on with a warning where series that are not seen are allowed', async () => {
    const found = [about({ allow: 'unseen-series' })];

    expect(await told({ found, history: [past([1, 2, 3], [])] })).toEqual([
      'error selector-unknown-label: Nothing has the label.',
    ]);
    expect(await told({ found, history: [past([1, 2, 3], [])] }, allowing('unseen-series'))).toEqual([
      naming('warning selector-unknown-label: Nothing has the label', '`allow: unseen-series`'),
    ]);
  });

  test('tell only who reads a plan what is no trouble, and of his own metrics alone', async () => {
    const notices = [
      about({ severity: 'warning', message: 'None yet.' }),
      about({ severity: 'warning', message: 'Of a preset.', where: 'metric "traefik: failures"' }),
    ];
    const history = [past([1, 2, 3], [])];

    expect(await told({ notices, history })).toEqual([]);
    expect(await told({ notices, history }, { command: 'plan' })).toEqual([
      'warning selector-unknown-label: None yet.',
    ]);
  });
});
