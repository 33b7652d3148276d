import { MAX_SCRAPE_BODY_BYTES } from '../../../base/calls/response-limits.ts';
import type { CallProblem, Cluster } from '../../../base/ports/cluster.ts';
import type { Http } from '../../../base/ports/http.ts';
import type { Ms } from '../../../base/util/units.ts';
import { type ExpositionSample, parsePrometheusExposition } from '../exposition.ts';
import type { PodMetricsEndpoint } from './endpoint.ts';

/**
 * The timeouts for scraping a pod by IP, and for the fallback through the API server's proxy. Together they last a
 * little longer than the one-second poll interval.
 */
const TIMEOUT_MS = { direct: 500, proxied: 900 } as const;
/**
 * The timeouts for the very first scrape, which may have to open a connection. That scrape also decides whether pods
 * are reached by IP or through the API server's proxy.
 */
const FIRST_TIMEOUT_MS = { direct: 300, proxied: 5_000 } as const;
const MAX_MESSAGE_LENGTH = 300;
const ACCEPT_HEADER = 'text/plain;version=0.0.4;q=1,*/*;q=0.1';

export type PodScrapeResult =
  | { readonly kind: 'answer'; readonly responseBytes: number; readonly series: readonly ExpositionSample[] }
  | { readonly kind: 'problem'; readonly responseBytes: number; readonly problem: PodScrapeError };

export interface PodScrapeError {
  readonly kind: 'forbidden' | 'unreachable' | 'unreadable';
  /** Describes the failure as a clause. It includes neither the pod's name nor its response body. */
  readonly message: string;
  readonly retryAfterMs: Ms | null;
}

export type PodAccessMode = 'direct' | 'proxied';

export interface PodReader {
  /** Scrapes one pod. The promise never rejects. */
  read(endpoint: PodMetricsEndpoint, signal: AbortSignal): Promise<PodScrapeResult>;
  /** Returns how pods are reached, by IP or through the API server's proxy. Returns null until a pod has responded. */
  getAccessMode(): PodAccessMode | null;
}

export interface PodReaderOptions {
  /** The HTTP client for scraping pod IPs. If null, pods are scraped only through the API server. */
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
}

/**
 * Creates a reader that scrapes pods by IP if that works, and otherwise through the API server's proxy. The first pod
 * that responds determines which way is used.
 *
 * The runner's network may overlap the pod network, so a pod's IP may reach a different host. If both ways get a
 * response, the IP is therefore used only if the two sets of metrics match.
 */
export const createPodMetricsReader = ({ http, cluster }: PodReaderOptions): PodReader => {
  if (http === null)
    return {
      getAccessMode: () => 'proxied',
      read: (endpoint, signal) => scrapeThroughApiProxy(cluster, endpoint, FIRST_TIMEOUT_MS.proxied, signal),
    };
  let accessMode: PodAccessMode | null = null;
  const scrapeBothWays = async (endpoint: PodMetricsEndpoint, signal: AbortSignal): Promise<PodScrapeResult> => {
    const [directResult, proxiedResult] = await Promise.all([
      scrapeByPodIp(http, endpoint, FIRST_TIMEOUT_MS.direct, signal),
      scrapeThroughApiProxy(cluster, endpoint, FIRST_TIMEOUT_MS.proxied, signal),
    ]);
    const isDirectUsable =
      directResult.kind === 'answer' &&
      directResult.series.length > 0 &&
      (proxiedResult.kind !== 'answer' || areScrapesFromSamePod(directResult, proxiedResult));
    if (isDirectUsable) {
      accessMode ??= 'direct';
      return directResult;
    }
    if (proxiedResult.kind === 'answer') accessMode ??= 'proxied';
    return proxiedResult;
  };
  return {
    getAccessMode: () => accessMode,
    read: async (endpoint, signal) => {
      if (accessMode === null) return scrapeBothWays(endpoint, signal);
      if (accessMode === 'direct') {
        const directResult = await scrapeByPodIp(http, endpoint, TIMEOUT_MS.direct, signal);
        // A response that is too large when scraped directly would also be too large through the proxy.
        if (directResult.kind === 'answer' || directResult.responseBytes === MAX_SCRAPE_BODY_BYTES) return directResult;
      }
      return scrapeThroughApiProxy(cluster, endpoint, TIMEOUT_MS.proxied, signal);
    },
  };
};

