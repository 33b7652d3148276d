import type { MetricEndpoint } from '../../base/model/endpoint.ts';
import { bindEndpointQueryPlaceholders, bindUrlPlaceholders } from '../../base/model/endpoint-placeholders.ts';
import { type ConfiguredMetric, hasRelativeThreshold } from '../../base/model/metric-spec.ts';
import { findPlaceholders, findUnclosedPlaceholders } from '../../base/model/placeholders.ts';
import { PLACEHOLDERS } from '../../base/model/spec.ts';
import { parseJsonPath } from '../../base/util/json-path.ts';
import type { MetricFields } from '../metrics/metric-fields.ts';
import type { ConfigReporter } from '../text/reporter.ts';
import { findMapEntry, type MapTree } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';
import { findMetricUrlProblem } from './web.ts';

export const MAX_FIELD_LENGTH = 2_000;
const VERSION_PLACEHOLDERS = ['deployment', 'service', 'arm', 'pods'];
const NAME_PLACEHOLDERS = ['namespace', 'deployment', 'service', 'route', 'arm'];
const SAMPLE_PLACEHOLDER_VALUES = Object.fromEntries(PLACEHOLDERS.map((name) => [name, 'a']));
const LABEL_REQUIREMENT_PATTERN = String.raw`\s*(?:!?[\w./-]+|[\w./-]+\s*(?:==?|!=)\s*[\w.-]+|[\w./-]+\s+(?:not)?in\s*\([\w.,\s-]+\))\s*`;
const LABEL_SELECTOR = new RegExp(`^${LABEL_REQUIREMENT_PATTERN}(?:,${LABEL_REQUIREMENT_PATTERN})*$`);

const hasKey = (tree: MapTree, key: string): boolean => findMapEntry(tree, key) !== null;

export const isEndpointMetric = (tree: MapTree): boolean => hasKey(tree, 'url') || hasKey(tree, 'external');

/** Copies a metric's `external` key to `query`, so that it is parsed with the same thresholds as any other query. */
export const copyExternalKeyToQuery = (tree: MapTree): MapTree => {
  const external = findMapEntry(tree, 'external');
  const hasNoOtherQuery = !['query', 'requests', 'failures', 'histogram', 'preset'].some((key) => hasKey(tree, key));
  return external !== null && hasNoOtherQuery
    ? { ...tree, entries: [...tree.entries, { ...external, key: 'query' }] }
    : tree;
};

const readTemplatedField = (
  { readScalar, report }: MetricFields,
  key: string,
  allowedPlaceholders: readonly string[],
  findProblem: (text: string) => string | null,
): string => {
  const node = readScalar(key);
  if (node === null) return '';
  const text = node.text.trim();
  const errors: string[] = [];
  if (text === '' || text.length > MAX_FIELD_LENGTH) errors.push(`Expected 1 to ${MAX_FIELD_LENGTH} characters`);
  for (const { name } of findPlaceholders(text))
    if (!allowedPlaceholders.includes(name))
      errors.push(`Unknown placeholder ${quoteUserValue(name)}${suggestClosestName(name, allowedPlaceholders)}`);
  if (findUnclosedPlaceholders(text).length > 0) errors.push('A `{{` has no closing `}}`');
  const formatProblem = errors.length === 0 ? findProblem(text) : null;
  if (formatProblem !== null) errors.push(formatProblem);
  for (const message of errors) report(node.place, message);
  return text;
};

const fillSamplePlaceholders = (text: string): string =>
  bindEndpointQueryPlaceholders({ kind: 'web' }, text, SAMPLE_PLACEHOLDER_VALUES);

const findJsonPathProblem = (text: string): string | null => {
  const path = parseJsonPath(fillSamplePlaceholders(text));
  return path.ok
    ? null
    : `Unsupported JSONPath syntax at ${quoteUserValue(path.problem)}. With \`url\`, select one value, such as \`$.a.b\`, \`$.list[0]\` or \`$.list[?(@.name == "a")].count\``;
};

const findExternalMetricNameProblem = (text: string): string | null =>
  /^\w[\w.:@|-]*$/.test(fillSamplePlaceholders(text))
    ? null
    : `Invalid external metric name ${quoteUserValue(text)}. Replace \`/\` with \`|\`, and put labels in \`labels\``;

const findLabelSelectorProblem = (text: string): string | null =>
  LABEL_SELECTOR.test(fillSamplePlaceholders(text))
    ? null
    : `Invalid label selector ${quoteUserValue(text)}. Use the form \`deployment={{deployment}},queue=orders\``;

