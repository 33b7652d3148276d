// `failures` may name a metric that nobody exports, or miss a status. The 5xx responses in `requests` still show a broken canary.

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

/** The canary must return twice as many as stable: that adds next to no false positives. */
const TOLERANCE = 2;

/** Whether a metric has a threshold of its own for 5xx responses. */
const gatesOnStatus = (spec: MetricSpec): boolean => {
  if (spec.dryRun || spec.kind === 'latency') return false;
  if (spec.kind === 'counted' && spec.signals !== undefined) return true;
  const selectors = selectorsOf(parseQuery(spec.kind === 'counted' ? spec.failures : spec.query));
  return selectors.some(({ matchers }) =>
    matchers.some((one) => outcomeOf(one) === 'failures' || (spec.kind === 'measured' && outcomeOf(one) !== null)),
  );
};

const selectorOf = (text: string): Selector | undefined => selectorsOf(parseQuery(text))[0];

/** Adds the 5xx responses that this poll brought and `failures` did not count. */
export const withUncounted = (rollout: Rollout, metric: MetricState, spec: MetricSpec, of: Answers): MetricState => {
  const { firstAt } = rollout.traffic;
  if (spec.kind !== 'counted' || spec.signals !== undefined || spec.store !== undefined) return metric;
  if (firstAt === null || subjectOf(rollout) !== 'canary') return metric;
  const since = firstAt + rollout.plan.judgement.ignoreFirstMs;
  const isExcluded = exclusionsOf(spec, of);
  const fold = (arm: Arm): UncountedErrors =>
    foldArm(metric.uncounted?.[arm] ?? { errors: 0, counted: 0, until: since }, of(arm), isExcluded);
  const uncounted = { canary: fold('canary'), stable: fold('stable') };
  const isNone = uncounted.canary.errors + uncounted.stable.errors === 0;
  return isNone || rollout.plan.metrics.some((one) => one.name !== spec.name && gatesOnStatus(one))
    ? metric
    : { ...metric, uncounted };
};

const hasServerError = ({ id }: Series): boolean => [...labelsOf(id)].some((label) => isServerError(...label));

/** `isExcluded`: null where `failures` is another metric than `requests`, so that only their sums can be compared. */
const foldArm = (
  before: UncountedErrors,
  sample: Sample | undefined,
  isExcluded: ((series: Series) => boolean) | null,
): UncountedErrors => {
  if (sample?.kind !== 'counters') return before;
  const counted = new Set(sample.failures.map(({ id }) => id));
  const errors = sample.requests.filter(hasServerError);
  const missed = isExcluded === null ? errors : errors.filter((one) => !counted.has(one.id) && !isExcluded(one));
  const starts = startsOf(sample.requests);
  const rise = (all: readonly Series[]): number => all.reduce((sum, one) => sum + riseOf(one, before.until, starts), 0);
  return {
    errors: before.errors + rise(missed),
    counted: before.counted + (isExcluded === null ? rise(sample.failures) : 0),
    until: sample.requests.reduce((newest, { points }) => Math.max(newest, points.at(-1)?.[0] ?? 0), before.until),
  };
};

/**
 * The series that `failures` leaves out on purpose: by `code!="503"`, or by `route="/pay"` where that route has requests. A
 * matcher that no series satisfies may be a typo.
 */
const exclusionsOf = (spec: CountedSpec, of: Answers): ((series: Series) => boolean) | null => {
  const [requests, failures] = [selectorOf(spec.requests), selectorOf(spec.failures)];
  if (failures === undefined || failures.metric !== requests?.metric) return null;
  const all = [of('canary'), of('stable')].flatMap((sample) => (sample?.kind === 'counters' ? sample.requests : []));
  const isAboutStatus = failures.matchers.some((matcher) => outcomeOf(matcher) === 'failures');
  const deliberate = failures.matchers.filter((matcher) => {
    const { label, operator, value, matches } = matcher;
    if (placeholdersIn(value).length > 0) return false;
    if (operator.startsWith('!')) return true;
    return isAboutStatus && outcomeOf(matcher) === null && all.some(({ id }) => matches(labelsOf(id).get(label) ?? ''));
  });
  return ({ id }) => deliberate.some(({ label, matches }) => !matches(labelsOf(id).get(label) ?? ''));
};

/** The first point of each pod. */
const startsOf = (all: readonly Series[]): ReadonlyMap<string | null, Ms> => {
  const starts = new Map<string | null, Ms>();
  for (const { pod, points } of all) starts.set(pod, Math.min(starts.get(pod) ?? Infinity, points[0]?.[0] ?? Infinity));
  return starts;
};

/** A series that appears after its pod's first scrape began at 0. Only what rises above the highest count is added. */
const riseOf = ({ pod, points }: Series, since: Ms, starts: ReadonlyMap<string | null, Ms>): number => {
  const [firstAt = 0, first = 0] = points[0] ?? [];
  const isNew = firstAt > since && firstAt > (starts.get(pod) ?? firstAt);
  const base = isNew ? 0 : (points.findLast(([at]) => at <= since)?.[1] ?? first);
  return points.reduce((most, [at, value]) => (at > since ? Math.max(most, value) : most), base) - base;
};

/** `verdict`: of the metric as it was written. Uncounted errors can only make it worse. */
export const withUncountedVerdict = (
  { plan, suspectedMs }: Rollout,
  spec: MetricSpec,
  { uncounted, total, subject }: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  if (spec.kind !== 'counted' || uncounted === undefined || subject !== 'canary' || verdict.kind === 'failed')
    return verdict;
  const tallyOf = (arm: Arm): Tally => {
    const { requests } = total[arm];
    return { requests, failures: Math.min(requests, Math.max(0, uncounted[arm].errors - uncounted[arm].counted)) };
  };
  const [canary, stable] = [tallyOf('canary'), tallyOf('stable')];
  const { rollbackOdds, holdOdds, minFailures } = plan.judgement;
  if (canary.failures < minFailures || canary.failures <= (spec.floor ?? 0) * canary.requests) return verdict;
  const { phi } = calibrationOf(plan.judgement, spec.name);
  const settings: EvidenceSettings = { steps: 1, tolerance: TOLERANCE, phi, ceiling: null, floor: null };
  const tick = { step: 0, subject: canary, reference: stable, frozen: null };
  const odds = oddsOf(addTick(NO_EVIDENCE, tick, settings), settings);
  const threshold = STRICTER * rollbackOdds;
  const explanation = `5xx responses that \`failures\` does not count: ${rates({ canary, stable })}. Evidence score ${formatOdds(odds)}; rollback threshold ${threshold}. Check the \`failures\` selector`;
  if (odds >= threshold) return { kind: 'failed', odds, explanation };
  return odds >= holdOdds && suspectedMs < plan.timings.noDataMs ? { kind: 'held', odds, explanation } : verdict;
};
