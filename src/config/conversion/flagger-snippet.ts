// Writes pasted Flagger metrics as entries of `metrics`. A provider's address, headers and Secret are never read.

import { stringify } from 'yaml';
import { roundOffFloatError } from '../../base/promql/arithmetic.ts';
import { parsePromql } from '../../base/promql/expression.ts';
import { recogniseQuery } from '../../base/promql/recognise.ts';
import { getOwnValue } from '../../base/util/shape.ts';
import { getScalarText } from '../hints/numbers.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { getOutcomeThatRaisesRatio, getRatioOrPercentScale, parseCounterRatio } from '../metrics/counter-ratios.ts';
import { inferQueryScale } from '../metrics/query-scale.ts';
import { hasPerVersionPlaceholder, MAX_QUERY_LENGTH } from '../metrics/syntax.ts';
import { isCredentialName } from '../text/credentials.ts';
import { isDnsSubdomain } from '../text/names.ts';
import { findMapEntry, type MapTree, type Tree, toPlainData } from '../text/tree.ts';
import { isRangeSensitiveQuery } from './query-shape.ts';
import {
  compactQueryWhitespace,
  NO_VERSION_SELECTOR_PROBLEM,
  rewriteQueryWithVersionPlaceholders,
} from './version-selectors.ts';

const SUCCESS_RATE_METRIC = 'request-success-rate';
const DURATION_METRIC = 'request-duration';
/** Stands for a query that the user must supply. It is valid, but matches no series. */
const MISSING_QUERY = 'max(YOUR_QUERY{pod=~"{{pods}}"})';
/** A threshold of this many seconds on a quantile or a mean was probably copied from `request-duration`, which is in ms. */
const MIN_IMPLAUSIBLE_SECONDS = 100;

export const hasAnyKey = (entry: MapTree, ...keys: readonly string[]): boolean =>
  entry.entries.some(({ key }) => keys.includes(key));

export const findNestedMap = (tree: Tree | undefined, ...[key, ...rest]: readonly string[]): MapTree | null => {
  if (tree?.kind !== 'map') return null;
  return key === undefined ? tree : findNestedMap(findMapEntry(tree, key)?.value, ...rest);
};

const getNestedText = (entry: MapTree, parent: string, key: string): string => {
  const map = findNestedMap(entry, parent);
  return map === null ? '' : getScalarText(map, key);
};

const getTemplateSpec = (template: MapTree): MapTree => findNestedMap(template, 'spec') ?? template;
const getProviderType = (template: MapTree): string => getNestedText(getTemplateSpec(template), 'provider', 'type');
const getTemplateName = (template: MapTree): string => getNestedText(template, 'metadata', 'name');

export const isMetricTemplate = (entry: MapTree): boolean =>
  getScalarText(entry, 'kind') === 'MetricTemplate' || getProviderType(entry) !== '';

export const isBuiltInMetric = (entry: MapTree): boolean =>
  [SUCCESS_RATE_METRIC, DURATION_METRIC].includes(getScalarText(entry, 'name')) &&
  !hasAnyKey(entry, 'query', 'templateRef');

/** Flagger's older `threshold` is a minimum for the built-in success rate, and a maximum for all other metrics. */
const readLimit = (metric: MapTree, key: 'min' | 'max'): string => {
  if (hasAnyKey(metric, 'thresholdRange')) return getNestedText(metric, 'thresholdRange', key);
  const isMinimum = isBuiltInMetric(metric) && getScalarText(metric, 'name') === SUCCESS_RATE_METRIC;
  return getScalarText(metric, key) || (isMinimum === (key === 'min') ? getScalarText(metric, 'threshold') : '');
};

const formatEntry = (entry: object, notes: readonly string[]): string =>
  [...new Set(notes)].map((note) => `# ${note}\n`).join('') + stringify([entry], { lineWidth: 0 });

