// Invariants for the promotion phase, and for the identity and order of workflow runs.

import { getImageForBehaviour } from '../shop.ts';
import type { RunRecord, ScheduleTrace } from '../trace.ts';
import {
  formatElapsedSeconds,
  getCanaryShareAtTime,
  getDeploymentCounts,
  getObjectAtTime,
  getRunStatusOutput,
  getSnapshotImage,
  isClusterReachable,
  listFiredEvents,
  listObjectSnapshots,
  SHOP_CANARY_NAME,
  targetsManagedObject,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const countReadyPods = (trace: ScheduleTrace, name: string, at: number): number =>
  getDeploymentCounts(getObjectAtTime(trace, 'Deployment', name, at)).readyReplicas ?? 0;

/** By this time even the slowest router has confirmed the previous weight, and the failover weight has been written. */
const FAILOVER_MS = 8_000;

const emptyCanaryFailsOver: Invariant = {
  description: 'traffic fails over to stable if the canary has no ready pods and stable has some',
  findViolation: (trace) => {
    const [run] = trace.runs;
    if (run === undefined || !isClusterReachable(trace.schedule)) return null;
    return findFirstViolation(listFiredEvents(trace, 'change'), ({ at, action }) => {
      const deadline = at + FAILOVER_MS;
      if (action.change !== 'canary evicted' || deadline >= (run.interrupted?.at ?? run.endedAt)) return null;
      const isStranded =
        countReadyPods(trace, SHOP_CANARY_NAME, deadline) === 0 && countReadyPods(trace, 'checkout', deadline) > 0;
      const share = getCanaryShareAtTime(trace, deadline);
      return isStranded && share > 0
        ? `the canary still had weight ${share * 100}%, ${formatElapsedSeconds(FAILOVER_MS)} after the eviction`
        : null;
    });
  },
};

const movedTagIsNotPromoted: Invariant = {
  description: 'a release is not promoted if its image tag was pushed again during the steps',
  findViolation: (trace) => {
    const [run] = trace.runs;
    const moved = listFiredEvents(trace, 'change').find(({ action }) => action.change === 'tag moved');
    if (run === undefined || moved === undefined || getRunStatusOutput(run) !== 'promoted') return null;
    const isDuringSteps =
      countReadyPods(trace, SHOP_CANARY_NAME, moved.at) > 0 &&
      getSnapshotImage(getObjectAtTime(trace, 'Deployment', 'checkout', moved.at)) !== run.image;
    return isDuringSteps ? `${run.name} promoted the release` : null;
  },
};

/** A command in the ConfigMap counts as a write too, because the run that holds the lock would obey it. */
const describeFirstWrite = ({ writes }: ScheduleTrace, { name }: RunRecord): string | null => {
  const call = writes.find(
    (write) =>
      write.user === name && write.code < 300 && (targetsManagedObject(write) || write.resource === 'configmaps'),
  );
  return call === undefined ? null : `${name}: ${call.verb} ${call.resource} ${call.name}`;
};

/** True if a newer run's rollout was open, or had been promoted, before this job began. */
const isOvertakenByNewerRun = (trace: ScheduleTrace, { startedAt, endedAt }: RunRecord): boolean => {
  const isRolloutOpen = (at: number): boolean =>
    getObjectAtTime(trace, 'ConfigMap', 'canary-rollout-checkout', at) !== null;
  const isPromoted = trace.runs.some(
    (run) => !run.isOlder && getRunStatusOutput(run) === 'promoted' && run.endedAt < startedAt,
  );
  return isPromoted || (isRolloutOpen(startedAt) && isRolloutOpen(Math.min(endedAt, startedAt + 500)));
};

const olderRunDoesNotInterfere: Invariant = {
  description: "a job from an older workflow run never replaces or sends commands to a newer run's release",
  findViolation: (trace) => {
    const older = trace.runs.filter(({ isOlder }) => isOlder);
    return findFirstViolation(older, (run) =>
      isOvertakenByNewerRun(trace, run) ? describeFirstWrite(trace, run) : null,
    );
  },
};

const rerunStopsAtGate: Invariant = {
  description: 'a re-run stops at the same `until` gate as its first attempt',
  findViolation: (trace) => {
    const { schedule, runs } = trace;
    if (schedule.shape.until === null || listFiredEvents(trace, 'command').length > 0) return null;
    if (listFiredEvents(trace, 'run').some(({ action }) => action.as !== 're-run')) return null;
    const rerun = runs.find((run, index) => index > 0 && run.image === getImageForBehaviour(schedule.app));
    const hasPassedGate =
      rerun !== undefined &&
      ['promoted', 'halted'].includes(getRunStatusOutput(rerun)) &&
      runs[0]?.outputs['status'] === 'paused';
    return hasPassedGate && listFiredEvents(trace, 'change').length === 0
      ? `${rerun.name} ended as ${getRunStatusOutput(rerun)}`
      : null;
  },
};

const verdictNeverUpdatesStable: Invariant = {
  description: 'with `until: verdict`, no run or command gives stable a released image',
  findViolation: (trace) => {
    if (!trace.schedule.shape.endsAtVerdict) return null;
    const update = listObjectSnapshots(trace, 'Deployment', 'checkout').find(({ object }) =>
      trace.runs.some(({ image }) => image !== '' && image === getSnapshotImage(object)),
    );
    return update === undefined ? null : `stable was updated to ${getSnapshotImage(update.object)}`;
  },
};

export const LIFECYCLE_INVARIANTS: readonly Invariant[] = [
  verdictNeverUpdatesStable,
  emptyCanaryFailsOver,
  movedTagIsNotPromoted,
  olderRunDoesNotInterfere,
  rerunStopsAtGate,
];
