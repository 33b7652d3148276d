import { constantOf, rounded } from '../../promql/arithmetic.ts';
import { type Expression, isCall, isOperator, parseQuery } from '../../promql/expression.ts';
import type { MeasuredSpec, StableCheck } from '../../rollout/model/spec.ts';
import { unitNamed } from '../hints/numbers.ts';
import { quote } from '../text/words.ts';
import { scaleOf } from './query-scale.ts';
import { risesWith, type Share, shareOf, wholeOf } from './shares.ts';

type Limited = Pick<MeasuredSpec, 'query' | 'min' | 'max' | 'maxIncrease' | 'unit' | 'onNoData' | 'written'>;

export interface UnreachableThreshold {
  readonly key: 'min' | 'max';
  readonly message: string;
  /** The expression alone proves it. Otherwise it rests on names or status codes, and is only a warning. */
  readonly isSure: boolean;
  /** The values of stable that confirm it. */
  readonly confirmedBy?: StableCheck['when'];
}

/** Limits that say nothing about the number that the query gives: no version could pass them, or none could fail. */
export const unreachableThresholds = (metric: Limited): readonly UnreachableThreshold[] => {
  const whole = parseQuery(metric.query);
  if (whole === null) return [];
  const share = shareOf(whole);
  const found = (share && ofShare(metric, share)) ?? ofFilter(metric, valuesOf(whole)) ?? ofSeconds(metric, whole);
  return found === null ? [] : [found];
};

const ofShare = (metric: Limited, share: Share): UnreachableThreshold | null => {
  const whole = wholeOf(share);
  if (whole === null) return ofItself(metric, share) ?? ofEnds(metric, share);
  return (
    ofItself(metric, share) ??
    (whole === 1 ? inPercent(metric) : ofEnds(metric, share)) ??
    onWrongSide(metric, share, whole) ??
    (whole === 1 ? null : notInPercent(metric, share))
  );
};

const ofItself = ({ min }: Limited, { isConstant, keptLabel }: Share): UnreachableThreshold | null => {
  if (!isConstant && keptLabel === null) return null;
  const instead =
    keptLabel === null
      ? 'select the successes or the failures before the `/` alone, such as `code!~"5.."`'
      : `take ${quote(keptLabel)} out of both \`by (…)\`${keptLabel === 'le' ? ', and divide by the `_count` of the histogram' : ''}`;
  const message = `the query divides a number by itself, and always gives the same; ${instead}`;
  return { key: min === null ? 'max' : 'min', message, isSure: true };
};

const onWrongSide = ({ min, max }: Limited, share: Share, whole: number): UnreachableThreshold | null => {
  const of = risesWith(share);
  if (of === 'successes' && min === null && max !== null && max < whole) {
    const message = `the query appears to return the success rate: with \`max: ${max}\` a good version fails; write \`min: ${max}\``;
    return { key: 'max', message, isSure: false, confirmedBy: { above: Math.max(max, whole / 2), upTo: null } };
  }
  if (of !== 'failures' || max !== null || min === null || min <= 0 || min > whole) return null;
  const message = `the query appears to return the error rate: with \`min: ${min}\` a good version fails; write \`max: ${rounded(Math.min(min, whole - min))}\``;
  return { key: 'min', message, isSure: false, confirmedBy: { above: -1, upTo: Math.min(min, whole) / 2 } };
};

const notInPercent = ({ min, unit, written }: Limited, share: Share): UnreachableThreshold | null => {
  const isExplicit = written?.min !== undefined || unitNamed(unit)?.name === 'percent';
  if (risesWith(share) !== 'successes' || min === null || min <= 0 || min >= 1 || isExplicit) return null;
  const message = `the query gives a percentage: with \`min: ${min}\` a version passes that fails 99 % of its requests; write \`min: ${rounded(min * 100)}\`, or set \`unit: percent\` to keep the limit`;
  return { key: 'min', message, isSure: false, confirmedBy: { above: min * 100, upTo: null } };
};

