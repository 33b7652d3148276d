// A realistic application and its users: routes, a status mix, probes and scrapes in the counters, and a scrape offset per pod.
import { append, type Samples } from '../prometheus/samples.ts';
import { namedStreams } from '../random.ts';
import { countInPod, countInRouter, deleteService, newTarget, type Target } from './exporters.ts';
import { HANGS, type Response, ROUTES, type Scenario } from './scenario.ts';
import { type Visitor, visitorsOf } from './sessions.ts';

export const TICK_MS = 500;
const CLIENT_TIMEOUT_MS = 30_000;
/** Until Prometheus has discovered a new pod. */
const DISCOVERY_MS = 5_000;
const STABLE_SERVICE = 'checkout';
const CANARY_SERVICE = 'checkout-canary';

export interface PodStatus {
  readonly name: string;
  readonly isNew: boolean;
  readonly isReady: boolean;
}

export interface Backend {
  readonly service: string;
  readonly weight: number;
  /** Names of its ready pods. */
  readonly pods: readonly string[];
}

/** The cluster that the app runs on. */
export interface Platform {
  pods(): readonly PodStatus[];
  backends(): readonly Backend[];
  restart(pod: string): void;
  /** Where scrapes are stored. */
  readonly samples: Samples;
  readonly scrapeMs: number;
}

/** Of user requests since the app started. */
export interface Totals {
  readonly users: number;
  readonly onNew: number;
  readonly harmed: number;
}

export interface App {
  /** Plays the TICK_MS that end at `now`. */
  tick(now: number): void;
  totals(): Totals;
}

interface Pod {
  readonly name: string;
  readonly isNew: boolean;
  readonly nth: number;
  readonly index: number;
  readonly createdAt: number;
  /** Offset of its probes and scrapes, 0 to 1. */
  readonly phase: number;
  readonly target: Target;
  isReady: boolean;
  readyAt: number | null;
  startedAt: number;
  firstUserAt: number | null;
  served: number;
}

interface State {
  readonly scenario: Scenario;
  readonly platform: Platform;
  readonly random: Readonly<Record<'users' | 'fault' | 'phases', () => number>>;
  readonly visitor: (now: number) => Visitor | null;
  readonly pods: Map<string, Pod>;
  readonly router: Target;
  readonly routerPhase: number;
  readonly totals: { users: number; onNew: number; harmed: number };
  inFlight: { readonly at: number; readonly finish: () => void }[];
  ticks: number;
  newPods: number;
  firstOnNewAt: number | null;
}

const scrape = ({ platform }: State, target: Target, at: number, isGone = false): void => {
  for (const { labels, value } of target.series) append(platform.samples, labels, at, isGone ? null : value);
};

const syncPods = (state: State, now: number): void => {
  const listed = state.platform.pods();
  for (const { name, isNew, isReady } of listed) {
    const pod = state.pods.get(name) ?? {
      ...{ name, isNew, nth: isNew ? state.newPods++ : -1, createdAt: now, phase: state.random.phases() },
      index: state.pods.size,
      ...{ target: newTarget(), isReady, readyAt: null, startedAt: now, firstUserAt: null, served: 0 },
    };
    pod.isReady = isReady;
    if (isReady) pod.readyAt ??= now;
    state.pods.set(name, pod);
  }
  for (const [name, pod] of state.pods) {
    if (listed.some((one) => one.name === name)) continue;
    scrape(state, pod.target, now, true);
    state.pods.delete(name);
  }
};

const byShare = <Item>(items: readonly Item[], shareOf: (item: Item) => number, luck: number): Item | undefined => {
  let left = luck * items.reduce((sum, item) => sum + shareOf(item), 0);
  return items.find((item) => {
    left -= shareOf(item);
    return left < 0;
  });
};

type Destination = { readonly pod: Pod; readonly service: string };

const destination = ({ scenario, random, pods }: State, backends: readonly Backend[]): Destination | null => {
  const bypasses = random.users() < (scenario.bypass ?? 0);
  const backend = bypasses
    ? backends.find(({ service }) => service === STABLE_SERVICE)
    : byShare(backends, ({ weight }) => weight, random.users());
  const pod = pods.get(backend?.pods[Math.floor(random.users() * backend.pods.length)] ?? '');
  return backend === undefined || pod === undefined ? null : { pod, service: backend.service };
};

