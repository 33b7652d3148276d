// Simulates a realistic application and its users. It has several routes and statuses, its counters include probes and
// scrapes, and each pod has its own scrape offset.
import type { RecordedRequest } from '../../audit/record.ts';
import type { ExposedSample } from '../counters.ts';
import { appendSample, getCachedSeriesKey, type SeriesStore } from '../prometheus/samples.ts';
import { createNamedRandomStreams } from '../random.ts';
import { formatAccessLog } from './access-log.ts';
import {
  countRequestInPod,
  countRequestInRouter,
  createScrapeTarget,
  deleteTraefikServiceSeries,
  observeLatencyInSidecar,
  type ScrapeTarget,
  setPodSeries,
} from './exporters.ts';
import { DEFAULT_APP_ROUTES, type Response, type Scenario, STATUS_HANGS } from './scenario.ts';
import { createVisitorPicker, type Visitor } from './sessions.ts';

export const TICK_MS = 500;
const CLIENT_TIMEOUT_MS = 30_000;
const MAX_QUEUE_MS = 15_000;
/** The time that Prometheus takes to discover a new pod. */
const POD_DISCOVERY_MS = 5_000;
/** A router sends its other requests over a connection that it keeps open, and so to the same worker process. */
const NEW_CONNECTION_SHARE = 0.05;
const STABLE_SERVICE = 'checkout';
const CANARY_SERVICE = 'checkout-canary';

export interface PodStatus {
  readonly name: string;
  readonly isNew: boolean;
  readonly isReady: boolean;
  readonly node: string;
}

export interface AppBackend {
  readonly service: string;
  readonly weight: number;
  /** The names of the Service's ready pods. */
  readonly pods: readonly string[];
  /** The sticky cookie that this backend sets and is matched by. By default it is the Service's name. */
  readonly cookie?: string | undefined;
}

/** The cluster that the app runs on. */
export interface Platform {
  pods(): readonly PodStatus[];
  backends(): readonly AppBackend[];
  restart(pod: string): void;
  /** Receives every request that a pod gets. */
  onRequest?(request: RecordedRequest): void;
  writeLog?(pod: string, at: number, line: string): void;
  /** The time series database that stores the scrapes. */
  readonly samples: SeriesStore;
  /** A second Prometheus replica, whose scrapes follow the first's by `skewMs`. */
  readonly secondReplica?: { readonly samples: SeriesStore; readonly skewMs: number } | undefined;
  readonly scrapeMs: number;
}

/** Counts of user requests since the app started. */
export interface RequestTotals {
  readonly users: number;
  readonly onNew: number;
  readonly harmed: number;
}

export interface App {
  /** Simulates the interval of `TICK_MS` that ends at `now`. */
  tick(now: number): void;
  totals(): RequestTotals;
  /** Returns what a scrape of the pod would get now. */
  listPodSeries(pod: string): readonly ExposedSample[];
  listRouterSeries(): readonly ExposedSample[];
}

interface Pod {
  readonly name: string;
  readonly isNew: boolean;
  readonly isFresh: boolean;
  readonly node: string;
  readonly latencyFactor: number;
  readonly nth: number;
  readonly index: number;
  readonly createdAt: number;
  /** The offset of the pod's probes and scrapes, as a fraction of their interval. */
  readonly phase: number;
  /** The counters of the worker process that serves most users. */
  readonly target: ScrapeTarget;
  readonly otherWorkers: readonly ScrapeTarget[];
  isReady: boolean;
  readyAt: number | null;
  startedAt: number;
  firstUserAt: number | null;
  served: number;
  probes: number;
  /** When the pod will have worked off its queue. */
  busyUntil: number;
}

interface AppState {
  readonly scenario: Scenario;
  readonly platform: Platform;
  readonly random: Readonly<Record<'users' | 'fault' | 'phases' | 'speeds' | 'workers', () => number>>;
  readonly visitor: (now: number) => Visitor | null;
  readonly pods: Map<string, Pod>;
  readonly connections: Map<number, Destination & { readonly closesAt: number }>;
  readonly router: ScrapeTarget;
  readonly routerPhase: number;
  readonly totals: { users: number; onNew: number; harmed: number };
  inFlight: { readonly at: number; readonly finish: (at: number) => void }[];
  loggedRequests: number;
  ticks: number;
  createdPods: number;
  newPods: number;
  firstOnNewAt: number | null;
}

