// The pods and the route of the realistic application, without an API server or controllers.

import { createApp, type PodStatus, TICK_MS } from '../../../sandbox/app/app.ts';
import { getScrapeIntervalMs } from '../../../sandbox/app/release.ts';
import type { Scenario } from '../../../sandbox/app/scenario.ts';
import type { SeriesStore } from '../../../sandbox/prometheus/samples.ts';
import { createInProcessMetricsProvider } from './plan.ts';

const START_TIME = Date.parse('2026-03-01T10:00:00Z');

interface Pod extends Omit<PodStatus, 'isReady'> {
  readonly readyAt: number;
}

export const createSimulatedCluster = (scenario: Scenario, seed: number) => {
  const { replicas = 3, startSeconds = 10, nodes = 1 } = scenario;
  const samples: SeriesStore = new Map();
  const state = {
    now: START_TIME,
    weight: 0,
    stickyRound: 0,
    createdPods: 0,
    canary: [] as Pod[],
    stable: [] as Pod[],
  };
  // Each pod goes to the next node, so a pod that replaces another is never on the same one.
  const createPod = (prefix: string, isNew: boolean, readyAt: number): Pod => {
    state.createdPods += 1;
    const node = `node-${((state.createdPods - 1) % nodes) + 1}`;
    return { name: `${prefix}-${state.createdPods}`, isNew, node, readyAt };
  };
  const startPod = (prefix: string, isNew: boolean): Pod => createPod(prefix, isNew, state.now + startSeconds * 1000);
  state.stable = Array.from({ length: replicas }, () => createPod('checkout-old', false, 0));
  const listReadyPods = (pods: readonly Pod[]): readonly string[] =>
    pods.filter(({ readyAt }) => readyAt <= state.now).map(({ name }) => name);
  const platform = {
    pods: () => [...state.stable, ...state.canary].map((pod) => ({ ...pod, isReady: pod.readyAt <= state.now })),
    backends: () => [
      {
        service: 'checkout',
        weight: 10_000 - state.weight,
        pods: listReadyPods(state.stable),
        cookie: `stable-${state.stickyRound}`,
      },
      { service: 'checkout-canary', weight: state.weight, pods: listReadyPods(state.canary) },
    ],
    restart: () => {},
    samples,
    scrapeMs: getScrapeIntervalMs(seed),
  };
  const app = createApp(scenario, platform, seed);
  const pass = (ms: number): void => {
    for (const end = state.now + ms; state.now < end; app.tick(state.now)) state.now += TICK_MS;
  };
  return {
    state,
    app,
    pass,
    source: createInProcessMetricsProvider(samples, () => state.now),
    readyPods: (): number => listReadyPods(state.canary).length,
    listCanaryPods: (): readonly string[] => state.canary.map(({ name }) => name),
    scale: (pods: number): void => {
      while (state.canary.length < pods) state.canary.push(startPod('checkout-canary', true));
    },
    replaceCanaryPods: (isNew: boolean): void => {
      state.canary = state.canary.map(() => startPod('checkout-canary', isNew));
    },
  };
};

export type SimulatedCluster = ReturnType<typeof createSimulatedCluster>;
