import type { RuleId } from '../../findings/catalog/index.ts';
import { atInput } from '../../findings/position.ts';
import type { SourcesSpec } from '../../rollout/model/providers-spec.ts';
import type { Result } from '../../util/units.ts';
import { isOfEndpoint } from '../endpoints/metric.ts';
import { readWeb } from '../endpoints/web.ts';
import type { Parts } from '../parts.ts';
import { type Reading, scalarOf, soundOf, textOf } from '../text/fields.ts';
import { entryOf, type MapTree } from '../text/tree.ts';
import { listed } from '../text/words.ts';
import { prometheusOf } from './prometheus.ts';
import { addressWarnings } from './prometheus-address.ts';
import { headerWarnings } from './prometheus-headers.ts';
import { OFF, parseRouterScrape, parseScrape, scrapeWarnings } from './scrape.ts';

const SCRAPE_INPUTS = ['scrape', 'scrape-router'];

/** Reads the inputs that define where metrics come from, and reports every error. */
export const readSources = (reader: Reading): SourcesSpec => ({
  prometheus: prometheusOf(reader),
  ...readScrapeSettings(reader),
  scrapeRouter: readSourceInput(reader, 'scrape-router', parseRouterScrape),
  ...readWeb(reader),
});

/**
 * Reads the metric sources for a command on an existing rollout. Prometheus is dropped if its headers or CA are
 * invalid, because requests would otherwise fail much later, at the provider.
 */
export const soundSources = (reader: Reading): SourcesSpec => {
  let isValid = ['prometheus', 'prometheus-ca'].every(
    (name) => reader.given(name) === null || soundOf(reader, name) !== null,
  );
  const prometheus = prometheusOf({
    ...reader,
    report: (place, message) => {
      isValid = false;
      reader.report(place, message);
    },
  });
  return {
    prometheus: isValid ? prometheus : null,
    ...readScrapeSettings(reader),
    scrapeRouter: readSourceInput(reader, 'scrape-router', parseRouterScrape),
    ...readWeb(reader),
  };
};

const readScrapeSettings = (reader: Reading): Pick<SourcesSpec, 'scrape' | 'scrapeOff'> => {
  const scrape = readSourceInput(reader, 'scrape', parseScrape);
  return scrape === null && reader.given('scrape') !== null ? { scrape, scrapeOff: true } : { scrape };
};

const readSourceInput = <Source>(
  reader: Reading,
  name: string,
  parse: (text: string) => Result<Source | null, string>,
): Source | null => {
  const tree = scalarOf(reader, name);
  const source = tree === null ? null : parse(tree.text.trim());
  if (tree !== null && source?.ok === false) reader.report(tree.place, source.problem);
  return source?.ok === true ? source.value : null;
};

/** Returns true if a source input is set to anything but `off`. A malformed value counts as set. */
const isSourceEnabled = (reader: Reading, name: string): boolean =>
  reader.given(name) !== null && scalarOf(reader, name)?.text.trim() !== OFF;

/** Reports metrics that none of the configured sources can provide. */
export const reportWithoutSource = (reader: Reading, metrics: Parts['metrics']): void => {
  warnOfUnusedScraping(reader, metrics);
  if (reader.given('metrics') === null || isSourceEnabled(reader, 'prometheus') || reader.unread('prometheus')) return;
  if (SCRAPE_INPUTS.some((name) => isSourceEnabled(reader, name) || reader.unread(name))) {
    reportQueriesWithoutPrometheus(reader);
    return;
  }
  if (reader.given('store') !== null) {
    for (const { place } of listPromqlMetricEntries(reader))
      reader.report(
        place,
        '`preset`, `histogram` and `language: promql` require `prometheus` or `scrape`. `store` only supports `requests` and `failures`, or `query`, in its own query language',
      );
    return;
  }
  if (listMetricEntries(reader).some(isOfEndpoint) && listPromqlMetricEntries(reader).every(isPodsPresetEntry)) return;
  const canUseScraping = metrics === null || metrics.length === 0 || metrics.some(({ kind }) => kind !== 'measured');
  const scrapeHint = canUseScraping ? ', or set `scrape` to read the pods directly' : '';
  reader.report(
    atInput('prometheus'),
    `\`prometheus\` is missing, and \`metrics\` needs a provider. Set a URL such as \`service://monitoring/prometheus:9090\`${scrapeHint}`,
  );
};

const listMetricEntries = (reader: Reading): readonly MapTree[] => {
  const list = reader.given('metrics')?.tree;
  return (list?.kind === 'list' ? list.items : []).filter((item) => item.kind === 'map');
};

const isPodsPresetEntry = ({ entries }: MapTree): boolean =>
  entries.some(({ key, value }) => key === 'preset' && value.kind === 'scalar' && value.text === 'pods');

/**
 * Lists the entries of `metrics` that are read from Prometheus or by scraping, and not from `store`, a `url` or the
 * External Metrics API.
 */
const listPromqlMetricEntries = (reader: Reading): readonly MapTree[] => {
  const entries = listMetricEntries(reader).filter((item) => !isOfEndpoint(item));
  const bypassesStore = (item: MapTree): boolean =>
    ['preset', 'histogram', 'language'].some((key) => {
      const value = entryOf(item, key)?.value;
      return value?.kind === 'scalar' && value.text !== 'pods';
    });
  return reader.given('store') === null ? entries : entries.filter(bypassesStore);
};

const reportQueriesWithoutPrometheus = (reader: Reading): void => {
  for (const item of listPromqlMetricEntries(reader)) {
    const query = entryOf(item, 'query');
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
const warnOfUnusedScraping = (reader: Reading, metrics: Parts['metrics']): void => {
  if (metrics === null || metrics.some(({ kind, store }) => kind !== 'measured' && store === undefined)) return;
  if (reader.given('metrics') === null && reader.unread('metrics')) return;
  const unusedInputs = SCRAPE_INPUTS.filter((name) => isSourceEnabled(reader, name));
  if (unusedInputs.length === 0) return;
  reader.warn(
    'scrape-unused',
    `${listed(unusedInputs)} ${unusedInputs.length === 1 ? 'is' : 'are'} unused, because no metric has \`requests\`, \`histogram\` or \`preset\`${reader.given('store') === null ? '' : ' outside `store`'}`,
  );
};

const WARNING_FINDERS_BY_INPUT: Readonly<Record<string, readonly [RuleId, (text: string) => readonly string[]]>> = {
  prometheus: ['address-normalised', addressWarnings],
  'store-url': ['address-normalised', addressWarnings],
  scrape: ['scrape-address-normalised', scrapeWarnings],
  'prometheus-headers': ['headers-suspect', headerWarnings],
  'store-headers': ['headers-suspect', headerWarnings],
  'web-headers': ['headers-suspect', headerWarnings],
  'load-headers': ['headers-suspect', headerWarnings],
  'events-headers': ['headers-suspect', headerWarnings],
};

/**
 * Warns about URLs and headers that are not used exactly as written, or that look like a mistake. The warnings never
 * quote their values.
 */
export const warnOfSources = (reader: Reading): void => {
  for (const [name, [rule, listWarnings]] of Object.entries(WARNING_FINDERS_BY_INPUT)) {
    const tree = reader.given(name)?.tree;
    if (tree?.kind === 'scalar' && textOf(reader, name) !== null)
      for (const warning of listWarnings(tree.text)) reader.warn(rule, `\`${name}\`: ${warning}`);
  }
};