const scrapeTarget = (samples: SeriesStore, target: ScrapeTarget, at: number, isGone = false): void => {
  for (const { labels, value } of target.series) appendSample(samples, labels, at, isGone ? null : value);
  // The first scrape that lacks a series gives it a staleness marker.
  for (const labels of target.deletedSeries) {
    const [lastAt, lastValue] = samples.get(getCachedSeriesKey(labels))?.points.at(-1) ?? [at, null];
    if (lastAt < at && lastValue !== null) appendSample(samples, labels, at, null);
  }
};

const syncPods = (state: AppState, now: number): void => {
  const { workers = 1, newWorkers } = state.scenario;
  const podStatuses = state.platform.pods();
  for (const { name, isNew, isReady, node } of podStatuses) {
    const pod = state.pods.get(name) ?? {
      ...{ name, isNew, nth: isNew ? state.newPods++ : -1, createdAt: now, phase: state.random.phases() },
      ...{ index: state.createdPods++, isFresh: state.ticks > 1, node },
      latencyFactor: 1 + (state.scenario.podSpeedSpread ?? 0) * (2 * state.random.speeds() - 1),
      ...{ target: createScrapeTarget(), isReady, readyAt: null, startedAt: now, firstUserAt: null, served: 0 },
      otherWorkers: Array.from({ length: ((isNew && newWorkers) || workers) - 1 }, createScrapeTarget),
      busyUntil: now,
      probes: 0,
    };
    pod.isReady = isReady;
    // The probe that makes a pod ready is in its log. A pod also logs its start, whatever its access log.
    if (!state.pods.has(name) && state.scenario.accessLog) state.platform.writeLog?.(name, now, 'listening on :8080');
    if (isReady && pod.readyAt === null && state.scenario.countsProbes !== false)
      logResponse(
        state,
        pod,
        { route: state.scenario.probePath ?? '/healthz', code: 200, ms: 1 },
        'kube-probe/1.36',
        now,
      );
    if (isReady) pod.readyAt ??= now;
    state.pods.set(name, pod);
  }
  for (const [name, pod] of state.pods) {
    if (podStatuses.some((status) => status.name === name)) continue;
    for (const replica of [state.platform, state.platform.secondReplica])
      if (replica !== undefined) scrapeTarget(replica.samples, pod.target, now, true);
    state.pods.delete(name);
  }
};

const pickWeighted = <Item>(
  items: readonly Item[],
  getShare: (item: Item) => number,
  uniformDraw: number,
): Item | undefined => {
  let remainingShare = uniformDraw * items.reduce((sum, item) => sum + getShare(item), 0);
  return items.find((item) => {
    remainingShare -= getShare(item);
    return remainingShare < 0;
  });
};

type Destination = { readonly pod: Pod; readonly service: string };

const pickDestination = ({ scenario, random, pods }: AppState, backends: readonly AppBackend[]): Destination | null => {
  const bypasses = random.users() < (scenario.bypass ?? 0);
  const backend = bypasses
    ? backends.find(({ service }) => service === STABLE_SERVICE)
    : pickWeighted(backends, ({ weight }) => weight, random.users());
  const pod = pods.get(backend?.pods[Math.floor(random.users() * backend.pods.length)] ?? '');
  return backend === undefined || pod === undefined ? null : { pod, service: backend.service };
};

/** Picks one of the scenario's keep-alive connections, and opens it again if it has been closed. */
const pickConnection = (state: AppState, backends: readonly AppBackend[], now: number): Destination | null => {
  const { connections } = state.scenario;
  if (connections === undefined) return pickDestination(state, backends);
  const index = Math.floor(state.random.users() * connections.count);
  const open = state.connections.get(index);
  if (open !== undefined && now < open.closesAt && state.pods.has(open.pod.name)) return open;
  const destination = pickDestination(state, backends);
  if (destination !== null)
    state.connections.set(index, { ...destination, closesAt: now + 1000 * connections.seconds });
  return destination;
};

/** The sticky cookie is set and honoured only while both versions have a weight above 0. */
const isStickyCookieActive = (backends: readonly AppBackend[]): boolean =>
  backends.filter(({ weight }) => weight > 0).length > 1;

const getBackendCookie = ({ cookie, service }: Pick<AppBackend, 'cookie' | 'service'>): string => cookie ?? service;

const selectVisitorBackends = (visitor: Visitor | null, backends: readonly AppBackend[]): readonly AppBackend[] => {
  const pinned = backends.filter((backend) => getBackendCookie(backend) === visitor?.cookie);
  return pinned.length > 0 && isStickyCookieActive(backends) ? pinned : backends;
};