/** One preset replaces both built-in metrics, because their series depend on the router, which is not known yet. */
const formatBuiltInMetrics = (metrics: readonly MapTree[]): string => {
  const preset: { preset: string; ceiling?: string; bound?: string } = { preset: 'auto' };
  const notes = ["The preset compares the canary's error rate and latency with stable's."];
  for (const metric of metrics) {
    const [min, max] = [Number.parseFloat(readLimit(metric, 'min')), readLimit(metric, 'max')];
    if (getScalarText(metric, 'name') === SUCCESS_RATE_METRIC) {
      if (min > 0 && min < 100) preset.ceiling = `${Number((100 - min).toFixed(6))}%`;
      if (min === 100) notes.push('To fail on a single error, add a `query` for the error rate with `max: 0`.');
    } else if (Number.parseFloat(max) > 0) {
      preset.bound = Number.isFinite(Number(max)) ? `${max}ms` : max;
      notes.push('Requests above `bound`, a bucket boundary, count as slow. For a fixed limit on p99, add a `query`.');
    }
  }
  return formatEntry(preset, notes);
};

/** Replaces Flagger's variables, which `TemplateFunctions` in pkg/apis/flagger/v1beta1/metric.go defines. */
const replaceVariables = (query: string, metric: MapTree, target: string, notes: string[]): string => {
  const values = { target, name: target, ingress: '{{route}}', interval: '{{window}}' };
  return compactQueryWhitespace(query)
    .replace(/\{\{\s*service\s*\}\}(?=-canary|-primary)/g, target)
    .replace(/\{\{\s*(variables\.)?(\w+)\s*\}\}/g, (_, prefix: string | undefined, name: string) => {
      if (prefix === undefined) return getOwnValue(values, name) ?? `{{${name}}}`;
      const value = isCredentialName(name) ? '' : getNestedText(metric, 'templateVariables', name);
      if (value === '') notes.push(`Replace YOUR_${name.toUpperCase()} with the variable's value.`);
      return value || `YOUR_${name.toUpperCase()}`;
    });
};

