import { type Exposed, expose } from '../../sandbox/counters.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { type Prometheus, startPrometheus } from '../../sandbox/prometheus/index.ts';
import { append } from '../../sandbox/prometheus/samples.ts';

/**
 * Prometheus takes new targets in rounds, and its scrapers hear of them in rounds of their own, as far apart as when it was
 * started (prometheus/prometheus: discovery/manager.go, `updatert`; scrape/manager.go, `DiscoveryReloadInterval`).
 */
const ROUND_MS = 5_000;
const LATER_MS = 2_500;
/** It reads nothing by itself here. */
const NEVER_MS = 2_000_000_000;

/** Where in an interval a target is read depends on its labels (scrape/target.go, `offset`). */
const offsetOf = (name: string, intervalMs: number): number =>
  [...name].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 1_000_003, 7) % intervalMs;

/** What ends it. */
type Scraped = () => void;

const scrape = ({ traffic }: Sandbox, store: Prometheus, pod: Pod, intervalMs: number): Scraped => {
  let seen: readonly Exposed[] = [];
  let timer: NodeJS.Timeout;
  const read = (): void => {
    timer = setTimeout(read, intervalMs);
    seen = expose(traffic.counters, pod.uid);
    for (const { labels, value } of seen) append(store.samples, labels, Date.now(), value);
  };
  timer = setTimeout(read, (offsetOf(pod.name, intervalMs) + intervalMs - (Date.now() % intervalMs)) % intervalMs);
  return () => {
    clearTimeout(timer);
    for (const { labels } of seen) append(store.samples, labels, Date.now(), null);
  };
};

interface Pod {
  readonly uid: string;
  readonly name: string;
}

/** A store that finds new pods late and reads each in a moment of its own, as a real one does and the sandbox's does not. */
export const startStore = async (sandbox: Sandbox, intervalMs: number): Promise<Prometheus> => {
  const store = await startPrometheus(() => new Map(), { scrapeIntervalMs: NEVER_MS });
  const scraped = new Map<string, Scraped>();
  const reload = (pods: readonly Pod[]): void => {
    for (const [uid, end] of scraped) {
      if (pods.some((pod) => pod.uid === uid)) continue;
      end();
      scraped.delete(uid);
    }
    for (const pod of pods) if (!scraped.has(pod.uid)) scraped.set(pod.uid, scrape(sandbox, store, pod, intervalMs));
  };
  const discover = (): void => {
    const pods = sandbox.cluster.list('v1', 'Pod', 'shop').map(({ metadata: { uid = '', name } }) => ({ uid, name }));
    setTimeout(reload, LATER_MS, pods);
  };
  discover();
  const rounds = setInterval(discover, ROUND_MS);
  const stop = async (): Promise<void> => {
    clearInterval(rounds);
    reload([]);
    await store.stop();
  };
  return { ...store, stop };
};