/** Draws the number of requests in one tick from a Poisson distribution. */
const drawArrivalCount = ({ random }: AppState, rps: number): number => {
  const drawGap = (): number => -Math.log(1 - random.users());
  let count = 0;
  for (let at = drawGap(); at < (rps * TICK_MS) / 1000; at += drawGap()) count += 1;
  return count;
};

/** Draws a latency from a log-normal distribution. */
const drawLatencyMs = ({ scenario: { spread = 0.5 }, random }: AppState, medianMs: number): number =>
  medianMs * Math.exp(spread * Math.sqrt(-2 * Math.log(1 - random.users())) * Math.cos(2 * Math.PI * random.users()));

const drawHealthyResponse = (state: AppState, pod: Pod, visitor: Visitor | null): Response => {
  const { routes = DEFAULT_APP_ROUTES } = state.scenario;
  const errorRate = visitor?.isFailing === true ? 0.5 : (state.scenario.errorRate ?? 0.005);
  const draw = state.random.users;
  const { name = '/', ms = 0, clientError } = pickWeighted(routes, ({ share }) => share, draw()) ?? {};
  let code = 200;
  if (draw() < errorRate) code = 500;
  else if (clientError !== undefined && draw() < clientError[1]) code = clientError[0];
  return { route: name, code, ms: drawLatencyMs(state, ms * pod.latencyFactor * (visitor?.slowness ?? 1)) };
};

/** Returns the counters of the worker process that accepts a new connection, which every probe and scrape opens. */
const pickWorker = ({ random }: AppState, { target, otherWorkers }: Pod): ScrapeTarget =>
  otherWorkers[Math.floor(random.workers() * (otherWorkers.length + 1))] ?? target;

const logResponse = (state: AppState, pod: Pod, response: Response, userAgent: string, at: number): void => {
  const { accessLog, newAccessLog } = state.scenario;
  const format = (pod.isNew && newAccessLog) || accessLog;
  if (format === undefined || response.code <= STATUS_HANGS) return;
  state.loggedRequests += 1;
  for (const line of formatAccessLog(format, { ...response, userAgent, id: state.loggedRequests }))
    state.platform.writeLog?.(pod.name, at, line);
};

const recordResponse = (
  state: AppState,
  { pod, service }: Destination,
  response: Response,
  now: number,
  isCausedByClient: boolean,
): void => {
  const finalResponse = response.code === STATUS_HANGS ? { ...response, ms: CLIENT_TIMEOUT_MS } : response;
  const { code, ms, harmed } = finalResponse;
  const causes = { ...(isCausedByClient && { isCausedByClient }), ...(harmed && { isCausedByRelease: harmed }) };
  state.platform.onRequest?.({ at: now, pod: pod.name, code, latencyMs: ms, ...causes });
  const finish = (at: number): void => {
    logResponse(state, pod, finalResponse, 'Mozilla/5.0 (X11; Linux x86_64)', at);
    if (state.scenario.logsErrors && pod.isNew && harmed)
      state.platform.writeLog?.(pod.name, at, 'ERROR TypeError: order.total is undefined');
    const isNewConnection = state.random.workers() < NEW_CONNECTION_SHARE;
    const target = isNewConnection ? pickWorker(state, pod) : pod.target;
    countRequestInPod(state.scenario, { name: pod.name, isNew: pod.isNew, target }, finalResponse);
    if (state.scenario.hasIstioSidecar) observeLatencyInSidecar(pod, finalResponse);
    countRequestInRouter(state.scenario, state.router, service, finalResponse);
  };
  if (finalResponse.ms < TICK_MS) finish(now);
  else state.inFlight.push({ at: now + finalResponse.ms, finish });
};

const computeNewVersionShare = ({ pods }: AppState, backends: readonly AppBackend[]): number => {
  const computeNewPodShare = (names: readonly string[]): number =>
    names.filter((name) => pods.get(name)?.isNew).length / Math.max(1, names.length);
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  return backends.reduce((sum, { weight, pods: names }) => sum + (weight * computeNewPodShare(names)) / total, 0);
};

const getSecondsSinceNewVersionServed = ({ firstOnNewAt }: AppState, now: number): number =>
  firstOnNewAt === null ? -1 : (now - firstOnNewAt) / 1000;

