import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { type ActionRun, BUNDLE, type Inputs } from '../harness/action.ts';
import { type AuditEvent, auditOf } from '../harness/audit.ts';
import {
  type Case,
  claimNoneLost,
  claimRestored,
  claimStatus,
  openCase,
  runAction,
  runWatched,
} from '../harness/case.ts';
import type { Held } from '../harness/journal.ts';
import { listAt, textAt } from '../harness/json.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { type Context, releaseInputs } from '../harness/shop.ts';
import { SLOW_SCRAPE_SECONDS, SLOW_STORE_URL, startSlowStore, untilSlowlyMeasured } from '../harness/slow-store.ts';
import { median, spread } from '../harness/statistics.ts';
import type { Suite } from '../harness/suite.ts';
import { aligned } from '../harness/table.ts';

const NAMESPACE = 'measures';

/** What is released, and how often a start is timed. */
interface Shape {
  readonly weights: readonly number[];
  readonly stepSeconds: number;
  readonly starts: number;
}

const SHAPES: Readonly<Record<'full' | 'short', Shape>> = {
  full: { weights: [5, 10, 20, 50, 80], stepSeconds: 10, starts: 20 },
  short: { weights: [20, 50], stepSeconds: 15, starts: 3 },
};
const BUDGET_BYTES = 7 * 2 ** 20;

const perMinute = (events: readonly AuditEvent[], spans: readonly Held[]): number => {
  const inside = events.filter(({ at }) => spans.some(({ from, to }) => at >= from && at < to));
  const minutes = spans.reduce((sum, { from, to }) => sum + to - from, 0) / 60_000;
  return Math.round(inside.length / minutes);
};

/** Each step from a second after its weight was written to its verdict: what follows makes room for the next weight. */
const baking = (held: readonly Held[], { result }: ActionRun, { weights }: Shape): readonly Held[] =>
  weights.flatMap((weight, index) => {
    const span = held.find((one) => Math.abs(one.weight - weight / 100) < 0.0005);
    const endedAt = Date.parse(textAt(listAt(result, 'steps')[index], 'endedAt'));
    return span === undefined ? [] : [{ ...span, from: span.from + 1000, to: endedAt }];
  });

const inSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Where a release spent its time: beside the steps, nothing of it is what a user asked for. */
interface Spent {
  readonly before: number;
  /** From the first weight to the last verdict, without the intervals. */
  readonly within: number;
  readonly after: number;
  readonly beyond: number;
}

const spentOf = ({ weights, stepSeconds }: Shape, held: readonly Held[], run: ActionRun): Spent => {
  const first = held.find(({ weight }) => weight > 0)?.from ?? Number.NaN;
  const last = Date.parse(textAt(listAt(run.result, 'steps').at(-1), 'endedAt'));
  const stepsMs = weights.length * stepSeconds * 1000;
  return {
    before: first - run.startedAt,
    within: last - first - stepsMs,
    after: run.endedAt - last,
    beyond: run.endedAt - run.startedAt - stepsMs,
  };
};

const claimRequests = (context: Context, shape: Shape, user: string, held: readonly Held[], run: ActionRun): void => {
  const { claims, stack } = context;
  const events = auditOf(stack.auditLog, user);
  const spans = baking(held, run, shape);
  const ofProxy = (isProxied: boolean): number =>
    perMinute(
      events.filter(({ subresource }) => (subresource === 'proxy') === isProxied),
      spans,
    );
  const own = ofProxy(false);
  const all = spans.length === shape.weights.length;
  claims.claim('at most 60 API requests a minute while a step bakes', all && own <= 60, `${own} a minute`);
  claims.note('proxied metric reads', `${ofProxy(true)} a minute`);
};

const timeStarts = async (context: Context, inputs: Inputs, times: number): Promise<void> => {
  const { claims, full } = context;
  const starts: number[] = [];
  for (let turn = 0; turn < times; turn += 1) {
    const { firstLineMs } = await runAction(context, inputs);
    starts.push(firstLineMs);
    claims.figure({ kind: 'latency', what: 'first line', ms: firstLineMs });
  }
  const what = 'the first line comes within two seconds';
  if (full) claims.claim(what, median(starts) <= 2000, spread(starts, 'ms'));
  else claims.note(what, spread(starts, 'ms')); // A few are no measurement.
};

const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const COUNTED = [
  { name: 'errors', requests: `http_requests_total{${PODS}}`, failures: `http_requests_total{${PODS}, code=~"5.."}` },
];
const p99 = (window: string): string =>
  `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${PODS}}[${window}])))`;
const WINDOWED = [{ name: 'p99 latency', query: p99('{{window}}'), max: 0.5, unit: 's' }];
/** Of everything since the pods began: one number that needs no window. */
const PLAIN = [
  {
    name: 'mean latency',
    query: `sum(http_request_duration_seconds_sum{${PODS}}) / sum(http_request_duration_seconds_count{${PODS}})`,
    max: 0.5,
    unit: 's',
  },
];

