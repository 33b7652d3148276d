import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { type ActionInputs, type ActionRun, BUNDLE } from '../harness/action.ts';
import { type AuditEvent, readAuditEvents } from '../harness/audit.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  openCase,
  runActionOnStack,
  runActionWatchingWeights,
} from '../harness/case.ts';
import { getArrayAtPath, getStringAtPath } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import {
  SLOW_PROMETHEUS_URL,
  SLOW_SCRAPE_SECONDS,
  startSlowPrometheus,
  waitForSlowPrometheusSamples,
} from '../harness/slow-prometheus.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatAlignedTable } from '../harness/table.ts';
import type { WeightSpan } from '../harness/weight-watch.ts';

const NAMESPACE = 'measures';

/** The steps of the measured release, and how many times the startup is timed. */
interface MeasurementPlan {
  readonly weights: readonly number[];
  readonly stepSeconds: number;
  readonly starts: number;
}

const MEASUREMENT_PLANS: Readonly<Record<'full' | 'short', MeasurementPlan>> = {
  full: { weights: [5, 10, 20, 50, 80], stepSeconds: 10, starts: 20 },
  short: { weights: [20, 50], stepSeconds: 15, starts: 3 },
};
const MAX_BUNDLE_BYTES = 7 * 2 ** 20;

const computeEventsPerMinute = (events: readonly AuditEvent[], spans: readonly WeightSpan[]): number => {
  const eventsInSpans = events.filter(({ at }) => spans.some(({ from, to }) => at >= from && at < to));
  const minutes = spans.reduce((sum, { from, to }) => sum + to - from, 0) / 60_000;
  return Math.round(eventsInSpans.length / minutes);
};

/**
 * Returns each step's span, from a second after its weight was written until its verdict. The time after the verdict
 * prepares the next weight.
 */
const listBakeSpans = (
  held: readonly WeightSpan[],
  { result }: ActionRun,
  { weights }: MeasurementPlan,
): readonly WeightSpan[] =>
  weights.flatMap((weight, index) => {
    const span = held.find((candidate) => Math.abs(candidate.weight - weight / 100) < 0.0005);
    const endedAt = Date.parse(getStringAtPath(getArrayAtPath(result, 'steps')[index], 'endedAt'));
    return span === undefined ? [] : [{ ...span, from: span.from + 1000, to: endedAt }];
  });

const formatAsSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** The time in ms that a release spent in addition to the step intervals that the user configured. */
interface ReleaseOverhead {
  readonly before: number;
  /** The time from the first weight to the last verdict, minus the intervals. */
  readonly within: number;
  readonly after: number;
  readonly beyond: number;
}

const computeReleaseOverhead = (
  { weights, stepSeconds }: MeasurementPlan,
  held: readonly WeightSpan[],
  run: ActionRun,
): ReleaseOverhead => {
  const firstWeightAt = held.find(({ weight }) => weight > 0)?.from ?? Number.NaN;
  const lastVerdictAt = Date.parse(getStringAtPath(getArrayAtPath(run.result, 'steps').at(-1), 'endedAt'));
  const stepsMs = weights.length * stepSeconds * 1000;
  return {
    before: firstWeightAt - run.startedAt,
    within: lastVerdictAt - firstWeightAt - stepsMs,
    after: run.endedAt - lastVerdictAt,
    beyond: run.endedAt - run.startedAt - stepsMs,
  };
};

const expectApiRequestRate = (
  context: SuiteContext,
  plan: MeasurementPlan,
  user: string,
  held: readonly WeightSpan[],
  run: ActionRun,
): void => {
  const { claims, stack } = context;
  const events = readAuditEvents(stack.auditLog, user);
  const spans = listBakeSpans(held, run, plan);
  const computeRate = (isProxied: boolean): number =>
    computeEventsPerMinute(
      events.filter(({ subresource }) => (subresource === 'proxy') === isProxied),
      spans,
    );
  const directRate = computeRate(false);
  const hasAllSteps = spans.length === plan.weights.length;
  claims.claim(
    'at most 60 API requests a minute during a step',
    hasAllSteps && directRate <= 60,
    `${directRate} a minute`,
  );
  claims.note("metrics queries through the API server's proxy", `${computeRate(true)} a minute`);
};

