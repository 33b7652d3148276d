import type { Endpoint } from '../../rollout/model/endpoint.ts';
import { bindText, bindUrl } from '../../rollout/model/endpoint-placeholders.ts';
import { placeholdersIn, unclosedPlaceholders } from '../../rollout/model/placeholders.ts';
import { type AskedMetric, isRelative, PLACEHOLDERS } from '../../rollout/model/spec.ts';
import { parseJsonPath } from '../../util/json-path.ts';
import type { MetricFields } from '../metrics/metric-fields.ts';
import { entryOf, type MapTree, type Reports } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';
import { urlProblem } from './web.ts';

const LONGEST = 2_000;
const OF_ARM = ['deployment', 'service', 'arm', 'pods'];
const NAMES = ['namespace', 'deployment', 'service', 'route', 'arm'];
const EXAMPLES = Object.fromEntries(PLACEHOLDERS.map((name) => [name, 'a']));
const REQUIREMENT = String.raw`\s*(?:!?[\w./-]+|[\w./-]+\s*(?:==?|!=)\s*[\w.-]+|[\w./-]+\s+(?:not)?in\s*\([\w.,\s-]+\))\s*`;
const SELECTOR = new RegExp(`^${REQUIREMENT}(?:,${REQUIREMENT})*$`);

const has = (tree: MapTree, key: string): boolean => entryOf(tree, key) !== null;

export const isOfEndpoint = (tree: MapTree): boolean => has(tree, 'url') || has(tree, 'external');

/** `external` is the `query` of its metric, with the same limits. */
export const withQuery = (tree: MapTree): MapTree => {
  const external = entryOf(tree, 'external');
  const isAlone = !['query', 'requests', 'failures', 'histogram', 'preset'].some((key) => has(tree, key));
  return external !== null && isAlone ? { ...tree, entries: [...tree.entries, { ...external, key: 'query' }] } : tree;
};

const textOf = (
  { scalar, report }: MetricFields,
  key: string,
  known: readonly string[],
  problemOf: (text: string) => string | null,
): string => {
  const given = scalar(key);
  if (given === null) return '';
  const text = given.text.trim();
  const wrong = [
    ...(text === '' || text.length > LONGEST ? [`Expected 1 to ${LONGEST} characters`] : []),
    ...placeholdersIn(text).flatMap(({ name }) =>
      known.includes(name) ? [] : [`Unknown placeholder ${quote(name)}${suggestion(name, known)}`],
    ),
    ...(unclosedPlaceholders(text).length > 0 ? ['A `{{` has no closing `}}`'] : []),
  ];
  for (const message of wrong.length > 0 ? wrong : [problemOf(text)])
    if (message !== null) report(given.place, message);
  return text;
};

const example = (text: string): string => bindText({ kind: 'web' }, text, EXAMPLES);

const pathProblem = (text: string): string | null => {
  const path = parseJsonPath(example(text));
  return path.ok
    ? null
    : `Unsupported JSONPath syntax at ${quote(path.problem)}. With \`url\`, select one value, such as \`$.a.b\`, \`$.list[0]\` or \`$.list[?(@.name == "a")].count\``;
};

const nameProblem = (text: string): string | null =>
  /^\w[\w.:@|-]*$/.test(example(text))
    ? null
    : `Invalid external metric name ${quote(text)}. Replace \`/\` with \`|\`, and put labels in \`labels\``;

const selectorProblem = (text: string): string | null =>
  SELECTOR.test(example(text))
    ? null
    : `Invalid label selector ${quote(text)}. Use the form \`deployment={{deployment}},queue=orders\``;

export const readEndpointQuery = (fields: MetricFields, key: string): string => {
  // What does not belong to it is reported by its key.
  if (has(fields.tree, 'external')) return key === 'query' ? textOf(fields, 'external', NAMES, nameProblem) : '';
  return key === 'histogram' ? '' : textOf(fields, key, NAMES, pathProblem);
};

const FOREIGN: Readonly<Record<string, readonly string[]>> = {
  url: ['histogram', 'preset', 'language'],
  external: ['url', 'query', 'requests', 'failures', 'histogram', 'preset', 'language'],
};

/** null: it is a metric of another source. */
export const readEndpoint = (fields: MetricFields): Endpoint | null => {
  const { tree, report, placeOf } = fields;
  const own = has(tree, 'external') ? 'external' : 'url';
  if (own === 'url' && has(tree, 'labels')) report(placeOf('labels'), '`labels` is only valid with `external`');
  if (!isOfEndpoint(tree)) return null;
  const gives =
    own === 'url'
      ? 'takes `requests` and `failures`, or `query`'
      : 'returns one value to check with `min`, `max` or `max-increase`';
  for (const { key, place } of tree.entries)
    if (FOREIGN[own]?.includes(key)) report(place, `\`${key}\` cannot be combined with \`${own}\`, which ${gives}`);
  if (own === 'external') return { kind: 'external', labels: textOf(fields, 'labels', NAMES, selectorProblem) };
  const wrong = (url: string): string | null =>
    urlProblem(bindUrl(url.startsWith('/') ? `https://web${url}` : url, EXAMPLES));
  return { kind: 'web', url: textOf(fields, 'url', PLACEHOLDERS, wrong) };
};

const uses = (text: string, names: readonly string[]): boolean =>
  placeholdersIn(text).some(({ name }) => names.includes(name));

/**
 * Also reports valid metrics that cannot detect a bad version. One value for both versions is a valid gate unless they
 * are compared.
 */
export const atEndpoint = (
  metric: AskedMetric,
  endpoint: Endpoint,
  { tree, placeOf }: MetricFields,
  { reportBlind, warn }: Reports,
): AskedMetric => {
  const where = endpoint.kind === 'web' ? endpoint.url : endpoint.labels;
  const compared = metric.kind === 'counted' ? [metric.requests, metric.failures] : [];
  if (metric.kind === 'measured' && isRelative(metric)) compared.push(metric.query);
  if (compared.some((text) => !uses(`${where} ${text}`, OF_ARM)))
    reportBlind(
      'metric-compares-with-itself',
      tree.place,
      `Metric ${quote(metric.name)} reads the same data for canary and stable, so it cannot compare them. Select by \`{{deployment}}\`, \`{{service}}\` or \`{{arm}}\``,
    );
  if (metric.kind === 'counted' && uses(where, ['window']))
    reportBlind(
      'endpoint-window-as-total',
      placeOf('url'),
      '`requests` and `failures` must be cumulative counters. Use `query` for a value over `{{window}}`',
    );
  if (metric.kind === 'counted' && uses(/^(?:service:\/\/[^/]+\/|https?:\/\/)[^/]+/.exec(where)?.[0] ?? '', OF_ARM))
    warn(
      'endpoint-per-pod-totals',
      `Metric ${quote(metric.name)} queries one pod per version at a time, so every pod must report the total for its version. Use \`scrape\` for per-pod counters`,
    );
  return { ...metric, endpoint };
};
