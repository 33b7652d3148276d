import type { ValueUnit } from '../../base/model/query-gate.ts';
import { getRatioOrPercentScale, parseCounterRatio } from '../../base/promql/counter-ratios.ts';
import { parsePromql } from '../../base/promql/expression.ts';
import { roundOffFloatError } from '../../base/util/sums.ts';
import { inferQueryScale, type UnitDimension } from '../metrics/query-scale.ts';
import { findMapEntry, type MapTree } from '../text/tree.ts';

const NUMBER_PATTERN = '(-?\\d+(?:\\.\\d+)?)';
const TIME_QUANTITY = new RegExp(`^${NUMBER_PATTERN}\\s*(ms|s)$`);
const PERCENTAGE = new RegExp(`^${NUMBER_PATTERN}\\s*%$`);
const BYTE_QUANTITY = new RegExp(`^${NUMBER_PATTERN}\\s*([kKMGT])(i?)B?$`);
const MILLICORES = new RegExp(`^${NUMBER_PATTERN}m$`);

/**
 * Parses a threshold such as `5%` or `500ms`, and converts it to the unit that the query returns. Returns null if the
 * text is not such a threshold, or if the query's unit is ambiguous.
 */
export const parseThresholdInQueryUnit = (key: string, text: string, metric: MapTree): number | null => {
  const quantity = parseThresholdQuantity(text);
  if (quantity === null) return null;
  if (key === 'bound' && quantity.dimension === 'time' && getScalarText(metric, 'preset') !== '') return quantity.value;
  const queryUnit = inferQueryUnit(metric, quantity.dimension);
  return queryUnit === null ? null : roundOffFloatError(quantity.value * queryUnit.unit.factor);
};

export interface ThresholdQuantity {
  readonly dimension: UnitDimension;
  /** The value in its base unit: a fraction, seconds, bytes or cores. */
  readonly value: number;
}

/** Parses a number with a unit: `5%`, `500ms`, or a Kubernetes resource quantity such as `512Mi` or `500m`. */
export const parseThresholdQuantity = (text: string): ThresholdQuantity | null => {
  const [, time, unit = ''] = TIME_QUANTITY.exec(text) ?? [];
  if (time !== undefined) return { dimension: 'time', value: Number(time) / (unit === 'ms' ? 1000 : 1) };
  const [, count, prefix = '', binarySuffix] = BYTE_QUANTITY.exec(text) ?? [];
  const power = 'KMGT'.indexOf(prefix.toUpperCase()) + 1;
  if (count !== undefined) return { dimension: 'bytes', value: Number(count) * (binarySuffix ? 1024 : 1000) ** power };
  const [cores, percentage] = [MILLICORES.exec(text)?.[1], PERCENTAGE.exec(text)?.[1]];
  if (cores !== undefined) return { dimension: 'cores', value: Number(cores) / 1000 };
  return percentage === undefined ? null : { dimension: 'ratio', value: Number(percentage) / 100 };
};

/**
 * Returns `{ boundUnit: 's' }` if a metric's latency `bound` is written with a time unit, such as `500ms`. The bound
 * stays in seconds for now, because the unit of a preset's histogram is not known yet.
 */
export const readLatencyBoundUnit = (metric: MapTree): { readonly boundUnit?: 's' } =>
  parseThresholdQuantity(getScalarText(metric, 'bound').trim())?.dimension === 'time' ? { boundUnit: 's' } : {};

export const getScalarText = (metric: MapTree, key: string): string => {
  const value = findMapEntry(metric, key)?.value;
  return value?.kind === 'scalar' ? value.text : '';
};

export interface MetricUnit {
  readonly name: ValueUnit;
  readonly symbols: readonly string[];
  readonly dimension: UnitDimension;
  readonly factor: number;
  /** The phrase that completes "the query returns …" in messages. */
  readonly description: string;
}

export const METRIC_UNITS: readonly MetricUnit[] = [
  { name: 'ratio', symbols: [], dimension: 'ratio', factor: 1, description: 'a ratio from 0 to 1' },
  { name: 'percent', symbols: ['%'], dimension: 'ratio', factor: 100, description: 'a percentage from 0 to 100' },
  { name: 'seconds', symbols: ['s', 'sec', 'secs'], dimension: 'time', factor: 1, description: 'seconds' },
  {
    name: 'milliseconds',
    symbols: ['ms', 'msec', 'msecs'],
    dimension: 'time',
    factor: 1000,
    description: 'milliseconds',
  },
  { name: 'bytes', symbols: ['b'], dimension: 'bytes', factor: 1, description: 'bytes' },
  { name: 'cores', symbols: [], dimension: 'cores', factor: 1, description: 'cores' },
];

export const findUnitByName = (text: string | null): MetricUnit | undefined => {
  const lowerCaseText = text?.trim().toLowerCase() ?? '';
  return METRIC_UNITS.find(({ name, symbols }) => name === lowerCaseText || symbols.includes(lowerCaseText));
};

export interface QueryUnit {
  readonly unit: MetricUnit;
  /**
   * How the unit of the query's result was determined. `proved` means that the query divides part of a counter by its
   * total. `declared` means that the metric's `unit` key sets it. `inferred` means that it follows from the query's
   * arithmetic and metric names, and `guessed` that it is only their most common interpretation.
   */
  readonly determinedBy: 'proved' | 'declared' | 'inferred' | 'guessed';
  /** The unit inferred from the query and the unit declared in `unit`, if they disagree. */
  readonly conflict: { readonly inferred: MetricUnit; readonly declared: MetricUnit } | null;
}

/**
 * Returns the unit of a metric's query, or null if it is ambiguous.
 *
 * A name such as `unit: percent` overrides the unit inferred from the query, unless the query provably computes a ratio
 * of counters. A symbol such as `unit: %` does not override it, because users also set symbols as mere display labels.
 */
export const inferQueryUnit = (metric: MapTree, dimension: UnitDimension): QueryUnit | null => {
  const histogram = getScalarText(metric, 'histogram');
  const query = histogram === '' ? getScalarText(metric, 'query') : `histogram_quantile(1, ${histogram}\n)`;
  const scale = inferQueryScale(query, dimension);
  const inferredUnit = METRIC_UNITS.find(
    (unit) => unit.dimension === dimension && unit.factor === scale?.fullScaleValue,
  );
  const unitText = getScalarText(metric, 'unit');
  const declaredUnit = findUnitByName(unitText)?.dimension === dimension ? findUnitByName(unitText) : undefined;
  if (inferredUnit === undefined)
    return declaredUnit ? { unit: declaredUnit, determinedBy: 'declared', conflict: null } : null;
  const conflict =
    declaredUnit !== undefined && declaredUnit !== inferredUnit
      ? { inferred: inferredUnit, declared: declaredUnit }
      : null;
  const share = dimension === 'ratio' ? parseCounterRatio(parsePromql(query)) : null;
  if (share !== null && getRatioOrPercentScale(share) === inferredUnit.factor)
    return { unit: inferredUnit, determinedBy: 'proved', conflict };
  if (declaredUnit === inferredUnit || declaredUnit?.name === unitText.trim().toLowerCase())
    return { unit: declaredUnit, determinedBy: 'declared', conflict };
  return { unit: inferredUnit, determinedBy: scale?.isGuess ? 'guessed' : 'inferred', conflict };
};
