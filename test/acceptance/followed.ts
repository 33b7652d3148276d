import { expect } from 'vitest';
import type { Cluster } from '../sandbox/cluster/index.ts';
import { playArgo } from '../sandbox/engines/argo.ts';
import { playFlagger } from '../sandbox/engines/flagger.ts';
import { change, type Player, templateIn } from '../sandbox/engines/player.ts';
import { pullRequestEvent, pushEvent } from '../sandbox/github/events.ts';
import type { RunOptions } from '../sandbox/runner/index.ts';
import { CONTROLLER_AT_WEIGHT_20 } from './log-lines.ts';
import { HEAD, type Inputs, inShop, type Release, type Shop } from './shop.ts';
import { begin, type Running } from './steering.ts';

export const PLAYERS = {
  Flagger: (cluster: Cluster) => playFlagger(cluster),
  'Flagger with -mesh-provider=kubernetes': (cluster: Cluster) => playFlagger(cluster, 'kubernetes'),
  Argo: (cluster: Cluster) => playArgo(cluster),
  'Argo with workloadRef': (cluster: Cluster) => playArgo(cluster, true),
} as const;

export interface Followed extends Shop {
  readonly engine: Player;
  /** Starts a run for pull request 7. */
  start(inputs?: Inputs, run?: Partial<RunOptions>): Running;
  /** Starts a run, and resolves when the controller has reached its first weight. */
  underWay(inputs?: Inputs, run?: Partial<RunOptions>): Promise<Running>;
  /** Sends a command from another run, which belongs to no pull request. */
  give(command: string, inputs?: Inputs, run?: Partial<RunOptions>): Promise<Release>;
  comment(issue?: number): string;
  /** Changes the image directly, as kubectl or a delivery tool does. */
  setImage(image: string): void;
  /** Starts user traffic, and waits 15 seconds. */
  users(): Promise<void>;
}

export const OTHER_HEAD = 'abad1dea'.repeat(5);
const PULL_REQUESTS = [
  { number: 7, headSha: HEAD },
  { number: 8, headSha: OTHER_HEAD },
];
const CONTROLLER_INPUTS: Inputs = {
  route: '',
  weights: '',
  interval: '',
  drain: '',
  comment: 'auto',
  'commit-status': 'auto',
};
const timeoutMs = 1_000_000;
const LAST_RELEASE = 'canary-rollout.github.io/last-release';

export const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const createControllerShop = (shop: Shop, controller: Player): Followed => {
  const start: Followed['start'] = (inputs, run) =>
    begin(
      shop,
      { ...CONTROLLER_INPUTS, ...inputs },
      { timeoutMs, event: pullRequestEvent({ number: 7, headSha: HEAD }), ...run },
    );
  return {
    ...shop,
    engine: controller,
    start,
    underWay: async (inputs, run) => {
      const running = start(inputs, run);
      await running.said(CONTROLLER_AT_WEIGHT_20);
      return running;
    },
    give: (command, inputs, run) =>
      shop.release(
        { ...CONTROLLER_INPUTS, command, image: '', ...inputs },
        {
          timeoutMs,
          event: pushEvent('c0ffee00'.repeat(5)),
          env: { GITHUB_RUN_ID: '9', GITHUB_ACTOR: 'mona', GITHUB_TRIGGERING_ACTOR: 'mona' },
          ...run,
        },
      ),
    comment: (number = 7) =>
      shop.github.comments.find(({ issue, body }) => issue === number && body.startsWith('<!--'))?.body ?? '',
    setImage: (image) => {
      const containers = templateIn(controller.holder()).spec.containers.map((container) => ({ ...container, image }));
      change(shop.cluster, controller.holder(), { spec: { template: { spec: { containers } } } });
    },
    users: async () => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      await pass(15_000);
    },
  };
};

/** Wraps a test body in a shop whose app is managed by a mock Flagger or Argo Rollouts controller. */
export const under = (name: keyof typeof PLAYERS, body: (shop: Followed) => Promise<void>): (() => Promise<void>) =>
  inShop(
    {
      objects: [],
      github: { pulls: PULL_REQUESTS, roles: { mona: 'write' } },
      prometheus: { scrapeIntervalMs: 3_000 },
    },
    async (shop) => {
      const controller = PLAYERS[name](shop.cluster);
      await pass(1_000);
      await body(createControllerShop(shop, controller));
    },
  );

/**
 * Asserts that stable runs this image, that only the last-release annotation remains, and that no flag set by a command
 * is still on.
 */
export const expectOver = ({ engine }: Followed, image: string): void => {
  expect(Object.keys(engine.object().metadata.annotations ?? {}).filter((key) => key !== LAST_RELEASE)).toEqual([]);
  expect(Object.values(engine.object().spec ?? {})).not.toContain(true);
  expect(engine.stableImage()).toBe(image);
};
