import { expect } from 'vitest';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import { startMockArgoRollouts } from '../../sandbox/controllers/argo.ts';
import { startMockFlagger } from '../../sandbox/controllers/flagger.ts';
import {
  getWorkloadTemplate,
  type MockRolloutController,
  patchClusterObject,
} from '../../sandbox/controllers/mock-controller.ts';
import { buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { CONTROLLER_AT_WEIGHT_20 } from './log-lines.ts';
import { type RunningRelease, startShopRelease } from './rollout-control.ts';
import { HEAD_SHA, inShop, type ReleaseRun, type Shop, type StepInputs } from './shop.ts';

export const MOCK_CONTROLLERS = {
  Flagger: (cluster: SandboxCluster) => startMockFlagger(cluster),
  'Flagger with -mesh-provider=kubernetes': (cluster: SandboxCluster) => startMockFlagger(cluster, 'kubernetes'),
  Argo: (cluster: SandboxCluster) => startMockArgoRollouts(cluster),
  'Argo with workloadRef': (cluster: SandboxCluster) => startMockArgoRollouts(cluster, true),
} as const;

export interface ControllerShop extends Shop {
  readonly controller: MockRolloutController;
  /** Starts a run for pull request 7. */
  start(inputs?: StepInputs, run?: Partial<ActionBundleOptions>): RunningRelease;
  /** Starts a run, and resolves when the controller has reached its first weight. */
  underWay(inputs?: StepInputs, run?: Partial<ActionBundleOptions>): Promise<RunningRelease>;
  /** Sends a command from another run, which belongs to no pull request. */
  give(command: string, inputs?: StepInputs, run?: Partial<ActionBundleOptions>): Promise<ReleaseRun>;
  comment(issue?: number): string;
  /** Changes the image directly, as kubectl or a delivery tool does. */
  setImage(image: string): void;
  /** Starts user traffic, and waits 15 seconds. */
  users(): Promise<void>;
}

export const OTHER_HEAD_SHA = 'abad1dea'.repeat(5);
const PULL_REQUESTS = [
  { number: 7, headSha: HEAD_SHA },
  { number: 8, headSha: OTHER_HEAD_SHA },
];
const CONTROLLER_INPUTS: StepInputs = {
  route: '',
  weights: '',
  interval: '',
  drain: '',
  comment: 'auto',
  'commit-status': 'auto',
};
const timeoutMs = 1_000_000;
const LAST_RELEASE = 'canary-rollout.github.io/last-release';

export const letTimePass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const createControllerShop = (shop: Shop, controller: MockRolloutController): ControllerShop => {
  const start: ControllerShop['start'] = (inputs, run) =>
    startShopRelease(
      shop,
      { ...CONTROLLER_INPUTS, ...inputs },
      { timeoutMs, event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }), ...run },
    );
  return {
    ...shop,
    controller,
    start,
    underWay: async (inputs, run) => {
      const running = start(inputs, run);
      await running.waitForLogLine(CONTROLLER_AT_WEIGHT_20);
      return running;
    },
    give: (command, inputs, run) =>
      shop.release(
        { ...CONTROLLER_INPUTS, command, image: '', ...inputs },
        {
          timeoutMs,
          event: buildPushEvent('c0ffee00'.repeat(5)),
          env: { GITHUB_RUN_ID: '9', GITHUB_ACTOR: 'mona', GITHUB_TRIGGERING_ACTOR: 'mona' },
          ...run,
        },
      ),
    comment: (number = 7) =>
      shop.github.comments.find(({ issue, body }) => issue === number && body.startsWith('<!--'))?.body ?? '',
    setImage: (image) => {
      const containers = getWorkloadTemplate(controller.holder()).spec.containers.map((container) => ({
        ...container,
        image,
      }));
      patchClusterObject(shop.cluster, controller.holder(), { spec: { template: { spec: { containers } } } });
    },
    users: async () => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      await letTimePass(15_000);
    },
  };
};

/** Wraps a test body in a shop whose app is managed by a mock Flagger or Argo Rollouts controller. */
export const inControllerShop = (
  name: keyof typeof MOCK_CONTROLLERS,
  body: (shop: ControllerShop) => Promise<void>,
): (() => Promise<void>) =>
  inShop(
    {
      objects: [],
      github: { pulls: PULL_REQUESTS, roles: { mona: 'write' } },
      prometheus: { scrapeIntervalMs: 3_000 },
    },
    async (shop) => {
      const controller = MOCK_CONTROLLERS[name](shop.cluster);
      await letTimePass(1_000);
      await body(createControllerShop(shop, controller));
    },
  );

/**
 * Asserts that stable runs this image, that only the last-release annotation remains, and that no flag set by a command
 * is still on.
 */
export const expectControllerRolloutEnded = ({ controller }: ControllerShop, image: string): void => {
  expect(Object.keys(controller.object().metadata.annotations ?? {}).filter((key) => key !== LAST_RELEASE)).toEqual([]);
  expect(Object.values(controller.object().spec ?? {})).not.toContain(true);
  expect(controller.stableImage()).toBe(image);
};
