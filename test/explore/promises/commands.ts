import {
  asOf,
  disturbances,
  happenedOf,
  imageIn,
  reachesCluster,
  secondsText,
  shiftsOf,
  statusOf,
  updatedAt,
  versionsOf,
} from '../reading.ts';
import type { Story, Version } from '../story.ts';
import { first, type Promised } from './promise.ts';

const COMMAND_ANNOTATION = 'canary-rollout.github.io/command';
/** A run has two seconds to act on a command, plus the time to record that in the state. */
const MAX_COMMAND_DELAY_MS = 4_000;

const getCommandAnnotation = ({ object }: Version): string | undefined =>
  object?.metadata.annotations?.[COMMAND_ANNOTATION];

const commandIsHandledPromptly: Promised = {
  says: 'a command is taken up within seconds while a run drives the rollout',
  brokenBy: (trace) => {
    const { schedule, runs } = trace;
    const [run] = runs;
    if (run === undefined || !reachesCluster(schedule)) return null;
    const configMaps = versionsOf(trace, 'ConfigMap', 'canary-rollout-checkout');
    return first(configMaps, (version) => {
      const word = getCommandAnnotation(version);
      if (word === undefined) return null;
      const clearedAt = configMaps.find((later) => later.at > version.at && getCommandAnnotation(later) !== word)?.at;
      const until = Math.min(clearedAt ?? Number.POSITIVE_INFINITY, run.interrupted?.at ?? run.endedAt);
      return until - version.at <= MAX_COMMAND_DELAY_MS
        ? null
        : `${word} was not for ${secondsText(until - version.at)}`;
    });
  },
};

/**
 * Returns the time of this command if it was the only disturbance and came well before stable's update, and otherwise
 * null.
 */
const findSoleCommandTime = (trace: Story, word: string): number | null => {
  const [command] = happenedOf(trace, 'command');
  const isAlone = disturbances(trace.schedule).length === 1 && happenedOf(trace, 'command').length === 1;
  if (
    command === undefined ||
    !isAlone ||
    command.act.word !== word ||
    command.act.by === 'job of an older run' ||
    !reachesCluster(trace.schedule)
  )
    return null;
  const isDriven = asOf(trace, 'ConfigMap', 'canary-rollout-checkout', command.at) !== null;
  return isDriven && command.at + MAX_COMMAND_DELAY_MS < updatedAt(trace) ? command.at : null;
};

const abortEndsRollout: Promised = {
  says: 'abort returns all traffic and ends the rollout',
  brokenBy: (trace) => {
    const at = findSoleCommandTime(trace, 'abort');
    const [run] = trace.runs;
    if (at === null || run === undefined || run.endedAt < at) return null;
    return ['aborted', 'rolled-back'].includes(statusOf(run)) ? null : `it ended as ${statusOf(run)}`;
  },
};

const pauseKeepsWeight: Promised = {
  says: 'pause keeps the weight where it is',
  brokenBy: (trace) => {
    const at = findSoleCommandTime(trace, 'pause');
    if (at === null) return null;
    const end = trace.rescues[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const raised = shiftsOf(trace).find(
      (change) => change.at > at + MAX_COMMAND_DELAY_MS && change.at < end && change.to > change.from,
    );
    return raised === undefined ? null : `it rose to ${raised.to * 100} % ${secondsText(raised.at - at)} later`;
  },
};

const promoteSkipsSteps: Promised = {
  says: 'promote skips the steps that are left, and a good version is promoted',
  brokenBy: (trace) => {
    const at = findSoleCommandTime(trace, 'promote');
    if (at === null || trace.schedule.app !== 'good') return null;
    const image = imageIn(versionsOf(trace, 'Deployment', 'checkout').at(-1)?.object ?? null);
    return image === trace.runs[0]?.image ? null : `stable runs ${image}`;
  },
};

export const commands: readonly Promised[] = [
  commandIsHandledPromptly,
  abortEndsRollout,
  pauseKeepsWeight,
  promoteSkipsSteps,
];
