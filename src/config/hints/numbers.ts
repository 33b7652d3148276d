import { rounded } from '../../promql/arithmetic.ts';
import { parseQuery } from '../../promql/expression.ts';
import { normalisedQuery } from '../metrics/normalise-query.ts';
import { type Dimension, scaleOf } from '../metrics/query-scale.ts';
import { shareOf, wholeOf } from '../metrics/shares.ts';
import { entryOf, type MapTree } from '../text/tree.ts';

const NUMBER_PATTERN = '(-?\\d+(?:\\.\\d+)?)';
const PLAIN_NUMBER = new RegExp(`^${NUMBER_PATTERN}$`);
/** Matches a number with a decimal comma. `1,250` does not match, because its comma may be a thousands separator. */
const DECIMAL_COMMA_NUMBER = /^(?:0,\d+|\d+,(?:\d{1,2}|\d{4,}))$/;
/** Matches a threshold written as a condition for healthy values, such as `max: < 5` or `min: >= 0.99`. */
const COMPARISON_BY_KEY: Readonly<Record<string, RegExp>> = {
  max: new RegExp(`^<=?\\s*${NUMBER_PATTERN}$`),
  min: new RegExp(`^>=?\\s*${NUMBER_PATTERN}$`),
};
const TIME_QUANTITY = new RegExp(`^${NUMBER_PATTERN}\\s*(ms|milliseconds?|s|secs?|seconds?)$`, 'i');
const PERCENTAGE = new RegExp(`^${NUMBER_PATTERN}\\s*%$`);
const BYTE_QUANTITY = new RegExp(`^${NUMBER_PATTERN}\\s*([kKMGT])(i?)B?$`);
const MILLICORES = new RegExp(`^${NUMBER_PATTERN}m$`);

/**
 * Parses a threshold such as `5%` or `500ms`, and converts it to the unit that the query returns. Returns null if the
 * text is not a number, or if the query's unit is ambiguous.
 */
export const intendedNumber = (key: string, text: string, metric: MapTree): number | null => {
  if (PLAIN_NUMBER.test(text)) return Number(text);
  if (DECIMAL_COMMA_NUMBER.test(text)) return Number(text.replace(',', '.'));
  const comparedNumber = COMPARISON_BY_KEY[key]?.exec(text)?.[1];
  if (comparedNumber !== undefined) return Number(comparedNumber);
  const quantity = quantityOf(text);
  if (quantity === null) return null;
  if (key === 'bound' && quantity.dimension === 'time' && textIn(metric, 'preset') !== '') return quantity.value;
  const queryUnit = unitOf(metric, quantity.dimension);
  return queryUnit === null ? null : rounded(quantity.value * queryUnit.unit.factor);
};

export interface Quantity {
  readonly dimension: Dimension;
  /** The value in its base unit: a fraction, seconds, bytes or cores. */
  readonly value: number;
}

/** Parses a number with a unit: `5%`, `500ms`, or a Kubernetes resource quantity such as `512Mi` or `500m`. */
export const quantityOf = (text: string): Quantity | null => {
  const [, time, unit = ''] = TIME_QUANTITY.exec(text) ?? [];
  if (time !== undefined) return { dimension: 'time', value: Number(time) / (/^m/i.test(unit) ? 1000 : 1) };
  const [, count, prefix = '', binarySuffix] = BYTE_QUANTITY.exec(text) ?? [];
  const power = 'KMGT'.indexOf(prefix.toUpperCase()) + 1;
  if (count !== undefined) return { dimension: 'bytes', value: Number(count) * (binarySuffix ? 1024 : 1000) ** power };
  const [cores, percentage] = [MILLICORES.exec(text)?.[1], PERCENTAGE.exec(text)?.[1]];
  if (cores !== undefined) return { dimension: 'cores', value: Number(cores) / 1000 };
  return percentage === undefined ? null : { dimension: 'ratio', value: Number(percentage) / 100 };
};

