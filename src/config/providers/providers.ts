import type { RuleId } from '../../findings/catalog/index.ts';
import { getInputPosition } from '../../findings/position.ts';
import type { SourcesSpec } from '../../model/providers-spec.ts';
import type { Result } from '../../util/units.ts';
import { isEndpointMetric } from '../endpoints/metric.ts';
import { readWebSource } from '../endpoints/web.ts';
import type { InputName } from '../inputs/inputs.ts';
import { getInputDefinition } from '../inputs/inputs.ts';
import type { ParsedInputs } from '../parsed-inputs.ts';
import { type ConfigReader, getScalarInput, getValidInput, locateInput, readTextInput } from '../text/fields.ts';
import { findMapEntry, type MapTree } from '../text/tree.ts';
import { formatBacktickList } from '../text/words.ts';
import { readPrometheusSpec } from './prometheus.ts';
import { listProviderUrlWarnings } from './prometheus-address.ts';
import { listHeaderWarnings } from './prometheus-headers.ts';
import { listScrapeWarnings, parseRouterScrapeInput, parseScrapeInput, SCRAPE_OFF } from './scrape.ts';

const SCRAPE_INPUTS: readonly InputName[] = ['scrape', 'scrape-router'];

/** Reads the inputs that define where metrics come from, and reports every error. */
export const readMetricSources = (reader: ConfigReader): SourcesSpec => ({
  prometheus: readPrometheusSpec(reader),
  ...readScrapeSettings(reader),
  scrapeRouter: readSourceInput(reader, 'scrape-router', parseRouterScrapeInput),
  ...readWebSource(reader),
});

/**
 * Reads the metric sources for a command on an existing rollout. Prometheus is dropped if its headers or CA are
 * invalid, because requests would otherwise fail much later, at the provider.
 */
export const readValidMetricSources = (reader: ConfigReader): SourcesSpec => {
  let isValid = (['prometheus', 'prometheus-ca'] as const).every(
    (name) => reader.getInput(name) === null || getValidInput(reader, name) !== null,
  );
  const prometheus = readPrometheusSpec({
    ...reader,
    report: (place, message) => {
      isValid = false;
      reader.report(place, message);
    },
  });
  return {
    prometheus: isValid ? prometheus : null,
    ...readScrapeSettings(reader),
    scrapeRouter: readSourceInput(reader, 'scrape-router', parseRouterScrapeInput),
    ...readWebSource(reader),
  };
};

const readScrapeSettings = (reader: ConfigReader): Pick<SourcesSpec, 'scrape' | 'scrapeOff'> => {
  const scrape = readSourceInput(reader, 'scrape', parseScrapeInput);
  return scrape === null && reader.getInput('scrape') !== null ? { scrape, scrapeOff: true } : { scrape };
};

const readSourceInput = <Source>(
  reader: ConfigReader,
  name: InputName,
  parse: (text: string) => Result<Source | null, string>,
): Source | null => {
  const text = getScalarInput(reader, name)?.text.trim() ?? getInputDefinition(name).defaultValue;
  if (text === null) return null;
  const source = parse(text);
  if (source.ok) return source.value;
  reader.report(locateInput(reader, name), source.problem);
  return null;
};

/** Returns true if a source input is set to anything but `off`. A malformed value counts as set. */
const isSourceEnabled = (reader: ConfigReader, name: InputName): boolean =>
  reader.getInput(name) !== null && getScalarInput(reader, name)?.text.trim() !== SCRAPE_OFF;

/** Reports metrics that none of the configured sources can provide. */
export const reportMissingMetricSource = (reader: ConfigReader, metrics: ParsedInputs['metrics']): void => {
  warnOfUnusedScraping(reader, metrics);
  if (
    reader.getInput('metrics') === null ||
    isSourceEnabled(reader, 'prometheus') ||
    reader.isPossiblyUnread('prometheus')
  )
    return;
  if (SCRAPE_INPUTS.some((name) => isSourceEnabled(reader, name) || reader.isPossiblyUnread(name))) {
    reportQueriesWithoutPrometheus(reader);
    return;
  }
  if (reader.getInput('store') !== null) {
    for (const { place } of listPromqlMetricEntries(reader))
      reader.report(
        place,
        '`preset`, `histogram` and `language: promql` require `prometheus` or `scrape`. `store` only supports `requests` and `failures`, or `query`, in its own query language',
      );
    return;
  }
  if (listMetricEntries(reader).some(isEndpointMetric) && listPromqlMetricEntries(reader).every(isPodsPresetEntry))
    return;
  const canUseScraping = metrics === null || metrics.length === 0 || metrics.some(({ kind }) => kind !== 'measured');
  const scrapeHint = canUseScraping ? ', or set `scrape` to read the pods directly' : '';
  reader.report(
    getInputPosition('prometheus'),
    `\`prometheus\` is missing, and \`metrics\` needs a provider. Set a URL such as \`service://monitoring/prometheus:9090\`${scrapeHint}`,
  );
};

