import { rounded } from '../../promql/arithmetic.ts';
import type { MeasuredSpec, StableCheck } from '../../rollout/model/spec.ts';
import { type Quantity, type QueryUnit, quantityOf, textIn, UNITS, type Unit, unitOf } from '../hints/numbers.ts';
import type { Warning } from '../text/tree.ts';
import { below, quote } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';

interface Limit extends Quantity {
  readonly key: string;
  readonly text: string;
  readonly found: QueryUnit | null;
}

/** The limits that were written with a unit, such as `99%` or `500ms`. */
const limitsOf = ({ tree }: MetricFields, keys: readonly string[]): readonly Limit[] =>
  keys.flatMap((key) => {
    const text = textIn(tree, key).trim();
    const quantity = quantityOf(text);
    return quantity === null ? [] : [{ ...quantity, key, text, found: unitOf(tree, quantity.dimension) }];
  });

const choicesOf = ({ dimension }: Quantity): string =>
  UNITS.filter((unit) => unit.dimension === dimension)
    .map(({ name, words }) => `\`unit: ${name}\` if it returns ${words}`)
    .join(', or ');

const appliedIn = (limit: Limit, unit: Unit): string =>
  `${quote(`${limit.key}: ${limit.text}`)} is applied as ${rounded(limit.value * unit.factor)}`;

export const reportAmbiguousUnit = (fields: MetricFields, keys: readonly string[]): void => {
  const limit = limitsOf(fields, keys).find(({ found }) => found === null);
  if (limit === undefined) return;
  fields.report(
    { ...fields.placeOf(limit.key), path: below(fields.tree.place.path, 'unit') },
    `Cannot convert ${quote(limit.text)}, because the query's unit is unknown. Set ${choicesOf(limit)}, or use a plain number`,
  );
};

/** No limit is converted on a guess, or against `unit`, without a warning. */
export const unitWarnings = (fields: MetricFields): readonly Warning[] =>
  limitsOf(fields, ['min', 'max', 'bound']).flatMap((limit): readonly Warning[] => {
    const { found } = limit;
    if (found?.conflict != null) {
      const { inferred, declared } = found.conflict;
      return [
        [
          'threshold-unit-conflict',
          `${appliedIn(limit, found.unit)}. \`unit\` is ${declared.name}, but the query ${found.source === 'proved' ? 'returns' : 'appears to return'} ${inferred.words}. Correct \`unit\`, or use a plain number`,
        ],
      ];
    }
    return found?.source === 'guessed'
      ? [
          [
            'threshold-unit-guessed',
            `${appliedIn(limit, found.unit)}, assuming that the query returns ${found.unit.words}. Set ${choicesOf(limit)}`,
          ],
        ]
      : [];
  });

/** How the limits were written, and the values of stable that would contradict their conversion. */
export const conversionsOf = (fields: MetricFields): Pick<MeasuredSpec, 'written' | 'stableChecks'> => {
  const limits = limitsOf(fields, ['min', 'max']);
  return limits.length === 0
    ? {}
    : {
        written: Object.fromEntries(limits.map(({ key, text }) => [key, text])),
        stableChecks: limits.flatMap(stableChecksOf),
      };
};

/** A ratio may exceed 1 a little, because `rate` extrapolates, and usage may exceed a request. */
const NO_RATIO = 2;
/** Halfway between seconds and milliseconds, on a logarithmic scale. */
const FAR_OFF = 30;

const stableChecksOf = (limit: Limit): readonly StableCheck[] => {
  const { found, value, key } = limit;
  if (found === null || found.source === 'proved' || found.source === 'declared' || value <= 0) return [];
  const check = (severity: StableCheck['severity'], above: number, upTo: number | null): readonly StableCheck[] => [
    {
      when: { above, upTo },
      severity,
      message: `${appliedIn(limit, found.unit)}, assuming that the query returns ${found.unit.words}. Stable's value suggests another unit.`,
      advice: `Set ${choicesOf(limit)}.`,
    },
  ];
  switch (found.unit.name) {
    case 'ratio':
      return check('error', NO_RATIO * Math.max(1, value), null);
    case 'percent':
      // Stable would fail the threshold as a percentage, but meet it as a ratio.
      return key === 'min' && value > 0.01 ? check('error', value, 1) : [];
    // Stable may really be that slow, in an incident, or that fast.
    case 'seconds':
      return check('warning', FAR_OFF * value, null);
    case 'milliseconds':
      return check('warning', 0, value / 2);
    default:
      return [];
  }
};