/** `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))` is never above 1; Flagger's own queries give percentages. */
const inPercent = ({ min, max, maxIncrease }: Limited): UnreachableThreshold | null => {
  const isAlone = min === null && maxIncrease === null;
  const limit = min !== null && min > 1 ? min : isAlone && max !== null && max >= 1 ? max : null;
  if (limit === null) return null;
  const key = limit === min ? 'min' : 'max';
  const effect = key === 'min' ? 'no version can pass' : 'no version can fail';
  const intended = limit < 100 ? `write \`${key}: ${rounded(limit / 100)}\`, or ` : '';
  const message = `the query gives a share, between 0 and 1: with \`${key}: ${limit}\` ${effect}; ${intended}multiply the query by 100`;
  return { key, message, isSure: true };
};

/** `1 - successes / all * 100` is between -99 and 1. */
const ofEnds = ({ min, max, maxIncrease }: Limited, share: Share): UnreachableThreshold | null => {
  const { ends } = share;
  if (!ends.every(Number.isFinite) || (min ?? max) === null) return null;
  const [least, most] = [Math.min(...ends), Math.max(...ends)];
  const [lower, upper] = [min ?? Number.NEGATIVE_INFINITY, max ?? Number.POSITIVE_INFINITY];
  const passesAlways = maxIncrease === null && lower <= least && most <= upper;
  if (!passesAlways && most >= lower && least <= upper) return null;
  const key = max === null || most < lower ? 'min' : 'max';
  const message = `the query gives between ${least} and ${most}: with \`${key}: ${key === 'min' ? min : max}\` no version can ${passesAlways ? 'fail' : 'pass'}; see to the limit and the parentheses: the percentage that fails is \`(1 - successes / all) * 100\``;
  // `max: 100` on a percentage is a way to report a value without gating on it.
  return { key, message, isSure: wholeOf(share) === null };
};

/** `A and B` has values of `A` alone. */
const valuesOf = (expression: Expression): Expression => {
  const [left] = expression.args;
  return left !== undefined && isOperator(expression, 'and', 'unless') ? valuesOf(left) : expression;
};

const MIRRORED: Readonly<Record<string, string>> = { '>': '<', '>=': '<=', '<': '>', '<=': '>=' };

/** The expression of an alert: a comparison lets only values through that are bad, and a good version has none. */
const ofFilter = ({ min, max, onNoData }: Limited, whole: Expression): UnreachableThreshold | null => {
  if (onNoData === 'ignore' || whole.kind !== 'binary' || whole.isBool) return null;
  const [before = null, after = null] = whole.args.map(constantOf);
  const [operator, than] = after === null ? [MIRRORED[whole.operator], before] : [whole.operator, after];
  if (than === null) return null;
  const isAbove = (operator === '>' || operator === '>=') && max !== null && than >= max;
  const isBelow = (operator === '<' || operator === '<=') && min !== null && than <= min;
  if (!isAbove && !isBelow) return null;
  const [key, limit] = isAbove ? (['max', max] as const) : (['min', min] as const);
  const letsLimitThrough = than === limit && operator?.endsWith('=') === true;
  // `errors >= 0` with `max: 0` lets the good value through.
  if (letsLimitThrough && than === 0) return null;
  const message = `the comparison with ${than} lets only bad values through, so a good version has no data; leave it out of the query: \`${key}\` says it`;
  return { key, message, isSure: !letsLimitThrough };
};

/** Hardly any histogram of requests has a bucket for so many seconds, and Flagger's limits are in milliseconds. */
const FAR_TOO_SLOW = 100;

const ofSeconds = ({ query, min, max, unit, written }: Limited, whole: Expression): UnreachableThreshold | null => {
  const [key, limit] = max === null ? (['min', min] as const) : (['max', max] as const);
  if (limit === null || limit < 1 || scaleOf(query, 'time')?.factor !== 1) return null;
  const seconds = rounded(limit / 1000);
  if (unitNamed(unit)?.name === 'milliseconds' && (written?.[key] === undefined || unit === 'milliseconds')) {
    const message = `the query appears to return seconds, and \`unit\` is ${quote(unit ?? '')}; write \`${key}: ${seconds}\` and \`unit: s\`, or multiply the query by 1000`;
    return { key, message, isSure: false, confirmedBy: { above: 0, upTo: seconds } };
  }
  const isBare = unit === null && written === undefined && key === 'max';
  if (!isBare || !isCall(whole, 'histogram_quantile') || limit < FAR_TOO_SLOW) return null;
  const message = `the query gives seconds; if ${limit} ms are meant, write \`max: ${seconds}\`, else \`unit: s\``;
  return { key, message, isSure: false };
};