const measureStartupTime = async (context: SuiteContext, inputs: ActionInputs, times: number): Promise<void> => {
  const { claims, full } = context;
  const starts: number[] = [];
  for (let attempt = 0; attempt < times; attempt += 1) {
    const { firstLineMs } = await runActionOnStack(context, inputs);
    starts.push(firstLineMs);
    claims.figure({ kind: 'latency', description: 'first log line', ms: firstLineMs });
  }
  const label = 'time to the first log line (limit for the median: 2 s)';
  if (full) claims.claim(label, computeSampleMedian(starts) <= 2000, formatMedianAndRange(starts, 'ms'));
  else claims.note(label, formatMedianAndRange(starts, 'ms')); // The short form has too few samples for an assertion.
};

const POD_MATCHERS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const COUNTER_METRICS = [
  {
    name: 'errors',
    requests: `http_requests_total{${POD_MATCHERS}}`,
    failures: `http_requests_total{${POD_MATCHERS}, code=~"5.."}`,
  },
];
const buildP99Query = (window: string): string =>
  `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${POD_MATCHERS}}[${window}])))`;
const WINDOWED_QUERY_METRICS = [{ name: 'p99 latency', query: buildP99Query('{{window}}'), max: 0.5, unit: 's' }];
/** This query covers the pods' whole lifetime, so it needs no window. */
const PLAIN_QUERY_METRICS = [
  {
    name: 'mean latency',
    query: `sum(http_request_duration_seconds_sum{${POD_MATCHERS}}) / sum(http_request_duration_seconds_count{${POD_MATCHERS}})`,
    max: 0.5,
    unit: 's',
  },
];

/** One way to configure the release's metrics, and how long the release may then take beyond its steps. */
interface MetricsVariant {
  readonly name: string;
  readonly description: string;
  readonly metrics: readonly object[];
  /**
   * The number of unavoidable scrapes, if Prometheus scrapes every 15 s. Each weight must be confirmed, a rate needs
   * two samples if there was no traffic before, and the switch to all traffic depends on the last step alone.
   */
  readonly scrapes: number;
  /** The seconds allowed for everything other than scrapes, on an otherwise idle machine. */
  readonly seconds: number;
}

const METRICS_VARIANTS: readonly MetricsVariant[] = [
  { name: 'counted', description: 'counters', metrics: COUNTER_METRICS, scrapes: 0, seconds: 10 },
  {
    name: 'query',
    description: '`query`, scraped every second',
    metrics: WINDOWED_QUERY_METRICS,
    scrapes: 0,
    seconds: 15,
  },
  {
    name: 'slow-window',
    description: '`query` with {{window}}, scraped every 15 s',
    metrics: WINDOWED_QUERY_METRICS,
    scrapes: 8,
    seconds: 15,
  },
  {
    name: 'slow-plain',
    description: '`query` without {{window}}, scraped every 15 s',
    metrics: PLAIN_QUERY_METRICS,
    scrapes: 5,
    seconds: 15,
  },
];
const usesSlowPrometheus = ({ scrapes }: MetricsVariant): boolean => scrapes > 0;

const openShopUnderLoad = (context: SuiteContext, namespace: string, rps: number): Promise<E2eCase> => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const app = buildAppDeployment({ namespace, name: 'checkout', version: '1.0' });
  return openCase(context, { namespace, objects: [app, buildHttpService(namespace, 'checkout'), route], rps });
};

/** Builds the inputs of a release with the default `drain`, to measure the wait of a user who does not set it. */
const buildVariantInputs = (
  { shop }: E2eCase,
  { weights, stepSeconds }: MeasurementPlan,
  variant: MetricsVariant,
): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef('checkout', '2.0'), 'checkout'),
  ...(usesSlowPrometheus(variant) && { prometheus: SLOW_PROMETHEUS_URL }),
  metrics: JSON.stringify(variant.metrics),
  drain: '30s',
  weights: weights.join(', '),
  interval: `${stepSeconds}s`,
});

