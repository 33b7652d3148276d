import {
  asOf,
  disturbances,
  happenedOf,
  has,
  hasEntry,
  imageIn,
  isAboutObjects,
  reachesCluster,
  secondsText,
  shareAt,
  shiftsOf,
  statusOf,
  updatedAt,
  versionsOf,
} from '../reading.ts';
import { actsOf, type Schedule } from '../schedule.ts';
import { RESCUE } from '../shop.ts';
import type { Ran, Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

const everyRun = ({ runs, rescues }: Story): readonly Ran[] => [...runs, ...rescues];

/** Waits of a minute for a lock, for pods and for people, and what a run may take by itself. */
const LONGEST_MS = 240_000;

const endsInTime: Promised = {
  says: 'every run ends by itself, in time',
  brokenBy: (story) => {
    const troubles = actsOf(story.schedule, 'trouble').reduce((sum, { forMs }) => sum + forMs, 0);
    return first(everyRun(story), ({ name, isTooLong, startedAt, endedAt }) => {
      const took = endedAt - startedAt;
      return !isTooLong && took <= LONGEST_MS + troubles ? null : `${name} took ${secondsText(took)}`;
    });
  },
};

const neverCrashes: Promised = {
  says: 'no run ends with an internal error',
  brokenBy: (story) =>
    first(everyRun(story), ({ name, everything }) => {
      const line = everything.split('\n').find((one) => /internal error|UnhandledPromise/i.test(one));
      return line === undefined ? null : `${name}: ${line}`;
    }),
};

const lostNobody: Promised = {
  says: 'no request of a user is lost on its way',
  brokenBy: ({ schedule, users }) => {
    // A request that is in flight when a pod dies is lost, rollout or not.
    if (has(schedule, 'canary deleted', 'canary pod dies', 'canary evicted')) return null;
    const lost = users.filter((request) => request.lost !== null);
    const [one] = lost;
    return one === undefined ? null : `${lost.length} of ${users.length}, the first for ${one.service}: ${one.lost}`;
  },
};

const CLOSED: readonly string[] = ['promoted', 'rolled-back', 'aborted', 'unchanged', 'rejected'];

const leavesNothing: Promised = {
  says: 'a rollout that says it is over has left nothing behind',
  brokenBy: ({ runs, open, schedule }) => {
    // The next release has to delete a canary that is kept.
    if (schedule.shape.holdsFailed && runs.some((run) => statusOf(run) === 'rolled-back')) return null;
    const isOver = runs.every((run) => run.interrupted === null && CLOSED.includes(statusOf(run)));
    const isWarned = runs.some(({ outputs }) => !/"warnings":\[\]/.test(outputs['result'] ?? ''));
    return isOver && !isWarned && open.length > 0 ? open.join(', ') : null;
  },
};

const nextFinishes: Promised = {
  says: 'the next release always comes to a healthy end and leaves nothing behind',
  brokenBy: (story) => {
    const { rescues, remains, versions, happened } = story;
    if (remains.length > 0) return `left behind: ${remains.join(', ')}`;
    const last = rescues.at(-1);
    const image = imageIn(asOf(story, 'Deployment', 'checkout', versions.at(-1)?.at ?? 0));
    if (last === undefined || image === RESCUE) return null;
    // What waited for a moment that the first release never reached meets this one, which rightly goes back for it.
    const isMeddled = happened.some(({ at, act }) => act.kind === 'change' && at >= last.startedAt);
    if (isMeddled && statusOf(last) === 'rolled-back') return null;
    return `${last.name} ended as ${statusOf(last)}, and stable runs ${image}`;
  },
};

const share = (text: string | undefined): number => Number(text) / 100;

/** What a run says of its end, against the cluster at that moment. */
const lieOf = (story: Story, run: Ran): string | null => {
  const { outputs, endedAt, image } = run;
  const stable = imageIn(asOf(story, 'Deployment', 'checkout', endedAt));
  const weight = shareAt(story, endedAt);
  const told = share(outputs['final-weight']);
  switch (statusOf(run)) {
    case 'promoted':
      if (image !== '' && stable !== image) return `promoted, and stable runs ${stable}`;
      return weight === 0 && told === 1
        ? null
        : `promoted, final weight ${told * 100}, and the route has ${weight * 100} %`;
    case 'rolled-back':
    case 'aborted':
      if (image !== '' && stable === image) return `${statusOf(run)}, and stable runs ${stable}`;
      return weight === 0 && told === 0
        ? null
        : `${statusOf(run)}, final weight ${told * 100}, and the route has ${weight * 100} %`;
    case 'rejected': {
      const write = story.writes.find((call) => call.user === run.name && isAboutObjects(call) && call.code < 300);
      return write === undefined ? null : `rejected, and it had written ${write.resource} ${write.name}`;
    }
    default:
      return null;
  }
};

const saysTruth: Promised = {
  says: 'the outputs say the same as the cluster',
  brokenBy: (story) => {
    if (happenedOf(story, 'run').length > 0 || has(story.schedule, 'weights edited')) return null;
    return first(everyRun(story), (run) => {
      const lie = lieOf(story, run);
      return lie === null ? null : `${run.name} says ${lie}`;
    });
  },
};

const EXITS: Readonly<Record<string, number>> = {
  promoted: 0,
  unchanged: 0,
  paused: 0,
  accepted: 0,
  'rolled-back': 1,
  halted: 1,
  rejected: 1,
};

const exits: Promised = {
  says: 'the step fails exactly when the release does',
  brokenBy: (story) =>
    first(everyRun(story), (run) => {
      const expected = EXITS[statusOf(run)];
      if (expected === undefined || run.interrupted !== null || run.code === expected) return null;
      return `${run.name} ended as ${statusOf(run)} with exit ${run.code}`;
    }),
};

/** The request leaves within 300 ms; what it takes to arrive is the latency's. */
export const AT_ONCE_MS = 400;

/** Nobody but the runner ends, steers or replaces the run. */
export const isLeftAlone = (schedule: Schedule): boolean => {
  const ends = disturbances(schedule).filter(({ kind }) => kind !== 'trouble');
  return ends.length === 1 && reachesCluster(schedule);
};

const cancelReturns: Promised = {
  says: 'a run that is cancelled returns all traffic at once',
  brokenBy: (story) => {
    const { schedule, runs } = story;
    const at = runs[0]?.interrupted?.how === 'cancel' ? runs[0].interrupted.at : null;
    if (at === null || !isLeftAlone(schedule) || schedule.shape.onCancel === 'keep') return null;
    if (schedule.shape.route === 'replicas' || at + AT_ONCE_MS >= updatedAt(story)) return null;
    const left = shareAt(story, at + AT_ONCE_MS);
    return left === 0 ? null : `the canary still had ${left * 100} % ${AT_ONCE_MS} ms later`;
  },
};

const postFinishes: Promised = {
  says: 'where the machine lives on, the post step ends what the main step began',
  brokenBy: (story) => {
    const { schedule, open, runs } = story;
    const [run] = runs;
    const hasPost = happenedOf(story, 'kill').some(({ act }) => act.hasPost) || run?.interrupted?.how === 'cancel';
    if (run?.interrupted == null || !hasPost || !isLeftAlone(schedule)) return null;
    if (schedule.shape.onCancel === 'keep' || run.interrupted.at >= updatedAt(story) - 1_000) return null;
    return open.length === 0 ? null : `left behind: ${open.join(', ')}`;
  },
};

const ON_ROUTE: readonly string[] = ['weights edited', 'entry removed'];
const HANDS: readonly string[] = ['template edited', 'stable shrunk', 'canary deleted'];
/** A look every five seconds, and the way there. */
const NOTICED_MS = 7_000;

/** Our entry is seen before each weight that is written over it; past the last one a look has to come by. */
const seesRoute = (story: Story, at: number): boolean => {
  const until = updatedAt(story);
  const isWritten = shiftsOf(story).some((shift) => !shift.byHand && shift.at > at && shift.at < until);
  return hasEntry(story, at - 1) && (isWritten || at + NOTICED_MS < until);
};

const seesRest = (story: Story, at: number): boolean =>
  shareAt(story, at - 1) > 0 &&
  at < updatedAt(story) &&
  shiftsOf(story).every((shift) => shift.byHand || shift.at <= at || shift.at > at + NOTICED_MS);

const heedsOthers: Promised = {
  says: 'what others change under a rollout ends it, and is not written over',
  brokenBy: (story) => {
    const { schedule, runs } = story;
    const [run] = runs;
    const isHurried = happenedOf(story, 'command').some(({ act }) => act.word === 'promote');
    const isAgain = story.runs.some(({ name, image }) => name !== run?.name && image === run?.image);
    if (run === undefined || isHurried || isAgain || !reachesCluster(schedule) || schedule.shape.route === 'replicas')
      return null;
    const isUpdated = versionsOf(story, 'Deployment', 'checkout').some(({ object }) => imageIn(object) === run.image);
    return first(happenedOf(story, 'change'), ({ at, act: { what } }) => {
      const isSeen = ON_ROUTE.includes(what) ? seesRoute(story, at) : HANDS.includes(what) && seesRest(story, at);
      return isSeen && isUpdated ? `${what}, and it was promoted` : null;
    });
  },
};

export const ends: readonly Promised[] = [
  neverCrashes,
  lostNobody,
  endsInTime,
  saysTruth,
  exits,
  cancelReturns,
  postFinishes,
  heedsOthers,
  leavesNothing,
  nextFinishes,
];