const listMetricEntries = (reader: ConfigReader): readonly MapTree[] => {
  const list = reader.getInput('metrics')?.tree;
  return (list?.kind === 'list' ? list.items : []).filter((item) => item.kind === 'map');
};

const isPodsPresetEntry = ({ entries }: MapTree): boolean =>
  entries.some(({ key, value }) => key === 'preset' && value.kind === 'scalar' && value.text === 'pods');

/**
 * Lists the entries of `metrics` that are read from Prometheus or by scraping, and not from `store`, a `url` or the
 * External Metrics API.
 */
const listPromqlMetricEntries = (reader: ConfigReader): readonly MapTree[] => {
  const entries = listMetricEntries(reader).filter((item) => !isEndpointMetric(item));
  const bypassesStore = (item: MapTree): boolean =>
    ['preset', 'histogram', 'language'].some((key) => {
      const value = findMapEntry(item, key)?.value;
      return value?.kind === 'scalar' && value.text !== 'pods';
    });
  return reader.getInput('store') === null ? entries : entries.filter(bypassesStore);
};

const reportQueriesWithoutPrometheus = (reader: ConfigReader): void => {
  for (const item of listPromqlMetricEntries(reader)) {
    const query = findMapEntry(item, 'query');
    if (query !== null)
      reader.report(
        query.place,
        '`query` requires `prometheus`. Direct scraping reads counters and histograms, but cannot evaluate PromQL',
      );
  }
};

/**
 * Warns if `scrape` or `scrape-router` is set but no metric can use it. Direct scraping cannot evaluate a `query`, so
 * the input is a misunderstanding or a leftover.
 */
const warnOfUnusedScraping = (reader: ConfigReader, metrics: ParsedInputs['metrics']): void => {
  if (metrics === null || metrics.some(({ kind, store }) => kind !== 'measured' && store === undefined)) return;
  if (reader.getInput('metrics') === null && reader.isPossiblyUnread('metrics')) return;
  const unusedInputs = SCRAPE_INPUTS.filter((name) => isSourceEnabled(reader, name));
  if (unusedInputs.length === 0) return;
  reader.warn(
    'scrape-unused',
    `${formatBacktickList(unusedInputs)} ${unusedInputs.length === 1 ? 'is' : 'are'} unused, because no metric has \`requests\`, \`histogram\` or \`preset\`${reader.getInput('store') === null ? '' : ' outside `store`'}`,
  );
};

const WARNING_FINDERS: readonly (readonly [InputName, RuleId, (text: string) => readonly string[]])[] = [
  ['prometheus', 'address-normalised', listProviderUrlWarnings],
  ['store-url', 'address-normalised', listProviderUrlWarnings],
  ['scrape', 'scrape-address-normalised', listScrapeWarnings],
  ['prometheus-headers', 'headers-suspect', listHeaderWarnings],
  ['store-headers', 'headers-suspect', listHeaderWarnings],
  ['web-headers', 'headers-suspect', listHeaderWarnings],
  ['load-headers', 'headers-suspect', listHeaderWarnings],
  ['events-headers', 'headers-suspect', listHeaderWarnings],
];

/**
 * Warns about URLs and headers that are not used exactly as written, or that look like a mistake. The warnings never
 * quote their values.
 */
export const warnOfSuspectUrlsAndHeaders = (reader: ConfigReader): void => {
  for (const [name, rule, listWarnings] of WARNING_FINDERS) {
    const tree = reader.getInput(name)?.tree;
    if (tree?.kind === 'scalar' && readTextInput(reader, name) !== null)
      for (const warning of listWarnings(tree.text)) reader.warn(rule, `\`${name}\`: ${warning}`);
  }
};