/** The cookie is set and followed while both versions have a weight. */
const pinsClients = (backends: readonly Backend[]): boolean => backends.filter(({ weight }) => weight > 0).length > 1;

const backendsFor = (visitor: Visitor | null, backends: readonly Backend[]): readonly Backend[] =>
  visitor?.pinned != null && pinsClients(backends)
    ? backends.filter(({ service }) => service === visitor.pinned)
    : backends;

/** Poisson. */
const arrivals = ({ random }: State, rps: number): number => {
  const gap = (): number => -Math.log(1 - random.users());
  let count = 0;
  for (let at = gap(); at < (rps * TICK_MS) / 1000; at += gap()) count += 1;
  return count;
};

/** Log-normal. */
const latency = ({ scenario: { spread = 0.5 }, random }: State, medianMs: number): number =>
  medianMs * Math.exp(spread * Math.sqrt(-2 * Math.log(1 - random.users())) * Math.cos(2 * Math.PI * random.users()));

const healthyResponse = (state: State, visitor: Visitor | null): Response => {
  const { routes = ROUTES } = state.scenario;
  const errorRate = visitor?.isFailing === true ? 0.5 : (state.scenario.errorRate ?? 0.005);
  const luck = state.random.users;
  const { name = '/', ms = 0, clientError } = byShare(routes, ({ share }) => share, luck()) ?? {};
  const code = luck() < errorRate ? 500 : clientError !== undefined && luck() < clientError[1] ? clientError[0] : 200;
  return { route: name, code, ms: latency(state, ms * (visitor?.slowness ?? 1)) };
};

const respond = (state: State, { pod, service }: Destination, response: Response, now: number): void => {
  const ended = response.code === HANGS ? { ...response, ms: CLIENT_TIMEOUT_MS } : response;
  const finish = (): void => {
    countInPod(state.scenario, pod, ended);
    countInRouter(state.scenario, state.router, service, ended);
  };
  if (ended.ms < TICK_MS) finish();
  else state.inFlight.push({ at: now + ended.ms, finish });
};

const shareOfNew = ({ pods }: State, backends: readonly Backend[]): number => {
  const ofNew = (names: readonly string[]): number =>
    names.filter((name) => pods.get(name)?.isNew).length / Math.max(1, names.length);
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  return backends.reduce((sum, { weight, pods: names }) => sum + (weight * ofNew(names)) / total, 0);
};

const secondsOnNew = ({ firstOnNewAt }: State, now: number): number =>
  firstOnNewAt === null ? -1 : (now - firstOnNewAt) / 1000;

const serveUsers = (state: State, backends: readonly Backend[], now: number): void => {
  const { scenario, totals } = state;
  const newShare = shareOfNew(state, backends);
  const age = (state.ticks * TICK_MS) / 1000;
  for (let left = arrivals(state, scenario.rps ?? 50); left > 0; left -= 1) {
    const visitor = state.visitor(now);
    const to = destination(state, backendsFor(visitor, backends));
    if (to === null) continue;
    const { pod } = to;
    pod.firstUserAt ??= now;
    if (pod.isNew) state.firstOnNewAt ??= now;
    const healthy = healthyResponse(state, visitor);
    const change = scenario.change?.(healthy, {
      ...{
        isNew: pod.isNew,
        nth: pod.nth,
        pod: pod.index,
        served: pod.served,
        busySeconds: (now - pod.firstUserAt) / 1000,
      },
      ...{ random: state.random.fault, newShare, seconds: secondsOnNew(state, now), age },
    });
    // The cookie comes with the response.
    if (visitor !== null && pinsClients(backends) && change?.code !== HANGS) visitor.pinned = to.service;
    pod.served += 1;
    totals.users += 1;
    totals.onNew += Number(pod.isNew);
    totals.harmed += Number(change?.harmed === true);
    respond(state, to, change == null ? healthy : { ...healthy, ...change }, now);
  }
};

