import { parseQuery, selectorsOf } from '../promql/expression.ts';
import { reachOf } from '../promql/ranges.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { MetricVerdict, Rollout } from '../rollout/model/rollout.ts';
import type { MeasuredSpec } from '../rollout/model/spec.ts';
import { formatNumber } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { shortestWindow } from './query-windows.ts';

/** One measurement against the limits: why it failed in words, null when it is fine, or that stable is needed to tell. */
export type Measured =
  | { readonly kind: 'fine' }
  | { readonly kind: 'failed'; readonly why: string }
  | { readonly kind: 'unknown' };

/** Thresholds are inclusive. `max-increase` and `max-decrease` need stable above zero. */
export const measure = (
  spec: MeasuredSpec,
  canary: number,
  stable: number | null,
  subject: Arm = 'canary',
): Measured => {
  const unit = spec.unit ?? '';
  if (spec.max !== null && canary > spec.max) {
    return {
      kind: 'failed',
      why: `${formatNumber(canary, unit)} exceeds the threshold of ${formatNumber(spec.max, unit)}`,
    };
  }
  if (spec.min !== null && canary < spec.min) {
    return {
      kind: 'failed',
      why: `${formatNumber(canary, unit)} is below the minimum of ${formatNumber(spec.min, unit)}`,
    };
  }
  const reference = subject === 'canary' ? 'stable' : 'the canary';
  const relative = [increase(spec, canary, stable, reference), decrease(spec, canary, stable, reference)];
  return relative.find(({ kind }) => kind === 'failed') ?? relative.find(({ kind }) => kind === 'unknown') ?? FINE;
};

const FINE: Measured = { kind: 'fine' };

type Relative = (spec: MeasuredSpec, value: number, baseline: number | null, reference: string) => Measured;

const increase: Relative = ({ maxIncrease, unit }, value, baseline, reference) => {
  if (maxIncrease === null) return FINE;
  // Not above stable is no increase, also where neither has any.
  if (baseline !== null && baseline >= 0 && value <= baseline) return FINE;
  if (baseline === null || baseline <= 0) return { kind: 'unknown' };
  const limit = baseline * (1 + maxIncrease);
  if (value <= limit) return FINE;
  const text = (number: number): string => formatNumber(number, unit ?? '');
  const allowed = `${reference}'s ${text(baseline)} plus ${formatNumber(maxIncrease * 100, '%')}`;
  return { kind: 'failed', why: `${text(value)} exceeds ${text(limit)} (${allowed})` };
};

/** Zero in both versions is no data: nothing was sold, so nothing shows that the canary can sell. */
const decrease: Relative = ({ maxDecrease, unit }, value, baseline, reference) => {
  if (maxDecrease === undefined) return FINE;
  if (baseline !== null && value > 0 && value >= baseline) return FINE;
  if (baseline === null || baseline <= 0) return { kind: 'unknown' };
  const limit = baseline * (1 - maxDecrease);
  if (value >= limit) return FINE;
  const text = (number: number): string => formatNumber(number, unit ?? '');
  const allowed = `${reference}'s ${text(baseline)} minus ${formatNumber(maxDecrease * 100, '%')}`;
  return { kind: 'failed', why: `${text(value)} is below ${text(limit)} (${allowed})` };
};

export interface Measurements {
  /** Of this step. */
  readonly measurements: number;
  readonly failed: number;
  /** Failed ones of the whole rollout. */
  readonly failedInAll: number;
  /** Of the last measurement; null: it was fine. */
  readonly why: string | null;
  readonly subject: Arm;
}

const whose = (subject: Arm): string => `${subject} value`;

/**
 * Flagger's rule: failed checks are counted over the whole rollout, and the weight is held while one fails. Unlike there,
 * the last one rolls back at once and not an interval later, and missing data is no failed check.
 */
const checked = (limit: number, { measurements, failedInAll, why, subject }: Measurements): MetricVerdict => {
  const count = `failed check ${failedInAll} of ${limit}`;
  if (why !== null)
    return {
      kind: failedInAll >= limit ? 'failed' : 'held',
      odds: null,
      explanation: `${whose(subject)} ${why} (${count})`,
    };
  if (measurements === 0) return { kind: 'pending', odds: null, explanation: 'not measured yet' };
  const note =
    failedInAll === 0
      ? 'within its thresholds'
      : `within its thresholds again (${failedInAll} of ${limit} failed checks)`;
  return { kind: 'pass', odds: null, explanation: note };
};

/** Verdict of a step from its measurements so far. */
export const analyseMeasured = (spec: MeasuredSpec, seen: Measurements): MetricVerdict => {
  if (spec.failedChecks !== null) return checked(spec.failedChecks, seen);
  if (seen.failed > spec.failureLimit) {
    const tolerated =
      spec.failureLimit === 0 ? '' : ` (${seen.failed} failed measurements, ${spec.failureLimit} tolerated)`;
    const why = seen.why ?? 'was outside its thresholds earlier';
    return { kind: 'failed', odds: null, explanation: `${whose(seen.subject)} ${why}${tolerated}` };
  }
  if (seen.measurements === 0) return { kind: 'pending', odds: null, explanation: 'not measured yet' };
  const note =
    seen.failed === 0 ? 'within its thresholds' : `${seen.failed} of ${spec.failureLimit} tolerated failures`;
  return { kind: 'pass', odds: null, explanation: note };
};

/** `level:metric:rate5m`, https://prometheus.io/docs/practices/rules/#naming */
const RECORDED_RANGE = /\w:\w*\d[smhd]\b/;

/** The default of `terminationGracePeriodSeconds`: so long a pod that ends may still be scraped. */
const ENDING_MS: Ms = 30_000;

/** By its name stable is the same before and after its update. Where the query has the old version then, in words. */
const holdsOldVersion = (
  { plan, stage }: Rollout,
  { query, store, endpoint }: MeasuredSpec,
  now: Ms,
): string | null => {
  if (store !== undefined || endpoint !== undefined || placeholdersIn(query).some(({ name }) => name === 'pods'))
    return null;
  const reach = reachOf(query);
  const isRecorded = selectorsOf(parseQuery(query)).some(({ metric }) => RECORDED_RANGE.test(metric ?? ''));
  if (reach === 'range' || isRecorded)
    return 'the query range still includes the old version, which was outside the thresholds. Use `[{{window}}]` as the range to avoid this wait';
  const areEnding = stage.name === 'return-some' && now - stage.since < ENDING_MS + shortestWindow(plan);
  return reach === 'nothing' && areEnding
    ? 'the metrics provider may still report pods of the old version, which was outside the thresholds'
    : null;
};

/**
 * Why a number of the updated stable that is beyond its limits does not speak against it; null: it does. The old version was
 * beyond them too, as where the release is the fix, and the query still counts it.
 */
export const inherited = (rollout: Rollout, spec: MeasuredSpec, now: Ms): string | null => {
  const last = rollout.steps
    .flatMap(({ metrics }) => metrics)
    .findLast(({ name, stable }) => name === spec.name && stable !== null);
  const wasBeyond = last?.stable != null && measure(spec, last.stable, last.canary).kind === 'failed';
  return wasBeyond ? holdsOldVersion(rollout, spec, now) : null;
};
