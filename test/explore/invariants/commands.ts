import type { ObjectSnapshot, ScheduleTrace } from '../trace.ts';
import {
  formatElapsedSeconds,
  getObjectAtTime,
  getRunStatusOutput,
  getSnapshotImage,
  getStableUpdateTime,
  isClusterReachable,
  listDisturbances,
  listFiredEvents,
  listObjectSnapshots,
  listWeightChanges,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const COMMAND_ANNOTATION = 'canary-rollout.github.io/command';
/** A run has two seconds to act on a command, plus the time to record that in the state. */
const MAX_COMMAND_DELAY_MS = 4_000;

const getCommandAnnotation = ({ object }: ObjectSnapshot): string | undefined =>
  object?.metadata.annotations?.[COMMAND_ANNOTATION];

const commandIsHandledPromptly: Invariant = {
  description: 'an active run handles a command within seconds',
  findViolation: (trace) => {
    const { schedule, runs } = trace;
    const [run] = runs;
    if (run === undefined || !isClusterReachable(schedule)) return null;
    const configMaps = listObjectSnapshots(trace, 'ConfigMap', 'canary-rollout-checkout');
    return findFirstViolation(configMaps, (version) => {
      const word = getCommandAnnotation(version);
      if (word === undefined) return null;
      const clearedAt = configMaps.find((later) => later.at > version.at && getCommandAnnotation(later) !== word)?.at;
      const until = Math.min(clearedAt ?? Number.POSITIVE_INFINITY, run.interrupted?.at ?? run.endedAt);
      return until - version.at <= MAX_COMMAND_DELAY_MS
        ? null
        : `the ${word} command was not handled for ${formatElapsedSeconds(until - version.at)}`;
    });
  },
};

/**
 * Returns the time of this command if it was the only disturbance and came well before stable's update, and otherwise
 * null.
 */
const findSoleCommandTime = (trace: ScheduleTrace, word: string): number | null => {
  const [command] = listFiredEvents(trace, 'command');
  const isAlone = listDisturbances(trace.schedule).length === 1 && listFiredEvents(trace, 'command').length === 1;
  if (
    command === undefined ||
    !isAlone ||
    command.action.word !== word ||
    command.action.by === 'job of an older run' ||
    !isClusterReachable(trace.schedule)
  )
    return null;
  const isDriven = getObjectAtTime(trace, 'ConfigMap', 'canary-rollout-checkout', command.at) !== null;
  return isDriven && command.at + MAX_COMMAND_DELAY_MS < getStableUpdateTime(trace) ? command.at : null;
};

const abortEndsRollout: Invariant = {
  description: 'abort returns all traffic and ends the rollout',
  findViolation: (trace) => {
    const at = findSoleCommandTime(trace, 'abort');
    const [run] = trace.runs;
    if (at === null || run === undefined || run.endedAt < at) return null;
    return ['aborted', 'rolled-back'].includes(getRunStatusOutput(run))
      ? null
      : `the run ended as ${getRunStatusOutput(run)}`;
  },
};

const pauseKeepsWeight: Invariant = {
  description: 'pause stops the weight from increasing',
  findViolation: (trace) => {
    const at = findSoleCommandTime(trace, 'pause');
    if (at === null) return null;
    const end = trace.recoveryRuns[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const raised = listWeightChanges(trace).find(
      (change) => change.at > at + MAX_COMMAND_DELAY_MS && change.at < end && change.to > change.from,
    );
    return raised === undefined
      ? null
      : `the weight rose to ${raised.to * 100}%, ${formatElapsedSeconds(raised.at - at)} after the command`;
  },
};

const promoteSkipsSteps: Invariant = {
  description: 'promote skips the remaining steps, and a good version is promoted',
  findViolation: (trace) => {
    const at = findSoleCommandTime(trace, 'promote');
    if (at === null || trace.schedule.app !== 'good') return null;
    if (trace.schedule.shape.endsAtVerdict)
      return trace.runs.some((run) => getRunStatusOutput(run) === 'passed') ? null : 'no run passed';
    const image = getSnapshotImage(listObjectSnapshots(trace, 'Deployment', 'checkout').at(-1)?.object ?? null);
    return image === trace.runs[0]?.image ? null : `stable runs ${image}`;
  },
};

export const COMMAND_INVARIANTS: readonly Invariant[] = [
  commandIsHandledPromptly,
  abortEndsRollout,
  pauseKeepsWeight,
  promoteSkipsSteps,
];
