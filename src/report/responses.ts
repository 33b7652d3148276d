// Status codes, routes and latency of both versions, whether or not they affected the verdict.
import { MATTERS, meanSlowdown, msPerUnit } from '../analysis/slowdown.ts';
import { answeredAndDue } from '../analysis/unanswered.ts';
import { isClientError, isHttpStatus, isUnanswered } from '../promql/statuses.ts';
import {
  addCounts,
  boundsIn,
  type Counts,
  countIn,
  FAILED,
  partsOfKey,
  REQUESTS,
  routesIn,
  SUM,
  slowerThan,
  totalIn,
  totalOf,
} from '../rollout/model/readings.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import type { LatencySpec } from '../rollout/model/spec.ts';
import { formatCount, formatNumber, formatRate, formatRatio } from '../util/format.ts';
import type { Arm } from '../util/units.ts';
import { type Section, section } from './document.ts';
import { code, type Inline, joined, say, strong, toMarkdown } from './inline.ts';
import { routeNames } from './subject.ts';

type Arms = Readonly<Record<Arm, Counts>>;

const MOST_STATUSES = 5;
const MOST_ROUTES = 3;
/** With fewer requests a difference could be chance. */
const ENOUGH = 20;

const statusMix = (counts: Counts): string => {
  const statuses = [...new Set(Object.keys(counts).map((key) => partsOfKey(key)[0]))].filter(isHttpStatus);
  const all = statuses.map((status) => ({ status, count: totalOf(counts, status) })).filter(({ count }) => count > 0);
  return all
    .sort((a, b) => b.count - a.count)
    .slice(0, MOST_STATUSES)
    .map(({ status, count }) => {
      const name = isUnanswered(status) ? `${status} no response` : status;
      return `${name} (${formatRatio(count / totalOf(counts, REQUESTS))})`;
    })
    .join(', ');
};

const statusLine = ({ canary, stable }: Arms): Inline | null =>
  statusMix(canary) === ''
    ? null
    : say`${strong(say`Status codes`)}: canary ${statusMix(canary)} · stable ${statusMix(stable) || 'none'}`;

type Count = (counts: Counts, route: string) => number;

const failuresOn: Count = (counts, route) => countIn(counts, FAILED, route);
const errorsOn: Count = (counts, route) =>
  totalIn(counts, (what, own) => own === route && (what === FAILED || isClientError(what)));

/** Routes with at least `least` more canary errors than twice stable's rate explains, worst first. */
const worstRoutes = ({ canary, stable }: Arms, count: Count, least: number): readonly Inline[] => {
  const requests: Count = (counts, route) => countIn(counts, REQUESTS, route);
  const text = (counts: Counts, route: string): string =>
    requests(counts, route) === 0 ? 'no requests' : formatRate(count(counts, route), requests(counts, route));
  const expected = (route: string): number =>
    (count(stable, route) / Math.max(1, requests(stable, route))) * requests(canary, route);
  return routesIn(canary)
    .map((route) => ({ route, excess: count(canary, route) - 2 * expected(route) }))
    .filter(({ route, excess }) => route !== '' && excess >= least)
    .sort((a, b) => b.excess - a.excess)
    .map(({ route }) => say`${code(route)} canary ${text(canary, route)}, stable ${text(stable, route)}`);
};

/** Routes whose mean latency on the canary is clearly higher, by the time that users lost. */
const slowestRoutes = ({ canary, stable }: Arms, ms: number): readonly Inline[] => {
  const mean: Count = (counts, route) => (ms * countIn(counts, SUM, route)) / countIn(counts, REQUESTS, route);
  const text = (value: number): string => formatNumber(Number(value.toPrecision(2)), 'ms');
  return routesIn(canary)
    .map((route) => ({
      route,
      own: mean(canary, route),
      usual: mean(stable, route),
      requests: countIn(canary, REQUESTS, route),
    }))
    .filter(({ route, own, usual }) => route !== '' && own >= MATTERS.factor * usual && own - usual >= MATTERS.ms)
    .sort((a, b) => (b.own - b.usual) * b.requests - (a.own - a.usual) * a.requests)
    .map(({ route, own, usual }) => say`${code(route)} mean latency canary ${text(own)}, stable ${text(usual)}`);
};

