// Generates queries and threshold keys, so that every two choices that fit together are in some row.
import type { Row } from '../row.ts';

type Threshold =
  'min' | 'min with unit' | 'max' | 'max with unit' | 'max in the wrong unit' | 'max-increase' | 'max-decrease';

/** Builds `sum(rate(…))` of a series, with the row's selector and range. */
type SumRate = (series: string, matcher?: string) => string;

interface Shape {
  readonly buildQuery: (sumRate: SumRate, selector: string) => string;
  readonly thresholds: Readonly<Partial<Record<Threshold, string>>>;
  /** The action can compare the versions on this shape's counters, even if the query reads only stable. */
  readonly isRecognised?: true;
}

const REQUESTS = 'http_requests_total';
const DURATION = 'http_request_duration_seconds';

const LATENCY_THRESHOLDS = {
  max: 'max: 0.5',
  'max with unit': 'max: 500ms',
  'max in the wrong unit': 'max: 500',
  'max-increase': 'max-increase: 50%',
};

const SHAPES = {
  'error ratio': {
    buildQuery: (sumRate) => `${sumRate(REQUESTS, 'code=~"5.."')} / ${sumRate(REQUESTS)}`,
    // The manual asks for `max` beside `max-increase` if stable can be 0.
    thresholds: { max: 'max: 0.01', 'max with unit': 'max: 1%', 'max-increase': 'max-increase: 100%, max: 5%' },
    isRecognised: true,
  },
  'success percentage': {
    buildQuery: (sumRate) => `100 * ${sumRate(REQUESTS, 'code!~"5.."')} / ${sumRate(REQUESTS)}`,
    thresholds: { min: 'min: 99', 'min with unit': 'min: 99%', 'max-decrease': 'max-decrease: 5%' },
    isRecognised: true,
  },
  'p99 latency': {
    buildQuery: (sumRate) => `histogram_quantile(0.99, ${sumRate(`${DURATION}_bucket`)} by (le))`,
    thresholds: LATENCY_THRESHOLDS,
    isRecognised: true,
  },
  'mean latency': {
    buildQuery: (sumRate) => `${sumRate(`${DURATION}_sum`)} / ${sumRate(`${DURATION}_count`)}`,
    thresholds: LATENCY_THRESHOLDS,
    isRecognised: true,
  },
  apdex: {
    buildQuery: (sumRate) =>
      `(${sumRate(`${DURATION}_bucket`, 'le="0.1"')} + ${sumRate(`${DURATION}_bucket`, 'le="0.5"')}) / 2 / ${sumRate(`${DURATION}_count`)}`,
    thresholds: { min: 'min: 0.9', 'min with unit': 'min: 90%, unit: ratio', 'max-decrease': 'max-decrease: 10%' },
  },
  gauge: {
    buildQuery: (_, selector) => `max(queue_oldest_message_seconds{${selector}})`,
    thresholds: { max: 'max: 30', 'max with unit': 'max: 30s', 'max-increase': 'max-increase: 50%' },
  },
  'total cpu': {
    buildQuery: (sumRate) => sumRate('container_cpu_usage_seconds_total'),
    thresholds: { 'max-increase': 'max-increase: 100%' },
  },
} satisfies Readonly<Record<string, Shape>>;

const POD_PATTERNS = {
  pods: '{{pods}}',
  deployment: '{{deployment}}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)',
  // Under Flagger, this pattern selects the canary.
  'only stable': 'checkout-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)',
};

const RANGES = ['{{window}}', '1m', '5m'];
const TIMINGS = ['', 'failure-limit: 2', 'failed-checks: 3', 'every: 1m, failure-limit: 1'];

interface Combination {
  readonly shape: keyof typeof SHAPES;
  readonly threshold: Threshold;
  readonly pods: keyof typeof POD_PATTERNS;
  readonly range: string;
  readonly timing: string;
}

export const buildGeneratedRow = ({ shape, threshold, pods, range, timing }: Combination): Row => {
  const { buildQuery, thresholds }: Shape = SHAPES[shape];
  const selector = `namespace="{{namespace}}", pod=~"${POD_PATTERNS[pods]}"`;
  const sumRate: SumRate = (series, matcher) =>
    `sum(rate(${series}{${selector}${matcher === undefined ? '' : `, ${matcher}`}}[${range}]))`;
  const keys = [thresholds[threshold], timing].filter(Boolean).join(', ');
  const row = {
    name: `${shape} of ${pods}${range && ` over ${range}`}, ${keys}`,
    inputs: { metrics: `- { name: ${shape}, query: '${buildQuery(sumRate, selector)}', ${keys} }` },
  };
  // No base error rate is well within twice itself, because a single error can double it.
  return shape === 'error ratio' && threshold === 'max-increase' ? { ...row, app: { errorRate: 0 } } : row;
};

const listKeys = <Key extends string>(record: Partial<Record<Key, unknown>>): Key[] => Object.keys(record) as Key[];

const listCombinations = (shape: Combination['shape']): readonly Combination[] => {
  const { thresholds, isRecognised }: Shape = SHAPES[shape];
  const combinations: Combination[] = [];
  for (const threshold of listKeys(thresholds))
    for (const pods of listKeys(POD_PATTERNS).filter((name) => isRecognised || name !== 'only stable'))
      for (const range of shape === 'gauge' ? [''] : RANGES)
        for (const timing of TIMINGS) combinations.push({ shape, threshold, pods, range, timing });
  return combinations;
};

const listPairs = (combination: Combination): readonly string[] =>
  Object.entries(combination).flatMap((first, index, choices) =>
    choices.slice(index + 1).map((second) => `${first} ${second}`),
  );

/** Takes the combination with the most uncovered pairs, until no pair is left. */
export const listGeneratedRows = (): readonly Row[] => {
  const candidates = listKeys(SHAPES)
    .flatMap(listCombinations)
    .map((combination) => ({ combination, pairs: listPairs(combination) }));
  const uncovered = new Set(candidates.flatMap(({ pairs }) => pairs));
  const countUncovered = (pairs: readonly string[]): number => pairs.filter((pair) => uncovered.has(pair)).length;
  const rows: Row[] = [];
  while (uncovered.size > 0) {
    const best = candidates.reduce((a, b) => (countUncovered(b.pairs) > countUncovered(a.pairs) ? b : a));
    for (const pair of best.pairs) uncovered.delete(pair);
    rows.push(buildGeneratedRow(best.combination));
  }
  return rows;
};