/** The same release, judged in another way, and how long it may take beyond its steps. */
interface Way {
  readonly name: string;
  readonly what: string;
  readonly metrics: readonly object[];
  /**
   * Of a store that scrapes every 15 s: how many of these nobody can do without. Each weight has to be seen, a rate needs two
   * points where there was no traffic before, and all traffic at once rests on the last step alone.
   */
  readonly scrapes: number;
  /** For all that is no scrape, on a machine of its own. */
  readonly seconds: number;
}

const WAYS: readonly Way[] = [
  { name: 'counted', what: 'counted', metrics: COUNTED, scrapes: 0, seconds: 10 },
  { name: 'query', what: '`query`, scraped every second', metrics: WINDOWED, scrapes: 0, seconds: 15 },
  { name: 'slow-window', what: '`query` with {{window}}, every 15 s', metrics: WINDOWED, scrapes: 8, seconds: 15 },
  { name: 'slow-plain', what: '`query` without, every 15 s', metrics: PLAIN, scrapes: 5, seconds: 15 },
];
const isSlow = ({ scrapes }: Way): boolean => scrapes > 0;

const openWay = (context: Context, namespace: string, rps: number): Promise<Case> => {
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const app = deployment({ namespace, name: 'checkout', version: '1.0' });
  return openCase(context, { namespace, objects: [app, service(namespace, 'checkout'), route], rps });
};

/** The inputs of a release with the default drain: what a user waits who does not set it. */
const inputsOf = ({ shop }: Case, { weights, stepSeconds }: Shape, way: Way): Inputs => ({
  ...releaseInputs(shop, imageOf('checkout', '2.0'), 'checkout'),
  ...(isSlow(way) && { prometheus: SLOW_STORE_URL }),
  metrics: JSON.stringify(way.metrics),
  drain: '30s',
  weights: weights.join(', '),
  interval: `${stepSeconds}s`,
});

/** One release from start to end, and what it spent. */
const timeWay = async (context: Context, shape: Shape, opened: Case, way: Way): Promise<readonly string[]> => {
  const { claims, full } = context;
  const route = httpRoute(opened.shop.namespace, 'checkout', []);
  const inputs = inputsOf(opened, shape, way);
  const { run, held } = await runWatched(context, opened.shop, inputs, route, 'checkout-canary');
  claimStatus(context, run, 'promoted', 'completed', 0);
  if (!isSlow(way)) claimRequests(context, shape, opened.shop.user, held, run);
  const { before, within, after, beyond } = spentOf(shape, held, run);
  const scrapesMs = way.scrapes * SLOW_SCRAPE_SECONDS * 1000;
  const most = `${way.scrapes === 0 ? '' : `${way.scrapes} scrapes and `}${way.seconds} s`;
  const what = `${way.what}: at most ${most} beyond ${shape.weights.length} steps of ${shape.stepSeconds} s, or twice the seconds here`;
  if (full) claims.claim(what, beyond <= scrapesMs + 2 * way.seconds * 1000, inSeconds(beyond));
  else claims.note(what, `${inSeconds(beyond)}, beside others`);
  claimNoneLost(context, await opened.traffic.end());
  await claimRestored(context, opened, ['HTTPRoute/checkout']);
  return [way.what, ...[before, within, after, beyond].map(inSeconds), inSeconds(scrapesMs + way.seconds * 1000)];
};

const HEAD = ['judged by', 'before the first weight', 'within the steps', 'after them', 'beyond the steps', 'at most'];

/** Those with a quick store one after the other; the others wait most of the time, and share the load. */
const timeWays = async (context: Context, shape: Shape): Promise<void> => {
  const ways = context.full ? WAYS : WAYS.slice(0, 1);
  const rps = context.full ? 200 : 50;
  const chosen = ways.filter(({ name }) => context.only.length === 0 || context.only.includes(name));
  const rows: (readonly string[])[] = [];
  for (const way of chosen.filter((one) => !isSlow(one))) {
    const opened = await openWay(context, `${NAMESPACE}-${way.name}`, rps);
    if (rows.length === 0)
      await timeStarts(context, { ...inputsOf(opened, shape, way), command: 'plan' }, shape.starts);
    rows.push(await timeWay(context, shape, opened, way));
  }
  const slow = chosen.filter(isSlow);
  if (slow.length > 0) await startSlowStore(context.stack);
  const slowRows = slow.map(async (way) => {
    const opened = await openWay(context, `${NAMESPACE}-${way.name}`, rps / slow.length);
    await untilSlowlyMeasured(context, opened.shop);
    return timeWay(context, shape, opened, way);
  });
  context.claims.print(`\n${aligned([HEAD, ...rows, ...(await Promise.all(slowRows))])}\n`);
};

export const measures: Suite = {
  name: 'measures',
  title: 'start time, API requests, time beyond the steps, size of the bundle',
  alone: 'full',
  releases: 2,
  run: async (context) => {
    const folder = dirname(BUNDLE);
    const size = fs.readdirSync(folder).reduce((sum, file) => sum + fs.statSync(join(folder, file)).size, 0);
    const measured = `${(size / 2 ** 20).toFixed(2)} MB`;
    context.claims.claim('the bundle has at most 7 MB', size <= BUDGET_BYTES, measured);
    await timeWays(context, SHAPES[context.full ? 'full' : 'short']);
  },
};