const convertQuery = (metric: MapTree, template: MapTree, deployment: string, notes: string[]): string => {
  const source = getScalarText(getTemplateSpec(template), 'query');
  if (source.trim() === '' || source.length > MAX_QUERY_LENGTH) {
    notes.push("Replace the query with the MetricTemplate's. The next run shows how to write its variables.");
    return MISSING_QUERY;
  }
  if (/\{\{\s*printf\b/.test(source)) {
    notes.push('This metric is not converted, because its query calls `printf`. Write that text with placeholders.');
    return MISSING_QUERY;
  }
  if (['', 'prometheus'].includes(getProviderType(template))) {
    const rewritten = rewriteQueryWithVersionPlaceholders(replaceVariables(source, metric, deployment, notes), {
      deployment,
      services: [deployment, `${deployment}-canary`],
      appLabelValues: [],
      canaryOnlyLabels: {},
      sharesOneService: false,
    });
    if (rewritten.ok) return rewritten.value.query;
    if (rewritten.problem !== NO_VERSION_SELECTOR_PROBLEM) {
      notes.push(`This metric is not converted, because ${rewritten.problem}.`);
      return MISSING_QUERY;
    }
  } else {
    notes.push("Set `store` for this provider. Its queries may differ from Flagger's: docs/metrics/vendors.md");
  }
  const query = replaceVariables(source, metric, '{{deployment}}', notes).replaceAll(
    '{{deployment}}-canary',
    '{{service}}',
  );
  if (hasPerVersionPlaceholder(query))
    notes.push('Check that the label with the placeholder differs between canary and stable.');
  else notes.push('This query reads the same data for canary and stable. Select by `{{pods}}` or `{{deployment}}`.');
  return query;
};

/** Writes a threshold with its unit, if the query shows it. A threshold in the unit of a built-in metric is corrected. */
const convertLimit = (key: 'min' | 'max', text: string, query: string, notes: string[]): string | number => {
  const limit = Number(text);
  if (!Number.isFinite(limit)) return text;
  const ratio = parseCounterRatio(parsePromql(query));
  const ratioScale = ratio && getRatioOrPercentScale(ratio);
  if (ratioScale === 100) return `${limit}%`;
  if (ratioScale === 1) {
    const isSuccessRatio = ratio !== null && getOutcomeThatRaisesRatio(ratio) === 'successes';
    if (limit < 1 || (limit === 1 && (key === 'min' || isSuccessRatio))) return `${roundOffFloatError(limit * 100)}%`;
    notes.push(`The query returns a ratio from 0 to 1, so ${limit} is taken as a percentage.`);
    return `${limit}%`;
  }
  const timeScale = inferQueryScale(query, 'time');
  if (timeScale === null || timeScale.isGuess) return limit;
  if (timeScale.fullScaleValue !== 1) return `${limit}ms`;
  if (limit < MIN_IMPLAUSIBLE_SECONDS || !/histogram_quantile|_seconds\w*_sum/.test(query)) return `${limit}s`;
  notes.push(`The query returns seconds, but ${limit} is taken as milliseconds.`);
  return `${limit}ms`;
};

const chooseExampleThreshold = (query: string): Readonly<Record<string, string>> => {
  const ratio = parseCounterRatio(parsePromql(query));
  const outcome = ratio && getRatioOrPercentScale(ratio) && getOutcomeThatRaisesRatio(ratio);
  if (outcome !== null) return outcome === 'successes' ? { min: '99%' } : { max: '1%' };
  const { statistic, factor = 0 } = recogniseQuery(query)?.formula ?? {};
  if (statistic === 'failure-ratio') return factor < 0 ? { min: '99%' } : { max: '1%' };
  if (inferQueryScale(query, 'time')?.isGuess === false) return { max: '500ms' };
  // The query does not show which direction is worse, and a limit on the wrong one could never fail.
  return { 'max-increase': '20%', 'max-decrease': '20%' };
};

/** `template` holds the query. It is the metric itself if the query is inline, or if only a template was pasted. */
const formatQueryMetric = (name: string, metric: MapTree, template: MapTree, deployment: string): string => {
  const notes: string[] = [];
  let query = convertQuery(metric, template, deployment, notes);
  const interval = getScalarText(metric, 'interval');
  if (interval !== '' && isRangeSensitiveQuery(query)) query = query.replaceAll('{{window}}', interval);
  const entry: Record<string, unknown> = { name, query };
  for (const key of ['min', 'max'] as const) {
    const limit = readLimit(metric, key);
    if (limit !== '') entry[key] = hasAnyKey(metric, 'unit') ? limit : convertLimit(key, limit, query, notes);
  }
  for (const { key, value } of metric.entries) if (METRIC_KEYS.includes(key)) entry[key] ??= toPlainData(value);
  if (['min', 'max', 'max-increase', 'max-decrease'].some((key) => key in entry)) return formatEntry(entry, notes);
  notes.push("The threshold is an example. Use `min` and `max` from the Canary's `thresholdRange`.");
  return formatEntry({ ...entry, ...chooseExampleThreshold(query) }, notes);
};

/** Returns the YAML for Flagger's metrics and MetricTemplates. Its comments say what is left for the user to do. */
export const formatFlaggerMetrics = (entries: readonly MapTree[], target: string): string => {
  const deployment = isDnsSubdomain(target) ? target : 'your-deployment';
  const templatesByName = new Map(entries.filter(isMetricTemplate).map((entry) => [getTemplateName(entry), entry]));
  const findTemplate = (metric: MapTree): MapTree | undefined =>
    hasAnyKey(metric, 'templateRef') ? templatesByName.get(getNestedText(metric, 'templateRef', 'name')) : undefined;
  const usedTemplates = new Set(entries.map(findTemplate));
  const builtInMetrics = entries.filter(isBuiltInMetric);

  const parts: string[] = [];
  if (builtInMetrics.length > 0 || entries.length === 0) parts.push(formatBuiltInMetrics(builtInMetrics));
  for (const entry of entries) {
    if (isBuiltInMetric(entry) || usedTemplates.has(entry)) continue;
    const name = getScalarText(entry, 'name') || getTemplateName(entry) || `metric ${parts.length + 1}`;
    parts.push(formatQueryMetric(name, entry, findTemplate(entry) ?? entry, deployment));
  }
  return parts.join('').trimEnd();
};
