import type { Reporter } from '../../ports/reporter.ts';
import { type ControllerStatus, situationOf, statusOfRelease } from '../../report/clusters.ts';
import { statusDescription } from '../../report/headline.ts';
import { rolloutOf, type Situation } from '../../report/subject.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import type { Ms } from '../../util/units.ts';
import { isLockHeld } from '../comment.ts';
import type { RunContext } from '../context.ts';
import { latestOnly } from '../latest-only.ts';
import { placeOf, type ReportTarget, targetOf } from '../report-target.ts';
import type { Shared } from './rows.ts';
import { createWriter, type Turn, type WriterOptions } from './writer.ts';

interface Paced<Value> {
  /** Written at once, in place of whatever waits. */
  now(value: Value): void;
  /** Written after the pause, unless something newer has come by then. */
  soon(value: Value): void;
  /** Until nothing is being written. */
  idle(): Promise<void>;
}

const paced = <Value>(write: (value: Value) => Promise<void>, pauseMs: Ms): Paced<Value> => {
  const submit = latestOnly(write);
  let busy = Promise.resolve();
  let waiting: { value: Value; readonly timer: NodeJS.Timeout } | null = null;
  const now = (value: Value): void => {
    clearTimeout(waiting?.timer);
    waiting = null;
    busy = submit(value);
    // Nobody waits for it yet, and what is thrown unheard ends the process.
    busy.catch(() => undefined);
  };
  return {
    now,
    soon: (value) => {
      waiting ??= { value, timer: setTimeout(() => waiting !== null && now(waiting.value), pauseMs).unref() };
      waiting.value = value;
    },
    idle: () => busy,
  };
};

export interface ClustersOptions extends Omit<WriterOptions, 'commented'> {
  readonly context: RunContext;
  readonly target: ReportTarget;
  /** Of this run's inputs. A rollout knows its own. */
  readonly clusters?: Shared['waves'] | undefined;
  /** The comment that the cluster would have by itself. */
  readonly own: Reporter | null;
  readonly isNews: (outcome: Outcome) => boolean;
  readonly now: () => Ms;
}

export interface ClustersReporter extends Reporter {
  url(): string | null;
  /** A reporter for all that is not reported here. */
  unlessShared(reporter: Reporter): Reporter;
}

interface Part {
  readonly shared: Shared;
  readonly cluster: string;
  readonly standing: ControllerStatus;
}

/** null: it is no part of a release in several clusters. */
const partOf = (situation: Situation, { target, clusters }: ClustersOptions): Part | null => {
  const run = rolloutOf(situation)?.plan.run;
  const waves = run === undefined ? clusters : run.clusters;
  if (waves === undefined) return null;
  const { namespace, deployment, cluster } = targetOf(situation, target);
  const standing = statusOfRelease(situation);
  if (namespace === null || deployment === '' || cluster === undefined || standing === null) return null;
  return { shared: { namespace, deployment, waves }, cluster, standing };
};

/**
 * For each cluster of the wave. A row costs four requests, and the workflows of a repository have 1000 an hour together: so
 * the progress of a wave takes about half of them at most, however large it is.
 */
const PAUSE_MS: Ms = 30_000;

const pauseOf = ({ shared, cluster }: Part): Ms =>
  PAUSE_MS * (shared.waves.find((wave) => wave.includes(cluster))?.length ?? 1);

interface Row {
  readonly turns: Paced<Turn>;
  readonly standing: ControllerStatus;
}

/** A row for this cluster in the comment of all, and the commit status that is as bad as the worst. */
export const createClustersReporter = (options: ClustersOptions): ClustersReporter => {
  const rows = new Map<string, Row>();
  let url: string | null = null;
  const commented = (found: string | null): void => {
    url = found;
  };
  const show = (situation: Situation, alone: Turn['alone']): void => {
    const [part, place] = [partOf(situation, options), placeOf(situation, options.context)];
    if (part === null || place === null) return;
    const { shared, cluster, standing } = part;
    const key = JSON.stringify([place.sha, shared, cluster]);
    const before = rows.get(key);
    const turns = before?.turns ?? paced(createWriter({ ...options, commented }, place, shared), pauseOf(part));
    rows.set(key, { turns, standing });
    const line = statusDescription(situation, options.now(), cluster);
    const word = { cluster, standing, line, runUrl: place.runUrl, isOnlyIfNew: isLockHeld(situation) };
    const isLast = situation.kind !== 'running';
    turns[isLast || standing !== before?.standing ? 'now' : 'soon']({ word, isLast, alone });
  };
  return {
    name: 'report of all clusters',
    report: async (rollout, journal) => show(situationOf(rollout), async () => options.own?.report(rollout, journal)),
    conclude: async (outcome, ...more) => {
      if (options.isNews(outcome)) show(outcome, async () => options.own?.conclude(outcome, ...more));
      // Also for rollouts that the outcome is not about: those of a sweep, or one that this release replaced.
      await Promise.all([...rows.values()].map(({ turns }) => turns.idle()));
    },
    url: () => url,
    unlessShared: (reporter) => unless((situation) => partOf(situation, options) !== null, reporter),
  };
};

const unless = (isShared: (situation: Situation) => boolean, reporter: Reporter): Reporter => ({
  ...reporter,
  report: async (rollout, journal) => (isShared(situationOf(rollout)) ? undefined : reporter.report(rollout, journal)),
  conclude: async (outcome, ...more) => (isShared(outcome) ? undefined : reporter.conclude(outcome, ...more)),
});
