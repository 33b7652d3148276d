import { type Finding, finding } from '../../findings/finding.ts';
import type { Clock } from '../../ports/clock.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { type Ms, problem } from '../../util/units.ts';
import { noData } from '../samples.ts';
import { type ExternalOptions, readExternal } from './external.ts';
import { type Page, type PageOptions, readPage } from './page.ts';
import { findingOf, type Reading, sampleOf } from './reading.ts';
import { type Counts, readWeb } from './request.ts';

export type EndpointOptions = PageOptions & ExternalOptions & { readonly clock: Pick<Clock, 'now'> };

/** Two requests every two seconds are no load for somebody's own server. */
const WEB_EVERY_MS: Ms = 2_000;
/** An adapter that stamps its values with the time of the question still has them from a store's last scrape. */
const EXTERNAL_LATE_MS: Ms = 15_000;
/** Before the start, to see whether several pods take turns in answering. */
const FURTHER_POLLS = 4;

type Read = readonly [BoundQuery, Reading];
type Poller = (queries: readonly BoundQuery[], at: Ms, counts: Counts, signal: AbortSignal) => Promise<readonly Read[]>;

/** One request for each address, however many metrics and arms read it. */
const pollerOf =
  (options: EndpointOptions): Poller =>
  (queries, at, counts, signal) => {
    const pages = new Map<string, Promise<Page>>();
    const read = async (query: BoundQuery): Promise<Reading> => {
      if (query.kind === 'measured' && (query.counters || query.points))
        return problem({ why: 'empty', message: 'nothing is known of what the number is made of' });
      if (query.endpoint?.kind !== 'web') return readExternal(options, query, at, signal);
      const { url } = query.endpoint;
      const asked = pages.get(url) ?? readPage(options, url, signal);
      pages.set(url, asked);
      const page = await asked;
      return page.ok ? readWeb(query, page.value, at, counts) : page;
    };
    return Promise.all(queries.map(async (query): Promise<Read> => [query, await read(query)]));
  };

const fallsOf = ([query, reading]: Read): readonly Finding[] => {
  const series =
    reading.ok && reading.value.kind === 'counters' ? [...reading.value.requests, ...reading.value.failures] : [];
  if (!series.some(({ points }) => points.some(([, value], index) => value < (points[index - 1]?.[1] ?? 0)))) return [];
  const advice =
    'Let the endpoint tell the total of all pods of a version since their start. Counters of single pods are read by `scrape`, a number of the last minutes by `query`.';
  const message = 'Asked about stable, its counters fell from one answer to the next.';
  return [finding('counter-decreases', whereOf(query), message, advice)];
};

/** How long after a weight its first value may be of it. */
const lateOf = ([query, reading]: Read, now: Ms): Ms => {
  if (query.endpoint?.kind === 'web') return WEB_EVERY_MS;
  return Math.max(EXTERNAL_LATE_MS, reading.ok && reading.value.kind === 'value' ? now - reading.value.at : 0);
};

const check = async (
  poll: Poller,
  queries: readonly BoundQuery[],
  now: Ms,
  signal: AbortSignal,
): Promise<SourceCheck> => {
  const counts: Counts = new Map();
  const first = await poll(queries, now, counts, signal);
  let last: readonly Read[] = first;
  for (let turn = 1; turn <= FURTHER_POLLS; turn += 1) {
    const counted = last.flatMap(([query, reading]) => (reading.ok && query.kind === 'counted' ? [query] : []));
    last = await poll(counted, now + turn, counts, signal);
  }
  const found = first.flatMap(([query, reading]) => (reading.ok ? [] : [findingOf(query, reading.problem)]));
  const once = found.filter(
    (one) => one.code !== 'metrics-unreachable' || one === found.find(({ message }) => message === one.message),
  );
  return {
    findings: [...once, ...last.flatMap(fallsOf)],
    scrapeIntervalMs: Math.max(WEB_EVERY_MS, ...first.map((one) => lateOf(one, now))),
    paceMs: WEB_EVERY_MS,
  };
};

/** Web endpoints and the External Metrics API: they tell what is now, and remember nothing. */
export const createEndpoints = (options: EndpointOptions): MetricsProvider => {
  const poll = pollerOf(options);
  const counts: Counts = new Map();
  return {
    check: (queries, signal) => check(poll, queries, options.clock.now(), signal),
    sample: async (queries, _from, to, signal) => {
      // Stable alone is asked before the start. Counted from then, it would have minutes that the canary has not.
      const kept = queries.some(({ arm }) => arm === 'canary') ? counts : new Map();
      return (await poll(queries, to, kept, signal)).map((one) => sampleOf(...one));
    },
    history: async (queries) =>
      queries.filter(({ kind }) => kind !== 'measured').map((query) => noData(query, 'empty')),
  };
};
