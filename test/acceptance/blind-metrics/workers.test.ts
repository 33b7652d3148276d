import { expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { inShop } from '../harness/shop.ts';
import { type AppPod, createRandom, releaseWithOwnSeries, type Tick } from './own-series.ts';

const JOBS = 'jobs_total{namespace="{{namespace}}", pod=~"{{pods}}"}';
const FAILED_JOBS = JOBS.replace('}"}', '}", result="failed"}');
const COUNTERS = `- name: failed jobs\n  requests: ${JOBS}\n  failures: ${FAILED_JOBS}`;
const QUERY = `- name: failed jobs\n  query: sum(rate(${FAILED_JOBS}[1m])) / sum(rate(${JOBS}[1m]))\n  max: 1%`;

interface Worker {
  /** How eagerly a pod of the new version takes jobs, as a multiple of an old pod. */
  readonly getAppetite?: (finishedJobs: number, podIndex: number) => number;
  readonly getJobs?: (second: number) => number;
  readonly metrics?: string;
  readonly hasService?: boolean;
  readonly ignoreFirst?: string;
  readonly interval?: string;
}

const createQueue = ({ getAppetite = () => 1, getJobs = () => 12 }: Worker): Tick => {
  const random = createRandom();
  const finished = new Map<string, number>();
  let second = 0;
  return (pods) => {
    second += 1;
    for (const { name } of pods.filter(({ isNew }) => isNew)) finished.set(name, finished.get(name) ?? 0);
    const weigh = ({ isNew, name }: AppPod): number =>
      isNew ? getAppetite(finished.get(name) ?? 0, [...finished.keys()].indexOf(name)) : 1;
    for (const pod of pods) for (const result of ['ok', 'failed']) pod.add('jobs_total', { result }, 0);
    for (let job = 0; job < getJobs(second); job += 1) {
      let rest = random() * pods.reduce((sum, pod) => sum + weigh(pod), 0);
      const pod = pods.find((candidate) => {
        rest -= weigh(candidate);
        return rest < 0;
      });
      pod?.add('jobs_total', { result: 'ok' }, 1);
      if (pod?.isNew) finished.set(pod.name, (finished.get(pod.name) ?? 0) + 1);
    }
  };
};

const stallsAfter = (jobs: number) => (finished: number) => Number(finished < jobs);

test.each<[string, Worker, string]>([
  ['works like the old one', {}, 'completed'],
  ['gets its jobs in batches', { getJobs: (second) => (second % 100 < 2 ? 200 : 0) }, 'completed'],
  ['stalls after 120 jobs', { getAppetite: stallsAfter(120) }, 'metric-failed'],
  [
    'stalls, with steps that add fresh pods in time',
    { getAppetite: stallsAfter(120), interval: '1m' },
    'metric-failed',
  ],
  ['stalls, and has a Service for scraping', { getAppetite: stallsAfter(120), hasService: true }, 'metric-failed'],
  ['stalls, and is analysed by a query', { getAppetite: stallsAfter(120), metrics: QUERY }, 'metric-failed'],
  ['takes no job', { getAppetite: () => 0 }, 'metric-no-data'],
  [
    'counts next to nothing, with `on-no-data: ignore`',
    { getAppetite: stallsAfter(1), metrics: `${COUNTERS}\n  on-no-data: ignore` },
    'completed',
  ],
  ['works, with `ignore-first`', { ignoreFirst: '100s' }, 'completed'],
  ['takes a tenth, with `ignore-first`', { getAppetite: () => 0.1, ignoreFirst: '10s' }, 'metric-failed'],
  ['takes a tenth of its jobs', { getAppetite: () => 0.1 }, 'metric-failed'],
  [
    'takes a tenth, with `unanswered: false`',
    { getAppetite: () => 0.1, metrics: `${COUNTERS}\n  unanswered: false` },
    'completed',
  ],
  ['takes a third of its jobs', { getAppetite: () => 0.27 }, 'metric-failed'],
  ['has few jobs', { getJobs: (second) => 1 + (second % 2) }, 'completed'],
  [
    'has few jobs, and one pod that stalls',
    { getJobs: (second) => 1 + (second % 2), getAppetite: (jobs, index) => Number(index > 0 || jobs < 50) },
    'metric-failed',
  ],
  ['has one pod that stalls late', { getAppetite: (jobs, index) => Number(index > 0 || jobs < 650) }, 'metric-failed'],
])('a worker that %s gets the right outcome', (_, worker, reasonCode) => {
  const objects = buildShopObjects({ route: null, replicas: 3 }).slice(0, worker.hasService ? 2 : 1);
  return inShop({ objects, prometheus: { scrapeIntervalMs: 60_000 } }, async (shop) => {
    const inputs = {
      metrics: worker.metrics ?? COUNTERS,
      interval: worker.interval ?? '3m',
      'ignore-first': worker.ignoreFirst ?? '',
    };
    const run = await releaseWithOwnSeries(shop, createQueue(worker), inputs);

    expect(run.result.reasonCode, run.result.reason).toBe(reasonCode);
    expect(run.summary).not.toMatch(/user request|service\/checkout/);
  })();
});