/** Makes a request wait for the pod's earlier ones. A pod also works on the requests that the router has given up on. */
const waitInQueue = (pod: Pod, response: Response, arrivedAt: number, timeoutMs: number): Response => {
  const finishedAt = Math.max(pod.busyUntil, arrivedAt) + response.ms;
  const ms = finishedAt - arrivedAt;
  if (ms < MAX_QUEUE_MS) pod.busyUntil = finishedAt;
  return ms < timeoutMs ? { ...response, ms } : { ...response, code: 504, ms: timeoutMs, harmed: true };
};

const serveUsers = (state: AppState, backends: readonly AppBackend[], now: number): void => {
  const { scenario, totals } = state;
  const newShare = computeNewVersionShare(state, backends);
  const age = (state.ticks * TICK_MS) / 1000;
  const rps = (scenario.rps ?? 50) * (scenario.rpsFactor?.(age) ?? 1);
  const arrivals = drawArrivalCount(state, rps);
  for (let remaining = arrivals; remaining > 0; remaining -= 1) {
    const visitor = state.visitor(now);
    const destination = pickConnection(state, selectVisitorBackends(visitor, backends), now);
    if (destination === null) continue;
    const { pod } = destination;
    pod.firstUserAt ??= now;
    if (pod.isNew) state.firstOnNewAt ??= now;
    const healthy = drawHealthyResponse(state, pod, visitor);
    const change = scenario.change?.(healthy, {
      ...{
        isNew: pod.isNew,
        isFresh: pod.isFresh,
        node: pod.node,
        nth: pod.nth,
        pod: pod.index,
        served: pod.served,
        busySeconds: (now - pod.firstUserAt) / 1000,
      },
      ...{ random: state.random.fault, newShare, seconds: getSecondsSinceNewVersionServed(state, now), age },
    });
    // The sticky cookie is set by the response, so a request that hangs does not pin its user.
    const setsCookie = scenario.hasRouteCookie === true || isStickyCookieActive(backends);
    if (visitor !== null && setsCookie && change?.code !== STATUS_HANGS)
      visitor.cookie = getBackendCookie(backends.find(({ service }) => service === destination.service) ?? destination);
    pod.served += 1;
    totals.users += 1;
    totals.onNew += Number(pod.isNew);
    let response = change == null ? healthy : { ...healthy, ...change };
    if (scenario.queueTimeoutMs !== undefined)
      response = waitInQueue(pod, response, now - (TICK_MS * remaining) / arrivals, scenario.queueTimeoutMs);
    totals.harmed += Number(response.harmed === true);
    recordResponse(state, destination, response, now, visitor?.isFailing === true);
  }
};

const serveExtraClient = (state: AppState, backends: readonly AppBackend[], now: number): void => {
  const { client } = state.scenario;
  const seconds = getSecondsSinceNewVersionServed(state, now);
  if (client === undefined || seconds < client.from || seconds >= client.from + client.seconds) return;
  const firstNewPod = [...state.pods.values()].find(({ nth }) => nth === 0);
  const isStuck = client.sticks && firstNewPod !== undefined && computeNewVersionShare(state, backends) > 0;
  for (let remaining = drawArrivalCount(state, client.rps); remaining > 0; remaining -= 1) {
    const destination = isStuck ? { pod: firstNewPod, service: CANARY_SERVICE } : pickDestination(state, backends);
    if (destination !== null)
      recordResponse(state, destination, { ...client, ms: drawLatencyMs(state, client.ms) }, now, true);
  }
};

const isDueThisTick = (now: number, everyMs: number, phase: number): boolean =>
  Math.floor(now / everyMs + phase) !== Math.floor((now - TICK_MS) / everyMs + phase);

/** Brings the scenario's own series up to date. Like the request counters, they are current in every scrape. */
const updateOwnSeries = (scenario: AppState['scenario'], pod: Pod, now: number): void => {
  const { isNew, served: userRequests, probes } = pod;
  const activity = { isNew, userRequests, probes, seconds: (now - pod.startedAt) / 1000 };
  for (const sample of scenario.listOwnSeries?.(activity) ?? []) setPodSeries(pod.target, pod.name, sample);
};

