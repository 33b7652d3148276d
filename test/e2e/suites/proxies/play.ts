import { setTimeout as sleep } from 'node:timers/promises';
import { type Release, releaseOf, type Stage } from '../../../conformance/release.ts';
import { HOST, type ProxyCase } from './case.ts';
import { differences, type Noticed, notice } from './notice.ts';
import { freePort, type Pods, startPods } from './pods.ts';
import { type Plane, startPlane } from './programs.ts';
import { type Answered, type Door, startUsers, type Users } from './users.ts';

export interface Step {
  readonly what: string;
  /** 0 to 1. */
  readonly canary: number;
  readonly answers: readonly Answered[];
}

export interface Played {
  readonly findings: Release['findings'];
  /** In words, what users saw that was not so before. */
  readonly changes: readonly string[];
  readonly steps: readonly Step[];
  readonly all: readonly Answered[];
}

const PODS = { checkout: 3, 'checkout-canary': 1, search: 1, legacy: 1 } as const;

/** Requests of the steady users that begin after the proxy has taken the weight in. */
const sample = async (users: Users, requests: number): Promise<readonly Answered[]> => {
  const from = performance.now();
  const inside = (): readonly Answered[] => users.answers.filter(({ sentAt }) => sentAt >= from);
  for (const deadline = Date.now() + 60_000; inside().length < requests; await sleep(20))
    if (Date.now() > deadline) break;
  return inside();
};

interface Scene {
  readonly one: ProxyCase;
  readonly pods: Pods;
  readonly proxy: Plane;
  readonly door: Door;
}

/** Plays one stage, and says what the proxy makes of it. */
const load = ({ one, pods, proxy, door }: Scene, { objects }: Stage): Promise<string | null> =>
  proxy.load(one.render(objects, pods, door.port, proxy.folder));

const playStages = async (
  scene: Scene,
  stages: readonly Stage[],
  requests: number,
): Promise<Omit<Played, 'findings'>> => {
  const { one, door } = scene;
  const steps: Step[] = [];
  const changes: string[] = [];
  let first: Noticed | null = null;
  let users: Users | null = null;
  for (const stage of stages) {
    const refused = await load(scene, stage);
    if (refused !== null) changes.push(`${stage.what}: ${one.program} refuses the configuration: ${refused}`);
    users ??= one.path === undefined ? null : startUsers(door, one.path);
    const seen: Noticed = await notice(door, one, stage.canary, first);
    first ??= seen;
    changes.push(...differences(first, seen).map((text) => `${stage.what}: ${text}`));
    const isSplit = stage.canary > 0 && stage.canary < 1;
    if (users !== null)
      steps.push({
        what: stage.what,
        canary: stage.canary,
        answers: await sample(users, isSplit ? requests : requests / 5),
      });
  }
  await users?.end();
  return { changes, steps, all: users?.answers ?? [] };
};

/** `requests`: how many are counted at each weight that splits; fewer where one version has all. */
export const play = async (one: ProxyCase, requests: number): Promise<Played> => {
  const { findings, stages } = releaseOf(one.router, one.route, one.objects);
  const pods = await startPods(PODS, one.keys);
  const proxy = startPlane(one.program);
  const door = { port: await freePort(), host: HOST, isTls: one.isTls ?? false };
  try {
    return { findings, ...(await playStages({ one, pods, proxy, door }, stages, requests)) };
  } finally {
    await proxy.stop();
    pods.end();
  }
};
