// The `failures` selector may name a metric that is not exported, or miss a status. The 5xx responses in `requests`
// then still reveal a broken canary.

import { parseQuery, type Selector, selectorsOf } from '../promql/expression.ts';
import { isServerError, outcomeOf } from '../promql/statuses.ts';
import type { UncountedErrors } from '../rollout/model/metric.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { MetricState, MetricVerdict, Rollout, Tally } from '../rollout/model/rollout.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import type { CountedSpec, MetricSpec } from '../rollout/model/spec.ts';
import type { Arm, Ms } from '../util/units.ts';
import { addTick, type EvidenceSettings, NO_EVIDENCE, oddsOf } from './evidence.ts';
import { type Answers, subjectOf } from './metric-state.ts';
import { STRICTER } from './preset-verdicts.ts';
import { calibrationOf } from './verdict.ts';
import { formatOdds, rates } from './verdict-text.ts';

/**
 * The canary must have twice stable's rate of uncounted 5xx responses, so that this test adds almost no false
 * positives.
 */
const UNCOUNTED_ERROR_TOLERANCE = 2;

/** True if a metric already checks 5xx responses itself. */
const checksServerErrorStatuses = (spec: MetricSpec): boolean => {
  if (spec.dryRun || spec.kind === 'latency') return false;
  if (spec.kind === 'counted' && spec.signals !== undefined) return true;
  const selectors = selectorsOf(parseQuery(spec.kind === 'counted' ? spec.failures : spec.query));
  return selectors.some(({ matchers }) =>
    matchers.some(
      (matcher) => outcomeOf(matcher) === 'failures' || (spec.kind === 'measured' && outcomeOf(matcher) !== null),
    ),
  );
};

const parseFirstSelector = (text: string): Selector | undefined => selectorsOf(parseQuery(text))[0];

/** Adds the 5xx responses of this poll that `failures` did not count. */
export const withUncounted = (
  rollout: Rollout,
  metric: MetricState,
  spec: MetricSpec,
  getSample: Answers,
): MetricState => {
  const { firstAt } = rollout.traffic;
  if (spec.kind !== 'counted' || spec.signals !== undefined || spec.store !== undefined) return metric;
  if (firstAt === null || subjectOf(rollout) !== 'canary') return metric;
  const since = firstAt + rollout.plan.judgement.ignoreFirstMs;
  const isExcluded = buildDeliberateExclusionFilter(spec, getSample);
  const updateVersion = (version: Arm): UncountedErrors =>
    addUncountedErrors(
      metric.uncounted?.[version] ?? { errors: 0, counted: 0, until: since },
      getSample(version),
      isExcluded,
    );
  const uncounted = { canary: updateVersion('canary'), stable: updateVersion('stable') };
  const hasNoErrors = uncounted.canary.errors + uncounted.stable.errors === 0;
  return hasNoErrors ||
    rollout.plan.metrics.some((otherMetric) => otherMetric.name !== spec.name && checksServerErrorStatuses(otherMetric))
    ? metric
    : { ...metric, uncounted };
};

const isServerErrorSeries = ({ id }: Series): boolean => [...labelsOf(id)].some((label) => isServerError(...label));

/**
 * Adds one version's uncounted errors. `isExcluded` is null if `failures` uses a different metric than `requests`,
 * because then only their sums can be compared.
 */
const addUncountedErrors = (
  before: UncountedErrors,
  sample: Sample | undefined,
  isExcluded: ((series: Series) => boolean) | null,
): UncountedErrors => {
  if (sample?.kind !== 'counters') return before;
  const countedIds = new Set(sample.failures.map(({ id }) => id));
  const errors = sample.requests.filter(isServerErrorSeries);
  const uncountedSeries =
    isExcluded === null ? errors : errors.filter((series) => !countedIds.has(series.id) && !isExcluded(series));
  const podStarts = findFirstScrapeByPod(sample.requests);
  const sumIncreases = (seriesList: readonly Series[]): number =>
    seriesList.reduce((sum, series) => sum + computeIncreaseSince(series, before.until, podStarts), 0);
  return {
    errors: before.errors + sumIncreases(uncountedSeries),
    counted: before.counted + (isExcluded === null ? sumIncreases(sample.failures) : 0),
    until: sample.requests.reduce((newest, { points }) => Math.max(newest, points.at(-1)?.[0] ?? 0), before.until),
  };
};

