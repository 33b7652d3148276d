// Translates Prometheus metrics, by what the syntax tree of a query says about its result.
import { expressionOf } from '../../config/metrics/syntax.ts';
import { listed } from '../../config/text/words.ts';
import { nodesOf, readable } from '../../promql/tree.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { check } from '../print/check.ts';
import { keysOf } from '../print/settle.ts';
import { type Field, numberIn, textAt } from '../read/field.ts';
import type { World } from '../release.ts';
import { becomes, byHand, carried, changed, expression, type Keys, type Row, remark } from '../row.ts';
import {
  forArms,
  type Matcher,
  matcherNodes,
  matcherOf,
  matcherText,
  type Names,
  type Node,
  ofBothArms,
  sliceOf,
} from './arms.ts';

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

/** A fallback value for missing data or no traffic. */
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
  // The direction of the threshold shows whether the numerator counts failures or successes.
  if (least <= 0 && most > 0 && most < 1) return counted(part.matchers, most);
  if (!(most >= 1 && least > 0 && least < 1) || more.length > 0) return null;
  return counted([...all.matchers, { ...telling, operator: OPPOSITE[telling.operator] ?? '' }], 1 - least);
};

const rootOf = (query: string): Node | null => expressionOf(readable(query).top);
const nameOf = (node: Node | null | undefined, query: string): string => sliceOf(node?.firstChild, query).toLowerCase();

const operandsOf = (node: Node): readonly Node[] => {
  if (node.name === 'BinaryExpr') return [node.firstChild, node.lastChild].filter((one) => one !== null);
  if (node.name === 'ParenExpr' || node.name === 'UnaryExpr') return node.lastChild === null ? [] : [node.lastChild];
  return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};

const isRange = ({ name }: Node): boolean => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumber = ({ name }: Node): boolean => name === 'NumberDurationLiteral';

/** `gone`: labels that an enclosing function removes. */
const isSingle = (node: Node, query: string, gone: readonly string[] = []): boolean => {
  const name = nameOf(node, query);
  if (isNumber(node) || node.name === 'StringLiteral') return true;
  if (node.name === 'FunctionCall' && name === 'scalar') return true;
  if (node.name === 'AggregateExpr') {
    const modifier = node.getChild('AggregateModifier');
    if (modifier === null) return !['topk', 'bottomk', 'count_values'].includes(name);
    const fixed = matcherNodes(node)
      .map((one) => matcherOf(one, query))
      .flatMap(({ label, operator }) => (operator === '=' ? [label] : []));
    const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
    return nameOf(modifier, query) === 'by' && labels.every((one) => [...gone, ...fixed].includes(sliceOf(one, query)));
  }
  if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name)) return false;
  return operandsOf(node).every((one) => isSingle(one, query, name === 'histogram_quantile' ? ['le'] : gone));
};

/** Whether the query gives at most one series, however many pods there are. */
export const givesOneSeries = (query: string): boolean => {
  const root = rootOf(query);
  // A range vector is not a number, which metric validation reports.
  return root === null || isRange(root) || isSingle(root, query);
};

/** The power to which the value grows with traffic or pods: 1 for a sum, 0 for a ratio of sums or an average. */
const degreeOf = (node: Node, query: string): number => {
  const name = nameOf(node, query);
  if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count')) return 1;
  if (node.name === 'FunctionCall' && name.startsWith('histogram_')) return name === 'histogram_count' ? 1 : 0;
  if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name)) return 1;
  const degrees = operandsOf(node).map((one) => degreeOf(one, query));
  const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
  return isRatio ? (degrees[0] ?? 0) - (degrees[1] ?? 0) : Math.max(0, ...degrees);
};

/** Whether the value is a total, which is lower for a version that has less of the traffic. */
export const isTotal = (query: string): boolean => {
  const root = rootOf(query);
  return root !== null && degreeOf(root, query) > 0;
};

/** Whether a longer range changes the value's scale, as with `increase` or `max_over_time`; a rate is per second. */
const dependsOnRange = (query: string): boolean =>
  nodesOf(readable(query).top)
    .filter(isRange)
    .some((range) => !['rate', 'irate'].includes(nameOf(range.parent?.parent, query)));