const serveClient = (state: State, backends: readonly Backend[], now: number): void => {
  const { client } = state.scenario;
  const seconds = secondsOnNew(state, now);
  if (client === undefined || seconds < client.from || seconds >= client.from + client.seconds) return;
  const first = [...state.pods.values()].find(({ nth }) => nth === 0);
  const isStuck = client.sticks && first !== undefined && shareOfNew(state, backends) > 0;
  for (let left = arrivals(state, client.rps); left > 0; left -= 1) {
    const to = isStuck ? { pod: first, service: CANARY_SERVICE } : destination(state, backends);
    if (to !== null) respond(state, to, { ...client, ms: latency(state, client.ms) }, now);
  }
};

const isDue = (now: number, everyMs: number, phase: number): boolean =>
  Math.floor(now / everyMs + phase) !== Math.floor((now - TICK_MS) / everyMs + phase);

/** What kubelet and Prometheus do to a pod. */
const probeAndScrape = (state: State, pod: Pod, now: number): void => {
  const { scenario, platform } = state;
  const { countsProbes = true, probePath = '/healthz', probeSeconds = 10, oomSeconds } = scenario;
  const listensAt = scenario.listensEarly ? pod.createdAt + 5_000 : pod.readyAt;
  if (listensAt === null || now < listensAt) return;
  const count = (route: string, code: number, ms: number): void => {
    if (countsProbes) countInPod(scenario, pod, { route, code, ms });
  };
  if (isDue(now, probeSeconds * 1000, pod.phase)) count(probePath, pod.isReady ? 200 : 503, 1);
  if (isDue(now, probeSeconds * 1000, pod.phase + 0.4)) count(probePath, 200, 1);
  if (now >= pod.createdAt + DISCOVERY_MS && isDue(now, platform.scrapeMs, scenario.scrapedTogether ? 0 : pod.phase)) {
    scrape(state, pod.target, now);
    if (scenario.exporter !== 'express') count('/metrics', 200, 4);
  }
  if (pod.isNew && oomSeconds !== undefined && now - pod.startedAt > oomSeconds * 1000) {
    pod.startedAt = now;
    for (const series of pod.target.series) series.value = 0;
    platform.restart(pod.name);
  }
};

/**
 * Traefik deletes the series of a Service that has left its configuration, after one last scrape (`Collect` in
 * pkg/observability/metrics/prometheus.go). The next canary's counters start at 0. The other routers keep counting.
 */
const scrapeRouter = (state: State, backends: readonly Backend[], now: number): void => {
  scrape(state, state.router, now);
  const hasCanary = backends.some(({ service }) => service === CANARY_SERVICE);
  if (state.scenario.exporter === 'traefik' && !hasCanary) deleteService(state.router, CANARY_SERVICE);
};

const tick = (state: State, now: number): void => {
  state.ticks += 1;
  syncPods(state, now);
  for (const { at, finish } of state.inFlight) if (at <= now) finish();
  state.inFlight = state.inFlight.filter(({ at }) => at > now);
  const backends = state.platform.backends();
  serveUsers(state, backends, now);
  serveClient(state, backends, now);
  for (const pod of state.pods.values()) probeAndScrape(state, pod, now);
  if (isDue(now, state.platform.scrapeMs, state.routerPhase)) scrapeRouter(state, backends, now);
};

export const createApp = (scenario: Scenario, platform: Platform, seed: number): App => {
  const streams = namedStreams(seed * 7919);
  const random = { users: streams('users'), fault: streams('fault'), phases: streams('phases') };
  const { sessions, rps = 50 } = scenario;
  const state: State = {
    visitor: sessions === undefined ? () => null : visitorsOf(sessions, rps, streams('sessions')),
    ...{ scenario, platform, random, pods: new Map(), router: newTarget(), routerPhase: random.phases() },
    ...{ totals: { users: 0, onNew: 0, harmed: 0 }, inFlight: [], ticks: 0, newPods: 0, firstOnNewAt: null },
  };
  return { tick: (now) => tick(state, now), totals: () => ({ ...state.totals }) };
};
