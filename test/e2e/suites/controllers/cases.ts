import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionInputs, ActionRun, RunningAction } from '../../harness/action.ts';
import { getStringAtPath, getValueAtPath } from '../../harness/json.ts';
import { buildImageRef } from '../../harness/objects.ts';
import { HTTP_METRICS } from '../../harness/shop.ts';
import { isShareWithinTolerance, measureVersionShare } from '../../harness/traffic.ts';
import { startRivalController } from '../../stack/rivals.ts';
import { PROMETHEUS_URL } from '../../stack/settings.ts';
import { APP_NAME } from './app.ts';
import type { ControllerLane } from './lane.ts';

export interface ControllerCase {
  readonly key: string;
  readonly description: string;
  /** The expected `status reason-code exit-code` of each job. */
  readonly expectedOutcomes: readonly string[];
  /** The version that serves all users afterwards, or null if that is still the previous version. */
  readonly servedVersion: string | null;
  readonly comment: RegExp;
  play(lane: ControllerLane): Promise<readonly ActionRun[]>;
}

const startControllerRelease = (lane: ControllerLane, version: string, extraInputs: ActionInputs = {}): RunningAction =>
  lane.startAction({ image: buildImageRef(APP_NAME, version), ...extraInputs });
const runCommandJob = (lane: ControllerLane, command: string): Promise<ActionRun> => lane.startAction({ command }).done;
const waitInLane = (lane: ControllerLane, label: string, condition: () => boolean | Promise<boolean>): Promise<void> =>
  lane.context.kube.until(`${label} in ${lane.namespace}`, async () => condition(), 150_000);
const expectInLane = ({ context, shape }: ControllerLane, label: string, holds: boolean, measured: unknown): void =>
  context.claims.claim(`${shape.title}: ${label}`, holds, measured);

/** Starts a release, and resolves once the new version has answered its first request. */
const startReleaseAndAwaitTraffic = async (lane: ControllerLane, version: string): Promise<RunningAction> => {
  const running = startControllerRelease(lane, version);
  await waitInLane(lane, `the first response from ${version}`, () =>
    lane.users.answers.slice(-100).some((response) => response.version === version),
  );
  return running;
};

const [PROMOTED, HANDED_OVER] = ['promoted completed 0', 'accepted handed-over 0'];
const [SUPERSEDED, METRIC_FAILED] = ['rolled-back superseded 1', 'rolled-back metric-failed 1'];
const PROMOTED_COMMENT_PATTERN = /🟢.* promoted by/;

export const goodReleaseCase: ControllerCase = {
  ...{
    key: 'good',
    description: 'a good release, then the same image again',
    servedVersion: 'good',
    comment: /nothing to do/,
  },
  expectedOutcomes: [PROMOTED, 'unchanged already-running 0'],
  play: async (lane) => [
    await startControllerRelease(lane, 'good').done,
    await startControllerRelease(lane, 'good').done,
  ],
};

export const badReleaseCase: ControllerCase = {
  ...{ key: 'bad', description: 'bad', expectedOutcomes: [METRIC_FAILED], servedVersion: null },
  comment: /🔴.*(success rate [\d.]+|assessed Failed)/,
  play: async (lane) => [await startControllerRelease(lane, 'a-bad70').done],
};

/** The pause is longer than both steps together. */
const PAUSE_MS = 32_000;

export const pauseAndResumeCase: ControllerCase = {
  ...{
    key: 'paused',
    description: 'paused and resumed',
    expectedOutcomes: [HANDED_OVER, HANDED_OVER, PROMOTED],
    servedVersion: 'paused',
    comment: PROMOTED_COMMENT_PATTERN,
  },
  play: async (lane) => {
    const running = await startReleaseAndAwaitTraffic(lane, 'paused');
    const pause = await runCommandJob(lane, 'pause');
    await sleep(PAUSE_MS);
    const weight = Number(/is at (\d+)%, paused by octocat/.exec(lane.comment())?.[1]) / 100;
    const share = measureVersionShare(lane.users.answers, 'paused', Date.now() - 20_000, Date.now());
    expectInLane(
      lane,
      'the traffic share matches the paused weight in the comment',
      isShareWithinTolerance(share, weight),
      {
        weight,
        ...share,
      },
    );
    return [pause, await runCommandJob(lane, 'resume'), await running.done];
  },
};

export const abortCase: ControllerCase = {
  ...{ key: 'aborted', description: 'aborted', servedVersion: null, comment: /aborted.*by octocat/ },
  expectedOutcomes: [HANDED_OVER, 'aborted aborted-by-user 1'],
  play: async (lane) => {
    const running = await startReleaseAndAwaitTraffic(lane, 'aborted');
    return [await runCommandJob(lane, 'abort'), await running.done];
  },
};

