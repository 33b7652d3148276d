// The thresholds of a metric: `min`, `max`, `max-increase`, `ceiling`, `slo`.
import { constantOf } from '../../promql/arithmetic.ts';
import { isOperator, parseQuery } from '../../promql/expression.ts';
import type { CountedSpec, MeasuredSpec } from '../../rollout/model/spec.ts';
import { parseDuration } from '../text/durations.ts';
import {
  burnRateLimit,
  ceilingOf,
  formatPercentage,
  increaseProblem,
  isRatio,
  objectiveProblem,
  parsePercentage,
  ratioProblem,
} from '../text/ratios.ts';
import { entryOf } from '../text/tree.ts';
import { listed, quote } from '../text/words.ts';
import { reportAmbiguousUnit } from './limit-units.ts';
import type { MetricFields } from './metric-fields.ts';

const EVERY_DEFAULT_MS = 10_000;
const SHORTEST_EVERY_MS = 1_000;
const LIMITS = ['min', 'max', 'max-increase'];

type Limits = Pick<MeasuredSpec, 'min' | 'max' | 'maxIncrease' | 'failureLimit' | 'failedChecks' | 'everyMs'>;

/** Limits on the number that a query gives. What is wrong is reported and has its default here. */
export const readMeasuredLimits = (fields: MetricFields): Limits => {
  const { tree, number, report } = fields;
  const [min, max] = [number('min'), number('max')];
  if (!LIMITS.some((key) => entryOf(tree, key) !== null))
    report(
      tree.place,
      `a metric with \`query\` needs a limit: at least one of ${listed(LIMITS)}${limitWithin(fields.scalar('query')?.text ?? '')}`,
    );
  reportAmbiguousUnit(fields, ['min', 'max']);
  if (min !== null && max !== null && min > max) report(tree.place, `\`min\` ${min} is above \`max\` ${max}`);
  if (entryOf(tree, 'failure-limit') !== null && entryOf(tree, 'failed-checks') !== null)
    report(
      fields.placeOf('failed-checks'),
      '`failure-limit` lets the weight go on while a measurement fails, and `failed-checks` holds it; give one of them',
    );
  return {
    min,
    max,
    maxIncrease: readIncrease(fields),
    failureLimit: number('failure-limit') ?? 0,
    failedChecks: number('failed-checks'),
    everyMs: readEvery(fields),
  };
};

/** An alert compares for what is bad, a condition for what is good: only the user knows which this is. */
const limitWithin = (query: string): string => {
  const whole = parseQuery(query) ?? undefined;
  const limit = isOperator(whole, '>', '>=', '<', '<=') ? constantOf(whole?.args[1]) : null;
  if (limit === null) return '';
  const [alert, condition] = isOperator(whole, '>', '>=') ? ['max', 'min'] : ['min', 'max'];
  return `; take the comparison out of the query, and write \`${alert}: ${limit}\` if it says what is bad, as an alert does, else \`${condition}: ${limit}\``;
};

const readEvery = ({ scalar, report }: MetricFields): number => {
  const tree = scalar('every');
  const every = tree === null ? null : parseDuration(tree.text, SHORTEST_EVERY_MS);
  if (tree !== null && every?.ok === false) report(tree.place, every.problem);
  return every?.ok === true ? every.value : EVERY_DEFAULT_MS;
};

/** `20%` is 0.2. */
const readIncrease = ({ scalar, report }: MetricFields): number | null => {
  const tree = scalar('max-increase');
  if (tree === null) return null;
  const increase = parsePercentage(tree.text.trim());
  if (increase === null) report(tree.place, increaseProblem(tree.text.trim()));
  return increase;
};

/** What burns the budget of 30 days in 50 hours: https://sre.google/workbook/alerting-on-slos/ */
const BURN_RATE_DEFAULT = 14.4;

type EvidenceLimits = Pick<CountedSpec, 'ceiling' | 'floor' | 'slo'>;

/** Limits on the failure ratio itself, beside the comparison with stable. What is wrong is reported and null here. */
export const readEvidenceLimits = (fields: MetricFields): EvidenceLimits => {
  const slo = readSlo(fields);
  const given = readRatio(fields, 'ceiling');
  const floor = readRatio(fields, 'floor');
  const isGiven = (key: string): boolean => entryOf(fields.tree, key) !== null;
  if (isGiven('slo') && isGiven('ceiling'))
    fields.report(fields.placeOf('ceiling'), '`slo` makes a ceiling of its own; give either `slo` or `ceiling`');
  if (isGiven('burn-rate') && !isGiven('slo'))
    fields.report(fields.placeOf('burn-rate'), 'there is no `slo` that `burn-rate` would multiply');
  const ceiling = slo === null ? given : ceilingOf(slo.objective, slo.burnRate);
  reportBelow(fields, ceiling, floor, slo === null ? 'ceiling' : 'slo');
  return { ceiling, floor, slo };
};

const reportBelow = (fields: MetricFields, ceiling: number | null, floor: number | null, name: string): void => {
  if (ceiling === null || floor === null || floor < ceiling) return;
  const [low, high] = [formatPercentage(floor), formatPercentage(ceiling)];
  const of = name === 'slo' ? 'the ceiling that `slo` makes' : '`ceiling`';
  fields.report(fields.placeOf('floor'), `\`floor\` ${low} is not below ${of}, ${high}`);
};

/** A number or a percentage, above 0 and below 1. */
const readRatio = ({ scalar, report }: MetricFields, key: string): number | null => {
  const tree = scalar(key);
  if (tree === null) return null;
  const text = tree.text.trim();
  const isText = typeof tree.value === 'string';
  const value = isText ? parsePercentage(text) : Number(tree.value);
  if (value !== null && isRatio(value)) return value;
  const quoted = isText && text !== '' && isRatio(Number(text));
  report(tree.place, quoted ? `expected a number, got the text ${quote(text)}; remove the quotes` : ratioProblem(text));
  return null;
};

const readSlo = ({ scalar, number, placeOf, report }: MetricFields): EvidenceLimits['slo'] => {
  const tree = scalar('slo');
  const burnRate = number('burn-rate') ?? BURN_RATE_DEFAULT;
  if (tree === null) return null;
  const objective = parsePercentage(tree.text.trim());
  if (objective === null || !isRatio(objective)) {
    report(tree.place, objectiveProblem(tree.text.trim()));
    return null;
  }
  const ceiling = ceilingOf(objective, burnRate);
  if (isRatio(ceiling)) return { objective, burnRate };
  report(
    placeOf('slo'),
    `${quote(tree.text)} with a \`burn-rate\` of ${burnRate} makes a ceiling of ${formatPercentage(ceiling)}, which no failure ratio is above; the \`burn-rate\` must be below ${burnRateLimit(objective)}`,
  );
  return null;
};