export const readEndpointQuery = (fields: MetricFields, key: string): string => {
  // Keys that cannot be combined with `external` are skipped here, because `readMetricEndpoint` reports them.
  if (hasKey(fields.tree, 'external'))
    return key === 'query'
      ? readTemplatedField(fields, 'external', NAME_PLACEHOLDERS, findExternalMetricNameProblem)
      : '';
  return key === 'histogram' ? '' : readTemplatedField(fields, key, NAME_PLACEHOLDERS, findJsonPathProblem);
};

const INCOMPATIBLE_KEYS: Readonly<Record<string, readonly string[]>> = {
  url: ['histogram', 'preset', 'language'],
  external: ['url', 'query', 'requests', 'failures', 'histogram', 'preset', 'language'],
};

/** Reads a metric's `url` or `external` source. Returns null if the metric has neither key. */
export const readMetricEndpoint = (fields: MetricFields): MetricEndpoint | null => {
  const { tree, report, locateKey } = fields;
  const sourceKey = hasKey(tree, 'external') ? 'external' : 'url';
  if (sourceKey === 'url' && hasKey(tree, 'labels'))
    report(locateKey('labels'), '`labels` is only valid with `external`');
  if (!isEndpointMetric(tree)) return null;
  const usageHint =
    sourceKey === 'url'
      ? 'takes `requests` and `failures`, or `query`'
      : 'returns one value to check with `min`, `max` or `max-increase`';
  for (const { key, place } of tree.entries)
    if (INCOMPATIBLE_KEYS[sourceKey]?.includes(key))
      report(place, `\`${key}\` cannot be combined with \`${sourceKey}\`, which ${usageHint}`);
  if (sourceKey === 'external')
    return {
      kind: 'external',
      labels: readTemplatedField(fields, 'labels', NAME_PLACEHOLDERS, findLabelSelectorProblem),
    };
  const findUrlTemplateProblem = (url: string): string | null =>
    findMetricUrlProblem(
      bindUrlPlaceholders(url.startsWith('/') ? `https://web${url}` : url, SAMPLE_PLACEHOLDER_VALUES),
    );
  return { kind: 'web', url: readTemplatedField(fields, 'url', PLACEHOLDERS, findUrlTemplateProblem) };
};

const usesPlaceholder = (text: string, names: readonly string[]): boolean =>
  findPlaceholders(text).some(({ name }) => names.includes(name));

/**
 * Adds a `url` or `external` source to a metric, and reports a metric that cannot detect a bad version. Reading the
 * same data for canary and stable is only reported if the metric compares the two.
 */
export const attachMetricEndpoint = (
  metric: ConfiguredMetric,
  metricEndpoint: MetricEndpoint,
  { tree, locateKey }: MetricFields,
  { reportIneffectiveGate, warn }: ConfigReporter,
): ConfiguredMetric => {
  const urlOrLabels = metricEndpoint.kind === 'web' ? metricEndpoint.url : metricEndpoint.labels;
  const comparedQueries = metric.kind === 'counted' ? [metric.requests, metric.failures] : [];
  if (metric.kind === 'measured' && hasRelativeThreshold(metric)) comparedQueries.push(metric.query);
  if (comparedQueries.some((text) => !usesPlaceholder(`${urlOrLabels} ${text}`, VERSION_PLACEHOLDERS)))
    reportIneffectiveGate(
      'metric-compares-with-itself',
      tree.place,
      `Metric ${quoteUserValue(metric.name)} reads the same data for canary and stable, so it cannot compare them. Select by \`{{deployment}}\`, \`{{service}}\` or \`{{arm}}\``,
    );
  if (metric.kind === 'counted' && usesPlaceholder(urlOrLabels, ['window']))
    reportIneffectiveGate(
      'endpoint-window-as-total',
      locateKey('url'),
      '`requests` and `failures` must be cumulative counters. Use `query` for a value over `{{window}}`',
    );
  if (
    metric.kind === 'counted' &&
    usesPlaceholder(/^(?:service:\/\/[^/]+\/|https?:\/\/)[^/]+/.exec(urlOrLabels)?.[0] ?? '', VERSION_PLACEHOLDERS)
  )
    warn(
      'endpoint-per-pod-totals',
      `Metric ${quoteUserValue(metric.name)} queries one pod per version at a time, so every pod must report the total for its version. Use \`scrape\` for per-pod counters`,
    );
  return { ...metric, metricEndpoint };
};