const listed = (routes: readonly Inline[]): Inline => {
  const more = routes.length > MOST_ROUTES ? [say`and ${routes.length - MOST_ROUTES} more`] : [];
  return joined([...routes.slice(0, MOST_ROUTES), ...more], ' · ');
};

/** The routes on which the metric that caused a rollback is worse; null: it compares no requests, or none failed. */
export const affectedRoutes = ({ reason, plan, metrics }: Rollout): Inline | null => {
  const spec = plan.metrics.find(({ name }) => name === reason?.metric);
  if (reason?.code !== 'metric-failed' || spec === undefined || spec.kind === 'measured') return null;
  const { target } = plan;
  const whole =
    target.routes.length === 0
      ? code(`service/${target.service ?? target.deployment}`)
      : joined(routeNames(target).map(code), ', ');
  if (reason.cause === 'unanswered' || reason.cause === 'no-users')
    return say`${whole}. Requests without a response cannot be broken down by path.`;
  const counts = metrics.find(({ name }) => name === spec.name)?.counts;
  if (counts === undefined || routesIn(counts.canary).every((route) => route === ''))
    return say`${whole}. This metric is not broken down by path.`;
  const routes =
    spec.kind === 'latency'
      ? slowestRoutes(counts, msPerUnit(spec) ?? 0)
      : worstRoutes(counts, reason.cause === 'client-errors' ? errorsOn : failuresOn, 0.5);
  return routes.length === 0 ? say`${whole}. No path stands out.` : listed(routes);
};

const routesLine = (arms: Arms): Inline | null => {
  const worst = worstRoutes(arms, errorsOn, 3);
  return worst.length === 0 ? null : say`${strong(say`Worst routes`)}, by 3xx, 4xx and 5xx: ${listed(worst)}`;
};

/** As `histogram_quantile` interpolates, but for the first and the last bucket, of which only one end is known. */
const quantile = (counts: Counts, rank: number, ms: number): string => {
  const slower = (1 - rank) * totalOf(counts, REQUESTS);
  const bounds = boundsIn(counts).map((bound) => ({ bound: bound * ms, above: totalOf(counts, slowerThan(bound)) }));
  const index = bounds.findIndex(({ above }) => above <= slower);
  const [lower, upper] = index < 0 ? [bounds.at(-1), undefined] : [bounds[index - 1], bounds[index]];
  if (upper === undefined) return `over ${formatNumber(lower?.bound ?? 0, 'ms')}`;
  if (lower === undefined) return `under ${formatNumber(upper.bound, 'ms')}`;
  const part = (lower.above - slower) / (lower.above - upper.above);
  return formatNumber(Number((lower.bound + part * (upper.bound - lower.bound)).toPrecision(2)), 'ms');
};

/** One arm's latency quantile over the rollout; null: it had no requests, or the histogram's unit is unknown. */
export const latencyQuantile = (spec: LatencySpec, counts: Counts, rank: number): string | null => {
  const ms = msPerUnit(spec);
  return ms === null || totalOf(counts, REQUESTS) === 0 ? null : quantile(counts, rank, ms);
};

const meanOf = (counts: Counts): number => totalOf(counts, SUM) / totalOf(counts, REQUESTS);

const latencyText = (counts: Counts, ms: number): string => {
  if (totalOf(counts, REQUESTS) === 0) return 'no requests';
  const mean = meanOf(counts) > 0 ? `, mean ${formatNumber(Number((meanOf(counts) * ms).toPrecision(2)), 'ms')}` : '';
  return `p50 ${quantile(counts, 0.5, ms)}, p99 ${quantile(counts, 0.99, ms)}${mean}`;
};

