import { expressionOf } from '../../config/metrics/syntax.ts';
import { readable } from '../../promql/tree.ts';
import { numberIn } from '../read/field.ts';
import type { Keys } from '../row.ts';
import { type Matcher, matcherNodes, matcherOf, matcherText, type Node, sliceOf } from './arms.ts';

export type Limits = { readonly min?: number; readonly max?: number };

interface Counter {
  readonly metric: string;
  readonly matchers: readonly Matcher[];
  /** Function and range: two counters make a share only where these are the same. */
  readonly around: string;
}

/** `offset + scale × part / all`; a number has neither counter. */
interface Term {
  readonly offset: number;
  readonly scale: number;
  readonly part?: Counter;
  readonly all?: Counter;
}

const counterOf = (node: Node, query: string): Term | null => {
  const call = node.getChild('FunctionCallBody')?.getChild('FunctionCall');
  const selector = call?.getChild('FunctionCallBody')?.getChild('MatrixSelector')?.getChild('VectorSelector');
  if (selector === null || selector === undefined) return null;
  const around = `${query.slice(node.from, selector.from)}${query.slice(selector.to, node.to)}`.replaceAll(' ', '');
  const metric = sliceOf(selector.getChild('Identifier'), query);
  const isPlain = metric !== '' && !selector.getChild('LabelMatchers')?.getChild('QuotedLabelMatcher');
  if (!isPlain || !/^sum\((?:i?rate|increase)\(\[[^\]]+\]\)\)$/.test(around)) return null;
  const matchers = matcherNodes(selector).map((one) => matcherOf(one, query));
  return { offset: 0, scale: 1, part: { metric, matchers, around } };
};

const times = (term: Term, factor: number): Term => ({
  ...term,
  offset: term.offset * factor,
  scale: term.scale * factor,
});

const combined = (left: Term, operator: string, right: Term): Term | null => {
  if (left.part !== undefined && right.part !== undefined) {
    const isShare = operator === '/' && [left, right].every(({ offset, all }) => offset === 0 && all === undefined);
    return isShare ? { offset: 0, scale: left.scale / right.scale, part: left.part, all: right.part } : null;
  }
  if (operator === '*') return left.part === undefined ? times(right, left.offset) : times(left, right.offset);
  if (operator === '-' && left.part === undefined) return { ...times(right, -1), offset: left.offset - right.offset };
  return null;
};

/** What stands in where there is no data or no traffic. */
const GUARD = /^(?:or(?:on\(\))?vector\([\d.]+\)|>0)$/i;

const termOf = (node: Node | null, query: string): Term | null => {
  if (node === null) return null;
  if (node.name === 'ParenExpr') return termOf(node.firstChild, query);
  if (node.name === 'AggregateExpr') return counterOf(node, query);
  if (node.name === 'FunctionCall' && sliceOf(node.firstChild, query) === 'scalar')
    return termOf(node.lastChild?.firstChild ?? null, query);
  const number = numberIn(sliceOf(node, query));
  if (number !== null) return { offset: number, scale: 0 };
  const { firstChild: first, lastChild: last } = node;
  if (node.name !== 'BinaryExpr' || first === null || last === null) return null;
  const left = termOf(first, query);
  if (GUARD.test(query.slice(first.to, node.to).replaceAll(' ', ''))) return left;
  const right = termOf(last, query);
  return left === null || right === null ? null : combined(left, query.slice(first.to, last.from).trim(), right);
};

const OPPOSITE: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

const selectorText = (metric: string, matchers: readonly Matcher[]): string =>
  `${metric}{${[...new Set(matchers.map(matcherText))].join(', ')}}`;

export const percentText = (percent: number): string => `${Number(percent.toFixed(6))}%`;

/** A request is in every bucket above its duration, and seconds or bytes are not requests: neither is evidence to count. */
const countsEvents = ({ metric, matchers }: Counter): boolean =>
  metric.endsWith('_bucket')
    ? matchers.some(({ label, operator }) => label === 'le' && operator === '=')
    : !/_(?:sum|(?:seconds|bytes)_total)$/.test(metric);

/** A limit on a share of one counter as `requests`, `failures` and `ceiling`; null: it is something else. */
export const asCounted = (query: string, { min, max }: Limits): Keys | null => {
  const term = termOf(expressionOf(readable(query).top), query);
  if (term?.part === undefined || term.all === undefined || !countsEvents(term.all)) return null;
  const { part, all, offset, scale } = term;
  const has = ({ matchers }: Counter, one: Matcher): boolean => matchers.map(matcherText).includes(matcherText(one));
  const [telling, ...more] = part.matchers.filter((one) => !has(all, one));
  const isPart =
    part.metric === all.metric && part.around === all.around && all.matchers.every((one) => has(part, one));
  if (!isPart || telling === undefined || telling.label === 'le' || telling.value.includes('{{')) return null;
  const ends = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - offset) / scale);
  const [least, most] = [Math.min(...ends), Math.max(...ends)];
  const counted = (failures: readonly Matcher[], ceiling: number): Keys => ({
    requests: selectorText(all.metric, all.matchers),
    failures: selectorText(all.metric, failures),
    ceiling: percentText(100 * ceiling),
  });
  // Which end is limited tells whether the part is the failures or the successes.
  if (least <= 0 && most > 0 && most < 1) return counted(part.matchers, most);
  if (!(most >= 1 && least > 0 && least < 1) || more.length > 0) return null;
  return counted([...all.matchers, { ...telling, operator: OPPOSITE[telling.operator] ?? '' }], 1 - least);
};
