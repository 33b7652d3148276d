import type { Authenticate } from '../ports/auth.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Http } from '../ports/http.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { SourcesSpec } from '../rollout/model/providers-spec.ts';
import { sourceOfSeveral } from './combined.ts';
import { createPrometheus } from './prometheus/index.ts';
import { checkingLabels } from './prometheus/lost-labels.ts';
import { BYTES_PER_SECOND } from './scrape/budget.ts';
import { createRouterScrape, createScrape } from './scrape/index.ts';
import { VENDORS } from './vendors/index.ts';
import { createVendorProvider } from './vendors/source.ts';
import { withVendor } from './vendors/with-prometheus.ts';

export interface SourcesOptions {
  readonly http: Http;
  readonly logIn?: Authenticate;
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy' | 'proxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

/** Where the metrics of a rollout come from; null: no source is named. */
export const createSources = (sources: SourcesSpec, options: SourcesOptions): MetricsProvider | null =>
  withVendor(ofPromql(sources, options), ofStore(sources, options));

const ofStore = ({ store: spec }: SourcesSpec, options: SourcesOptions): MetricsProvider | null => {
  const vendor = VENDORS.find(({ name }) => name === spec?.name);
  if (spec === undefined || vendor === undefined) return null;
  const http = (spec.login && options.logIn?.(spec.login)) ?? options.http;
  return createVendorProvider({ ...options, http, vendor, spec });
};

const ofPromql = (
  { prometheus, scrape, scrapeRouter }: SourcesSpec,
  options: SourcesOptions,
): MetricsProvider | null => {
  const store = prometheus === null ? null : createPrometheus({ ...options, spec: prometheus });
  // Together they keep to the limit.
  const bytesPerSecond = scrape === null || scrapeRouter === null ? BYTES_PER_SECOND : BYTES_PER_SECOND / 2;
  const pods = [
    ...(scrape === null ? [] : [createScrape({ ...options, spec: scrape, bytesPerSecond })]),
    ...(scrapeRouter === null ? [] : [createRouterScrape({ ...options, spec: scrapeRouter, bytesPerSecond })]),
  ];
  const source = pods.length === 0 ? store : sourceOfSeveral(pods, store, options.clock);
  return source === null ? null : checkingLabels(source);
};
