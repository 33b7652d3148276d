import { setTimeout as sleep } from 'node:timers/promises';
import { APP } from '../../../bench/rivals/contender.ts';
import type { ActionRun, Inputs, RunningAction } from '../../harness/action.ts';
import { at, textAt } from '../../harness/json.ts';
import { imageOf } from '../../harness/objects.ts';
import { HTTP_METRICS } from '../../harness/shop.ts';
import { fits, shareOf } from '../../harness/traffic.ts';
import { startRival } from '../../stack/rivals.ts';
import { PROMETHEUS_URL } from '../../stack/settings.ts';
import type { Lane } from './lane.ts';

export interface Case {
  readonly key: string;
  readonly what: string;
  /** `status reason-code exit` of each job. */
  readonly ends: readonly string[];
  /** The version that all users have afterwards; null: the one before. */
  readonly serves: string | null;
  readonly comment: RegExp;
  play(lane: Lane): Promise<readonly ActionRun[]>;
}

const release = (lane: Lane, version: string, more: Inputs = {}): RunningAction =>
  lane.act({ image: imageOf(APP, version), ...more });
const give = (lane: Lane, command: string): Promise<ActionRun> => lane.act({ command }).done;
const until = (lane: Lane, what: string, holds: () => boolean | Promise<boolean>): Promise<void> =>
  lane.context.kube.until(`${lane.namespace}: ${what}`, async () => holds(), 150_000);
const claim = ({ context, shape }: Lane, what: string, holds: boolean, measured: unknown): void =>
  context.claims.claim(`${shape.title}: ${what}`, holds, measured);

/** Once it has its first user. */
const underWay = async (lane: Lane, version: string): Promise<RunningAction> => {
  const running = release(lane, version);
  await until(lane, `users on ${version}`, () => lane.users.answers.slice(-100).some((one) => one.version === version));
  return running;
};

const [PROMOTED, HANDED] = ['promoted completed 0', 'accepted handed-over 0'];
const [SUPERSEDED, FAILED] = ['rolled-back superseded 1', 'rolled-back metric-failed 1'];
const DONE = /🟢.* promoted by/;

export const good: Case = {
  ...{ key: 'good', what: 'good, then the same again', serves: 'good', comment: /nothing to do/ },
  ends: [PROMOTED, 'unchanged already-running 0'],
  play: async (lane) => [await release(lane, 'good').done, await release(lane, 'good').done],
};

export const bad: Case = {
  ...{ key: 'bad', what: 'bad', ends: [FAILED], serves: null },
  comment: /🔴.*(success rate [\d.]+|assessed Failed)/,
  play: async (lane) => [await release(lane, 'a-bad70').done],
};

/** Longer than both steps. */
const PAUSE_MS = 32_000;

export const paused: Case = {
  ...{ key: 'paused', what: 'paused and resumed', ends: [HANDED, HANDED, PROMOTED], serves: 'paused', comment: DONE },
  play: async (lane) => {
    const running = await underWay(lane, 'paused');
    const pause = await give(lane, 'pause');
    await sleep(PAUSE_MS);
    const weight = Number(/is at (\d+)%, paused by octocat/.exec(lane.comment())?.[1]) / 100;
    const share = shareOf(lane.users.answers, 'paused', Date.now() - 20_000, Date.now());
    claim(lane, 'the weight that the comment calls paused stands', fits(share, weight), { weight, ...share });
    return [pause, await give(lane, 'resume'), await running.done];
  },
};

export const aborted: Case = {
  ...{ key: 'aborted', what: 'aborted', serves: null, comment: /aborted.*octocat asked/ },
  ends: [HANDED, 'aborted aborted-by-user 1'],
  play: async (lane) => {
    const running = await underWay(lane, 'aborted');
    return [await give(lane, 'abort'), await running.done];
  },
};

export const second: Case = {
  ...{
    key: 'second',
    what: 'a second image in the middle',
    ends: [SUPERSEDED, PROMOTED],
    serves: 'second',
    comment: DONE,
  },
  play: async (lane) => Promise.all([(await underWay(lane, 'first')).done, release(lane, 'second').done]),
};

export const killed: Case = {
  ...{ key: 'killed', what: 'the controller killed and back', ends: [PROMOTED], serves: 'killed', comment: DONE },
  play: async (lane) => {
    const running = await underWay(lane, 'killed');
    await lane.context.stack.processes.kill(lane.shape.controller);
    await sleep(20_000);
    await startRival(lane.context.stack, lane.shape.controller);
    return [await running.done];
  },
};

const hasEnded = async ({ context, object }: Lane): Promise<boolean> =>
  ['Succeeded', 'Failed', 'Healthy', 'Degraded'].includes(textAt(await context.kube.get(object), 'status', 'phase'));

/** After a promotion: as `kubectl rollout undo` does it. */
export const setBack: Case = {
  ...{ key: 'back', what: 'the image set back', ends: [SUPERSEDED], serves: null, comment: /which stable runs/ },
  play: async (lane) => {
    const { kube } = lane.context;
    const value = at(await kube.get(lane.holder), 'spec', 'template');
    const running = await underWay(lane, 'undone');
    await kube.call(
      'PATCH',
      lane.holder,
      [{ op: 'add', path: '/spec/template', value }],
      'application/json-patch+json',
    );
    const run = await running.done;
    await until(lane, 'the end', () => hasEnded(lane));
    lane.context.claims.note(
      `${lane.shape.title} calls what was set back`,
      textAt(await kube.get(lane.object), 'status', 'phase'),
    );
    return [run];
  },
};

export const hurried: Case = {
  ...{ key: 'promote', what: 'promoted early, by kubectl', ends: [PROMOTED], serves: 'hurried', comment: /skipped/ },
  play: async (lane) => {
    const running = await underWay(lane, 'hurried');
    await lane.context.kube.merge(lane.object, {
      metadata: { annotations: { 'canary-rollout.github.io/command': 'promote' } },
    });
    return [await running.done];
  },
};

export const judged: Case = {
  ...{
    key: 'judged',
    what: 'within its limit, worse than stable',
    ends: [FAILED],
    serves: null,
    comment: /Evidence score/,
  },
  play: async (lane) => [await release(lane, 'b-bad15', { metrics: HTTP_METRICS, prometheus: PROMETHEUS_URL }).done],
};

export const swept: Case = {
  ...{ key: 'swept', what: 'left at 20 %, then a sweep', serves: 'swept', comment: DONE },
  ends: ['paused paused 0', 'accepted swept 0'],
  play: async (lane) => {
    const left = await release(lane, 'swept', { until: '20' }).done;
    await until(lane, 'the end', () => hasEnded(lane));
    return [left, await give(lane, 'sweep')];
  },
};

export const approved: Case = {
  ...{ key: 'approved', what: 'approved', ends: [HANDED, PROMOTED], serves: 'approved', comment: DONE },
  play: async (lane) => {
    const running = release(lane, 'approved');
    await until(lane, 'the wait', () => /^###.*waiting for approval/m.test(lane.comment()));
    return [await give(lane, 'resume'), await running.done];
  },
};
