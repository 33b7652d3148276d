import { ok, problem, type Result } from '../../util/units.ts';
import type { Limits } from '../metrics/prometheus.ts';

// What conditions mean: argo-rollouts 9f8d111, utils/evaluate/evaluate.go.

const VALUE = String.raw`result(?:\[0\]|(?:\.\w+)+)?`;
const NUMBER = String.raw`-?\d*\.?\d+(?:e-?\d+)?`;
/** These conditions only check that there is data. */
const GUARD = new RegExp(
  String.raw`^(?:(?:!|not)?is(?:NaN|Inf|Nil)\(${VALUE}\)|len\(result\)[=!<>]+[01]|${VALUE}[=!]=nil)$`,
);
const COMPARISON = new RegExp(`^(${VALUE})([<>]=?|[=!]=)(${NUMBER})$`);
const TURNED = new RegExp(`^(${NUMBER})([<>])(=?)(${VALUE})$`);
const OPPOSITE: Readonly<Record<string, string>> = {
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
  '==': '!=',
  '!=': '==',
};

/** Without spaces, conversions and defaults. */
const bare = (condition: string): string =>
  condition
    .replace(/\s(or|and)\s/g, (_, word: string) => (word === 'or' ? '||' : '&&'))
    .replace(/\s+/g, '')
    .replace(new RegExp(String.raw`default\((${VALUE}),${NUMBER}\)`, 'g'), '$1')
    .replace(new RegExp(String.raw`(?:asFloat|asInt|float)\(["']?(${VALUE}|${NUMBER})["']?\)`, 'g'), '$1')
    .replace(/^(?:all|any)\(result,\{?#([^#{}]+)\}?\)$/, 'result$1')
    .replace(/(?<![\w!])\(([^()|&]*)\)/g, '$1');

export interface Condition {
  readonly limits: Limits;
  /** The compared field after `result`, such as `.data.rate`. */
  readonly path: string;
  /** It says what no data means. */
  readonly isGuarded: boolean;
  /** Which series have to be within the limits; none: it reads one. */
  readonly series?: 'all' | 'any';
}

/** Small relative to the threshold, but representable in 15 digits. */
const hairOf = (than: number): number =>
  than === 0 ? 1e-9 : Math.max(Math.min(1e-9, Math.abs(than) * 1e-6), Math.abs(than) * 1e-13);

/** Ours include their ends, and `< 1` or `< 0.5` must not let that very number pass. */
const limitsOf = (operator: string, than: number): Limits | null => {
  const moved = (way: number): number =>
    operator.length === 1 ? Number((than + way * hairOf(than)).toPrecision(15)) : than;
  if (operator.startsWith('<')) return { max: moved(-1) };
  if (operator.startsWith('>')) return { min: moved(1) };
  return operator === '==' ? { min: than, max: than } : null;
};

/** It fails where any series is bad just if it succeeds where all are good. */
const seriesOf = (written: string, isOfFailure: boolean): Pick<Condition, 'series'> => {
  const [, word] = /^\s*(all|any)\s*\(/.exec(written) ?? [];
  return word === undefined ? {} : { series: (word === 'all') === isOfFailure ? 'any' : 'all' };
};

/** The range in which a measurement is good. */
export const readCondition = (written: string, isOfFailure: boolean): Result<Condition, string> => {
  const text = bare(written);
  const terms = text.split(/\|\||&&/);
  const compared = terms
    .filter((term) => !GUARD.test(term))
    .map((term) =>
      COMPARISON.exec(
        term.replace(TURNED, (_, than, way, equal, value) => `${value}${way === '<' ? '>' : '<'}${equal}${than}`),
      ),
    );
  const parts = compared.map((found) => {
    const [, , operator = '', than] = found ?? [];
    return limitsOf(isOfFailure ? (OPPOSITE[operator] ?? '') : operator, Number(than));
  });
  const ends = parts.flatMap((part) => Object.keys(part ?? {}));
  const [value, ...others] = new Set(compared.map((found) => found?.[1]));
  const isRange =
    parts.length === 1 || (!text.includes(isOfFailure ? '&&' : '||') && new Set(ends).size === ends.length);
  if (value === undefined || others.length > 0 || parts.includes(null) || !isRange)
    return problem('its condition is not a numeric range that `min` and `max` can express');
  const isGuarded = terms.length > compared.length || written.includes('default(');
  const path = value.replace(/^result(?:\[0\])?/, '');
  return ok({ limits: Object.assign({}, ...parts), path, isGuarded, ...seriesOf(written, isOfFailure) });
};
