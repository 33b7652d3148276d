// What stable's history says about its probes, and that history without them.
import { type BucketSeries, labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import { isOn, type Probe, type Signals } from '../rollout/model/signals.ts';
import type { Ms } from '../util/units.ts';
import { type PodTick, podTicks } from './history.ts';
import { byAppPods, mapSeries, requestSeries } from './new-series.ts';
import { isProbeRoute, routeOf } from './routes.ts';

/** Long enough that rounding the number of probes hardly matters. */
const WINDOW_MS: Ms = 120_000;
/** Of the readings: kubelet is late at times. */
const TOLERATED = 0.01;
/** Beside so many users per scrape, one request more or less changes nothing. */
const BUSY = 10;

const flat = <One extends Series>(series: One): One => ({ ...series, points: series.points.map(([at]) => [at, 0]) });

const routeIn = (series: Series, { routeLabels }: Signals): string => routeOf(labelsOf(series.id), routeLabels);

const ticksOf = (sample: Sample, signals: Signals, route: string | null): readonly PodTick[] =>
  podTicks(
    mapSeries(byAppPods(sample, signals), (one) =>
      route === null || routeIn(one, signals) === route ? one : flat(one),
    ),
    null,
  );

interface Window {
  readonly ms: Ms;
  readonly scrapes: number;
  readonly requests: number;
}

const windowsOf = (ticks: readonly PodTick[], leastMs: Ms): readonly Window[] =>
  [...Map.groupBy(ticks, ({ pod }) => pod).values()].flatMap((own) => {
    const windows: Window[] = [];
    let open: Window = { ms: 0, scrapes: 0, requests: 0 };
    for (const { from, to, requests } of own) {
      open = { ms: open.ms + to - from, scrapes: open.scrapes + 1, requests: open.requests + requests };
      if (open.ms < leastMs) continue;
      windows.push(open);
      open = { ms: 0, scrapes: 0, requests: 0 };
    }
    return windows;
  });

const periodic = (probes: readonly Probe[]): readonly Probe[] => probes.filter(({ isStartup }) => !isStartup);

/** A pod that counts its probes never has fewer requests than probes. */
const alwaysHas = (ticks: readonly PodTick[], probes: readonly Probe[], perScrape: number): boolean =>
  [0, WINDOW_MS].every((leastMs) => {
    const windows = windowsOf(ticks, leastMs);
    const due = ({ ms, scrapes }: Window): number =>
      periodic(probes).reduce((sum, { everyMs }) => sum + Math.floor(ms / everyMs - 0.05), scrapes * perScrape);
    return windows.filter((one) => one.requests < due(one)).length <= TOLERATED * windows.length;
  });

/** Those of the pod template's probes that the app counts. Without history all are taken to be. */
export const countedProbes = (history: Sample | null, signals: Signals, probes: readonly Probe[]): readonly Probe[] =>
  [...Map.groupBy(probes, ({ route }) => route)].flatMap(([route, own]) =>
    history === null || alwaysHas(ticksOf(history, signals, route), own, 0) ? own : [],
  );

/**
 * Whether an app without route labels counts its scrapes. With about one user per scrape nobody can tell, and it is taken not
 * to: users must not be subtracted.
 */
export const countsScrapes = (history: Sample | null, signals: Signals): Signals['scrapes'] => {
  const ticks = history === null ? [] : ticksOf(history, signals, null);
  if (ticks.length === 0) return 'maybe';
  const probed = ({ from, to }: PodTick): number =>
    periodic(signals.probes).reduce((sum, { everyMs }) => sum + (to - from) / everyMs, 0);
  const others = ticks.reduce((sum, tick) => sum + tick.requests - probed(tick), 0) / ticks.length;
  const areSeldom = ticks.every(({ from, to }) => to - from >= 5_000);
  const isClear = Math.abs(others - 1) < 0.1 || (others >= BUSY && areSeldom);
  return isClear && alwaysHas(ticks, signals.probes, 1) ? 'counted' : 'not-counted';
};

const riseOf = ({ points }: Series): number => (points.at(-1)?.[1] ?? 0) - (points[0]?.[1] ?? 0);

/** By the time of each point: how many requests since the one before were probes. */
const probesIn = ({ points }: Series, probes: readonly Probe[], perScrape: number): ReadonlyMap<Ms, number> => {
  const found = new Map<Ms, number>();
  let debt = probes.length;
  for (const [index, [at, value]] of points.entries()) {
    const [from = at, before = value] = points[index - 1] ?? [];
    const due = debt + probes.reduce((sum, { everyMs }) => sum + (at - from) / everyMs, index === 0 ? 0 : perScrape);
    const taken = Math.max(0, Math.min(Math.floor(due), value - before));
    found.set(at, taken);
    debt = Math.min(2 * probes.length, due - taken);
  }
  return found;
};

const minus = <One extends Series | BucketSeries>(series: One, taken: ReadonlyMap<Ms, number>): One => {
  let removed = 0;
  const points = series.points.map(([at, value], index): readonly [Ms, number] => {
    const rise = value - (series.points[index - 1]?.[1] ?? value);
    removed = rise < 0 ? 0 : removed + Math.min(rise, taken.get(at) ?? 0);
    return [at, value - removed];
  });
  return { ...series, points };
};

/** Stable's history with users' requests only. Probes are taken from each pod's busiest series, which is that of its successes. */
export const ofUsers = (history: Sample, signals: Signals | undefined): Sample => {
  if (!isOn(signals, 'exclude-probes')) return history;
  let sample = mapSeries(byAppPods(history, signals), (one) => (isProbeRoute(routeIn(one, signals)) ? flat(one) : one));
  for (const route of new Set([...signals.probes.map((probe) => probe.route), null])) {
    const probes = periodic(signals.probes).filter((probe) => probe.route === route);
    const perScrape = route === null && signals.scrapes === 'counted' ? 1 : 0;
    const candidates = requestSeries(sample).filter((one) => route === null || routeIn(one, signals) === route);
    const busiest = [...Map.groupBy(candidates, ({ pod }) => pod).values()].flatMap((own) =>
      own.sort((a, b) => riseOf(b) - riseOf(a)).slice(0, 1),
    );
    const taken = new Map(busiest.map((one) => [one.id, probesIn(one, probes, perScrape)]));
    if (probes.length + perScrape > 0) sample = mapSeries(sample, (one) => minus(one, taken.get(one.id) ?? new Map()));
  }
  return sample;
};
