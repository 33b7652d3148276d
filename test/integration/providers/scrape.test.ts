import { createMetricsProvider } from '../../../src/adapters/providers/index.ts';
import { createAppPodScraper, createRouterPodScraper } from '../../../src/adapters/providers/scrape/index.ts';
import type { MetricsProvider } from '../../../src/base/ports/metrics-provider.ts';
import type { VersionRole } from '../../../src/base/util/units.ts';
import {
  type CountsByStatusCode,
  defineScrapeProviderConformanceTests,
  type ScrapeProviderFixture,
} from '../../conformance/scrape-source.ts';
import {
  buildAppPodListRef,
  buildPodCounterQuery,
  buildPodLatencyQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  POD_MEASURED_QUERY,
  type PodScrapeFixture,
  SCRAPE_START_TIME,
} from '../../unit/adapters/providers/pods.ts';

const APP_SCRAPE_SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;
const ROUTER_SCRAPE_SPEC = { namespace: 'ingress', service: 'web', port: '9102', path: '/metrics' } as const;
const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'ingress' },
  spec: { selector: { app: 'web' } },
};

/** Formats one version's counter and histogram in the Prometheus text format, with extra labels. */
const formatExposition = (counts: CountsByStatusCode[VersionRole], labels: string): string =>
  Object.entries(counts)
    .flatMap(([code, count]) => [
      `requests_total{${labels}code="${code}"} ${count}\n`,
      `latency_seconds_bucket{${labels}code="${code}",le="0.5"} ${count}\n`,
      `latency_seconds_bucket{${labels}code="${code}",le="+Inf"} ${count}\n`,
    ])
    .join('');

const buildScrapeFixture = (
  podFixture: PodScrapeFixture,
  source: MetricsProvider,
  pods: Readonly<Record<string, (counts: CountsByStatusCode) => string>>,
  formatVersionLabels: (version: VersionRole) => string,
): ScrapeProviderFixture => {
  let now = SCRAPE_START_TIME;
  const buildVersionFields = (version: VersionRole) => ({ version, podList: buildAppPodListRef(version) });
  return {
    source,
    counted: (version) =>
      buildPodCounterQuery({
        ...buildVersionFields(version),
        requests: `requests_total{${formatVersionLabels(version)}}`,
        failures: `requests_total{${formatVersionLabels(version)}code=~"5.."}`,
      }),
    latency: (version) =>
      buildPodLatencyQuery({
        ...buildVersionFields(version),
        histogram: `latency_seconds_bucket{${formatVersionLabels(version)}}`,
      }),
    measured: POD_MEASURED_QUERY,
    unknown: buildPodCounterQuery({ metric: 'unknown', requests: 'nothing_total', failures: 'nothing_total' }),
    show: (counts) => {
      for (const [name, render] of Object.entries(pods)) {
        if (counts === null) podFixture.pages.delete(name);
        else podFixture.pages.set(name, render(counts));
      }
    },
    answer: (text) => {
      for (const name of Object.keys(pods)) podFixture.pages.set(name, text);
    },
    pass: (ms) => {
      now += ms;
      podFixture.at(now);
    },
    now: () => now,
  };
};

const createAppPodFixture = (): PodScrapeFixture =>
  createPodScrapeFixture([buildScrapedPod('s-1'), buildScrapedPod('c-1', { app: 'canary' })]);
const APP_PODS = {
  's-1': (counts: CountsByStatusCode) => formatExposition(counts.stable, ''),
  'c-1': (counts: CountsByStatusCode) => formatExposition(counts.canary, ''),
};

const createRouterPodFixture = (): PodScrapeFixture =>
  createPodScrapeFixture([SERVICE, buildScrapedPod('web-1', { namespace: 'ingress', app: 'web' })]);
const formatServiceLabel = (version: VersionRole): string => `service="${version}",`;
const ROUTER_PODS = {
  'web-1': ({ stable, canary }: CountsByStatusCode) =>
    `${formatExposition(stable, formatServiceLabel('stable'))}${formatExposition(canary, formatServiceLabel('canary'))}`,
};

defineScrapeProviderConformanceTests("the app's pods", () => {
  const podFixture = createAppPodFixture();
  return buildScrapeFixture(
    podFixture,
    createAppPodScraper({ ...podFixture, spec: APP_SCRAPE_SPEC }),
    APP_PODS,
    () => '',
  );
});

defineScrapeProviderConformanceTests("the router's pods", () => {
  const podFixture = createRouterPodFixture();
  return buildScrapeFixture(
    podFixture,
    createRouterPodScraper({ ...podFixture, spec: ROUTER_SCRAPE_SPEC }),
    ROUTER_PODS,
    formatServiceLabel,
  );
});

defineScrapeProviderConformanceTests('one of several sources', () => {
  const podFixture = createAppPodFixture();
  const source = createMetricsProvider(
    { prometheus: null, podScrape: APP_SCRAPE_SPEC, routerScrape: null },
    podFixture,
  );
  if (source === null) throw new Error('a source was named');
  return buildScrapeFixture(podFixture, source, APP_PODS, () => '');
});
