import type { KubeObject } from '../../../base/kube/objects.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { CallProblem, CallResult } from '../../../base/ports/cluster.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { ExpositionSample } from '../exposition.ts';
import type { ScrapeByteBudget } from './budget.ts';
import type { PodMetricsEndpoint, ScrapeEndpointSpec } from './endpoint.ts';
import { hasPodTerminated, resolvePodMetricsEndpoint } from './endpoint.ts';
import type { PodReader, PodScrapeError } from './read-pod.ts';

export const MAX_PODS_PER_ROUND = 10;
/** The time between two scrapes of a pod, unless there are too many pods to scrape at once. */
export const SCRAPE_ROUND_INTERVAL_MS: Ms = 1_000;
/**
 * Polls closer together than this reuse the same pod scrapes. It is slightly under a second, to allow for timers that
 * fire early.
 */
const MIN_ROUND_INTERVAL_MS = 900;
const POD_LIST_INTERVAL_MS = 5_000;
/** The timeout for refreshing the pod list when an older list is available as a fallback. */
const RELIST_TIMEOUT_MS = 1_000;
/** The assumed response size of a pod that has not been scraped yet. */
const DEFAULT_RESPONSE_BYTES = 64 * 1024;

/** The result of scraping one pod, timestamped with the runner's clock. */
export interface PodScrape {
  readonly endpoint: PodMetricsEndpoint;
  readonly scrapedAt: Ms;
  readonly responseBytes: number;
  readonly series: readonly ExpositionSample[];
}

interface FailedPodScrape {
  readonly pod: string;
  readonly problem: PodScrapeError;
}

export type ScrapeRound =
  | { readonly kind: 'unlisted'; readonly problem: CallProblem }
  | {
      readonly kind: 'read';
      readonly podScrapes: readonly PodScrape[];
      /** The pods whose scrape failed, each with its error. */
      readonly failedPods: readonly FailedPodScrape[];
      /** An error sentence for each pod whose metrics endpoint could not be determined. */
      readonly endpointErrors: readonly string[];
      /** The number of pods that have not terminated and have a known metrics endpoint. */
      readonly podCount: number;
      /** The number of pods whose scrape was postponed because the bandwidth limit was reached. */
      readonly postponedCount: number;
    };

export interface ScrapeScheduler {
  /** Scrapes the next batch of pods. By default, at most one batch runs per second. The promise never rejects. */
  next(signal: AbortSignal): Promise<ScrapeRound>;
}

export interface ScrapeSchedulerOptions {
  /** Lists the pods to scrape. It is called at most once every five seconds. */
  readonly listPods: (signal: AbortSignal) => Promise<CallResult<readonly KubeObject[]>>;
  readonly spec: ScrapeEndpointSpec;
  /** Polls closer together than this reuse the same pod scrapes. Defaults to just under a second. */
  readonly minRoundIntervalMs?: Ms;
  readonly reader: PodReader;
  readonly budget: ScrapeByteBudget;
  readonly clock: Pick<Clock, 'now'>;
}

interface PodScrapeState {
  /**
   * The pod's position in the scrape order, where higher means more recent. It is 0 if the pod has never been scraped.
   */
  readonly lastScrapeOrder: number;
  readonly readAt: Ms;
  readonly responseBytes: number;
}

const NEVER_SCRAPED: PodScrapeState = { lastScrapeOrder: 0, readAt: 0, responseBytes: DEFAULT_RESPONSE_BYTES };

export const createScrapeScheduler = (options: ScrapeSchedulerOptions): ScrapeScheduler => {
  const stateByPod = new Map<string, PodScrapeState>();
  const listPods = createCachedPodLister(options);
  let startedAt: Ms | null = null;
  let currentRound: Promise<ScrapeRound> | null = null;
  let isRunning = false;
  const runRound = async (signal: AbortSignal): Promise<ScrapeRound> => {
    const listResult = await listPods(signal);
    if (listResult.kind !== 'ok') return { kind: 'unlisted', problem: listResult };
    const endpointResults = listResult.value
      .filter((pod) => !hasPodTerminated(pod))
      .map((pod) => resolvePodMetricsEndpoint(pod, options.spec));
    const endpoints = endpointResults.filter((result) => result.ok).map(({ value }) => value);
    forgetRemovedPods(stateByPod, endpoints);
    const endpointErrors = endpointResults.filter((result) => !result.ok).map((result) => result.problem);
    return {
      kind: 'read',
      ...(await scrapeLongestWaitingPods(options, stateByPod, endpoints, signal)),
      endpointErrors,
      podCount: endpoints.length,
    };
  };
  return {
    next: (signal) => {
      const now = options.clock.now();
      const isDue =
        startedAt === null ||
        now - startedAt >= (options.minRoundIntervalMs ?? MIN_ROUND_INTERVAL_MS) ||
        now < startedAt;
      // Only one batch of pod scrapes runs at a time, because concurrent batches could report a pod's counters out of
      // order.
      if (currentRound === null || (isDue && !isRunning)) {
        startedAt = now;
        isRunning = true;
        currentRound = runRound(signal).finally(() => {
          isRunning = false;
        });
      }
      return currentRound;
    },
  };
};

