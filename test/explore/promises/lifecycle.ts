// Invariants for the promotion phase, and for the identity and order of workflow runs.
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

const countReadyPods = (trace: Story, name: string, at: number): number =>
  countsOf(asOf(trace, 'Deployment', name, at)).readyReplicas ?? 0;

/** By this time even the slowest router has confirmed the previous weight, and the failover weight has been written. */
const FAILOVER_MS = 8_000;

const emptyCanaryFailsOver: Promised = {
  says: 'users do not stay on a canary without pods while stable has some',
  brokenBy: (trace) => {
    const [run] = trace.runs;
    if (run === undefined || !reachesCluster(trace.schedule)) return null;
    return first(happenedOf(trace, 'change'), ({ at, act }) => {
      const deadline = at + FAILOVER_MS;
      if (act.what !== 'canary evicted' || deadline >= (run.interrupted?.at ?? run.endedAt)) return null;
      const isStranded =
        countReadyPods(trace, CANARY, deadline) === 0 && countReadyPods(trace, 'checkout', deadline) > 0;
      const share = shareAt(trace, deadline);
      return isStranded && share > 0 ? `it still had ${share * 100} % ${secondsText(FAILOVER_MS)} later` : null;
    });
  },
};

const movedTagIsNotPromoted: Promised = {
  says: 'a tag that was pushed again during the steps is not promoted',
  brokenBy: (trace) => {
    const [run] = trace.runs;
    const moved = happenedOf(trace, 'change').find(({ act }) => act.what === 'tag moved');
    if (run === undefined || moved === undefined || statusOf(run) !== 'promoted') return null;
    const isDuringSteps =
      countReadyPods(trace, CANARY, moved.at) > 0 &&
      imageIn(asOf(trace, 'Deployment', 'checkout', moved.at)) !== run.image;
    return isDuringSteps ? `${run.name} promoted it` : null;
  },
};

/** A command in the ConfigMap counts as a write too, because the run that holds the lock would obey it. */
const describeFirstWrite = ({ writes }: Story, { name }: Ran): string | null => {
  const call = writes.find(
    (write) => write.user === name && write.code < 300 && (isAboutObjects(write) || write.resource === 'configmaps'),
  );
  return call === undefined ? null : `${name}: ${call.verb} ${call.resource} ${call.name}`;
};

/** True if a newer run's rollout was open, or had been promoted, before this job began. */
const isOvertakenByNewerRun = (trace: Story, { startedAt, endedAt }: Ran): boolean => {
  const isRolloutOpen = (at: number): boolean => asOf(trace, 'ConfigMap', 'canary-rollout-checkout', at) !== null;
  const isPromoted = trace.runs.some((run) => !run.isOlder && statusOf(run) === 'promoted' && run.endedAt < startedAt);
  return isPromoted || (isRolloutOpen(startedAt) && isRolloutOpen(Math.min(endedAt, startedAt + 500)));
};

const olderRunDoesNotInterfere: Promised = {
  says: 'a job of an older run neither replaces nor steers the release of a newer one',
  brokenBy: (trace) => {
    const older = trace.runs.filter(({ isOlder }) => isOlder);
    return first(older, (run) => (isOvertakenByNewerRun(trace, run) ? describeFirstWrite(trace, run) : null));
  },
};

const rerunStopsAtGate: Promised = {
  says: 'a re-run does not pass the gate at which its first attempt ended',
  brokenBy: (trace) => {
    const { schedule, runs } = trace;
    if (schedule.shape.until === null || happenedOf(trace, 'command').length > 0) return null;
    if (happenedOf(trace, 'run').some(({ act }) => act.as !== 're-run')) return null;
    const rerun = runs.find((run, index) => index > 0 && run.image === imageOf(schedule.app));
    const hasPassedGate =
      rerun !== undefined &&
      ['promoted', 'halted'].includes(statusOf(rerun)) &&
      runs[0]?.outputs['status'] === 'paused';
    return hasPassedGate && happenedOf(trace, 'change').length === 0
      ? `${rerun.name} ended as ${statusOf(rerun)}`
      : null;
  },
};

export const lifecycle: readonly Promised[] = [
  emptyCanaryFailsOver,
  movedTagIsNotPromoted,
  olderRunDoesNotInterfere,
  rerunStopsAtGate,
];
