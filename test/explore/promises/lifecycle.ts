// The promotion phase, and the identity and order of workflow runs.
import {
  asOf,
  CANARY,
  countsOf,
  happenedOf,
  imageIn,
  isAboutObjects,
  reachesCluster,
  secondsText,
  shareAt,
  statusOf,
} from '../reading.ts';
import { imageOf } from '../shop.ts';
import type { Ran, Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const readyAt = (story: Story, name: string, at: number): number =>
  countsOf(asOf(story, 'Deployment', name, at)).readyReplicas ?? 0;

/** The slowest router has confirmed the weight before, and the next one is written. */
const FAILOVER_MS = 8_000;

const failsOver: Promised = {
  says: 'users do not stay on a canary without pods while stable has some',
  brokenBy: (story) => {
    const [run] = story.runs;
    if (run === undefined || !reachesCluster(story.schedule)) return null;
    return first(happenedOf(story, 'change'), ({ at, act }) => {
      const later = at + FAILOVER_MS;
      if (act.what !== 'canary evicted' || later >= (run.interrupted?.at ?? run.endedAt)) return null;
      const isStranded = readyAt(story, CANARY, later) === 0 && readyAt(story, 'checkout', later) > 0;
      const share = shareAt(story, later);
      return isStranded && share > 0 ? `it still had ${share * 100} % ${secondsText(FAILOVER_MS)} later` : null;
    });
  },
};

const sameBuild: Promised = {
  says: 'a tag that was pushed again during the steps is not promoted',
  brokenBy: (story) => {
    const [run] = story.runs;
    const moved = happenedOf(story, 'change').find(({ act }) => act.what === 'tag moved');
    if (run === undefined || moved === undefined || statusOf(run) !== 'promoted') return null;
    const isDuringSteps =
      readyAt(story, CANARY, moved.at) > 0 && imageIn(asOf(story, 'Deployment', 'checkout', moved.at)) !== run.image;
    return isDuringSteps ? `${run.name} promoted it` : null;
  },
};

/** Its command in the ConfigMap counts too: the run that holds the lock would obey it. */
const hasWritten = ({ writes }: Story, { name }: Ran): string | null => {
  const call = writes.find(
    (one) => one.user === name && one.code < 300 && (isAboutObjects(one) || one.resource === 'configmaps'),
  );
  return call === undefined ? null : `${name}: ${call.verb} ${call.resource} ${call.name}`;
};

/** A newer run's rollout was open, or had been promoted, from before this job began. */
const isOvertaken = (story: Story, { startedAt, endedAt }: Ran): boolean => {
  const isOpenAt = (at: number): boolean => asOf(story, 'ConfigMap', 'canary-rollout-checkout', at) !== null;
  const isPromoted = story.runs.some((run) => !run.isOlder && statusOf(run) === 'promoted' && run.endedAt < startedAt);
  return isPromoted || (isOpenAt(startedAt) && isOpenAt(Math.min(endedAt, startedAt + 500)));
};

const inOrder: Promised = {
  says: 'a job of an older run neither replaces nor steers the release of a newer one',
  brokenBy: (story) => {
    const older = story.runs.filter(({ isOlder }) => isOlder);
    return first(older, (run) => (isOvertaken(story, run) ? hasWritten(story, run) : null));
  },
};

const gateHolds: Promised = {
  says: 'a re-run does not pass the gate at which its first attempt ended',
  brokenBy: (story) => {
    const { schedule, runs } = story;
    if (schedule.shape.until === null || happenedOf(story, 'command').length > 0) return null;
    if (happenedOf(story, 'run').some(({ act }) => act.as !== 're-run')) return null;
    const again = runs.find((run, index) => index > 0 && run.image === imageOf(schedule.app));
    const passed =
      again !== undefined &&
      ['promoted', 'halted'].includes(statusOf(again)) &&
      runs[0]?.outputs['status'] === 'paused';
    return passed && happenedOf(story, 'change').length === 0 ? `${again.name} ended as ${statusOf(again)}` : null;
  },
};

export const lifecycle: readonly Promised[] = [failsOver, sameBuild, inOrder, gateHolds];
