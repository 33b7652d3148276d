import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { METRICS_VENDORS } from '../../../src/adapters/providers/vendors/index.ts';
import type { CountProvider } from '../../../src/base/ports/count-provider.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { getDeploymentFromPodName } from '../../sandbox/stores/counting.ts';
import { startMockMetricsProvider } from '../../sandbox/stores/index.ts';
import { buildProviderInputs } from '../../sandbox/stores/usages.ts';
import { startPrometheusWithDiscoveryDelay } from '../waits/store.ts';

export interface StartedBenchProvider {
  readonly inputs: Readonly<Record<string, string>>;
  /** How long to wait before the release, so that the provider has data for stable. */
  readonly pastMs: number;
  /** Returns the time of each request to the provider. */
  asked(): readonly number[];
  stop(): unknown;
}

/** A metrics provider, which is one row of the benchmark's table. */
export interface BenchProvider {
  readonly name: string;
  /** The path prefix of the provider's test files, and optionally a part of the tests' names. */
  readonly tests: readonly [path: string, name?: string];
  readonly triedOn: string;
  readonly age: string;
  /** Starts the provider in a sandbox. A string instead explains why no release is run. */
  readonly open: ((sandbox: Sandbox) => Promise<StartedBenchProvider>) | string;
}

const listPodScrapeTimes = ({ cluster }: Sandbox): readonly number[] =>
  cluster.calls.filter(({ path }) => /\/pods\/.*\/proxy/.test(path)).map(({ at }) => at);

const createPrometheusStarter =
  (scrape: string) =>
  async (sandbox: Sandbox): Promise<StartedBenchProvider> => {
    const { url, requests, stop } = await startPrometheusWithDiscoveryDelay(sandbox, 15_000);
    return {
      inputs: { prometheus: url, scrape, metrics: ERRORS_METRIC },
      pastMs: 90_000,
      asked: () => [...requests.map(({ at }) => at), ...listPodScrapeTimes(sandbox)],
      stop,
    };
  };

const startDirectScrape = async (sandbox: Sandbox): Promise<StartedBenchProvider> => ({
  inputs: { scrape: ':8080/metrics', metrics: ERRORS_METRIC },
  pastMs: 5_000,
  asked: () => listPodScrapeTimes(sandbox),
  stop: () => undefined,
});

const startWebMetricsServer = async ({ traffic }: Sandbox): Promise<StartedBenchProvider> => {
  const requestTimes: number[] = [];
  const server = createServer(({ url }, response) => {
    requestTimes.push(Date.now());
    const deploymentRecords = traffic.records.filter(({ pod }) => `/${getDeploymentFromPodName(pod ?? '')}` === url);
    response.end(
      JSON.stringify({
        requests: deploymentRecords.length,
        failures: deploymentRecords.filter(({ code }) => code >= 500).length,
      }),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/{{deployment}}`;
  const metrics = JSON.stringify([{ name: 'errors', url, requests: '$.requests', failures: '$.failures' }]);
  return { inputs: { metrics }, pastMs: 5_000, asked: () => requestTimes, stop: () => server.close() };
};

const toBenchProvider = ({ name, bucketMs, delayMs }: CountProvider): BenchProvider => {
  const recordingPath = join(import.meta.dirname, `../../integration/providers/recorded/${name}.json`);
  return {
    name: `\`store: ${name}\``,
    tests: ['test/integration/providers/vendors', `vendor ${name} against`],
    triedOn: existsSync(recordingPath)
      ? (JSON.parse(readFileSync(recordingPath, 'utf8')) as { readonly of: string }).of
      : '*mock*',
    age: `${delayMs / 1000} to ${(delayMs + bucketMs) / 1000} s`,
    open: async (sandbox) => {
      const { url, asked, stop } = await startMockMetricsProvider(name, sandbox, delayMs);
      return { inputs: buildProviderInputs(name, url), pastMs: delayMs + bucketMs, asked: () => asked, stop };
    },
  };
};

const SCRAPE_TESTS = ['test/integration/providers/scrape'] as const;
const NO_REQUESTS = 'counts no requests';

export const BENCH_PROVIDERS: readonly BenchProvider[] = [
  {
    name: '`prometheus`, `scrape: off`',
    tests: ['test/integration/providers/prometheus'],
    triedOn: 'Prometheus, VictoriaMetrics',
    age: 'one scrape interval, here 15 s',
    open: createPrometheusStarter('off'),
  },
  {
    name: '`prometheus`, pods read ahead',
    tests: ['test/unit/adapters/providers/scrape/direct'],
    triedOn: 'Prometheus',
    age: '1 s',
    open: createPrometheusStarter(''),
  },
  {
    name: '`prometheus-login`',
    tests: ['test/integration/providers/auth'],
    triedOn: 'moto (STS); *mocks*',
    age: 'one scrape interval',
    open: 'as `prometheus`',
  },
  { name: '`scrape`', tests: SCRAPE_TESTS, triedOn: 'kube-apiserver', age: '1 s', open: startDirectScrape },
  { name: '`scrape-router`', tests: SCRAPE_TESTS, triedOn: 'Traefik', age: '1 s', open: 'not measured' },
  ...METRICS_VENDORS.map(toBenchProvider),
  {
    name: '`url`',
    tests: ['test/integration/providers/web', 'web'],
    triedOn: '*mock*',
    age: '2 s',
    open: startWebMetricsServer,
  },
  {
    name: '`external`',
    tests: ['test/integration/providers/web', 'external'],
    triedOn: 'kube-apiserver; *mock* adapter',
    age: 'depends on the adapter',
    open: 'not measured',
  },
  {
    name: '`job`',
    tests: ['test/acceptance/checks/job-checks'],
    triedOn: 'the Job controller',
    age: "the Job's run time",
    open: NO_REQUESTS,
  },
  {
    name: '`preset: pods`',
    tests: ['test/acceptance/analysis/pods.test'],
    triedOn: '*sandbox*',
    age: 'one poll',
    open: NO_REQUESTS,
  },
];
