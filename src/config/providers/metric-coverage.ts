// Checks that every metric has a source that can provide it, and that every scrape endpoint has a metric.

import { buildWholeInputPosition } from '../../base/findings/position.ts';
import { isEndpointMetric } from '../endpoints/metric.ts';
import type { InputName } from '../inputs/inputs.ts';
import type { ParsedInputs } from '../parsed-inputs.ts';
import { type ConfigReader, getScalarInput } from '../reader/fields.ts';
import { findMapEntry, type MapTree } from '../text/tree.ts';
import { formatBacktickList } from '../text/words.ts';
import { SCRAPE_OFF } from './scrape.ts';

const SCRAPE_INPUTS: readonly InputName[] = ['scrape', 'scrape-router'];

/** Returns true if an input such as `prometheus` or `scrape` is set to anything but `off`, even a malformed value. */
const isSourceEnabled = (reader: ConfigReader, name: InputName): boolean =>
  reader.getInput(name) !== null && getScalarInput(reader, name)?.text.trim() !== SCRAPE_OFF;

/** Rejects metrics that none of the configured sources can provide. */
export const rejectMetricsWithoutSource = (reader: ConfigReader, metrics: ParsedInputs['metrics']): void => {
  if (
    reader.getInput('metrics') === null ||
    isSourceEnabled(reader, 'prometheus') ||
    reader.isPossiblyUnread('prometheus')
  )
    return;
  if (SCRAPE_INPUTS.some((name) => isSourceEnabled(reader, name) || reader.isPossiblyUnread(name))) {
    rejectQueriesWithoutPrometheus(reader);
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
  if (
    listMetricEntries(reader).some(isEndpointMetric) &&
    listPromqlMetricEntries(reader).every(isProviderlessPresetEntry)
  )
    return;
  const canUseScraping = metrics === null || metrics.length === 0 || metrics.some(({ kind }) => kind !== 'measured');
  const scrapeHint = canUseScraping ? ', or set `scrape` to read the pods directly' : '';
  reader.report(
    buildWholeInputPosition('prometheus'),
    `\`prometheus\` is missing, and \`metrics\` needs a provider. Set a URL such as \`service://monitoring/prometheus:9090\`${scrapeHint}`,
  );
};

const listMetricEntries = (reader: ConfigReader): readonly MapTree[] => {
  const list = reader.getInput('metrics')?.tree;
  return (list?.kind === 'list' ? list.items : []).filter((item) => item.kind === 'map');
};

/** These presets read the Kubernetes API, and need no metrics provider. */
const PROVIDERLESS_PRESETS: readonly string[] = ['pods', 'logs'];

const isProviderlessPresetEntry = ({ entries }: MapTree): boolean =>
  entries.some(
    ({ key, value }) => key === 'preset' && value.kind === 'scalar' && PROVIDERLESS_PRESETS.includes(value.text),
  );

/**
 * Lists the entries of `metrics` that are read from Prometheus or by scraping, and not from `store`, a `url` or the
 * External Metrics API.
 */
const listPromqlMetricEntries = (reader: ConfigReader): readonly MapTree[] => {
  const entries = listMetricEntries(reader).filter((item) => !isEndpointMetric(item));
  const bypassesStore = (item: MapTree): boolean =>
    ['preset', 'histogram', 'language'].some((key) => {
      const value = findMapEntry(item, key)?.value;
      return value?.kind === 'scalar' && !PROVIDERLESS_PRESETS.includes(value.text);
    });
  return reader.getInput('store') === null ? entries : entries.filter(bypassesStore);
};

const rejectQueriesWithoutPrometheus = (reader: ConfigReader): void => {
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
 * Warns if `scrape` or `scrape-router` is set but no metric can use it. Direct scraping cannot evaluate a `query`
 * metric.
 */
export const warnOfUnusedScraping = (reader: ConfigReader, metrics: ParsedInputs['metrics']): void => {
  if (metrics === null || metrics.some(({ kind, provider }) => kind !== 'measured' && provider === undefined)) return;
  if (reader.getInput('metrics') === null) return;
  const unusedInputs = SCRAPE_INPUTS.filter((name) => isSourceEnabled(reader, name));
  if (unusedInputs.length === 0) return;
  reader.warn(
    'scrape-unused',
    `${formatBacktickList(unusedInputs)} ${unusedInputs.length === 1 ? 'is' : 'are'} unused, because no metric has \`requests\`, \`histogram\` or \`preset\`${reader.getInput('store') === null ? '' : ' outside `store`'}`,
  );
};