/**
 * Returns a test for the series that `failures` excludes on purpose, such as by `code!="503"`, or by `route="/pay"` if
 * that route has requests. A matcher that no series satisfies may be a typo, and excludes nothing.
 */
const buildDeliberateExclusionFilter = (
  spec: CountedSpec,
  getSample: Answers,
): ((series: Series) => boolean) | null => {
  const [requests, failures] = [parseFirstSelector(spec.requests), parseFirstSelector(spec.failures)];
  if (failures === undefined || failures.metric !== requests?.metric) return null;
  const requestSeries = [getSample('canary'), getSample('stable')].flatMap((sample) =>
    sample?.kind === 'counters' ? sample.requests : [],
  );
  const isAboutStatus = failures.matchers.some((matcher) => outcomeOf(matcher) === 'failures');
  const deliberateMatchers = failures.matchers.filter((matcher) => {
    const { label, operator, value, matches } = matcher;
    if (placeholdersIn(value).length > 0) return false;
    if (operator.startsWith('!')) return true;
    return (
      isAboutStatus &&
      outcomeOf(matcher) === null &&
      requestSeries.some(({ id }) => matches(labelsOf(id).get(label) ?? ''))
    );
  });
  return ({ id }) => deliberateMatchers.some(({ label, matches }) => !matches(labelsOf(id).get(label) ?? ''));
};

/** Returns the time of each pod's first point. */
const findFirstScrapeByPod = (seriesList: readonly Series[]): ReadonlyMap<string | null, Ms> => {
  const podStarts = new Map<string | null, Ms>();
  for (const { pod, points } of seriesList)
    podStarts.set(pod, Math.min(podStarts.get(pod) ?? Infinity, points[0]?.[0] ?? Infinity));
  return podStarts;
};

/**
 * A series that appears after its pod's first scrape started at 0. The increase is measured up to the series' highest
 * value, so a drop is never counted twice.
 */
const computeIncreaseSince = (
  { pod, points }: Series,
  since: Ms,
  podStarts: ReadonlyMap<string | null, Ms>,
): number => {
  const [firstAt = 0, first = 0] = points[0] ?? [];
  const isNew = firstAt > since && firstAt > (podStarts.get(pod) ?? firstAt);
  const base = isNew ? 0 : (points.findLast(([at]) => at <= since)?.[1] ?? first);
  return points.reduce((highest, [at, value]) => (at > since ? Math.max(highest, value) : highest), base) - base;
};

/** Combines the metric's own verdict with the uncounted 5xx responses, which can only make it worse. */
export const withUncountedVerdict = (
  { plan, suspectedMs }: Rollout,
  spec: MetricSpec,
  { uncounted, total, subject }: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  if (spec.kind !== 'counted' || uncounted === undefined || subject !== 'canary' || verdict.kind === 'failed')
    return verdict;
  const getUncountedErrors = (version: Arm): Tally => {
    const { requests } = total[version];
    return {
      requests,
      failures: Math.min(requests, Math.max(0, uncounted[version].errors - uncounted[version].counted)),
    };
  };
  const [canary, stable] = [getUncountedErrors('canary'), getUncountedErrors('stable')];
  const { rollbackOdds, holdOdds, minFailures } = plan.judgement;
  if (canary.failures < minFailures || canary.failures <= (spec.floor ?? 0) * canary.requests) return verdict;
  const { phi } = calibrationOf(plan.judgement, spec.name);
  const settings: EvidenceSettings = {
    steps: 1,
    tolerance: UNCOUNTED_ERROR_TOLERANCE,
    phi,
    ceiling: null,
    floor: null,
  };
  const observation = { step: 0, subject: canary, reference: stable, frozen: null };
  const odds = oddsOf(addTick(NO_EVIDENCE, observation, settings), settings);
  const threshold = STRICTER * rollbackOdds;
  const explanation = `5xx responses that \`failures\` does not count: ${rates({ canary, stable })}. Evidence score ${formatOdds(odds)}; rollback threshold ${threshold}. Check the \`failures\` selector`;
  if (odds >= threshold) return { kind: 'failed', odds, explanation };
  return odds >= holdOdds && suspectedMs < plan.timings.noDataMs ? { kind: 'held', odds, explanation } : verdict;
};
