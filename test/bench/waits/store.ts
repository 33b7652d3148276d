import { type ExposedSample, exposePodMetrics } from '../../sandbox/counters.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { type MockPrometheus, startMockPrometheus } from '../../sandbox/prometheus/index.ts';
import { appendSample } from '../../sandbox/prometheus/samples.ts';

/**
 * Prometheus discovers targets at this interval. Its scrapers reload them on a separate timer, whose offset is fixed at
 * startup (prometheus/prometheus: discovery/manager.go, `updatert`; scrape/manager.go, `DiscoveryReloadInterval`).
 */
const DISCOVERY_INTERVAL_MS = 5_000;
const RELOAD_DELAY_MS = 2_500;
/** This scrape interval stops the mock Prometheus from scraping by itself. */
const NEVER_MS = 2_000_000_000;

/**
 * Prometheus scrapes each target at an offset within the interval that depends on its labels (scrape/target.go,
 * `offset`).
 */
const computeScrapeOffset = (name: string, intervalMs: number): number =>
  [...name].reduce((hash, character) => (hash * 31 + character.charCodeAt(0)) % 1_000_003, 7) % intervalMs;

/** Stops scraping a pod, and marks its series as stale. */
type StopScraping = () => void;

const startScrapingPod = (
  { traffic }: Sandbox,
  prometheus: MockPrometheus,
  pod: Pod,
  intervalMs: number,
): StopScraping => {
  let lastSamples: readonly ExposedSample[] = [];
  let timer: NodeJS.Timeout;
  const scrapeOnce = (): void => {
    timer = setTimeout(scrapeOnce, intervalMs);
    lastSamples = exposePodMetrics(traffic.counters, pod.uid);
    for (const { labels, value } of lastSamples) appendSample(prometheus.samples, labels, Date.now(), value);
  };
  timer = setTimeout(
    scrapeOnce,
    (computeScrapeOffset(pod.name, intervalMs) + intervalMs - (Date.now() % intervalMs)) % intervalMs,
  );
  return () => {
    clearTimeout(timer);
    for (const { labels } of lastSamples) appendSample(prometheus.samples, labels, Date.now(), null);
  };
};

interface Pod {
  readonly uid: string;
  readonly name: string;
}

/**
 * Starts a mock Prometheus that discovers new pods late and scrapes each at its own offset, like a real one. The
 * sandbox's default mock does neither.
 */
export const startPrometheusWithDiscoveryDelay = async (
  sandbox: Sandbox,
  intervalMs: number,
): Promise<MockPrometheus> => {
  const prometheus = await startMockPrometheus(() => new Map(), { scrapeIntervalMs: NEVER_MS });
  const scrapers = new Map<string, StopScraping>();
  const reload = (pods: readonly Pod[]): void => {
    for (const [uid, stopScraping] of scrapers) {
      if (pods.some((pod) => pod.uid === uid)) continue;
      stopScraping();
      scrapers.delete(uid);
    }
    for (const pod of pods)
      if (!scrapers.has(pod.uid)) scrapers.set(pod.uid, startScrapingPod(sandbox, prometheus, pod, intervalMs));
  };
  const discover = (): void => {
    const pods = sandbox.cluster.list('v1', 'Pod', 'shop').map(({ metadata: { uid = '', name } }) => ({ uid, name }));
    setTimeout(reload, RELOAD_DELAY_MS, pods);
  };
  discover();
  const discoveryTimer = setInterval(discover, DISCOVERY_INTERVAL_MS);
  const stop = async (): Promise<void> => {
    clearInterval(discoveryTimer);
    reload([]);
    await prometheus.stop();
  };
  return { ...prometheus, stop };
};
