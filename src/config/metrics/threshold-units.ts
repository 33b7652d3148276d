import type { MeasuredSpec, StableCheck } from '../../base/model/metric-spec.ts';
import { recogniseQuery } from '../../base/promql/recognise.ts';
import { roundOffFloatError } from '../../base/util/sums.ts';
import {
  findUnitByName,
  getScalarText,
  inferQueryUnit,
  METRIC_UNITS,
  type MetricUnit,
  parseThresholdQuantity,
  type QueryUnit,
  type ThresholdQuantity,
} from '../hints/numbers.ts';
import type { ReportWarning } from '../text/reporter.ts';
import { appendKeyPath, quoteUserValue } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';

interface ThresholdWithUnit extends ThresholdQuantity {
  readonly thresholdKey: string;
  readonly text: string;
  readonly queryUnit: QueryUnit | null;
}

/** Lists a metric's thresholds that were written with a unit, such as `99%` or `500ms`. */
const listThresholdsWithUnits = ({ tree }: MetricFields, keys: readonly string[]): readonly ThresholdWithUnit[] => {
  const thresholds: ThresholdWithUnit[] = [];
  for (const thresholdKey of keys) {
    const text = getScalarText(tree, thresholdKey).trim();
    const quantity = parseThresholdQuantity(text);
    if (quantity !== null)
      thresholds.push({ ...quantity, thresholdKey, text, queryUnit: inferQueryUnit(tree, quantity.dimension) });
  }
  return thresholds;
};

const formatUnitChoices = ({ dimension }: ThresholdQuantity): string =>
  METRIC_UNITS.filter((unit) => unit.dimension === dimension)
    .map(({ name, description }) => `\`unit: ${name}\` if it returns ${description}`)
    .join(', or ');

const describeThresholdConversion = (threshold: ThresholdWithUnit, unit: MetricUnit): string =>
  `${quoteUserValue(`${threshold.thresholdKey}: ${threshold.text}`)} is applied as ${roundOffFloatError(threshold.value * unit.factor)}`;

export const reportAmbiguousUnit = (fields: MetricFields, keys: readonly string[]): void => {
  const threshold = listThresholdsWithUnits(fields, keys).find(({ queryUnit }) => queryUnit === null);
  if (threshold === undefined) return;
  fields.report(
    { ...fields.locateKey(threshold.thresholdKey), path: appendKeyPath(fields.tree.place.path, 'unit') },
    `Cannot convert ${quoteUserValue(threshold.text)}, because the query's unit is unknown. Set ${formatUnitChoices(threshold)}, or use a plain number`,
  );
};

/**
 * Warns about each metric threshold that was converted using a guessed unit, or whose declared `unit`
 * contradicts the query.
 */
export const warnOfSuspectUnits = (fields: MetricFields, warn: ReportWarning): void => {
  for (const threshold of listThresholdsWithUnits(fields, ['min', 'max', 'bound'])) {
    if (threshold.queryUnit === null) continue;
    const { unit, determinedBy, conflict } = threshold.queryUnit;
    const conversion = describeThresholdConversion(threshold, unit);
    if (conflict !== null) {
      const verb = determinedBy === 'proved' ? 'returns' : 'appears to return';
      const message = `${conversion}. \`unit\` is ${conflict.declared.name}, but the query ${verb} ${conflict.inferred.description}. Correct \`unit\`, or use a plain number`;
      warn('threshold-unit-conflict', message);
    } else if (determinedBy === 'guessed') {
      const message = `${conversion}, assuming that the query returns ${unit.description}. Set ${formatUnitChoices(threshold)}`;
      warn('threshold-unit-guessed', message);
    }
  }
};

/** Returns the unit of a query with plain thresholds. A guess is left out, because a report would show it as a fact. */
const findCertainUnit = ({ tree }: MetricFields): MetricUnit | undefined => {
  const label = getScalarText(tree, 'unit');
  const declaredUnit = findUnitByName(label);
  if (label !== '' && declaredUnit === undefined) return undefined;
  const statistic = recogniseQuery(getScalarText(tree, 'query'))?.formula.statistic;
  if (statistic === undefined) {
    const queryUnits = [inferQueryUnit(tree, 'time'), inferQueryUnit(tree, 'bytes')];
    return declaredUnit ?? queryUnits.find((candidate) => candidate?.determinedBy === 'inferred')?.unit;
  }
  const queryUnit = inferQueryUnit(tree, statistic === 'quantile' || statistic === 'mean' ? 'time' : 'ratio');
  return queryUnit === null || queryUnit.determinedBy === 'guessed' ? declaredUnit : queryUnit.unit;
};

/**
 * Returns a metric's `min` and `max` as written, if they have a unit such as `5%` or `500ms`. Also returns pre-flight
 * checks that use stable's actual value to detect a conversion to the wrong unit.
 */
export const buildThresholdConversions = (
  fields: MetricFields,
): Pick<MeasuredSpec, 'thresholdsWithUnits' | 'suspectedMistakes' | 'valueUnit'> => {
  const thresholds = listThresholdsWithUnits(fields, ['min', 'max']);
  const valueUnit = (thresholds[0]?.queryUnit?.unit ?? findCertainUnit(fields))?.name;
  if (thresholds.length === 0) return valueUnit === undefined ? {} : { valueUnit };
  return {
    ...(valueUnit && { valueUnit }),
    thresholdsWithUnits: Object.fromEntries(thresholds.map(({ thresholdKey, text }) => [thresholdKey, text])),
    suspectedMistakes: thresholds.flatMap(buildUnitSanityChecks),
  };
};

/**
 * If stable's value is above this limit, the query is assumed not to return a ratio. The limit is above 1, because
 * `rate` extrapolates and resource usage can exceed the resource request.
 */
const MAX_PLAUSIBLE_RATIO = 2;
/**
 * If stable's value exceeds a threshold in seconds by more than this factor, the query probably returns milliseconds.
 * 30 is about halfway between 1 and 1,000 on a logarithmic scale.
 */
const UNIT_MISMATCH_FACTOR = 30;

const buildUnitSanityChecks = (threshold: ThresholdWithUnit): readonly StableCheck[] => {
  const { queryUnit, value, thresholdKey } = threshold;
  if (queryUnit === null || queryUnit.determinedBy === 'proved' || queryUnit.determinedBy === 'declared' || value <= 0)
    return [];
  const buildCheck = (
    severity: StableCheck['severity'],
    above: number,
    upTo: number | null,
  ): readonly StableCheck[] => [
    {
      when: { above, upTo },
      severity,
      message: `${describeThresholdConversion(threshold, queryUnit.unit)}, assuming that the query returns ${queryUnit.unit.description}. Stable's value suggests another unit.`,
      advice: `Set ${formatUnitChoices(threshold)}.`,
    },
  ];
  switch (queryUnit.unit.name) {
    case 'ratio':
      return buildCheck('error', MAX_PLAUSIBLE_RATIO * Math.max(1, value), null);
    case 'percent':
      // With `min: 99%`, a stable value such as 0.995 shows that the query returns a ratio and not a percentage. Stable
      // itself would fail the threshold of 99, but would meet 0.99.
      return thresholdKey === 'min' && value > 0.01 ? buildCheck('error', value, 1) : [];
    // A suspected wrong time unit is only a warning. Stable may really be very fast, or very slow during an incident.
    case 'seconds':
      return buildCheck('warning', UNIT_MISMATCH_FACTOR * value, null);
    case 'milliseconds':
      return buildCheck('warning', 0, value / 2);
    default:
      return [];
  }
};
