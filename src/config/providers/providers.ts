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

const POD_SOURCES = ['scrape', 'scrape-router'];

/** Where metrics come from; every mistake is reported. */
export const readSources = (reading: Reading): SourcesSpec => ({
  prometheus: prometheusOf(reading),
  ...scrapeOf(reading),
  scrapeRouter: parsed(reading, 'scrape-router', parseRouterScrape),
  ...readWeb(reading),
});

/** For a command: without its headers or certificates, the URL would only fail much later, at the provider. */
export const soundSources = (reading: Reading): SourcesSpec => {
  let isSound = ['prometheus', 'prometheus-ca'].every(
    (name) => reading.given(name) === null || soundOf(reading, name) !== null,
  );
  const prometheus = prometheusOf({
    ...reading,
    report: (place, message) => {
      isSound = false;
      reading.report(place, message);
    },
  });
  return {
    prometheus: isSound ? prometheus : null,
    ...scrapeOf(reading),
    scrapeRouter: parsed(reading, 'scrape-router', parseRouterScrape),
    ...readWeb(reading),
  };
};

const scrapeOf = (reading: Reading): Pick<SourcesSpec, 'scrape' | 'scrapeOff'> => {
  const scrape = parsed(reading, 'scrape', parseScrape);
  return scrape === null && reading.given('scrape') !== null ? { scrape, scrapeOff: true } : { scrape };
};

const parsed = <Source>(
  reading: Reading,
  name: string,
  parse: (text: string) => Result<Source | null, string>,
): Source | null => {
  const tree = scalarOf(reading, name);
  const source = tree === null ? null : parse(tree.text.trim());
  if (tree !== null && source?.ok === false) reading.report(tree.place, source.problem);
  return source?.ok === true ? source.value : null;
};

/** Set, and not to `off`. A malformed value counts as set. */
const isEnabled = (reading: Reading, name: string): boolean =>
  reading.given(name) !== null && scalarOf(reading, name)?.text.trim() !== OFF;

/** Every metric must have a source that can answer it. */
export const reportWithoutSource = (reading: Reading, metrics: Parts['metrics']): void => {
  warnOfUnread(reading, metrics);
  if (reading.given('metrics') === null || isEnabled(reading, 'prometheus') || reading.unread('prometheus')) return;
  if (POD_SOURCES.some((name) => isEnabled(reading, name) || reading.unread(name))) {
    reportQueries(reading);
    return;
  }
  if (reading.given('store') !== null) {
    for (const { place } of inPromql(reading))
      reading.report(
        place,
        '`preset`, `histogram` and `language: promql` require `prometheus` or `scrape`. `store` only supports `requests` and `failures`, or `query`, in its own query language',
      );
    return;
  }
  if (itemsOf(reading).some(isOfEndpoint) && inPromql(reading).every(isOfPods)) return;
  const counts = metrics === null || metrics.length === 0 || metrics.some(({ kind }) => kind !== 'measured');
  const other = counts ? ', or set `scrape` to read the pods directly' : '';
  reading.report(
    atInput('prometheus'),
    `\`prometheus\` is missing, and \`metrics\` needs a provider. Set a URL such as \`service://monitoring/prometheus:9090\`${other}`,
  );
};

const itemsOf = (reading: Reading): readonly MapTree[] => {
  const list = reading.given('metrics')?.tree;
  return (list?.kind === 'list' ? list.items : []).filter((item) => item.kind === 'map');
};

const isOfPods = ({ entries }: MapTree): boolean =>
  entries.some(({ key, value }) => key === 'preset' && value.kind === 'scalar' && value.text === 'pods');

/** The metrics that do not use `store`. */
const inPromql = (reading: Reading): readonly MapTree[] => {
  const all = itemsOf(reading).filter((item) => !isOfEndpoint(item));
  const isOwn = (item: MapTree): boolean =>
    ['preset', 'histogram', 'language'].some((key) => {
      const value = entryOf(item, key)?.value;
      return value?.kind === 'scalar' && value.text !== 'pods';
    });
  return reading.given('store') === null ? all : all.filter(isOwn);
};

const reportQueries = (reading: Reading): void => {
  for (const item of inPromql(reading)) {
    const query = entryOf(item, 'query');
    if (query !== null)
      reading.report(
        query.place,
        '`query` requires `prometheus`. Direct scraping reads counters and histograms, but cannot evaluate PromQL',
      );
  }
};

/** Pods have nothing for a `query`, so that a source of pods alone is a misunderstanding or left over. */
const warnOfUnread = (reading: Reading, metrics: Parts['metrics']): void => {
  if (metrics === null || metrics.some(({ kind, store }) => kind !== 'measured' && store === undefined)) return;
  if (reading.given('metrics') === null && reading.unread('metrics')) return;
  const useless = POD_SOURCES.filter((name) => isEnabled(reading, name));
  if (useless.length === 0) return;
  reading.warn(
    'scrape-unused',
    `${listed(useless)} ${useless.length === 1 ? 'is' : 'are'} unused, because no metric has \`requests\`, \`histogram\` or \`preset\`${reading.given('store') === null ? '' : ' outside `store`'}`,
  );
};

const WARNINGS: Readonly<Record<string, readonly [RuleId, (text: string) => readonly string[]]>> = {
  prometheus: ['address-normalised', addressWarnings],
  'store-url': ['address-normalised', addressWarnings],
  scrape: ['scrape-address-normalised', scrapeWarnings],
  'prometheus-headers': ['headers-suspect', headerWarnings],
  'store-headers': ['headers-suspect', headerWarnings],
  'web-headers': ['headers-suspect', headerWarnings],
  'load-headers': ['headers-suspect', headerWarnings],
  'events-headers': ['headers-suspect', headerWarnings],
};

/** Addresses and headers that are not used as written, or that look like a mistake. No value is quoted. */
export const warnOfSources = (reading: Reading): void => {
  for (const [name, [rule, warningsFor]] of Object.entries(WARNINGS)) {
    const tree = reading.given(name)?.tree;
    if (tree?.kind === 'scalar' && textOf(reading, name) !== null)
      for (const warning of warningsFor(tree.text)) reading.warn(rule, `\`${name}\`: ${warning}`);
  }
};
