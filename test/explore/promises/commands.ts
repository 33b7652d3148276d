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

const COMMAND = 'canary-rollout.github.io/command';
/** Two seconds to act, and the time to say so in the state. */
const HEARD_MS = 4_000;

const commandIn = ({ object }: Version): string | undefined => object?.metadata.annotations?.[COMMAND];

const heard: Promised = {
  says: 'a command is taken up within seconds while a run drives the rollout',
  brokenBy: (story) => {
    const { schedule, runs } = story;
    const [run] = runs;
    if (run === undefined || !reachesCluster(schedule)) return null;
    const maps = versionsOf(story, 'ConfigMap', 'canary-rollout-checkout');
    return first(maps, (version) => {
      const word = commandIn(version);
      if (word === undefined) return null;
      const gone = maps.find((later) => later.at > version.at && commandIn(later) !== word)?.at;
      const until = Math.min(gone ?? Number.POSITIVE_INFINITY, run.interrupted?.at ?? run.endedAt);
      return until - version.at <= HEARD_MS ? null : `${word} was not for ${secondsText(until - version.at)}`;
    });
  },
};

/** The only thing that happened, in time to matter. */
const onlyCommand = (story: Story, word: string): number | null => {
  const [one] = happenedOf(story, 'command');
  const isAlone = disturbances(story.schedule).length === 1 && happenedOf(story, 'command').length === 1;
  if (
    one === undefined ||
    !isAlone ||
    one.act.word !== word ||
    one.act.by === 'job of an older run' ||
    !reachesCluster(story.schedule)
  )
    return null;
  const isDriven = asOf(story, 'ConfigMap', 'canary-rollout-checkout', one.at) !== null;
  return isDriven && one.at + HEARD_MS < updatedAt(story) ? one.at : null;
};

const aborts: Promised = {
  says: 'abort returns all traffic and ends the rollout',
  brokenBy: (story) => {
    const at = onlyCommand(story, 'abort');
    const [run] = story.runs;
    if (at === null || run === undefined || run.endedAt < at) return null;
    return ['aborted', 'rolled-back'].includes(statusOf(run)) ? null : `it ended as ${statusOf(run)}`;
  },
};

const pauses: Promised = {
  says: 'pause keeps the weight where it is',
  brokenBy: (story) => {
    const at = onlyCommand(story, 'pause');
    if (at === null) return null;
    const end = story.rescues[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const raised = shiftsOf(story).find((shift) => shift.at > at + HEARD_MS && shift.at < end && shift.to > shift.from);
    return raised === undefined ? null : `it rose to ${raised.to * 100} % ${secondsText(raised.at - at)} later`;
  },
};

const promotes: Promised = {
  says: 'promote skips the steps that are left, and a good version is promoted',
  brokenBy: (story) => {
    const at = onlyCommand(story, 'promote');
    if (at === null || story.schedule.app !== 'good') return null;
    const image = imageIn(versionsOf(story, 'Deployment', 'checkout').at(-1)?.object ?? null);
    return image === story.runs[0]?.image ? null : `stable runs ${image}`;
  },
};

export const commands: readonly Promised[] = [heard, aborts, pauses, promotes];
