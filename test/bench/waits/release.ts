import { join } from 'node:path';
import { type Sandbox, startSandbox } from '../../sandbox/index.ts';
import type { RunResult } from '../../sandbox/runner/index.ts';
import { ERRORS_METRIC, shopObjects } from '../../sandbox/shop.ts';
import { startStore } from './store.ts';

const ROOT = join(import.meta.dirname, '../../..');
const WEIGHTS = [5, 10, 20, 50, 80];
const STEP_SECONDS = 10;
const RPS = 200;
/** Of a pod before the start. */
const SCRAPES = 6;
/** As the components of test/e2e/ have it. */
const PACE = { startDelayMs: 700, stopDelayMs: 5_000, routeStatusDelayMs: 100, routeApplyDelayMs: 200 } as const;
/** The store of the sandbox is not asked. */
const NEVER_MS = 2_000_000_000;

const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const queryOf = (name: string, query: string): string => `- { name: ${name}, query: '${query}', max: 0.5, unit: s }\n`;
const P99 = queryOf(
  'p99 latency',
  `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${PODS}}[{{window}}])))`,
);
const MEAN = queryOf(
  'mean latency',
  `sum(http_request_duration_seconds_sum{${PODS}}) / sum(http_request_duration_seconds_count{${PODS}})`,
);
/** A version that never fails has no series for this selector. */
const ERRORS_ONLY = `- { name: errors, query: 'sum(rate(http_requests_total{${PODS}, code=~"5.."}[{{window}}])) or vector(0)', max: 0.5 }\n`;

/** The same release, judged in another way. */
export interface Way {
  readonly name: string;
  readonly metrics: string;
  readonly scrapeSeconds: number;
}

export const WAYS = {
  counted: { name: 'counted, scraped every second', metrics: ERRORS_METRIC, scrapeSeconds: 1 },
  query: { name: '`query` with {{window}}, every second', metrics: P99, scrapeSeconds: 1 },
  errorsOnly: { name: '`query` for errors only, every second', metrics: ERRORS_ONLY, scrapeSeconds: 1 },
  slowCounted: { name: 'counted, every 15 s', metrics: ERRORS_METRIC, scrapeSeconds: 15 },
  slowWindow: { name: '`query` with {{window}}, every 15 s', metrics: P99, scrapeSeconds: 15 },
  slowPlain: { name: '`query` without, every 15 s', metrics: MEAN, scrapeSeconds: 15 },
} as const satisfies Readonly<Record<string, Way>>;

export interface Played {
  readonly run: RunResult;
  readonly startedAt: number;
  readonly endedAt: number;
  /** Beside the time that its steps were asked to take. */
  readonly beyondMs: number;
  readonly lost: number;
}

const inputsOf = ({ metrics }: Way, prometheus: string): Readonly<Record<string, string>> => ({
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

const openShop = async (): Promise<Sandbox> => {
  const sandbox = await startSandbox({ pace: PACE, prometheus: { scrapeIntervalMs: NEVER_MS } });
  sandbox.cluster.apply(shopObjects());
  await sandbox.ready('shop', 'checkout');
  const { endpoints, rules } = sandbox.cluster.dataPlane;
  await sandbox.until('the gateway', () => rules.size > 0 && endpoints.get('shop/checkout')?.length === 3);
  sandbox.traffic.start({ rps: RPS, target: 'httproute/checkout' });
  return sandbox;
};

/** One release of a good version, from the start of the action to its exit. `laterMs`: between scrapes it begins when it likes. */
export const release = async (way: Way, laterMs: number): Promise<Played> => {
  const sandbox = await openShop();
  const scrapeMs = way.scrapeSeconds * 1000;
  const store = await startStore(sandbox, scrapeMs);
  await new Promise((resolve) => setTimeout(resolve, 10_000 + SCRAPES * scrapeMs + laterMs));
  const startedAt = Date.now();
  const run = await sandbox.run({
    bundle: join(ROOT, 'dist/index.js'),
    actionFile: join(ROOT, 'action.yml'),
    skipPost: true,
    inputs: inputsOf(way, store.url),
    timeoutMs: 30 * 60_000,
  });
  const endedAt = Date.now();
  const { lost } = sandbox.traffic.report();
  await store.stop();
  await sandbox.stop();
  return { run, startedAt, endedAt, lost, beyondMs: endedAt - startedAt - WEIGHTS.length * STEP_SECONDS * 1000 };
};
