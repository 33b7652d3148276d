// Reads a metric's thresholds: `min`, `max`, `max-increase`, `max-decrease`, `ceiling`, `floor` and `slo`.

import type { CountedSpec, MeasuredSpec } from '../../base/model/metric-spec.ts';
import { parseDurationInput } from '../text/durations.ts';
import {
  computeMaxBurnRate,
  computeSloErrorRateCeiling,
  describeInvalidMaxDecrease,
  describeInvalidMaxIncrease,
  describeInvalidRatio,
  describeInvalidSlo,
  formatPercentage,
  isRatio,
  parsePercentage,
} from '../text/ratios.ts';
import { findMapEntry } from '../text/tree.ts';
import { formatBacktickList, quoteUserValue } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';
import { reportAmbiguousUnit } from './threshold-units.ts';

const DEFAULT_EVERY_MS = 10_000;
const MIN_EVERY_MS = 1_000;
const THRESHOLD_KEYS = ['min', 'max', 'max-increase', 'max-decrease'];

type QueryThresholds = Pick<
  MeasuredSpec,
  'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'failureLimit' | 'failedChecks' | 'intervalMs'
>;

/** Reads a query's thresholds. Invalid values are reported and replaced by defaults. */
export const readQueryThresholds = (fields: MetricFields): QueryThresholds => {
  const { tree, readNumber, report } = fields;
  const [min, max] = [readNumber('min'), readNumber('max')];
  if (!THRESHOLD_KEYS.some((key) => findMapEntry(tree, key) !== null))
    report(
      tree.place,
      `A \`query\` metric needs a threshold. Set at least one of ${formatBacktickList(THRESHOLD_KEYS)}`,
    );
  reportAmbiguousUnit(fields, ['min', 'max']);
  if (min !== null && max !== null && min > max)
    report(tree.place, `\`min\` (${min}) is greater than \`max\` (${max})`);
  if (findMapEntry(tree, 'failure-limit') !== null && findMapEntry(tree, 'failed-checks') !== null)
    report(
      fields.locateKey('failed-checks'),
      '`failure-limit` and `failed-checks` cannot be combined. The first counts failed measurements in each step, and the second in the whole rollout. Remove one',
    );
  return {
    min,
    max,
    maxIncrease: readMaxIncrease(fields),
    ...readMaxDecrease(fields),
    failureLimit: readNumber('failure-limit') ?? 0,
    failedChecks: readNumber('failed-checks'),
    intervalMs: readMeasurementInterval(fields),
  };
};

const readMeasurementInterval = ({ readScalar, report }: MetricFields): number => {
  const tree = readScalar('every');
  if (tree === null) return DEFAULT_EVERY_MS;
  const every = parseDurationInput(tree.text, MIN_EVERY_MS);
  if (every.ok) return every.value;
  report(tree.place, every.problem);
  return DEFAULT_EVERY_MS;
};

/** Reads `max-increase` as a ratio, so `20%` becomes 0.2. */
const readMaxIncrease = ({ readScalar, report }: MetricFields): number | null => {
  const tree = readScalar('max-increase');
  if (tree === null) return null;
  const increase = parsePercentage(tree.text.trim());
  if (increase === null) report(tree.place, describeInvalidMaxIncrease(tree.text.trim()));
  return increase;
};

/** Reads `max-decrease` as a ratio. It must be below 100%, because a metric could never fall by more than that. */
const readMaxDecrease = ({ readScalar, report }: MetricFields): Pick<MeasuredSpec, 'maxDecrease'> => {
  const tree = readScalar('max-decrease');
  if (tree === null) return {};
  const maxDecrease = parsePercentage(tree.text.trim());
  if (maxDecrease !== null && maxDecrease < 1) return { maxDecrease };
  report(tree.place, describeInvalidMaxDecrease(tree.text.trim()));
  return {};
};

/**
 * At a burn rate of 14.4, a 30-day error budget is used up in 50 hours: https://sre.google/workbook/alerting-on-slos/
 */
const DEFAULT_BURN_RATE = 14.4;

