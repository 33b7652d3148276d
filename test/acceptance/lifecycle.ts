// Helpers for tests that span several releases: numbered workflow runs, pod evictions and halted promotions.
import { change } from '../sandbox/engines/player.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import type { RunOptions } from '../sandbox/runner/index.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import type { Inputs, Release, Shop } from './shop.ts';
import { begin, weightsOf } from './steering.ts';

export const SHOP = { rps: 50, prometheus: { scrapeIntervalMs: 3_000 } } as const;
export const PLAN = { weights: '20, 50', interval: '10s', drain: '5s', metrics: ERRORS_METRIC } as const;
export const NEXT = 'registry.example/checkout:1.4.3';
export const LONG = { timeoutMs: 7_200_000 } as const;

export const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Returns the options for a job of the workflow run with this number. Each run is triggered by a push of its own
 * commit.
 */
export const runOf = (number: number, { attempt = 1, job = 'canary' } = {}): Partial<RunOptions> => ({
  ...LONG,
  event: pushEvent(String(number).repeat(20)),
  env: {
    GITHUB_RUN_ID: `47${number}`,
    GITHUB_RUN_NUMBER: `${number}`,
    GITHUB_RUN_ATTEMPT: `${attempt}`,
    GITHUB_JOB: job,
  },
});

/** Returns the inputs of a job that only sends a command. */
export const only = (command: string, overrides: Inputs = {}): Inputs => ({
  command,
  image: '',
  weights: '',
  interval: '',
  drain: '',
  route: '',
  ...overrides,
});

export const podsOf = (shop: Shop, app: string) =>
  shop.cluster
    .list('v1', 'Pod', 'shop')
    .filter(({ metadata }) => metadata.labels?.['app'] === app && metadata.deletionTimestamp === undefined);

/** Simulates a node drain: evicts the app's pods, whose replacements take `startMs` to start. */
export const evict = (shop: Shop, app: string, startMs: number): void => {
  shop.cluster.pace.startDelayMs = startMs;
  const evictionCondition = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' };
  for (const pod of podsOf(shop, app)) {
    const { conditions } = pod.status as { conditions: object[] };
    change(shop.cluster, pod, { status: { conditions: [...conditions, evictionCondition] } });
    shop.cluster.delete('v1', 'Pod', 'shop', pod.metadata.name);
  }
};

export const onCanary = (shop: Shop): Promise<void> =>
  shop.until('all traffic on the canary', () => weightsOf(shop)[1] === 100, 600_000);

/**
 * Runs workflow run 42 until it halts with all traffic on the canary, because stable's new pods do not become ready.
 */
export const halt = async (shop: Shop, inputs: Inputs = {}): Promise<Release> => {
  const run = begin(shop, { ...PLAN, 'ready-timeout': '20s', ...inputs }, runOf(42));
  await onCanary(shop);
  shop.cluster.pace.startDelayMs = 3_600_000;
  const haltedRelease = await run.ended;
  shop.cluster.pace.startDelayMs = 100;
  return haltedRelease;
};
