// Releases an app whose series the test writes itself, into a mock Prometheus that scrapes every 15 seconds.
import { isSandboxPodReady } from '../../sandbox/cluster/kubelet.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { startMockPrometheus } from '../../sandbox/prometheus/index.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { GOOD_IMAGE, type ReleaseRun, type Shop, type StepInputs } from '../harness/shop.ts';

type Labels = Record<string, string>;

export interface AppPod {
  readonly object: KubeObject;
  readonly name: string;
  readonly isNew: boolean;
  add(metric: string, labels: Labels, amount: number): void;
  observe(metric: string, labels: Labels, seconds: number, times: number): void;
  /** Gives the pod this log, which then stays the same. */
  log(line: string, times: number): void;
  /** Makes the pod's scrapes fail until the next tick. */
  failScrapes(): void;
}

/** Runs once a second with the ready pods. */
export type Tick = (pods: readonly AppPod[]) => void;

/** Returns random numbers from 0 to 1, the same ones in each run. */
export const createRandom = (): (() => number) => {
  let seed = 1;
  return () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed / 2_147_483_647;
  };
};

export const readCanaryWeight = (shop: Shop): number => {
  const { rules } = shop.object('HTTPRoute', 'checkout').spec as { rules: [{ backendRefs: { weight?: number }[] }] };
  const [stable = 1, canary = 0] = rules[0].backendRefs.map(({ weight = 1 }) => weight);
  return canary / (stable + canary);
};

export const releaseWithOwnSeries = async (shop: Shop, tick: Tick, inputs: StepInputs): Promise<ReleaseRun> => {
  shop.skipAuditCheck('counts', "the requests are not the sandbox's");
  const seriesByPod = new Map<string, Map<string, { labels: Labels; value: number }>>();
  const unscrapedPods = new Set<string>();
  const listPods = () => shop.cluster.list('v1', 'Pod', 'shop').filter(isSandboxPodReady);
  const toAppPod = (object: KubeObject): AppPod => {
    const { name, annotations } = object.metadata;
    const series = seriesByPod.get(name) ?? new Map();
    seriesByPod.set(name, series);
    const add: AppPod['add'] = (metric, labels, amount) => {
      const key = metric + JSON.stringify(labels);
      const value = (series.get(key)?.value ?? 0) + amount;
      series.set(key, { labels: { __name__: metric, namespace: 'shop', pod: name, ...labels }, value });
    };
    const observe: AppPod['observe'] = (metric, labels, seconds, times) => {
      for (const le of [0.025, 0.05, 0.25, 1, 5, 10])
        add(`${metric}_bucket`, { ...labels, le: `${le}` }, seconds <= le ? times : 0);
      add(`${metric}_bucket`, { ...labels, le: '+Inf' }, times);
      add(`${metric}_count`, labels, times);
      add(`${metric}_sum`, labels, seconds * times);
    };
    const log: AppPod['log'] = (line, times) => {
      if (annotations?.['sandbox/logs'] !== undefined) return;
      const text = Array(times).fill(line).join('\n');
      patchClusterObject(shop.cluster, object, { metadata: { annotations: { 'sandbox/logs': text } } });
    };
    const isNew = JSON.stringify(object.spec).includes(GOOD_IMAGE);
    return { object, name, isNew, add, observe, log, failScrapes: () => unscrapedPods.add(name) };
  };
  const timer = setInterval(() => {
    unscrapedPods.clear();
    tick(listPods().map(toAppPod));
  }, 1_000);
  const scrape = () => {
    const names = listPods().map(({ metadata }) => metadata.name);
    const scrapedPods = names.filter((name) => !unscrapedPods.has(name));
    return new Map(scrapedPods.map((name) => [name, [...(seriesByPod.get(name)?.values() ?? [])]]));
  };
  const prometheus = await startMockPrometheus(scrape, { scrapeIntervalMs: 15_000 });
  try {
    await waitMs(300_000);
    const defaults = { route: 'replicas', weights: '25, 50', interval: '60s', scrape: 'off' };
    return await shop.release({ ...defaults, prometheus: prometheus.url, ...inputs }, { timeoutMs: 7_200_000 });
  } finally {
    clearInterval(timer);
    await prometheus.stop();
  }
};