/**
 * If refreshing the pod list fails, the old list is kept. That is harmless, because deleted pods simply do not respond.
 */
const createCachedPodLister = ({ listPods, clock }: ScrapeSchedulerOptions): ScrapeSchedulerOptions['listPods'] => {
  let listedAt: Ms | null = null;
  let cachedList: CallResult<readonly KubeObject[]> | null = null;
  return async (signal) => {
    const now = clock.now();
    if (cachedList === null || listedAt === null || now - listedAt >= POD_LIST_INTERVAL_MS || now < listedAt) {
      listedAt = now;
      const listResult = await listPods(
        AbortSignal.any([signal, AbortSignal.timeout(cachedList === null ? POD_LIST_INTERVAL_MS : RELIST_TIMEOUT_MS)]),
      );
      if (listResult.kind === 'ok' || cachedList?.kind !== 'ok') cachedList = listResult;
    }
    return cachedList;
  };
};

const forgetRemovedPods = (stateByPod: Map<string, PodScrapeState>, endpoints: readonly PodMetricsEndpoint[]): void => {
  const ids = new Set(endpoints.map(({ podUid }) => podUid));
  for (const id of stateByPod.keys()) if (!ids.has(id)) stateByPod.delete(id);
};

/** Scrapes the pods that have waited longest, up to `MAX_PODS_PER_ROUND` and within the bandwidth limit. */
const scrapeLongestWaitingPods = async (
  { reader, budget, clock }: ScrapeSchedulerOptions,
  stateByPod: Map<string, PodScrapeState>,
  endpoints: readonly PodMetricsEndpoint[],
  signal: AbortSignal,
): Promise<Pick<ScrapeRound & { kind: 'read' }, 'podScrapes' | 'failedPods' | 'postponedCount'>> => {
  const getState = ({ podUid }: PodMetricsEndpoint): PodScrapeState => stateByPod.get(podUid) ?? NEVER_SCRAPED;
  const waiting = endpoints
    .toSorted((a, b) => getState(a).lastScrapeOrder - getState(b).lastScrapeOrder)
    .slice(0, MAX_PODS_PER_ROUND);
  const withinBudget = waiting.filter((endpoint) => budget.take(getState(endpoint).responseBytes));
  const scrapePod = async (endpoint: PodMetricsEndpoint): Promise<Result<PodScrape, FailedPodScrape>> => {
    const previousState = getState(endpoint);
    const lastScrapeOrder = Math.max(0, ...[...stateByPod.values()].map((state) => state.lastScrapeOrder)) + 1;
    stateByPod.set(endpoint.podUid, { ...previousState, lastScrapeOrder });
    const result = await reader.read(endpoint, signal);
    budget.settle(previousState.responseBytes, result.responseBytes);
    if (result.responseBytes > 0)
      stateByPod.set(endpoint.podUid, { ...previousState, lastScrapeOrder, responseBytes: result.responseBytes });
    if (result.kind === 'problem') return problem({ pod: endpoint.pod, problem: result.problem });
    // Each scrape of a pod gets a later timestamp than the previous one, even if the clock stalls or goes backwards.
    // This keeps its counters' points in order.
    const scrapedAt = Math.max(clock.now(), previousState.readAt + 1);
    stateByPod.set(endpoint.podUid, { lastScrapeOrder, readAt: scrapedAt, responseBytes: result.responseBytes });
    return ok({ endpoint, scrapedAt, responseBytes: result.responseBytes, series: result.series });
  };
  // A single pod is scraped first, to choose between pod IPs and the API server's proxy. Trying both on every pod would
  // double the load.
  const probePods = reader.getAccessMode() === null ? withinBudget.slice(0, 1) : [];
  const results = await Promise.all(probePods.map(scrapePod));
  results.push(...(await Promise.all(withinBudget.slice(probePods.length).map(scrapePod))));
  return {
    podScrapes: results.filter((result) => result.ok).map(({ value }) => value),
    failedPods: results.filter((result) => !result.ok).map((result) => result.problem),
    postponedCount: waiting.length - withinBudget.length,
  };
};

/** Returns the time needed to scrape every pod once, or null if no pod was scraped. */
export const computePodScrapeInterval = (rounds: readonly ScrapeRound[]): Ms | null => {
  const intervals: Ms[] = [];
  for (const round of rounds) {
    if (round.kind !== 'read' || round.podScrapes.length === 0) continue;
    intervals.push(SCRAPE_ROUND_INTERVAL_MS * Math.ceil(round.podCount / MAX_PODS_PER_ROUND));
  }
  return intervals.length === 0 ? null : Math.max(...intervals);
};