/** Runs one release from start to end, and returns its overhead as a table row. */
const measureVariantOverhead = async (
  context: SuiteContext,
  plan: MeasurementPlan,
  opened: E2eCase,
  variant: MetricsVariant,
): Promise<readonly string[]> => {
  const { claims, full } = context;
  const route = buildAppHttpRoute(opened.shop.namespace, 'checkout', []);
  const inputs = buildVariantInputs(opened, plan, variant);
  const { run, held } = await runActionWatchingWeights(context, opened.shop, inputs, route, 'checkout-canary');
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  if (!usesSlowPrometheus(variant)) expectApiRequestRate(context, plan, opened.shop.user, held, run);
  const { before, within, after, beyond } = computeReleaseOverhead(plan, held, run);
  const scrapesMs = variant.scrapes * SLOW_SCRAPE_SECONDS * 1000;
  const limitText = `${variant.scrapes === 0 ? '' : `${variant.scrapes} scrapes and `}${variant.seconds} s`;
  const label = `${variant.description}: time beyond ${plan.weights.length} steps of ${plan.stepSeconds} s (target: ${limitText}; the limit allows ${variant.seconds} s more)`;
  if (full) claims.claim(label, beyond <= scrapesMs + 2 * variant.seconds * 1000, formatAsSeconds(beyond));
  else claims.note(label, `${formatAsSeconds(beyond)}, while other suites run`);
  expectNoLostRequests(context, await opened.traffic.end());
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout']);
  return [
    variant.description,
    ...[before, within, after, beyond].map(formatAsSeconds),
    formatAsSeconds(scrapesMs + variant.seconds * 1000),
  ];
};

const TABLE_HEADER = [
  'metrics',
  'before the first weight',
  'during the steps',
  'after the last step',
  'total overhead',
  'target',
];

/**
 * Variants with the fast Prometheus run one after another. The others wait most of the time, so they run concurrently
 * and share the load.
 */
const measureAllVariants = async (context: SuiteContext, plan: MeasurementPlan): Promise<void> => {
  const variants = context.full ? METRICS_VARIANTS : METRICS_VARIANTS.slice(0, 1);
  const rps = context.full ? 200 : 50;
  const selectedVariants = variants.filter(({ name }) => context.only.length === 0 || context.only.includes(name));
  const rows: (readonly string[])[] = [];
  for (const variant of selectedVariants.filter((candidate) => !usesSlowPrometheus(candidate))) {
    const opened = await openShopUnderLoad(context, `${NAMESPACE}-${variant.name}`, rps);
    if (rows.length === 0)
      await measureStartupTime(context, { ...buildVariantInputs(opened, plan, variant), command: 'plan' }, plan.starts);
    rows.push(await measureVariantOverhead(context, plan, opened, variant));
  }
  const slow = selectedVariants.filter(usesSlowPrometheus);
  if (slow.length > 0) await startSlowPrometheus(context.stack);
  const slowRows = slow.map(async (variant) => {
    const opened = await openShopUnderLoad(context, `${NAMESPACE}-${variant.name}`, rps / slow.length);
    await waitForSlowPrometheusSamples(context, opened.shop);
    return measureVariantOverhead(context, plan, opened, variant);
  });
  context.claims.print(`\n${formatAlignedTable([TABLE_HEADER, ...rows, ...(await Promise.all(slowRows))])}\n`);
};

export const measuresSuite: E2eSuite = {
  name: 'measures',
  title: 'measures startup time, API request rate, time beyond the step intervals, and bundle size',
  runsAlone: 'full',
  releases: 2,
  run: async (context) => {
    const folder = dirname(BUNDLE);
    const actionFiles = fs
      .readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => !file.startsWith('cli'));
    const size = actionFiles.reduce((sum, file) => sum + fs.statSync(join(folder, file)).size, 0);
    const measured = `${(size / 2 ** 20).toFixed(2)} MB`;
    context.claims.claim('the bundle is at most 7 MB', size <= MAX_BUNDLE_BYTES, measured);
    await measureAllVariants(context, MEASUREMENT_PLANS[context.full ? 'full' : 'short']);
  },
};