/** The rows of a metric, or why it is left out. */
export type Translated = Result<readonly Row[], string>;

/** One value checked against thresholds, as in both controllers. */
export interface Limited {
  readonly name: string;
  /** Where its query stands. */
  readonly field: Field;
  /** With the controller's variables substituted. */
  readonly query: string;
  readonly limits: Limits;
  /** The interval and failure limit, if it remains a `query` metric. */
  readonly pace: Keys;
  readonly isDry: boolean;
  /** The fixed range that `{{window}}` stands for in the query. */
  readonly range?: string;
  /** Which series have to be within the limits; without it the controller reads one. */
  readonly series?: 'all' | 'any';
  /** The controller applied the limits only when the canary had more than its first share. */
  readonly isLate?: boolean;
}

export interface AnalysisInput {
  readonly world: World;
  readonly names: Names;
}

export const ON_EVIDENCE =
  'The canary is compared with stable, so it can be rolled back below your threshold, which is kept as `ceiling`.';

export const dryKeys = ({ isDry }: Pick<Limited, 'isDry'>): Keys => (isDry ? { 'dry-run': true } : {});

/** Each metric is validated separately, so that an invalid one does not discard the others. */
export const accepted = (rows: readonly Row[], { world, names }: AnalysisInput): Translated => {
  const { config, inputs } = keysOf(rows);
  const around = { deployment: names.deployment, prometheus: 'https://example.com' };
  const [issue] = check({ ...around, ...config }, inputs, world.catalogue).issues;
  return issue === undefined ? ok(rows) : problem(issue.message);
};

export const WIDER =
  "The query measured stable or both versions. The threshold now applies to the canary alone, so check that it suits the canary's share of traffic.";

/** `> 0` asks only that there is traffic, which holds at any share. */
const ANY_AT_ALL = 1e-9;

const FLOOR =
  'it has a minimum on a total, which the canary cannot reach at its first weight. Use a ratio, or add the `query` with a `min` that suits the first weight';

/** A `query` must give one number, so of several series the one that decides is taken: one metric for each end. */
const reduced = (query: string, { limits, series }: Limited): readonly Keys[] => {
  const { min, max } = limits;
  const [highest, lowest] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
  return [
    ...(min === undefined ? [] : [{ query: `${lowest}(${query})`, min }]),
    ...(max === undefined ? [] : [{ query: `${highest}(${query})`, max }]),
  ];
};

const withRange = (query: string, range: string | undefined): string =>
  range !== undefined && dependsOnRange(query) ? query.replaceAll('{{window}}', range) : query;

const queryRows = (written: string, limited: Limited): readonly Row[] => {
  const { name, field, limits, pace, range, series } = limited;
  const query = withRange(written, range);
  const isSingle = givesOneSeries(query) || Object.keys(limits).length === 0;
  const metrics = (isSingle ? [{ query, ...limits }] : reduced(query, limited)).map((keys) => ({
    name,
    language: 'promql',
    ...keys,
    ...pace,
    ...dryKeys(limited),
  }));
  const several =
    'The query may return several series, and the controller read only one. Now every series must meet the threshold. Narrow the selector if you need only one.';
  return [
    isSingle || series !== undefined ? carried(field, '`query`', { metrics }) : changed(field, several, { metrics }),
  ];
};

const unwrapped = (node: Node | null): Node | null => (node?.name === 'ParenExpr' ? unwrapped(node.firstChild) : node);

/**
 * A threshold on `CANARY / STABLE` as `max-decrease` and `max-increase`; null: it is something else. A ratio of totals
 * depends on the weight, and is left to the user.
 */
const relativeRow = (limited: Limited, { names }: AnalysisInput): Row | null => {
  const { name, field, query, limits, pace, range } = limited;
  const { min, max } = limits;
  const root = unwrapped(rootOf(query));
  if (names.isSwitch === true || root?.name !== 'BinaryExpr' || root.getChild('Div') === null) return null;
  const [canary = '', stable = ''] = operandsOf(root).map((one) => sliceOf(unwrapped(one), query));
  const found = ofBothArms(canary, stable, names);
  if (found === null || isTotal(found.query) || !givesOneSeries(found.query)) return null;
  if ((min ?? max) === undefined || (min !== undefined && (min <= 0 || min >= 1)) || (max ?? 2) <= 1) return null;
  const keys = {
    ...(min === undefined ? {} : { 'max-decrease': percentText(100 * (1 - min)) }),
    ...(max === undefined ? {} : { 'max-increase': percentText(100 * (max - 1)) }),
  };
  const metrics = [
    { name, language: 'promql', query: withRange(found.query, range), ...keys, ...pace, ...dryKeys(limited) },
  ];
  return changed(
    field,
    `The ratio of canary to stable is now ${listed(Object.keys(keys))}, on one query for both versions.`,
    { metrics },
  );
};