const latencyLines = (
  { phase }: Rollout,
  spec: LatencySpec,
  { latency, counts }: MetricState,
): readonly (Inline | null)[] => {
  const ms = msPerUnit(spec);
  if (ms === null || counts === undefined || totalOf(counts.canary, REQUESTS) === 0) return [];
  const { canary, stable } = counts;
  const isFaster =
    totalOf(canary, REQUESTS) >= ENOUGH &&
    meanOf(canary) > 0 &&
    meanOf(stable) >= MATTERS.gross * meanOf(canary) &&
    (meanOf(stable) - meanOf(canary)) * ms >= 10;
  const isSlower =
    phase === 'promoted' && spec.bound === null && latency !== undefined && meanSlowdown(spec, latency) !== null;
  return [
    say`${strong(say`Latency`)}: canary ${latencyText(canary, ms)} · stable ${latencyText(stable, ms)}`,
    isFaster && phase === 'promoted'
      ? say`⚠️ The canary is much faster than stable. The cause may be a cache, or empty responses. Check what it returns.`
      : null,
    isSlower
      ? say`⚠️ The canary's mean latency is clearly higher. The histogram cannot tell whether that lasts, or its buckets are too wide to show it.`
      : null,
  ];
};

const differ = (answered: number, due: number): boolean =>
  Math.abs(answered - due) >= Math.max(ENOUGH, 4 * Math.sqrt(due));

const answeredText = (answered: number, due: number): string =>
  `${formatCount(answered)} requests instead of about ${formatCount(due)}`;

const tooFewLine = ({ plan, reason }: Rollout, { traffic, isPartial }: MetricState): Inline | null => {
  if (traffic === undefined || isPartial === true || reason?.cause === 'unanswered' || reason?.cause === 'no-users')
    return null;
  const { answered, due } = answeredAndDue(traffic, plan);
  return differ(answered, due) && answered < 0.75 * due
    ? say`⚠️ The canary served ${answeredText(answered, due)}. The others bypass the route, stay on stable through sticky sessions or keep-alive connections, or get no response.`
    : null;
};

/** Of the requests that the verdict is about. One client usually calls one route, where it stands out more. */
const tooManyLine = ({ phase }: Rollout, { responses = [], isPartial }: MetricState): Inline | null => {
  if (phase === 'promoted' || isPartial === true) return null;
  const [canary, stable] = [
    addCounts(responses.map((one) => one.canary)),
    addCounts(responses.map((one) => one.stable)),
  ];
  const due = responses.reduce((sum, step) => sum + step.due, 0);
  const onRoutes = routesIn(stable)
    .filter((route) => route !== '')
    .map((route) => ({
      where: say` on ${code(route)}`,
      answered: countIn(canary, REQUESTS, route),
      due: (due * countIn(stable, REQUESTS, route)) / totalOf(stable, REQUESTS),
    }));
  const found = [{ where: say``, answered: totalOf(canary, REQUESTS), due }, ...onRoutes].find(
    (one) => differ(one.answered, one.due) && one.answered > 1.25 * one.due,
  );
  return found === undefined
    ? null
    : say`⚠️ The canary served ${answeredText(found.answered, found.due)}${found.where}. A single client with a keep-alive connection may have caused the failures.`;
};

/** Of the first counted metric that has statuses or routes, and of the first latency. */
export const responseSection = (rollout: Rollout): Section | null => {
  if (rollout.finishedAt === null) return null;
  const all = rollout.plan.metrics.flatMap((spec) => {
    const metric = rollout.metrics.find(({ name }) => name === spec.name);
    return metric?.counts === undefined ? [] : [{ spec, metric, counts: metric.counts }];
  });
  const counted = all.find(({ spec }) => spec.kind === 'counted' && spec.signals !== undefined);
  const timed = all.find(({ spec }) => spec.kind === 'latency');
  const hasRoutes = rollout.phase === 'rolled-back' && rollout.reason?.metric === counted?.spec.name;
  const lines = [
    ...(counted === undefined ? [] : [statusLine(counted.counts), hasRoutes ? null : routesLine(counted.counts)]),
    ...(timed?.spec.kind === 'latency' ? latencyLines(rollout, timed.spec, timed.metric) : []),
    counted === undefined ? null : (tooFewLine(rollout, counted.metric) ?? tooManyLine(rollout, counted.metric)),
  ].filter((line) => line !== null);
  // Another bullet than that of the list above it, or Markdown would join the two.
  return section(null, [lines.map((line) => `* ${toMarkdown(line)}`).join('\n')]);
};
