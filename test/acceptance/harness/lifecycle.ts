// Helpers for tests that span several releases: numbered workflow runs, pod evictions and halted promotions.
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { readRouteWeights, startShopRelease } from './rollout-control.ts';
import type { ReleaseRun, Shop, StepInputs } from './shop.ts';

export const LIFECYCLE_SHOP_OPTIONS = { rps: 50, prometheus: { scrapeIntervalMs: 3_000 } } as const;
export const TWO_STEP_INPUTS = { weights: '20, 50', interval: '10s', drain: '5s', metrics: ERRORS_METRIC } as const;
export const NEXT_IMAGE = 'registry.example/checkout:1.4.3';
export const LONG_TIMEOUT = { timeoutMs: 7_200_000 } as const;

export const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Returns the options for a job of the workflow run with this number. Each run is triggered by a push of its own
 * commit.
 */
export const buildNumberedRun = (
  number: number,
  { attempt = 1, job = 'canary' } = {},
): Partial<ActionBundleOptions> => ({
  ...LONG_TIMEOUT,
  event: buildPushEvent(String(number).repeat(20)),
  env: {
    GITHUB_RUN_ID: `47${number}`,
    GITHUB_RUN_NUMBER: `${number}`,
    GITHUB_RUN_ATTEMPT: `${attempt}`,
    GITHUB_JOB: job,
  },
});

/** Returns the inputs of a job that only sends a command. */
export const buildCommandInputs = (command: string, overrides: StepInputs = {}): StepInputs => ({
  command,
  image: '',
  weights: '',
  interval: '',
  drain: '',
  route: '',
  ...overrides,
});

export const listLiveAppPods = (shop: Pick<Shop, 'cluster'>, app: string) =>
  shop.cluster
    .list('v1', 'Pod', 'shop')
    .filter(({ metadata }) => metadata.labels?.['app'] === app && metadata.deletionTimestamp === undefined);

/** Simulates a node drain: evicts the app's pods, whose replacements take `startMs` to start. */
export const evictAppPods = (shop: Pick<Shop, 'cluster'>, app: string, startMs: number): void => {
  shop.cluster.pace.startDelayMs = startMs;
  const evictionCondition = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' };
  for (const pod of listLiveAppPods(shop, app)) {
    const { conditions } = pod.status as { conditions: object[] };
    patchClusterObject(shop.cluster, pod, { status: { conditions: [...conditions, evictionCondition] } });
    shop.cluster.delete('v1', 'Pod', 'shop', pod.metadata.name);
  }
};

export const waitForAllTrafficOnCanary = (shop: Shop): Promise<void> =>
  shop.until('all traffic on the canary', () => readRouteWeights(shop)[1] === 100, 600_000);

/**
 * Runs workflow run 42 until it halts with all traffic on the canary, because stable's new pods do not become ready.
 */
export const runUntilHalted = async (shop: Shop, inputs: StepInputs = {}): Promise<ReleaseRun> => {
  const run = startShopRelease(shop, { ...TWO_STEP_INPUTS, 'ready-timeout': '20s', ...inputs }, buildNumberedRun(42));
  await waitForAllTrafficOnCanary(shop);
  shop.cluster.pace.startDelayMs = 3_600_000;
  const haltedRelease = await run.ended;
  shop.cluster.pace.startDelayMs = 100;
  return haltedRelease;
};
