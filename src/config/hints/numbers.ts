import { rounded } from '../../promql/arithmetic.ts';
import { parseQuery } from '../../promql/expression.ts';
import { normalisedQuery } from '../metrics/normalise-query.ts';
import { type Dimension, scaleOf } from '../metrics/query-scale.ts';
import { shareOf, wholeOf } from '../metrics/shares.ts';
import { entryOf, type MapTree } from '../text/tree.ts';

const NUMBER = '(-?\\d+(?:\\.\\d+)?)';
const PLAIN = new RegExp(`^${NUMBER}$`);
/** `1,250` may be a thousand and more. */
const WITH_COMMA = /^(?:0,\d+|\d+,(?:\d{1,2}|\d{4,}))$/;
/** As conditions have them: what is healthy lies below `max` and above `min`. */
const CONDITIONS: Readonly<Record<string, RegExp>> = {
  max: new RegExp(`^<=?\\s*${NUMBER}$`),
  min: new RegExp(`^>=?\\s*${NUMBER}$`),
};
const TIME = new RegExp(`^${NUMBER}\\s*(ms|milliseconds?|s|secs?|seconds?)$`, 'i');
const PERCENTAGE = new RegExp(`^${NUMBER}\\s*%$`);
const BYTES = new RegExp(`^${NUMBER}\\s*([kKMGT])(i?)B?$`);
const MILLICORES = new RegExp(`^${NUMBER}m$`);

/** A number as people write limits, in the unit that the query returns. null: none, or its scale is ambiguous. */
export const intendedNumber = (key: string, text: string, metric: MapTree): number | null => {
  if (PLAIN.test(text)) return Number(text);
  if (WITH_COMMA.test(text)) return Number(text.replace(',', '.'));
  const compared = CONDITIONS[key]?.exec(text)?.[1];
  if (compared !== undefined) return Number(compared);
  const quantity = quantityOf(text);
  if (quantity === null) return null;
  if (key === 'bound' && quantity.dimension === 'time' && textIn(metric, 'preset') !== '') return quantity.value;
  const found = unitOf(metric, quantity.dimension);
  return found === null ? null : rounded(quantity.value * found.unit.factor);
};

export interface Quantity {
  readonly dimension: Dimension;
  /** As a fraction, or in seconds, bytes or cores. */
  readonly value: number;
}

/** `5%`, `500ms`, and `512Mi` or `500m` as in the resources of a pod. */
export const quantityOf = (text: string): Quantity | null => {
  const [, time, unit = ''] = TIME.exec(text) ?? [];
  if (time !== undefined) return { dimension: 'time', value: Number(time) / (/^m/i.test(unit) ? 1000 : 1) };
  const [, count, prefix = '', binary] = BYTES.exec(text) ?? [];
  const power = 'KMGT'.indexOf(prefix.toUpperCase()) + 1;
  if (count !== undefined) return { dimension: 'bytes', value: Number(count) * (binary ? 1024 : 1000) ** power };
  const [cores, percentage] = [MILLICORES.exec(text)?.[1], PERCENTAGE.exec(text)?.[1]];
  if (cores !== undefined) return { dimension: 'cores', value: Number(cores) / 1000 };
  return percentage === undefined ? null : { dimension: 'ratio', value: Number(percentage) / 100 };
};

/** Which histogram a preset finds is not known yet: a bound that was written with its unit is kept in seconds. */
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
  /** Completes "the query returns …". */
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
  const lower = text?.trim().toLowerCase() ?? '';
  return UNITS.find(({ name, symbols }) => name === lower || symbols.includes(lower));
};

export interface QueryUnit {
  readonly unit: Unit;
  /** `proved`: the query is a part of a counter over all of it. `inferred`: from arithmetic and names. */
  readonly source: 'proved' | 'declared' | 'inferred' | 'guessed';
  /** What the query and `unit` say, where they disagree. */
  readonly conflict: { readonly inferred: Unit; readonly declared: Unit } | null;
}

/**
 * The unit that a metric's query returns; null: it is ambiguous. The name of a unit overrides an inference. A symbol does not,
 * because `unit: "%"` has always been allowed as a mere label beside a ratio with `max: 5%`.
 */
export const unitOf = (metric: MapTree, dimension: Dimension): QueryUnit | null => {
  const histogram = textIn(metric, 'histogram');
  const query =
    histogram === ''
      ? normalisedQuery(textIn(metric, 'query'), 'expression')
      : `histogram_quantile(1, ${normalisedQuery(histogram, 'histogram')}\n)`;
  const scale = scaleOf(query, dimension);
  const inferred = UNITS.find((one) => one.dimension === dimension && one.factor === scale?.factor);
  const written = textIn(metric, 'unit');
  const declared = unitNamed(written)?.dimension === dimension ? unitNamed(written) : undefined;
  if (inferred === undefined) return declared ? { unit: declared, source: 'declared', conflict: null } : null;
  const conflict = declared !== undefined && declared !== inferred ? { inferred, declared } : null;
  const share = dimension === 'ratio' ? shareOf(parseQuery(query)) : null;
  if (share !== null && wholeOf(share) === inferred.factor) return { unit: inferred, source: 'proved', conflict };
  if (declared === inferred || declared?.name === written.trim().toLowerCase())
    return { unit: declared, source: 'declared', conflict };
  return { unit: inferred, source: scale?.isGuess ? 'guessed' : 'inferred', conflict };
};