export const supersededReleaseCase: ControllerCase = {
  ...{
    key: 'second',
    description: 'a second image during the rollout',
    expectedOutcomes: [SUPERSEDED, PROMOTED],
    servedVersion: 'second',
    comment: PROMOTED_COMMENT_PATTERN,
  },
  play: async (lane) =>
    Promise.all([(await startReleaseAndAwaitTraffic(lane, 'first')).done, startControllerRelease(lane, 'second').done]),
};

export const controllerRestartCase: ControllerCase = {
  ...{
    key: 'killed',
    description: 'the controller is killed and restarted',
    expectedOutcomes: [PROMOTED],
    servedVersion: 'killed',
    comment: PROMOTED_COMMENT_PATTERN,
  },
  play: async (lane) => {
    const running = await startReleaseAndAwaitTraffic(lane, 'killed');
    await lane.context.stack.processes.kill(lane.shape.controller);
    await sleep(20_000);
    await startRivalController(lane.context.stack, lane.shape.controller);
    return [await running.done];
  },
};

const hasControllerFinished = async ({ context, object }: ControllerLane): Promise<boolean> =>
  ['Succeeded', 'Failed', 'Healthy', 'Degraded'].includes(
    getStringAtPath(await context.kube.get(object), 'status', 'phase'),
  );

/** Reverts the pod template during a release, as `kubectl rollout undo` does. This case runs after a promotion. */
export const imageRevertedCase: ControllerCase = {
  ...{
    key: 'back',
    description: 'the image is reverted during the rollout',
    expectedOutcomes: [SUPERSEDED],
    servedVersion: null,
    comment: /which stable runs/,
  },
  play: async (lane) => {
    const { kube } = lane.context;
    const stableTemplate = getValueAtPath(await kube.get(lane.holder), 'spec', 'template');
    const running = await startReleaseAndAwaitTraffic(lane, 'undone');
    await kube.call(
      'PATCH',
      lane.holder,
      [{ op: 'add', path: '/spec/template', value: stableTemplate }],
      'application/json-patch+json',
    );
    const run = await running.done;
    await waitInLane(lane, 'the controller to finish', () => hasControllerFinished(lane));
    lane.context.claims.note(
      `${lane.shape.title}: status.phase after the revert`,
      getStringAtPath(await kube.get(lane.object), 'status', 'phase'),
    );
    return [run];
  },
};

export const earlyPromotionCase: ControllerCase = {
  ...{
    key: 'promote',
    description: 'promoted early with kubectl',
    expectedOutcomes: [PROMOTED],
    servedVersion: 'hurried',
    comment: /skipped/,
  },
  play: async (lane) => {
    const running = await startReleaseAndAwaitTraffic(lane, 'hurried');
    await lane.context.kube.merge(lane.object, {
      metadata: { annotations: { 'canary-rollout.github.io/command': 'promote' } },
    });
    return [await running.done];
  },
};

export const worseThanStableCase: ControllerCase = {
  ...{
    key: 'judged',
    description: "within the controller's threshold, but worse than stable",
    expectedOutcomes: [METRIC_FAILED],
    servedVersion: null,
    comment: /Evidence score/,
  },
  play: async (lane) => [
    await startControllerRelease(lane, 'b-bad15', { metrics: HTTP_METRICS, prometheus: PROMETHEUS_URL }).done,
  ],
};

export const sweepAfterPauseCase: ControllerCase = {
  ...{
    key: 'swept',
    description: 'paused at 20%, then swept',
    servedVersion: 'swept',
    comment: PROMOTED_COMMENT_PATTERN,
  },
  expectedOutcomes: ['paused paused 0', 'accepted swept 0'],
  play: async (lane) => {
    const firstRun = await startControllerRelease(lane, 'swept', { until: '20' }).done;
    await waitInLane(lane, 'the controller to finish', () => hasControllerFinished(lane));
    return [firstRun, await runCommandJob(lane, 'sweep')];
  },
};

export const approvalCase: ControllerCase = {
  ...{
    key: 'approved',
    description: 'approved',
    expectedOutcomes: [HANDED_OVER, PROMOTED],
    servedVersion: 'approved',
    comment: PROMOTED_COMMENT_PATTERN,
  },
  play: async (lane) => {
    const running = startControllerRelease(lane, 'approved');
    await waitInLane(lane, 'the comment to ask for approval', () => /^###.*waiting for approval/m.test(lane.comment()));
    return [await runCommandJob(lane, 'resume'), await running.done];
  },
};
