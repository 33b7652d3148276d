import { listScheduledActions, type Schedule } from '../schedule.ts';
import { RECOVERY_IMAGE } from '../shop.ts';
import type { RunRecord, ScheduleTrace } from '../trace.ts';
import {
  formatElapsedSeconds,
  getCanaryShareAtTime,
  getObjectAtTime,
  getRunStatusOutput,
  getSnapshotImage,
  getStableUpdateTime,
  hasCanaryBackendAtTime,
  isClusterReachable,
  listDisturbances,
  listFiredEvents,
  listObjectSnapshots,
  listWeightChanges,
  schedulesAnyChange,
  targetsManagedObject,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const listAllRuns = ({ runs, recoveryRuns }: ScheduleTrace): readonly RunRecord[] => [...runs, ...recoveryRuns];

/** Allows a minute each for the lock, for pods and for people, plus the run's own duration. */
const MAX_RUN_DURATION_MS = 240_000;

const runsEndInTime: Invariant = {
  description: 'every run finishes within the time limit',
  findViolation: (trace) => {
    const faultMs = listScheduledActions(trace.schedule, 'trouble').reduce((sum, { forMs }) => sum + forMs, 0);
    return findFirstViolation(listAllRuns(trace), ({ name, isTooLong, startedAt, endedAt }) => {
      const durationMs = endedAt - startedAt;
      return !isTooLong && durationMs <= MAX_RUN_DURATION_MS + faultMs
        ? null
        : `${name} took ${formatElapsedSeconds(durationMs)}`;
    });
  },
};

const noInternalErrors: Invariant = {
  description: 'no run ends with an internal error',
  findViolation: (trace) =>
    findFirstViolation(listAllRuns(trace), ({ name, everything }) => {
      const line = everything.split('\n').find((candidate) => /internal error|UnhandledPromise/i.test(candidate));
      return line === undefined ? null : `${name}: ${line}`;
    }),
};

const noRequestIsLost: Invariant = {
  description: 'no user request is lost before it reaches a pod',
  findViolation: ({ schedule, users }) => {
    // A request that is in flight when a pod dies is lost, rollout or not.
    if (schedulesAnyChange(schedule, 'canary deleted', 'canary pod dies', 'canary evicted')) return null;
    const lost = users.filter((request) => request.lost !== null);
    const [firstLost] = lost;
    return firstLost === undefined
      ? null
      : `${lost.length} of ${users.length} requests were lost, the first to ${firstLost.service}: ${firstLost.lost}`;
  },
};

const FINAL_STATUSES: readonly string[] = ['promoted', 'passed', 'rolled-back', 'aborted', 'unchanged', 'rejected'];

const finishedRolloutLeavesNothing: Invariant = {
  description: 'a rollout that reports a final status leaves no objects behind',
  findViolation: ({ runs, open, schedule }) => {
    // The next release has to delete a canary that is kept.
    if (schedule.shape.holdsFailed && runs.some((run) => getRunStatusOutput(run) === 'rolled-back')) return null;
    const isOver = runs.every((run) => run.interrupted === null && FINAL_STATUSES.includes(getRunStatusOutput(run)));
    const isWarned = runs.some(({ outputs }) => !/"warnings":\[\]/.test(outputs['result'] ?? ''));
    return isOver && !isWarned && open.length > 0 ? open.join(', ') : null;
  },
};

const nextReleaseRecovers: Invariant = {
  description: 'the next release always recovers the cluster and leaves no objects behind',
  findViolation: (trace) => {
    const { recoveryRuns, leftovers, versions, firedEvents } = trace;
    if (leftovers.length > 0) return `left behind: ${leftovers.join(', ')}`;
    const last = recoveryRuns.at(-1);
    const image = getSnapshotImage(getObjectAtTime(trace, 'Deployment', 'checkout', versions.at(-1)?.at ?? 0));
    if (last === undefined || image === RECOVERY_IMAGE) return null;
    // An event whose phase the first release never reached can hit the recovery release, which is then rightly rolled
    // back.
    const wasChangedExternally = firedEvents.some(({ at, action }) => action.kind === 'change' && at >= last.startedAt);
    if (wasChangedExternally && getRunStatusOutput(last) === 'rolled-back') return null;
    return `${last.name} ended as ${getRunStatusOutput(last)}, and stable runs ${image}`;
  },
};

const rejectedRunWritesNothing: Invariant = {
  description: 'a rejected run changes no object',
  findViolation: (trace) => {
    if (listFiredEvents(trace, 'run').length > 0 || schedulesAnyChange(trace.schedule, 'weights edited')) return null;
    const rejectedRuns = listAllRuns(trace).filter((run) => getRunStatusOutput(run) === 'rejected');
    return findFirstViolation(rejectedRuns, ({ name }) => {
      const write = trace.writes.find((call) => call.user === name && targetsManagedObject(call) && call.code < 300);
      return write === undefined ? null : `${name} was rejected, but it had written ${write.resource} ${write.name}`;
    });
  },
};

const EXIT_CODE_BY_STATUS: Readonly<Record<string, number>> = {
  promoted: 0,
  passed: 0,
  unchanged: 0,
  paused: 0,
  accepted: 0,
  'rolled-back': 1,
  halted: 1,
  rejected: 1,
};

const exitCodeMatchesStatus: Invariant = {
  description: "the step's exit code matches the release's status",
  findViolation: (trace) =>
    findFirstViolation(listAllRuns(trace), (run) => {
      const expected = EXIT_CODE_BY_STATUS[getRunStatusOutput(run)];
      if (expected === undefined || run.interrupted !== null || run.code === expected) return null;
      return `${run.name} ended as ${getRunStatusOutput(run)} with exit code ${run.code}`;
    }),
};

/** A cancelled run sends its rollback request within 300 ms. The rest allows for network latency. */
export const MAX_CANCEL_DELAY_MS = 400;

/**
 * True if the API server is reachable and there is exactly one disturbance other than server faults, such as a cancel
 * or a kill.
 */
export const hasSingleInterruption = (schedule: Schedule): boolean => {
  const interruptions = listDisturbances(schedule).filter(({ kind }) => kind !== 'trouble');
  return interruptions.length === 1 && isClusterReachable(schedule);
};

const cancelReturnsTraffic: Invariant = {
  description: 'a cancelled run returns all traffic to stable immediately',
  findViolation: (trace) => {
    const { schedule, runs } = trace;
    const at = runs[0]?.interrupted?.how === 'cancel' ? runs[0].interrupted.at : null;
    if (at === null || !hasSingleInterruption(schedule) || schedule.shape.onCancel === 'keep') return null;
    if (schedule.shape.route === 'replicas' || at + MAX_CANCEL_DELAY_MS >= getStableUpdateTime(trace)) return null;
    const remainingShare = getCanaryShareAtTime(trace, at + MAX_CANCEL_DELAY_MS);
    return remainingShare === 0
      ? null
      : `the canary still had weight ${remainingShare * 100}%, ${MAX_CANCEL_DELAY_MS} ms after the cancel`;
  },
};

const postStepCleansUp: Invariant = {
  description: 'if the runner survives a cancel or kill, the post step cleans up the rollout',
  findViolation: (trace) => {
    const { schedule, open, runs } = trace;
    const [run] = runs;
    const hasPost =
      listFiredEvents(trace, 'kill').some(({ action }) => action.hasPost) || run?.interrupted?.how === 'cancel';
    if (run?.interrupted == null || !hasPost || !hasSingleInterruption(schedule)) return null;
    if (schedule.shape.onCancel === 'keep' || run.interrupted.at >= getStableUpdateTime(trace) - 1_000) return null;
    return open.length === 0 ? null : `left behind: ${open.join(', ')}`;
  },
};

const ROUTE_CHANGES: readonly string[] = ['weights edited', 'entry removed'];
const WORKLOAD_CHANGES: readonly string[] = ['template edited', 'stable shrunk', 'canary deleted'];
/** The poll interval of five seconds, plus time for the requests. */
const MAX_DETECTION_MS = 7_000;

/** A route change is detected before the next weight is written. After the last weight, only a poll can detect it. */
const canDetectRouteChange = (trace: ScheduleTrace, at: number): boolean => {
  const until = getStableUpdateTime(trace);
  const isWritten = listWeightChanges(trace).some((change) => !change.byHand && change.at > at && change.at < until);
  return hasCanaryBackendAtTime(trace, at - 1) && (isWritten || at + MAX_DETECTION_MS < until);
};

const canDetectWorkloadChange = (trace: ScheduleTrace, at: number): boolean =>
  getCanaryShareAtTime(trace, at - 1) > 0 &&
  at < getStableUpdateTime(trace) &&
  listWeightChanges(trace).every((change) => change.byHand || change.at <= at || change.at > at + MAX_DETECTION_MS);

const externalChangeEndsRollout: Invariant = {
  description: 'an external change to the route or a Deployment ends the rollout, and is not overwritten',
  findViolation: (trace) => {
    const { schedule, runs } = trace;
    const [run] = runs;
    const wasPromotedByCommand = listFiredEvents(trace, 'command').some(({ action }) => action.word === 'promote');
    const wasReleasedAgain = trace.runs.some(({ name, image }) => name !== run?.name && image === run?.image);
    if (
      run === undefined ||
      wasPromotedByCommand ||
      wasReleasedAgain ||
      !isClusterReachable(schedule) ||
      schedule.shape.route === 'replicas'
    )
      return null;
    const isUpdated = listObjectSnapshots(trace, 'Deployment', 'checkout').some(
      ({ object }) => getSnapshotImage(object) === run.image,
    );
    return findFirstViolation(listFiredEvents(trace, 'change'), ({ at, action: { change } }) => {
      const isDetectable = ROUTE_CHANGES.includes(change)
        ? canDetectRouteChange(trace, at)
        : WORKLOAD_CHANGES.includes(change) && canDetectWorkloadChange(trace, at);
      return isDetectable && isUpdated ? `stable was updated despite the change "${change}"` : null;
    });
  },
};

export const OUTCOME_INVARIANTS: readonly Invariant[] = [
  noInternalErrors,
  noRequestIsLost,
  runsEndInTime,
  rejectedRunWritesNothing,
  exitCodeMatchesStatus,
  cancelReturnsTraffic,
  postStepCleansUp,
  externalChangeEndsRollout,
  finishedRolloutLeavesNothing,
  nextReleaseRecovers,
];
