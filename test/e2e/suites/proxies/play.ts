import { setTimeout as sleep } from 'node:timers/promises';
import { type Release, releaseOf, type Stage } from '../../../conformance/release.ts';
import { HOST, type ProxyCase } from './case.ts';
import { differences, type Noticed, notice } from './notice.ts';
import { freePort, type Pods, startPods } from './pods.ts';
import { type Plane, startPlane } from './programs.ts';
import { type Answered, type Door, startUsers, type Users } from './users.ts';

export interface Step {
  readonly what: string;
  /** The canary's weight, from 0 to 1. */
  readonly canary: number;
  readonly answers: readonly Answered[];
}

export interface Played {
  readonly findings: Release['findings'];
  /** Descriptions of the changes that users saw, compared with the first stage. */
  readonly changes: readonly string[];
  readonly steps: readonly Step[];
  readonly all: readonly Answered[];
}

const POD_COUNTS = { checkout: 3, 'checkout-canary': 1, search: 1, legacy: 1 } as const;

/** Collects the responses to steady requests that start after the proxy has loaded the weight. */
const collectResponseSample = async (users: Users, requests: number): Promise<readonly Answered[]> => {
  const from = performance.now();
  const listNewResponses = (): readonly Answered[] => users.answers.filter(({ sentAt }) => sentAt >= from);
  for (const deadline = Date.now() + 60_000; listNewResponses().length < requests; await sleep(20))
    if (Date.now() > deadline) break;
  return listNewResponses();
};

interface ProxyScene {
  /** The proxy case that is being run. */
  readonly one: ProxyCase;
  readonly pods: Pods;
  readonly proxy: Plane;
  readonly door: Door;
}

/** Loads one stage's configuration into the proxy. Returns the proxy's error, or null if it was accepted. */
const loadStageConfig = (
  { one: proxyCase, pods, proxy, door }: ProxyScene,
  { objects }: Stage,
): Promise<string | null> => proxy.load(proxyCase.render(objects, pods, door.port, proxy.folder));

const runReleaseStages = async (
  scene: ProxyScene,
  stages: readonly Stage[],
  requests: number,
): Promise<Omit<Played, 'findings'>> => {
  const { one: proxyCase, door } = scene;
  const steps: Step[] = [];
  const changes: string[] = [];
  let baseline: Noticed | null = null;
  let users: Users | null = null;
  for (const stage of stages) {
    const configError = await loadStageConfig(scene, stage);
    if (configError !== null)
      changes.push(`${stage.what}: ${proxyCase.program} refuses the configuration: ${configError}`);
    users ??= proxyCase.path === undefined ? null : startUsers(door, proxyCase.path);
    const probeResults: Noticed = await notice(door, proxyCase, stage.canary, baseline);
    baseline ??= probeResults;
    changes.push(...differences(baseline, probeResults).map((text) => `${stage.what}: ${text}`));
    const isSplit = stage.canary > 0 && stage.canary < 1;
    if (users !== null)
      steps.push({
        what: stage.what,
        canary: stage.canary,
        answers: await collectResponseSample(users, isSplit ? requests : requests / 5),
      });
  }
  await users?.end();
  return { changes, steps, all: users?.answers ?? [] };
};

/**
 * `requests` is the number of requests to count at each weight that splits traffic. A fifth as many are counted when
 * one version has all of it.
 */
export const play = async (proxyCase: ProxyCase, requests: number): Promise<Played> => {
  const { findings, stages } = releaseOf(proxyCase.router, proxyCase.route, proxyCase.objects);
  const pods = await startPods(POD_COUNTS, proxyCase.keys);
  const proxy = startPlane(proxyCase.program);
  const address = { port: await freePort(), host: HOST, isTls: proxyCase.isTls ?? false };
  try {
    return { findings, ...(await runReleaseStages({ one: proxyCase, pods, proxy, door: address }, stages, requests)) };
  } finally {
    await proxy.stop();
    pods.end();
  }
};