export const prometheusMetric = (limited: Limited, analysisInput: AnalysisInput): Translated => {
  const { name, field, limits, series, isLate } = limited;
  const relative = relativeRow(limited, analysisInput);
  if (relative !== null) return accepted([relative], analysisInput);
  const found = forArms(limited.query, analysisInput.names);
  if (!found.ok) return found;
  const { query, replaced, wasWider } = found.value;
  if ((wasWider || isLate === true) && (limits.min ?? 0) > ANY_AT_ALL && isTotal(query)) return problem(FLOOR);
  if (series === 'any' && Object.keys(limits).length > 1 && !givesOneSeries(query))
    return problem('it passes if any series is within a range. Rewrite the query to return one value');
  const counted = asCounted(query, limits);
  const metrics = [{ name, language: 'promql', ...counted, ...dryKeys(limited) }];
  const relabelled = `The query now selects each version by pod or workload instead of ${listed(replaced)}. The plan checks that your series have that label.`;
  const rows = [
    ...(counted === null
      ? queryRows(query, limited)
      : [changed(field, `Converted to \`requests\` and \`failures\`. ${ON_EVIDENCE}`, { metrics })]),
    ...(replaced.length > 0 ? [changed(field, relabelled)] : []),
    ...(wasWider ? [changed(field, WIDER)] : []),
  ];
  return accepted(rows, analysisInput);
};

export const leftOut = (field: Field, name: string, why: string): Row =>
  byHand(field, `The metric \`${name}\` is not converted, because ${why}.`);

const IN_CLUSTER = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/** `prometheus.monitoring` is a Service, `example.com` is not. */
const TOP_LEVEL = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;

/**
 * Converts an in-cluster URL to one that the runner can reach. null: it is external, has no namespace, or has
 * credentials or parameters.
 */
export const reachable = (address: string): string | null => {
  const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER.exec(address) ?? [];
  if (name === undefined || (svc === undefined && TOP_LEVEL.test(namespace)))
    return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
  const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
  return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};

export const addressRow = (field: Field, address: string = textAt(field)): Row => {
  const prometheus = reachable(address);
  if (prometheus !== null) return becomes(field, { prometheus });
  const why = /[@?]/.test(address)
    ? 'The URL may contain credentials'
    : 'The sources do not show how a runner can reach Prometheus';
  const text = `${why}. Create the secret \`PROMETHEUS_URL\` with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
  return { ...byHand(field, text), inputs: { prometheus: expression('secrets.PROMETHEUS_URL') } };
};

export const headersRow = (field: Field): Row => ({
  ...byHand(
    field,
    'Create the secret `PROMETHEUS_HEADERS` with one `Name: value` per line. The API server does not forward `Authorization`, so that header needs an `https://` URL that the runner can reach.',
  ),
  inputs: { 'prometheus-headers': expression('secrets.PROMETHEUS_HEADERS') },
});

export const UNVERIFIED = 'TLS certificates are always verified. Put a private CA in `prometheus-ca`.';

/**
 * A release that had analysis must not lose it in conversion. `address` is the Prometheus URL to use if no row sets
 * one.
 */
export const withFallbackPreset = (field: Field, rows: readonly Row[], address = ''): readonly Row[] => {
  const { config, inputs } = keysOf(rows);
  if ('metrics' in config || 'checks' in config) return rows;
  const text =
    'No metrics could be converted. `preset: auto` is used instead, which analyses standard error rate and latency metrics.';
  const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
  const added = [
    byHand(field, text, { metrics: [{ preset: 'auto' }] }),
    ...(hasAddress ? [] : [addressRow(field, address)]),
  ];
  return [...rows, ...added.map(remark)];
};
