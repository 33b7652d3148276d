import { computeSampleMedian } from '../../e2e/harness/statistics.ts';
import { formatAlignedTable } from '../../e2e/harness/table.ts';
import type { Contender, ContenderOutcome } from './contender.ts';
import type { VersionResponseStats } from './users.ts';

/** A kind of version that the benchmark releases: a bad version, or a good one. */
export interface BenchReleaseKind {
  readonly key: 'fifty' | 'five' | 'notfound' | 'hang' | 'good';
  readonly description: string;
  /** The suffix of the image tag that makes the version fail. */
  readonly tag: string;
}

export const BENCH_RELEASE_KINDS: readonly BenchReleaseKind[] = [
  { key: 'fifty', description: '50% more errors', tag: '-bad50' },
  { key: 'five', description: '5% more errors', tag: '-bad5' },
  { key: 'notfound', description: '404 for every request', tag: '-notfound' },
  { key: 'hang', description: 'every request hangs', tag: '-hang' },
  { key: 'good', description: 'as good as stable', tag: '' },
];

/** The result of one release by one contender. */
export interface ContenderResult extends ContenderOutcome, VersionResponseStats {
  readonly contender: Contender;
  readonly kind: BenchReleaseKind;
  /** The number of requests that no pod answered during the release. */
  readonly lost: number;
}

/**
 * Counts the canary's failed requests plus all unanswered requests, whatever their cause. Stable's own failures are not
 * counted.
 */
export const countHarmedRequests = ({ failed, lost }: ContenderResult): number => failed + lost;

const computeMean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

const formatMeanAndRange = (values: readonly number[], unit: string, digits: number): string =>
  values.length === 0
    ? ''
    : `${computeMean(values).toFixed(digits)}${unit} (median ${computeSampleMedian(values).toFixed(digits)}, ` +
      `${Math.min(...values).toFixed(digits)} to ${Math.max(...values).toFixed(digits)})`;

const VERDICTS = ['rolled-back', 'promoted', 'no verdict'] as const;

const formatVerdictCounts = (results: readonly ContenderResult[]): string =>
  VERDICTS.map((verdict) => ({ verdict, count: results.filter((result) => result.verdict === verdict).length }))
    .filter(({ count }) => count > 0)
    .map(({ verdict, count }) => `${count} ${verdict}`)
    .join(', ');

export const formatContenderResult = (result: ContenderResult): string =>
  [
    `${result.contender.name}: ${result.verdict}`,
    `${result.failed} of ${result.answers} canary requests failed`,
    `${result.lost} lost`,
    `${(result.exposedMs / 1000).toFixed(1)} s`,
    result.reason,
  ].join(' | ');

const TABLE_HEADER = [
  'new version',
  'tool',
  'verdicts',
  'failed user requests, mean',
  'first to last canary response, mean',
  'requests that reached no pod, all runs',
];

const buildResultRow = (kind: BenchReleaseKind, contenderResults: readonly ContenderResult[]): readonly string[] => {
  const rolledBack = contenderResults.filter(({ verdict }) => verdict === 'rolled-back');
  const seconds = rolledBack.map(({ exposedMs }) => exposedMs / 1000);
  const harm = kind.key === 'good' ? [] : contenderResults.map(countHarmedRequests);
  const lost = contenderResults.reduce((sum, result) => sum + result.lost, 0);
  const name = contenderResults[0]?.contender.name ?? '';
  return [
    kind.description,
    name,
    formatVerdictCounts(contenderResults),
    formatMeanAndRange(harm, '', 1),
    formatMeanAndRange(seconds, ' s', 1),
    `${lost}`,
  ];
};

/** Formats a table with one row for each kind of release and contender that has a result. */
export const formatContenderTable = (results: readonly ContenderResult[]): string => {
  const contenders = [...new Set(results.map(({ contender }) => contender))];
  const rows = BENCH_RELEASE_KINDS.flatMap((kind) =>
    contenders
      .map((contender) => results.filter((result) => result.kind === kind && result.contender === contender))
      .filter((contenderResults) => contenderResults.length > 0)
      .map((contenderResults) => buildResultRow(kind, contenderResults)),
  );
  return formatAlignedTable([TABLE_HEADER, ...rows]);
};

const selectResults = (
  results: readonly ContenderResult[],
  kind: BenchReleaseKind['key'],
  contender: string,
): readonly ContenderResult[] =>
  results.filter((result) => result.kind.key === kind && result.contender.key === contender);

/**
 * Averages the harm only over rolled-back releases, because a release that never started causes none. Returns NaN if no
 * release was rolled back.
 */
const computeMeanHarmOfRollbacks = (results: readonly ContenderResult[]): number =>
  computeMean(results.filter(({ verdict }) => verdict === 'rolled-back').map(countHarmedRequests));

const formatGoalLine = (description: string, measured: number, limit: number): string => {
  if (Number.isNaN(measured) || Number.isNaN(limit)) return `not measured  ${description}`;
  return `${measured <= limit ? 'met   ' : 'MISSED'}  ${description}: ${measured.toFixed(1)}, at most ${limit.toFixed(1)}`;
};

const ACTION_CONTENDER_KEYS = ['ours', 'ours-store', 'ours-scrape', 'ours-preset'] as const;

/** Formats one line per goal, with its measured value and its limit. */
export const formatContenderGoals = (results: readonly ContenderResult[]): readonly string[] => {
  const flaggerLimit = computeMeanHarmOfRollbacks(selectResults(results, 'fifty', 'flagger')) / 10;
  const argoLimit = computeMeanHarmOfRollbacks(selectResults(results, 'fifty', 'argo-2')) / 2;
  return ACTION_CONTENDER_KEYS.flatMap((key) => {
    // Only a preset looks for 404s and hangs.
    const faults =
      key === 'ours-preset' ? (['fifty', 'five', 'notfound', 'hang'] as const) : (['fifty', 'five'] as const);
    const bad = faults.flatMap((fault) => selectResults(results, fault, key));
    const good = selectResults(results, 'good', key);
    const name = [...bad, ...good][0]?.contender.name ?? key;
    const harm = computeMeanHarmOfRollbacks(selectResults(results, 'fifty', key));
    const missedCount = bad.filter(({ verdict }) => verdict !== 'rolled-back').length;
    const notPromotedCount = good.filter(({ verdict }) => verdict !== 'promoted').length;
    return [
      formatGoalLine(`${name}: failed requests at 50 %, 1/10 of Flagger's`, harm, flaggerLimit),
      formatGoalLine(`${name}: failed requests at 50 %, 1/2 of Argo's at 2 s`, harm, argoLimit),
      formatGoalLine(
        `${name}: bad releases that were not rolled back, of ${bad.length}`,
        bad.length ? missedCount : Number.NaN,
        0,
      ),
      formatGoalLine(
        `${name}: good releases that were not promoted, of ${good.length}`,
        good.length ? notPromotedCount : Number.NaN,
        0,
      ),
    ];
  });
};
