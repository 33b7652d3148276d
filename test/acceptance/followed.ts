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
  /** A run for the pull request 7. */
  start(inputs?: Inputs, run?: Partial<RunOptions>): Running;
  /** Once it holds its first weight. */
  underWay(inputs?: Inputs, run?: Partial<RunOptions>): Promise<Running>;
  /** Another run, of no pull request. */
  give(command: string, inputs?: Inputs, run?: Partial<RunOptions>): Promise<Release>;
  comment(issue?: number): string;
  /** As kubectl or a delivery tool does. */
  setImage(image: string): void;
  users(): Promise<void>;
}

export const OTHER_HEAD = 'abad1dea'.repeat(5);
const PULLS = [
  { number: 7, headSha: HEAD },
  { number: 8, headSha: OTHER_HEAD },
];
const BARE: Inputs = { route: '', weights: '', interval: '', drain: '', comment: 'auto', 'commit-status': 'auto' };
const timeoutMs = 1_000_000;
const LAST_RELEASE = 'canary-rollout.github.io/last-release';

export const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const followedIn = (shop: Shop, engine: Player): Followed => {
  const start: Followed['start'] = (inputs, run) =>
    begin(shop, { ...BARE, ...inputs }, { timeoutMs, event: pullRequestEvent({ number: 7, headSha: HEAD }), ...run });
  return {
    ...shop,
    engine,
    start,
    underWay: async (inputs, run) => {
      const running = start(inputs, run);
      await running.said(CONTROLLER_AT_WEIGHT_20);
      return running;
    },
    give: (command, inputs, run) =>
      shop.release(
        { ...BARE, command, image: '', ...inputs },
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
      const containers = templateIn(engine.holder()).spec.containers.map((one) => ({ ...one, image }));
      change(shop.cluster, engine.holder(), { spec: { template: { spec: { containers } } } });
    },
    users: async () => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      await pass(15_000);
    },
  };
};

/** A test's body in a shop whose app a controller has. */
export const under = (name: keyof typeof PLAYERS, body: (shop: Followed) => Promise<void>): (() => Promise<void>) =>
  inShop(
    { objects: [], github: { pulls: PULLS, roles: { mona: 'write' } }, prometheus: { scrapeIntervalMs: 3_000 } },
    async (shop) => {
      const engine = PLAYERS[name](shop.cluster);
      await pass(1_000);
      await body(followedIn(shop, engine));
    },
  );

/** Only the record of the last promotion is left: no note, and nothing that a command has switched. And stable runs this image. */
export const expectOver = ({ engine }: Followed, image: string): void => {
  expect(Object.keys(engine.object().metadata.annotations ?? {}).filter((key) => key !== LAST_RELEASE)).toEqual([]);
  expect(Object.values(engine.object().spec ?? {})).not.toContain(true);
  expect(engine.stableImage()).toBe(image);
};
