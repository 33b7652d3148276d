import { join } from 'node:path';
import { type Sandbox, startSandbox } from '../../sandbox/index.ts';
import type { RunResult } from '../../sandbox/runner/index.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { startPrometheusWithDiscoveryDelay } from './store.ts';

const ROOT = join(import.meta.dirname, '../../..');
const WEIGHTS = [5, 10, 20, 50, 80];
const STEP_SECONDS = 10;
const RPS = 200;
/** The number of times that each stable pod is scraped before the release starts. */
const WARM_UP_SCRAPES = 6;
/** These delays match those of the real components in test/e2e/. */
const CLUSTER_DELAYS = {
  startDelayMs: 700,
  stopDelayMs: 5_000,
  routeStatusDelayMs: 100,
  routeApplyDelayMs: 200,
} as const;
/** This scrape interval disables the sandbox's own Prometheus, which the benchmark does not query. */
const NEVER_MS = 2_000_000_000;

const POD_MATCHERS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const buildLatencyMetric = (name: string, query: string): string =>
  `- { name: ${name}, query: '${query}', max: 0.5, unit: s }\n`;
const P99_LATENCY_METRIC = buildLatencyMetric(
  'p99 latency',
  `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${POD_MATCHERS}}[{{window}}])))`,
);
const MEAN_LATENCY_METRIC = buildLatencyMetric(
  'mean latency',
  `sum(http_request_duration_seconds_sum{${POD_MATCHERS}}) / sum(http_request_duration_seconds_count{${POD_MATCHERS}})`,
);
/** A version that never fails has no series for this selector. */
const ERRORS_ONLY_METRIC = `- { name: errors, query: 'sum(rate(http_requests_total{${POD_MATCHERS}, code=~"5.."}[{{window}}])) or vector(0)', max: 0.5 }\n`;

/** The metrics and scrape interval with which the benchmark's release is analysed. */
export interface BenchMetricsSetup {
  readonly name: string;
  readonly metrics: string;
  readonly scrapeSeconds: number;
}

export const BENCH_METRICS_SETUPS = {
  counted: { name: 'counters, scraped every second', metrics: ERRORS_METRIC, scrapeSeconds: 1 },
  query: { name: '`query` with {{window}}, every second', metrics: P99_LATENCY_METRIC, scrapeSeconds: 1 },
  errorsOnly: { name: '`query` for errors only, every second', metrics: ERRORS_ONLY_METRIC, scrapeSeconds: 1 },
  slowCounted: { name: 'counters, scraped every 15 s', metrics: ERRORS_METRIC, scrapeSeconds: 15 },
  slowWindow: { name: '`query` with {{window}}, scraped every 15 s', metrics: P99_LATENCY_METRIC, scrapeSeconds: 15 },
  slowPlain: {
    name: '`query` without {{window}}, scraped every 15 s',
    metrics: MEAN_LATENCY_METRIC,
    scrapeSeconds: 15,
  },
} as const satisfies Readonly<Record<string, BenchMetricsSetup>>;

export interface TimedGoodRelease {
  readonly run: RunResult;
  readonly startedAt: number;
  readonly endedAt: number;
  /** The release's duration minus the configured duration of its steps. */
  readonly beyondMs: number;
  readonly lost: number;
}

const buildActionInputs = ({ metrics }: BenchMetricsSetup, prometheus: string): Readonly<Record<string, string>> => ({
  deployment: 'checkout',
  namespace: 'shop',
  route: 'httproute/checkout',
  image: 'registry.example/checkout:2.0.0',
  prometheus,
  metrics,
  weights: WEIGHTS.join(', '),
  interval: `${STEP_SECONDS}s`,
  comment: 'false',
  'commit-status': 'false',
});

const startSandboxWithTraffic = async (): Promise<Sandbox> => {
  const sandbox = await startSandbox({ pace: CLUSTER_DELAYS, prometheus: { scrapeIntervalMs: NEVER_MS } });
  sandbox.cluster.apply(buildShopObjects());
  await sandbox.ready('shop', 'checkout');
  const { endpoints, rules } = sandbox.cluster.dataPlane;
  await sandbox.until('the gateway', () => rules.size > 0 && endpoints.get('shop/checkout')?.length === 3);
  sandbox.traffic.start({ rps: RPS, target: 'httproute/checkout' });
  return sandbox;
};

/**
 * Runs one release of a good version, from the action's start to its exit. `startDelayMs` shifts the start relative to
 * the scrapes.
 */
export const runTimedGoodRelease = async (
  setup: BenchMetricsSetup,
  startDelayMs: number,
): Promise<TimedGoodRelease> => {
  const sandbox = await startSandboxWithTraffic();
  const scrapeMs = setup.scrapeSeconds * 1000;
  const prometheus = await startPrometheusWithDiscoveryDelay(sandbox, scrapeMs);
  await new Promise((resolve) => setTimeout(resolve, 10_000 + WARM_UP_SCRAPES * scrapeMs + startDelayMs));
  const startedAt = Date.now();
  const run = await sandbox.run({
    bundle: join(ROOT, 'dist/index.js'),
    actionFile: join(ROOT, 'action.yml'),
    skipPost: true,
    inputs: buildActionInputs(setup, prometheus.url),
    timeoutMs: 30 * 60_000,
  });
  const endedAt = Date.now();
  const { lost } = sandbox.traffic.report();
  await prometheus.stop();
  await sandbox.close();
  return { run, startedAt, endedAt, lost, beyondMs: endedAt - startedAt - WEIGHTS.length * STEP_SECONDS * 1000 };
};