type ErrorRateLimits = Pick<CountedSpec, 'ceiling' | 'floor' | 'slo'>;

/**
 * Reads the absolute thresholds on the error rate, which apply in addition to the comparison with stable. Invalid
 * values are reported and become null.
 */
export const readErrorRateLimits = (fields: MetricFields): ErrorRateLimits => {
  const slo = readSlo(fields);
  const explicitCeiling = readRatioField(fields, 'ceiling');
  const floor = readRatioField(fields, 'floor');
  const hasKey = (key: string): boolean => findMapEntry(fields.tree, key) !== null;
  if (hasKey('slo') && hasKey('ceiling'))
    fields.report(
      fields.locateKey('ceiling'),
      '`slo` and `ceiling` cannot be combined, because `slo` sets the ceiling. Remove one',
    );
  if (hasKey('burn-rate') && !hasKey('slo')) fields.report(fields.locateKey('burn-rate'), '`burn-rate` requires `slo`');
  const ceiling = slo === null ? explicitCeiling : computeSloErrorRateCeiling(slo.objective, slo.burnRate);
  reportFloorAboveCeiling(fields, ceiling, floor, slo === null ? 'ceiling' : 'slo');
  return { ceiling, floor, slo };
};

const reportFloorAboveCeiling = (
  fields: MetricFields,
  ceiling: number | null,
  floor: number | null,
  name: string,
): void => {
  if (ceiling === null || floor === null || floor < ceiling) return;
  const [floorText, ceilingText] = [formatPercentage(floor), formatPercentage(ceiling)];
  const ceilingLabel = name === 'slo' ? 'the ceiling derived from `slo`' : '`ceiling`';
  fields.report(fields.locateKey('floor'), `\`floor\` (${floorText}) must be below ${ceilingLabel} (${ceilingText})`);
};

/** Reads a ratio above 0 and below 1, written as a number or a percentage. */
const readRatioField = ({ readScalar, report }: MetricFields, key: string): number | null => {
  const tree = readScalar(key);
  if (tree === null) return null;
  const text = tree.text.trim();
  const isText = typeof tree.value === 'string';
  const value = isText ? parsePercentage(text) : Number(tree.value);
  if (value !== null && isRatio(value)) return value;
  const isQuotedNumber = isText && text !== '' && isRatio(Number(text));
  report(
    tree.place,
    isQuotedNumber
      ? `Expected a number, got the string ${quoteUserValue(text)}. Remove the quotes`
      : describeInvalidRatio(text),
  );
  return null;
};

const readSlo = ({ readScalar, readNumber, locateKey, report }: MetricFields): ErrorRateLimits['slo'] => {
  const tree = readScalar('slo');
  const burnRate = readNumber('burn-rate') ?? DEFAULT_BURN_RATE;
  if (tree === null) return null;
  const objective = parsePercentage(tree.text.trim());
  if (objective === null || !isRatio(objective)) {
    report(tree.place, describeInvalidSlo(tree.text.trim()));
    return null;
  }
  const ceiling = computeSloErrorRateCeiling(objective, burnRate);
  if (isRatio(ceiling)) return { objective, burnRate };
  report(
    locateKey('slo'),
    `An SLO of ${quoteUserValue(tree.text)} with a \`burn-rate\` of ${burnRate} gives a ceiling of ${formatPercentage(ceiling)}, which no error rate can exceed. Set \`burn-rate\` below ${computeMaxBurnRate(objective)}`,
  );
  return null;
};

/**
 * A latency metric needs `bound` to use `ceiling`, `floor` or `slo`, because they apply to the fraction of requests
 * that are slower than `bound`.
 */
export const reportMissingLatencyBound = ({ tree, report }: MetricFields): void => {
  if (findMapEntry(tree, 'bound') !== null) return;
  for (const key of ['ceiling', 'floor', 'slo']) {
    const entry = findMapEntry(tree, key);
    if (entry !== null)
      report(
        entry.place,
        `\`${key}\` requires \`bound\` here, because it applies to the share of requests slower than \`bound\``,
      );
  }
};
