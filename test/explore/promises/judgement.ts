import { tagOf } from '../../sandbox/cluster/behaviour.ts';
import {
  asOf,
  disturbances,
  happenedOf,
  has,
  imageIn,
  isAnswered,
  reachesCluster,
  secondsText,
  shiftsOf,
  statusOf,
  versionsOf,
} from '../reading.ts';
import { type App, isBad, type Shape } from '../schedule.ts';
import { imageOf, STABLE } from '../shop.ts';
import type { Story } from '../story.ts';
import { first, type Promised } from './promise.ts';

/** What each metric can see of a version; one that never gets ready needs none. */
const SEEN: Readonly<Record<App, readonly Shape['metrics'][]>> = {
  good: [],
  'fails half': ['counted', 'scrape', 'query'],
  // So few requests may hide it: nothing is promised.
  'fails a fifth': [],
  slow: ['latency'],
  crashes: ['counted', 'scrape', 'query', 'latency', 'none'],
};

const isSeen = ({ schedule: { app, shape } }: Story): boolean => SEEN[app].includes(shape.metrics);

const neverPromoted: Promised = {
  says: 'a version that fails far more than stable is never promoted',
  brokenBy: (story) => {
    if (!isSeen(story) || has(story.schedule, 'incident')) return null;
    const image = imageOf(story.schedule.app);
    const version = versionsOf(story, 'Deployment', 'checkout').find(({ object }) => imageIn(object) === image);
    return version === undefined ? null : `stable was updated to ${image}`;
  },
};

/** A scrape, a query, a few failures as evidence, and the way back. */
const PATIENCE_MS = 7_000;

const soonBack: Promised = {
  says: 'a version that fails half of its requests loses its traffic within seconds',
  brokenBy: (story) => {
    const { schedule, users } = story;
    const isLeftAlone = disturbances(schedule).every(({ kind }) => kind === 'command');
    if (schedule.app !== 'fails half' || !isSeen(story) || !isLeftAlone || !reachesCluster(schedule)) return null;
    const failures = users.filter(({ code, version }) => code >= 500 && version !== null && version.includes('bad'));
    const [begun, ended] = [failures[0]?.at ?? 0, failures.at(-1)?.at ?? 0];
    const least = Math.min(...schedule.shape.weights.filter((weight) => weight > 0));
    const patience = PATIENCE_MS * (least < 20 ? 2 : 1);
    return ended - begun <= patience ? null : `users met its failures for ${secondsText(ended - begun)}`;
  },
};

const promotesGood: Promised = {
  says: 'a good version without any trouble is promoted',
  brokenBy: ({ schedule, runs }) => {
    if (isBad(schedule) || !isAnswered(schedule) || disturbances(schedule).length > 0) return null;
    const ends = runs.map((run) => `${statusOf(run)} (${run.outputs['reason-code']})`);
    return runs.some((run) => statusOf(run) === 'promoted') ? null : `it ended as ${ends.join(', ')}`;
  },
};

/** An invalid answer is one for good; a token that is refused for long is as good as none. */
const FINAL: readonly string[] = ['422', '401'];
const SHORT_MS = 5_000;

const seesThrough: Promised = {
  says: 'a good version is promoted through short trouble with servers, and any with GitHub',
  brokenBy: ({ schedule, runs }) => {
    const acts = disturbances(schedule);
    const isShort = acts.every(
      (act) =>
        act.kind === 'trouble' && (act.side === 'github' || (act.forMs <= SHORT_MS && !FINAL.includes(act.fault))),
    );
    if (isBad(schedule) || !isAnswered(schedule) || acts.length !== 1 || !isShort) return null;
    const [run] = runs;
    const isDone = runs.some((one) => statusOf(one) === 'promoted');
    return isDone || run === undefined ? null : `it ended as ${statusOf(run)}: ${run.outputs['reason']}`;
  },
};

const neverBlamed: Promised = {
  says: 'a version that fails no more than stable is not blamed for its failures',
  brokenBy: ({ schedule, runs, users }) => {
    if (isBad(schedule)) return null;
    return first(runs, (run) => {
      if (run.outputs['reason-code'] !== 'metric-failed') return null;
      const during = users.filter(({ at }) => at >= run.startedAt && at <= run.endedAt);
      const rate = (isStable: boolean): number => {
        const own = during.filter(
          ({ service, version }) =>
            (schedule.shape.route === 'selector' ? version === tagOf(STABLE) : service === 'shop/checkout') ===
            isStable,
        );
        return own.filter(({ code }) => code >= 500).length / Math.max(1, own.length);
      };
      return rate(false) > rate(true) ? null : `${run.name}: ${run.outputs['reason']}`;
    });
  },
};

const SILENT: readonly string[] = ['down', 'stall', '401', '429', 'broken JSON', 'NaN', 'missing arm'];

const neverBlind: Promised = {
  says: 'no weight grows while nothing can be judged',
  brokenBy: (story) => {
    const { schedule } = story;
    const isAsked = schedule.shape.metrics === 'counted' || schedule.shape.metrics === 'query';
    if (!isAsked || happenedOf(story, 'command').length > 0 || happenedOf(story, 'run').length > 0) return null;
    const shifts = shiftsOf(story).filter(({ byHand }) => !byHand);
    const silences = happenedOf(story, 'trouble').filter(
      ({ act }) => act.side === 'metrics' && SILENT.includes(act.fault),
    );
    return first(shifts, ({ at, from, to }) => {
      const since = shifts.findLast((shift) => shift.at < at)?.at ?? 0;
      const isBefore = imageIn(asOf(story, 'Deployment', 'checkout', at)) === STABLE;
      if (!(to > from && from > 0) || !isBefore) return null;
      const blind = silences.find((one) => one.at <= since && one.at + one.act.forMs >= at);
      return blind === undefined
        ? null
        : `from ${from * 100} % to ${to * 100} % while the store was ${blind.act.fault}`;
    });
  },
};

export const judgement: readonly Promised[] = [
  neverPromoted,
  soonBack,
  promotesGood,
  seesThrough,
  neverBlamed,
  neverBlind,
];