type SuccessfulScrape = PodScrapeResult & { readonly kind: 'answer' };

/**
 * True if both scrapes have the same `process_start_time_seconds` (or both lack it), and share more than half of their
 * metric names.
 */
const areScrapesFromSamePod = (first: SuccessfulScrape, second: SuccessfulScrape): boolean => {
  const getStartTime = (scrape: SuccessfulScrape): number | undefined =>
    scrape.series.find(({ name }) => name === 'process_start_time_seconds')?.value;
  const listMetricNames = (scrape: SuccessfulScrape): ReadonlySet<string> =>
    new Set(scrape.series.map(({ name }) => name));
  const [firstNames, secondNames] = [listMetricNames(first), listMetricNames(second)];
  const sharedNameCount = [...firstNames].filter((name) => secondNames.has(name)).length;
  return (
    getStartTime(first) === getStartTime(second) && sharedNameCount * 2 > Math.max(firstNames.size, secondNames.size)
  );
};

const scrapeByPodIp = async (
  http: Pick<Http, 'get'>,
  { ip, scheme, port, path }: PodMetricsEndpoint,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<PodScrapeResult> => {
  if (ip === null) return createScrapeError('unreachable', 'it has no IP address yet');
  const host = ip.includes(':') ? `[${ip}]` : ip;
  const response = await http.get(`${scheme}://${host}:${port}${path}`, {
    headers: [['accept', ACCEPT_HEADER]],
    ca: null,
    timeoutMs,
    signal,
    maxResponseBytes: MAX_SCRAPE_BODY_BYTES,
    retries: 0,
  });
  if (response.kind === 'unreachable')
    return response.cause === 'too-large'
      ? createResponseTooLargeError(response.message)
      : createScrapeError('unreachable', response.message);
  return parseScrapeResponse(response.status, response.body);
};

const scrapeThroughApiProxy = async (
  cluster: PodReaderOptions['cluster'],
  { namespace, pod: name, scheme, port, path }: PodMetricsEndpoint,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<PodScrapeResult> => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  const response = await cluster.podProxy({ namespace, name, port, scheme }, path, deadline);
  if (response.kind === 'unreachable' && response.isTooLarge) return createResponseTooLargeError(response.message);
  return response.kind === 'ok'
    ? parseScrapeResponse(response.value.status, response.value.body)
    : toProxyScrapeError(response);
};

const toProxyScrapeError = (failure: CallProblem): PodScrapeResult => {
  if (failure.kind === 'forbidden' || failure.kind === 'unauthorised')
    return createScrapeError('forbidden', failure.message);
  return createScrapeError('unreachable', failure.message, failure.kind === 'throttled' ? failure.retryAfterMs : null);
};

const parseScrapeResponse = (status: number, body: string): PodScrapeResult => {
  const responseBytes = Buffer.byteLength(body);
  if (status !== 200) {
    const suffix = status >= 300 && status < 400 ? ': redirects are not followed' : '';
    return { ...createScrapeError('unreachable', `HTTP ${status}${suffix}`), responseBytes };
  }
  const parsed = parsePrometheusExposition(body);
  return parsed.ok
    ? { kind: 'answer', responseBytes, series: parsed.value }
    : { ...createScrapeError('unreadable', `the response is not valid metrics: ${parsed.problem}`), responseBytes };
};

const createScrapeError = (
  kind: PodScrapeError['kind'],
  message: string,
  retryAfterMs: Ms | null = null,
): PodScrapeResult => ({
  kind: 'problem',
  responseBytes: 0,
  problem: { kind, message: message.replace(/\s+/g, ' ').slice(0, MAX_MESSAGE_LENGTH), retryAfterMs },
});

/**
 * Builds the error for a metrics response that is too large. Its bytes still count against the bandwidth limit for
 * scrapes.
 */
const createResponseTooLargeError = (message: string): PodScrapeResult => ({
  ...createScrapeError('unreachable', `${message}. Export fewer series, or read the metrics from \`prometheus\``),
  responseBytes: MAX_SCRAPE_BODY_BYTES,
});