/** Runs the kubelet's probes, the Prometheus scrape and the OOM kill that are due for a pod. */
const probeAndScrapePod = (state: AppState, pod: Pod, now: number): void => {
  const { scenario, platform } = state;
  const { countsProbes = true, probePath = '/healthz', probeSeconds = 10, oomSeconds } = scenario;
  const listensAt = scenario.listensEarly ? pod.createdAt + 5_000 : pod.readyAt;
  if (listensAt === null || now < listensAt) return;
  const countRequest = (route: string, code: number, ms: number): void => {
    if (!countsProbes) return;
    logResponse(state, pod, { route, code, ms }, route === probePath ? 'kube-probe/1.36' : 'Prometheus/3.5.0', now);
    pod.probes += 1;
    countRequestInPod(scenario, { ...pod, target: pickWorker(state, pod) }, { route, code, ms });
    platform.onRequest?.({ at: now, pod: pod.name, code, latencyMs: ms, isSynthetic: true });
  };
  if (isDueThisTick(now, probeSeconds * 1000, pod.phase)) countRequest(probePath, pod.isReady ? 200 : 503, 1);
  if (isDueThisTick(now, probeSeconds * 1000, pod.phase + 0.4)) countRequest(probePath, 200, 1);
  if (
    now >= pod.createdAt + POD_DISCOVERY_MS &&
    isDueThisTick(now, platform.scrapeMs, scenario.scrapedTogether ? 0 : pod.phase)
  ) {
    updateOwnSeries(scenario, pod, now);
    // A series that the next worker lacks becomes stale.
    if (pod.otherWorkers.length > 0)
      for (const worker of [pod.target, ...pod.otherWorkers]) scrapeTarget(platform.samples, worker, now - 1, true);
    scrapeTarget(platform.samples, pickWorker(state, pod), now);
    if (scenario.exporter !== 'express') countRequest('/metrics', 200, 4);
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
const scrapeRouter = (state: AppState, backends: readonly AppBackend[], now: number): void => {
  scrapeTarget(state.platform.samples, state.router, now);
  const hasCanary = backends.some(({ service }) => service === CANARY_SERVICE);
  if (state.scenario.exporter === 'traefik' && !hasCanary) deleteTraefikServiceSeries(state.router, CANARY_SERVICE);
  if (state.scenario.deletesSeriesAtWeightZero !== true) return;
  for (const { service, weight } of backends) if (weight === 0) deleteTraefikServiceSeries(state.router, service);
};

const scrapeBySecondReplica = ({ scenario, platform, pods, router, routerPhase }: AppState, now: number): void => {
  if (platform.secondReplica === undefined) return;
  const { samples, skewMs } = platform.secondReplica;
  const isDue = (phase: number): boolean => isDueThisTick(now - skewMs, platform.scrapeMs, phase);
  for (const pod of pods.values()) {
    if (now < pod.createdAt + POD_DISCOVERY_MS || !isDue(pod.phase)) continue;
    // A pod that does not listen yet has no series.
    if (pod.target.series.length > 0) updateOwnSeries(scenario, pod, now);
    scrapeTarget(samples, pod.target, now);
  }
  if (isDue(routerPhase)) scrapeTarget(samples, router, now);
};

const runAppTick = (state: AppState, now: number): void => {
  state.ticks += 1;
  syncPods(state, now);
  for (const { at, finish } of state.inFlight) if (at <= now) finish(now);
  state.inFlight = state.inFlight.filter(({ at }) => at > now);
  const backends = state.platform.backends();
  serveUsers(state, backends, now);
  serveExtraClient(state, backends, now);
  for (const pod of state.pods.values()) probeAndScrapePod(state, pod, now);
  if (isDueThisTick(now, state.platform.scrapeMs, state.routerPhase)) scrapeRouter(state, backends, now);
  scrapeBySecondReplica(state, now);
};

export const createApp = (scenario: Scenario, platform: Platform, seed: number): App => {
  const streams = createNamedRandomStreams(seed * 7919);
  const random = {
    users: streams('users'),
    fault: streams('fault'),
    phases: streams('phases'),
    speeds: streams('speeds'),
    workers: streams('workers'),
  };
  const { sessions, rps = 50 } = scenario;
  const state: AppState = {
    visitor: sessions === undefined ? () => null : createVisitorPicker(sessions, rps, streams('sessions')),
    ...{ scenario, platform, random, pods: new Map(), router: createScrapeTarget(), routerPhase: random.phases() },
    ...{ totals: { users: 0, onNew: 0, harmed: 0 }, inFlight: [], ticks: 0, firstOnNewAt: null },
    ...{ createdPods: 0, newPods: 0, loggedRequests: 0, connections: new Map() },
  };
  return {
    tick: (now) => runAppTick(state, now),
    totals: () => ({ ...state.totals }),
    listPodSeries: (pod) => state.pods.get(pod)?.target.series ?? [],
    listRouterSeries: () => state.router.series,
  };
};