/**
 * A preset's `bound` that has a time unit is stored in seconds, because the preset's histogram and its unit are not
 * known yet.
 */
export const unitOfBound = (metric: MapTree): { readonly boundUnit?: 's' } =>
  quantityOf(textIn(metric, 'bound').trim())?.dimension === 'time' ? { boundUnit: 's' } : {};

export const textIn = (metric: MapTree, key: string): string => {
  const value = entryOf(metric, key)?.value;
  return value?.kind === 'scalar' ? value.text : '';
};

export interface Unit {
  readonly name: string;
  readonly symbols: readonly string[];
  readonly dimension: Dimension;
  readonly factor: number;
  /** The phrase that completes "the query returns …" in messages. */
  readonly words: string;
}

export const UNITS: readonly Unit[] = [
  { name: 'ratio', symbols: [], dimension: 'ratio', factor: 1, words: 'a ratio from 0 to 1' },
  { name: 'percent', symbols: ['%'], dimension: 'ratio', factor: 100, words: 'a percentage from 0 to 100' },
  { name: 'seconds', symbols: ['s', 'sec', 'secs'], dimension: 'time', factor: 1, words: 'seconds' },
  { name: 'milliseconds', symbols: ['ms', 'msec', 'msecs'], dimension: 'time', factor: 1000, words: 'milliseconds' },
  { name: 'bytes', symbols: ['b'], dimension: 'bytes', factor: 1, words: 'bytes' },
  { name: 'cores', symbols: [], dimension: 'cores', factor: 1, words: 'cores' },
];

export const unitNamed = (text: string | null): Unit | undefined => {
  const lowerCaseText = text?.trim().toLowerCase() ?? '';
  return UNITS.find(({ name, symbols }) => name === lowerCaseText || symbols.includes(lowerCaseText));
};

export interface QueryUnit {
  readonly unit: Unit;
  /**
   * How the unit was determined. It is `proved` if the query divides part of a counter by its total, and `inferred` if
   * it follows from the arithmetic and metric names.
   */
  readonly source: 'proved' | 'declared' | 'inferred' | 'guessed';
  /** The unit inferred from the query and the unit declared in `unit`, if they disagree. */
  readonly conflict: { readonly inferred: Unit; readonly declared: Unit } | null;
}

/**
 * Returns the unit of a metric's query, or null if it is ambiguous. A unit name in `unit` overrides the inferred unit.
 * A symbol does not, because `unit: "%"` is also allowed as a display label for a ratio with `max: 5%`.
 */
export const unitOf = (metric: MapTree, dimension: Dimension): QueryUnit | null => {
  const histogram = textIn(metric, 'histogram');
  const query =
    histogram === ''
      ? normalisedQuery(textIn(metric, 'query'), 'expression')
      : `histogram_quantile(1, ${normalisedQuery(histogram, 'histogram')}\n)`;
  const scale = scaleOf(query, dimension);
  const inferredUnit = UNITS.find((unit) => unit.dimension === dimension && unit.factor === scale?.factor);
  const unitText = textIn(metric, 'unit');
  const declaredUnit = unitNamed(unitText)?.dimension === dimension ? unitNamed(unitText) : undefined;
  if (inferredUnit === undefined)
    return declaredUnit ? { unit: declaredUnit, source: 'declared', conflict: null } : null;
  const conflict =
    declaredUnit !== undefined && declaredUnit !== inferredUnit
      ? { inferred: inferredUnit, declared: declaredUnit }
      : null;
  const share = dimension === 'ratio' ? shareOf(parseQuery(query)) : null;
  if (share !== null && wholeOf(share) === inferredUnit.factor)
    return { unit: inferredUnit, source: 'proved', conflict };
  if (declaredUnit === inferredUnit || declaredUnit?.name === unitText.trim().toLowerCase())
    return { unit: declaredUnit, source: 'declared', conflict };
  return { unit: inferredUnit, source: scale?.isGuess ? 'guessed' : 'inferred', conflict };
};
